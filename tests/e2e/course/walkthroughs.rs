//! A teacher records a walkthrough, edits it, presents it, and exports it.

use std::path::Path;

use driver::stories::show_more_ways_to_share;
use driver::{Outcome, Page, Window, files};
use kvorum_course::{Assignment, Part, Slug, walkthrough_fragment, walkthrough_from_link};
use roxmltree::{Document, ParsingOptions};
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

use super::homework::{open_from_lessons_dialog, wait_for_link};
use crate::looks::axe::Axe;
use crate::runs::exports::{CAPTURE_DOWNLOADS, download_file};

/// A caption with markup, quotes, and non-ASCII text, all of which must survive every export.
const CAPTION: &str = "<script>document.title = \"x\"</script> 五个节点 & 'Oslo'";

const WALKTHROUGH: &str = "# Takeover\n#\n#id takeover\n#chapter mine\ncluster 3 seed 7\n\
    #: An election.\n#note Count the votes.\nwait leader\n#: A pause.\nwait 100ms\n\
    #: The leader dies.\nkill leader\nwait leader\n";

async fn wait_for_step(page: &Page, number: usize, text: &str) -> WebDriverResult<()> {
    page.wait_for_text_in("region", "Guide", &format!("Step {number} of")).await?;
    page.fast_forward(page.wait_for_text_in("region", "Guide", text)).await
}

/// Waits for the current step to end, and then presses a key, as a presentation remote would.
async fn press_after_step(page: &Page, key: Key) -> WebDriverResult<()> {
    let has_ended = "() => !document.querySelector('.guide[data-state=waiting]')";
    page.fast_forward(page.wait_for_js("the end of the step", has_ended, &[])).await?;
    page.press_keys(key + "").await
}

/// Records three steps (an election, a write, and a failover), and edits their captions.
async fn record_and_edit(page: &Page) -> Outcome {
    open_from_lessons_dialog(page, "Record a lesson").await?;
    page.wait_for_text_in("region", "Recording", "Do something to the cluster").await?;
    let old_leader = page.fast_forward(page.wait_for_leader_except(&[])).await?;
    page.click("button", "Set").await?;
    page.wait_for_stored_value(old_leader, "Oslo").await?;
    page.click_node_button(old_leader, "Kill").await?;
    page.wait_for_text_in(
        "region",
        "Recording",
        &format!("2 actions recorded, most recently kill n{old_leader}"),
    )
    .await?;
    let new = page.fast_forward(page.wait_for_leader_except(&[old_leader])).await?;

    // The recording survives a reload.
    page.reload().await?;
    page.wait_for_text_in("region", "Recording", "2 actions").await?;

    // The suggested caption describes the failover.
    page.click("button", "Done: write captions").await?;
    let suggested =
        page.find("textbox", "Caption for step 3").await?.prop("value").await?.unwrap_or_default();
    assert!(
        suggested.contains(&format!("n{old_leader} is killed"))
            && suggested.contains(&format!("n{new}")),
        "{suggested}"
    );

    // Add a title, a caption, a private note, and a question with two answers.
    page.fill("Lesson title", "Monday").await?;
    page.fill("Caption for step 2", CAPTION).await?;
    page.fill("Private notes for step 2", "Only for me").await?;
    page.click("button", "Ask a question: step 3").await?;
    page.wait_for_focus("textbox", "Question for step 3").await?;
    page.wait_for_text("Step 3 has a blank answer.").await?;
    page.fill("Question for step 3", "Who leads next?").await?;
    page.fill("Answer 1 for step 3", "Nobody").await?;
    page.fill("Answer 2 for step 3", "Another node").await?;
    page.click("radio", "Answer 2 for step 3 is correct").await?;
    page.fill("Feedback on answer 1 for step 3", "A majority is still running.").await?;
    Axe::new().assert_no_violations(page, "the editor of a talk").await
}

/// Opens the saved deck, and checks its title and that the right arrow key shows the next slide.
async fn check_deck_advances(page: &Page, file: &Path) -> Outcome {
    page.load_url(&format!("file://{}", file.display())).await?;

    // Chromium drops keys until it has painted a new page, and the deck's script is at its end.
    let is_painted = "() => document.readyState === 'complete' && \
        performance.getEntriesByType('paint').length > 0";
    page.wait_for_js("the first slide", is_painted, &[]).await?;

    page.press_keys(Key::Right + "").await?;
    let shows_second_slide = "() => Math.abs(
        document.querySelectorAll('section')[1].getBoundingClientRect().top
    ) < 1";
    page.wait_for_js("the second slide", shows_second_slide, &[]).await?;
    assert_eq!(page.driver().title().await?, "Monday");
    Ok(())
}

