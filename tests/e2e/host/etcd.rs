//! A real etcd on the stage: three processes, the page, and etcd's own client beside it.

use std::path::Path;
use std::process::Command;
use std::{env, fs};

use driver::{KvorumServer, Outcome, Page, Window, files};
use serde_json::Value;
use tempfile::TempDir;

/// Reads a key from a member with `etcdctl`.
fn read_by_etcdctl(data: &Path, node: &str, key: &str) -> String {
    let kept = fs::read_to_string(data.join("cluster.json")).expect("the addresses");
    let kept: Value = serde_json::from_str(&kept).expect("they are JSON");
    let port = kept["members"][node]["client"].to_string();
    let output = Command::new(env::var_os("ETCDCTL").expect("$ETCDCTL names the client"))
        .env("ETCDCTL_API", "3")
        .args([&format!("--endpoints=127.0.0.1:{port}"), "get", key, "--print-value-only"])
        .output()
        .expect("etcdctl starts");
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}

/// How many processes have this folder in their command.
fn processes(data: &Path) -> usize {
    let data = data.to_string_lossy().into_owned();
    let all = fs::read_dir("/proc").expect("the processes").filter_map(Result::ok);
    let commands = all.filter_map(|process| fs::read(process.path().join("cmdline")).ok());
    commands.filter(|command| String::from_utf8_lossy(command).contains(&data)).count()
}

#[tokio::test]
async fn a_real_cluster_is_seen_and_broken() -> Outcome {
    let data = TempDir::new()?;
    let (etcd, folder) =
        (env::var("ETCD").expect("$ETCD names the program"), data.path().display().to_string());
    let page = files::app_folder();
    let arguments =
        ["--etcd", &etcd, "--page", &page, "--data", &folder, "--fast", "--latency", "250"];
    let (hub, addresses) = KvorumServer::start(&arguments, 1).await;
    Window::LAPTOP
        .open_at(&format!("{}/?mode=study", addresses[0]), async |page| {
            // At this latency, a first leader may lose its place before the others hear of it.
            super::nodes::logs_agree(page).await?;
            let leader = page.wait_for_leader_except(&[]).await?;
            page.wait_for_text("etcd 3.").await?;
            page.submit_set("city", "Oslo", leader).await?;
            page.wait_for_response("set city Oslo", "success").await?;
            assert_eq!(read_by_etcdctl(data.path(), &leader.to_string(), "city"), "Oslo");
            page.click_node_button(leader, "Kill").await?;
            let next = page.wait_for_leader_except(&[leader]).await?;
            page.click_node_button(leader, "Restart").await?;
            drops_a_message(page).await?;
            cuts_by_hand(page, next).await?;
            page.submit_set("city", "Rome", next).await?;
            page.wait_for_response("set city Rome", "success").await?;
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await?;
    assert!(processes(data.path()) >= 3);
    drop(hub);
    for _ in 0..100 {
        if processes(data.path()) == 0 {
            return Ok(());
        }
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    }
    panic!("{} processes are left over", processes(data.path()));
}

/// Closes the card of a message that has arrived before it was held.
pub(super) const CLOSE_IF_LATE: &str = "const card = document.querySelector('.fault-card');
    if (card?.textContent.includes('too late to hold')) card.querySelector('button').click();";

/// A message is held while its card is open, and dropped there.
async fn drops_a_message(page: &Page) -> Outcome {
    page.wait_until("a message that was dropped", async || {
        page.run_js(CLOSE_IF_LATE).await?;
        if page.run_js("return !document.querySelector('.opened :is(.menu, .fault-card)')").await?
            == Value::Bool(true)
        {
            page.press_keys("m").await?;
        }
        // Take the newest message, so that it is held before it arrives.
        page.run_js(
            "[...document.querySelectorAll('.message-list .menu-item:has(small)')].at(-1)?.click()",
        )
        .await?;
        let drop = "[...document.querySelectorAll('.fault-card button')].find(it => \
            it.textContent === 'Drop')";
        page.run_js(&format!("{drop}?.click()")).await?;
        // On a busy machine the message may arrive before the click does, and another one is tried.
        let is_lost =
            "return document.body.innerText.includes('is lost because it was dropped manually')";
        Ok((page.run_js(is_lost).await? == Value::Bool(true)).then_some(()))
    })
    .await?;
    Ok(())
}

/// A line between the cards cuts the network, and a button heals it.
async fn cuts_by_hand(page: &Page, leader: u32) -> Outcome {
    let others: Vec<u32> = (1..=3).filter(|node| *node != leader).collect();
    let (own, other) =
        (page.card_center(leader).await?, page.midpoint_between_cards(others[0], others[1]).await?);
    // The line crosses between the leader and the others, and is short enough to begin on the stage
    // for any leader.
    let middle = (own.0.midpoint(other.0), own.1.midpoint(other.1));
    let (dx, dy) = (other.0 - own.0, other.1 - own.1);
    let end = |by: f64| (middle.0 - dy * by, middle.1 + dx * by);
    page.drag([end(-0.4), middle, end(0.4)]).await?;
    // The side of n1 is counted first.
    page.wait_for_text(if leader == 1 { "1 | 2" } else { "2 | 1" }).await?;
    let new = page.wait_for_leader_except(&[leader]).await?;
    assert!(others.contains(&new));
    page.press_keys("h").await?;
    page.wait_for_same_digest(&[1, 2, 3]).await?;
    Ok(())
}
