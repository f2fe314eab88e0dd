//! Plays incidents on real processes with `kvorum run --on`, several at once.

use std::path::Path;
use std::process::Command;
use std::sync::Mutex;
use std::{fs, iter, thread};

use kvorum_playground::ViewSource;
use kvorum_trace::{Observation, Source, TraceEvent, TraceEventKind, format};
use test_support::sweep;

use super::{Engine, Incident, root};

/// The clusters that run at once. They wait for their timers most of the time.
const AT_ONCE: usize = 8;

/// How often a script that failed beside the others is retried alone.
///
/// Real processes run by real timers. When the machine stalls one of them, the others hold an
/// election that the story does not have, and the script's next line meets another leader. No
/// condition can wait that away, since the election has happened. A broken property or a crash is
/// never retried.
const RETRIES: usize = 3;

/// Asserts that the incidents pass that the engine can play, as a sweep. `program` is the `kvorum`
/// binary, and `on` is the value of its `--on`. The traces are saved in `folder`. Pass
/// `CARGO_TARGET_TMPDIR`, which Cargo sets only when it compiles an integration test.
pub fn assert_all_pass(engine: Engine, program: &str, on: &str, folder: &str) {
    let mut incidents = Incident::all();
    incidents.retain(|incident| engine.plays(incident));
    assert!(incidents.len() >= 10, "{engine:?} plays only {}", incidents.len());
    let play = |incident: &Incident| play(engine, incident, program, on, folder);
    let waiting = Mutex::new(sweep::sample(3, &incidents));
    let next = || waiting.lock().expect("nobody panics with it").next();
    let failed: Vec<&Incident> = thread::scope(|scope| {
        let work = || iter::from_fn(next).filter(|it| play(it).is_err()).collect::<Vec<_>>();
        let workers = [(); AT_ONCE].map(|()| scope.spawn(work));
        workers
            .into_iter()
            .flat_map(|it| it.join().expect("no property breaks, and nothing crashes"))
            .collect()
    });
    for incident in failed {
        let done = (1..RETRIES).fold(play(incident), |done, _| done.or_else(|_| play(incident)));
        if let Err(story) = done {
            panic!("{} fails again and again on {engine:?}:\n{story}", incident.name());
        }
    }
}

/// Plays the incident once. The error is the CLI's output.
fn play(
    engine: Engine,
    incident: &Incident,
    program: &str,
    on: &str,
    folder: &str,
) -> Result<(), String> {
    let name = format!("{}-{engine:?}.trace", incident.name());
    let recording = Path::new(folder).join(name);
    // An earlier attempt may have left one.
    let _ = fs::remove_file(&recording);
    let mut command = Command::new(program);
    command
        .current_dir(root())
        .args(["run", "--on", on, "--save"])
        .args([&recording, &incident.path]);
    let output = command.output().expect("the program starts");
    let story = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    // A panic in another thread than the main one leaves the exit status as it is.
    let has_crashed = !matches!(output.status.code(), Some(0..=2)) || story.contains("panicked at");
    assert!(!has_crashed, "Kvorum crashed in {} ({}):\n{story}", incident.name(), output.status);
    if output.status.success() {
        return Ok(());
    }
    // A cluster that could not start leaves no recording.
    let text = fs::read_to_string(&recording);
    let events = text.map(|text| format::read(&text).expect("a recording")).unwrap_or_default();
    let verdict = story.lines().find(|line| line.contains("FAILED")).unwrap_or_default();
    eprintln!("{verdict}");
    // Load may excuse a failed expectation, but never a broken property.
    let is_sound = incident.text.contains("\nexpect violates ") || !has_violation(events.clone());
    assert!(is_sound, "a property broke in {}:\n{story}", recording.display());
    let may_stop_from = incident.wrong_line().filter(|_| engine.is_exposed_to(incident));
    match may_stop_from.zip(line_of(verdict)) {
        Some((first, line)) if line >= first => Ok(()),
        _ => match crashed_node(&events) {
            Some(node) => panic!("n{node} crashed in {}:\n{story}", recording.display()),
            None => Err(story),
        },
    }
}

fn has_violation(events: Vec<TraceEvent>) -> bool {
    let mut observation = Observation::new(Source::File);
    observation.hear(events);
    observation.verdicts().iter().any(|verdict| verdict.broken.is_some())
}

/// The first node that ended by itself. A removed member of etcd does that, and so does one whose
/// port another test has taken.
fn crashed_node(events: &[TraceEvent]) -> Option<u32> {
    let is_removed = |node| {
        let removal = TraceEventKind::Done { action: format!("remove n{node}") };
        events.iter().any(|event| event.what == removal)
    };
    events.iter().find_map(|event| match &event.what {
        TraceEventKind::Ended { node, said } => {
            (!is_removed(*node) && !said.contains("address already in use")).then_some(*node)
        }
        _ => None,
    })
}

/// The number in `FAILED: FILE: line 7: ...`.
fn line_of(verdict: &str) -> Option<usize> {
    let (_, rest) = verdict.split_once(": line ")?;
    rest.split(':').next()?.parse().ok()
}
