//! Fault-injection runs, or storms. Correct programs pass them, and each kind of bug is caught.

use std::fs;
use std::path::Path;
use std::process::{Command, Output};
use std::time::Duration;

use expect_test::expect;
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

use crate::nodes::support::{Nodes, default_options, example_program, python_program};

const KVORUM: &str = env!("CARGO_BIN_EXE_kvorum-no-app");

/// The duration in seconds of a storm that a violation is expected to end early.
const LONG_SECONDS: u64 = 300;

fn make_plan(seconds: u64, workload: Workload, faults: &str) -> Plan {
    let faults = faults.parse().expect("faults");
    Plan {
        faults,
        liveness_timeout_beats: 120,
        ..Plan::new(Duration::from_secs(seconds), 1, workload)
    }
}

/// Runs a storm on three nodes.
async fn run_storm(plan: &Plan, program: impl FnOnce(&Path) -> NodeCommand) -> Report {
    let nodes = Nodes::start(|folder| Options {
        latency: MESSAGE_LATENCY,
        client_timeout: Duration::from_secs(5),
        ..default_options(program(folder.path()), folder)
    });
    let nodes = nodes.await;
    fault_injection::run_plan(nodes.cluster.clone().into(), plan).await.expect("a possible plan")
}

/// Runs a storm that must pass and inject at least one fault. A failed storm is never retried.
///
/// A storm ends by the real clock. If a stalled machine leaves it with hardly an answer, it is
/// inconclusive, and a longer one follows.
async fn assert_storm_passes(mut plan: Plan, program: &NodeCommand) -> Report {
    while plan.duration.as_secs() < LONG_SECONDS {
        let report = run_storm(&plan, |_| program.clone()).await;
        assert!(!report.has_violation(), "{program}: {:?}\n{report}", report.violated_properties);
        if report.inconclusive.is_none() {
            assert!(!report.counts.faults.is_empty(), "{report}");
            return report;
        }
        plan.duration *= 4;
    }
    panic!("every storm of {program} was inconclusive");
}

/// Copies an example into `folder` with `original` replaced by `wrong`, and returns its path.
fn write_buggy_example(folder: &Path, name: &str, (original, wrong): (&str, &str)) -> String {
    let file = format!("{}/../../content/programs/nodes/{name}", env!("CARGO_MANIFEST_DIR"));
    let text = fs::read_to_string(file).expect("the example");
    assert_eq!(text.matches(original).count(), 1, "{name} has changed");
    fs::write(folder.join(name), text.replace(original, wrong)).expect("the folder is writable");
    folder.join(name).display().to_string()
}

fn buggy_raft_js(folder: &Path, change: (&str, &str)) -> NodeCommand {
    NodeCommand::new(&["node".into(), write_buggy_example(folder, "raft.js", change)])
        .expect("a command")
}

