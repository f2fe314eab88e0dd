//! Traces a leader's false belief about a follower back to the step that introduced it.
//!
//! Suppose that a leader commits entry 5 because `matchIndex.n2` is 5, although n2 has only four
//! entries. The commit rule is fine, and the mistake lies wherever that number was set. We don't
//! know what the program calls such numbers, so we collect every number that it keeps for a peer,
//! and pick one that the peer's real log contradicts. Then we go back to the step where it got its
//! value, which is either an update while the node was the leader or the election itself.

use kvorum_determinism::text::counts::counted;
use kvorum_raft::{Index, NodeId, count};
use kvorum_sim::cluster::ProgramStep;
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{Evaluation, Event, ProgramValue};

use super::evaluation::EvaluationExt;
use super::history::History;
use super::past_step::PastStep;
use super::relevance::{PRIMARY, Topics, name_of};
use super::{Cause, Explanation};

/// A number that a node keeps for one of its peers, such as `matchIndex.n2`.
#[derive(Clone, Debug, PartialEq)]
struct PeerNumber {
    peer: NodeId,
    path: Vec<String>,
    value: f64,
}

impl PeerNumber {
    /// The last segment of the path that isn't a node ID or a list index, such as `matchIndex`.
    fn name(&self) -> &str {
        let is_name = |part: &&String| part.trim_start_matches('n').parse::<u32>().is_err();
        self.path.iter().rfind(is_name).map_or("", String::as_str)
    }

    /// Whether `other` is greater by one and its path differs in exactly one segment, as with
    /// `matchIndex.n2` and `nextIndex.n2`.
    fn is_just_before(&self, other: &Self) -> bool {
        let differences = self.path.iter().zip(&other.path).filter(|(left, right)| left != right);
        self.path.len() == other.path.len()
            && differences.count() == 1
            && (other.value - self.value - 1.0).abs() < 0.5
    }

    /// Whether the node already had this number, with the same value, when `past` began.
    fn predates(&self, past: &PastStep) -> bool {
        let memory_before = past.step.memory.as_ref();
        memory_before.is_some_and(|memory| numbers_of_peers(&past.step, memory).contains(self))
    }
}

/// Explains why the leader counted a follower that lacks entry `index`. Returns `None` if the
/// numbers that `line` depends on are true, in which case the calculation itself is wrong.
pub(super) fn explain_overcount(
    history: &History,
    leader: &PastStep,
    line: Option<u32>,
    index: Index,
) -> Option<Explanation> {
    let number = find_false_match_index(history, leader, line, index)?;
    trace_to_origin(history, leader, &number, &describe_missing_entry(number.peer, index.get()))
}

/// Explains why the leader believes that `peer` has more than `matching_entries` of its entries.
/// Returns `None` if it doesn't believe that.
pub(super) fn explain_overestimate(
    history: &History,
    leader: &PastStep,
    peer: NodeId,
    matching_entries: usize,
) -> Option<Explanation> {
    // Ignore the numbers that are too large to be an index in the leader's log.
    let mut numbers = numbers_of_peers(&leader.step, &leader.memory);
    let max_next_index = leader.step.after.log.len() as f64 + 1.0;
    numbers.retain(|number| number.peer == peer && number.value <= max_next_index);

    // Recognize the match index by the next index that's one greater. That rules out other numbers,
    // such as heartbeat counters.
    let has_next = |number: &&PeerNumber| numbers.iter().any(|next| number.is_just_before(next));
    let number =
        numbers.iter().filter(has_next).find(|number| number.value > matching_entries as f64)?;
    let contradiction = describe_missing_entry(peer, matching_entries as u64 + 1);
    trace_to_origin(history, leader, number, &contradiction)
}

/// Explains an error that was caused by a next index that points beyond the node's own log.
pub(super) fn explain_index_beyond_log(history: &History) -> Option<Explanation> {
    let failing = history.last_step();
    // A failed step leaves no memory, so take the numbers from the step before it.
    let leader = history.last_node_steps().nth(1)?;
    let log_length = leader.step.after.log.len();
    let is_beyond = |value: f64| value > log_length as f64 + 1.0;
    let contradiction =
        format!("its log has only {}", counted(log_length as u64, "entry", "entries"));

    let names_read = failing.fields_read_for(history.wrong_line);
    let mut next_indexes = numbers_of_peers(&leader.step, &leader.memory);
    next_indexes.retain(|number| {
        names_read.contains(number.name()) && number.name().to_lowercase().contains("next")
    });

    // The failing step may have set the bad index itself.
    if let Some(number) = update_for_sender(failing, &next_indexes)
        && is_beyond(number.value)
    {
        return Some(explain_update(history, failing, &number, &contradiction));
    }

    let number = next_indexes.iter().find(|number| is_beyond(number.value))?;
    let fails_while_winning =
        failing.received_message().is_some() && !leader.step.after.is_leader();
    if fails_while_winning {
        return Some(explain_value_at_election(failing, number));
    }
    trace_to_origin(history, leader, number, &contradiction)
}

