//! The tour, lessons and challenges.

use driver::stories::{self, finish_lesson_step, open_lesson, read_share_dialog};
use driver::{Outcome, Page, Window};
use kvorum_course::{ACTS, Entry, Lesson, LessonTranscript};
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

const FAST: &str = "?seed=1&speed=2000";

/// Two lessons run back to back here. `crates/course/src/tests` runs all of them without a browser.
#[tokio::test]
#[ignore = "thorough"]
async fn lessons_end_in_the_same_state_as_their_scripts() -> Outcome {
    Window::LAPTOP
        .open(FAST, async |page| {
            for id in ["split-vote", "stale-read"] {
                stories::check_lesson(page, Entry::named(id).ok_or("no such lesson")?.text).await?;
            }

            // The cluster keeps running after the last lesson.
            page.click("button", "Play").await?;
            page.wait_for_leader_except(&[]).await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn stepping_back_and_forward_in_a_lesson_reaches_the_same_state() -> Outcome {
    Window::LAPTOP
        .open(FAST, async |page| {
            let lesson = builtin_lesson("leader-lost")?;
            open_lesson(page, &lesson.heading.title).await?;
            finish_lesson_step(page, 1, &lesson).await?;
            page.wait_for_text_in("group", "n1", "Leader").await?;

            // The guide has the focus, so Enter and the right arrow key both advance the lesson.
            page.wait_for_focus("button", "Next").await?;
            page.press_keys(Key::Enter + "").await?;
            finish_lesson_step(page, 2, &lesson).await?;
            page.wait_for_text_in("group", "n1", "Down").await?;
            page.press_keys(Key::Right + "").await?;
            finish_lesson_step(page, 3, &lesson).await?;
            let (_, digest, time) = read_share_dialog(page).await?;

            // Going back to step 2 and forward again reproduces the digest and the time.
            page.press_keys(Key::PageUp + "").await?;
            finish_lesson_step(page, 2, &lesson).await?;
            page.wait_for_text_in("group", "n1", "Down").await?;
            page.press_keys(Key::PageDown + "").await?;
            finish_lesson_step(page, 3, &lesson).await?;
            let (_, replayed_digest, replayed_time) = read_share_dialog(page).await?;
            assert_eq!((replayed_digest, replayed_time), (digest, time));

            // The *Back* button and the left arrow key also go back.
            page.click("button", "Back").await?;
            finish_lesson_step(page, 2, &lesson).await?;
            page.press_keys(Key::Left + "").await?;
            finish_lesson_step(page, 1, &lesson).await?;

            // *Exit* leaves the lesson, and the user can keep working with its cluster.
            page.click("button", "Exit").await?;
            page.wait_until_gone("region", "Guide").await?;
            page.click_node_button(1, "Kill").await?;
            page.click("button", "Play").await?;
            page.wait_for_leader_except(&[1]).await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_lesson_that_is_interrupted_at_a_question_can_be_resumed() -> Outcome {
    let scenario = async |page: &Page| {
        page.find("group", "Answers").await?;
        page.click_node_button(2, "Kill").await?;
        page.wait_for_text_in("region", "Guide", "You changed this run").await?;
        page.wait_until_gone("group", "Answers").await?;
        page.wait_until_gone("button", "Show me").await?;

        page.click("button", "Resume lesson").await?;
        page.wait_for_focus("group", "Answers").await?;
        page.wait_for_text_in("group", "n2", "Follower").await?;
        page.click("button", "None, since no log has everything").await?;
        page.fast_forward(page.wait_for_text_in("region", "Guide", "Not quite.")).await?;

        // After another interruption, the user leaves the lesson instead.
        page.click_node_button(2, "Kill").await?;
        page.click("button", "Keep exploring").await?;
        Ok(page.wait_until_gone("region", "Guide").await?)
    };
    Window::LAPTOP.open("?lesson=log-repair&step=5&speed=2000&mode=watch", scenario).await
}

#[tokio::test]
async fn a_lesson_is_completed_by_keyboard_and_progress_is_saved() -> Outcome {
    Window::LAPTOP
        .open("?seed=1&speed=2000&mode=watch", async |page| {
            let lesson = builtin_lesson("one-copy")?;
            page.press_keys("L").await?;
            page.press_enter_on("button", &lesson.heading.title).await?;
            page.wait_until_gone("complementary", "Faults").await?;

            // Go through every step, and choose the first answer to each question.
            let transcript = LessonTranscript::run(&lesson).into_all_steps()?;
            let mut answered = 0;
            for (index, step) in lesson.steps.iter().enumerate() {
                page.wait_for_text_in("region", "Guide", &step.sentence.replace('`', "")).await?;
                if let Some((choices, right)) =
                    step.choices.as_ref().zip(transcript[index].right_choice)
                {
                    page.wait_for_text_in("region", "Guide", "time is paused").await?;
                    page.press_keys("1").await?;
                    let verdict = match right {
                        0 => "Correct.".to_string(),
                        _ => format!("The answer is “{}”.", choices[right].label),
                    };
                    page.fast_forward(page.wait_for_text_in("region", "Guide", &verdict)).await?;
                    page.wait_for_text_in("region", "Guide", &choices[0].label).await?;
                    answered += 1;
                }
                page.fast_forward(page.find("button", "Play")).await?;
                page.wait_for_focus("button", "Next").await?;
                if answered == 1 && step.choices.is_some() {
                    // After the first question, *What happened* lists the events.
                    page.click("button", "What happened").await?;
                    page.wait_for_text_in("group", "What happened since the question", "n1")
                        .await?;
                    page.press_keys(Key::Escape + "").await?;
                    page.wait_until_gone("group", "What happened since the question").await?;
                }

                page.find("button", "Next").await?.focus().await?;
                page.press_keys(Key::Enter + "").await?;
            }
            assert_eq!(answered, 3);

            // The summary leads to the next lesson.
            page.wait_for_text_in("region", "Guide", "What to remember").await?;
            page.press_enter_on("button", "Next lesson: Who leads?").await?;
            page.wait_for_text_in("region", "Guide", "Who leads?").await?;

            // Progress survives a reload. The lesson continues, and after leaving it resumes at the
            // same step.
            page.fast_forward(page.find("button", "Play")).await?;
            page.press_keys(Key::PageDown + "").await?;
            page.wait_for_text_in("region", "Guide", "Step 2 of").await?;
            page.reload().await?;
            page.wait_for_text_in("region", "Guide", "Step 2 of").await?;
            page.click("button", "Exit").await?;
            page.wait_until_gone("region", "Guide").await?;
            page.click("button", "Lessons").await?;
            page.wait_for_text_in("dialog", "Lessons and challenges", "Completed 1 of").await?;
            page.click("button", "Who leads?").await?;
            page.wait_for_text_in("region", "Guide", "Step 2 of").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn opening_an_embedded_lesson_in_the_full_app_keeps_its_step() -> Outcome {
    Window::LAPTOP
        .open("?embed&lesson=leader-lost&step=1&speed=2000", async |page| {
            let lesson = builtin_lesson("leader-lost")?;
            finish_lesson_step(page, 1, &lesson).await?;
            page.click("button", "Next").await?;
            finish_lesson_step(page, 2, &lesson).await?;

            let full_app_link = page.find("link", "Open in Kvorum").await?.prop("href").await?;
            page.open_app_at(&full_app_link.ok_or("it leads somewhere")?).await?;
            finish_lesson_step(page, 2, &lesson).await?;
            page.find("button", "Lessons").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_challenge_restricts_actions_and_remembers_the_best_solution() -> Outcome {
    Window::LAPTOP
        .open("?challenge=quiet-election&mode=watch&speed=2000", async |page| {
            page.wait_for_text_in("region", "Challenge", "Another node is elected").await?;
            page.wait_for_text_in("region", "Challenge", "0 of 4 actions").await?;

            // Killing isn't allowed, so its button is disabled and its key shows the reason.
            wait_for_kill_enabled(page, false).await?;
            let why = page.run_js("return document.querySelector('.card .not-permitted').title");
            let why = why.await?.to_string();
            assert!(why.contains("Only these actions are allowed here: timeout, "), "{why}");
            page.find("group", "n1").await?.focus().await?;
            page.press_keys("k").await?;
            page.wait_for_text("Only these actions are allowed here").await?;

            // Take a hint, and solve the challenge with the L key, which makes n2 the leader.
            page.click("button", "Hint (2 left)").await?;
            page.wait_for_text_in("region", "Challenge", "Hint: ").await?;
            page.find("group", "n2").await?.focus().await?;
            page.press_keys("l").await?;
            page.click("button", "Play").await?;
            page.wait_for_text_in("region", "Challenge", "Solved in 1 action").await?;
            page.find("button", "Hand in…").await?;

            // Exiting lifts the restrictions. After a reload, only the best result remains.
            page.click("button", "Exit").await?;
            wait_for_kill_enabled(page, true).await?;
            page.reload().await?;
            assert!(
                page.find_all("region", "Challenge").await?.is_empty(),
                "the challenge restarted"
            );
            page.click("button", "Lessons").await?;
            page.wait_for_text_in("dialog", "Lessons and challenges", "best: 1").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_lesson_step_and_a_challenge_attempt_survive_page_navigation() -> Outcome {
    Window::LAPTOP
        .open("?speed=2000&paused", async |page| {
            // Go to the question in step 4.
            let lesson = builtin_lesson("who-leads")?;
            open_lesson(page, &lesson.heading.title).await?;
            for number in 1..4 {
                finish_lesson_step(page, number, &lesson).await?;
                page.click("button", "Next").await?;
            }
            let question = &lesson.steps[3].sentence;
            page.wait_for_text_in("region", "Guide", question).await?;

            // The question returns after a reload, and after leaving the app and going back.
            page.reload().await?;
            page.wait_for_text_in("region", "Guide", question).await?;
            page.press_keys("1").await?;
            page.fast_forward(page.wait_for_text_in("region", "Guide", "Not quite")).await?;
            page.open_blank_page().await?;
            page.go_back().await?;
            page.wait_for_text_in("region", "Guide", question).await?;

            page.click("button", "Exit").await?;
            page.wait_until_gone("region", "Guide").await?;
            // Leaving restores the rule that the lesson switched, so a leader is elected.
            page.click("button", "Play").await?;
            page.wait_for_leader_except(&[]).await?;

            // In a challenge, a reload keeps the actions and the hints that were used.
            open_lesson(page, "A quiet election").await?;
            page.wait_for_text_in("region", "Challenge", "0 of 4 actions").await?;
            page.click("button", "Hint (2 left)").await?;
            page.find("group", "n3").await?.focus().await?;
            page.press_keys("t").await?;
            page.wait_for_text_in("region", "Challenge", "1 of 4 actions").await?;
            page.reload().await?;
            page.wait_for_text_in("region", "Challenge", "1 of 4 actions").await?;
            page.find("button", "Hint (1 left)").await?;
            Ok(())
        })
        .await
}

/// Waits until the *Kill n1* button is enabled, or until it's disabled if `expected` is false.
async fn wait_for_kill_enabled(page: &Page, expected: bool) -> WebDriverResult<()> {
    page.wait_for("the Kill button's state", async || {
        let is_enabled = page.find("button", "Kill n1").await?.is_enabled().await?;
        Ok(is_enabled == expected)
    })
    .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn corrupt_saved_progress_is_reported_and_the_lesson_still_starts() -> Outcome {
    Window::LAPTOP
        .open("?seed=1&speed=2000", async |page| {
            page.run_js("localStorage.setItem('kvorum-progress', '{')").await?;

            let lesson = builtin_lesson("one-copy")?;
            open_lesson(page, &lesson.heading.title).await?;
            page.wait_for_text("Your saved progress couldn't be read").await?;
            finish_lesson_step(page, 1, &lesson).await?;
            Ok(())
        })
        .await
}

fn builtin_lesson(id: &str) -> Result<Lesson, Box<dyn std::error::Error + Send + Sync>> {
    Ok(Lesson::parse(Entry::named(id).ok_or("no such lesson")?.text)?)
}

#[tokio::test]
async fn a_new_user_completes_the_tour_and_is_not_offered_it_again() -> Outcome {
    Window::LAPTOP
        .open("?mode=watch&speed=1000", async |page| {
            page.click("button", "Take the tour").await?;
            let wait_for_act = async |number: usize| {
                page.wait_for_text_in(
                    "region",
                    "Guide",
                    &format!("Step {number} of {}", ACTS.len()),
                )
                .await?;
                page.wait_for_text_in("region", "Guide", ACTS[number - 1].title).await
            };

            // Act 1: watch an election.
            wait_for_act(1).await?;
            page.wait_for_text_in("region", "Guide", ACTS[0].answer).await?;
            page.click("button", "Next").await?;

            // Act 2: write a value.
            wait_for_act(2).await?;
            page.wait_for_text_in("region", "Guide", ACTS[1].ask).await?;
            page.click("button", "Set").await?;
            page.wait_for_text_in("region", "Guide", ACTS[1].answer).await?;
            page.wait_for_stored_value(page.wait_for_leader_except(&[]).await?, "city = Oslo")
                .await?;
            page.click("button", "Next").await?;

            // Act 3: kill the leader.
            wait_for_act(3).await?;
            page.wait_for_text_in("region", "Guide", ACTS[2].ask).await?;
            page.click_node_button(page.wait_for_leader_except(&[]).await?, "Kill").await?;
            page.wait_for_text_in("region", "Guide", ACTS[2].answer).await?;
            page.click("button", "Next").await?;

            // Act 4: split the network and heal it.
            wait_for_act(4).await?;
            page.wait_for_text_in("region", "Guide", ACTS[3].ask).await?;
            // The partition also works without a pointer.
            page.wait_for_leader_except(&[]).await?;
            page.click("button", "Split network").await?;
            page.wait_for_text_in("list", "The cluster now", "Split").await?;
            page.wait_for_text_in("region", "Guide", ACTS[3].meanwhile).await?;
            page.click("button", "Heal").await?;
            page.wait_for_text_in("region", "Guide", ACTS[3].answer).await?;

            // The tour leads to the first lesson.
            page.click("button", "First lesson").await?;
            page.wait_for_text_in("region", "Guide", "Step 1 of").await?;

            // Leave the lesson once its first step has paused, and reload.
            page.wait_for_text_in("group", "n1", "Leader").await?;
            page.find("button", "Play").await?;
            page.click("button", "Exit").await?;
            page.wait_until_gone("region", "Guide").await?;
            page.reload().await?;
            // The run is still paused, and the tour isn't offered again.
            page.find("button", "Play").await?;
            page.wait_until_gone("region", "Guide").await?;
            page.wait_until_gone("button", "Take the tour").await?;

            // The tour is still available, in a cluster of its own, and can be left at any act.
            page.press_keys("?").await?;
            page.click("button", "Take the tour").await?;
            wait_for_act(1).await?;
            page.wait_for_text_in("region", "Guide", ACTS[0].answer).await?;
            page.click("button", "Next").await?;
            wait_for_act(2).await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("region", "Guide").await?;
            Ok(())
        })
        .await
}

const NO_STORAGE: &str = "Object.defineProperty(window, 'localStorage', { get() { throw new \
    DOMException('no', 'SecurityError') } })";

#[tokio::test]
#[ignore = "thorough"]
async fn the_guide_stays_closed_on_a_first_visit_with_a_query_or_without_storage() -> Outcome {
    Window::LAPTOP
        .open("?seed=1", async |page| {
            // The address has a query.
            page.fast_forward(page.wait_for_leader_except(&[])).await?;
            page.wait_until_gone("region", "Guide").await?;

            // The address has no query, but `localStorage` is unavailable.
            page.add_init_script(NO_STORAGE).await?;
            page.open_app("").await?;
            page.fast_forward(page.wait_for_leader_except(&[])).await?;
            page.wait_until_gone("region", "Guide").await?;
            Ok(())
        })
        .await
}
