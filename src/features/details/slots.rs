//! Recycles the DOM elements of a list whose items are added at one end and removed at the other.

use kvorum_determinism::sorted::SortedMap;

/// Assigns items to slots, which identify elements. A new item gets the slot of a removed one,
/// since reusing an element is cheaper than creating one. If all items are new, no element has to
/// move.
#[derive(Default)]
pub(crate) struct Slots {
    /// The slot of each listed item, by its ID.
    taken: SortedMap<u64, usize>,
    free: Vec<usize>,
}

impl Slots {
    /// Returns a slot for each item, and frees the slots of the items that are gone. `ids` must be
    /// in descending order.
    pub(crate) fn assign(&mut self, ids: &[u64]) -> Vec<usize> {
        let Self { taken, free } = self;

        taken.retain(|id, slot| {
            // The comparison is reversed because of the descending order.
            let is_listed = ids.binary_search_by(|listed| id.cmp(listed)).is_ok();
            if !is_listed {
                free.push(*slot);
            }
            is_listed
        });

        let mut slot_for = |id: &u64| {
            // If no slot is free, the slots `0..taken.len()` are all taken.
            let new_slot = taken.len();
            *taken.or_insert_with(*id, || free.pop().unwrap_or(new_slot))
        };
        ids.iter().map(&mut slot_for).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::Slots;

    #[test]
    fn items_keep_their_slots_and_new_items_reuse_freed_ones() {
        let mut slots = Slots::default();
        assert_eq!(slots.assign(&[3, 2, 1]), [0, 1, 2]);

        // Item 4 takes the slot that item 1 freed.
        assert_eq!(slots.assign(&[4, 3, 2]), [2, 0, 1]);

        // If every item is new, the slots stay in the same order.
        assert_eq!(slots.assign(&[9, 8, 7]), [2, 0, 1]);

        // The list can also grow and shrink.
        assert_eq!(slots.assign(&[9, 8, 7, 6]), [2, 0, 1, 3]);
        assert_eq!(slots.assign(&[12, 11]).len(), 2);
    }
}
