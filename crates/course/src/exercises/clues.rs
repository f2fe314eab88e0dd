//! Clues for a failure that no single step shows: nothing happens, or an answer is wrong because of
//! an earlier step.
//!
//! The trial is replayed, and its steps are searched for the most common mistakes of students.

use kvorum_playground::view::{MAX_EXCERPT_CHARS, excerpt};
use kvorum_raft::{MessageKind, NodeId, count};
use kvorum_script::recording::replay::step_to_instant;
use kvorum_script::recording::{Instant, Recording};
use kvorum_sim::check::Run;
use kvorum_sim::cluster::{Action, ProgramStep, Server};
use kvorum_sim::program::layout::{MessageField, StateField};
use kvorum_sim::program::{ClientOp, Effect, EffectKind, Event, ProgramValue};
use serde::{Deserialize, Serialize};

/// Messages that the given code sends all the time, and that need no answer.
const HEARTBEATS: [&str; 2] = ["Ping", "AppendEntries"];

/// So many equal refusals in a row are no accident of the network.
const MIN_REPETITIONS: usize = 8;

/// Enough steps for a few rounds of heartbeats.
const RECENT_STEPS: usize = 50;

/// The probable cause of a failure.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Clue {
    /// A sentence without a full stop.
    pub words: String,
    /// The responsible line of the program, if there is one.
    pub line: Option<u32>,
}

/// The program's steps in one trial.
pub(super) struct Steps {
    all: Vec<ObservedStep>,
    /// The index of the first step after the trial's last action.
    since: usize,
    has_crash: bool,
}

struct ObservedStep {
    step: ProgramStep,
    /// The node's memory after the step.
    memory: Option<ProgramValue>,
}

impl Steps {
    pub(super) fn of(recording: &Recording, end: Instant) -> Self {
        let mut run = Run::new(recording.cluster_config);
        let mut steps = Self { all: Vec::new(), since: 0, has_crash: false };
        for timed in &recording.actions {
            steps.pass(&mut run, timed.when);
            steps.since = steps.all.len();
            steps.has_crash |= matches!(timed.action, Action::Kill(_));
            if run.apply(&timed.action).is_ok() {
                steps.note(&run);
            }
        }
        steps.pass(&mut run, end);
        steps
    }

    fn pass(&mut self, run: &mut Run, until: Instant) {
        while step_to_instant(run, until) {
            self.note(run);
        }
    }

    fn note(&mut self, run: &Run) {
        for step in run.cluster().program_steps() {
            let memory = run.cluster().server(step.node()).and_then(Server::memory).cloned();
            self.all.push(ObservedStep { step: step.clone(), memory });
        }
    }

    /// Why there is no leader, or no answer.
    pub(super) fn why_nothing_happens(&self) -> Option<Clue> {
        let clue = self.unsaved_term().or_else(|| self.message_without_term());
        let clue = clue.or_else(|| self.stray_answer()).or_else(|| self.unused_majority());
        let clue = clue.or_else(|| self.silence()).or_else(|| self.refused_candidate());
        let clue = clue.or_else(|| self.refused_match()).or_else(|| self.dropped_request());
        let clue = clue.or_else(|| self.unanswered_entry());
        let clue = clue.or_else(|| self.dead_end()).or_else(|| self.repeated_refusal());
        clue.or_else(|| self.uncommitted_entry())
    }

    /// Why data is lost in a crash.
    pub(super) fn why_data_is_lost(&self) -> Option<Clue> {
        let clue = self.unsaved_term().or_else(|| self.unread_disk());
        let clue = clue.or_else(|| self.early_answer()).or_else(|| self.unsaved_entry());
        clue.filter(|_| self.has_crash)
    }

    /// A leader sends an entry that it has not saved, and later restarts without it. Steps of given
    /// code then look wrong.
    pub(super) fn unsaved_entry(&self) -> Option<Clue> {
        self.all.iter().enumerate().find_map(|(place, ObservedStep { step, .. })| {
            let (node, index) = (step.node(), step.after.log.len());
            let saves =
                step.effects.iter().any(|effect| matches!(effect.does, EffectKind::Save(_)));
            if !matches!(step.event, Event::Request { .. })
                || index <= step.before.log.len()
                || saves
            {
                return None;
            }
            let mut later = self.steps().skip(place).filter(|later| later.node() == node);
            let restart = later.find(|later| matches!(later.event, Event::Start { .. }))?;
            (restart.after.log.len() < index).then(|| {
                Clue::of(format!(
                    "{node} appends entry {index} without saving it and then loses it in a restart"
                ))
            })
        })
    }

    fn steps(&self) -> impl DoubleEndedIterator<Item = &ProgramStep> {
        self.all.iter().map(|seen| &seen.step)
    }

