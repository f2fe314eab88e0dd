//! Gives the demonstrations with clients as a lecturer would, on the script and off it.

// The playground's own tests use the rest of the viewer.
#[expect(dead_code)]
#[macro_use]
#[path = "../../../../playground/src/director/tests/viewer/mod.rs"]
mod viewer;

mod truth;

use std::panic::catch_unwind;

use expect_test::expect;
use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_playground::director::{BeatKind, Demonstration};
use kvorum_playground::view::MessageContent;
use kvorum_playground::{Input, Playground, Speed, ViewSource};
use kvorum_raft::NodeId;
use test_support::sweep;

use self::viewer::Viewer;
use super::{in_real_time, type_line};
use crate::demonstrations::{self, Move, Page, page};

/// Seeds that have failed before.
const REGRESSION_SEEDS: [u64; 1] = [169];

const BACK_TO_SCRIPT: &str = "Back to the script";

impl Viewer {
    /// Starts a demonstration on a new cluster, as the app does.
    fn of_plot(demonstration: Demonstration, nodes: u32, seed: u64) -> Self {
        let mut viewer = Self { frame: RealTime::from_millis(50), ..Self::with_seed(nodes, seed) };
        demonstrations::start(&mut viewer.playground, demonstration).unwrap();
        viewer.observe();
        viewer.input(Input::Play);
        viewer
    }

    fn input(&mut self, input: Input) {
        self.playground.apply_and_finish(input).unwrap();
        self.check_everything();
    }

    fn press(&mut self, next_move: Move) {
        demonstrations::apply(&mut self.playground, next_move).unwrap();
        self.check_everything();
    }

    fn check_everything(&mut self) {
        self.observe();
        truth::assert_view_is_true(&self.playground);
    }

    fn page(&self) -> Page {
        page(&self.playground).unwrap()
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
        self.press(Move::Next);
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
        let mut viewer = Viewer::of_plot(Demonstration::HalfTransfer, nodes, seed);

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
        let mut playground = in_real_time(1, 1);
        type_line(&mut playground, &format!("revision-offset {offset}"));
        demonstrations::start(&mut playground, Demonstration::FrozenHolder).unwrap();
        playground.apply(Input::Speed(Speed::new(4_000))).unwrap();

        let mut entries = Vec::new();
        for _ in 1..page(&playground).unwrap().count {
            demonstrations::apply(&mut playground, Move::Next).unwrap();
            for _ in 0..100 {
                playground.apply(Input::Advance(RealTime::from_millis(100))).unwrap();
            }
            entries.push(page(&playground).unwrap().subject.entries);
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
            let mut viewer = Viewer::of_plot(demonstration, nodes, seed);
            assert_eq!(viewer.leader(), NodeId(1));

            viewer.page_down_to(viewer.page().count);

            assert_eq!(viewer.page().next_label, "Finish");
            viewer.assert_seen_in_order(key_moments);
            viewer.press(Move::Next);
            assert_eq!(page(&viewer.playground), None);
        }
    }
}

#[test]
fn one_demonstration_can_follow_another_however_fast_you_press() {
    for seed in 0..12 {
        let mut viewer = Viewer::with_seed(3 + 2 * (seed as u32 % 2), seed);
        for demonstration in Demonstration::OF_CLIENTS.repeat(2) {
            demonstrations::start(&mut viewer.playground, demonstration).unwrap();

            while let Some(page) = page(&viewer.playground) {
                assert_ne!(page.next_label, BACK_TO_SCRIPT, "seed {seed}: {page:?}");
                demonstrations::apply(&mut viewer.playground, Move::Next).unwrap();
            }
        }
    }
}

#[test]
fn the_log_list_tells_how_the_late_write_was_rejected() {
    let mut viewer = Viewer::of_plot(Demonstration::FrozenHolder, 3, 1);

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
    let mut viewer = Viewer::of_plot(Demonstration::FrozenHolder, 3, 1);
    viewer.page_down_to(2);
    viewer.press(Move::Next);

    let refusal = MessageContent::Refusal("No: held by Ada".to_string());
    while viewer.playground.traffic().messages.iter().all(|it| it.content != refusal) {
        assert!(viewer.playground.is_playing(), "{}", viewer.transcript());
        viewer.next_frame();
    }
}

