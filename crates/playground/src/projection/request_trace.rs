//! The trace of a request as a list of hops: those it has passed and those still ahead.

use kvorum_determinism::time::Time;
use kvorum_raft::NodeId;
use kvorum_raft::store::{Command, Outcome};
use kvorum_sim::cluster::{Answer, Consistency, Hop, Operation, RequestTrace};

use crate::history::stale_reads::StaleReads;
use crate::view::{
    AnswerKind, AnswerView, HopView, MAX_EXCERPT_CHARS, RequestFacts, RequestTraceView,
    brief_answer, excerpt,
};

/// The released label of the last hop of a read that missed an acknowledged write.
const STALE: &str = "stale";

/// Returns how many nodes have a leader's entry, and how many are needed; `None` if unknown.
pub(crate) type ReplicaCounter<'a> = &'a dyn Fn(NodeId, u64) -> Option<(usize, usize)>;

/// The view of a request as of `now`. `copies` is `None` for programs, which may need neither a
/// leader nor a majority.
pub fn request_trace(
    request_trace: &RequestTrace,
    now: Time,
    copies: Option<ReplicaCounter>,
) -> RequestTraceView {
    let began = request_trace.hops.first().map_or(now, |(at, _)| *at);
    let ended = request_trace.answer.as_ref().map(|(at, _)| *at);
    let mut hops = passed(request_trace, began, copies.is_some());
    match &request_trace.answer {
        Some((at, answer)) => hops.push(HopView {
            label: "answer".to_string(),
            title: format!("Result: {answer}."),
            at: Some(at.since(began)),
            failed: !answer.has_come(),
        }),
        None => hops.extend(ahead(request_trace, copies)),
    }
    RequestTraceView {
        id: request_trace.id.0,
        client: request_trace.client.into(),
        operation: request_trace.operation.to_string(),
        took: ended.unwrap_or(now).since(began),
        answer: request_trace.answer.as_ref().map(|(_, answer)| answer_view(answer)),
        hops,
    }
}

fn passed(request_trace: &RequestTrace, began: Time, is_raft: bool) -> Vec<HopView> {
    let client = request_trace.client;
    let (asks, gives_up) = match client {
        client if client.is_own() => {
            ("You send the request to".to_string(), "You give up.".to_string())
        }
        _ => (format!("{client} sends the request to"), format!("{client} gives up.")),
    };
    let mut hops = Vec::new();
    let mut sent_on = false;
    for (at, hop) in &request_trace.hops {
        let (label, title, failed) = match hop {
            Hop::Sent { .. } if std::mem::take(&mut sent_on) => continue,
            Hop::Sent { to, attempt: 1 } => (client.to_string(), format!("{asks} {to}."), false),
            Hop::Sent { to, .. } => ("retry".to_string(), format!("{asks} {to}."), false),
            Hop::Received { by } => (by.to_string(), format!("{by} receives the request."), false),
            Hop::Redirected { by, leader } if !is_raft => {
                let to = leader.map_or("another node".to_string(), |to| to.to_string());
                replace_last(&mut hops, &format!("{by} redirects the client to {to}."));
                sent_on = leader.is_some();
                continue;
            }
            Hop::Redirected { by, leader: Some(leader) } => {
                let title = format!("{by} isn't the leader and redirects the client to {leader}.");
                replace_last(&mut hops, &title);
                sent_on = true;
                continue;
            }
            Hop::Redirected { by, leader: None } => {
                replace_last(&mut hops, &format!("{by} doesn't know who the leader is."));
                continue;
            }
            Hop::Appended { by, position } => {
                hops.pop();
                let title =
                    format!("{by} adds the request to its log as entry {}.", position.index);
                (format!("leader {by}"), title, false)
            }
            Hop::Confirming { by } => {
                hops.pop();
                let title = format!("{by} confirms that it's still the leader.");
                (format!("leader {by}"), title, false)
            }
            Hop::Committed { position, .. } => {
                let title = format!("Entry {} is committed and applied.", position.index);
                ("committed".to_string(), title, false)
            }
            Hop::Repeated { position, .. } => {
                let title =
                    format!("Entry {} repeats a request that was already applied.", position.index);
                ("committed".to_string(), title, false)
            }
            Hop::Answered { .. } => continue,
            Hop::Postponed { by, .. } => {
                replace_last(&mut hops, &format!("{by} can't accept the request yet."));
                continue;
            }
            Hop::AwaitsLearner { by, learner } => {
                hops.pop();
                let title = format!("{by} waits for {learner} to catch up.");
                (format!("leader {by}"), title, false)
            }
            Hop::TimedOut { .. } => {
                ("timed out".to_string(), "No reply arrived in time.".to_string(), true)
            }
            Hop::GaveUp => ("gave up".to_string(), gives_up.clone(), true),
        };
        let at = Some(at.since(began));
        hops.push(HopView { label, title, at, failed });
    }
    hops
}

/// Replaces the last hop's title: a node's reply is shown at that node's hop.
fn replace_last(hops: &mut [HopView], title: &str) {
    if let Some(last) = hops.last_mut() {
        last.title = title.to_string();
    }
}

