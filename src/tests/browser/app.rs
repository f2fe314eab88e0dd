//! The Yew app in a real document: the browser's timers drive its cluster, and the browser's events
//! its buttons.

use gloo_timers::future::TimeoutFuture;
use wasm_bindgen::JsCast;
use wasm_bindgen_test::wasm_bindgen_test;
use web_sys::{Event, HtmlDialogElement, HtmlElement, MouseEvent};

use super::mounted::{MountedApp, text};
use crate::model::layout::main_view::Highlight;
use crate::ui::highlight::HighlightMarker;

/// Twice real time.
const FAST: &str = "seed=42&speed=2000";
const SUMMARY: &str = "[aria-label='The cluster now']";
const ALL: [u32; 5] = [1, 2, 3, 4, 5];

async fn kill(app: &MountedApp, node: u32) {
    app.click(&format!("Kill n{node}")).await;
    app.find(&format!("#card-{node}[data-status=down]")).await;
}

#[wasm_bindgen_test]
async fn a_double_click_kills_and_does_not_restart() {
    let app = MountedApp::with("seed=42&paused").await;
    kill(&app, 1).await;
    let second = MouseEvent::new("click").expect("an event");
    second.init_ui_event_with_a_can_bubble_and_a_cancelable_and_a_view_and_a_detail(
        "click", true, true, None, 2,
    );
    app.find("#card-1 .power").await.dispatch_event(&second).expect("a click");
    kill(&app, 2).await;
    assert_eq!(app.all(".card[data-status=down]").len(), 2);
}

#[wasm_bindgen_test]
async fn the_client_keeps_its_answer_and_the_cards_show_its_key() {
    let app = with_full_cards().await;
    app.gets("c", "c").await;
    app.shows("[data-client=you]", "get c").await;
    app.shows("[data-client=you] [data-tone=success]", "c").await;
    let keys = app.all(".card [data-latest] .pair-key");
    assert_eq!(keys.iter().map(|key| text(key)).collect::<Vec<_>>(), ["c"; 5]);
}

#[wasm_bindgen_test]
async fn five_followers_are_laid_out_side_by_side() {
    let app = MountedApp::with("seed=42&paused").await;
    assert_eq!(app.all(".card[data-role=follower]").len(), 5);
    let are_apart = || {
        let boxes: Vec<_> =
            app.all(".card").iter().map(|it| it.get_bounding_client_rect()).collect();
        let overlaps = |one: usize, other: usize| {
            let (a, b) = (&boxes[one], &boxes[other]);
            a.left() < b.right()
                && b.left() < a.right()
                && a.top() < b.bottom()
                && b.top() < a.bottom()
        };
        let is_alone =
            |one: usize| boxes[one].width() > 0.0 && !(0..one).any(|other| overlaps(one, other));
        (0..5).all(is_alone).then_some(())
    };
    app.until("five cards that don't overlap", are_apart).await;
}

#[wasm_bindgen_test]
async fn the_address_chooses_the_number_of_nodes() {
    let app = MountedApp::with("seed=42&nodes=3&paused").await;
    assert_eq!(app.all(".card").len(), 3);
}

#[wasm_bindgen_test]
async fn the_timers_of_the_browser_elect_one_leader() {
    let app = MountedApp::with(FAST).await;
    let leader = app.leader(None).await;
    app.shows(SUMMARY, &format!("Leader n{leader}")).await;
    app.until("four followers", || (app.all(".card[data-role=follower]").len() == 4).then_some(()))
        .await;
}

#[wasm_bindgen_test]
async fn a_paused_cluster_waits_for_play() {
    let app = MountedApp::with(&format!("{FAST}&paused")).await;
    let clock = app.find("#clock").await;
    let start = text(&clock);
    // At this speed, a playing cluster would have passed every election timeout.
    TimeoutFuture::new(500).await;
    assert_eq!(text(&clock), start);
    assert!(app.all(".card[data-role=leader]").is_empty());
    app.click("Play").await;
    app.leader(None).await;
    app.until("a clock that moves", || (text(&clock) != start).then_some(())).await;
}

#[wasm_bindgen_test]
async fn a_key_that_is_set_is_read_back_and_reaches_every_node() {
    let app = MountedApp::with(FAST).await;
    app.leader(None).await;
    let empty = app.digest(&ALL).await;
    app.set("color", "blue").await;
    app.gets("color", "blue").await;
    assert_ne!(app.digest(&ALL).await, empty);
    for node in ALL {
        app.shows(&format!("#card-{node} [data-state=applied]"), "blue").await;
    }
}

#[wasm_bindgen_test]
async fn a_key_that_nobody_has_set_is_not_found() {
    let app = MountedApp::with(FAST).await;
    app.leader(None).await;
    app.gets("nothing", "not found").await;
}

#[wasm_bindgen_test]
async fn a_value_with_markup_stays_text() {
    let app = MountedApp::with(FAST).await;
    app.leader(None).await;
    app.set("tag", "<marquee>").await;
    app.gets("tag", "<marquee>").await;
    assert!(app.all("marquee").is_empty());
}

#[wasm_bindgen_test]
async fn an_added_node_gets_a_card_and_the_data() {
    let app = MountedApp::with(FAST).await;
    let leader = app.leader(None).await;
    let empty = app.digest(&ALL).await;
    app.set("color", "blue").await;
    app.click("Add node").await;
    app.find("#card-6[data-role=follower]").await;
    assert_ne!(app.digest(&[leader, 6]).await, empty);
    app.shows(SUMMARY, "of 6").await;
}

