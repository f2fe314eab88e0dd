//! How long the scripts of the release page run per frame.
//!
//! `cargo xtask bench` runs it and reads the JSON line it prints; it is not a test. Everything
//! counts that runs scripts on the page's main thread between two frames: the timer that advances
//! the cluster, rendering, painting, and forced layouts. The browser's own layout and painting do
//! not count.

mod etcd;
mod phone;
mod start;
mod watch;

use std::env;
use std::time::Duration;

use driver::{Outcome, Page, Window, counterexample_search};
use serde_json::{Map, Value};
use thirtyfour::error::WebDriverResult;
use tokio::time::sleep;

use watch::{Frames, watch};

/// The duration of one measurement.
const MEASURE_DURATION: Duration = Duration::from_secs(6);

/// The warm-up before a measurement.
const SETTLE: Duration = Duration::from_secs(1);

/// The number of commits before a measurement, so that the cluster has some history.
const COMMITS: u32 = 12;

/// A case to measure.
struct Case {
    name: &'static str,
    nodes: u32,
    /// Microseconds of cluster time per millisecond.
    speeds: &'static [u32],
    lines: &'static [&'static str],
}

/// The cases, with a workload, since an idle cluster would be no measure.
const CASES: [Case; 3] = [
    Case {
        name: "5",
        nodes: 5,
        speeds: &[50, 1_000, 20_000],
        lines: &["clients 3 keys 5 writes 50% every 20ms"],
    },
    // The network is so slow that the messages of many heartbeats and writes are in flight at once.
    Case {
        name: "25_500",
        nodes: 25,
        speeds: &[50, 200],
        lines: &[
            "timing election 3s..6s heartbeat 60ms",
            "network latency 500ms..700ms",
            "clients 5 keys 5 writes 80% every 100ms",
        ],
    },
    Case {
        name: "51",
        nodes: 51,
        speeds: &[50, 1_000],
        lines: &["clients 3 keys 5 writes 50% every 20ms"],
    },
];

pub(crate) async fn run() -> Outcome {
    let only = env::var("KVORUM_CASE").ok();
    let mut report = Map::new();
    for case in CASES.iter().filter(|case| only.as_ref().is_none_or(|only| only == case.name)) {
        for &speed in case.speeds {
            Window::FRESH_BROWSER
                .with_site(async |page| {
                    let (frames, flights) = measure(page, case, speed).await?;
                    eprintln!(
                        "{} nodes at speed {speed}: {frames}; {flights} in flight",
                        case.nodes
                    );
                    let name = format!("frame_script_ms_p95_{}", case.name);
                    let worst = report.get(&name).and_then(Value::as_f64).unwrap_or(0.0);
                    report.insert(name, frames.script_ms(95).max(worst).into());
                    Ok(())
                })
                .await?;
        }
    }
    if only.as_ref().is_none_or(|only| only == SEARCHING) {
        Window::FRESH_BROWSER
            .with_site(async |page| {
                let (frames, runs) = search(page).await?;
                eprintln!(
                    "5 nodes while the page searches: {frames}; {runs:.0} runs a second and worker"
                );
                report.insert(
                    "frame_script_ms_p95_searching".to_owned(),
                    frames.script_ms(95).into(),
                );
                report.insert("search_runs_per_second_wasm_worker".to_owned(), runs.round().into());
                Ok(())
            })
            .await?;
    }
    if only.as_ref().is_none_or(|only| only == STARTING) {
        report.extend(medians(start::report).await?);
        report.extend(medians(phone::report).await?);
    }
    if env::var_os("ETCD").is_some() {
        report.insert("etcd_wire_to_stage_ms_p95".to_owned(), etcd::wire_to_stage().await?.into());
    }
    println!("{}", Value::Object(report));
    Ok(())
}

/// Measures three visits, and returns the median of each figure: one stall of the machine would
/// decide a single visit.
async fn medians<E>(
    visit: impl AsyncFn() -> Result<Map<String, Value>, E>,
) -> Result<Map<String, Value>, E> {
    let visits = [visit().await?, visit().await?, visit().await?];
    let median = |name: &String| {
        let mut values = visits.each_ref().map(|visit| visit[name].as_f64().unwrap_or(f64::NAN));
        eprintln!("{name}: {values:?}");
        values.sort_unstable_by(f64::total_cmp);
        (name.clone(), values[1].into())
    };
    Ok(visits[0].keys().map(median).collect())
}

/// The name of the case of a first visit, on a slow link and on a slow phone.
const STARTING: &str = "starting";

/// The name of the case in which the page searches while it plays.
const SEARCHING: &str = "searching";

/// The frames of five nodes with a workload while workers run a search that finds nothing, and the
/// runs per second of each worker.
async fn search(page: &Page) -> WebDriverResult<(Frames, f64)> {
    let case = &CASES[0];
    watch(page).await?;
    page.open_app("?seed=7&speed=1000").await?;
    for line in case.lines {
        page.submit_console_command(line).await?;
    }
    page.wait_for_leader_except(&[]).await?;
    page.switch_view("Rules").await?;
    page.click("button", "Search options").await?;
    page.select_option("Maximum runs", "1,000,000").await?;
    page.click("button", "Find a failure").await?;
    sleep(SETTLE).await;
    page.switch_view("Cluster").await?;
    let frames = Frames::during(page, sleep(MEASURE_DURATION)).await?;
    page.switch_view("Rules").await?;
    page.click("button", "Stop").await?;
    // `1,234 runs, 5,678,901 events, 99 runs per second, 2 workers, 12.3 s`
    let said = page.text_of("region", "Find a counterexample").await?;
    let number =
        |words: &str| counterexample_search::number_before(&said, words).unwrap_or(f64::NAN);
    Ok((frames, number(" runs per second") / number(" worker")))
}

/// Plays a case, with some history, and measures its frames. Also returns how many messages were in
/// flight.
async fn measure(page: &Page, case: &Case, speed: u32) -> WebDriverResult<(Frames, String)> {
    watch(page).await?;
    page.open_app(&format!("?seed=7&nodes={}&speed={speed}&paused", case.nodes)).await?;
    page.wait_for_text_in("list", "The cluster now", &format!("of {}", case.nodes)).await?;
    for line in case.lines {
        page.submit_console_command(line).await?;
    }
    page.click("button", "Next election").await?;
    page.wait_for_leader_except(&[]).await?;
    page.select_option("What to jump to", "commit").await?;
    for _ in 0..COMMITS {
        let before = page.text_of("timer", "Cluster time").await?;
        page.click("button", "Next commit").await?;
        page.wait_until("the next commit", async || {
            Ok((page.text_of("timer", "Cluster time").await? != before).then_some(()))
        })
        .await?;
    }
    page.click("button", "Play").await?;
    sleep(SETTLE).await;
    let frames = Frames::during(page, sleep(MEASURE_DURATION)).await?;
    page.click("main", "Cluster view").await?;
    page.press_keys("m").await?;
    let list = page.text_of("dialog", "Messages in flight").await?;
    // `12 in flight, oldest first.` or `Showing the oldest of 500 messages.`
    let flights = list.split(|c: char| !c.is_ascii_digit()).find(|digits| !digits.is_empty());
    Ok((frames, flights.unwrap_or("0").to_owned()))
}
