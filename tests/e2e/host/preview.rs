//! Tests the standalone HTML file under the content security policies of course platforms.

use std::sync::LazyLock;

use driver::handout::export_html;
use driver::{Outcome, Page, Site, Window};
use kvorum_course::{ANSWER_MARK, Assignment, Part, SubmittedWork};

use super::handout::CHALLENGE;
use crate::course::homework::wait_for_link;

static HOMEWORK: LazyLock<String> = LazyLock::new(|| {
    let parts = vec![Part::Own(CHALLENGE.into())];
    export_html(&[
        &Assignment { title: "Week 3".into(), parts, ..Assignment::default() }.to_fragment()
    ])
});

#[tokio::test]
#[ignore = "thorough"]
async fn the_file_advises_downloading_it_only_if_the_policy_blocks_it() -> Outcome {
    const BLOCKED: &str = "This preview does not let Kvorum run. Download the file";
    let harmless = Site::start_file_preview(HOMEWORK.clone(), "object-src 'none'").await;
    let story = async |page: &Page| {
        // Under a harmless policy, the assignment opens without any advice.
        page.wait_for_text_in("dialog", "Week 3", "0 of 1 part done").await?;
        assert!(!page.text_of("dialog", "Week 3").await?.contains("preview"));

        // Each of these policies blocks something that the app needs.
        for (policy, advice) in [
            ("default-src 'self' 'unsafe-inline' 'unsafe-eval'", BLOCKED),
            ("script-src 'unsafe-inline' blob:", "which is switched off here. Download the file"),
            ("script-src 'unsafe-inline' 'unsafe-eval'", BLOCKED),
            ("default-src 'self'", "does not run in a preview. Download the whole file"),
            ("style-src 'unsafe-inline'", BLOCKED),
        ] {
            let site = Site::start_file_preview(HOMEWORK.clone(), policy).await;
            page.load_url(&site.url()).await?;
            page.wait_for_text(advice).await?;
            page.wait_until_text_gone("Loading Kvorum").await?;
        }
        Ok(())
    };
    Window::FRESH_BROWSER.open_at(&harmless.url(), story).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn in_a_sandbox_a_submission_can_be_copied_and_is_not_reported_as_saved() -> Outcome {
    for policy in ["sandbox allow-scripts", "sandbox allow-scripts allow-same-origin"] {
        let site = Site::start_file_preview(HOMEWORK.clone(), policy).await;
        let story = async |page: &Page| {
            page.wait_for_text_in("dialog", "Week 3", "Before you start, download the file")
                .await?;

            // The student solves the challenge anyway.
            page.click("button", "Start: One down").await?;
            page.wait_for_text_in("region", "Challenge", "Take n2 down.").await?;
            page.click_node_button(2, "Kill").await?;
            page.wait_for_text_in("region", "Challenge", "Solved in 1 action").await?;

            // A sandbox blocks downloads silently, so the app must not claim that it saved a file.
            page.click("button", "Hand in…").await?;
            crate::course::homework::sign_work(page, "Ada").await?;
            page.click("button", "Save as file").await?;
            page.wait_for_text("If no file was saved, copy the link").await?;
            page.wait_for_text("Then download this page").await?;
            assert!(!page.text_of("dialog", "Hand in a solution").await?.contains("Saved"));

            // The link is a complete submission.
            page.click("button", "Copy link").await?;
            page.wait_for_text("Copied the link.").await?;
            let submission = wait_for_link(page, "Link to your submission", ANSWER_MARK).await?;
            assert!(
                SubmittedWork::parse(&submission)
                    .is_ok_and(|submission| submission.run().digest.is_some())
            );
            Ok(())
        };
        Window::FRESH_BROWSER.open_at(&site.url(), story).await?;
    }
    Ok(())
}
