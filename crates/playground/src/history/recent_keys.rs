//! The most recently used keys, arranged in rows for display on the nodes' cards.
//!
//! A key stays in its row until it's the least recently used one and another key needs the space.
//! That way, each request changes at most one row of a card.

use kvorum_raft::store::Key;

/// The number of rows on the largest cards.
pub const MAX_ROWS: usize = 4;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RecentKeys {
    /// A separate layout for each card size, from one row up to [`MAX_ROWS`].
    layouts: [Vec<Row>; MAX_ROWS],
    use_count: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Row {
    key: Key,
    /// The value of `use_count` when the key was last used.
    last_used: u64,
}

impl RecentKeys {
    /// Marks a key as the most recently used one in the layout for every card size. If the key has
    /// no row yet and the layout is full, it replaces the least recently used key.
    pub fn record(&mut self, key: &Key) {
        self.use_count += 1;

        for (capacity, rows) in (1..).zip(&mut self.layouts) {
            let new_row = Row { key: key.clone(), last_used: self.use_count };
            if let Some(existing) = rows.iter_mut().find(|row| row.key == *key) {
                *existing = new_row;
            } else if rows.len() < capacity {
                rows.push(new_row);
            } else if let Some(oldest) = rows.iter_mut().min_by_key(|row| row.last_used) {
                *oldest = new_row;
            }
        }
    }

    /// The most recently used key.
    pub fn latest(&self) -> Option<&Key> {
        self.in_rows(1).next()
    }

    /// Lists the keys to show on a card with `row_count` rows, from top to bottom.
    pub fn in_rows(&self, row_count: usize) -> impl Iterator<Item = &Key> {
        let layout = &self.layouts[row_count.clamp(1, MAX_ROWS) - 1];
        layout.iter().map(|row| &row.key)
    }
}
