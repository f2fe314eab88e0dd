//! End-to-end scenarios that run in every browser, and the steps that they share with other tests.
//!
//! In Chromium, each scenario is a separate test. Firefox and WebKit run them one after another in
//! a single browser (see `tests/browsers`).

use std::time::Duration;

use kvorum_course::Lesson;
use kvorum_raft::Rule;
use kvorum_script::Runner;
use serde_json::json;
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

use crate::counterexample_search::SearchReport;
use crate::page::{Outcome, Page};
use crate::site::{HoldMode, Site};

/// A query that runs the cluster at twice real time. That keeps tests short, but is slow enough for
/// every state to be drawn.
pub const FAST_QUERY: &str = "?seed=42&speed=2000";

/// How long a search may go without showing progress.
pub const SEARCH_STALL_TIMEOUT: Duration = Duration::from_secs(120);

/// The suffix of the app's WebAssembly modules, which tests hold back to delay startup. Holding
/// back the app's script wouldn't work, because WebKit's driver would wait for it.
pub const MODULE_SUFFIX: &str = ".wasm";

/// The cluster's nodes after [`check_main_journey`] has added a sixth.
const ALL_NODES: [u32; 6] = [1, 2, 3, 4, 5, 6];

/// Checks that clicks and keystrokes on the loading placeholder take effect, in order, once the app
/// has started.
pub async fn check_early_input(page: &Page) -> Outcome {
    let site = Site::start_holding_files(MODULE_SUFFIX, HoldMode::Delay).await;
    page.load_url(&site.url()).await?;
    page.click_element(&page.find_in_placeholder(".play").await?).await?;
    assert!(page.find_all("group", "n2").await?.is_empty(), "the picture is not the page");

    // The second key kills a node only if the first has moved the focus to its card.
    page.press_keys("2k").await?;

    site.set_hold_mode(HoldMode::Serve);
    page.wait_for_text_in("group", "n2", "Down").await?;
    page.find("button", "Play").await?;
    Ok(())
}

/// Checks that the cluster keeps its data through a leader failure, a new node, and a partition.
/// The app must already be open.
pub async fn check_main_journey(page: &Page) -> Outcome {
    let first_leader = page.wait_for_leader_except(&[]).await?;
    let empty_digest = page.wait_for_same_digest(&[1, 2, 3, 4, 5]).await?;
    let follower = (1..=5).find(|node| *node != first_leader).expect("five nodes");
    page.submit_set("color", "blue", follower).await?;
    page.wait_for_response("set color blue", "success").await?;

    page.click_node_button(first_leader, "Kill").await?;
    page.wait_for_text_in("group", &format!("n{first_leader}"), "Down").await?;
    page.wait_for_leader_except(&[first_leader]).await?;
    page.submit_get("color").await?;
    page.wait_for_response("get color", "blue").await?;

    page.click("button", "Add node").await?;
    let running_nodes: Vec<u32> = (1..=6).filter(|node| *node != first_leader).collect();
    let blue_digest = page.wait_for_same_digest(&running_nodes).await?;
    assert_ne!(blue_digest, empty_digest, "n6 has the others' store, which is not empty");
    page.wait_for_text_in("list", "The cluster now", "of 6").await?;
    page.click_node_button(first_leader, "Restart").await?;
    assert_eq!(
        page.wait_for_same_digest(&ALL_NODES).await?,
        blue_digest,
        "{first_leader} has caught up"
    );

    check_only_majority_commits(page).await?;
    page.click("button", "Heal").await?;
    let green_digest = page.wait_for_same_digest(&ALL_NODES).await?;
    assert_ne!(green_digest, blue_digest, "the write of the majority is everywhere");
    page.submit_get("color").await?;
    page.wait_for_response("get color", "green").await?;

    page.wait_for_text_in("list", "The cluster now", "No violations seen").await?;
    assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
    Ok(())
}

