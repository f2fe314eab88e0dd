//! A larger font in the browser's settings enlarges the whole layout, as zooming does.

use std::cell::RefCell;

use driver::states::{WindowSize, resize_and_wait_for_layout, wait_for_frames};
use driver::{Outcome, Page, Window};
use serde_json::json;
use thirtyfour::error::WebDriverResult;

use super::MEASURE;

/// A window with the log table beside the cluster, and one that's below every breakpoint.
const SIZES: [WindowSize; 2] = [(1400, 800), (500, 700)];

/// How far an edge may be from its place, in pixels at the usual font size. Text and borders are
/// rounded differently at each size.
const TOLERANCE: f64 = 6.0;

/// A name, followed by the left, top, right, and bottom edges.
type Area = (String, [f64; 4]);

const LIST_AREAS: &str = "return [...document.querySelectorAll(
        '.top, .stage, .card, .client, .stage-button, .links line, .log-panel, .log-panel tbody tr, .transport')]
    .filter(it => it.checkVisibility())
    .map(it => [it.getAttribute('class') ?? it.tagName, it.getBoundingClientRect()])
    .map(([name, area]) => [name, [area.left, area.top, area.right, area.bottom]])";

#[tokio::test]
#[ignore = "thorough"]
async fn a_default_font_of_24_pixels_enlarges_everything_by_half() -> Outcome {
    assert_follows_font("defaultFontSize=24", 1.5).await
}

/// The app's smallest text is 12 pixels high.
#[tokio::test]
#[ignore = "thorough"]
async fn a_minimum_font_of_20_pixels_enlarges_everything_by_two_thirds() -> Outcome {
    assert_follows_font("minimumFontSize=20", 1.67).await
}

/// Compares the usual layout with the one in a window that's larger by `scale`.
async fn assert_follows_font(font_settings: &'static str, scale: f64) -> Outcome {
    const QUERY: &str = "?seed=42&paused";

    let usual = RefCell::new(Vec::new());
    Window::LAPTOP
        .open(QUERY, async |page| {
            usual.replace(measure(page, 1.0).await?);
            Ok(())
        })
        .await?;

    Window { font_settings, ..Window::FRESH_BROWSER }
        .open(QUERY, async |page| {
            let has_scaled_styles =
                "() => getComputedStyle(document.querySelector('.card')).borderRadius !== '12px'";
            page.wait_for_js("the scaled styles", has_scaled_styles, &[]).await?;

            let enlarged = measure(page, scale).await?;
            let usual = usual.take();
            assert_eq!(enlarged.len(), usual.len());
            for ((name, edges), (_, expected)) in enlarged.iter().zip(&usual) {
                let is_in_place =
                    edges.iter().zip(expected).all(|(a, b)| (a / scale - b).abs() <= TOLERANCE);
                assert!(is_in_place, "{name} is at {edges:?} instead of {scale} × {expected:?}");
            }

            // On an ordinary laptop, nothing overflows or is cut off.
            resize_and_wait_for_layout(page, (1366, 768)).await?;
            assert_eq!(page.run_js(&format!("return ({MEASURE})(0.25)")).await?, json!([]));
            Ok(())
        })
        .await
}

async fn measure(page: &Page, scale: f64) -> WebDriverResult<Vec<Area>> {
    page.find("button", "Play").await?;

    let scaled = |length: u32| (f64::from(length) * scale).round() as u32;
    let mut areas = Vec::new();
    for (width, height) in SIZES {
        resize_and_wait_for_layout(page, (scaled(width), scaled(height))).await?;
        wait_for_frames(page, 5).await?;
        areas.extend(serde_json::from_value::<Vec<Area>>(page.run_js(LIST_AREAS).await?)?);
    }
    Ok(areas)
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_playback_controls_stay_in_the_window_with_a_font_of_24_pixels() -> Outcome {
    const IS_IN_WINDOW: &str = "() => document.querySelector('.transport').getBoundingClientRect().bottom <= innerHeight + 1";

    let scenario = async |page: &Page| {
        for query in ["?seed=42&paused&mode=watch", "?seed=42&mode=study", "?lesson=locks"] {
            page.open_app(query).await?;
            for size in [(1280, 720), (1366, 768), (1366, 650)] {
                resize_and_wait_for_layout(page, size).await?;
                let wanted = format!("the playback controls for {query} at {size:?}");
                page.wait_for_js(&wanted, IS_IN_WINDOW, &[]).await?;
            }
        }
        Ok(())
    };
    Window { font_settings: "defaultFontSize=24", ..Window::FRESH_BROWSER }
        .with_site(scenario)
        .await
}
