//! Loading runs from the browser's storage, files, and links, including damaged and outdated ones.

use std::path::Path;

use driver::stories::{self, FAST_QUERY, read_share_dialog, wait_until_saved};
use driver::{Outcome, Page, Site, Window};
use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Playground, Speed};
use thirtyfour::error::WebDriverResult;

#[tokio::test]
async fn a_run_continues_after_a_reload() -> Outcome {
    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&format!("{}{FAST_QUERY}", site.url()), stories::check_run_survives_reload)
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_corrupted_saved_run_is_reported_and_can_be_deleted() -> Outcome {
    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&format!("{}{FAST_QUERY}", site.url()), async |page| {
            // Save a run with one action.
            let leader = page.wait_for_leader_except(&[]).await?;
            page.click_node_button(leader, "Kill").await?;
            page.click("button", "Pause").await?;
            let (_, digest, _) = read_share_dialog(page).await?;
            wait_until_saved(page, &digest).await?;

            // Tamper with that action in the storage, and reload.
            for_each_saved_run(page, "run.text = run.text.replace('kill', 'pause'); runs.put(run)")
                .await?;
            page.reload().await?;
            page.wait_for_text("Couldn't open the saved run").await?;
            page.wait_for_text("damaged").await?;

            // The app still works, and can delete the corrupted run.
            page.click("button", "OK: close this message").await?;
            page.wait_for_leader_except(&[]).await?;
            page.click_menu_item("Saved runs…").await?;
            page.click("button", "Delete 5 nodes, seed 42").await?;
            page.find("button", "Undo deleting 5 nodes, seed 42").await?;
            page.click("button", "Close").await?;
            page.click_menu_item("Saved runs…").await?;
            page.wait_for_text("No earlier runs yet").await?;
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_app_warns_but_still_works_when_storage_is_blocked() -> Outcome {
    const BLOCK_STORAGE: &str =
        "IDBFactory.prototype.open = () => { throw new DOMException('no', 'SecurityError') }";

    Window { init_script: BLOCK_STORAGE, ..Window::LAPTOP }
        .open("?seed=1&speed=2000", async |page| {
            page.wait_for_text("Your browser isn't storing data for this page").await?;
            page.wait_for_leader_except(&[]).await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn an_intact_run_file_opens_and_a_truncated_one_is_rejected() -> Outcome {
    // Record one second of a run, with a write at 0.6 s.
    let mut playground = Playground::new(3, 9);
    let mut inputs = vec![Input::Speed(Speed::new(1_000))];
    inputs.extend(vec![Input::Advance(RealTime::from_millis(1)); 600]);
    inputs.push(Input::Console("set shape circle".to_string()));
    inputs.extend(vec![Input::Advance(RealTime::from_millis(1)); 400]);
    for input in inputs.into_iter().chain([Input::Pause]) {
        playground.apply(input).expect("a valid input");
    }

    let text = playground.archive().to_string();
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let intact = folder.join("whole.kvorum");
    let truncated = folder.join("cut.kvorum");
    std::fs::write(&intact, &text)?;
    std::fs::write(&truncated, &text[..text.len() - 9])?;

    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&format!("{}?seed=42&paused", site.url()), async |page| {
            let open_file = async |file: &Path| {
                page.press_keys("s").await?;
                page.find("dialog", "Share this run").await?;
                let field = thirtyfour::By::Css("dialog[open] input[type=file]");
                page.driver().find(field).await?.send_keys(file.to_string_lossy()).await
            };

            // The truncated file leaves the current run alone.
            open_file(&truncated).await?;
            page.wait_for_text("This recording is damaged").await?;
            page.wait_for_text_in("timer", "Cluster time", "0.000").await?;
            page.click("button", "OK: close this message").await?;

            // The intact file opens at its end, in the same state.
            open_file(&intact).await?;
            page.wait_for_text_in("timer", "Cluster time", "1.000").await?;
            assert_eq!(read_share_dialog(page).await?.1, playground.digest().to_string());

            // Dropping the file on the app opens it too.
            page.open_app("?seed=43&paused").await?;
            page.wait_for_text_in("timer", "Cluster time", "0.000").await?;
            page.drop_files(&[("run.kvorum", text.as_str())]).await?;
            page.wait_for_text_in("timer", "Cluster time", "1.000").await?;
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
}

/// The link comes from an earlier simulation version, so its actions replay at the same times but
/// lead to different events.
#[tokio::test]
async fn a_link_from_an_earlier_version_opens_with_a_warning() -> Outcome {
    let link = include_str!("../../recorded/link-1-before-mending.txt").trim();
    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&format!("{}?seed=1&paused#{link}", site.url()), async |page| {
            page.wait_for_text("replays the branch differently, starting at event").await?;
            page.wait_for_text_in("timer", "Cluster time", "4.700").await?;
            page.wait_for_text("shape = round").await?;
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
}

/// Runs `script` for each saved run, with the entry as `run` and the object store as `runs`.
async fn for_each_saved_run(page: &Page, script: &str) -> WebDriverResult<()> {
    let script = format!(
        "const done = arguments[0];
        const open = indexedDB.open('kvorum');
        open.onsuccess = () => {{
            const change = open.result.transaction('runs', 'readwrite');
            const runs = change.objectStore('runs');
            const all = runs.getAll();
            all.onsuccess = () => all.result.forEach(run => {{ {script} }});
            change.oncomplete = () => {{ open.result.close(); done(true); }};
        }};"
    );
    page.driver().execute_async(&script, Vec::new()).await.map(drop)
}
