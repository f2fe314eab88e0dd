//! Decides which nodes appear in a trace, numbers them, and tracks the membership over time.
//!
//! Logs rarely say who the original members were. So every node is assumed to be one, unless it
//! first appears after an election and there's evidence that it joined then. For example, if
//! a1 wins term 2 and then logs that it adds d4, the trace begins without d4. If d4 merely writes
//! its first line after that election, it was an original member that was slow to start.
//!
//! For a server's logs, the quorum size stays unknown until we know all the voters. They come from
//! a line that lists them, or from an etcd candidate's vote requests, provided that the candidate's
//! log continues past those requests.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_sim::cluster::MAX_NODES;
use kvorum_trace::format::TraceEventKind;

use super::order::Step;
use crate::statement::{Fact, MemberStatus, NameId, Statement};

/// What the logs as a whole reveal about a node.
#[derive(Default)]
struct NodeSummary {
    /// The file that has the node's first line, or `None` if only other nodes mention it.
    file: Option<usize>,
    /// Whether the node first appears after a leader was elected.
    appears_late: bool,
    /// Whether the node joins the cluster, by starting with an empty disk or being added by a
    /// leader.
    is_new: bool,
    /// Whether the node appears in anything other than another node's membership changes.
    takes_part: bool,
    is_removed: bool,
}

/// The nodes of a trace, and their membership at the current step.
pub(super) struct Roster {
    numbers: BTreeMap<NameId, u32>,
    /// The nodes that are known only from other nodes' lines.
    silent: BTreeSet<NameId>,
    members: BTreeMap<NameId, MemberStatus>,
    /// Whether a complete member list has been applied. After that, single changes are ignored,
    /// because nodes may be replaying old ones from their disks.
    has_applied_list: bool,
    /// If this is false, there may be more nodes than the logs show, so the trace names no voters.
    knows_all_members: bool,
}

