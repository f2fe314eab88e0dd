//! A growable array whose prefix can be dropped without changing the indexes.

use std::collections::VecDeque;

/// The items from index `first` on.
#[derive(Clone, Debug)]
pub(super) struct Window<T> {
    first: u64,
    items: VecDeque<T>,
}

impl<T> Default for Window<T> {
    fn default() -> Self {
        Self { first: 0, items: VecDeque::new() }
    }
}

impl<T: Default> Window<T> {
    /// A window that has dropped everything before this place.
    pub(super) fn starting_at(first: u64) -> Self {
        Self { first, items: VecDeque::new() }
    }

    fn offset(&self, place: u64) -> Option<usize> {
        place.checked_sub(self.first)?.try_into().ok()
    }

    /// The item at this place; `None` beyond the end and where it was dropped.
    pub(super) fn get(&self, place: u64) -> Option<&T> {
        self.items.get(self.offset(place)?)
    }

    /// The item at this place, created if needed; `None` where it was dropped.
    pub(super) fn slot(&mut self, place: u64) -> Option<&mut T> {
        let at = self.offset(place)?;
        while self.items.len() <= at {
            self.items.push_back(T::default());
        }
        self.items.get_mut(at)
    }

    /// The place after the last item.
    pub(super) fn end(&self) -> u64 {
        self.first + self.items.len() as u64
    }

    /// The last place for which `wanted` holds.
    pub(super) fn last_where(&self, wanted: impl Fn(&T) -> bool) -> Option<u64> {
        self.items.iter().rposition(wanted).map(|at| self.first + at as u64)
    }

    /// Drops everything before this place.
    pub(super) fn forget_before(&mut self, place: u64) {
        while self.first < place && self.items.pop_front().is_some() {
            self.first += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dropped_items_stay_dropped_and_the_rest_keeps_its_place() {
        let mut window = Window::default();
        *window.slot(4).unwrap() = Some('e');
        *window.slot(2).unwrap() = Some('c');
        window.forget_before(3);
        assert!(window.get(2).is_none() && window.slot(2).is_none());
        assert_eq!(window.get(3), Some(&None), "place 3 itself is kept");
        assert_eq!((window.get(4), window.get(5)), (Some(&Some('e')), None));
        assert_eq!(window.last_where(Option::is_some), Some(4));
        window.forget_before(99);
        *window.slot(5).unwrap() = Some('f');
        assert_eq!(window.get(5), Some(&Some('f')));
    }
}
