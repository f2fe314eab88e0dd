//! A practice set is assigned, solved, handed in, and graded, all in the standalone HTML file.

use std::error::Error;

use driver::handout::{PLAIN_HTML, save_html};
use driver::{Outcome, Page, Window};
use kvorum_course::{AssignedSet, Assignment};
use kvorum_practice::Kind;
use thirtyfour::Key;

use super::assignments::answer_votes;
use super::homework::open_from_lessons_dialog;
use crate::looks::axe::Axe;
use crate::runs::exports::{CAPTURE_DOWNLOADS, download_file};

/// All local files share one storage, so each person gets a new browser.
const NEW_PROFILE: Window = Window { needs_fresh_browser: true, ..Window::LAPTOP };

const NAME: &str = "Ada Okafor";
const TYPO: &str = "Ada Okafro";
const SET: &str = "Practice: Handle RequestVote (4 problems)";

#[tokio::test]
#[ignore = "thorough"]
async fn a_practice_set_is_assigned_solved_handed_in_and_graded() -> Outcome {
    let scenario = async |teacher: &Page| {
        // The teacher assigns four RequestVote problems, after trying a number that's too large.
        open_from_lessons_dialog(teacher, "Make an assignment").await?;
        teacher.fill("Assignment title", "Week 3").await?;
        teacher.set_checked("Add a practice set", true).await?;
        teacher.wait_for_text("homework rather than exams").await?;
        for kind in Kind::ALL {
            teacher.set_checked(kind.title(), kind == Kind::Vote).await?;
        }
        teacher.fill("Number of problems", "4000").await?;
        teacher.wait_for_text("Enter a number of practice problems between 1 and 50.").await?;
        teacher.fill("Number of problems", "4").await?;
        teacher.wait_for_text("1 part selected").await?;

        // The assignment is saved as a standalone file, with version 2 of the problem generator.
        teacher.run_js(CAPTURE_DOWNLOADS).await?;
        teacher.click("button", "Save as a web page").await?;
        teacher.wait_for_text("You can now upload it or send it to others.").await?;
        let handout = teacher.run_js("return window.blob.text()").await?;
        let handout = handout.as_str().ok_or("the page wasn't saved")?;
        teacher.press_keys(Key::Escape + "").await?;

        let set = AssignedSet::from_part(&Assignment::parse(handout)?.parts[0]).ok_or("no set")?;
        assert_eq!(set.problems().version(), 2);

        // A student works on that file, and the teacher grades the submission against it.
        let submission = solve_as_student(&save_html("practice-homework.html", handout)).await?;
        teacher.drop_files(&[("ada.txt", &submission), ("week-3.html", handout)]).await?;
        teacher.click("button", "Use as my assignment: week-3.html").await?;
        teacher.wait_for_text_in("group", "Students", "2 of 4 correct").await?;
        teacher.wait_for_text_in("group", "Grades", "Not passed: the set wasn't finished").await?;
        let table = download_file(teacher, "Save gradebook as CSV").await?;
        assert!(table.contains(&format!("\n{NAME},0,,0,2 of 4 correct,0.5\n")), "{table}");
        Ok(())
    };
    NEW_PROFILE
        .open_at(&format!("{}?paused", save_html("practice-teacher.html", &PLAIN_HTML)), scenario)
        .await
}

/// A student answers two problems correctly and one incorrectly, and hands in the unfinished set.
async fn solve_as_student(address: &str) -> Result<String, Box<dyn Error + Send + Sync>> {
    let mut submission = String::new();
    let scenario = async |student: &Page| {
        // The set can't be started without a name.
        student.click("button", &format!("Start: {SET}")).await?;
        student.wait_for_text("Enter your name before you start").await?;
        student.fill("Your name", TYPO).await?;
        student.wait_until_text_gone("Enter your name before you start").await?;
        student.click("button", &format!("Start: {SET}")).await?;
        answer_votes(student, &[true, false, true]).await?;
        student.click("button", "Back to the assignment").await?;
        student.wait_for_text_in("dialog", "Week 3", "3 of 4 answered, 2 correct").await?;

        // Another student starts without that work, and the app offers to switch back.
        student.click("button", "Change student…").await?;
        student.fill("Your name", "Ben Li").await?;
        Axe::new().assert_no_violations(student, "an assignment with a practice set").await?;
        student.click("button", "Change student").await?;
        student.wait_until_text_gone("3 of 4 answered").await?;
        student.click("button", "Change student…").await?;
        student.click("button", &format!("Continue as {TYPO}")).await?;
        student.wait_for_text_in("dialog", "Week 3", "3 of 4 answered, 2 correct").await?;

        // The set is handed in under the corrected name.
        student.click("button", "Hand in a solution").await?;
        student.wait_for_text("Your best attempt at the practice set is included").await?;
        student.click("button", "Correct my name…").await?;
        student.fill("Your name", NAME).await?;
        student.click("button", "Correct the name").await?;
        student.click("button", "Yes, it's my work").await?;
        student.wait_for_text(&format!("Working as {NAME}")).await?;
        student.run_js(CAPTURE_DOWNLOADS).await?;
        submission = download_file(student, "Save as file").await?;
        Ok(())
    };
    NEW_PROFILE.open_at(address, scenario).await?;
    Ok(submission)
}
