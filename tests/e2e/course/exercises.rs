//! *Build it*: a student does exercises, and a teacher grades the programs.

use std::path::Path;

use driver::states::{RUN_TESTS_LABEL, exercise_submission, submission_link};
use driver::{Outcome, Page, Window};
use kvorum_course::{Assignment, EXERCISES, ExerciseProgram, Part, SubmittedWork};
use kvorum_determinism::text::counts::counted;
use kvorum_script::examples::EXAMPLES;
use kvorum_sim::program::Source;
use serde_json::{Value, json};
use test_support::sweep;
use thirtyfour::Key;

use super::assignments::change_student;
use super::grading::cli_grades;
use super::homework::{choose_file, open_from_lessons_dialog, sign_work, wait_for_link};
use crate::code::{HANGING_PROGRAM, assert_fits_all_screens};
use crate::looks::axe::Axe;
use crate::runs::exports::{CAPTURE_DOWNLOADS, download_file};

#[tokio::test]
async fn a_student_fails_an_exercise_fixes_the_program_and_hands_it_in() -> Outcome {
    let exercise = &EXERCISES[1];
    let student_program = exercise.solution().replace("Copied", "Got");
    Window::LAPTOP
        .open("?seed=5&mode=code&speed=50", async |page| {
            // The starter program fails the tests, and the report marks the faulty line.
            page.click("button", "Lessons").await?;
            page.click("button", exercise.title).await?;
            page.wait_for_program(&exercise.start()).await?;
            page.wait_for_focus("group", "Task").await?;
            page.press_enter_on("button", RUN_TESTS_LABEL).await?;
            page.wait_for_report("has acknowledged a write that the backup doesn't have").await?;
            page.wait_for_marked_line("wrong", "node.reply(id, before)").await?;
            page.click("button", "Hint (3 left)").await?;
            page.wait_for_text_in("group", "Task", "the backup should call").await?;
            page.wait_until_gone("button", "Show all causes").await?;
            assert_fits_all_screens(page).await?;
            Axe::new().assert_no_violations(page, "a stage that has failed").await?;

            // The student's fix survives a reload and passes the tests.
            page.paste_program(&student_program).await?;
            page.wait_for_report("The same run now passes every check").await?;
            page.reload().await?;
            page.wait_for_program(&student_program).await?;
            page.find("button", "Hint (2 left)").await?;
            page.click("button", RUN_TESTS_LABEL).await?;
            page.wait_for_report("Passed all 200 tests").await?;

            // The exercise then shows the failure that even a correct solution can't handle.
            page.click("button", "Cut the link").await?;
            page.wait_for_report("there are two primaries").await?;
            page.wait_for_report("partition n1").await?;

            // The submission contains the student's program and counts the hint.
            page.click("button", "Hand in…").await?;
            super::homework::sign_work(page, "Ada").await?;
            let link = page.find("textbox", "Link to your submission").await?.prop("value").await?;
            let answer = SubmittedWork::parse(&link.unwrap_or_default())?;
            assert_eq!(
                answer.trial(),
                Some(ExerciseProgram { exercise, source: Source::new(&*student_program) })
            );
            assert_eq!((answer.hints, answer.watched), (1, false));
            page.press_keys(Key::Escape + "").await?;

            // Viewing the next exercise's solution doesn't affect the student's program.
            page.click("button", "Next: Elect a leader").await?;
            page.wait_for_program(&EXERCISES[2].start()).await?;
            page.wait_for_text("Speed 1/20").await?;
            page.click("button", "Solution…").await?;
            page.click("button", "Show it").await?;
            page.wait_for_program(&EXERCISES[2].solution()).await?;
            page.select_option("Exercise", "Exercise 2: Copy to a backup ✓").await?;
            page.wait_for_program(&student_program).await?;
            page.click("button", "Exit").await?;
            page.find("button", "Find a counterexample").await?;
            Ok(())
        })
        .await
}

