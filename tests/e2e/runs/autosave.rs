//! Autosave keeps every action, even if you leave right away, interrupt a run that is opening, or
//! use two tabs.

use driver::{Outcome, Page, Window};
use kvorum_playground::{Archive, ArchivedBranch, Playground};
use serde_json::{Value, json};
use test_support::sweep;
use thirtyfour::error::WebDriverResult;

/// A five-node cluster with seed 42, paused at time zero.
const PAUSED: &str = "?seed=42&paused";

/// Keeps every write from committing, so that unloading the page aborts it.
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

/// Summarizes a run in the browser's storage. Write one as `seed(42).with_actions(1)`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct SavedRun {
    seed: u64,
    actions: usize,
}

impl SavedRun {
    fn with_actions(self, actions: usize) -> Self {
        Self { actions, ..self }
    }
}

fn seed(seed: u64) -> SavedRun {
    SavedRun { seed, actions: 0 }
}

#[tokio::test]
#[ignore = "thorough"]
async fn autosave_reconnects_after_losing_its_database_connection() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            page.click_node_button(2, "Kill").await?;
            wait_for_saved_runs(page, &[seed(42).with_actions(1)]).await?;

            page.run_js(LOSE_CONNECTION).await?;
            page.click_node_button(3, "Kill").await?;

            // Don't read the storage until the app has tried to save, or the test's own connection
            // would be the one that's closed.
            page.wait_for_js("a lost connection", "() => window.isConnectionLost", &[]).await?;
            wait_for_saved_runs(page, &[seed(42).with_actions(2)]).await
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn an_action_just_before_a_reload_is_saved() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            page.find("button", "Kill n2").await?;

            // Alternately kill and restart n2, reloading right after each click.
            for round in 1..=sweep::size(3, 9) {
                let verb = if round % 2 == 1 { "Kill" } else { "Restart" };
                page.click_node_button(2, verb).await?;
                page.reload().await?;

                // Wait for the saved run, because the placeholder cluster also has a *Kill n2*
                // button.
                page.wait_for_text("n2 is killed").await?;
                let next_verb = if round % 2 == 1 { "Restart" } else { "Kill" };
                page.find("button", &format!("{next_verb} n2")).await?;
                assert_eq!(only_saved_run(page).await?.actions, round);
            }
            Ok(())
        })
        .await
}

