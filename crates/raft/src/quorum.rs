//! Quorum arithmetic for elections, commits, and reads.
//!
//! Raft is safe because any two majorities have a voter in common. That voter won't elect two
//! leaders in one term, and it won't elect a leader that lacks a committed entry. A joint
//! configuration has two sets of voters, called its *halves*, and needs a majority of each.

use super::config::Config;
use super::ids::NodeId;
use super::rules::{Rule, Rules};

/// Returns the smallest number of voters that's more than half of them.
pub fn majority(voters: &[NodeId]) -> usize {
    voters.len() / 2 + 1
}

/// Returns how many of the voters must agree on a decision. This is normally a majority. If the
/// user turns that rule off, half are enough, so two separate groups can each make a decision.
fn quorum_size(voters: &[NodeId], rules: Rules) -> usize {
    if rules.on(Rule::MajorityQuorum) { majority(voters) } else { (voters.len() / 2).max(1) }
}

/// A tally of one set of voters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct QuorumCount {
    /// The number of voters that agree.
    pub agree: usize,
    /// The number of voters that must agree to reach a quorum.
    pub needed: usize,
    /// The total number of voters in the set.
    pub of: usize,
}

impl QuorumCount {
    /// Returns how many more voters must agree to reach a quorum.
    pub const fn lacks(self) -> usize {
        self.needed.saturating_sub(self.agree)
    }
}

/// A tally of a whole configuration. In a joint configuration, the old and new voters are counted
/// separately (paper, section 6).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Agreement {
    /// The tally of the voters, or of the new voters in a joint configuration.
    pub new: QuorumCount,
    /// The tally of the old voters, if the configuration is joint.
    pub old: Option<QuorumCount>,
}

impl Agreement {
    /// Counts the voters for which `agrees` returns true. In a joint configuration, a node that's
    /// both an old and a new voter counts in both tallies.
    pub(super) fn count(
        config: &Config,
        rules: Rules,
        mut agrees: impl FnMut(NodeId) -> bool,
    ) -> Self {
        let mut tally = |voters: &[NodeId]| QuorumCount {
            agree: voters.iter().filter(|voter| agrees(**voter)).count(),
            needed: quorum_size(voters, rules),
            of: voters.len(),
        };

        let new = tally(config.voters());
        let old = if config.is_joint() { Some(tally(config.outgoing())) } else { None };
        Self { new, old }
    }

    /// Whether a quorum agrees. A joint configuration needs a quorum of both old and new voters.
    pub fn decides(self) -> bool {
        self.half_that_lacks_most().lacks() == 0
    }

    /// Returns the tally that's furthest from a quorum. In a joint configuration, the old voters
    /// win a tie.
    pub fn half_that_lacks_most(self) -> QuorumCount {
        match self.old {
            Some(old) if old.lacks() >= self.new.lacks() => old,
            _ => self.new,
        }
    }
}

/// Whether `agrees` returns true for a majority of the voters. A joint configuration needs a
/// majority of both its old and new voters (paper, section 6). An empty configuration never has a
/// majority.
pub(super) fn is_majority(
    config: &Config,
    rules: Rules,
    agrees: impl FnMut(NodeId) -> bool,
) -> bool {
    !config.voters().is_empty() && Agreement::count(config, rules, agrees).decides()
}

/// Returns the highest value that a majority of the voters have reached or passed.
///
/// For example, if `value_of` returns each voter's `match_index`, the result is the highest `N` for
/// which "a majority of `matchIndex[i]` ≥ N" (Figure 2, rules for leaders).
pub(super) fn reached_by_majority<T: Copy + Ord>(
    config: &Config,
    rules: Rules,
    mut value_of: impl FnMut(NodeId) -> Option<T>,
) -> Option<T> {
    // A joint configuration needs both majorities, so the one that's further behind decides.
    let value_per_half = config.halves().map(|voters| quorum_value(voters, rules, &mut value_of));
    value_per_half.min().flatten()
}

/// Returns the highest value that a quorum of `voters` have reached or passed. For example, if five
/// voters are at 1, 1, 7, 8, and 9, then three of them have reached 7.
fn quorum_value<T: Copy + Ord>(
    voters: &[NodeId],
    rules: Rules,
    value_of: &mut impl FnMut(NodeId) -> Option<T>,
) -> Option<T> {
    if voters.is_empty() {
        return None;
    }

    // This runs very often, so avoid allocating for clusters of the usual sizes. Initializing a
    // larger array would cost more than the sort.
    const STACK_CAPACITY: usize = 8;
    let mut stack_buffer = [None; STACK_CAPACITY];
    let mut heap_buffer;
    let sorted_values: &mut [Option<T>] = if voters.len() <= STACK_CAPACITY {
        &mut stack_buffer[..voters.len()]
    } else {
        heap_buffer = vec![None; voters.len()];
        &mut heap_buffer
    };

    // Insertion sort is fast here because the values are usually all equal.
    for (sorted_len, voter) in voters.iter().enumerate() {
        insert_sorted(sorted_values, sorted_len, value_of(*voter));
    }

    // The voters with the highest values form a quorum, and all of them have reached this one.
    sorted_values[voters.len() - quorum_size(voters, rules)]
}

