//! Causality: the chain of events that led to something, back to its roots: an expired timer, an
//! action, a client's request.
//!
//! No causes are recorded while a branch is played. A question replays stretches of the branch
//! (`stretch.rs`), in pieces (`replay.rs`), each from a keyframe (`from_keyframe.rs`), and records
//! the cause of each part of a node's state (`node_causes.rs`). The answer is the subgraph that is
//! reachable from one event (`graph.rs`).
//!
//! After each event (`event.rs`), `facts.rs` passes the cluster's facts on: to `notes.rs` and
//! `messages.rs` for Kvorum's own Raft, to `programs.rs` for the steps of programs, to
//! `requests.rs` and to `faults.rs`. `violations.rs` finds the facts that contradict each other
//! according to a judge, some of which only `past.rs` still has.
//!
//! Causes follow the protocol's logic: the counted votes cause a leadership, and the counted
//! replicas cause a commit. The *absence* of an event (a message was lost, a node was down) is not
//! a cause.

mod elections;
mod event;
mod facts;
mod faults;
mod from_keyframe;
pub mod graph;
mod messages;
mod node_causes;
mod notes;
mod past;
mod programs;
mod replay;
mod replication;
mod requests;
mod stable_since;
mod stretch;
mod violations;

use std::rc::Rc;

use kvorum_raft::{Config, Index, Node, NodeId};
use kvorum_script::Question;
use kvorum_script::recording::RunPosition;
use kvorum_sim::cluster::{Cluster, Server, Status};

use crate::history::run::ShownRun;
use crate::jobs::causality::graph::{CauseRef, missing, slice};
use crate::jobs::causality::node_causes::configs;
use crate::jobs::causality::stable_since::{needs_full_replay, stable_since};
use crate::jobs::causality::stretch::{Stretch, stretch_of};
use crate::view::{Contradiction, ContraryFact, Explanation, Spot};

/// The work of one piece of a replay: events played plus causal events recorded.
const REPLAY_WORK_PER_PIECE: u64 = 2_000;

/// The maximum number of stretches that can finish in one piece.
const MAX_STRETCHES_PER_PIECE: usize = 4;

/// The replays, the latest explanation and the contradictions that questions have produced so far.
#[derive(Debug, Default)]
pub(crate) struct CauseCache {
    /// A stack of replayed stretches: the first finds the answer, and each later one resolves a
    /// placeholder of the one before it. The first is kept for the next question.
    stretches: Vec<Stretch>,
    /// The index of the replayed branch.
    replayed: usize,
    pub(crate) explanation: Option<Rc<Explanation>>,
    /// Broken properties, with the indexes of their branches.
    broken: Vec<(usize, Contradiction)>,
}

/// A question that is being answered.
#[derive(Debug)]
pub(crate) struct Inquiry {
    pub(crate) question: Question,
    /// The question that is actually searched for; its answer also answers `question`.
    sought: Question,
    pub(crate) branch: usize,
    pub(crate) until: RunPosition,
    /// Whether the console has asked and gets the answer.
    pub(crate) for_console: bool,
}

impl Inquiry {
    /// The progress of the stretch that is replayed, in percent.
    pub(crate) fn percent(&self, cache: &CauseCache) -> u64 {
        cache.stretches.last().map_or(0, Stretch::percent)
    }

    /// Plays the next piece of the replay. Returns whether the answer is there.
    pub(crate) fn go_on(&self, cache: &mut CauseCache, run: &ShownRun) -> bool {
        let history = &run.branches[self.branch].history;
        for _ in 0..MAX_STRETCHES_PER_PIECE {
            let Some(stretch) = cache.stretches.last_mut() else { return true };
            if !stretch.replay.approach(&history.recording, stretch.until, REPLAY_WORK_PER_PIECE) {
                return false;
            }
            let found = stretch.find_cause(&self.sought);
            if let Some(missing) = found.as_ref().ok().and_then(missing) {
                match stretch_of(history, &missing) {
                    Some(earlier) => cache.stretches.push(earlier),
                    None => *stretch = stretch.longer(history),
                }
                continue;
            }
            if let (Ok(why), Some(missing)) = (&found, &stretch.missing) {
                missing.resolve_to(why);
                cache.stretches.pop();
                continue;
            }
            self.answer(cache, run, found);
            return true;
        }
        false
    }

