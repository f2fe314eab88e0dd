//! The help dialog and the examples in *Search*.

use driver::{Outcome, Window};
use thirtyfour::Key;

#[tokio::test]
#[ignore = "thorough"]
async fn the_legend_has_the_color_of_the_current_term() -> Outcome {
    const COLORS: &str = "const color = query => getComputedStyle(document.querySelector(query)).color;
        return [color('.legend dt > svg:not([class])'), color('.card[data-role=leader] .card-term')]";

    Window::LAPTOP
        .open("?seed=42&speed=1000", async |page| {
            // Start a later term, whose color differs from the first one's.
            let first_leader = page.wait_for_leader_except(&[]).await?;
            page.click_node_button(first_leader, "Kill").await?;
            page.wait_for_leader_except(&[first_leader]).await?;

            page.press_keys("?").await?;
            page.wait_for_text("The reply to a heartbeat").await?;
            let colors = page.run_js(COLORS).await?;
            assert_eq!(colors[0], colors[1]);
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_arrow_keys_reach_every_page_of_help() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.press_keys("?").await?;
            page.wait_for_focus("tab", "Legend").await?;

            for (tab, text) in [
                ("Shortcuts", "Kill or restart the node"),
                ("URLs", "Start in projector mode"),
                ("About", "Kvorum is a playground for Raft"),
            ] {
                page.press_keys(Key::Right + "").await?;
                page.wait_for_focus("tab", tab).await?;
                page.wait_for_text_in("tabpanel", tab, text).await?;
            }
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn an_example_question_in_search_shows_its_answer() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.press_keys(":").await?;
            page.wait_for_focus("combobox", "Question or command").await?;
            page.wait_for_text_in("listbox", "Results", "Why does a cluster have an odd number")
                .await?;

            page.press_keys(Key::Down + (Key::Down + (Key::Enter + ""))).await?;
            page.wait_for_text_in("listbox", "Results", "Three nodes can tolerate one failure")
                .await?;
            Ok(())
        })
        .await
}
