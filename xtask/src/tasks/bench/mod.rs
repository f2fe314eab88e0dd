//! `cargo xtask bench`: writes speeds, sizes and durations to target/bench.json as one flat JSON
//! object, and prints what the search in the page finds without each rule. It has no thresholds.

pub(crate) mod against;
pub(crate) mod first_test;

use std::env::consts::EXE_SUFFIX;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use anyhow::{Context, Result, ensure};
use serde_json::{Map, Value};

use crate::app::build::{RELEASE_PROFILE, is_outdated, release_page};
use crate::output::steps::Steps;
use crate::tasks::test::commands::{driven, examples, in_browser, measurement, test_extended};
use crate::tools::browser::Browser;
use crate::tools::workspace_tools::OwnTool;
use crate::tools::{Toolbox, output, prerequisites, run as run_command};

pub(crate) use against::run as against;

/// The folder with the page and its precompressed files.
const COMPRESSED: &str = "target/compressed";

type Report = Map<String, Value>;

type Work<'a> = &'a dyn Fn(&Toolbox, &Browser) -> Result<Report>;

/// One step of the benchmark.
#[derive(Clone, Copy)]
struct Measurement<'a> {
    title: &'a str,
    /// Whether it uses the release build of the app, which [`SIZE`] creates.
    needs_app: bool,
    work: Work<'a>,
}

impl<'a> Measurement<'a> {
    const fn new(title: &'a str, work: Work<'a>) -> Self {
        Self { title, needs_app: false, work }
    }

    const fn with_app(title: &'a str, work: Work<'a>) -> Self {
        Self { title, needs_app: true, work }
    }
}

const SIZE: Measurement =
    Measurement::new("app: size of the release build", &|toolbox, _| size(toolbox));
const FIRST_SERVE: Measurement =
    Measurement::new("serve: startup time in a fresh clone with empty caches", &serve);
const LAB_TITLE: &str = "Go lab: speed on the command line and in the app";

/// Every step, in the order in which they run. Those that need the app must come after [`SIZE`].
const ALL: [Measurement; 16] = [
    Measurement::new("native: events per second", &|toolbox, _| native(toolbox)),
    Measurement::new(
        "native: commits per second, compared with the `raft` crate",
        &|toolbox, _| commits(toolbox),
    ),
    Measurement::new("wasm: simulation speed in Chromium", &|toolbox, _| wasm(toolbox)),
    SIZE,
    Measurement::with_app(LAB_TITLE, &|toolbox, browser| {
        lab(toolbox, browser, &toolbox.root().join("tests/labs/fixed-leader"))
    }),
    Measurement::with_app("app: script time per frame", &|toolbox, browser| {
        page(toolbox, browser, "frames")
    }),
    Measurement::with_app("app: standalone HTML file", &|toolbox, browser| {
        page(toolbox, browser, "handout")
    }),
    Measurement::with_app("app: grading 200 practice submissions", &|toolbox, browser| {
        page(toolbox, browser, "grading")
    }),
    Measurement::with_app("app: responsiveness to random input, and memory use over time", &monkey),
    Measurement::with_app(
        "app: counterexample search with each rule disabled in turn",
        &|toolbox, browser| page(toolbox, browser, "searches"),
    ),
    Measurement::new("native: etcd latency with and without Kvorum's proxy", &|toolbox, _| {
        etcd(toolbox)
    }),
    Measurement::new("native: five-minute load test with 60 participants", &|toolbox, _| {
        class(toolbox)
    }),
    Measurement::new(
        "native: persistent storage, including recovery from 200 crashes",
        &|toolbox, _| data(toolbox),
    ),
    Measurement::with_app("store: performance in the app and compared with etcd", &store),
    FIRST_SERVE,
    Measurement::new("test: running time in a fresh clone with empty caches", &|toolbox, _| {
        first_test::measure(toolbox)
    }),
];

pub(crate) fn run(root: &Path) -> Result<()> {
    measure(root, Report::new(), &ALL)
}

/// Runs only the steps whose titles contain one of these texts, and updates their figures in
/// target/bench.json.
pub(crate) fn only(root: &Path, texts: &[String]) -> Result<()> {
    measure(root, read(root), &select(texts)?)
}

fn select(texts: &[String]) -> Result<Vec<Measurement<'static>>> {
    let titles = ALL.map(|step| step.title);
    for text in texts {
        ensure!(
            titles.iter().any(|title| title.contains(text)),
            "No step's title contains `{text}`. The steps are:\n  {}",
            titles.join("\n  ")
        );
    }

    let is_named = |step: &Measurement| texts.iter().any(|text| step.title.contains(text));
    let needs_app = ALL.iter().any(|step| is_named(step) && step.needs_app);
    let is_selected =
        |step: &Measurement| is_named(step) || (needs_app && step.title == SIZE.title);
    Ok(ALL.into_iter().filter(is_selected).collect())
}

