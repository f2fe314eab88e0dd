//! `cargo xtask bench` measures speeds, sizes, and durations, and saves them to `target/bench.json`
//! as one flat JSON object. It also prints what the app's counterexample search finds with each
//! rule disabled. There are no thresholds, so a slow result doesn't fail the command.

pub(crate) mod against;
pub(crate) mod first_test;

use std::env::consts::EXE_SUFFIX;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use anyhow::{Context, Result, ensure};
use serde_json::{Map, Value};

use crate::app::build::{RELEASE_PROFILE, build_release, is_release_outdated};
use crate::output::steps::Steps;
use crate::tasks::test::commands::{
    Set, build_examples, chromium_test, measurement_arguments, test_extended, wasm_bindgen_test,
};
use crate::tools::browser::Browser;
use crate::tools::workspace_tools::WorkspaceTool;
use crate::tools::{Toolbox, capture_output, prerequisites, run as run_command};

pub(crate) use against::run as against;

/// The folder that holds the release build of the app along with its precompressed files.
const COMPRESSED_FOLDER: &str = "target/compressed";

/// Benchmark results by name.
type Report = Map<String, Value>;

type MeasureFn<'a> = &'a dyn Fn(&Toolbox, &Browser) -> Result<Report>;

/// One step of the benchmark.
#[derive(Clone, Copy)]
struct Measurement<'a> {
    title: &'a str,
    /// Whether it uses the release build of the app, which [`SIZE`] creates.
    needs_app: bool,
    measure: MeasureFn<'a>,
}

impl<'a> Measurement<'a> {
    const fn new(title: &'a str, measure: MeasureFn<'a>) -> Self {
        Self { title, needs_app: false, measure }
    }

    const fn with_app(title: &'a str, measure: MeasureFn<'a>) -> Self {
        Self { title, needs_app: true, measure }
    }
}

const SIZE: Measurement =
    Measurement::new("app: size of the release build", &|toolbox, _| release_size(toolbox));
const FIRST_SERVE: Measurement =
    Measurement::new("serve: startup time in a fresh clone with empty caches", &serve_startup);
const LAB_TITLE: &str = "Go lab: speed on the command line and in the app";

/// Every step, in the order in which they run. Those that need the app must come after [`SIZE`].
const MEASUREMENTS: [Measurement; 17] = [
    Measurement::new("native: events per second", &|toolbox, _| native_speed(toolbox)),
    Measurement::new(
        "native: commits per second, compared with the `raft` crate",
        &|toolbox, _| commit_throughput(toolbox),
    ),
    Measurement::new("wasm: simulation speed in Chromium", &|toolbox, _| wasm_speed(toolbox)),
    SIZE,
    Measurement::with_app(LAB_TITLE, &|toolbox, browser| {
        lab_speed(toolbox, browser, &toolbox.root().join("tests/labs/fixed-leader"))
    }),
    Measurement::with_app("app: script time per frame", &|toolbox, browser| {
        measure_compressed_app(toolbox, browser, "frames")
    }),
    Measurement::with_app("app: standalone HTML file", &|toolbox, browser| {
        measure_compressed_app(toolbox, browser, "handout")
    }),
    Measurement::with_app("app: a deck of ten slides", &|toolbox, browser| {
        measure_compressed_app(toolbox, browser, "slides")
    }),
    Measurement::with_app("app: grading 200 practice submissions", &|toolbox, browser| {
        measure_compressed_app(toolbox, browser, "grading")
    }),
    Measurement::with_app(
        "app: responsiveness to random input, and memory use over time",
        &monkey_responsiveness,
    ),
    Measurement::with_app(
        "app: counterexample search with each rule disabled in turn",
        &|toolbox, browser| measure_compressed_app(toolbox, browser, "searches"),
    ),
    Measurement::new("native: etcd latency with and without Kvorum's proxy", &|toolbox, _| {
        etcd_proxy_overhead(toolbox)
    }),
    Measurement::new("native: five-minute load test with 60 participants", &|toolbox, _| {
        class_load(toolbox)
    }),
    Measurement::new(
        "native: persistent storage, including recovery from 200 crashes",
        &|toolbox, _| persistent_storage(toolbox),
    ),
    Measurement::with_app(
        "store: performance in the app and compared with etcd",
        &store_performance,
    ),
    FIRST_SERVE,
    Measurement::new("test: running time in a fresh clone with empty caches", &|toolbox, _| {
        first_test::measure(toolbox)
    }),
];

/// Runs every benchmark, and replaces the saved report.
pub(crate) fn run(root: &Path) -> Result<()> {
    run_measurements(root, Report::new(), &MEASUREMENTS)
}

