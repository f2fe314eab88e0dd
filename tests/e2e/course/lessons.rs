//! The tour, lessons and challenges.

use driver::stories::{self, finish_lesson_step, open_lesson, read_share_dialog};
use driver::{Outcome, Page, Window};
use kvorum_course::{ACTS, Entry, Lesson, LessonTranscript};
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

const FAST: &str = "?seed=1&speed=2000";

/// One after the other in one page. `crates/course/src/tests` plays all of them, without a page.
#[tokio::test]
async fn lessons_end_in_the_state_of_their_scripts() -> Outcome {
    Window::LAPTOP
        .open(FAST, async |page| {
            for id in ["split-vote", "stale-read"] {
                stories::check_lesson(page, Entry::named(id).ok_or("no such lesson")?.text).await?;
            }
            page.click("button", "Play").await?;
            page.wait_for_leader_except(&[]).await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_lesson_is_stepped_back_by_keyboard_and_goes_on_the_same_way() -> Outcome {
    Window::LAPTOP
        .open(FAST, async |page| {
            let lesson = named("leader-lost")?;
            open_lesson(page, &lesson.heading.title).await?;
            finish_lesson_step(page, 1, &lesson).await?;
            page.wait_for_text_in("group", "n1", "Leader").await?;
            // The bar has the focus, so the arrow keys are its own.
            page.wait_for_focus("button", "Next").await?;
            page.press_keys(Key::Enter + "").await?;
            finish_lesson_step(page, 2, &lesson).await?;
            page.wait_for_text_in("group", "n1", "Down").await?;
            page.press_keys(Key::Right + "").await?;
            finish_lesson_step(page, 3, &lesson).await?;
            let (_, digest, time) = read_share_dialog(page).await?;

            page.press_keys(Key::PageUp + "").await?;
            finish_lesson_step(page, 2, &lesson).await?;
            page.wait_for_text_in("group", "n1", "Down").await?;
            page.press_keys(Key::PageDown + "").await?;
            finish_lesson_step(page, 3, &lesson).await?;
            let (_, same, also) = read_share_dialog(page).await?;
            assert_eq!((same, also), (digest, time));
            page.click("button", "Back").await?;
            finish_lesson_step(page, 2, &lesson).await?;
            page.press_keys(Key::Left + "").await?;
            finish_lesson_step(page, 1, &lesson).await?;

            // Left in the middle, by Escape: the cluster stays under the user's control.
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("region", "Guide").await?;
            page.click_node_button(1, "Kill").await?;
            page.click("button", "Play").await?;
            page.wait_for_leader_except(&[1]).await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_user_who_disturbs_a_lesson_is_told_at_once() -> Outcome {
    Window::LAPTOP
        .open(FAST, async |page| {
            let lesson = named("leader-lost")?;
            open_lesson(page, &lesson.heading.title).await?;
            finish_lesson_step(page, 1, &lesson).await?;
            page.click_node_button(1, "Kill").await?;
            page.wait_for_text_in("region", "Guide", "You changed this run").await?;
            page.wait_until_gone("button", "Next").await?;
            page.click("button", "Resume lesson").await?;
            finish_lesson_step(page, 1, &lesson).await?;
            page.wait_for_text_in("group", "n1", "Leader").await?;
            page.click("button", "Next").await?;
            finish_lesson_step(page, 2, &lesson).await?;
            page.click_node_button(2, "Kill").await?;
            page.click("button", "Keep exploring").await?;
            page.wait_until_gone("region", "Guide").await?;
            page.wait_for_text_in("group", "n2", "Down").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_lesson_that_is_disturbed_at_a_question_can_be_resumed() -> Outcome {
    let story = async |page: &Page| {
        page.find("group", "Answers").await?;
        page.click_node_button(2, "Kill").await?;
        page.wait_for_text_in("region", "Guide", "You changed this run").await?;
        page.wait_until_gone("group", "Answers").await?;
        page.wait_until_gone("button", "Show me").await?;

        page.click("button", "Resume lesson").await?;
        page.wait_for_focus("group", "Answers").await?;
        page.wait_for_text_in("group", "n2", "Follower").await?;
        page.click("button", "None, since no log has everything").await?;
        Ok(page.fast_forward(page.wait_for_text_in("region", "Guide", "Not quite.")).await?)
    };
    Window::LAPTOP.open("?lesson=log-repair&step=5&speed=2000&mode=watch", story).await
}

/// By keyboard alone, from the button to what to remember; one answer is wrong and one is right.
#[tokio::test]
async fn a_newcomer_takes_a_lesson_by_keyboard_and_answers() -> Outcome {
    Window::LAPTOP
        .open("?seed=1&speed=2000&mode=watch", async |page| {
            let lesson = named("one-copy")?;
            page.press_keys("L").await?;
            page.tab_to("button", &lesson.heading.title).await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_until_gone("complementary", "Faults").await?;
            let played = LessonTranscript::run(&lesson).into_all_steps()?;
            let mut answered = 0;
            for (place, wanted) in lesson.steps.iter().enumerate() {
                page.wait_for_text_in("region", "Guide", &wanted.sentence.replace('`', "")).await?;
                if let Some((choices, right)) =
                    wanted.choices.as_ref().zip(played[place].right_choice)
                {
                    page.wait_for_text_in("region", "Guide", "time is paused").await?;
                    page.press_keys("1").await?;
                    let verdict = match right {
                        0 => "Correct.".to_string(),
                        _ => format!("Not quite. The answer is “{}”.", choices[right].label),
                    };
                    page.fast_forward(page.wait_for_text_in("region", "Guide", &verdict)).await?;
                    page.wait_for_text_in("region", "Guide", &choices[0].label).await?;
                    answered += 1;
                }
                page.fast_forward(page.find("button", "Play")).await?;
                page.wait_for_focus("button", "Next").await?;
                if answered == 1 && wanted.choices.is_some() {
                    // “What happened” lists the events, and leads to their instants and back.
                    page.click("button", "What happened").await?;
                    page.wait_for_text_in("group", "What happened since the question", "n1")
                        .await?;
                    page.press_keys(Key::Escape + "").await?;
                    page.wait_until_gone("group", "What happened since the question").await?;
                }
                assert!(place < lesson.steps.len());
                page.find("button", "Next").await?.focus().await?;
                page.press_keys(Key::Enter + "").await?;
            }
            assert_eq!(answered, 3);
            page.wait_for_text_in("region", "Guide", "What to remember").await?;
            page.tab_to("button", "Next lesson: Who leads?").await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_text_in("region", "Guide", "Who leads?").await?;

            // Progress survives a reload. The lesson continues, and after leaving it resumes at the
            // same step.
            page.fast_forward(page.find("button", "Play")).await?;
            page.press_keys(Key::PageDown + "").await?;
            page.wait_for_text_in("region", "Guide", "Step 2 of").await?;
            page.reload().await?;
            page.wait_for_text_in("region", "Guide", "Step 2 of").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("region", "Guide").await?;
            page.click("button", "Lessons").await?;
            page.wait_for_text_in("dialog", "Lessons and challenges", "Completed 1 of").await?;
            page.click("button", "Who leads?").await?;
            page.wait_for_text_in("region", "Guide", "Step 2 of").await?;
            Ok(())
        })
        .await
}

/// The link out of an embedded frame opens the whole page at the lesson's current step.
#[tokio::test]
async fn out_of_a_frame_a_lesson_goes_on_at_its_present_step() -> Outcome {
    Window::LAPTOP
        .open("?embed&lesson=leader-lost&step=1&speed=2000", async |page| {
            let lesson = named("leader-lost")?;
            finish_lesson_step(page, 1, &lesson).await?;
            page.click("button", "Next").await?;
            finish_lesson_step(page, 2, &lesson).await?;
            let way_out = page.find("link", "Open in Kvorum").await?.prop("href").await?;
            page.open_app_at(&way_out.ok_or("it leads somewhere")?).await?;
            finish_lesson_step(page, 2, &lesson).await?;
            page.find("button", "Lessons").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_challenge_is_solved_with_a_hint_and_kept() -> Outcome {
    Window::LAPTOP
        .open("?challenge=quiet-election&mode=watch&speed=2000", async |page| {
            let challenge = ("region", "Challenge");
            page.wait_for_text_in(challenge.0, challenge.1, "Another node is elected").await?;
            page.wait_for_text_in(challenge.0, challenge.1, "0 of 4 actions").await?;
            // A forbidden action's button is disabled and says why; its key is refused with a
            // message.
            can_kill(page, false).await?;
            let why = page.run_js("return document.querySelector('.card .not-permitted').title");
            let why = why.await?.to_string();
            assert!(why.contains("Only these actions are allowed here: timeout, "), "{why}");
            page.find("group", "n1").await?.focus().await?;
            page.press_keys("k").await?;
            page.wait_for_text("Only these actions are allowed here").await?;
            page.click("button", "Hint (2 left)").await?;
            page.wait_for_text_in(challenge.0, challenge.1, "Hint: ").await?;
            page.find("group", "n2").await?.focus().await?;
            page.press_keys("l").await?;
            page.click("button", "Play").await?;
            page.wait_for_text_in(challenge.0, challenge.1, "Solved in 1 action").await?;
            page.find("button", "Hand in…").await?;
            page.click("button", "Exit").await?;
            can_kill(page, true).await?;
            page.reload().await?;
            assert!(page.find_all(challenge.0, challenge.1).await?.is_empty(), "It began again.");
            page.click("button", "Lessons").await?;
            page.wait_for_text_in("dialog", "Lessons and challenges", "best: 1").await?;
            Ok(())
        })
        .await
}

/// Reloads and goes back in the browser, at a question and with half a solution.
#[tokio::test]
async fn a_reload_and_the_way_back_lead_to_the_same_step_and_to_the_same_attempt() -> Outcome {
    Window::LAPTOP
        .open("?speed=2000&paused", async |page| {
            let lesson = named("who-leads")?;
            open_lesson(page, &lesson.heading.title).await?;
            for number in 1..4 {
                finish_lesson_step(page, number, &lesson).await?;
                page.click("button", "Next").await?;
            }
            let asked = &lesson.steps[3].sentence;
            page.wait_for_text_in("region", "Guide", asked).await?;
            page.reload().await?;
            page.wait_for_text_in("region", "Guide", asked).await?;
            page.press_keys("1").await?;
            page.fast_forward(page.wait_for_text_in("region", "Guide", "Not quite")).await?;
            page.open_blank_page().await?;
            page.go_back().await?;
            page.wait_for_text_in("region", "Guide", asked).await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("region", "Guide").await?;
            // Leaving restores the rule that the lesson switched, so a leader is elected.
            page.click("button", "Play").await?;
            page.wait_for_leader_except(&[]).await?;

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

/// Whether the button that kills n1 can be pressed.
async fn can_kill(page: &Page, wanted: bool) -> WebDriverResult<()> {
    page.wait_until("the button as it should be", async || {
        let is_enabled = page.find("button", "Kill n1").await?.is_enabled().await?;
        Ok((is_enabled == wanted).then_some(()))
    })
    .await
}

#[tokio::test]
async fn a_damaged_storage_costs_a_notice_and_not_the_lesson() -> Outcome {
    Window::LAPTOP
        .open("?seed=1&speed=2000", async |page| {
            page.run_js("localStorage.setItem('kvorum-progress', '{')").await?;
            let lesson = named("one-copy")?;
            open_lesson(page, &lesson.heading.title).await?;
            page.wait_for_text("Your saved progress couldn't be read").await?;
            finish_lesson_step(page, 1, &lesson).await?;
            Ok(())
        })
        .await
}

fn named(id: &str) -> Result<Lesson, Box<dyn std::error::Error + Send + Sync>> {
    Ok(Lesson::parse(Entry::named(id).ok_or("no such lesson")?.text)?)
}

#[tokio::test]
async fn a_new_user_does_the_four_acts_of_the_tour_and_is_not_asked_again() -> Outcome {
    Window::LAPTOP
        .open("?mode=watch&speed=1000", async |page| {
            page.click("button", "Take the tour").await?;
            let act = async |number: usize| {
                page.wait_for_text_in(
                    "region",
                    "Guide",
                    &format!("Step {number} of {}", ACTS.len()),
                )
                .await?;
                page.wait_for_text_in("region", "Guide", ACTS[number - 1].title).await
            };
            act(1).await?;
            page.wait_for_text_in("region", "Guide", ACTS[0].answer).await?;
            page.click("button", "Next").await?;
            act(2).await?;
            page.wait_for_text_in("region", "Guide", ACTS[1].ask).await?;
            page.click("button", "Set").await?;
            page.wait_for_text_in("region", "Guide", ACTS[1].answer).await?;
            page.wait_for_stored_value(page.wait_for_leader_except(&[]).await?, "city = Oslo")
                .await?;
            page.click("button", "Next").await?;
            act(3).await?;
            page.wait_for_text_in("region", "Guide", ACTS[2].ask).await?;
            page.click_node_button(page.wait_for_leader_except(&[]).await?, "Kill").await?;
            page.wait_for_text_in("region", "Guide", ACTS[2].answer).await?;
            page.click("button", "Next").await?;
            act(4).await?;
            page.wait_for_text_in("region", "Guide", ACTS[3].ask).await?;
            // The partition also works without a pointer.
            page.wait_for_leader_except(&[]).await?;
            page.click("button", "Split network").await?;
            page.wait_for_text_in("list", "The cluster now", "Split").await?;
            page.wait_for_text_in("region", "Guide", ACTS[3].meanwhile).await?;
            page.click("button", "Heal").await?;
            page.wait_for_text_in("region", "Guide", ACTS[3].answer).await?;
            page.click("button", "First lesson").await?;
            page.wait_for_text_in("region", "Guide", "Step 1 of").await?;
            // A lesson that is left in the middle of a step goes on playing.
            page.wait_for_text_in("group", "n1", "Leader").await?;
            page.find("button", "Play").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("region", "Guide").await?;
            page.reload().await?;
            // The lesson's run is kept, as it was left.
            page.find("button", "Play").await?;
            page.wait_until_gone("region", "Guide").await?;
            page.wait_until_gone("button", "Take the tour").await?;

            // The tour is still available, in a cluster of its own, and can be left at any act.
            page.press_keys("?").await?;
            page.click("button", "Take the tour").await?;
            act(1).await?;
            page.wait_for_text_in("region", "Guide", ACTS[0].answer).await?;
            page.click("button", "Next").await?;
            act(2).await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("region", "Guide").await?;
            Ok(())
        })
        .await
}

const NO_STORAGE: &str = "Object.defineProperty(window, 'localStorage', { get() { throw new \
    DOMException('no', 'SecurityError') } })";

#[tokio::test]
async fn no_tour_is_offered_with_a_query_or_without_storage() -> Outcome {
    Window::LAPTOP
        .open("?seed=1", async |page| {
            page.fast_forward(page.wait_for_leader_except(&[])).await?;
            page.wait_until_gone("region", "Guide").await?;
            page.add_init_script(NO_STORAGE).await?;
            page.open_app("").await?;
            page.fast_forward(page.wait_for_leader_except(&[])).await?;
            page.wait_until_gone("region", "Guide").await?;
            Ok(())
        })
        .await
}
