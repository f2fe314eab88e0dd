//! Gives the demonstrations with clients as a lecturer would, on the script and off it.

mod ledger;
mod requests;
mod truth;

use std::panic::catch_unwind;

use expect_test::expect;
use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_raft::NodeId;
use test_support::sweep;

pub(super) use self::truth::check_caption;
use super::Viewer;
use crate::director::{BeatKind, Demonstration};
use crate::tests::driver::{
    apply_and_wait, open_in_new_playground, playground_after_script, try_command,
};
use crate::view::{MessageContent, RowOutcome, Speed, StoryMove, StoryPage};
use crate::{Input, ViewSource, demonstrations};

/// Seeds that have failed before.
const REGRESSION_SEEDS: [u64; 1] = [169];

const BACK_TO_SCRIPT: &str = "Back to the script";

impl Viewer {
    /// Starts a demonstration on a new cluster, as the app does.
    fn of_story(demonstration: Demonstration, nodes: u32, seed: u64) -> Self {
        let mut viewer = Self { frame: RealTime::from_millis(50), ..Self::with_seed(nodes, seed) };
        viewer.start(demonstration);
        viewer.input(Input::Play);
        viewer
    }

    fn input(&mut self, input: Input) {
        apply_and_wait(&mut self.playground, input).unwrap();
        self.check_everything();
    }

    fn check_everything(&mut self) {
        self.observe();
        truth::assert_view_is_true(&self.playground);
    }

    fn page(&self) -> StoryPage {
        self.playground.view().story.unwrap()
    }

    /// Watches for at most this many frames, or until playback pauses.
    fn watch_step(&mut self, frames: u64) {
        for _ in 0..frames {
            if !self.playground.is_playing() {
                return;
            }
            let revision = self.playground.revision();
            self.next_frame();
            if self.playground.revision() != revision {
                truth::assert_view_is_true(&self.playground);
            }
        }
    }

    /// Presses PgDn and watches until the demonstration pauses, which must take at most 40 seconds.
    fn page_down(&mut self) {
        self.input(Input::Story(StoryMove::Next));
        self.watch_step(800);
        assert!(!self.playground.is_playing(), "{}", self.transcript());
    }

    fn page_down_to(&mut self, number: usize) {
        while self.page().number < number {
            self.page_down();
            assert_ne!(self.page().next_label, BACK_TO_SCRIPT, "{}", self.transcript());
        }
    }

    /// The rows of the log's list, one on each line.
    fn log_list(&self) -> String {
        let view = self.playground.view();
        let lines = view.log_list.unwrap().rows.into_iter().map(|row| {
            let card = view.clients.iter().find(|card| Some(card.id) == row.sender);
            let sender = card.map_or("-", |card| &card.name);
            format!("{} {sender} {} {:?}\n", row.first, row.text, row.outcome)
        });
        lines.collect()
    }
}

#[test]
fn the_watcher_of_a_transfer_is_up_to_date_whenever_a_step_stops() {
    for (nodes, seed) in [(1, 1), (3, 1), (5, 1)] {
        let mut viewer = Viewer::of_story(Demonstration::HalfTransfer, nodes, seed);

        for number in 2..=viewer.page().count {
            viewer.page_down_to(number);

            let bob = viewer.playground.view().clients.remove(1);
            assert!(bob.belief.as_ref().unwrap().is_true, "step {number}: {bob:?}");
        }
    }
}

#[test]
fn a_demonstration_points_at_the_same_entries_in_a_restored_store() {
    let entries = |offset: u64| {
        let mut playground = playground_after_script(&format!(
            "cluster 1 seed 1\nrevision-offset {offset}\nwait leader"
        ));
        demonstrations::start(&mut playground, Demonstration::FrozenHolder).unwrap();
        playground.apply(Input::Speed(Speed::new(4_000))).unwrap();

        let mut entries = Vec::new();
        for _ in 1..playground.view().story.unwrap().count {
            apply_and_wait(&mut playground, Input::Story(StoryMove::Next)).unwrap();
            for _ in 0..100 {
                playground.apply(Input::Advance(RealTime::from_millis(100))).unwrap();
            }
            entries.push(playground.view().story.unwrap().subject.entries);
        }
        entries
    };

    assert_eq!(entries(1_000), entries(0));
}

