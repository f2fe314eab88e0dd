//! A recorded run: actions by event counts, and the digest after every event; and the ends of fifty
//! runs of the swarm; and how challenges are graded; and links to runs that were made with each
//! behavior. Natively and in WebAssembly all that must be as in the files in `tests/recorded`.

use std::rc::Rc;

use kvorum_course::{CHALLENGES, Challenge, try_solution};
use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::RealTime;
use kvorum_playground::{Bookmark, Chain, Input, Playground, SavedRun};
use kvorum_raft::Behavior;
use kvorum_script::{Command, parse_command};
use kvorum_search::{Search, run_with_behavior};
use kvorum_sim::check::Run;
use kvorum_sim::cluster::{ClusterConfig, FaultKind};

/// The actions, each with the number of events before it.
const ACTIONS: &[(u64, &str)] = &[
    (150, "set color blue via n2"),
    (200, "clients 4 keys 3 writes 60% every 15ms"),
    (600, "kill n1"),
    (900, "partition n2 n3 | n4 n5"),
    (1_300, "restart n1"),
    (1_500, "heal"),
    (1_700, "network latency 2ms..40ms loss 10% duplicate 5%"),
    (2_100, "pause n3"),
    (2_400, "add n6"),
    (2_800, "resume n3"),
    (3_100, "network loss 0% duplicate 0%"),
    (3_200, "disk n4 fsync 25ms"),
    (3_300, "cut n5 -> n2"),
    (3_600, "mend n5 -> n2"),
    (3_700, "remove n2"),
    (4_200, "cas color blue green"),
    (4_300, "drop AppendEntries n4 -> n5"),
    (4_400, "timeout n6"),
    (4_800, "clients off"),
];

const EVENTS: u64 = 6_000;

/// The recorded runs of each behavior, the first behavior first. Each line has a name and a link.
/// They never change.
pub const RUNS: [&str; 3] = [
    include_str!("../../../recorded/runs-1.txt"),
    include_str!("../../../recorded/runs-2.txt"),
    include_str!("../../../recorded/runs-3.txt"),
];

/// The seeds of the swarm whose runs are recorded too.
pub const SEEDS: std::ops::Range<u64> = 0..50;

/// The simulation version that `digests.txt` and `swarm.txt` were recorded with.
fn recorded_behavior() -> Behavior {
    Behavior::numbered(2).expect("old versions stay supported")
}

/// One line for each seed of the swarm: the number of events of its run, and the digest at its end.
pub fn swarm(seeds: std::ops::Range<u64>) -> String {
    // The kinds of faults at the time of the recording.
    let search = Search { faults: FaultKind::first(), ..Search::default() };
    let line = |seed| {
        let report = run_with_behavior(&search, seed, recorded_behavior());
        format!("{seed} {} {}\n", report.events, report.digest)
    };
    seeds.map(line).collect()
}

/// One line for every hundred events: a digest of the digests after each of them.
pub fn digests() -> String {
    let mut run = Run::with_behavior(ClusterConfig { nodes: 5, seed: 42 }, recorded_behavior());
    let mut actions = ACTIONS.iter().peekable();
    let mut sum = Digest::default();
    let mut lines = String::new();
    for event in 1..=EVENTS {
        run.step().expect("there is always something to happen");
        while let Some((_, line)) = actions.next_if(|(after, _)| *after == event) {
            let Ok(Some(Command::Act { action, .. })) = parse_command(line) else {
                panic!("{line} is an action");
            };
            // An impossible action is refused on every platform.
            let refused = run.apply(&action).is_err();
            sum = sum.then(&[u8::from(refused)]);
        }
        sum = sum.then(&run.cluster().digest().0.to_le_bytes());
        if event % 100 == 0 {
            lines.push_str(&format!("{event} {sum}\n"));
        }
    }
    assert_eq!(run.violation(), None);
    lines
}

/// Plays a saved run with a base to its digest, and returns the text of the run that follows it.
pub fn next_run() -> String {
    let mut playground = Playground::new(1, 0);
    let run = SavedRun::parse(include_str!("../../../recorded/base.kvorum")).expect("a saved run");
    playground.open_at_once(run).expect("it opens");
    assert!(playground.base().is_some() && playground.differs_from().is_none());
    assert!(playground.drop_history());
    playground.saved_run().to_string()
}

/// How the solution of each challenge is graded, one a line.
pub fn grades() -> String {
    let graded = CHALLENGES.iter().map(|entry| {
        let challenge = Challenge::parse(entry.text).expect("a challenge of the course");
        let (grade, ..) = try_solution(&Rc::new(challenge)).expect("a solution that can be played");
        let solved = grade.solved.expect("it is solved");
        format!("{} {} {} {}\n", entry.id, solved.actions, solved.time, solved.digest)
    });
    graded.collect()
}

/// The same lines, with links to where the recorded ones lead now.
pub fn replayed(runs: &str) -> String {
    let line = |line: &str| {
        let (name, link) = line.split_once(' ').expect("a name and a link");
        let bookmark = Bookmark::parse(link).expect("a recorded link");
        let mut playground = Playground::new(1, 0);
        let mut input = Input::Open(Box::new(bookmark.into()));
        loop {
            playground.apply(input).expect("every recorded run can be opened");
            if playground.progress().is_none() {
                return format!("{name} {}\n", playground.bookmark().to_fragment());
            }
            input = Input::Advance(RealTime::ZERO);
        }
    };
    runs.lines().map(line).collect()
}
