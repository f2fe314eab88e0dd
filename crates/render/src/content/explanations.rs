//! Explains each thing that can be clicked in the cluster view, in a sentence or two.

use kvorum_playground::view::{
    EntryText, EntryView, MessageDetail, MessageFacts, NodeView, Part, REASON, RoleView, Safety,
    Shape, Status, code,
};
use kvorum_raft::Payload;

use crate::content::{Absence, KeyRow, Staleness, has_unknown_outcome};

/// Explains what a log entry contains and how safe it is on this node.
pub fn entry(node: &NodeView, entry: &EntryView) -> String {
    let EntryView { index, term, what, .. } = entry;
    let id = node.id;
    let content = match what {
        EntryText::Payload(Payload::Noop) => "a new leader's no-op entry".to_string(),
        what => code(what),
    };
    let state = match entry.safety {
        Safety::Committed if node.has_failed_condition(*index) => {
            format!("{id} knows that it's committed, but its condition failed, so nothing changed")
        }
        Safety::Committed if has_unknown_outcome(node, entry) => {
            format!(
                "{id} knows that it's committed, but Kvorum can't tell whether its condition held"
            )
        }
        Safety::Committed => format!("{id} knows that it's committed"),
        Safety::OnDisk => {
            format!("{id} has written it to disk but doesn't know whether it's committed")
        }
        Safety::Seen => format!("{id} has received it but doesn't know whether it's committed"),
        Safety::InMemory => {
            format!("{id} hasn't written it to disk yet, so it would be lost in a crash")
        }
    };
    format!("Log entry {index}, from term {term}, is {content}. {state}.")
}

/// Explains the term on a node's card.
pub fn term(node: &NodeView) -> String {
    let NodeView { id, term, .. } = node;
    if node.process.as_ref().is_some_and(|process| !process.has_wire) {
        return format!(
            "Each election starts a new term. The last entry that {id} applied is from term {term}."
        );
    }
    match (term, node.leader) {
        (0, _) => format!("Each election starts a new term. {id} hasn't seen an election yet."),
        (_, Some(leader)) => {
            format!(
                "Each election starts a new term. {id} is in term {term}, in which {leader} was \
                 elected leader."
            )
        }
        (_, None) => {
            format!(
                "Each election starts a new term. {id} is in term {term} and doesn't currently \
                 know of a leader."
            )
        }
    }
}

/// Explains the ring that shows a node's election timer.
pub fn timer(node: &NodeView) -> String {
    let id = node.id;
    match (node.status, node.role) {
        (Status::Down, _) => format!("{id} is down, so its election timer isn't running."),
        (Status::Paused, _) => {
            format!("{id} is paused, so it won't react if its election timer runs out.")
        }
        _ if node.process.is_some() => {
            format!(
                "The ring is empty because {id} is a real process, and Kvorum can't see its timers."
            )
        }
        _ if !node.has(Part::Vote) => {
            format!("If {id}'s program has an election timer, the ring shows it.")
        }
        (_, Some(RoleView::Leader | RoleView::OldLeader)) => {
            format!(
                "As a leader, {id} doesn't need an election timer. Its heartbeats reset the other \
                 nodes' timers and refill their rings."
            )
        }
        (_, Some(RoleView::Candidate | RoleView::PreCandidate)) => {
            format!(
                "The ring shows {id}'s election timer. If it runs out before a leader is elected, \
                 {id} tries again."
            )
        }
        (_, Some(RoleView::Learner | RoleView::Joining)) => {
            format!("{id} isn't a voting member, so it can't start an election.")
        }
        _ => format!(
            "The ring shows {id}'s election timer, which is reset by each heartbeat. If it runs \
             out, {id} tries to become leader."
        ),
    }
}

/// Explains the value that a node has applied, and whether it's out of date.
pub fn applied(node: &NodeView, row: &KeyRow) -> String {
    let (id, key) = (node.id, &row.shown_key());
    let content = row
        .applied
        .as_ref()
        .map_or(format!("no value for {}", code(key)), |value| code(&format!("{key} = {value}")));
    match row.staleness {
        _ if row.absence == Absence::Unknown => {
            format!("Kvorum hasn't seen {} on {id}.", code(key))
        }
        Staleness::Current => format!("{id} has {content} in its own copy of the store."),
        Staleness::OutOfDate => {
            format!("{id} still has {content}, but another node has already applied a newer write.")
        }
        Staleness::Differs => {
            format!(
                "{id} has {content}, but another node disagrees even though it has applied the \
                 same number of entries."
            )
        }
    }
}

/// Explains the value that's in a node's log but not yet in its store, if the row has one.
pub fn waiting(node: &NodeView, row: &KeyRow) -> Option<String> {
    let ((index, _), value) = row.waiting.as_ref()?;
    let (id, key) = (node.id, &row.shown_key());
    let write =
        code(&value.as_ref().map_or(format!("delete {key}"), |value| format!("{key} = {value}")));
    Some(format!(
        "{write} is entry {index} in {id}'s log. {id} won't apply it until it learns that the \
         entry is committed."
    ))
}

/// Explains what a message is for. If its details include a reason, returns that instead.
pub fn message(
    detail: &MessageDetail,
    MessageFacts { shape, from, to, term, .. }: &MessageFacts,
) -> String {
    if let Some((_, reason)) = detail.fields.iter().find(|(name, _)| *name == REASON) {
        return reason.clone();
    }
    let is_pre_vote = detail.kind.starts_with("PreVote");
    match shape {
        Shape::Heartbeat => {
            format!(
                "This heartbeat tells {to} that {from} still considers itself the leader of term \
                 {term}."
            )
        }
        Shape::Append => {
            format!(
                "{from}, the leader of term {term}, is asking {to} to append entries to its log."
            )
        }
        Shape::AppendOk => format!("{from} confirms that it accepted {to}'s message."),
        Shape::AppendRefused => format!(
            "{from} rejected {to}'s message, either because their logs don't match or because \
             {from} has seen a newer term."
        ),
        Shape::Snapshot => format!(
            "{from} has already discarded the entries that {to} needs, so it's sending a snapshot \
             of the store instead."
        ),
        Shape::Handover => format!(
            "{from} is transferring leadership by asking {to} to start an election right away."
        ),
        Shape::VoteRequest if is_pre_vote => {
            format!(
                "Before starting an election, {from} is checking whether {to} would vote for it."
            )
        }
        Shape::VoteGranted if is_pre_vote => format!("{from} would vote for {to}."),
        Shape::VoteRefused if is_pre_vote => {
            format!(
                "{from} wouldn't vote for {to} because it's still hearing from a leader or has a \
                 newer log or term."
            )
        }
        Shape::VoteRequest => {
            format!("{from} is a candidate in term {term} and is asking {to} for its vote.")
        }
        Shape::VoteGranted => format!("{from} votes for {to} in term {term}."),
        Shape::VoteRefused => format!(
            "{from} won't vote for {to} because it has already voted for another node or has a \
             newer log or term."
        ),
        Shape::Request => format!("A request from {from} is on its way to {to}."),
        Shape::Answer => format!("{from} is responding to a request from {to}."),
        Shape::Redirect => {
            format!("{from} can't handle the request, so it's redirecting {to} to another node.")
        }
        Shape::Message => format!("{from}'s program is sending `{}` to {to}.", detail.title()),
    }
}
