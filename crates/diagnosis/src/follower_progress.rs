//! Traces a false number that a leader keeps for a follower, such as the one by which it has
//! counted a follower that lacks an entry.

use kvorum_determinism::text::counts::counted;
use kvorum_raft::{Index, NodeId, count};
use kvorum_sim::cluster::ProgramStep;
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{Evaluation, Event, ProgramValue, SiteKind};

use super::Explanation;
use super::history::History;
use super::past_step::PastStep;
use super::relevance::{MAIN, Topics, name_of, sets};
use super::slice::Slice;

/// A number that a memory keeps for a peer, such as `matchIndex.n2`.
#[derive(Clone, Debug, PartialEq)]
struct PeerNumber {
    peer: NodeId,
    path: Vec<String>,
    value: f64,
}

impl PeerNumber {
    /// The last name in its path that is neither that of a node nor a position.
    fn name(&self) -> &str {
        let is_name = |part: &&String| part.trim_start_matches('n').parse::<u32>().is_err();
        self.path.iter().rfind(is_name).map_or("", String::as_str)
    }

    /// Whether another number is kept in the same way under another name, and is greater by one.
    fn precedes(&self, other: &Self) -> bool {
        let differences = self.path.iter().zip(&other.path).filter(|(own, other)| own != other);
        (self.path.len(), differences.count()) == (other.path.len(), 1)
            && (other.value - self.value - 1.0).abs() < 0.5
    }

    fn is_in(&self, step: &ProgramStep, memory: Option<&ProgramValue>) -> bool {
        memory.is_some_and(|memory| numbers_of_peers(step, memory).contains(self))
    }
}

/// `None` if the numbers are true that the leader's step reads for this line. Then its calculation
/// is wrong.
pub(super) fn overcounted(
    history: &History,
    counting: &PastStep,
    line: Option<u32>,
    index: Index,
) -> Option<Explanation> {
    let number = false_number(history, counting, line, index)?;
    trace(history, counting, &number, &lack_of(number.peer, index.get()))
}

/// `None` unless a leader believes that this peer has more than `has` of its entries.
pub(super) fn overestimated(
    history: &History,
    leader: &PastStep,
    peer: NodeId,
    has: usize,
) -> Option<Explanation> {
    let mut numbers = numbers_of_peers(&leader.step, &leader.memory);
    numbers.retain(|number| {
        number.peer == peer && number.value <= leader.step.after.log.len() as f64 + 1.0
    });
    // A confirmed index and the next one differ from other numbers, such as those of heartbeats, by
    // being neighbors.
    let has_next = |number: &&PeerNumber| numbers.iter().any(|next| number.precedes(next));
    let number = numbers.iter().filter(has_next).find(|number| number.value > has as f64)?;
    trace(history, leader, number, &lack_of(peer, has as u64 + 1))
}

/// `None` unless a leader's failing line computes from a number that lies beyond the next index of
/// its own log.
pub(super) fn beyond_log(history: &History, harm: Option<u32>) -> Option<Explanation> {
    let failing = history.wrong();
    // A failed step leaves no memory, so a number that it has set itself is found in the message.
    let leader = history.own().nth(1)?;
    let (evaluations, entries) = (failing.evaluations(), leader.step.after.log.len());
    let read = Slice::new(&evaluations, harm).names(&Topics::new(&failing.step));
    let is_next = |name: &str| read.contains(name) && name.to_lowercase().contains("next");
    let is_beyond = |value: f64| value > entries as f64 + 1.0;
    let contradiction = format!("its log has only {}", counted(entries as u64, "entry", "entries"));
    let numbers = numbers_of_peers(&leader.step, &leader.memory);
    let mut numbers = numbers.into_iter().filter(|number| is_next(number.name()));
    let Event::Receive { from, .. } = failing.step.event else {
        return trace(
            history,
            leader,
            &numbers.find(|number| is_beyond(number.value))?,
            &contradiction,
        );
    };
    let own = numbers.clone().find(|number| number.peer == from);
    let set = own.and_then(|own| {
        let value = last_setter(&evaluations, own.name())?.value.as_ref()?.parse().ok()?;
        is_beyond(value).then_some(PeerNumber { value, ..own })
    });
    if let Some(number) = set {
        return Some(raised(history, failing, &number, &contradiction));
    }
    let number = numbers.find(|number| is_beyond(number.value))?;
    if leader.step.after.is_leader() {
        trace(history, leader, &number, &contradiction)
    } else {
        Some(kept_at_election(failing, &number))
    }
}

