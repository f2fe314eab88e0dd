//! The page of a store: a shell's loop of writes, and the opening of 100,000 keys.
//! `$KVORUM_PROGRAM` names the optimized program.

use std::fs;
use std::process::Command;

use driver::serve::{SUCCESS, typed};
use driver::{Hub, Outcome, Page, Window, files};
use serde_json::json;
use tokio::time::Instant;

/// Types a filter letter by letter, and returns the longest time until the next frame.
const FILTER: &str =
    "const [done] = arguments, field = document.querySelector('.data-tools input');
    (async () => {
        let slowest = 0;
        for (const letter of '99999x') {
            const began = performance.now();
            field.value += letter;
            field.dispatchEvent(new InputEvent('input', { bubbles: true }));
            await new Promise(next => requestAnimationFrame(() => setTimeout(next)));
            slowest = Math.max(slowest, performance.now() - began);
        }
        done(Math.round(slowest));
    })()";

pub(crate) async fn run() -> Outcome {
    let folder = tempfile::tempdir()?;
    let program = || Command::new(files::program("KVORUM_PROGRAM"));
    let mut serve = program();
    serve.args(["--no-open", "--port", "0", "--page"]).arg(files::page());
    let (_hub, addresses) =
        Hub::spawn(serve.arg("--data").arg(folder.path().join("data")), 1).await;
    let address = addresses[0].trim_end_matches('/');
    let dump = folder.path().join("dump");
    let line =
        |key| format!("{}\n", json!({ "key": format!("k{key}"), "value": format!("{key:x<100}") }));
    fs::write(&dump, (0..100_000).map(line).collect::<String>())?;
    let story = async |page: &Page| {
        page.leader(&[]).await?;
        let began = Instant::now();
        for key in 0..50 {
            assert_eq!(typed(&format!("curl '{address}/set?key=k{key}&value=1'")).await, SUCCESS);
        }
        println!("{}", json!({ "page_50_writes_ms": began.elapsed().as_millis() }));

        page.leave().await?;
        assert!(program().args(["load", address]).arg(&dump).status()?.success());
        let began = Instant::now();
        page.load(address).await?;
        page.sees("older history was dropped").await?;
        println!("{}", json!({ "page_opens_100000_keys_ms": began.elapsed().as_millis() }));

        page.press("K").await?;
        page.shows("main", "Data", "100,000 keys").await?;
        let slowest = page.driver().execute_async(FILTER, Vec::new()).await?;
        println!("{}", json!({ "page_filters_100000_keys_ms": slowest.json() }));
        Ok(())
    };
    Window::LAPTOP.visit(address, story).await
}