    fn unsaved_term(&self) -> Option<Clue> {
        let forgets = |(place, seen): &(usize, &ObservedStep)| {
            let (step, term) = (&seen.step, seen.step.after.current_term);
            let Event::Start { saved: Some(saved) } = &step.event else { return false };
            let last =
                self.all[..*place].iter().rfind(|earlier| earlier.step.node() == step.node());
            step.layout().saved.term(saved).is_none()
                && last.is_some_and(|last| last.step.after.current_term > term)
        };
        let step = &self.all.iter().enumerate().find(forgets)?.1.step;
        let (node, name) = (step.node(), step.layout().name_of(StateField::Term)?);
        Some(Clue::of(format!("{node} restarts, but its saved state doesn't include `{name}`")))
    }

    fn message_without_term(&self) -> Option<Clue> {
        self.steps().find_map(|step| {
            let (place, kind, ..) =
                step.sent().find(|(.., sent)| step.layout().messages.term(sent).is_none())?;
            let words = format!(
                "{} sends a message of type `{kind}` whose `term` is missing or undefined",
                step.node()
            );
            Some(Clue { words, line: Some(step.effects[place].line) })
        })
    }

    fn stray_answer(&self) -> Option<Clue> {
        let was_asked = |node: NodeId, request: u64| {
            let asks = |step: &ProgramStep| match step.event {
                Event::Request { id, .. } => id == request,
                _ => false,
            };
            self.steps().any(|step| step.node() == node && asks(step))
        };
        // A new leader of Raft rightly answers the requests of its predecessor.
        self.steps().filter(|step| step.after.stance.is_none()).find_map(|step| {
            let node = step.node();
            let is_stray = |effect: &&Effect| match effect.does {
                EffectKind::Reply { id, .. } => !was_asked(node, id),
                _ => false,
            };
            let words = format!(
                "{node} replies to a request that was sent to another node, so the reply never \
                 reaches the client"
            );
            Some(Clue { words, line: Some(step.effects.iter().find(is_stray)?.line) })
        })
    }

    /// A candidate has counted the votes of a majority, and never leads.
    fn unused_majority(&self) -> Option<Clue> {
        let recent = &self.all[self.since..];
        let mut votes = Vec::new();
        for ObservedStep { step, .. } in recent.iter().filter(|seen| seen.has_changed()) {
            let Some((MessageKind::RequestVoteResponse, from, answer)) = step.received() else {
                continue;
            };
            let (node, term) = (step.node(), step.after.current_term?);
            let is_granted = step.layout().messages.consents(answer) == Some(true);
            if is_granted && !votes.contains(&(node, term, from)) {
                votes.push((node, term, from));
            }
            let count = 1 + votes.iter().filter(|vote| (vote.0, vote.1) == (node, term)).count();
            let leads =
                |later: &ObservedStep| later.step.node() == node && later.step.after.is_leader();
            if count * 2 > step.nodes() && !recent.iter().any(leads) {
                let nodes = step.nodes();
                return Some(Clue::of(format!(
                    "{node} has {count} of {nodes} votes in term {term}, including its own, but it \
                     doesn't become the leader"
                )));
            }
        }
        None
    }

    fn silence(&self) -> Option<Clue> {
        let sends = |effect: &Effect| matches!(effect.does, EffectKind::Send { .. });
        let is_silent =
            self.steps().all(|step| step.nodes() > 1 && !step.effects.iter().any(sends));
        is_silent.then(|| Clue::of("no node ever sends a message".to_string()))
    }

    /// A follower refuses the entries of its leader, although it has the entry before them.
    fn refused_match(&self) -> Option<Clue> {
        self.all[self.since..].iter().find_map(|ObservedStep { step, .. }| {
            let (node, leader, index, is_accepted) = answer_to_leader(step)?;
            let (.., append) = step.received()?;
            let term = step.layout().messages.number(append, MessageField::PrevLogTerm);
            let own = usize::try_from(index)
                .ok()?
                .checked_sub(1)
                .and_then(|place| step.before.log.get(place));
            let agrees = index == 0 || own.is_some_and(|entry| Some(entry.term.0) == term);
            (agrees && !is_accepted).then(|| {
                Clue::of(format!(
                    "{node} rejects the entries after index {index}, even though its log matches \
                     {leader}'s up to that point"
                ))
            })
        })
    }

    /// Leaders get requests and send messages for them, but no log ever has an entry.
    fn dropped_request(&self) -> Option<Clue> {
        let is_request =
            |seen: &&ObservedStep| seen.kind() == Some("") && seen.step.before.is_leader();
        let seen = self.all.iter().find(is_request).filter(|seen| !seen.is_silent())?;
        let is_empty = self.steps().all(|step| step.after.log.is_empty());
        (is_empty && seen.step.layout().name_of(StateField::Log).is_some()).then(|| {
            Clue::of(format!(
                "{} receives a request as the leader but doesn't append an entry to its log",
                seen.step.node()
            ))
        })
    }

