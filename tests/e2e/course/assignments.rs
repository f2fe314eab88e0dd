//! A student works through an assignment, sometimes on a computer that others use too.

use std::error::Error;

use driver::{Outcome, Page, Site, Window};
use kvorum_course::{Assignment, EXERCISES, Part, PracticeSubmission, Slug, SubmittedWork};
use kvorum_practice::{Kind, Problem, ProblemSet, Response};
use serde_json::Value;
use thirtyfour::{By, Key};

use super::homework::{choose_file, open_from_lessons_dialog, wait_for_link, wait_for_link_where};
use super::practice::enter_response;
use crate::looks::axe::Axe;
use crate::runs::exports::{CAPTURE_DOWNLOADS, download_file};

type TestResult<T> = Result<T, Box<dyn Error + Send + Sync>>;

const SMALL_LAPTOP: Window = Window { width: 1280, height: 720, ..Window::LAPTOP };
const SET_TITLE: &str = "Practice: Handle RequestVote (2 problems)";
const ADA: &str = "Ada Okafor";

fn part(id: &str) -> Part {
    Part::Known(Slug::new(id).expect("a valid ID"))
}

/// Assigns *A quiet election* and two problems from this version of the generator.
fn assignment(generator: u32) -> Assignment {
    let set = ProblemSet::with_version(generator, Kind::Vote.into(), 2, 7).expect("a valid set");
    let parts = vec![part("quiet-election"), part(&set.to_slug().expect("a short set"))];
    Assignment { title: "Week 3".to_string(), parts, ..Assignment::default() }
}

fn assignment_query(assignment: &Assignment) -> String {
    format!("?mode=watch&speed=20000#{}", assignment.to_fragment())
}

async fn solve_challenge(page: &Page) -> Outcome {
    page.click("button", "Start: A quiet election").await?;
    page.wait_for_text_in("region", "Challenge", "0 of 4 actions").await?;
    page.click("button", "Actions for n2").await?;
    let menu = page.find("group", "Menu for n2").await?;
    page.click_element(&menu.find(By::XPath(".//button[contains(., 'Make n2 leader')]")).await?)
        .await?;
    page.click("button", "Play").await?;
    page.fast_forward(page.wait_for_text_in("region", "Challenge", "Solved in 1 action")).await?;
    Ok(())
}

/// Attempts are random, so a test has to ask the tab which problems it got.
async fn current_variant(page: &Page) -> TestResult<ProblemSet> {
    page.find("button", "Check answer").await?;
    let text = page.run_js("return sessionStorage.getItem('kvorum-practice')").await?;
    let state: Value = serde_json::from_str(text.as_str().ok_or("no saved set")?)?;
    Ok(serde_json::from_value(state["round"]["source"]["Homework"].clone())?)
}

async fn open_set(page: &Page, verb: &str) -> TestResult<ProblemSet> {
    page.click("button", &format!("{verb}: {SET_TITLE}")).await?;
    current_variant(page).await
}

/// Answers the first problems of the open set, each either correctly or incorrectly.
pub(super) async fn answer_votes(page: &Page, results: &[bool]) -> Outcome {
    let ids = current_variant(page).await?.problem_ids();
    for (position, &is_correct) in results.iter().enumerate() {
        let problem = Problem::generate(ids[position])?;
        let Response::Vote(mut vote) = problem.key().clone() else { panic!("{problem:?}") };
        if !is_correct {
            vote.current_term = Some(99);
        }

        enter_response(page, &problem, &Response::Vote(vote)).await?;
        page.click("button", "Check answer").await?;
        let is_last = position + 1 == ids.len();
        page.click("button", if is_last { "See results" } else { "Next problem" }).await?;
    }
    Ok(())
}

async fn answer_and_return(page: &Page, results: &[bool]) -> Outcome {
    answer_votes(page, results).await?;
    Ok(page.click("button", "Back to the assignment").await?)
}

/// Goes from the assignment to the hand-in dialog, and returns the file that its main button saves.
async fn save_with_main_button(page: &Page) -> TestResult<String> {
    page.click("button", "Hand in a solution").await?;
    let dialog = page.find("dialog", "Hand in a solution").await?;
    let label = dialog.find(By::Css(".primary")).await?.text().await?;

    page.run_js(CAPTURE_DOWNLOADS).await?;
    Ok(download_file(page, &label).await?)
}

