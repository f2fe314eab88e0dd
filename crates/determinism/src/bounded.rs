//! Queues that keep only their latest items.

use std::collections::VecDeque;

/// Appends to a queue of at most `max` items. A full queue drops its oldest item.
pub fn push_bounded<T>(queue: &mut VecDeque<T>, item: T, max: usize) {
    if queue.len() == max {
        queue.pop_front();
    }
    queue.push_back(item);
}
