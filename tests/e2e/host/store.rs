//! The page of a store with a data folder.

use std::cell::{Cell, RefCell};
use std::path::Path;
use std::time::Duration;

use driver::monkey::executor::StepExecutor;
use driver::monkey::step::{Step, StepGenerator};
use driver::serve::{CURL_GET, CURL_SET, GET_RESPONSE, SET_RESPONSE, run_curl};
use driver::{KvorumServer, Outcome, Page, Window, stories};
use kvorum_determinism::rng::Rng;
use test_server::{CheckedClients, Client};
use test_support::sweep;
use tokio::time::sleep;

use super::class::Network;
use crate::binary;

/// The keys of a workload are among those of the judged clients.
const KEYS: u64 = 6;

/// Whether the user asks for a change of the keys with this button. In *Data*, it names its key.
fn is_write(name: &str) -> bool {
    let words: Vec<_> = name.split(' ').collect();
    matches!(words[..], ["Set" | "Delete"] | ["Set" | "Delete", _])
        || ["Compare-and-set", "Empty it"].contains(&name)
}

async fn start(folder: &Path) -> (KvorumServer, String) {
    let (hub, address) = binary::serve(binary::command(&["--data"]).arg(folder.join("shop"))).await;
    (hub, address.replace("localhost", "127.0.0.1"))
}

#[tokio::test]
async fn a_write_outlives_a_pause_undo_dropped_history_and_a_lesson() -> Outcome {
    let folder = tempfile::tempdir()?;
    let (_hub, address) = start(folder.path()).await;
    let curl = async |line: &str| run_curl(&line.replace("http://localhost:8080", &address)).await;
    let story = async |page: &Page| {
        page.wait_for_text("Live store in").await?;
        page.wait_for_leader_except(&[]).await?;
        page.click_node_button(5, "Kill").await?;
        page.find("button", "Restart n5").await?;
        assert!(curl("curl http://localhost:8080/cluster").await.contains("down"));
        page.click("button", "Pause").await?;
        assert_eq!(curl(CURL_SET).await, SET_RESPONSE);
        page.click("button", "Copy: catch up").await?;
        page.wait_for_text("Live store in").await?;
        page.click("button", "Undo").await?;
        page.wait_for_text("You're working on a copy").await?;
        assert_eq!(curl(CURL_GET).await, GET_RESPONSE);
        page.click("button", "Show the store").await?;
        page.click("button", "Start over").await?;
        page.find("dialog", "Empty the store?").await?;
        page.click("button", "Keep the data").await?;

        let large = CURL_SET.replace("myKey", "large").replace("myValue", &"x".repeat(60_000));
        for _ in 0..6 {
            assert_eq!(curl(&large).await, SET_RESPONSE);
        }
        page.wait_for_text("older history was discarded").await?;
        page.reload().await?;
        page.wait_for_text("older history was discarded").await?;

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
async fn the_example_spares_a_key_of_the_store_and_returns_on_a_copy() -> Outcome {
    let folder = tempfile::tempdir()?;
    let (_hub, address) = start(folder.path()).await;
    Client::from_url(&address).fetch_ok("GET /set?key=city&value=Bergen", "");
    let story = async |page: &Page| {
        let has_key = |key| format!("() => document.getElementById('key').value == '{key}'");
        page.wait_for_text("Live store in").await?;
        page.wait_for_js("no key", &has_key(""), &[]).await?;
        page.click_node_button(5, "Kill").await?;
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

/// Uses random controls, but asks for no change of the keys.
async fn click_around(page: &Page, seed: u64) -> Outcome {
    let mut hands = StepExecutor::open_app(page, (1440, 900), "?speed=200").await?;
    let mut steps = StepGenerator::new(seed);
    for _ in 0..20 {
        let Some(mut look) = hands.snapshot_after_render().await? else { continue };
        assert_eq!(look.crash_message, None, "seed {seed}");
        look.controls.retain(|it| !is_write(&it.name) && it.role != "field" && it.role != "link");
        let step = loop {
            let (step, _) = steps.next_step(&look);
            if matches!(step, Step::Click { .. } | Step::Choose { .. } | Step::Drag { .. }) {
                break step;
            }
        };
        println!("seed {seed}: {step:?}");
        // The step's target may have disappeared.
        let _ = hands.perform(&step).await;
    }
    Ok(())
}

#[tokio::test]
async fn random_clicks_beside_writers_and_kills_change_no_key() -> Outcome {
    let folder = tempfile::tempdir()?;
    let (hub, address) = start(folder.path()).await;
    Client::from_url(&address).fetch_ok("GET /set?key=city&value=Bergen", "");
    let mut network = Network::to(&address).await;
    let url = network.url();
    let (hub, address) = (RefCell::new(Some(hub)), RefCell::new(address));
    let connect = || Client::from_url(&address.borrow());
    let (clients, is_over) = (CheckedClients::default(), Cell::new(false));
    let writer = async |number| {
        let mut rng = Rng::new(1, number);
        while !is_over.get() {
            // Each unanswered write makes its key harder to judge.
            let key = rng.range(0..=KEYS - 1);
            if clients.send_and_check(&mut connect(), key, false).await {
                clients.send_and_check(&mut connect(), key, true).await;
            }
            sleep(Duration::from_millis(rng.range(0..=600))).await;
        }
    };
    let story = async |page: &Page| {
        for seed in 0..sweep::size(2, 30) {
            click_around(page, seed).await?;
            drop(hub.take());
            let (next, at) = start(folder.path()).await;
            network.switch_to(&at).await;
            hub.replace(Some(next));
            address.replace(at);
            connect().fetch_ok("POST /repair", "");
        }
        Ok(())
    };
    let visit = async {
        let outcome = Window::LAPTOP.open_at(&url, story).await;
        is_over.set(true);
        outcome
    };
    tokio::join!(visit, writer(1), writer(2)).0?;
    for key in 0..KEYS {
        assert!(clients.send_and_check(&mut connect(), key, false).await, "k{key} can't be read");
    }
    connect().assert_response("GET /get?key=city", 200, "Bergen");
    assert!(clients.acknowledged_writes.get() > 0 && clients.checker.borrow().undecided() == 0);
    Ok(())
}
