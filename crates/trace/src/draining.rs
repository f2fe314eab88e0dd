//! Moves the items out of a large vector without holding them twice.
//!
//! An import turns lines into statements, steps and events. `Vec::into_iter` frees its memory only
//! at the end, so each stage would need room for both its input and its output.

/// Memory is given back in pieces of this many bytes.
const PIECE_BYTES: usize = 256 << 10;

/// The items of a vector in their order. The vector shrinks while they are taken.
pub(crate) struct Draining<T> {
    reversed: Vec<T>,
}

pub(crate) fn draining<T>(mut items: Vec<T>) -> Draining<T> {
    items.reverse();
    Draining { reversed: items }
}

impl<T> Iterator for Draining<T> {
    type Item = T;

    fn next(&mut self) -> Option<T> {
        let (len, capacity) = (self.reversed.len(), self.reversed.capacity());
        // An allocator may copy the rest, so the pieces of a larger vector are larger.
        if (capacity - len) * size_of::<T>() >= PIECE_BYTES && capacity - len >= capacity / 16 {
            self.reversed.shrink_to_fit();
        }
        self.reversed.pop()
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        (self.reversed.len(), Some(self.reversed.len()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn items_keep_their_order_and_give_back_their_memory() {
        let mut items = draining((0..1_000_000_u64).collect());
        assert!(items.by_ref().take(500_000).eq(0..500_000));
        assert!(items.reversed.capacity() < 550_000);
        assert!(items.eq(500_000..1_000_000));
    }
}
