//! Finds the log entries that stand out, both in the log table and on the cards.

use kvorum_playground::view::{FailedCheck, LogPosition, NodeView, RoleView, Subject};

/// Everything outside of a node that decides how its entries are marked.
#[derive(Clone, Copy)]
pub struct MarkSources<'a> {
    pub leader: Option<&'a NodeView>,
    pub subject: &'a Subject,
    pub failed_checks: &'a [FailedCheck],
}

/// The marks in one node's log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogMarks {
    /// The indexes that the caption or the lesson's step is about.
    pub discussed: Vec<u64>,
    /// The indexes at which the leader has an entry from another term.
    pub conflicts: Vec<u64>,
    pub failed_check: Option<FailedCheck>,
}

impl MarkSources<'_> {
    /// The marks at these indexes of a node's log.
    pub fn marks(self, node: &NodeView, indexes: impl Iterator<Item = u64>) -> LogMarks {
        let failed_check = self.failed_checks.iter().find(|it| it.follower == node.id).copied();
        let mut marks = LogMarks { failed_check, ..LogMarks::default() };
        for index in indexes {
            if is_discussed(node, index, self.subject) {
                marks.discussed.push(index);
            }
            if self.leader.is_some_and(|leader| conflicts_at(node, leader, index)) {
                marks.conflicts.push(index);
            }
        }
        marks
    }
}

impl LogMarks {
    /// The failed consistency check, if this index was its `prevLogIndex`.
    pub fn failed_check_at(&self, index: u64) -> Option<FailedCheck> {
        self.failed_check.filter(|check| check.prev.index == index)
    }

    /// The value of `data-mismatch` for the styles. A rejection says more than a conflict does.
    pub fn mismatch_key(&self, index: u64) -> Option<&'static str> {
        let conflict = || self.conflicts.contains(&index).then_some("conflict");
        self.failed_check_at(index).map(|_| "rejected").or_else(conflict)
    }
}

/// The leader with the latest term.
pub fn current_leader<'a>(nodes: impl Iterator<Item = &'a NodeView>) -> Option<&'a NodeView> {
    nodes.filter(|node| node.role == Some(RoleView::Leader)).max_by_key(|node| node.term)
}

/// Whether any of a node's entries conflicts with the leader's log. Since Raft's logs never match
/// again after a conflict, it's enough to compare the last index that both have.
pub fn has_conflict(node: &NodeView, leader: &NodeView) -> bool {
    conflicts_at(node, leader, node.log_len.min(leader.log_len))
}

fn conflicts_at(node: &NodeView, leader: &NodeView, index: u64) -> bool {
    let terms = || term_at(node, index).zip(term_at(leader, index));
    // A node in a later term has no reason to match this leader.
    node.term <= leader.term && terms().is_some_and(|(own, leaders)| own != leaders)
}

fn term_at(node: &NodeView, index: u64) -> Option<u64> {
    let position = node.log.binary_search_by_key(&index, |entry| entry.index).ok()?;
    Some(node.log[position].term)
}

/// Whether `node`'s cell at this index is highlighted. An empty cell is highlighted only if the
/// sentence singles out that node, as it does to say that the node lacks an entry.
pub(super) fn is_discussed(node: &NodeView, index: u64, subject: &Subject) -> bool {
    if subject.entries.is_empty() {
        return false;
    }
    match term_at(node, index) {
        Some(term) => subject.has_entry(node.id, index, term),
        None => subject.entries.iter().any(|range| {
            (range.node, range.term) == (Some(node.id), None)
                && (range.first..=range.last).contains(&index)
        }),
    }
}

/// Explains a rejection in one line of the log table.
pub fn rejection_note(FailedCheck { follower, prev, found_term }: FailedCheck) -> String {
    let LogPosition { index, term } = prev;
    match found_term {
        Some(found) => format!(
            "{follower} rejected: entry {index} is from term {found}, but prevLogTerm is {term}"
        ),
        None => {
            format!("{follower} rejected: prevLogIndex is {index}, but it has no entry {index}")
        }
    }
}

/// Explains a rejection in the few words that fit on a card.
pub fn short_rejection_note(FailedCheck { prev, found_term, .. }: FailedCheck) -> String {
    let LogPosition { index, term } = prev;
    match found_term {
        Some(_) => format!("entry {index} isn’t term {term}"),
        None => format!("no entry {index}"),
    }
}

#[cfg(test)]
mod tests {
    use kvorum_playground::view::{EntryText, EntryView, Safety, Status};
    use kvorum_raft::{NodeId, Payload};

    use super::*;

    fn node(id: u32, term: u64, log: &[u64]) -> NodeView {
        let what = EntryText::Payload(Payload::Noop);
        let entry =
            |(index, &term)| EntryView { index, term, safety: Safety::OnDisk, what: what.clone() };
        let log = (1..).zip(log).map(entry).collect();
        NodeView { term, log, ..NodeView::blank(NodeId(id), Status::Running) }
    }

    fn keys(node: &NodeView, failed_checks: &[FailedCheck]) -> Vec<&'static str> {
        let (leader, subject) = (self::node(3, 3, &[1, 2, 2, 3]), Subject::default());
        let sources = MarkSources { leader: Some(&leader), subject: &subject, failed_checks };
        let marks = sources.marks(node, 1..=5);
        (1..=5).map(|index| marks.mismatch_key(index).unwrap_or("")).collect()
    }

    #[test]
    fn an_entry_conflicts_if_the_leader_has_another_term_at_its_index() {
        assert_eq!(keys(&node(1, 1, &[1, 1, 1]), &[]), ["", "conflict", "conflict", "", ""]);
        assert_eq!(keys(&node(1, 3, &[1, 2]), &[]), [""; 5]);
        assert_eq!(keys(&node(1, 4, &[1, 2, 4]), &[]), [""; 5]);
    }

    #[test]
    fn a_rejection_marks_only_that_follower_at_prev_log_index() {
        let prev = LogPosition { index: 3, term: 2 };
        let check = FailedCheck { follower: NodeId(1), prev, found_term: None };
        assert_eq!(keys(&node(1, 3, &[1, 1]), &[check]), ["", "conflict", "rejected", "", ""]);
        assert_eq!(keys(&node(2, 3, &[1, 2]), &[check]), [""; 5]);
        assert_eq!(rejection_note(check), "n1 rejected: prevLogIndex is 3, but it has no entry 3");
        assert_eq!(
            rejection_note(FailedCheck { found_term: Some(1), ..check }),
            "n1 rejected: entry 3 is from term 1, but prevLogTerm is 2"
        );
    }
}