/// `None` unless a leader's line depends on a number that is left from an earlier term.
pub(super) fn inherited(history: &History, harm: Option<u32>) -> Option<Explanation> {
    let past = history.wrong();
    let election = history.own().find(|past| !past.step.before.is_leader())?;
    let evaluations = past.evaluations();
    let read = Slice::new(&evaluations, harm).names(&Topics::new(&past.step));
    let is_left = |number: &PeerNumber| {
        number.value > 1.0
            && read.contains(number.name())
            && number.is_in(&election.step, election.step.memory.as_ref())
            && last_setter(&election.evaluations(), number.name()).is_none()
    };
    let number = numbers_of_peers(&past.step, &past.memory).into_iter().find(is_left)?;
    Some(kept_at_election(election, &number))
}

fn lack_of(peer: NodeId, index: u64) -> String {
    format!("{peer} doesn't have the leader's entry {index}")
}

/// Finds the step in which a leader has got a number that this fact contradicts.
fn trace(
    history: &History,
    counting: &PastStep,
    number: &PeerNumber,
    contradiction: &str,
) -> Option<Explanation> {
    let is_origin = |past: &&PastStep| {
        !past.step.before.is_leader() || !number.is_in(&past.step, past.step.memory.as_ref())
    };
    let origin = history.of_node(counting.step.node(), counting).find(is_origin)?;
    Some(if origin.step.before.is_leader() {
        raised(history, origin, number, contradiction)
    } else {
        kept_at_election(origin, number)
    })
}

fn false_number(
    history: &History,
    counting: &PastStep,
    line: Option<u32>,
    index: Index,
) -> Option<PeerNumber> {
    let PastStep { step, memory, .. } = counting;
    let place = usize::try_from(index.get() - 1).ok()?;
    let entry = step.after.log.get(place)?;
    // The program may count from another number than the paper.
    let ProgramValue::Number(commit) = *step.layout().memory.get(StateField::Commit, memory)?
    else {
        return None;
    };
    let own_index = commit + index.get() as f64 - count(step.after.commit_index) as f64;
    let evaluations = counting.evaluations();
    let counted = Slice::new(&evaluations, line).names(&Topics::new(step));
    let mut numbers = numbers_of_peers(step, memory);
    numbers.retain(|number| counted.contains(number.name()));
    let lacks = |peer: &&NodeId| {
        let latest = history.of_node(**peer, counting).next();
        latest.is_some_and(|past| past.step.after.log.get(place) != Some(entry))
    };
    step.context.peers.iter().filter(lacks).find_map(|peer| {
        // The next index to send lies beyond the confirmed one.
        let own = numbers.iter().filter(|number| number.peer == *peer);
        let lowest = own.min_by(|one, other| one.value.total_cmp(&other.value))?;
        (lowest.value >= own_index).then(|| lowest.clone())
    })
}

/// The line that has raised the number, after those that have put it into the follower's response.
fn raised(
    history: &History,
    origin: &PastStep,
    number: &PeerNumber,
    contradiction: &str,
) -> Explanation {
    let value = number.value;
    let background = format!(
        "{} set `{}` to {value} at {}, but {contradiction}",
        origin.step.node(),
        number.path.join("."),
        origin.at
    );
    let evaluations = origin.evaluations();
    let Some(setter) = last_setter(&evaluations, number.name()) else {
        return Explanation::new(Some(background), []);
    };
    let line = Some(setter.site.first_line);
    let read = Slice::new(&evaluations, line).sources();
    let said = match &origin.step.event {
        Event::Receive { message, .. } => message.nested_fields().find(|(name, field)| {
            read.contains(name)
                && matches!(field, ProgramValue::Number(number) if (number - value).abs() <= 1.0)
        }),
        _ => None,
    };
    let response = said.zip(history.sender_of(origin)).map(|((name, _), sender)| {
        let evaluations = sender.evaluations();
        let topics = Topics::new(&sender.step).field(StateField::Log, MAIN);
        last_setter(&evaluations, name)
            .map_or_else(Vec::new, |setter| sender.with_source(setter, &topics))
    });
    let own = origin.with_source(setter, &Topics::new(&origin.step).with(number.name(), MAIN));
    // The leader may have believed a true number that means something else.
    let (first, rest) = own.split_at(1);
    let causes = [&response.unwrap_or_default(), first, rest].concat();
    Explanation::new(Some(background), causes)
}

