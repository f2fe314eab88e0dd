//! Storms: correct programs pass them, and each kind of bug is caught.

use std::fs;
use std::path::Path;
use std::process::{Command, Output};
use std::time::Duration;

use futures_util::future::join_all;
use kvorum_determinism::time::Time;
use kvorum_playground::ViewSource;
use kvorum_process::fault_injection;
use kvorum_process::fault_injection::{MESSAGE_LATENCY, Plan, Report, Workload, parse_duration};
use kvorum_process::maelstrom::{NodeCommand, Options};
use kvorum_process::system::scratch::ScratchFolder;
use kvorum_search::Fault;
use kvorum_sim::check::Linearizability;
use kvorum_sim::cluster::CallEvent;
use kvorum_trace::format::{System, SystemInfo, TraceAnswer};
use kvorum_trace::{Cluster, Observation, TraceEvent, TraceEventKind, format};

use crate::nodes::support::{Nodes, example, options, small};

const HEADLESS: &str = env!("CARGO_BIN_EXE_headless");

/// The duration in seconds of a storm that a violation is expected to end early.
const LONG: u64 = 300;

fn plan(seconds: u64, workload: Workload, faults: &str) -> Plan {
    let faults = faults.parse().expect("faults");
    Plan {
        faults,
        liveness_timeout_beats: 120,
        ..Plan::new(Duration::from_secs(seconds), 1, workload)
    }
}

/// A storm on three nodes.
async fn play(plan: &Plan, program: impl FnOnce(&Path) -> NodeCommand) -> Report {
    let nodes = Nodes::start(|folder| Options {
        latency: MESSAGE_LATENCY,
        client_timeout: Duration::from_secs(5),
        ..options(program(folder.path()), folder)
    });
    let nodes = nodes.await;
    fault_injection::run_plan(nodes.cluster.clone().into(), plan).await.expect("a possible plan")
}

/// Plays a storm that must pass and inject at least one fault. A failed storm is never retried.
///
/// A storm ends by the real clock. If a stalled machine leaves it with hardly an answer, it is
/// inconclusive, and a longer one follows.
async fn pass(mut plan: Plan, program: &NodeCommand) -> Report {
    while plan.duration.as_secs() < LONG {
        let report = play(&plan, |_| program.clone()).await;
        assert!(!report.has_violation(), "{program}: {:?}\n{report}", report.violated_properties);
        if report.inconclusive.is_none() {
            assert!(!report.counts.faults.is_empty(), "{report}");
            return report;
        }
        plan.duration *= 4;
    }
    panic!("every storm of {program} was inconclusive");
}

/// Writes an example with one change into a folder.
fn changed(folder: &Path, name: &str, (right, wrong): (&str, &str)) -> String {
    let file = format!("{}/../../content/programs/nodes/{name}", env!("CARGO_MANIFEST_DIR"));
    let text = fs::read_to_string(file).expect("the example");
    assert_eq!(text.matches(right).count(), 1, "{name} has changed");
    fs::write(folder.join(name), text.replace(right, wrong)).expect("the folder takes files");
    folder.join(name).display().to_string()
}

fn changed_raft_js(folder: &Path, change: (&str, &str)) -> NodeCommand {
    NodeCommand::new(&["node".into(), changed(folder, "raft.js", change)]).expect("a command")
}

fn run(folder: &ScratchFolder, words: &[&str]) -> (Option<i32>, String) {
    let output = Command::new(HEADLESS).arg("run").args(words).current_dir(folder.path()).output();
    let Output { status, stdout, stderr } = output.expect("the program starts");
    (status.code(), String::from_utf8_lossy(&[stdout, stderr].concat()).into_owned())
}

fn actions(recording: &str) -> Vec<String> {
    let events = format::read(recording).expect("a trace").into_iter();
    let action = |what| match what {
        TraceEventKind::Done { action } => Some(action),
        _ => None,
    };
    events.filter_map(|event| action(event.what)).collect()
}

