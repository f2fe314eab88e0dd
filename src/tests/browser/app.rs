//! The Yew app in a real document: the browser's timers drive its cluster, and the browser's events
//! its buttons.

use gloo_timers::future::TimeoutFuture;
use wasm_bindgen::JsCast;
use wasm_bindgen_test::wasm_bindgen_test;
use web_sys::{Event, HtmlDialogElement, HtmlElement, MouseEvent};

use super::mounted::{MountedApp, text};
use crate::model::layout::main_view::Highlight;
use crate::ui::highlight::HighlightMarker;

/// The URL query for a cluster that plays twice as fast as real time.
const DOUBLE_SPEED: &str = "seed=42&speed=2000";
const SUMMARY: &str = "[aria-label='The cluster now']";
const ALL_NODES: [u32; 5] = [1, 2, 3, 4, 5];

/// Clicks the node's *Kill* button, and waits until its card shows that it's down.
async fn kill(app: &MountedApp, node: u32) {
    app.click(&format!("Kill n{node}")).await;
    app.find(&format!("#card-{node}[data-status=down]")).await;
}

#[wasm_bindgen_test]
async fn double_clicking_kill_does_not_restart_the_node() {
    let app = MountedApp::mount("seed=42&paused").await;
    kill(&app, 1).await;

    // The button now says Restart. The last argument is the click count.
    let second_click = MouseEvent::new("click").expect("an event");
    second_click.init_ui_event_with_a_can_bubble_and_a_cancelable_and_a_view_and_a_detail(
        "click", true, true, None, 2,
    );
    app.find("#card-1 .power").await.dispatch_event(&second_click).expect("a click");

    // Once n2 is shown as down, the app must have handled the earlier click too.
    kill(&app, 2).await;
    assert_eq!(app.all(".card[data-status=down]").len(), 2);
}

#[wasm_bindgen_test]
async fn a_read_shows_its_response_on_the_client_and_its_key_on_every_card() {
    let app = app_with_full_cards().await;

    // Each key's value is the same as its name.
    app.assert_get_returns("c", "c").await;

    app.wait_for_text_in("[data-client=you]", "get c").await;
    app.wait_for_text_in("[data-client=you] [data-tone=success]", "c").await;

    let keys = app.all(".card [data-latest] .pair-key");
    assert_eq!(keys.iter().map(|key| text(key)).collect::<Vec<_>>(), ["c"; 5]);
}

#[wasm_bindgen_test]
async fn a_new_cluster_has_five_follower_cards_that_do_not_overlap() {
    let app = MountedApp::mount("seed=42&paused").await;
    assert_eq!(app.all(".card[data-role=follower]").len(), 5);

    let are_laid_out = || {
        let rects: Vec<_> =
            app.all(".card").iter().map(|card| card.get_bounding_client_rect()).collect();
        let overlaps = |card: usize, other: usize| {
            let (a, b) = (&rects[card], &rects[other]);
            a.left() < b.right()
                && b.left() < a.right()
                && a.top() < b.bottom()
                && b.top() < a.bottom()
        };
        let has_own_space = |card: usize| {
            rects[card].width() > 0.0 && !(0..card).any(|other| overlaps(card, other))
        };
        (0..5).all(has_own_space).then_some(())
    };
    app.wait_for("five cards that don't overlap", are_laid_out).await;
}

#[wasm_bindgen_test]
async fn the_url_sets_the_number_of_nodes() {
    let app = MountedApp::mount("seed=42&nodes=3&paused").await;

    assert_eq!(app.all(".card").len(), 3);
}

#[wasm_bindgen_test]
async fn a_playing_cluster_elects_one_leader() {
    let app = MountedApp::mount(DOUBLE_SPEED).await;

    let leader = app.wait_for_leader().await;

    app.wait_for_text_in(SUMMARY, &format!("Leader n{leader}")).await;
    app.wait_for("four followers", || {
        (app.all(".card[data-role=follower]").len() == 4).then_some(())
    })
    .await;
}

#[wasm_bindgen_test]
async fn a_paused_cluster_waits_for_play() {
    let app = MountedApp::mount(&format!("{DOUBLE_SPEED}&paused")).await;
    let clock = app.find("#clock").await;
    let start_time = text(&clock);

    // At this speed, a playing cluster would have passed every election timeout.
    TimeoutFuture::new(500).await;
    assert_eq!(text(&clock), start_time);
    assert!(app.all(".card[data-role=leader]").is_empty());

    app.click("Play").await;
    app.wait_for_leader().await;
    app.wait_for("a clock that moves", || (text(&clock) != start_time).then_some(())).await;
}

