//! Reduces a run that violates a property to a counterexample that's small enough to read.
//!
//! A run is fully determined by its configuration and its timed actions. The shrinker can therefore
//! remove actions, simplify them, or move them earlier, and then replay the run to see whether it
//! still violates the property (Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing
//! Input", 2002). It minimizes the number of nodes first, then the number of actions, and finally
//! the sum of the script's length and the number of events.
//!
//! A recording stores both the time of each action and the number of events before it. Removing an
//! action changes those counts, so the shrinker normally schedules actions by time alone. If the
//! failure depends on an action falling between two simultaneous events, each action also keeps its
//! position among the events that share its timestamp.
//!
//! The entry point is [`shrink()`]. Its budget, [`Effort`], is measured in simulated events, so the
//! shrinker doesn't need a clock.

mod simplify;

use std::collections::BTreeMap;

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::NodeId;
use kvorum_script::recording::{Instant, Recording, TimedAction};
use kvorum_sim::check::{Evidence, Property, Run, Violation, WrongStep};
use kvorum_sim::cluster::{Action, ClusterConfig};

use super::replay::Replay;
use super::trial::programs::MAX_CATCH_UP;

/// The minimum number of nodes of a shrunk run: fewer don't show what a majority is.
const MIN_NODES: u32 = 3;

/// The number of other seeds that are tried for a smaller cluster, whose timers differ.
const OTHER_SEEDS: u64 = 12;

/// How much later than before a shrunk run may break.
const GRACE: Duration = Duration::from_millis(500);

/// How much later a run with fewer actions may break, once nothing else makes it smaller.
const EXTENDED_GRACE: Duration = Duration::from_secs(10);

/// The limit of the effort, in events of all runs that are tried.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Effort(pub u64);

impl Effort {
    /// A few seconds for a run of programs, whose events take much longer.
    pub const FOR_PROGRAMS: Self = Self(60_000);
}

impl Default for Effort {
    /// A few seconds natively.
    fn default() -> Self {
        Self(8_000_000)
    }
}

/// The size of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Size {
    pub nodes: u32,
    pub actions: usize,
    pub events: u64,
}

/// A shrunk run and its violation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShrunkRun {
    pub recording: Recording,
    /// The instant at which the property breaks.
    pub shown: Instant,
    /// The cluster's digest there.
    pub digest: Digest,
    pub violation: Violation,
    /// Where nodes run a program: the first step that was wrong.
    pub wrong_step: Option<WrongStep>,
    /// The sizes of the original run and of this one.
    pub before: Size,
    pub after: Size,
    /// The number of runs that were tried.
    pub tries: u32,
}

impl ShrunkRun {
    /// The run as a script that plays up to the violation, and fails there.
    pub fn script(&self) -> String {
        let last = self.recording.actions.last().map_or(Time::ZERO, |last| last.when.at);
        let text = self.recording.to_string();
        // Drop the header line: a recording can't contain expectations.
        let lines = text.split_once('\n').map_or("", |(_, lines)| lines);
        format!("{lines}wait {}\nexpect holds\n", self.shown.at.since(last))
    }
}

/// Shrinks a run that breaks `property`, with at most this effort. Calls `smaller` with the
/// original size, and with the size of each run that is smaller than all before. Returns `None`,
/// without a call, if a replay does not break the property.
pub fn shrink(
    recording: &Recording,
    property: Property,
    effort: Effort,
    smaller: impl FnMut(Size),
) -> Option<ShrunkRun> {
    shrink_until(recording, property, effort, &|| false, smaller)
}

