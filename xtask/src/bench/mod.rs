//! `cargo xtask bench`: writes speeds, sizes and durations to target/bench.json as one flat JSON
//! object, and prints what the search in the page finds without each rule. It has no thresholds.

mod against;
mod first_test;

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use serde_json::{Map, Value};

use crate::build::{RELEASE_PROFILE, is_outdated, release_page};
use crate::steps::Steps;
use crate::test::commands::{driven, examples, in_browser, measurement, test_extended};
use crate::tools::browser::Browser;
use crate::tools::{Toolbox, output, prerequisites, run as run_command};

pub(crate) use against::run as against;

type Report = Map<String, Value>;

/// The kinds of files that a host must send before the page runs.
const PAYLOAD: [&str; 4] = ["wasm", "js", "css", "html"];

pub(crate) fn run(root: &Path) -> Result<()> {
    let steps = Steps::new(16);
    let (toolbox, browser) = steps.run("tools", || prerequisites::to_drive(root))?;
    let mut report = steps.run("native: headless bench", || native(&toolbox))?;
    report.extend(
        steps.run("native: commits per second, compared with the crate `raft`", || {
            commits(&toolbox)
        })?,
    );
    report.extend(steps.run("wasm: the core's speed in Chromium", || wasm(&toolbox))?);
    steps.run("page: release build and its size", || {
        release_page(&toolbox)?;
        report.extend(payload(&root.join("dist"), &root.join(COMPRESSED))?.report());
        Ok(())
    })?;
    report
        .extend(steps.run(LAB, || lab(&toolbox, &browser, &root.join("tests/labs/fixed-leader")))?);
    report.extend(steps.run("page: script time per frame", || page(&toolbox, &browser, "frames"))?);
    report.extend(steps.run("page: as one file", || page(&toolbox, &browser, "handout"))?);
    report.extend(steps.run("page: random input, and memory after repeated actions", || {
        monkey(&toolbox, &browser)
    })?);
    report.extend(steps.run("page: search for a counterexample without each rule", || {
        page(&toolbox, &browser, "searches")
    })?);
    report.extend(steps.run("native: a real etcd, with and without the hub", || etcd(&toolbox))?);
    report
        .extend(steps.run("native: a class of sixty people for five minutes", || class(&toolbox))?);
    report.extend(steps.run("native: a data folder, and 200 kills", || data(&toolbox))?);
    report.extend(
        steps.run("the store: on the page, and beside etcd", || store(&toolbox, &browser))?,
    );
    report.extend(steps.run(FIRST_SERVE, || serve(&toolbox, &browser))?);
    report.extend(steps.run(FIRST_TEST, || first_test::measure(&toolbox))?);
    steps.finish();
    write(root, &report)
}

/// The figures of [`start`], for the help of the command.
pub(crate) const FIGURES_OF_START: &str = "\
Times are medians of three visits.
How the page starts, in milliseconds from its address, in a browser that has nothing of it:
  first_picture_ms_throttled  until five cards are painted; 1.6 Mbit/s, 150 ms to the host and back
  first_cards_ms_throttled    until the program has drawn them; the same connection
  phone_first_cards_ms        until five cards are painted; 390x844, a processor six times slower
  phone_program_ms            until the program has drawn them; the same phone
On that phone, for at least 14 s in which five nodes play at the automatic speed and the rest of the program arrives:
  phone_frame_ms_p95          the time between two frames: 95 % are shorter
  phone_longest_task_ms       the longest task; 50 if none is longer
What is loaded before the first cards, compressed:
  payload_first_brotli_bytes";

/// Measures only the start of the page, and updates its figures in target/bench.json.
pub(crate) fn start(root: &Path) -> Result<()> {
    let steps = Steps::new(3);
    let (toolbox, browser) = steps.run("tools", || prerequisites::to_drive(root))?;
    let mut report = read(root);
    report.extend(steps.run("page: release build and its size", || {
        if is_outdated(&toolbox)? {
            release_page(&toolbox)?;
        }
        Ok(payload(&root.join("dist"), &root.join(COMPRESSED))?.report())
    })?);
    report.extend(steps.run("page: its start, and a cheap phone", || {
        let mut command = on_page(&toolbox, &browser, "frames")?;
        command.env("KVORUM_DIST", root.join(COMPRESSED)).env("KVORUM_CASE", "starting");
        objects(&output(&mut command)?)
    })?);
    steps.finish();
    write(root, &report)
}

