//! The first picture of a release: it appears before the module has loaded, which then takes over
//! without a jump.

use std::iter::repeat_with;

use driver::stories::{self, MODULE_SUFFIX};
use driver::{HoldMode, Outcome, Page, Site, Window};
use kvorum_raft::NodeId;
use kvorum_render::geometry::layout::{Layout, readable_layout};
use kvorum_render::geometry::log_panel::LogPanel;
use serde_json::{Value, json};
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

use crate::binary;

/// Each part of the page with its place and its text. The buttons at the bottom change with a
/// pause.
const PARTS: &str = "return [...document.querySelectorAll(
        '.top, .card, .client, .stage-button, .caption, .request-bar, .log-panel tbody th'
    )].filter(it => !it.closest('.log-panel[hidden]')).map(it => {
        const { x, y, width, height } = it.getBoundingClientRect();
        return [it.className, ...[x, y, width, height].map(Math.round), it.innerText];
    })";

async fn parts(page: &Page) -> WebDriverResult<Vec<Value>> {
    Ok(page.run_js(PARTS).await?.as_array().cloned().unwrap_or_default())
}

#[tokio::test]
async fn the_program_takes_over_without_a_jump_and_does_what_was_pressed() -> Outcome {
    for window in [Window::LAPTOP, Window::PHONE] {
        let site = Site::start_holding_files(MODULE_SUFFIX, HoldMode::Delay).await;
        window
            .open_at(&site.blank_page_url(), async |page| {
                page.load_url(&site.url()).await?;
                page.click_element(&page.find_in_placeholder(".play").await?).await?;
                page.click_element(&page.find_in_placeholder("#card-3").await?).await?;
                let before = parts(page).await?;
                let rows = if window.width > 900 { 5 } else { 0 };
                assert_eq!(before.len(), 12 + rows, "{before:?}");
                site.set_hold_mode(HoldMode::Serve);
                page.find("button", "Play").await?;
                page.find("group", "Menu for n3").await?;
                assert_eq!(parts(page).await?, before);
                Ok(())
            })
            .await?;
    }
    Ok(())
}

#[tokio::test]
async fn early_clicks_and_keys_keep_their_order() -> Outcome {
    Window::LAPTOP.with_site(stories::check_early_input).await
}

