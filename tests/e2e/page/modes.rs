//! The drawers, the display modes, and the URLs that select them.

use driver::states::Run;
use driver::stories::read_share_dialog;
use driver::{Outcome, Window};
use thirtyfour::{By, Key};

const CAPTION: (&str, &str) = ("region", "What has just happened");

#[tokio::test]
async fn the_drawers_start_closed_toggle_independently_and_are_remembered() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&mode=watch&paused", async |page| {
            page.find(CAPTION.0, CAPTION.1).await?;
            page.fill("Value", "typed").await?;
            for (role, name) in
                [("region", "Request"), ("tab", "Events"), ("complementary", "Faults")]
            {
                page.wait_until_gone(role, name).await?;
            }

            // Each drawer toggles independently, without clearing the request bar.
            page.click("button", "Details").await?;
            page.find("tab", "Events").await?;
            page.wait_until_gone("complementary", "Faults").await?;
            page.click("button", "Faults").await?;
            page.click("button", "Details").await?;
            page.wait_until_gone("region", "Request").await?;
            page.find("complementary", "Faults").await?;
            page.click("button", "Faults").await?;
            page.wait_until_gone("complementary", "Faults").await?;
            assert_eq!(
                page.find("textbox", "Value").await?.value().await?.as_deref(),
                Some("typed")
            );

            // `q` cycles through the modes: play, study, and back to watch.
            page.press_keys("q").await?;
            page.find("region", "Request").await?;
            page.wait_until_gone("tab", "Events").await?;
            page.press_keys("q").await?;
            page.find("tab", "Events").await?;
            page.find(CAPTION.0, CAPTION.1).await?;
            page.press_keys("q").await?;
            page.wait_until_gone("tab", "Events").await?;

            // A hidden panel's shortcut opens its drawer.
            page.press_keys("j").await?;
            page.find("tab", "Checks").await?;
            page.click("button", "Details").await?;
            page.wait_until_gone("tab", "Events").await?;

            // The browser remembers the mode, unless the URL specifies one.
            let remove_mode_from_url =
                "window.history.replaceState(null, '', location.pathname + '?seed=42&speed=50')";
            page.run_js(remove_mode_from_url).await?;
            page.reload().await?;
            page.find("complementary", "Faults").await?;
            page.wait_until_gone("tab", "Events").await?;
            page.open_app("?seed=42&mode=study").await?;
            page.find("tab", "Events").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_shared_link_keeps_the_mode_and_can_point_to_the_current_step() -> Outcome {
    Window::LAPTOP
        .open("?lesson=split-vote&step=3&speed=2000&mode=play", async |page| {
            page.wait_for_text_in("region", "Guide", "Step 3 of").await?;

            // By default, the link contains the run.
            let (link, ..) = read_share_dialog(page).await?;
            assert!(link.contains("?mode=play#run="), "{link}");

            // Choose a link to the step instead.
            page.click_menu_item("Share…").await?;
            page.click("radio", "Step 3 of the lesson “Split vote”").await?;
            let field = page.find("textbox", "Link").await?;
            let link = page
                .wait_until("a link to the step", async || {
                    let link = field.prop("value").await?.unwrap_or_default();
                    Ok(link.ends_with("?lesson=split-vote&step=3&mode=play").then_some(link))
                })
                .await?;

            // It opens at that step, in play mode.
            page.load_url("about:blank").await?;
            page.load_url(&link).await?;
            page.wait_for_text_in("region", "Guide", "Step 3 of").await?;
            page.find("region", "Request").await?;
            page.wait_until_gone("tab", "Events").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn clicking_a_term_in_the_inspector_or_checks_shows_its_definition() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            // `i` opens the inspector.
            page.press_keys("i").await?;
            page.click("button", "votedFor").await?;
            page.wait_for_text("This is the candidate that a node has voted for").await?;

            // `j` opens the checks.
            page.press_keys(Key::Escape + "j").await?;
            page.find("tabpanel", "verdicts panel").await?;
            page.click_element(&page.driver().find(By::Css(".verdict summary")).await?).await?;
            page.click("button", "leader").await?;
            page.wait_for_text("The leader is the node that accepts writes").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_shared_run_offers_to_jump_to_its_start_or_last_action() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000", async |page| {
            // Share a run that continues past its last action.
            page.wait_for_leader_except(&[]).await?;
            page.click_node_button(2, "Kill").await?;
            page.wait_for_text_in("group", "n2", "Down").await?;
            page.press_keys(".").await?;
            let (link, ..) = read_share_dialog(page).await?;

            page.load_url("about:blank").await?;
            page.load_url(&link).await?;
            page.wait_for_text("You're viewing a run at").await?;
            page.find("button", "Last action").await?;

            page.click("button", "From the start").await?;
            page.wait_until_gone("button", "From the start").await?;
            page.wait_for_text_in("list", "The cluster now", "In the past").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn stepping_undoing_and_branching_each_report_what_happened() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.find("button", "Play").await?;
            let original = page.bounds_of("main", "Cluster view").await?;

            // Each step describes its event.
            page.press_keys(".").await?;
            page.wait_for_text_in(CAPTION.0, CAPTION.1, "election timer expires").await?;
            page.press_keys(".").await?;
            page.wait_for_text_in(CAPTION.0, CAPTION.1, "would vote for n").await?;

            // An undo names the action that it reverted.
            page.click_node_button(2, "Kill").await?;
            page.press_keys("u").await?;
            page.wait_for_text_in(CAPTION.0, CAPTION.1, "killing n2, was undone.").await?;

            // Acting after a step back starts a new branch.
            page.press_keys(",").await?;
            page.wait_for_text_in("list", "The cluster now", "In the past").await?;
            page.click_node_button(2, "Kill").await?;
            page.wait_for_text_in(
                "region",
                "Status message",
                "The original events are still in branch",
            )
            .await?;

            // The status message neither resizes nor covers the cluster view.
            let row = page.bounds_of("region", "Status message").await?;
            let cluster_view = page.bounds_of("main", "Cluster view").await?;
            assert_eq!((cluster_view.y, cluster_view.height), (original.y, original.height));
            assert!(
                row.y >= cluster_view.y + cluster_view.height,
                "{row:?} is over the stage, {cluster_view:?}"
            );

            // Comparing the branches shows the action that separates them.
            page.click("button", "Compare").await?;
            page.press_keys("b").await?;
            page.wait_for_text("you ran kill n2").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn details_lists_requests_in_a_tab_and_more_reveals_their_options() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=2000", async |page| {
            page.click("tab", "Requests").await?;
            page.wait_for_text_in("tabpanel", "requests panel", "Set a key and watch").await?;
            page.wait_until_gone("region", "Request").await?;

            page.wait_for_leader_except(&[]).await?;
            page.click("button", "Set").await?;
            page.wait_for_text_in("group", "Latest requests", "success").await?;

            page.wait_until_gone("combobox", "Send to").await?;
            page.click("button", "More").await?;
            page.find("combobox", "Send to").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_filter_hides_a_topic_and_counts_its_changes() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.click("button", "Next election").await?;
            page.wait_for_text_in("log", "Events, newest first", "becomes leader").await?;

            page.click("button", "Filter").await?;
            page.set_checked("Elections", false).await?;
            page.click("button", "Filter (1)").await?;
            page.wait_until_gone("checkbox", "Elections").await?;

            let events = page.text_of("log", "Events, newest first").await?;
            assert!(!events.contains("becomes leader"), "{events}");
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn on_a_phone_the_events_tab_hides_the_request_bar_to_fit_four_events() -> Outcome {
    const HAS_FOUR_WHOLE_EVENTS: &str = "list => list.querySelectorAll('.event')[3]
        ?.getBoundingClientRect().bottom <= list.getBoundingClientRect().bottom";

    Window::LAPTOP
        .with_site(async |page| {
            Run::History.open(page).await?;
            page.resize(390, 664).await?;

            // `e` opens the events tab.
            page.press_keys("e").await?;
            let events = ("log", "Events, newest first");
            page.wait_for_js_on_element(
                "four whole events",
                events,
                HAS_FOUR_WHOLE_EVENTS,
                ().into(),
            )
            .await?;
            page.wait_until_gone("textbox", "Key").await?;

            // The requests tab brings the bar back.
            page.click("tab", "Requests").await?;
            page.find("textbox", "Key").await?;

            // The sheet can be collapsed and expanded.
            page.click("button", "Hide details").await?;
            page.wait_until_gone("tab", "Events").await?;
            page.click("button", "Show details").await?;
            page.find("tab", "Events").await?;
            Ok(())
        })
        .await
}
