//! Accessibility: reduced motion, larger text, forced colors, larger targets. Axe checks the known
//! states in `states.rs`.

use driver::{Outcome, Page, Window};
use serde_json::{Value, json};
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

/// Transitions could spread the new colors from parent to child over several frames.
#[tokio::test]
#[ignore = "thorough"]
async fn with_reduced_motion_a_theme_change_takes_effect_at_once() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            page.open_paused_cluster("").await?;

            // Compare the colors before the change, right after it, and 20 frames later.
            let script = "const [done] = arguments;
                const colors = () => [...document.querySelectorAll('.controls *, .card *')]
                    .map(it => getComputedStyle(it).color).join();
                const before = colors();
                document.documentElement.dataset.theme = 'dark';
                const at_once = colors();
                const frames = left => left ? requestAnimationFrame(() => frames(left - 1))
                    : done([before !== at_once, at_once === colors()]);
                frames(20);";
            let answer = page.driver().execute_async(script, Vec::new()).await?;
            assert_eq!(answer.json(), &json!([true, true]), "[colors changed, and were final]");
            Ok(())
        })
        .await
}

/// Zooming a 1440 by 900 window to 200% leaves 720 by 450 CSS pixels.
#[tokio::test]
#[ignore = "thorough"]
async fn the_main_controls_are_reachable_at_200_percent_zoom() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            page.resize(720, 450).await?;
            page.open_paused_cluster("").await?;

            let fits_width = "return document.documentElement.scrollWidth <= innerWidth";
            assert_eq!(page.run_js(fits_width).await?, true, "nothing sticks out");

            // Click each control, and close whatever it opens.
            for name in ["Play", "Step", "Share…", "Help", "Faults", "Show details"] {
                if matches!(name, "Share…" | "Help") {
                    page.click("button", "Menu").await?;
                }
                page.click("button", name).await?;
                match name {
                    "Share…" => drop(page.find("dialog", "Share this run").await?),
                    "Help" => drop(page.find("dialog", "Legend and keyboard shortcuts").await?),
                    _ => {}
                }
                page.press_keys(Key::Escape + "").await?;
                if name == "Play" {
                    page.click("button", "Pause").await?;
                }
            }
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn roles_and_faults_stay_distinguishable_with_forced_colors() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            page.open_paused_cluster("").await?;
            let features = json!({ "features": [{ "name": "forced-colors", "value": "active" }] });
            page.driver().cdp().send_raw("Emulation.setEmulatedMedia", features).await?;

            // Produce a leader, a committed entry, a cut link, and a node that's down.
            page.click("button", "Next election").await?;
            page.select_option("What to jump to", "commit").await?;
            page.click("button", "Next commit").await?;
            page.run_console_command("cut n1 -> n2").await?;
            page.run_console_command("kill n3").await?;

            let script =
                "const borders = query => [...document.querySelectorAll(query)].map(it => {
                    const style = getComputedStyle(it);
                    return `${style.borderTopStyle} ${style.borderTopWidth} \
                        ${style.backgroundColor}`;
                });
                const all = {
                    leader: borders('.card[data-role=leader]'),
                    follower: borders('.card[data-role=follower]'),
                    down: borders('.card[data-status=down]'),
                    committed: borders('.block[data-safety=committed]'),
                    cut: [...document.querySelectorAll('.links line[stroke*=fault]')]
                        .map(it => getComputedStyle(it).stroke),
                };
                return all;";
            let styles = page.run_js(script).await?;
            let style_of = |kind: &str| styles[kind][0].as_str().unwrap_or_default().to_owned();
            for kind in ["leader", "follower", "down", "committed", "cut"] {
                assert_ne!(style_of(kind), "", "there is a {kind}: {styles}");
            }

            // The cards differ in their border or fill.
            assert_ne!(style_of("leader"), style_of("follower"), "{styles}");
            assert_ne!(style_of("down"), style_of("follower"), "{styles}");

            // Committed entries and cut links stand out from the background.
            let background = page.run_js("return getComputedStyle(document.body).backgroundColor");
            let background = background.await?;
            assert!(
                !style_of("committed").contains(background.as_str().unwrap_or_default()),
                "{styles}"
            );
            assert_ne!(Value::from(style_of("cut")), background, "{styles}");
            Ok(())
        })
        .await
}

/// Forced colors replace a transparent border's color too.
#[tokio::test]
#[ignore = "thorough"]
async fn with_forced_colors_only_a_value_that_could_be_lost_has_an_outline() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            page.open_app("?nodes=3&seed=1&speed=1000&raft=paper&mode=study").await?;
            let features = json!({ "features": [{ "name": "forced-colors", "value": "active" }] });
            page.driver().cdp().send_raw("Emulation.setEmulatedMedia", features).await?;

            // The second write can't be committed, because the leader has no majority.
            let leader = page.wait_for_leader_except(&[]).await?;
            page.submit_set("city", "Oslo", leader).await?;
            page.wait_for_stored_value(leader, "Oslo").await?;
            for follower in (1..=3).filter(|node| *node != leader) {
                page.click_node_button(follower, "Kill").await?;
            }
            page.submit_set("city", "Rome", leader).await?;

            let outlines = "leader => {
                const card = document.getElementById(`card-${leader}`);
                const values = [...card.querySelectorAll('.pair-value')];
                const hasOutline = it =>
                    getComputedStyle(it).borderTopColor !== getComputedStyle(card).backgroundColor;
                return values.length === 2 && values.map(hasOutline);
            }";
            let outlines = page.wait_for_js("two values", outlines, &[json!(leader)]).await?;
            assert_eq!(outlines, json!([false, true]));
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn controls_are_at_least_24_pixels_on_a_laptop_and_44_on_a_phone() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            for (width, height, min_size) in
                [(1440, 900, 24.0), (1280, 720, 24.0), (390, 844, 44.0)]
            {
                page.resize(width, height).await?;
                page.open_paused_cluster("").await?;

                // Check the page with nothing opened, and on a phone also with each sheet.
                for panel in ["", "Faults", "Show details"] {
                    if width > 899 && !panel.is_empty() {
                        continue;
                    }
                    if panel == "Faults" {
                        page.click_menu_item(panel).await?;
                    } else if !panel.is_empty() {
                        page.click("button", panel).await?;
                    }
                    let small = controls_smaller_than(page, min_size).await?;
                    assert_eq!(small, Vec::<String>::new(), "{width}x{height} {panel}");
                }
            }
            Ok(())
        })
        .await
}

/// Lists the visible controls whose width or height is below `min_size` pixels.
async fn controls_smaller_than(page: &Page, min_size: f64) -> WebDriverResult<Vec<String>> {
    let script = "const min_size = arguments[0] - 0.5;
        return [...document.querySelectorAll('button, select, summary, a, input')].filter(it => {
            const box = it.getBoundingClientRect(), style = getComputedStyle(it);
            return box.width > 1 && box.height > 1 && style.visibility === 'visible'
                && !it.closest('dialog:not([open])')
                && (box.width < min_size || box.height < min_size);
        }).map(it => {
            const box = it.getBoundingClientRect();
            return `${it.ariaLabel || it.innerText || it.id}: ${box.width} x ${box.height}`;
        })";
    page.driver().execute(script, vec![json!(min_size)]).await?.convert()
}
