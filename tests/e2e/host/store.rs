//! Tests the app's view of a live store, which is a server with a data folder.

use std::cell::{Cell, RefCell};
use std::path::Path;
use std::time::Duration;

use driver::monkey::executor::StepExecutor;
use driver::monkey::step::{Step, StepGenerator};
use driver::serve::{CURL_GET, CURL_SET, GET_RESPONSE, SET_RESPONSE};
use driver::{KvorumServer, Outcome, Page, Window, stories};
use kvorum_determinism::rng::Rng;
use test_server::{CheckedClients, Client};
use test_support::sweep;
use tokio::time::sleep;

use super::servers::{Proxy, curl_at};
use crate::binary;

/// How many keys the checked clients read and write.
const KEY_COUNT: u64 = 6;

/// Whether the button with this name modifies the store. In *Data*, the name includes the key.
fn is_write_button(name: &str) -> bool {
    let words: Vec<_> = name.split(' ').collect();
    matches!(words[..], ["Set" | "Delete"] | ["Set" | "Delete", _])
        || ["Compare-and-set", "Empty it"].contains(&name)
}

async fn start_store(folder: &Path) -> (KvorumServer, String) {
    let (server, address) =
        binary::serve(binary::command(&["--data"]).arg(folder.join("shop"))).await;
    (server, address.replace("localhost", "127.0.0.1"))
}