/// Goes from the assignment to the hand-in dialog, which must offer nothing but a practice set.
async fn hand_in_only_set(page: &Page) -> TestResult<PracticeSubmission> {
    page.click("button", "Hand in a solution").await?;
    let answer =
        SubmittedWork::parse(&wait_for_link(page, "Link to your submission", "#answer=").await?)?;
    assert!(page.find_all("combobox", "What to hand in").await?.is_empty());
    Ok(PracticeSubmission::from_answer(&answer).ok_or("not a practice set")??)
}

/// The submissions in a file, sorted by task.
fn answers_in(file: &str) -> Vec<SubmittedWork> {
    let parse = |link| SubmittedWork::parse(link).expect("a submission");
    let mut answers: Vec<SubmittedWork> = file.lines().map(parse).collect();
    answers.sort_by_key(|answer| answer.challenge.clone());
    answers
}

pub(super) async fn change_student(page: &Page, name: &str) -> Outcome {
    page.click("button", "Change student…").await?;
    page.wait_for_focus("textbox", "Your name").await?;
    page.fill("Your name", name).await?;
    Ok(page.click("button", "Change student").await?)
}

#[tokio::test]
async fn a_challenge_and_a_practice_set_are_solved_in_turn_and_handed_in_together() -> Outcome {
    let scenario = async |page: &Page| {
        page.fill("Your name", ADA).await?;
        solve_challenge(page).await?;
        page.click("button", &format!("Next part: {SET_TITLE}")).await?;
        page.wait_for_text_in("dialog", "Week 3", &format!("Working as {ADA}")).await?;

        // The practice set fills the window and hides the cluster's controls.
        open_set(page, "Start").await?;
        assert!(page.bounds_of("main", "Practice").await?.width >= 1280.0);
        assert!(page.find_all("button", "Set").await?.is_empty());
        answer_and_return(page, &[true, true]).await?;

        // One file contains both submissions.
        let file = save_with_main_button(page).await?;
        let names: Vec<_> = answers_in(&file).into_iter().map(|answer| answer.name).collect();
        assert_eq!(names, [ADA, ADA]);
        Axe::new().assert_no_violations(page, "handing in a whole assignment").await?;

        // Both pass when the file's text is pasted into the gradebook.
        page.press_keys(Key::Escape + "").await?;
        open_from_lessons_dialog(page, "Grade submissions").await?;
        paste(page, "Submission link", &file).await?;
        Ok(page.wait_for_text("2 of 2 submissions passed").await?)
    };
    SMALL_LAPTOP.open(&assignment_query(&assignment(1)), scenario).await
}

async fn paste(page: &Page, label: &str, text: &str) -> Outcome {
    page.click("textbox", label).await?;
    page.run_js(&format!(
        "document.activeElement.value = {};
         document.activeElement.dispatchEvent(new InputEvent('input', {{ bubbles: true }}))",
        Value::from(text)
    ))
    .await?;
    Ok(())
}