#[wasm_bindgen_test]
async fn a_write_can_be_read_back_and_reaches_every_node() {
    let app = MountedApp::mount(DOUBLE_SPEED).await;
    app.wait_for_leader().await;
    let empty_digest = app.wait_for_matching_digests(&ALL_NODES).await;

    app.set("color", "blue").await;

    app.assert_get_returns("color", "blue").await;
    assert_ne!(app.wait_for_matching_digests(&ALL_NODES).await, empty_digest);
    for node in ALL_NODES {
        app.wait_for_text_in(&format!("#card-{node} [data-state=applied]"), "blue").await;
    }
}

#[wasm_bindgen_test]
async fn reading_a_missing_key_reports_not_found() {
    let app = MountedApp::mount(DOUBLE_SPEED).await;
    app.wait_for_leader().await;

    app.assert_get_returns("nothing", "not found").await;
}

#[wasm_bindgen_test]
async fn html_in_a_value_is_shown_as_text() {
    let app = MountedApp::mount(DOUBLE_SPEED).await;
    app.wait_for_leader().await;

    app.set("tag", "<marquee>").await;
    app.assert_get_returns("tag", "<marquee>").await;

    assert!(app.all("marquee").is_empty());
}

#[wasm_bindgen_test]
async fn an_added_node_gets_a_card_and_the_data() {
    let app = MountedApp::mount(DOUBLE_SPEED).await;
    let leader = app.wait_for_leader().await;
    let empty_digest = app.wait_for_matching_digests(&ALL_NODES).await;
    app.set("color", "blue").await;

    app.click("Add node").await;

    app.find("#card-6[data-role=follower]").await;
    assert_ne!(app.wait_for_matching_digests(&[leader, 6]).await, empty_digest);
    app.wait_for_text_in(SUMMARY, "of 6").await;
}

#[wasm_bindgen_test]
async fn a_killed_follower_catches_up_after_its_restart() {
    let app = MountedApp::mount(DOUBLE_SPEED).await;
    let leader = app.wait_for_leader().await;
    let follower = leader % 5 + 1;
    let empty_digest = app.wait_for_matching_digests(&ALL_NODES).await;

    // The follower misses a write.
    kill(&app, follower).await;
    app.set("color", "blue").await;

    // After the restart, all five nodes agree on a store that is no longer empty.
    app.click(&format!("Restart n{follower}")).await;
    assert_ne!(app.wait_for_matching_digests(&ALL_NODES).await, empty_digest);
}

#[wasm_bindgen_test]
async fn the_cluster_keeps_its_data_and_accepts_writes_after_the_leader_is_killed() {
    let app = MountedApp::mount(DOUBLE_SPEED).await;
    let old_leader = app.wait_for_leader().await;
    app.set("color", "blue").await;

    kill(&app, old_leader).await;
    app.wait_for_new_leader(old_leader).await;

    app.assert_get_returns("color", "blue").await;
    app.set("shape", "round").await;
    app.wait_for_text_in(SUMMARY, "No violations seen").await;
}

#[wasm_bindgen_test]
async fn an_isolated_leader_is_replaced_and_follows_after_healing() {
    let app = MountedApp::mount(DOUBLE_SPEED).await;
    let old_leader = app.wait_for_leader().await;

    app.click("Isolate leader").await;
    app.wait_for_new_leader(old_leader).await;

    app.click("Heal").await;
    app.find(&format!("#card-{old_leader}[data-role=follower]")).await;
}

#[wasm_bindgen_test]
async fn a_digit_key_focuses_a_card_and_k_kills_its_node() {
    let app = MountedApp::mount("seed=42&paused").await;

    app.press("2");
    app.find("#card-2:focus").await;

    app.press("k");
    app.find("#card-2[data-status=down]").await;
    assert_eq!(app.all(".card[data-status=running]").len(), 4);
}

