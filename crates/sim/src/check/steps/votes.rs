//! Checks a program's steps for mistakes with terms, votes and timers.

use kvorum_program::layout::{MessageField, StateField};
use kvorum_program::{EffectKind, Event};
use kvorum_raft::MessageKind;

use super::entries::last_entry;
use super::misstep::{MiscountedVote, Misstep};
use super::{Blame, LeaderContact, Mistake, NodeRecord};
use crate::cluster::{ProgramStep, RoleKind};

/// Checks how a step handles terms.
pub(super) fn terms(step: &ProgramStep) -> Option<Mistake> {
    let (before, after) = (&step.before, &step.after);
    let messages = &step.layout().messages;
    let (was, is) = (before.current_term?, after.current_term?);
    let changed = |misstep| Some((misstep, Blame::Changed(StateField::Term)));
    if is < was {
        return changed(Misstep::TermWentBack(was));
    }
    if after.commit_index < before.commit_index && before.stance.is_some() {
        return Some((Misstep::CommitWentBack, Blame::Changed(StateField::Commit)));
    }
    let (kind, from, message) = step.received()?;
    let term = messages.term(message)?;
    // A node that hears from a leader may ignore a candidate (section 6), and a pre-vote is for a
    // term that has not begun.
    let is_binding = !matches!(
        kind,
        MessageKind::RequestVote | MessageKind::PreVote | MessageKind::PreVoteResponse
    );
    if term > was && is < term && is_binding {
        return Some((Misstep::IgnoredTerm(term), Blame::Began));
    }
    let is_in_charge = matches!(after.stance, Some(RoleKind::Leader | RoleKind::Candidate));
    // A candidate begins the term of its pre-vote when the responses to that arrive.
    let is_pre_vote = matches!(kind, MessageKind::PreVote | MessageKind::PreVoteResponse);
    if term > was && is == term && is_in_charge && !is_pre_vote {
        return changed(Misstep::StayedInCharge(term));
    }
    let accepted = step.sent().find(|(_, kind, to, answer)| {
        matches!(kind, MessageKind::RequestVoteResponse | MessageKind::AppendEntriesResponse)
            && *to == from
            && messages.consents(answer) == Some(true)
    });
    if term >= was {
        return None;
    }
    let has_changed_log =
        kind == MessageKind::AppendEntries && !after.is_leader() && before.log != after.log;
    let blame = match accepted {
        Some((place, ..)) => Blame::Asked(place),
        None if has_changed_log => Blame::Changed(StateField::Log),
        None => return None,
    };
    Some((Misstep::Outdated(term), blame))
}

/// Checks the votes that a step grants.
pub(super) fn votes(step: &ProgramStep, known: &NodeRecord) -> Option<Mistake> {
    let (before, after) = (&step.before, &step.after);
    let messages = &step.layout().messages;
    // Some programs note the leader as their vote, which promises nothing new.
    let follows = matches!(
        step.received(),
        Some((MessageKind::AppendEntries | MessageKind::InstallSnapshot, ..))
    );
    if let (Some(first), Some(second)) = (before.voted_for, after.voted_for)
        && !follows
        && first != second
        && before.current_term == after.current_term
        && let Some(term) = after.current_term
    {
        let misstep = Misstep::SecondVote { term, first, second };
        return Some((misstep, Blame::Changed(StateField::Vote)));
    }
    for (place, term, second) in step.votes() {
        if let Some((_, first)) =
            known.promised.filter(|(last, first)| *last == term && *first != second)
        {
            return Some((Misstep::SecondVote { term, first, second }, Blame::Asked(place)));
        }
    }
    if let Some((MessageKind::RequestVote, candidate, message)) = step.received()
        && let Some((place, ..)) = step.votes().find(|(_, _, to)| *to == candidate)
        // A voter may repeat its vote after its log has grown, also after a restart: that promises
        // nothing new.
        && known.promised != messages.term(message).map(|term| (term, candidate))
        && (before.current_term, before.voted_for) != (messages.term(message), Some(candidate))
        && let (Some(index), Some(term)) = (
            messages.number(message, MessageField::LastLogIndex),
            messages.number(message, MessageField::LastLogTerm),
        )
        && last_entry(&before.log) > (term, index)
    {
        let is_new = after.voted_for != before.voted_for;
        let blame = if is_new { Blame::Changed(StateField::Vote) } else { Blame::Asked(place) };
        return Some((Misstep::OlderLog(candidate), blame));
    }
    None
}

