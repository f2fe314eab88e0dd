//! Traces and logs from real clusters: explaining, exporting, and sharing them.

use driver::{Outcome, Window};

use super::exports::{CAPTURE_DOWNLOADS, download_file};

/// A trace in which n2 votes for both n1 and n3 in term 1, so that both become leaders.
const TWO_LEADERS: &str = include_str!("../../observed/two_leaders.trace");

#[tokio::test]
async fn a_trace_opens_at_its_first_violation_and_can_be_explained() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.drop_files(&[("story.kvorum", TWO_LEADERS)]).await?;
            page.wait_for_text("This recording violates one-vote at 0.135 s.").await?;
            page.wait_for_text_in("timer", "Cluster time", "0.135 s").await?;

            // Election safety is violated later in the trace, but it can be explained from here.
            page.click("button", "Checks").await?;
            page.press_enter_on("button", "Why is election-safety violated?").await?;
            page.wait_for_text("n3 becomes leader of term 1 with 2 of 3 votes").await?;
            page.wait_for_text(", or why n2 voted a second time.").await?;

            // Jump to one of the causes.
            page.press_enter_on("button", "Go to event 2, 0.105s").await?;
            page.wait_for_text_in("timer", "Cluster time", "0.105 s").await?;

            // A node's values can be explained too.
            page.click("tab", "Inspector").await?;
            page.click("button", "Why term 1 on n1?").await?;
            page.wait_for_text_in("region", "Why: n1's term", "it starts an election for term 1")
                .await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_trace_can_be_exported_and_shared_as_a_link() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.drop_files(&[("story.kvorum", TWO_LEADERS)]).await?;
            page.click("button", "OK: close this message").await?;

            // Get the link and two exports from the *Share* dialog.
            page.run_js(CAPTURE_DOWNLOADS).await?;
            page.press_keys("s").await?;
            let field = page.find("textbox", "Link").await?;
            let link = field.prop("value").await?.unwrap_or_default();
            page.run_js("document.querySelector('.save-as summary').click()").await?;
            let events = download_file(page, "Save Events as text").await?;
            assert!(events.ends_with("n2 has voted for both n1 and n3 in term 1.\n"), "{events}");
            assert!(download_file(page, "Save Cluster as SVG").await?.contains("myraft 0.1"));

            // The link opens the trace at its violation.
            page.load_url("about:blank").await?;
            page.load_url(&link).await?;
            page.wait_for_text("This shared recording violates one-vote at 0.135 s.").await?;
            page.wait_for_text_in("list", "The cluster now", "myraft 0.1").await?;
            page.wait_for_text_in("timer", "Cluster time", "0.135 s").await?;

            // The evidence links to n2's first vote.
            page.click("button", "Checks").await?;
            page.click("button", "Go to 0.105s").await?;
            page.wait_for_text_in("timer", "Cluster time", "0.105 s").await?;

            // Closing the trace removes it from the URL.
            page.click("button", "Close recording").await?;
            assert_eq!(page.run_js("return location.hash").await?, "");
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn logs_dropped_together_are_merged_into_one_trace() -> Outcome {
    let logs = [
        ("etcd-1.log", include_str!("../../library/readers/samples/etcd-json-1.log")),
        ("etcd-2.log", include_str!("../../library/readers/samples/etcd-json-2.log")),
        ("etcd-3.log", include_str!("../../library/readers/samples/etcd-json-3.log")),
    ];
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.drop_files(&logs).await?;

            page.wait_for_text_in("list", "The cluster now", "etcd (from logs)").await?;
            page.press_keys("n").await?;
            page.wait_for_leader_except(&[]).await?;
            page.wait_for_text_in("list", "The cluster now", "3 of 3 nodes up, quorum 2").await?;
            Ok(())
        })
        .await
}
