//! A newcomer's first minutes: `cargo xtask serve` in a fresh clone of the last commit, with empty
//! caches of cargo and of the tools. It uses the page while the rest is being built, and prints one
//! JSON line with the seconds from the command:
//!
//! | figure | until |
//! |---|---|
//! | `serve_first_page_s` | the page has elected a leader |
//! | `serve_first_curl_s` | both `curl` lines of the README are answered |
//! | `serve_first_code_s` | a program runs in the mode *Code* |
//!
//! `serve_change_s` is the time from a change of one line in the page until the browser shows it,
//! after the background builds. The cluster is paused while the measurement waits, because a
//! headless browser needs a whole core to draw it.

#![expect(clippy::disallowed_methods, reason = "it measures real time, and decides nothing by it")]

use std::path::Path;
use std::process::Command;
use std::time::Instant;
use std::{env, fs};

use driver::serve::{CURL_GET, CURL_SET, DevServer, GET_RESPONSE, SET_RESPONSE, run_curl};
use driver::{Outcome, Page, Window, files};
use serde_json::json;

const ADDRESS: &str = "http://localhost:8080/?speed=1000";

pub(crate) async fn run() -> Outcome {
    let folder = files::output_path("first-serve");
    let mut command = fresh_command(&folder)?;
    let started = Instant::now();
    let seconds = |since: Instant| since.elapsed().as_secs_f64().round();
    let mut serve = DevServer::start(&mut command, "first-serve");
    serve.wait_for_output("The app is ready", 1).await;
    let measure = async |page: &Page| {
        page.wait_for_leader_except(&[]).await?;
        let first_page = seconds(started);
        let early = run_curl(CURL_SET).await;
        assert!(early.contains("still building"), "{early}");

        add_kill_set_get(page).await?;
        page.click("button", "Pause").await?;
        serve.wait_for_output("server: ready", 1).await;
        page.click("button", "Play").await?;
        assert_eq!(run_curl(CURL_SET).await, SET_RESPONSE);
        assert_eq!(run_curl(CURL_GET).await, GET_RESPONSE);
        let first_curl = seconds(started);
        // The hub has joined the cluster that the page had.
        assert_eq!(run_curl(&CURL_GET.replace("myKey", "color")).await, r#"{"value":"blue"}"#);

        page.click("button", "Pause").await?;
        page.click_menu_item("Code").await?;
        page.wait_for_text("The JavaScript engine is still building").await?;
        serve.wait_for_output("app: optimized", 1).await;
        serve.wait_for_output("engine: ready", 1).await;
        page.click("button", "Play").await?;
        page.click("button", "Run the program on a new cluster").await?;
        page.wait_for_report("No violations so far").await?;
        let first_code = seconds(started);

        page.open_app("?paused").await?;
        serve.wait_for_output("server: the JavaScript engine is ready", 1).await;
        let changed = Instant::now();
        change_one_line(&folder.join("kvorum"))?;
        // Not `find`, whose script would wait in the page that reloads.
        let heading = "return document.querySelector('h1')?.innerText";
        let is_changed = async || Ok((page.run_js(heading).await? == "Changed").then_some(()));
        page.wait_until("the changed heading", is_changed).await?;
        let change = seconds(changed);

        let figures = json!({
            "serve_first_page_s": first_page,
            "serve_change_s": change,
            "serve_first_curl_s": first_curl,
            "serve_first_code_s": first_code,
        });
        println!("{figures}");
        Ok(())
    };
    Window::FRESH_BROWSER.open_at(ADDRESS, measure).await?;
    drop(serve);
    Ok(fs::remove_dir_all(folder)?)
}

/// Clones the repository into an empty folder, and returns the README's first command for that
/// clone.
fn fresh_command(folder: &Path) -> std::io::Result<Command> {
    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    let (clone, home) = (folder.join("kvorum"), folder.join("cargo"));
    fs::create_dir_all(&home)?;
    let mut git = Command::new("git");
    git.args(["clone", "--quiet", env!("CARGO_MANIFEST_DIR")]).arg(&clone);
    assert!(git.status()?.success(), "git can't clone the repository");
    let mut command = Command::new("cargo");
    // Variables inherited from the outer cargo and xtask would spare the fresh build some work.
    let is_inherited = |name: &str| name.starts_with("CARGO") || name.starts_with("KVORUM_");
    for (name, _) in env::vars_os().filter(|(name, _)| is_inherited(&name.to_string_lossy())) {
        command.env_remove(name);
    }
    command.env("CARGO_HOME", home).env("KVORUM_TOOLS", folder.join("tools"));
    command.env("npm_config_cache", folder.join("npm"));
    command.args(["xtask", "serve"]).current_dir(clone);
    Ok(command)
}

fn change_one_line(clone: &Path) -> std::io::Result<()> {
    let file = clone.join("src/app/header/bar.rs");
    let (text, heading) = (fs::read_to_string(&file)?, r#">{ "Kvorum" }</h1>"#);
    assert!(text.contains(heading), "the header has changed");
    fs::write(file, text.replace(heading, r#">{ "Changed" }</h1>"#))
}

async fn add_kill_set_get(page: &Page) -> Outcome {
    let first = page.wait_for_leader_except(&[]).await?;
    page.click("button", "Add node").await?;
    page.wait_for_text_in("list", "The cluster now", "of 6").await?;
    page.click_node_button(first, "Kill").await?;
    page.submit_set("color", "blue", page.wait_for_leader_except(&[first]).await?).await?;
    page.wait_for_response("set color blue", "success").await?;
    page.submit_get("color").await?;
    Ok(page.wait_for_response("get color", "blue").await?)
}
