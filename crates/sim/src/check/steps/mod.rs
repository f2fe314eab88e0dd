//! Finds the first wrong step of a program: the forbidden action, its time and its source line.
//!
//! A property often breaks long after the mistake that caused it. This judge checks each step by
//! itself: the node's input, memory, saves and messages. It reports only steps that the paper
//! forbids, never merely unusual ones. [`Run::wrong_step`](super::Run::wrong_step) returns the
//! result.
//!
//! It reads memories, messages and saved data through the program's layout, and assumes that what
//! the layout lacks is correct. If no step was forbidden by itself, it blames the step that broke
//! the property.

mod answers;
mod applied;
mod disk;
mod entries;
mod guesses;
mod lines;
mod misstep;
mod modules;
mod senders;
mod snapshots;
mod summary;
mod votes;
mod witness;

use std::sync::Arc;

use kvorum_determinism::sorted::{SortedMap, SortedSet};
use kvorum_determinism::time::Time;
use kvorum_program::layout::StateField;
use kvorum_program::{ClientOp, Context, EffectKind, Event};
use kvorum_raft::store::Command;
use kvorum_raft::{ByNode, Entry, MessageKind, NodeId, Term};

use self::answers::{AnswerOrigin, Answers};
use self::applied::AppliedEntries;
use self::disk::SavedData;
use self::entries::ReceivedAppend;
pub use self::misstep::{MiscountedVote, Misstep};
use self::senders::Suspects;
use super::property::{Evidence, Property, Violation, broken};
use crate::cluster::{CallEvent, ProgramStep, RequestId};

/// After this many elections against a leader that was just heard, the cluster has no steady leader
/// (paper, section 5.6).
const NEEDLESS_ELECTIONS: u32 = 5;

/// The first step of a program that was wrong.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrongStep {
    pub at: Time,
    /// The number of events up to and including it.
    pub events: u64,
    pub node: NodeId,
    /// The mistake, as a predicate after the node's name:
    /// `votes for n3 in term 4, but has already voted for n1`.
    pub what: String,
    /// The section that forbids it; `None` for a mistake that has nothing to do with Raft.
    pub section: Option<&'static str>,
    /// The call stack, innermost first: each line's number and text.
    pub lines: Vec<(u32, String)>,
    /// The fields of the node's memory before the step, or of its disk at a start, each with a
    /// short value.
    pub knew: Vec<(String, String)>,
    /// The event that the step handled: `the timer "election"`.
    pub handled: String,
}

/// `n2 votes for n3 in term 4, but has already voted for n1 (paper 5.2, Figure 2)`.
impl std::fmt::Display for WrongStep {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {}", self.node, self.what)?;
        if let Some(section) = self.section {
            write!(f, " ({section})")?;
        }
        Ok(())
    }
}

/// A mistake, and the part of the step to blame for it.
type Mistake = (Misstep, Blame);

/// The effect or field through which a step broke a rule.
#[derive(Clone, Copy, Debug)]
enum Blame {
    /// It gave a new value to this field.
    Changed(StateField),
    /// It deleted or replaced entries of the log.
    Cut,
    /// It noted a term for its snapshot.
    SnapshotTerm,
    /// The first change of any field.
    FirstChange,
    /// The effect at this index.
    Asked(usize),
    /// An omission: only the handler's first line can be blamed.
    Began,
    /// An omission at a restart, which is reported at the first line of `start`.
    Start,
    /// This source line.
    Line(u32),
}

/// Watches the steps of programs.
#[derive(Clone, Debug, Default)]
pub(super) struct Steps {
    nodes: ByNode<NodeRecord>,
    /// Whether the program's vote responses are understood.
    knows_votes: bool,
    requested: SortedSet<u64>,
    answers: Answers,
    applied: AppliedEntries,
    needless_elections: u32,
    suspects: Suspects,
    /// The first step that has noted a wrong term for a snapshot.
    wrong_snapshot: Option<Box<Finding>>,
    first: Option<Box<Finding>>,
    /// For a module, until a property breaks: the first wrong step about each other subject.
    others: Vec<Arc<Finding>>,
    is_blamed: bool,
    /// For a module: the highest index that a node has committed.
    committed: Option<kvorum_raft::Index>,
}

