//! Saving of runs: when the page is closed at once, when another run is started during an opening,
//! and in two tabs with the same run.

use driver::{Outcome, Page, Window};
use kvorum_playground::{Archive, ArchivedBranch, Input, Playground};
use serde_json::{Value, json};
use test_support::sweep;
use thirtyfour::error::WebDriverResult;

/// Paused at the beginning.
const PAUSED: &str = "?seed=42&paused";

/// Keeps every write from being committed, so that the end of the page aborts it.
const STALL_WRITES: &str = "IDBTransaction.prototype.commit = function () {
    const stall = () => { this.objectStore('runs').count().onsuccess = stall; };
    stall();
    window.isWriting = true;
}";

/// Closes the connection before its next transaction, as iOS does with a page in the background.
const LOSE_CONNECTION: &str = "const begin = IDBDatabase.prototype.transaction;
    IDBDatabase.prototype.transaction = function (stores, mode) {
        if (mode === 'readwrite') {
            IDBDatabase.prototype.transaction = begin;
            this.close();
            window.isConnectionLost = true;
        }
        return begin.call(this, stores, mode);
    }";

#[tokio::test]
async fn a_lost_connection_is_opened_again() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            page.click_node_button(2, "Kill").await?;
            are_kept(page, &[(42, 1)]).await?;
            page.run_js(LOSE_CONNECTION).await?;
            page.click_node_button(3, "Kill").await?;
            // A look at the storage before the page saves would lose the test's own connection.
            page.wait_for_js("a lost connection", "() => window.isConnectionLost", &[]).await?;
            are_kept(page, &[(42, 2)]).await
        })
        .await
}

#[tokio::test]
async fn an_action_just_before_a_reload_is_kept() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            page.find("button", "Kill n2").await?;
            for round in 1..=sweep::size(3, 9) {
                let verb = if round % 2 == 1 { "Kill" } else { "Restart" };
                page.click_node_button(2, verb).await?;
                page.reload().await?;
                // The cluster that is shown until the run has opened has a button that kills n2
                // too.
                page.wait_for_text("n2 is killed").await?;
                let now = if round % 2 == 1 { "Restart" } else { "Kill" };
                page.find("button", &format!("{now} n2")).await?;
                let (_, actions) = only_run(page).await?;
                assert_eq!(actions, round, "in one entry");
            }
            Ok(())
        })
        .await
}

#[tokio::test]
async fn an_action_whose_write_is_in_progress_at_a_reload_is_kept() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            page.click_node_button(2, "Kill").await?;
            are_kept(page, &[(42, 1)]).await?;
            page.run_js(STALL_WRITES).await?;
            page.click_node_button(3, "Kill").await?;
            page.wait_for_js("a write", "() => window.isWriting", &[]).await?;
            page.reload().await?;
            page.find("button", "Restart n3").await?;
            are_kept(page, &[(42, 2)]).await
        })
        .await
}

#[tokio::test]
async fn an_action_just_before_leaving_the_page_is_kept() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            for node in [2, 3] {
                page.click_node_button(node, "Kill").await?;
                page.open_blank_page().await?;
                page.go_back().await?;
                page.find("button", &format!("Restart n{node}")).await?;
            }
            Ok(())
        })
        .await
}

/// The backup in session storage is lost with the tab.
#[tokio::test]
async fn an_action_just_before_the_tab_is_closed_is_among_the_runs() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            let first = page.driver().window().await?;
            page.driver().new_tab().await?;
            page.switch_to_tab(first).await?;
            page.click_node_button(2, "Kill").await?;
            page.driver().close_window().await?;
            let other = page.driver().windows().await?.remove(0);
            page.switch_to_tab(other).await?;
            page.open_app("?seed=9&paused").await?;
            page.click_menu_item("Saved runs…").await?;
            page.find("button", "Open 5 nodes, seed 42").await?;
            assert_eq!(only_run(page).await?, (42, 1));
            Ok(())
        })
        .await
}

#[tokio::test]
async fn an_action_just_before_a_new_cluster_is_among_the_runs() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            page.click_node_button(2, "Kill").await?;
            page.submit_console_command("cluster 3 seed 9").await?;
            page.wait_until_gone("group", "n4").await?;
            page.click_menu_item("Saved runs…").await?;
            page.find("button", "Open 5 nodes, seed 42").await?;
            Ok(())
        })
        .await
}

