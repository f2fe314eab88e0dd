//! The nodes of a run: their numbers, and the membership over time.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_sim::cluster::MAX_NODES;

use super::order::Step;
use crate::format::TraceEventKind;
use crate::import::statement::{Fact, MemberStatus, Name};

/// A summary of the lines that mention a node.
#[derive(Default)]
struct Mentions {
    /// The first file in which it writes.
    file: Option<usize>,
    /// Whether it is first mentioned after a leader was elected.
    comes_late: bool,
    /// Whether it joins the cluster: it starts with an empty disk, or a leader adds it.
    is_new: bool,
    /// Whether it appears in anything other than membership changes.
    takes_part: bool,
    is_removed: bool,
}

pub(super) struct Roster {
    numbers: BTreeMap<Name, u32>,
    /// The nodes that write no line themselves.
    silent: BTreeSet<Name>,
    members: BTreeMap<Name, MemberStatus>,
    /// Whether a leader has listed all members. Changes that nodes replay from their disks may be
    /// older.
    is_listed: bool,
    /// Whether the nodes are all members. Otherwise there may be more, and the trace names no
    /// voters.
    is_complete: bool,
}

impl Roster {
    /// If `needs_list`, the members are unknown unless a line lists them.
    pub(super) fn of(steps: &[Step<'_>], names: &[String], needs_list: bool) -> Self {
        let facts = || steps.iter().map(|step| &step.statement.fact);
        let has_list = facts().any(|fact| matches!(fact, Fact::ListsVoters));
        let mut nodes = mentions(steps);
        // A node that is in no list is a former member, or another address of a member.
        for name in facts().filter(|fact| !has_list && fact.is_remark()).flat_map(Fact::names) {
            nodes.entry(name).or_default();
        }
        // A starting node replays old membership changes; ignore removed nodes that appear only
        // there.
        nodes.retain(|_, mentions| mentions.takes_part || !mentions.is_removed);
        let first = nodes.iter().filter(|(_, mentions)| !(mentions.comes_late && mentions.is_new));
        Self {
            numbers: numbers(&nodes, names),
            silent: nodes
                .iter()
                .filter(|(_, mentions)| mentions.file.is_none())
                .map(|node| *node.0)
                .collect(),
            members: first.map(|(name, _)| (*name, MemberStatus::Listed)).collect(),
            is_listed: false,
            is_complete: has_list || !needs_list,
        }
    }

    pub(super) fn is_complete(&self) -> bool {
        self.is_complete
    }

    pub(super) fn number(&self, name: Name) -> u32 {
        self.numbers.get(&name).copied().unwrap_or_default()
    }

    /// The names by the numbers of their nodes.
    pub(super) fn names(&self, names: &[String]) -> Vec<(u32, String)> {
        let named = self.numbers.iter().map(|(name, node)| (*node, names[*name as usize].clone()));
        named.collect::<BTreeMap<_, _>>().into_iter().collect()
    }

    pub(super) fn is_silent(&self, name: Name) -> bool {
        self.silent.contains(&name)
    }

    pub(super) fn is_member(&self, name: Name) -> bool {
        self.members.get(&name).is_some_and(|status| *status != MemberStatus::Removed)
    }

    pub(super) fn is_removed(&self, name: Name) -> bool {
        self.members.get(&name) == Some(&MemberStatus::Removed)
    }

    /// Applies a membership fact. Returns the members if they have changed.
    pub(super) fn take(&mut self, fact: &Fact) -> Option<TraceEventKind> {
        let is_known = |name, status| self.members.get(name).is_some_and(|known| known >= status);
        if !self.is_complete || matches!(fact, Fact::Member(name, status) if is_known(name, status))
        {
            return None;
        }
        let before = self.members();
        match fact {
            Fact::Member(name, status) if !self.is_listed && self.numbers.contains_key(name) => {
                let known = self.members.entry(*name).or_insert(*status);
                *known = (*known).max(*status);
            }
            Fact::Members(all) if !all.is_empty() => {
                for status in self.members.values_mut() {
                    *status = MemberStatus::Removed;
                }
                self.members.extend(all.iter().copied());
                self.is_listed = true;
            }
            _ => {}
        }
        Some(self.members()).filter(|members| *members != before)
    }

    pub(super) fn members(&self) -> TraceEventKind {
        let with = |statuses: &[MemberStatus]| {
            let found = self.members.iter().filter(|(_, status)| statuses.contains(status));
            let numbers: BTreeSet<_> = found.map(|(name, _)| self.number(*name)).collect();
            numbers.into_iter().collect()
        };
        let voters = with(&[MemberStatus::Listed, MemberStatus::Voter]);
        TraceEventKind::Members { voters, learners: with(&[MemberStatus::Learner]) }
    }
}

fn mentions(steps: &[Step<'_>]) -> BTreeMap<Name, Mentions> {
    let (mut nodes, mut leader) = (BTreeMap::new(), None);
    let mut has_state = BTreeSet::new();
    for Step { statement, .. } in steps {
        let (speaker, fact) = (statement.speaker, &statement.fact);
        let adds = match fact {
            Fact::Member(_, status) => {
                matches!(status, MemberStatus::Learner | MemberStatus::Voter)
            }
            fact => matches!(fact, Fact::Members(_)),
        };
        let named = if fact.is_remark() { Vec::new() } else { fact.names() };
        for name in named.into_iter().chain([speaker]) {
            let node = nodes.entry(name).or_insert(Mentions {
                comes_late: leader.is_some(),
                is_new: adds && leader == Some(speaker),
                ..Mentions::default()
            });
            node.takes_part |= name == speaker || !matches!(fact, Fact::Member(..));
            node.is_removed |=
                matches!(fact, Fact::Member(member, MemberStatus::Removed) if *member == name);
            if name == speaker {
                node.file.get_or_insert(statement.place.file);
                let is_first =
                    matches!(fact, Fact::Starts { .. } | Fact::State(_)) && has_state.insert(name);
                node.is_new |= is_first && matches!(fact, Fact::Starts { is_empty: true });
            }
        }
        leader = fact.leads().map(|_| speaker).or(leader);
    }
    // A node that no line ever adds was only slow to start.
    let added = steps.iter().map(|step| &step.statement.fact);
    let added = added.filter(|fact| matches!(fact, Fact::Member(..) | Fact::Members(_)));
    let added: BTreeSet<_> = added.flat_map(Fact::names).collect();
    for (name, mentions) in &mut nodes {
        mentions.is_new &= added.contains(name);
    }
    nodes
}

/// Nodes such as `node3` keep their numbers. Others get them in the order of their files, and then
/// of their names.
fn numbers(nodes: &BTreeMap<Name, Mentions>, names: &[String]) -> BTreeMap<Name, u32> {
    let text = |name: Name| names[name as usize].as_str();
    let own = |name: &Name| {
        let number = text(*name).trim_start_matches(|c: char| !c.is_ascii_digit());
        let number = number.parse().ok().filter(|number| (1..=MAX_NODES as u32).contains(number));
        Some((*name, number?))
    };
    let own_numbers: BTreeMap<Name, u32> = nodes.keys().filter_map(own).collect();
    if own_numbers.values().collect::<BTreeSet<_>>().len() == nodes.len() {
        return own_numbers;
    }
    let place = |(name, mentions): (&Name, &Mentions)| {
        (mentions.file.unwrap_or(usize::MAX), text(*name).len(), text(*name), *name)
    };
    let places: BTreeSet<_> = nodes.iter().map(place).collect();
    places.into_iter().map(|(.., name)| name).zip(1..).collect()
}
