//! Gives the three classic demonstrations with the mouse, as a lecturer would on a projector.

use driver::{Outcome, Page, Window};
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

const START: &str = "?seed=42&mode=watch&speed=1000&projector";

async fn start_demonstration(page: &Page, leader: u32, demonstration: &str) -> WebDriverResult<()> {
    page.click_node_button(leader, "Actions for").await?;
    page.click("button", demonstration).await
}

/// Clicks a suggestion, which appears once the previous step has been narrated.
async fn click_suggestion(page: &Page, suggestion: &str) -> WebDriverResult<()> {
    page.fast_forward(page.find("button", suggestion)).await?;
    page.click("button", suggestion).await
}

async fn wait_for_caption(page: &Page, text: &str) -> WebDriverResult<()> {
    page.wait_for_text_in("region", "What has just happened", text).await?;
    Ok(())
}

/// Goes through the *Show two leaders* demonstration, and returns the leader that replaced `old`.
async fn show_two_leaders(page: &Page, old: u32) -> WebDriverResult<u32> {
    start_demonstration(page, old, "Show two leaders").await?;
    page.wait_for_text_in("list", "The cluster now", "No check-quorum").await?;
    wait_for_caption(page, &format!("n{old} is the leader of term 1 and")).await?;
    let new = page.wait_for_leader_except(&[old]).await?;

    click_suggestion(page, &format!("Set city = Oslo on n{old}")).await?;
    click_suggestion(page, &format!("Set city = Rome on n{new}")).await?;
    click_suggestion(page, "Heal the network").await?;
    wait_for_caption(page, &format!("replace city = Oslo with n{new}'s entries")).await?;
    page.wait_for_stored_value(old, "city = Rome").await?;

    click_suggestion(page, "Get city").await?;
    click_suggestion(page, "Turn check-quorum back on").await?;
    page.wait_until_text_gone("No check-quorum").await?;
    Ok(new)
}

/// Goes through the *Show a lost write* demonstration, and returns the leader that replaced `old`.
async fn show_lost_write(page: &Page, old: u32) -> WebDriverResult<u32> {
    start_demonstration(page, old, "Show a lost write").await?;
    let new = page.wait_for_leader_except(&[old]).await?;

    click_suggestion(page, &format!("Set city = Cairo on n{new}")).await?;
    click_suggestion(page, &format!("Bring n{old} back")).await?;
    wait_for_caption(page, &format!("n{old} replaces city = Lima")).await?;

    click_suggestion(page, "Get city").await?;
    wait_for_caption(page, "You read city = Cairo").await?;
    Ok(new)
}

#[tokio::test]
async fn a_lecturer_gives_the_three_demonstrations_with_the_mouse() -> Outcome {
    Window::LAPTOP
        .open(START, async |page| {
            let first_leader = page.wait_for_leader_except(&[]).await?;
            let second_leader = show_two_leaders(page, first_leader).await?;
            let third_leader = show_lost_write(page, second_leader).await?;

            start_demonstration(page, third_leader, "Show rising terms").await?;
            wait_for_caption(page, "the terms keep rising").await?;
            page.click_node_button(third_leader, "Restart").await?;
            click_suggestion(page, "Turn pre-vote back on").await?;
            page.wait_for_stored_value(third_leader, "city = Cairo").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_demonstration_can_be_followed_by_keyboard_and_shared_without_a_warning() -> Outcome {
    Window::LAPTOP
        .open(START, async |page| {
            let old = page.wait_for_leader_except(&[]).await?;
            start_demonstration(page, old, "Show two leaders").await?;
            let new = page.wait_for_leader_except(&[old]).await?;
            let first_step = format!("Set city = Oslo on n{old}");
            let second_step = format!("Set city = Rome on n{new}");

            // After you take one step, a single Tab reaches the next.
            page.fast_forward(page.find("button", &first_step)).await?;
            page.press_enter_on("button", &first_step).await?;
            page.fast_forward(page.find("button", &second_step)).await?;
            page.press_keys(Key::Tab).await?;
            page.wait_for_focus("button", &second_step).await?;

            // The demonstration turned off check-quorum, which doesn't affect safety.
            page.click_menu_item("Share…").await?;
            page.wait_for_text_in("dialog", "Share this run", "Raft is still safe").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_two_leaders_demonstration_fits_on_a_short_phone() -> Outcome {
    const COUNT_CLIPPED_VALUES: &str = "return [...document.querySelectorAll('.card .pair-value')]
        .filter(value => value.scrollWidth > value.clientWidth).length";
    const VERTICAL_OVERFLOW: &str = "return document.documentElement.scrollHeight - innerHeight";

    Window::SHORT_PHONE
        .open("?seed=42&mode=watch&speed=1000", async |page| {
            let old = page.wait_for_leader_except(&[]).await?;
            click_suggestion(page, "Set city = Oslo").await?;
            page.wait_for_stored_value(old, "city = Oslo").await?;
            start_demonstration(page, old, "Show two leaders").await?;
            let new = page.wait_for_leader_except(&[old]).await?;

            // Each leader gets a different value, and neither is clipped.
            click_suggestion(page, &format!("Set city = Rome on n{old}")).await?;
            click_suggestion(page, &format!("Set city = Lima on n{new}")).await?;
            assert_eq!(page.run_js(COUNT_CLIPPED_VALUES).await?, 0);

            click_suggestion(page, "Heal the network").await?;
            wait_for_caption(page, "replace city = Rome").await?;
            assert_eq!(page.run_js(COUNT_CLIPPED_VALUES).await?, 0);

            // The explanation doesn't make the page scroll.
            page.click("button", "Why?").await?;
            page.find("group", "Why").await?;
            assert_eq!(page.run_js(VERTICAL_OVERFLOW).await?, 0);
            Ok(())
        })
        .await
}
