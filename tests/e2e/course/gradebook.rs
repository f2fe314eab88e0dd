//! A teacher reviews practice answers, accepts a flagged submission, and fills in a grade sheet.

use driver::{Outcome, Page, Window, files};
use kvorum_course::{AssignedSet, Assignment, Part, PracticeSubmission, Slug};
use kvorum_practice::{Misconception, Problem, Response};
use thirtyfour::By;

use crate::looks::axe::Axe;
use crate::runs::exports::{CAPTURE_DOWNLOADS, download_file};

const CANVAS_SHEET: &str = "\
Student,ID,SIS User ID,SIS Login ID,Section,Quiz (76),Homework (77)
    Points Possible,,,,,5,60
\"Okafor, Ada\",11,,ada@example.org,A,4,
\"Li, Ben\",12,,ben@example.org,A,3,
";

/// Eight RequestVote problems.
fn practice_set() -> AssignedSet {
    let id = Slug::new("practice-1-1-8-7").expect("a valid ID");
    AssignedSet::from_part(&Part::Known(id)).expect("a practice set")
}

/// Returns the link fragment for a student who answers every problem with `respond`.
fn submission(name: &str, respond: fn(&Problem) -> Response) -> String {
    let ids = practice_set().problems().variant_for(name).problem_ids();
    let problems = ids.into_iter().map(|id| Problem::generate(id).expect("a problem"));
    let responses = problems.map(|problem| Some(respond(&problem))).collect();
    PracticeSubmission::new(practice_set(), name, responses).to_answer().to_fragment()
}

fn deny_and_change_nothing(problem: &Problem) -> Response {
    let Response::Vote(mut vote) = problem.initial_response() else { panic!("{problem:?}") };
    vote.vote_granted = Some(false);
    Response::Vote(vote)
}

/// Ada denies every vote. Ben gets everything right, but he's late and uses a nickname.
async fn drop_submissions(page: &Page) -> Outcome {
    let assignment = Assignment { parts: vec![practice_set().to_part()], ..Assignment::default() };
    page.drop_files(&[
        ("assignment.txt", &format!("kvorum.html#{}", assignment.to_fragment())),
        ("okaforada_11_901_answer.txt", &submission("Ada Okafor", deny_and_change_nothing)),
        ("liben_LATE_12_902_answer.txt", &submission("Sparky", |problem| problem.key().clone())),
    ])
    .await?;
    page.find("heading", "2 students").await?;
    Ok(())
}

async fn choose_grade_sheet(page: &Page, name: &str, text: &str) -> Outcome {
    let path = files::output_path(name);
    std::fs::write(&path, text)?;
    let input = page.driver().find(By::Css(".desk-export input[type=file]")).await?;
    Ok(input.send_keys(path.to_string_lossy()).await?)
}

async fn click_first(page: &Page, selector: &str) -> Outcome {
    let button = page.driver().find(By::Css(selector)).await?;
    Ok(page.click_element(&button).await?)
}

#[tokio::test]
async fn a_students_answers_open_from_a_common_misconception_or_from_their_result() -> Outcome {
    let scenario = async |page: &Page| {
        drop_submissions(page).await?;

        // Open Ada's answers as an example of a misconception.
        let misconception = Misconception::DenialKeepsTheTerm;
        page.click("button", &format!("Show an example: {}", misconception.belief())).await?;
        page.wait_for_text("Answers by Ada Okafor").await?;
        page.wait_for_text_in("region", "Feedback", misconception.description()).await?;

        // Open a student's answers by clicking their result in the table.
        page.click("button", "Back to the gradebook").await?;
        page.find("group", "Students").await?;
        click_first(page, "button.desk-mark").await?;
        Ok(page.wait_for_text("problem 1 of 8").await?)
    };
    Window::LAPTOP.open("?seed=42&paused", scenario).await
}

#[tokio::test]
async fn an_accepted_late_submission_gets_its_points_in_the_teachers_sheet() -> Outcome {
    let scenario = async |page: &Page| {
        drop_submissions(page).await?;
        page.wait_for_text_in("group", "Students", "Late").await?;
        page.wait_for_text_in("group", "Grades", &practice_set().title()).await?;

        // The points must be a number. Ben gets none as long as his submission is flagged.
        page.fill(&practice_set().title(), "many").await?;
        assert!(!page.find("button", "Save gradebook as CSV").await?.is_enabled().await?);
        page.fill(&practice_set().title(), "60").await?;
        page.wait_for_text_in("group", "Students", "Points: 0 of 60").await?;

        // Accepting the submission gives him full points.
        click_first(page, "[aria-label^='Accept:']").await?;
        page.wait_for_text_in("group", "Students", "Points: 60 of 60").await?;
        let remark = format!("{}: accepted by the teacher", practice_set().title());
        page.wait_for_text_in("group", "Students", &remark).await?;
        assert!(!page.text_of("group", "Students").await?.contains("answer.txt"));

        // The Canvas sheet has two grade columns, so the teacher has to choose one.
        choose_grade_sheet(page, "canvas-sheet.csv", CANVAS_SHEET).await?;
        page.wait_for_text_in("group", "Your sheet", "can't tell which column").await?;
        page.select_option("Column for the grades", "Homework (77)").await?;
        page.run_js(CAPTURE_DOWNLOADS).await?;
        let sheet = download_file(page, "Save filled-in sheet").await?;
        assert!(sheet.starts_with("Student,ID,SIS User ID,SIS Login ID,Section,Homework (77)\n"));
        assert_eq!(sheet.lines().last(), Some("\"Li, Ben\",12,,ben@example.org,A,60"));
        Axe::new().assert_no_violations(page, "a gradebook with a sheet").await?;

        // Undoing the acceptance takes the points away again.
        click_first(page, "[aria-label^='Undo:']").await?;
        Ok(page.wait_for_text_in("group", "Students", "Points: 0 of 60").await?)
    };
    Window::LAPTOP.open("?seed=42&paused", scenario).await
}

#[tokio::test]
async fn points_and_acceptances_survive_a_reload_without_storing_students_work() -> Outcome {
    let scenario = async |page: &Page| {
        drop_submissions(page).await?;
        page.fill(&practice_set().title(), "60").await?;
        page.wait_for_text_in("group", "Students", "Points: 0 of 60").await?;
        click_first(page, "[aria-label^='Accept:']").await?;
        page.wait_for_text_in("group", "Students", "Points: 60 of 60").await?;

        // The browser has stored neither the students' names nor their submissions.
        let storage = page.run_js("return JSON.stringify([localStorage, sessionStorage])").await?;
        for students_text in ["okafor", "liben", "sparky", "answer="] {
            assert!(!storage.to_string().to_lowercase().contains(students_text), "{storage}");
        }

        // When the same files are dropped again, the teacher's decisions still apply.
        page.reload().await?;
        page.find("button", "Lessons").await?;
        drop_submissions(page).await?;
        page.wait_for_text_in("group", "Students", "Points: 60 of 60").await?;
        Ok(page.wait_for_text("You accepted this submission.").await?)
    };
    Window::LAPTOP.open("?seed=42&paused", scenario).await
}
