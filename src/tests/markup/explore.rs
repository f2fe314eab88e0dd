//! The contents of the dialog *Explore*.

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

fn finds(words: &str, shortcut: Shortcut) -> bool {
    let rows = matching_commands(commands(&[], &Keymap::default()), words);
    rows.iter().any(|row| row.action == CommandAction::Shortcut(shortcut))
}

/// Opens a run, and goes to its end.
fn play(archive: Archive) -> Playground {
    let mut playground = Playground::new(1, 1);
    for input in [Input::Open(Box::new(Archive { playing: false, ..archive })), Input::SeekEnd] {
        playground.apply(input).expect("the run opens");
        while playground.progress().is_some() {
            playground.apply(Input::Advance(RealTime::ZERO)).expect("the run plays");
        }
    }
    assert!(!playground.has_diverged());
    playground
}

fn views(scene: ThumbnailScene) -> Vec<View> {
    let mut player = ThumbnailRunner::new(scene, false);
    loop {
        if let Some(views) = player.advance() {
            return views.to_vec();
        }
    }
}

#[test]
fn every_item_of_explore_is_found_by_its_name_and_opens() {
    for item in Topic::ALL.into_iter().flat_map(Topic::items) {
        assert!(finds(item.title, item.shortcut), "{}", item.title);
        match item.scene {
            ThumbnailScene::Counterexample(rule) => {
                let archive = COUNTEREXAMPLES[rule as usize].archive().expect("a run");
                assert!(play(archive).view().summary.violation.is_some(), "{}", item.title);
                assert!(finds(rule.about().name, item.shortcut), "{}", item.title);
            }
            ThumbnailScene::Incident(incident) => {
                let mut playground = Playground::new(1, 1);
                let story = Lesson::parse(Entry::named(incident.id).expect("a story").text)
                    .expect("a talk");
                LessonTranscript::run_in(&story, &mut playground);
                assert_eq!(story.heading.title, item.title);
                let picture = &views(item.scene)[0];
                assert_eq!(
                    playground.view().summary.violation.is_some(),
                    picture.summary.violation.is_some(),
                    "{}",
                    item.title
                );
                assert!(finds("incident", item.shortcut) && finds(&item.label, item.shortcut));
            }
            ThumbnailScene::Course(_) | ThumbnailScene::Exercise(_) => {}
        }
        match item.shortcut {
            Shortcut::Course(id) => assert!(Entry::named(id).is_some()),
            Shortcut::Exercise(id) => assert!(Exercise::named(id).is_some()),
            other => assert_eq!(other, Shortcut::CompareProtocols),
        }
    }
    assert!(Topic::ALL.into_iter().all(|topic| finds(topic.title(), Shortcut::Topic(topic))));
    for (title, ..) in TERMINAL_COMMANDS {
        assert!(finds(title, Shortcut::Topic(Topic::OwnProgram)), "{title}");
    }
}

#[test]
fn the_picture_of_a_counterexample_breaks_on_the_left_only() {
    for item in Topic::Counterexamples.items() {
        let is_broken = views(item.scene).into_iter().map(|view| view.summary.violation.is_some());
        assert!(is_broken.eq([true, false]), "{}", item.title);
    }
}

#[test]
fn every_item_of_the_course_has_a_picture_without_the_engine() {
    for entry in LESSONS.iter().chain(CHALLENGES) {
        assert_eq!(views(ThumbnailScene::Course(entry)).len(), 1, "{}", entry.id);
    }
    for item in Topic::BuildIt.items() {
        assert!(views(item.scene)[0].clock.events > 0, "{}", item.title);
    }
}