/// The number of keys that had too many open operations to be checked.
fn undecided(recording: &str) -> u64 {
    let (mut cluster, mut judge) = (Cluster::default(), <Linearizability>::default());
    for event in format::read(recording).expect("a trace") {
        cluster.apply(&event);
        for call in cluster.calls() {
            match call {
                CallEvent::Began { id, operation, .. } => judge.began(*id, operation),
                CallEvent::Ended { id, answer, .. } => judge.ended(*id, answer).expect("an order"),
            }
        }
    }
    judge.undecided()
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn rafts_in_three_languages_pass() {
    let rust = Path::new(HEADLESS).with_file_name("examples/raft");
    assert!(
        rust.exists(),
        "`cargo xtask test processes` builds {}, and so does `cargo test`",
        rust.display()
    );
    let rust = NodeCommand::new(&[rust.display().to_string()]).unwrap();
    let rafts = [rust, example("node", "raft.js"), example("python3", "raft.py")];
    let plan = plan(8, Workload::LinKv, "no-wipe");
    let reports = join_all(rafts.iter().map(|raft| pass(plan.clone(), raft))).await;
    for (raft, report) in rafts.iter().zip(reports) {
        assert_eq!(report.passed_properties, ["program", "liveness"], "{raft}");
        assert!(report.counts.answered > 0, "{raft}: {report}");
        assert_eq!(undecided(&report.recording), 0, "{raft}");
        let verdicts = Observation::of_file(&report.recording).unwrap().at_end().verdicts();
        for property in ["one-vote", "log-matching", "linearizability"] {
            assert!(verdicts.iter().any(|it| it.property == property), "{raft}: {property}");
        }
    }
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_vote_that_is_not_saved_is_caught_and_recorded() {
    let folder = ScratchFolder::new().unwrap();
    changed(folder.path(), "raft.py", (r#""vote": self.voted_for,"#, r#""vote": None,"#));
    let (status, said) = run(
        &folder,
        &["--on", "python3 raft.py", "--storm", "5m", "--nodes", "3", "--faults", "kill,delay"],
    );
    assert_eq!(status, Some(1), "{said}");
    assert!(
        said.contains("one-vote: VIOLATED") && said.matches(" votes for ").count() >= 2,
        "{said}"
    );
    assert!(!said.contains("KVORUM_DATA") && !said.contains("liveness"), "{said}");
    let seed = said.lines().next().and_then(|line| line.rsplit(' ').next()).unwrap();
    assert!(
        said.contains("run --on 'python3 raft.py' --storm 5m")
            && said.contains(&format!(" --seed {seed}\n")),
        "{said}"
    );

    let recording = fs::read_to_string(folder.path().join(format!("storm-{seed}.trace"))).unwrap();
    let contradictions = Observation::of_file(&recording).unwrap().at_end().contradictions();
    let [first, second] = &contradictions[0].facts[..] else { panic!("{contradictions:?}") };
    assert_eq!((contradictions[0].property, first.made_by.node), ("one-vote", second.made_by.node));
    let restart =
        TraceEventKind::Done { action: format!("restart {}", first.made_by.node.unwrap()) };
    let mut events = format::read(&recording).unwrap().into_iter();
    let between = first.made_by.at..=second.made_by.at;
    assert!(events.any(|event| event.what == restart && between.contains(&event.at)), "{said}");
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn a_leader_that_reads_its_own_store_is_caught() {
    let right = "function onRequest(asker, command) {";
    let wrong = format!(
        "{right} if (state === 'leader' && command.type === 'read') return answer(asker, \
         execute(command));"
    );
    let plan = plan(LONG, Workload::LinKv, "partition");
    let report = play(&plan, |folder| changed_raft_js(folder, (right, &wrong))).await;
    assert_eq!(report.violated_properties, ["linearizability"], "{report}");
    let recording = Observation::of_file(&report.recording).unwrap().at_end();
    let operations = recording.operations_without_order();
    assert!(operations.len() >= 2 && operations.iter().any(|it| it.operation.starts_with("get ")));
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_stale_read_is_paired_with_the_write_that_it_has_missed() {
    let asked = |request, action: &str| TraceEventKind::Asked {
        request,
        action: action.into(),
        to: 1,
        arrives_at: Time::ZERO,
    };
    let answered = |request, answer| TraceEventKind::Answered { request, answer };
    let history = [
        TraceEventKind::Begun(SystemInfo { system: System::Program, ..SystemInfo::default() }),
        asked(1, "as c1 set 0 1"),
        answered(1, TraceAnswer::Written),
        asked(2, "as c2 get 0"),
        // The read may miss this write.
        asked(3, "as c1 set 0 2"),
        answered(3, TraceAnswer::Written),
        answered(2, TraceAnswer::Value(None)),
    ];
    let events =
        (1..).zip(history).map(|(at, what)| TraceEvent { at: Time::from_micros(at), what });
    let found = Observation::of_events(events.collect()).unwrap().contradictions();
    let facts: Vec<_> = found[0].facts.iter().map(|it| (it.made_by.events, &*it.title)).collect();
    assert_eq!(facts, [(3, "`set 0 1` returns: success"), (7, "`get 0` returns: Key not found")]);
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn a_candidate_that_counts_a_vote_twice_is_caught() {
    let change = ("votes.add(voter);", "votes.add(Symbol());");
    let nodes = Nodes::start(|folder| Options {
        node_count: 5,
        latency: MESSAGE_LATENCY,
        ..options(changed_raft_js(folder.path(), change), folder)
    });
    let (nodes, plan) = (nodes.await, plan(LONG, Workload::LinKv, "partition,delay,duplicate"));
    let report = fault_injection::run_plan(nodes.cluster.clone().into(), &plan).await.unwrap();
    assert!(
        report.violated_properties.contains(&"election-safety"),
        "{:?}\n{report}",
        report.violated_properties
    );
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn a_program_without_a_disk_is_told_how_to_leave_kills_out() {
    let plan = plan(LONG, Workload::LinKv, "kill");
    let report = play(&plan, |folder| changed_raft_js(folder, ("  load();", ""))).await;
    assert!(report.has_violation());
    assert!(report.to_string().contains("--faults no-kill"), "{report}");
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn the_examples_of_the_small_workloads_pass() {
    let examples = [
        (Workload::Echo, example("python3", "echo.py"), "pause", "echo"),
        (Workload::UniqueIds, example("python3", "unique_ids.py"), "kill", "unique-ids"),
        (Workload::Broadcast, example("node", "broadcast.js"), "partition", "broadcast"),
        (Workload::GCounter, example("node", "g_counter.js"), "kill", "g-counter"),
    ];
    let passes = examples.map(async |(workload, program, faults, property)| {
        let plan = Plan { convergence_timeout_beats: 120, ..plan(2, workload, faults) };
        assert_eq!(pass(plan, &program).await.passed_properties, ["program", "liveness", property]);
    });
    join_all(passes).await;
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn each_judge_rejects_a_wrong_program() {
    use Workload::{Broadcast, Echo, GCounter, UniqueIds};
    let acknowledges = |fields: &str| format!("reply(type=kind + '_ok', {fields})");
    let wrong = [
        (Echo, acknowledges("echo='hello'"), "echo", "echoed \"hello\" instead of", 1),
        (Echo, "reply(type='init_ok')".to_string(), "echo", "unexpected type \"init_ok\"", 1),
        (UniqueIds, acknowledges("id=[me]"), "unique-ids", "was generated twice", 2),
        (Broadcast, acknowledges("messages=[]"), "broadcast", "is still missing", 2),
        (Broadcast, acknowledges("messages=[-1]"), "broadcast", "-1, which nobody sent", 1),
        (GCounter, acknowledges("value=0"), "g-counter", "still returns 0", 2),
        (GCounter, acknowledges("value=10**9"), "g-counter", "have added at most", 1),
    ];
    let rejected = wrong.map(async |(workload, lines, property, words, facts)| {
        let plan = Plan { convergence_timeout_beats: 1, ..plan(1, workload, "none") };
        let report = play(&plan, |folder| small(folder, &lines)).await;
        let failure = report.failure.as_ref().unwrap_or_else(|| panic!("{lines} passes"));
        assert_eq!(failure.property, property, "{report}");
        assert!(failure.message.contains(words) && failure.facts.len() >= facts, "{report}");
        assert!(
            report.has_violation() && !report.passed_properties.contains(&property),
            "{report}"
        );
        assert!(report.recording.contains(&words.replace('"', "\\\"")), "{lines}");
        let verdicts = Observation::of_file(&report.recording).unwrap().at_end().verdicts();
        let broken = verdicts.iter().find(|it| it.broken.is_some()).map(|it| it.property);
        assert_eq!(broken, report.failure.map(|it| it.property), "{lines}");
    });
    join_all(rejected).await;
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn a_program_that_serves_nobody_or_crashes_fails() {
    let starts = "if kind == 'init': reply(type='init_ok')";
    let wrong = [
        ("", "no write succeeded before the first fault", 1),
        ("else: reply(type='error', code=11)", "no write succeeded before the first fault", 1),
        ("else: sys.exit(3)", "exited unexpectedly: exit status 3", 120),
    ];
    let failed = wrong.map(async |(line, words, liveness_timeout_beats)| {
        let plan = Plan { liveness_timeout_beats, ..plan(LONG, Workload::LinKv, "none") };
        let report = play(&plan, |folder| small(folder, &format!("{starts}\n{line}"))).await;
        assert!(report.has_violation() && report.to_string().contains(words), "{report}");
    });
    join_all(failed).await;
}

/// The nodes acknowledge every write and store nothing. Reads fail until two seconds after the last
/// write, so only the final reads can notice.
#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn final_reads_find_lost_writes() {
    let lines = "if kind != 'read': written = time.time()
if kind in ('init', 'write'): reply(type=kind + '_ok')
else: reply(type='error', code=20 if time.time() > written + 2 else 11)";
    let report = play(&plan(1, Workload::LinKv, "none"), |folder| small(folder, lines)).await;
    assert_eq!(report.violated_properties, ["linearizability"], "{report}");
}

/// The votes have Raft's usual names, but the writes travel in a `pulse`. A node that has missed
/// one serves its own copy.
#[test]
#[ignore = "needs Python and Node.js"]
fn a_program_whose_entries_are_not_recognized_still_meets_faults() {
    let lines = "if kind == 'init':
    data, pulses, is_alone = {}, 0, False
    reply(type='init_ok')
    if me == 'n1': send('n2', type='request_vote', term=1, last_log_index=0, last_log_term=0)
elif kind == 'pulse':
    is_alone |= body['number'] != pulses + 1
    pulses = body['number']
elif kind == 'request_vote': pass
elif kind == 'cas' or not (me == 'n1' or is_alone): reply(type='error', code=11)
elif kind == 'read': reply(type='read_ok', value=data.get(body['key']))
else:
    data[body['key']] = body['value']
    reply(type='write_ok')
    pulses += 1
    for peer in ['n2', 'n3'] * (me == 'n1'): send(peer, type='pulse', number=pulses)";
    let folder = ScratchFolder::new().unwrap();
    let on = small(folder.path(), lines).to_string();
    let storm = ["--storm", "23s", "--nodes", "3", "--faults", "partition", "--seed", "1"];
    let (status, said) = run(&folder, &[&["--on", &on], &storm[..]].concat());
    assert!(status == Some(1) && said.contains("linearizability: VIOLATED"), "{said}");
    assert!(said.contains("faults: partition "), "{said}");
    assert!(said.contains("were not recognized: `pulse` ("), "{said}");
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_problem_is_printed_once_with_its_count() {
    let lines = "if kind == 'init': number = 0
number += 1
if 1 < number <= 9: reply(type='error', code=str(20 + number % 3))
elif kind in ('init', 'write'): reply(type=kind + '_ok')
else: reply(type='error', code=20)";
    let folder = ScratchFolder::new().unwrap();
    let on = small(folder.path(), lines).to_string();
    let storm = ["--storm", "0.1", "--nodes", "1", "--faults", "none", "--patience", "60000"];
    let (_, said) = run(&folder, &[&["--on", &on], &storm[..]].concat());
    let problems: Vec<_> = said.lines().filter(|line| line.contains("n1: it ")).collect();
    let [problem] = problems[..] else { panic!("{said}") };
    assert!(problem.contains("as a string") && problem.ends_with(" (8 times)"), "{said}");
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn a_seed_decides_the_faults() {
    let first_faults = [1, 1, 3].map(async |seed| {
        let plan = Plan { seed, ..plan(1, Workload::Echo, "partition,cut,pause") };
        let report = play(&plan, |_| example("python3", "echo.py")).await;
        actions(&report.recording).swap_remove(0)
    });
    let first_faults = join_all(first_faults).await;
    assert_eq!(first_faults[0], first_faults[1]);
    assert_ne!(first_faults[0], first_faults[2]);
}

#[test]
fn durations_and_faults_are_read_as_people_write_them() {
    for (text, millis) in [("60s", 60_000), ("2m", 120_000), ("60", 60_000), ("1.5", 1_500)] {
        assert_eq!(parse_duration(text).ok(), Some(Duration::from_millis(millis)), "{text}");
    }
    for text in ["", "0", "soon", "-5", "leader"] {
        assert!(parse_duration(text).is_err(), "{text}");
    }
    let allowed = |workload, faults| {
        let plan = plan(1, workload, faults);
        [Fault::KILL, Fault::PAUSE, Fault::Wipe].map(|fault| plan.allows(fault, System::Program))
    };
    assert_eq!(allowed(Workload::LinKv, "no-drop"), [true, true, false]);
    assert_eq!(allowed(Workload::LinKv, "no-kill"), [false, true, false]);
    assert_eq!(allowed(Workload::LinKv, "wipe, kill"), [true, false, true]);
    assert_eq!(allowed(Workload::LinKv, "none"), [false; 3]);
    assert_eq!(allowed(Workload::Broadcast, "no-drop"), [false, true, false]);
}

#[test]
#[ignore = "needs Python and Node.js"]
fn the_exit_status_tells_a_pass_from_a_command_that_is_not_possible() {
    let folder = ScratchFolder::new().unwrap();
    let echo = example("python3", "echo.py").to_string();
    let words = ["--on", &echo, "--storm", "0.2", "--workload", "echo", "--nodes", "1"];
    let (status, said) = run(&folder, &[&words[..], &["--save", "echo.trace"]].concat());
    assert!(status == Some(0) && said.contains("echo: holds"), "{said}");
    assert!(kvorum_trace::import::is_trace(
        &fs::read_to_string(folder.path().join("echo.trace")).unwrap()
    ));
    let impossible: [(&[&str], &str); 9] = [
        (&["--storm", "1"], "--on"),
        (&["--storm", "1", "--on", "kvorum"], "kvorum swarm"),
        (&["--storm", "1", "--on", "no-such-program"], "Can't find the program"),
        (&["--storm", "1", "--on", &echo, "story.kvorum"], "cannot be used with"),
        (&["--storm", "1", "--on", &echo, "--faults", "kil"], "`kil` is not a fault"),
        (&["--storm", "1", "--on", &echo, "--faults", "tear"], "`tear` fault. It supports kill, "),
        (&["--storm", "1", "--on", &echo, "--save", "no/such.trace"], "can't be written"),
        (&["--storm", "1", "--on", "etcd", "--workload", "echo"], "Only the lin-kv workload"),
        (&["--storm", "1", "--on", "etcd", "--faults", "wipe"], "doesn't support the `wipe` fault"),
    ];
    for (words, why) in impossible {
        let (status, said) = run(&folder, words);
        assert!(status == Some(2) && said.contains(why), "{words:?}: {said}");
    }
}
