//! A search for deep bugs in a program. It steers by the abstract states and the lines that its
//! runs have reached.
//!
//! # Use
//!
//! ```no_run
//! # use kvorum_search::{Background, Effort, Finding, Search, SteeredSearch, shrink};
//! # fn example(source: kvorum_sim::program::Source, background: Background) {
//! let mut search = SteeredSearch::new(Search::for_programs(), background, source, 0);
//! // The budget is in events. A caller with a clock or a Ctrl-C looks at them here too.
//! search.run_while(|progress| progress.events < 1_000_000);
//! if let Some(run) = search.finding()
//!     && let Some(Finding::Broken(_, violation)) = run.report.finding
//! {
//!     println!("{violation}: {:?}", run.report.wrong_step);
//!     let small = shrink(&run.recording, violation.property, Effort::FOR_PROGRAMS, |_| ());
//! }
//! println!("{:?} {:?}", search.judgments().inconclusive(), search.unreached_lines());
//! # }
//! ```
//!
//! - [`SteeredSearch::run_while`] asks its caller before each run, which takes from a millisecond
//!   to a few tenths of a second. It ends at the first finding, which takes a few seconds to
//!   shorten, and can be called again after the caller has stopped it.
//! - The runs depend only on the arguments of [`SteeredSearch::new`], not on where the search is
//!   stopped. A search uses one thread; for several cores, give each its own seed.
//! - A finding has the [`Report`] and the [`Recording`] of an ordinary run. Only the recording
//!   repeats it, not the seed.
//! - A part of the events goes to the trials of `swarm`, which have faults of disks and clocks, and
//!   long logs. So a caller needs no other search, and the judgments and the unreached lines cover
//!   both kinds of runs.
//! - The program may be a process in simulated time. Its lines are not counted, and its runs can't
//!   be copied, so the search is slower. The caller should stop when the process's engine has a
//!   protocol error.
//!
//! # Design
//!
//! Deep bugs need a history: a node leads, its log is cut, it leads again, and an old response
//! arrives. An *episode* (`episode.rs`) is a run that consists of a few large *moves* (`moves.rs`),
//! such as "these nodes elect n2". After each move, `features.rs` describes the state in a few
//! numbers. The archive (`archive.rs`) keeps the shortest episode for each feature, and the search
//! continues from features that it has rarely seen (Ecoffet et al., "First return, then explore",
//! 2021). Each *epoch* has a new archive and another size of cluster. `shorten.rs` removes the
//! moves that a finding does not need.
//!
//! Some runs begin with a *tactic* (`tactics/`), a series of moves that tests one rule. A forbidden
//! step is exploited in three ways. If it lets a node without a committed entry win an election,
//! the move ends in that instant and this node runs. If it confirms an entry that is not saved, the
//! node restarts right after it (`crash.rs`). If it does no harm, the tactic that provoked it is
//! played more often, as are those that suit its kind, and later epochs often have the size of its
//! cluster.

mod archive;
mod crash;
mod episode;
mod features;
mod moves;
mod shorten;
mod tactics;

use std::collections::BTreeMap;
use std::sync::OnceLock;

use kvorum_determinism::rng::Rng;
use kvorum_raft::NodeId;
use kvorum_script::recording::{Instant, Recording};
use kvorum_sim::check::Judgments;
use kvorum_sim::cluster::{Action, ClusterConfig, FaultKind};
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{LineCount, Source};

use self::archive::Archive;
use self::episode::Episode;
use self::moves::Move;
use self::shorten::shorten;
use self::tactics::Tactic;
use crate::faults::Background;
use crate::statistics::activity::Activity;
use crate::statistics::check_results::SearchJudgments;
use crate::trial::stalls::split_votes;
use crate::trial::{Finding, Report, Search, Trial, play_trial};

/// The random stream of the steered search.
const STREAM: u64 = 10;

/// The nodes and the events of each epoch; after the last, they repeat. The events bound the
/// archive's memory. The first two epochs with three nodes have room for every tactic. Five nodes
/// get the most, because there an entry can have two copies and still be replaced.
const EPOCHS: [(u32, u64); 7] =
    [(3, 4_000), (4, 2_000), (3, 11_000), (5, 70_000), (3, 40_000), (5, 100_000), (4, 20_000)];

/// The short epochs in which each tactic has its first turn.
const OPENING_EPOCHS: usize = 3;

/// The most moves that one run adds to an episode of the archive, unless they reach new features.
const MAX_NEW_MOVES: u64 = 6;

