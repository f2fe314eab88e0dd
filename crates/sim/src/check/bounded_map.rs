//! A sorted map that drops its lowest key when it's full.

use std::collections::VecDeque;

/// A map that holds the `CAPACITY` highest keys. It's stored as one sorted buffer because it's
/// cloned for every keyframe, and because new keys usually belong at the end.
#[derive(Clone, Debug)]
pub(super) struct BoundedMap<K, V, const CAPACITY: usize> {
    items: VecDeque<(K, V)>,
}

impl<K, V, const CAPACITY: usize> Default for BoundedMap<K, V, CAPACITY> {
    fn default() -> Self {
        Self { items: VecDeque::new() }
    }
}

impl<K: Copy + Ord, V: Copy, const CAPACITY: usize> BoundedMap<K, V, CAPACITY> {
    pub(super) fn get(&self, key: K) -> Option<&V> {
        let index = self.search(key).ok()?;
        let (_, value) = &self.items[index];
        Some(value)
    }

    /// Returns the key's existing value. If there is none, inserts `value` and returns it.
    pub(super) fn get_or_insert(&mut self, key: K, value: V) -> V {
        match self.search(key) {
            Ok(index) => self.items[index].1,
            Err(index) => {
                self.insert_at(index, key, value);
                value
            }
        }
    }

    /// Sets the key's value, replacing any existing one.
    pub(super) fn insert(&mut self, key: K, value: V) {
        match self.search(key) {
            Ok(index) => self.items[index].1 = value,
            Err(index) => self.insert_at(index, key, value),
        }
    }

    /// Returns the index of the key, or `Err` with the index at which it should be inserted.
    fn search(&self, key: K) -> Result<usize, usize> {
        // New keys usually belong at the end, which doesn't take a binary search.
        if self.items.back().is_none_or(|(last_key, _)| *last_key < key) {
            return Err(self.items.len());
        }
        self.items.binary_search_by_key(&key, |(item_key, _)| *item_key)
    }

    /// Inserts a new item, and then drops the lowest key if the map is over capacity.
    fn insert_at(&mut self, index: usize, key: K, value: V) {
        self.items.insert(index, (key, value));
        if self.items.len() > CAPACITY {
            self.items.pop_front();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn full_map(items: &[(u8, char)]) -> BoundedMap<u8, char, 3> {
        let mut map = BoundedMap::default();
        for &(key, value) in items {
            map.insert(key, value);
        }
        map
    }

    #[test]
    fn insert_sorts_keys_and_replaces_existing_values() {
        let map = full_map(&[(5, 'e'), (3, 'c'), (4, 'd'), (3, 'x')]);

        assert_eq!(map.items, [(3, 'x'), (4, 'd'), (5, 'e')]);
    }

    #[test]
    fn get_or_insert_keeps_an_existing_value() {
        let mut map = full_map(&[(3, 'x'), (4, 'd'), (5, 'e')]);

        assert_eq!(map.get_or_insert(4, 'y'), 'd');
        assert_eq!(map.get(4), Some(&'d'));
    }

    #[test]
    fn inserting_into_a_full_map_drops_the_lowest_key() {
        let mut map = full_map(&[(3, 'x'), (4, 'd'), (5, 'e')]);

        assert_eq!(map.get_or_insert(6, 'f'), 'f');
        assert_eq!(map.get(6), Some(&'f'));
        assert_eq!(map.get(3), None);
        assert_eq!(map.get(7), None, "it was never inserted");

        // If the new key is the lowest, it's the one that's dropped.
        map.insert(1, 'a');
        assert_eq!(map.get(1), None);
        assert_eq!(map.get(4), Some(&'d'));
    }
}
