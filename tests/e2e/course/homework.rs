//! Homework: building a challenge, assigning it, handing it in, and saving progress. Other tests
//! share the helpers for the homework dialogs.

use std::path::Path;

use driver::{Outcome, Page, Site, Window};
use kvorum_course::{Assignment, LESSONS, Part, SubmittedWork};
use serde_json::Value;
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

use super::grading::cli_grades;
use crate::looks::axe::Axe;

/// Enters the student's name in the open dialog, and confirms that any work so far is theirs.
pub(crate) async fn sign_work(page: &Page, name: &str) -> WebDriverResult<()> {
    page.fill("Your name", name).await?;
    page.click("button", "Save name").await?;

    // Whether the app asks depends on the time, because the first seconds on a task aren't saved.
    let has_responded = "() => document.querySelector('.homework-name [role=group], \
        .homework-name bdi') !== null";
    page.wait_for_js("a response to the name", has_responded, &[]).await?;
    if !page.find_all("button", "Yes, it's my work").await?.is_empty() {
        page.click("button", "Yes, it's my work").await?;
    }
    page.find("button", "Change student…").await?;
    Ok(())
}

/// Opens the *Lessons* dialog and clicks `item` on the tab that has it.
pub(crate) async fn open_from_lessons_dialog(page: &Page, item: &str) -> WebDriverResult<()> {
    const HOMEWORK: [&str; 3] = ["My assignment", "Hand in a solution", "Progress as a file"];
    const FOR_TEACHERS: [&str; 8] = [
        "Embed…",
        "Class…",
        "Record a lesson",
        "Edit a copy",
        "Make an assignment",
        "Build a challenge",
        "Grade submissions",
        "Printable worksheets",
    ];

    page.click("button", "Lessons").await?;
    if HOMEWORK.contains(&item) {
        page.click("tab", "Homework").await?;
    } else if FOR_TEACHERS.contains(&item) {
        page.click("tab", "For teachers").await?;
    }
    page.click("button", item).await
}

/// Waits until the field called `name` holds a link that contains `mark`, and returns the link.
pub(crate) async fn wait_for_link(page: &Page, name: &str, mark: &str) -> WebDriverResult<String> {
    wait_for_link_where(page, name, |link| link.contains(mark)).await
}

/// Waits until the link in the field called `name` satisfies `is_ready`, and returns it.
pub(crate) async fn wait_for_link_where(
    page: &Page,
    name: &str,
    is_ready: impl Fn(&str) -> bool,
) -> WebDriverResult<String> {
    let field = page.find("textbox", name).await?;
    page.wait_until("a link", async || {
        let link = field.prop("value").await?.unwrap_or_default();
        Ok(is_ready(&link).then_some(link))
    })
    .await
}

/// Chooses a file in the open dialog, skipping the field for a Canvas or Moodle sheet.
pub(crate) async fn choose_file(page: &Page, name: &str, text: &str) -> WebDriverResult<()> {
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    std::fs::write(&file, text).expect("a file can be written");
    let field = thirtyfour::By::Css("dialog[open] input[type=file]:not(.desk-export *)");
    let find = async || page.driver().find(field.clone()).await.map(Some);
    let input = page.wait_until("a dialog that takes a file", find).await?;
    input.send_keys(file.to_string_lossy()).await
}