    fn answer(&self, cache: &mut CauseCache, run: &ShownRun, found: Result<CauseRef, String>) {
        let (id, branch) = (run.id, self.branch);
        let spot = |position: RunPosition| Spot { run: id, branch, position };
        let answer = found.map(|why| slice(&why, spot));
        cache.keep(branch, spot);
        let at = self.until.instant.at;
        let question = self.question.clone();
        cache.explanation = Some(Rc::new(Explanation { question, at, answer, unseen: None }));
    }
}

impl CauseCache {
    /// Starts to answer a question at the instant that is shown.
    pub(crate) fn ask(&mut self, run: &ShownRun, question: Question, for_console: bool) -> Inquiry {
        let until = self.as_of(run, &question);
        let (history, branch) = (run.history(), run.current);
        let (shown, here) = (run.playback.position(), &run.playback.run);
        let is_broken = here.violation().is_some() || until != shown;
        let is_whole = needs_full_replay(history, until, is_broken);
        let sought = sought(&question, here.cluster());
        let settled =
            if is_whole { until } else { stable_since(history, &sought, (until, here.cluster())) };
        let known = std::mem::take(&mut self.stretches).into_iter().next();
        let known = known.filter(|_| self.replayed == branch);
        let known = known.and_then(|known| known.go_on_to(history, settled, is_whole));
        let new = if is_whole { Stretch::whole } else { Stretch::new };
        self.stretches = vec![known.unwrap_or_else(|| new(history, settled))];
        self.replayed = branch;
        Inquiry { question, sought, branch, until, for_console }
    }

    /// The position as of which a question is answered: the one that is shown or, for a property
    /// known to break later, the break.
    fn as_of(&self, run: &ShownRun, question: &Question) -> RunPosition {
        let shown = run.playback.position();
        let Question::Broken(property) = question else { return shown };
        let broken_at = self.break_of(run.current, property);
        broken_at.filter(|position| position.instant > shown.instant).unwrap_or(shown)
    }

    /// Where a property of this branch breaks, if an explanation has found it.
    pub(crate) fn break_of(&self, branch: usize, property: &str) -> Option<RunPosition> {
        let mut ours = self.broken_in(branch);
        let known = ours.find(|broken| broken.property == property)?;
        Some(known.broken_by.spot.position)
    }

    /// The contradictions of this branch, as far as explanations have found them.
    pub(crate) fn broken_in(&self, branch: usize) -> impl Iterator<Item = &Contradiction> {
        let ours = self.broken.iter().filter(move |(of, _)| *of == branch);
        ours.map(|(_, broken)| broken)
    }

    /// Stores the contradictions that the replay has found, in place of older ones.
    fn keep(&mut self, branch: usize, spot: impl Fn(RunPosition) -> Spot) {
        let Some(Stretch { replay, .. }) = self.stretches.first() else { return };
        for broken in &replay.broken {
            let Some(found) = contradiction(broken, &spot) else { continue };
            self.broken.retain(|(of, known)| (*of, known.property) != (branch, found.property));
            self.broken.push((branch, found));
        }
    }
}

/// Rewrites a question about a learner's role into one about the log entry that made it a learner.
fn sought(question: &Question, here: &Cluster) -> Question {
    let Question::Role(node) = *question else { return question.clone() };
    let server = here.server(NodeId(node)).filter(|server| server.status() == Status::Running);
    let entry = server.and_then(Server::node).and_then(learns_since);
    entry.map_or(Question::Role(node), |index| Question::Entry(node, index.get()))
}

/// The entry that made a node a learner, if its log still has it.
fn learns_since(node: &Node) -> Option<Index> {
    let learns = |config: &Config| config.is_learner(node.id());
    if !learns(node.config()) {
        return None;
    }
    let configs = configs(node.log()).rev();
    configs.take_while(|(_, config)| learns(config)).last().map(|(index, _)| index)
}

fn contradiction(
    broken: &violations::TracedViolation,
    spot: &impl Fn(RunPosition) -> Spot,
) -> Option<Contradiction> {
    let fact = |fact: &violations::TracedFact| {
        let made_by = slice(&fact.why, spot).pop()?;
        Some(ContraryFact { title: fact.title.clone(), made_by })
    };
    Some(Contradiction {
        property: broken.property.name(),
        broken_by: slice(&broken.why, spot).pop()?,
        facts: broken.facts.iter().filter_map(fact).collect(),
    })
}

#[cfg(test)]
mod tests;
