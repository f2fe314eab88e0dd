//! Sets up the prepared runs by operating the app's controls, as a user would.

use serde_json::json;
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

use crate::page::Page;

/// The number of events after which `step_until_text` gives up.
const MAX_EVENTS: u32 = 3_000;

/// Steps until a node becomes the leader, and returns its number.
pub(super) async fn elect_first_leader(page: &Page) -> WebDriverResult<u32> {
    step_until_text(page, ("list", "The cluster now"), &["Leader n"]).await?;
    page.wait_for_leader_except(&[]).await
}

/// Completes a write, kills the leader, and stops while a candidate is collecting votes.
pub(super) async fn start_second_election(page: &Page, leader: u32) -> WebDriverResult<()> {
    complete_write(page, "color", "blue").await?;
    page.click_node_button(leader, "Kill").await?;
    step_until_text(page, ("main", "Cluster view"), &["Candidate", "2 of 5"]).await
}

/// Completes one write, and stops while a second one is in progress.
pub(super) async fn start_second_write(page: &Page) -> WebDriverResult<()> {
    complete_write(page, "color", "blue").await?;
    page.submit_set("shape", "circle", 1).await?;
    step_events(page, 12).await
}

/// Opens the counterexample from Figure 8 of the Raft paper, and goes to its end.
pub(super) async fn open_figure_8(page: &Page) -> WebDriverResult<()> {
    page.submit_palette_command("famous current-term-commit").await?;
    page.wait_for_text_in("region", "Where they differ", "The branches first differ at").await?;
    page.click("button", "Pause").await?;
    page.click("button", "Go there").await?;
    page.press_keys("n").await?;
    page.wait_for_text_in("region", "Branch without current-term-commit", " violated").await
}

/// Sends a write to n1, and runs the cluster until the write is acknowledged.
async fn complete_write(page: &Page, key: &str, value: &str) -> WebDriverResult<()> {
    page.submit_set(key, value, 1).await?;
    jump_to_next(page, "reply to you").await?;
    page.wait_for_response(&format!("set {key} {value}"), "success").await
}

/// Jumps to the next event of this kind, and waits until the jump has finished.
async fn jump_to_next(page: &Page, kind: &str) -> WebDriverResult<()> {
    const DEFAULT_KIND: &str = "election";

    let before = page.text_of("timer", "Cluster time").await?;
    page.select_option("What to jump to", kind).await?;
    page.click("button", &format!("Next {kind}")).await?;

    let has_arrived =
        "(now, before) => now !== before && !document.querySelector('.notice.progress')";
    page.wait_for_js_on_text("timer", "Cluster time", "a later time", has_arrived, json!(before))
        .await?;

    // Restore the default, so that this choice doesn't show up in screenshots.
    page.select_option("What to jump to", DEFAULT_KIND).await
}

/// Completes several writes while the leader is killed and restarted, then leaves one in progress.
pub(super) async fn build_history(page: &Page, leader: u32) -> WebDriverResult<()> {
    for (key, value) in [("color", "blue"), ("shape", "circle")] {
        complete_write(page, key, value).await?;
    }

    page.click_node_button(leader, "Kill").await?;
    jump_to_next(page, "election").await?;
    complete_write(page, "color", "green").await?;
    page.click_node_button(leader, "Restart").await?;
    complete_write(page, "size", "large").await?;

    page.submit_set("taste", "sweet", leader).await?;
    let append_event = "appends set taste sweet to its log";
    step_until_text(page, ("log", "Events, newest first"), &[append_event]).await
}

/// Builds the history, undoes its last action, and steps forward on the resulting branch.
pub(super) async fn fork_history(page: &Page, leader: u32) -> WebDriverResult<()> {
    build_history(page, leader).await?;
    page.press_keys("u").await?;
    step_events(page, 120).await
}

/// Cuts off the leader and one follower, lets the other three nodes elect a new leader, and sends a
/// different write to each leader.
pub(super) async fn cut_off_leader(page: &Page, leader: u32) -> WebDriverResult<()> {
    complete_write(page, "color", "blue").await?;
    let follower = leader % 5 + 1;
    partition(page, [leader, follower]).await?;
    page.submit_set("color", "red", leader).await?;

    jump_to_next(page, "election").await?;
    let new_leader = page.wait_for_leader_except(&[leader, follower]).await?;
    page.submit_set("color", "green", new_leader).await?;
    step_events(page, 12).await
}

/// Turns off read confirmation and CheckQuorum, then reads a stale value from a leader that doesn't
/// know that it has been replaced.
pub(super) async fn cause_stale_read(page: &Page, leader: u32) -> WebDriverResult<()> {
    page.press_keys("c").await?;
    for rule in ["read-confirmation", "check-quorum"] {
        page.submit_console_command(&format!("rule {rule} off")).await?;
    }

    cut_off_leader(page, leader).await?;
    jump_to_next(page, "reply to you").await?;
    page.wait_for_response("set color green", "success").await?;

    page.press_keys("c").await?;
    page.submit_console_command(&format!("get color from n{leader}")).await?;
    step_until_text(page, ("list", "The cluster now"), &["not linearizable"]).await
}

