//! Moves the items out of a large vector, freeing its memory along the way.
//!
//! `Vec::into_iter` frees its memory only at the end, so converting a long trace or log from one
//! form to the next would need room for both forms at once.

/// The vector shrinks only when that frees at least this many bytes.
const MIN_SHRINK_BYTES: usize = 256 << 10;

/// An iterator over a vector's items that shrinks the vector as it goes.
pub struct Draining<T> {
    /// The remaining items in reverse order, because a vector can only shrink at its end.
    reversed: Vec<T>,
}

/// Iterates over `items` in order, gradually freeing their memory.
pub fn draining<T>(mut items: Vec<T>) -> Draining<T> {
    items.reverse();
    Draining { reversed: items }
}

impl<T> Iterator for Draining<T> {
    type Item = T;

    fn next(&mut self) -> Option<T> {
        let capacity = self.reversed.capacity();
        let unused = capacity - self.reversed.len();

        // Shrinking may copy the remaining items, so a larger vector shrinks in larger steps.
        if unused * size_of::<T>() >= MIN_SHRINK_BYTES && unused >= capacity / 16 {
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
    fn draining_yields_items_in_order_and_frees_memory_along_the_way() {
        let mut items = draining((0..1_000_000_u64).collect());

        // After half of the items are taken, nearly half of the memory has been freed.
        assert!(items.by_ref().take(500_000).eq(0..500_000));
        assert!(items.reversed.capacity() < 550_000);

        assert!(items.eq(500_000..1_000_000));
    }
}