/// Runs only the steps whose titles contain one of these texts, and updates their results in
/// target/bench.json.
pub(crate) fn run_matching(root: &Path, texts: &[String]) -> Result<()> {
    run_measurements(root, load_report(root), &select_by_title(texts)?)
}

/// Returns the measurements whose titles contain one of `texts`. If any of them needs the app,
/// [`SIZE`] is included too, because it builds the app.
fn select_by_title(texts: &[String]) -> Result<Vec<Measurement<'static>>> {
    let titles = MEASUREMENTS.map(|step| step.title);
    for text in texts {
        ensure!(
            titles.iter().any(|title| title.contains(text)),
            "No step's title contains `{text}`. The steps are:\n  {}",
            titles.join("\n  ")
        );
    }

    let is_named = |step: &Measurement| texts.iter().any(|text| step.title.contains(text));
    let needs_app = MEASUREMENTS.iter().any(|step| is_named(step) && step.needs_app);
    let is_selected =
        |step: &Measurement| is_named(step) || (needs_app && step.title == SIZE.title);
    Ok(MEASUREMENTS.into_iter().filter(is_selected).collect())
}

/// Runs the measurements, and saves `report` with the new results after each one. A full run takes
/// hours, so a failure doesn't stop the remaining measurements.
fn run_measurements(root: &Path, mut report: Report, measurements: &[Measurement]) -> Result<()> {
    let steps = Steps::new(1 + measurements.len());
    let (toolbox, browser) =
        steps.run("set up tools", || prerequisites::install_for_browser_automation(root))?;

    let mut failures = Vec::new();
    for Measurement { title, measure, .. } in measurements {
        match steps.run(title, || measure(&toolbox, &browser)) {
            Ok(results) => print_and_save(root, &mut report, results)?,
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

/// The help text that explains the results of [`run_startup`].
pub(crate) const STARTUP_RESULTS_HELP: &str = "\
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

/// Measures only the app's startup, and updates those results in the saved report.
pub(crate) fn run_startup(root: &Path) -> Result<()> {
    let title = "app: startup time and performance on a low-end phone";
    run_measurements(root, load_report(root), &[SIZE, Measurement::with_app(title, &app_startup)])
}

/// Times only the first `cargo xtask serve`, and updates those results in the saved report.
pub(crate) fn run_first_serve(root: &Path) -> Result<()> {
    run_measurements(root, load_report(root), &[FIRST_SERVE])
}

/// Times only `cargo xtask test`, and updates those results in the saved report. It skips the usual
/// tool setup, because it needs only Git and whatever that command needs.
pub(crate) fn first_test(root: &Path) -> Result<()> {
    let results = first_test::measure(&Toolbox::without_tools(root))?;
    print_and_save(root, &mut load_report(root), results)
}

/// Measures only the Go lab in `folder`, and updates those results in the saved report.
pub(crate) fn run_lab(root: &Path, folder: &Path) -> Result<()> {
    let folder = std::path::absolute(folder)?;
    let measure = |toolbox: &Toolbox, browser: &Browser| lab_speed(toolbox, browser, &folder);
    run_measurements(root, load_report(root), &[SIZE, Measurement::with_app(LAB_TITLE, &measure)])
}

const REPORT_FILE: &str = "target/bench.json";

/// Loads the saved report, or returns an empty one if the file is missing or invalid.
fn load_report(root: &Path) -> Report {
    let json = fs::read_to_string(root.join(REPORT_FILE)).unwrap_or_default();
    serde_json::from_str(&json).unwrap_or_default()
}

/// Prints new results, adds them to the report, and saves it.
fn print_and_save(root: &Path, report: &mut Report, results: Report) -> Result<()> {
    println!("{}", serde_json::to_string_pretty(&results)?);

    report.extend(results);
    let text = serde_json::to_string_pretty(report)?;
    fs::create_dir_all(root.join("target")).context("Couldn't create target/.")?;
    fs::write(root.join(REPORT_FILE), format!("{text}\n"))
        .with_context(|| format!("Couldn't write {REPORT_FILE}."))
}

/// Returns a Cargo command that uses the profile of the release archives.
fn optimized_cargo(toolbox: &Toolbox, verb: &str) -> Result<Command> {
    toolbox.cargo(&[verb, "--locked", "--quiet", "--profile", "archive"])
}

/// Measures how long `cargo xtask serve` takes to start (see `tests/bench/serve.rs`).
fn serve_startup(toolbox: &Toolbox, browser: &Browser) -> Result<Report> {
    run_benchmark(&mut browser_measurement(toolbox, browser, "serve")?)
}

/// Builds the optimized binary that the native measurements share, and returns its path. It serves
/// `dist/`, so the app isn't embedded in it. The measurements' clients use the test profile.
///
/// If `KVORUM_PROGRAM` names a binary, such as the one in a release archive, that's used instead.
fn optimized_binary(toolbox: &Toolbox) -> Result<PathBuf> {
    if let Some(file) = env::var_os("KVORUM_PROGRAM") {
        return Ok(std::path::absolute(file)?);
    }

    let mut build = optimized_cargo(toolbox, "build")?;
    capture_output(build.args(["--bin", "kvorum"]).env("KVORUM_PAGE_ARCHIVE", ""))?;
    Ok(toolbox.target_folder()?.join(format!("archive/kvorum{EXE_SUFFIX}")))
}

fn native_speed(toolbox: &Toolbox) -> Result<Report> {
    simulation_speed(Command::new(optimized_binary(toolbox)?))
}

/// Runs the `bench` subcommand of `cli`, and parses its results.
fn simulation_speed(mut cli: Command) -> Result<Report> {
    let text = capture_output(cli.args(["bench", "--json"]))?;
    serde_json::from_str(&text).with_context(|| {
        format!("Expected a single JSON object from `bench --json`, but got:\n{text}")
    })
}

/// Rebuilds the app if it's out of date, and measures its download size.
fn release_size(toolbox: &Toolbox) -> Result<Report> {
    if is_release_outdated(toolbox)? {
        build_release(toolbox)?;
    }
    download_size(toolbox, toolbox.root())
}

/// Compresses the app that was built in `checkout` into [`COMPRESSED_FOLDER`], and measures it.
fn download_size(toolbox: &Toolbox, checkout: &Path) -> Result<Report> {
    let folders = ["dist", COMPRESSED_FOLDER].map(|name| checkout.join(name));
    run_benchmark(WorkspaceTool::Release.command(toolbox)?.arg("payload").args(folders))
}

fn app_startup(toolbox: &Toolbox, browser: &Browser) -> Result<Report> {
    let mut command = browser_measurement(toolbox, browser, "frames")?;
    command.env("KVORUM_DIST", toolbox.root().join(COMPRESSED_FOLDER));
    run_benchmark(command.env("KVORUM_CASE", "starting"))
}

/// Returns a command that runs the server tests that match `name`, one at a time, against the
/// optimized binary.
fn server_tests(toolbox: &Toolbox, name: &str) -> Result<Command> {
    let mut command = test_extended(toolbox)?;
    command.args(["--test", "server", "--", "--nocapture", "--test-threads", "1", name]);
    command.env("KVORUM_PROGRAM", optimized_binary(toolbox)?);
    Ok(command)
}

/// Returns the command that runs one of the measurements in `crates/cli/benches/serving`. It uses
/// the test profile, so that it can reuse the tests' build.
fn server_measurement(toolbox: &Toolbox, name: &str) -> Result<Command> {
    let mut command = test_extended(toolbox)?;
    command.args(["--quiet", "--bench", "serving", "--", name]);
    Ok(command)
}

/// Measures how many proposals Kvorum and the `raft` crate each commit per second (see
/// `tests/bench/commits`).
fn commit_throughput(toolbox: &Toolbox) -> Result<Report> {
    let mut command = optimized_cargo(toolbox, "bench")?;
    run_benchmark(command.args(["--package", "commits-bench", "--bench", "commits"]))
}

/// Measures the Go lab in `folder`, both natively (`crates/lab/examples/measure.rs`) and in the app
/// (`tests/bench/lab.rs`). The test profile is enough, because the time is spent in the lab's code.
fn lab_speed(toolbox: &Toolbox, browser: &Browser, folder: &Path) -> Result<Report> {
    run_command(build_examples(toolbox, Set::Labs)?.arg("--quiet"))?;
    let example = toolbox.target_folder()?.join("debug/examples/measure");
    let mut native = toolbox.command(&example.to_string_lossy())?;
    let mut results = run_benchmark(native.arg(folder))?;

    let mut in_app = browser_measurement(toolbox, browser, "lab")?;
    results.extend(run_benchmark(in_app.env("KVORUM_LAB", folder))?);

    Ok(results.into_iter().map(|(name, value)| (format!("lab_{name}"), value)).collect())
}

/// The names of the measurements in `src/tests/browser/speed.rs`.
const WASM_MEASUREMENTS: [&str; 7] = [
    "events_per_second",
    "the_blackboard",
    "next_practice_problem",
    "an_hour_of_history",
    "twenty_minutes_of_51_nodes",
    "why_in_a_long_branch",
    "finds_made_small",
];

fn wasm_speed(toolbox: &Toolbox) -> Result<Report> {
    let mut report = Report::new();
    for name in WASM_MEASUREMENTS {
        let mut command = wasm_bindgen_test(toolbox, RELEASE_PROFILE)?;
        command.args(["--features", "speed", "--", "--nocapture", name]);
        report.extend(run_benchmark(&mut command)?);
    }
    Ok(report)
}

/// Returns the command that runs one of the browser measurements in `tests/bench`.
fn browser_measurement(toolbox: &Toolbox, browser: &Browser, name: &str) -> Result<Command> {
    let mut command = chromium_test(toolbox, browser, Set::Labs)?;
    command.args(measurement_arguments(name));
    Ok(command)
}

/// Runs a browser measurement on the precompressed app.
fn measure_compressed_app(toolbox: &Toolbox, browser: &Browser, name: &str) -> Result<Report> {
    let mut command = browser_measurement(toolbox, browser, name)?;
    command.env("KVORUM_DIST", toolbox.root().join(COMPRESSED_FOLDER));
    run_benchmark(command.env("ETCD", toolbox.find_executable("etcd")?))
}

/// Measures the app's longest task and memory use under random input (see `tests/bench/monkey`).
fn monkey_responsiveness(toolbox: &Toolbox, browser: &Browser) -> Result<Report> {
    let mut command = browser_measurement(toolbox, browser, "monkey")?;
    run_benchmark(command.env("KVORUM_MONKEY_BENCH", "yes"))
}

/// Measures the latency that Kvorum's server adds in front of a real etcd cluster. The server runs
/// unoptimized inside the benchmark, so the result is an upper bound.
fn etcd_proxy_overhead(toolbox: &Toolbox) -> Result<Report> {
    let mut command = server_measurement(toolbox, "etcd-proxy")?;
    command.env("ETCD", toolbox.find_executable("etcd")?);
    run_benchmark(&mut command)
}

/// Runs the class load test, which measures the load on the server and how long participants wait
/// to see the host's actions.
fn class_load(toolbox: &Toolbox) -> Result<Report> {
    let mut command = server_tests(toolbox, "sixty")?;
    command.env("KVORUM_CLASS_SECONDS", "300");
    run_benchmark(&mut command)
}

/// Checks the history of a server with `--data` across crashes, and measures its write throughput
/// and startup time.
fn persistent_storage(toolbox: &Toolbox) -> Result<Report> {
    let mut text = capture_output(server_tests(toolbox, "crashes")?.env("KVORUM_KILLS", "200"))?;

    if cfg!(target_os = "linux") {
        let mut command = server_measurement(toolbox, "data-folder")?;
        command.env("KVORUM_PROGRAM", optimized_binary(toolbox)?);
        text += &capture_output(command.envs([
            ("KVORUM_REQUESTS", "100000"),
            ("KVORUM_KEYS", "10000"),
            ("KVORUM_IDLE_MINUTES", "1440"),
        ]))?;
    }
    parse_results(&text)
}

/// Combines the results of `tests/bench/store.rs`, `tests/bench/catch_up.rs`, and
/// `tests/bench/store_speed`.
fn store_performance(toolbox: &Toolbox, browser: &Browser) -> Result<Report> {
    let program = optimized_binary(toolbox)?;
    let mut text = capture_output(
        browser_measurement(toolbox, browser, "store")?.env("KVORUM_PROGRAM", &program),
    )?;
    if cfg!(target_os = "linux") {
        text += &capture_output(
            browser_measurement(toolbox, browser, "catch-up")?.env("KVORUM_PROGRAM", &program),
        )?;

        let mut command = test_extended(toolbox)?;
        command.args(measurement_arguments("store-speed"));
        command.env("KVORUM_PROGRAM", program).env("KVORUM_REQUESTS", "100000");
        text += &capture_output(command.env("ETCD", toolbox.find_executable("etcd")?))?;
    }
    parse_results(&text)
}

/// Runs a benchmark, and returns the results that it prints.
fn run_benchmark(command: &mut Command) -> Result<Report> {
    parse_results(&capture_output(command)?)
}

/// Merges the JSON objects in a benchmark's output, one per line, and ignores all other text.
fn parse_results(text: &str) -> Result<Report> {
    let parse_object = |line: &str| {
        let start = line.find('{')?;
        let end = line.rfind('}')?;
        serde_json::from_str::<Report>(line.get(start..=end)?).ok()
    };

    let report: Report = text.lines().filter_map(parse_object).flatten().collect();
    ensure!(!report.is_empty(), "The benchmark did not print a JSON object:\n{text}");
    Ok(report)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn selected_titles(text: &str) -> Result<Vec<&'static str>> {
        Ok(select_by_title(&[text.to_owned()])?.into_iter().map(|step| step.title).collect())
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
        let report = parse_results(text).unwrap();
        assert_eq!(Value::Object(report).to_string(), r#"{"a":1,"b":2,"c":3}"#);
        assert!(parse_results("ok").is_err());
    }
}