    /// A leader commits its last entry, and answers nobody.
    fn unanswered_entry(&self) -> Option<Clue> {
        let commits = |step: &&ProgramStep| {
            step.after.is_leader() && step.after.commit_index > step.before.commit_index
        };
        let step = self.all[self.since..].iter().map(|seen| &seen.step).rfind(commits)?;
        let (node, index) = (step.node(), count(step.after.commit_index));
        let is_last =
            self.steps().rfind(|later| later.node() == node)?.after.log.len() as u64 == index;
        let answers =
            step.effects.iter().any(|effect| matches!(effect.does, EffectKind::Reply { .. }));
        (is_last && !answers).then(|| {
            Clue::of(format!(
                "{node} commits entry {index} as the leader but doesn't reply to the client"
            ))
        })
    }

    /// A node that has not voted refuses a candidate of a new term whose log is as good as its own,
    /// and nobody gets a vote after that.
    fn refused_candidate(&self) -> Option<Clue> {
        let recent = self.all[self.since..].iter().rev().map(|seen| &seen.step);
        recent.take_while(|step| !step.votes().any(|(.., to)| to != step.node())).find_map(|step| {
            let (MessageKind::RequestVote, candidate, request) = step.received()? else {
                return None;
            };
            let messages = &step.layout().messages;
            let last = messages.number(request, MessageField::LastLogTerm);
            let last = last.zip(messages.number(request, MessageField::LastLogIndex));
            let (log, term) = (&step.before.log, messages.term(request)?);
            let own = (log.last().map_or(0, |entry| entry.term.0), log.len() as u64);
            let is_due =
                Some(term) > step.before.current_term && last.is_none_or(|last| last >= own);
            let reason = match last {
                Some(_) => {
                    format!(" and {candidate}'s log is at least as up to date as its own")
                }
                None => String::new(),
            };
            is_due.then(|| {
                Clue::of(format!(
                    "{} doesn't vote for {candidate} in term {term}, even though it hasn't voted \
                     yet{reason}",
                    step.node()
                ))
            })
        })
    }

    /// A message or request of a kind that never makes a node send or answer anything.
    fn dead_end(&self) -> Option<Clue> {
        let recent = &self.all[self.since..];
        let is_dead = |kind: &str| {
            let mut same = recent.iter().filter(|seen| seen.kind() == Some(kind));
            !HEARTBEATS.contains(&kind) && same.all(ObservedStep::is_silent)
        };
        let refuses = |seen: &ObservedStep, response: MessageKind| {
            seen.step.received().is_some_and(|(kind, _, message)| {
                kind == response && seen.step.layout().messages.consents(message) == Some(false)
            })
        };
        // A refused vote needs no reaction, and of the responses that a leader gets, only refused
        // entries do.
        let needs_reaction = |seen: &ObservedStep| match seen.step.received() {
            Some((kind @ MessageKind::RequestVoteResponse, ..)) => {
                !refuses(seen, kind) && !seen.step.before.is_leader()
            }
            Some((kind @ MessageKind::AppendEntriesResponse, ..)) => refuses(seen, kind),
            _ => true,
        };
        let dead =
            recent.iter().filter(|seen| needs_reaction(seen) && seen.kind().is_some_and(is_dead));
        let seen = dead.min_by_key(|seen| !refuses(seen, MessageKind::AppendEntriesResponse))?;
        let event = match &seen.step.event {
            Event::Receive { from, message } => {
                format!("`{}` from {from}", excerpt(message, 4 * MAX_EXCERPT_CHARS))
            }
            _ => "the request".to_string(),
        };
        let outcome =
            if seen.has_changed() { "doesn't send any message or reply" } else { "does nothing" };
        Some(Clue::of(format!("{} receives {event} but {outcome}", seen.step.node())))
    }

    /// A follower's last answers all refuse entries after the same index.
    pub(super) fn repeated_refusal(&self) -> Option<Clue> {
        let answers: Vec<_> = self.steps().rev().filter_map(answer_to_leader).collect();
        let (node, leader, index, _) = answers.iter().find(|refusal| {
            let last = answers.iter().filter(|answer| answer.0 == refusal.0).take(MIN_REPETITIONS);
            !refusal.3 && last.filter(|answer| answer == refusal).count() == MIN_REPETITIONS
        })?;
        Some(Clue::of(format!(
            "{node} keeps rejecting the entries after index {index}, but {leader} keeps retrying \
             from the same index"
        )))
    }

