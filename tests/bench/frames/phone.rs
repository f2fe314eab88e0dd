//! A cheap phone: how long a first visit waits for the first cards, and how smooth five nodes play
//! at the automatic speed.

use std::time::Duration;

use driver::{Outcome, Page, Site, Window};
use serde_json::{Map, Value, json};
use tokio::time::sleep;

/// How many times slower the processor is than that of this machine.
const CPU_SLOWDOWN: u32 = 6;

/// Usually long enough to elect a leader, load the rest of the page, and save the run.
const MEASURE_DURATION: Duration = Duration::from_secs(14);

/// Notes the instants of frames, and the tasks that take longer than 50 ms, from when cluster time
/// starts (`assets/startup/picture.js`).
const WATCH: &str = "(() => {
    const frames = [], tasks = [];
    new MutationObserver(() => document.body.matches('[data-starting]')
            || (window.playsAt = performance.now()))
        .observe(document, { subtree: true, attributeFilter: ['data-starting'] });
    new PerformanceObserver(list => tasks.push(...list.getEntries())).observe({ type: 'longtask' });
    const next = now => { frames.push(now); requestAnimationFrame(next); };
    requestAnimationFrame(next);
    window.phoneSoFar = () => [
        frames.filter(at => at >= playsAt),
        tasks.filter(it => it.startTime >= playsAt).map(it => it.duration),
        performance.getEntriesByType('resource')
                .some(it => it.name.includes('kvorum-later') && it.startTime >= playsAt)
            && sessionStorage.getItem('kvorum-run') !== null,
    ];
})();";

/// The measured times in milliseconds, by their names in the report.
pub(crate) async fn report() -> Result<Map<String, Value>, Box<dyn std::error::Error + Send + Sync>>
{
    let site = Site::start().await;
    let mut report = Map::new();
    Window { needs_fresh_browser: true, ..Window::PHONE }
        .open_at(&site.blank_page_url(), async |page| -> Outcome {
            let slower = json!({ "rate": CPU_SLOWDOWN });
            page.driver().cdp().send_raw("Emulation.setCPUThrottlingRate", slower).await?;
            page.add_init_script(&format!("{WATCH}{}", crate::frames::start::WATCH)).await?;
            page.load_url(&site.url()).await?;
            let first = crate::frames::start::first_card(page).await?;
            report.insert("phone_first_cards_ms".to_owned(), first.round().into());
            let started = crate::frames::start::started(page).await?;
            report.insert("phone_program_ms".to_owned(), started.round().into());
            let (frames, tasks) = watch(page).await?;
            eprintln!(
                "a phone: first cards {first:.0} ms, {} frames, long tasks {tasks:?}",
                frames.len()
            );
            let p95 = frames.get(frames.len() * 95 / 100).copied().unwrap_or(f64::NAN);
            report.insert("phone_frame_ms_p95".to_owned(), (p95.round()).into());
            // Browsers report only tasks of at least 50 ms.
            let longest = tasks.iter().copied().fold(50.0, f64::max);
            report.insert("phone_longest_task_ms".to_owned(), longest.into());
            Ok(())
        })
        .await?;
    Ok(report)
}

/// The times between two frames while five nodes play, the shortest first, and the long tasks.
async fn watch(page: &Page) -> thirtyfour::error::WebDriverResult<(Vec<f64>, Vec<f64>)> {
    crate::frames::start::noted(page, "playsAt").await?;
    sleep(MEASURE_DURATION).await;
    // After a split vote it takes longer.
    let saved = "return sessionStorage.getItem('kvorum-run')";
    page.wait_until("a saved run", async || Ok(page.run_js(saved).await?.as_str().map(drop)))
        .await?;
    let seen = page.run_js("return phoneSoFar()").await?;
    assert_eq!(seen[2], true, "the rest of the program arrives and saves the run meanwhile");
    let numbers = |place: usize| -> Vec<f64> {
        seen[place].as_array().into_iter().flatten().filter_map(Value::as_f64).collect()
    };
    let instants = numbers(0);
    let mut frames: Vec<f64> = instants.windows(2).map(|two| two[1] - two[0]).collect();
    frames.sort_unstable_by(f64::total_cmp);
    Ok((frames, numbers(1)))
}
