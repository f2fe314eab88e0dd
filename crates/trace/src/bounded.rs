//! Limits the memory of maps that grow with a trace.

use std::collections::BTreeMap;

/// Drops the entries with the lowest keys, which are the oldest, until at most `max` remain.
pub(crate) fn keep_last<K: Ord, V>(map: &mut BTreeMap<K, V>, max: usize) {
    while map.len() > max {
        map.pop_first();
    }
}
