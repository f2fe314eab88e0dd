//! The page of a store: its effect on clients, and the opening of 100,000 keys.
//! `$KVORUM_PROGRAM` names the optimized program.

use std::process::Command;
use std::time::Duration;
use std::{fs, thread};

use driver::{Hub, Outcome, Page, Window, files};
use serde_json::json;
use test_server::{Client, in_parallel};
use tokio::task::spawn_blocking;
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

const WRITES: usize = 12_000;

/// Prints the slowest of ten lone writes, and the rate of twenty writers. Each write must succeed.
async fn clients(address: &str, state: &'static str) -> Outcome {
    let address = address.to_string();
    let write = |client: &mut Client, number: usize| {
        client.ok(&format!("POST /set?key=k{}&value={number}", number % 1_000), "");
    };
    let measure = move || {
        let lone = (0..10).map(|number| {
            thread::sleep(Duration::from_millis(300));
            let began = Instant::now();
            write(&mut Client::at(&address), number);
            began.elapsed().as_millis()
        });
        let lone = lone.max();
        let began = Instant::now();
        in_parallel(20, || Client::at(&address), 0..WRITES, write);
        let rate = (WRITES as f64 / began.elapsed().as_secs_f64()).round();
        json!({
            format!("page_{state}_lone_write_max_ms"): lone,
            format!("page_{state}_writes_per_s"): rate,
        })
    };
    println!("{}", spawn_blocking(measure).await?);
    Ok(())
}

async fn watch(page: &Page, address: &str) -> Outcome {
    clients(address, "open").await?;
    page.click("button", "Pause").await?;
    clients(address, "paused").await?;
    page.click("slider", "Timeline").await?;
    clients(address, "rewound").await?;
    page.click("button", "Copy: catch up").await?;
    page.sees("Live store in").await?;
    let cdp = page.driver().cdp();
    cdp.send_raw("Emulation.setScriptExecutionDisabled", json!({ "value": true })).await?;
    clients(address, "frozen").await?;
    cdp.send_raw("Emulation.setScriptExecutionDisabled", json!({ "value": false })).await?;
    let (measured, reloaded) = tokio::join!(clients(address, "reloaded"), page.reload());
    measured.and(Ok(reloaded?))?;
    page.leave().await?;
    clients(address, "closed").await
}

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
        watch(page, address).await?;

        assert!(program().args(["load", address]).arg(&dump).status()?.success());
        let began = Instant::now();
        page.load(address).await?;
        page.sees("older history was discarded").await?;
        println!("{}", json!({ "page_opens_100000_keys_ms": began.elapsed().as_millis() }));

        page.press("K").await?;
        page.shows("main", "Data", "100,000 keys").await?;
        let slowest = page.driver().execute_async(FILTER, Vec::new()).await?;
        println!("{}", json!({ "page_filters_100000_keys_ms": slowest.json() }));
        Ok(())
    };
    Window::LAPTOP.visit(address, story).await
}
