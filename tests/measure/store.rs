//! The page of a store: a shell's loop of writes, and the opening of 100,000 keys. `$KVORUM_PROGRAM` names
//! the optimized program.

use std::fs;
use std::process::Command;

use driver::serve::{SUCCESS, typed};
use driver::{Hub, Outcome, Page, Window, files};
use serde_json::json;
use tokio::time::Instant;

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
        Ok(())
    };
    Window::LAPTOP.visit(address, story).await
}
