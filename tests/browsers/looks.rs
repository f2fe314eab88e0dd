//! Checks the layout in two sizes, and that something is painted.

use std::time::Duration;

use driver::layout::{FIND_TRUNCATED_CONTROLS, poll_cards_fit};
use driver::{Outcome, Page, Site};
use serde_json::{Value, json};
use thirtyfour::error::WebDriverResult;
use tokio::time::sleep;

/// A laptop and a phone, on which the panels are sheets.
const SIZES: [(u32, u32); 2] = [(1440, 900), (PHONE_WIDTH, 844)];
const PHONE_WIDTH: u32 = 390;

/// The number of retries before a misplaced part fails the test.
const MAX_LAYOUT_CHECKS: u32 = 20;
const RETRY_DELAY: Duration = Duration::from_millis(100);

/// A frame in an empty document: a window can be neither as narrow as a phone nor exactly as high
/// as is asked for.
const FRAME: &str = "const [address] = arguments;
    const frame = document.createElement('iframe');
    frame.src = address;
    document.body.replaceChildren(frame);
    return frame;";

const RESIZE: &str = "const [frame, width, height] = arguments;
    frame.style.cssText =
        `position: fixed; inset: 0; border: 0; width: ${width}px; height: ${height}px`;";

/// Whether the stage's canvas has a pixel that is not transparent.
const PAINTED: &str = "const canvas = document.getElementById('stage-canvas');
    if (!canvas?.width || !canvas.height) return false;
    const { data } = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height);
    return data.some((part, place) => place % 4 === 3 && part > 0);";

/// Lists layout problems: parts that overlap or leave the screen, and buttons at the edges that are
/// covered or cut off.
const MISPLACED: &str = "const wrong = [];
    const isSeen = element => element.checkVisibility({ visibilityProperty: true });
    const places = ['.top', '.guide', '.view-modes', '.controls', '.stage', '.request-bar',
        '.request', '.tabs', '.caption', '.tools', '.transport'];
    const parts = [...document.querySelectorAll(places)].filter(isSeen)
        .map(part => [part.className, part.getBoundingClientRect()]);
    for (const [name, { left, top, right, bottom }] of parts) {
        if (left < 0 || top < 0 || right > innerWidth + 1 || bottom > innerHeight + 1)
            wrong.push(name + ' leaves the screen');
    }
    parts.forEach(([name, a], number) => {
        for (const [other, b] of parts.slice(number + 1)) {
            const meet = a.left < b.right - 1 && b.left < a.right - 1
                && a.top < b.bottom - 1 && b.top < a.bottom - 1;
            if (meet) wrong.push(name + ' meets ' + other);
        }
    });
    // WebKit doesn't expose a list without markers as a list, unless it has the role.
    for (const list of document.querySelectorAll('ul:not([role]), ol:not([role])')) {
        if (!list.ariaHidden) wrong.push('a list without its role: ' + list.className);
    }
    const buttons = [...document.querySelectorAll(
        '.top button, .view-modes label, .tools button, .transport button'
    )];
    if (!buttons.some(isSeen)) wrong.push('no button is seen');
    for (const button of buttons.filter(isSeen)) {
        const { left, top, right, bottom } = button.getBoundingClientRect();
        const name = button.ariaLabel || button.textContent.trim();
        const hit = document.elementFromPoint((left + right) / 2, (top + bottom) / 2);
        if (!button.contains(hit))
            wrong.push(name + ' is covered by ' + (hit?.className ?? 'nothing'));
        if (button.scrollWidth > button.clientWidth + 1) wrong.push(name + ' is cut off');
    }
    return wrong;";

/// A first visit: few parts are shown, the tour is offered, and the cluster runs.
pub(crate) async fn check_first_visit(page: &Page) -> Outcome {
    page.open_app("?mode=watch&speed=1000").await?;
    page.find("button", "Take the tour").await?;
    page.wait_for_leader_except(&[]).await?;
    page.find("textbox", "Key").await?;
    assert!(page.find_all("tab", "Events").await?.is_empty(), "a first visit shows no panel");
    assert_layout_is_correct(page, "a first visit").await
}

/// Checks the layout of a running cluster in study mode, at each of `SIZES`.
pub(crate) async fn check_layout_with_all_panels(page: &Page, site: &Site) -> Outcome {
    let driver = page.driver();
    driver.goto(site.blank_page_url()).await?;
    let address = format!("{}?mode=study&speed=1000&seed=4", site.url());
    let frame = driver.execute(FRAME, vec![json!(address)]).await?.element()?;

    for (width, height) in SIZES {
        driver.enter_default_frame().await?;
        driver.execute(RESIZE, vec![frame.to_json()?, json!(width), json!(height)]).await?;
        frame.clone().enter_frame().await?;

        page.wait_for_leader_except(&[]).await?;
        let context = format!("{width}x{height}");
        assert_layout_is_correct(page, &context).await?;
        if width > PHONE_WIDTH {
            page.click("tab", "Inspector").await?;
        }
        assert_eq!(page.run_js(FIND_TRUNCATED_CONTROLS).await?, json!([]), "{context}");
    }
    driver.enter_default_frame().await?;
    Ok(())
}

async fn assert_layout_is_correct(page: &Page, context: &str) -> Outcome {
    let width = page.run_js("return innerWidth").await?.as_f64().unwrap_or_default();
    page.wait_until(&format!("cards on the stage, {context}"), async || {
        poll_cards_fit(page, 5, width).await
    })
    .await?;
    page.wait_until(&format!("something painted on the stage, {context}"), async || {
        poll_script(page, PAINTED).await
    })
    .await?;
    // Sheets may still be moving after a resize.
    let mut misplaced = json!(null);
    for _ in 0..MAX_LAYOUT_CHECKS {
        misplaced = page.run_js(MISPLACED).await?;
        if misplaced == json!([]) {
            return Ok(());
        }
        sleep(RETRY_DELAY).await;
    }
    panic!("misplaced, {context}: {misplaced}; {}", page.describe_for_failure().await);
}

async fn poll_script(page: &Page, script: &str) -> WebDriverResult<Option<()>> {
    Ok((page.run_js(script).await? == Value::Bool(true)).then_some(()))
}
