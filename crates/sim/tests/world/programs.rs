//! The simulation's guarantees to nodes that run a program. The programs here are written in Rust,
//! and a stub engine selects them by name.
#![expect(clippy::unwrap_used, reason = "a helper of tests may panic as a test may")]

use std::sync::Arc;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::NodeId;
use kvorum_raft::store::{Command, Key, Outcome, Value};
use kvorum_sim::check::{Property, Run};
use kvorum_sim::cluster::{
    Action, ActionError, Answer, ClusterConfig, Consistency, Fact, FactKind, Operation, Status, YOU,
};
use kvorum_sim::program;
use kvorum_sim::program::{
    ClientOp, Context, Effect, EffectKind, Engine, Event, Failure, ProgramValue, Source,
    StepOutput, install,
};

const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);

/// Runs three programs by their names.
///
/// `careful` saves a write and then answers, `careless` answers first. `clock` sets two timers, and
/// tells others when they ring.
struct StubEngine;

impl Engine for StubEngine {
    fn check(&self, _: &Source) -> Result<(), Failure> {
        Ok(())
    }

    fn step(
        &self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> StepOutput {
        let memory = memory.cloned().unwrap_or_default();
        let (memory, does) = match source.text() {
            "careful" => store(memory, event, true),
            "careless" => store(memory, event, false),
            "clock" => clock(memory, context, event),
            _ => return StepOutput::failed("it does not know what to do"),
        };
        let effects = does.into_iter().map(|does| Effect { line: 1, does }).collect();
        StepOutput { memory, effects, failed: None }
    }
}

fn store(memory: ProgramValue, event: &Event, is_careful: bool) -> (ProgramValue, Vec<EffectKind>) {
    match event {
        Event::Start { saved } => (saved.clone().unwrap_or_default(), Vec::new()),
        Event::Request { id, wanted } => {
            let before = memory.as_str().map(|text| Value::new(text).unwrap());
            let reply = EffectKind::Reply { id: *id, before };
            let ClientOp::Write(Command::Set { value, .. }) = wanted else {
                return (memory, vec![reply]);
            };
            let memory = ProgramValue::text(value.as_str());
            let save = EffectKind::Save(memory.clone());
            (memory, if is_careful { vec![save, reply] } else { vec![reply, save] })
        }
        _ => (memory, Vec::new()),
    }
}

fn clock(
    memory: ProgramValue,
    context: &Context,
    event: &Event,
) -> (ProgramValue, Vec<EffectKind>) {
    let timer = |name: &str, millis| EffectKind::SetTimer {
        name: name.into(),
        after: Duration::from_millis(millis),
    };
    match event {
        Event::Start { .. } => (
            memory,
            vec![
                timer("late", 30),
                timer("soon", 10),
                timer("never", 20),
                EffectKind::StopTimer { name: "never".into() },
            ],
        ),
        Event::Timer { name } => {
            let message = ProgramValue::record([
                ("type", ProgramValue::text("RequestVote")),
                ("term", ProgramValue::Number(1.0)),
            ]);
            let send = |to: &NodeId| EffectKind::Send { to: *to, message: message.clone() };
            let log =
                EffectKind::Log(format!("{name} at {}", context.now.as_micros() / 1_000).into());
            (memory, std::iter::once(log).chain(context.peers.iter().map(send)).collect())
        }
        Event::Receive { from, message } => {
            (memory, vec![EffectKind::Log(format!("{from}: {message}").into())])
        }
        Event::Request { .. } => (memory, Vec::new()),
    }
}

fn run_of(program: &str, nodes: u32) -> Run {
    install(&StubEngine);
    assert!(program::engine().is_some());
    let mut run = Run::new(ClusterConfig { nodes, seed: 7 });
    run.apply(&Action::Program { nodes: Vec::new(), source: Source::new(program) }).unwrap();
    run
}

/// Sends a request to n1, and plays until it is answered.
fn request(run: &mut Run, operation: Operation) -> Answer {
    let id =
        run.apply(&Action::Request { client: YOU, operation, via: Some(N1) }).unwrap().unwrap();
    loop {
        run.step().expect("an answer, or the client's timeout");
        let ended = run.cluster_mut().take_finished().find(|ended| ended.id == id);
        if let Some((_, answer)) = ended.and_then(|ended| ended.answer) {
            return answer;
        }
    }
}

fn set(run: &mut Run, value: &str) -> Answer {
    let (key, value) = (Key::new("color").unwrap(), Value::new(value).unwrap());
    request(run, Operation::Write(Command::Set { key, value }))
}

fn get(run: &mut Run) -> Answer {
    let key = Key::new("color").unwrap();
    request(run, Operation::Read { key, consistency: Consistency::Linearizable })
}

fn color(name: &str) -> Answer {
    Answer::Value(Some(Value::new(name).unwrap()))
}

#[test]
fn what_was_answered_after_it_was_saved_survives_a_crash() {
    let mut run = run_of("careful", 1);
    assert_eq!(set(&mut run, "blue"), Answer::Outcome(Outcome::Written));
    run.apply(&Action::Kill(N1)).unwrap();
    assert_eq!(run.cluster().server(N1).unwrap().status(), Status::Down);
    run.apply(&Action::Restart(N1)).unwrap();
    assert_eq!(get(&mut run), color("blue"));
    assert_eq!(run.violations(), []);
}

/// The linearizability judge finds the loss without knowing anything about programs.
#[test]
fn what_was_answered_before_it_was_saved_can_be_lost() {
    let mut run = run_of("careless", 1);
    run.apply(&Action::Disk { node: N1, fsync: Duration::from_millis(500) }).unwrap();
    assert_eq!(set(&mut run, "blue"), Answer::Outcome(Outcome::Written));
    run.apply(&Action::Kill(N1)).unwrap();
    run.apply(&Action::Restart(N1)).unwrap();
    assert_eq!(get(&mut run), Answer::Value(None));
    assert!(run.violation_of(Property::Linearizability).is_some());
}

/// An answer that waits for the disk is not given if the machine ends before.
#[test]
fn a_slow_disk_holds_answers_back() {
    let mut run = run_of("careful", 1);
    run.apply(&Action::Disk { node: N1, fsync: Duration::from_millis(200) }).unwrap();
    let began = run.cluster().now();
    assert_eq!(set(&mut run, "blue"), Answer::Outcome(Outcome::Written));
    assert!(run.cluster().now().since(began) >= Duration::from_millis(200));
}

fn said(run: &mut Run, until: Time) -> Vec<(NodeId, Arc<str>)> {
    let mut all = Vec::new();
    while run.cluster_mut().next_time().is_some_and(|next| next <= until) {
        run.step().unwrap();
        all.extend(run.cluster_mut().take_facts().filter_map(|Fact { what, .. }| match what {
            FactKind::Said { node, words, .. } => Some((node, words)),
            _ => None,
        }));
    }
    all
}

#[test]
fn timers_ring_in_their_order_by_the_nodes_own_clock() {
    let mut run = run_of("clock", 2);
    let all = said(&mut run, Time::from_micros(100_000));
    let own: Vec<&str> =
        all.iter().filter(|(node, _)| *node == N1).map(|(_, words)| &**words).collect();
    let message = r#"n2: { type: "RequestVote", term: 1 }"#;
    assert_eq!(own.len(), 4, "{own:?}");
    assert_eq!(own.iter().filter(|words| **words == message).count(), 2);
    let rang: Vec<&&str> = own.iter().filter(|words| **words != message).collect();
    assert_eq!(rang, [&"soon at 10", &"late at 30"]);
}

#[test]
fn a_program_that_fails_ends_its_node_alone_and_can_be_replaced() {
    let mut run = run_of("careful", 2);
    run.apply(&Action::Program { nodes: vec![N2], source: Source::new("nonsense") }).unwrap();
    let server = run.cluster().server(N2).unwrap();
    assert_eq!((server.status(), server.memory()), (Status::Down, None));
    assert_eq!(server.failure().unwrap().to_string(), "it does not know what to do");
    assert_eq!(set(&mut run, "blue"), Answer::Outcome(Outcome::Written));
    run.apply(&Action::Program { nodes: vec![N2], source: Source::new("careful") }).unwrap();
    assert_eq!(run.cluster().server(N2).unwrap().status(), Status::Running);
}

#[test]
fn a_restart_tells_whether_something_was_saved() {
    let mut run = run_of("careful", 1);
    let restarted = |run: &mut Run| {
        run.apply(&Action::Kill(N1)).unwrap();
        run.apply(&Action::Restart(N1)).unwrap();
        let facts: Vec<String> =
            run.cluster_mut().take_facts().map(|fact| fact.what.to_string()).collect();
        facts.last().cloned().unwrap_or_default()
    };
    assert_eq!(
        restarted(&mut run),
        "n1 restarts from scratch because its program hasn't saved anything."
    );
    set(&mut run, "blue");
    assert_eq!(restarted(&mut run), "n1 restarts with the data that its program saved.");
}

/// A new version of a program goes on with what the old one has saved.
#[test]
fn another_program_finds_what_was_saved() {
    let mut run = run_of("careful", 1);
    set(&mut run, "blue");
    run.apply(&Action::Program { nodes: vec![N1], source: Source::new("careless") }).unwrap();
    assert_eq!(get(&mut run), color("blue"));
}

#[test]
fn what_only_our_raft_can_do_is_refused() {
    let mut run = run_of("careful", 3);
    for action in
        [Action::Add(NodeId(4)), Action::Remove(N1), Action::Transfer(N2), Action::Snapshot(N1)]
    {
        assert_eq!(run.apply(&action), Err(ActionError::NeedsRaft), "{action}");
    }
}

#[test]
fn the_same_run_has_the_same_digest() {
    let digest = || {
        let mut run = run_of("clock", 3);
        said(&mut run, Time::from_micros(50_000));
        run.cluster().digest()
    };
    assert_eq!(digest(), digest());
}
