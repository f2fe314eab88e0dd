//! Measures the app when it's attached to a store: whether it slows down the store's clients, and
//! how long it takes to open and filter 100,000 keys. `$KVORUM_PROGRAM` names the optimized binary.

use std::path::Path;
use std::process::Command;
use std::time::Duration;
use std::{fs, io, thread};

use driver::{KvorumServer, Outcome, Page, Window, files};
use serde_json::json;
use test_server::{Client, send_in_parallel};
use tokio::task::spawn_blocking;
use tokio::time::Instant;

/// Latency is measured with a few writes to an otherwise idle store.
const LONE_WRITES: usize = 10;
const PAUSE_BEFORE_LONE_WRITE: Duration = Duration::from_millis(300);

/// Throughput is measured with this many writes, which the writers share.
const PARALLEL_WRITES: usize = 12_000;
const PARALLEL_WRITERS: usize = 20;

/// Types a filter one character at a time, and returns the longest time until the next frame.
const TIME_FILTERING: &str = "const [done] = arguments;
    const field = document.querySelector('.data-tools input');
    (async () => {
        let slowest = 0;
        for (const character of '99999x') {
            const typedAt = performance.now();
            field.value += character;
            field.dispatchEvent(new InputEvent('input', { bubbles: true }));
            await new Promise(resolve => requestAnimationFrame(() => setTimeout(resolve)));
            slowest = Math.max(slowest, performance.now() - typedAt);
        }
        done(Math.round(slowest));
    })()";

pub(crate) async fn run() -> Outcome {
    let folder = tempfile::tempdir()?;
    let mut serve = kvorum_command();
    serve.args(["--no-open", "--port", "0", "--page"]).arg(files::app_folder());
    serve.arg("--data").arg(folder.path().join("data"));
    let (_server, urls) = KvorumServer::start_on_own_port(&mut serve, 1).await;
    let url = urls[0].trim_end_matches('/');

    let dump_file = folder.path().join("dump");
    write_large_dump(&dump_file)?;

    let measure = async |page: &Page| {
        page.wait_for_leader_except(&[]).await?;
        measure_writes_in_each_app_state(page, url).await?;

        assert!(kvorum_command().args(["load", url]).arg(&dump_file).status()?.success());
        measure_large_store(page, url).await
    };
    Window::LAPTOP.open_at(url, measure).await
}

fn kvorum_command() -> Command {
    Command::new(files::path_from_env("KVORUM_PROGRAM"))
}

/// Writes a file for `kvorum load` that has 100,000 keys with 100-byte values.
fn write_large_dump(file: &Path) -> io::Result<()> {
    let json_line = |number| {
        let pair = json!({ "key": format!("k{number}"), "value": format!("{number:x<100}") });
        format!("{pair}\n")
    };
    fs::write(file, (0..100_000).map(json_line).collect::<String>())
}

/// Measures writes while the app is open, paused, rewound, frozen, reloading, and closed.
async fn measure_writes_in_each_app_state(page: &Page, url: &str) -> Outcome {
    measure_writes(url, "open").await?;

    page.click("button", "Pause").await?;
    measure_writes(url, "paused").await?;

    page.click("slider", "Timeline").await?;
    measure_writes(url, "rewound").await?;

    page.click("button", "Copy: catch up").await?;
    page.wait_for_text("Live store in").await?;
    let devtools = page.driver().cdp();
    devtools.send_raw("Emulation.setScriptExecutionDisabled", json!({ "value": true })).await?;
    measure_writes(url, "frozen").await?;
    devtools.send_raw("Emulation.setScriptExecutionDisabled", json!({ "value": false })).await?;

    let (writes_result, reload_result) =
        tokio::join!(measure_writes(url, "reloaded"), page.reload());
    reload_result?;
    writes_result?;

    page.open_blank_page().await?;
    measure_writes(url, "closed").await
}

/// Prints the store's write latency and throughput, labeled with the state that the app is in.
async fn measure_writes(url: &str, app_state: &'static str) -> Outcome {
    let url = url.to_string();

    // The clients block, so they need another thread for the page to reload in the meantime.
    let figures = spawn_blocking(move || {
        let slowest_ms = (0..LONE_WRITES).map(|number| time_lone_write_ms(&url, number)).max();
        let rate = writes_per_second(&url);
        json!({
            format!("page_{app_state}_lone_write_max_ms"): slowest_ms,
            format!("page_{app_state}_writes_per_s"): rate,
        })
    });
    println!("{}", figures.await?);
    Ok(())
}

fn time_lone_write_ms(url: &str, number: usize) -> u128 {
    thread::sleep(PAUSE_BEFORE_LONE_WRITE);

    let started_at = Instant::now();
    send_write(&mut Client::from_url(url), number);
    started_at.elapsed().as_millis()
}

fn writes_per_second(url: &str) -> f64 {
    let started_at = Instant::now();
    send_in_parallel(PARALLEL_WRITERS, || Client::from_url(url), 0..PARALLEL_WRITES, send_write);
    (PARALLEL_WRITES as f64 / started_at.elapsed().as_secs_f64()).round()
}

/// Writes one of 1,000 keys, and panics if the write fails.
fn send_write(client: &mut Client, number: usize) {
    client.fetch_ok(&format!("POST /set?key=k{}&value={number}", number % 1_000), "");
}

/// Prints how long the app takes to open the store with the large dump, and to filter its keys.
async fn measure_large_store(page: &Page, url: &str) -> Outcome {
    let started_at = Instant::now();
    page.load_url(url).await?;
    page.wait_for_text("older history was discarded").await?;
    println!("{}", json!({ "page_opens_100000_keys_ms": started_at.elapsed().as_millis() }));

    page.press_keys("K").await?;
    page.wait_for_text_in("main", "Data", "100,000 keys").await?;
    let slowest_ms = page.driver().execute_async(TIME_FILTERING, Vec::new()).await?;
    println!("{}", json!({ "page_filters_100000_keys_ms": slowest_ms.json() }));
    Ok(())
}
