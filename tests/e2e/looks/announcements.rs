//! What the live regions receive. The model's tests cover the order and the pace in detail.

use driver::{Outcome, Page, Window};
use serde_json::json;
use thirtyfour::error::WebDriverResult;

/// Collects every text that's added to any live region in `window.heard`.
const RECORD: &str = "
    const LIVE = '[aria-live=polite], [role=status], [role=alert]';
    window.heard = [];
    new MutationObserver(changes => {
        for (const change of changes) {
            const nodes = change.type === 'characterData' ? [change.target] : change.addedNodes;
            for (const node of nodes) {
                const isSpoken = node.nodeType === Node.TEXT_NODE && node.data.trim();
                if (isSpoken && node.parentElement?.closest(LIVE)) window.heard.push(node.data);
            }
        }
    }).observe(document.body, { subtree: true, childList: true, characterData: true });";

/// Waits until the text of the element that matches `selector` has been announced, and returns how
/// many times it was.
async fn times_announced(page: &Page, selector: &str) -> WebDriverResult<u64> {
    let count = "selector => {
        const text = document.querySelector(selector).textContent;
        return window.heard.filter(it => it.includes(text)).length || null;
    }";
    let count = page.wait_for_js("an announcement", count, &[json!(selector)]).await?;
    Ok(count.as_u64().unwrap_or_default())
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_caption_of_every_step_is_announced_once() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            page.open_app("?nodes=3&seed=1&paused").await?;
            page.run_js(RECORD).await?;

            for count in 1..=4 {
                page.click("button", "Step").await?;
                let has_heard = "count => window.heard.length === count";
                page.wait_for_js("one more announcement", has_heard, &[json!(count)]).await?;
                assert_eq!(times_announced(page, ".caption > p").await?, 1);
            }
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_lesson_announces_its_step_and_then_its_result_once() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            page.open_app("?lesson=one-copy").await?;
            let is_over = "() => !!document.querySelector('.guide[data-state=ready]')
                && document.getElementById('announcements').textContent.includes('for term 1')";
            page.wait_for_js("the end of the first step", is_over, &[]).await?;
            page.run_js(RECORD).await?;

            page.click("button", "Next").await?;

            let with_result = "() => window.heard.some(it => it.includes('success'))
                && window.heard.join(' ')";
            let heard = page.wait_for_js("the result", with_result, &[]).await?;
            let heard = heard.as_str().unwrap_or_default();
            assert!(heard.starts_with("Step 2 of"), "{heard}");
            assert!(!heard.contains("waiting"), "{heard}");
            assert_eq!(heard.matches("success").count(), 1, "{heard}");
            Ok(())
        })
        .await
}