/// Measures only the first `cargo xtask serve`, and updates its figures in target/bench.json.
pub(crate) fn first_serve(root: &Path) -> Result<()> {
    let steps = Steps::new(2);
    let (toolbox, browser) = steps.run("tools", || prerequisites::to_drive(root))?;
    let mut report = read(root);
    report.extend(steps.run(FIRST_SERVE, || serve(&toolbox, &browser))?);
    steps.finish();
    write(root, &report)
}

/// Measures only `cargo xtask test`, and updates its figures in target/bench.json. It needs no more
/// than that command does, and git.
pub(crate) fn first_test(root: &Path) -> Result<()> {
    let mut report = read(root);
    report.extend(first_test::measure(&Toolbox::of(root, [].iter())?)?);
    write(root, &report)
}

/// Measures only the Go lab in a folder, and updates its figures in target/bench.json.
pub(crate) fn one_lab(root: &Path, folder: &Path) -> Result<()> {
    let steps = Steps::new(2);
    let (toolbox, browser) = steps.run("tools", || prerequisites::to_drive(root))?;
    let mut report = read(root);
    report.extend(steps.run(LAB, || {
        if is_outdated(&toolbox)? {
            release_page(&toolbox)?;
        }
        lab(&toolbox, &browser, &std::path::absolute(folder)?)
    })?);
    steps.finish();
    write(root, &report)
}

const LAB: &str = "a lab in Go, in the terminal and on the page";
const FIRST_SERVE: &str = "serve: a fresh clone with empty caches";
const FIRST_TEST: &str = "test: a fresh clone with empty caches";

const REPORT: &str = "target/bench.json";

fn read(root: &Path) -> Report {
    let known = fs::read_to_string(root.join(REPORT)).unwrap_or_default();
    serde_json::from_str(&known).unwrap_or_default()
}

fn write(root: &Path, report: &Report) -> Result<()> {
    let text = serde_json::to_string_pretty(report)?;
    fs::create_dir_all(root.join("target")).context("The folder target/ cannot be created.")?;
    fs::write(root.join(REPORT), format!("{text}\n"))
        .with_context(|| format!("{REPORT} cannot be written."))?;
    println!("{text}");
    Ok(())
}

/// A cargo command with the profile of the archives. In a version without that profile, `release`
/// had its settings.
fn optimized(toolbox: &Toolbox, verb: &str) -> Result<Command> {
    let manifest = fs::read_to_string(toolbox.root().join("Cargo.toml"))?;
    let profile = if manifest.contains("[profile.archive]") { "archive" } else { "release" };
    toolbox.cargo(&[verb, "--locked", "--quiet", "--profile", profile])
}

/// The output of `tests/measure/serve.rs`.
fn serve(toolbox: &Toolbox, browser: &Browser) -> Result<Report> {
    objects(&output(&mut on_page(toolbox, browser, "serve")?)?)
}

fn native(toolbox: &Toolbox) -> Result<Report> {
    let mut command = optimized(toolbox, "run")?;
    // The command names no package, because `--against` also measures versions in which another
    // package has this binary.
    let text = output(command.args(["--bin", "headless", "--", "bench", "--json"]))?;
    serde_json::from_str(&text)
        .with_context(|| format!("`headless bench --json` did not print one JSON object:\n{text}"))
}

/// The output of `crates/raft/benches/commits`: proposals committed per second by this project and
/// by the crate `raft`.
fn commits(toolbox: &Toolbox) -> Result<Report> {
    let mut command = optimized(toolbox, "bench")?;
    objects(&output(command.args(["--package", "kvorum-raft", "--bench", "commits"]))?)
}

