//! A paused app stops its timers and frames, and restarts them when it needs them.

use driver::{Outcome, Page, Window};
use thirtyfour::error::WebDriverResult;

/// Counts the callbacks of short intervals and of animation frames.
const COUNT_CALLBACKS: &str = "
    window.callbacks = { timers: 0, frames: 0, lastAt: 0 };
    const counted = (kind, work) => (...values) => {
        callbacks[kind]++;
        callbacks.lastAt = performance.now();
        work(...values);
    };
    const [repeat, ask] = [setInterval, requestAnimationFrame];
    window.setInterval = (work, ms) => repeat(ms <= 100 ? counted('timers', work) : work, ms);
    window.requestAnimationFrame = work => ask(counted('frames', work));";

async fn wait_for_condition(page: &Page, what: &str, condition: &str) -> WebDriverResult<()> {
    let script = format!("return {condition}");
    page.wait_for(what, async || Ok(page.run_js(&script).await? == true)).await
}

async fn wait_for_timers_and_frames(page: &Page) -> WebDriverResult<()> {
    wait_for_condition(page, "timers and frames", "callbacks.timers > 5 && callbacks.frames > 5")
        .await
}

/// Waits for a second without a callback, and then resets the counts.
async fn wait_until_idle(page: &Page) -> WebDriverResult<()> {
    wait_for_condition(
        page,
        "a second without callbacks",
        "performance.now() - callbacks.lastAt > 1000",
    )
    .await?;
    page.run_js("callbacks.timers = callbacks.frames = 0").await?;
    Ok(())
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_paused_app_stops_its_timers_until_it_is_resized_or_plays() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.add_init_script(COUNT_CALLBACKS).await?;
            page.open_app("?seed=42&speed=1000&paused").await?;
            wait_for_timers_and_frames(page).await?;
            wait_until_idle(page).await?;

            page.resize(1000, 700).await?;
            wait_for_timers_and_frames(page).await?;
            wait_until_idle(page).await?;

            page.click("button", "Play").await?;
            page.wait_for_leader_except(&[]).await?;
            // This is longer than the timers keep running after an event.
            wait_for_condition(page, "four seconds of playback", "callbacks.timers > 270").await?;

            page.click("button", "Pause").await?;
            wait_until_idle(page).await?;
            Ok(())
        })
        .await
}