/// Inserts `value` among the first `sorted_len` items of `buffer`, keeping them in ascending order.
/// The buffer must have room for one more item.
fn insert_sorted<T: Copy + Ord>(buffer: &mut [T], sorted_len: usize, value: T) {
    let mut slot = sorted_len;
    while slot > 0 && buffer[slot - 1] > value {
        buffer[slot] = buffer[slot - 1];
        slot -= 1;
    }
    buffer[slot] = value;
}

#[cfg(test)]
mod tests {
    use super::super::ids::Index;
    use super::*;

    fn config_of_size(size: u32) -> Config {
        Config::new((1..=size).map(NodeId))
    }

    /// Returns the highest index on a majority, given the match indexes of n1, n2, and so on.
    fn majority_index(config: &Config, match_indexes: &[u64]) -> Option<u64> {
        let match_index = |id: NodeId| Index::new(match_indexes[id.0 as usize - 1]);
        reached_by_majority(config, Rules::default(), match_index).map(Index::get)
    }

    #[test]
    fn a_majority_is_more_than_half() {
        let rules = Rules::default();

        for (size, needed) in [(1, 1), (2, 2), (3, 2), (4, 3), (5, 3), (6, 4), (7, 4)] {
            let config = config_of_size(size);
            let just_enough = |id: NodeId| id.0 as usize <= needed;
            let one_too_few = |id: NodeId| (id.0 as usize) < needed;

            assert_eq!(majority(config.voters()), needed, "of {size}");
            assert!(is_majority(&config, rules, just_enough));
            assert!(!is_majority(&config, rules, one_too_few));
        }
    }

    #[test]
    fn an_empty_configuration_has_no_majority() {
        let empty = Config::default();
        let rules = Rules::default();

        assert!(!is_majority(&empty, rules, |_| true));
        assert_eq!(reached_by_majority(&empty, rules, |_| Some(Index::FIRST)), None);
    }

    #[test]
    fn finds_the_highest_index_that_a_majority_has_reached() {
        assert_eq!(majority_index(&config_of_size(1), &[5]), Some(5));
        assert_eq!(majority_index(&config_of_size(2), &[5, 3]), Some(3));
        assert_eq!(majority_index(&config_of_size(3), &[5, 3, 4]), Some(4));
        assert_eq!(majority_index(&config_of_size(3), &[5, 0, 0]), None);
        assert_eq!(majority_index(&config_of_size(4), &[9, 9, 2, 1]), Some(2));
        assert_eq!(majority_index(&config_of_size(5), &[9, 8, 7, 1, 1]), Some(7));
    }

    /// This is why changing one voter doesn't need a joint configuration (thesis, section 4.1).
    #[test]
    fn majorities_before_and_after_adding_one_voter_overlap() {
        for size in 1..=9 {
            let old = config_of_size(size);
            let new = config_of_size(size + 1);

            // There aren't enough nodes for the two majorities to be disjoint.
            assert!(majority(old.voters()) + majority(new.voters()) > new.voters().len());
        }
    }

    #[test]
    fn a_joint_configuration_needs_both_majorities() {
        // The old voters are n1, n2, and n3. The new voters are n3, n4, and n5.
        let joint = config_of_size(3).joint_with((3..=5).map(NodeId));
        let rules = Rules::default();
        let is_quorum = |ids: &[u32]| is_majority(&joint, rules, |id| ids.contains(&id.0));

        assert!(!is_quorum(&[1, 2]), "the old voters aren't enough");
        assert!(!is_quorum(&[4, 5]), "the new voters aren't enough");
        assert!(is_quorum(&[1, 2, 4, 5]));
        assert!(is_quorum(&[2, 3, 4]), "n3 counts toward both majorities");

        // With only n1 and n2, the old voters have a quorum but the new voters don't.
        let agreement = Agreement::count(&joint, rules, |id| id.0 <= 2);
        assert_eq!(agreement.old, Some(QuorumCount { agree: 2, needed: 2, of: 3 }));
        assert_eq!(agreement.half_that_lacks_most(), QuorumCount { agree: 0, needed: 2, of: 3 });

        // The old voters have reached index 9, but the new voters hold back the commit.
        assert_eq!(majority_index(&joint, &[9, 9, 2, 3, 1]), Some(2));
        assert_eq!(majority_index(&joint, &[9, 9, 0, 5, 0]), None);
    }