#[test]
fn a_card_shows_the_revision_that_it_read_only_if_its_write_will_need_it() {
    let mut viewer = Viewer::of_plot(Demonstration::LostUpdate, 3, 1);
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
fn a_new_leader_restarts_the_lifetime_and_the_story_goes_on() {
    let mut viewer = Viewer::of_plot(Demonstration::FrozenHolder, 3, 1);
    viewer.page_down_to(4);
    viewer.press(Move::Next);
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
    let mut viewer = Viewer::of_plot(Demonstration::LostUpdate, 3, 1);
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
    let mut viewer = Viewer::of_plot(Demonstration::HalfTransfer, 5, 1);
    let mut seen = Vec::new();
    for number in 2..=6 {
        viewer.page_down_to(number);
        seen.push((viewer.page(), viewer.playground.digest()));
    }

    for expected in seen.iter().rev().skip(1) {
        viewer.press(Move::Back);
        assert_eq!(&(viewer.page(), viewer.playground.digest()), expected);
    }
    for expected in &seen[1..] {
        viewer.page_down();
        assert_eq!(&(viewer.page(), viewer.playground.digest()), expected);
    }
}

#[test]
fn a_link_to_a_demonstration_shows_the_same_cards() {
    let mut viewer = Viewer::of_plot(Demonstration::FrozenHolder, 3, 1);
    viewer.page_down_to(7);

    let mut opened = Playground::new(3, 1);
    opened.apply_and_finish(Input::open(viewer.playground.bookmark())).unwrap();

    assert_eq!(opened.digest(), viewer.playground.digest());
    assert_eq!(opened.view().clients, viewer.playground.view().clients);
    assert_eq!(opened.view().log_list, viewer.playground.view().log_list);
}

#[test]
fn the_cure_reports_the_acknowledged_writes_that_it_would_take_back() {
    let mut viewer = Viewer::of_plot(Demonstration::LostUpdate, 3, 1);
    let writes_taken_back = |playground: &Playground| {
        playground.writes_lost_at(demonstrations::destination(playground, Move::Next).unwrap())
    };
    viewer.page_down_to(2);
    viewer.run_command("as c1 set city Oslo");
    assert_eq!(writes_taken_back(&viewer.playground), 0);

    viewer.page_down_to(3);

    assert_eq!(writes_taken_back(&viewer.playground), 1);
}

#[test]
fn why_explains_the_late_write() {
    let mut viewer = Viewer::of_plot(Demonstration::FrozenHolder, 3, 1);
    viewer.page_down_to(7);
    let beat = viewer.playground.director().beat().unwrap().clone();
    assert_eq!(beat.kind, BeatKind::LateWrite);
    assert!(viewer.playground.reason().unwrap().contains("a lock is just another key"));

    viewer.playground.apply_and_finish(Input::Why(beat.question(NodeId(1), 0))).unwrap();

    assert!(viewer.playground.explanation().is_some());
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
        12 => return viewer.press(Move::Back),
        _ => {
            let _ = viewer.playground.apply_and_finish(Input::Undo);
            return viewer.check_everything();
        }
    };
    for line in lines {
        let _ = viewer.playground.apply(Input::Console(line));
        viewer.check_everything();
    }
}

/// Gives a demonstration with random interruptions, and then finishes it with PgDn alone.
fn give_interrupted_demonstration(seed: u64) {
    let mut rng = Rng::new(seed, 0);
    let nodes = if seed.is_multiple_of(2) { 3 } else { 5 };
    let mut viewer = Viewer::of_plot(Demonstration::OF_CLIENTS[seed as usize % 3], nodes, seed);
    let speeds = [Speed::Automatic, Speed::new(150), Speed::new(400)];
    viewer.input(Input::Speed(*rng.pick(&speeds).unwrap()));

    for _ in 0..14 {
        if viewer.page().next_label != "Finish" {
            viewer.press(Move::Next);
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
        viewer.press(Move::Next);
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
    let mut viewer = Viewer::of_plot(Demonstration::FrozenHolder, 3, 1);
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