/// Partitions the leader and one follower from the other four nodes, and checks that only the
/// majority can commit. The two writes are in flight together, so neither waits for the other.
async fn check_only_majority_commits(page: &Page) -> WebDriverResult<()> {
    let old_leader = page.wait_for_leader_except(&[]).await?;
    let follower = ALL_NODES.into_iter().find(|node| *node != old_leader).expect("six nodes");
    let minority = [old_leader, follower];
    for node in ALL_NODES {
        page.set_checked(&format!("n{node} on side A"), minority.contains(&node)).await?;
    }
    page.click("button", "Split").await?;
    page.wait_for_text_in("group", &format!("n{old_leader}"), "side").await?;

    let new_leader = page.wait_for_leader_except(&minority).await?;
    page.submit_set("color", "red", old_leader).await?;
    page.submit_set("color", "green", new_leader).await?;
    page.wait_for_response("set color green", "success").await?;

    // The request bar shows only the latest request.
    page.click("tab", "Requests").await?;
    page.wait_for_response("set color red", "no answer: it may or may not have happened").await?;
    page.click("tab", "Events").await?;

    let blue_digest = page.wait_for_same_digest(&minority).await?;
    let majority: Vec<u32> =
        ALL_NODES.into_iter().filter(|node| !minority.contains(node)).collect();
    assert_ne!(
        page.wait_for_same_digest(&majority).await?,
        blue_digest,
        "only the majority has changed"
    );
    Ok(())
}

/// Kills the leader, rewinds to before that, and checks that a write in the past starts a new
/// branch that can be compared with the old one.
pub async fn check_rewind_and_fork(page: &Page) -> Outcome {
    let old_leader = page.wait_for_leader_except(&[]).await?;
    page.click_node_button(old_leader, "Kill").await?;
    let new_leader = page.wait_for_leader_except(&[old_leader]).await?;
    page.submit_set("color", "blue", new_leader).await?;
    page.wait_for_response("set color blue", "success").await?;
    page.click("button", "Pause").await?;

    // Jump back to the kill, and then one step further.
    page.select_option("What to jump to", "fault").await?;
    page.click("button", "Previous fault").await?;
    page.wait_for_text_in("group", &format!("n{old_leader}"), "Down").await?;
    page.click("button", "Step back").await?;
    page.wait_for_text_in("list", "The cluster now", &format!("Leader n{old_leader}")).await?;
    page.wait_for_text_in("list", "The cluster now", "In the past").await?;

    // Acting in the past starts a new branch, plays it, and keeps the old one.
    page.submit_set("color", "red", old_leader).await?;
    page.wait_for_response("set color red", "success").await?;
    page.click("button", "Pause").await?;

    page.click("tab", "Branches").await?;
    page.click("button", "Compare with branch A").await?;
    page.wait_for_text("The first step that differs:").await?;
    page.wait_for_text(&format!("you ran set color red via n{old_leader}")).await?;
    page.wait_for_text_in("region", "Branch B and branch A", "down").await?;

    page.fill("Name of branch B", "the leader lives").await?;
    page.press_keys(Key::Enter + "").await?;
    page.find("button", "Compare with branch A").await?;
    Ok(())
}

/// Checks that the app, opened from a link to the run of [`check_rewind_and_fork`], shows the same
/// run and can continue it.
pub async fn check_same_run_from_link(
    page: &Page,
    (link, digest, time): (&str, &str, &str),
) -> Outcome {
    page.wait_for_text_in("timer", "Cluster time", time).await?;
    assert_eq!(
        read_share_dialog(page).await?,
        (link.to_string(), digest.to_string(), time.to_string())
    );

    page.submit_get("color").await?;
    page.click("button", "Play").await?;
    page.wait_for_response("get color", "red").await?;
    Ok(())
}

