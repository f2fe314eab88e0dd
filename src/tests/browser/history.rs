//! The past of a run: undoing, jumping to landmarks, and comparing instants and nodes.

use wasm_bindgen_test::wasm_bindgen_test;

use super::mounted::{MountedApp, text};

#[wasm_bindgen_test]
async fn undo_and_the_next_landmark_work_by_key() {
    let app = MountedApp::with("seed=42&paused").await;
    let clock = app.find("#clock").await;
    app.press("]");
    let leader = app.leader(None).await;
    let is_later = |time: &String| !time.is_empty() && !time.starts_with("0.000");
    let elected = app.until("a later time", || Some(text(&clock)).filter(is_later)).await;
    app.click(&format!("Kill n{leader}")).await;
    app.shows(&format!("#card-{leader}"), "Down").await;
    app.press("Ctrl+z");
    app.find(&format!("[aria-label='Kill n{leader}']")).await;
    app.until("the instant of the election", || (text(&clock) == elected).then_some(())).await;
    ["z", "z", "n"].into_iter().for_each(|key| app.press(key));
    app.choose("What to jump to", "violation").await;
    app.click("Previous violation").await;
    app.sees("There was no violation before this point.").await;
}

#[wasm_bindgen_test]
async fn differences_are_shown_since_a_pinned_instant_and_between_nodes() {
    let app = MountedApp::with("seed=42&speed=2000").await;
    let leader = app.leader(None).await;
    let shows = async |node: u32, words: &str| {
        let is_it =
            |table: &String| table.starts_with(&format!("n{node}")) && table.contains(words);
        let tables = || app.all(".differences-nodes table").into_iter().map(|it| text(&it));
        app.until(&format!("{words:?} in the table of n{node}"), || tables().find(is_it)).await;
    };
    app.press("P");
    app.sees(". Press Shift+d to compare").await;
    app.press("D");
    app.set("color", "blue").await;
    for node in 1..=5 {
        shows(node, "color = blue").await;
    }
    app.click("Pause").await;
    app.click("Go to pin").await;
    app.sees("You're at the pinned moment").await;
    app.press("n");
    app.sees("5 nodes differ").await;
    app.choose("Node to compare", "n1").await;
    app.choose("Compare with", "n1").await;
    app.sees("You're comparing n1 with itself").await;
    app.choose("Node to compare", "All nodes").await;
    app.choose("Compare with", &format!("n{leader}")).await;
    app.sees("4 nodes differ").await;
    shows(if leader == 1 { 2 } else { 1 }, "Follower").await;
}
