//! Tests `cargo xtask serve` with real processes, `curl`, and a browser.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;
use std::process::Command;

use driver::serve::{CURL_GET, CURL_SET, DevServer, GET_RESPONSE, SET_RESPONSE, xtask_serve};
use driver::{Outcome, Page, Window, files};

use super::servers::{curl_at, start_server};

/// Simulates a slow build with a wrapper that starts the real server only once a file named `built`
/// appears in `folder`. The engines are built after the server, so they're delayed too.
fn install_delayed_server(folder: &Path) -> std::io::Result<()> {
    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    fs::create_dir_all(folder)?;
    symlink(files::binaries_folder().join("dev-server"), folder.join("real"))?;
    symlink(files::binaries_folder().join("js-engine"), folder.join("js-engine"))?;
    let script = "#!/bin/sh\ncd \"${0%/*}\"\nwhile [ ! -e built ]; do sleep 0.05; done\n\
        exec ./real \"$@\"\n";
    fs::write(folder.join("dev-server"), script)?;
    fs::set_permissions(folder.join("dev-server"), fs::Permissions::from_mode(0o755))
}

#[tokio::test]
async fn the_page_works_before_the_server_and_the_javascript_engine_are_built() -> Outcome {
    let folder = files::output_path("slow-server");
    install_delayed_server(&folder)?;
    let mut command = xtask_serve(&["--port", "0"]);
    let mut serve = DevServer::start(command.env("KVORUM_PROGRAMS", &folder), "xtask-serve");
    let address = serve.wait_for_output("The app is ready: ", 1).await;
    let curl = async |line: &str| curl_at(line, &address).await;

    let story = async |page: &Page| {
        // During the build, the page works, but `curl` and the Code mode have to wait.
        page.submit_set("color", "blue", page.wait_for_leader_except(&[]).await?).await?;
        page.wait_for_response("set color blue", "success").await?;
        let early_response = curl(CURL_SET).await;
        assert!(
            early_response.starts_with("Kvorum is still building the server"),
            "{early_response}"
        );
        page.click_menu_item("Code").await?;
        page.wait_for_text_in("region", "Code", "The JavaScript engine is still building").await?;

        // Let the server's build finish.
        fs::write(folder.join("built"), "")?;
        serve.wait_for_output("server: ready", 1).await;
        // The server has adopted the page's cluster, so the earlier write is still there.
        assert_eq!(curl(&CURL_GET.replace("myKey", "color")).await, r#"{"value":"blue"}"#);
        assert_eq!(curl(CURL_SET).await, SET_RESPONSE);
        assert_eq!(curl(CURL_GET).await, GET_RESPONSE);

        // Once the engine is ready, the page can run a program, which then serves `curl`.
        serve.wait_for_output("engine: ready", 1).await;
        page.wait_until_text_gone("The JavaScript engine is still building").await?;
        page.click("button", "Run the program on a new cluster").await?;
        page.click("button", "Discard it").await?;
        page.wait_for_report("No violations so far").await?;
        let is_written = async || Ok((curl(CURL_SET).await == SET_RESPONSE).then_some(()));
        page.wait_until("a write to the program", is_written).await?;

        // Once the server has the engine too, it keeps running the program without the page.
        serve.wait_for_output("server: the JavaScript engine is ready", 1).await;
        page.open_blank_page().await?;
        let is_read = async || Ok((curl(CURL_GET).await == GET_RESPONSE).then_some(()));
        page.wait_until("a read without a page", is_read).await?;
        let old_key = curl(&CURL_GET.replace("myKey", "color")).await;
        assert_eq!(old_key, "Key not found", "the cluster is the program's");
        Ok(())
    };
    Window::LAPTOP.open_at(&format!("{address}/?speed=1000"), story).await
}

/// Delays the opening of the browser's storage until `window.storageMayOpen` is set.
const SLOW_STORAGE: &str = "
    const { set } = Object.getOwnPropertyDescriptor(IDBRequest.prototype, 'onsuccess');
    Object.defineProperty(IDBOpenDBRequest.prototype, 'onsuccess', { set(handler) {
        const later = event =>
            window.storageMayOpen ? handler(event) : setTimeout(later, 20, event);
        set.call(this, handler && later);
    } });";

/// A development server reloads the page after every change, even while a client is writing.
#[tokio::test]
async fn a_write_during_a_reload_is_not_overwritten_by_the_browsers_saved_run() -> Outcome {
    let (_server, address) = start_server().await;
    let curl = async |line: &str| curl_at(line, &address).await;
    let story = async |page: &Page| {
        page.wait_for_leader_except(&[]).await?;
        let saved_run_other_than =
            "known => { const run = sessionStorage['kvorum-run']; return run !== known && run }";
        page.wait_for_js("a saved run", saved_run_other_than, &["".into()]).await?;

        // Write while the page is away, so that the browser's saved run lacks the write.
        page.open_blank_page().await?;
        // The first request may still go to the page that has left.
        let is_written = async || Ok((curl(CURL_SET).await == SET_RESPONSE).then_some(()));
        page.wait_until("a write without a page", is_written).await?;

        // The page returns and gets the server's run before it can read its own.
        page.add_init_script(SLOW_STORAGE).await?;
        page.open_app("?speed=1000").await?;
        page.wait_for_text("myKey = myValue").await?;

        // When the older run does become readable, it must not replace the server's.
        let saved_run =
            page.run_js("window.storageMayOpen = true; return sessionStorage['kvorum-run']");
        page.wait_for_js("a run that is saved again", saved_run_other_than, &[saved_run.await?])
            .await?;
        assert_eq!(curl(CURL_GET).await, GET_RESPONSE);
        Ok(())
    };
    Window::LAPTOP.open_at(&format!("{address}/?speed=1000"), story).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_draft_picks_up_the_features_that_it_lacks_without_losing_the_run() -> Outcome {
    // The whole app is built after the server, so the draft lasts until we let that finish.
    let folder = files::output_path("draft");
    install_delayed_server(&folder)?;
    // Only a target folder without an optimized build starts with a draft.
    let target = files::output_path("draft-target");
    let _ = fs::remove_file(target.join("optimized"));
    let mut command = Command::new(env!("CARGO"));
    command.args(["xtask", "serve", "--port", "0"]).env("CARGO_TARGET_DIR", target);
    let mut serve = DevServer::start(command.env("KVORUM_PROGRAMS", &folder), "xtask-draft");
    let address = serve.wait_for_output("The app is ready: ", 1).await;

    let story = async |page: &Page| {
        page.submit_set("color", "blue", page.wait_for_leader_except(&[]).await?).await?;
        page.wait_for_response("set color blue", "success").await?;
        page.click_menu_item("Saved runs…").await?;
        page.wait_for_text("Save as: still being built").await?;

        fs::write(folder.join("built"), "")?;
        serve.wait_for_output("app: optimized", 1).await;
        page.click("button", "Save as: reload to use it").await?;
        page.wait_until_text_gone("reload to use it").await?;

        page.wait_for_text("color = blue").await?;
        page.click_menu_item("Saved runs…").await?;
        page.wait_for_text("Save as…").await?;
        Ok(())
    };
    Window::LAPTOP.open_at(&format!("{address}/?speed=1000"), story).await
}
