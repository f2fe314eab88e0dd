//! Invalid input gets an error message where it was entered, and changes nothing.

use wasm_bindgen::JsCast;
use wasm_bindgen_test::wasm_bindgen_test;
use web_sys::HtmlInputElement;

use super::mounted::{MountedApp, text};

/// Waits until the list of requests is shown empty. Then returns the cards' positions, the clock,
/// and the cluster view's text, so that a test can check that nothing has changed.
async fn visible_state(app: &MountedApp) -> String {
    app.click("Requests").await;
    app.wait_for_text("Set a key and watch the request travel through the cluster.").await;
    let clock = app.find("#clock").await;
    app.wait_for("the clock", || (!text(&clock).is_empty()).then_some(())).await;
    let layout = app.settled_layout().await;
    format!("{layout:?} {}: {}", text(&clock), text(&*app.find(".stage").await))
}

/// Checks that `problem` describes only the input with the ID `field`, which has the focus.
async fn assert_field_error(app: &MountedApp, field: &str, problem: &str) {
    app.wait_for_text_in("#request-problem", problem).await;
    let described = app.all("[aria-describedby=request-problem]");
    assert_eq!(described.iter().map(|it| it.id()).collect::<Vec<_>>(), [field]);
    app.find(&format!("#{field}:focus")).await;
}

#[wasm_bindgen_test]
async fn a_request_is_sent_only_if_its_key_and_value_are_within_the_size_limits() {
    let app = MountedApp::mount("seed=42&paused").await;
    let before = visible_state(&app).await;

    // The key is empty.
    app.fill("#key", "").await;
    app.click("Set").await;
    assert_field_error(&app, "key", "A key needs at least one character").await;
    assert_eq!(visible_state(&app).await, before);

    // The key is one byte too long.
    app.fill("#key", &"k".repeat(257)).await;
    app.click("Get").await;
    assert_field_error(&app, "key", "257 bytes; the limit is 256").await;

    // The value is too long, because the limit is in bytes and "é" takes two.
    app.fill("#key", "color").await;
    app.fill("#value", &"é".repeat(32 * 1024 + 1)).await;
    app.click("Set").await;
    assert_field_error(&app, "value", "65538 bytes; the limit is 65536").await;
    assert_eq!(visible_state(&app).await, before);

    // Both are exactly at their limits.
    app.fill("#key", &"k".repeat(256)).await;
    app.fill("#value", &"v".repeat(64 * 1024)).await;
    app.click("Set").await;
    app.wait_for_text("waiting for a reply").await;
}

#[wasm_bindgen_test]
async fn an_invalid_console_command_prints_an_error_and_changes_nothing() {
    let app = MountedApp::mount("seed=42&paused").await;
    let before = visible_state(&app).await;

    for (line, problem) in [
        ("kill", "column 5: expected a node"),
        ("kill n99", "there is no node n99"),
        ("set color", "column 10: expected"),
        ("explode n1", "column 1: expected"),
        ("partition n1 n2 n3 n4 n5", "needs at least one node on each side"),
        ("curl \"http://example.org/\"", "column 6: expected"),
    ] {
        app.enter_line(line).await;
        let is_reported = || app.output_since(line).iter().any(|output| output.contains(problem));
        app.wait_for(&format!("{problem:?} after {line:?}"), || is_reported().then_some(())).await;
    }

    assert_eq!(visible_state(&app).await, before);
}

#[wasm_bindgen_test]
async fn a_rejected_cluster_size_stays_in_the_field_and_can_be_corrected() {
    let app = MountedApp::mount("seed=42&nodes=7&paused").await;
    app.click("New cluster (Faults drawer)").await;
    let field: HtmlInputElement = app.find("dialog[open] #new-nodes").await.unchecked_into();

    // The field starts with the current size, and clicking a preset replaces it.
    app.wait_for("the current size", || (field.value() == "7").then_some(())).await;
    app.find("dialog[open] [name=cluster-size]").await.click();
    app.wait_for("the first preset", || (field.value() == "3").then_some(())).await;

    // 99 nodes are too many.
    app.fill("#new-nodes", "99").await;
    app.submit("dialog[open] form").await;
    app.wait_for_text("The number of nodes must be between 1 and 51.").await;
    assert_eq!(field.value(), "99");

    // The dialog is still open, so the user can try again.
    app.fill("#new-nodes", "9").await;
    app.submit("dialog[open] form").await;
    app.wait_for_text_in("[aria-label='The cluster now']", "of 9").await;
}

#[wasm_bindgen_test]
async fn the_last_node_cannot_be_removed() {
    let app = MountedApp::mount("seed=42&nodes=1&speed=2000").await;
    app.wait_for_leader().await;

    app.click("Actions for n1").await;
    let is_remove = |button: &web_sys::HtmlElement| text(button).starts_with("Remove");
    app.wait_for("Remove", || app.all(".menu button").into_iter().find(is_remove)).await.click();

    app.wait_for_text("n1 is the last node and can't be removed.").await;
    assert_eq!(app.wait_for_leader().await, 1);
}
