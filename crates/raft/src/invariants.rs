//! The invariants that a node asserts, and the assumptions that each one depends on.
//!
//! Users can break Raft on purpose by turning off a rule, wiping a disk, or running their own
//! program on some of the nodes. That shouldn't make a node panic, so it skips the assertions that
//! no longer have to hold. It skips them for the rest of the run, because the damage may show up
//! much later. Turning off a rule that only protects liveness doesn't disable any assertions.

use serde::{Deserialize, Serialize};

use super::rules::{Rule, Rules};

/// A property that holds on every node as long as Raft's assumptions do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Invariant {
    /// Each term has at most one leader (paper, section 5.2, Election Safety).
    OneLeader,
    /// Terms never decrease along a log. The safety proof has this as a lemma (thesis, appendix B).
    SortedTerms,
    /// A committed entry is in the log and is never deleted (paper, section 5.4, Leader
    /// Completeness).
    CommittedStays,
}

/// The rules that must keep their default settings for consensus to be safe. Changing any of them
/// can also undo a committed configuration, after which two majorities may not overlap. That's why
/// even election safety depends on the rules about logs.
const SAFETY_RULES: &[Rule] = &[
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
    /// Returns the rules that must keep their default settings for this invariant to hold.
    const fn required_rules(self) -> &'static [Rule] {
        match self {
            Self::OneLeader | Self::CommittedStays => SAFETY_RULES,
            // A leader appends entries from its own term, which is never lower than its last
            // entry's. A follower copies them only after a prefix that matches the leader's log.
            Self::SortedTerms => &[Rule::ConsistencyCheck],
        }
    }

    /// Whether this invariant can be violated after a disk loses data.
    const fn requires_reliable_disks(self) -> bool {
        match self {
            Self::OneLeader | Self::CommittedStays => true,
            Self::SortedTerms => false,
        }
    }
}

/// A record of the assumptions of Raft that a run has broken at any point so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lapses {
    /// A bit set of the rules that have ever been changed from their defaults.
    rules: u32,
    /// Whether a disk has ever lost data.
    disks: bool,
    /// Whether some nodes run a program instead of the built-in Raft. A program can break any rule.
    programs: bool,
}

impl Lapses {
    /// Records each rule that differs from its default. The record stays even if the rule is
    /// changed back, because the damage may already be done.
    pub fn add_rules(&mut self, rules: Rules) {
        for info in &Rule::TABLE {
            if rules.on(info.rule) != info.rule.on_by_default() {
                self.rules |= info.rule.bit();
            }
        }
    }

    /// Records that a disk lost data.
    pub fn add_lost_disk(&mut self) {
        self.disks = true;
    }

    /// Records that some nodes run a program instead of the built-in Raft.
    pub fn add_programs(&mut self) {
        self.programs = true;
    }

    /// Whether some nodes run a program instead of the built-in Raft.
    pub fn has_programs(self) -> bool {
        self.programs
    }

    /// Whether no rule has ever been changed and no disk has lost data. Programs don't count.
    pub fn is_empty(self) -> bool {
        self.rules == 0 && !self.disks
    }

    /// Whether the run has used standard Raft with reliable disks. That means either the default
    /// rules or the paper's basic protocol, which turns off exactly [`Rules::BEYOND_PAPER`].
    pub fn is_standard(self) -> bool {
        let has_lost_data = self.disks;
        if has_lost_data {
            return false;
        }

        let changed_rules = self.rules;
        let rules_beyond_paper: u32 = Rules::BEYOND_PAPER.iter().map(|rule| rule.bit()).sum();
        changed_rules == 0 || changed_rules == rules_beyond_paper
    }

    /// Whether `invariant` is still guaranteed to hold, given the assumptions that have been
    /// broken.
    pub(super) fn preserves(self, invariant: Invariant) -> bool {
        // Nodes that run their own program can break any rule without our knowing.
        if self.programs {
            return false;
        }

        let has_lost_data = self.disks;
        if has_lost_data && invariant.requires_reliable_disks() {
            return false;
        }

        let was_changed = |rule: &Rule| self.rules & rule.bit() != 0;
        !invariant.required_rules().iter().any(was_changed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const INVARIANTS: [Invariant; 3] =
        [Invariant::OneLeader, Invariant::SortedTerms, Invariant::CommittedStays];

    #[test]
    fn all_invariants_hold_by_default() {
        for invariant in INVARIANTS {
            assert!(Lapses::default().preserves(invariant));
        }
    }

    #[test]
    fn changing_a_rule_disables_only_the_invariants_that_require_it() {
        for info in &Rule::TABLE {
            let mut rules = Rules::default();
            rules.set(info.rule, !info.rule.on_by_default());
            let mut lapses = Lapses::default();
            lapses.add_rules(rules);

            // Restoring the default doesn't undo the lapse.
            lapses.add_rules(Rules::default());
            assert!(!lapses.is_empty());

            for invariant in INVARIANTS {
                let is_required = invariant.required_rules().contains(&info.rule);
                assert_eq!(
                    lapses.preserves(invariant),
                    !is_required,
                    "{}, {invariant:?}",
                    info.name
                );
            }
        }
    }

    #[test]
    fn the_safety_rules_are_exactly_those_that_protect_consensus() {
        let non_consensus_properties =
            ["liveness", "linearizability", "lease-safety", "exactly-once", "state-machine-safety"];

        for info in &Rule::TABLE {
            let protected_property = info.falls;
            let protects_consensus = !non_consensus_properties.contains(&protected_property);
            assert_eq!(SAFETY_RULES.contains(&info.rule), protects_consensus, "{}", info.name);
        }
    }

    #[test]
    fn only_sorted_terms_are_guaranteed_after_a_disk_loses_data() {
        let mut lapses = Lapses::default();
        lapses.add_lost_disk();

        let preserved: Vec<_> =
            INVARIANTS.into_iter().filter(|invariant| lapses.preserves(*invariant)).collect();

        assert_eq!(preserved, [Invariant::SortedTerms]);
    }
}
