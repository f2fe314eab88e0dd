//! Measurements for the bench: the monkey's longest task, and whether memory levels off when the
//! same actions are repeated.

use std::error::Error;

use driver::monkey::executor::StepExecutor;
use driver::monkey::play::{SessionLimit, StepSource};
use driver::monkey::run_monkey;
use driver::monkey::snapshot::PageSnapshot;
use driver::monkey::step::{KeyPress, Step, click_timeline_at};
use driver::{Outcome, Page, Site, Window};
use serde_json::{Map, Value, json};
use thirtyfour::error::WebDriverResult;

const SEEDS: [u64; 3] = [1, 2, 3];
const STEPS: usize = 150;

/// The number of repetitions.
const ROUNDS: usize = 20;

/// The number of other branches that are begun in a round.
const BRANCHES: u32 = 5;

/// Prints one JSON object.
pub(crate) async fn measure() -> Outcome {
    let mut report = Map::new();
    let mut longest = 0;
    for seed in SEEDS {
        let play =
            run_monkey(&StepSource::Random { seed, limit: SessionLimit::Steps(STEPS) }).await?;
        longest = longest.max(play.longest_task.0);
    }
    report.insert("monkey_longest_task_ms".to_owned(), longest.into());
    report.insert("logs_51_longest_task_ms".to_owned(), logs().await?.into());
    let sizes = repeat().await?;
    let names = ["memory_mb_after_once", "memory_mb_after_half", "memory_mb_after_repeat"];
    for (name, round) in names.into_iter().zip([1, ROUNDS / 2, ROUNDS]) {
        report.insert(name.to_owned(), sizes.get(round - 1).copied().unwrap_or(f64::NAN).into());
    }
    println!("{}", Value::Object(report));
    Ok(())
}

/// The longest task in milliseconds while the logs of 51 busy nodes are shown; 0 if none takes 50.
async fn logs() -> Result<u32, Box<dyn Error + Send + Sync>> {
    let (site, mut longest) = (Site::start().await, 0);
    Window::FRESH_BROWSER
        .open_at(&site.url(), async |page| {
            let query = "?seed=42&nodes=51&speed=1000&paused";
            let mut hands = StepExecutor::open_app(page, (1440, 900), query).await?;
            let click = |role: &str, name: &str| Step::Click {
                role: role.to_owned(),
                name: name.to_owned(),
                nth: 0,
                part: 50,
            };
            hands.perform(&Step::Line("clients 5 keys 5 writes 50% every 20ms".to_owned())).await?;
            hands.perform(&click("button", "Play")).await?;
            hands.perform(&Step::Wait(2_000)).await?;
            // Discard the tasks from before the logs were shown.
            while hands.snapshot_after_render().await?.is_none() {}
            hands.perform(&click("radio", "Logs")).await?;
            hands.perform(&Step::Wait(6_000)).await?;
            longest = settled(page, &hands).await?.long_task_millis.into_iter().max().unwrap_or(0);
            Ok(())
        })
        .await?;
    Ok(longest)
}

/// The memory of the page's JavaScript and its module after each round, in megabytes.
async fn repeat() -> Result<Vec<f64>, Box<dyn Error + Send + Sync>> {
    let (site, mut sizes) = (Site::start().await, Vec::new());
    Window::FRESH_BROWSER
        .open_at(&site.url(), async |page| {
            let query = "?seed=1&speed=1000000&paused";
            let mut hands = StepExecutor::open_app(page, (1440, 900), query).await?;
            for round in 1..=ROUNDS {
                do_the_same(&mut hands).await?;
                let look = settled(page, &hands).await?;
                eprintln!(
                    "round {round}: {} + {} MB, {} elements",
                    look.heap_mb, look.wasm_mb, look.element_count
                );
                sizes.push(((look.heap_mb + look.wasm_mb) * 10.0).round() / 10.0);
            }
            Ok(())
        })
        .await?;
    Ok(sizes)
}

/// Plays a busy branch, begins others at instants of its past, and shows each in every view.
async fn do_the_same(hands: &mut StepExecutor<'_>) -> WebDriverResult<()> {
    let click = |role: &str, name: &str| Step::Click {
        role: role.to_owned(),
        name: name.to_owned(),
        nth: 0,
        part: 50,
    };
    let mut steps = vec![
        Step::Line("cluster 5 seed 1".to_owned()),
        Step::Line("clients 5 keys 3 writes 50% every 20ms".to_owned()),
        click("button", "Play"),
        Step::Wait(4_000),
        click("button", "Pause"),
    ];
    for branch in 1..=BRANCHES {
        steps.extend([
            click_timeline_at(branch * 90 / BRANCHES),
            Step::Line(format!("set story {branch}")),
            Step::Press(KeyPress::Key('b')),
            click("button", "Compare with branch A"),
        ]);
        steps.extend("ywdoCDv".chars().map(|key| Step::Press(KeyPress::Key(key))));
    }
    for step in &steps {
        hands.perform(step).await?;
        while hands.is_busy().await? {}
    }
    Ok(())
}

/// The page after garbage collection.
async fn settled(page: &Page, hands: &StepExecutor<'_>) -> WebDriverResult<PageSnapshot> {
    for _ in 0..2 {
        page.driver().cdp().send_raw("HeapProfiler.collectGarbage", json!({})).await?;
    }
    loop {
        if let Some(look) = hands.snapshot_after_render().await? {
            return Ok(look);
        }
    }
}