#[tokio::test]
async fn an_action_survives_a_reload_that_aborts_its_write() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            page.click_node_button(2, "Kill").await?;
            wait_for_saved_runs(page, &[seed(42).with_actions(1)]).await?;

            // Reload while the second action is being written.
            page.run_js(STALL_WRITES).await?;
            page.click_node_button(3, "Kill").await?;
            page.wait_for_js("a write", "() => window.isWriting", &[]).await?;
            page.reload().await?;

            page.find("button", "Restart n3").await?;
            wait_for_saved_runs(page, &[seed(42).with_actions(2)]).await
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn an_action_just_before_leaving_the_page_is_saved() -> Outcome {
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

/// Closing a tab discards the backup in session storage, so the action has to reach IndexedDB.
#[tokio::test]
#[ignore = "thorough"]
async fn an_action_just_before_closing_the_tab_is_saved() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            // Open a spare tab, so that the browser stays open.
            let first = page.driver().window().await?;
            page.driver().new_tab().await?;
            page.switch_to_tab(first).await?;

            page.click_node_button(2, "Kill").await?;
            page.driver().close_window().await?;

            // The spare tab finds the run.
            let other = page.driver().windows().await?.remove(0);
            page.switch_to_tab(other).await?;
            page.open_app("?seed=9&paused").await?;
            page.click_menu_item("Saved runs…").await?;
            page.find("button", "Open 5 nodes, seed 42").await?;
            assert_eq!(only_saved_run(page).await?, seed(42).with_actions(1));
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn interrupting_a_run_while_it_opens_does_not_overwrite_it() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            create_two_saved_runs(page).await?;

            // Interrupt it by creating a cluster. The next action goes to the new run.
            start_opening_and_stall(page, "5 nodes, seed 42").await?;
            create_three_node_cluster(page, "8").await?;
            cancel_opening(page).await?;
            page.click_node_button(1, "Kill").await?;
            wait_for_saved_runs(
                page,
                &[seed(8).with_actions(1), seed(9).with_actions(1), seed(42).with_actions(1)],
            )
            .await?;

            // Interrupt it with *Stop*. The next action goes to the run that was on screen.
            start_opening_and_stall(page, "5 nodes, seed 42").await?;
            cancel_opening(page).await?;
            page.click_node_button(2, "Kill").await?;
            wait_for_saved_runs(
                page,
                &[seed(8).with_actions(2), seed(9).with_actions(1), seed(42).with_actions(1)],
            )
            .await?;

            // Interrupt it by following a link. The next action goes to the link's run.
            let link = Playground::new(3, 10).bookmark().to_fragment();
            start_opening_and_stall(page, "5 nodes, seed 42").await?;
            page.run_js(&format!("location.hash = '{link}'")).await?;
            unfreeze_app(page).await?;
            page.find("button", "Kill n1").await?;
            page.click_node_button(1, "Kill").await?;
            wait_for_saved_runs(
                page,
                &[
                    seed(8).with_actions(2),
                    seed(9).with_actions(1),
                    seed(10).with_actions(1),
                    seed(42).with_actions(1),
                ],
            )
            .await?;

            // Let it finish opening. Only now does the run with seed 42 get a second action.
            start_opening_and_stall(page, "5 nodes, seed 42").await?;
            unfreeze_app(page).await?;
            page.click_node_button(5, "Kill").await?;
            wait_for_saved_runs(
                page,
                &[
                    seed(8).with_actions(2),
                    seed(9).with_actions(1),
                    seed(10).with_actions(1),
                    seed(42).with_actions(2),
                ],
            )
            .await
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn two_tabs_that_start_from_one_run_save_separate_copies() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            page.click_node_button(1, "Kill").await?;
            wait_for_saved_runs(page, &[seed(42).with_actions(1)]).await?;

            // Duplicate the tab, including its session storage, and kill n2 there.
            let first = page.driver().window().await?;
            page.run_js("window.open(location.href)").await?;
            let second = page.driver().windows().await?;
            let second = second.into_iter().find(|tab| *tab != first).expect("another tab");
            page.switch_to_tab(second.clone()).await?;
            page.click_node_button(2, "Kill").await?;
            wait_for_saved_runs(page, &[seed(42).with_actions(2)]).await?;

            // The first tab kills n3 and n4, and reloads its own copy.
            page.switch_to_tab(first.clone()).await?;
            page.click_node_button(3, "Kill").await?;
            page.click_node_button(4, "Kill").await?;
            page.reload().await?;
            page.find("button", "Restart n4").await?;
            assert!(
                page.find_all("button", "Restart n2").await?.is_empty(),
                "only the other tab did that"
            );
            wait_for_saved_runs(page, &[seed(42).with_actions(2), seed(42).with_actions(3)])
                .await?;

            // The second tab reloads its own copy too.
            page.switch_to_tab(second).await?;
            page.reload().await?;
            page.find("button", "Restart n2").await?;
            assert!(
                page.find_all("button", "Restart n4").await?.is_empty(),
                "only the other tab did that"
            );
            Ok(())
        })
        .await
}

/// Version 0.1.0 stored a tab's run in session storage as the ID followed by the query, with no
/// `line`. Both branches of the recorded run replay differently in this version.
#[tokio::test]
async fn a_tab_left_open_since_version_0_1_restores_its_run() -> Outcome {
    let runs = include_str!("../../recorded/0.1.0/stored-runs.json");
    let link = format!("#{}", Playground::new(3, 10).bookmark().to_fragment());
    Window::LAPTOP
        .open(PAUSED, async |page| {
            // Wait for the app to create its database, and fill it with the old entries.
            page.click_menu_item("Saved runs…").await?;
            page.wait_for_text("No earlier runs yet").await?;
            run_on_storage(page, &format!("{runs}.forEach((run) => runs.put(run))")).await?;

            // The run is restored even if the URL still has a link that the tab opened earlier.
            for hash in ["", &link] {
                let remember = format!(
                    "history.replaceState(null, '', location.pathname + location.search + '{hash}');
                    sessionStorage.setItem('kvorum-run', '0b06ec785b0656ca' + location.search);
                    sessionStorage.setItem('kvorum-link', '{hash}');
                    // Keep the current version from overwriting these as it unloads.
                    Storage.prototype.setItem = () => undefined;"
                );
                page.run_js(&remember).await?;
                page.reload().await?;
                page.wait_for_text_in("timer", "Cluster time", "9.400").await?;
            }

            // Continue branch A, and reload.
            page.click("tab", "Branches").await?;
            page.click("button", "Show branch A").await?;
            page.wait_for_text("replays the branch differently, starting at event").await?;
            page.click_node_button(1, "Kill").await?;
            page.reload().await?;
            page.find("button", "Restart n1").await?;

            // Both branches are still saved, with five and six actions.
            let all = run_on_storage(page, "").await?;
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

#[tokio::test]
#[ignore = "thorough"]
async fn unreadable_storage_entries_can_be_deleted() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            page.click_node_button(1, "Kill").await?;
            wait_for_saved_runs(page, &[seed(42).with_actions(1)]).await?;

            // Add an invalid entry with each type of key that IndexedDB allows.
            let entries =
                "[{ id: 7 }, { id: 'x' }, { id: [1, 'a'], text: 'b' }, { id: new Date(0) },
                { id: new Uint8Array([1, 2]).buffer, name: 'c' }]";
            run_on_storage(page, &format!("{entries}.forEach(entry => runs.put(entry))")).await?;

            page.open_app("?seed=9&paused").await?;
            page.click_menu_item("Saved runs…").await?;
            page.find("button", "Open 5 nodes, seed 42").await?;

            // The dialog names each entry by its key, as JSON.
            let date = "\"1970-01-01T00:00:00.000Z\"";
            for key in ["7", "\"x\"", "[1,\"a\"]", date, "{}"] {
                page.click("button", &format!("Delete entry {key}")).await?;
                page.wait_until_gone("button", &format!("Delete entry {key}")).await?;
            }

            page.find("button", "Open 5 nodes, seed 42").await?;

            // The run on screen is also stored, although it has no actions.
            page.wait_for("two stored runs", async || {
                let remaining = run_on_storage(page, "").await?;
                Ok(remaining.as_array().map(Vec::len) == Some(2))
            })
            .await?;
            Ok(())
        })
        .await
}

