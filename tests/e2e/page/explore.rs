//! The dialog *Explore*, and its items in the command palette.

use driver::{Outcome, Window};
use thirtyfour::Key;

#[tokio::test]
async fn an_incident_opens_from_explore_and_from_the_palette() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.click("button", "Lessons").await?;
            page.click("button", "Explore more…").await?;
            page.wait_for_focus("tab", "Counterexamples").await?;
            page.find("button", "A vote that is forgotten").await?;
            page.wait_for_text("Missing rule: Every election starts a new term").await?;

            // Open an incident from the dialog's second tab.
            page.press_keys(Key::Right + "").await?;
            page.wait_for_focus("tab", "Incidents").await?;
            page.press_enter_on("button", "A switch that fails halfway").await?;
            page.wait_until_gone("dialog", "Explore").await?;
            page.wait_for_text_in("region", "Guide", "etcd at Cloudflare, 2020: ").await?;
            page.click("button", "Next").await?;
            page.wait_for_text_in("region", "Guide", "Step 2 of").await?;

            // Open another one from the command palette.
            page.submit_palette_command("incident deleted pod").await?;
            page.wait_for_text("In Kubernetes, each machine looks up").await?;
            Ok(())
        })
        .await
}
