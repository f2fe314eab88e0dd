//! Measures a first visit over a slow network: how soon the static picture of the cluster appears,
//! and how soon the running app replaces it.

use driver::{Outcome, Page, Site, Window};
use serde_json::json;
use thirtyfour::error::WebDriverResult;

use crate::common::Report;

/// A slow mobile network, with 1.6 Mbit/s and a round trip of 150 ms.
const BYTES_PER_SECOND: u32 = 1_600_000 / 8;
const LATENCY_MS: u32 = 150;

/// Sets `firstCardAt` when the first node card has been painted, and `startedAt` when the running
/// app has painted its own cards.
pub(super) const RECORD_STARTUP: &str = "new MutationObserver((_, observer) => {
    const recordAfterPaint = name =>
        requestAnimationFrame(() => setTimeout(() => window[name] ??= performance.now()));

    if (!document.querySelector('.card')) return;
    recordAfterPaint('firstCardAt');

    if (!document.querySelector('#app .card')) return;
    observer.disconnect();
    recordAfterPaint('startedAt');
}).observe(document, { childList: true, subtree: true })";

/// Visits the app with a cold cache, and returns the times in milliseconds.
pub(super) async fn measure_visit() -> Outcome<Report> {
    let site = Site::start().await;
    let mut report = Report::new();

    let visit = async |page: &Page| {
        throttle_network(page).await?;
        page.add_init_script(RECORD_STARTUP).await?;

        page.load_url(&site.url()).await?;
        let picture_ms = wait_for_timestamp(page, "firstCardAt").await?;
        let app_started_ms = wait_for_timestamp(page, "startedAt").await?;

        report.insert("first_picture_ms_throttled".to_owned(), picture_ms.round().into());
        report.insert("first_cards_ms_throttled".to_owned(), app_started_ms.round().into());
        Ok(())
    };
    Window::FRESH_BROWSER.open_at(&site.blank_page_url(), visit).await?;
    Ok(report)
}

async fn throttle_network(page: &Page) -> WebDriverResult<()> {
    let conditions = json!({
        "offline": false,
        "latency": LATENCY_MS,
        "downloadThroughput": BYTES_PER_SECOND,
        "uploadThroughput": BYTES_PER_SECOND,
    });

    let devtools = page.driver().cdp();
    devtools.send_raw("Network.enable", json!({})).await?;
    devtools.send_raw("Network.emulateNetworkConditions", conditions).await?;
    Ok(())
}

/// Waits until a script has stored a timestamp in the global variable `name`, and returns it as
/// milliseconds since the navigation began.
pub(super) async fn wait_for_timestamp(page: &Page, name: &str) -> WebDriverResult<f64> {
    let script = format!("return window.{name} ?? null");
    page.wait_until(name, async || Ok(page.run_js(&script).await?.as_f64())).await
}
