//! Changing text never moves a card or gets truncated, in the course or on the suggested path.

use driver::states::resize_and_wait_for_layout;
use driver::{Outcome, Page, Window};
use kvorum_course::{CHALLENGES, LESSONS, REMEDIES, STORIES};
use test_support::sweep;
use thirtyfour::error::WebDriverResult;

/// A window's size, and the URL parameters that go with it.
type Screen = ((u32, u32), &'static str);

const SHORT_LAPTOP: Screen = ((1366, 650), "");
const PHONE: Screen = ((390, 664), "");
const PROJECTOR: Screen = ((1280, 720), "&projector");
const LAPTOP: Screen = ((1440, 900), "");

/// Opens `query`, waits for `region`, and clicks through to the end. Returns a line for each card
/// that moved and each text that was truncated.
async fn find_layout_shifts(
    page: &Page,
    (size, screen): Screen,
    query: &str,
    region: &str,
) -> WebDriverResult<String> {
    page.open_app(&format!("?{query}&mode=watch{screen}")).await?;
    page.find("region", region).await?;
    resize_and_wait_for_layout(page, size).await?;
    let advance_until_end = format!(
        "() => {{ const {{ isOver, wrong }} = ({})(); if (isOver) return wrong; }}",
        include_str!("still.js")
    );
    let problems = page.fast_forward(page.wait_for_js("the end", &advance_until_end, &[])).await?;
    let problems: Vec<String> = serde_json::from_value(problems)?;
    Ok(problems.iter().map(|problem| format!("{query}{screen} at {size:?}: {problem}\n")).collect())
}

/// Each screen has its own test, because this takes minutes and tests run side by side.
async fn assert_course_stays_still(screen: Screen) -> Outcome {
    let entries = LESSONS.iter().chain(CHALLENGES).chain(STORIES).chain(REMEDIES);
    Window::LAPTOP
        .with_site(async |page| {
            let mut problems = String::new();
            for entry in sweep::sample(33, entries) {
                let (kind, region) = if entry.is_challenge() {
                    ("challenge", "Challenge")
                } else {
                    ("lesson", "Guide")
                };

                let query = format!("{kind}={}", entry.id);
                problems += &find_layout_shifts(page, screen, &query, region).await?;
            }
            assert!(problems.is_empty(), "{problems}");
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn no_step_of_the_course_moves_a_card_or_truncates_text_on_a_short_laptop() -> Outcome {
    assert_course_stays_still(SHORT_LAPTOP).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn no_step_of_the_course_moves_a_card_or_truncates_text_on_a_phone() -> Outcome {
    assert_course_stays_still(PHONE).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn no_step_of_the_course_moves_a_card_or_truncates_text_on_a_projector() -> Outcome {
    assert_course_stays_still(PROJECTOR).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn no_step_of_the_course_moves_a_card_or_truncates_text_on_a_laptop() -> Outcome {
    assert_course_stays_still(LAPTOP).await
}

/// Covers a phone and a short laptop. Projector mode has no suggestions.
#[tokio::test]
#[ignore = "thorough"]
async fn following_the_suggestions_moves_no_card_and_truncates_no_text() -> Outcome {
    for screen in sweep::sample(2, [PHONE, SHORT_LAPTOP]) {
        let path = async |page: &Page| {
            let problems =
                find_layout_shifts(page, screen, "seed=3044&speed=1000", "What has just happened");
            assert_eq!(problems.await?, "");
            Ok(())
        };
        Window::LAPTOP.with_site(path).await?;
    }
    Ok(())
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_cluster_caption_and_set_button_fit_at_150_percent_zoom() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&mode=watch&paused", async |page| {
            // Common laptop windows, divided by 1.5.
            for size in [(911, 433), (853, 480), (960, 520)] {
                resize_and_wait_for_layout(page, size).await?;
                for (role, name) in [
                    ("main", "Cluster view"),
                    ("region", "What has just happened"),
                    ("button", "Set"),
                ] {
                    let area = page.bounds_of(role, name).await?;
                    assert!(
                        area.y + area.height <= f64::from(size.1),
                        "{name} at {size:?}: {area:?}"
                    );
                }
            }
            Ok(())
        })
        .await
}
