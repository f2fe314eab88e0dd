//! Random choices that come out the same on every platform.

use kvorum_determinism::digest::Digester;
use kvorum_determinism::rng::Rng;

pub(crate) struct Random(Rng);

impl Random {
    /// The numbers are hashed, so similar seeds give unrelated results.
    pub(crate) fn new(seeds: &[u64]) -> Self {
        let mut digester = Digester::new(0);
        for seed in seeds {
            digester.number(*seed);
        }
        Self(Rng::new(digester.finish().0, 0))
    }

    /// A number from `low` to `high`, inclusive.
    pub(crate) fn between(&mut self, low: u32, high: u32) -> u32 {
        self.0.range(low.into()..=high.into()) as u32
    }

    /// A position in a list of `length` items, which must not be empty.
    pub(crate) fn position(&mut self, length: usize) -> usize {
        self.between(1, length as u32) as usize - 1
    }

    pub(crate) fn one_in(&mut self, count: u32) -> bool {
        self.between(1, count) == 1
    }

    pub(crate) fn pick<T: Copy>(&mut self, items: &[T]) -> T {
        items[self.position(items.len())]
    }

    pub(crate) fn shuffle<T>(&mut self, items: &mut [T]) {
        for last in 1..items.len() {
            items.swap(last, self.position(last + 1));
        }
    }
}
