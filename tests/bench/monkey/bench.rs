//! Measures the app's longest task under random input and with the logs of a large cluster, and
//! whether its memory use levels off when the same actions are repeated.

use driver::monkey::executor::StepExecutor;
use driver::monkey::play::{SessionLimit, StepSource};
use driver::monkey::run_monkey;
use driver::monkey::snapshot::PageSnapshot;
use driver::monkey::step::{KeyPress, Step, click_timeline_at};
use driver::{Outcome, Page, Site, Window};
use serde_json::{Value, json};
use thirtyfour::error::WebDriverResult;

use crate::common::Report;

const SEEDS: [u64; 3] = [1, 2, 3];
const STEPS_PER_SEED: usize = 150;

/// How many times the memory measurement repeats its actions.
const ROUNDS: usize = 20;
const BRANCHES_PER_ROUND: u32 = 5;

/// The keyboard shortcuts that take each new branch through the app's views.
const VIEW_SHORTCUTS: &str = "ywdoCDv";

/// The size of [`Window::FRESH_BROWSER`].
const WINDOW_SIZE: (u32, u32) = (1440, 900);

pub(super) async fn run() -> Outcome {
    let mut report = Report::new();
    report.insert("monkey_longest_task_ms".to_owned(), longest_task_of_monkey().await?.into());
    report.insert("logs_51_longest_task_ms".to_owned(), longest_task_of_logs().await?.into());

    let megabytes = megabytes_after_each_round().await?;
    for (name, round) in [
        ("memory_mb_after_once", 1),
        ("memory_mb_after_half", ROUNDS / 2),
        ("memory_mb_after_repeat", ROUNDS),
    ] {
        report.insert(name.to_owned(), megabytes[round - 1].into());
    }

    println!("{}", Value::Object(report));
    Ok(())
}

/// Returns the longest task, in milliseconds, in a few short sessions of random input.
async fn longest_task_of_monkey() -> Outcome<u32> {
    let mut longest_ms = 0;
    for seed in SEEDS {
        let source = StepSource::Random { seed, limit: SessionLimit::Steps(STEPS_PER_SEED) };
        let (task_ms, _) = run_monkey(&source).await?.longest_task;
        longest_ms = longest_ms.max(task_ms);
    }
    Ok(longest_ms)
}

/// Returns the longest task, in milliseconds, while the logs of 51 busy nodes are shown. Browsers
/// don't report tasks under 50 ms, so the result is 0 if they're all that short.
async fn longest_task_of_logs() -> Outcome<u32> {
    let site = Site::start().await;
    let mut longest_ms = 0;

    let measure = async |page: &Page| {
        let query = "?seed=42&nodes=51&speed=1000&paused";
        let mut executor = StepExecutor::open_app(page, WINDOW_SIZE, query).await?;
        executor.perform(&Step::Line("clients 5 keys 5 writes 50% every 20ms".to_owned())).await?;
        executor.perform(&click("button", "Play")).await?;
        executor.perform(&Step::Wait(2_000)).await?;

        // Taking a snapshot discards the tasks from before the logs were shown.
        wait_for_snapshot(&executor).await?;
        executor.perform(&click("radio", "Logs")).await?;
        executor.perform(&Step::Wait(6_000)).await?;

        collect_garbage(page).await?;
        let snapshot = wait_for_snapshot(&executor).await?;
        longest_ms = snapshot.long_task_millis.into_iter().max().unwrap_or(0);
        Ok(())
    };
    Window::FRESH_BROWSER.open_at(&site.url(), measure).await?;
    Ok(longest_ms)
}

/// Repeats the same steps, and returns the combined size of the JavaScript heap and the WebAssembly
/// memory after each round.
async fn megabytes_after_each_round() -> Outcome<Vec<f64>> {
    let site = Site::start().await;
    let mut megabytes = Vec::new();

    let measure = async |page: &Page| {
        let query = "?seed=1&speed=1000000&paused";
        let mut executor = StepExecutor::open_app(page, WINDOW_SIZE, query).await?;

        for round in 1..=ROUNDS {
            for step in steps_of_one_round() {
                executor.perform(&step).await?;
                while executor.is_busy().await? {}
            }

            collect_garbage(page).await?;
            let PageSnapshot { heap_mb, wasm_mb, element_count, .. } =
                wait_for_snapshot(&executor).await?;
            eprintln!("round {round}: {heap_mb} + {wasm_mb} MB, {element_count} elements");
            megabytes.push(((heap_mb + wasm_mb) * 10.0).round() / 10.0);
        }
        Ok(())
    };
    Window::FRESH_BROWSER.open_at(&site.url(), measure).await?;
    Ok(megabytes)
}

/// Returns steps that run a new, busy cluster, branch off at several points in its past, and show
/// each branch in every view.
fn steps_of_one_round() -> Vec<Step> {
    let mut steps = vec![
        Step::Line("cluster 5 seed 1".to_owned()),
        Step::Line("clients 5 keys 3 writes 50% every 20ms".to_owned()),
        click("button", "Play"),
        Step::Wait(4_000),
        click("button", "Pause"),
    ];

    for branch in 1..=BRANCHES_PER_ROUND {
        steps.extend([
            click_timeline_at(branch * 90 / BRANCHES_PER_ROUND),
            Step::Line(format!("set story {branch}")),
            Step::Press(KeyPress::Key('b')),
            click("button", "Compare with branch A"),
        ]);
        steps.extend(VIEW_SHORTCUTS.chars().map(|key| Step::Press(KeyPress::Key(key))));
    }
    steps
}

/// Returns the step that clicks the center of the first control with this role and name.
fn click(role: &str, name: &str) -> Step {
    Step::Click { role: role.to_owned(), name: name.to_owned(), nth: 0, part: 50 }
}

async fn collect_garbage(page: &Page) -> WebDriverResult<()> {
    for _ in 0..2 {
        page.driver().cdp().send_raw("HeapProfiler.collectGarbage", json!({})).await?;
    }
    Ok(())
}

async fn wait_for_snapshot(executor: &StepExecutor<'_>) -> WebDriverResult<PageSnapshot> {
    loop {
        if let Some(snapshot) = executor.snapshot_after_render().await? {
            return Ok(snapshot);
        }
    }
}
