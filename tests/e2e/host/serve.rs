//! `cargo xtask serve` and `trunk serve` as a developer uses them: real processes, the real `curl`,
//! and a browser. They use the profile of the release page, which is compiled already.

use std::net::TcpStream;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;
use std::process::Command;
use std::time::Duration;
use std::{env, fs};

use driver::serve::{CURL_GET, CURL_SET, DevServer, GET_RESPONSE, SET_RESPONSE, run_curl};
use driver::{Outcome, Page, Window, files};
use tokio::time::{sleep, timeout};

use crate::binary;

const END: Duration = Duration::from_secs(30);

fn xtask_serve(options: &[&str]) -> Command {
    let mut command = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    command.args(["xtask", "serve", "--cargo-profile", "web"]).args(options);
    command
}

/// Trunk serves here, since only Trunk knows the option. It is the one test with fixed ports: the
/// README's lines name one.
#[tokio::test]
async fn a_terminal_asks_the_cluster_that_the_page_shows() -> Outcome {
    let mut serve = DevServer::start(&mut xtask_serve(&["--no-autoreload", "true"]), "trunk-serve");
    serve.wait_for_output("server listening at", 1).await;
    assert_eq!(run_curl(CURL_SET).await, SET_RESPONSE, "{}", serve.output());
    assert_eq!(run_curl(CURL_GET).await, GET_RESPONSE);

    // The page takes the cluster over as it is, and shows what the terminal asks.
    Window::LAPTOP
        .open_at("http://localhost:8080/?speed=1000", async |page| {
            page.wait_for_text("myKey = myValue").await?;
            let asking =
                tokio::spawn(run_curl(r#"curl "http://localhost:8080/set?key=color&value=green""#));
            page.wait_for_text("color = green").await?;
            assert_eq!(asking.await?, SET_RESPONSE);
            page.wait_for_text("c1").await?;
            page.click("button", "Pause").await?;
            assert!(run_curl(CURL_GET).await.contains("paused"));
            page.click("button", "Play").await?;
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await?;

    // The page is closed. A request may still go to it; that one ends when the hub has noticed and
    // goes on from there.
    let first = run_curl(CURL_GET).await;
    let is_early = first.contains("was closed before it responded");
    assert!(is_early || first == GET_RESPONSE, "{first}");
    assert_eq!(
        run_curl(r#"curl "http://localhost:8080/get?key=color""#).await,
        r#"{"value":"green"}"#
    );
    assert_eq!(run_curl(r#"curl "http://localhost:8080/get?key=other""#).await, "Key not found");

    // Trunk's hook has left the engine to another process.
    serve.wait_for_output("engine: ready", 1).await;
    for file in ["code-editor.js", "code-engine.wasm"] {
        let head = run_curl(&format!("curl --head http://localhost:8080/{file}")).await;
        assert!(head.starts_with("HTTP/1.1 200"), "{file}: {head}");
    }

    serve.kill();
    let is_over = async {
        while TcpStream::connect("127.0.0.1:8081").is_ok() {
            sleep(Duration::from_millis(100)).await;
        }
    };
    assert!(timeout(END, is_over).await.is_ok(), "the hub ends with the page's server");
    Ok(())
}

/// Puts a hub into the folder that starts only once the file `built` is there too. The engines are
/// built after the hub.
fn slow_hub(folder: &Path) -> std::io::Result<()> {
    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    fs::create_dir_all(folder)?;
    symlink(files::binaries_folder().join("dev-hub"), folder.join("real"))?;
    symlink(files::binaries_folder().join("js-engine"), folder.join("js-engine"))?;
    let script = "#!/bin/sh\ncd \"${0%/*}\"\nwhile [ ! -e built ]; do sleep 0.05; done\n\
        exec ./real \"$@\"\n";
    fs::write(folder.join("dev-hub"), script)?;
    fs::set_permissions(folder.join("dev-hub"), fs::Permissions::from_mode(0o755))
}

#[tokio::test]
async fn the_page_works_first_and_terminals_and_code_join_it_later() -> Outcome {
    let folder = files::output_path("slow-hub");
    slow_hub(&folder)?;
    let mut command = xtask_serve(&["--port", "0"]);
    let mut serve = DevServer::start(command.env("KVORUM_PROGRAMS", &folder), "xtask-serve");
    let address = serve.wait_for_output("The app is ready: ", 1).await;
    let curl = async |line: &str| run_curl(&line.replace("http://localhost:8080", &address)).await;
    let story = async |page: &Page| {
        page.submit_set("color", "blue", page.wait_for_leader_except(&[]).await?).await?;
        page.wait_for_response("set color blue", "success").await?;
        let early = curl(CURL_SET).await;
        assert!(early.starts_with("Kvorum is still building the server"), "{early}");
        page.click_menu_item("Code").await?;
        page.wait_for_text_in("region", "Code", "The JavaScript engine is still building").await?;

        fs::write(folder.join("built"), "")?;
        serve.wait_for_output("server: ready", 1).await;
        // The hub has joined the cluster of the page, and has not replaced it.
        assert_eq!(curl(&CURL_GET.replace("myKey", "color")).await, r#"{"value":"blue"}"#);
        assert_eq!(curl(CURL_SET).await, SET_RESPONSE);
        assert_eq!(curl(CURL_GET).await, GET_RESPONSE);

        serve.wait_for_output("engine: ready", 1).await;
        page.wait_until_text_gone("The JavaScript engine is still building").await?;
        page.click("button", "Run the program on a new cluster").await?;
        page.wait_for_report("No violations so far").await?;
        let is_written = async || Ok((curl(CURL_SET).await == SET_RESPONSE).then_some(()));
        page.wait_until("a write to the program", is_written).await?;

        // Without the page, the same hub goes on with the program, now that it has an engine too.
        serve.wait_for_output("server: the JavaScript engine is ready", 1).await;
        page.open_blank_page().await?;
        let is_read = async || Ok((curl(CURL_GET).await == GET_RESPONSE).then_some(()));
        page.wait_until("a read without a page", is_read).await?;
        let old = curl(&CURL_GET.replace("myKey", "color")).await;
        assert_eq!(old, "Key not found", "the cluster is the program's");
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

/// A development server reloads the page after every change, whatever a terminal is doing.
#[tokio::test]
async fn a_write_during_a_reload_outlives_the_run_that_the_browser_has_kept() -> Outcome {
    let (_hub, address) = binary::serve(&mut binary::command(&[])).await;
    let curl = async |line: &str| run_curl(&line.replace("http://localhost:8080", &address)).await;
    let story = async |page: &Page| {
        page.wait_for_leader_except(&[]).await?;
        let other_run =
            "known => { const run = sessionStorage['kvorum-run']; return run !== known && run }";
        page.wait_for_js("a saved run", other_run, &["".into()]).await?;
        page.open_blank_page().await?;
        // The first request may still go to the page that has left.
        let is_written = async || Ok((curl(CURL_SET).await == SET_RESPONSE).then_some(()));
        page.wait_until("a write without a page", is_written).await?;

        page.add_init_script(SLOW_STORAGE).await?;
        page.open_app("?speed=1000").await?;
        page.wait_for_text("myKey = myValue").await?;
        let kept = page.run_js("window.storageMayOpen = true; return sessionStorage['kvorum-run']");
        page.wait_for_js("a run that is saved again", other_run, &[kept.await?]).await?;
        assert_eq!(curl(CURL_GET).await, GET_RESPONSE);
        Ok(())
    };
    Window::LAPTOP.open_at(&format!("{address}/?speed=1000"), story).await
}
