//! Controls that have to keep working after something else has interrupted them.

use driver::states::RUN_TESTS_LABEL;
use driver::{Outcome, Page, Window};
use kvorum_course::EXERCISES;
use thirtyfour::Key;

#[tokio::test]
#[ignore = "thorough"]
async fn a_request_goes_to_any_node_once_the_chosen_node_is_gone() -> Outcome {
    let scenario = async |page: &Page| {
        page.wait_for_leader_except(&[]).await?;
        page.click("button", "Add node").await?;
        page.find("group", "n6").await?;
        page.select_target_node("n6").await?;

        page.click("button", "Start over").await?;
        page.wait_until_gone("group", "n6").await?;
        page.click("button", "Set").await?;

        page.wait_for_stored_value(1, "Oslo").await?;
        Ok(())
    };
    Window::LAPTOP.open("?seed=42&speed=1000", scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_choice_stays_visible_while_its_menu_is_hidden() -> Outcome {
    let scenario = async |page: &Page| {
        page.select_target_node("n4").await?;

        page.click("button", "Send to: n4").await?;

        page.wait_until_gone("group", "Options in force").await?;
        Ok(page.wait_for_focus("button", "More").await?)
    };
    Window::LAPTOP.open("?seed=42&paused", scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn closing_the_options_keeps_a_transaction() -> Outcome {
    const TYPED_KEY: &str = "() => document.querySelector('.request-row input')?.value";

    let scenario = async |page: &Page| {
        for button in ["More", "Revisions…", "Transaction…"] {
            page.click("button", button).await?;
        }
        page.fill("Row 1: key", "checking").await?;

        for button in ["Revisions…", "More", "More", "Revisions…"] {
            page.click("button", button).await?;
        }

        assert_eq!(page.wait_for_js("the typed key", TYPED_KEY, &[]).await?, "checking");
        Ok(())
    };
    Window::LAPTOP.open("?seed=42&paused", scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_double_click_adds_one_node() -> Outcome {
    const DOUBLE_CLICK: &str =
        "for (const detail of [1, 2]) document.querySelector('[data-adds=true]')
        .dispatchEvent(new MouseEvent('click', { detail, bubbles: true }))";

    let scenario = async |page: &Page| {
        page.wait_for_leader_except(&[]).await?;

        page.run_js(DOUBLE_CLICK).await?;

        page.find("group", "n6").await?;
        Ok(page.wait_until_gone("group", "n7").await?)
    };
    Window::LAPTOP.open("?seed=42&speed=1000", scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_remote_goes_on_past_a_popover_and_its_escape_key_ends_nothing() -> Outcome {
    let scenario = async |page: &Page| {
        page.press_keys(Key::Escape + "").await?;
        page.click("button", "Glossary").await?;
        page.find("region", "Glossary").await?;

        page.press_keys(Key::PageUp + "").await?;

        page.wait_until_gone("region", "Glossary").await?;
        Ok(page.wait_for_text_in("region", "Guide", "Step 1 of").await?)
    };
    Window::LAPTOP.open("?lesson=first-election&step=2", scenario).await
}

#[tokio::test]
async fn the_remote_moves_through_a_lesson_from_the_timeline_and_from_a_field() -> Outcome {
    let scenario = async |page: &Page| {
        page.wait_for_text_in("region", "Guide", "Step 3 of").await?;

        page.find("slider", "Timeline").await?.focus().await?;
        page.press_keys(Key::PageUp + "").await?;
        page.wait_for_text_in("region", "Guide", "Step 2 of").await?;

        page.press_keys("/").await?;
        page.wait_for_focus("textbox", "Console").await?;
        page.press_keys(Key::PageUp + "").await?;
        page.wait_for_text_in("region", "Guide", "Step 1 of").await?;
        Ok(())
    };
    Window::LAPTOP.open("?lesson=first-election&step=3&mode=study", scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_file_with_nothing_to_open_gets_a_message() -> Outcome {
    let scenario = async |page: &Page| {
        for (name, text, message) in [
            ("run.kvorum", "", "This file is empty"),
            ("script.kvorum", "# To do\n", "This file contains only comments"),
            ("program.js", "\n", "This file is empty"),
        ] {
            page.drop_files(&[(name, text)]).await?;
            page.wait_for_text(message).await?;
        }
        Ok(())
    };
    Window::LAPTOP.open("?seed=42&paused", scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_reload_keeps_the_chosen_exercise_and_can_still_undo_its_reset() -> Outcome {
    let exercise = &EXERCISES[1];
    let own_program = format!("{}\n// My notes", exercise.start());

    let scenario = async |page: &Page| {
        page.wait_for_program(&EXERCISES[0].start()).await?;
        page.select_option("Exercise", &exercise.heading()).await?;
        page.wait_for_program(&exercise.start()).await?;
        assert_eq!(page.run_js("return location.search").await?, "?mode=code&speed=50&stage=2");

        page.paste_program(&own_program).await?;
        page.click("button", "Reset").await?;
        page.wait_for_program(&exercise.start()).await?;
        page.reload().await?;

        page.click("button", "Undo reset").await?;
        page.wait_for_program(&own_program).await?;
        Ok(())
    };
    Window::LAPTOP.open("?mode=code&speed=50&stage=1", scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn passing_the_tests_ends_the_speed_of_a_failed_one() -> Outcome {
    let exercise = &EXERCISES[1];

    let scenario = async |page: &Page| {
        page.wait_for_program(&exercise.start()).await?;
        page.click("button", RUN_TESTS_LABEL).await?;
        page.wait_for_report("has acknowledged a write that the backup doesn't have").await?;
        page.wait_until_text_gone("Speed 1/20").await?;

        page.paste_program(&exercise.solution()).await?;
        page.wait_for_report("The same run now passes every check").await?;
        page.click("button", RUN_TESTS_LABEL).await?;
        page.wait_for_report("Passed all 200 tests").await?;

        page.wait_for_text("Speed 1/20").await?;
        Ok(())
    };
    Window::LAPTOP.open("?mode=code&speed=50&stage=2", scenario).await
}