#[tokio::test]
#[ignore = "thorough"]
async fn each_attempt_has_new_problems_and_the_best_is_handed_in() -> Outcome {
    let scenario = async |page: &Page| {
        // The first attempt gets one of two problems right, which doesn't pass.
        page.fill("Your name", ADA).await?;
        let first = open_set(page, "Start").await?;
        answer_votes(page, &[true, false]).await?;
        page.wait_for_text("This attempt doesn't pass. To pass, you need at least 75% correct")
            .await?;
        page.wait_for_text("You can also start a new attempt").await?;
        page.click("button", "Back to the assignment").await?;
        page.wait_for_text_in("dialog", "Week 3", "1 of 2 parts done (1 not passed)").await?;
        page.wait_for_text_in("dialog", "Week 3", "Not passed. Best attempt: 2 of 2 answered")
            .await?;

        // The second attempt has new problems, keeps them after a reload, and gets both wrong.
        let second = open_set(page, "New attempt").await?;
        assert_ne!(second.problem_ids(), first.problem_ids());
        page.click("button", "Back to the assignment").await?;
        page.reload().await?;
        assert_eq!(open_set(page, "Continue").await?, second);
        answer_and_return(page, &[false, false]).await?;

        // The review shows the wrong term, 99, that `answer_votes` entered.
        page.click("button", "Review attempt 1").await?;
        page.find("button", "Problem 1, correct").await?;
        page.click("button", "Problem 2, wrong").await?;
        page.wait_for_text_in("region", "Feedback", "Correct answer:").await?;
        assert_eq!(
            page.run_js("return document.querySelector('.practice-number input').value").await?,
            "99"
        );
        Axe::new().assert_no_violations(page, "a reviewed answer").await?;

        // The first attempt was better, so that's the one to hand in.
        page.click("button", "Back to the assignment").await?;
        assert_eq!(hand_in_only_set(page).await?.variant(), first);

        // A private window starts with empty storage.
        page.run_js("localStorage.clear(); sessionStorage.clear()").await?;
        page.reload().await?;
        page.fill("Your name", ADA).await?;
        assert_ne!(open_set(page, "Start").await?.problem_ids(), first.problem_ids());
        Ok(())
    };
    SMALL_LAPTOP.open(&assignment_query(&assignment(2)), scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_shared_computer_keeps_two_students_work_apart() -> Outcome {
    let scenario = async |page: &Page| {
        page.fill("Your name", ADA).await?;
        solve_challenge(page).await?;
        page.click("button", &format!("Next part: {SET_TITLE}")).await?;

        // Ben starts from scratch, and his submission doesn't include Ada's challenge.
        change_student(page, "Ben Li").await?;
        page.wait_for_text("Working as Ben Li").await?;
        page.reload().await?;
        page.wait_for_text_in("dialog", "Week 3", "0 of 2 parts done").await?;
        open_set(page, "Start").await?;
        page.wait_for_text("problem 1 of 2 · Ben Li").await?;
        answer_and_return(page, &[true]).await?;
        assert_eq!(hand_in_only_set(page).await?.name, "Ben Li");
        page.wait_for_text("Still to do: “A quiet election”").await?;

        // Ada still has her challenge, but not Ben's practice set.
        page.click("button", "Change student…").await?;
        page.click("button", &format!("Continue as {ADA}")).await?;
        page.wait_for_text_in(
            "list",
            "Included work",
            "You solved “A quiet election” without hints",
        )
        .await?;
        Ok(page.wait_for_text(&format!("Still to do: “{SET_TITLE}”")).await?)
    };
    SMALL_LAPTOP.open(&assignment_query(&assignment(2)), scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_student_who_says_that_earlier_work_is_not_theirs_starts_clean() -> Outcome {
    let exercise = &EXERCISES[0];
    let parts = vec![part("quiet-election"), part(exercise.id)];
    let assignment = Assignment { title: "Week 3".to_string(), parts, ..Assignment::default() };
    let start_exercise = format!("Start: {}", exercise.heading());

    let scenario = async |page: &Page| {
        // Someone without a name views a solution, and leaves their program in the editor.
        page.click("button", "Start: A quiet election").await?;
        page.click("button", "Show the solution").await?;
        page.click("button", "Show it").await?;
        open_from_lessons_dialog(page, "My assignment").await?;
        page.click("button", &start_exercise).await?;
        page.wait_for_program(&exercise.start()).await?;
        page.paste_program("// not Ben's").await?;

        open_from_lessons_dialog(page, "My assignment").await?;
        page.fill("Your name", "Ben Li").await?;
        page.click("button", "Save name").await?;
        Axe::new().assert_no_violations(page, "the question about whose work it is").await?;
        page.click("button", "No, it's someone else's").await?;

        // Ben gets the starter code, and solves the challenge without any mark.
        page.click("button", &start_exercise).await?;
        page.wait_for_program(&exercise.start()).await?;
        page.wait_for_text_in("group", "Task", "Ben Li").await?;
        open_from_lessons_dialog(page, "My assignment").await?;
        solve_challenge(page).await?;
        page.wait_for_text_in("region", "Challenge", "Ben Li").await?;
        page.click("button", "Hand in…").await?;
        let link = wait_for_link(page, "Link to your submission", "#answer=").await?;
        let answer = SubmittedWork::parse(&link)?;
        assert_eq!((answer.name.as_str(), answer.watched), ("Ben Li", false));
        Ok(())
    };
    Window::LAPTOP.open(&assignment_query(&assignment), scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_progress_file_carries_the_work_to_hand_in() -> Outcome {
    let scenario = async |page: &Page| {
        page.fill("Your name", ADA).await?;
        solve_challenge(page).await?;
        page.click("button", &format!("Next part: {SET_TITLE}")).await?;
        open_set(page, "Start").await?;
        answer_and_return(page, &[true]).await?;
        let handed_in = save_with_main_button(page).await?;
        page.press_keys(Key::Escape + "").await?;
        open_from_lessons_dialog(page, "Progress as a file").await?;
        let progress = download_file(page, "Save progress as a file").await?;

        // Another browser starts with empty storage.
        page.run_js("localStorage.clear(); sessionStorage.clear()").await?;
        page.reload().await?;
        page.wait_for_text_in("dialog", "Week 3", "0 of 2 parts done").await?;
        page.press_keys(Key::Escape + "").await?;
        open_from_lessons_dialog(page, "Progress as a file").await?;
        choose_file(page, "progress.json", &progress).await?;
        page.wait_for_text(&format!("Working as {ADA}")).await?;
        page.press_keys(Key::Escape + "").await?;

        open_from_lessons_dialog(page, "My assignment").await?;
        assert_eq!(answers_in(&save_with_main_button(page).await?), answers_in(&handed_in));
        Ok(())
    };
    SMALL_LAPTOP.open(&assignment_query(&assignment(2)), scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn renaming_an_assignment_keeps_its_practice_set() -> Outcome {
    let original = assignment(1);
    let scenario = async |page: &Page| {
        // Finish the set and review it.
        page.fill("Your name", ADA).await?;
        open_set(page, "Start").await?;
        answer_and_return(page, &[true, true]).await?;
        page.click("button", &format!("Review: {SET_TITLE}")).await?;
        page.find("button", "Problem 2, correct").await?;
        page.click("button", "Exit practice").await?;

        // The edited assignment differs from the original only in its title.
        open_from_lessons_dialog(page, "Make an assignment").await?;
        page.click("button", "Edit an existing assignment…").await?;
        paste(page, "Link to edit", &original.to_fragment()).await?;
        page.fill("Assignment title", "Votes").await?;
        let edited = Assignment { title: "Votes".to_string(), ..original.clone() };
        let is_edited = |link: &str| Assignment::parse(link).as_ref() == Ok(&edited);
        wait_for_link_where(page, "Link to the assignment", is_edited).await?;
        Ok(())
    };
    SMALL_LAPTOP.open(&assignment_query(&original), scenario).await
}

/// Makes an assignment with two RequestVote problems, and then opens it as a student would.
async fn make_and_open_week_3(page: &Page) -> Outcome {
    open_from_lessons_dialog(page, "Make an assignment").await?;
    page.fill("Assignment title", "Week 3").await?;
    page.set_checked("Add a practice set", true).await?;
    for kind in Kind::ALL {
        page.set_checked(kind.title(), kind == Kind::Vote).await?;
    }
    page.fill("Number of problems", "2").await?;
    page.wait_for_text("about 4 minutes").await?;

    let made =
        Assignment::parse(&wait_for_link(page, "Link to the assignment", "#assignment=").await?)?;
    page.run_js(&format!("location.hash = '{}'", made.to_fragment())).await?;
    Ok(())
}

#[tokio::test]
#[ignore = "thorough"]
async fn recreating_an_identical_assignment_starts_with_no_progress() -> Outcome {
    let scenario = async |page: &Page| {
        make_and_open_week_3(page).await?;
        page.fill("Your name", ADA).await?;
        open_set(page, "Start").await?;
        answer_and_return(page, &[true, true]).await?;
        page.wait_for_text_in("dialog", "Week 3", "Passed. Best attempt: 2 of 2").await?;

        // Remove the assignment from the address, and make another with the same settings.
        page.run_js("history.replaceState(null, '', '?paused')").await?;
        page.reload().await?;
        make_and_open_week_3(page).await?;
        page.wait_for_text_in("dialog", "Week 3", "0 of 1 part done").await?;
        assert!(open_set(page, "Start").await?.allows_retakes());
        Ok(())
    };
    SMALL_LAPTOP.open("?paused", scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_next_part_is_in_view_after_a_challenge_on_a_phone() -> Outcome {
    let scenario = async |page: &Page| {
        solve_challenge(page).await?;

        let button = page.bounds_of("button", &format!("Next part: {SET_TITLE}")).await?;
        let guide = page.bounds_of("region", "Challenge").await?;
        assert!(button.y + button.height <= guide.y + guide.height, "{button:?} in {guide:?}");
        Ok(())
    };
    Window::SHORT_PHONE.open(&assignment_query(&assignment(2)), scenario).await
}

#[tokio::test]
async fn a_half_finished_set_from_an_earlier_release_can_be_continued() -> Outcome {
    const STORAGE: &str = include_str!("../../recorded/0.6.0/browser-storage.json");
    const SESSION: &str = include_str!("../../recorded/0.6.0/session-storage.json");
    const SUBMISSIONS: &str = include_str!("../../recorded/0.6.0/answers-zoe.txt");

    let site = Site::start().await;
    let scenario = async |page: &Page| {
        // Restore what version 0.6.0 stored. The submissions match the ones that it saved.
        page.run_js(&format!(
            "for (const item of ({STORAGE}).origins[0].localStorage) localStorage[item.name] = item.value"
        ))
        .await?;
        page.open_app_at(&format!("{}?seed=11", site.url())).await?;
        open_from_lessons_dialog(page, "My assignment").await?;
        page.wait_for_text("1 of 3 parts done").await?;
        assert_eq!(answers_in(&save_with_main_button(page).await?), answers_in(SUBMISSIONS));

        // The set continues with its fifth problem.
        page.click("button", "Show my assignment").await?;
        page.click("button", "Continue: Practice: 8 mixed problems").await?;
        let fifth = Problem::generate(current_variant(page).await?.problem_ids()[4])?;
        enter_response(page, &fifth, fifth.key()).await?;
        page.click("button", "Check answer").await?;
        page.click("button", "Back to the assignment").await?;
        page.wait_for_text("5 of 8 answered, 4 correct").await?;

        // A tab that was open during the upgrade returns straight to its problem.
        page.run_js(&format!(
            "const saved = ({SESSION})['kvorum-practice'];
             sessionStorage['kvorum-practice'] = saved.replace('?seed=11', location.search)"
        ))
        .await?;
        page.reload().await?;
        Ok(page.wait_for_text("problem 5 of 8").await?)
    };
    SMALL_LAPTOP.open_at(&site.blank_page_url(), scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_reload_returns_to_the_problem_and_the_assignment_follows_other_tabs() -> Outcome {
    let scenario = async |page: &Page| {
        page.fill("Your name", ADA).await?;
        open_set(page, "Start").await?;

        page.reload().await?;
        answer_and_return(page, &[true]).await?;
        page.wait_for_text_in("dialog", "Week 3", "1 of 2 answered").await?;

        // The student answers the other problem in a second tab.
        let address = page.driver().current_url().await?;
        let first_tab = page.driver().window().await?;
        page.switch_to_tab(page.driver().new_tab().await?).await?;
        page.open_app_at(address.as_str()).await?;
        let ids = open_set(page, "Continue").await?.problem_ids();
        let problem = Problem::generate(ids[1])?;
        enter_response(page, &problem, problem.key()).await?;
        page.click("button", "Check answer").await?;
        page.find("button", "See results").await?;
        page.driver().close_window().await?;

        page.switch_to_tab(first_tab).await?;
        page.wait_for_text_in("dialog", "Week 3", "1 of 2 parts done").await?;
        Ok(())
    };
    SMALL_LAPTOP.open(&format!("?paused#{}", assignment(2).to_fragment()), scenario).await
}
