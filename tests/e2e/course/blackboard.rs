//! A teacher types logs, shows the endings of Figure 8, and runs an election by hand.

use driver::{Outcome, Window};
use thirtyfour::Key;

#[tokio::test]
#[ignore = "thorough"]
async fn figure_8_opens_from_explore_and_its_ending_survives_a_reload() -> Outcome {
    Window::LAPTOP
        .open("?seed=5&speed=300", async |page| {
            page.click("button", "Explore").await?;
            page.click("button", "Figure 8 (c)").await?;
            page.wait_for_text_in(
                "region",
                "Which entries are safe?",
                "(a majority), but S5 could win without it",
            )
            .await?;

            // Run the ending in which S5 wins, and reload in the middle of it.
            page.click("button", "Show me").await?;
            page.wait_for_text_in("region", "Guide", "Term 5: S5 is elected by").await?;
            page.reload().await?;
            page.wait_for_text_in("region", "Guide", "Term 5: S5 is elected by").await?;

            // Run the other ending, in which the entry becomes safe.
            page.click("button", "Back to the blackboard").await?;
            page.click("button", "Show how it becomes safe").await?;
            page.wait_for_text_in("region", "Guide", "Term 4 continues").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn typed_logs_are_analyzed_and_loaded_into_a_cluster_for_a_manual_election() -> Outcome {
    Window::LAPTOP
        .open("?logs=5+6+7/5+8/567", async |page| {
            // n3's log, "567", lacks spaces. Correct it to "5 8", which is as up to date as n2's.
            page.wait_for_text("put spaces between the terms").await?;
            page.fill("n3, entry 1", "5").await?;
            page.press_keys(Key::Right + "8").await?;
            page.wait_for_text_in("region", "Who can win?", "n2 and n3.").await?;

            page.click("button", "Load into a cluster").await?;
            page.wait_for_text("Basic Raft (as in Figure 2)").await?;
            page.click_menu_item("Manual mode").await?;

            // n1's vote is enough to make n3 the leader, even though n2 never gets the request.
            page.click("button", "n3 times out").await?;
            page.click("button", "Drop: n3 → n2 requests a vote, term 9").await?;
            page.click("button", "Deliver: n3 → n1 requests a vote, term 9").await?;
            page.wait_for_focus("button", "Deliver: n1 → n3 votes yes, term 9").await?;
            page.press_keys(Key::Enter + "").await?;
            page.find("button", "n3 sends heartbeats").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn an_example_replaces_the_typed_logs_until_the_user_goes_back_to_them() -> Outcome {
    Window::LAPTOP
        .open("?paused&logs=5+6+7/5+8/5+8", async |page| {
            page.find("heading", "Blackboard").await?;
            page.click("button", "Random exercise").await?;
            page.find("button", "Reveal: Who can win?").await?;

            page.click("button", "Back to my logs").await?;
            page.click("button", "Reveal answers").await?;
            page.wait_for_text_in("region", "Who can win?", "n2 and n3.").await?;

            page.click("button", "Cluster logs").await?;
            page.find("button", "Enter your own logs…").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_projector_window_has_no_empty_panel_below_the_blackboard() -> Outcome {
    Window::LAPTOP
        .open("?logs=5+6+7/5+8/5+8", async |page| {
            page.find("table", "The logs on the board").await?;
            page.submit_palette_command("Class").await?;
            page.click("button", "Open a projector window").await?;
            let teacher_window = page.driver().window().await?;
            let find_other_window = async || {
                let windows = page.driver().windows().await?;
                Ok(windows.into_iter().find(|window| *window != teacher_window))
            };
            page.switch_to_tab(page.wait_until("another window", find_other_window).await?).await?;

            page.find("table", "The logs on the board").await?;
            page.wait_until_gone("region", "Class").await?;
            page.switch_to_tab(teacher_window).await?;
            Ok(())
        })
        .await
}
