//! The *Checks* tab, and the explanations of violations and of the values that nodes show.

use driver::states::{link_to_run_with_violation, run_with_violation};
use driver::{Outcome, Page, Window};
use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Playground};
use kvorum_script::Question;
use thirtyfour::Key;

const PROPERTY: &str = "leader-completeness";

/// Applies `input`, and advances until the background job that it started is done.
fn apply_and_finish(playground: &mut Playground, input: Input) {
    playground.apply(input).expect("a valid input");
    while playground.progress().is_some() {
        playground.apply(Input::Advance(RealTime::from_millis(1))).expect("the job advances");
    }
}

/// Checks how many events into the run the app is, which the *Share* dialog reports.
async fn assert_shows_run_after_events(page: &Page, events: u64) -> Outcome {
    let expected = format!("after {events} events");
    page.click_menu_item("Share…").await?;
    page.wait_for_text_in("dialog", "Share this run", &expected).await?;
    page.click("button", "Close").await?;
    Ok(())
}

#[tokio::test]
async fn a_violation_shows_its_evidence_causes_and_turning_point() -> Outcome {
    // Compute natively what the app should show.
    let mut native = run_with_violation();
    apply_and_finish(&mut native, Input::Why(Question::Broken(PROPERTY)));
    let explanation = native.explanation().expect("an explanation");
    let steps = explanation.answer.clone().expect("a violation");
    let facts = native.contradictions().remove(0).facts;
    apply_and_finish(&mut native, Input::Bisect(PROPERTY));
    let turning_time =
        native.turning_point().and_then(|turning| turning.at).expect("it can be avoided");
    let turning_events = native.instant().events;

    Window::LAPTOP
        .open(&link_to_run_with_violation(), async |page| {
            // The run opens paused at the violation, and the header links to the checks.
            page.wait_for_text_in("list", "The cluster now", PROPERTY).await?;
            page.find("button", "Play").await?;
            page.click("button", "Safety violated: committed entry lost. Show the checks").await?;
            page.wait_for_text_in("tabpanel", "verdicts panel", "1 of 17 properties is violated.")
                .await?;

            // Both contradictory facts are listed.
            assert_eq!(facts.len(), 2);
            for fact in &facts {
                let title = fact.title.replace('`', "");
                page.wait_for_text_in(
                    "group",
                    &format!("Evidence that {PROPERTY} is violated"),
                    &title,
                )
                .await?;
            }

            // The explanation counts the steps that led to the violation, which is the last step.
            page.click("button", &format!("Why is {PROPERTY} violated?")).await?;
            let (writes, events): (Vec<_>, Vec<_>) =
                steps[..steps.len() - 1].iter().partition(|step| step.kind.is_detail());
            let counts = format!("{} events and {} disk writes", events.len(), writes.len());
            page.wait_for_text(&format!("{counts} led to this: {PROPERTY} is violated")).await?;
            // The focus moves to the explanation.
            page.wait_for_focus("region", &format!("Why: {PROPERTY} is violated")).await?;
            page.wait_for_text(&steps[0].text.replace('`', "")).await?;

            // Jump to the first cause, when the violation is still in the future.
            page.click("button", &format!("Go to event 1, {}", steps[0].at)).await?;
            page.wait_for_text_in("list", "The cluster now", "In the past").await?;
            assert_shows_run_after_events(page, steps[0].events).await?;
            page.wait_for_text_in("tabpanel", "verdicts panel", "violated later").await?;

            // Finding the turning point also works from the past, and jumps there.
            page.click("button", &format!("Find when it became unavoidable: {PROPERTY}")).await?;
            page.wait_for_text("One event later, it's too late.").await?;
            assert_shows_run_after_events(page, turning_events).await?;
            page.find("button", &format!("Go to {turning_time}")).await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_inspector_explains_a_nodes_role_and_its_missing_commit_index() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            // Jump to the first election, and inspect its winner.
            page.press_keys("]").await?;
            let leader = page.wait_for_leader_except(&[]).await?;
            page.click_node_button(leader, "Actions for").await?;
            page.click("button", &format!("Why is n{leader} in this state?")).await?;

            // The focus starts on the button that explains the node's role.
            page.wait_for_focus("button", &format!("Why Leader on n{leader}?")).await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_text(&format!("led to this: n{leader}'s role")).await?;
            let why = format!("Why: n{leader}'s role");
            page.wait_for_focus("region", &why).await?;
            page.wait_for_text_in("region", &why, &format!("n{leader} becomes leader of term 1"))
                .await?;
            page.wait_for_text_in("region", &why, "timer").await?;

            // The leader hasn't committed anything yet, and that has an explanation too.
            page.click("button", &format!("Why commit index 0 on n{leader}?")).await?;
            page.wait_for_text(&format!("n{leader} doesn't know of any committed entries."))
                .await?;
            Ok(())
        })
        .await
}
