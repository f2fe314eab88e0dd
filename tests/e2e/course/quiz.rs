//! Feedback on wrong answers, the score at the end of a lesson, and the offers of a lecture plan.

use driver::{Outcome, Page, Window};
use kvorum_course::{Assignment, LECTURE_PLANS, walkthrough_fragment};
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

use super::homework::wait_for_link;

/// Two questions. The second answer to each is the correct one.
const QUIZ: &str = "# Majorities\n#\n#id majorities\n#chapter mine\ncluster 3 seed 7\n\
    #predict How many of three nodes are a majority?\n#choice One :: wrong\n\
    #feedback One node could be cut off.\n#choice Two :: right\n#because Two is more than half.\n\
    #predict How many of five nodes are a majority?\n#choice Two :: wrong\n#choice Three :: right\n\
    #: That was all.\nwait 0s\n#after A majority is more than half.\n";

/// Waits for `question`, presses the number key of an answer, and waits for `verdict`.
async fn answer_question(
    page: &Page,
    question: &str,
    key: &str,
    verdict: &str,
) -> WebDriverResult<()> {
    page.wait_for_text_in("region", "Guide", question).await?;
    page.find("group", "Answers").await?;
    page.press_keys(key).await?;
    page.wait_for_text_in("region", "Guide", verdict).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_student_reads_the_feedback_and_retries_the_missed_question() -> Outcome {
    Window::LAPTOP
        .open(&format!("?speed=2000#{}", walkthrough_fragment(QUIZ)), async |page| {
            // A wrong answer gets its own feedback. The explanation is under *What happened*.
            answer_question(page, "How many of three", "1", "One node could be cut off.").await?;
            assert!(!page.text_of("region", "Guide").await?.contains("Two is more than half."));
            page.click("button", "What happened").await?;
            let popover = "What happened since the question";
            page.wait_for_text_in("group", popover, "Two is more than half.").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("group", popover).await?;
            page.click("button", "Next").await?;

            // The first result survives a reload.
            page.wait_for_text_in("region", "Guide", "How many of five").await?;
            page.reload().await?;
            answer_question(page, "How many of five", "2", "Correct").await?;
            page.click("button", "Next").await?;
            page.wait_for_text_in("region", "Guide", "The cluster is yours now.").await?;
            page.click("button", "Next").await?;
            page.wait_for_text_in("region", "Guide", "You answered 1 of 2 questions correctly.")
                .await?;

            // Retrying asks only the missed question, and updates the score.
            page.click("button", "Retry missed question").await?;
            page.wait_for_text_in("region", "Guide", "Question 1 of 1").await?;
            answer_question(page, "How many of three", "2", "Two is more than half.").await?;
            page.click("button", "Next").await?;
            let score = "You answered 2 of 2 questions correctly (1 on the first try).";
            page.wait_for_text_in("region", "Guide", score).await?;
            page.wait_until_gone("button", "Retry missed question").await?;
            Ok(())
        })
        .await
}

async fn start_plan_part(page: &Page, part: usize) -> WebDriverResult<()> {
    let part = &LECTURE_PLANS[0].parts[part];
    page.click("button", "Lessons").await?;
    page.click("tab", "For teachers").await?;
    page.find("region", "Lectures").await?;
    page.run_js("document.querySelector('.plans details').open = true").await?;
    page.click("button", &format!("{} at minute {}", part.title(), part.start_minute)).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_lecture_plan_offers_projector_mode() -> Outcome {
    const IS_PROJECTOR: &str = "() => document.querySelector('.page[data-projector]') !== null";
    Window::LAPTOP
        .open("?seed=1&speed=2000", async |page| {
            start_plan_part(page, 0).await?;

            page.click("button", "Use projector mode").await?;
            page.wait_for_js("projector mode", IS_PROJECTOR, &[]).await?;
            page.wait_until_gone("button", "Use projector mode").await?;
            page.wait_for_text_in("region", "Guide", "Step 1 of").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_lecture_plan_ends_with_a_link_to_its_homework() -> Outcome {
    const QR_CODE: &str = "QR code for this link";
    Window::LAPTOP
        .open("?seed=1&speed=2000", async |page| {
            let plan = &LECTURE_PLANS[0];
            start_plan_part(page, plan.parts.len() - 1).await?;
            page.click("button", "Show the link").await?;

            // The app is served locally, so there's a warning instead of a QR code.
            page.wait_for_text_in("dialog", "Homework", "This link works only on this computer.")
                .await?;
            assert!(page.find_all("img", QR_CODE).await?.is_empty());
            let local = wait_for_link(page, "Link to the homework", "#assignment=").await?;
            assert_eq!(Assignment::parse(&local).ok(), Some(plan.assignment()));

            // Page Down closes the dialog and reopens it. With a public address, it has a QR code.
            page.press_keys(Key::PageDown + "").await?;
            page.wait_until_gone("dialog", "Homework").await?;
            page.run_js("localStorage.setItem('kvorum-home', 'example.org/k/')").await?;
            page.press_keys(Key::PageDown + "").await?;
            page.find("img", QR_CODE).await?;
            let public = wait_for_link(page, "Link to the homework", "#assignment=").await?;
            assert!(public.starts_with("https://example.org/k/#assignment="), "{public}");
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_student_can_go_back_a_step_before_answering_a_question() -> Outcome {
    Window::LAPTOP
        .open("?lesson=log-on-disk&step=4&speed=2000", async |page| {
            page.find("group", "Answers").await?;
            page.click("button", "Back").await?;
            page.wait_for_text_in("region", "Guide", "Step 3 of 5").await?;
            page.wait_for_focus("button", "Next").await?;

            page.click("button", "Next").await?;
            answer_question(page, "Which property", "3", "lost your write in the crash").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_lesson_shows_the_history_only_during_the_steps_that_discuss_it() -> Outcome {
    const CHART: &str = "Scrollable chart of operations";
    Window::LAPTOP
        .open("?lesson=linearizability&step=6&speed=2000", async |page| {
            // Step 6 discusses the history, so its chart replaces the cluster view.
            page.find("group", CHART).await?;
            answer_question(page, "still in progress", "2", "Correct").await?;
            page.wait_for_text("Not linearizable").await?;

            page.click("button", "Next").await?;
            page.find("main", "Cluster view").await?;

            page.click("button", "Back").await?;
            page.find("group", CHART).await?;

            page.click("button", "Exit").await?;
            page.find("main", "Cluster view").await?;
            Ok(())
        })
        .await
}