#[tokio::test]
async fn a_recorded_walkthrough_plays_after_a_reload_from_its_link_and_as_a_deck() -> Outcome {
    Window::LAPTOP
        .open("?seed=5&speed=300", async |page| {
            record_and_edit(page).await?;

            // The walkthrough is stored, and it keeps its step after a reload.
            page.reload().await?;
            open_from_lessons_dialog(page, "Monday").await?;
            wait_for_step(page, 1, "Monday").await?;
            press_after_step(page, Key::PageDown).await?;
            wait_for_step(page, 2, CAPTION).await?;
            page.reload().await?;
            wait_for_step(page, 2, CAPTION).await?;
            for text in ["Who leads next?", "The answer is “Another node”"] {
                press_after_step(page, Key::PageDown).await?;
                wait_for_step(page, 3, text).await?;
            }
            press_after_step(page, Key::PageUp).await?;
            wait_for_step(page, 2, CAPTION).await?;

            // The link and the file leave out the private note, until the teacher asks for it.
            page.run_js(CAPTURE_DOWNLOADS).await?;
            page.click_menu_item("Share…").await?;
            let link = wait_for_link(page, "Link", "#talk=").await?;
            let shared = walkthrough_from_link(&link).expect("a talk")?;
            assert!(shared.contains(CAPTION) && !shared.contains("Only for me"), "{shared}");
            assert!(shared.contains("#feedback A majority is still running."), "{shared}");
            show_more_ways_to_share(page).await?;
            assert_eq!(download_file(page, "Save as file").await?, shared);
            page.set_checked("Include my private notes", true).await?;
            assert!(download_file(page, "Save as file").await?.contains("#note Only for me"));

            // The SVG and the deck escape the caption's markup.
            let picture = download_file(page, "Save pictures as SVG").await?;
            assert!(
                Document::parse(&picture)?
                    .descendants()
                    .any(|it| it.has_tag_name("text") && it.text() == Some(CAPTION))
            );
            let deck = download_file(page, "Save the deck").await?;
            let options = ParsingOptions { allow_dtd: true, ..ParsingOptions::default() };
            let parsed = Document::parse_with_options(&deck, options)?;
            assert_eq!(parsed.descendants().filter(|it| it.has_tag_name("section")).count(), 5);
            assert!(deck.contains("A majority is still running."));
            assert!(
                parsed.descendants().any(|it| it.text() == Some(CAPTION))
                    && !deck.contains("Only for me")
            );
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());

            // In another window, present the link in projector mode, and then open the deck.
            let file = files::output_path("deck.html");
            std::fs::write(&file, deck)?;
            Window::LAPTOP
                .open_at(&link.replacen("#talk", "?projector#talk", 1), async |projector| {
                    wait_for_step(projector, 1, "Monday").await?;
                    press_after_step(projector, Key::PageDown).await?;
                    wait_for_step(projector, 2, CAPTION).await?;
                    press_after_step(projector, Key::PageDown).await?;
                    wait_for_step(projector, 3, "Who leads next?").await?;
                    press_after_step(projector, Key::PageDown).await?;
                    wait_for_step(projector, 3, "The answer is “Another node”").await?;
                    press_after_step(projector, Key::PageUp).await?;
                    wait_for_step(projector, 2, CAPTION).await?;

                    check_deck_advances(projector, &file).await
                })
                .await
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_walkthrough_file_can_be_imported_edited_and_assigned() -> Outcome {
    let wait_for_caption = async |page: &Page, step: usize, caption: &str| {
        page.wait_until(caption, async || {
            let field = page.find("textbox", &format!("Caption for step {step}")).await?;
            Ok(field.prop("value").await?.filter(|value| value.contains(caption)))
        })
        .await
    };
    Window::LAPTOP
        .open("?seed=5&speed=300", async |page| {
            page.fast_forward(page.wait_for_leader_except(&[])).await?;

            // A file that kills a nonexistent node is rejected. A valid file clears the notice.
            page.drop_files(&[("takeover.kvorum", &WALKTHROUGH.replace("kill leader", "kill n9"))])
                .await?;
            page.wait_for_text("This file has 1 mistake").await?;
            page.drop_files(&[("takeover.kvorum", WALKTHROUGH)]).await?;
            page.wait_for_js(
                "no stale notice",
                "() => !document.body.innerText.includes('has 1 mistake')",
                &[],
            )
            .await?;
            wait_for_step(page, 1, "An election.").await?;

            // Move the last step to the top, where there's no leader to kill, and remove it. Then
            // undo all three edits.
            open_from_lessons_dialog(page, "Edit “Takeover”").await?;
            page.click("button", "Move up: step 3").await?;
            page.wait_for_focus("button", "Move up: step 2").await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_text("A command can't be run").await?;
            page.click("button", "Remove: step 1").await?;
            page.wait_until_gone("textbox", "Caption for step 3").await?;
            for _ in 0..3 {
                page.click("button", "Undo").await?;
            }
            wait_for_caption(page, 2, "A pause.").await?;

            // Recording from step 2 keeps step 1, and can be undone too.
            page.click("button", "Record from here: step 2").await?;
            page.click("button", "Add node").await?;
            page.wait_for_text_in("region", "Recording", "add n4").await?;
            page.click("button", "Done: write captions").await?;
            wait_for_caption(page, 1, "An election.").await?;
            wait_for_caption(page, 2, "n4").await?;
            page.click("button", "Undo").await?;
            wait_for_caption(page, 3, "The leader dies.").await?;
            page.click("button", "Close").await?;

            // An assignment includes the walkthrough without its private notes.
            open_from_lessons_dialog(page, "Make an assignment").await?;
            page.set_checked("Takeover", true).await?;
            let assignment = Assignment::parse(
                &wait_for_link(page, "Link to the assignment", "#assignment=").await?,
            )?;
            assert!(matches!(
                &assignment.parts[..],
                [Part::Own(text)] if text.contains("A pause.") && !text.contains("#note")
            ));
            page.click("button", "Close").await?;

            // A built-in lesson can be copied and presented as a walkthrough.
            open_from_lessons_dialog(page, "Edit a copy").await?;
            wait_for_caption(page, 1, "").await?;
            page.click("button", "Present").await?;
            wait_for_step(page, 1, "One copy is not enough (my copy)").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_walkthrough_link_asks_before_running_a_program_and_is_rejected_if_truncated() -> Outcome
{
    let link = walkthrough_fragment(
        &WALKTHROUGH.replace("wait leader\n#: A pause", "program example raft\n#: A pause"),
    );

    Window::LAPTOP
        .open(&format!("#{link}"), async |page| {
            page.wait_for_text("This lesson runs a JavaScript program").await?;
            assert!(page.find_all("region", "Guide").await?.is_empty());
            page.click("button", "Run it").await?;
            wait_for_step(page, 1, "An election.").await?;

            // Open only the start of the link.
            page.run_js(&format!("location.hash = '{}'", &link[..40])).await?;
            page.wait_for_text("This lesson link is damaged").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn an_assigned_walkthrough_leads_to_a_challenge_whose_attempt_can_be_handed_in() -> Outcome {
    let challenge = Part::Known(Slug::new("quiet-election").expect("a name"));
    let assignment = Assignment {
        parts: vec![Part::Own(WALKTHROUGH.into()), challenge],
        ..Assignment::default()
    };

    Window::LAPTOP
        .open(&format!("?speed=20000#{}", assignment.to_fragment()), async |page| {
            page.click("button", "Start: Takeover").await?;
            for step in 1..=3 {
                wait_for_step(page, step, "Takeover").await?;
                press_after_step(page, Key::PageDown).await?;
            }

            // The action doesn't solve the challenge, but the attempt can still be handed in.
            page.click("button", "Next part: A quiet election").await?;
            page.wait_for_text_in("region", "Challenge", "0 of 4 actions").await?;
            page.submit_palette_command("cut n4 -> n5").await?;
            page.click("button", "Hand in attempt…").await?;
            page.wait_for_text_in("dialog", "Hand in a solution", "A quiet election").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_hebrew_caption_runs_right_to_left_in_the_app_and_in_a_deck() -> Outcome {
    const HEBREW: &str = "# Votes\n# A talk.\n#id votes\n#chapter talks\ncluster 3 seed 1\n\n\
        #: הצומת n1 מבקש קולות.\nwait leader\n";
    const DIRECTION: &str =
        "return getComputedStyle(document.querySelector('.guide-text, .caption')).direction";

    Window::LAPTOP
        .open("?seed=5&speed=300", async |page| {
            page.fast_forward(page.wait_for_leader_except(&[])).await?;
            page.drop_files(&[("votes.kvorum", HEBREW)]).await?;
            page.wait_for_text_in("region", "Guide", "מבקש קולות").await?;
            assert_eq!(page.run_js(DIRECTION).await?, "rtl");

            // Render the same walkthrough as a deck, and open it.
            let lesson = kvorum_course::Lesson::parse(HEBREW)?;
            let played = kvorum_course::LessonTranscript::run(&lesson).steps;
            let file = files::output_path("votes.html");
            std::fs::write(&file, kvorum_export::lesson::deck::deck(&lesson, &played))?;
            page.load_url(&format!("file://{}", file.display())).await?;
            let is_loaded =
                "() => location.protocol === 'file:' && document.readyState === 'complete'";
            page.wait_for_js("the deck", is_loaded, &[]).await?;
            assert_eq!(page.run_js(DIRECTION).await?, "rtl");
            Ok(())
        })
        .await
}