/// Builds a challenge that is solved by killing the leader. Returns that leader and the link to an
/// assignment with the challenge.
async fn build_challenge(page: &Page) -> WebDriverResult<(u32, String)> {
    const IS_RESULT_VISIBLE: &str = "() => {
        const box = selector => document.querySelector(selector).getBoundingClientRect();
        return box('#builder-result').bottom <= box('[open] .dialog-foot').top;
    }";

    page.find("button", "Play").await?;
    page.press_keys("]").await?;
    let old_leader = page.wait_for_leader_except(&[]).await?;

    // A challenge without a start is rejected, and the reason is in view.
    open_from_lessons_dialog(page, "Build a challenge").await?;
    page.click("button", "Check and finish").await?;
    page.wait_for_text_in(
        "dialog",
        "Build a challenge",
        "Not ready yet. The challenge has no start",
    )
    .await?;
    page.wait_for_js("the result above the dialog's buttons", IS_RESULT_VISIBLE, &[]).await?;

    // Record the start, replace the leader, and record the goal.
    page.click("button", "Use this moment as the start").await?;
    page.wait_for_text_in("dialog", "Build a challenge", "Starts with 5 nodes").await?;
    page.press_keys(Key::Escape + "").await?;
    page.click_node_button(old_leader, "Kill").await?;
    page.click("button", "Play").await?;
    let new = page.fast_forward(page.wait_for_leader_except(&[old_leader])).await?;
    page.click("button", "Pause").await?;
    open_from_lessons_dialog(page, "Build a challenge").await?;
    page.click("button", "Use this moment as the goal").await?;
    page.set_checked(&format!("n{new} is the leader (new since the start)"), true).await?;
    page.fill("Title", "Somebody else").await?;
    page.fill("Task", &format!("Make n{new} lead.")).await?;

    // The draft survives a reload and passes the check.
    page.reload().await?;
    open_from_lessons_dialog(page, "Build a challenge").await?;
    page.wait_for_text_in("dialog", "Build a challenge", "Starts with 5 nodes").await?;
    page.click("button", "Check and finish").await?;
    page.wait_for_text_in(
        "dialog",
        "Build a challenge",
        "The challenge works, and your solution takes 1 action.",
    )
    .await?;
    let link =
        wait_for_link(page, "Link to an assignment with this challenge", "#assignment=").await?;
    Ok((old_leader, link))
}

#[tokio::test]
async fn a_custom_challenge_is_built_assigned_solved_handed_in_and_graded() -> Outcome {
    let site = Site::start().await;
    let (mut old_leader, mut assignment) = (0, String::new());

    // The teacher builds a challenge and assigns it together with a lesson.
    Window::LAPTOP
        .open_at(&format!("{}?seed=42&paused", site.url()), async |page| {
            let (leader, challenge_link) = build_challenge(page).await?;
            page.press_keys(Key::Escape + "").await?;
            let Part::Own(text) = Assignment::parse(&challenge_link)?.parts.remove(0) else {
                panic!("the file of the challenge is in the link");
            };

            open_from_lessons_dialog(page, "Make an assignment").await?;
            page.fill("Assignment title", "Week 1").await?;
            page.fill("Note", "Until Friday").await?;
            page.set_checked(LESSONS[0].title(), true).await?;
            choose_file(page, "own.kvorum", &text).await?;
            page.wait_for_text_in("list", "Your own files", "Somebody else").await?;
            (old_leader, assignment) =
                (leader, wait_for_link(page, "Link to the assignment", "#assignment=").await?);
            Ok(())
        })
        .await?;

    // A student solves the challenge by killing the leader, and hands it in.
    let mut answer = String::new();
    Window::LAPTOP
        .open_at(&assignment, async |page| {
            page.wait_for_text_in("dialog", "Week 1", "Until Friday").await?;
            page.wait_for_text_in("dialog", "Week 1", "0 of 2 parts done").await?;
            page.click("button", "Start: Somebody else").await?;
            page.wait_for_text_in("region", "Challenge", "lead.").await?;
            page.click_node_button(old_leader, "Kill").await?;
            page.click("button", "Play").await?;
            page.fast_forward(page.wait_for_text_in("region", "Challenge", "Solved in 1 action"))
                .await?;
            page.click("button", "Hand in…").await?;
            page.wait_for_text("To get your submission, save your name above.").await?;
            assert!(page.find_all("textbox", "Link to your submission").await?.is_empty());
            sign_work(page, "Ada").await?;
            let is_adas = |link: &str| {
                link.contains("#answer=")
                    && SubmittedWork::parse(link).is_ok_and(|answer| answer.name == "Ada")
            };
            answer = wait_for_link_where(page, "Link to your submission", is_adas).await?;

            // After a reload, the app offers the same submission.
            page.reload().await?;
            page.wait_for_text_in("dialog", "Week 1", "Solved in 1 action, without hints").await?;
            page.click("button", "Hand in a solution").await?;
            page.wait_for_text_in("dialog", "Hand in a solution", "You solved “Somebody else”")
                .await?;
            assert_eq!(wait_for_link(page, "Link to your submission", "#answer=").await?, answer);
            Ok(())
        })
        .await?;

    // The teacher opens the submission and watches its run.
    Window::LAPTOP
        .open_at(&answer, async |page| {
            page.wait_for_text_in("dialog", "Grade submissions", "Passed").await?;
            page.wait_for_text_in("dialog", "Grade submissions", "Ada").await?;
            page.click("button", "Watch it").await?;
            page.wait_for_text_in("group", &format!("n{old_leader}"), "Down").await?;
            Ok(())
        })
        .await?;

    // `kvorum grade` passes it too, but only together with the assignment.
    assert_eq!(cli_grades(&answer)[0]["passed"], false);
    let arguments = ["grade", "--json", "--assignment", &assignment, &answer];
    let output = crate::binary::command(&arguments).output()?;
    let row = serde_json::from_slice::<Vec<Value>>(&output.stdout)?.remove(0);
    assert_eq!((&row["passed"], &row["name"]), (&Value::Bool(true), &Value::from("Ada")));
    assert_eq!((&row["actions"], &row["par"]), (&Value::from(1), &Value::from(1)));
    Ok(())
}