/// Checks that a run can be continued after a reload, and reopened later from *Saved runs*.
pub async fn check_run_survives_reload(page: &Page) -> Outcome {
    let leader = page.wait_for_leader_except(&[]).await?;
    page.submit_set("color", "blue", leader).await?;
    page.wait_for_response("set color blue", "success").await?;
    page.click_node_button(leader, "Kill").await?;
    page.wait_for_leader_except(&[leader]).await?;
    page.click("button", "Pause").await?;
    let (_, digest, time) = read_share_dialog(page).await?;
    wait_until_saved(page, &digest).await?;

    page.reload().await?;
    page.wait_for_text_in("timer", "Cluster time", &time).await?;
    let (_, shown_digest, _) = read_share_dialog(page).await?;
    assert_eq!(shown_digest, digest);
    page.wait_for_text_in("group", &format!("n{leader}"), "Down").await?;

    page.click("button", "Play").await?;
    page.click_node_button(leader, "Restart").await?;
    page.wait_for_same_digest(&[1, 2, 3, 4, 5]).await?;
    page.click("button", "Pause").await?;
    let (_, digest, _) = read_share_dialog(page).await?;
    wait_until_saved(page, &digest).await?;

    // A different URL starts a new run, but the first one is still in the list of saved runs.
    page.open_app("?seed=9&paused").await?;
    page.wait_for_text_in("timer", "Cluster time", "0.000").await?;
    page.click_menu_item("Saved runs…").await?;
    page.click("button", "Open 5 nodes, seed 42").await?;
    page.wait_for_text_in("list", "The cluster now", "Leader n").await?;
    let (_, shown_digest, _) = read_share_dialog(page).await?;
    assert_eq!(shown_digest, digest);
    page.submit_get("color").await?;
    page.click("button", "Play").await?;
    page.wait_for_response("get color", "blue").await?;
    assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
    Ok(())
}

/// Clicks through the lesson defined by `script`, and checks that the cluster ends in the same
/// state as when the script runs outside the browser.
pub async fn check_lesson(page: &Page, script: &str) -> Outcome {
    let lesson = Lesson::parse(script)?;
    open_lesson(page, &lesson.heading.title).await?;

    for number in 1..lesson.steps.len() {
        finish_lesson_step(page, number, &lesson).await?;
        page.click("button", "Next").await?;
    }

    finish_lesson_step(page, lesson.steps.len(), &lesson).await?;
    page.wait_for_text_in("region", "Guide", "The cluster is yours now.").await?;
    page.click("button", "Next").await?;
    for line in &lesson.heading.after {
        page.wait_for_text_in("region", "Guide", &line.replace('`', "")).await?;
    }

    // Running the script in this process must lead to the same state.
    let mut runner = Runner::default();
    runner.run_script(script)?;
    let digest = runner.run().cluster().digest().to_string();
    let (_, shown_digest, _) = read_share_dialog(page).await?;
    assert_eq!(shown_digest, digest, "{}", lesson.heading.title);

    page.click("button", "Exit").await?;
    page.wait_until_gone("region", "Guide").await?;
    Ok(())
}

/// Switches `rule` away from its default, and checks that the search finds and shrinks a
/// counterexample that violates the expected property.
pub async fn check_search_with_rule_toggled(page: &Page, rule: Rule) -> Outcome {
    page.open_with_rule_toggled(rule).await?;
    let report = page.run_search(SEARCH_STALL_TIMEOUT).await?.expect("a find");
    assert_eq!(report.property, rule.about().falls);

    let SearchReport { original_size: before, shrunk_size: after, .. } = &report;
    assert!(after.nodes <= 5 && after.actions <= 30, "{rule}: {report}");
    assert!((after.nodes, after.actions) <= (before.nodes, before.actions), "{report}");

    watch_until_violation(page, &report.property).await?;
    Ok(())
}

