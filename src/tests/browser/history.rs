//! Navigating a run's history: undoing, jumping to markers, and comparing moments and nodes.

use wasm_bindgen_test::wasm_bindgen_test;

use super::mounted::{MountedApp, text};

#[wasm_bindgen_test]
async fn the_user_can_jump_between_markers_and_undo_an_action() {
    let app = MountedApp::mount("seed=42&paused").await;
    let clock = app.find("#clock").await;

    // `]` jumps to the next marker, which is the first election.
    app.press("]");
    let leader = app.wait_for_leader().await;
    let is_after_start = |time: &String| !time.is_empty() && !time.starts_with("0.000");
    let elected_at =
        app.wait_for("a later time", || Some(text(&clock)).filter(is_after_start)).await;

    // Ctrl+Z undoes a kill, and returns to the time of the election.
    app.click(&format!("Kill n{leader}")).await;
    app.wait_for_text_in(&format!("#card-{leader}"), "Down").await;
    app.press("Ctrl+z");
    app.find(&format!("[aria-label='Kill n{leader}']")).await;
    app.wait_for("the instant of the election", || (text(&clock) == elected_at).then_some(()))
        .await;

    // Zoom in twice and jump to the latest moment. There's no earlier violation to jump back to.
    for key in ["z", "z", "n"] {
        app.press(key);
    }
    app.choose("What to jump to", "violation").await;
    app.click("Previous violation").await;
    app.wait_for_text("There was no violation before this point.").await;
}

#[wasm_bindgen_test]
async fn nodes_can_be_compared_with_a_pinned_moment_or_with_each_other() {
    let app = MountedApp::mount("seed=42&speed=2000").await;
    let leader = app.wait_for_leader().await;

    // Pin this moment, and open the comparison.
    app.press("P");
    app.wait_for_text(". Press Shift+d to compare").await;
    app.press("D");

    // A later write shows up as a difference on every node.
    app.set("color", "blue").await;
    for node in 1..=5 {
        wait_for_difference(&app, node, "color = blue").await;
    }

    // Go back to the pin, and then press `n` to return to the latest moment.
    app.click("Pause").await;
    app.click("Go to pin").await;
    app.wait_for_text("You're at the pinned moment").await;
    app.press("n");
    app.wait_for_text("5 nodes differ").await;

    // Comparing a node with itself gets a hint.
    app.choose("Node to compare", "n1").await;
    app.choose("Compare with", "n1").await;
    app.wait_for_text("You're comparing n1 with itself").await;

    // The four followers differ from the leader, at least in their role.
    app.choose("Node to compare", "All nodes").await;
    app.choose("Compare with", &format!("n{leader}")).await;
    app.wait_for_text("4 nodes differ").await;
    let follower = if leader == 1 { 2 } else { 1 };
    wait_for_difference(&app, follower, "Follower").await;
}

/// Waits until the table of differences for `node` contains `expected`.
async fn wait_for_difference(app: &MountedApp, node: u32, expected: &str) {
    let is_match =
        |table: &String| table.starts_with(&format!("n{node}")) && table.contains(expected);
    let tables = || app.all(".differences-nodes table").into_iter().map(|table| text(&table));
    app.wait_for(&format!("{expected:?} in the table of n{node}"), || tables().find(is_match))
        .await;
}