/// Runs `headless run` in `folder`, and returns its exit status and output.
fn run_headless(folder: &ScratchFolder, words: &[&str]) -> (Option<i32>, String) {
    let output = Command::new(KVORUM).arg("run").args(words).current_dir(folder.path()).output();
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
fn undecided_keys(recording: &str) -> u64 {
    let (mut cluster, mut checker) = (Cluster::default(), <Linearizability>::default());
    for event in format::read(recording).expect("a trace") {
        cluster.apply(&event);
        for call in cluster.calls() {
            match call {
                CallEvent::Began { id, operation, .. } => checker.began(*id, operation),
                CallEvent::Ended { id, answer, .. } => {
                    checker.ended(*id, answer).expect("an order")
                }
            }
        }
    }
    checker.undecided()
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn the_example_rafts_in_rust_javascript_and_python_pass() {
    let rust = Path::new(KVORUM).with_file_name("examples/raft");
    assert!(
        rust.exists(),
        "`cargo xtask test processes` builds {}, and so does `cargo test`",
        rust.display()
    );
    let rust = NodeCommand::new(&[rust.display().to_string()]).unwrap();
    let rafts = [rust, example_program("node", "raft.js"), example_program("python3", "raft.py")];

    let plan = make_plan(8, Workload::LinKv, "no-wipe");
    let reports = join_all(rafts.iter().map(|raft| assert_storm_passes(plan.clone(), raft))).await;

    for (raft, report) in rafts.iter().zip(reports) {
        assert_eq!(report.passed_properties, ["program", "liveness"], "{raft}");
        assert!(report.counts.answered > 0, "{raft}: {report}");
        assert_eq!(undecided_keys(&report.recording), 0, "{raft}");

        // The recording has enough information to check Raft's own properties.
        let checks = Observation::of_file(&report.recording).unwrap().at_end().checks();
        for property in ["one-vote", "log-matching", "linearizability"] {
            assert!(
                checks.iter().any(|it| it.property == property && it.has_evidence()),
                "{raft}: {property}"
            );
        }
    }
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_vote_that_is_not_saved_is_caught_and_recorded() {
    let folder = ScratchFolder::new().unwrap();
    write_buggy_example(
        folder.path(),
        "raft.py",
        (r#""vote": self.voted_for,"#, r#""vote": None,"#),
    );

    // The report shows both votes, and no irrelevant advice.
    let (status, text) = run_headless(
        &folder,
        &["--on", "python3 raft.py", "--storm", "5m", "--nodes", "3", "--faults", "kill,delay"],
    );
    assert_eq!(status, Some(1), "{text}");
    assert!(
        text.contains("one-vote: VIOLATED") && text.matches(" votes for ").count() >= 2,
        "{text}"
    );
    assert!(!text.contains("KVORUM_DATA") && !text.contains("liveness"), "{text}");

    // It says how to repeat the run with its random seed.
    let seed = text.lines().next().and_then(|line| line.rsplit(' ').next()).unwrap();
    assert!(
        text.contains("run --on 'python3 raft.py' --storm 5m")
            && text.contains(&format!(" --seed {seed}\n")),
        "{text}"
    );

    // In the recording, one node casts both votes...
    let recording = fs::read_to_string(folder.path().join(format!("storm-{seed}.trace"))).unwrap();
    let contradictions = Observation::of_file(&recording).unwrap().at_end().contradictions();
    let [first, second] = &contradictions[0].facts[..] else { panic!("{contradictions:?}") };
    assert_eq!((contradictions[0].property, first.made_by.node), ("one-vote", second.made_by.node));

    // ...and restarts between them.
    let restart =
        TraceEventKind::Done { action: format!("restart {}", first.made_by.node.unwrap()) };
    let mut events = format::read(&recording).unwrap().into_iter();
    let between = first.made_by.at..=second.made_by.at;
    assert!(events.any(|event| event.what == restart && between.contains(&event.at)), "{text}");
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn a_leader_that_serves_reads_locally_violates_linearizability() {
    let original = "function onRequest(asker, command) {";
    let wrong = format!(
        "{original} if (state === 'leader' && command.type === 'read') return answer(asker, \
         execute(command));"
    );

    let plan = make_plan(LONG_SECONDS, Workload::LinKv, "partition");
    let report = run_storm(&plan, |folder| buggy_raft_js(folder, (original, &wrong))).await;

    assert_eq!(report.violated_properties, ["linearizability"], "{report}");

    // The counterexample includes the stale read.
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

    // The contradiction cites events 3 and 7, and not the concurrent write.
    let facts: Vec<_> = found[0].facts.iter().map(|it| (it.made_by.events, &*it.title)).collect();
    assert_eq!(facts, [(3, "`set 0 1` returns: success"), (7, "`get 0` returns: Key not found")]);
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn counting_a_vote_twice_violates_election_safety() {
    // Every symbol is unique, so a duplicated response counts as another vote.
    let change = ("votes.add(voter);", "votes.add(Symbol());");
    let nodes = Nodes::start(|folder| Options {
        node_count: 5,
        latency: MESSAGE_LATENCY,
        ..default_options(buggy_raft_js(folder.path(), change), folder)
    });
    let (nodes, plan) =
        (nodes.await, make_plan(LONG_SECONDS, Workload::LinKv, "partition,delay,duplicate"));

    let report = fault_injection::run_plan(nodes.cluster.clone().into(), &plan).await.unwrap();

    assert!(
        report.violated_properties.contains(&"election-safety"),
        "{:?}\n{report}",
        report.violated_properties
    );
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn the_report_suggests_no_kill_for_a_program_without_persistence() {
    let plan = make_plan(LONG_SECONDS, Workload::LinKv, "kill");

    // Without `load()`, a node forgets everything when it restarts.
    let report = run_storm(&plan, |folder| buggy_raft_js(folder, ("  load();", ""))).await;

    assert!(report.has_violation());
    assert!(report.to_string().contains("--faults no-kill"), "{report}");
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn the_example_programs_pass_their_workloads() {
    let examples = [
        (Workload::Echo, example_program("python3", "echo.py"), "pause", "echo"),
        (Workload::UniqueIds, example_program("python3", "unique_ids.py"), "kill", "unique-ids"),
        (Workload::Broadcast, example_program("node", "broadcast.js"), "partition", "broadcast"),
        (Workload::GCounter, example_program("node", "g_counter.js"), "kill", "g-counter"),
    ];

    let passes = examples.map(async |(workload, program, faults, property)| {
        let plan = Plan { convergence_timeout_beats: 120, ..make_plan(2, workload, faults) };
        assert_eq!(
            assert_storm_passes(plan, &program).await.passed_properties,
            ["program", "liveness", property]
        );
    });
    join_all(passes).await;
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn each_workload_checker_rejects_an_incorrect_program() {
    use Workload::{Broadcast, Echo, GCounter, UniqueIds};
    let acknowledges = |fields: &str| format!("reply(type=kind + '_ok', {fields})");

    // Each row has a workload, a program, the violated property, part of the message, and the
    // minimum number of operations cited as evidence.
    let wrong = [
        (Echo, acknowledges("echo='hello'"), "echo", "echoed \"hello\" instead of", 1),
        (Echo, "reply(type='init_ok')".to_string(), "echo", "unexpected type \"init_ok\"", 1),
        (UniqueIds, acknowledges("id=[me]"), "unique-ids", "was generated twice", 2),
        (Broadcast, acknowledges("messages=[]"), "broadcast", "is still missing", 2),
        (Broadcast, acknowledges("messages=[-1]"), "broadcast", "-1, which nobody sent", 1),
        (GCounter, acknowledges("value=0"), "g-counter", "still returns 0", 2),
        (GCounter, acknowledges("value=10**9"), "g-counter", "have added at most", 1),
    ];

    let rejected = wrong.map(async |(workload, lines, property, message, min_facts)| {
        let plan = Plan { convergence_timeout_beats: 1, ..make_plan(1, workload, "none") };
        let report = run_storm(&plan, |folder| python_program(folder, &lines)).await;

        let failure = report.failure.as_ref().unwrap_or_else(|| panic!("{lines} passes"));
        assert_eq!(failure.property, property, "{report}");
        assert!(failure.message.contains(message) && failure.facts.len() >= min_facts, "{report}");
        assert!(
            report.has_violation() && !report.passed_properties.contains(&property),
            "{report}"
        );

        // The recording contains the same failure.
        assert!(report.recording.contains(&message.replace('"', "\\\"")), "{lines}");
        let checks = Observation::of_file(&report.recording).unwrap().at_end().checks();
        let broken = checks.iter().find(|it| it.is_violated()).map(|it| it.property);
        assert_eq!(broken, report.failure.map(|it| it.property), "{lines}");
    });
    join_all(rejected).await;
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn a_program_that_ignores_requests_rejects_them_or_crashes_fails() {
    let starts = "if kind == 'init': reply(type='init_ok')";

    // Each row has the request handler, part of the report, and the liveness timeout. The last
    // timeout is long so that the crash is noticed first.
    let wrong = [
        ("", "no write succeeded before the first fault", 1),
        ("else: reply(type='error', code=11)", "no write succeeded before the first fault", 1),
        ("else: sys.exit(3)", "exited unexpectedly: exit status 3", 120),
    ];

    let failed = wrong.map(async |(line, expected, liveness_timeout_beats)| {
        let plan =
            Plan { liveness_timeout_beats, ..make_plan(LONG_SECONDS, Workload::LinKv, "none") };
        let report =
            run_storm(&plan, |folder| python_program(folder, &format!("{starts}\n{line}"))).await;
        assert!(report.has_violation() && report.to_string().contains(expected), "{report}");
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

    let report =
        run_storm(&make_plan(1, Workload::LinKv, "none"), |folder| python_program(folder, lines))
            .await;

    assert_eq!(report.violated_properties, ["linearizability"], "{report}");
}

/// The votes have Raft's usual names, but the writes travel in a `pulse`. A node that has missed
/// one serves its own copy.
#[test]
#[ignore = "needs Python and Node.js"]
fn faults_are_injected_even_if_replication_messages_are_not_recognized() {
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
    let on = python_program(folder.path(), lines).to_string();

    let storm = ["--storm", "23s", "--nodes", "3", "--faults", "partition", "--seed", "1"];
    let (status, text) = run_headless(&folder, &[&["--on", &on], &storm[..]].concat());

    assert!(status == Some(1) && text.contains("linearizability: VIOLATED"), "{text}");
    assert!(text.contains("faults: partition "), "{text}");
    assert!(text.contains("were not recognized: `pulse` ("), "{text}");
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_repeated_problem_is_printed_once_with_its_count() {
    // The first eight responses after `init` have varying error codes, sent as strings.
    let lines = "if kind == 'init': number = 0
number += 1
if 1 < number <= 9: reply(type='error', code=str(20 + number % 3))
elif kind in ('init', 'write'): reply(type=kind + '_ok')
else: reply(type='error', code=20)";
    let folder = ScratchFolder::new().unwrap();
    let on = python_program(folder.path(), lines).to_string();

    let storm = ["--storm", "0.1", "--nodes", "1", "--faults", "none", "--patience", "60000"];
    let (_, text) = run_headless(&folder, &[&["--on", &on], &storm[..]].concat());

    let problems: Vec<_> = text.lines().filter(|line| line.contains("n1: it ")).collect();
    let [problem] = problems[..] else { panic!("{text}") };
    assert!(problem.contains("as a string") && problem.ends_with(" (8 times)"), "{text}");
}

#[tokio::test]
#[ignore = "needs Python and Node.js"]
async fn the_seed_determines_the_first_fault() {
    let first_faults = [1, 1, 3].map(async |seed| {
        let plan = Plan { seed, ..make_plan(1, Workload::Echo, "partition,cut,pause") };
        let report = run_storm(&plan, |_| example_program("python3", "echo.py")).await;
        actions(&report.recording).swap_remove(0)
    });
    let first_faults = join_all(first_faults).await;

    assert_eq!(first_faults[0], first_faults[1]);
    assert_ne!(first_faults[0], first_faults[2]);
}

#[test]
fn a_duration_is_in_seconds_unless_it_has_a_unit() {
    for (text, millis) in [("60s", 60_000), ("2m", 120_000), ("60", 60_000), ("1.5", 1_500)] {
        assert_eq!(parse_duration(text).ok(), Some(Duration::from_millis(millis)), "{text}");
    }
}

#[test]
fn a_duration_must_be_a_positive_number() {
    for text in ["", "0", "soon", "-5", "leader"] {
        assert!(parse_duration(text).is_err(), "{text}");
    }
}

#[test]
fn a_fault_list_selects_faults_or_removes_them_from_the_defaults() {
    let allows_kill_pause_wipe = |workload, faults| {
        let plan = make_plan(1, workload, faults);
        [Fault::KILL, Fault::PAUSE, Fault::Wipe].map(|fault| plan.allows(fault, System::Program))
    };

    assert_eq!(allows_kill_pause_wipe(Workload::LinKv, "wipe, kill"), [true, false, true]);
    assert_eq!(allows_kill_pause_wipe(Workload::LinKv, "none"), [false; 3]);

    // The defaults never include `wipe`, and include `kill` only for lin-kv.
    assert_eq!(allows_kill_pause_wipe(Workload::LinKv, "no-drop"), [true, true, false]);
    assert_eq!(allows_kill_pause_wipe(Workload::LinKv, "no-kill"), [false, true, false]);
    assert_eq!(allows_kill_pause_wipe(Workload::Broadcast, "no-drop"), [false, true, false]);
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_passing_storm_exits_with_0_and_saves_its_trace() {
    let folder = ScratchFolder::new().unwrap();
    let echo = example_program("python3", "echo.py").to_string();
    let storm = ["--on", &echo, "--storm", "0.2", "--workload", "echo", "--nodes", "1"];

    let (status, text) = run_headless(&folder, &[&storm[..], &["--save", "echo.trace"]].concat());

    assert!(status == Some(0) && text.contains("echo: holds"), "{text}");
    let saved = fs::read_to_string(folder.path().join("echo.trace")).unwrap();
    assert!(kvorum_import::is_trace(&saved));
}

/// Runs a one-second storm whose arguments must be rejected with status 2, and returns the error.
fn storm_error(arguments: &[&str]) -> String {
    let folder = ScratchFolder::new().unwrap();
    let (status, text) = run_headless(&folder, &[&["--storm", "1"][..], arguments].concat());
    assert_eq!(status, Some(2), "{arguments:?}: {text}");
    text
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_storm_with_invalid_arguments_exits_with_2() {
    let echo = example_program("python3", "echo.py").to_string();
    let cases: [(&[&str], &str); 3] = [
        (&[], "--on"),
        (&["--on", &echo, "story.kvorum"], "cannot be used with"),
        (&["--on", &echo, "--save", "no/such.trace"], "can't be written"),
    ];

    for (arguments, expected) in cases {
        let error = storm_error(arguments);
        assert!(error.contains(expected), "{arguments:?}: {error}");
    }
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_storm_rejects_unknown_and_unsupported_faults() {
    let echo = example_program("python3", "echo.py").to_string();

    expect![[r#"
        error: invalid value 'kil' for '--faults <LIST>': `kil` is not a fault. Choose from kill, tear, pause, timeout, partition, cut, fsync, cpu, clock, membership, transfer, snapshot, leader, disk, ask, demote, drop, delay, duplicate, wipe, separated by commas. To exclude a fault, prefix it with `no-`, as in `no-kill`. To turn off all faults, use `none`

        For more information, try '--help'.
    "#]].assert_eq(&storm_error(&["--on", &echo, "--faults", "kil"]));
    expect![[r#"
        error: A fault-injection run in real time doesn't support the `tear` fault. It supports kill, pause, partition, cut, drop, delay, duplicate, wipe.
    "#]].assert_eq(&storm_error(&["--on", &echo, "--faults", "tear"]));
    expect![[r#"
        error: A fault-injection run on etcd doesn't support the `wipe` fault. It supports kill, pause, partition, cut, drop, delay.
    "#]].assert_eq(&storm_error(&["--on", "etcd", "--faults", "wipe"]));
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_storm_on_etcd_supports_only_the_lin_kv_workload() {
    expect![[r#"
        error: Only the lin-kv workload can run on etcd.
    "#]]
    .assert_eq(&storm_error(&["--on", "etcd", "--workload", "echo"]));
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_storm_on_the_built_in_raft_suggests_swarm() {
    expect![[r#"
        error: --storm requires real processes. Specify what to run, such as --on etcd or --on "python3 raft.py". To inject faults in simulated time, use `kvorum swarm`.
    "#]].assert_eq(&storm_error(&["--on", "kvorum"]));
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_storm_on_a_missing_program_is_rejected() {
    expect![[r#"
        error: Can't find the program no-such-program.
    "#]]
    .assert_eq(&storm_error(&["--on", "no-such-program"]));
}
