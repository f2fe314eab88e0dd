//! Records the README's animation, which shows a write, a killed leader, and the next election.

use std::fs;
use std::path::Path;

use driver::states::wait_for_frames;
use driver::{ColorScheme, Outcome, Page};
use kvorum_render::drawing::film::{Animation, SIZE};
use similarity::decode_png;

const FRAME_CENTISECONDS: u16 = 20;

/// How many frames the animation rests on each result, so that there's time to take it in.
const REST_FRAMES: usize = 9;

/// No part of the story takes this many events, so give up rather than step forever.
const MAX_STEPS: usize = 200;

/// Matches a node's first log entry, which is the no-op of the first leader.
const FIRST_ENTRY: &str = ".block[data-entry='1'][data-safety=committed]";

/// Matches the written value on the card of a node that has applied it.
pub(crate) const APPLIED_VALUE: &str = ".pair-value[data-state=applied]";

/// Matches the no-op of the second leader, once a node knows that it's committed.
const ENTRY_OF_SECOND_LEADER: &str = ".block[data-entry='3'][data-safety=committed]";

/// Opens the first screen, and steps through its election without recording it. A distinct
/// `name` keeps the app from resuming an earlier run.
pub(crate) async fn open_with_leader(page: &Page, name: &str) -> Outcome {
    page.open_app(&format!("?seed=42&mode=watch&paused&state={name}")).await?;
    page.emulate_media(ColorScheme::Light, false).await?;
    step_until(page, FIRST_ENTRY, 5).await
}

/// Clicks *Step* until at least `count` elements match the selector.
pub(crate) async fn step_until(page: &Page, selector: &str, count: usize) -> Outcome {
    for _ in 0..MAX_STEPS {
        if has_matches(page, selector, count).await? {
            return Ok(());
        }
        page.click("button", "Step").await?;
    }
    Err(format!("The app never showed {selector}.").into())
}

pub(crate) async fn record(page: &Page, file: &Path) -> Outcome {
    open_with_leader(page, "film").await?;

    // Lay out the app for a laptop, but scale it down to the size of the animation.
    let width = u32::from(SIZE.0) * 3 / 2;
    let height = u32::from(SIZE.1) * 3 / 2;
    let devtools = page.driver().cdp();
    devtools.emulation().set_device_metrics_override(width, height, 2.0 / 3.0, false).await?;

    let mut camera = Camera { page, animation: Animation::new(FRAME_CENTISECONDS)? };
    camera.add_frames(REST_FRAMES).await?;

    page.click("button", "Set").await?;
    camera.record_until(APPLIED_VALUE, 5).await?;

    page.click_node_button(page.wait_for_leader_except(&[]).await?, "Kill").await?;
    camera.add_frames(REST_FRAMES).await?;
    camera.record_until(ENTRY_OF_SECOND_LEADER, 4).await?;

    camera.animation.add(camera.pixels().await?, true)?;
    Ok(fs::write(file, camera.animation.finish()?)?)
}

struct Camera<'a> {
    page: &'a Page,
    animation: Animation,
}

impl Camera<'_> {
    /// Records one event per frame until at least `count` elements match the selector, and then
    /// rests on the result.
    async fn record_until(&mut self, selector: &str, count: usize) -> Outcome {
        for _ in 0..MAX_STEPS {
            if has_matches(self.page, selector, count).await? {
                return self.add_frames(REST_FRAMES).await;
            }
            self.add_frames(1).await?;
            self.page.click("button", "Step").await?;
        }
        Err(format!("The app never showed {selector}.").into())
    }

    async fn add_frames(&mut self, count: usize) -> Outcome {
        let pixels = self.pixels().await?;
        for _ in 0..count {
            self.animation.add(pixels.clone(), false)?;
        }
        Ok(())
    }

    async fn pixels(&self) -> Outcome<Vec<u8>> {
        // Let the app finish drawing the latest event.
        wait_for_frames(self.page, 5).await?;
        Ok(decode_png(&self.page.driver().screenshot_as_png().await?)?.into_raw())
    }
}

async fn has_matches(page: &Page, selector: &str, count: usize) -> Outcome<bool> {
    let script = format!("return document.querySelectorAll({selector:?}).length >= {count}");
    Ok(page.run_js(&script).await? == true)
}