/// Adds the figures of each measurement to the report. The whole bench takes hours, so a step
/// that fails costs only its own figures.
fn measure(root: &Path, mut report: Report, measurements: &[Measurement]) -> Result<()> {
    let steps = Steps::new(1 + measurements.len());
    let (toolbox, browser) = steps.run("set up tools", || prerequisites::to_drive(root))?;
    let mut failures = Vec::new();
    for Measurement { title, work, .. } in measurements {
        match steps.run(title, || work(&toolbox, &browser)) {
            Ok(figures) => add(root, &mut report, figures)?,
            Err(error) => {
                eprintln!("{error:#}");
                failures.push(error.to_string());
            }
        }
    }
    ensure!(failures.is_empty(), "{}", failures.join("\n"));
    steps.finish();
    Ok(())
}

/// The figures of [`start`], for the help of the command.
pub(crate) const FIGURES_OF_START: &str = "\
The --start option reports the following results. Each time is the median of three page loads.

Startup times are in milliseconds from the start of navigation, with an empty browser cache.
The throttled connection runs at 1.6 Mbit/s with a 150 ms round trip. The emulated phone has a
390x844 screen and a CPU that's six times slower than this machine's.
  first_picture_ms_throttled  time until the five node cards first appear, when throttled
  first_cards_ms_throttled    time until the running app renders the cards, when throttled
  phone_first_cards_ms        time until the five node cards first appear on the phone
  phone_program_ms            time until the running app renders the cards on the phone

Responsiveness is measured on the phone for at least 14 seconds, while a five-node cluster runs
at Auto speed and the rest of the app loads.
  phone_frame_ms_p95          95th percentile of the time between frames
  phone_longest_task_ms       duration of the longest task, or 50 if none exceeds 50 ms

Download size is measured after Brotli compression.
  payload_first_brotli_bytes  bytes needed to render the first cards";

/// Measures only the start of the page, and updates its figures in target/bench.json.
pub(crate) fn start(root: &Path) -> Result<()> {
    let title = "app: startup time and performance on a low-end phone";
    measure(root, read(root), &[SIZE, Measurement::with_app(title, &page_start)])
}

/// Measures only the first `cargo xtask serve`, and updates its figures in target/bench.json.
pub(crate) fn first_serve(root: &Path) -> Result<()> {
    measure(root, read(root), &[FIRST_SERVE])
}

/// Measures only `cargo xtask test`, and updates its figures in target/bench.json. It needs no more
/// than that command does, and git.
pub(crate) fn first_test(root: &Path) -> Result<()> {
    let figures = first_test::measure(&Toolbox::of(root, [].iter())?)?;
    add(root, &mut read(root), figures)
}

/// Measures only the Go lab in a folder, and updates its figures in target/bench.json.
pub(crate) fn one_lab(root: &Path, folder: &Path) -> Result<()> {
    let folder = std::path::absolute(folder)?;
    let work = |toolbox: &Toolbox, browser: &Browser| lab(toolbox, browser, &folder);
    measure(root, read(root), &[SIZE, Measurement::with_app(LAB_TITLE, &work)])
}

const REPORT: &str = "target/bench.json";

fn read(root: &Path) -> Report {
    let known = fs::read_to_string(root.join(REPORT)).unwrap_or_default();
    serde_json::from_str(&known).unwrap_or_default()
}

/// Prints the figures, and saves the report with them.
fn add(root: &Path, report: &mut Report, figures: Report) -> Result<()> {
    println!("{}", serde_json::to_string_pretty(&figures)?);
    report.extend(figures);
    let text = serde_json::to_string_pretty(report)?;
    fs::create_dir_all(root.join("target")).context("Couldn't create target/.")?;
    fs::write(root.join(REPORT), format!("{text}\n"))
        .with_context(|| format!("Couldn't write {REPORT}."))
}

/// A cargo command with the profile of the archives. In a version without that profile, `release`
/// had its settings.
fn optimized(toolbox: &Toolbox, verb: &str) -> Result<Command> {
    let manifest = fs::read_to_string(toolbox.root().join("Cargo.toml"))?;
    let profile = if manifest.contains("[profile.archive]") { "archive" } else { "release" };
    toolbox.cargo(&[verb, "--locked", "--quiet", "--profile", profile])
}

/// The output of `tests/bench/serve.rs`.
fn serve(toolbox: &Toolbox, browser: &Browser) -> Result<Report> {
    objects(&output(&mut on_page(toolbox, browser, "serve")?)?)
}