/// A run that is being opened stays stored, whatever is done meanwhile.
#[tokio::test]
async fn nothing_done_during_an_opening_replaces_the_stored_run() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            two_runs(page).await?;

            // A new cluster.
            open_and_hold(page, "5 nodes, seed 42").await?;
            new_cluster(page, "8").await?;
            give_up(page).await?;
            page.click_node_button(1, "Kill").await?;
            are_kept(page, &[(8, 1), (9, 1), (42, 1)]).await?;

            // Only stopping the opening.
            open_and_hold(page, "5 nodes, seed 42").await?;
            give_up(page).await?;
            page.click_node_button(2, "Kill").await?;
            are_kept(page, &[(8, 2), (9, 1), (42, 1)]).await?;

            // Another link.
            let link = Playground::new(3, 10).bookmark().to_fragment();
            open_and_hold(page, "5 nodes, seed 42").await?;
            page.run_js(&format!("location.hash = '{link}'")).await?;
            let_time_pass(page, true).await?;
            page.find("button", "Kill n1").await?;
            page.click_node_button(1, "Kill").await?;
            are_kept(page, &[(8, 2), (9, 1), (10, 1), (42, 1)]).await?;

            // Nothing else: the run continues in one entry.
            open_and_hold(page, "5 nodes, seed 42").await?;
            let_time_pass(page, true).await?;
            page.click_node_button(5, "Kill").await?;
            are_kept(page, &[(8, 2), (9, 1), (10, 1), (42, 2)]).await
        })
        .await
}

#[tokio::test]
async fn two_tabs_with_the_same_run_keep_it_apart() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            page.click_node_button(1, "Kill").await?;
            are_kept(page, &[(42, 1)]).await?;
            let first = page.driver().window().await?;
            // A duplicate of this tab, with its session storage.
            page.run_js("window.open(location.href)").await?;
            let second = page.driver().windows().await?;
            let second = second.into_iter().find(|tab| *tab != first).expect("another tab");
            page.switch_to_tab(second.clone()).await?;
            page.click_node_button(2, "Kill").await?;
            are_kept(page, &[(42, 2)]).await?;

            page.switch_to_tab(first.clone()).await?;
            page.click_node_button(3, "Kill").await?;
            page.click_node_button(4, "Kill").await?;
            page.reload().await?;
            page.find("button", "Restart n4").await?;
            assert!(page.find_all("button", "Restart n2").await?.is_empty(), "it is the other's");
            are_kept(page, &[(42, 2), (42, 3)]).await?;

            page.switch_to_tab(second).await?;
            page.reload().await?;
            page.find("button", "Restart n2").await?;
            assert!(page.find_all("button", "Restart n4").await?.is_empty(), "it is the other's");
            Ok(())
        })
        .await
}

/// Simulates storage that answers late, as on a busy machine.
#[tokio::test]
async fn what_is_done_before_the_run_of_the_tab_is_back_is_done_to_it() -> Outcome {
    const LATE: &str =
        "const handler = Object.getOwnPropertyDescriptor(IDBRequest.prototype, 'onsuccess');
        const later = does => event => setTimeout(() => does(event), 700);
        Object.defineProperty(IDBOpenDBRequest.prototype, 'onsuccess', {
            get() { return handler.get.call(this); },
            set(does) { handler.set.call(this, does && later(does)); },
        })";
    Window::LAPTOP
        .open(PAUSED, async |page| {
            page.click_node_button(1, "Kill").await?;
            are_kept(page, &[(42, 1)]).await?;
            page.add_init_script(LATE).await?;
            page.reload().await?;
            page.click_node_button(2, "Kill").await?;
            page.find("button", "Restart n1").await?;
            page.find("button", "Restart n2").await?;
            are_kept(page, &[(42, 2)]).await
        })
        .await
}