/// Like [`shrink`], but returns the smallest run so far as soon as `is_stopped` holds.
pub fn shrink_until(
    recording: &Recording,
    property: Property,
    effort: Effort,
    is_stopped: &dyn Fn() -> bool,
    mut smaller: impl FnMut(Size),
) -> Option<ShrunkRun> {
    let exact = FailingCase::exactly(recording, property)?;
    let before = exact.size(recording.cluster_config.nodes);
    smaller(before);
    let with_cuts = Case::of(recording.cluster_config, &exact);
    let bound = exact.bound(GRACE, exact.shown.events * 2);
    let mut cases = [with_cuts.by_time(), with_cuts].into_iter();
    let Some((played, case)) =
        cases.find_map(|case| Some((case.play(property, bound).ok()?, case)))
    else {
        return Some(exact.into_shrunk(recording.cluster_config, before, 1));
    };
    let mut search = Shrinker {
        cost: case.cost(&played),
        case,
        played,
        property,
        left: effort.0,
        tries: 1,
        failed: BTreeMap::new(),
        is_patient: false,
        is_stopped,
        smaller: &mut smaller,
    };
    search.run();
    let Shrinker { case, played, tries, .. } = search;
    Some(played.into_shrunk(case.cluster_config, before, tries))
}

/// A run while it is shrunk.
#[derive(Clone, Debug)]
struct Case {
    cluster_config: ClusterConfig,
    actions: Vec<CaseAction>,
}

#[derive(Clone, Debug)]
struct CaseAction {
    at: Time,
    /// How many events of this time come before it; `None` for all.
    cut: Option<u64>,
    action: Action,
}

/// How far a case is played.
#[derive(Clone, Copy, Debug)]
struct Bound {
    until: Time,
    events: u64,
    /// A program's stall lasts for seconds before it counts, so one that has not begun by this time
    /// comes too late.
    stalls_by: Time,
}

/// A case that breaks the property.
#[derive(Debug)]
struct FailingCase {
    /// The actions, without those that were refused.
    actions: Vec<TimedAction>,
    cuts: Vec<Option<u64>>,
    shown: Instant,
    violation: Violation,
    /// The run at that instant.
    run: Run,
}

/// The value to minimize: nodes, then actions, then the sum of events and characters.
type Cost = (u32, usize, u64);

impl Case {
    fn of(cluster_config: ClusterConfig, played: &FailingCase) -> Self {
        let actions = played.actions.iter().zip(&played.cuts).map(|(timed, cut)| CaseAction {
            at: timed.when.at,
            cut: *cut,
            action: timed.action.clone(),
        });
        Self { cluster_config, actions: actions.collect() }
    }

    /// The same actions, each after all events of its time.
    fn by_time(&self) -> Self {
        let actions = self.actions.iter().map(|action| CaseAction { cut: None, ..action.clone() });
        Self { actions: actions.collect(), ..*self }
    }

    fn cost(&self, played: &FailingCase) -> Cost {
        let letters = |timed: &TimedAction| {
            let at = timed.when.at.since(Time::ZERO);
            (at.to_string().len() + timed.action.to_string().len()) as u64
        };
        let letters: u64 = played.actions.iter().map(letters).sum();
        (self.cluster_config.nodes, played.actions.len(), played.shown.events + letters)
    }

    fn digest(&self) -> Digest {
        let ClusterConfig { nodes, seed } = self.cluster_config;
        let cluster = Digest::default().then(&nodes.to_le_bytes()).then(&seed.to_le_bytes());
        self.actions.iter().fold(cluster, |digest, CaseAction { at, action, .. }| {
            digest.then(&at.as_micros().to_le_bytes()).then(action.to_string().as_bytes())
        })
    }

    /// Plays the case until the property breaks. If it doesn't, the error is the number of events
    /// played.
    fn play(&self, property: Property, bound: Bound) -> Result<FailingCase, u64> {
        let mut replay = Replay::about(self.cluster_config, property);
        let goes_on = |run: &Run| {
            let is_in_time = run.stalled_since().unwrap_or(run.cluster().now()) <= bound.stalls_by;
            run.violation_of(property).is_none()
                && run.cluster().events() < bound.events
                && is_in_time
        };
        for CaseAction { at, cut, action } in &self.actions {
            if *at > bound.until || !replay.pass_to_cut(*at, *cut, goes_on) {
                break;
            }
            replay.act(*at, action);
        }
        replay.pass(bound.until, goes_on);
        let events = replay.instant().events;
        FailingCase::of(replay, property).ok_or(events)
    }
}

