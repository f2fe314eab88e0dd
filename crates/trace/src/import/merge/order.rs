//! Puts the statements of all nodes into one order: by their times, but never an effect before its
//! cause.
//!
//! Clocks differ. A node's lines wait while they mention a message that was not sent yet, a leader
//! that was not elected yet, or a term that its node has not entered yet. If they wait longer than
//! a second, the node's clock is behind, and all its lines are shifted by the wait.

use std::collections::{BTreeMap, VecDeque};

use crate::draining::draining;
use crate::format::Role;
use crate::format::message::{Kind, RaftMessage};
use crate::import::statement::{Fact, Name, Statement};
use crate::import::timestamp::SECOND;

/// Connects a cause in one node's log with its effect in another's.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Key {
    /// From, to, kind, refusal, term and index.
    Message(Name, Name, u8, bool, u64, u64),
    Leads(Name, u64),
    Enters(Name, u64),
}

/// Whether a statement is a cause or an effect, with the index of its key.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Link {
    None,
    Gives(usize),
    /// A message arrives once.
    Takes(usize),
    /// Any number of nodes follow a leader.
    Awaits(usize),
}

/// A statement at its place among those of all nodes.
pub(super) struct Step<'a> {
    pub(super) statement: Statement<'a>,
    /// By the corrected clock.
    pub(super) at: u64,
    /// For both ends of a message: the number of the step that sends it.
    pub(super) flight: Option<usize>,
}

/// Merges the streams, and returns how far each node's clock was shifted. If `follows`, a node that
/// names a leader must come after that leader's election.
pub(super) fn merge(
    streams: Vec<Vec<Statement<'_>>>,
    follows: bool,
) -> (Vec<Step<'_>>, Vec<(Name, u64)>) {
    let mut keys = BTreeMap::new();
    let links: Vec<_> = streams.iter().map(|stream| links(stream, follows, &mut keys)).collect();
    let keys = keys.into_keys().count();
    let mut merger = Merger { streams: &streams, links: &links, offsets: vec![0; streams.len()] };
    let mut order = merger.order(keys);
    if merger.offsets.iter().any(|offset| *offset > 0) {
        // Order again, so that the lines before the first wait are shifted too.
        order = merger.order(keys);
    }
    let speakers =
        streams.iter().filter_map(|stream| stream.first().map(|statement| statement.speaker));
    let offsets = speakers.zip(merger.offsets).filter(|(_, offset)| *offset > 0).collect();
    let rest =
        streams.into_iter().zip(links).map(|(stream, links)| draining(stream).zip(draining(links)));
    let mut rest: Vec<_> = rest.collect();
    let mut open = vec![VecDeque::new(); keys];
    let mut steps: Vec<Step<'_>> = Vec::with_capacity(order.len());
    for (stream, at) in draining(order) {
        let Some((statement, link)) = rest[stream].next() else { continue };
        let mut flight = None;
        match (link, &statement.fact) {
            (Link::Gives(key), Fact::Sends(..)) => open[key].push_back(steps.len()),
            (Link::Takes(key), _) => {
                // Among equal messages, such as heartbeats, assume that the old ones were lost.
                let open = &mut open[key];
                while open.len() > 1 && steps[open[0]].at.saturating_add(SECOND) < at {
                    open.pop_front();
                }
                flight = open.pop_front();
                if let Some(sent) = flight {
                    steps[sent].flight = flight;
                }
            }
            _ => {}
        }
        steps.push(Step { statement, at, flight });
    }
    (steps, offsets)
}

fn links(stream: &[Statement<'_>], follows: bool, keys: &mut BTreeMap<Key, usize>) -> Vec<Link> {
    let mut last_term = None;
    let link = |statement: &Statement<'_>| {
        let term = statement.fact.term();
        let is_new_term =
            term.is_some_and(|term| last_term.replace(term).is_some_and(|last| last < term));
        link(statement, follows, is_new_term, keys)
    };
    let mut links: Vec<_> = stream.iter().map(link).collect();
    // A line's printed text waits together with its facts.
    for next in 1..links.len() {
        if let Link::Takes(key) | Link::Awaits(key) = links[next]
            && matches!(stream[next - 1].fact, Fact::Prints(_) | Fact::Symptom(_))
            && stream[next - 1].place.line == stream[next].place.line
        {
            links[next - 1] = Link::Awaits(key);
        }
    }
    links
}