    /// An entry of the leader's term is on every node that hears from it, a majority, and is not
    /// committed.
    fn uncommitted_entry(&self) -> Option<Clue> {
        let last_of = |node: NodeId| self.steps().rfind(|step| step.node() == node);
        let leader = last_of(self.steps().rfind(|step| step.after.is_leader())?.node())?;
        let (state, node) = (&leader.after, leader.node());
        let committed = usize::try_from(count(state.commit_index)).ok()?;
        let mut entries = state.log.iter().enumerate().skip(committed);
        let (place, entry) = entries.find(|(_, entry)| Some(entry.term) == state.current_term)?;
        let hears = |peer: &NodeId| {
            let mut latest = self.steps().rev().take(RECENT_STEPS.min(self.all.len() - self.since));
            latest.any(|step| {
                step.node() == *peer && step.received().is_some_and(|received| received.1 == node)
            })
        };
        let followers: Vec<NodeId> = leader.context.peers.iter().copied().filter(hears).collect();
        let has = |peer: &NodeId| {
            last_of(*peer).is_some_and(|step| step.after.log.get(place) == Some(entry))
        };
        let (copies, nodes) = (followers.len() + 1, leader.nodes());
        let is_due = state.is_leader() && copies * 2 > nodes && followers.iter().all(has);
        (is_due && leader.layout().name_of(StateField::Commit).is_some()).then(|| {
            Clue::of(format!(
                "{node} is the leader but doesn't commit entry {}, even though {copies} of {nodes} \
                 nodes have it, including {node}",
                place + 1
            ))
        })
    }

    fn unread_disk(&self) -> Option<Clue> {
        let first = self.all.first().filter(|seen| seen.step.nodes() == 1)?;
        let is_restart =
            |seen: &&ObservedStep| matches!(seen.step.event, Event::Start { saved: Some(_) });
        let restart = self.all.iter().rfind(is_restart)?;
        let is_saved_in_time = self.early_answer().is_none();
        (is_saved_in_time && restart.memory == first.memory).then(|| {
            Clue::of(format!(
                "{} restarts but doesn't restore anything from `node.saved`",
                first.step.node()
            ))
        })
    }

    /// Finds a write that is acknowledged in the step that receives it: by a single node before it
    /// saves, or by one of two nodes at all.
    fn early_answer(&self) -> Option<Clue> {
        let changes =
            self.all.iter().rev().filter(|seen| seen.has_changed() && seen.step.nodes() <= 2);
        changes.map(|seen| &seen.step).find_map(|step| {
            let Event::Request { wanted: ClientOp::Write(write), .. } = &step.event else {
                return None;
            };
            let place = |is_it: fn(&EffectKind) -> bool| {
                step.effects.iter().position(|effect| is_it(&effect.does))
            };
            let reply = place(|does| matches!(does, EffectKind::Reply { .. }))?;
            let how = match place(|does| matches!(does, EffectKind::Save(_))) {
                _ if step.nodes() == 2 => "right away, without waiting for the backup".to_string(),
                None => "without saving it".to_string(),
                Some(save) if save < reply => return None,
                Some(save) => format!("before saving it on line {}", step.effects[save].line),
            };
            let words = format!("{} acknowledges `{write}` {how}", step.node());
            Some(Clue { words, line: Some(step.effects[reply].line) })
        })
    }
}

/// A follower's answer to the leader of its term: the follower, the leader, `prevLogIndex`, and
/// whether it accepts the entries.
fn answer_to_leader(step: &ProgramStep) -> Option<(NodeId, NodeId, u64, bool)> {
    let (MessageKind::AppendEntries, leader, append) = step.received()? else { return None };
    let messages = &step.layout().messages;
    let index = messages.number(append, MessageField::PrevLogIndex)?;
    let (.., response) = step.sent().find(|sent| sent.1 == MessageKind::AppendEntriesResponse)?;
    let is_current = messages.term(append) == step.after.current_term;
    is_current.then_some((step.node(), leader, index, messages.consents(response)?))
}

impl ObservedStep {
    fn has_changed(&self) -> bool {
        self.step.memory != self.memory
    }

    fn is_silent(&self) -> bool {
        let leaves = |effect: &Effect| {
            matches!(
                effect.does,
                EffectKind::Send { .. } | EffectKind::Reply { .. } | EffectKind::Redirect { .. }
            )
        };
        !self.step.effects.iter().any(leaves)
    }

    /// The type of the received message; empty for a client's request.
    fn kind(&self) -> Option<&str> {
        match &self.step.event {
            Event::Receive { message, .. } => message.get("type")?.as_str(),
            Event::Request { .. } => Some(""),
            Event::Start { .. } | Event::Timer { .. } => None,
        }
    }
}

impl Clue {
    fn of(words: String) -> Self {
        Self { words, line: None }
    }
}