/// The best line resets the number, or has skipped that. Without one, a line that resets another
/// number of that peer shows where it belongs.
fn kept_at_election(election: &PastStep, number: &PeerNumber) -> Explanation {
    let PastStep { step, memory, at, .. } = election;
    let origin = if number.is_in(step, step.memory.as_ref()) {
        "left over from an earlier term"
    } else {
        "although no follower had confirmed anything"
    };
    let (node, path, value) = (step.node(), number.path.join("."), number.value);
    let background =
        format!("{node} became the leader at {at} with `{path}` set to {value}, {origin}");
    let (evaluations, others) = (election.evaluations(), numbers_of_peers(step, memory));
    let skips = |evaluation: &&Evaluation| {
        evaluation.value.as_deref() == Some("false") && evaluation.site.controls == [number.name()]
    };
    let setter =
        last_setter(&evaluations, number.name()).or_else(|| evaluations.iter().find(skips));
    let setter =
        setter.or_else(|| others.iter().find_map(|other| last_setter(&evaluations, other.name())));
    let setter = setter.or_else(|| last_setter(&evaluations, &name_of(step, StateField::Role)?));
    Explanation::new(Some(background), setter.map(|setter| election.cause(setter)))
}

fn last_setter<'e>(evaluations: &'e [Evaluation], name: &str) -> Option<&'e Evaluation> {
    evaluations.iter().rfind(|evaluation| {
        evaluation.site.kind != SiteKind::Condition && sets(&evaluation.site, name)
    })
}

/// The numbers below a peer's name, or in a list with an item for each node.
fn numbers_of_peers(step: &ProgramStep, memory: &ProgramValue) -> Vec<PeerNumber> {
    let log = name_of(step, StateField::Log);
    let (mut numbers, mut open) = (Vec::new(), vec![(Vec::new(), memory, None)]);
    while let Some((path, value, peer)) = open.pop() {
        let named = |name: &str, part| {
            let peer = step.context.peers.iter().find(|peer| peer.to_string() == name);
            (name.to_owned(), part, peer.copied())
        };
        let parts: Vec<_> = match value {
            ProgramValue::Number(value) => {
                numbers.extend(peer.map(|peer| PeerNumber { peer, path, value: *value }));
                continue;
            }
            ProgramValue::Record(fields) => {
                fields.iter().map(|(name, part)| named(name, part)).collect()
            }
            ProgramValue::Map(entries) => {
                entries.iter().filter_map(|(key, part)| Some(named(key.as_str()?, part))).collect()
            }
            ProgramValue::List(items) => (items.iter().zip(owners(step, items.len())).enumerate())
                .map(|(place, (item, peer))| (place.to_string(), item, peer))
                .collect(),
            _ => continue,
        };
        for (name, part, own) in parts.into_iter().filter(|part| Some(&part.0) != log.as_ref()) {
            open.push(([&path[..], &[name]].concat(), part, peer.or(own)));
        }
    }
    numbers
}

/// The nodes of the items of a list: the peers, all nodes, or all nodes after an unused item.
fn owners(step: &ProgramStep, length: usize) -> Vec<Option<NodeId>> {
    let mut nodes: Vec<_> = step.context.peers.iter().copied().map(Some).collect();
    if length > nodes.len() {
        nodes.extend([Some(step.node()), None].into_iter().take(length - nodes.len()));
        nodes.sort_unstable();
    }
    if length == nodes.len() { nodes } else { Vec::new() }
}