#[tokio::test]
async fn a_write_survives_pause_undo_discarded_history_and_a_lesson() -> Outcome {
    let folder = tempfile::tempdir()?;
    let (_server, address) = start_store(folder.path()).await;
    let curl = async |line: &str| curl_at(line, &address).await;
    let story = async |page: &Page| {
        page.wait_for_text("Live store in").await?;
        page.wait_for_leader_except(&[]).await?;

        // Killing a node affects the real store.
        page.click_node_button(5, "Kill").await?;
        page.click("button", "Change it").await?;
        page.find("button", "Restart n5").await?;
        assert!(curl("curl http://localhost:8080/cluster").await.contains("down"));

        // Pausing affects only the page, so the store still accepts a write.
        page.click("button", "Pause").await?;
        assert_eq!(curl(CURL_SET).await, SET_RESPONSE);
        page.click("button", "Copy: catch up").await?;
        page.wait_for_text("Live store in").await?;

        // Undo switches the page to a copy, and the store keeps the write.
        page.click("button", "Undo").await?;
        page.wait_for_text("You're working on a copy").await?;
        assert_eq!(curl(CURL_GET).await, GET_RESPONSE);

        // Starting over asks for confirmation first.
        page.click("button", "Show the store").await?;
        page.click("button", "Start over").await?;
        page.find("dialog", "Empty the store?").await?;
        page.click("button", "Keep the data").await?;

        // Large values make the server discard its older history.
        let large = CURL_SET.replace("myKey", "large").replace("myValue", &"x".repeat(60_000));
        for _ in 0..6 {
            assert_eq!(curl(&large).await, SET_RESPONSE);
        }
        page.wait_for_text("older history was discarded").await?;
        page.reload().await?;
        page.wait_for_text("older history was discarded").await?;

        // Neither opening a lesson nor leaving the page affects the store.
        stories::open_lesson(page, "One copy is not enough").await?;
        page.wait_for_text("Only on this page").await?;
        assert_eq!(curl(CURL_GET).await, GET_RESPONSE);
        page.open_blank_page().await?;
        assert_eq!(curl(CURL_GET).await, GET_RESPONSE);
        Ok(())
    };
    Window::LAPTOP.open_at(&format!("{address}/?speed=1000"), story).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn an_example_key_that_the_store_uses_is_prefilled_only_in_a_copy() -> Outcome {
    let folder = tempfile::tempdir()?;
    let (_server, address) = start_store(folder.path()).await;
    Client::from_url(&address).fetch_ok("GET /set?key=city&value=Bergen", "");
    let story = async |page: &Page| {
        // The key field normally suggests `city`, but one click would overwrite the real value.
        let has_key = |key| format!("() => document.getElementById('key').value == '{key}'");
        page.wait_for_text("Live store in").await?;
        page.wait_for_js("no key", &has_key(""), &[]).await?;

        // Undoing an action switches to a copy, where it's safe to suggest the key.
        page.click_node_button(5, "Kill").await?;
        page.click("button", "Change it").await?;
        page.find("button", "Restart n5").await?;
        page.click("button", "Undo").await?;
        page.wait_for_text("You're working on a copy").await?;
        page.wait_for_js("the example's key", &has_key("city"), &[]).await?;

        page.click("button", "Show the store").await?;
        page.wait_for_js("no key again", &has_key(""), &[]).await?;
        Ok(())
    };
    Window::LAPTOP.open_at(&format!("{address}/?speed=1000"), story).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn deleting_a_key_asks_first_and_undo_does_not_claim_to_restore_it() -> Outcome {
    let folder = tempfile::tempdir()?;
    let (_server, address) = start_store(folder.path()).await;
    let client = || Client::from_url(&address);
    client().fetch_ok("GET /set?key=city&value=Bergen", "");
    let story = async |page: &Page| {
        page.wait_for_text("Live store in").await?;
        page.click("button", "Data").await?;

        page.click("button", "Delete city").await?;
        page.wait_for_text_in("dialog", "Delete from the live store?", "“city”").await?;
        page.click("button", "Keep the key").await?;
        client().assert_response("GET /get?key=city", 200, "Bergen");

        page.click("button", "Delete city").await?;
        page.click("button", "Delete it").await?;
        page.wait_until_gone("button", "Delete city").await?;

        page.click("button", "Undo").await?;
        page.wait_for_text("Undo can't take back a change to the real store").await?;
        page.wait_for_text("The real store hasn't gone back.").await?;
        assert_eq!(client().fetch_ok("GET /dump", ""), "");
        Ok(())
    };
    Window::LAPTOP.open_at(&format!("{address}/?speed=1000"), story).await
}

/// Takes up to 20 random steps in the app, avoiding the controls that are meant to modify keys.
async fn use_random_controls(page: &Page, seed: u64) -> Outcome {
    let mut executor = StepExecutor::open_app(page, (1440, 900), "?speed=200").await?;
    let mut steps = StepGenerator::new(seed);
    for _ in 0..20 {
        let Some(mut snapshot) = executor.snapshot_after_render().await? else { continue };
        assert_eq!(snapshot.crash_message, None, "seed {seed}");

        snapshot
            .controls
            .retain(|it| !is_write_button(&it.name) && it.role != "field" && it.role != "link");
        let step = loop {
            let (step, _) = steps.next_step(&snapshot);
            if matches!(step, Step::Click { .. } | Step::Choose { .. } | Step::Drag { .. }) {
                break step;
            }
        };

        println!("seed {seed}: {step:?}");
        // The step's target may have disappeared.
        let _ = executor.perform(&step).await;
    }
    Ok(())
}

#[tokio::test]
#[ignore = "thorough"]
async fn random_clicks_change_no_key_during_concurrent_writes_and_server_restarts() -> Outcome {
    let folder = tempfile::tempdir()?;
    let (server, address) = start_store(folder.path()).await;
    Client::from_url(&address).fetch_ok("GET /set?key=city&value=Bergen", "");

    // The server's address changes with each restart, so the page connects through a proxy.
    let mut proxy = Proxy::start(&address).await;
    let url = proxy.url();
    let server = RefCell::new(Some(server));
    let address = RefCell::new(address);
    let connect = || Client::from_url(&address.borrow());
    let clients = CheckedClients::default();
    let is_browser_done = Cell::new(false);

    // Writers use random keys at random intervals, and check each response.
    let writer = async |number| {
        let mut rng = Rng::new(1, number);
        while !is_browser_done.get() {
            // Each unanswered write makes its key harder to check, so write only after a read has
            // succeeded.
            let key = rng.range(0..=KEY_COUNT - 1);
            if clients.send_and_check(&mut connect(), key, false).await {
                clients.send_and_check(&mut connect(), key, true).await;
            }
            sleep(Duration::from_millis(rng.range(0..=600))).await;
        }
    };

    // Meanwhile, the browser clicks around, and the server is killed after each round.
    let story = async |page: &Page| {
        for seed in 0..sweep::size(2, 30) {
            use_random_controls(page, seed).await?;

            drop(server.take());
            let (next, next_address) = start_store(folder.path()).await;
            proxy.switch_to(&next_address).await;
            server.replace(Some(next));
            address.replace(next_address);

            // Repair any faults that the clicks caused.
            connect().fetch_ok("POST /repair", "");
        }
        Ok(())
    };

    let browser = async {
        let outcome = Window::LAPTOP.open_at(&url, story).await;
        is_browser_done.set(true);
        outcome
    };
    tokio::join!(browser, writer(1), writer(2)).0?;

    // Every key has a value that the writers can account for, and `city` is untouched.
    for key in 0..KEY_COUNT {
        assert!(clients.send_and_check(&mut connect(), key, false).await, "k{key} can't be read");
    }
    connect().assert_response("GET /get?key=city", 200, "Bergen");
    assert!(clients.acknowledged_writes.get() > 0);
    assert_eq!(clients.checker.borrow().undecided(), 0);
    Ok(())
}