/// Uses the storage entries of version 0.1.0, whose tab remembered its run without a `line` and
/// with the query right behind the id. Both branches of that run replay differently in this
/// version.
#[tokio::test]
async fn a_tab_that_was_open_during_an_update_shows_its_run() -> Outcome {
    let runs = include_str!("../../recorded/0.1.0/stored-runs.json");
    let link = format!("#{}", Playground::new(3, 10).bookmark().to_fragment());
    Window::LAPTOP
        .open(PAUSED, async |page| {
            page.click_menu_item("Saved runs…").await?;
            page.wait_for_text("No earlier runs yet").await?;
            stored(page, &format!("{runs}.forEach((run) => runs.put(run))")).await?;
            // A link that the tab opened before is still in its address.
            for hash in ["", &link] {
                let remember = format!(
                    "history.replaceState(null, '', location.pathname + location.search + '{hash}');
                    sessionStorage.setItem('kvorum-run', '0b06ec785b0656ca' + location.search);
                    sessionStorage.setItem('kvorum-link', '{hash}');
                    // The page that goes is not of that version, and must not add to it.
                    Storage.prototype.setItem = () => undefined;"
                );
                page.run_js(&remember).await?;
                page.reload().await?;
                page.wait_for_text_in("timer", "Cluster time", "9.400").await?;
            }
            page.click("tab", "Branches").await?;
            page.click("button", "Show branch A").await?;
            page.wait_for_text("replays the branch differently, starting at event").await?;
            page.click_node_button(1, "Kill").await?;
            page.reload().await?;
            page.find("button", "Restart n1").await?;
            let all = stored(page, "").await?;
            let texts = all.as_array().into_iter().flatten().filter_map(|run| run["text"].as_str());
            let branches = texts.filter_map(|text| Archive::parse(text).ok()).map(|run| {
                let actions = |branch: &ArchivedBranch| branch.recording.actions.len();
                run.branches.iter().map(actions).collect::<Vec<_>>()
            });
            assert!(
                branches.clone().any(|actions| actions == [5, 6]),
                "{:?}",
                branches.collect::<Vec<_>>()
            );
            Ok(())
        })
        .await
}

/// Keys of any type.
#[tokio::test]
async fn what_cannot_be_read_can_be_deleted() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            page.click_node_button(1, "Kill").await?;
            are_kept(page, &[(42, 1)]).await?;
            let entries =
                "[{ id: 7 }, { id: 'x' }, { id: [1, 'a'], text: 'b' }, { id: new Date(0) },
                { id: new Uint8Array([1, 2]).buffer, name: 'c' }]";
            stored(page, &format!("{entries}.forEach(entry => runs.put(entry))")).await?;
            page.open_app("?seed=9&paused").await?;
            page.click_menu_item("Saved runs…").await?;
            page.find("button", "Open 5 nodes, seed 42").await?;
            let date = "\"1970-01-01T00:00:00.000Z\"";
            for key in ["7", "\"x\"", "[1,\"a\"]", date, "{}"] {
                page.click("button", &format!("Delete entry {key}")).await?;
                page.wait_until_gone("button", &format!("Delete entry {key}")).await?;
            }
            page.find("button", "Open 5 nodes, seed 42").await?;
            // The shown run is stored too, although it has no actions.
            page.wait_until("two stored runs", async || {
                let left = stored(page, "").await?;
                Ok((left.as_array().map(Vec::len) == Some(2)).then_some(()))
            })
            .await?;
            Ok(())
        })
        .await
}

/// A file may be larger than what a browser can store.
#[tokio::test]
async fn a_run_that_is_too_long_to_be_kept_says_so_and_its_file_opens() -> Outcome {
    let mut playground = Playground::new(3, 9);
    for number in 0..900 {
        let line = format!("set key{number} {}", "x".repeat(40));
        playground.apply(Input::Console(format!("{line} &"))).expect("a request");
    }
    let mut archive: Archive = playground.archive();
    archive.branches = vec![archive.branches[0].clone(); 100];
    let text = archive.to_string();
    assert!(text.len() > 5_000_000, "{}", text.len());
    let file = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("long.kvorum");
    std::fs::write(&file, &text)?;
    Window::LAPTOP
        .open(PAUSED, async |page| {
            page.press_keys("s").await?;
            page.find("dialog", "Share this run").await?;
            page.run_js("document.querySelector('dialog[open] input[type=file]').id = 'file'")
                .await?;
            let field = page.driver().find(thirtyfour::By::Id("file")).await?;
            field.send_keys(file.to_string_lossy()).await?;
            page.wait_until_gone("group", "n4").await?;
            page.wait_for_text("This run has grown too long to store in your browser").await?;
            page.find("button", "Save as file").await?;
            page.click("button", "OK: close this message").await?;
            Ok(())
        })
        .await
}

