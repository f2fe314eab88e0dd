//! Recomputes the contents of the files in `tests/recorded`, to check that runs are deterministic.
//!
//! Tests compare these results with the files both natively and in WebAssembly, so a difference
//! means that either the simulation has changed or it depends on the platform.

use std::ops::Range;
use std::rc::Rc;

use kvorum_course::{CHALLENGES, Challenge, try_solution};
use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::RealTime;
use kvorum_playground::{Bookmark, Input, Playground, SavedRun};
use kvorum_raft::SimulationVersion;
use kvorum_script::recording::replay::step_to_instant;
use kvorum_script::recording::{Instant, TimedAction};
use kvorum_script::{Command, parse_command};
use kvorum_search::Search;
use kvorum_sim::check::Run;
use kvorum_sim::cluster::ClusterConfig;

/// The actions of the run in `digests.txt`, each with the number of events that precede it.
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

const EVENT_COUNT: u64 = 6_000;

/// The recorded runs of each simulation version, oldest first. Each line has a name and a link.
/// These files must never change.
pub const RUNS: [&str; 4] = [
    include_str!("../../../recorded/runs-1.txt"),
    include_str!("../../../recorded/runs-2.txt"),
    include_str!("../../../recorded/runs-3.txt"),
    include_str!("../../../recorded/runs-4.txt"),
];

/// The names and scripts of the runs in `clients.txt`, whose clients run routines.
pub const CLIENT_SCRIPTS: [(&str, &str); 3] = [
    (
        "counter",
        "cluster 5 seed 3
         client Ada add
         client Bob add
         client Ada increment counter times 6
         client Bob increment counter times 6 retry
         network loss 5% duplicate 5%
         wait 2s
         kill leader
         wait until client Bob idle",
    ),
    (
        "lock",
        "cluster 3 seed 1
         wait leader
         client Ada add
         client Bob add
         client Ada lock lock
         wait until client Ada holding
         client Bob lock lock
         client Bob write report final fenced
         client Ada pause
         client Ada write report old fenced
         wait until value report final on all
         client Ada resume
         wait until client Ada lost
         client Bob unlock
         wait until client Bob released",
    ),
    (
        "transfer",
        "cluster 3 seed 2
         wait leader
         client Zoë add
         client Bob add
         client Bob watch a b
         client Zoë transfer a b 30
         wait until client Zoë debited
         client Zoë kill
         client Bob beside leader
         partition leader
         client Zoë restart
         client Zoë transfer b a 5 atomic
         wait until client Zoë saved
         heal
         wait 2s",
    ),
];

/// The seeds of the random runs in `swarm.txt`.
pub const SWARM_SEEDS: Range<u64> = 0..50;

/// The simulation version that `digests.txt` was recorded with.
fn recorded_simulation_version() -> SimulationVersion {
    SimulationVersion::numbered(2).expect("old versions stay supported")
}

/// Performs a random run for each seed. Returns one line per run, with its seed, its number of
/// events, and its final digest.
pub fn swarm_digests(seeds: Range<u64>) -> String {
    let summarize_run = |seed| {
        let report = Search::default().run(seed);
        format!("{seed} {} {}\n", report.events, report.digest)
    };
    seeds.map(summarize_run).collect()
}

/// Runs a cluster through a fixed series of actions. Returns one line for every hundred events,
/// with a checksum of all the cluster's states so far.
pub fn scripted_run_digests() -> String {
    let mut run = Run::with_simulation_version(
        ClusterConfig { nodes: 5, seed: 42 },
        recorded_simulation_version(),
    );
    let mut actions = ACTIONS.iter().peekable();
    let mut checksum = Digest::default();
    let mut lines = String::new();

    for event in 1..=EVENT_COUNT {
        run.step().expect("there is always something to happen");

        while let Some((_, line)) = actions.next_if(|(after, _)| *after == event) {
            let Ok(Some(Command::Act { action, .. })) = parse_command(line) else {
                panic!("{line} is an action");
            };
            // An action may be rejected, as long as that happens on every platform.
            let is_rejected = run.apply(&action).is_err();
            checksum = checksum.then(&[u8::from(is_rejected)]);
        }

        checksum = checksum.then(&run.cluster().digest().0.to_le_bytes());
        if event % 100 == 0 {
            lines.push_str(&format!("{event} {checksum}\n"));
        }
    }

    assert_eq!(run.violation(), None);
    lines
}

