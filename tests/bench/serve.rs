//! Measures a newcomer's first minutes. It runs `cargo xtask serve` in a fresh clone of the last
//! commit, with empty caches for Cargo and the tools, and uses the app while the rest is still
//! being built. It prints one line of JSON, with the seconds since the command was started:
//!
//! | Result | Measured until |
//! |---|---|
//! | `serve_first_page_s` | The cluster in the app has elected a leader. |
//! | `serve_first_curl_s` | Both of the README's `curl` commands have succeeded. |
//! | `serve_first_code_s` | A program is running in *Code* mode. |
//!
//! Once the background builds have finished, it changes one line of the app. `serve_change_s` is
//! the time from then until the browser shows the change.
//!
//! The cluster is paused while we wait for a build, because a headless browser needs a whole core
//! to draw it.

#![expect(clippy::disallowed_methods, reason = "the benchmarks measure real time")]

use std::path::Path;
use std::process::Command;
use std::time::Instant;
use std::{env, fs, io};

use driver::serve::{CURL_GET, CURL_SET, DevServer, GET_RESPONSE, SET_RESPONSE, run_curl};
use driver::{Outcome, Page, Window, files};
use serde_json::json;

const APP_URL: &str = "http://localhost:8080/?speed=1000";

pub(crate) async fn run() -> Outcome {
    let folder = files::output_path("first-serve");
    let clone = folder.join("kvorum");
    let mut command = prepare_fresh_clone(&folder, &clone)?;

    let started_at = Instant::now();
    let mut server = DevServer::start(&mut command, "first-serve");
    server.wait_for_output("The app is ready", 1).await;

    let measure = async |page: &Page| {
        page.wait_for_leader_except(&[]).await?;
        let first_page_s = seconds_since(started_at);
        let early_response = run_curl(CURL_SET).await;
        assert!(early_response.contains("still building"), "{early_response}");

        try_out_cluster(page).await?;
        try_out_curl(page, &mut server).await?;
        let first_curl_s = seconds_since(started_at);

        // The server should have joined the app's existing cluster, rather than start a new one.
        assert_eq!(run_curl(&CURL_GET.replace("myKey", "color")).await, r#"{"value":"blue"}"#);

        try_out_code_mode(page, &mut server).await?;
        let first_code_s = seconds_since(started_at);

        page.open_app("?paused").await?;
        server.wait_for_output("server: the JavaScript engine is ready", 1).await;
        let change_s = time_source_change(page, &clone).await?;

        let figures = json!({
            "serve_first_page_s": first_page_s,
            "serve_change_s": change_s,
            "serve_first_curl_s": first_curl_s,
            "serve_first_code_s": first_code_s,
        });
        println!("{figures}");
        Ok(())
    };
    Window::FRESH_BROWSER.open_at(APP_URL, measure).await?;

    // Stop the server before deleting the files that it's using.
    drop(server);
    Ok(fs::remove_dir_all(folder)?)
}

/// Empties `folder` and clones the repository to `clone`, which is inside it. Returns the
/// `cargo xtask serve` command for that clone, with its caches in `folder` too.
fn prepare_fresh_clone(folder: &Path, clone: &Path) -> io::Result<Command> {
    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    let cargo_home = folder.join("cargo");
    fs::create_dir_all(&cargo_home)?;

    let mut git = Command::new("git");
    git.args(["clone", "--quiet", env!("REPOSITORY")]).arg(clone);
    assert!(git.status()?.success(), "git can't clone the repository");

    // Variables inherited from the outer Cargo and xtask would spare the fresh build some work.
    let mut command = Command::new("cargo");
    let is_inherited = |name: &str| name.starts_with("CARGO") || name.starts_with("KVORUM_");
    for (name, _) in env::vars_os().filter(|(name, _)| is_inherited(&name.to_string_lossy())) {
        command.env_remove(name);
    }

    command.env("CARGO_HOME", cargo_home).env("KVORUM_TOOLS", folder.join("tools"));
    command.env("npm_config_cache", folder.join("npm"));
    command.args(["xtask", "serve"]).current_dir(clone);
    Ok(command)
}

/// Adds a node, kills the leader, and then writes and reads the key `color`.
async fn try_out_cluster(page: &Page) -> Outcome {
    let first_leader = page.wait_for_leader_except(&[]).await?;
    page.click("button", "Add node").await?;
    page.wait_for_text_in("list", "The cluster now", "of 6").await?;

    page.click_node_button(first_leader, "Kill").await?;
    let second_leader = page.wait_for_leader_except(&[first_leader]).await?;

    page.submit_set("color", "blue", second_leader).await?;
    page.wait_for_response("set color blue", "success").await?;
    page.submit_get("color").await?;
    Ok(page.wait_for_response("get color", "blue").await?)
}

/// Waits for the Kvorum server to be built, and runs the README's `curl` commands.
async fn try_out_curl(page: &Page, server: &mut DevServer) -> Outcome {
    page.click("button", "Pause").await?;
    server.wait_for_output("server: ready", 1).await;
    page.click("button", "Play").await?;

    assert_eq!(run_curl(CURL_SET).await, SET_RESPONSE);
    assert_eq!(run_curl(CURL_GET).await, GET_RESPONSE);
    Ok(())
}

/// Opens *Code* mode, waits for the JavaScript engine to be built, and runs the program.
async fn try_out_code_mode(page: &Page, server: &mut DevServer) -> Outcome {
    page.click("button", "Pause").await?;
    page.click_menu_item("Code").await?;
    page.wait_for_text("The JavaScript engine is still building").await?;

    server.wait_for_output("app: optimized", 1).await;
    server.wait_for_output("engine: ready", 1).await;

    page.click("button", "Play").await?;
    page.click("button", "Run the program on a new cluster").await?;
    page.wait_for_report("No violations so far").await?;
    Ok(())
}

/// Edits the app's heading in the clone, and returns the seconds until the browser shows the edit.
async fn time_source_change(page: &Page, clone: &Path) -> Outcome<f64> {
    let started_at = Instant::now();

    let file = clone.join("src/app/header/bar.rs");
    let source = fs::read_to_string(&file)?;
    let heading = r#">{ "Kvorum" }</h1>"#;
    assert!(source.contains(heading), "{} should contain the heading", file.display());
    fs::write(file, source.replace(heading, r#">{ "Changed" }</h1>"#))?;

    // `Page::find` won't work here, because it would wait inside the page that's about to reload.
    let read_heading = "return document.querySelector('h1')?.innerText";
    let is_changed = async || Ok((page.run_js(read_heading).await? == "Changed").then_some(()));
    page.wait_until("the changed heading", is_changed).await?;
    Ok(seconds_since(started_at))
}

fn seconds_since(start: Instant) -> f64 {
    start.elapsed().as_secs_f64().round()
}