/// A tactic's longest backlog grows by one write for so many events of the search, because long
/// logs are slow.
const EVENTS_PER_BACKLOG: u64 = 1_000;
const MIN_BACKLOG: u64 = 4;
const MAX_BACKLOG: u64 = 130;

/// The trials of one search have consecutive seeds, and those of the next search begin this much
/// later.
const TRIAL_SEEDS: u64 = 1 << 20;

/// How far a search has come.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SteeredProgress {
    /// The events of all runs: the unit of a budget.
    pub events: u64,
    pub runs: u64,
    /// The abstract states that were new to their epochs.
    pub states: u64,
    /// The runs with a stall that neither lasted nor recurred, and the split votes in those stalls.
    pub chance_stalls: u64,
    pub split_votes: u64,
}

/// A run that the search has found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SteeredRun {
    pub report: Report,
    pub recording: Recording,
}

impl SteeredRun {
    fn of(trial: &Trial, finding: Option<Finding>) -> Self {
        Self { report: trial.report(finding), recording: trial.recording.clone() }
    }
}

/// The settings and the program that all runs of a search share.
struct Subject {
    search: Search,
    background: Background,
    source: Source,
    /// The writes after which the leader of a new cluster takes its first snapshot. They are
    /// counted when a tactic first asks.
    writes_to_snapshot: OnceLock<Option<u64>>,
    /// Whether a node that times out alone asks the others without beginning a term.
    has_pre_vote: bool,
}

impl Subject {
    fn allows(&self, kind: FaultKind) -> bool {
        self.search.faults.contains(&kind)
    }

    fn detect_pre_vote(&self) -> bool {
        let mut episode = Episode::new(self, ClusterConfig { nodes: 3, seed: 0 });
        let candidate = NodeId(1);
        let term = |episode: &Episode| {
            let shown = episode.run().cluster().server(candidate)?.shown()?;
            shown.current_term.filter(|_| !shown.is_leader())
        };
        let before = term(&episode);
        episode.play(self, Move::Elect { candidate, voters: Vec::new(), hold: None });
        before.is_some() && term(&episode) == before && episode.run().cluster().network().sent() > 0
    }

    fn program(&self) -> Action {
        Action::Program { nodes: Vec::new(), source: self.source.clone() }
    }
}

/// A search for a run in which a program breaks a property.
pub struct SteeredSearch {
    subject: Subject,
    rng: Rng,
    next_trial: u64,
    /// The part of the events that trials have taken.
    trial_events: u64,
    /// The part of the events that runs with a tactic have taken.
    tactic_events: u64,
    /// How many tactics have had their turn, for each size of cluster.
    turns: BTreeMap<u32, usize>,
    /// The size of this epoch's clusters.
    nodes: u32,
    /// The last tactic that has provoked a forbidden step.
    promising: Option<Tactic>,
    /// The tactics that can turn the step of the warning into harm.
    exploits: Vec<Tactic>,
    epochs: usize,
    /// The events that are left of this epoch.
    epoch_events: u64,
    archive: Archive,
    progress: SteeredProgress,
    judgments: SearchJudgments,
    activity: Activity,
    /// The counts of all runs; `None` before the first, and empty if the engine can't count.
    lines: Option<Vec<LineCount>>,
    finding: Option<SteeredRun>,
    warning: Option<SteeredRun>,
}

impl SteeredSearch {
    /// A search in which all nodes run `source`. It uses only the faults that `search` and
    /// `background` allow.
    pub fn new(search: Search, background: Background, source: Source, seed: u64) -> Self {
        let writes_to_snapshot = OnceLock::new();
        let mut subject =
            Subject { search, background, source, writes_to_snapshot, has_pre_vote: false };
        subject.has_pre_vote = subject.detect_pre_vote();
        Self {
            subject,
            rng: Rng::new(seed, STREAM),
            next_trial: seed.wrapping_mul(TRIAL_SEEDS),
            trial_events: 0,
            tactic_events: 0,
            turns: BTreeMap::new(),
            nodes: 0,
            promising: None,
            exploits: Vec::new(),
            epochs: 0,
            epoch_events: 0,
            archive: Archive::default(),
            progress: SteeredProgress::default(),
            judgments: SearchJudgments::default(),
            activity: Activity::default(),
            lines: None,
            finding: None,
            warning: None,
        }
    }

