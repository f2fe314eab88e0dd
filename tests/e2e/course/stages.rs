//! *Build it*: a student does exercises, and a teacher grades the programs.

use std::path::Path;

use driver::states::{TEST, built, link_of};
use driver::{Outcome, Page, Window};
use kvorum_course::{Answer, Assignment, EXERCISES, ExerciseProgram, Part};
use kvorum_determinism::text::counts::counted;
use kvorum_sim::program::Source;
use serde_json::{Value, json};
use test_support::sweep;
use thirtyfour::Key;

use super::homework::{choose_file, grades, link};
use crate::code::{HANGS, fits};
use crate::looks::axe::Axe;
use crate::runs::exports::{CAPTURE_DOWNLOADS, saved};

#[tokio::test]
async fn a_student_fails_a_stage_passes_it_sees_the_loss_and_hands_it_in() -> Outcome {
    let stage = &EXERCISES[1];
    let own = stage.solution().replace("Copied", "Got");
    Window::LAPTOP
        .open("?seed=5&mode=code", async |page| {
            page.click("button", "Lessons").await?;
            page.click("button", stage.title).await?;
            page.has_program(&stage.start()).await?;
            page.wait_for_focus("group", "Task").await?;
            page.tab_to("button", TEST).await?;
            page.press(Key::Enter + "").await?;
            page.reports("has acknowledged a write that the backup doesn't have").await?;
            page.marks_line("wrong", "node.reply(id, before)").await?;
            page.click("button", "Hint (3 left)").await?;
            page.shows("group", "Task", "the backup should call").await?;
            page.wait_until_gone("button", "Show all causes").await?;
            fits(page).await?;
            Axe::new().judge_both(page, "a stage that has failed").await?;

            page.paste_program(&own).await?;
            page.reports("The same run now passes every check").await?;
            page.reload().await?;
            page.has_program(&own).await?;
            page.find("button", "Hint (2 left)").await?;
            page.click("button", TEST).await?;
            page.reports("Passed all 200 tests").await?;
            page.click("button", "Cut the link").await?;
            page.reports("there are two primaries").await?;
            page.reports("partition n1").await?;

            page.click("button", "Hand in…").await?;
            let link = page.find("textbox", "Link to your submission").await?.prop("value").await?;
            let answer = Answer::parse(&link.unwrap_or_default())?;
            assert_eq!(answer.trial(), Some(ExerciseProgram { stage, source: Source::new(&*own) }));
            assert_eq!((answer.hints, answer.watched), (1, false));
            page.press(Key::Escape + "").await?;

            page.click("button", "Next: Elect a leader").await?;
            page.has_program(&EXERCISES[2].start()).await?;
            page.sees("Speed auto").await?;
            page.click("button", "Solution…").await?;
            page.click("button", "Show it").await?;
            page.has_program(&EXERCISES[2].solution()).await?;
            page.choose("Exercise", "Exercise 2: Copy to a backup ✓").await?;
            page.has_program(&own).await?;
            page.click("button", "Exit").await?;
            page.find("button", "Find a counterexample").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_locked_stage_is_passed_with_the_keyboard_and_the_own_program_is_handed_in() -> Outcome {
    const LINES: [&str; 2] = [
        "this.store = node.saved ?? this.store; ",
        "const { type, key } = op, had = this.store.get(key) ?? null; if (type === 'set' || type \
         === 'cas' && had === op.from) this.store.set(key, op.value); if (type === 'delete') \
         this.store.delete(key); node.save(this.store); node.reply(id, had); ",
    ];
    let stage = &EXERCISES[0];
    let parts = vec![Part::Known(stage.slug()), Part::Known(EXERCISES[1].slug())];
    let assignment = Assignment { parts, locks_solutions: true, ..Assignment::default() };
    Window::LAPTOP
        .open(&format!("?seed=5#{}", assignment.to_fragment()), async |page| {
            page.find("dialog", "My assignment").await?;
            press(page, &format!("Start: {}", stage.heading())).await?;
            page.wait_for_focus("group", "Task").await?;
            assert!(!page.find("button", "Solution locked").await?.is_enabled().await?);
            for (place, line) in LINES.into_iter().enumerate() {
                let link = format!(
                    "return document.querySelectorAll('.workbench-task .place')[{place}].innerText"
                );
                press(page, page.script(&link).await?.as_str().unwrap_or_default()).await?;
                page.press(line).await?;
                page.press(Key::Escape + "").await?;
                page.wait_for_focus("button", TEST).await?;
            }
            page.press(Key::Enter + "").await?;
            page.reports("Passed all 200 tests").await?;
            page.find("button", &format!("Next part: {}", EXERCISES[1].heading())).await?;
            let own = page.script("return document.querySelector('code-editor').value").await?;
            let own = own.as_str().unwrap_or_default();

            press(page, "Solution…").await?;
            press(page, "Show it").await?;
            page.has_program(&stage.solution()).await?;
            press(page, "Hand in…").await?;
            page.sees("It passed the tests.").await?;
            let answer = Answer::parse(&link(page, "Link to your submission", "#answer=").await?)?;
            assert_eq!((answer.trial(), answer.watched), (built(stage, own).trial(), false));
            page.press(Key::Escape + "").await?;
            press(page, "My program").await?;
            page.has_program(own).await?;
            page.shows("group", "Task", "✓ Solved. The problem was: A single node").await?;
            press(page, "Reset").await?;
            page.has_program(&stage.start()).await?;
            page.wait_for_focus("button", "Undo reset").await?;
            page.press(Key::Enter + "").await?;
            page.has_program(own).await?;

            page.choose("Exercise", &EXERCISES[1].heading()).await?;
            page.find("button", "Solution locked").await?;
            page.script(CAPTURE_DOWNLOADS).await?;
            press(page, "Hand in…").await?;
            page.sees("This version hasn't passed the tests yet.").await?;
            let file = saved(page, "Save all 2 in one file").await?;
            let stages = file.lines().map(|link| Answer::parse(link).ok()?.stage());
            assert_eq!(stages.collect::<Vec<_>>(), [Some(stage), Some(&EXERCISES[1])]);
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_small_screen_shows_the_wrong_line_and_the_contradicting_facts_together() -> Outcome {
    /// Whether there is a marked line and there are facts, and none of them is scrolled out of
    /// sight.
    const IS_IN_SIGHT: &str = "const editor = document.querySelector('code-editor'),
            report = document.querySelector('.workbench-report');
        const isIn = (frame, parts) => parts.length > 0 && [...parts].every(part => {
            const [inner, outer] = [part, frame].map(it => it.getBoundingClientRect());
            return inner.top >= outer.top && inner.bottom <= Math.min(outer.bottom, innerHeight);
        });
        return isIn(editor, editor.shadowRoot.querySelectorAll('.cm-line.mark-wrong'))
            && isIn(report, report.querySelectorAll('.fact'));";
    let [.., vote, _, _, commit, _] = &EXERCISES;
    let figure_8 = commit.solution().replace("!== this.currentTerm) continue", "< 0) continue");
    Window { width: 1280, height: 720, ..Window::LAPTOP }
        .open("?seed=5&mode=code", async |page| {
            page.click("button", "Lessons").await?;
            page.click("button", vote.title).await?;
            for (stage, program) in [(vote, vote.start()), (commit, figure_8.clone())] {
                page.choose("Exercise", &stage.heading()).await?;
                page.has_program(&stage.start()).await?;
                page.paste_program(&program).await?;
                page.click("button", TEST).await?;
                page.reports("These facts contradict each other").await?;
                page.until("the line and the facts in sight", async || {
                    Ok((page.script(IS_IN_SIGHT).await? == true).then_some(()))
                })
                .await?;
            }
            Ok(())
        })
        .await
}

/// Presses a button with the keyboard alone.
pub(super) async fn press(page: &Page, button: &str) -> Outcome {
    page.find("button", button).await?;
    page.tab_to("button", button).await?;
    Ok(page.press(Key::Enter + "").await?)
}

#[tokio::test]
async fn the_page_gives_programs_the_verdicts_of_the_terminal() -> Outcome {
    let [store, backup, _, vote, _, _, commit, once] = &EXERCISES;
    let mut answers = vec![
        built(store, &store.solution()),
        built(store, "({\n  request() {\n    for (;;) {}\n  },\n})"),
        built(vote, &vote.solution().replace("this.votedFor && ", "false && ")),
        built(backup, "({ oops"),
        built(backup, &backup.start()),
        built(store, HANGS),
    ];
    // Each of these takes seconds, on the page and again in the terminal.
    if sweep::is_full() {
        let figure_8 = commit.solution().replace("!== this.currentTerm) continue", "< 0) continue");
        answers.extend([built(commit, &figure_8), built(once, &once.solution())]);
    }
    let links: String = answers.iter().map(|answer| link_of(answer) + "\n").collect();
    let mut rows = Value::Null;
    Window::LAPTOP
        .open("?seed=5&paused", async |page| {
            page.go(&format!("?seed=6&paused#{}", answers[0].to_fragment())).await?;
            page.sees("1 of 1 submission passed").await?;
            page.click("button", "Clear gradebook").await?;
            choose_file(page, "programs.txt", &links).await?;
            page.sees(sweep::size("1 of 6 submissions passed", "2 of 8 submissions passed"))
                .await?;
            let read = "return [...document.querySelectorAll('.class-grades tbody tr')].map(row \
                => row.cells[2].innerText)";
            rows = page.script(read).await?;
            page.click("button", "Watch programs.txt:3").await?;
            page.click("button", "Run the program").await?;
            page.reports("has already voted for").await?;
            Ok(())
        })
        .await?;
    let told = |row: &Value| {
        let why = row["why"].as_str().unwrap_or_default().replace('`', "");
        let result =
            if row["passed"] == true { "Passed".into() } else { format!("Not passed: {why}") };
        let lines = counted(row["lines"].as_u64().unwrap_or_default(), "line", "lines");
        json!(format!("{result}\n{} of 200 tests, {lines} changed", row["storms"]))
    };
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join("programs.txt");
    assert_eq!(rows, grades(&file.to_string_lossy()).iter().map(told).collect::<Value>());
    Ok(())
}
