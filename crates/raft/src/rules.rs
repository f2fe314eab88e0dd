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

/// A rule of the protocol that can be turned on or off.
///
/// Each variant says what goes wrong without the rule and which file enforces it. To find the exact
/// lines, search for the variant's name. The two rules about sessions are checked by the host,
/// which passes them on to the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rule {
    /// A node votes only for a candidate whose log is at least as up-to-date as its own (Figure 2,
    /// RequestVote, step 2). Otherwise, a candidate that's missing committed entries could win and
    /// overwrite them. See `node/election.rs`.
    ElectionRestriction,
    /// A node saves its vote before responding (Figure 2, persistent state). Otherwise, it could
    /// restart, vote again in the same term, and elect a second leader. See `node/election.rs`.
    VoteOnDisk,
    /// A node saves an entry before acknowledging it (Figure 2, persistent state). Otherwise, a
    /// crash could erase copies that the leader counted when it committed the entry. See
    /// `node/replication.rs`.
    LogOnDisk,
    /// A leader that sees a higher term becomes a follower (Figure 2, rules for all servers).
    /// Otherwise, it would act as the leader of a term that another node may win. See
    /// `node/mod.rs`.
    StepDown,
    /// A candidate increments its term when it starts an election (Figure 2, rules for candidates).
    /// Otherwise, it could win a term that already has a leader. See `node/election.rs`.
    TermGrows,
    /// A follower accepts entries only if it has the entry that precedes them (Figure 2,
    /// AppendEntries, step 2). Otherwise, two logs could agree on an entry but differ before it.
    /// See `node/replication.rs`.
    ConsistencyCheck,
    /// A leader commits by counting replicas only for entries from its own term (Figure 2, rules
    /// for leaders). Otherwise, it could commit an older entry that a future leader overwrites, as
    /// Figure 8 shows. See `node/replication.rs`.
    CurrentTermCommit,
    /// Elections and commits need more than half of the voters. Otherwise, two groups with no node
    /// in common could each elect a leader. See `quorum.rs`.
    MajorityQuorum,
    /// Changing several voters at once goes through a joint configuration. Otherwise, the old and
    /// new voters could form separate majorities, as Figure 10 shows. See `node/membership.rs`.
    JointConsensus,
    /// A leader commits an entry in its own term before it changes the membership. Otherwise, an
    /// earlier leader's uncommitted change could come back, and the majorities of the two competing
    /// configurations might not overlap. See `node/membership.rs`.
    CommitBeforeChange,
    /// A membership change waits until the previous one is committed. Otherwise, several small
    /// changes could add up to a configuration whose majority doesn't overlap with the original
    /// one's. See `node/membership.rs`.
    OneChangeAtATime,
    /// A new leader appends a no-op entry. Otherwise, it couldn't commit entries from earlier terms
    /// or confirm reads until a client wrote something. See `node/election.rs`.
    NoOp,
    /// A leader checks with a majority before serving a read. Otherwise, a leader that has been
    /// replaced without knowing it could return stale data. See `node/reads.rs`.
    ReadConfirmation,
    /// A node that has recently heard from a leader denies vote requests. Otherwise, a new leader
    /// could be elected while the old one still holds a lease. See `node/election.rs`.
    LeaderStickiness,
    /// A lease is shortened to allow for clock drift. Otherwise, a leader with a slow clock could
    /// keep serving reads after the others have replaced it. See `settings.rs`.
    LeaseDrift,
    /// The state machine remembers which requests it has executed. Otherwise, a client's retry
    /// could be executed a second time. See `store/clients.rs`.
    DuplicateSuppression,
    /// Snapshots include the client sessions. Otherwise, a node that restored a snapshot would
    /// execute a retry that the other nodes skip, and their states would diverge. See
    /// `store/snapshot.rs`.
    SessionsInSnapshots,
    /// Election timeouts are chosen at random. Otherwise, candidates could keep timing out together
    /// and splitting the vote. See `node/timers.rs`.
    RandomTimeouts,
    /// A node checks that it could win before it starts an election. Otherwise, a partitioned node
    /// would keep raising its term and could depose a healthy leader when it came back. See
    /// `node/election.rs`.
    PreVote,
    /// A leader steps down if it stops hearing from a majority. Otherwise, it would keep accepting
    /// requests that it can't commit. See `node/replication.rs`.
    CheckQuorum,
    /// The first voter becomes the leader without an election. This isn't part of Raft and is off
    /// by default. When it's on, nothing checks that the leader has all of the committed entries.
    /// See `node/election.rs`.
    FirstNodeLeads,
}

