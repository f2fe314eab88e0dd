//! On a slide of any size, you can read whatever a step is about, and the cards still work.

use driver::{Outcome, Page, Window};
use kvorum_course::demonstrations;
use kvorum_course::{LESSONS, Lesson, walkthrough_fragment};
use kvorum_playground::director::Demonstration;
use serde_json::Value;
use thirtyfour::Key;

use super::lesson_subjects::{keys_by_step, problems_in, subject_as_json, subjects_of};

const USUAL_FRAME: Window = Window { width: 920, height: 560, ..Window::LAPTOP };
const SMALLEST_FRAME: Window = Window { width: 640, height: 360, ..Window::LAPTOP };

async fn open_slide(page: &Page, query: &str) -> Outcome {
    page.open_app(&format!("?embed=slide&speed=2000{query}")).await?;
    page.wait_for_js("the first step", "() => !!document.querySelector('[data-step]')", &[])
        .await?;
    Ok(())
}

/// Plays the lesson that `query` opens, whose file is `text`, and lists the problems of its steps.
async fn problems_in_lesson(page: &Page, query: &str, text: &str) -> Outcome<Vec<String>> {
    open_slide(page, query).await?;

    let Lesson { heading, steps, .. } = Lesson::parse(text)?;
    let keys = keys_by_step(text);
    let subjects: Vec<Value> =
        steps.iter().zip(&keys).map(|(step, keys)| subject_as_json(step, keys)).collect();
    problems_in(page, heading.id.as_str(), &subjects).await
}

async fn assert_built_in_slides_are_readable(window: Window) -> Outcome {
    let scenario = async |page: &Page| {
        let mut problems = Vec::new();
        for entry in LESSONS {
            let query = format!("&lesson={}", entry.id);
            problems.extend(problems_in_lesson(page, &query, entry.text).await?);
        }

        for (id, demonstration) in demonstrations::IDS {
            open_slide(page, &format!("&demonstration={id}")).await?;
            let subjects = if Demonstration::OF_CLIENTS.contains(&demonstration) {
                subjects_of(demonstration)
            } else {
                subjects_of_run(page).await?
            };
            problems.extend(problems_in(page, id, &subjects).await?);
        }
        assert!(problems.is_empty(), "{problems:#?}");
        Ok(())
    };
    window.with_site(scenario).await
}

/// Each step of a classic demonstration is about all of its nodes.
async fn subjects_of_run(page: &Page) -> Outcome<Vec<Value>> {
    let subjects = "return [...document.querySelectorAll('.slide-dots i')].map(() =>
        ({ isDemonstration: true, nodes: [1, 2, 3, 4, 5], clients: [], keys: [], entries: [] }))";
    let subjects: Vec<Value> = serde_json::from_value(page.run_js(subjects).await?)?;
    assert!(subjects.len() > 1);
    Ok(subjects)
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_subject_of_every_step_is_visible_on_a_slide_of_the_usual_size() -> Outcome {
    assert_built_in_slides_are_readable(USUAL_FRAME).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_subject_of_every_step_is_visible_on_the_smallest_slide() -> Outcome {
    assert_built_in_slides_are_readable(SMALLEST_FRAME).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_teachers_long_texts_and_nine_nodes_fit_on_a_slide() -> Outcome {
    let long_text = "The leader copies the entry to all of the other nodes. ".repeat(10);
    let choice = "Only once the leader has heard from a majority of all nine nodes";
    let lesson = format!(
        "# Nine nodes\n# A summary.\n#id nine\n#chapter logs\ncluster 9 seed 1\n\
         #: {long_text}\n#show n1 n2 n3 n4 n5 n6 n7 n8 n9, entry 2, client\n\
         wait leader\nset city Oslo\nwait agree\n\
         #predict {long_text}\n#choice {choice} :: right\n#choice {choice}, twice :: wrong\n\
         #choice {choice}, or later :: wrong\n#choice {choice}, or never :: wrong\n\
         #because {long_text}\n#show n1 n9, entry 2\n"
    );

    let scenario = async |page: &Page| {
        let query = format!("#{}", walkthrough_fragment(&lesson));
        assert_eq!(problems_in_lesson(page, &query, &lesson).await?, [""; 0]);
        Ok(())
    };
    SMALLEST_FRAME.with_site(scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_slide_scales_with_its_frame_and_its_cards_still_work() -> Outcome {
    const IS_CANVAS_SHARP: &str = "() => {
        const canvas = document.querySelector('#stage-canvas');
        return canvas.width >= canvas.getBoundingClientRect().width * devicePixelRatio - 1;
    }";
    const KILL_OPACITY: &str =
        "return getComputedStyle(document.querySelector('#card-2 .power')).opacity";

    let scenario = async |page: &Page| {
        page.open_app("?embed=slide&seed=42&nodes=3&paused").await?;
        let small = page.bounds_of("group", "n1").await?;

        // Three times the size makes a card three times as large.
        page.resize(1920, 1080).await?;
        page.wait_for_js("a sharp canvas", IS_CANVAS_SHARP, &[]).await?;
        let large = page.bounds_of("group", "n1").await?;
        assert!((large.width - 3.0 * small.width).abs() < 3.0, "{small:?}, {large:?}");

        // A click lands on the link that's under the pointer.
        let link = page.midpoint_between_cards(2, 3).await?;
        page.send_mouse_event("mousePressed", link).await?;
        page.send_mouse_event("mouseReleased", link).await?;
        page.find("dialog", "Link between n2 and n3").await?;
        page.press_keys(Key::Escape).await?;
        page.wait_until_gone("dialog", "Link between n2 and n3").await?;

        // A card's buttons appear when the keyboard reaches them.
        page.move_mouse_to((1.0, 1.0)).await?;
        assert_eq!(page.run_js(KILL_OPACITY).await?, "0");
        page.tab_to("button", "Kill n2").await?;
        assert_eq!(page.run_js(KILL_OPACITY).await?, "1");
        page.press_keys(Key::Enter).await?;
        page.wait_for_text_in("group", "n2", "Down").await?;
        Ok(())
    };
    SMALLEST_FRAME.with_site(scenario).await
}