/// The judge's record of one node.
#[derive(Clone, Debug, Default)]
struct NodeRecord {
    /// The data that it saved last.
    saved: Option<SavedData>,
    /// The last vote that it has promised.
    promised: Option<(Term, NodeId)>,
    /// The votes that it has got.
    votes: SortedSet<(Term, NodeId)>,
    /// The last answer that it must not count as another vote, with its term.
    miscounted: Option<(Term, MiscountedVote)>,
    /// When it has set each timer, by its own clock.
    timers: SortedMap<Arc<str>, Time>,
    heard: Option<Box<LeaderContact>>,
    /// For a module: its log after its last step, if that is known.
    log: Option<Arc<Vec<Entry>>>,
}

/// The last step in which a node has heard from the leader of its term.
#[derive(Clone, Debug)]
struct LeaderContact {
    when: (Time, u64),
    step: ProgramStep,
    leader: NodeId,
    blame: Blame,
}

/// The first wrong step.
#[derive(Clone, Debug)]
struct Finding {
    when: (Time, u64),
    step: ProgramStep,
    wrong: Mistake,
}

impl Steps {
    /// Looks at a step. `when` is its time, and the number of events up to it.
    pub(super) fn observe(
        &mut self,
        when: (Time, u64),
        step: &ProgramStep,
    ) -> Result<(), Violation> {
        let mut known = self.nodes.remove(&step.node()).unwrap_or_default();
        if let Event::Start { saved } = &step.event {
            // Messages that waited for the disk when the node crashed were never sent.
            let saved = SavedData { source: step.source.clone(), data: saved.clone() };
            (known.saved, known.promised, known.heard) = (Some(saved), None, None);
        }
        let is_module = step.source.module().is_some();
        if is_module {
            let is_known = step.after.has_log() && !step.after.reported.is_stale;
            known.log = is_known.then(|| Arc::clone(&step.after.log));
        }
        if self.first.is_none() || (is_module && !self.is_blamed) {
            self.suspects.note(when, step);
            match self.judge(when, step, &mut known) {
                Some(found) if self.first.is_none() => self.first = Some(Box::new(found)),
                Some(found) => self.keep_other(found),
                None => {}
            }
        }
        if is_module {
            self.committed = self.committed.max(step.after.commit_index);
        }
        // A module's one timer stands for all of its sleeping goroutines.
        let is_needless = !is_module && votes::disregarded(step, &known).is_some();
        self.needless_elections += u32::from(is_needless);
        votes::note(step, &mut known);
        if let Some(heard) = leader_contact(when, step) {
            known.heard = Some(Box::new(heard));
        }
        if let Event::Request { id, .. } = &step.event
            && self.requested.insert(*id)
        {
            self.answers.open(RequestId(*id));
        }
        self.nodes.insert(step.node(), known);
        self.applied.observe(step)?;
        self.answers.observe(when, step)?;
        if is_needless && self.needless_elections >= NEEDLESS_ELECTIONS {
            return broken(Property::Liveness, Evidence::Restless { node: step.node() });
        }
        Ok(())
    }