/// Builds the optimized binary, which all native measurements share; their clients have the tests'
/// profile. It serves `dist`, and needs no page inside.
///
/// If `KVORUM_PROGRAM` names a binary, such as the one in a release archive, that's used instead.
fn binary(toolbox: &Toolbox) -> Result<PathBuf> {
    if let Some(file) = env::var_os("KVORUM_PROGRAM") {
        return Ok(std::path::absolute(file)?);
    }

    output(optimized(toolbox, "build")?.args(["--bin", "kvorum"]).env("KVORUM_PAGE_ARCHIVE", ""))?;
    Ok(toolbox.target()?.join(format!("archive/kvorum{EXE_SUFFIX}")))
}

fn native(toolbox: &Toolbox) -> Result<Report> {
    simulation_speed(Command::new(binary(toolbox)?))
}

/// The output of the CLI's command `bench`.
fn simulation_speed(mut cli: Command) -> Result<Report> {
    let text = output(cli.args(["bench", "--json"]))?;
    serde_json::from_str(&text).with_context(|| {
        format!("Expected a single JSON object from `bench --json`, but got:\n{text}")
    })
}

fn size(toolbox: &Toolbox) -> Result<Report> {
    if is_outdated(toolbox)? {
        release_page(toolbox)?;
    }
    payload(toolbox, toolbox.root())
}

/// Compresses the page of a checkout, and measures its size.
fn payload(toolbox: &Toolbox, checkout: &Path) -> Result<Report> {
    let folders = ["dist", COMPRESSED].map(|name| checkout.join(name));
    objects(&output(OwnTool::Release.command(toolbox)?.arg("payload").args(folders))?)
}

fn page_start(toolbox: &Toolbox, browser: &Browser) -> Result<Report> {
    let mut command = on_page(toolbox, browser, "frames")?;
    command.env("KVORUM_DIST", toolbox.root().join(COMPRESSED)).env("KVORUM_CASE", "starting");
    objects(&output(&mut command)?)
}

/// Runs the hub's tests with these names, one by one, against the optimized binary.
fn hub_tests(toolbox: &Toolbox, names: &[&str]) -> Result<Command> {
    // The binary takes the hub's flags if it has the hub's name.
    let binary = binary(toolbox)?;
    let folder = toolbox.target()?.join("archive");
    let hub = folder.join(format!("hub{EXE_SUFFIX}"));
    fs::create_dir_all(folder)?;
    fs::copy(&binary, &hub)?;
    let mut command = test_extended(toolbox)?;
    command.args(["--test", "hub", "--", "--nocapture", "--test-threads", "1"]).args(names);
    command.env("KVORUM_HUB_PROGRAM", hub);
    Ok(command)
}

/// The output of `tests/bench/commits`: proposals committed per second by this project and by the crate
/// `raft`.
fn commits(toolbox: &Toolbox) -> Result<Report> {
    let mut command = optimized(toolbox, "bench")?;
    objects(&output(command.args(["--package", "commits-bench", "--bench", "commits"]))?)
}

/// The output of `crates/lab/examples/measure.rs` and `tests/bench/lab.rs`. They have the tests'
/// profile, since the time is spent in the lab's own code.
fn lab(toolbox: &Toolbox, browser: &Browser, folder: &Path) -> Result<Report> {
    run_command(examples(toolbox)?.arg("--quiet"))?;
    let mut native =
        toolbox.command(&toolbox.target()?.join("debug/examples/measure").to_string_lossy())?;
    let mut figures = objects(&output(native.arg(folder))?)?;
    figures.extend(objects(&output(on_page(toolbox, browser, "lab")?.env("KVORUM_LAB", folder))?)?);
    Ok(figures.into_iter().map(|(name, value)| (format!("lab_{name}"), value)).collect())
}

/// The measurements of `src/tests/browser/speed.rs`.
const IN_WASM: [&str; 7] = [
    "events_per_second",
    "the_blackboard",
    "next_practice_problem",
    "an_hour_of_history",
    "twenty_minutes_of_51_nodes",
    "why_in_a_long_branch",
    "finds_made_small",
];

fn wasm(toolbox: &Toolbox) -> Result<Report> {
    let mut report = Report::new();
    for name in IN_WASM {
        let mut command = in_browser(toolbox, RELEASE_PROFILE)?;
        command.args(["--features", "speed", "--", "--nocapture", name]);
        report.extend(objects(&output(&mut command)?)?);
    }
    Ok(report)
}

