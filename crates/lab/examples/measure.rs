//! Measures the lab in a folder, and prints one JSON object. `cargo xtask bench` runs it.

#![expect(clippy::disallowed_methods, reason = "it measures real time")]

use std::path::Path;
use std::time::Instant;
use std::{env, fs};

use anyhow::{Context, Error, Result, ensure};
use kvorum_determinism::rng::Chance;
use kvorum_determinism::time::{Duration, Time};
use kvorum_lab::{Lab, Survey};
use kvorum_script::recording::replay::step_to_time;
use kvorum_search::{Background, Report, Search, record_trial};
use kvorum_sim::check::Run;
use kvorum_sim::cluster::{Action, ClusterConfig, Consistency, FaultKind, Workload};
use kvorum_sim::program::module::ModuleRef;
use serde_json::json;

const MINUTE: u64 = 60;
const SEEDS: u64 = 100;

fn main() -> Result<()> {
    let folder = env::args().nth(1).context("Name the folder of a lab.")?;
    let program = load(Path::new(&folder))?;
    let (cluster_s_per_core_s, rewind_s) = play_a_minute(program)?;
    let began = Instant::now();
    let first = trials(program);
    let trials_per_core_minute = (MINUTE * SEEDS) as f64 / began.elapsed().as_secs_f64();
    let count = |program: ModuleRef, is_same: fn(&Report, &Report) -> bool| {
        first.iter().zip(&trials(program)).filter(|(one, other)| is_same(one, other)).count()
    };
    let copy = tempfile::tempdir()?;
    copy_with_prints(Path::new(&folder), copy.path())?;
    let printing = load(copy.path())?;
    ensure!(printing.digest != program.digest, "The lab has no handler for a print.");
    // A digest includes the program, so these runs are compared by their lengths.
    let is_alike =
        |one: &Report, other: &Report| (one.events, one.lasted) == (other.events, other.lasted);
    let figures = json!({
        "cluster_s_per_core_s": cluster_s_per_core_s,
        "rewind_s": rewind_s,
        "trials_per_core_minute": trials_per_core_minute,
        "equal_digests_of_100": count(program, |one, other| one.digest == other.digest),
        "equal_with_prints_of_100": count(printing, is_alike),
    });
    println!("{figures}");
    Ok(())
}

fn load(folder: &Path) -> Result<ModuleRef> {
    let module = kvorum_lab::build(&Lab::find(folder)?)?.module;
    kvorum_lab::load(&module)?;
    Ok(Survey::of(&module)?.program)
}

/// Copies a lab, and lets each of its handlers print its argument.
fn copy_with_prints(from: &Path, to: &Path) -> Result<()> {
    let is_handler = |line: &str| {
        line.starts_with("func (rf *Raft) ")
            && line.ends_with("Reply) {")
            && line.contains("(args ")
    };
    let with_print = |line: &str| match line {
        _ if line.starts_with("package ") => format!("{line}; import printing \"fmt\"\n"),
        _ if is_handler(line) => format!("{line} printing.Printf(\"%+v\\n\", args)\n"),
        _ => format!("{line}\n"),
    };
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let (from, to) = (entry.path(), to.join(entry.file_name()));
        if from.is_dir() {
            copy_with_prints(&from, &to)?;
        } else if let Ok(text) = fs::read_to_string(from) {
            let has_handler = text.lines().any(is_handler);
            fs::write(to, if has_handler { text.lines().map(with_print).collect() } else { text })?;
        }
    }
    Ok(())
}

fn on_all_nodes(program: ModuleRef) -> Action {
    Action::Program { nodes: Vec::new(), source: program.source() }
}

/// Five nodes, and a client with five requests a second. Returns the speed, and the time of the
/// slowest rewind to a whole second.
fn play_a_minute(program: ModuleRef) -> Result<(f64, f64)> {
    let writes = Chance::from_ppm(600_000).unwrap_or_default();
    let (every, reads) = (Duration::from_millis(200), Consistency::Linearizable);
    let mut run = Run::about(ClusterConfig { nodes: 5, seed: 1 }, None);
    for action in [
        on_all_nodes(program),
        Action::Clients(Some(Workload { clients: 1, keys: 3, writes, every, reads })),
    ] {
        run.apply(&action).map_err(|why| Error::msg(why.to_string()))?;
    }
    let play = |run: &mut Run, span: Duration| {
        let until: Time = run.cluster().now() + span;
        while step_to_time(run, until) {}
    };
    let (began, mut keyframes) = (Instant::now(), Vec::new());
    for _ in 0..MINUTE {
        keyframes.push(run.clone());
        play(&mut run, Duration::from_secs(1));
    }
    let speed = MINUTE as f64 / began.elapsed().as_secs_f64();
    let rewind = |mut keyframe: Run| {
        let began = Instant::now();
        play(&mut keyframe, Duration::from_millis(500));
        began.elapsed().as_secs_f64()
    };
    Ok((speed, keyframes.into_iter().rev().step_by(7).map(rewind).fold(0.0, f64::max)))
}

fn trials(program: ModuleRef) -> Vec<Report> {
    let mut faults = vec![FaultKind::Partition, FaultKind::Timeout];
    faults.extend(program.part.needs_disk().then_some(FaultKind::Kill));
    let search = Search { most_nodes: 5, faults, ..Search::default() };
    let background = Background::ALL.without_duplicates();
    (0..SEEDS)
        .map(|seed| record_trial(&search, background, seed, &[on_all_nodes(program)]).0)
        .collect()
}
