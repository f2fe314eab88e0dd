//! The assertions of a node, and the rules of Raft that each of them relies on.
//!
//! An assertion is skipped only if a rule that it relies on was ever off, or a disk lost data: the
//! damage may show much later. A run in which only liveness rules were off asserts everything.

use serde::{Deserialize, Serialize};

use super::rules::{Rule, Rules};

/// An invariant that holds on every node while all of Raft's rules are followed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Invariant {
    /// A term has one leader at most (paper, section 5.2: Election Safety).
    OneLeader,
    /// Terms never decrease along a log (paper, section 5.3).
    SortedTerms,
    /// A committed entry is in the log and is never deleted (paper, section 5.4: Leader
    /// Completeness).
    CommittedStays,
}

/// The rules that guard the safety of consensus. Each also protects committed configurations, and
/// so keeps any two majorities overlapping.
const SAFETY: &[Rule] = &[
    Rule::ElectionRestriction,
    Rule::VoteOnDisk,
    Rule::LogOnDisk,
    Rule::StepDown,
    Rule::TermGrows,
    Rule::ConsistencyCheck,
    Rule::CurrentTermCommit,
    Rule::MajorityQuorum,
    Rule::JointConsensus,
    Rule::CommitBeforeChange,
    Rule::OneChangeAtATime,
    Rule::FirstNodeLeads,
];

impl Invariant {
    /// The rules that the invariant relies on.
    const fn rests_on(self) -> &'static [Rule] {
        match self {
            Self::OneLeader | Self::CommittedStays => SAFETY,
            // A leader appends entries of its own term, which is never lower than its last entry's.
            // A follower only appends the leader's entries after a prefix that matches the leader's
            // log.
            Self::SortedTerms => &[Rule::ConsistencyCheck],
        }
    }

    /// Whether the invariant relies on disks never losing data.
    const fn rests_on_disks(self) -> bool {
        match self {
            Self::OneLeader | Self::CommittedStays => true,
            Self::SortedTerms => false,
        }
    }
}

/// The ways in which a run has ever departed from Raft's assumptions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lapses {
    /// A bit for each rule that was ever switched from its default.
    rules: u32,
    /// Whether a disk ever lost data.
    disks: bool,
    /// Whether some of the other nodes run a program, which may break any rule.
    programs: bool,
}

impl Lapses {
    /// Records the rules that differ from their defaults.
    pub fn add_rules(&mut self, rules: Rules) {
        for about in &Rule::TABLE {
            if rules.on(about.rule) != about.rule.on_by_default() {
                self.rules |= 1 << about.rule as u32;
            }
        }
    }

    /// Records that a disk lost data.
    pub fn add_lost_disk(&mut self) {
        self.disks = true;
    }

    /// Records that some of the other nodes run a program.
    pub fn add_programs(&mut self) {
        self.programs = true;
    }

    /// Whether some of the other nodes run a program.
    pub fn has_programs(self) -> bool {
        self.programs
    }

    /// Whether no rule was ever switched and no disk lost data.
    pub fn is_empty(self) -> bool {
        self.rules == 0 && !self.disks
    }

    /// Whether no disk lost data, and the rules that were ever switched are none, or exactly those
    /// that the paper lacks.
    pub fn is_standard(self) -> bool {
        let beyond_paper: u32 = Rules::BEYOND_PAPER.iter().map(|rule| 1 << *rule as u32).sum();
        !self.disks && (self.rules == 0 || self.rules == beyond_paper)
    }

    /// Whether the invariant still holds despite these lapses.
    pub(super) fn preserves(self, invariant: Invariant) -> bool {
        let fell = |rule: &Rule| self.rules & (1 << *rule as u32) != 0;
        !(self.programs
            || invariant.rests_on().iter().any(fell)
            || self.disks && invariant.rests_on_disks())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALL: [Invariant; 3] =
        [Invariant::OneLeader, Invariant::SortedTerms, Invariant::CommittedStays];

    #[test]
    fn a_rule_silences_what_rests_on_it_and_nothing_else() {
        assert!(ALL.iter().all(|invariant| Lapses::default().preserves(*invariant)));
        for about in &Rule::TABLE {
            let mut rules = Rules::default();
            rules.set(about.rule, !about.rule.on_by_default());
            let mut lapses = Lapses::default();
            lapses.add_rules(rules);
            // Switching the rule back on doesn't undo the lapse.
            lapses.add_rules(Rules::default());
            assert!(!lapses.is_empty());
            for invariant in ALL {
                let rests = invariant.rests_on().contains(&about.rule);
                assert_eq!(lapses.preserves(invariant), !rests, "{}, {invariant:?}", about.name);
            }
        }
    }

    #[test]
    fn a_rule_that_guards_liveness_or_reads_alone_silences_nothing() {
        let others =
            ["liveness", "linearizability", "lease-safety", "exactly-once", "state-machine-safety"];
        for about in &Rule::TABLE {
            let guards = SAFETY.contains(&about.rule);
            assert_eq!(guards, !others.contains(&about.falls), "{}", about.name);
        }
    }

    #[test]
    fn a_lost_disk_leaves_the_order_of_terms() {
        let mut lapses = Lapses::default();
        lapses.add_lost_disk();
        let spared: Vec<_> = ALL.into_iter().filter(|one| lapses.preserves(*one)).collect();
        assert_eq!(spared, [Invariant::SortedTerms]);
    }
}
