//! Compares how fast the app starts as a standalone HTML file and when it's served over loopback.

use driver::{Outcome, Page, Site, Window, handout};
use serde_json::json;

use crate::common::median;

const VISITS: usize = 7;

/// Sets `playedAt` when the app has drawn its first complete frame.
const STOPWATCH: &str = "(function poll() {
    if (document.querySelector('#app #scrubber[aria-valuetext]'))
        window.playedAt = performance.now();
    else requestAnimationFrame(poll);
})()";

pub(crate) async fn run() -> Outcome {
    let site = Site::start().await;
    let html = handout::export_html(&[]);
    let file_url = handout::save_html("measured.html", &html);

    // The two take turns, so that a change in the machine's speed affects both.
    let mut loopback_ms = Vec::new();
    let mut file_ms = Vec::new();
    for _ in 0..VISITS {
        loopback_ms.push(time_startup_ms(&site.url()).await?);
        file_ms.push(time_startup_ms(&file_url).await?);
    }

    let figures = json!({
        "handout_bytes": html.len(),
        "handout_plays_ms": median(file_ms),
        "loopback_plays_ms": median(loopback_ms),
    });
    println!("{figures}");
    Ok(())
}

/// Opens `url` in a new browser, and returns the time until the app's first complete frame.
async fn time_startup_ms(url: &str) -> Outcome<u64> {
    let mut startup_ms = 0;
    let visit = async |page: &Page| {
        page.load_url(url).await?;
        page.wait_for_js("the first frame", "() => window.playedAt > 0", &[]).await?;
        startup_ms = page.run_js("return Math.round(playedAt)").await?.as_u64().ok_or("no time")?;
        Ok(())
    };
    Window { init_script: STOPWATCH, ..Window::FRESH_BROWSER }.with_site(visit).await?;
    Ok(startup_ms)
}
