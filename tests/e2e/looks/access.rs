//! Accessibility: reduced motion, larger text, forced colors, larger targets. Axe checks the known
//! states in `states.rs`.

use driver::{Outcome, Page, Window};
use serde_json::{Value, json};
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

/// With reduced motion a theme changes at once, and not from parent to child, one frame after the
/// other.
#[tokio::test]
async fn with_less_motion_a_theme_changes_at_once() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            page.open_paused_cluster("").await?;
            let ask = "const [done] = arguments;
                const colors = () => [...document.querySelectorAll('.controls *, .card *')]
                    .map(it => getComputedStyle(it).color).join();
                const before = colors();
                document.documentElement.dataset.theme = 'dark';
                const at_once = colors();
                const frames = left => left ? requestAnimationFrame(() => frames(left - 1))
                    : done([before !== at_once, at_once === colors()]);
                frames(20);";
            let answer = page.driver().execute_async(ask, Vec::new()).await?;
            assert_eq!(answer.json(), &json!([true, true]), "[it changes, and to what it stays]");
            Ok(())
        })
        .await
}

/// At double zoom the page has half the size.
#[tokio::test]
async fn at_200_percent_everything_is_reachable() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            page.resize(720, 450).await?;
            page.open_paused_cluster("").await?;
            let wide = "return document.documentElement.scrollWidth <= innerWidth";
            assert_eq!(page.run_js(wide).await?, true, "nothing sticks out");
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

/// Roles, durability, faults and cuts are distinguishable with the few colours of a system's own
/// palette.
#[tokio::test]
async fn with_forced_colours_nothing_depends_on_colour() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            page.open_paused_cluster("").await?;
            let features = json!({ "features": [{ "name": "forced-colors", "value": "active" }] });
            page.driver().cdp().send_raw("Emulation.setEmulatedMedia", features).await?;
            page.click("button", "Next election").await?;
            page.select_option("What to jump to", "commit").await?;
            page.click("button", "Next commit").await?;
            page.run_console_command("cut n1 -> n2").await?;
            page.run_console_command("kill n3").await?;
            let ask = "const borders = query => [...document.querySelectorAll(query)].map(it => {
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
            let all = page.run_js(ask).await?;
            let first = |kind: &str| all[kind][0].as_str().unwrap_or_default().to_owned();
            for kind in ["leader", "follower", "down", "committed", "cut"] {
                assert_ne!(first(kind), "", "there is a {kind}: {all}");
            }
            assert_ne!(first("leader"), first("follower"), "{all}");
            assert_ne!(first("down"), first("follower"), "{all}");
            let ground = page.run_js("return getComputedStyle(document.body).backgroundColor");
            let ground = ground.await?;
            assert!(!first("committed").contains(ground.as_str().unwrap_or_default()), "{all}");
            assert_ne!(Value::from(first("cut")), ground, "{all}");
            Ok(())
        })
        .await
}

/// Touch targets are larger than those for a mouse, and no target is smaller than required for a
/// mouse.
#[tokio::test]
async fn every_target_is_large_enough() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            for (width, height, least) in [(1440, 900, 24.0), (1280, 720, 24.0), (390, 844, 44.0)] {
                page.resize(width, height).await?;
                page.open_paused_cluster("").await?;
                for panel in ["", "Faults", "Show details"] {
                    if width > 899 && !panel.is_empty() {
                        continue;
                    }
                    if panel == "Faults" {
                        page.click_menu_item(panel).await?;
                    } else if !panel.is_empty() {
                        page.click("button", panel).await?;
                    }
                    let small = too_small(page, least).await?;
                    assert_eq!(small, Vec::<String>::new(), "{width}x{height} {panel}");
                }
            }
            Ok(())
        })
        .await
}

/// The controls smaller than this; a field's label counts as part of it.
async fn too_small(page: &Page, least: f64) -> WebDriverResult<Vec<String>> {
    let ask = "const least = arguments[0] - 0.5;
        return [...document.querySelectorAll('button, select, summary, a, input')].filter(it => {
            const box = it.getBoundingClientRect(), style = getComputedStyle(it);
            return box.width > 1 && box.height > 1 && style.visibility === 'visible'
                && !it.closest('dialog:not([open])') && (box.width < least || box.height < least);
        }).map(it => {
            const box = it.getBoundingClientRect();
            return `${it.ariaLabel || it.innerText || it.id}: ${box.width} x ${box.height}`;
        })";
    page.driver().execute(ask, vec![json!(least)]).await?.convert()
}
