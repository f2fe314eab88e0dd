//! Tests the placeholder, a picture of the cluster that appears before the WebAssembly module has
//! loaded. It records input, and the app later replaces it without moving anything.

use std::iter::repeat_with;

use driver::stories::{self, MODULE_SUFFIX};
use driver::{HoldMode, Outcome, Page, Site, Window};
use kvorum_raft::NodeId;
use kvorum_render::geometry::layout::{Layout, readable_layout};
use kvorum_render::geometry::log_panel::LogPanel;
use serde_json::{Value, json};
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

use super::servers::start_server;

/// Lists the class, bounds, and text of the page's main elements. It omits the playback buttons,
/// because pausing changes them.
const DESCRIBE_ELEMENTS: &str = "return [...document.querySelectorAll(
        '.top, .card, .client, .stage-button, .caption, .request-bar, .log-panel tbody th'
    )].filter(it => !it.closest('.log-panel[hidden]')).map(it => {
        const { x, y, width, height } = it.getBoundingClientRect();
        return [it.className, ...[x, y, width, height].map(Math.round), it.innerText];
    })";

async fn describe_elements(page: &Page) -> WebDriverResult<Vec<Value>> {
    Ok(page.run_js(DESCRIBE_ELEMENTS).await?.as_array().cloned().unwrap_or_default())
}

#[tokio::test]
async fn the_app_replaces_the_placeholder_without_a_layout_shift_and_replays_its_clicks() -> Outcome
{
    for window in [Window::LAPTOP, Window::PHONE] {
        let site = Site::start_holding_files(MODULE_SUFFIX, HoldMode::Delay).await;
        window
            .open_at(&site.blank_page_url(), async |page| {
                page.load_url(&site.url()).await?;

                // Click Pause and a node while the module is held back.
                page.click_element(&page.find_in_placeholder(".play").await?).await?;
                page.click_element(&page.find_in_placeholder("#card-3").await?).await?;

                // Thirteen elements are always there. A wide window adds a log row per node.
                let before = describe_elements(page).await?;
                let log_rows = if window.width > 900 { 5 } else { 0 };
                assert_eq!(before.len(), 13 + log_rows, "{before:?}");

                site.set_hold_mode(HoldMode::Serve);
                page.find("button", "Play").await?;
                page.find("group", "Menu for n3").await?;
                assert_eq!(describe_elements(page).await?, before);
                Ok(())
            })
            .await?;
    }
    Ok(())
}

