//! Records the README's animation, which shows heartbeats, a write, a killed leader, and the next
//! election.
//!
//! The app plays as it does for a visitor, at its default speed and with its captions. Screenshots
//! are too slow to keep up with that, so the [`Camera`] replaces the page's clock with one that
//! moves only between two frames.

use std::fs;
use std::path::Path;

use color_quant::NeuQuant;
use driver::{Outcome, Page};
use kvorum_export::film::{Animation, SIZE};
use serde_json::json;
use similarity::decode_png;

use crate::first_screen::{APPLIED_VALUE, has_matches, open_with_leader};

const FRAME_CENTISECONDS: u16 = 8;

/// How long the animation keeps playing after each result, so that there's time to take it in.
const REST_FRAMES: usize = 30;

/// No part of the story takes this many frames, so give up rather than film forever.
const MAX_FRAMES: usize = 500;

/// Matches the no-op of the second leader, once a node knows that it's committed.
const ENTRY_OF_SECOND_LEADER: &str = ".block[data-entry='3'][data-safety=committed]";

/// Stops the time that the app sees, both in `performance.now` and in its animation frames.
const STOP_CLOCK: &str = "window.filmTime = performance.now();
    performance.now = () => filmTime;
    const requestFrame = requestAnimationFrame.bind(window);
    window.requestAnimationFrame = draw => requestFrame(() => draw(filmTime));";

/// Moves the stopped clock forward by `ms`. It waits for the app's timer to notice the new time,
/// and then for the app to draw it. CSS transitions follow the real clock, so they're completed.
const ADVANCE_CLOCK: &str = "const [ms, done] = arguments;
    const nextTick = () => new Promise(resolve => setTimeout(resolve, 40));
    const nextFrame = () => new Promise(resolve => requestAnimationFrame(resolve));
    filmTime += ms;
    nextTick().then(nextFrame).then(nextFrame).then(() => {
        for (const animation of document.getAnimations()) {
            if (animation instanceof CSSTransition) animation.finish();
        }
        done();
    });";

pub(crate) async fn record(page: &Page, file: &Path) -> Outcome {
    open_with_leader(page, "film").await?;

    // Lay out the app for a laptop, but scale it down to the size of the animation.
    let width = u32::from(SIZE.0) * 3 / 2;
    let height = u32::from(SIZE.1) * 3 / 2;
    let devtools = page.driver().cdp();
    devtools.emulation().set_device_metrics_override(width, height, 2.0 / 3.0, false).await?;

    let mut camera = Camera::new(page).await?;
    page.click("button", "Auto speed").await?;
    page.click("button", "Play").await?;
    camera.record_frames(REST_FRAMES).await?;

    page.click("button", "Set").await?;
    camera.record_until(APPLIED_VALUE, 5).await?;

    page.click_node_button(page.wait_for_leader_except(&[]).await?, "Kill").await?;
    camera.record_until(ENTRY_OF_SECOND_LEADER, 4).await?;

    Ok(fs::write(file, encode(camera.frames)?)?)
}

/// Films a page, whose time passes only while frames are being recorded.
struct Camera<'a> {
    page: &'a Page,
    /// The RGBA pixels of each frame.
    frames: Vec<Vec<u8>>,
}

impl<'a> Camera<'a> {
    /// Takes control of the page's clock until another page is loaded.
    async fn new(page: &'a Page) -> Outcome<Self> {
        page.run_js(STOP_CLOCK).await?;
        Ok(Self { page, frames: Vec::new() })
    }

    /// Records until at least `count` elements match the selector, and then rests on the result.
    async fn record_until(&mut self, selector: &str, count: usize) -> Outcome {
        for _ in 0..MAX_FRAMES {
            if has_matches(self.page, selector, count).await? {
                return self.record_frames(REST_FRAMES).await;
            }
            self.record_frames(1).await?;
        }
        Err(format!("The app never showed {selector}.").into())
    }

    async fn record_frames(&mut self, count: usize) -> Outcome {
        for _ in 0..count {
            self.frames.push(self.next_frame().await?);
        }
        Ok(())
    }

    /// Lets the time of one frame pass, and returns the pixels of the page.
    async fn next_frame(&self) -> Outcome<Vec<u8>> {
        let driver = self.page.driver();
        driver.execute_async(ADVANCE_CLOCK, vec![json!(FRAME_CENTISECONDS * 10)]).await?;
        Ok(decode_png(&driver.screenshot_as_png().await?)?.into_raw())
    }
}

/// Encodes the frames as a GIF. They share one palette, because with a separate one for each frame,
/// a moving shape would leave a trail of slightly different colors.
fn encode(frames: Vec<Vec<u8>>) -> Outcome<Vec<u8>> {
    let palette = choose_palette(&frames);
    let last_index = frames.len() - 1;

    let mut animation = Animation::new(SIZE, FRAME_CENTISECONDS)?;
    for (index, mut pixels) in frames.into_iter().enumerate() {
        for pixel in pixels.chunks_mut(4) {
            palette.map_pixel(pixel);
        }
        animation.add(pixels, index == last_index)?;
    }
    Ok(animation.finish()?)
}

/// Chooses the colors from a sample of the frames. A run of equal pixels counts only once, so that
/// the backgrounds don't crowd out the small symbols.
fn choose_palette(frames: &[Vec<u8>]) -> NeuQuant {
    /// A GIF has 256 colors, and one of them marks the pixels that haven't changed.
    const COLOR_COUNT: usize = 255;

    let sampled_frames = frames.iter().step_by(8);
    let mut sample: Vec<&[u8]> = sampled_frames.flat_map(|pixels| pixels.chunks(4)).collect();
    sample.dedup();
    NeuQuant::new(1, COLOR_COUNT, &sample.concat())
}