/// Waits until the guide shows step `number`, counting from 1, and the step has finished playing.
/// If the step asks a question, this clicks *Show me*.
pub async fn finish_lesson_step(
    page: &Page,
    number: usize,
    lesson: &Lesson,
) -> WebDriverResult<()> {
    let sentence = lesson.steps[number - 1].sentence.replace('`', "");
    page.wait_for_text_in("region", "Guide", &sentence).await?;

    if let [show_me] = &page.find_all("button", "Show me").await?[..] {
        page.click_element(show_me).await?;
        page.fast_forward(page.wait_for_text_in("region", "Guide", "The answer is “")).await?;
    }
    page.fast_forward(page.find("button", "Play")).await?;
    Ok(())
}

/// Opens the lesson with this title from the list of lessons.
pub async fn open_lesson(page: &Page, title: &str) -> WebDriverResult<()> {
    page.click("button", "Lessons").await?;
    page.click("button", title).await
}

/// Plays the counterexample at high speed until it pauses at a violation of `property`.
async fn watch_until_violation(page: &Page, property: &str) -> WebDriverResult<()> {
    page.click("button", "Watch it").await?;
    // Each `+` raises the playback speed.
    page.press_keys("+++++").await?;

    page.wait_until(&format!("an end of {property}"), async || {
        // The *Play* button appears only while the run is paused.
        let play_buttons = page.find_all("button", "Play").await?;
        let Some(play) = play_buttons.first() else { return Ok(None) };

        // Several properties can be violated at once, and the event log lists each one.
        let events = page.text_of("log", "Events, newest first").await?;
        if events.contains(&format!("A property was violated. {property}: ")) {
            return Ok(Some(()));
        }

        // The run paused at a violation of another property, so resume it.
        page.click_element(play).await?;
        Ok(None)
    })
    .await
}

/// Expands *More ways to share* in the *Share* dialog, once that's open.
pub async fn show_more_ways_to_share(page: &Page) -> WebDriverResult<()> {
    let expand = "() => {
        const section = document.querySelector('.share[open] .share-more');
        if (section && !section.open) section.querySelector('summary').click();
        return section?.open;
    }";
    page.wait_for_js("more ways to share", expand, &[]).await.map(drop)
}

/// Returns the link, the cluster digest, and the cluster time of the current moment, using the
/// *Share* dialog. This also checks that the link can be copied.
pub async fn read_share_dialog(page: &Page) -> WebDriverResult<(String, String, String)> {
    page.click_menu_item("Share…").await?;
    let field = page.find("textbox", "Link").await?;
    let link = page
        .wait_until("a link", async || {
            let link = field.prop("value").await?.unwrap_or_default();
            Ok(link.contains("#run=").then_some(link))
        })
        .await?;

    page.click("button", "Copy link").await?;
    page.wait_for_text("Copied the link.").await?;

    show_more_ways_to_share(page).await?;
    let dialog_text = page.text_of("dialog", "Share this run").await?;
    let digest =
        dialog_text.split("Cluster digest: ").nth(1).and_then(|rest| rest.split(' ').next());
    let digest = digest.unwrap_or_default().to_string();
    assert_eq!(digest.len(), 16, "{dialog_text}");

    page.press_keys(Key::Escape + "").await?;
    let time = page.text_of("timer", "Cluster time").await?;
    Ok((link, digest, time))
}

/// Waits until the browser's storage holds a run that contains `digest`.
pub async fn wait_until_saved(page: &Page, digest: &str) -> WebDriverResult<()> {
    let script = "const [digest, done] = arguments;
        const open = indexedDB.open('kvorum');
        // Don't create the database if it's missing. Only the app should do that.
        open.onupgradeneeded = () => open.transaction.abort();
        open.onerror = event => { event.preventDefault(); done(false); };
        open.onsuccess = () => {
            const all = open.result.transaction('runs').objectStore('runs').getAll();
            all.onsuccess = () => {
                open.result.close();
                done(all.result.some(run => run.text.includes(digest)));
            };
        };";

    page.wait_until("the run in the storage", async || {
        let is_saved = page.driver().execute_async(script, vec![json!(digest)]).await?;
        Ok(is_saved.json().as_bool().unwrap_or_default().then_some(()))
    })
    .await
}
