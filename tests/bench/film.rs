//! Records the README's animation, which shows a write, a killed leader, and the next election.

use std::fs;
use std::path::Path;

use driver::states::frames;
use driver::{Outcome, Page, Scheme};
use kvorum_render::drawing::film::{Animation, SIZE};
use similarity::read;

const FRAME_CENTISECONDS: u16 = 16;

/// How many frames a new caption stays up, so that there's time to read it.
const CAPTION_FRAMES: usize = 10;

/// Matches a node's first log entry, which is the no-op of the first leader.
const FIRST_ENTRY: &str = ".block[data-entry='1'][data-safety=committed]";

/// Matches the written value on the card of a node that has applied it.
pub(crate) const APPLIED_VALUE: &str = ".pair-value[data-state=applied]";

/// Matches the no-op of the second leader, once a node knows that it's committed.
const ENTRY_OF_SECOND_LEADER: &str = ".block[data-entry='3'][data-safety=committed]";

/// Opens the first screen, and steps through its election without recording it.
pub(crate) async fn open_with_leader(page: &Page) -> Outcome {
    page.go("?seed=42&mode=watch&paused").await?;
    page.media(Scheme::Light, false).await?;
    step_until(page, FIRST_ENTRY, 5).await
}

/// Clicks *Step* until at least `count` elements match the selector.
pub(crate) async fn step_until(page: &Page, selector: &str, count: usize) -> Outcome {
    while !has_matches(page, selector, count).await? {
        page.click("button", "Step").await?;
    }
    Ok(())
}

pub(crate) async fn record(page: &Page, file: &Path) -> Outcome {
    open_with_leader(page).await?;

    // Lay out the app for a laptop, but scale it down to the size of the animation.
    let width = u32::from(SIZE.0) * 3 / 2;
    let height = u32::from(SIZE.1) * 3 / 2;
    let devtools = page.driver().cdp();
    devtools.emulation().set_device_metrics_override(width, height, 2.0 / 3.0, false).await?;

    let mut camera = Camera { page, animation: Animation::new(FRAME_CENTISECONDS)?, caption: None };
    camera.add_frame().await?;

    page.click("button", "Set").await?;
    camera.record_until(APPLIED_VALUE, 5).await?;

    page.press_on(page.leader(&[]).await?, "Kill").await?;
    camera.record_until(ENTRY_OF_SECOND_LEADER, 4).await?;

    camera.animation.add(camera.pixels().await?, true)?;
    Ok(fs::write(file, camera.animation.finish()?)?)
}

struct Camera<'a> {
    page: &'a Page,
    animation: Animation,
    /// The caption in the previous frame.
    caption: Option<String>,
}

impl Camera<'_> {
    /// Records one event per frame until at least `count` elements match the selector.
    async fn record_until(&mut self, selector: &str, count: usize) -> Outcome {
        self.add_frame().await?;
        while !has_matches(self.page, selector, count).await? {
            self.page.click("button", "Step").await?;
            self.add_frame().await?;
        }
        Ok(())
    }

    async fn add_frame(&mut self) -> Outcome {
        let pixels = self.pixels().await?;
        let script = "return document.querySelector('.caption > p')?.innerText ?? null";
        let caption = self.page.script(script).await?.as_str().map(str::to_owned);

        let frame_count = if caption == self.caption { 1 } else { CAPTION_FRAMES };
        for _ in 0..frame_count {
            self.animation.add(pixels.clone(), false)?;
        }
        self.caption = caption;
        Ok(())
    }

    async fn pixels(&self) -> Outcome<Vec<u8>> {
        // Let the app finish drawing the latest event.
        frames(self.page, 5).await?;
        Ok(read(&self.page.driver().screenshot_as_png().await?)?.into_raw())
    }
}

async fn has_matches(page: &Page, selector: &str, count: usize) -> Outcome<bool> {
    let script = format!("return document.querySelectorAll({selector:?}).length >= {count}");
    Ok(page.script(&script).await? == true)
}
