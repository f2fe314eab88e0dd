//! Measures the Go lab in the folder `$KVORUM_LAB`: how soon `kvorum test` reaches a verdict with
//! empty caches, and the app's rewind time and memory use after a minute of history.
//!
//! `cargo xtask bench` runs this and reads the line of JSON that it prints.

#![expect(clippy::disallowed_methods, reason = "the benchmarks measure real time")]

use std::io::{self, BufRead, BufReader};
use std::process::{self, Command, Stdio};
use std::time::Instant;
use std::{env, fs, iter};

use driver::{KvorumServer, Outcome, Page, Window, files};
use serde_json::json;
use thirtyfour::error::WebDriverResult;

const KVORUM: &str = env!("CARGO_BIN_EXE_kvorum-tested");

/// Where to click the timeline, as fractions of its width. The whole width stands for 100 seconds.
const REWIND_POSITIONS: [f64; 6] = [0.55, 0.35, 0.1, 0.48, 0.22, 0.58];

const HAS_PLAYED_A_MINUTE: &str = "() => {
    const time = document.querySelector('[role=timer]').textContent;
    return time.includes(':') || parseFloat(time) >= 60;
}";

/// Sets `window.rewindMs` to the time from the next mouse press until the app shows another cluster
/// time and no progress notice. Returns the timeline's left edge, vertical center, and width.
const TIME_NEXT_REWIND: &str = "const timer = document.querySelector('[role=timer]');
    const timeBefore = timer.textContent;
    const isPending = () =>
        timer.textContent == timeBefore || document.querySelector('.notice.progress');

    window.rewindMs = null;
    addEventListener('pointerdown', ({ timeStamp }) => {
        const poll = () => {
            if (isPending()) setTimeout(poll, 5);
            else window.rewindMs = performance.now() - timeStamp;
        };
        poll();
    }, { once: true, capture: true });

    const { x, y, width, height } =
        document.querySelector('.transport canvas').getBoundingClientRect();
    return [x, y + height / 2, width];";

/// The seconds from starting `kvorum test` until its results appear.
struct TestTimes {
    /// Until the verdict on the lab's first part, even if that verdict is "too few runs."
    first_verdict: f64,
    final_report: f64,
}

/// The peak resident memory of a Chromium renderer process.
struct RendererMemory {
    total_mb: u64,
    /// The total without the mapped files, which are Chromium's own code.
    page_mb: u64,
}

pub(crate) async fn run() -> Outcome {
    let lab_folder = env::var("KVORUM_LAB")?;
    let caches = tempfile::tempdir()?;
    let kvorum = |subcommand: &str| {
        let mut command = Command::new(KVORUM);
        command.env("KVORUM_CACHE", caches.path()).env("GOCACHE", caches.path().join("go"));
        command.args([subcommand, &lab_folder]);
        command
    };

    let test_times = time_test(kvorum("test"))?;

    let mut serve = kvorum("nodes");
    serve.args(["--nodes", "5", "--no-open", "--port", "0", "--page", &files::app_folder()]);
    let (_server, urls) = KvorumServer::start_on_own_port(&mut serve, 1).await;
    let url = format!("{}/?seed=4&speed=1000000&paused", urls.first().ok_or("no address")?);

    let measure = async |page: &Page| {
        play_for_a_minute(page).await?;

        let mut slowest_rewind_ms = 0.0_f64;
        for position in REWIND_POSITIONS {
            slowest_rewind_ms = slowest_rewind_ms.max(time_rewind_ms(page, position).await?);
        }

        let memory = largest_renderer_memory();
        let figures = json!({
            "first_verdict_s": test_times.first_verdict,
            "report_s": test_times.final_report,
            "page_rewind_s": slowest_rewind_ms / 1000.0,
            "renderer_mb": memory.as_ref().map(|memory| memory.total_mb),
            "page_mb": memory.as_ref().map(|memory| memory.page_mb),
        });
        println!("{figures}");
        Ok(())
    };
    Window::FRESH_BROWSER.open_at(&url, measure).await
}

/// Runs and times `kvorum test`. The lab may fail the test, as long as there's a report.
fn time_test(mut test: Command) -> io::Result<TestTimes> {
    let started_at = Instant::now();
    let mut child = test.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
    let stderr = child.stderr.take().expect("stderr is piped");

    let mut first_verdict = None;
    let mut stderr_text = String::new();
    for line in BufReader::new(stderr).lines() {
        let line = line?;
        if first_verdict.is_none() && line.starts_with("part ") {
            first_verdict = Some(started_at.elapsed().as_secs_f64());
        }
        stderr_text += &format!("{line}\n");
    }

    if child.wait_with_output()?.stdout.is_empty() {
        return Err(io::Error::other(stderr_text));
    }

    // If the lab fails its first part, the report is also the first verdict.
    let final_report = started_at.elapsed().as_secs_f64();
    Ok(TestTimes { first_verdict: first_verdict.unwrap_or(final_report), final_report })
}

/// Runs the lab with one client for a minute of cluster time, and then pauses.
async fn play_for_a_minute(page: &Page) -> Outcome {
    // Until the lab's module has loaded, the app shows Kvorum's own Raft, which can add nodes.
    page.wait_until_text_gone("Add node").await?;

    page.click("button", "Play").await?;
    page.wait_for_leader_except(&[]).await?;
    page.submit_palette_command("clients 1 keys 3 writes 60% every 200ms").await?;
    page.wait_for_js("a minute of history", HAS_PLAYED_A_MINUTE, &[]).await?;
    page.click("button", "Pause").await?;
    Ok(())
}

/// Clicks the timeline at this fraction of its width, and returns how long the rewind takes.
async fn time_rewind_ms(page: &Page, position: f64) -> WebDriverResult<f64> {
    let [left, y, width]: [f64; 3] = serde_json::from_value(page.run_js(TIME_NEXT_REWIND).await?)?;
    for event in ["mousePressed", "mouseReleased"] {
        page.send_mouse_event(event, (left + width * position, y)).await?;
    }

    let milliseconds = page.wait_for_js("a rewind", "() => window.rewindMs", &[]).await?;
    Ok(serde_json::from_value(milliseconds)?)
}

/// Returns the memory of our browser's largest renderer, or `None` without Linux's `/proc`.
fn largest_renderer_memory() -> Option<RendererMemory> {
    let entries = fs::read_dir("/proc").ok()?.flatten();
    let pids = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());

    let (peak_kb, mapped_files_kb) = pids
        .filter(|&pid| is_our_renderer(pid))
        .filter_map(|pid| status_field(pid, "VmHWM:").zip(status_field(pid, "RssFile:")))
        .max()?;
    Some(RendererMemory { total_mb: peak_kb / 1024, page_mb: (peak_kb - mapped_files_kb) / 1024 })
}

/// Whether a process is a Chromium renderer that descends from this process.
fn is_our_renderer(pid: u64) -> bool {
    let command_line = fs::read_to_string(format!("/proc/{pid}/cmdline")).unwrap_or_default();
    if !command_line.contains("--type=renderer") {
        return false;
    }

    let mut ancestors = iter::successors(Some(pid), |&child| status_field(child, "PPid:"));
    ancestors.any(|ancestor| ancestor == u64::from(process::id()))
}

/// Returns the number that follows `label` in a process's status file.
fn status_field(pid: u64, label: &str) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    let value = status.lines().find_map(|line| line.strip_prefix(label))?;
    value.split_whitespace().next()?.parse().ok()
}
