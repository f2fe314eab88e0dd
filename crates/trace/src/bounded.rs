//! Limits the size of a sorted map.

use kvorum_determinism::sorted::SortedMap;

/// Drops the entries with the lowest keys until at most `max` remain.
pub(crate) fn keep_highest<K, V>(map: &mut SortedMap<K, V>, max: usize) {
    while map.len() > max {
        map.pop_first();
    }
}