#[tokio::test]
#[ignore = "thorough"]
async fn early_clicks_and_keys_keep_their_order() -> Outcome {
    Window::LAPTOP.with_site(stories::check_early_input).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_request_typed_into_the_placeholder_is_sent_once_the_app_loads() -> Outcome {
    let site = Site::start_holding_files(MODULE_SUFFIX, HoldMode::Delay).await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            page.load_url(&site.url()).await?;

            // Append "2k" to the default key, `city`. As shortcuts, these keys would kill n2.
            page.click_element(&page.find_in_placeholder("#key").await?).await?;
            page.press_keys("2k" + Key::Enter).await?;

            site.set_hold_mode(HoldMode::Serve);
            page.find("article", "Request set city2k Oslo").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn keys_pressed_on_the_placeholder_reach_the_servers_cluster() -> Outcome {
    let (_server, address) = start_server().await;

    // Holds back the module until the test calls `arrive`.
    let init_script = "{
        const arrived = new Promise(done => window.arrive = done),
            start = WebAssembly.instantiateStreaming;
        WebAssembly.instantiateStreaming = (...given) => arrived.then(() => start(...given));
    }";
    Window { init_script, ..Window::LAPTOP }
        .with_site(async |page| {
            page.load_url(&address).await?;
            page.find_in_placeholder(".card").await?;

            // Pause, focus n2, and kill it.
            page.press_keys(" 2k").await?;

            page.run_js("arrive()").await?;
            page.wait_for_text_in("group", "n2", "Down").await?;
            page.find("button", "Play").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_line_drawn_on_the_placeholder_partitions_the_cluster() -> Outcome {
    let site = Site::start_holding_files(MODULE_SUFFIX, HoldMode::Delay).await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            page.load_url(&site.url()).await?;
            let card = page.element_bounds(&page.find_in_placeholder("#card-1").await?).await?;
            // The line passes below n1's center, but above its neighbors' centers.
            page.drag([5.0, 300.0, 900.0].map(|x| (x, card.y + card.height / 2.0 + 10.0))).await?;

            site.set_hold_mode(HoldMode::Serve);
            page.wait_for_text_in("list", "The cluster now", "Split 1 | 4").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn an_error_replaces_the_placeholder_if_the_app_fails_to_load() -> Outcome {
    let site = Site::start_holding_files(MODULE_SUFFIX, HoldMode::Delay).await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            page.load_url(&site.url()).await?;
            page.find_in_placeholder(".card").await?;

            site.set_hold_mode(HoldMode::NotFound);
            page.wait_for_text("Kvorum could not be loaded.").await?;
            page.wait_until_gone("group", "n1").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn there_is_no_placeholder_for_a_saved_run_or_a_url_that_opens_something_else() -> Outcome {
    let site = Site::start_holding_files(MODULE_SUFFIX, HoldMode::Serve).await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            page.load_url(&site.url()).await?;
            page.click_node_button(2, "Kill").await?;
            let saved_run = "return sessionStorage.getItem('kvorum-run')";
            page.wait_until("a kept run", async || {
                Ok(page.run_js(saved_run).await?.as_str().map(|_| ()))
            })
            .await?;

            // The placeholder shows a new default cluster, which would be wrong for all of these.
            site.set_hold_mode(HoldMode::Delay);
            for url_suffix in
                ["", "?seed=42&nodes=7", "?projector", "?lesson=split-vote", "#run=abc"]
            {
                page.load_url(&site.blank_page_url()).await?;
                page.load_url(&format!("{}{url_suffix}", site.url())).await?;
                page.wait_for_text("Loading Kvorum").await?;
                let cards = page.run_js("return document.querySelectorAll('.card').length").await?;
                assert_eq!(cards, 0, "{url_suffix}");
            }
            Ok(())
        })
        .await
}

/// The placeholder has its own JavaScript copy of the Rust code that lays out five nodes.
#[tokio::test]
async fn the_placeholders_layout_matches_the_apps_at_random_sizes() -> Outcome {
    // A linear congruential generator picks the same sizes every time.
    let mut rng_state = 7_u32;
    let mut random_between = |from: u32, to: u32| {
        rng_state = rng_state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        from + (rng_state >> 8) % (to - from)
    };
    let mut sizes: Vec<(u32, u32)> =
        repeat_with(|| (random_between(300, 1_900), random_between(180, 1_000)))
            .take(400)
            .collect();
    // Add phone sizes, where the browser's toolbars leave little height.
    sizes.extend(repeat_with(|| (random_between(300, 480), random_between(80, 300))).take(100));

    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&site.url(), async |page| {
            // For each size, get the regular layout, the readable layout, and the log panel.
            let compute_layouts = "const [sizes, done] = arguments;
                import(document.querySelector('script[src*=picture]').src)
                    .then(({ layout, logPanel }) => done(sizes.map(size => [
                        layout(...size, false) ?? null,
                        layout(...size, true) ?? null,
                        logPanel(...size) ?? null
                    ])));";
            let returned = page.driver().execute_async(compute_layouts, vec![json!(sizes)]).await?;
            let js_results = returned.json().as_array().cloned().unwrap_or_default();
            assert_eq!(js_results.len(), sizes.len());

            for ((width, height), js_result) in sizes.iter().zip(js_results) {
                let nodes: Vec<NodeId> = (1..=5).map(NodeId).collect();
                for (index, lay_out) in [Layout::new, readable_layout].into_iter().enumerate() {
                    let layout = lay_out(f64::from(*width), f64::from(*height), &nodes);
                    let boxes = [
                        &[layout.you, layout.clients][..],
                        &layout.buttons(),
                        &[layout.add_client],
                    ]
                    .concat();
                    let boxes = boxes.iter().chain(layout.nodes.values());
                    let expected: Vec<_> = boxes
                        .map(|it| [it.x, it.y, it.width, it.height].map(to_hundredths))
                        .collect();
                    assert_eq!(boxes_of(&js_result[index]), json!(expected), "{width} x {height}");
                }

                let panel = LogPanel::new((*width as usize, *height as usize), 5, false)
                    .map(|it| (format!("{:?}", it.side).to_lowercase(), it.row_height));
                assert_eq!(js_result[2], json!(panel), "{width} x {height}");
            }
            Ok(())
        })
        .await
}

/// Rounds to hundredths of a pixel, since the values went through text.
fn to_hundredths(value: f64) -> i64 {
    (value * 100.0).round() as i64
}

/// The boxes in the JavaScript's result, in page order; `null` if it has none.
fn boxes_of(js_result: &Value) -> Value {
    let list = |name: &str| js_result[name].as_array().cloned();
    let boxes = || Some([list("others")?, list("cards")?].concat());
    let round_box = |it: &Value| -> Option<Vec<i64>> {
        it.as_array()?.iter().map(|it| it.as_f64().map(to_hundredths)).collect()
    };
    boxes().map_or(Value::Null, |boxes| json!(boxes.iter().map(round_box).collect::<Vec<_>>()))
}
