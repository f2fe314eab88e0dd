//! Go labs in the app, both served by `kvorum nodes FOLDER` and dropped as a module onto a static
//! site.

use base64ct::{Base64, Encoding};
use driver::lab::{self, Lab};
use driver::{Outcome, Page, Site, Window, stories};
use serde_json::json;
use test_server::Client;
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

use crate::code::assert_fits_all_screens;
use crate::looks::axe::Axe;

const KVORUM: &str = env!("CARGO_BIN_EXE_kvorum-tested");

/// This is a single test because each build of the module takes seconds.
#[tokio::test]
#[ignore = "needs Go"]
async fn a_lab_is_rebuilt_on_edits_and_its_module_runs_on_a_static_site() -> Outcome {
    let lab = Lab::serve(KVORUM, "fixed-leader", "page", &[]).await;
    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            // Store a value, step back, and save the run as a file.
            let (link, digest, time) = lab::check_stores_a_value(page, &lab).await?;
            page.click("button", "Step back").await?;
            page.wait_for_text_in("list", "The cluster now", "In the past").await?;
            assert_ne!(stories::read_share_dialog(page).await?.1, digest);
            page.click_menu_item("Share…").await?;
            stories::show_more_ways_to_share(page).await?;
            let run_file = download_text(page, "Save as file").await?;
            page.press_keys(Key::Escape + "").await?;

            assert_edits_rebuild_the_lab(page, &lab).await?;

            // On a static site, the link asks for the module and then replays the same run.
            let fragment = &link[link.find('#').ok_or("no fragment")?..];
            let module = lab::read_cached_module(&link);
            page.open_app_at(&format!("{}?mode=study{fragment}", site.url())).await?;
            page.wait_for_text("This run needs its Go module").await?;
            assert_rejects_invalid_modules(page, &module).await?;
            drop_module(page, &module).await?;
            page.wait_for_text_in("timer", "Cluster time", &time).await?;
            assert_eq!(stories::read_share_dialog(page).await?.1, digest);

            // The file opens as a trace until you supply the module, which includes its source.
            page.open_app_at(&format!("{}?seed=1&mode=study", site.url())).await?;
            page.drop_files(&[("run.kvorum", &run_file)]).await?;
            page.wait_for_text("You're seeing a trace of this run").await?;
            drop_module(page, &module).await?;
            page.wait_for_stored_value(2, "blue").await?;
            page.click_menu_item("Code").await?;
            page.wait_for_text_in("group", "Source", "peer 0 always leads").await?;
            Ok(())
        })
        .await
}

async fn assert_edits_rebuild_the_lab(page: &Page, lab: &Lab) -> Outcome {
    const GET_STATE_BODY: &str = "return 1, rf.me == 0";
    page.click_menu_item("Code").await?;
    page.wait_for_text_in("group", "Source", GET_STATE_BODY).await?;

    // A compile error is reported, and the run stays on screen.
    lab.replace_in_file("raft/raft.go", GET_STATE_BODY, "return seven, rf.me == 0");
    page.wait_for_report("undefined: seven").await?;
    page.wait_for_stored_value(2, "blue").await?;

    // Once the code compiles, the report shows what changed.
    lab.replace_in_file("raft/raft.go", "return seven,", "return 7,");
    page.wait_for_report("currentTerm 1 → 7").await?;
    page.wait_for_text_in("group", "Source", "return 7,").await?;
    page.wait_for_stored_value(2, "blue").await?;

    // After a reload, the cluster still serves HTTP clients.
    page.reload().await?;
    page.wait_for_stored_value(2, "blue").await?;
    page.click("button", "Play").await?;
    page.wait_until_text_gone("In the past").await?;
    let response =
        Client::from_url(&lab.url).fetch_async("GET /get?key=color", b"").await?.into_text();
    assert_eq!(response.trim_end(), r#"{"value":"blue"}"#);
    Ok(())
}

async fn assert_rejects_invalid_modules(page: &Page, module: &[u8]) -> Outcome {
    let files: [(&[u8], &str); 3] = [
        (&module[..module.len() / 2], "This module is truncated or damaged."),
        (b"\0asm\x01\0\0\0", "module wasn't built by Kvorum"),
        (b"package raft", "isn't a WebAssembly module"),
    ];
    for (file, error) in files {
        drop_module(page, file).await?;
        page.wait_for_text(error).await?;
    }
    Ok(())
}

async fn drop_module(page: &Page, bytes: &[u8]) -> Outcome {
    const DROP: &str = "const [text, transfer] = [atob(arguments[0]), new DataTransfer()];
        const bytes = new Uint8Array(text.length).map((_, index) => text.charCodeAt(index));
        transfer.items.add(new File([bytes], 'lab.wasm'));
        const init = { dataTransfer: transfer, bubbles: true, cancelable: true };
        document.body.dispatchEvent(new DragEvent('drop', init));";
    page.driver().execute(DROP, vec![json!(Base64::encode_string(bytes))]).await?;
    Ok(())
}

/// Clicks `button` and returns the text of the file that it downloads.
async fn download_text(page: &Page, button: &str) -> WebDriverResult<String> {
    const CAPTURE_DOWNLOAD: &str = "const create = URL.createObjectURL;
        URL.createObjectURL = blob => (blob.text().then(text => window.saved = text), create(blob));
        HTMLAnchorElement.prototype.click = () => {};";
    page.run_js(CAPTURE_DOWNLOAD).await?;
    page.click("button", button).await?;
    let text = page.wait_for_js("a saved file", "() => window.saved", &[]).await?;
    Ok(text.as_str().unwrap_or_default().to_owned())
}

#[tokio::test]
#[ignore = "needs Go"]
async fn a_search_finds_a_double_vote_in_a_lab_and_shows_it_in_the_source() -> Outcome {
    // Delete the check that the node hasn't voted yet.
    let double_vote_bug = ["raft1/calls.go", " && rf.votedFor == -1", ""];
    let lab = Lab::serve(KVORUM, "elections", "search", &[double_vote_bug]).await;
    Window::LAPTOP
        .open_at(&format!("{}?seed=5&mode=code&paused", lab.url), async |page| {
            page.wait_for_text_in("group", "Source", "Package raft elects leaders").await?;

            // The search switches the source view to the file with the bug.
            page.click("button", "Find a counterexample").await?;
            page.wait_for_report("has already voted for").await?;
            page.wait_for_report("calls.go:").await?;
            page.wait_for_text_in("group", "Source", "func (rf *Raft) RequestVote").await?;
            page.wait_for_text_in("group", "Source", "has already voted for").await?;

            // The `kvorum` command replays the same run and blames the same file.
            let (link, digest, _) = stories::read_share_dialog(page).await?;
            let replayed = lab.replay(&link).await;
            assert_eq!(replayed["digest"], digest);
            assert_eq!(replayed["wrong_step"]["lines"][0]["file"], "calls.go");

            // A lab doesn't download the JavaScript engine or the editor.
            let requests = "return performance.getEntriesByType('resource').map(it => it.name)";
            let requests = page.run_js(requests).await?.to_string();
            assert!(!requests.contains("/code-e"), "it needs no engine or editor: {requests}");

            Axe::new().assert_no_violations(page, "a lab with a wrong step").await?;
            assert_fits_all_screens(page).await
        })
        .await
}
