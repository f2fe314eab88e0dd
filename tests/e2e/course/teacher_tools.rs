//! The teacher's tools: a locked assignment, a handed-in attempt, the most common mistakes, and a
//! worksheet.

use driver::code::native_verdict;
use driver::states::{exercise_submission, sample_submissions_csv, submission_link};
use driver::{HoldMode, Outcome, Page, Site, Window, files};
use kvorum_course::{Assignment, EXERCISES, Entry, Part, SubmittedWork};
use roxmltree::{Document, ParsingOptions};
use thirtyfour::Key;

use super::exercises::press_button;
use super::homework::{choose_file, open_from_lessons_dialog, wait_for_link, wait_for_link_where};
use crate::looks::axe::Axe;
use crate::runs::exports::{CAPTURE_DOWNLOADS, download_file};

#[tokio::test]
#[ignore = "thorough"]
async fn an_unsolved_attempt_at_a_locked_challenge_appears_in_the_gradebook() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            // The teacher assigns two challenges, whose solutions are locked by default.
            open_from_lessons_dialog(page, "Make an assignment").await?;
            page.set_checked("One copy is not enough", true).await?;
            page.set_checked("Two nodes believe they lead", true).await?;
            let minutes = |id| Entry::named(id).map_or(0, Entry::minutes);
            let total_minutes = minutes("one-copy") + minutes("two-believe");
            page.wait_for_text(&format!("2 parts selected (about {total_minutes} minutes)"))
                .await?;
            let is_locked = |link: &str| {
                link.contains("#assignment=")
                    && Assignment::parse(link).is_ok_and(|parsed| parsed.locks_solutions)
            };
            let assignment = wait_for_link_where(page, "Link to the assignment", is_locked).await?;

            // A student can't see the solution, takes a hint, and hands in a failed attempt.
            page.open_app_at(&assignment).await?;
            page.click("button", "Start: Two nodes believe they lead").await?;
            assert!(!page.find("button", "Solution locked").await?.is_enabled().await?);
            page.click("button", "Hint (2 left)").await?;
            page.submit_palette_command("kill n2").await?;
            open_from_lessons_dialog(page, "Hand in a solution").await?;
            page.wait_for_text("You haven't solved “Two nodes believe they lead” yet").await?;
            super::homework::sign_work(page, "Ada").await?;
            let answer = wait_for_link(page, "Link to your submission", "#answer=").await?;
            assert!(SubmittedWork::parse(&answer)?.minutes.is_some());
            page.press_keys(Key::Escape + "").await?;

            // A challenge that wasn't assigned stays unlocked.
            page.open_app("?seed=42&paused&challenge=quiet-election").await?;
            page.find("button", "Show the solution").await?;

            check_gradebook(page, &answer, &assignment).await
        })
        .await
}

/// Grades a class in which two students handed in the same failed attempt and one handed in
/// nothing.
async fn check_gradebook(page: &Page, answer: &str, assignment: &str) -> Outcome {
    open_from_lessons_dialog(page, "Grade submissions").await?;
    let table = format!("Name;Link\nAda;{answer}\nBob;{answer}\nCleo;\n");
    choose_file(page, "stuck.csv", &table).await?;

    let summary = "Of 3 students: 2 didn't pass, 1 handed nothing in.";
    page.wait_for_text_in("list", "Where students struggled", summary).await?;
    page.wait_for_text_in("group", "Students", "min, 1 hint").await?;

    // A truncated assignment link is reported.
    page.fill("Assignment link (to count only assigned tasks)", &assignment[..80]).await?;
    page.wait_for_text("This link is damaged").await?;
    Axe::new().assert_no_violations(page, "the desk").await?;

    // The most common mistake opens the run in which the student killed n2.
    page.click("button", "Show this mistake: Two nodes believe they lead").await?;
    page.wait_for_text("You're viewing the end of the submitted run").await?;
    page.wait_for_text_in("group", "n2", "Down").await?;
    Ok(())
}

