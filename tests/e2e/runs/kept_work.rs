//! Named runs and drafts stay in the browser until the user deletes them, which can be undone.

use driver::{Outcome, Page, Window};
use thirtyfour::By;
use thirtyfour::error::WebDriverResult;

use crate::course::homework::open_from_lessons_dialog;

const PAUSED: &str = "?seed=42&paused";

const WALKTHROUGH: &str =
    "# Takeover\n#\n#id takeover\n#chapter mine\ncluster 3 seed 7\n#: An election.\nwait leader\n";

/// Makes every write to local or session storage fail, as it does when the storage is full.
const FILL_STORAGE: &str =
    "Storage.prototype.setItem = () => { throw new DOMException('', 'QuotaExceededError'); }";

async fn name_run(page: &Page, name: &str) -> WebDriverResult<()> {
    page.click_menu_item("Saved runs…").await?;
    page.fill("Name of this run", name).await?;
    page.click("button", "Close").await
}

#[tokio::test]
async fn a_named_run_outlasts_newer_ones_and_deleting_it_can_be_undone() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            // Name a run with an action, and one without any.
            page.click_node_button(2, "Kill").await?;
            name_run(page, "A crash").await?;
            page.open_app("?seed=43&paused").await?;
            name_run(page, "A quiet start").await?;

            // Fourteen more runs displace only the oldest of their own kind.
            for seed in 101..=114 {
                page.submit_console_command(&format!("cluster 3 seed {seed}")).await?;
                page.click_node_button(1, "Kill").await?;
            }
            page.click_menu_item("Saved runs…").await?;
            page.find("button", "Open A quiet start").await?;
            assert!(page.find_all("button", "Open 3 nodes, seed 101").await?.is_empty());

            // Delete one named run for good, and bring the other one back.
            page.click("button", "Delete A quiet start").await?;
            page.find("button", "Undo deleting A quiet start").await?;
            page.click("button", "Delete A crash").await?;
            page.wait_for_focus("button", "Undo deleting A crash").await?;
            page.click("button", "Undo deleting A crash").await?;
            page.find("button", "Open A crash").await?;

            page.reload().await?;
            page.click_menu_item("Saved runs…").await?;
            page.find("button", "Open A crash").await?;
            assert!(page.find_all("button", "Open A quiet start").await?.is_empty());
            page.click("button", "Open A crash").await?;
            page.find("button", "Restart n2").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_new_draft_replaces_no_other_and_deleting_one_can_be_undone() -> Outcome {
    const STORE_TWENTY_DRAFTS: &str = "for (let slot = 0; slot < 20; slot++)
        localStorage.setItem(`kvorum-draft-${slot}`, `${slot + 1}\\n// Draft ${slot}x\\n({})`)";

    Window::LAPTOP
        .open("?seed=42&paused&mode=code", async |page| {
            page.find("button", "Open…").await?;
            page.run_js(STORE_TWENTY_DRAFTS).await?;
            page.paste_program("// Newest\n({})").await?;

            page.click("button", "Open…").await?;
            page.find("button", "Delete Newest").await?;
            page.click("button", "Delete Draft 1x").await?;
            page.click("button", "Delete Draft 0x").await?;
            page.click("button", "Undo deleting Draft 0x").await?;
            page.click("button", "Close").await?;

            page.click("button", "Open…").await?;
            page.find("button", "Delete Draft 0x").await?;
            assert!(page.find_all("button", "Delete Draft 1x").await?.is_empty());
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_walkthrough_survives_an_undone_deletion_and_a_full_storage() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            page.drop_files(&[("takeover.kvorum", WALKTHROUGH)]).await?;
            page.click("button", "Exit").await?;

            open_from_lessons_dialog(page, "Edit “Takeover”").await?;
            page.click("button", "Delete").await?;
            page.click("button", "Yes, delete it").await?;
            page.wait_for_text("Deleted “Takeover”.").await?;
            page.click_element(&page.driver().find(By::Css(".notice-offers button")).await?)
                .await?;

            // An edit that can't be stored is reported, and lasts as long as the page is open.
            open_from_lessons_dialog(page, "Edit “Takeover”").await?;
            page.run_js(FILL_STORAGE).await?;
            page.fill("Lesson title", "Monday").await?;
            page.click("button", "Close").await?;
            page.wait_for_text("storage is full or blocked").await?;
            open_from_lessons_dialog(page, "Edit “Monday”").await?;
            Ok(())
        })
        .await
}
