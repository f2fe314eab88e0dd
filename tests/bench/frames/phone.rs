//! Measures a first visit on a slow phone: how soon the node cards appear, and how smoothly five
//! nodes play at the automatic speed.

use std::time::Duration;

use driver::{Outcome, Page, Site, Window};
use serde_json::json;
use thirtyfour::error::WebDriverResult;
use tokio::time::sleep;

use super::start::{RECORD_STARTUP, wait_for_timestamp};
use crate::common::{Report, numbers_in, p95};

/// How many times slower the emulated processor is than the real one.
const CPU_SLOWDOWN: u32 = 6;

/// Usually long enough to elect a leader, load the rest of the app, and save the run.
const MEASURE_DURATION: Duration = Duration::from_secs(14);

/// Browsers don't report tasks that are shorter than this.
const MIN_LONG_TASK_MS: f64 = 50.0;

/// Records the frames and the long tasks from the moment that cluster time starts, which is when
/// the body loses its `data-starting` attribute (see `assets/startup/picture.js`).
const RECORD_PLAYBACK: &str = "(() => {
    new MutationObserver(() => {
        if (!document.body.matches('[data-starting]')) window.playsAt = performance.now();
    }).observe(document, { subtree: true, attributeFilter: ['data-starting'] });

    const tasks = [];
    new PerformanceObserver(list => tasks.push(...list.getEntries())).observe({ type: 'longtask' });

    const frameTimes = [];
    const onFrame = now => { frameTimes.push(now); requestAnimationFrame(onFrame); };
    requestAnimationFrame(onFrame);

    const isDuringPlayback = entry => entry.startTime >= playsAt;
    window.playbackRecording = () => ({
        frameTimes: frameTimes.filter(time => time >= playsAt),
        longTasks: tasks.filter(isDuringPlayback).map(task => task.duration),
        hasLoadedAndSaved: performance.getEntriesByType('resource')
                .some(file => file.name.includes('kvorum-later') && isDuringPlayback(file))
            && sessionStorage.getItem('kvorum-run') !== null,
    });
})();";

struct Playback {
    /// The time from each frame to the next.
    frame_intervals_ms: Vec<f64>,
    long_tasks_ms: Vec<f64>,
}

/// Visits the app in a new browser, and returns the times in milliseconds.
pub(super) async fn measure_visit() -> Outcome<Report> {
    let site = Site::start().await;
    let mut report = Report::new();

    let visit = async |page: &Page| {
        let slowdown = json!({ "rate": CPU_SLOWDOWN });
        page.driver().cdp().send_raw("Emulation.setCPUThrottlingRate", slowdown).await?;
        page.add_init_script(&format!("{RECORD_PLAYBACK}{RECORD_STARTUP}")).await?;

        page.load_url(&site.url()).await?;
        let first_cards_ms = wait_for_timestamp(page, "firstCardAt").await?;
        let app_started_ms = wait_for_timestamp(page, "startedAt").await?;
        report.insert("phone_first_cards_ms".to_owned(), first_cards_ms.round().into());
        report.insert("phone_program_ms".to_owned(), app_started_ms.round().into());

        let Playback { frame_intervals_ms, long_tasks_ms } = record_playback(page).await?;
        eprintln!(
            "a phone: first cards {first_cards_ms:.0} ms, {} frames, long tasks {long_tasks_ms:?}",
            frame_intervals_ms.len()
        );

        let frame_p95_ms = p95(frame_intervals_ms).unwrap_or(f64::NAN);
        let longest_task_ms = long_tasks_ms.into_iter().fold(MIN_LONG_TASK_MS, f64::max);
        report.insert("phone_frame_ms_p95".to_owned(), frame_p95_ms.round().into());
        report.insert("phone_longest_task_ms".to_owned(), longest_task_ms.into());
        Ok(())
    };
    let phone = Window { needs_fresh_browser: true, ..Window::PHONE };
    phone.open_at(&site.blank_page_url(), visit).await?;
    Ok(report)
}

/// Lets the cluster play for the measurement's duration, and at least until the run is saved.
async fn record_playback(page: &Page) -> WebDriverResult<Playback> {
    wait_for_timestamp(page, "playsAt").await?;
    sleep(MEASURE_DURATION).await;

    // After a split vote, the app may not have saved the run yet.
    let read_saved_run = "return sessionStorage.getItem('kvorum-run')";
    let is_saved = async || Ok(page.run_js(read_saved_run).await?.is_string().then_some(()));
    page.wait_until("a saved run", is_saved).await?;

    let recording = page.run_js("return playbackRecording()").await?;
    assert_eq!(
        recording["hasLoadedAndSaved"], true,
        "the rest of the app should load and save the run during the measurement"
    );

    let frame_times = numbers_in(&recording["frameTimes"]);
    Ok(Playback {
        frame_intervals_ms: frame_times.windows(2).map(|pair| pair[1] - pair[0]).collect(),
        long_tasks_ms: numbers_in(&recording["longTasks"]),
    })
}
