//! Summarizes a step's events in a few sentences, which the walkthrough editor suggests as the
//! step's caption.
//!
//! For most steps, it's enough to quote a few lines of the event log. But a partition, a heal, or a
//! new node shows its effects in many small events on several nodes. Those are combined into
//! sentences such as "n1 and n2 can't get enough votes to be elected."

use std::collections::{BTreeMap, BTreeSet};

use kvorum_determinism::text::counts::noun;
use kvorum_determinism::text::lists::and_list_without_serial_comma;
use kvorum_playground::LogLine;
use kvorum_playground::view::Sentence;
use kvorum_raft::{Config, NodeId, Note, StepDown};
use kvorum_sim::cluster::{BlockedOn, FactKind, Fault, Topic};

/// The most events from a step's first instant that a summary describes.
const MAX_OPENING_SENTENCES: usize = 2;

/// A copy of a line of the event log, with the structured fact behind it if there is one.
#[derive(Clone, Debug)]
pub(crate) struct LoggedEvent {
    pub(crate) sentence: Sentence,
    pub(crate) fact: Option<FactKind>,
}

impl LoggedEvent {
    pub(crate) fn new(line: LogLine<'_>) -> Self {
        Self { sentence: line.sentence(), fact: line.fact().cloned() }
    }

    /// Returns the node and its Raft note, if this event came from one.
    fn note(&self) -> Option<(NodeId, &Note)> {
        let Some(FactKind::Server(node, note)) = &self.fact else { return None };
        Some((*node, note))
    }
}

/// Describes how a step begins and ends: its first events, the last election of a leader, and the
/// last client event.
pub(crate) fn summarize(events: &[LoggedEvent]) -> String {
    let started_at = events.first().map(|first| first.sentence.at);
    let opening: Vec<&LoggedEvent> =
        events.iter().take_while(|event| Some(event.sentence.at) == started_at).collect();
    let last_headline = events.iter().rfind(|event| event.sentence.headline);
    let last_client_event = events.iter().rfind(|event| event.sentence.topic == Topic::Client);

    let new_nodes_by_event: BTreeMap<u64, NodeId> = opening
        .iter()
        .filter_map(|event| match event.fact {
            Some(FactKind::Started(node)) => Some((event.sentence.id, node)),
            _ => None,
        })
        .collect();

    // Keying the sentences by event ID removes duplicates and puts them in chronological order.
    let mut sentences = BTreeMap::new();
    let first_events = opening.into_iter().take(MAX_OPENING_SENTENCES);
    for event in first_events.chain(last_headline).chain(last_client_event) {
        let Sentence { id, plain, topic, .. } = &event.sentence;
        let text = match &event.fact {
            Some(FactKind::Fault(Fault::Partitioned(sides))) => {
                sentences.extend(describe_effects(events, NetworkChange::Partition));
                describe_partition(sides)
            }
            Some(FactKind::Fault(Fault::Healed)) => {
                sentences.extend(describe_effects(events, NetworkChange::Heal));
                "The network heals, and all links work again.".to_string()
            }
            // One sentence covers all new nodes, and the outcome of the request to add them.
            _ if new_nodes_by_event.keys().next() == Some(id) => {
                describe_new_nodes(&new_nodes_by_event.values().copied().collect(), events)
            }
            _ if new_nodes_by_event.contains_key(id) => continue,
            _ if *topic == Topic::Client && !new_nodes_by_event.is_empty() => continue,
            _ => plain.clone(),
        };
        sentences.insert(*id, text);
    }
    sentences.into_values().collect::<Vec<_>>().join(" ")
}

/// Lists `nodes` with the matching form of a verb, as in `n1 follows` or `n1 and n2 follow`.
fn nodes_with_verb(
    nodes: &BTreeSet<NodeId>,
    singular: &'static str,
    plural: &'static str,
) -> String {
    let verb = noun(nodes.len() as u64, singular, plural);
    format!("{} {verb}", and_list_without_serial_comma(nodes))
}

/// Describes a partition. If it has two sides, the smaller one is said to be cut off.
fn describe_partition(sides: &[Vec<NodeId>]) -> String {
    let [first, second] = sides else {
        let sides: Vec<String> = sides.iter().map(and_list_without_serial_comma).collect();
        return format!("The network is split into {} sides: {}.", sides.len(), sides.join("; "));
    };

    let (smaller, larger) =
        if first.len() <= second.len() { (first, second) } else { (second, first) };
    format!(
        "The network is split: {} cut off from {}.",
        nodes_with_verb(&smaller.iter().copied().collect(), "is", "are"),
        and_list_without_serial_comma(larger)
    )
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum NetworkChange {
    Partition,
    Heal,
}

/// What a partition or a heal does to a node. `CatchesUp` and `Follows` hold the leader.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Effect {
    LosesMajority,
    LearnsOfTerm,
    LacksVotes,
    Deletes,
    CatchesUp(NodeId),
    Follows(NodeId),
}

