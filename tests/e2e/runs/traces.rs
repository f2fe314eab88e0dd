//! A recording of a real cluster: it leads to its broken property, explains it, and is shared and
//! exported.

use driver::{Outcome, Window};
use serde_json::json;
use thirtyfour::Key;

use super::exports::{CAPTURE_DOWNLOADS, saved};

const TWO_LEADERS: &str = include_str!("../../observed/two_leaders.trace");

#[tokio::test]
async fn a_recording_leads_to_its_broken_property_and_explains_it_by_keyboard() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.drop_files(&[("story.kvorum", TWO_LEADERS)]).await?;
            page.wait_for_text("This recording violates one-vote at 0.135 s.").await?;
            page.wait_for_text_in("timer", "Cluster time", "0.135 s").await?;
            page.click("button", "Checks").await?;
            // It breaks later than the instant that is shown.
            page.tab_to("button", "Why is election-safety violated?").await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_text("n3 becomes leader of term 1 with 2 of 3 votes").await?;
            page.wait_for_text(", or why n2 voted a second time.").await?;
            page.tab_to("button", "Go to event 2, 0.105s").await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_text_in("timer", "Cluster time", "0.105 s").await?;

            page.click("tab", "Inspector").await?;
            page.click("button", "Why term 1 on n1?").await?;
            page.wait_for_text_in("region", "Why: n1's term", "it starts an election for term 1")
                .await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_recording_is_exported_and_shared_as_a_link() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.drop_files(&[("story.kvorum", TWO_LEADERS)]).await?;
            page.click("button", "OK: close this message").await?;
            page.run_js(CAPTURE_DOWNLOADS).await?;
            page.press_keys("s").await?;
            let field = page.find("textbox", "Link").await?;
            let link = field.prop("value").await?.unwrap_or_default();
            page.run_js("document.querySelector('.save-as summary').click()").await?;
            let events = saved(page, "Save Events as text").await?;
            assert!(events.ends_with("n2 has voted for both n1 and n3 in term 1.\n"), "{events}");
            assert!(saved(page, "Save Cluster as SVG").await?.contains("myraft 0.1"));

            page.load_url("about:blank").await?;
            page.load_url(&link).await?;
            page.wait_for_text("This shared recording violates one-vote at 0.135 s.").await?;
            page.wait_for_text_in("list", "The cluster now", "myraft 0.1").await?;
            page.wait_for_text_in("timer", "Cluster time", "0.135 s").await?;
            page.click("button", "Close recording").await?;
            assert_eq!(page.run_js("return location.hash").await?, "");
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_dropped_log_says_why_the_leader_changed() -> Outcome {
    let log = include_str!("../../library/readers/samples/excerpts/slow-disk.log");
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.drop_files(&[("etcd.log", log)]).await?;
            page.wait_for_text("At 5:00.900, n2 has taken over from n1 by now, in term 8").await?;
            page.wait_for_text("n1: its disk is slow").await?;
            assert_eq!(page.wait_for_leader_except(&[]).await?, 1);
            Ok(())
        })
        .await
}

#[tokio::test]
async fn logs_that_are_dropped_together_are_one_recording() -> Outcome {
    let logs = [
        include_str!("../../library/readers/samples/etcd-json-1.log"),
        include_str!("../../library/readers/samples/etcd-json-2.log"),
        include_str!("../../library/readers/samples/etcd-json-3.log"),
    ];
    let drop = "const carried = new DataTransfer();
        arguments[0].forEach((log, place) =>
            carried.items.add(new File([log], `etcd-${place + 1}.log`)));
        const drop = { dataTransfer: carried, bubbles: true, cancelable: true };
        document.body.dispatchEvent(new DragEvent('drop', drop));";
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.driver().execute(drop, vec![json!(logs)]).await?;
            page.wait_for_text_in("list", "The cluster now", "etcd (from logs)").await?;
            page.press_keys("n").await?;
            page.wait_for_leader_except(&[]).await?;
            page.wait_for_text_in("list", "The cluster now", "3 of 3 nodes up, quorum 2").await?;
            Ok(())
        })
        .await
}
