//! The page of a store: its effect on clients, and the opening of 100,000 keys.
//! `$KVORUM_PROGRAM` names the optimized program.

use std::process::Command;
use std::time::Duration;
use std::{fs, thread};

use driver::{KvorumServer, Outcome, Page, Window, files};
use serde_json::json;
use test_server::{Client, send_in_parallel};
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
        client.fetch_ok(&format!("POST /set?key=k{}&value={number}", number % 1_000), "");
    };
    let measure = move || {
        let lone = (0..10).map(|number| {
            thread::sleep(Duration::from_millis(300));
            let began = Instant::now();
            write(&mut Client::from_url(&address), number);
            began.elapsed().as_millis()
        });
        let lone = lone.max();
        let began = Instant::now();
        send_in_parallel(20, || Client::from_url(&address), 0..WRITES, write);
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
    page.wait_for_text("Live store in").await?;
    let cdp = page.driver().cdp();
    cdp.send_raw("Emulation.setScriptExecutionDisabled", json!({ "value": true })).await?;
    clients(address, "frozen").await?;
    cdp.send_raw("Emulation.setScriptExecutionDisabled", json!({ "value": false })).await?;
    let (measured, reloaded) = tokio::join!(clients(address, "reloaded"), page.reload());
    measured.and(Ok(reloaded?))?;
    page.open_blank_page().await?;
    clients(address, "closed").await
}

pub(crate) async fn run() -> Outcome {
    let folder = tempfile::tempdir()?;
    let program = || Command::new(files::path_from_env("KVORUM_PROGRAM"));
    let mut serve = program();
    serve.args(["--no-open", "--port", "0", "--page"]).arg(files::app_folder());
    let (_hub, addresses) =
        KvorumServer::start_on_own_port(serve.arg("--data").arg(folder.path().join("data")), 1)
            .await;
    let address = addresses[0].trim_end_matches('/');
    let dump = folder.path().join("dump");
    let line =
        |key| format!("{}\n", json!({ "key": format!("k{key}"), "value": format!("{key:x<100}") }));
    fs::write(&dump, (0..100_000).map(line).collect::<String>())?;
    let story = async |page: &Page| {
        page.wait_for_leader_except(&[]).await?;
        watch(page, address).await?;

        assert!(program().args(["load", address]).arg(&dump).status()?.success());
        let began = Instant::now();
        page.load_url(address).await?;
        page.wait_for_text("older history was discarded").await?;
        println!("{}", json!({ "page_opens_100000_keys_ms": began.elapsed().as_millis() }));

        page.press_keys("K").await?;
        page.wait_for_text_in("main", "Data", "100,000 keys").await?;
        let slowest = page.driver().execute_async(FILTER, Vec::new()).await?;
        println!("{}", json!({ "page_filters_100000_keys_ms": slowest.json() }));
        Ok(())
    };
    Window::LAPTOP.open_at(address, story).await
}