/// A measurement of `tests/bench` that drives a browser.
fn on_page(toolbox: &Toolbox, browser: &Browser, name: &str) -> Result<Command> {
    let mut command = driven(toolbox, browser)?;
    command.args(measurement(name));
    Ok(command)
}

/// Runs a browser measurement on the precompressed page.
fn page(toolbox: &Toolbox, browser: &Browser, measurement: &str) -> Result<Report> {
    let mut command = on_page(toolbox, browser, measurement)?;
    command.env("KVORUM_DIST", toolbox.root().join(COMPRESSED));
    objects(&output(command.env("ETCD", toolbox.file("etcd")?))?)
}

/// The output of `tests/bench/monkey`: its longest task, and the memory that the page needs.
fn monkey(toolbox: &Toolbox, browser: &Browser) -> Result<Report> {
    objects(&output(on_page(toolbox, browser, "monkey")?.env("KVORUM_MONKEY_BENCH", "yes"))?)
}

/// The output of the hub's test with real processes: the overhead of going through the hub. That
/// runs within the test, unoptimized, so the figure is an upper bound.
fn etcd(toolbox: &Toolbox) -> Result<Report> {
    let mut command = test_extended(toolbox)?;
    command.args(["--test", "etcd"]);
    command.args(["measured", "--", "--nocapture", "--test-threads", "1"]);
    command.env("ETCD", toolbox.file("etcd")?);
    objects(&output(&mut command)?)
}

/// The output of the hub's load test: the delay until participants see the host's actions, and the
/// load on the hub.
fn class(toolbox: &Toolbox) -> Result<Report> {
    let mut command = hub_tests(toolbox, &["sixty"])?;
    command.env("KVORUM_CLASS_SECONDS", "300");
    objects(&output(&mut command)?)
}

/// The output of the hub's tests of `--data`: the judged history across kills, writes per second,
/// and starts.
fn data(toolbox: &Toolbox) -> Result<Report> {
    let mut command = hub_tests(toolbox, &["crashes", "data_speed"])?;
    let sizes = [
        ("KVORUM_KILLS", "200"),
        ("KVORUM_REQUESTS", "100000"),
        ("KVORUM_KEYS", "10000"),
        ("KVORUM_IDLE_MINUTES", "1440"),
    ];
    objects(&output(command.envs(sizes))?)
}

/// The output of `tests/bench/store.rs`, `tests/bench/catch_up.rs`, and `tests/store/speed.rs`.
fn store(toolbox: &Toolbox, browser: &Browser) -> Result<Report> {
    let program = binary(toolbox)?;
    let mut text = output(on_page(toolbox, browser, "store")?.env("KVORUM_PROGRAM", &program))?;
    if cfg!(target_os = "linux") {
        text += &output(on_page(toolbox, browser, "catch-up")?.env("KVORUM_PROGRAM", &program))?;
    }
    let mut command = test_extended(toolbox)?;
    command.args(["--test", "store", "speed::", "--", "--nocapture", "--test-threads", "1"]);
    command.env("KVORUM_PROGRAM", program).env("KVORUM_REQUESTS", "100000");
    text += &output(command.env("ETCD", toolbox.file("etcd")?))?;
    objects(&text)
}

/// Merges the JSON objects that a benchmark prints between other lines.
fn objects(text: &str) -> Result<Report> {
    let object = |line: &str| {
        let (start, end) = (line.find('{')?, line.rfind('}')?);
        serde_json::from_str::<Report>(line.get(start..=end)?).ok()
    };
    let report: Report = text.lines().filter_map(object).flatten().collect();
    ensure!(!report.is_empty(), "The benchmark did not print a JSON object:\n{text}");
    Ok(report)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn selected_titles(text: &str) -> Result<Vec<&'static str>> {
        Ok(select(&[text.to_owned()])?.into_iter().map(|step| step.title).collect())
    }

    #[test]
    fn a_step_that_uses_the_app_builds_it_first() {
        assert_eq!(selected_titles("frame").unwrap(), [SIZE.title, "app: script time per frame"]);
        assert_eq!(selected_titles("events").unwrap(), ["native: events per second"]);
    }

    #[test]
    fn an_unknown_step_is_reported_with_the_known_ones() {
        let error = selected_titles("framez").unwrap_err().to_string();
        assert!(error.contains("`framez`") && error.contains("script time per frame"), "{error}");
    }

    #[test]
    fn objects_are_found_between_other_lines() {
        let text = "running 2 tests\nlog: {\"a\": 1}\n{ no object }\n    {\"b\": 2, \"c\": 3}\n";
        let report = objects(text).unwrap();
        assert_eq!(Value::Object(report).to_string(), r#"{"a":1,"b":2,"c":3}"#);
        assert!(objects("ok").is_err());
    }
}