    /// Returns the mistake that this step shows, if any. An earlier step may be to blame for it.
    fn judge(
        &mut self,
        when: (Time, u64),
        step: &ProgramStep,
        known: &mut NodeRecord,
    ) -> Option<Finding> {
        let own = |wrong| Finding { when, step: step.clone(), wrong };
        if let Some(failure) = &step.failed {
            let blame = failure.place.map_or(Blame::Began, |(line, _)| Blame::Line(line));
            return Some(own((Misstep::Failed(Arc::clone(&failure.why)), blame)));
        }
        if self.wrong_snapshot.is_none() {
            self.wrong_snapshot = snapshots::wrong_term(step).map(own).map(Box::new);
        }
        self.knows_votes |= votes::note_vote(step, known);
        let is_module = step.source.module().is_some();
        let with_disk = if is_module {
            modules::with_disk(step, known)
        } else {
            disk::unsaved(step, known).or_else(|| disk::forgotten(step))
        };
        if modules::is_stale(step) {
            return None;
        }
        let copies = |index, term| self.copies(step, known, index, term);
        if let Some(sender) = self.suspects.misleading(step, copies) {
            return Some(sender);
        }
        let wrong = with_disk
            .or_else(|| snapshots::check(step))
            .or_else(|| votes::terms(step))
            .or_else(|| disk::saved_leadership(step))
            .or_else(|| modules::dropped_vote(step, known))
            .or_else(|| votes::votes(step, known))
            .or_else(|| votes::elections(step, known, self.knows_votes))
            .or_else(|| entries::check_follower(step, &ReceivedAppend::of(step)?))
            .or_else(|| entries::check_request(step))
            .or_else(|| entries::check_leader(step, copies).filter(|wrong| !self.is_excused(wrong)))
            .or_else(|| modules::unsaved_commit(step, known, copies))
            .or_else(|| self.early_answer(step));
        // A follower is right to drop its log if the snapshot comes with another term.
        if matches!(wrong, Some((Misstep::DroppedAfterSnapshot { .. }, _)))
            && let Some(earlier) = self.wrong_snapshot.take()
        {
            return Some(*earlier);
        }
        if let Some(wrong) = wrong {
            return self.miscounted_response(step, &wrong.0).or_else(|| Some(own(wrong)));
        }
        if is_module {
            return None;
        }
        Some(match votes::timers(step, known)? {
            (wrong, Some(heard)) => Finding { when: heard.when, step: heard.step.clone(), wrong },
            (wrong, None) => own(wrong),
        })
    }

    /// The response that is to blame if the step has committed an entry without a majority.
    fn miscounted_response(&self, step: &ProgramStep, misstep: &Misstep) -> Option<Finding> {
        let Misstep::UnsafeCommit { index, .. } = *misstep else { return None };
        let term = entries::term_at(&step.after.log, index.get())?;
        self.suspects.miscounted(step, index, |node| {
            let disk = self.nodes.get(&node).and_then(|known| known.saved.as_ref());
            disk.is_some_and(|disk| !disk.shows_entry(index, term))
        })
    }

    /// How many nodes have saved an entry, counted at least up to a majority. `None` where not all
    /// run programs.
    fn copies(
        &self,
        step: &ProgramStep,
        own: &NodeRecord,
        index: kvorum_raft::Index,
        term: Term,
    ) -> Option<usize> {
        let ids = || step.context.peers.iter().copied().chain([step.node()]);
        let record = |id| if id == step.node() { Some(own) } else { self.nodes.get(&id) };
        if step.source.module().is_some() {
            let has = |id| Some(usize::from(modules::has_entry(record(id)?, index, term)));
            return ids().map(has).sum();
        }
        let disks = ids().map(|id| Some((id, record(id)?.saved.as_ref()?)));
        let disks: Vec<(NodeId, &SavedData)> = disks.collect::<Option<_>>()?;
        let shown = disks.iter().filter(|(_, disk)| disk.shows_entry(index, term)).count();
        if shown * 2 > step.nodes() {
            return Some(shown);
        }
        let has = |(id, disk): &&(NodeId, &SavedData)| {
            let peers = ids().filter(|peer| peer != id).collect();
            disk.has_entry(&Context { id: *id, peers, ..step.context }, index, term)
        };
        Some(disks.iter().filter(has).count())
    }