impl FailingCase {
    /// The played case, if it breaks the property.
    fn of(replay: Replay, property: Property) -> Option<Self> {
        let (_, violation) = *replay.run().violation_of(property)?;
        let shown = replay.instant();
        let Replay { run, actions, cuts, .. } = replay;
        Some(Self { actions, cuts, shown, violation, run })
    }

    /// The run exactly as it was recorded, up to where the property breaks.
    fn exactly(recording: &Recording, property: Property) -> Option<Self> {
        let mut replay = Replay::about(recording.cluster_config, property);
        let is_whole = |run: &Run| run.violation_of(property).is_none();
        for TimedAction { when, action } in &recording.actions {
            let goes_on = |run: &Run| is_whole(run) && run.cluster().events() < when.events;
            replay.pass(Time::END, goes_on);
            if replay.instant().events < when.events {
                break;
            }
            replay.act(when.at, action);
        }
        let until = replay.instant().at + MAX_CATCH_UP;
        replay.pass(until, is_whole);
        Self::of(replay, property)
    }

    /// The bound for a case that may break this much later.
    fn bound(&self, grace: Duration, events: u64) -> Bound {
        let stalls_by = match self.violation.evidence {
            Evidence::Unanswered { since } => since + grace,
            _ => Time::END,
        };
        Bound { until: self.shown.at + grace, events, stalls_by }
    }

    fn size(&self, nodes: u32) -> Size {
        Size { nodes, actions: self.actions.len(), events: self.shown.events }
    }

    fn into_shrunk(self, cluster_config: ClusterConfig, before: Size, tries: u32) -> ShrunkRun {
        let after = self.size(cluster_config.nodes);
        let Self { actions, shown, violation, run, .. } = self;
        let (digest, wrong_step) = (run.cluster().digest(), run.wrong_step());
        let recording = Recording { cluster_config, actions };
        ShrunkRun { recording, shown, digest, violation, wrong_step, before, after, tries }
    }
}

/// The search for a smaller case.
struct Shrinker<'a> {
    /// The smallest case so far.
    case: Case,
    played: FailingCase,
    cost: Cost,
    property: Property,
    /// The number of events that may still be spent.
    left: u64,
    tries: u32,
    /// Cases that were no smaller, by their digests, and how far they were played.
    failed: BTreeMap<Digest, Bound>,
    /// Whether a run may break much later than before.
    is_patient: bool,
    is_stopped: &'a dyn Fn() -> bool,
    smaller: &'a mut dyn FnMut(Size),
}

