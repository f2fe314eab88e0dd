//! Queues and maps that keep only their latest items.

use std::collections::{BTreeMap, VecDeque};

/// Appends to a queue of at most `max` items. A full queue drops its oldest item.
pub fn push_bounded<T>(queue: &mut VecDeque<T>, item: T, max: usize) {
    if queue.len() == max {
        queue.pop_front();
    }
    queue.push_back(item);
}

/// Drops the entries with the lowest keys, which are the oldest, until at most `max` remain.
pub fn keep_last<K: Ord, V>(map: &mut BTreeMap<K, V>, max: usize) {
    while map.len() > max {
        map.pop_first();
    }
}
