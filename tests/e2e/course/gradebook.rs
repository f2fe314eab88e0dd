//! A teacher reviews practice answers, accepts a flagged submission, and fills in a grade sheet.

use driver::states::sample_submissions_csv;
use driver::{Outcome, Page, Window, files};
use kvorum_course::{AssignedSet, Assignment, EXERCISES, Part, PracticeSubmission, Slug};
use kvorum_practice::{Misconception, Problem, Response};
use thirtyfour::By;

use super::homework::{choose_file, open_from_lessons_dialog, wait_for_link_where};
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

fn assignment_link(title: &str) -> String {
    let parts = vec![practice_set().to_part()];
    let assignment = Assignment { title: title.to_string(), parts, ..Assignment::default() };
    format!("kvorum.html#{}", assignment.to_fragment())
}

/// Ada denies every vote. Ben gets everything right, but he's late and uses a nickname.
async fn drop_submissions(page: &Page) -> Outcome {
    page.drop_files(&[
        ("assignment.txt", &assignment_link("")),
        ("okaforada_11_901_answer.txt", &submission("Ada Okafor", deny_and_change_nothing)),
        ("liben_LATE_12_902_answer.txt", &submission("Sparky", |problem| problem.key().clone())),
    ])
    .await?;
    page.click("button", "Use as my assignment: assignment.txt").await?;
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
#[ignore = "thorough"]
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
#[ignore = "thorough"]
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

#[tokio::test]
#[ignore = "thorough"]
async fn grades_are_scaled_and_the_teacher_decides_about_other_points_and_existing_grades()
-> Outcome {
    let scenario = async |page: &Page| {
        drop_submissions(page).await?;
        click_first(page, "[aria-label^='Accept:']").await?;
        page.run_js(CAPTURE_DOWNLOADS).await?;

        // Both students already have a grade for the quiz, so nothing is entered at first.
        choose_grade_sheet(page, "quiz-sheet.csv", CANVAS_SHEET).await?;
        page.select_option("Column for the grades", "Quiz (76)").await?;
        page.wait_for_text_in("group", "Your sheet", "Kept 2 grades").await?;
        assert!(!page.find("button", "Save filled-in sheet").await?.is_enabled().await?);

        // Ben's one point becomes the column's maximum.
        page.set_checked("Replace 2 existing grades", true).await?;
        page.wait_for_text_in("group", "Your sheet", "scaled from a total of 1 to 5").await?;
        assert!(download_file(page, "Save filled-in sheet").await?.ends_with(",A,5\n"));

        // With the teacher's own points, there's no file until they choose.
        page.fill(&practice_set().title(), "8").await?;
        page.wait_for_text("Your points add up to 8, but the column's maximum is 5.").await?;
        assert!(page.find_all("button", "Save filled-in sheet").await?.is_empty());
        page.select_option("Points in the sheet", "Enter them as they are").await?;
        assert!(download_file(page, "Save filled-in sheet").await?.ends_with(",A,8\n"));
        Axe::new().assert_no_violations(page, "the questions about a sheet").await
    };
    Window::LAPTOP.open("?seed=42&paused", scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn points_stay_with_the_assignment_that_they_were_set_for() -> Outcome {
    let answer = submission("Ada", |problem| problem.key().clone());
    let scenario = async |page: &Page| {
        // The teacher sets the points without the assignment, so nobody earns them yet.
        page.drop_files(&[("ada.txt", &answer), ("ben.txt", "")]).await?;
        page.fill(&practice_set().title(), "60").await?;
        page.wait_for_text("For totals and points, add your assignment").await?;
        assert!(!page.text_of("group", "Students").await?.contains("Points:"));

        // Later, they start with only the assignment, and then add the submission. Chromium
        // logs an error if a page that nobody has clicked asks before a reload.
        page.click("button", "Close").await?;
        page.reload().await?;
        open_from_lessons_dialog(page, "Grade submissions").await?;
        choose_file(page, "week-3.txt", &assignment_link("Week 3")).await?;
        page.click("button", "Use as my assignment: week-3.txt").await?;
        page.wait_for_text_in("dialog", "Grade submissions", "Your assignment is open").await?;
        page.drop_files(&[("ada.txt", &answer)]).await?;
        page.wait_for_text_in("group", "Students", "Points: 60 of 60").await?;
        page.wait_for_text_in("group", "Students", "1 of 1").await?;

        // Another week with the same task gets other points, which leaves the first week alone.
        page.drop_files(&[("week-4.txt", &assignment_link("Week 4"))]).await?;
        page.click("button", "Use as my assignment: week-4.txt").await?;
        page.fill(&practice_set().title(), "5").await?;
        page.wait_for_text_in("group", "Students", "Points: 5 of 5").await?;
        page.drop_files(&[("week-3.txt", &assignment_link("Week 3"))]).await?;
        page.click("button", "Use as my assignment: week-3.txt").await?;
        Ok(page.wait_for_text_in("group", "Students", "Points: 60 of 60").await?)
    };
    Window::LAPTOP.open("?seed=42&paused", scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_students_run_leads_back_to_the_gradebook() -> Outcome {
    let scenario = async |page: &Page| {
        page.drop_files(&[("week-3.csv", &sample_submissions_csv())]).await?;
        page.find("group", "Students").await?;

        // The first result is a challenge.
        click_first(page, "button.desk-mark").await?;
        page.click("button", "From the start").await?;
        page.click("button", "Back to the gradebook").await?;

        page.click("button", &format!("Show this mistake: {}", EXERCISES[3].heading())).await?;
        page.click("button", "Run the program").await?;
        page.click("button", "Back to the gradebook").await?;
        page.find("group", "Students").await?;
        Ok(())
    };
    Window::LAPTOP.open("?seed=42&paused", scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_new_assignments_practice_set_changes_only_on_request() -> Outcome {
    let parts_once = async |page: &Page, is_ready: &dyn Fn(&Assignment) -> bool| {
        let is_ready = |link: &str| Assignment::parse(link).is_ok_and(|it| is_ready(&it));
        let link = wait_for_link_where(page, "Link to the assignment", is_ready).await;
        Assignment::parse(&link.expect("a link")).expect("an assignment").parts
    };
    let scenario = async |page: &Page| {
        open_from_lessons_dialog(page, "Make an assignment").await?;
        page.fill("Assignment title", "Weak 3").await?;
        page.set_checked("Add a practice set", true).await?;
        let first = parts_once(page, &|it| it.title == "Weak 3").await;

        page.fill("Assignment title", "Week 3").await?;
        assert_eq!(parts_once(page, &|it| it.title == "Week 3").await, first);

        page.click("button", "Start a new set").await?;
        parts_once(page, &|it| it.parts != first).await;
        Ok(())
    };
    Window::LAPTOP.open("?seed=42&paused", scenario).await
}