/// Closes the open dialog, and opens the editor.
async fn assert_editor_opens_with(page: &Page, program: &str) -> Outcome {
    page.click("button", "Close").await?;
    page.click_menu_item("Code").await?;
    Ok(page.wait_for_program(program).await?)
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_program_that_is_edited_after_its_exercise_stays_its_students_own() -> Outcome {
    const STORED_TEXT: &str = "return JSON.stringify(localStorage)";
    let program = |comment: &str| format!("{}// {comment}\n", EXERCISES[0].solution());

    Window::LAPTOP
        .open("?seed=5&mode=code&stage=1", async |page| {
            page.paste_program(&program("First version")).await?;
            page.click("button", "Exit").await?;
            page.find("button", "Find a counterexample").await?;
            page.paste_program(&program("Second version")).await?;
            open_from_lessons_dialog(page, "Progress as a file").await?;
            sign_work(page, "Ada").await?;

            // Ben's editor opens the newest draft that he may see.
            change_student(page, "Ben").await?;
            assert_editor_opens_with(page, EXAMPLES[0].text).await?;

            open_from_lessons_dialog(page, "Progress as a file").await?;
            page.click("button", "Change student…").await?;
            page.click("button", "Continue as Ada").await?;
            assert_editor_opens_with(page, &program("Second version")).await?;

            open_from_lessons_dialog(page, "Progress as a file").await?;
            page.click("button", "Start over…").await?;
            page.click("button", "Delete progress").await?;
            assert_editor_opens_with(page, EXAMPLES[0].text).await?;
            assert!(!page.run_js(STORED_TEXT).await?.to_string().contains("Second version"));
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_locked_exercise_is_solved_by_keyboard_and_the_students_program_is_handed_in() -> Outcome
{
    const MISSING_LINES: [&str; 2] = [
        "this.store = node.saved ?? this.store; ",
        "const { type, key } = op, had = this.store.get(key) ?? null; if (type === 'set' || type \
         === 'cas' && had === op.from) this.store.set(key, op.value); if (type === 'delete') \
         this.store.delete(key); node.save(this.store); node.reply(id, had); ",
    ];
    let exercise = &EXERCISES[0];
    let parts = vec![Part::Known(exercise.slug()), Part::Known(EXERCISES[1].slug())];
    let assignment = Assignment { parts, locks_solutions: true, ..Assignment::default() };
    Window::LAPTOP
        .open(&format!("?seed=5#{}", assignment.to_fragment()), async |page| {
            page.find("dialog", "My assignment").await?;
            press_button(page, &format!("Start: {}", exercise.heading())).await?;
            page.wait_for_focus("group", "Task").await?;
            assert!(!page.find("button", "Solution locked").await?.is_enabled().await?);

            // Jump to each gap from its link in the task, type the missing code, and run the tests.
            for (gap, line) in MISSING_LINES.into_iter().enumerate() {
                let link = format!(
                    "return document.querySelectorAll('.workbench-task .place')[{gap}].innerText"
                );
                press_button(page, page.run_js(&link).await?.as_str().unwrap_or_default()).await?;
                page.press_keys(line).await?;
                page.press_keys(Key::Escape + "").await?;
                page.wait_for_focus("button", RUN_TESTS_LABEL).await?;
            }
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_report("Passed all 200 tests").await?;
            page.find("button", &format!("Next part: {}", EXERCISES[1].heading())).await?;
            let student_program =
                page.run_js("return document.querySelector('code-editor').value").await?;
            let student_program = student_program.as_str().unwrap_or_default();

            // Passing unlocks the solution. Even while it's shown, the student's program is handed
            // in.
            press_button(page, "Solution…").await?;
            press_button(page, "Show it").await?;
            page.wait_for_program(&exercise.solution()).await?;
            press_button(page, "Hand in…").await?;
            page.wait_for_text("It passed the tests.").await?;
            super::homework::sign_work(page, "Ada").await?;
            let answer = SubmittedWork::parse(
                &wait_for_link(page, "Link to your submission", "#answer=").await?,
            )?;
            assert_eq!(
                (answer.trial(), answer.watched),
                (exercise_submission(exercise, student_program).trial(), false)
            );
            page.press_keys(Key::Escape + "").await?;

            // The student's program can be restored, even after a reset.
            press_button(page, "My program").await?;
            page.wait_for_program(student_program).await?;
            page.wait_for_text_in("group", "Task", "✓ Solved. The problem was: A single node")
                .await?;
            press_button(page, "Reset").await?;
            page.wait_for_program(&exercise.start()).await?;
            page.wait_for_focus("button", "Undo reset").await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_program(student_program).await?;

            // The second exercise is still locked and unsolved, but both are saved in one file.
            page.select_option("Exercise", &EXERCISES[1].heading()).await?;
            page.find("button", "Solution locked").await?;
            page.run_js(CAPTURE_DOWNLOADS).await?;
            press_button(page, "Hand in…").await?;
            page.wait_for_text("This version hasn't passed the tests yet.").await?;
            let file = download_file(page, "Save all 2 in one file").await?;
            let exercises = file.lines().map(|link| SubmittedWork::parse(link).ok()?.exercise());
            assert_eq!(exercises.collect::<Vec<_>>(), [Some(exercise), Some(&EXERCISES[1])]);
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_small_screen_shows_the_wrong_line_and_the_contradicting_facts_together() -> Outcome {
    /// Checks that a marked line and some facts exist, and that all of them are scrolled into view.
    const IS_IN_SIGHT: &str = "const editor = document.querySelector('code-editor'),
            report = document.querySelector('.workbench-report');
        const isIn = (frame, parts) => parts.length > 0 && [...parts].every(part => {
            const [inner, outer] = [part, frame].map(it => it.getBoundingClientRect());
            return inner.top >= outer.top && inner.bottom <= Math.min(outer.bottom, innerHeight);
        });
        return isIn(editor, editor.shadowRoot.querySelectorAll('.cm-line.mark-wrong'))
            && isIn(report, report.querySelectorAll('.fact'));";

    // The second program commits entries from earlier terms, which is the bug in Figure 8.
    let [.., vote, _, _, commit, _] = &EXERCISES;
    let figure_8 = commit.solution().replace("!== this.currentTerm) continue", "< 0) continue");

    Window { width: 1280, height: 720, ..Window::LAPTOP }
        .open("?seed=5&mode=code&speed=50", async |page| {
            page.click("button", "Lessons").await?;
            page.click("button", vote.title).await?;
            for (exercise, program) in [(vote, vote.start()), (commit, figure_8.clone())] {
                page.select_option("Exercise", &exercise.heading()).await?;
                page.wait_for_program(&exercise.start()).await?;
                page.paste_program(&program).await?;
                page.click("button", RUN_TESTS_LABEL).await?;
                page.wait_for_report("These facts contradict each other").await?;
                page.wait_for("the line and the facts in sight", async || {
                    Ok(page.run_js(IS_IN_SIGHT).await? == true)
                })
                .await?;
            }
            Ok(())
        })
        .await
}

/// Presses a button with the keyboard alone.
pub(super) async fn press_button(page: &Page, button: &str) -> Outcome {
    page.find("button", button).await?;
    page.tab_to("button", button).await?;
    Ok(page.press_keys(Key::Enter + "").await?)
}

#[tokio::test]
async fn programs_get_the_same_grades_in_the_app_as_from_kvorum_grade() -> Outcome {
    let [store, backup, _, vote, _, _, commit, once] = &EXERCISES;

    // Only the first program passes. The others loop forever, vote twice, don't parse, are
    // unfinished, or hang.
    let mut answers = vec![
        exercise_submission(store, &store.solution()),
        exercise_submission(store, "({\n  request() {\n    for (;;) {}\n  },\n})"),
        exercise_submission(vote, &vote.solution().replace("this.votedFor && ", "false && ")),
        exercise_submission(backup, "({ oops"),
        exercise_submission(backup, &backup.start()),
        exercise_submission(store, HANGING_PROGRAM),
    ];
    // Each of these takes seconds, in the app and again in `kvorum grade`.
    if sweep::is_full() {
        let figure_8 = commit.solution().replace("!== this.currentTerm) continue", "< 0) continue");
        answers.extend([
            exercise_submission(commit, &figure_8),
            exercise_submission(once, &once.solution()),
        ]);
    }
    let links: String = answers.iter().map(|answer| submission_link(answer) + "\n").collect();

    let mut rows = Value::Null;
    Window::LAPTOP
        .open("?seed=5&paused", async |page| {
            // Grade one submission from its link, and then all of them from a file.
            page.open_app(&format!("?seed=6&paused#{}", answers[0].to_fragment())).await?;
            page.wait_for_text("1 of 1 submission passed").await?;
            page.click("button", "Clear gradebook").await?;
            choose_file(page, "programs.txt", &links).await?;
            page.wait_for_text(sweep::size(
                "1 of 6 submissions passed",
                "2 of 8 submissions passed",
            ))
            .await?;
            let read = "return [...document.querySelectorAll('.class-grades tbody tr')].map(row \
                => row.cells[2].innerText)";
            rows = page.run_js(read).await?;

            // The third submission opens with the run in which it votes twice.
            page.click("button", "Watch programs.txt:3").await?;
            page.click("button", "Run the program").await?;
            page.wait_for_report("has already voted for").await?;
            Ok(())
        })
        .await?;

    // Grade the file that `choose_file` wrote with `kvorum grade`, and compare the rows.
    let expected_row = |row: &Value| {
        let why = row["why"].as_str().unwrap_or_default().replace('`', "");
        let result =
            if row["passed"] == true { "Passed".into() } else { format!("Not passed: {why}") };
        let lines = counted(row["lines"].as_u64().unwrap_or_default(), "line", "lines");
        json!(format!("{result}\n{} of 200 tests, {lines} changed", row["storms"]))
    };
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join("programs.txt");
    assert_eq!(
        rows,
        cli_grades(&file.to_string_lossy()).iter().map(expected_row).collect::<Value>()
    );
    Ok(())
}