/// Checks how a step starts or wins an election.
pub(super) fn elections(
    step: &ProgramStep,
    known: &NodeRecord,
    knows_votes: bool,
) -> Option<Mistake> {
    let (before, after) = (&step.before, &step.after);
    let (is, term) = (after.stance?, after.current_term?);
    let is_same_term = before.current_term == after.current_term;
    let mut sent = step.sent();
    // A module's goroutine may repeat the request of an election that is over.
    let campaigns = step.source.module().is_none() || before.voted_for != after.voted_for;
    let is_current = |message| step.layout().messages.term(message).is_none_or(|own| own >= term);
    if before.stance == Some(RoleKind::Follower)
        && campaigns
        && step.layout().memory.shows_candidates()
        && is_same_term
        && sent.any(|(_, kind, _, message)| kind == MessageKind::RequestVote && is_current(message))
    {
        return Some((Misstep::SameTerm(term), Blame::Changed(StateField::Role)));
    }
    let led = before.stance == Some(RoleKind::Leader);
    if is == RoleKind::Leader && !(led && is_same_term) && knows_votes {
        let others = known.votes.iter().filter(|(own, _)| *own == term).count();
        let votes = others + 1;
        if votes * 2 <= step.nodes() {
            let field = if led { StateField::Term } else { StateField::Role };
            let miscounted = known.miscounted.filter(|(of, _)| *of == term).map(|(_, vote)| vote);
            let misstep = Misstep::NoMajority { term, votes, nodes: step.nodes(), miscounted };
            return Some((misstep, Blame::Changed(field)));
        }
    }
    None
}

/// Checks a step's timers. Also returns the earlier step to blame, if there is one.
pub(super) fn timers<'k>(
    step: &ProgramStep,
    known: &'k NodeRecord,
) -> Option<(Mistake, Option<&'k LeaderContact>)> {
    step.after.stance?;
    if !step.has_timer && step.nodes() > 1 {
        let is_new = step.before.stance != step.after.stance;
        let blame = if is_new { Blame::Changed(StateField::Role) } else { Blame::Began };
        return Some(((Misstep::NoTimer, blame), None));
    }
    let heard = disregarded(step, known)?;
    Some(((Misstep::Impatient(heard.leader), heard.blame), Some(heard)))
}

/// The message of the leader that a step disregards by starting an election. A program may check
/// the time instead of resetting its timer, so only a message in the last quarter of the timer
/// counts.
pub(super) fn disregarded<'k>(
    step: &ProgramStep,
    known: &'k NodeRecord,
) -> Option<&'k LeaderContact> {
    let Event::Timer { name } = &step.event else { return None };
    let (heard, set) = (known.heard.as_deref()?, known.timers.get(name)?);
    let asks = step.sent().any(|(_, kind, ..)| kind == MessageKind::RequestVote);
    let now = step.context.now;
    (asks && now.since(heard.step.context.now) * 4 < now.since(*set)).then_some(heard)
}

/// Records a vote response, before the step is judged. Returns whether the step handled one.
pub(super) fn note_vote(step: &ProgramStep, known: &mut NodeRecord) -> bool {
    let Some((MessageKind::RequestVoteResponse, from, message)) = step.received() else {
        return false;
    };
    let messages = &step.layout().messages;
    let Some(is_granted) = messages.consents(message) else { return false };
    let term = messages.term(message).or(step.after.current_term);
    let Some(term) = term else { return true };
    let leads = step.after.is_leader() && !step.before.is_leader();
    if !is_granted {
        if leads {
            known.miscounted = Some((term, MiscountedVote::Refused(from)));
        }
        return true;
    }
    known.votes.retain(|(own, _)| *own >= term);
    if !known.votes.insert((term, from)) {
        known.miscounted = Some((term, MiscountedVote::Repeated(from)));
    }
    if let Some(own) = step.after.current_term.filter(|own| leads && term < *own) {
        known.miscounted = Some((own, MiscountedVote::Outdated(from, term)));
    }
    true
}

/// Records the timers and the vote by which later steps are judged.
pub(super) fn note(step: &ProgramStep, known: &mut NodeRecord) {
    let now = step.context.now;
    if matches!(step.event, Event::Start { .. }) {
        known.timers.clear();
    }
    if let Event::Timer { name } = &step.event {
        known.timers.remove(name);
    }
    for effect in &step.effects {
        match &effect.does {
            EffectKind::SetTimer { name, .. } => known.timers.insert(name.clone(), now),
            EffectKind::StopTimer { name } => known.timers.remove(name),
            _ => None,
        };
    }
    if let Some((_, term, candidate)) = step.votes().last() {
        known.promised = Some((term, candidate));
    }
}