/// Finds the one of `numbers` that belongs to the sender of the message that `past` received, and
/// returns it with the value that `past` assigned to it.
fn update_for_sender(past: &PastStep, numbers: &[PeerNumber]) -> Option<PeerNumber> {
    let Event::Receive { from, .. } = past.step.event else { return None };
    let number = numbers.iter().find(|number| number.peer == from)?;
    let value = last_setter(past, number.name())?.value.as_ref()?.parse().ok()?;
    Some(PeerNumber { value, ..number.clone() })
}

/// Looks for a number such as `matchIndex.n2` that the faulty line depends on, and that the leader
/// kept from an earlier term instead of resetting it when it was elected.
pub(super) fn explain_leftover_number(history: &History) -> Option<Explanation> {
    let past = history.last_step();
    let election = history.last_node_steps().find(|past| !past.step.before.is_leader())?;
    let names_read = past.fields_read_for(history.wrong_line);

    // A value of 0 or 1 is what a reset would have left anyway.
    let is_leftover = |number: &PeerNumber| {
        number.value > 1.0
            && names_read.contains(number.name())
            && number.predates(election)
            && last_setter(election, number.name()).is_none()
    };
    let number = numbers_of_peers(&past.step, &past.memory).into_iter().find(is_leftover)?;
    Some(explain_value_at_election(election, &number))
}

fn describe_missing_entry(peer: NodeId, index: u64) -> String {
    format!("{peer} doesn't have the leader's entry {index}")
}

/// Finds and explains the step, up to `leader`, in which the leader got a false `number`,
/// such as `matchIndex.n2`. `contradiction` describes the fact that makes the number false.
fn trace_to_origin(
    history: &History,
    leader: &PastStep,
    number: &PeerNumber,
    contradiction: &str,
) -> Option<Explanation> {
    let is_origin = |past: &&PastStep| !past.step.before.is_leader() || !number.predates(past);
    let origin = history.node_steps_back_from(leader.node, leader).find(is_origin)?;
    Some(if origin.step.before.is_leader() {
        explain_update(history, origin, number, contradiction)
    } else {
        explain_value_at_election(origin, number)
    })
}

/// Finds a number that `line` depends on, and which claims that a peer has entry `index` although
/// the peer's real log doesn't.
fn find_false_match_index(
    history: &History,
    leader: &PastStep,
    line: Option<u32>,
    index: Index,
) -> Option<PeerNumber> {
    let PastStep { step, memory, .. } = leader;
    let offset = usize::try_from(index.get() - 1).ok()?;
    let entry = step.after.log.get(offset)?;
    let program_index = index_in_program(leader, index)?;

    let names_read = leader.fields_read_for(line);
    let mut numbers = numbers_of_peers(step, memory);
    numbers.retain(|number| names_read.contains(number.name()));

    let lacks_entry = |peer: &&NodeId| {
        let latest_step = history.node_steps_back_from(**peer, leader).next();
        latest_step.is_some_and(|past| past.step.after.log.get(offset) != Some(entry))
    };
    for peer in step.context.peers.iter().filter(lacks_entry) {
        // Take the lowest number, because the match index is below the next index.
        let for_peer = numbers.iter().filter(|number| number.peer == *peer);
        if let Some(match_index) = for_peer.min_by(|one, other| one.value.total_cmp(&other.value))
            && match_index.value >= program_index
        {
            return Some(match_index.clone());
        }
    }
    None
}

/// Converts `index` to the program's numbering, which may not start at 1. The program's own commit
/// index reveals the offset.
fn index_in_program(past: &PastStep, index: Index) -> Option<f64> {
    let commit_field = past.step.layout().memory.get(StateField::Commit, &past.memory)?;
    let ProgramValue::Number(program_commit) = *commit_field else { return None };
    Some(program_commit + index.get() as f64 - count(past.step.after.commit_index) as f64)
}

/// Explains a step that set a false `number`, such as `matchIndex.n2`. If the value came from a
/// message, the sender's lines that computed it are blamed before the leader's own.
fn explain_update(
    history: &History,
    origin: &PastStep,
    number: &PeerNumber,
    contradiction: &str,
) -> Explanation {
    let PastStep { node, at, .. } = origin;
    let value = number.value;
    let path = number.path.join(".");
    let background = format!("{node} set `{path}` to {value} at {at}, but {contradiction}");

    let Some(setter) = last_setter(origin, number.name()) else {
        return Explanation::new(background, []);
    };

    let field = source_field(origin, setter, value);
    let mut causes =
        field.and_then(|name| sender_causes(history, origin, name)).unwrap_or_default();

    // Blame the leader too, because it may have misread a number that was true.
    let topics = Topics::new(&origin.step).with_name(number.name(), PRIMARY);
    causes.extend(origin.causes_with_best_input(setter, &topics));
    Explanation::new(background, causes)
}

