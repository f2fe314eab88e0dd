//! Raft's safety and liveness rules, each of which can be turned off by name.
//!
//! Turning off a rule lets a user or a randomized test find out what goes wrong without it. All
//! rules are on by default except `first-node-leads`, which isn't part of Raft. Changing a rule
//! from its default permanently marks the run as modified. The exception is turning off exactly the
//! rules in [`Rules::BEYOND_PAPER`], which gives you the basic protocol from the paper.
//!
//! [`Rule::TABLE`] lists each rule's purpose, its section in the paper or thesis, and the property
//! that can be violated without it. A node asserts an invariant only if the rules it depends on
//! have never been turned off (see `invariants.rs`). The simulator's checkers run no matter which
//! rules are on.

use std::fmt;

/// A rule of the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rule {
    ElectionRestriction,
    VoteOnDisk,
    LogOnDisk,
    StepDown,
    TermGrows,
    ConsistencyCheck,
    CurrentTermCommit,
    MajorityQuorum,
    JointConsensus,
    CommitBeforeChange,
    OneChangeAtATime,
    NoOp,
    ReadConfirmation,
    LeaderStickiness,
    LeaseDrift,
    DuplicateSuppression,
    SessionsInSnapshots,
    RandomTimeouts,
    PreVote,
    CheckQuorum,
    FirstNodeLeads,
}

/// The description of a rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RuleInfo {
    pub rule: Rule,
    /// Its name in the script language.
    pub name: &'static str,
    /// The rule in a few plain words.
    pub title: &'static str,
    /// The rule as a full clause.
    pub guards: &'static str,
    /// Its section in the paper or the thesis.
    pub section: &'static str,
    /// The property that breaks without the rule (for `first-node-leads`: with it).
    pub falls: &'static str,
}

const fn about(
    rule: Rule,
    name: &'static str,
    title: &'static str,
    guards: &'static str,
    section: &'static str,
    falls: &'static str,
) -> RuleInfo {
    RuleInfo { rule, name, title, guards, section, falls }
}

impl Rule {
    /// The table of all rules, in the order of the enum.
    pub const TABLE: [RuleInfo; 21] = [
        about(
            Self::ElectionRestriction,
            "election-restriction",
            "Only an up-to-date candidate can win",
            "a candidate needs an up-to-date log to get a vote",
            "paper 5.4.1",
            "leader-completeness",
        ),
        about(
            Self::VoteOnDisk,
            "vote-on-disk",
            "A vote is saved before it is sent",
            "a node writes its vote to disk before replying to the candidate",
            "paper Figure 2, persistent state",
            "election-safety",
        ),
        about(
            Self::LogOnDisk,
            "log-on-disk",
            "An entry is saved before it counts",
            "a node writes an entry to disk before acknowledging it",
            "paper Figure 2, persistent state",
            "leader-completeness",
        ),
        about(
            Self::StepDown,
            "step-down",
            "A leader steps down when it sees a higher term",
            "a leader that sees a higher term becomes a follower",
            "paper 5.1",
            "election-safety",
        ),
        about(
            Self::TermGrows,
            "term-grows",
            "Every election starts a new term",
            "a node increments its term before requesting votes",
            "paper 5.2",
            "election-safety",
        ),
        about(
            Self::ConsistencyCheck,
            "consistency-check",
            "Followers check the preceding entry",
            "a follower appends entries only if the preceding one matches",
            "paper 5.3",
            "log-matching",
        ),
        about(
            Self::CurrentTermCommit,
            "current-term-commit",
            "A leader only counts copies of current-term entries",
            "a leader commits an entry by counting copies only if it's from the current term",
            "paper 5.4.2, Figure 8",
            "leader-completeness",
        ),
        about(
            Self::MajorityQuorum,
            "majority-quorum",
            "Decisions need a majority",
            "elections and commits need more than half of the nodes",
            "paper 5.2, 5.3",
            "election-safety",
        ),
        about(
            Self::JointConsensus,
            "joint-consensus",
            "Old and new members decide together",
            "changing several voters at once requires majorities of both the old and the new \
             configuration",
            "paper 6, thesis 4.3",
            "quorum-overlap",
        ),
        about(
            Self::CommitBeforeChange,
            "commit-before-change",
            "A new leader commits before changing membership",
            "a leader must commit an entry in its own term before it changes the membership",
            "2015 correction to thesis 4.1",
            "quorum-overlap",
        ),
        about(
            Self::OneChangeAtATime,
            "one-change-at-a-time",
            "Membership changes happen one at a time",
            "each membership change waits for the previous one to commit",
            "thesis 4.1",
            "quorum-overlap",
        ),
        about(
            Self::NoOp,
            "no-op",
            "A new leader writes a no-op entry",
            "a new leader starts its term by appending a no-op entry",
            "paper 8, thesis 6.4",
            "liveness",
        ),
        about(
            Self::ReadConfirmation,
            "read-confirmation",
            "Leadership is confirmed before each read",
            "a leader checks with a majority that it's still the leader before serving a read",
            "paper 8, thesis 6.4",
            "linearizability",
        ),
        about(
            Self::LeaderStickiness,
            "leader-stickiness",
            "Followers stay loyal to an active leader",
            "a node that has recently heard from a leader won't vote or adopt a candidate's term",
            "paper 6, thesis 4.2.3",
            "lease-safety",
        ),
        about(
            Self::LeaseDrift,
            "lease-drift",
            "Leases allow for clock drift",
            "a lease expires early enough before the election timeout to allow for clock drift",
            "thesis 6.4.1",
            "lease-safety",
        ),
        about(
            Self::DuplicateSuppression,
            "duplicate-suppression",
            "A repeated request is applied only once",
            "nodes skip duplicates using client IDs and serial numbers",
            "paper 8, thesis 6.3",
            "exactly-once",
        ),
        about(
            Self::SessionsInSnapshots,
            "sessions-in-snapshots",
            "Snapshots include client sessions",
            "a snapshot stores the clients' sessions as well as the keys",
            "paper 7, thesis 6.3",
            "state-machine-safety",
        ),
        about(
            Self::RandomTimeouts,
            "random-timeouts",
            "Election timeouts are random",
            "election timeouts are randomized to make split votes rare",
            "paper 5.2",
            "liveness",
        ),
        about(
            Self::PreVote,
            "prevote",
            "A pre-vote comes before each election",
            "a node checks whether it could win an election before starting a new term",
            "thesis 9.6",
            "liveness",
        ),
        about(
            Self::CheckQuorum,
            "check-quorum",
            "A leader without a majority steps down",
            "a leader steps down if it doesn't hear from a majority within an election timeout",
            "thesis 6.2",
            "liveness",
        ),
        about(
            Self::FirstNodeLeads,
            "first-node-leads",
            "The first node becomes leader without a vote",
            "the first node in the list becomes leader without an election",
            "not part of Raft",
            "leader-completeness",
        ),
    ];