/// Returns the node and the effect that `event` shows, if it's worth mentioning after `change`.
fn effect_of(event: &LoggedEvent, change: NetworkChange) -> Option<(NodeId, Effect)> {
    let is_heal = change == NetworkChange::Heal;
    if let Some(FactKind::Blocked(blocked)) = &event.fact {
        let lacks_votes = !is_heal && matches!(blocked.on, BlockedOn::Votes { .. });
        return lacks_votes.then_some((blocked.node, Effect::LacksVotes));
    }

    let (node, note) = event.note()?;
    let effect = match note {
        Note::SteppedDown { led: true, why: StepDown::NoQuorum, .. } => Effect::LosesMajority,
        Note::SteppedDown { led: true, why: StepDown::HigherTerm { .. }, .. } => {
            Effect::LearnsOfTerm
        }
        _ if !is_heal => return None,
        Note::SteppedDown { why: StepDown::LeaderExists(leader), .. } => Effect::Follows(*leader),
        Note::Truncated { .. } => Effect::Deletes,
        Note::Appended { from, .. } | Note::InstalledSnapshot { from, .. } => {
            Effect::CatchesUp(*from)
        }
        _ => return None,
    };
    Some((node, effect))
}

/// Writes one sentence for each effect of a partition or a heal, naming all of the affected nodes.
/// Each sentence comes with the ID of the first event that showed the effect.
fn describe_effects(events: &[LoggedEvent], change: NetworkChange) -> Vec<(u64, String)> {
    let mut effects: BTreeMap<Effect, (u64, BTreeSet<NodeId>)> = BTreeMap::new();
    for event in events {
        let Some((node, effect)) = effect_of(event, change) else { continue };

        // It goes without saying that a leader that has lost its majority can't be reelected.
        let has_lost_majority =
            effects.get(&Effect::LosesMajority).is_some_and(|(_, nodes)| nodes.contains(&node));
        if effect == Effect::LacksVotes && has_lost_majority {
            continue;
        }

        let (_, nodes) = effects.entry(effect).or_insert((event.sentence.id, BTreeSet::new()));
        nodes.insert(node);
    }

    let has_election =
        events.iter().any(|event| event.fact.as_ref().is_some_and(FactKind::is_headline));
    let mut sentences = Vec::new();
    for (&effect, (first_event_id, nodes)) in &effects {
        let is_obvious = match effect {
            // After an election, every node follows the new leader and catches up with it.
            Effect::CatchesUp(_) | Effect::Follows(_) if has_election => true,
            Effect::Follows(leader) => effects.contains_key(&Effect::CatchesUp(leader)),
            _ => false,
        };
        if !is_obvious {
            sentences.push((*first_event_id, describe_effect(effect, nodes)));
        }
    }
    sentences
}

/// Writes the sentence that says that `effect` happened to `nodes`.
fn describe_effect(effect: Effect, nodes: &BTreeSet<NodeId>) -> String {
    let subject = |singular, plural| nodes_with_verb(nodes, singular, plural);
    match effect {
        Effect::LosesMajority => {
            format!("{} down after losing contact with a majority.", subject("steps", "step"))
        }
        Effect::LearnsOfTerm => {
            format!("{} down after seeing a higher term.", subject("steps", "step"))
        }
        Effect::LacksVotes => {
            format!("{} get enough votes to be elected.", subject("can't", "can't"))
        }
        Effect::Deletes => {
            format!("{} entries that the leader doesn't have.", subject("deletes", "delete"))
        }
        Effect::CatchesUp(leader) => {
            format!("{} up with the leader, {leader}.", subject("catches", "catch"))
        }
        Effect::Follows(leader) => format!("{} {leader} again.", subject("follows", "follow")),
    }
}

/// Describes newly started nodes, and whether they become voters or learners during `events`.
fn describe_new_nodes(nodes: &BTreeSet<NodeId>, events: &[LoggedEvent]) -> String {
    let starts = nodes_with_verb(nodes, "starts with an empty disk", "start with empty disks");
    let verb = |singular, plural| noun(nodes.len() as u64, singular, plural);

    let config = last_committed_config(events);
    match config.filter(|config| nodes.iter().all(|node| config.contains(*node))) {
        Some(config) if !config.is_joint() && nodes.iter().all(|node| config.is_voter(*node)) => {
            let joins = verb("joins", "join");
            let voters = config.voters().len();
            let majority = voters / 2 + 1;
            format!(
                "{starts} and {joins} the cluster. A majority is now {majority} of {voters} nodes."
            )
        }
        Some(config) if nodes.iter().all(|node| config.is_learner(*node)) => {
            let joins = verb("joins the cluster as a learner", "join the cluster as learners");
            format!("{starts} and {joins} that can't vote yet.")
        }
        _ => format!("{starts} but {} joined the cluster yet.", verb("hasn't", "haven't")),
    }
}

/// Returns the last configuration that was both proposed and committed during `events`.
fn last_committed_config(events: &[LoggedEvent]) -> Option<&Config> {
    let mut proposed = None;
    let mut committed: Option<&Config> = None;
    for (_, note) in events.iter().filter_map(LoggedEvent::note) {
        match note {
            Note::ProposedConfig { config, position } => proposed = Some((config, position.index)),
            Note::Committed { last, .. } => {
                if let Some((config, index)) = proposed
                    && index <= *last
                {
                    committed = Some(config);
                }
            }
            _ => {}
        }
    }
    committed
}
