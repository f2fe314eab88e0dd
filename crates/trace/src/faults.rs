//! Applies starts, exits, output and faults to the processes and links of an observed cluster.

use std::collections::BTreeSet;
use std::sync::Arc;

use kvorum_playground::view::excerpt;
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{Action, DiskRecovery, FactKind, Fault, MessageRef, Status};

use super::cluster::Cluster;
use super::member::Member;
use super::symptom::Symptom;
use super::trace::System;

/// The longest line of a process that is shown, in characters.
const MAX_LINE_CHARS: usize = 500;

impl Cluster {
    pub(super) fn started(&mut self, node: NodeId) {
        let is_new = !self.members.contains_key(&node);
        self.members.entry(node).or_insert_with(|| Member::new(self.now)).begins(self.now);
        if is_new && !self.voters.is_empty() {
            self.add_fact(FactKind::Started(node));
        }
    }

    pub(super) fn ended_by_itself(&mut self, node: NodeId, said: &str) {
        let Some(member) = self.members.get_mut(&node) else { return };
        let said: Arc<str> = excerpt(&said.trim_end_matches('.'), MAX_LINE_CHARS).into();
        member.ends();
        member.last_words = Some(Arc::clone(&said));
        self.judges.restarts(node);
        self.add_fact(FactKind::Fault(Fault::Ended { node, said }));
    }

    /// Records a line that a process printed, or its violation of the protocol.
    pub(super) fn printed(&mut self, node: NodeId, line: &str, is_problem: bool) {
        let words: Arc<str> = excerpt(&line, MAX_LINE_CHARS).into();
        if let Some(member) = self.members.get_mut(&node) {
            member.prints(self.now, Arc::clone(&words), is_problem);
        }
        let symptom = (self.system() == System::Logs).then(|| Symptom::parse(line)).flatten();
        let is_problem = is_problem || symptom.is_some_and(|it| !it.kind.is_consequence());
        self.add_fact(FactKind::Printed { node, words, is_problem });
    }

    /// Reports a remark about a node among the faults. The sentence follows the node's name and a colon.
    pub(super) fn remark(&mut self, node: NodeId, sentence: &str) {
        let words = excerpt(&sentence, MAX_LINE_CHARS).into();
        self.add_fact(FactKind::Printed { node, words, is_problem: true });
    }

    /// Applies an action that was performed on the real cluster.
    pub(super) fn done(&mut self, action: &Action) {
        let fault = match action {
            Action::Kill(node)
            | Action::Wipe(node)
            | Action::Restart(node)
            | Action::Pause(node)
            | Action::Resume(node) => {
                let Some(fault) = self.done_to_process(*node, action) else { return };
                fault
            }
            Action::Partition(groups) => {
                self.cuts = cuts_between(groups, self.members.keys().copied());
                Fault::Partitioned(groups.clone())
            }
            Action::Heal => {
                self.cuts.clear();
                Fault::Healed
            }
            Action::Cut { from, to } => {
                self.cuts.insert((*from, *to));
                Fault::Cut(*from, *to)
            }
            Action::Mend { from, to } => {
                self.cuts.remove(&(*from, *to));
                Fault::Mended(*from, *to)
            }
            Action::Mail { which: MessageRef::Numbered(id), handling } => {
                return self.handled(id.0, *handling);
            }
            _ => return,
        };
        self.add_fact(FactKind::Fault(fault));
    }

    fn done_to_process(&mut self, node: NodeId, action: &Action) -> Option<Fault> {
        let (now, is_etcd) = (self.now, self.system().is_etcd());
        let member = self.members.get_mut(&node)?;
        self.judges.restarts(node);
        Some(match action {
            Action::Pause(_) => {
                member.status = Status::Paused;
                Fault::Paused(node)
            }
            Action::Resume(_) => {
                (member.status, member.waiting) = (Status::Running, 0);
                Fault::Resumed(node)
            }
            Action::Restart(_) if is_etcd => {
                member.begins(now);
                let (entries, recovered) = (member.log.last(), DiskRecovery::default());
                Fault::Restarted { node, entries, snapshot: 0, recovered }
            }
            Action::Restart(_) => {
                member.begins(now);
                // These are volatile state in Raft.
                (member.commit_index, member.last_applied) = (0, 0);
                Fault::Relaunched { node, has_saved: !std::mem::take(&mut member.is_wiped) }
            }
            Action::Wipe(_) => {
                member.ends();
                member.forgets();
                member.is_wiped = true;
                self.judges.forgets(node);
                Fault::Wiped(node)
            }
            _ => {
                member.ends();
                Fault::Killed { node, torn: false }
            }
        })
    }
}

/// The links that a partition cuts: those between members of different groups. Members that are not named are a group.
fn cuts_between(
    groups: &[Vec<NodeId>],
    nodes: impl Iterator<Item = NodeId>,
) -> BTreeSet<(NodeId, NodeId)> {
    let nodes: Vec<_> = nodes.collect();
    let side = |node: &NodeId| groups.iter().position(|group| group.contains(node));
    let pairs = nodes.iter().flat_map(|from| nodes.iter().map(move |to| (from, to)));
    pairs.filter(|(from, to)| side(from) != side(to)).map(|(from, to)| (*from, *to)).collect()
}
