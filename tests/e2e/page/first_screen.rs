//! The first screen: the data on the cards, the main buttons, and the suggestions.

use driver::{Outcome, Page, Site, Window};
use thirtyfour::Key;

const START: &str = "?seed=42&mode=watch&speed=1000";

#[tokio::test]
async fn add_kill_set_and_get_each_take_one_click_on_every_screen() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            for (width, height, projector) in
                [(1440, 900, ""), (390, 664, ""), (1280, 720, "&projector")]
            {
                page.resize(width, height).await?;
                page.open_app(&format!("{START}&width={width}{projector}")).await?;
                let leader = page.wait_for_leader_except(&[]).await?;

                // On a phone, the cluster view gets at least two thirds of the height.
                if width < 500 {
                    let cluster_view = page.bounds_of("main", "Cluster view").await?;
                    assert!(
                        3.0 * cluster_view.height >= 2.0 * f64::from(height),
                        "{cluster_view:?}"
                    );
                }

                page.click("button", "Add node").await?;
                page.wait_for_text_in("group", "n6", "Follower").await?;

                let follower = leader % 5 + 1;
                page.click_node_button(follower, "Kill").await?;
                page.wait_for_text_in("group", &format!("n{follower}"), "Down").await?;

                page.click("button", "Set").await?;
                page.wait_for_response("set city Oslo", "success").await?;
                page.click("button", "Get").await?;
                page.wait_for_response("get city", "Oslo").await?;
                page.wait_for_response("get city", &format!("n{leader}")).await?;

                // Every running node has the value, including the new one.
                for node in (1..=6).filter(|node| *node != follower) {
                    page.wait_for_stored_value(node, "city = Oslo").await?;
                }
            }
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
}

