//! Brings the app's first screen to a chosen moment, for the pictures and the animation.

use driver::{ColorScheme, Outcome, Page};

/// No moment is this many events away, so give up rather than step forever.
const MAX_STEPS: usize = 200;

/// Matches a node's first log entry, which is the no-op of the first leader.
const FIRST_ENTRY: &str = ".block[data-entry='1'][data-safety=committed]";

/// Matches the written value on the card of a node that has applied it.
pub(crate) const APPLIED_VALUE: &str = ".pair-value[data-state=applied]";

/// Opens the first screen, and steps through its election. A distinct `name` keeps the app from
/// resuming an earlier run.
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

pub(crate) async fn has_matches(page: &Page, selector: &str, count: usize) -> Outcome<bool> {
    let script = format!("return document.querySelectorAll({selector:?}).length >= {count}");
    Ok(page.run_js(&script).await? == true)
}
