//! Clicking the parts of a card, editing in the *Data* view, and the browser's *Back* button.

use driver::{Outcome, Page, Window};
use thirtyfour::{By, Key};

async fn click_selector(page: &Page, selector: &str) -> Outcome {
    let element = page
        .wait_until(selector, async || Ok(page.driver().find(By::Css(selector)).await.ok()))
        .await?;
    Ok(page.click_element(&element).await?)
}

/// Sets `a`, `b`, and `city`, isolates the leader n1, and sends it a write that it can't commit.
async fn isolate_leader_with_pending_write(page: &Page) -> Outcome {
    let lines = "timeout n1; wait until leader n1; set a 1; set b 2; set city Oslo; wait agree; \
        partition n1; set city Lima via n1 once; wait leader";
    page.submit_palette_command(&format!("repeat 1 {{ {lines} }}")).await?;
    page.wait_for_response("set city Lima", "no answer").await?;
    Ok(())
}

#[tokio::test]
#[ignore = "thorough"]
async fn clicking_a_part_of_a_card_explains_it() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=4000&mode=watch&paused", async |page| {
            isolate_leader_with_pending_write(page).await?;

            for (part, text) in [
                ("#card-1 .badge", "election timer"),
                ("#card-1 .card-term", "n1 is in term 1"),
                (
                    ".log-panel .block[data-node='1'][data-entry='4']",
                    "set city Oslo. n1 knows that it's committed",
                ),
                ("#card-1 [data-state=waiting]", "city = Lima is entry 5 in n1's log"),
            ] {
                click_selector(page, part).await?;
                page.wait_for_text_in("dialog", "About n1", text).await?;
            }

            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("dialog", "About n1").await?;

            // The node's menu offers the same explanation to keyboard users.
            page.click("button", "Actions for n1").await?;
            page.press_enter_on("button", "How to read this card").await?;
            page.wait_for_text_in("dialog", "About n1", "city = Lima is entry 5 in n1's log")
                .await?;

            // The explanation links to the node's full state.
            page.click("button", "All fields…").await?;
            page.find("button", "Show the data").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn the_data_view_shows_a_partition_and_can_edit_and_filter_keys() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=4000&mode=watch&paused", async |page| {
            isolate_leader_with_pending_write(page).await?;

            // Beside the log table, a card has room for only one key, so it links to the rest.
            click_selector(page, "#card-2 .pairs-more").await?;
            for text in ["n1 cut off", "Lima", "3 keys"] {
                page.wait_for_text_in("main", "Data", text).await?;
            }

            // Set a key in place. The isolated n1 misses the write.
            page.submit_palette_command("wait 600s").await?;
            page.click("button", "Set b").await?;
            page.wait_for_focus("textbox", "New value for b").await?;
            page.press_keys("नमस्ते").await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_response("set b \"नमस्ते\"", "success").await?;
            page.wait_for_focus("button", "Set b").await?;
            page.wait_for_text_in("group", "Keys by node", "(behind)").await?;

            // A read doesn't see the uncommitted write.
            page.click("button", "Get city").await?;
            page.wait_for_response("get city", "Oslo").await?;

            // Filter by disagreement between nodes, and then by name, ignoring case.
            page.set_checked("Only differences", true).await?;
            page.wait_until_gone("button", "Get a").await?;
            page.fill("Filter keys", "CI").await?;
            page.wait_until_gone("button", "Get b").await?;

            page.click("button", "Delete city").await?;
            page.wait_for_response("delete city", "deleted").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn back_closes_a_dialog_and_then_leaves_the_lesson() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000&mode=watch", async |page| {
            // Add a sixth node to make this cluster recognizable. The button keeps the focus.
            page.wait_for_leader_except(&[]).await?;
            page.click("button", "Add node").await?;
            page.find("group", "n6").await?;
            page.wait_for_focus("button", "Add node").await?;

            // The second round checks that the first left the history intact.
            for _ in 0..2 {
                page.click("button", "Lessons").await?;
                page.click("button", "First election").await?;
                page.find("region", "Guide").await?;
                page.click_menu_item("Help").await?;
                page.find("dialog", "Legend and keyboard shortcuts").await?;

                // *Back* closes only the dialog.
                page.run_js("history.back()").await?;
                page.wait_until_gone("dialog", "Legend and keyboard shortcuts").await?;
                page.find("region", "Guide").await?;

                // Going back again returns to the six-node cluster.
                page.run_js("history.back()").await?;
                page.wait_until_gone("region", "Guide").await?;
                page.find("group", "n6").await?;
            }
            Ok(())
        })
        .await
}