/// Finds the field of the received message from which `setter` got `value`, such as `lastIndex` in
/// `this.matchIndex[from] = msg.lastIndex`.
fn source_field<'p>(receiving: &'p PastStep, setter: &Evaluation, value: f64) -> Option<&'p str> {
    let names_read = receiving.slice(setter.line()).input_names();
    // The leader may have added or subtracted one, as between a match index and a next index.
    let carries_value = |field: &ProgramValue| match field {
        ProgramValue::Number(number) => (number - value).abs() <= 1.0,
        _ => false,
    };

    let mut fields = receiving.received_message()?.nested_fields();
    let (name, _) =
        fields.find(|(name, field)| names_read.contains(name) && carries_value(field))?;
    Some(name)
}

/// Blames the sender's lines that computed the field `name` of the message that `receiving` got.
fn sender_causes(history: &History, receiving: &PastStep, name: &str) -> Option<Vec<Cause>> {
    let sender = history.sender_of(receiving)?;
    // The number describes the sender's log, so favor an input that mentions the log.
    let topics = Topics::new(&sender.step).with_field(StateField::Log, PRIMARY);
    Some(sender.causes_with_best_input(last_setter(sender, name)?, &topics))
}

/// Explains a number that was already false when the node became the leader.
fn explain_value_at_election(election: &PastStep, number: &PeerNumber) -> Explanation {
    let PastStep { node, at, .. } = election;
    let origin = if number.predates(election) {
        "left over from an earlier term"
    } else {
        "although no follower had confirmed anything"
    };
    let path = number.path.join(".");
    let value = number.value;
    let background =
        format!("{node} became the leader at {at} with `{path}` set to {value}, {origin}");

    let reset = place_of_reset(election, number.name());
    Explanation::new(background, reset.map(|reset| election.dated_cause(reset)))
}

/// Finds where `election` reset the peers' numbers called `name`, or where it should have.
fn place_of_reset<'e>(election: &'e PastStep, name: &str) -> Option<&'e Evaluation> {
    if let Some(setter) = last_setter(election, name) {
        return Some(setter);
    }

    let skips_reset = |guard: &Evaluation| guard.is_false() && guard.site.controls == [name];
    if let Some(guard) = election.find_first(skips_reset) {
        return Some(guard);
    }

    // The missing reset belongs next to that of another number, or else to the change of role.
    let others = numbers_of_peers(&election.step, &election.memory);
    let other_reset = others.iter().find_map(|other| last_setter(election, other.name()));
    other_reset.or_else(|| last_setter(election, &election.name_of(StateField::Role)?))
}

/// The last evaluation, other than a condition, that sets the field `name`.
fn last_setter<'e>(past: &'e PastStep, name: &str) -> Option<&'e Evaluation> {
    past.find_last(|evaluation| !evaluation.is_condition() && evaluation.sets(name))
}

/// Collects every number in `memory` that belongs to a node, because it's stored under a peer's ID
/// or in a list with one item per node. The log is skipped.
fn numbers_of_peers(step: &ProgramStep, memory: &ProgramValue) -> Vec<PeerNumber> {
    let log = name_of(step, StateField::Log);
    let mut numbers = Vec::new();

    // Walk the tree of values. Everything inside a peer's part belongs to that peer.
    let mut pending = vec![(Vec::new(), memory, None)];
    while let Some((path, value, owner)) = pending.pop() {
        if let ProgramValue::Number(value) = value
            && let Some(peer) = owner
        {
            numbers.push(PeerNumber { peer, path, value: *value });
            continue;
        }

        for (name, child, child_owner) in children(step, value) {
            if Some(&name) == log.as_ref() {
                continue;
            }
            let mut child_path = path.clone();
            child_path.push(name);
            pending.push((child_path, child, owner.or(child_owner)));
        }
    }
    numbers
}

/// Lists the parts of a collection, each with its name and the node that it seems to belong to.
fn children<'v>(
    step: &ProgramStep,
    value: &'v ProgramValue,
) -> Vec<(String, &'v ProgramValue, Option<NodeId>)> {
    let named = |name: &str, child| {
        let peer = step.context.peers.iter().find(|peer| peer.to_string() == name);
        (name.to_owned(), child, peer.copied())
    };
    match value {
        ProgramValue::Record(fields) => {
            fields.iter().map(|(name, child)| named(name, child)).collect()
        }
        ProgramValue::Map(entries) => {
            entries.iter().filter_map(|(key, child)| Some(named(key.as_str()?, child))).collect()
        }
        ProgramValue::List(items) => {
            let owners = list_owners(step, items.len()).into_iter().enumerate();
            owners.map(|(offset, owner)| (offset.to_string(), &items[offset], owner)).collect()
        }
        _ => Vec::new(),
    }
}

/// Guesses which node each item of a list belongs to, from the list's length. It may cover the
/// peers, all nodes, or all nodes after an unused item 0. For any other length, the result is
/// empty.
fn list_owners(step: &ProgramStep, length: usize) -> Vec<Option<NodeId>> {
    let mut nodes: Vec<_> = step.context.peers.iter().copied().map(Some).collect();
    if length > nodes.len() {
        nodes.push(Some(step.node()));
        nodes.sort_unstable();
    }
    if length > nodes.len() {
        nodes.insert(0, None);
    }
    if length == nodes.len() { nodes } else { Vec::new() }
}
