//! The elements of a list whose things come at one end and go at the other.

use kvorum_determinism::sorted::SortedMap;

/// Which element shows what. A new thing gets the element of one that is no longer shown, since that costs less than a
/// new element; and where all are new, none has to move.
#[derive(Default)]
pub(crate) struct Slots {
    /// By the numbers of the things.
    taken: SortedMap<u64, usize>,
    free: Vec<usize>,
}

impl Slots {
    /// The slots of the things with these numbers, the highest first.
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
            // Where none is free, all from the first on are taken.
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
