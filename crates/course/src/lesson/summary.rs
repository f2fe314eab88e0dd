//! A step's events in a few sentences: the caption that the editor of talks suggests.
//!
//! Sentences of the event log describe most steps. A partition, a heal and a new node have their
//! effects in many small events of several nodes, so those are summed up.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_determinism::text::counts::noun;
use kvorum_determinism::text::lists::and_list_without_serial_comma;
use kvorum_playground::LogLine;
use kvorum_playground::view::Sentence;
use kvorum_raft::{Config, NodeId, Note, StepDown};
use kvorum_sim::cluster::{BlockedOn, FactKind, Fault, Topic};

/// How many sentences of a step's first instant a summary has.
const MAX_OPENING_SENTENCES: usize = 2;

/// A line of the event log.
#[derive(Clone)]
pub(crate) struct News {
    pub(crate) sentence: Sentence,
    fact: Option<FactKind>,
}

impl News {
    pub(crate) fn of(line: LogLine<'_>) -> Self {
        Self { sentence: line.sentence(), fact: line.fact().cloned() }
    }

    fn note(&self) -> Option<(NodeId, &Note)> {
        let Some(FactKind::Server(node, note)) = &self.fact else { return None };
        Some((*node, note))
    }
}

/// The sentences that say how a step begins and how it ends: its action, a new leader, and the last
/// answer.
pub(crate) fn summary(news: &[News]) -> String {
    let began = news.first().map(|first| first.sentence.at);
    let opening: Vec<&News> =
        news.iter().take_while(|item| Some(item.sentence.at) == began).collect();
    let started = |item: &&News| match item.fact {
        Some(FactKind::Started(node)) => Some((item.sentence.id, node)),
        _ => None,
    };
    let started: BTreeMap<u64, NodeId> = opening.iter().filter_map(started).collect();
    let headline = news.iter().rfind(|item| item.sentence.headline);
    let answer = news.iter().rfind(|item| item.sentence.topic == Topic::Client);
    // By the ids of the events, which are in the order of time.
    let mut sentences = BTreeMap::new();
    for item in opening.into_iter().take(MAX_OPENING_SENTENCES).chain(headline).chain(answer) {
        let Sentence { id, plain, topic, .. } = &item.sentence;
        let words = match &item.fact {
            Some(FactKind::Fault(Fault::Partitioned(sides))) => {
                sentences.extend(after_network_change(news, false));
                split(sides)
            }
            Some(FactKind::Fault(Fault::Healed)) => {
                sentences.extend(after_network_change(news, true));
                "The network heals, and all links work again.".to_string()
            }
            _ if started.keys().next() == Some(id) => {
                joining(&started.values().copied().collect(), news)
            }
            // The sentence about the new nodes tells the outcome of their request.
            _ if started.contains_key(id) || (*topic == Topic::Client && !started.is_empty()) => {
                continue;
            }
            _ => plain.clone(),
        };
        sentences.insert(*id, words);
    }
    sentences.into_values().collect::<Vec<_>>().join(" ")
}

/// `n1 follows`, or `n1 and n2 follow`.
fn subject(nodes: &BTreeSet<NodeId>, one: &'static str, many: &'static str) -> String {
    format!("{} {}", and_list_without_serial_comma(nodes), noun(nodes.len() as u64, one, many))
}

fn split(sides: &[Vec<NodeId>]) -> String {
    let [one, other] = sides else {
        let sides: Vec<String> = sides.iter().map(and_list_without_serial_comma).collect();
        return format!("The network is split into {} sides: {}.", sides.len(), sides.join("; "));
    };
    let (few, many) = if one.len() <= other.len() { (one, other) } else { (other, one) };
    let few = subject(&few.iter().copied().collect(), "is", "are");
    format!("The network is split: {few} cut off from {}.", and_list_without_serial_comma(many))
}

/// The effect of a partition or its heal on a node. A sentence names all nodes with the same
/// effect.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Effect {
    LosesMajority,
    LearnsOfTerm,
    LacksVotes,
    Deletes,
    CatchesUp(NodeId),
    Follows(NodeId),
}

