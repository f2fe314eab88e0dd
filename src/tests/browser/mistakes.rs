//! Invalid input gets an error message where it was entered, and changes nothing.

use wasm_bindgen::JsCast;
use wasm_bindgen_test::wasm_bindgen_test;
use web_sys::HtmlInputElement;

use super::mounted::{MountedApp, text};

/// The whole cluster in words, and the places of its cards, without any request of the user.
async fn everything(app: &MountedApp) -> String {
    app.click("Requests").await;
    app.sees("Set a key and watch the request travel through the cluster.").await;
    let clock = app.find("#clock").await;
    app.until("the clock", || (!text(&clock).is_empty()).then_some(())).await;
    let layout = app.settled_layout().await;
    format!("{layout:?} {}: {}", text(&clock), text(&*app.find(".stage").await))
}

async fn describes(app: &MountedApp, field: &str, problem: &str) {
    app.shows("#request-problem", problem).await;
    let described = app.all("[aria-describedby=request-problem]");
    assert_eq!(described.iter().map(|it| it.id()).collect::<Vec<_>>(), [field]);
    app.find(&format!("#{field}:focus")).await;
}

#[wasm_bindgen_test]
async fn a_request_beyond_the_limits_is_not_sent() {
    let app = MountedApp::with("seed=42&paused").await;
    let before = everything(&app).await;
    app.fill("#key", "").await;
    app.click("Set").await;
    describes(&app, "key", "A key needs at least one character").await;
    assert_eq!(everything(&app).await, before);

    app.fill("#key", &"k".repeat(257)).await;
    app.click("Get").await;
    describes(&app, "key", "257 bytes; the limit is 256").await;

    app.fill("#key", "color").await;
    app.fill("#value", &"é".repeat(32 * 1024 + 1)).await;
    app.click("Set").await;
    describes(&app, "value", "65538 bytes; the limit is 65536").await;
    assert_eq!(everything(&app).await, before);

    app.fill("#key", &"k".repeat(256)).await;
    app.fill("#value", &"v".repeat(64 * 1024)).await;
    app.click("Set").await;
    app.sees("waiting for a reply").await;
}

#[wasm_bindgen_test]
async fn a_bad_line_says_where_and_what_was_expected() {
    let app = MountedApp::with("seed=42&paused").await;
    let before = everything(&app).await;
    for (line, problem) in [
        ("kill", "column 5: expected a node"),
        ("kill n99", "there is no node n99"),
        ("set color", "column 10: expected"),
        ("explode n1", "column 1: expected"),
        ("partition n1 n2 n3 n4 n5", "needs at least one node on each side"),
        ("curl \"http://example.org/\"", "column 6: expected"),
    ] {
        app.enter_line(line).await;
        let is_said = || app.output_since(line).iter().any(|said| said.contains(problem));
        app.until(&format!("{problem:?} after {line:?}"), || is_said().then_some(())).await;
    }
    assert_eq!(everything(&app).await, before);
}

#[wasm_bindgen_test]
async fn a_refused_number_of_nodes_stays_in_the_field() {
    let app = MountedApp::with("seed=42&nodes=7&paused").await;
    app.click("New cluster (Faults drawer)").await;
    let field: HtmlInputElement = app.find("dialog[open] #new-nodes").await.unchecked_into();
    app.until("as many as there are", || (field.value() == "7").then_some(())).await;
    app.find("dialog[open] [name=cluster-size]").await.click();
    app.until("the first common size", || (field.value() == "3").then_some(())).await;
    app.fill("#new-nodes", "99").await;
    app.submit("dialog[open] form").await;
    app.sees("The number of nodes must be between 1 and 51.").await;
    assert_eq!(field.value(), "99");
    app.fill("#new-nodes", "9").await;
    app.submit("dialog[open] form").await;
    app.shows("[aria-label='The cluster now']", "of 9").await;
}

#[wasm_bindgen_test]
async fn the_last_node_stays() {
    let app = MountedApp::with("seed=42&nodes=1&speed=2000").await;
    app.leader(None).await;
    app.click("Actions for n1").await;
    let is_it = |button: &web_sys::HtmlElement| text(button).starts_with("Remove");
    app.until("Remove", || app.all(".menu button").into_iter().find(is_it)).await.click();
    app.sees("n1 is the last node and can't be removed.").await;
    assert_eq!(app.leader(None).await, 1);
}
