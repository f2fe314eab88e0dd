//! The contents of the *Explore* dialog.

use kvorum_course::{
    CHALLENGES, COUNTEREXAMPLES, Entry, Exercise, LESSONS, Lesson, LessonTranscript,
    ThumbnailRunner, ThumbnailScene,
};
use kvorum_determinism::time::RealTime;
use kvorum_playground::view::View;
use kvorum_playground::{Archive, Input, Playground};

use crate::app::commands::list::{CommandAction, commands, matching_commands};
use crate::model::explore::{TERMINAL_COMMANDS, Topic};
use crate::model::keys::Shortcut;
use crate::model::keys::keymap::Keymap;

/// Whether searching the command palette for `query` finds a command that triggers `shortcut`.
fn palette_finds(query: &str, shortcut: Shortcut) -> bool {
    let rows = matching_commands(commands(&[], &Keymap::default()), query);
    rows.iter().any(|row| row.action == CommandAction::Shortcut(shortcut))
}

/// Opens a run, and goes to its end.
fn replay_to_end(archive: Archive) -> Playground {
    let mut playground = Playground::new(1, 1);
    for input in [Input::open(Archive { playing: false, ..archive }), Input::SeekEnd] {
        playground.apply(input).expect("the run opens");
        while playground.progress().is_some() {
            playground.apply(Input::Advance(RealTime::ZERO)).expect("the run plays");
        }
    }
    assert!(!playground.has_diverged());
    playground
}

/// Runs a scene, and returns the clusters that its thumbnail shows, from left to right.
fn thumbnail_views(scene: ThumbnailScene) -> Vec<View> {
    let mut runner = ThumbnailRunner::new(scene, false);
    loop {
        if let Some(views) = runner.advance() {
            return views.to_vec();
        }
    }
}

#[test]
fn the_palette_finds_every_item_by_its_title() {
    for item in Topic::ALL.into_iter().flat_map(Topic::items) {
        assert!(palette_finds(item.title, item.shortcut), "{}", item.title);
    }
}

#[test]
fn the_palette_finds_every_topic_by_its_title() {
    for topic in Topic::ALL {
        assert!(palette_finds(topic.title(), Shortcut::Topic(topic)), "{}", topic.title());
    }
}

#[test]
fn searching_for_a_terminal_command_finds_the_topic_that_lists_it() {
    for (title, ..) in TERMINAL_COMMANDS {
        assert!(palette_finds(title, Shortcut::Topic(Topic::OwnProgram)), "{title}");
    }
}

#[test]
fn the_palette_finds_a_counterexample_by_the_name_of_its_rule() {
    for item in Topic::ALL.into_iter().flat_map(Topic::items) {
        let ThumbnailScene::Counterexample(rule) = item.scene else { continue };

        assert!(palette_finds(rule.about().name, item.shortcut), "{}", item.title);
    }
}

#[test]
fn the_palette_finds_an_incident_by_its_label_or_the_word_incident() {
    for item in Topic::ALL.into_iter().flat_map(Topic::items) {
        let ThumbnailScene::Incident(_) = item.scene else { continue };

        assert!(palette_finds(&item.label, item.shortcut), "{}", item.title);
        assert!(palette_finds("incident", item.shortcut), "{}", item.title);
    }
}

#[test]
fn every_item_links_to_content_that_exists() {
    for item in Topic::ALL.into_iter().flat_map(Topic::items) {
        match item.shortcut {
            Shortcut::Course(id) => assert!(Entry::named(id).is_some(), "{}", item.title),
            Shortcut::Exercise(id) => assert!(Exercise::named(id).is_some(), "{}", item.title),
            other => assert_eq!(other, Shortcut::CompareProtocols),
        }
    }
}

#[test]
fn every_counterexample_ends_in_a_violation() {
    for item in Topic::ALL.into_iter().flat_map(Topic::items) {
        let ThumbnailScene::Counterexample(rule) = item.scene else { continue };

        let playground = replay_to_end(COUNTEREXAMPLES[rule as usize].archive().expect("a run"));

        assert!(playground.view().summary.violation.is_some(), "{}", item.title);
    }
}

#[test]
fn the_title_and_thumbnail_of_an_incident_match_its_lesson() {
    for item in Topic::ALL.into_iter().flat_map(Topic::items) {
        let ThumbnailScene::Incident(incident) = item.scene else { continue };
        let entry = Entry::named(incident.id).expect("the incident's lesson");
        let lesson = Lesson::parse(entry.text).expect("a valid lesson");
        assert_eq!(lesson.heading.title, item.title);

        // The thumbnail shows a violation if and only if the lesson ends with one.
        let mut playground = Playground::new(1, 1);
        LessonTranscript::run_in(&lesson, &mut playground);
        let thumbnail = &thumbnail_views(item.scene)[0];
        assert_eq!(
            playground.view().summary.violation.is_some(),
            thumbnail.summary.violation.is_some(),
            "{}",
            item.title
        );
    }
}

/// The thumbnail shows two clusters side by side, first without the rule and then with it.
#[test]
fn the_thumbnail_of_a_counterexample_shows_a_violation_only_on_the_left() {
    for item in Topic::Counterexamples.items() {
        let has_violation =
            thumbnail_views(item.scene).into_iter().map(|view| view.summary.violation.is_some());
        assert!(has_violation.eq([true, false]), "{}", item.title);
    }
}

#[test]
fn every_lesson_and_challenge_has_a_thumbnail_without_the_javascript_engine() {
    for entry in LESSONS.iter().chain(CHALLENGES) {
        assert_eq!(thumbnail_views(ThumbnailScene::Course(entry)).len(), 1, "{}", entry.id);
    }
}

#[test]
fn the_thumbnail_of_the_lock_lesson_marks_only_the_outdated_holder() {
    let views = thumbnail_views(ThumbnailScene::Course(Entry::named("locks").unwrap()));

    let svg = kvorum_render::thumbnail::thumbnail(&views);

    assert!(svg.contains(">A</text>") && svg.contains(">B</text>"), "{svg}");
    assert_eq!(svg.matches("stroke='var(--fault)'").count(), 1, "{svg}");
}

#[test]
fn every_exercise_has_a_thumbnail_of_a_started_run_without_the_javascript_engine() {
    for item in Topic::BuildIt.items() {
        assert!(thumbnail_views(item.scene)[0].clock.events > 0, "{}", item.title);
    }
}
