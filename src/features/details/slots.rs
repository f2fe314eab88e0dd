//! Recycles the DOM elements of a list whose items are added at one end and removed at the other.

use kvorum_determinism::sorted::SortedMap;

/// Assigns items to slots, which identify elements. A new item gets the slot of a removed one,
/// since reusing an element is cheaper than creating one. If all items are new, no element has to
/// move.
#[derive(Default)]
pub(crate) struct Slots {
    /// The slots by item number.
    taken: SortedMap<u64, usize>,
    free: Vec<usize>,
}

impl Slots {
    /// Returns the slot of each item. `shown` has the items' numbers in descending order.
    pub(crate) fn of(&mut self, shown: &[u64]) -> Vec<usize> {
        let Self { taken, free } = self;
        taken.retain(|number, slot| {
            let stays = shown.binary_search_by(|shown| number.cmp(shown)).is_ok();
            if !stays {
                free.push(*slot);
            }
            stays
        });
        let mut slot = |number: &u64| {
            // If no slot is free, the slots `0..taken.len()` are all taken.
            let next = taken.len();
            *taken.or_insert_with(*number, || free.pop().unwrap_or(next))
        };
        shown.iter().map(&mut slot).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::Slots;

    #[test]
    fn what_stays_keeps_its_element_and_where_all_are_new_none_moves() {
        let mut slots = Slots::default();
        assert_eq!(slots.of(&[3, 2, 1]), [0, 1, 2]);
        assert_eq!(slots.of(&[4, 3, 2]), [2, 0, 1]);
        assert_eq!(slots.of(&[9, 8, 7]), [2, 0, 1]);
        assert_eq!(slots.of(&[9, 8, 7, 6]), [2, 0, 1, 3]);
        assert_eq!(slots.of(&[12, 11]).len(), 2);
    }
}