#[test]
fn page_down_alone_shows_each_failure_and_its_cure() {
    use BeatKind::{
        Conflict, Fenced, HalfTransfer, HalfTransferSeen, LateWrite, LockExpired, LostUpdate,
    };
    let stories: [(_, &[_]); 3] = [
        (Demonstration::LostUpdate, &[LostUpdate, Conflict]),
        (Demonstration::FrozenHolder, &[BeatKind::LockDraining, LockExpired, LateWrite, Fenced]),
        (Demonstration::HalfTransfer, &[HalfTransfer, HalfTransferSeen]),
    ];

    for (demonstration, key_moments) in stories {
        for (nodes, seed) in [(1, 1), (3, 1), (3, 2), (5, 1), (5, 2)] {
            let mut viewer = Viewer::of_story(demonstration, nodes, seed);
            assert_eq!(viewer.leader(), NodeId(1));

            viewer.page_down_to(viewer.page().count);

            assert_eq!(viewer.page().next_label, "Finish");
            viewer.assert_seen_in_order(key_moments);
            viewer.input(Input::Story(StoryMove::Next));
            assert_eq!(viewer.playground.view().story, None);
        }
    }
}

#[test]
fn one_demonstration_can_follow_another_however_fast_you_press() {
    for seed in 0..12 {
        let mut viewer = Viewer::with_seed(3 + 2 * (seed as u32 % 2), seed);
        for demonstration in Demonstration::OF_CLIENTS.repeat(2) {
            demonstrations::start(&mut viewer.playground, demonstration).unwrap();

            while let Some(page) = viewer.playground.view().story {
                assert_ne!(page.next_label, BACK_TO_SCRIPT, "seed {seed}: {page:?}");
                viewer.playground.apply(Input::Story(StoryMove::Next)).unwrap();
            }
        }
    }
}

