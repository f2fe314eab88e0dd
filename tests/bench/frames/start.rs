//! How long a first visit waits on a slow link: for the first picture, and for the module that
//! takes over.

use driver::{Outcome, Page, Site, Window};
use serde_json::{Map, Value, json};
use thirtyfour::error::WebDriverResult;

/// A slow phone network: 1.6 Mbit/s, and 150 ms to the host and back.
const BYTES_PER_SECOND: u32 = 1_600_000 / 8;
const LATENCY_MS: u32 = 150;

/// Records when the first card was painted and when the module took over, since the navigation
/// began.
pub(crate) const WATCH: &str = "new MutationObserver((_, observer) => {
    const painted = name =>
        requestAnimationFrame(() => setTimeout(() => window[name] ??= performance.now()));
    if (!document.querySelector('.card')) return;
    painted('firstCardAt');
    if (!document.querySelector('#app .card')) return;
    observer.disconnect();
    painted('startedAt');
}).observe(document, { childList: true, subtree: true })";

/// When the first card was painted.
pub(crate) async fn first_card(page: &Page) -> WebDriverResult<f64> {
    noted(page, "firstCardAt").await
}

/// When the module had drawn its own cards.
pub(crate) async fn started(page: &Page) -> WebDriverResult<f64> {
    noted(page, "startedAt").await
}

/// The instant that a script has noted under this name, once it has.
pub(crate) async fn noted(page: &Page, name: &str) -> WebDriverResult<f64> {
    let ask = format!("return window.{name} ?? null");
    page.wait_until(name, async || Ok(page.run_js(&ask).await?.as_f64())).await
}

/// Milliseconds from navigation to the first picture and to the running module, with a cold cache,
/// by their names in the report.
pub(crate) async fn report() -> Result<Map<String, Value>, Box<dyn std::error::Error + Send + Sync>>
{
    let site = Site::start().await;
    let mut report = Map::new();
    Window::FRESH_BROWSER
        .open_at(&site.blank_page_url(), async |page| -> Outcome {
            let cdp = page.driver().cdp();
            cdp.send_raw("Network.enable", json!({})).await?;
            let link = json!({
                "offline": false,
                "latency": LATENCY_MS,
                "downloadThroughput": BYTES_PER_SECOND,
                "uploadThroughput": BYTES_PER_SECOND,
            });
            cdp.send_raw("Network.emulateNetworkConditions", link).await?;
            page.add_init_script(WATCH).await?;
            page.load_url(&site.url()).await?;
            let picture = first_card(page).await?.round();
            report.insert("first_picture_ms_throttled".to_owned(), picture.into());
            let started = started(page).await?.round();
            report.insert("first_cards_ms_throttled".to_owned(), started.into());
            Ok(())
        })
        .await?;
    Ok(report)
}
