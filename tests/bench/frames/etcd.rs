//! How long it takes from a message on the wire between real etcd processes to its mark on the
//! stage.

use std::env;
use std::error::Error;
use std::time::Duration;

use driver::{KvorumServer, Page, Window, files};
use serde_json::Value;
use thirtyfour::error::WebDriverResult;
use tokio::time::sleep;

/// For each message that the hub reports, records when it was sent and when the next frame was
/// drawn, by the shared wall clock.
const WATCH: &str = "(() => {
    const [times, Own, now] = [[], WebSocket, () => performance.timeOrigin + performance.now()];
    let began = 0;
    window.WebSocket = class extends Own {
        constructor(...given) {
            super(...given);
            this.addEventListener('message', event => {
                const text = new TextDecoder().decode(event.data);
                began ||= +(text.match(/\"began_ms\":(\\d+)/)?.[1] ?? 0);
                const sent = [...text.matchAll(/\"at\":(\\d+),\"what\":{\"sent\"/g)]
                    .map(it => began + it[1] / 1000);
                requestAnimationFrame(() => requestAnimationFrame(() =>
                    times.push(...sent.map(it => now() - it))));
            });
        }
    };
    window.marksSoFar = () => times.splice(0);
})()";

/// The time in which messages are watched.
const MEASURE_DURATION: Duration = Duration::from_secs(8);

/// The 95th percentile, in milliseconds.
pub(crate) async fn wire_to_stage() -> Result<f64, Box<dyn Error + Send + Sync>> {
    let data = tempfile::tempdir()?;
    let (etcd, folder) =
        (env::var("ETCD").expect("$ETCD names the program"), data.path().display().to_string());
    let arguments =
        ["--etcd", &etcd, "--page", &files::app_folder(), "--data", &folder, "--fast", "--new"];
    let (hub, addresses) = KvorumServer::start(&arguments, 1).await;
    let mut p95 = 0.0;
    Window::FRESH_BROWSER
        .with_site(async |page| {
            p95 = measure(page, &addresses[0]).await?;
            Ok(())
        })
        .await?;
    drop(hub);
    Ok(p95)
}

async fn measure(page: &Page, address: &str) -> WebDriverResult<f64> {
    page.add_init_script(WATCH).await?;
    page.open_app_at(address).await?;
    page.wait_for_leader_except(&[]).await?;
    sleep(Duration::from_secs(1)).await;
    page.run_js("return marksSoFar().length").await?;
    sleep(MEASURE_DURATION).await;
    let times = page.run_js("return marksSoFar()").await?;
    let mut times: Vec<f64> =
        times.as_array().into_iter().flatten().filter_map(Value::as_f64).collect();
    times.sort_by(f64::total_cmp);
    eprintln!("{} messages of etcd on the stage", times.len());
    Ok(times.get(times.len() * 95 / 100).map_or(0.0, |time| time.round()))
}