/// The browser sends `close` asynchronously, so the event can arrive after the dialog has reopened.
#[wasm_bindgen_test]
async fn a_stale_close_event_does_not_close_an_open_dialog() {
    let app = MountedApp::mount("seed=42&paused").await;

    // Each of these keys opens a different dialog.
    for key in ["?", "S"] {
        app.press(key);
        let dialog = app.find("dialog[open]").await;

        // Give the app time to react to the event, although it should ignore it.
        dialog.dispatch_event(&Event::new("close").expect("an event")).expect("is sent");
        TimeoutFuture::new(50).await;
        assert!(dialog.has_attribute("open"), "the dialog of the key {key}");

        // The close button still works.
        app.find("dialog[open] .dialog-head > button:last-child").await.click();
        app.wait_until_gone("dialog[open]").await;
    }
}

/// An app whose cards have no room for more keys or entries.
async fn app_with_full_cards() -> MountedApp {
    let app = MountedApp::mount(DOUBLE_SPEED).await;
    app.wait_for_leader().await;
    for key in ["a", "b", "c", "d", "e", "f", "g", "h", "x", "y", "z"] {
        set_and_wait_for_n1(&app, key).await;
    }
    app
}

/// Sets `key` to its own name, and waits until n1's card shows the value as applied.
async fn set_and_wait_for_n1(app: &MountedApp, key: &str) {
    app.set(key, key).await;
    app.wait_for_text_in("#card-1 [data-state=applied]", key).await;
}

#[wasm_bindgen_test]
async fn a_full_card_reuses_its_dom_elements_for_a_new_key_and_entry() {
    let app = app_with_full_cards().await;
    let elements = || app.all("#card-1 :is(.pairs > li, .block)");
    let before = elements();

    set_and_wait_for_n1(&app, "i").await;

    let after = elements();
    assert!(after.len() > 2);
    assert!(after.iter().all(|element| before.contains(element)));
}

#[wasm_bindgen_test]
async fn a_highlight_follows_its_entry_when_the_log_scrolls() {
    let app = app_with_full_cards().await;
    let index_of = |block: &HtmlElement| block.get_attribute("data-entry").expect("an index");
    let highlighted = || app.all("#card-1 [data-lit]").iter().map(index_of).collect::<Vec<_>>();

    // Highlight n1's newest entry.
    let last_block = app.find("#card-1 .block:last-child").await;
    let index = index_of(&last_block);
    let highlight = index.parse().ok().map(Highlight::Entry);
    let mut marker = HighlightMarker::default();
    marker.mark(highlight);

    // The card is full, so after another write, the same element shows a different entry.
    set_and_wait_for_n1(&app, "i").await;
    assert_ne!(index_of(&last_block), index);

    // Marking again moves the highlight to the element that now shows the original entry.
    marker.mark(highlight);
    assert_eq!(highlighted(), [index]);

    marker.mark(None);
    assert!(highlighted().is_empty());
}

/// While a busy cluster is playing, its cards take turns updating, so some of them lag behind.
#[wasm_bindgen_test]
async fn pausing_a_busy_cluster_leaves_no_card_out_of_date() {
    let app = MountedApp::mount(DOUBLE_SPEED).await;
    app.wait_for_leader().await;
    let empty_digest = app.wait_for_matching_digests(&ALL_NODES).await;

    // Keep writing until every card shows a new digest.
    app.enter_line("clients 3 keys 5 writes 100% every 20ms").await;
    let card_texts = || app.all(".card").iter().map(|card| text(card)).collect::<Vec<_>>();
    let all_have_data =
        || card_texts().iter().all(|card| !card.contains(&format!("#{empty_digest}")));
    app.wait_for("values on all cards", || all_have_data().then_some(())).await;

    app.click("Pause").await;
    app.wait_for_text_in("button.play", "Play").await;
    let text_at_pause = card_texts();

    // A card that was still behind would catch up after 600 ms, which would change its text.
    TimeoutFuture::new(900).await;
    assert_eq!(card_texts(), text_at_pause);
}

/// On Escape, the browser closes a dialog immediately and sends both `cancel` and `close`. The next
/// key can arrive before the app has rendered.
#[wasm_bindgen_test]
async fn a_dialog_opens_again_right_after_escape() {
    let app = MountedApp::mount("seed=42&paused").await;
    app.press("?");

    for _ in 0..5 {
        let dialog: HtmlDialogElement = app.find("dialog[open]").await.unchecked_into();

        // Do what Escape does, and press the key for help again without letting the app render.
        dialog.dispatch_event(&Event::new("cancel").expect("an event")).expect("it is delivered");
        dialog.close();
        app.press("?");
        TimeoutFuture::new(50).await;
    }

    // The dialog has reopened after the last round too.
    app.find("dialog[open]").await.unchecked_into::<HtmlDialogElement>().close();
}