    /// A set of nodes in which bit `n` stands for node `n`.
    type NodeSet = u32;

    /// The exhaustive tests below try every subset of this many nodes.
    const NODE_COUNT: u32 = 5;
    const SUBSET_COUNT: u32 = 1 << NODE_COUNT;

    fn set_contains(set: NodeSet, id: NodeId) -> bool {
        set & (1 << id.0) != 0
    }

    fn nodes_in(set: NodeSet) -> impl Iterator<Item = NodeId> {
        (0..NODE_COUNT).map(NodeId).filter(move |id| set_contains(set, *id))
    }

    /// Returns every simple and joint configuration of up to five nodes, each with its sets of
    /// voters.
    fn every_config() -> Vec<(Config, Vec<NodeSet>)> {
        let mut configs = Vec::new();
        for voters in 1..SUBSET_COUNT {
            for outgoing in 0..SUBSET_COUNT {
                let config = Config::with_all(nodes_in(voters), nodes_in(outgoing), []);
                let halves = if outgoing == 0 { vec![voters] } else { vec![voters, outgoing] };
                configs.push((config, halves));
            }
        }
        configs
    }

    #[test]
    fn a_quorum_is_a_majority_of_every_set_of_voters() {
        let rules = Rules::default();

        for (config, halves) in every_config() {
            for supporters in 0..SUBSET_COUNT {
                let agrees = |id| set_contains(supporters, id);
                let votes_in = |half: &NodeSet| (supporters & half).count_ones();

                let is_quorum = is_majority(&config, rules, agrees);
                let expected = halves.iter().all(|half| votes_in(half) * 2 > half.count_ones());
                assert_eq!(is_quorum, expected, "{supporters:05b} of {halves:?}");

                let agreement = Agreement::count(&config, rules, agrees);
                if !config.voters().is_empty() {
                    assert_eq!(is_quorum, agreement.decides(), "{supporters:05b} of {halves:?}");
                }

                // The reported tally must be the real count for one of the sets.
                let reported = agreement.half_that_lacks_most().agree;
                let is_real_count = halves.iter().any(|half| votes_in(half) as usize == reported);
                assert!(is_real_count, "{reported} of {supporters:05b} in {halves:?}");
            }
        }
    }

    /// All of Raft's safety guarantees depend on this property.
    #[test]
    fn any_two_quorums_overlap_in_every_set_of_voters() {
        let rules = Rules::default();
        let is_quorum =
            |config: &Config, set: NodeSet| is_majority(config, rules, |id| set_contains(set, id));

        for (config, halves) in every_config() {
            let quorums: Vec<NodeSet> =
                (0..SUBSET_COUNT).filter(|set| is_quorum(&config, *set)).collect();

            for half in halves {
                let half_alone = Config::new(nodes_in(half));
                for quorum in &quorums {
                    assert!(is_quorum(&half_alone, *quorum), "{quorum:05b} {half:05b}");

                    let overlaps = |other: &NodeSet| quorum & other & half != 0;
                    assert!(quorums.iter().all(overlaps), "{quorum:05b} in {half:05b}");
                }
            }
        }
    }

    /// Returns every way to give each voter a match index of 0, 1, or 2. The arrays are indexed by
    /// node ID, which can be at most 10.
    fn every_match_index_assignment(config: &Config) -> Vec<[u64; 11]> {
        let mut assignments = vec![[0; 11]];
        for voter in config.all_voters() {
            for mut assignment in std::mem::take(&mut assignments) {
                for match_index in 0..=2 {
                    assignment[voter.0 as usize] = match_index;
                    assignments.push(assignment);
                }
            }
        }
        assignments
    }

    #[test]
    fn the_majority_index_matches_a_brute_force_search() {
        let mut half_is_enough = Rules::default();
        half_is_enough.set(Rule::MajorityQuorum, false);

        // The large configurations don't fit in the stack buffer.
        let small_configs = every_config().into_iter().map(|(config, _)| config);
        let large_configs = [config_of_size(9), config_of_size(10)];

        for config in small_configs.chain(large_configs) {
            for match_indexes in every_match_index_assignment(&config) {
                let match_index = |id: NodeId| Index::new(match_indexes[id.0 as usize]);

                for rules in [Rules::default(), half_is_enough] {
                    let is_on_quorum = |index: &Index| {
                        is_majority(&config, rules, |id| match_index(id) >= Some(*index))
                    };
                    let expected = [2, 1].into_iter().filter_map(Index::new).find(is_on_quorum);

                    let actual = reached_by_majority(&config, rules, match_index);
                    assert_eq!(actual, expected, "{match_indexes:?} in {config}");
                }
            }
        }
    }
}
