//! A student does an exercise, and a teacher opens the overview of answers.

use driver::code::native_verdict;
use driver::states::{TEST, class_table};
use driver::{Outcome, Page};
use kvorum_course::{EXERCISES, ExerciseProgram};
use kvorum_sim::program::Source;

/// The starter code fails after as many trials as it does natively, and the solution passes.
pub(crate) async fn stage(page: &Page) -> Outcome {
    let stage = &EXERCISES[1];
    page.go("?seed=8&mode=code&stage=2").await?;
    page.has_program(&stage.start()).await?;
    page.click("button", TEST).await?;
    let verdict = native_verdict(&ExerciseProgram { stage, source: Source::new(stage.start()) });
    page.reports(&format!("only {} of 200 tests passed", verdict.storms)).await?;
    page.marks_line("wrong", "node.reply(id, before)").await?;
    page.paste_program(&stage.solution()).await?;
    page.click("button", TEST).await?;
    page.reports("Passed all 200 tests").await?;
    // Otherwise the browser would reopen the exercise.
    page.click("button", "Exit").await?;
    Ok(())
}

pub(crate) async fn desk(page: &Page) -> Outcome {
    page.go("?seed=9&paused").await?;
    page.drop_files(&[("week-3.csv", &class_table())]).await?;
    page.sees("3 of 8 submissions passed").await?;
    page.shows("group", "Students", "31 min, 3 hints").await?;
    page.click("button", &format!("Show this mistake: {}", EXERCISES[3].heading())).await?;
    page.click("button", "Run the program").await?;
    page.reports("has already voted for").await?;
    Ok(())
}