/// Saves runs with seeds 42 and 9, each with one action, and leaves the second on screen.
async fn create_two_saved_runs(page: &Page) -> Outcome {
    page.click_node_button(1, "Kill").await?;
    wait_for_saved_runs(page, &[seed(42).with_actions(1)]).await?;
    page.submit_console_command("cluster 3 seed 9").await?;
    page.wait_until_gone("group", "n4").await?;
    page.click_node_button(3, "Kill").await?;
    wait_for_saved_runs(page, &[seed(9).with_actions(1), seed(42).with_actions(1)]).await
}

/// Starts opening a saved run, with the app frozen so that it never finishes.
async fn start_opening_and_stall(page: &Page, name: &str) -> WebDriverResult<()> {
    page.press_keys("r").await?;
    let open = page.find("button", &format!("Open {name}")).await?;
    freeze_app(page).await?;
    page.click_element(&open).await?;
    page.find("progressbar", "Opening the run").await.map(drop)
}

async fn create_three_node_cluster(page: &Page, seed: &str) -> WebDriverResult<()> {
    page.click("button", "New cluster (Faults drawer)").await?;
    page.click("radio", "3 nodes").await?;
    page.fill("Seed", seed).await?;
    page.click("button", "Create").await?;
    page.wait_until_gone("dialog", "New cluster").await
}

/// Clicks *Stop* if the run is still opening, and unfreezes the app.
async fn cancel_opening(page: &Page) -> WebDriverResult<()> {
    if let Some(stop) = page.find_all("button", "Stop").await?.first() {
        page.click_element(stop).await?;
    }
    page.wait_until_gone("progressbar", "Opening the run").await?;
    unfreeze_app(page).await
}

/// Makes the app believe that it's hidden, which stops its work, without firing an event.
async fn freeze_app(page: &Page) -> WebDriverResult<()> {
    let script = "Object.defineProperty(document, 'visibilityState', { configurable: true, get: () \
        => 'hidden' })";
    page.run_js(script).await.map(drop)
}

async fn unfreeze_app(page: &Page) -> WebDriverResult<()> {
    page.run_js("delete document.visibilityState").await.map(drop)
}

/// Waits until the storage holds exactly these runs, ignoring runs without actions.
async fn wait_for_saved_runs(page: &Page, expected: &[SavedRun]) -> Outcome {
    let what = format!("a storage with exactly {expected:?}");
    page.wait_for(&what, async || Ok(saved_runs(page).await? == expected)).await?;
    Ok(())
}

/// Asserts that exactly one saved run has actions, and returns it.
async fn only_saved_run(page: &Page) -> WebDriverResult<SavedRun> {
    let runs = saved_runs(page).await?;
    assert_eq!(runs.len(), 1, "{runs:?}");
    Ok(runs[0])
}

/// Returns the saved runs that have actions, sorted by seed.
async fn saved_runs(page: &Page) -> WebDriverResult<Vec<SavedRun>> {
    let all = run_on_storage(page, "").await?;
    let texts = all.as_array().into_iter().flatten();
    let texts =
        texts.filter(|run| run["idle"] == json!(false)).filter_map(|run| run["text"].as_str());
    let run = |text: &str| {
        let archive = Archive::parse(text).expect("a valid archive");
        let recording = &archive.branches[archive.current].recording;
        SavedRun { seed: recording.cluster_config.seed, actions: recording.actions.len() }
    };
    let mut runs: Vec<SavedRun> = texts.map(run).collect();
    runs.sort_unstable();
    Ok(runs)
}

/// Runs `script` with the IndexedDB object store as `runs`, and then returns all of its entries.
async fn run_on_storage(page: &Page, script: &str) -> WebDriverResult<Value> {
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