    /// Plays runs until one has a finding, or `goes_on` returns `false`.
    pub fn run_while(&mut self, mut goes_on: impl FnMut(SteeredProgress) -> bool) {
        // Moves are made for elections and logs, so other protocols get more from trials.
        let has_terms = self.subject.source.layout().name_of(StateField::Term).is_some();
        let has_logs = self.subject.source.layout().name_of(StateField::Log).is_some();
        let trial_quarters = if has_terms { 1 } else { 3 };
        while self.finding.is_none() && goes_on(self.progress) {
            // Each epoch begins with a tactic, so that even a short one has one.
            let is_tactic_due =
                self.epoch_events == 0 || self.tactic_events * 5 <= self.progress.events * 2;
            if self.trial_events * 4 <= self.progress.events * trial_quarters {
                self.play_trial();
            } else if has_terms && has_logs && is_tactic_due {
                self.play_tactic();
            } else {
                let episode = self.next_episode(Episode::resumed);
                let count = self.rng.range(1..=MAX_NEW_MOVES);
                self.explore(episode, Vec::new(), count);
            }
            self.progress.runs += 1;
        }
    }

    pub fn progress(&self) -> SteeredProgress {
        self.progress
    }

    /// The run that has broken a property. Its report has the wrong step with its lines.
    pub fn finding(&self) -> Option<&SteeredRun> {
        self.finding.as_ref()
    }

    /// The first run with a step that Raft forbids, but without a broken property.
    pub fn warning(&self) -> Option<&SteeredRun> {
        self.warning.as_ref()
    }

    /// The sum of all runs. The evidence of a beginning that runs share counts once.
    pub fn judgments(&self) -> &SearchJudgments {
        &self.judgments
    }

    /// The faults and the writes of all runs, counted like their judgments.
    pub fn activity(&self) -> &Activity {
        &self.activity
    }

    /// The lines with a statement, a call or a branch that no run has reached, in order. `None` if
    /// lines can't be counted.
    pub fn unreached_lines(&self) -> Option<Vec<u32>> {
        let counts = self.lines.as_ref().filter(|counts| !counts.is_empty())?;
        let unreached = counts.iter().filter(|counted| counted.count == 0);
        let mut lines: Vec<u32> = unreached.map(|counted| counted.line).collect();
        lines.sort_unstable();
        lines.dedup();
        Some(lines)
    }

    /// Plays the next trial of `swarm`.
    fn play_trial(&mut self) {
        let Subject { search, background, source, .. } = &self.subject;
        let first = [self.subject.program()];
        let ((report, recording, run), lines) =
            source.count_lines(|| play_trial(search, *background, self.next_trial, &first));
        let mut trial = Trial { run, recording, wanted: search.wanted, background: *background };
        let finding = report.finding.or_else(|| trial.await_followers().err());
        let has_bad_luck = self.judge(&Judgments::new(), &trial);
        self.activity.add(&Activity::of(&trial.recording, &trial.run));
        self.add_lines(&lines);
        self.next_trial = self.next_trial.wrapping_add(1);
        self.trial_events += report.events.max(1);
        self.progress.events += report.events.max(1);
        if has_bad_luck {
            return;
        }
        if finding.is_some() {
            self.finding = Some(SteeredRun::of(&trial, finding));
        } else {
            self.note_warning(&trial);
        }
    }

    /// Adds the judgments of a run. Returns whether it has stalled only by chance.
    fn judge(&mut self, earlier: &Judgments, trial: &Trial) -> bool {
        let has_bad_luck = trial.has_bad_luck();
        self.judgments.add_since(earlier, &trial.run, trial.wanted, has_bad_luck);
        if has_bad_luck {
            let end = Instant { events: trial.cluster().events(), at: trial.cluster().now() };
            self.progress.chance_stalls += 1;
            self.progress.split_votes += split_votes(&trial.recording, end);
        }
        has_bad_luck
    }

    /// Keeps the first run with a forbidden step, and aims the search at that step.
    fn note_warning(&mut self, trial: &Trial) {
        if let (None, Some((misstep, _))) = (&self.warning, trial.run.misstep()) {
            self.exploits = Tactic::exploiting(misstep);
            self.warning = Some(SteeredRun::of(trial, None));
        }
    }

    /// Plays the next tactic. Two rounds of the tactics in three begin with new clusters, where
    /// they go as planned.
    fn play_tactic(&mut self) {
        let all = Tactic::all_for(&self.subject);
        let turns = self.turns.get(&self.nodes).copied().unwrap_or(0);
        let is_new = turns / all.len() % 3 != 1;
        let exploit = self.draw_exploit();
        let is_new = is_new || exploit.is_some();
        let episode = self.next_episode(if is_new { Episode::beginning } else { Episode::resumed });
        let tactic = if let Some(exploit) = exploit {
            exploit
        } else if let Some(promising) = self.promising
            && turns >= all.len()
            && self.rng.range(0..=1) == 0
        {
            promising
        } else {
            let turns = self.turns.entry(self.nodes).or_default();
            *turns += 1;
            all[(*turns - 1) % all.len()]
        };
        let (events, was_right) = (self.progress.events, !episode.run().has_wrong_step());
        let max_backlog = (events / EVENTS_PER_BACKLOG).clamp(MIN_BACKLOG, MAX_BACKLOG);
        let moves = tactic.moves(&self.subject, &episode, max_backlog, &mut self.rng);
        if self.explore(episode, moves, 1) && was_right {
            self.promising = Some(tactic);
        }
        // Exploits come on top of the tactics' share.
        if exploit.is_none() {
            self.tactic_events += self.progress.events - events;
        }
    }