/// The output of `crates/lab/examples/measure.rs` and `tests/measure/lab.rs`. They have the tests'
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
const IN_WASM: [&str; 6] = [
    "events_per_second",
    "the_blackboard",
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

/// A measurement of `tests/measure` that drives a browser.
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

/// The output of `tests/measure/monkey`: its longest task, and the memory that the page needs.
fn monkey(toolbox: &Toolbox, browser: &Browser) -> Result<Report> {
    objects(&output(on_page(toolbox, browser, "monkey")?.env("KVORUM_MONKEY_BENCH", "yes"))?)
}

/// The output of the hub's test with real processes: the overhead of going through the hub.
fn etcd(toolbox: &Toolbox) -> Result<Report> {
    let mut command = optimized(toolbox, "test")?;
    command.args(["--package", "kvorum-cli", "--test", "etcd"]);
    command.args(["measured", "--", "--nocapture", "--test-threads", "1"]);
    command.env("ETCD", toolbox.file("etcd")?);
    objects(&output(&mut command)?)
}

/// The output of the hub's load test: the delay until participants see the host's actions, and the
/// load on the hub.
fn class(toolbox: &Toolbox) -> Result<Report> {
    let mut command = optimized(toolbox, "test")?;
    command.args(["--package", "kvorum-cli", "--test", "hub"]);
    command.args(["sixty", "--", "--nocapture"]).env("KVORUM_CLASS_SECONDS", "300");
    objects(&output(&mut command)?)
}

/// The output of the hub's tests of `--data`: the judged history across kills, writes per second,
/// and starts.
fn data(toolbox: &Toolbox) -> Result<Report> {
    let mut command = optimized(toolbox, "test")?;
    command.args(["--package", "kvorum-cli", "--test", "hub", "--", "crashes", "data_speed"]);
    command.args(["--nocapture", "--test-threads", "1"]);
    let sizes = [
        ("KVORUM_KILLS", "200"),
        ("KVORUM_REQUESTS", "100000"),
        ("KVORUM_KEYS", "10000"),
        ("KVORUM_IDLE_MINUTES", "1440"),
    ];
    objects(&output(command.envs(sizes))?)
}

/// The output of `tests/measure/store.rs` and `tests/store/speed.rs`.
fn store(toolbox: &Toolbox, browser: &Browser) -> Result<Report> {
    // The program serves `dist`, and needs no page inside.
    output(optimized(toolbox, "build")?.args(["--bin", "kvorum"]).env("KVORUM_PAGE_ARCHIVE", ""))?;
    let program = toolbox.target()?.join("archive/kvorum");
    let mut text = output(on_page(toolbox, browser, "store")?.env("KVORUM_PROGRAM", &program))?;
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

/// The size of the page in bytes as a host sends it, each file compressed separately.
#[derive(Default)]
struct Payload {
    /// The bytes sent before the first cards are drawn.
    first: usize,
    all: usize,
}

impl Payload {
    fn report(&self) -> Report {
        let sizes =
            [("payload_first_brotli_bytes", self.first), ("payload_brotli_bytes", self.all)];
        sizes.into_iter().map(|(name, size)| (name.to_owned(), size.into())).collect()
    }
}

/// The folder with the page and its precompressed files.
const COMPRESSED: &str = "target/compressed";

/// The name prefixes of the files that load after the first cards.
const LATER: [&str; 6] =
    ["code-", "kvorum-later", "later", "searcher", "service-worker", "licences"];

/// Measures the page in `dist`, and puts each file with its compressed copy into another folder.
fn payload(dist: &Path, into: &Path) -> Result<Payload> {
    let mut payload = Payload::default();
    if into.exists() {
        fs::remove_dir_all(into)?;
    }
    fs::create_dir_all(into).with_context(|| format!("{} cannot be created.", into.display()))?;
    for entry in fs::read_dir(dist).context("dist/ is not readable.")? {
        let entry = entry?;
        let file = entry.path();
        let name = entry.file_name().to_string_lossy().into_owned();
        fs::copy(&file, into.join(&name))?;
        let kind = file.extension().unwrap_or_default().to_string_lossy().into_owned();
        if PAYLOAD.contains(&kind.as_str()) {
            let content =
                fs::read(&file).with_context(|| format!("{} is not readable.", file.display()))?;
            let packed = compressed(&content)?;
            fs::write(into.join(format!("{name}.br")), &packed)?;
            let size = packed.len();
            println!("{size:>8} bytes compressed, {:>8} before: {}", content.len(), file.display());
            payload.all += size;
            if !LATER.iter().any(|later| name.starts_with(later)) {
                payload.first += size;
            }
        }
    }
    Ok(payload)
}

fn compressed(content: &[u8]) -> Result<Vec<u8>> {
    let options = brotli::enc::BrotliEncoderParams { quality: 9, lgwin: 22, ..Default::default() };
    let mut packed = Vec::new();
    brotli::BrotliCompress(&mut &content[..], &mut packed, &options)
        .context("brotli could not compress a file.")?;
    Ok(packed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn objects_are_found_between_other_lines() {
        let text = "running 2 tests\nlog: {\"a\": 1}\n{ no object }\n    {\"b\": 2, \"c\": 3}\n";
        let report = objects(text).unwrap();
        assert_eq!(Value::Object(report).to_string(), r#"{"a":1,"b":2,"c":3}"#);
        assert!(objects("ok").is_err());
    }

    #[test]
    fn repetition_is_compressed() {
        let size = |content: &[u8]| compressed(content).unwrap().len();
        let once = size(b"a quorum is more than half");
        let many = size(&b"a quorum is more than half".repeat(100));
        assert!(once > 0 && many < 2 * once, "{once} {many}");
    }
}
