//! Experiments that confirm a suspicion about a step. They run aside from the run, and change
//! nothing in it.
//!
//! Each gives `None` or `false` if the program fails in it, or is a process, whose steps can't be
//! tried out.

use std::sync::Arc;

use kvorum_determinism::time::Duration;
use kvorum_program::layout::StateField;
use kvorum_program::{Context, Effect, EffectKind, Event, ProgramValue, Source, try_step};
use kvorum_raft::{MessageKind, NodeId};

use crate::cluster::ProgramStep;

/// The rival asks this much later, because a node may ignore candidates for a while (paper, section
/// 6).
const RIVAL_DELAY: Duration = Duration::from_secs(10);

/// How many words of the source are tried as the name of a missing field.
const MAX_GUESSES: usize = 40;

/// The memory of a node that starts with this data on its disk.
pub(super) fn restart(
    source: &Source,
    context: &Context,
    saved: Option<&ProgramValue>,
) -> Option<ProgramValue> {
    Some(try_step(source, None, context, &Event::Start { saved: saved.cloned() })?.memory)
}

/// The memory that a step would leave if it handled this event.
pub(super) fn memory_after(step: &ProgramStep, event: &Event) -> Option<ProgramValue> {
    Some(try_step(&step.source, step.memory.as_ref(), &step.context, event)?.memory)
}

/// Another candidate, with the same term and log as the one that has got a node's vote.
pub(super) struct Rival<'s> {
    step: &'s ProgramStep,
    id: NodeId,
    request: ProgramValue,
}

impl<'s> Rival<'s> {
    /// `place` is the index of the effect by which the step votes for `candidate`.
    pub(super) fn of(step: &'s ProgramStep, place: usize, candidate: NodeId) -> Option<Self> {
        let id = *step.context.peers.iter().find(|peer| **peer != candidate)?;
        let request = match step.received() {
            Some((MessageKind::RequestVote, from, request)) if from == candidate => request,
            _ => step.sent().find(|sent| (sent.0, sent.1) == (place, MessageKind::RequestVote))?.3,
        };
        Some(Self { step, id, request: renamed(request, &candidate.to_string(), &id.to_string()) })
    }

    /// Whether the node, with this memory, grants the rival its vote.
    pub(super) fn gets_vote(&self, memory: &ProgramValue) -> bool {
        let Self { step, id, request } = self;
        let context = Context { now: step.context.now + RIVAL_DELAY, ..step.context.clone() };
        let event = Event::Receive { from: *id, message: request.clone() };
        let effects =
            try_step(&step.source, Some(memory), &context, &event).map(|output| output.effects);
        effects.iter().flatten().any(|effect| {
            let EffectKind::Send { to, message } = &effect.does else { return false };
            let vote = step.layout().messages.promised_vote((step.node(), *to), message);
            vote.is_some_and(|(_, candidate)| candidate == *id)
        })
    }

    /// Whether the step would save other data before the effect at `place` if the vote were for the
    /// rival. Then the disk has the vote, in whatever form.
    pub(super) fn would_change_save(&self, place: usize) -> bool {
        let Self { step, id, request } = self;
        let (mut context, mut event) = (step.context.clone(), step.event.clone());
        if let Some((MessageKind::RequestVote, ..)) = step.received() {
            event = Event::Receive { from: *id, message: request.clone() };
        } else {
            for peer in context.peers.iter_mut().filter(|peer| **peer == *id) {
                *peer = step.node();
            }
            context.id = *id;
        }
        let saved = |effects: &[Effect]| {
            effects.get(..place)?.iter().rev().find_map(|effect| match &effect.does {
                EffectKind::Save(data) => Some(data.clone()),
                _ => None,
            })
        };
        let other = try_step(&step.source, step.memory.as_ref(), &context, &event);
        let other = other.and_then(|output| saved(&output.effects));
        saved(&step.effects).zip(other).is_some_and(|(own, other)| own != other)
    }
}

fn renamed(data: &ProgramValue, old: &str, new: &str) -> ProgramValue {
    let rename = |value| renamed(value, old, new);
    match data {
        ProgramValue::Text(text) if **text == *old => ProgramValue::text(new),
        ProgramValue::List(items) => ProgramValue::List(items.iter().map(rename).collect()),
        ProgramValue::Record(fields) => ProgramValue::Record(
            fields.iter().map(|(name, value)| (Arc::clone(name), rename(value))).collect(),
        ),
        other => other.clone(),
    }
}

/// The field that a request lacks, and with which the step would have noted its vote for
/// `candidate`.
pub(super) fn missing_field(step: &ProgramStep, candidate: NodeId) -> Option<String> {
    let Event::Receive { from, message: message @ ProgramValue::Record(fields) } = &step.event
    else {
        return None;
    };
    let layout = &step.layout().memory;
    let vote = layout.name_of(StateField::Vote)?;
    let vote = vote.rsplit('.').next()?;
    let lines = step.source.text().lines().filter(|line| line.contains(vote));
    let code = lines.filter_map(|line| line.split("//").next());
    let words =
        code.flat_map(|line| line.split(|letter: char| !letter.is_alphanumeric() && letter != '_'));
    let mut tried = Vec::new();
    for word in words.filter(|word| !word.is_empty() && message.get(word).is_none()) {
        if tried.len() == MAX_GUESSES || tried.contains(&word) {
            continue;
        }
        tried.push(word);
        let added = (Arc::from(word), ProgramValue::text(&candidate.to_string()));
        let message = ProgramValue::Record(fields.iter().cloned().chain([added]).collect());
        let memory = memory_after(step, &Event::Receive { from: *from, message });
        if memory.is_some_and(|memory| layout.vote(&memory) == Some(candidate)) {
            return Some(word.to_owned());
        }
    }
    None
}