/// Starts a write after jumping to the first election, since stepping there would take too long in
/// a large cluster.
pub(super) async fn start_write_in_large_cluster(page: &Page) -> WebDriverResult<()> {
    page.click("button", "Next election").await?;
    let leader = page.wait_for_leader_except(&[]).await?;
    page.submit_set("color", "blue", leader).await?;
    step_events(page, 40).await
}

/// Completes a write, then partitions the cluster so that neighbors are on different sides.
pub(super) async fn partition_across_ring(page: &Page) -> WebDriverResult<()> {
    complete_write(page, "color", "blue").await?;
    partition(page, [1, 3]).await?;
    step_events(page, 12).await
}

/// Separates these two nodes from the rest of a five-node cluster.
async fn partition(page: &Page, side_a: [u32; 2]) -> WebDriverResult<()> {
    for node in 1..=5 {
        page.set_checked(&format!("n{node} on side A"), side_a.contains(&node)).await?;
    }
    page.click("button", "Split").await
}

/// Adds a learner after the leader has compacted its log, and inspects the leader while it sends
/// the snapshot.
pub(super) async fn send_snapshot_to_learner(page: &Page, leader: u32) -> WebDriverResult<()> {
    page.press_keys("c").await?;
    page.submit_console_command("snapshot every 3 chunk 40").await?;
    for (key, value) in [("color", "blue"), ("shape", "circle"), ("size", "large")] {
        complete_write(page, key, value).await?;
    }

    page.press_keys("c").await?;
    page.submit_console_command("add n6 learner").await?;
    page.click("tab", "Events").await?;

    let snapshot_event = format!("n{leader} sends n6 a snapshot");
    step_until_text(page, ("log", "Events, newest first"), &[snapshot_event.as_str()]).await?;
    step_events(page, 5).await?;
    page.click_node_button(leader, "Inspect").await
}

/// Fills the console with a response, an error, and a partly typed command with its completions.
pub(super) async fn fill_console(page: &Page) -> WebDriverResult<()> {
    // On a phone, this shortcut also opens the console's sheet.
    page.press_keys("c").await?;
    for command in ["set color blue", "curl \"http://localhost:8080/get?key=color\"", "kill"] {
        page.submit_console_command(command).await?;
        step_events(page, 60).await?;
    }

    page.fill("Console", "p").await?;
    page.press_keys(Key::Tab + "").await
}

/// JavaScript that defines `afterRender`, which calls a function once the page has rendered. It
/// posts a message to do so, because a timer would add several milliseconds to every call.
const DEFINE_AFTER_RENDER: &str = "const { port1, port2 } = new MessageChannel();
    let callback, waitingSince;
    // After 16 ms of rendering, Yew continues in a timer, so we have to wait for that as well.
    const callWhenIdle = () => {
        const now = Date.now();
        if (now - waitingSince < 16) return callback();
        waitingSince = now;
        setTimeout(callWhenIdle);
    };
    port1.onmessage = callWhenIdle;
    const afterRender = next => {
        callback = next;
        waitingSince = Date.now();
        port2.postMessage(0);
    };";

/// Clicks *Step* `count` times, letting the page render after each click.
pub(super) async fn step_events(page: &Page, count: u32) -> WebDriverResult<()> {
    let script = format!(
        "const [button, count, done] = arguments;
        {DEFINE_AFTER_RENDER}
        const next = remaining => {{
            if (remaining === 0) return done();
            button.click();
            afterRender(() => next(remaining - 1));
        }};
        next(count);"
    );

    let button = page.find("button", "Step").await?.to_json()?;
    page.driver().execute_async(&script, vec![button, json!(count)]).await.map(drop)
}

/// Clicks *Step* until the element with this role and name shows any of `texts`. Panics if that
/// takes more than `MAX_EVENTS` events.
async fn step_until_text(
    page: &Page,
    (role, name): (&str, &str),
    texts: &[&str],
) -> WebDriverResult<()> {
    // The loop runs inside the page, because the text may be a thousand events away.
    let script = format!(
        "const [button, element, texts, maxEvents, done] = arguments;
        {DEFINE_AFTER_RENDER}
        const next = remaining => {{
            const shown = element.innerText.split(/\\s+/).join(' ');
            if (texts.some(text => shown.includes(text))) return done(true);
            if (remaining === 0) return done(false);
            button.click();
            afterRender(() => next(remaining - 1));
        }};
        next(maxEvents);"
    );

    let button = page.find("button", "Step").await?.to_json()?;
    let element = page.find(role, name).await?.to_json()?;
    let arguments = vec![button, element, json!(texts), json!(MAX_EVENTS)];
    let was_found: bool = page.driver().execute_async(&script, arguments).await?.convert()?;
    assert!(was_found, "none of {texts:?} is in the {role} {name:?} after {MAX_EVENTS} events");
    Ok(())
}
