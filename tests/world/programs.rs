//! The simulation's guarantees to nodes that run a program. The programs here are written in Rust,
//! and a stub engine selects them by name.

use std::sync::Arc;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::NodeId;
use kvorum_raft::store::{Command, Key, Outcome, Value};
use kvorum_sim::check::{Property, Run};
use kvorum_sim::cluster::{
    Action, ActionError, ActorAction, ActorError, ActorName, Answer, ClusterConfig, Consistency,
    Fact, FactKind, Fault, Operation, Status, YOU,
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
/// `careful` saves a write and then replies, while `careless` replies first. `clock` sets three
/// timers and cancels one. When a timer fires, it logs the time and sends a message to its peers.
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
        let (memory, kind) = match source.text() {
            "careful" => store(memory, event, true),
            "careless" => store(memory, event, false),
            "clock" => clock(memory, context, event),
            _ => return StepOutput::failed("it does not know what to do"),
        };
        let effects = kind.into_iter().map(|kind| Effect { line: 1, kind }).collect();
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

fn start_program(program: &str, nodes: u32) -> Run {
    install(&StubEngine);
    assert!(program::engine().is_some());
    let mut run = Run::new(ClusterConfig { nodes, seed: 7 });
    run.apply(&Action::Program { nodes: Vec::new(), source: Source::new(program) }).unwrap();
    run
}

/// Sends a request to n1, and runs until it gets a response.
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
fn a_write_saved_before_the_reply_survives_a_crash() {
    let mut run = start_program("careful", 1);
    assert_eq!(set(&mut run, "blue"), Answer::Outcome(Outcome::Written));

    run.apply(&Action::Kill(N1)).unwrap();
    assert_eq!(run.cluster().machine(N1).unwrap().status(), Status::Down);
    run.apply(&Action::Restart(N1)).unwrap();

    assert_eq!(get(&mut run), color("blue"));
    assert_eq!(run.violations(), []);
}

/// The linearizability checker finds the loss without knowing anything about programs.
#[test]
fn a_write_saved_after_the_reply_can_be_lost_in_a_crash() {
    let mut run = start_program("careless", 1);
    run.apply(&Action::Disk { node: N1, fsync: Duration::from_millis(500) }).unwrap();
    assert_eq!(set(&mut run, "blue"), Answer::Outcome(Outcome::Written));

    // The slow fsync is still in progress when n1 crashes.
    run.apply(&Action::Kill(N1)).unwrap();
    run.apply(&Action::Restart(N1)).unwrap();

    assert_eq!(get(&mut run), Answer::Value(None));
    assert!(run.violation_of(Property::Linearizability).is_some());
}

/// The `careful` program saves before it replies, so the reply has to wait for the fsync.
#[test]
fn a_slow_disk_delays_the_reply() {
    let mut run = start_program("careful", 1);
    run.apply(&Action::Disk { node: N1, fsync: Duration::from_millis(200) }).unwrap();

    let began = run.cluster().now();
    assert_eq!(set(&mut run, "blue"), Answer::Outcome(Outcome::Written));
    assert!(run.cluster().now().since(began) >= Duration::from_millis(200));
}

/// Runs until the given time, and returns the lines that the programs logged.
fn collect_logs(run: &mut Run, until: Time) -> Vec<(NodeId, Arc<str>)> {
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

/// The `clock` program sets timers for 30, 10, and 20 ms, and cancels the last. It logs each timer
/// that fires and each message that it receives.
#[test]
fn timers_fire_at_their_deadlines_unless_canceled() {
    let mut run = start_program("clock", 2);

    let logs = collect_logs(&mut run, Time::from_micros(100_000));
    let n1_lines = logs.iter().filter(|(node, _)| *node == N1).map(|(_, line)| &**line);
    let (received, fired): (Vec<&str>, Vec<&str>) =
        n1_lines.partition(|line| line.starts_with("n2:"));
    assert_eq!(fired, ["soon at 10", "late at 30"]);

    // Each of n2's two timers sent a message to n1.
    assert_eq!(received, [r#"n2: { type: "RequestVote", term: 1 }"#; 2]);
}

#[test]
fn a_failing_program_stops_only_its_node_and_can_be_replaced() {
    let mut run = start_program("careful", 2);

    // The stub engine fails on a program name that it does not know.
    run.apply(&Action::Program { nodes: vec![N2], source: Source::new("nonsense") }).unwrap();
    let machine = run.cluster().machine(N2).unwrap();
    assert_eq!((machine.status(), machine.memory()), (Status::Down, None));
    assert_eq!(machine.failure().unwrap().to_string(), "it does not know what to do");

    // n1 still serves requests.
    assert_eq!(set(&mut run, "blue"), Answer::Outcome(Outcome::Written));

    run.apply(&Action::Program { nodes: vec![N2], source: Source::new("careful") }).unwrap();
    assert_eq!(run.cluster().machine(N2).unwrap().status(), Status::Running);
}

#[test]
fn a_restart_reports_whether_the_program_had_saved_data() {
    let mut run = start_program("careful", 1);
    let restart = |run: &mut Run| {
        run.apply(&Action::Kill(N1)).unwrap();
        run.apply(&Action::Restart(N1)).unwrap();
        run.cluster_mut().take_facts().next_back().unwrap().what
    };

    assert_eq!(
        restart(&mut run),
        FactKind::Fault(Fault::Relaunched { node: N1, has_saved: false })
    );

    set(&mut run, "blue");
    assert_eq!(restart(&mut run), FactKind::Fault(Fault::Relaunched { node: N1, has_saved: true }));
}

/// A new version of a program goes on with what the old one has saved.
#[test]
fn a_replacement_program_starts_with_the_saved_data() {
    let mut run = start_program("careful", 1);
    set(&mut run, "blue");

    run.apply(&Action::Program { nodes: vec![N1], source: Source::new("careless") }).unwrap();

    assert_eq!(get(&mut run), color("blue"));
}

#[test]
fn actions_that_need_the_built_in_raft_are_rejected() {
    let mut run = start_program("careful", 3);

    for action in
        [Action::Add(NodeId(4)), Action::Remove(N1), Action::Transfer(N2), Action::Snapshot(N1)]
    {
        assert_eq!(run.apply(&action), Err(ActionError::NeedsRaft), "{action}");
    }
}

#[test]
fn running_a_program_is_deterministic() {
    let digest = || {
        let mut run = start_program("clock", 3);
        collect_logs(&mut run, Time::from_micros(50_000));
        run.cluster().digest()
    };

    assert_eq!(digest(), digest());
}

#[test]
fn programs_and_routines_exclude_each_other() {
    let add = Action::Actor { name: ActorName::new("Ada").unwrap(), action: ActorAction::Add };
    let mut run = start_program("careful", 3);
    assert_eq!(
        run.apply(&add),
        Err(ActionError::Actor(ActorName::new("Ada").unwrap(), ActorError::NeedsStore))
    );

    let mut run = Run::new(ClusterConfig { nodes: 3, seed: 7 });
    run.apply(&add).unwrap();
    let program = Action::Program { nodes: Vec::new(), source: Source::new("careful") };
    assert_eq!(run.apply(&program), Err(ActionError::HasActors));
}