impl Roster {
    /// Finds a trace's nodes and its original members. With `requires_voter_list`, the membership
    /// counts as unknown unless the logs list the voters.
    pub(super) fn new(steps: &[Step<'_>], names: &[String], requires_voter_list: bool) -> Self {
        let facts = || steps.iter().map(|step| &step.statement.fact);
        let has_voter_list = facts().any(|fact| matches!(fact, Fact::ListsVoters));

        // Include nodes that are only mentioned in passing, unless there's a list of voters. A node
        // that's missing from that list is a former member, or another address of a member.
        let mut nodes = summarize_nodes(steps);
        if !has_voter_list {
            for name in facts().filter(|fact| fact.is_remark()).flat_map(Fact::mentioned_nodes) {
                nodes.entry(name).or_default();
            }
        }

        // A starting node replays old membership changes. Ignore removed nodes that appear only
        // there.
        nodes.retain(|_, node| node.takes_part || !node.is_removed);

        let silent = nodes.iter().filter(|(_, node)| node.file.is_none());
        let original_members = nodes.iter().filter(|(_, node)| !(node.appears_late && node.is_new));
        Self {
            numbers: assign_numbers(&nodes, names),
            silent: silent.map(|(name, _)| *name).collect(),
            members: original_members.map(|(name, _)| (*name, MemberStatus::Listed)).collect(),
            has_applied_list: false,
            knows_all_members: has_voter_list || !requires_voter_list,
        }
    }

    pub(super) fn knows_all_members(&self) -> bool {
        self.knows_all_members
    }

    /// Returns a node's number in the trace, unless it was left out.
    pub(super) fn try_number(&self, name: NameId) -> Option<u32> {
        self.numbers.get(&name).copied()
    }

    /// Like [`Self::try_number`], but gives a node that was left out the unused number 0.
    pub(super) fn number(&self, name: NameId) -> u32 {
        self.try_number(name).unwrap_or_default()
    }

    /// Returns each node's number and its name in the logs, sorted by number.
    pub(super) fn numbered_names(&self, names: &[String]) -> Vec<(u32, String)> {
        let named = self.numbers.iter().map(|(name, node)| (*node, names[*name as usize].clone()));
        named.collect::<BTreeMap<_, _>>().into_iter().collect()
    }

    /// Whether a node has no lines of its own.
    pub(super) fn is_silent(&self, name: NameId) -> bool {
        self.silent.contains(&name)
    }

    pub(super) fn is_member(&self, name: NameId) -> bool {
        self.members.get(&name).is_some_and(|status| *status != MemberStatus::Removed)
    }

    pub(super) fn is_removed(&self, name: NameId) -> bool {
        self.members.get(&name) == Some(&MemberStatus::Removed)
    }

    /// Applies a fact about the membership. Returns an event if the voters or learners changed.
    pub(super) fn apply(&mut self, fact: &Fact) -> Option<TraceEventKind> {
        if !self.knows_all_members {
            return None;
        }

        // Nodes replay old changes when they start, so a member never returns to an earlier status.
        if let Fact::Member(name, status) = fact
            && self.members.get(name).is_some_and(|current| current >= status)
        {
            return None;
        }

        let before = self.members_event();
        match fact {
            Fact::Member(name, status)
                if !self.has_applied_list && self.numbers.contains_key(name) =>
            {
                self.members.insert(*name, *status);
            }
            Fact::Members(list) if !list.is_empty() => {
                // Any node that's missing from the list has been removed.
                for status in self.members.values_mut() {
                    *status = MemberStatus::Removed;
                }
                self.members.extend(list.iter().copied());
                self.has_applied_list = true;
            }
            _ => {}
        }

        let after = self.members_event();
        (after != before).then_some(after)
    }

    /// Returns an event that lists the current voters and learners. A member is assumed to be a
    /// voter unless the logs say otherwise.
    pub(super) fn members_event(&self) -> TraceEventKind {
        let sorted_numbers = |statuses: &[MemberStatus]| {
            let matching = self.members.iter().filter(|(_, status)| statuses.contains(status));
            let numbers: BTreeSet<_> = matching.map(|(name, _)| self.number(*name)).collect();
            numbers.into_iter().collect()
        };
        TraceEventKind::Members {
            voters: sorted_numbers(&[MemberStatus::Listed, MemberStatus::Voter]),
            learners: sorted_numbers(&[MemberStatus::Learner]),
        }
    }
}

/// Summarizes each node that writes a line or is mentioned in one that affects Raft's state.
fn summarize_nodes(steps: &[Step<'_>]) -> BTreeMap<NameId, NodeSummary> {
    let mut nodes = BTreeMap::new();
    let mut leader = None;
    let mut has_run = BTreeSet::new();
    for step in steps {
        let Statement { writer, ref fact, source_line, .. } = step.statement;

        // A node is new if it first appears in the leader's change to the membership.
        let adds_members = matches!(
            fact,
            Fact::Member(_, MemberStatus::Learner | MemberStatus::Voter) | Fact::Members(_)
        );
        let first_appearance = || NodeSummary {
            appears_late: leader.is_some(),
            is_new: adds_members && leader == Some(writer),
            ..NodeSummary::default()
        };

        let mentioned = if fact.is_remark() { Vec::new() } else { fact.mentioned_nodes() };
        for name in mentioned {
            let node = nodes.entry(name).or_insert_with(first_appearance);
            match fact {
                Fact::Member(_, MemberStatus::Removed) => node.is_removed = true,
                Fact::Member(..) => {}
                _ => node.takes_part = true,
            }
        }

        let own_summary = nodes.entry(writer).or_insert_with(first_appearance);
        own_summary.takes_part = true;
        own_summary.file.get_or_insert(source_line.file);

        // An empty disk means a new node only if the node hasn't been seen running before.
        if matches!(fact, Fact::Starts { is_empty: true }) && !has_run.contains(&writer) {
            own_summary.is_new = true;
        }
        if matches!(fact, Fact::Starts { .. } | Fact::State(_)) {
            has_run.insert(writer);
        }

        if fact.leader_term().is_some() {
            leader = Some(writer);
        }
    }

    // If no line about the membership mentions a node, it was only slow to start.
    let nodes_in_changes = nodes_in_membership_changes(steps);
    for (name, node) in &mut nodes {
        if !nodes_in_changes.contains(name) {
            node.is_new = false;
        }
    }
    nodes
}

fn nodes_in_membership_changes(steps: &[Step<'_>]) -> BTreeSet<NameId> {
    let facts = steps.iter().map(|step| &step.statement.fact);
    let changes = facts.filter(|fact| matches!(fact, Fact::Member(..) | Fact::Members(_)));
    changes.flat_map(Fact::mentioned_nodes).collect()
}

/// Numbers the nodes. If every name ends in a different valid number, as `node3` does, the nodes
/// keep those numbers. Otherwise, they're numbered in order of file and then name.
fn assign_numbers(
    nodes: &BTreeMap<NameId, NodeSummary>,
    names: &[String],
) -> BTreeMap<NameId, u32> {
    let text_of = |name: NameId| names[name as usize].as_str();

    let with_own_number = |name: &NameId| {
        let digits = text_of(*name).trim_start_matches(|c: char| !c.is_ascii_digit());
        let number: u32 = digits.parse().ok()?;
        (1..=MAX_NODES as u32).contains(&number).then_some((*name, number))
    };
    let own_numbers: BTreeMap<NameId, u32> = nodes.keys().filter_map(with_own_number).collect();
    let distinct_numbers: BTreeSet<_> = own_numbers.values().collect();
    if distinct_numbers.len() == nodes.len() {
        return own_numbers;
    }

    // Nodes without a file come last. Comparing lengths first puts `a9` before `a10`.
    let sort_key = |(name, node): (&NameId, &NodeSummary)| {
        (node.file.unwrap_or(usize::MAX), text_of(*name).len(), text_of(*name), *name)
    };
    let sorted: BTreeSet<_> = nodes.iter().map(sort_key).collect();
    sorted.into_iter().map(|(.., name)| name).zip(1..).collect()
}