impl Shrinker<'_> {
    fn run(&mut self) {
        loop {
            let before = self.cost;
            self.leave_out_actions();
            self.leave_out_nodes();
            self.leave_out_actions();
            self.simplify();
            self.move_earlier();
            if self.cost == before {
                // Without an action it may take longer to break.
                self.is_patient = true;
                self.leave_out_actions();
                self.is_patient = false;
            }
            if self.cost == before || self.left == 0 {
                return;
            }
        }
    }

    /// Tries a case. Returns whether it is the smallest so far.
    fn attempt(&mut self, case: Case) -> bool {
        if self.left == 0 || (self.is_stopped)() {
            return false;
        }
        let events = self.played.shown.events;
        let bound = if self.is_patient {
            self.played.bound(EXTENDED_GRACE, events * 4 + 1_000)
        } else {
            self.played.bound(GRACE, events + events / 4 + 100)
        };
        let digest = case.digest();
        let covers = |far: &Bound| far.until >= bound.until && far.events >= bound.events;
        if self.failed.get(&digest).is_some_and(covers) {
            return false;
        }
        self.failed.insert(digest, bound);
        self.tries += 1;
        let played = case.play(self.property, bound);
        let spent = played.as_ref().map_or_else(|spent| *spent, |played| played.shown.events);
        self.left = self.left.saturating_sub(spent);
        let Ok(played) = played else { return false };
        let cost = case.cost(&played);
        if cost >= self.cost {
            return false;
        }
        self.case = Case::of(case.cluster_config, &played);
        (self.cost, self.played) = (cost, played);
        (self.smaller)(self.played.size(case.cluster_config.nodes));
        true
    }

    fn attempt_actions(&mut self, actions: Vec<CaseAction>) -> bool {
        self.attempt(Case { cluster_config: self.case.cluster_config, actions })
    }

    /// Removes many actions at once, then fewer, then single ones, the last ones first. Rule
    /// switches and programs are the subject of the run, and stay.
    fn leave_out_actions(&mut self) {
        let mut size = self.case.actions.len().div_ceil(2);
        while size > 0 {
            let mut end = self.case.actions.len();
            while end > 0 {
                let start = end.saturating_sub(size);
                let stays = |(place, CaseAction { action, .. }): &(usize, &CaseAction)| {
                    let is_subject = matches!(action, Action::Rule { .. } | Action::Program { .. });
                    is_subject || !(start..end).contains(place)
                };
                let actions = self.case.actions.iter().enumerate().filter(stays);
                let actions: Vec<_> = actions.map(|(_, timed)| timed.clone()).collect();
                if actions.len() < self.case.actions.len() {
                    self.attempt_actions(actions);
                }
                end = start.min(self.case.actions.len());
            }
            size = if size == 1 { 0 } else { size.div_ceil(2) };
        }
    }

    /// Tries to remove a node, with this seed and others.
    fn leave_out_nodes(&mut self) {
        let mut node = self.case.cluster_config.nodes;
        while node > 0 && self.case.cluster_config.nodes > MIN_NODES {
            let ClusterConfig { nodes, seed } = self.case.cluster_config;
            let without = |timed: &CaseAction| {
                Some(CaseAction {
                    action: simplify::without(&timed.action, NodeId(node))?,
                    ..*timed
                })
            };
            let actions: Vec<_> = self.case.actions.iter().filter_map(without).collect();
            let mut seeds = (0..=OTHER_SEEDS).map(|other| seed.wrapping_add(other));
            let is_smaller = seeds.any(|seed| {
                let cluster_config = ClusterConfig { nodes: nodes - 1, seed };
                self.attempt(Case { cluster_config, actions: actions.clone() })
            });
            node = if is_smaller { self.case.cluster_config.nodes } else { node - 1 };
        }
    }

    fn simplify(&mut self) {
        let mut place = 0;
        while let Some(CaseAction { at, cut, action }) = self.case.actions.get(place).cloned() {
            for action in simplify::simpler(&action) {
                let mut actions = self.case.actions.clone();
                if let Some(there) = actions.get_mut(place) {
                    *there = CaseAction { at, cut, action };
                }
                self.attempt_actions(actions);
            }
            place += 1;
        }
    }

    /// Moves actions earlier, each with all that follow, and to rounder times.
    fn move_earlier(&mut self) {
        for place in 0..self.case.actions.len() {
            let mut part = 1;
            while part <= 16 {
                let time = |place: usize| self.case.actions.get(place).map(|action| action.at);
                let Some(at) = time(place) else { break };
                let since = place.checked_sub(1).and_then(time).unwrap_or(Time::ZERO);
                let gap = at.since(since);
                let less = Duration::from_micros(gap.as_micros() / part);
                // Large moves are tried first, and again as long as they help.
                if !self.shift(place, less) || gap == Duration::ZERO {
                    part *= 2;
                }
            }
            for unit in [100_000, 10_000, 1_000] {
                if let Some(CaseAction { at, .. }) = self.case.actions.get(place) {
                    self.shift(place, Duration::from_micros(at.as_micros() % unit));
                }
            }
        }
    }

    /// Moves an action and all that follow earlier. Returns whether that is the smallest case so
    /// far.
    fn shift(&mut self, place: usize, less: Duration) -> bool {
        if less == Duration::ZERO {
            return false;
        }
        let mut actions = self.case.actions.clone();
        for CaseAction { at, .. } in actions.iter_mut().skip(place) {
            *at = Time::from_micros(at.as_micros().saturating_sub(less.as_micros()));
        }
        let is_ordered = actions.is_sorted_by_key(|action| action.at);
        is_ordered && self.attempt_actions(actions)
    }
}
