//! Measures the Go lab that `KVORUM_LAB` names: the time until `kvorum test` has a verdict with
//! empty caches, and the page's rewinds and memory after a minute of history. `cargo xtask bench`
//! reads the JSON line that it prints.

#![expect(clippy::disallowed_methods, reason = "it measures real time, and decides nothing by it")]

use std::io::{self, BufRead, BufReader};
use std::process::{Command, Stdio};
use std::time::Instant;
use std::{env, fs};

use driver::{KvorumServer, Outcome, Page, Window, files};
use serde_json::json;
use thirtyfour::error::WebDriverResult;

const KVORUM: &str = env!("CARGO_BIN_EXE_kvorum");

/// The places on the timeline to rewind to, as parts of its width, which is 100 s.
const REWINDS: [f64; 6] = [0.55, 0.35, 0.1, 0.48, 0.22, 0.58];

const HAS_PLAYED_A_MINUTE: &str = "() => {
    const time = document.querySelector('[role=timer]').textContent;
    return time.includes(':') || parseFloat(time) >= 60;
}";

/// Notes in `window.rewind` the milliseconds from the next press until another time is shown.
const TIME_NEXT_PRESS: &str = "const timer = document.querySelector('[role=timer]'),
        before = timer.textContent;
    window.rewind = null;
    addEventListener('pointerdown', ({ timeStamp }) => {
        const look = () => timer.textContent == before || document.querySelector('.notice.progress')
            ? setTimeout(look, 5) : window.rewind = performance.now() - timeStamp;
        look();
    }, { once: true, capture: true });
    const { x, y, width, height } =
        document.querySelector('.transport canvas').getBoundingClientRect();
    return [x, y + height / 2, width];";

pub(crate) async fn run() -> Outcome {
    let (folder, caches) = (env::var("KVORUM_LAB")?, tempfile::tempdir()?);
    let kvorum = |verb: &str| {
        let mut command = Command::new(KVORUM);
        command.env("KVORUM_CACHE", caches.path()).env("GOCACHE", caches.path().join("go"));
        command.args([verb, &folder]);
        command
    };
    let (first_verdict_s, report_s) = time_verdicts(kvorum("test"))?;
    let mut nodes = kvorum("nodes");
    nodes.args(["--nodes", "5", "--no-open", "--port", "0", "--page", &files::app_folder()]);
    let (_hub, addresses) = KvorumServer::start_on_own_port(&mut nodes, 1).await;
    let address =
        format!("{}/?seed=4&speed=1000000&paused", addresses.first().ok_or("no address")?);
    let measure = async |page: &Page| {
        // Kvorum's own Raft, which can grow, is shown until the module has arrived.
        page.wait_until_text_gone("Add node").await?;
        page.click("button", "Play").await?;
        page.wait_for_leader_except(&[]).await?;
        page.submit_palette_command("clients 1 keys 3 writes 60% every 200ms").await?;
        page.wait_for_js("a minute of history", HAS_PLAYED_A_MINUTE, &[]).await?;
        page.click("button", "Pause").await?;
        let mut slowest_ms = 0.0_f64;
        for place in REWINDS {
            slowest_ms = slowest_ms.max(rewind_ms(page, place).await?);
        }
        let (renderer_mb, page_mb) = memory_mb().unzip();
        let figures = json!({
            "first_verdict_s": first_verdict_s,
            "report_s": report_s,
            "page_rewind_s": slowest_ms / 1000.0,
            "renderer_mb": renderer_mb,
            "page_mb": page_mb,
        });
        println!("{figures}");
        Ok(())
    };
    Window::FRESH_BROWSER.open_at(&address, measure).await
}

/// The seconds until the verdict on the first part, which may be that it had too few runs, and
/// until the report. A lab that fails in that part has both at once.
fn time_verdicts(mut test: Command) -> io::Result<(f64, f64)> {
    let began = Instant::now();
    let mut child = test.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
    let (mut first_s, mut said) = (None, String::new());
    for line in child.stderr.take().into_iter().flat_map(|it| BufReader::new(it).lines()) {
        let line = line?;
        if line.starts_with("part ") {
            first_s.get_or_insert(began.elapsed().as_secs_f64());
        }
        said += &format!("{line}\n");
    }
    if child.wait_with_output()?.stdout.is_empty() {
        return Err(io::Error::other(said));
    }
    let report_s = began.elapsed().as_secs_f64();
    Ok((first_s.unwrap_or(report_s), report_s))
}

async fn rewind_ms(page: &Page, place: f64) -> WebDriverResult<f64> {
    let [x, y, width]: [f64; 3] = serde_json::from_value(page.run_js(TIME_NEXT_PRESS).await?)?;
    for kind in ["mousePressed", "mouseReleased"] {
        page.send_mouse_event(kind, (x + width * place, y)).await?;
    }
    let milliseconds = page.wait_for_js("a rewind", "() => window.rewind", &[]).await?;
    Ok(serde_json::from_value(milliseconds)?)
}

/// The peak resident memory of the largest renderer among this process's descendants, with and
/// without the mapped files, which are Chromium's own code. `None` without Linux's `/proc`.
fn memory_mb() -> Option<(u64, u64)> {
    let field = |process: u64, name: &str| {
        let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
        let line = status.lines().find_map(|line| line.strip_prefix(name))?;
        line.split_whitespace().next()?.parse::<u64>().ok()
    };
    let is_own_renderer = |process: &u64| {
        let mut ancestors = std::iter::successors(Some(*process), |it| field(*it, "PPid:"));
        let command = fs::read_to_string(format!("/proc/{process}/cmdline")).unwrap_or_default();
        command.contains("--type=renderer")
            && ancestors.any(|it| it == u64::from(std::process::id()))
    };
    let entries = fs::read_dir("/proc").ok()?.flatten();
    let processes = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    let sizes = |process| field(process, "VmHWM:").zip(field(process, "RssFile:"));
    let (peak_kb, files_kb) = processes.filter(is_own_renderer).filter_map(sizes).max()?;
    Some((peak_kb / 1024, (peak_kb - files_kb) / 1024))
}
