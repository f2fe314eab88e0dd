//! The leader's pulse, and the agreement between the canvas and the cards.

use driver::{ColorScheme, Outcome, Page, Window};
use serde_json::{Value, json};
use thirtyfour::error::WebDriverResult;

/// Watches the cluster view's canvas, and notes what the cards show at the moment of each drawing:
///
/// - `pulses` has the role of the card under each pulse.
/// - `terms` has an item for each term's first message, which says whether a card shows that term.
///   Pre-votes don't count, because they carry a term that no node has started yet.
const WATCH_CANVAS: &str = "
    window.seen = { pulses: [], terms: {} };
    const canvas = document.getElementById('stage-canvas');
    const context = canvas.getContext('2d');

    const probe = document.body.appendChild(document.createElement('canvas'));
    const termColors = [0, 1, 2, 3, 4, 5, 6, 7].map(hue => {
        probe.style.color = `var(--term-${hue})`;
        probe.getContext('2d').strokeStyle = getComputedStyle(probe).color;
        return probe.getContext('2d').strokeStyle;
    });
    probe.remove();

    const { roundRect, stroke } = context;
    context.roundRect = (x, y, width, height, radius) => {
        const isUnder = card => Math.abs(card.offsetLeft + card.offsetWidth / 2 - x - width / 2) < 2
            && Math.abs(card.offsetTop + card.offsetHeight / 2 - y - height / 2) < 2;
        seen.pulses.push([...document.querySelectorAll('.card')].find(isUnder)?.dataset.role);
        roundRect.call(context, x, y, width, height, radius);
    };
    context.stroke = (...path) => {
        const hue = termColors.indexOf(context.strokeStyle);
        const isShown = !!document.querySelector(`.card[data-hue='${hue}']`);
        const isPreVote = !isShown && !!document.querySelector('.card[data-pre-vote]');
        if (hue >= 0 && !isPreVote) seen.terms[hue] ??= isShown;
        stroke.apply(context, path);
    };";

async fn set_cpu_slowdown(page: &Page, rate: u32) -> WebDriverResult<Value> {
    page.driver().cdp().send_raw("Emulation.setCPUThrottlingRate", json!({ "rate": rate })).await
}

async fn wait_for_new_pulse(page: &Page) -> WebDriverResult<Value> {
    let count = page.run_js("return seen.pulses.length").await?;
    page.wait_for_js("a pulse", "count => seen.pulses.length > count", &[count]).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn on_a_slow_device_the_cards_keep_up_with_the_messages() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=50&paused", async |page| {
            page.run_js(WATCH_CANVAS).await?;
            set_cpu_slowdown(page, 6).await?;

            // Watch two elections.
            page.click("button", "Play").await?;
            let first_leader = page.wait_for_leader_except(&[]).await?;
            wait_for_new_pulse(page).await?;
            page.click_node_button(first_leader, "Kill").await?;
            page.wait_for_leader_except(&[first_leader]).await?;
            wait_for_new_pulse(page).await?;
            set_cpu_slowdown(page, 1).await?;

            // Each term was already on a card when its first message was drawn.
            let terms = page.run_js("return Object.values(seen.terms)").await?;
            let terms = terms.as_array().expect("a list");
            assert!(terms.len() >= 2 && terms.iter().all(|shown| shown == true), "{terms:?}");

            // Only cards that showed a leader pulsed.
            assert_eq!(page.run_js("return [...new Set(seen.pulses)]").await?, json!(["leader"]));
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn with_reduced_motion_the_leader_does_not_pulse() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=100", async |page| {
            page.fast_forward(page.wait_for_leader_except(&[])).await?;
            page.run_js(WATCH_CANVAS).await?;
            wait_for_new_pulse(page).await?;

            let reduces_motion = true;
            page.emulate_media(ColorScheme::Light, reduces_motion).await?;

            // Four heartbeat intervals take 0.2 s of cluster time.
            let has_been_quiet = "() => {
                const now = parseFloat(document.getElementById('clock').textContent);
                if (seen.pulses.splice(0).length > 0) seen.lastPulseAt = now;
                return now - seen.lastPulseAt > 0.2;
            }";
            page.wait_for_js("four rounds of heartbeats without a pulse", has_been_quiet, &[])
                .await?;
            Ok(())
        })
        .await
}