    pub fn about(self) -> &'static RuleInfo {
        &Self::TABLE[self as usize]
    }

    /// The rule of this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::TABLE.iter().find(|about| about.name == name).map(|about| about.rule)
    }

    pub fn on_by_default(self) -> bool {
        self != Self::FirstNodeLeads
    }
}

impl fmt::Display for Rule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.about().name)
    }
}

/// Which rules are in force.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rules {
    on: u32,
}

impl Default for Rules {
    fn default() -> Self {
        let mut rules = Self { on: 0 };
        for about in &Rule::TABLE {
            rules.set(about.rule, about.rule.on_by_default());
        }
        rules
    }
}

impl Rules {
    /// The rules that Figure 2 of the paper lacks. Consensus is safe without them.
    pub const BEYOND_PAPER: [Rule; 4] =
        [Rule::PreVote, Rule::CheckQuorum, Rule::LeaderStickiness, Rule::NoOp];

    /// Whether all of [`Self::BEYOND_PAPER`] are off.
    pub fn is_paper(self) -> bool {
        Self::BEYOND_PAPER.iter().all(|rule| !self.on(*rule))
    }

    /// The unmodified Raft that is nearest to these rules: the paper's, or the default.
    pub fn baseline(self) -> Self {
        let mut rules = Self::default();
        for rule in &Self::BEYOND_PAPER {
            rules.set(*rule, !self.is_paper());
        }
        rules
    }

    /// Whether the rule is in force.
    pub const fn on(self, rule: Rule) -> bool {
        self.on & (1 << rule as u32) != 0
    }

    pub fn set(&mut self, rule: Rule, on: bool) {
        self.on = if on { self.on | (1 << rule as u32) } else { self.on & !(1 << rule as u32) };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_stands_in_the_order_of_the_enum_and_names_are_unique() {
        for (at, about) in Rule::TABLE.iter().enumerate() {
            assert_eq!(about.rule as usize, at);
            assert_eq!(Rule::named(about.name), Some(about.rule));
        }
    }

    #[test]
    fn a_switch_changes_one_rule() {
        let mut rules = Rules::default();
        assert!(!rules.on(Rule::FirstNodeLeads));
        rules.set(Rule::NoOp, false);
        assert!(!rules.on(Rule::NoOp) && rules.on(Rule::StepDown));
        rules.set(Rule::NoOp, true);
        assert_eq!(rules, Rules::default());
    }
}
