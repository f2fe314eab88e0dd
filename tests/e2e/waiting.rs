//! The driver waits for a condition that can't be evaluated yet, and for a click to reach its
//! element.

use driver::{Outcome, Site, Window};
use serde_json::json;

#[tokio::test]
async fn a_condition_that_fails_at_first_is_asked_again() -> Outcome {
    /// Fails twice, as a script does that reads the body of a frame which is still loading.
    const LATE: &str =
        "((window.asked = (window.asked ?? 0) + 1) < 3 ? null : document).body.localName";
    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            page.wait_for_js("the blank page", "() => document.title === 'Frame'", &[]).await?;
            assert_eq!(page.wait_for_js("a body", &format!("() => {LATE}"), &[]).await?, "body");
            page.run_js("window.asked = 0").await?;
            let ask = async || page.run_js(&format!("return {LATE}")).await.map(Some);
            assert_eq!(page.wait_until("a body", ask).await?, "body");
            assert_eq!(page.run_js("return window.asked").await?, 3);
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_click_reaches_a_button_that_moves_away_and_no_other() -> Outcome {
    /// At the first such event, another button takes the place of the wanted one.
    const BUTTONS: &str = "window.clicked = [];
        const button = textContent => Object.assign(document.createElement('button'), {
            textContent, onclick: () => clicked.push(textContent) });
        document.body.replaceChildren(button('Wanted'));
        document.body.firstChild.addEventListener(
            arguments[0], () => document.body.prepend(button('Another one')), { once: true }
        );";
    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            page.wait_for_js("the blank page", "() => document.title === 'Frame'", &[]).await?;
            for event in ["pointermove", "pointerdown"] {
                page.driver().execute(BUTTONS, vec![json!(event)]).await?;
                page.click("button", "Wanted").await?;
                assert_eq!(page.run_js("return clicked").await?, json!(["Wanted"]), "{event}");
            }
            Ok(())
        })
        .await
}
