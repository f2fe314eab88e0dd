//! Tests `kvorum nodes`, which shows a cluster of processes that run the user's own program.

use driver::{KvorumServer, Outcome, Page, Window, files};
use test_support::sweep;

use super::processes::{hold_message, set_city_with_retries, wait_for_matching_logs};
use crate::binary;
use crate::looks::axe::Axe;

/// Starts three nodes of a program. Returns the address of their page.
async fn start_nodes(program: &[&str], latency: &str) -> (KvorumServer, String) {
    let mut command = binary::command(&["nodes"]);
    command.current_dir(env!("REPOSITORY")).args(program);
    command.args(["--nodes", "3", "--latency", latency]);
    let (server, address) = binary::serve(&mut command).await;
    (server, format!("{}/?mode=study", address.trim_end_matches('/')))
}

/// A sample of the programs is enough, because the app treats all languages alike and the
/// command's own tests run each of them.
#[tokio::test]
async fn the_example_raft_programs_recover_from_a_crash_and_a_partition() -> Outcome {
    let rust = files::binaries_folder().join("examples/raft").display().to_string();
    let programs: [&[&str]; 3] = [
        &["python3", "content/programs/nodes/raft.py"],
        &["node", "content/programs/nodes/raft.js"],
        &[&rust],
    ];

    for (index, program) in sweep::sample(3, programs).enumerate() {
        let (_server, address) = start_nodes(program, "20").await;
        Window::LAPTOP
            .open_at(&address, async |page| {
                check_recovery_from_crash_and_partition(page).await?;

                // Inspecting a node doesn't depend on the language, so check it only once.
                if index == 0 {
                    page.click("button", "Inspect n1").await?;
                    page.wait_for_text_in("group", "Process output", "starts in term 0").await?;
                    page.click("button", "Pause").await?;
                    Axe::new().assert_no_violations(page, "a Raft in Python").await?;
                }
                Ok(())
            })
            .await?;
    }
    Ok(())
}

async fn check_recovery_from_crash_and_partition(page: &Page) -> Outcome {
    let first_leader = page.wait_for_leader_except(&[]).await?;
    set_city_with_retries(page, "Oslo").await?;

    // Another node takes over when the leader crashes.
    page.click_node_button(first_leader, "Kill").await?;
    let second_leader = page.wait_for_leader_except(&[first_leader]).await?;
    page.click_node_button(first_leader, "Restart").await?;

    // The same happens when the new leader is cut off.
    page.submit_palette_command(&format!("partition n{second_leader}")).await?;
    page.wait_for_text_in("list", "The cluster now", "Split ").await?;
    page.wait_for_leader_except(&[second_leader]).await?;
    page.click("button", "Heal").await?;
    page.wait_for_text("All links are restored.").await?;

    // Afterward, writes succeed, the logs match, and no property was violated.
    set_city_with_retries(page, "Rome").await?;
    wait_for_matching_logs(page).await?;
    page.click("tab", "Checks").await?;
    page.wait_for_text("Kvorum checked 7 properties and saw no violations.").await?;
    Ok(())
}

/// A program that gossips, prints unrelated output on n2, and exits on a write.
const GOSSIP_PROGRAM: &str = r#"
import json, sys
for line in sys.stdin:
    message = json.loads(line)
    me, body = message["dest"], message["body"]
    send = lambda to, body: print(json.dumps({"src": me, "dest": to, "body": body}), flush=True)
    if body["type"] == "init":
        send(message["src"], {"type": "init_ok", "in_reply_to": body["msg_id"]})
        if me == "n2":
            print("hello", flush=True)
    elif body["type"] == "read":
        send("n3", {"type": "gossip", "news": "<b>bold</b>"})
    elif body["type"] == "gossip":
        print("has heard", body["news"], file=sys.stderr, flush=True)
    elif body["type"] == "write":
        sys.exit("writes are too hard")
"#;

#[tokio::test]
#[ignore = "thorough"]
async fn a_non_raft_program_is_shown_with_its_messages_and_errors() -> Outcome {
    // The latency of 1,500 ms leaves time to click a message in flight.
    let (_server, address) = start_nodes(&["python3", "-c", GOSSIP_PROGRAM], "1500").await;
    Window::LAPTOP
        .open_at(&address, async |page| {
            // n2 is flagged for printing a line that isn't a message.
            page.wait_for_text_in("group", "n2", "problem").await?;
            page.wait_for_text_in("group", "n1", "Running").await?;

            // The app doesn't describe this program in Raft's terms.
            let shown =
                [page.text_of("list", "The cluster now").await?, page.card_text(1).await?].concat();
            let raft_words = ["term", "leader", "quorum", "violation", "entries"];
            assert!(raft_words.iter().all(|word| !shown.to_lowercase().contains(word)), "{shown}");

            // A message's card shows its JSON, with any HTML as plain text.
            page.select_target_node("n1").await?;
            hold_message(page, "gossip").await?;
            page.wait_for_text(r#"{"type": "gossip", "news": "<b>bold</b>"}"#).await?;
            Axe::new().assert_no_violations(page, "the card of a program's message").await?;

            // The recipient's log output appears once the message is delivered.
            page.click("button", "Duplicate").await?;
            page.wait_for_text("is duplicated").await?;
            page.wait_for_text("n3: has heard <b>bold</b>").await?;

            // When a process exits, its card shows the error.
            page.submit_palette_command("set a 1 via n1").await?;
            page.wait_for_text_in("group", "n1", "writes are too hard").await?;
            Ok(())
        })
        .await
}