    /// Detects an answer to a write that no other node can have yet. Applies only to programs with
    /// Raft's state and term.
    fn early_answer(&self, step: &ProgramStep) -> Option<Mistake> {
        step.after.stance.zip(step.after.current_term)?;
        let Event::Request { id, wanted: ClientOp::Write(Command::Set { .. }) } = &step.event
        else {
            return None;
        };
        let answers = |does: &EffectKind| match does {
            EffectKind::Reply { id: answered, .. } => answered == id,
            _ => false,
        };
        let place = step.effects.iter().position(|effect| answers(&effect.does))?;
        // In a mixed cluster, a built-in node may have received the request before.
        let layout = &step.layout().memory;
        let is_new = step.nodes() > 1
            && !self.requested.contains(id)
            && step.before.log_items().iter().all(|entry| layout.request_of(entry) != Some(*id));
        is_new.then_some((Misstep::EarlyAnswer, Blame::Asked(place)))
    }

    /// Notes the requests that have ended, after the other judges have seen them.
    pub(super) fn note_calls(&mut self, calls: &[CallEvent]) {
        for call in calls {
            if let CallEvent::Ended { id, answer, wrote } = call {
                self.answers.ended(*id, wrote.filter(|_| answer.has_come()));
            }
        }
    }

    /// Blames a violation on the step that caused it, unless a wrong step was already found.
    pub(super) fn blame(&mut self, when: (Time, u64), violation: Violation, steps: &[ProgramStep]) {
        // Finished labs often have one harmless mistake, which must not hide the one that did the
        // harm.
        if !self.is_blamed {
            self.is_blamed = true;
            self.keep_only_cause(&violation);
        }
        if let Some(earlier) = self.wrong_snapshot.take() {
            self.first = Some(earlier);
        }
        if self.first.is_some() {
            return;
        }
        let broke = Misstep::Broke(violation);
        let found = if let Evidence::NoOrder { request } = violation.evidence {
            self.answers.of(request).map(|AnswerOrigin { when, step, place }| Finding {
                when: *when,
                step: ProgramStep::clone(step),
                wrong: (broke, Blame::Asked(*place)),
            })
        } else {
            let field = violation.evidence.field();
            let step = steps.iter().find(|step| field.is_some_and(|(node, _)| node == step.node()));
            field.zip(step).map(|((_, field), step)| Finding {
                when,
                step: step.clone(),
                wrong: (broke, Blame::Changed(field)),
            })
        };
        self.first = found.map(Box::new);
    }

    /// The most commands that a node of a module has applied.
    pub(super) fn applied_commands(&self) -> u64 {
        self.applied.count()
    }

    pub(super) fn misstep(&self) -> Option<(&Misstep, &ProgramStep)> {
        self.first.as_ref().map(|found| (&found.wrong.0, &found.step))
    }

    /// The first wrong step, with its lines.
    pub(super) fn first(&self) -> Option<WrongStep> {
        self.first.as_ref().map(|found| found.to_wrong_step())
    }
}

/// A step in which a follower hears from the leader of its term.
fn leader_contact(when: (Time, u64), step: &ProgramStep) -> Option<LeaderContact> {
    let (MessageKind::AppendEntries, leader, message) = step.received()? else { return None };
    if step.layout().messages.term(message) < step.before.current_term {
        return None;
    }
    let answer = step.sent().find(|(_, kind, ..)| *kind == MessageKind::AppendEntriesResponse);
    let blame = answer.map_or(Blame::Began, |(place, ..)| Blame::Asked(place));
    Some(LeaderContact { when, step: step.clone(), leader, blame })
}

impl Finding {
    #[inline(never)]
    fn to_wrong_step(&self) -> WrongStep {
        let (misstep, blame) = &self.wrong;
        let with_text = |line| (line, self.step.source.line_text(line));
        let (at, events) = self.when;
        WrongStep {
            at,
            events,
            node: self.step.node(),
            what: misstep.to_string(),
            section: misstep.section(),
            lines: lines::of(&self.step, *blame).into_iter().map(with_text).collect(),
            knew: modules::in_own_terms(&self.step, summary::summarize_memory(&self.step)),
            handled: summary::summarize_event(&self.step),
        }
    }
}