/// Most tests show every panel, but a teacher's link opens the app in watch mode.
#[tokio::test]
#[ignore = "thorough"]
async fn assignments_and_submissions_open_in_watch_mode() -> Outcome {
    let parts = vec![Part::Known(EXERCISES[0].slug())];
    let fragment = Assignment { parts, ..Assignment::default() }.to_fragment();
    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&format!("{}?mode=watch&seed=1#{fragment}", site.url()), async |page| {
            // The assignment is in the address when the app loads.
            page.wait_for_text_in("dialog", "My assignment", "0 of 1 part done").await?;

            // The assignment is added to the address afterward.
            page.open_app("?mode=watch&seed=2&paused").await?;
            page.run_js(&format!("location.hash = '{fragment}'")).await?;
            page.find("dialog", "My assignment").await?;

            // Submissions are dropped on the app.
            page.open_app("?mode=watch&seed=3&paused").await?;
            page.drop_files(&[("Ada.txt", "I could not do it."), ("Bob.txt", "")]).await?;
            page.wait_for_text("0 of 2 submissions passed").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn exercises_are_graded_incrementally_and_their_mistakes_open_by_keyboard() -> Outcome {
    let (store, vote) = (&EXERCISES[0], &EXERCISES[3]);
    let site = Site::start_holding_files("code-engine", HoldMode::NotFound).await;
    Window::LAPTOP
        .open_at(&format!("{}?seed=42&paused", site.url()), async |page| {
            // Grading fails while the engine is missing, and can be retried once it's available.
            page.drop_files(&[("week-3.csv", &sample_submissions_csv())]).await?;
            page.wait_for_text("Can't grade because the JavaScript engine didn't load").await?;
            site.set_hold_mode(HoldMode::Serve);
            press_button(page, "Try again").await?;
            page.wait_for_text("3 of 8 submissions passed").await?;
            page.wait_for_text_in(
                "list",
                "Where students struggled",
                "mistake (2 students): line ",
            )
            .await?;

            // When a late submission is added, only one worker is started, for the new program.
            let count = "window.workerCount = 0; window.Worker = class extends Worker { \
                constructor(...all) { super(...all); workerCount += 1; } }";
            page.run_js(count).await?;
            let late = submission_link(&exercise_submission(
                store,
                &store.solution().replace("before", "was"),
            ));
            page.drop_files(&[("Niklaus.txt", &late)]).await?;
            page.wait_for_text("4 of 9 submissions passed").await?;
            page.wait_for_text_in("group", "Students", "Niklaus.txt").await?;
            assert_eq!(page.run_js("return workerCount").await?, 1);

            // Open the class's mistake in the first exercise.
            press_button(page, &format!("Show this mistake: {}", store.heading())).await?;
            press_button(page, "Run the program").await?;
            // The starter program violates no property, so only the notice says why it failed.
            let starter = exercise_submission(store, &store.start()).trial().expect("a program");
            let why = native_verdict(&starter).failed.expect("the starter program fails");
            page.wait_for_text(&format!("Not passed: {why}.").replace('`', "\"")).await?;
            page.wait_for_program(&store.start()).await?;

            // The mistake in the voting exercise is traced to a line.
            press_button(page, "Lessons").await?;
            page.wait_for_focus("tab", "Course").await?;
            page.press_keys(thirtyfour::Key::End + "").await?;
            press_button(page, "Grade submissions").await?;
            press_button(page, &format!("Show this mistake: {}", vote.heading())).await?;
            page.click("button", "Run the program").await?;
            page.wait_for_marked_line("wrong", "this.votedFor = from").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_worksheet_is_saved_with_or_without_its_answer_key() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.run_js(CAPTURE_DOWNLOADS).await?;
            open_from_lessons_dialog(page, "Printable worksheets").await?;
            page.select_option("Lesson", "Stale read").await?;

            // Both versions have three questions, but only the key marks the correct answers.
            let mut file = String::new();
            for (button, marked_answers) in [("Save worksheet", 0), ("Save with answer key", 3)] {
                file = download_file(page, button).await?;
                let options = ParsingOptions { allow_dtd: true, ..ParsingOptions::default() };
                let sheet = Document::parse_with_options(&file, options)?;
                let count = |class| {
                    sheet.descendants().filter(|it| it.attribute("class") == Some(class)).count()
                };
                assert!(file.contains("<h1>Stale read</h1>"));
                assert_eq!((count("question"), count("right")), (3, marked_answers));
            }
            Axe::new().assert_no_violations(page, "sheets to print").await?;

            // The saved answer key opens on its own and fits the width of a phone.
            let path = files::output_path("sheet.html");
            std::fs::write(&path, file)?;
            page.load_url(&format!("file://{}", path.display())).await?;
            page.wait_for_text("Answer key: Stale read").await?;
            page.resize(390, 844).await?;
            assert_eq!(
                page.run_js("return document.documentElement.scrollWidth <= 390").await?,
                true
            );
            Axe::new().assert_no_violations(page, "a sheet").await
        })
        .await
}