fn link(
    statement: &Statement<'_>,
    follows: bool,
    is_new_term: bool,
    keys: &mut BTreeMap<Key, usize>,
) -> Link {
    let node = statement.speaker;
    let message = |from, to, message: &RaftMessage| {
        let index = if message.kind == Kind::Vote { 0 } else { message.index };
        Key::Message(from, to, message.kind as u8, message.reject, message.term, index)
    };
    let (link, key): (fn(usize) -> Link, _) = match (&statement.fact, statement.fact.leads()) {
        (_, Some(term)) => (Link::Gives, Key::Leads(node, term)),
        (Fact::Sends(sent, _), _) => (Link::Gives, message(node, sent.peer, &sent.message)),
        (Fact::Receives { packet, .. }, _) => {
            (Link::Takes, message(packet.peer, node, &packet.message))
        }
        (Fact::State(report), _) if follows => match (report.leader, report.term) {
            (Some(leader), Some(term)) if leader != node => {
                (Link::Awaits, Key::Leads(leader, term))
            }
            (_, Some(term)) if is_new_term || report.role == Some(Role::Candidate) => {
                (Link::Gives, Key::Enters(node, term))
            }
            _ => return Link::None,
        },
        (Fact::Symptom(line), _) => match line.peer.zip(line.peer_term) {
            Some((peer, term)) => (Link::Awaits, Key::Enters(peer, term)),
            None => return Link::None,
        },
        _ => return Link::None,
    };
    let next = keys.len();
    link(*keys.entry(key).or_insert(next))
}

struct Merger<'a, 'b> {
    streams: &'b [Vec<Statement<'a>>],
    links: &'b [Vec<Link>],
    offsets: Vec<u64>,
}

/// The occurrences of one cause during the merge.
#[derive(Clone, Copy, Default)]
struct Cause {
    /// How many are still to come.
    coming: usize,
    /// How many have occurred and were not consumed by an effect.
    ready: usize,
    /// The time of the last one.
    at: u64,
}

impl Merger<'_, '_> {
    /// Returns the stream and the time of each statement, in merged order.
    fn order(&mut self, keys: usize) -> Vec<(usize, u64)> {
        let mut causes = vec![Cause::default(); keys];
        for link in self.links.iter().flatten() {
            if let Link::Gives(key) = link {
                causes[*key].coming += 1;
            }
        }
        let (mut next, mut order, mut now) = (vec![0; self.streams.len()], Vec::new(), 0);
        loop {
            let head = |stream: usize| {
                let statement = self.streams[stream].get(next[stream])?;
                let link = self.links[stream][next[stream]];
                let waits = matches!(link, Link::Takes(key) | Link::Awaits(key)
                    if causes[key].ready == 0 && causes[key].coming > 0);
                let at = statement.at.unwrap_or_default().saturating_add(self.offsets[stream]);
                Some((waits, at, statement.place.line, stream))
            };
            // If all streams wait, lines are missing: continue with the earliest.
            let Some((_, at, _, stream)) = (0..self.streams.len()).filter_map(head).min() else {
                return order;
            };
            let link = self.links[stream][next[stream]];
            match link {
                Link::None => {}
                Link::Gives(key) => {
                    let Cause { coming, ready, .. } = causes[key];
                    causes[key] = Cause { coming: coming - 1, ready: ready + 1, at };
                }
                Link::Takes(key) | Link::Awaits(key) => {
                    let cause = &mut causes[key];
                    if cause.ready > 0 && cause.at > at.saturating_add(SECOND) {
                        self.offsets[stream] = self.offsets[stream].saturating_add(cause.at - at);
                    }
                    cause.ready = cause.ready.saturating_sub(usize::from(link == Link::Takes(key)));
                }
            }
            now = at.max(now);
            order.push((stream, now));
            next[stream] += 1;
        }
    }
}