/// A rule's name and description, as shown to users.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RuleInfo {
    pub rule: Rule,
    /// The name that scripts use for the rule.
    pub name: &'static str,
    /// A short summary of the rule.
    pub title: &'static str,
    /// A clause that states what the rule requires.
    pub guards: &'static str,
    /// Where the paper or the thesis describes the rule.
    pub section: &'static str,
    /// The property that can be violated when the rule is off, or when `first-node-leads` is on.
    pub falls: &'static str,
}

impl Rule {
    /// The descriptions of all rules. They must be in the same order as the enum's variants,
    /// because [`Rule::about`] uses the variant as an index.
    pub const TABLE: [RuleInfo; 21] = [
        RuleInfo {
            rule: Self::ElectionRestriction,
            name: "election-restriction",
            title: "Only an up-to-date candidate can win",
            guards: "a candidate needs an up-to-date log to get a vote",
            section: "paper 5.4.1",
            falls: "leader-completeness",
        },
        RuleInfo {
            rule: Self::VoteOnDisk,
            name: "vote-on-disk",
            title: "A vote is saved before it is sent",
            guards: "a node writes its vote to disk before replying to the candidate",
            section: "paper Figure 2, persistent state",
            falls: "election-safety",
        },
        RuleInfo {
            rule: Self::LogOnDisk,
            name: "log-on-disk",
            title: "An entry is saved before it counts",
            guards: "a node writes an entry to disk before acknowledging it",
            section: "paper Figure 2, persistent state",
            falls: "leader-completeness",
        },
        RuleInfo {
            rule: Self::StepDown,
            name: "step-down",
            title: "A leader steps down when it sees a higher term",
            guards: "a leader that sees a higher term becomes a follower",
            section: "paper 5.1",
            falls: "election-safety",
        },
        RuleInfo {
            rule: Self::TermGrows,
            name: "term-grows",
            title: "Every election starts a new term",
            guards: "a node increments its term before requesting votes",
            section: "paper 5.2",
            falls: "election-safety",
        },
        RuleInfo {
            rule: Self::ConsistencyCheck,
            name: "consistency-check",
            title: "Followers check the preceding entry",
            guards: "a follower appends entries only if the preceding one matches",
            section: "paper 5.3",
            falls: "log-matching",
        },
        RuleInfo {
            rule: Self::CurrentTermCommit,
            name: "current-term-commit",
            title: "A leader only counts copies of current-term entries",
            guards: "a leader commits an entry by counting copies only if it's from the \
                     current term",
            section: "paper 5.4.2, Figure 8",
            falls: "leader-completeness",
        },
        RuleInfo {
            rule: Self::MajorityQuorum,
            name: "majority-quorum",
            title: "Decisions need a majority",
            guards: "elections and commits need more than half of the nodes",
            section: "paper 5.2, 5.3",
            falls: "election-safety",
        },
        RuleInfo {
            rule: Self::JointConsensus,
            name: "joint-consensus",
            title: "Old and new members decide together",
            guards: "changing several voters at once requires majorities of both the \
                     old and the new configuration",
            section: "paper 6, thesis 4.3",
            falls: "quorum-overlap",
        },
        RuleInfo {
            rule: Self::CommitBeforeChange,
            name: "commit-before-change",
            title: "A new leader commits before changing membership",
            guards: "a leader must commit an entry in its own term before it changes \
                     the membership",
            section: "2015 correction to thesis 4.1",
            falls: "quorum-overlap",
        },
        RuleInfo {
            rule: Self::OneChangeAtATime,
            name: "one-change-at-a-time",
            title: "Membership changes happen one at a time",
            guards: "each membership change waits for the previous one to commit",
            section: "thesis 4.1",
            falls: "quorum-overlap",
        },
        RuleInfo {
            rule: Self::NoOp,
            name: "no-op",
            title: "A new leader writes a no-op entry",
            guards: "a new leader starts its term by appending a no-op entry",
            section: "paper 8, thesis 6.4",
            falls: "liveness",
        },
        RuleInfo {
            rule: Self::ReadConfirmation,
            name: "read-confirmation",
            title: "Leadership is confirmed before each read",
            guards: "a leader checks with a majority that it's still the leader before \
                     serving a read",
            section: "paper 8, thesis 6.4",
            falls: "linearizability",
        },
        RuleInfo {
            rule: Self::LeaderStickiness,
            name: "leader-stickiness",
            title: "Followers stay loyal to an active leader",
            guards: "a node that has recently heard from a leader won't vote or adopt a \
                     candidate's term",
            section: "paper 6, thesis 4.2.3",
            falls: "lease-safety",
        },
        RuleInfo {
            rule: Self::LeaseDrift,
            name: "lease-drift",
            title: "Leases allow for clock drift",
            guards: "a lease expires early enough before the election timeout to allow \
                     for clock drift",
            section: "thesis 6.4.1",
            falls: "lease-safety",
        },
        RuleInfo {
            rule: Self::DuplicateSuppression,
            name: "duplicate-suppression",
            title: "A repeated request is applied only once",
            guards: "nodes skip duplicates using client IDs and serial numbers",
            section: "paper 8, thesis 6.3",
            falls: "exactly-once",
        },
        RuleInfo {
            rule: Self::SessionsInSnapshots,
            name: "sessions-in-snapshots",
            title: "Snapshots include client sessions",
            guards: "a snapshot stores the clients' sessions as well as the keys",
            section: "paper 7, thesis 6.3",
            falls: "state-machine-safety",
        },
        RuleInfo {
            rule: Self::RandomTimeouts,
            name: "random-timeouts",
            title: "Election timeouts are random",
            guards: "election timeouts are randomized to make split votes rare",
            section: "paper 5.2",
            falls: "liveness",
        },
        RuleInfo {
            rule: Self::PreVote,
            name: "prevote",
            title: "A pre-vote comes before each election",
            guards: "a node checks whether it could win an election before starting a new term",
            section: "thesis 9.6",
            falls: "liveness",
        },
        RuleInfo {
            rule: Self::CheckQuorum,
            name: "check-quorum",
            title: "A leader without a majority steps down",
            guards: "a leader steps down if it doesn't hear from a majority within an \
                     election timeout",
            section: "thesis 6.2",
            falls: "liveness",
        },
        RuleInfo {
            rule: Self::FirstNodeLeads,
            name: "first-node-leads",
            title: "The first node becomes leader without a vote",
            guards: "the first node in the list becomes leader without an election",
            section: "not part of Raft",
            falls: "leader-completeness",
        },
    ];

