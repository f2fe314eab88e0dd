//! Text moves no card, and no sentence is cut: in each step of a lesson, and on the suggested path.

use driver::states::resize_and_wait_for_layout;
use driver::{Outcome, Page, Window};
use kvorum_course::{CHALLENGES, LESSONS, REMEDIES, STORIES};
use test_support::sweep;
use thirtyfour::error::WebDriverResult;

const SCREENS: [((u32, u32), &str); 4] =
    [((1366, 650), ""), ((390, 664), ""), ((1280, 720), "&projector"), ((1440, 900), "")];

/// Clicks through whatever the address begins. Returns a line for each problem.
async fn problems(
    page: &Page,
    (size, screen): ((u32, u32), &str),
    query: &str,
    text: &str,
) -> WebDriverResult<String> {
    page.open_app(&format!("?{query}&mode=watch{screen}")).await?;
    page.find("region", text).await?;
    resize_and_wait_for_layout(page, size).await?;
    let look = format!(
        "() => {{ const {{ isOver, wrong }} = ({})(); if (isOver) return wrong; }}",
        include_str!("still.js")
    );
    let wrong = page.fast_forward(page.wait_for_js("the end", &look, &[])).await?;
    let wrong: Vec<String> = serde_json::from_value(wrong)?;
    Ok(wrong.iter().map(|problem| format!("{query}{screen} at {size:?}: {problem}\n")).collect())
}

#[tokio::test]
async fn the_course_holds_still() -> Outcome {
    let entries = LESSONS.iter().chain(CHALLENGES).chain(STORIES).chain(REMEDIES);
    let pairs = entries.flat_map(|entry| SCREENS.map(|screen| (entry, screen)));
    Window::LAPTOP
        .with_site(async |page| {
            let mut wrong = String::new();
            for (entry, screen) in sweep::sample(33, pairs) {
                let (kind, text) = if entry.is_challenge() {
                    ("challenge", "Challenge")
                } else {
                    ("lesson", "Guide")
                };
                // A tab resumes its lesson under the same address.
                let query = format!("{kind}={}&width={}", entry.id, screen.0.0);
                wrong += &problems(page, screen, &query, text).await?;
            }
            assert!(wrong.is_empty(), "{wrong}");
            Ok(())
        })
        .await
}

/// A projector suggests nothing.
#[tokio::test]
async fn the_suggested_path_holds_still() -> Outcome {
    for screen in sweep::sample(2, [SCREENS[1], SCREENS[0]]) {
        let path = async |page: &Page| {
            let wrong = problems(page, screen, "seed=3044&speed=1000", "What has just happened");
            assert_eq!(wrong.await?, "");
            Ok(())
        };
        Window::LAPTOP.with_site(path).await?;
    }
    Ok(())
}

#[tokio::test]
async fn at_a_zoom_of_150_percent_the_cluster_and_set_fit_together() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&mode=watch&paused", async |page| {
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
