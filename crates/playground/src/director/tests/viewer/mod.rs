//! The viewer, and its checks of what the screen says. The tests of `course` include this folder
//! too, so it can only use the playground's public items.

#[macro_use]
pub(super) mod clients;
pub(super) mod ledger;
mod truth;

use std::rc::Rc;

use kvorum_determinism::time::RealTime;
use kvorum_playground::director::{Beat, BeatKind, Suggestion, partition, seed_with_one_candidate};
use kvorum_playground::{Input, Playground, Speed};
use kvorum_raft::NodeId;
use kvorum_sim::cluster::Action;

pub(super) const FRAME: RealTime = RealTime::from_micros(16_667);

/// The most that fits in a caption on a phone, and in the box that answers *Why?*.
pub(super) const MAX_CAPTION_CHARS: usize = 110;
const MAX_REASON_CHARS: usize = 320;

/// Watches a playground, and checks each beat against the cluster in the frame in which it appears.
pub(super) struct Viewer {
    pub(super) playground: Playground,
    pub(super) frame: RealTime,
    /// The real time since the last action.
    pub(super) clock: RealTime,
    /// The beats since the last action, and when each appeared.
    pub(super) beats: Vec<(RealTime, Beat)>,
    /// The most recent beat, even if it appeared before the last action.
    pub(super) last_beat: Option<Beat>,
    /// How many events the cluster had handled when the caption was last checked.
    pub(super) checked_events: u64,
}

impl Viewer {
    /// A first visit to the app: five nodes, with a seed that's derived from `chance` and gives the
    /// first election a single candidate.
    pub(super) fn new(chance: u64) -> Self {
        Self::with_seed(5, seed_with_one_candidate(5, chance * 1_000))
    }

    /// A visit whose address sets the cluster's size and seed.
    pub(super) fn with_seed(node_count: u32, seed: u64) -> Self {
        let mut playground = Playground::new(node_count, seed);
        playground.apply(Input::Speed(Speed::Automatic)).unwrap();
        Self {
            playground,
            frame: FRAME,
            clock: RealTime::ZERO,
            beats: Vec::new(),
            last_beat: None,
            checked_events: 0,
        }
    }

    /// A cluster that has a leader and has committed `city = Oslo`.
    pub(super) fn with_city(chance: u64) -> Self {
        // Long frames at a fixed speed take less time to compute.
        let mut viewer = Self { frame: RealTime::from_millis(100), ..Self::new(chance) };
        viewer.playground.apply(Input::Speed(Speed::new(70))).unwrap();
        viewer.watch_until(BeatKind::Heartbeats);
        viewer.run_command("set city Oslo");
        viewer.watch_until(BeatKind::Saved);

        // Vary the wait, so that the tests start at different points between two heartbeats.
        viewer.watch_for(RealTime::from_millis(2_500 + 7 * chance));
        viewer.playground.apply(Input::Speed(Speed::Automatic)).unwrap();
        viewer.frame = FRAME;
        viewer
    }

    pub(super) fn leader(&self) -> NodeId {
        self.playground.view().summary.leader.unwrap()
    }

    /// The node that comes `offset` places after the leader on the ring.
    pub(super) fn follower(&self, offset: u32) -> NodeId {
        NodeId((self.leader().0 - 1 + offset) % 5 + 1)
    }

    pub(super) fn suggestion(&self) -> Option<Suggestion> {
        let view = self.playground.view();
        let nodes: Vec<_> = view.nodes.iter().cloned().map(Rc::new).collect();
        self.playground.director().suggest(&view, &nodes, true)
    }

    pub(super) fn caption(&self) -> &str {
        &self.playground.director().beat().unwrap().text
    }

    /// Runs a console command, and restarts the clock and the list of beats.
    pub(super) fn run_command(&mut self, line: &str) {
        self.clock = RealTime::ZERO;
        self.beats.clear();
        self.playground.apply(Input::Console(line.to_string())).unwrap();
        self.observe();
    }

    /// Clicks *Split network*.
    pub(super) fn split_network(&mut self) {
        let view = self.playground.view();
        let nodes: Vec<_> = view.nodes.into_iter().map(Rc::new).collect();
        let sides = partition(&nodes, view.summary.leader);
        self.run_command(&Action::Partition(sides).to_string());
    }

    /// Records the beat on screen if it's new, and asserts that it's true and fits its box. For as
    /// long as it stays, this also asserts that the cluster hasn't left it behind.
    pub(super) fn observe(&mut self) {
        let beat = self.playground.director().beat();
        if let Some(beat) = beat.filter(|beat| Some(*beat) != self.last_beat.as_ref()) {
            match self.beats.last_mut() {
                Some((_, last)) if last.reads_like(beat) => last.clone_from(beat),
                _ => self.beats.push((self.clock, beat.clone())),
            }
            self.last_beat = Some(beat.clone());

            assert!(truth::is_true(beat, &self.playground), "false: {}", self.transcript());
            let reason = self.playground.reason().unwrap_or_default();
            assert!(reason.len() <= MAX_REASON_CHARS, "{reason}");
            let visible = beat.text.chars().filter(|it| *it != '`').count();
            let is_from_log = matches!(beat.kind, BeatKind::Event | BeatKind::Step)
                || self.playground.scene().raft().is_none();
            assert!(visible <= MAX_CAPTION_CHARS || is_from_log, "{}", beat.text);
        }

        let events = self.playground.cluster().events();
        if let Some(beat) = beat
            && std::mem::replace(&mut self.checked_events, events) != events
        {
            let is_outdated = truth::is_outdated(beat, &self.playground);
            assert!(!is_outdated, "outdated at {:?}: {}", self.clock, self.transcript());
        }
    }

    pub(super) fn next_frame(&mut self) {
        self.playground.apply(Input::Advance(self.frame)).unwrap();
        self.clock += self.frame;
        self.observe();
    }

    pub(super) fn watch_for(&mut self, span: RealTime) {
        let end = self.clock + span;
        while self.clock < end {
            self.next_frame();
        }
    }

    /// Watches until a beat of this kind has appeared. Returns when it did, in milliseconds after
    /// the last action.
    pub(super) fn watch_until(&mut self, kind: BeatKind) -> u128 {
        loop {
            if let Some((at, _)) = self.beats.iter().find(|(_, beat)| beat.kind == kind) {
                return at.as_millis();
            }
            assert!(self.clock < RealTime::from_secs(60), "no {kind:?}: {}", self.transcript());
            self.next_frame();
        }
    }

    /// The kinds of the beats since the last action, without repetitions.
    pub(super) fn beat_kinds(&self) -> Vec<BeatKind> {
        let mut kinds: Vec<BeatKind> = self.beats.iter().map(|(_, beat)| beat.kind).collect();
        kinds.dedup();
        kinds
    }

    /// Asserts that these beats have appeared in this order, maybe with others between them.
    #[track_caller]
    pub(super) fn assert_seen_in_order(&self, expected: &[BeatKind]) {
        let mut kinds = self.beat_kinds().into_iter();
        let is_seen = expected.iter().all(|kind| kinds.any(|seen| seen == *kind));
        assert!(is_seen, "expected {expected:?}: {}", self.transcript());
    }

    /// The captions since the last action, with the second at which each appeared.
    pub(super) fn transcript(&self) -> String {
        let line =
            |(at, beat): &(RealTime, Beat)| format!("{:5.1} {}\n", at.as_secs_f64(), beat.text);
        let seed = self.playground.recording().cluster_config.seed;
        format!("seed {seed}\n{}", self.beats.iter().map(line).collect::<String>())
    }
}
