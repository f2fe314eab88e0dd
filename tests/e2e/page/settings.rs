//! Settings apply at once and last until the next visit, whatever else happens on the page.

use driver::{Outcome, Page, Window};
use serde_json::json;
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

/// Opens the settings and picks this choice.
async fn select_setting(page: &Page, choice: &str) -> WebDriverResult<()> {
    page.press_keys("S").await?;
    page.click("radio", choice).await?;
    page.press_keys(Key::Escape + "").await?;
    page.wait_until_gone("dialog", "Settings").await
}

/// Returns the rendered height of a node's name, in pixels.
async fn node_name_height(page: &Page) -> WebDriverResult<f64> {
    let height = "return document.querySelector('.card-name').getBoundingClientRect().height";
    Ok(page.run_js(height).await?.as_f64().unwrap_or_default())
}

#[tokio::test]
async fn settings_apply_immediately_and_survive_a_reload() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.find("group", "n1").await?;
            let default_height = node_name_height(page).await?;

            // The menu opens the settings too.
            page.click_menu_item("Settings").await?;
            page.find("dialog", "Settings").await?;
            page.press_keys(Key::Escape + "").await?;

            // Change the theme, motion, text size, and speed.
            for choice in ["Dark", "Reduced", "Large", "1/5"] {
                select_setting(page, choice).await?;
            }

            // Check them before and after a reload.
            for visit in 0..2 {
                let chosen = page
                    .run_js(
                        "const { theme, motion, size, speed } = document.documentElement.dataset; \
                         return [theme, motion, size, speed]",
                    )
                    .await?;
                assert_eq!(chosen, json!(["dark", "less", "large", "200"]), "visit {visit}");
                let large_height = node_name_height(page).await?;
                assert!(
                    large_height > default_height * 1.08,
                    "{large_height} instead of {default_height}"
                );
                page.reload().await?;
                page.find("group", "n1").await?;
            }

            // `t` cycles to the next theme, and the dialog reflects it.
            page.press_keys("t").await?;
            page.press_keys("S").await?;
            page.find("dialog", "Settings").await?;
            let theme = page
                .run_js(
                    "return document.querySelector('.settings input[name=Colors]:checked')\
                     .labels[0].textContent",
                )
                .await?;
            assert_eq!(theme, "Same as system");
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_custom_shortcut_works_even_with_the_defaults_disabled() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.press_keys("S").await?;
            page.find("dialog", "Settings").await?;
            page.run_js("document.querySelector('.own-keys summary').click()").await?;
            page.find("textbox", "Custom shortcut: Share this run").await?.focus().await?;

            // A key that's taken is rejected, and a free one is accepted.
            page.press_keys("r").await?;
            page.wait_for_text("r is already assigned to “Show saved runs”.").await?;

            page.press_keys("G").await?;
            page.wait_until_text_gone("is already assigned").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("dialog", "Settings").await?;

            // The new shortcut works.
            page.press_keys("G").await?;
            page.find("dialog", "Share this run").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("dialog", "Share this run").await?;

            // Disable the default shortcuts and reload.
            page.press_keys("S").await?;
            page.find("dialog", "Settings").await?;
            page.run_js("document.querySelector('.own-keys').open = true").await?;
            page.click("switch", "Use the default shortcuts").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("dialog", "Settings").await?;
            page.reload().await?;
            page.find("group", "n1").await?;

            // `r` no longer opens *Saved runs*, but `G` still works.
            page.press_keys("r").await?;
            page.press_keys("G").await?;
            page.find("dialog", "Share this run").await?;
            page.wait_until_gone("dialog", "Saved runs").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn heartbeats_and_new_leaders_play_sounds_once_enabled() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused&speed=1000", async |page| {
            // Records the pitch of each sound that the page plays.
            page.run_js(
                "window.heard = new Set();
                const start = OscillatorNode.prototype.start;
                OscillatorNode.prototype.start = function (...at) {
                    window.heard.add(this.frequency.value);
                    return start.apply(this, at);
                };",
            )
            .await?;

            // Sounds are off by default.
            page.click("button", "Play").await?;
            page.wait_for_leader_except(&[]).await?;
            assert_eq!(page.run_js("return window.heard.size").await?, 0, "off at first");

            page.press_keys("S").await?;
            page.click("switch", "Sounds for heartbeats and new leaders").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("dialog", "Settings").await?;

            // Wait for a tick first, because a leader that's killed sends no heartbeats.
            let is_heard = "pitch => window.heard.has(pitch)";
            page.wait_for_js("a heartbeat's tick", is_heard, &[json!(1200)]).await?;

            // Turning the sounds on has already played a new leader's tone once, so forget
            // it before `R` forces another election.
            page.run_js("window.heard.clear()").await?;
            page.press_keys("R").await?;
            page.wait_for_js("the tone of another leader", is_heard, &[json!(660)]).await?;
            Ok(())
        })
        .await
}