    /// Returns the rule's name and description.
    pub fn about(self) -> &'static RuleInfo {
        &Self::TABLE[self as usize]
    }

    /// Looks up a rule by the name that scripts use, such as `vote-on-disk`.
    pub fn named(name: &str) -> Option<Self> {
        Self::TABLE.iter().find(|info| info.name == name).map(|info| info.rule)
    }

    /// Whether new clusters follow this rule. They follow all of them except `first-node-leads`,
    /// which isn't part of Raft.
    pub fn on_by_default(self) -> bool {
        self != Self::FirstNodeLeads
    }

    /// Returns the mask that represents this rule in a bit set.
    #[inline]
    pub(crate) const fn bit(self) -> u32 {
        1 << self as u32
    }
}

impl fmt::Display for Rule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.about().name)
    }
}

/// The set of rules that are turned on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rules {
    /// A bit set with one bit per rule.
    on: u32,
}

impl Default for Rules {
    fn default() -> Self {
        let mut rules = Self { on: 0 };
        for info in &Rule::TABLE {
            rules.set(info.rule, info.rule.on_by_default());
        }
        rules
    }
}

impl Rules {
    /// The extensions to the basic protocol in Figure 2 of the paper. Consensus is safe without
    /// them.
    pub const BEYOND_PAPER: [Rule; 4] =
        [Rule::PreVote, Rule::CheckQuorum, Rule::LeaderStickiness, Rule::NoOp];

    /// Whether all the extensions in [`Self::BEYOND_PAPER`] are off, as in the paper's Figure 2.
    pub fn is_paper(self) -> bool {
        Self::BEYOND_PAPER.iter().all(|rule| !self.on(*rule))
    }

    /// Returns the standard rules to compare these against when listing what a user has changed.
    /// That's the paper's basic protocol if all of the extensions are off, and the default
    /// otherwise.
    pub fn baseline(self) -> Self {
        let uses_extensions = !self.is_paper();
        let mut rules = Self::default();
        for extension in &Self::BEYOND_PAPER {
            rules.set(*extension, uses_extensions);
        }
        rules
    }

    /// Whether the rule is turned on.
    pub const fn on(self, rule: Rule) -> bool {
        self.on & rule.bit() != 0
    }

    /// Turns a rule on or off.
    pub fn set(&mut self, rule: Rule, on: bool) {
        if on {
            self.on |= rule.bit();
        } else {
            self.on &= !rule.bit();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_is_in_enum_order_and_has_unique_names() {
        for (row, info) in Rule::TABLE.iter().enumerate() {
            assert_eq!(info.rule as usize, row);
            assert_eq!(Rule::named(info.name), Some(info.rule));
        }
    }

    #[test]
    fn toggling_a_rule_leaves_the_others_alone() {
        let mut rules = Rules::default();
        assert!(!rules.on(Rule::FirstNodeLeads));

        rules.set(Rule::NoOp, false);
        assert!(!rules.on(Rule::NoOp));
        assert!(rules.on(Rule::StepDown));

        rules.set(Rule::NoOp, true);
        assert_eq!(rules, Rules::default());
    }
}
