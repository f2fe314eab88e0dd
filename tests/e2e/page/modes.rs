//! The modes, the suggested actions of a first visit, and where an address leads.

use driver::stories::shared;
use driver::{Outcome, Window};
use thirtyfour::Key;

const CAPTION: (&str, &str) = ("region", "What has just happened");

#[tokio::test]
async fn a_first_visit_watches_and_each_mode_is_one_key_away_and_remembered() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&mode=watch", async |page| {
            page.find(CAPTION.0, CAPTION.1).await?;
            page.find("button", "Write city = Oslo").await?;
            for (role, name) in [("region", "Request"), ("tab", "Events"), ("region", "Controls")] {
                page.wait_until_gone(role, name).await?;
            }
            page.click("button", "Controls").await?;
            page.find("region", "Request").await?;
            page.wait_until_gone("tab", "Events").await?;
            page.press("q").await?;
            page.find("tab", "Events").await?;
            page.wait_until_gone(CAPTION.0, CAPTION.1).await?;
            page.press("q").await?;
            page.find("button", "Details").await?;
            // The key of a hidden panel switches to a mode that shows it.
            page.press("j").await?;
            page.find("tab", "Verdicts").await?;
            page.click("radio", "Play").await?;
            page.wait_until_gone("tab", "Events").await?;

            // The browser remembers the mode, unless the address names one.
            let asked =
                "window.history.replaceState(null, '', location.pathname + '?seed=42&speed=50')";
            page.script(asked).await?;
            page.reload().await?;
            page.find("region", "Request").await?;
            page.wait_until_gone("tab", "Events").await?;
            page.go("?seed=42&mode=study").await?;
            page.find("tab", "Events").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn the_row_of_things_to_do_stays_in_its_place_and_takes_back_what_it_did() -> Outcome {
    const PLACES: &str = "return [...document.querySelectorAll('.invitation')]
        .map(it => it.getBoundingClientRect()).map(({ x, y, width }) => [x, y, width].join())";
    Window::LAPTOP
        .open("?seed=42&mode=watch&speed=1000", async |page| {
            let leader = page.leader(&[]).await?;
            let places = page.script(PLACES).await?;
            page.click("button", "Write city = Oslo").await?;
            page.shows("region", "What is committed", "city = Oslo").await?;
            page.click("button", "Write city = Rome").await?;
            page.shows("region", "What is committed", "city = Rome").await?;
            page.click("button", "Kill the leader").await?;
            page.shows("group", &format!("n{leader}"), "Down").await?;
            page.click("button", "Restart the node").await?;
            page.find("button", "Kill the leader").await?;
            let next = page.leader(&[]).await?;
            page.click("button", &format!("Cut off n{next}")).await?;
            page.shows("region", "What has just happened", "drag a line across the stage").await?;
            page.click("button", "Heal").await?;
            page.find("button", "Write city = Lima").await?;
            assert_eq!(page.script(PLACES).await?, places);
            page.click("button", "New cluster").await?;
            page.find("button", "Kill the leader").await?;
            page.leader(&[]).await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_request_is_sent_from_the_stage_also_on_a_projector() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&mode=watch&speed=1000", async |page| {
            for query in ["?seed=42&mode=watch&speed=1000", "?seed=42&projector&speed=1000"] {
                page.go(query).await?;
                page.leader(&[]).await?;
                page.click("button", "You").await?;
                page.wait_for_focus("textbox", "Key").await?;
                page.press("fruit" + Key::Tab + "pear" + Key::Enter).await?;
                page.shows("region", "What is committed", "fruit = pear").await?;
                page.press(Key::Escape + "").await?;
                page.wait_until_gone("textbox", "Key").await?;
                page.wait_for_focus("button", "You").await?;
                page.press("k").await?;
                page.wait_for_focus("textbox", "Key").await?;
            }
            Ok(())
        })
        .await
}

