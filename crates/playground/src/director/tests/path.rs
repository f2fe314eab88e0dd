//! The series of steps that *Try next* suggests to a new user.

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::RealTime;
use kvorum_sim::cluster::Action;
use test_support::sweep;

use super::Viewer;
use crate::Input;
use crate::director::BeatKind::{
    CaughtUp, Committed, Discarded, Elected, GaveUp, Heartbeats, Stuck,
};
use crate::director::Suggestion;
use crate::view::Speed;

/// Takes each suggestion after a delay, up to the lessons. Returns their labels.
fn click_all_suggestions(viewer: &mut Viewer, mut delay: impl FnMut() -> RealTime) -> Vec<String> {
    let mut labels = Vec::new();
    loop {
        while viewer.suggestion().is_none() {
            viewer.next_frame();
            assert!(viewer.clock < RealTime::from_secs(600), "{labels:?} {}", viewer.transcript());
        }
        viewer.watch_for(delay());
        match viewer.suggestion() {
            Some(Suggestion::Lessons) => return labels,
            Some(Suggestion::Act(label, actions)) => {
                if let Action::Partition(sides) = &actions[0] {
                    assert!(
                        sides[0].iter().all(|node| label.contains(&node.to_string())),
                        "{label}"
                    );
                }
                viewer.playground.apply(Input::Together(actions)).unwrap();
                viewer.observe();
                labels.push(label);
            }
            Some(Suggestion::AddNode) => {
                let add = Action::Add(viewer.playground.next_node());
                viewer.playground.apply(Input::Act(add)).unwrap();
                viewer.observe();
                labels.push("Add node".to_string());
            }
            None => {}
        }
        assert!(labels.len() < 12, "{labels:?}");
    }
}

#[test]
fn the_minority_loses_its_write_however_fast_the_path_is_clicked() {
    // Twelve seeds cover every pair of speed and delay. Speed 0 is automatic.
    for chance in 0..sweep::size(12, 60) {
        let mut rng = Rng::new(chance, 0);
        let mut viewer = Viewer { frame: RealTime::from_millis(100), ..Viewer::new(chance) };
        let speed = [0, 0, 0, 1_000][chance as usize % 4];
        viewer.playground.apply(Input::Speed(Speed::new(speed))).unwrap();
        let max_delay = [0, 2_000, 12_000][chance as usize % 3];

        let labels =
            click_all_suggestions(&mut viewer, || RealTime::from_millis(rng.range(0..=max_delay)));

        // The same steps are suggested, and the key moments get captions.
        let verbs: Vec<&str> = labels.iter().filter_map(|label| label.split(' ').next()).collect();
        assert_eq!(
            verbs,
            ["Set", "Kill", "Get", "Set", "Bring", "Split", "Set", "Heal", "Add"],
            "{labels:?}"
        );
        viewer.assert_seen_in_order(&[Committed, Elected, GaveUp, Discarded]);
        if speed == 0 {
            viewer.assert_seen_in_order(&[Heartbeats, CaughtUp, Stuck, Discarded]);
        }

        // The write to the minority, Lima, is discarded, and the majority's Cairo remains.
        let (_, discarded) = viewer.beats.iter().find(|(_, beat)| beat.kind == Discarded).unwrap();
        assert!(discarded.text.contains("replace `city = Lima` with"), "{}", discarded.text);
        assert!(
            discarded.text.ends_with("so no acknowledged write is lost."),
            "{}",
            discarded.text
        );
        for node in viewer.playground.view().nodes {
            assert_eq!(*node.store, [("city".to_string(), "Cairo".to_string())]);
        }
    }
}

#[test]
fn restarts_are_suggested_until_a_majority_is_running() {
    let mut viewer = Viewer::new(1);
    for node in 1..=5 {
        viewer.run_command(&format!("kill n{node}"));
    }

    let labels = click_all_suggestions(&mut viewer, || RealTime::ZERO);

    assert_eq!(labels[..4], ["Bring n1 back", "Bring n2 back", "Bring n3 back", "Set city = Oslo"]);
}

#[test]
fn the_first_caption_of_each_kind_stays_long_enough_to_be_read() {
    // Run 14 has a split vote, and the next term's candidate wins quickly.
    for chance in (0..sweep::size(2, 40)).chain([14]) {
        let mut viewer = Viewer::new(chance);
        click_all_suggestions(&mut viewer, || RealTime::from_secs(20));

        let mut shown_kinds = Vec::new();
        for [(shown_at, beat), (replaced_at, next)] in viewer.beats.array_windows() {
            // A second candidate makes the sentence about the first one false.
            if !shown_kinds.contains(&beat.kind) && next.kind != beat.kind {
                let reading_time = crate::director::time_to_read(&beat.text) - viewer.frame;
                assert!(
                    *replaced_at - *shown_at >= reading_time,
                    "{}: {}",
                    beat.text,
                    viewer.transcript()
                );
            }
            shown_kinds.push(beat.kind);
        }
    }
}
