//! A click explains what was clicked, or leads to the data. Ordinary habits work.

use driver::{Outcome, Page, Window};
use thirtyfour::{By, Key};

async fn click(page: &Page, selector: &str) -> Outcome {
    let element = page
        .wait_until(selector, async || Ok(page.driver().find(By::Css(selector)).await.ok()))
        .await?;
    Ok(page.click_element(&element).await?)
}

/// Three keys, and an open write on the leader n1, which is cut off.
async fn partition(page: &Page) -> Outcome {
    let lines = "timeout n1; wait until leader n1; set a 1; set b 2; set city Oslo; wait agree; \
        partition n1; set city Lima via n1 once; wait leader";
    page.submit_palette_command(&format!("repeat 1 {{ {lines} }}")).await?;
    page.wait_for_response("set city Lima", "no answer").await?;
    Ok(())
}

#[tokio::test]
async fn each_part_of_a_card_is_explained_at_its_place() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=4000&mode=watch&paused", async |page| {
            partition(page).await?;
            for (part, words) in [
                ("#card-1 .badge", "election timer"),
                ("#card-1 .card-term", "n1 is in term 1"),
                (
                    ".log-panel .block[data-node='1'][data-entry='4']",
                    "set city Oslo. n1 knows that it's committed",
                ),
                ("#card-1 [data-state=waiting]", "city = Lima is entry 5 in n1's log"),
            ] {
                click(page, part).await?;
                page.wait_for_text_in("dialog", "About n1", words).await?;
            }
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("dialog", "About n1").await?;
            page.click("button", "Actions for n1").await?;
            page.tab_to("button", "How to read this card").await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_text_in("dialog", "About n1", "city = Lima is entry 5 in n1's log")
                .await?;
            page.click("button", "All fields…").await?;
            page.find("button", "Show the data").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn the_data_shows_a_partition_and_is_changed_in_place() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=4000&mode=watch&paused", async |page| {
            partition(page).await?;
            // Beside the log table, a card has room for only one key.
            click(page, "#card-2 .pairs-more").await?;
            for words in ["n1 cut off", "Lima", "3 keys"] {
                page.wait_for_text_in("main", "Data", words).await?;
            }
            page.submit_palette_command("wait 600s").await?;
            page.click("button", "Set b").await?;
            page.wait_for_focus("textbox", "New value for b").await?;
            page.press_keys("नमस्ते").await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_response("set b \"नमस्ते\"", "success").await?;
            page.wait_for_focus("button", "Set b").await?;
            page.wait_for_text_in("group", "Keys by node", "(behind)").await?;
            page.click("button", "Get city").await?;
            page.wait_for_response("get city", "Oslo").await?;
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
async fn back_closes_a_dialog_then_leaves_a_lesson_and_add_node_keeps_the_focus() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000&mode=watch", async |page| {
            page.wait_for_leader_except(&[]).await?;
            page.click("button", "Add node").await?;
            page.find("group", "n6").await?;
            page.wait_for_focus("button", "Add node").await?;
            for _ in 0..2 {
                page.click("button", "Lessons").await?;
                page.click("button", "First election").await?;
                page.find("region", "Guide").await?;
                page.click_menu_item("Help").await?;
                page.find("dialog", "Legend and keyboard shortcuts").await?;
                page.run_js("history.back()").await?;
                page.wait_until_gone("dialog", "Legend and keyboard shortcuts").await?;
                page.find("region", "Guide").await?;
                page.run_js("history.back()").await?;
                page.wait_until_gone("region", "Guide").await?;
                page.find("group", "n6").await?;
            }
            Ok(())
        })
        .await
}
