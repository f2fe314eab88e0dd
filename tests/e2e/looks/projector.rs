//! On a projector, all text on the first screen and in the lessons is at least 18 pixels high.

use driver::states::{WindowSize, resize_and_wait_for_layout, wait_for_frames};
use driver::{Outcome, Page, Window};
use kvorum_course::LESSONS;
use test_support::sweep;
use thirtyfour::error::WebDriverResult;

/// JavaScript that lists the text that has been too small so far.
pub(crate) const SMALL_TEXT: &str = include_str!("projector.js");

/// Projectors with the smallest zoom, with the narrowest screen, and with the largest zoom.
const SIZES: [WindowSize; 3] = [(1280, 720), (1024, 768), (1920, 1080)];

#[tokio::test]
#[ignore = "thorough"]
async fn the_first_screen_has_no_small_text() -> Outcome {
    let scenario = async |page: &Page| {
        for size in SIZES {
            // The findings accumulate, so one assertion at the end covers every step.
            page.resize(size.0, size.1).await?;
            page.open_app(&format!("?seed=42&speed=200&projector&paused&width={}", size.0)).await?;
            page.find("button", "Play").await?;
            resize_and_wait_for_layout(page, size).await?;
            collect_small_text(page).await?;

            page.click("button", "Play").await?;
            let leader = page.wait_for_leader_except(&[]).await?;
            collect_small_text(page).await?;

            page.click("button", "Set").await?;
            page.wait_for_response("set city Oslo", "success").await?;
            collect_small_text(page).await?;

            page.click_node_button(leader, "Kill").await?;
            page.wait_for_leader_except(&[leader]).await?;
            page.click("button", "Pause").await?;
            page.click("button", "Split network").await?;
            wait_for_frames(page, 5).await?;
            assert_eq!(collect_small_text(page).await?, Vec::<String>::new(), "{size:?}");
        }
        Ok(())
    };
    Window::LAPTOP.with_site(scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn no_step_of_a_lesson_has_small_text() -> Outcome {
    let walk_through_lesson = format!(
        "() => {{
            const smallText = ({SMALL_TEXT})();
            if (document.querySelector('.guide[data-kind=after]')) return smallText;
            document.querySelector('.answer:enabled, #guide-next')?.click();
        }}"
    );

    let scenario = async |page: &Page| {
        page.resize(1280, 720).await?;

        let mut problems = Vec::new();
        for lesson in sweep::sample(4, LESSONS) {
            page.open_app(&format!("?lesson={}&projector", lesson.id)).await?;
            page.find("region", "Guide").await?;
            wait_for_frames(page, 5).await?;

            let walk = page.wait_for_js("the end of the lesson", &walk_through_lesson, &[]);
            let texts: Vec<String> = serde_json::from_value(page.fast_forward(walk).await?)?;
            problems.extend(texts.iter().map(|text| format!("{}: {text}", lesson.id)));
        }
        assert!(problems.is_empty(), "{problems:#?}");
        Ok(())
    };
    Window::LAPTOP.with_site(scenario).await
}

/// Scans the page, and returns all the small text that this and earlier calls have found.
async fn collect_small_text(page: &Page) -> WebDriverResult<Vec<String>> {
    Ok(serde_json::from_value(page.run_js(&format!("return (\n{SMALL_TEXT})()")).await?)?)
}
