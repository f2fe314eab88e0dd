//! How soon the page plays as one file, beside the same page on loopback.

use driver::{Outcome, Page, Site, Window, handout};
use serde_json::json;

const VISITS: usize = 7;

/// Notes when the app has drawn its first whole frame.
const STOPWATCH: &str = "(function look() {
    if (document.querySelector('#app #scrubber[aria-valuetext]'))
        window.playedAt = performance.now();
    else requestAnimationFrame(look);
})()";

pub(crate) async fn run() -> Outcome {
    let (site, html) = (Site::start().await, handout::export_html(&[]));
    let mut pages = [site.url(), handout::save_html("measured.html", &html)]
        .map(|address| (address, Vec::new()));
    for _ in 0..VISITS {
        for (address, times) in &mut pages {
            let visit = async |page: &Page| {
                page.load_url(address).await?;
                page.wait_for_js("the first frame", "() => window.playedAt > 0", &[]).await?;
                times.push(
                    page.run_js("return Math.round(playedAt)").await?.as_u64().ok_or("no time")?,
                );
                Ok(())
            };
            Window { needs_fresh_browser: true, init_script: STOPWATCH, ..Window::LAPTOP }
                .with_site(visit)
                .await?;
        }
    }
    let [served, file] = pages.map(|(_, mut times)| {
        times.sort_unstable();
        times[VISITS / 2]
    });
    println!(
        "{}",
        json!({
            "handout_bytes": html.len(),
            "handout_plays_ms": file,
            "loopback_plays_ms": served,
        })
    );
    Ok(())
}
