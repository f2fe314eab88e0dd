//! On a small projector and on a phone, you can read whatever a step is about.

use std::collections::BTreeSet;

use driver::{Outcome, Page, Window};
use kvorum_course::demonstrations::{self, Move};
use kvorum_course::{LESSONS, Lesson, LessonStep};
use kvorum_playground::Playground;
use kvorum_playground::director::Demonstration;
use kvorum_playground::view::{EntryRange, View};
use serde_json::{Value, json};

const PROJECTOR: Window = Window { width: 1280, height: 720, ..Window::LAPTOP };

/// JavaScript that plays one step and lists what's wrong with its picture.
const CHECK_STEP: &str = include_str!("lesson_subjects.js");

/// The keys whose values a lesson's script has checked by the end of each step.
pub(super) fn keys_by_step(script: &str) -> Vec<Vec<&str>> {
    let mut steps: Vec<Vec<&str>> = Vec::new();
    for line in script.lines() {
        let words: Vec<&str> = line.split(' ').collect();
        if let ["#show", ..] = words[..] {
            steps.push(steps.last().cloned().unwrap_or_default());
        } else if let ["expect", "value", key, ..] | ["wait", "until", "value", key, ..] = words[..]
        {
            steps.last_mut().unwrap().push(key);
        }
    }
    steps
}

pub(super) fn subject_as_json(step: &LessonStep, keys: &[&str]) -> Value {
    let subject = step.subject();
    let clients: Vec<String> = step.client_names().iter().map(ToString::to_string).collect();
    let nodes: Vec<u32> = subject.nodes.iter().map(|node| node.0).collect();
    let entries: BTreeSet<u64> = subject.entries.iter().flat_map(|it| it.first..=it.last).collect();
    let range_as_json = |range: &EntryRange| json!({ "first": range.first, "last": range.last, "node": range.node.map(|node| node.0) });
    json!({
        "ranges": Vec::from_iter(subject.entries.iter().map(range_as_json)),
        "nodes": nodes,
        "entries": entries,
        "keys": keys,
        "client": subject.client,
        "clients": clients,
        "progress": subject.progress,
        "history": subject.history,
    })
}

/// Plays through the open lesson or demonstration, and lists the problems of its steps.
pub(super) async fn problems_in(
    page: &Page,
    name: &str,
    subjects: &[Value],
) -> Outcome<Vec<String>> {
    let mut problems = Vec::new();
    for (number, subject) in (1..).zip(subjects) {
        let script = format!("return (\n{CHECK_STEP})({number}, {subject})");
        let found: Vec<String> = serde_json::from_value(page.run_js(&script).await?)?;
        problems.extend(found.iter().map(|it| format!("{name} {number}: {it}")));
    }
    Ok(problems)
}

async fn assert_lessons_are_readable(window: Window, query: &str) -> Outcome {
    let scenario = async |page: &Page| {
        let mut problems = Vec::new();
        for entry in LESSONS {
            page.open_app(&format!("?lesson={}{query}", entry.id)).await?;
            page.wait_for_text_in("region", "Guide", "Step 1 of").await?;

            let keys = keys_by_step(entry.text);
            let steps = Lesson::parse(entry.text)?.steps;
            let subjects: Vec<Value> =
                steps.iter().zip(&keys).map(|(step, keys)| subject_as_json(step, keys)).collect();
            problems.extend(problems_in(page, entry.id, &subjects).await?);
        }
        assert!(problems.is_empty(), "{problems:#?}");
        Ok(())
    };
    window.with_site(scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_subject_of_every_step_is_visible_uncovered_and_whole_on_a_projector() -> Outcome {
    assert_lessons_are_readable(PROJECTOR, "&projector").await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_subject_of_every_step_is_visible_uncovered_and_whole_on_a_phone() -> Outcome {
    assert_lessons_are_readable(Window::SHORT_PHONE, "&mode=watch").await
}

/// Runs a demonstration natively to find out which of its steps cite an entry.
pub(super) fn subjects_of(demonstration: Demonstration) -> Vec<Value> {
    let mut playground = Playground::new(5, 42);
    demonstrations::start(&mut playground, demonstration).unwrap();

    let mut subjects = Vec::new();
    while let Some(page) = demonstrations::page(&playground) {
        let View { clock, committed, .. } = playground.view();
        if !clock.playing {
            let store = committed.unwrap().entries;
            let keys: Vec<&String> = store.iter().map(|(key, _)| key).collect();
            subjects.push(json!({
                "isDemonstration": true,
                "nodes": [1, 2, 3, 4, 5],
                "clients": ["Ada", "Bob"],
                "keys": keys,
                "entries": [],
                "citesEntry": !page.subject.entries.is_empty(),
            }));
            assert_eq!(subjects.len(), page.number);
        }
        demonstrations::apply(&mut playground, Move::Next).unwrap();
    }
    subjects
}

#[tokio::test]
#[ignore = "thorough"]
async fn every_step_of_a_demonstration_can_be_read_on_a_projector_and_on_a_phone() -> Outcome {
    for (window, query) in [(PROJECTOR, "&projector"), (Window::SHORT_PHONE, "")] {
        let scenario = async |page: &Page| {
            page.open_app(&format!("?seed=42&speed=1000&mode=watch{query}")).await?;
            page.wait_for_leader_except(&[]).await?;
            page.click("button", "Add client").await?;

            let mut problems = Vec::new();
            for demonstration in Demonstration::OF_CLIENTS {
                let label = demonstration.label();
                // A projector offers the demonstrations below the log too.
                if query.is_empty() {
                    page.click("button", "Actions for Ada").await?;
                }
                page.click("button", label).await?;
                page.wait_for_text_in("region", "Guide", "1 of").await?;
                problems.extend(problems_in(page, label, &subjects_of(demonstration)).await?);
            }
            assert!(problems.is_empty(), "{problems:#?}");
            Ok(())
        };
        window.with_site(scenario).await?;
    }
    Ok(())
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_solved_challenge_shows_the_keys_that_it_is_about() -> Outcome {
    const ARE_GOALS_MET: &str = "() => !document.querySelector('.goals [data-is=open]')";
    const KEYS_ON_LEADER: &str =
        "return [...document.querySelectorAll('[data-role=leader] .pair-key')]
        .map(it => it.innerText).sort()";

    let scenario = async |page: &Page| {
        for (id, keys) in [
            ("lingering-lock", json!(["counter", "lock"])),
            ("missing-money", json!(["checking", "savings"])),
        ] {
            page.open_app(&format!("?challenge={id}&projector&speed=2000")).await?;
            page.click("button", "Show the solution").await?;
            page.click("button", "Show it").await?;
            page.fast_forward(page.wait_for_js("every goal", ARE_GOALS_MET, &[])).await?;

            assert_eq!(page.run_js(KEYS_ON_LEADER).await?, keys, "{id}");
        }
        Ok(())
    };
    PROJECTOR.with_site(scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_conditional_request_and_the_nodes_are_whole_in_watch_play_and_study_modes() -> Outcome {
    const STEP: usize = 8;
    let subject =
        json!({ "nodes": [1, 2, 3], "entries": [], "keys": [], "client": true, "clients": [] });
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