/// Replays `base.kvorum`, a saved run that continues from an earlier run's state. Returns the saved
/// form of the run that comes after it.
pub fn run_after_base() -> String {
    run_after(include_str!("../../../recorded/base.kvorum"))
}

/// Like [`run_after_base`], for a base whose clients are in the middle of their routines.
pub fn run_after_base_with_clients() -> String {
    run_after(include_str!("../../../recorded/clients-base.kvorum"))
}

fn run_after(saved_run: &str) -> String {
    let mut playground = Playground::new(1, 0);
    let run = SavedRun::parse(saved_run).expect("a saved run");
    playground.apply_and_finish(Input::open(run)).expect("it opens");
    assert!(playground.base().is_some() && playground.differs_from().is_none());

    assert!(playground.drop_history());
    playground.saved_run().to_string()
}

/// Grades the solution to each challenge. Returns one line per challenge, with its ID and the
/// solution's number of actions, time, and digest.
pub fn solution_grades() -> String {
    let lines = CHALLENGES.iter().map(|entry| {
        let challenge = Challenge::parse(entry.text).expect("a challenge of the course");
        let (grade, ..) = try_solution(&Rc::new(challenge)).expect("a solution that can be played");
        let solved = grade.solved.expect("it is solved");
        format!("{} {} {} {}\n", entry.id, solved.actions, solved.time, solved.digest)
    });
    lines.collect()
}

/// Replays the link on each line of `runs`, and replaces it with a link to the resulting state. The
/// output equals the input unless the simulation has changed.
///
/// Opening a link in a playground takes several times as long as the simulation alone, so only a
/// sample of the links is replayed that way.
pub fn replay_links(runs: &str) -> String {
    const LINKS_PER_OPENED_LINK: usize = 20;

    map_links(runs, |index, bookmark| {
        if index % LINKS_PER_OPENED_LINK == 0 { open(bookmark) } else { simulate(bookmark) }
    })
}

/// Like [`replay_links`], but opens every link in a playground.
pub fn open_links(runs: &str) -> String {
    map_links(runs, |_, bookmark| open(bookmark))
}

/// Replaces the link on each line with the result of `replay`, which also gets the line's index.
fn map_links(runs: &str, replay: impl Fn(usize, Bookmark) -> Bookmark) -> String {
    let replay_line = |(index, line): (usize, &str)| {
        let (name, link) = line.split_once(' ').expect("a name and a link");
        let bookmark = Bookmark::parse(link).expect("a recorded link");
        format!("{name} {}\n", replay(index, bookmark).to_fragment())
    };
    runs.lines().enumerate().map(replay_line).collect()
}

/// Opens a bookmark as the app does, and bookmarks the resulting state.
fn open(bookmark: Bookmark) -> Bookmark {
    let mut playground = Playground::new(1, 0);
    playground.apply(Input::open(bookmark)).expect("the run starts to open");
    while playground.progress().is_some() {
        playground.apply(Input::Advance(RealTime::ZERO)).expect("the run can be replayed");
    }
    playground.bookmark()
}

/// Replays a bookmark of a run's end in the simulation alone. Replaces its instants and its digest
/// with those of the replay.
fn simulate(mut bookmark: Bookmark) -> Bookmark {
    let step_to = |run: &mut Run, when: Instant| {
        while step_to_instant(run, when) {}
        Instant { events: run.cluster().events(), at: run.cluster().now() }
    };

    let version = bookmark.simulation_version.unwrap_or(SimulationVersion::FIRST);
    let mut run = Run::with_simulation_version(bookmark.recording.cluster_config, version);
    for TimedAction { when, action } in &mut bookmark.recording.actions {
        *when = step_to(&mut run, *when);
        run.apply(action).unwrap_or_else(|error| panic!("`{action}` is rejected: {error}"));
    }

    let shown = step_to(&mut run, bookmark.shown);
    Bookmark { shown, digest: Some(run.cluster().digest()), ..bookmark }
}