#[tokio::test]
#[ignore = "thorough"]
async fn invalid_homework_links_are_rejected_without_replacing_the_cluster() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.find("button", "Play").await?;
            page.press_keys("]").await?;
            let leader = page.wait_for_leader_except(&[]).await?;

            for (fragment, why) in [
                ("assignment=1.AAAA", "This link is damaged"),
                ("assignment=9.AAAA", "This link has version 9"),
                ("answer=1.AAAA", "This link is damaged"),
            ] {
                page.run_js(&format!("location.hash = '{fragment}'")).await?;
                page.wait_for_text(why).await?;
                page.press_keys(Key::Escape + "").await?;
            }

            assert_eq!(page.wait_for_leader_except(&[]).await?, leader);
            Ok(())
        })
        .await
}

#[tokio::test]
async fn progress_can_be_imported_exported_and_deleted_after_confirmation() -> Outcome {
    const ONE_LESSON_DONE: &str =
        r#"{"kvorum_progress":1,"lessons":{"split-vote":{"step":3,"done":true}},"challenges":{}}"#;
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            open_from_lessons_dialog(page, "Progress as a file").await?;
            page.wait_for_text_in("dialog", "Your progress", "You've finished 0 lessons").await?;

            // A truncated file is rejected.
            choose_file(page, "bad.json", &ONE_LESSON_DONE[..40]).await?;
            page.wait_for_text_in("dialog", "Your progress", "This file isn't a progress file")
                .await?;

            // A valid file is loaded, and the progress survives a reload.
            choose_file(page, "progress.json", ONE_LESSON_DONE).await?;
            page.wait_for_text_in(
                "dialog",
                "Your progress",
                "Progress loaded. You've finished 1 lesson",
            )
            .await?;
            page.reload().await?;
            open_from_lessons_dialog(page, "Progress as a file").await?;
            page.wait_for_text_in("dialog", "Your progress", "You've finished 1 lesson").await?;

            // The exported file is identical to the imported one.
            page.run_js(
                "const make = URL.createObjectURL;
                URL.createObjectURL = blob => {
                    blob.text().then(text => window.saved = text);
                    return make.call(URL, blob);
                };",
            )
            .await?;
            page.click("button", "Save progress as a file").await?;
            page.wait_for("the file", async || {
                let saved = page.run_js("return window.saved").await?;
                Ok(saved.as_str() == Some(ONE_LESSON_DONE))
            })
            .await?;

            // Progress is deleted only if the user confirms.
            page.click("button", "Start over…").await?;
            page.click("button", "Keep it").await?;
            page.wait_for_text_in("dialog", "Your progress", "You've finished 1 lesson").await?;
            page.click("button", "Start over…").await?;
            page.click("button", "Delete progress").await?;
            page.wait_for_text_in("dialog", "Your progress", "You've finished 0 lessons").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_homework_dialogs_have_no_accessibility_violations() -> Outcome {
    let axe = Axe::new();
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            let (_, assignment) = build_challenge(page).await?;
            axe.assert_no_violations(page, "a challenge that is built").await?;
            page.press_keys(Key::Escape + "").await?;

            for (item, dialog) in [
                ("Hand in a solution", "Hand in a solution"),
                ("Make an assignment", "Make an assignment"),
                ("Grade submissions", "Grade submissions"),
                ("Progress as a file", "Your progress"),
            ] {
                open_from_lessons_dialog(page, item).await?;
                page.find("dialog", dialog).await?;
                axe.assert_no_violations(page, dialog).await?;
                page.press_keys(Key::Escape + "").await?;
                page.wait_until_gone("dialog", dialog).await?;
            }

            page.open_app_at(&assignment).await?;
            page.find("dialog", "Somebody else").await?;
            axe.assert_no_violations(page, "an assignment").await
        })
        .await
}
