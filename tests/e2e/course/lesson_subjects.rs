//! On a small projector, a class can see whatever a lesson's step is about.

use std::collections::BTreeSet;

use driver::{Outcome, Page, Window};
use kvorum_course::{LESSONS, Lesson, LessonStep};
use serde_json::{Value, json};

const PROJECTOR: Window = Window { width: 1280, height: 720, ..Window::LAPTOP };

/// JavaScript that plays one step and lists what's wrong with its picture.
const CHECK_STEP: &str = include_str!("lesson_subjects.js");

fn subject_as_json(step: &LessonStep) -> Value {
    let subject = step.subject();
    let clients: Vec<String> = step.client_names().iter().map(ToString::to_string).collect();
    let nodes: Vec<u32> = subject.nodes.iter().map(|node| node.0).collect();
    let entries: BTreeSet<u64> = subject.entries.iter().flat_map(|it| it.first..=it.last).collect();
    json!({
        "nodes": nodes,
        "entries": entries,
        "client": subject.client,
        "clients": clients,
        "progress": subject.progress,
        "history": subject.history,
    })
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_subject_of_every_step_is_visible_uncovered_and_whole() -> Outcome {
    let scenario = async |page: &Page| {
        let mut problems = Vec::new();
        for entry in LESSONS {
            page.open_app(&format!("?lesson={}&projector", entry.id)).await?;
            page.wait_for_text_in("region", "Guide", "Step 1 of").await?;

            for (number, step) in (1..).zip(&Lesson::parse(entry.text)?.steps) {
                let subject = subject_as_json(step);
                let script = format!("return (\n{CHECK_STEP})({number}, {subject})");
                let found: Vec<String> = serde_json::from_value(page.run_js(&script).await?)?;
                problems.extend(found.iter().map(|it| format!("{} {number}: {it}", entry.id)));
            }
        }
        assert!(problems.is_empty(), "{problems:#?}");
        Ok(())
    };
    PROJECTOR.with_site(scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_conditional_request_and_the_nodes_are_whole_in_watch_play_and_study_modes() -> Outcome {
    const STEP: usize = 8;
    let subject = json!({ "nodes": [1, 2, 3], "entries": [], "client": true, "clients": [] });
    let script = format!("return (\n{CHECK_STEP})({STEP}, {subject})");

    for window in [Window::LAPTOP, Window::SHORT_PHONE] {
        let scenario = async |page: &Page| {
            for mode in ["watch", "play", "study"] {
                page.open_app(&format!("?lesson=lost-response&step={STEP}&mode={mode}")).await?;
                page.wait_for_text("set counter 2 if revision 3").await?;

                assert_eq!(page.run_js(&script).await?, json!([]), "in {mode} mode");
            }
            Ok(())
        };
        window.with_site(scenario).await?;
    }
    Ok(())
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_first_step_shows_a_node_above_its_client_and_nothing_unexplained() -> Outcome {
    let scenario = async |page: &Page| {
        page.wait_for_text_in("group", "n1", "Leader").await?;

        let view = page.bounds_of("main", "Cluster view").await?;
        let node = page.bounds_of("group", "n1").await?;
        let client = page.bounds_of("button", "You").await?;
        let middle = view.x + view.width / 2.0;
        for part in [&node, &client] {
            assert!((part.x + part.width / 2.0 - middle).abs() < 2.0, "{part:?} in {view:?}");
        }
        assert!((node.y..node.y + node.height).contains(&(view.y + view.height / 2.0)), "{node:?}");

        // The announcements for screen readers are in the text too, but aren't shown.
        let shown_text =
            "document.querySelectorAll('[aria-live].hidden').forEach(it => it.remove());
            return document.querySelector('.page').innerText";
        let text = page.run_js(shown_text).await?;
        let text = text.to_string().to_lowercase();
        for word in ["term 1", "quorum", "no-op", "committed"] {
            assert!(!text.contains(word), "“{word}” is in {text}");
        }
        Ok(())
    };
    PROJECTOR.open("?lesson=one-copy&projector&speed=2000", scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn both_attempts_to_take_the_lock_can_be_read_and_the_loser_is_struck_through() -> Outcome {
    const STRIKES: &str = "return [...document.querySelectorAll('tr[data-node=\"1\"] code')]
        .filter(it => it.textContent.includes('→'))
        .map(it => `${it.textContent.split('→')[1]} ${getComputedStyle(it).textDecorationLine}`)";

    let scenario = async |page: &Page| {
        page.wait_for_text_in("region", "Log table", "condition failed").await?;

        assert_eq!(page.run_js(STRIKES).await?, json!(["Ada none", "Bob line-through"]));
        Ok(())
    };
    PROJECTOR.open("?lesson=state-machine&step=4&projector&speed=2000", scenario).await
}