#[tokio::test]
async fn an_address_opens_a_lesson_at_a_step_and_a_challenge() -> Outcome {
    Window::LAPTOP
        .open("?lesson=split-vote&step=3&speed=2000", async |page| {
            page.shows("region", "Guide", "Split vote").await?;
            page.shows("region", "Guide", "Step 3 of").await?;
            page.find("radio", "Lesson").await?;
            page.go("?lesson=split-vote&step=3&mode=study&speed=2000").await?;
            page.shows("region", "Guide", "Step 3 of").await?;
            page.find("tab", "Events").await?;
            page.go("?challenge=quiet-election").await?;
            page.shows("region", "Challenge", "A quiet election").await?;
            page.go("?lesson=no-such&speed=2000").await?;
            page.sees("There is no lesson “no-such” here. Choose one of these: one-copy").await?;
            page.leader(&[]).await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_link_keeps_the_mode_and_can_lead_to_the_step_that_is_on() -> Outcome {
    Window::LAPTOP
        .open("?lesson=split-vote&step=3&speed=2000&mode=play", async |page| {
            page.shows("region", "Guide", "Step 3 of").await?;
            let (link, ..) = shared(page).await?;
            assert!(link.contains("?mode=play#run="), "{link}");
            page.click("button", "Share…").await?;
            page.click("radio", "Step 3 of the lesson “Split vote”").await?;
            let field = page.find("textbox", "Link").await?;
            let link = page
                .until("a link to the step", async || {
                    let link = field.prop("value").await?.unwrap_or_default();
                    Ok(link.ends_with("?lesson=split-vote&step=3&mode=play").then_some(link))
                })
                .await?;
            page.load("about:blank").await?;
            page.load(&link).await?;
            page.shows("region", "Guide", "Step 3 of").await?;
            page.find("region", "Request").await?;
            page.wait_until_gone("tab", "Events").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn words_are_explained_in_the_inspector_and_the_verdicts() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.press("i").await?;
            page.click("button", "voted_for").await?;
            page.sees("The candidate that got this node's one vote").await?;
            page.press(Key::Escape + "j").await?;
            // The term is a button only once, although several properties use it.
            page.click("button", "leader").await?;
            page.sees("The one node that accepts writes").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_shared_run_offers_its_start_and_its_last_action() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000", async |page| {
            page.leader(&[]).await?;
            page.press_on(2, "Kill").await?;
            page.shows("group", "n2", "Down").await?;
            page.press(".").await?;
            let (link, ..) = shared(page).await?;
            page.load("about:blank").await?;
            page.load(&link).await?;
            page.sees("A shared run, at the instant when it was shared").await?;
            page.find("button", "Last action").await?;
            page.click("button", "From the start").await?;
            page.wait_until_gone("button", "From the start").await?;
            page.shows("list", "The cluster now", "The past").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_step_an_undo_and_an_act_in_the_past_say_what_they_did() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.find("button", "Play").await?;
            let whole = page.area("main", "Stage").await?;
            page.press(".").await?;
            page.shows("region", "What was done", "election timer ran out").await?;
            // Its row is there before and after, and covers no card.
            let row = page.area("region", "What was done").await?;
            let stage = page.area("main", "Stage").await?;
            assert_eq!((stage.y, stage.height), (whole.y, whole.height));
            assert!(row.y >= stage.y + stage.height, "{row:?} is over the stage, {stage:?}");
            page.press("q").await?;
            page.shows(CAPTION.0, CAPTION.1, "has not heard from a leader for a while").await?;
            page.press(".").await?;
            page.shows(CAPTION.0, CAPTION.1, "would vote for n").await?;
            page.press_on(2, "Kill").await?;
            page.press("u").await?;
            page.shows("region", "What was done", "kill n2 is undone. Branch A keeps it.").await?;
            page.click("button", "Compare").await?;
            page.press("b").await?;
            page.sees("you did kill n2").await?;
            Ok(())
        })
        .await
}