#[tokio::test]
async fn a_key_that_is_typed_on_the_picture_is_set() -> Outcome {
    let site = Site::start_holding_files(MODULE_SUFFIX, HoldMode::Delay).await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            page.load_url(&site.url()).await?;
            page.click_element(&page.find_in_placeholder("#key").await?).await?;
            page.press_keys("2k" + Key::Enter).await?;
            site.set_hold_mode(HoldMode::Serve);
            page.find("article", "Request set city2k Oslo").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn early_input_reaches_the_cluster_of_the_hub() -> Outcome {
    let (_hub, address) = binary::serve(&mut binary::command(&[])).await;
    let init_script = "{
        const arrived = new Promise(done => window.arrive = done),
            start = WebAssembly.instantiateStreaming;
        WebAssembly.instantiateStreaming = (...given) => arrived.then(() => start(...given));
    }";
    Window { init_script, ..Window::LAPTOP }
        .with_site(async |page| {
            page.load_url(&address).await?;
            page.find_in_placeholder(".card").await?;
            page.press_keys(" 2k").await?;
            page.run_js("arrive()").await?;
            page.wait_for_text_in("group", "n2", "Down").await?;
            page.find("button", "Play").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_line_on_the_picture_partitions_the_cluster() -> Outcome {
    let site = Site::start_holding_files(MODULE_SUFFIX, HoldMode::Delay).await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            page.load_url(&site.url()).await?;
            let card = page.element_bounds(&page.find_in_placeholder("#card-1").await?).await?;
            // Below the middle of n1, and above those of its neighbors.
            page.drag([5.0, 300.0, 900.0].map(|x| (x, card.y + card.height / 2.0 + 10.0))).await?;
            site.set_hold_mode(HoldMode::Serve);
            page.wait_for_text_in("list", "The cluster now", "Split 1 | 4").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn the_picture_gives_way_to_a_failure() -> Outcome {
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
async fn what_begins_otherwise_has_no_picture() -> Outcome {
    let site = Site::start_holding_files(MODULE_SUFFIX, HoldMode::Serve).await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            page.load_url(&site.url()).await?;
            page.click_node_button(2, "Kill").await?;
            let kept = "return sessionStorage.getItem('kvorum-run')";
            page.wait_until("a kept run", async || {
                Ok(page.run_js(kept).await?.as_str().map(|_| ()))
            })
            .await?;
            site.set_hold_mode(HoldMode::Delay);
            for rest in ["", "?seed=42&nodes=7", "?projector", "?lesson=split-vote", "#run=abc"] {
                page.load_url(&site.blank_page_url()).await?;
                page.load_url(&format!("{}{rest}", site.url())).await?;
                page.wait_for_text("Loading Kvorum").await?;
                let cards = page.run_js("return document.querySelectorAll('.card').length").await?;
                assert_eq!(cards, 0, "{rest}");
            }
            Ok(())
        })
        .await
}

/// The picture's JavaScript has its own copy of the layout of five cards.
#[tokio::test]
async fn five_cards_are_where_the_layout_puts_them() -> Outcome {
    let mut number = 7_u32;
    let mut draw = |from: u32, to: u32| {
        number = number.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        from + (number >> 8) % (to - from)
    };
    let mut sizes: Vec<(u32, u32)> =
        repeat_with(|| (draw(300, 1_900), draw(180, 1_000))).take(400).collect();
    // Phones, where the bars of the browser leave a low stage.
    sizes.extend(repeat_with(|| (draw(300, 480), draw(80, 300))).take(100));
    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&site.url(), async |page| {
            let ask = "const [sizes, done] = arguments;
                import(document.querySelector('script[src*=picture]').src)
                    .then(({ layout, logPanel }) => done(sizes.map(size => [
                        layout(...size, false) ?? null,
                        layout(...size, true) ?? null,
                        logPanel(...size) ?? null
                    ])));";
            let found = page.driver().execute_async(ask, vec![json!(sizes)]).await?;
            let found = found.json().as_array().cloned().unwrap_or_default();
            assert_eq!(found.len(), sizes.len());
            for ((width, height), found) in sizes.iter().zip(found) {
                let five: Vec<NodeId> = (1..=5).map(NodeId).collect();
                for (form, lay_out) in [Layout::new, readable_layout].into_iter().enumerate() {
                    let layout = lay_out(f64::from(*width), f64::from(*height), &five);
                    let boxes = [[layout.you, layout.clients], layout.buttons()].concat();
                    let boxes = boxes.iter().chain(layout.nodes.values());
                    let wanted: Vec<_> =
                        boxes.map(|it| [it.x, it.y, it.width, it.height].map(rounded)).collect();
                    assert_eq!(boxes_of(&found[form]), json!(wanted), "{width} x {height}");
                }
                let panel = LogPanel::new((*width as usize, *height as usize), 5, false)
                    .map(|it| (format!("{:?}", it.side).to_lowercase(), it.row_height));
                assert_eq!(found[2], json!(panel), "{width} x {height}");
            }
            Ok(())
        })
        .await
}

/// Rounds to hundredths of a pixel, since the values went through text.
fn rounded(value: f64) -> i64 {
    (value * 100.0).round() as i64
}

/// The boxes in the JavaScript's result, in page order; `null` if it has none.
fn boxes_of(found: &Value) -> Value {
    let list = |name: &str| found[name].as_array().cloned();
    let boxes = || Some([list("others")?, list("cards")?].concat());
    let exact = |it: &Value| -> Option<Vec<i64>> {
        it.as_array()?.iter().map(|it| it.as_f64().map(rounded)).collect()
    };
    boxes().map_or(Value::Null, |boxes| json!(boxes.iter().map(exact).collect::<Vec<_>>()))
}
