//! Tests the cards of real programs, with the Python worker from `docs/clients.md`.

use std::fs::{self, File};
use std::path::Path;
use std::process::Command;

use driver::{Outcome, Page, Window};
use kvorum_process::system::supervisor::Process;
use serde_json::json;
use thirtyfour::error::WebDriverResult;

use crate::binary;

/// The state of a card that claims the lock rightly, claims it wrongly, or is watching it.
const HOLDER: &str =
    "card.innerText.includes('I hold lock') && !card.querySelector('[data-outdated]')";
const OUTDATED: &str =
    "card.innerText.includes('I hold lock') && card.querySelector('[data-outdated]')";
const WAITING: &str =
    "/watch lock\\s*waiting/.test(card.innerText) && !card.innerText.includes('I hold')";

/// Starts a worker, which prints to the file `name` in `folder`.
fn start_worker(name: &str, address: &str, folder: &Path) -> Process {
    let worker = Path::new(env!("REPOSITORY")).join("examples/worker.py");
    let output = File::create(folder.join(name)).expect("a file for the output");

    let mut command = Command::new("python3");
    command.arg("-B").arg(worker).args([name, "--url", address]).stdout(output);
    Process::start(&mut command).expect("Python starts")
}

/// Waits until one of the named cards is in this state, and returns its name.
async fn wait_for_card(page: &Page, names: &[&str], state: &str) -> WebDriverResult<String> {
    let find = format!(
        "names => names.find(name => {{
            const card = document.querySelector(`[data-client-card=\"${{name}}\"]`);
            return card && {state};
        }})"
    );
    let name = page.wait_for_js(&format!("{names:?} with {state}"), &find, &[json!(names)]).await?;
    Ok(name.as_str().unwrap_or_default().to_string())
}

#[tokio::test]
async fn another_worker_takes_the_lock_when_its_holder_is_killed_or_frozen() -> Outcome {
    let folder = tempfile::tempdir()?;
    let (_server, address) =
        binary::serve(binary::command(&["--data"]).arg(folder.path().join("store"))).await;
    let address = address.replace("localhost", "127.0.0.1");
    let start = |name| start_worker(name, &address, folder.path());

    let story = async |page: &Page| {
        let ada = start("Ada");
        wait_for_card(page, &["Ada"], HOLDER).await?;
        let bob = start("Bob");
        let cy = start("Cy");
        wait_for_card(page, &["Bob"], WAITING).await?;
        wait_for_card(page, &["Cy"], WAITING).await?;

        // A tab that opens late sees the same cards.
        page.reload().await?;
        wait_for_card(page, &["Ada"], HOLDER).await?;
        wait_for_card(page, &["Bob"], WAITING).await?;

        // When the holder is killed, one of the others takes over.
        drop(ada);
        let second = wait_for_card(page, &["Bob", "Cy"], HOLDER).await?;
        wait_for_card(page, &["Ada"], OUTDATED).await?;
        let (second_process, third) = if second == "Bob" { (&bob, "Cy") } else { (&cy, "Bob") };
        wait_for_card(page, &[third], WAITING).await?;

        // When that one is frozen, the last one takes over.
        second_process.set_paused(true).expect("the worker freezes");
        wait_for_card(page, &[third], HOLDER).await?;
        wait_for_card(page, &[&second], OUTDATED).await?;

        // The frozen one wakes up, has its late write rejected, and waits for its next turn.
        second_process.set_paused(false).expect("the worker resumes");
        wait_for_card(page, &[&second], WAITING).await?;
        let output = fs::read_to_string(folder.path().join(&second)).expect("the output");
        assert!(output.contains("the store rejected the write"), "{output}");
        wait_for_card(page, &[third], HOLDER).await?;

        assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
        Ok(())
    };
    Window::LAPTOP.open_at(&address, story).await
}

#[cfg(target_os = "linux")]
#[tokio::test]
#[ignore = "thorough"]
async fn a_worker_on_etcd_has_a_card_that_shows_when_its_lock_has_expired() -> Outcome {
    let folder = tempfile::tempdir()?;
    let data = folder.path().join("etcd").display().to_string();
    let (_server, addresses) = driver::KvorumServer::start_etcd(&["--data", &data, "--fast"]).await;
    let address = addresses[0].replace("localhost", "127.0.0.1");

    let story = async |page: &Page| {
        page.wait_for_leader_except(&[]).await?;
        let ada = start_worker("Ada", &address, folder.path());
        wait_for_card(page, &["Ada"], HOLDER).await?;

        drop(ada);
        wait_for_card(page, &["Ada"], OUTDATED).await?;
        Ok(())
    };
    Window::LAPTOP.open_at(&address, story).await
}