/// Two stored runs with one action each, of the seeds 42 and 9; that of 9 is shown.
async fn two_runs(page: &Page) -> Outcome {
    page.click_node_button(1, "Kill").await?;
    are_kept(page, &[(42, 1)]).await?;
    page.submit_console_command("cluster 3 seed 9").await?;
    page.wait_until_gone("group", "n4").await?;
    page.click_node_button(3, "Kill").await?;
    are_kept(page, &[(9, 1), (42, 1)]).await
}

/// Starts to open a stored run, and holds the opening: no time passes on a hidden page.
async fn open_and_hold(page: &Page, name: &str) -> WebDriverResult<()> {
    page.press_keys("r").await?;
    let open = page.find("button", &format!("Open {name}")).await?;
    let_time_pass(page, false).await?;
    page.click_element(&open).await?;
    page.find("progressbar", "Opening the run").await.map(drop)
}

/// Starts a cluster of three nodes in the dialog.
async fn new_cluster(page: &Page, seed: &str) -> WebDriverResult<()> {
    page.click("button", "New cluster (Faults drawer)").await?;
    page.click("radio", "3 nodes").await?;
    page.fill("Seed", seed).await?;
    page.click("button", "Create").await?;
    page.wait_until_gone("dialog", "New cluster").await
}

/// Stops the running job, unless it has ended.
async fn give_up(page: &Page) -> WebDriverResult<()> {
    if let Some(stop) = page.find_all("button", "Stop").await?.first() {
        page.click_element(stop).await?;
    }
    page.wait_until_gone("progressbar", "Opening the run").await?;
    let_time_pass(page, true).await
}

/// Makes the page believe that it is hidden, without an event.
async fn let_time_pass(page: &Page, does: bool) -> WebDriverResult<()> {
    let script = if does {
        "delete document.visibilityState"
    } else {
        "Object.defineProperty(document, 'visibilityState', { configurable: true, get: () => \
         'hidden' })"
    };
    page.run_js(script).await.map(drop)
}

/// Waits until exactly these runs are stored: the seed of each, and its number of actions.
async fn are_kept(page: &Page, expected: &[(u64, usize)]) -> Outcome {
    let what = format!("a storage with exactly {expected:?}");
    page.wait_until(&what, async || Ok((kept(page).await? == expected).then_some(()))).await?;
    Ok(())
}

/// The only stored run with actions.
async fn only_run(page: &Page) -> WebDriverResult<(u64, usize)> {
    let runs = kept(page).await?;
    assert_eq!(runs.len(), 1, "{runs:?}");
    Ok(runs[0])
}

/// The stored runs with actions.
async fn kept(page: &Page) -> WebDriverResult<Vec<(u64, usize)>> {
    let all = stored(page, "").await?;
    let texts = all.as_array().into_iter().flatten();
    let texts =
        texts.filter(|run| run["idle"] == json!(false)).filter_map(|run| run["text"].as_str());
    let run = |text: &str| {
        let archive = Archive::parse(text).expect("it was kept");
        let recording = &archive.branches[archive.current].recording;
        (recording.cluster_config.seed, recording.actions.len())
    };
    let mut runs: Vec<(u64, usize)> = texts.map(run).collect();
    runs.sort_unstable();
    Ok(runs)
}

/// Runs a script on the storage, and returns the stored runs.
async fn stored(page: &Page, script: &str) -> WebDriverResult<Value> {
    let script = format!(
        "const done = arguments[0];
        const open = indexedDB.open('kvorum');
        // Only the page creates the database.
        open.onupgradeneeded = () => open.transaction.abort();
        open.onerror = () => done([]);
        open.onsuccess = () => {{
            const change = open.result.transaction('runs', 'readwrite');
            const runs = change.objectStore('runs');
            {script};
            const all = runs.getAll();
            change.oncomplete = () => {{ open.result.close(); done(all.result); }};
        }};"
    );
    Ok(page.driver().execute_async(&script, Vec::new()).await?.json().clone())
}