    /// After a forbidden step, every second tactic is one that suits the step.
    fn draw_exploit(&mut self) -> Option<Tactic> {
        let is_early = self.epochs <= OPENING_EPOCHS;
        if is_early || self.exploits.is_empty() || self.rng.range(0..=1) == 0 {
            return None;
        }
        self.rng.pick(&self.exploits).copied()
    }

    /// Continues an episode with the planned moves and `count` random ones. Returns whether it then
    /// has a wrong step.
    fn explore(&mut self, mut episode: Episode, planned: Vec<Move>, count: u64) -> bool {
        let earlier = if episode.is_new() { Vec::new() } else { episode.run().judgments() };
        let known = episode.activity();
        let was_right = !episode.run().has_wrong_step();
        let shared = episode.shared_events(&self.subject);
        let (mut left, mut planned) = (planned.len() as u64 + count, planned.into_iter());
        while left > 0 && !episode.is_over() {
            let had_usurper = episode.has_usurper();
            let next = match planned.next() {
                Some(next) if !had_usurper => next,
                _ => Move::draw(&self.subject, &episode, &mut self.rng),
            };
            let (mut features, lines) =
                self.subject.source.count_lines(|| episode.play(&self.subject, next));
            self.add_lines(&lines);
            features.extend(features::of_lines(&lines));
            let new = if episode.is_over() { 0 } else { self.archive.add(&episode, &features) };
            self.progress.states += new;
            left = (left - 1).max(u64::from(new > 0 || !had_usurper && episode.has_usurper()));
        }
        let has_bad_luck = self.judge(&earlier, episode.trial());
        self.activity.add_since(&known, &episode.activity());
        let events = (episode.events() - shared).max(1);
        self.progress.events += events;
        self.epoch_events = self.epoch_events.saturating_sub(events);
        let has_wrong_step = episode.run().has_wrong_step();
        if has_bad_luck {
            return has_wrong_step;
        }
        if episode.finding().is_some() {
            let short = shorten(&self.subject, episode);
            self.finding = Some(SteeredRun::of(short.trial(), short.finding()));
        } else if has_wrong_step {
            self.note_warning(episode.trial());
            if let Some((promised, moves)) = crash::after_promise(&self.subject, &episode)
                && was_right
                && self.rng.range(0..=1) == 0
            {
                self.explore(promised, moves, 0);
            }
        }
        has_wrong_step
    }

    /// The episode to continue: what `take` makes of one from the archive, or the first of a new
    /// epoch.
    fn next_episode(&mut self, take: fn(&Episode, &Subject) -> Episode) -> Episode {
        if self.epoch_events > 0
            && let Some(episode) = self.archive.pick(&mut self.rng)
        {
            return take(episode, &self.subject);
        }
        let (size, events) = EPOCHS[self.epochs % EPOCHS.len()];
        // A step may be wrong only in clusters of its size. The first round tries all sizes.
        let is_aimed = self.epochs >= EPOCHS.len() && self.epochs.is_multiple_of(2);
        let size = match &self.warning {
            Some(run) if is_aimed => run.recording.cluster_config.nodes,
            _ => size,
        };
        self.epochs += 1;
        self.epoch_events = events;
        self.archive = Archive::default();
        let chosen = self.subject.source.module().and_then(|module| module.node_count);
        self.nodes = chosen.unwrap_or(size.min(self.subject.search.most_nodes.max(3)));
        Episode::new(
            &self.subject,
            ClusterConfig { nodes: self.nodes, seed: self.rng.range(0..=9_999) },
        )
    }

    fn add_lines(&mut self, counts: &[LineCount]) {
        match &mut self.lines {
            Some(sums) if sums.len() == counts.len() => {
                for (sum, more) in sums.iter_mut().zip(counts) {
                    sum.count += more.count;
                }
            }
            // The engine has given up counting, so the sums would lack lines that have run.
            Some(sums) => sums.clear(),
            None => self.lines = Some(counts.to_vec()),
        }
    }
}
