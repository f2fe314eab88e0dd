//! Parses actions on the network: partitions, links, and messages in flight.

use kvorum_raft::{MessageKind, NodeId};
use kvorum_sim::cluster::{Action, Hold, LinkChange, MessageAction, MessageId, MessageRef};
use winnow::prelude::ModalResult;
use winnow::stream::Stream;

use super::values::{chance, duration, node, node_or, range, read_node};
use super::words::{In, at_end, bare, expected, name, optional, skip_space, word};
use super::{act, act_all};
use crate::syntax::Command;

pub(crate) fn partition(input: In<'_, '_>) -> ModalResult<Command> {
    let mut groups = vec![vec![node(input)?]];
    while !at_end(input) {
        if optional(input, "|") {
            groups.push(vec![node(input)?]);
        } else {
            let next = node_or(input, "a node such as n1, or `|`")?;
            if let Some(group) = groups.last_mut() {
                group.push(next);
            }
        }
    }
    Ok(act(Action::Partition(groups)))
}

pub(crate) fn cut(input: In<'_, '_>) -> ModalResult<Command> {
    let links = directions(input)?.into_iter();
    Ok(act_all(links.map(|(from, to)| Action::Cut { from, to }).collect()))
}

pub(crate) fn mend(input: In<'_, '_>) -> ModalResult<Command> {
    let links = directions(input)?.into_iter();
    Ok(act_all(links.map(|(from, to)| Action::Mend { from, to }).collect()))
}

pub(crate) fn network(input: In<'_, '_>) -> ModalResult<Command> {
    link_change(input).map(Action::Network).map(act)
}

pub(crate) fn link(input: In<'_, '_>) -> ModalResult<Command> {
    let links = directions(input)?;
    let change = link_change(input)?;
    Ok(act_all(links.into_iter().map(|(from, to)| Action::Link { from, to, change }).collect()))
}

pub(crate) fn delay(input: In<'_, '_>) -> ModalResult<Command> {
    let which = message_ref(input)?;
    Ok(act(Action::Mail { which, handling: MessageAction::Delay(duration(input)?) }))
}

/// Parses an action on a message that needs no further arguments.
pub(crate) fn mail(handling: MessageAction, input: In<'_, '_>) -> ModalResult<Command> {
    Ok(act(Action::Mail { which: message_ref(input)?, handling }))
}

/// Arrows as they are typed, and as word processors write them.
const TO: [&str; 4] = ["->", "→", "–>", "—>"];
const BOTH: [&str; 4] = ["<->", "↔", "<–>", "<—>"];

/// `n1->n3`, written without spaces.
fn joined(input: In<'_, '_>, arrows: &[&str]) -> Option<(NodeId, NodeId)> {
    let start = input.checkpoint();
    let text = bare(input).unwrap_or_default();
    let ends = arrows.iter().find_map(|arrow| text.split_once(arrow));
    let ends = ends.and_then(|(from, to)| Some((read_node(from)?, read_node(to)?)));
    if ends.is_none() {
        input.reset(&start);
    }
    ends
}

fn arrow(input: In<'_, '_>) -> ModalResult<(NodeId, NodeId)> {
    skip_space(input);
    if let Some(ends) = joined(input, &TO) {
        return Ok(ends);
    }
    let from = node(input)?;
    word(input, "`->` and a node", |text| TO.contains(&text).then_some(()))?;
    Ok((from, node(input)?))
}

/// Parses one direction of a link, or both.
fn directions(input: In<'_, '_>) -> ModalResult<Vec<(NodeId, NodeId)>> {
    skip_space(input);
    if let Some((one, other)) = joined(input, &BOTH) {
        return Ok(vec![(one, other), (other, one)]);
    }
    if let Some(link) = joined(input, &TO) {
        return Ok(vec![link]);
    }
    let one = node(input)?;
    if BOTH.iter().any(|arrow| optional(input, arrow)) {
        let other = node(input)?;
        return Ok(vec![(one, other), (other, one)]);
    }
    word(input, "`->` or `<->`, and a node", |text| TO.contains(&text).then_some(()))?;
    Ok(vec![(one, node(input)?)])
}

/// Parses a message, given by its kind and link or by its number.
fn message_ref(input: In<'_, '_>) -> ModalResult<MessageRef> {
    let what = "a message such as RequestVote, AppendEntriesResponse or m17";
    let number = |text: &str| {
        let number = text.strip_prefix('m')?.parse().ok()?;
        Hold::of_number(number).is_none().then_some(number)
    };
    if let Ok(number) = word(input, what, number) {
        return Ok(MessageRef::Numbered(MessageId(number)));
    }
    let kind = name(input, what, MessageKind::ALL.map(|kind| (kind.name(), kind)))?;
    let (from, to) = arrow(input)?;
    Ok(MessageRef::Oldest { kind, from, to })
}

fn link_change(input: In<'_, '_>) -> ModalResult<LinkChange> {
    let mut change = LinkChange::default();
    loop {
        if change.latency.is_none() && optional(input, "latency") {
            change.latency = Some(range(input)?);
        } else if change.loss.is_none() && optional(input, "loss") {
            change.loss = Some(chance(input)?);
        } else if change.duplicate.is_none() && optional(input, "duplicate") {
            change.duplicate = Some(chance(input)?);
        } else if change == LinkChange::default() || !at_end(input) {
            skip_space(input);
            return Err(expected(input, "`latency`, `loss` or `duplicate`"));
        } else {
            return Ok(change);
        }
    }
}