fn effect(news: &News, heals: bool) -> Option<(NodeId, Effect)> {
    if let Some(FactKind::Blocked(blocked)) = &news.fact {
        let lacks_votes = !heals && matches!(blocked.on, BlockedOn::Votes { .. });
        return lacks_votes.then_some((blocked.node, Effect::LacksVotes));
    }
    let (node, note) = news.note()?;
    let effect = match note {
        Note::SteppedDown { led: true, why: StepDown::NoQuorum, .. } => Effect::LosesMajority,
        Note::SteppedDown { led: true, why: StepDown::HigherTerm { .. }, .. } => {
            Effect::LearnsOfTerm
        }
        _ if !heals => return None,
        Note::SteppedDown { why: StepDown::LeaderExists(leader), .. } => Effect::Follows(*leader),
        Note::Truncated { .. } => Effect::Deletes,
        Note::Appended { from, .. } | Note::InstalledSnapshot { from, .. } => {
            Effect::CatchesUp(*from)
        }
        _ => return None,
    };
    Some((node, effect))
}

/// A sentence for each effect, with the id of its first event.
fn after_network_change(news: &[News], heals: bool) -> Vec<(u64, String)> {
    let mut effects: BTreeMap<Effect, (u64, BTreeSet<NodeId>)> = BTreeMap::new();
    for item in news {
        if let Some((node, effect)) = effect(item, heals) {
            let has_stepped_down =
                effects.get(&Effect::LosesMajority).is_some_and(|(_, nodes)| nodes.contains(&node));
            if effect == Effect::LacksVotes && has_stepped_down {
                continue;
            }
            effects.entry(effect).or_insert((item.sentence.id, BTreeSet::new())).1.insert(node);
        }
    }
    let has_election =
        news.iter().any(|item| item.fact.as_ref().is_some_and(FactKind::is_headline));
    let words = |effect: Effect, nodes: &BTreeSet<NodeId>| {
        let (one, many, rest) = match effect {
            Effect::LosesMajority => {
                ("steps", "step", "down after losing contact with a majority".to_string())
            }
            Effect::LearnsOfTerm => {
                ("steps", "step", "down after seeing a higher term".to_string())
            }
            Effect::LacksVotes => ("can't", "can't", "get enough votes to be elected".to_string()),
            Effect::Deletes => {
                ("deletes", "delete", "entries that the leader doesn't have".to_string())
            }
            // After an election, all nodes do this.
            Effect::CatchesUp(_) | Effect::Follows(_) if has_election => return None,
            Effect::CatchesUp(leader) => {
                ("catches", "catch", format!("up with the leader, {leader}"))
            }
            Effect::Follows(leader) if effects.contains_key(&Effect::CatchesUp(leader)) => {
                return None;
            }
            Effect::Follows(leader) => ("follows", "follow", format!("{leader} again")),
        };
        Some(format!("{} {rest}.", subject(nodes, one, many)))
    };
    effects.iter().filter_map(|(effect, (id, nodes))| Some((*id, words(*effect, nodes)?))).collect()
}

/// How far these new nodes get into the cluster.
fn joining(nodes: &BTreeSet<NodeId>, news: &[News]) -> String {
    let (mut proposed, mut committed) = (None, None::<&Config>);
    for (_, note) in news.iter().filter_map(News::note) {
        match note {
            Note::ProposedConfig { config, position } => proposed = Some((config, position.index)),
            Note::Committed { last, .. } => {
                committed = proposed
                    .filter(|(_, index)| index <= last)
                    .map(|proposal| proposal.0)
                    .or(committed)
            }
            _ => {}
        }
    }
    let starts = subject(nodes, "starts with an empty disk", "start with empty disks");
    let verb = |one, many| noun(nodes.len() as u64, one, many);
    match committed.filter(|config| nodes.iter().all(|node| config.contains(*node))) {
        Some(config) if !config.is_joint() && nodes.iter().all(|node| config.is_voter(*node)) => {
            let (voters, joins) = (config.voters().len(), verb("joins", "join"));
            let majority = voters / 2 + 1;
            format!(
                "{starts} and {joins} the cluster. A majority is now {majority} of {voters} nodes."
            )
        }
        Some(config) if nodes.iter().all(|node| config.is_learner(*node)) => {
            format!(
                "{starts} and {} that can't vote yet.",
                verb("joins the cluster as a learner", "join the cluster as learners")
            )
        }
        _ => format!("{starts} but {} joined the cluster yet.", verb("hasn't", "haven't")),
    }
}
