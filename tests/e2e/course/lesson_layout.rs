//! Where a lesson's panel, its answers, and the log table are in windows of different sizes.

use driver::{Outcome, Page, Window};
use serde_json::{Value, json};
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

const SMALL_LAPTOP: Window = Window { width: 1280, height: 720, ..Window::LAPTOP };
const PHONE_IN_LANDSCAPE: Window = Window { width: 844, height: 390, ..Window::PHONE };

/// A question with three answers, which is asked while RequestVote messages are in flight.
const QUESTION: &str = "?lesson=split-vote&step=3&speed=2000&mode=watch";

async fn count_visible(page: &Page, selector: &str) -> WebDriverResult<Value> {
    let elements = format!("[...document.querySelectorAll('{selector}')]");
    page.run_js(&format!("return {elements}.filter(it => it.checkVisibility()).length")).await
}

async fn wait_until_guide_fits(page: &Page) -> WebDriverResult<()> {
    let fits = "() => { const it = document.querySelector('.guide');
        return it.scrollHeight <= it.clientHeight + 1 }";
    page.wait_for_js("a guide that needs no scrolling", fits, &[]).await.map(drop)
}

#[tokio::test]
async fn a_question_is_beside_the_cluster_and_above_the_log_table() -> Outcome {
    let scenario = async |page: &Page| {
        let answers = page.bounds_of("group", "Answers").await?;
        let guide = page.bounds_of("region", "Guide").await?;
        let cluster = page.bounds_of("main", "Cluster view").await?;
        let table = page.bounds_of("region", "Log table").await?;
        assert!(guide.x >= cluster.x + cluster.width, "{guide:?}, {cluster:?}");
        assert!(table.y >= guide.y + guide.height, "{table:?}, {guide:?}");

        // Each answer has its own row, and the other buttons share the row below them.
        let nobody = page.bounds_of("button", "Nobody will be elected in this term").await?;
        let both = page.bounds_of("button", "Both n1 and n2").await?;
        for answer in [nobody, both] {
            assert!((answer.width - answers.width).abs() < 0.5, "{answer:?}, {answers:?}");
        }
        let back = page.bounds_of("button", "Back").await?;
        assert!(back.y >= answers.y + answers.height, "{back:?}, {answers:?}");
        let show_me = page.bounds_of("button", "Show me").await?;
        assert!((show_me.y - back.y).abs() < 0.5, "{show_me:?}, {back:?}");

        // There's one callout, and no control that the step doesn't use.
        page.wait_for_text("lastLogIndex").await?;
        assert_eq!(count_visible(page, ".message-callout, .panel-callout").await?, json!(1));
        assert_eq!(count_visible(page, ".stage-button, .client").await?, json!(0));

        // The chosen answer stays, and the cluster doesn't move.
        page.click("button", "Both n1 and n2").await?;
        page.fast_forward(page.wait_for_text_in("region", "Guide", "Not quite.")).await?;
        page.wait_for_text_in("region", "Guide", "Both n1 and n2").await?;
        let later = page.bounds_of("main", "Cluster view").await?;
        assert_eq!(
            (later.y, later.width, later.height),
            (cluster.y, cluster.width, cluster.height)
        );
        Ok(())
    };
    Window::LAPTOP.open(QUESTION, scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_short_window_shows_the_log_table_only_for_steps_about_the_logs() -> Outcome {
    let scenario = async |page: &Page| {
        // This step of *log-repair* is about the logs.
        page.find("group", "Answers").await?;
        page.find("table", "Logs of all nodes").await?;
        wait_until_guide_fits(page).await?;

        // This step of *first-election* isn't.
        page.resize(1280, 640).await?;
        page.open_app("?lesson=first-election&step=8&projector&speed=2000&mode=watch").await?;
        page.find("group", "Answers").await?;
        page.wait_until_gone("table", "Logs of all nodes").await?;
        Ok(wait_until_guide_fits(page).await?)
    };
    SMALL_LAPTOP.open("?lesson=log-repair&step=7&projector&speed=2000&mode=watch", scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_phone_shows_the_callout_in_the_panel() -> Outcome {
    let scenario = async |page: &Page| {
        page.wait_for_text_in("region", "Guide", "lastLogIndex").await?;
        assert_eq!(count_visible(page, ".message-callout").await?, json!(0));
        Ok(wait_until_guide_fits(page).await?)
    };
    Window::SHORT_PHONE.open(QUESTION, scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_phone_lists_the_first_lesson_in_the_upper_half_of_the_screen() -> Outcome {
    let scenario = async |page: &Page| {
        page.click("button", "Lessons").await?;

        let first_lesson = page.bounds_of("button", kvorum_course::LESSONS[0].title()).await?;
        assert!(first_lesson.y < 664.0 / 2.0, "{first_lesson:?}");
        Ok(())
    };
    Window::SHORT_PHONE.open("?seed=1&paused&mode=watch", scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_prompt_before_showing_a_solution_takes_and_returns_the_focus() -> Outcome {
    let scenario = async |page: &Page| {
        page.click("button", "Show the solution").await?;
        page.wait_for_focus("button", "No, keep trying").await?;

        page.press_keys(Key::Enter + "").await?;
        Ok(page.wait_for_focus("button", "Show the solution").await?)
    };
    Window::LAPTOP.open("?challenge=quiet-election&mode=watch", scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_long_question_fits_a_short_phone_in_study_mode() -> Outcome {
    let scenario = async |page: &Page| {
        page.wait_for_text_in("group", "Answers", "The first attempt got the job").await?;
        Ok(wait_until_guide_fits(page).await?)
    };
    Window::SHORT_PHONE.open("?lesson=lost-response&step=10&mode=study", scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_phone_in_landscape_shows_a_question_beside_the_cluster_in_study_mode() -> Outcome {
    let scenario = async |page: &Page| {
        page.find("group", "Answers").await?;

        let cluster = page.bounds_of("main", "Cluster view").await?;
        let guide = page.bounds_of("region", "Guide").await?;
        assert!(guide.x >= cluster.x + cluster.width, "{guide:?}, {cluster:?}");
        assert!(guide.y + guide.height <= 391.0, "{guide:?}");
        Ok(wait_until_guide_fits(page).await?)
    };
    PHONE_IN_LANDSCAPE.open("?lesson=split-vote&step=3&speed=2000&mode=study", scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_question_with_a_callout_keeps_its_text_size_if_it_fits() -> Outcome {
    const TEXT_SIZE: &str =
        "return getComputedStyle(document.querySelector('.guide-text')).fontSize";

    let scenario = async |page: &Page| {
        page.wait_for_text_in("region", "Guide", "lastLogIndex").await?;
        assert_eq!(page.run_js(TEXT_SIZE).await?, json!("16px"));
        Ok(())
    };
    PHONE_IN_LANDSCAPE.open(QUESTION, scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn escape_closes_a_sheet_and_stays_in_the_lesson() -> Outcome {
    const IS_IN_SHEET: &str = "() => document.activeElement.closest('#sheet-log') !== null";

    let scenario = async |page: &Page| {
        page.click("button", "Show details").await?;
        page.find("button", "Hide details").await?;

        page.press_keys(Key::Escape + "").await?;
        page.find("button", "Show details").await?;
        page.wait_for_text_in("region", "Guide", "Step 2 of").await?;

        // The same goes when the focus is in the guide.
        page.click("button", "Show details").await?;
        page.wait_for_js("the focus in the sheet", IS_IN_SHEET, &[]).await?;
        page.find("button", "Back").await?.focus().await?;
        page.press_keys(Key::Escape + "").await?;
        page.find("button", "Show details").await?;
        page.wait_for_text_in("region", "Guide", "Step 2 of").await?;

        page.press_keys(Key::Escape + Key::PageUp).await?;
        page.wait_for_text_in("region", "Guide", "Step 1 of").await?;
        Ok(())
    };
    Window::SHORT_PHONE.open("?lesson=split-vote&step=2&mode=study", scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn escape_stays_in_the_lesson_once_the_mode_has_hidden_the_sheet() -> Outcome {
    const IS_PLAY_MODE: &str = "() => document.querySelector('.page').dataset.mode === 'play'";

    let scenario = async |page: &Page| {
        page.click("button", "Show details").await?;
        page.find("button", "Hide details").await?;
        page.press_keys("qq").await?;
        page.wait_for_js("the mode without details", IS_PLAY_MODE, &[]).await?;

        page.press_keys(Key::Escape + Key::PageUp).await?;
        page.wait_for_text_in("region", "Guide", "Step 1 of").await?;
        Ok(())
    };
    Window::SHORT_PHONE.open("?lesson=split-vote&step=2&mode=study", scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_glossary_leaves_the_guide_uncovered_and_can_be_closed() -> Outcome {
    let scenario = async |page: &Page| {
        page.click("button", "Glossary").await?;
        let glossary = page.bounds_of("region", "Glossary").await?;
        let guide = page.bounds_of("region", "Guide").await?;
        assert!(glossary.x + glossary.width <= guide.x, "{glossary:?}, {guide:?}");

        page.click("button", "Close").await?;
        Ok(page.wait_until_gone("region", "Glossary").await?)
    };
    SMALL_LAPTOP.open(QUESTION, scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn only_a_remotes_keys_act_on_the_lesson_while_the_glossary_is_open() -> Outcome {
    let scenario = async |page: &Page| {
        // Pressing 1 would normally choose the first answer.
        page.find("group", "Answers").await?;
        page.click("button", "Glossary").await?;
        page.find("region", "Glossary").await?;
        page.press_keys("1").await?;
        page.press_keys(Key::Escape + "").await?;
        page.wait_until_gone("region", "Glossary").await?;
        page.find("group", "Answers").await?;

        // The panel and the page each listen for these keys, so try them with the focus in both.
        for role in ["button", "region"] {
            page.click("button", "Back").await?;
            page.wait_for_text_in("region", "Guide", "Step 2 of").await?;
            page.click("button", "Glossary").await?;
            page.find(role, "Glossary").await?.focus().await?;

            // The glossary closes, and the lesson moves by just one step.
            page.press_keys(Key::PageDown + "").await?;
            page.wait_until_gone("region", "Glossary").await?;
            page.wait_for_text_in("region", "Guide", "Step 3 of").await?;
            page.find("group", "Answers").await?;
        }

        // With the glossary closed, the number works again.
        page.press_keys("1").await?;
        Ok(page.wait_until_gone("group", "Answers").await?)
    };
    SMALL_LAPTOP.open(QUESTION, scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_tap_on_the_dimmed_page_only_closes_the_glossary() -> Outcome {
    let scenario = async |page: &Page| {
        let show_me = page.bounds_of("button", "Show me").await?;
        let button_center = (show_me.x + show_me.width / 2.0, show_me.y + show_me.height / 2.0);
        page.tap("button", "Glossary").await?;
        page.find("region", "Glossary").await?;

        // Tap the dimmed *Show me* button. The question stays open.
        page.send_touch_event("touchStart", Some(button_center)).await?;
        page.send_touch_event("touchEnd", None).await?;
        page.wait_until_gone("region", "Glossary").await?;
        page.find("group", "Answers").await?;

        // With the glossary closed, the same tap reveals the answer.
        page.tap("button", "Show me").await?;
        Ok(page.wait_until_gone("group", "Answers").await?)
    };
    Window::SHORT_PHONE.open(QUESTION, scenario).await
}