#[wasm_bindgen_test]
async fn a_killed_follower_catches_up_after_its_restart() {
    let app = MountedApp::with(FAST).await;
    let leader = app.leader(None).await;
    let (follower, empty) = (leader % 5 + 1, app.digest(&ALL).await);
    kill(&app, follower).await;
    app.set("color", "blue").await;
    app.click(&format!("Restart n{follower}")).await;
    assert_ne!(app.digest(&ALL).await, empty);
}

#[wasm_bindgen_test]
async fn the_data_survives_the_death_of_the_leader() {
    let app = MountedApp::with(FAST).await;
    let first = app.leader(None).await;
    app.set("color", "blue").await;
    kill(&app, first).await;
    app.leader(Some(first)).await;
    app.gets("color", "blue").await;
    app.set("shape", "round").await;
    app.shows(SUMMARY, "No violations seen").await;
}

#[wasm_bindgen_test]
async fn an_isolated_leader_is_replaced_and_follows_after_healing() {
    let app = MountedApp::with(FAST).await;
    let first = app.leader(None).await;
    app.click("Isolate leader").await;
    app.leader(Some(first)).await;
    app.click("Heal").await;
    app.find(&format!("#card-{first}[data-role=follower]")).await;
}

#[wasm_bindgen_test]
async fn the_keyboard_finds_a_card_and_kills_its_node() {
    let app = MountedApp::with("seed=42&paused").await;
    app.press("2");
    app.find("#card-2:focus").await;
    app.press("k");
    app.find("#card-2[data-status=down]").await;
    assert_eq!(app.all(".card[data-status=running]").len(), 4);
}

#[wasm_bindgen_test]
async fn a_late_close_event_leaves_a_dialog_open_that_was_opened_again() {
    let app = MountedApp::with("seed=42&paused").await;
    for key in ["?", "S"] {
        app.press(key);
        let dialog = app.find("dialog[open]").await;
        dialog.dispatch_event(&Event::new("close").expect("an event")).expect("is sent");
        TimeoutFuture::new(50).await;
        assert!(dialog.has_attribute("open"), "the dialog of the key {key}");
        app.find("dialog[open] .dialog-head > button:last-child").await.click();
        app.until("no dialog", || app.all("dialog[open]").is_empty().then_some(())).await;
    }
}

/// An app whose cards have no room for more keys or entries.
async fn with_full_cards() -> MountedApp {
    let app = MountedApp::with(FAST).await;
    app.leader(None).await;
    for key in ["a", "b", "c", "d", "e", "f", "g", "h", "x", "y", "z"] {
        set_on_first_card(&app, key).await;
    }
    app
}

async fn set_on_first_card(app: &MountedApp, key: &str) {
    app.set(key, key).await;
    app.shows("#card-1 [data-state=applied]", key).await;
}

#[wasm_bindgen_test]
async fn a_new_key_and_its_entry_reuse_the_elements_of_a_full_card() {
    let app = with_full_cards().await;
    let elements = || app.all("#card-1 :is(.pairs > li, .block)");
    let before = elements();
    set_on_first_card(&app, "i").await;
    let after = elements();
    assert!(after.len() > 2 && after.iter().all(|element| before.contains(element)));
}

#[wasm_bindgen_test]
async fn the_mark_on_an_entry_follows_it_into_another_block() {
    let app = with_full_cards().await;
    let block = app.find("#card-1 .block:last-child").await;
    let index_of = |block: &HtmlElement| block.get_attribute("data-entry").expect("an index");
    let index = index_of(&block);
    let (mut marker, entry) =
        (HighlightMarker::default(), index.parse().ok().map(Highlight::Entry));
    let marked = || app.all("#card-1 [data-lit]").iter().map(index_of).collect::<Vec<_>>();
    marker.mark(entry);
    set_on_first_card(&app, "i").await;
    assert_ne!(index_of(&block), index);
    marker.mark(entry);
    assert_eq!(marked(), [index]);
    marker.mark(None);
    assert!(marked().is_empty());
}

#[wasm_bindgen_test]
async fn cards_that_take_turns_are_all_up_to_date_at_a_pause() {
    let app = MountedApp::with(FAST).await;
    app.leader(None).await;
    let empty = app.digest(&ALL).await;
    app.enter_line("clients 3 keys 5 writes 100% every 20ms").await;
    let cards = || app.all(".card").iter().map(|card| text(card)).collect::<Vec<_>>();
    let is_busy = || cards().iter().all(|card| !card.contains(&format!("#{empty}")));
    app.until("values on all cards", || is_busy().then_some(())).await;
    app.click("Pause").await;
    app.shows("button.play", "Play").await;
    let paused = cards();
    // Cards that were behind would catch up in this time.
    TimeoutFuture::new(900).await;
    assert_eq!(cards(), paused);
}

/// The browser closes a dialog at once, and reports that twice. The next key may come before the
/// page has rendered.
#[wasm_bindgen_test]
async fn a_dialog_opens_again_right_after_escape() {
    let app = MountedApp::with("seed=42&paused").await;
    app.press("?");
    for _ in 0..5 {
        let dialog: HtmlDialogElement = app.find("dialog[open]").await.unchecked_into();
        dialog.dispatch_event(&Event::new("cancel").expect("an event")).expect("it is delivered");
        dialog.close();
        app.press("?");
        TimeoutFuture::new(50).await;
    }
    app.find("dialog[open]").await.unchecked_into::<HtmlDialogElement>().close();
}