/// The hops that will follow if nothing fails.
fn ahead(request_trace: &RequestTrace, copies: Option<ReplicaCounter>) -> Vec<HopView> {
    let is_direct = copies.is_none()
        || matches!(
            request_trace.operation,
            Operation::Read { consistency: Consistency::Stale | Consistency::Leader, .. }
        );
    let last = request_trace.hops.last().map(|(_, hop)| *hop);
    let mut hops = Vec::new();
    let mut add = |label: &str, title: &str| {
        hops.push(HopView { label: label.into(), title: title.into(), at: None, failed: false });
    };
    match last {
        Some(Hop::Appended { by, position }) => {
            let known = copies.and_then(|copies| copies(by, position.index.get()));
            let label = match known.map_or(0, |(have_it, needed)| needed.saturating_sub(have_it)) {
                0 => "majority".to_string(),
                1 => "1 more copy".to_string(),
                lacking => format!("{lacking} more copies"),
            };
            add(&label, "The leader is waiting for a majority.");
        }
        Some(Hop::Confirming { .. }) => add("majority", "The leader is waiting for a majority."),
        Some(Hop::Committed { .. } | Hop::Repeated { .. } | Hop::Answered { .. } | Hop::GaveUp) => {
        }
        Some(Hop::Sent { to, .. }) => {
            add(&to.to_string(), &format!("The request is on its way to {to}."));
            if !is_direct {
                add("majority", "A majority has to agree.");
            }
        }
        _ if !is_direct => {
            add("leader", "The request has to reach the leader.");
            add("majority", "A majority has to agree.");
        }
        _ => {}
    }
    add("answer", "No reply has arrived yet.");
    hops
}

/// Marks a stale read in its last hop, because the released view type has no field for that.
#[inline(never)]
pub fn mark_if_stale(request: &mut RequestTraceView, stale_reads: &StaleReads) {
    if let Some(missed) = stale_reads.missed_write(request.id)
        && let Some(response) = request.hops.last_mut()
    {
        response.label = STALE.to_string();
        response.title = missed.to_string();
    }
}

/// Reads the mark that [`mark_if_stale`] leaves, returning a note such as `Rome was saved`.
pub fn stale_note(request: &RequestTraceView) -> Option<&str> {
    let response = request.hops.last()?;
    if response.label == STALE { Some(&response.title) } else { None }
}

/// A request as its client's box shows it.
#[inline(never)]
pub fn request_facts(request: &RequestTrace, stale_reads: &StaleReads) -> RequestFacts {
    let hops = || request.hops.iter().rev().map(|(_, hop)| *hop);
    // A node may still be handling an earlier attempt, so only the client's own hops say where the
    // request is going.
    let target =
        hops().find_map(|hop| if let Hop::Sent { to, .. } = hop { Some(to) } else { None });
    let replier =
        hops().find_map(|hop| if let Hop::Answered { by } = hop { Some(by) } else { None });
    let answer = request.answer.as_ref().map(|(_, answer)| answer);
    RequestFacts {
        id: request.id.0,
        client: request.client.into(),
        operation: match &request.operation {
            Operation::Write(Command::Set { key, value }) => {
                describe_set(key.as_str(), value.as_str())
            }
            operation => excerpt(operation, MAX_EXCERPT_CHARS),
        },
        is_read: matches!(request.operation, Operation::Read { .. }),
        answer: answer.map(|answer| (answer_kind(answer), brief_answer(answer))),
        node: answer.and(replier).or(target),
        missed: stale_reads.missed_write(request.id.0).map(ToString::to_string),
        breaks_linearizability: false,
    }
}

/// Spells a write the way a client's box does: `set city = Oslo`.
pub fn describe_set(key: &str, value: &str) -> String {
    let value = if value.is_empty() { "\"\"" } else { value };
    excerpt(&format_args!("set {key} = {value}"), MAX_EXCERPT_CHARS)
}

fn answer_view(answer: &Answer) -> AnswerView {
    AnswerView { kind: answer_kind(answer), text: answer.to_string() }
}

fn answer_kind(answer: &Answer) -> AnswerKind {
    match answer {
        Answer::Outcome(Outcome::Written | Outcome::Deleted | Outcome::Forgotten)
        | Answer::Value(Some(_))
        | Answer::Changed => AnswerKind::Success,
        Answer::Outcome(Outcome::NotFound | Outcome::Mismatch(_))
        | Answer::Value(None)
        | Answer::Ended { .. }
        | Answer::Differed
        | Answer::Failed(_)
        | Answer::Refused(_) => AnswerKind::Negative,
        Answer::Unknown | Answer::Unread | Answer::Outcome(Outcome::Expired(_)) => {
            AnswerKind::Unknown
        }
    }
}

/// The node that has received a request last.
pub fn last_node(request_trace: &RequestTrace) -> Option<NodeId> {
    request_trace.hops.iter().rev().find_map(|(_, hop)| match hop {
        Hop::Received { by }
        | Hop::Appended { by, .. }
        | Hop::Confirming { by }
        | Hop::AwaitsLearner { by, .. } => Some(*by),
        _ => None,
    })
}

/// When a request began; used to order requests.
pub(crate) fn began(request_trace: &RequestTrace) -> Time {
    request_trace.hops.first().map_or(Time::ZERO, |(at, _)| *at)
}