#[test]
fn the_log_list_tells_how_the_late_write_was_rejected() {
    let mut viewer = Viewer::of_story(Demonstration::FrozenHolder, 3, 1);

    viewer.page_down_to(10);

    expect![[r#"
        1 - no-op Done
        2 - no-op Done
        3 Ada take lock for 2s Done
        4 Ada report = draft Done
        5 Bob take lock for 2s Failed("held by Ada")
        6 Ada renew lock Done
        7 - lock expires Done
        8 Bob take lock for 2s Done
        9 Bob report = final, if lock is #8 Done
        10 Ada report = old, if lock is #3 Failed("it's #8")
    "#]]
    .assert_eq(&viewer.log_list());
}

#[test]
fn a_rejection_travels_back_with_its_reason() {
    let mut viewer = Viewer::of_story(Demonstration::FrozenHolder, 3, 1);
    viewer.page_down_to(2);
    viewer.input(Input::Story(StoryMove::Next));

    let refusal = MessageContent::Refusal("No: held by Ada".to_string());
    while viewer.playground.traffic().messages.iter().all(|it| it.content != refusal) {
        assert!(viewer.playground.is_playing(), "{}", viewer.transcript());
        viewer.next_frame();
    }
}

#[test]
fn a_card_shows_the_revision_that_it_read_only_if_its_write_will_need_it() {
    let mut viewer = Viewer::of_story(Demonstration::LostUpdate, 3, 1);
    let mut reads = Vec::new();

    for number in 1..=viewer.page().count {
        viewer.page_down_to(number);
        let activity = viewer.playground.view().clients[0].activity.clone();
        reads.extend(activity.filter(|it| it.request == "read counter").map(|it| it.state));
    }

    reads.dedup();
    expect!["0, 0 (#3)"].assert_eq(&reads.join(", "));
}

#[test]
fn renewals_fold_into_one_row() {
    let script = "cluster 3 seed 1\nwait leader\nclient Ada add\nclient Ada lock lock\nwait 2800ms";

    let rows = playground_after_script(script).view().log_list.unwrap().rows;

    let last = rows.last().unwrap();
    assert_eq!((last.first, last.last, last.text.as_str()), (3, 5, "renew lock ×3"));
    assert_eq!(last.outcome, RowOutcome::Done);
}

#[test]
fn conflicting_logs_are_not_shown_as_one_list() {
    let script = "cluster 3 seed 1\ntimeout n1\nwait leader\nclient Ada add\nwait 100ms\n\
        partition n1\nclient Ada beside n1\nset a 1 via n1 &\nwait 450ms";

    let view = playground_after_script(script).view();

    assert_eq!((view.clients[0].unreachable.len(), view.log_list), (2, None));
}

#[test]
fn a_new_leader_restarts_the_lifetime_and_the_story_goes_on() {
    let mut viewer = Viewer::of_story(Demonstration::FrozenHolder, 3, 1);
    viewer.page_down_to(4);
    viewer.input(Input::Story(StoryMove::Next));
    while viewer.playground.traffic().lifetimes[0].left > 0.3 {
        viewer.next_frame();
    }

    viewer.run_command("kill n1");
    while viewer.playground.traffic().lifetimes.is_empty() {
        viewer.next_frame();
    }

    assert!(viewer.playground.traffic().lifetimes[0].left > 0.9);
    viewer.watch_step(800);
    viewer.page_down_to(7);
    assert!(viewer.page().text.contains("Bob's report is gone"));
}

#[test]
fn a_step_that_cannot_happen_leads_back_to_the_script() {
    let mut viewer = Viewer::of_story(Demonstration::LostUpdate, 3, 1);
    viewer.page_down_to(2);
    let page = viewer.page();

    viewer.run_command("client Bob kill");
    assert_eq!(viewer.page().next_label, BACK_TO_SCRIPT);
    viewer.page_down();

    assert_eq!(viewer.page(), page);
    viewer.page_down_to(6);
}

#[test]
fn going_back_and_forth_shows_the_same_steps() {
    let mut viewer = Viewer::of_story(Demonstration::HalfTransfer, 5, 1);
    let mut seen = Vec::new();
    for number in 2..=6 {
        viewer.page_down_to(number);
        seen.push((viewer.page(), viewer.playground.digest()));
    }

    for expected in seen.iter().rev().skip(1) {
        viewer.input(Input::Story(StoryMove::Back));
        assert_eq!(&(viewer.page(), viewer.playground.digest()), expected);
    }
    for expected in &seen[1..] {
        viewer.page_down();
        assert_eq!(&(viewer.page(), viewer.playground.digest()), expected);
    }
}

#[test]
fn a_link_to_a_demonstration_shows_the_same_cards() {
    let mut viewer = Viewer::of_story(Demonstration::FrozenHolder, 3, 1);
    viewer.page_down_to(7);

    let opened = open_in_new_playground(viewer.playground.bookmark());

    assert_eq!(opened.digest(), viewer.playground.digest());
    assert_eq!(opened.view().clients, viewer.playground.view().clients);
    assert_eq!(opened.view().log_list, viewer.playground.view().log_list);
}

#[test]
fn the_cure_reports_the_acknowledged_writes_that_it_would_take_back() {
    let mut viewer = Viewer::of_story(Demonstration::LostUpdate, 3, 1);
    let next = Input::Story(StoryMove::Next);
    viewer.page_down_to(2);
    viewer.run_command("as c1 set city Oslo");
    assert_eq!(viewer.playground.writes_taken_back(&next), 0);

    viewer.page_down_to(3);

    assert_eq!(viewer.playground.writes_taken_back(&next), 1);
}

#[test]
fn why_explains_the_late_write() {
    let mut viewer = Viewer::of_story(Demonstration::FrozenHolder, 3, 1);
    viewer.page_down_to(7);
    let beat = viewer.playground.director().beat().unwrap().clone();
    assert_eq!(beat.kind, BeatKind::LateWrite);
    assert!(viewer.playground.reason().unwrap().contains("a lock is just another key"));

    apply_and_wait(&mut viewer.playground, Input::Why(beat.question(NodeId(1), 0))).unwrap();

    assert!(viewer.playground.explanation().is_some());
}

#[test]
fn undo_names_the_client() {
    let mut playground =
        playground_after_script("cluster 3 seed 1\nclient Ada add\nclient Ada pause");

    apply_and_wait(&mut playground, Input::Undo).unwrap();

    assert_eq!(playground.remark().unwrap().text, "Your last step, pausing Ada, was undone.");
}

#[test]
fn a_lost_update_by_hand_is_not_called_safe() {
    let mut viewer = Viewer::with_city(1);
    for line in ["as c1 get city", "as c2 get city", "as c1 set city Rome", "as c2 set city Lima"] {
        viewer.run_command(line);
        viewer.watch_for(RealTime::from_secs(8));
    }

    assert_eq!(
        viewer.beats.iter().find(|(_, beat)| beat.kind == BeatKind::Saved).unwrap().1.text,
        "c2 wrote `city = Lima`. That overwrote a change made since the last read, so an update is lost."
    );
}

/// Does something that the script doesn't expect. The cluster may reject it.
fn interrupt(viewer: &mut Viewer, nodes: u32, rng: &mut Rng) {
    let leader = viewer.playground.view().summary.leader.unwrap_or(NodeId(1));
    let node = format!("n{}", rng.range(1..=nodes.into()));
    let client = *rng.pick(&["Ada", "Bob"]).unwrap();

    let lines = match rng.range(0..=13) {
        0 => vec![format!("kill {leader}")],
        1 => vec![format!("kill {node}")],
        2 => vec![format!("pause {leader}")],
        3 => vec![format!("restart {node}"), format!("resume {node}")],
        4 => vec![format!("partition {leader}"), format!("client {client} beside {leader}")],
        5 => vec![format!("partition {node}")],
        6 => vec!["heal".to_string()],
        7 => vec![format!("client {client} kill")],
        8 => vec![format!("client {client} pause")],
        9 => vec![format!("client {client} resume")],
        10 => vec![format!("client {client} cut")],
        11 => {
            let now = viewer.playground.now();
            let back = Duration::from_millis(rng.range(1..=900)).min(now.since(Time::ZERO));
            return viewer.input(Input::Seek(now - back));
        }
        12 => return viewer.input(Input::Story(StoryMove::Back)),
        _ => {
            let _ = apply_and_wait(&mut viewer.playground, Input::Undo);
            return viewer.check_everything();
        }
    };
    for line in lines {
        let _ = try_command(&mut viewer.playground, &line);
        viewer.check_everything();
    }
}

/// Gives a demonstration with random interruptions, and then finishes it with PgDn alone.
fn give_interrupted_demonstration(seed: u64) {
    let mut rng = Rng::new(seed, 0);
    let nodes = if seed.is_multiple_of(2) { 3 } else { 5 };
    let mut viewer = Viewer::of_story(Demonstration::OF_CLIENTS[seed as usize % 3], nodes, seed);
    let speeds = [Speed::Automatic, Speed::new(150), Speed::new(400)];
    viewer.input(Input::Speed(*rng.pick(&speeds).unwrap()));

    for _ in 0..14 {
        if viewer.page().next_label != "Finish" {
            viewer.input(Input::Story(StoryMove::Next));
        }
        viewer.watch_step(rng.range(0..=120));
        if rng.range(0..=2) == 0 {
            interrupt(&mut viewer, nodes, &mut rng);
            viewer.input(Input::Play);
            viewer.watch_step(rng.range(0..=200));
        }
    }

    let mut presses = 0..200;
    while viewer.page().next_label != "Finish" {
        assert!(presses.next().is_some(), "{:?} {}", viewer.page(), viewer.transcript());
        viewer.input(Input::Story(StoryMove::Next));
    }
}

#[test]
fn interrupted_demonstrations_stay_true_and_can_be_finished() {
    let fails = |seed: &u64| catch_unwind(|| give_interrupted_demonstration(*seed)).is_err();

    let failed_seeds: Vec<u64> =
        (0..sweep::size(18, 150)).chain(REGRESSION_SEEDS).filter(fails).collect();

    assert_eq!(failed_seeds, [0; 0]);
}

#[test]
fn a_waiting_client_that_watches_again_has_not_left_the_script() {
    let mut viewer = Viewer::of_story(Demonstration::FrozenHolder, 3, 1);
    viewer.page_down_to(3);
    let text = viewer.page().text;

    let mut has_watched_again = false;
    let end = viewer.playground.now() + Duration::from_secs(4);
    viewer.input(Input::Console("kill n1".to_string()));
    while viewer.playground.now() < end && !has_watched_again {
        viewer.input(Input::Step);
        assert_eq!(viewer.page().text, text);
        has_watched_again = viewer.playground.view().clients[1].watching.is_none();
    }
    assert!(has_watched_again);
}

#[test]
fn the_logs_are_not_the_same_while_an_entry_is_stuck_on_the_leader() {
    let script = "cluster 3 seed 1\nwait leader\nclient Ada add\nwait 200ms\npartition leader";
    let list = |script: &str| playground_after_script(script).view().log_list.unwrap();
    assert!(list(script).is_same_everywhere);

    let stuck = list(&format!("{script}\nset city Oslo via leader &\nwait 80ms"));

    assert_eq!(stuck.rows.last().unwrap().outcome, RowOutcome::Pending);
    assert!(!stuck.is_same_everywhere);
}

#[test]
fn names_with_combining_marks_survive_in_a_link() {
    for name in ["प्रिया", "น้ำ", "Zoe\u{308}"] {
        let script = format!("cluster 3 seed 1\nclient {name} add\nwait 100ms");
        let playground = playground_after_script(&script);

        let reopened = open_in_new_playground(playground.bookmark());

        assert_eq!(reopened.view().clients[0].name, name);
    }
}