/// The styles decide what is shown, so only a browser can count. The first screen is fullest once
/// it offers both the tour and a first write.
#[tokio::test]
#[ignore = "thorough"]
async fn a_first_visit_has_at_most_36_controls_and_one_of_them_shows_the_data() -> Outcome {
    const CONTROLS: &str = "return [...document.querySelectorAll(
            'button, input, select, textarea, summary, a[href]'
        )].filter(it => it.checkVisibility({ visibilityProperty: true }))
        .map(it => it.ariaLabel || it.innerText || it.id)";

    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&site.blank_page_url(), async |page| {
            page.load_url(&site.url()).await?;
            page.find("button", "Take the tour").await?;
            page.fast_forward(page.wait_for_text("Try next:")).await?;

            let controls: Vec<String> = serde_json::from_value(page.run_js(CONTROLS).await?)?;
            assert!(controls.len() <= 36, "{} controls: {controls:?}", controls.len());

            // *Data* toggles between the two views.
            for view in ["Data", "Cluster view"] {
                page.click("button", "Data").await?;
                page.find("main", view).await?;
            }
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn cards_show_conflicting_writes_until_a_partition_heals() -> Outcome {
    Window::LAPTOP
        .open(START, async |page| {
            let old_leader = page.wait_for_leader_except(&[]).await?;
            page.click("button", "Set").await?;
            page.wait_for_stored_value(old_leader % 5 + 1, "city = Oslo").await?;
            page.wait_for_response("set city Oslo", "success").await?;

            // Pause, so that the write reaches the old leader before it steps down.
            page.click("button", "Pause").await?;
            page.click("button", "Split network").await?;
            page.submit_palette_command(&format!("set city Lima via n{old_leader}")).await?;
            page.click("button", "Play").await?;

            // The majority elects a new leader and commits a different value.
            let new_leader = page.wait_for_leader_except(&[old_leader]).await?;
            page.submit_palette_command(&format!("set city Rome via n{new_leader}")).await?;
            page.wait_for_stored_value(new_leader, "city = Rome").await?;
            page.wait_for_stored_value(
                old_leader,
                "city = Oslo (out of date) Lima (not applied yet)",
            )
            .await?;
            page.wait_for_response("set city Rome", "success").await?;

            // Wait for the client to give up, or it would resend the lost write after the heal.
            page.click("button", "Details").await?;
            page.click("tab", "Requests").await?;
            let no_answer = "no answer: it may or may not have happened";
            page.fast_forward(page.wait_for_response("set city Lima", no_answer)).await?;

            page.click("button", "Heal").await?;
            page.wait_for_stored_value(
                old_leader,
                "city = Rome Lima (overwritten by a new leader)",
            )
            .await?;
            Ok(())
        })
        .await
}

/// Clicks a suggestion, which appears once the previous step has played out.
async fn click_suggestion(page: &Page, suggestion: &str) -> Outcome {
    page.fast_forward(page.find("button", suggestion)).await?;
    Ok(page.click("button", suggestion).await?)
}

#[tokio::test]
async fn the_suggestions_lead_through_a_failover_and_a_partition() -> Outcome {
    Window::LAPTOP
        .open(START, async |page| {
            let leader = page.wait_for_leader_except(&[]).await?;
            page.click("button", "Set").await?;

            // The value survives a failover.
            click_suggestion(page, "Kill the leader").await?;
            page.wait_for_text_in("group", &format!("n{leader}"), "Down").await?;
            page.wait_for_leader_except(&[leader]).await?;
            click_suggestion(page, "Get city").await?;
            page.wait_for_response("get city", "Oslo").await?;

            // The old leader catches up on a write that it missed.
            click_suggestion(page, "Set city = Rome").await?;
            page.wait_for_response("set city Rome", "success").await?;
            click_suggestion(page, &format!("Bring n{leader} back")).await?;
            page.wait_for_stored_value(leader, "city = Rome").await?;

            // The next suggestion cuts off the second leader and a follower, and writes to them.
            let second_leader = page.wait_for_leader_except(&[leader]).await?;
            let offer =
                page.wait_for_text_in("region", "What has just happened", ", then set city = Lima");
            page.fast_forward(offer).await?;
            let split_label =
                page.run_js("return document.querySelector('.next-step').textContent").await?;
            let split_label = split_label.as_str().unwrap();
            assert!(
                split_label.contains(&format!("n{second_leader}"))
                    && split_label.contains(" and n"),
                "{split_label}"
            );
            click_suggestion(page, split_label).await?;

            // The majority's write wins once the network heals.
            let third_leader = page.wait_for_leader_except(&[second_leader]).await?;
            click_suggestion(page, &format!("Set city = Cairo on n{third_leader}")).await?;
            click_suggestion(page, "Heal the network").await?;
            let lost = format!(
                "replace city = Lima with n{third_leader}'s entries. It was never committed"
            );
            page.wait_for_text_in("region", "What has just happened", &lost).await?;
            page.wait_for_stored_value(second_leader, "city = Cairo").await?;

            // The last suggestions add a node and open the lessons.
            click_suggestion(page, "Add a node").await?;
            page.wait_for_stored_value(6, "city = Cairo").await?;
            click_suggestion(page, "Start a lesson").await?;
            page.find("button", "Take the tour").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn exiting_a_counterexample_offers_to_restore_the_previous_cluster() -> Outcome {
    Window::LAPTOP
        .open(START, async |page| {
            let leader = page.wait_for_leader_except(&[]).await?;
            page.click("button", "Set").await?;
            page.wait_for_stored_value(leader, "city = Oslo").await?;

            // The cluster comes back with its data.
            page.click("button", "Explore").await?;
            page.click("button", "A vote that is forgotten").await?;
            page.click("button", "Exit").await?;
            page.click("button", "Back to your cluster").await?;
            page.wait_for_stored_value(leader, "city = Oslo").await?;

            // The offer appears again the next time, and the cluster is also in *Saved runs*.
            page.click("button", "Explore").await?;
            page.click("button", "A vote that is forgotten").await?;
            page.click("button", "Exit").await?;
            page.find("button", "Back to your cluster").await?;
            page.press_keys("r").await?;
            page.wait_for_text_in("dialog", "Saved runs", "5 nodes, seed 42").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn the_caption_highlights_its_node_and_why_explains_it() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&mode=watch&paused", async |page| {
            page.find("button", "Play").await?;

            // Jump to the first election. The caption highlights the winner's card.
            page.press_keys("]").await?;
            let leader = page.wait_for_leader_except(&[]).await?;
            let elected = format!("n{leader} wins a majority and becomes leader");
            page.wait_for_text_in("region", "What has just happened", &elected).await?;
            let highlighted_cards =
                "return [...document.querySelectorAll('.card[data-named]')].map(it => \
                it.ariaLabel).join()";
            assert_eq!(page.run_js(highlighted_cards).await?, format!("n{leader}"));
            page.wait_for_text_in("group", &format!("n{leader}"), "majority").await?;

            // *Why?* highlights the voters, without resizing the cluster view.
            let cluster_view = page.bounds_of("main", "Cluster view").await?;
            page.click("button", "Why?").await?;
            page.wait_for_text_in("group", "Why", &format!("voted for n{leader} in term 1"))
                .await?;
            let after = page.bounds_of("main", "Cluster view").await?;
            assert_eq!((after.width, after.height), (cluster_view.width, cluster_view.height));
            let voters = page.run_js(highlighted_cards).await?;
            assert!(voters.as_str().is_some_and(|it| it.split(',').count() >= 3), "{voters}");

            // Escape closes the explanation and returns the focus.
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("group", "Why").await?;
            page.wait_for_focus("button", "Why?").await?;

            // The explanation links to the events that caused the election.
            page.click("button", "Why?").await?;
            page.click("button", "Show the events").await?;
            page.wait_for_text("led to this").await?;
            page.wait_for_text(&format!("votes for n{leader}")).await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn k_focuses_the_request_bar_even_in_a_lesson() -> Outcome {
    Window::LAPTOP
        .open(START, async |page| {
            let leader = page.wait_for_leader_except(&[]).await?;

            // `k` enters the bar, and Escape leaves it.
            page.press_keys("k").await?;
            page.wait_for_focus("textbox", "Key").await?;
            page.press_keys("fruit" + Key::Tab + "pear" + Key::Enter).await?;
            page.wait_for_stored_value(leader, "fruit = pear").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_for_focus("main", "Cluster view").await?;

            // A lesson hides the bar until `k` is pressed.
            page.open_app("?lesson=split-vote&mode=watch&speed=1000").await?;
            page.find("region", "Guide").await?;
            page.wait_until_gone("textbox", "Key").await?;
            page.press_keys("k").await?;
            page.wait_for_focus("textbox", "Key").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("textbox", "Key").await?;
            page.find("region", "Guide").await?;

            // This lesson sends no requests, so it shows *You* only while a drawer is open.
            page.click("button", "Faults").await?;
            page.click("button", "You").await?;
            page.wait_for_focus("textbox", "Key").await?;
            Ok(())
        })
        .await
}
