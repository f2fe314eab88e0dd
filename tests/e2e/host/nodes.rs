//! Foreign programs on the stage, through `kvorum nodes`: Raft in three languages, and a program
//! that is no Raft.

use driver::{KvorumServer, Outcome, Page, Window, files};
use serde_json::{Value, json};
use test_support::sweep;

use crate::binary;
use crate::looks::axe::Axe;

/// Starts three nodes of a program. Returns the address of their page.
async fn nodes(program: &[&str], latency: &str) -> (KvorumServer, String) {
    let mut command = binary::command(&["nodes"]);
    command.current_dir(env!("CARGO_MANIFEST_DIR")).args(program);
    command.args(["--nodes", "3", "--latency", latency]);
    let (hub, address) = binary::serve(&mut command).await;
    (hub, format!("{}/?mode=study", address.trim_end_matches('/')))
}

/// The page treats all languages alike, and `crates/cli/tests/hub/nodes/storms.rs` runs each.
#[tokio::test]
async fn rafts_in_three_languages_are_elected_written_to_killed_cut_and_healed() -> Outcome {
    let rust = files::binaries_folder().join("examples/raft").display().to_string();
    let programs: [&[&str]; 3] = [
        &["python3", "content/programs/nodes/raft.py"],
        &["node", "content/programs/nodes/raft.js"],
        &[&rust],
    ];
    for (place, program) in sweep::sample(3, programs).enumerate() {
        let (_hub, address) = nodes(program, "20").await;
        Window::LAPTOP
            .open_at(&address, async |page| {
                is_broken_and_healed(page).await?;
                if place == 0 {
                    page.click("button", "Inspect n1").await?;
                    page.wait_for_text_in("group", "Process output", "starts in term 0").await?;
                    page.click("button", "Pause").await?;
                    Axe::new().judge_both(page, "a Raft in Python").await?;
                }
                Ok(())
            })
            .await?;
    }
    Ok(())
}

async fn is_broken_and_healed(page: &Page) -> Outcome {
    let first = page.wait_for_leader_except(&[]).await?;
    writes(page, "Oslo").await?;
    page.click_node_button(first, "Kill").await?;
    let second = page.wait_for_leader_except(&[first]).await?;
    page.click_node_button(first, "Restart").await?;
    page.submit_palette_command(&format!("partition n{second}")).await?;
    page.wait_for_text_in("list", "The cluster now", "Split ").await?;
    page.wait_for_leader_except(&[second]).await?;
    page.click("button", "Heal").await?;
    page.wait_for_text("All links are restored.").await?;
    writes(page, "Rome").await?;
    logs_agree(page).await?;
    page.click("tab", "Checks").await?;
    page.wait_for_text("Kvorum checked 7 properties and saw no violations.").await?;
    Ok(())
}

/// Waits until all three nodes know that their logs are committed.
pub(super) async fn logs_agree(page: &Page) -> Outcome {
    const SAME: &str = "() => {
        const ends = [1, 2, 3]
            .map(node => document.querySelector(`#card-${node} .block:last-child`));
        return ends.every(end =>
            end?.dataset.safety === 'committed' && end.dataset.entry === ends[0].dataset.entry);
    }";
    page.wait_for_js("the same committed entry at the end of all logs", SAME, &[]).await?;
    Ok(())
}

/// Sets a key. Real processes may hold an election at any time, and Raft may then refuse a write or
/// leave it unanswered. So this waits, as a client does, until one of its writes succeeds.
async fn writes(page: &Page, city: &str) -> Outcome {
    const ANSWER: &str = "line => {
        const tone = document.querySelector(`[aria-label='Request ${line}']`)?.dataset.tone;
        return tone !== 'waiting' && tone;
    }";
    let mut attempt = 0;
    let succeeds = async || {
        attempt += 1;
        let value = format!("{city}{attempt}");
        page.submit_set("city", &value, page.wait_for_leader_except(&[]).await?).await?;
        let tone =
            page.wait_for_js("an answer", ANSWER, &[json!(format!("set city {value}"))]).await?;
        Ok((tone == "success").then_some(()))
    };
    Ok(page.wait_until(&format!("a successful write of {city}"), succeeds).await?)
}

/// A program that gossips, prints unrelated output on n2, and exits on a write.
const GOSSIP: &str = r#"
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
async fn a_program_that_is_no_raft_is_shown_with_its_messages_and_its_problems() -> Outcome {
    let (_hub, address) = nodes(&["python3", "-c", GOSSIP], "1500").await;
    Window::LAPTOP
        .open_at(&address, async |page| {
            page.wait_for_text_in("group", "n2", "problem").await?;
            page.wait_for_text_in("group", "n1", "Running").await?;
            let shown =
                [page.text_of("list", "The cluster now").await?, page.card_text(1).await?].concat();
            let words = ["term", "leader", "quorum", "violation", "entries"];
            assert!(words.iter().all(|word| !shown.to_lowercase().contains(word)), "{shown}");
            opens_gossip(page).await?;
            page.wait_for_text(r#"{"type": "gossip", "news": "<b>bold</b>"}"#).await?;
            Axe::new().judge_both(page, "the card of a program's message").await?;
            page.click("button", "Duplicate").await?;
            page.wait_for_text("is duplicated").await?;
            page.wait_for_text("n3: has heard <b>bold</b>").await?;
            page.submit_palette_command("set a 1 via n1").await?;
            page.wait_for_text_in("group", "n1", "writes are too hard").await?;
            Ok(())
        })
        .await
}

/// Opens the card of a message, which holds it. One may arrive before that; then another is sent.
async fn opens_gossip(page: &Page) -> Outcome {
    const OPEN: &str = "
        const named = (part, start) => [...document.querySelectorAll(part)]
            .findLast(it => it.textContent.startsWith(start));
        if (named('.fault-card .passage small', 'sent')?.textContent.includes('held')) return true;
        if (document.querySelector('.fault-card')) return false;
        if (!document.querySelector('.message-list')) named('button', 'Messages…').click();
        const gossip = named('.message-list .menu-item', 'gossip');
        if (gossip) gossip.click();
        else if (named('.message-list small', 'No message'))
            named('.request-bar button', 'Get').click();
        return false;";
    page.select_target_node("n1").await?;
    let is_held = async || {
        page.run_js(super::etcd::CLOSE_IF_LATE).await?;
        Ok((page.run_js(OPEN).await? == Value::Bool(true)).then_some(()))
    };
    page.wait_until("a message that is held", is_held).await?;
    Ok(())
}
