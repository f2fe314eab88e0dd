//! Digests: one 64-bit number for a piece of state, the same natively and in WebAssembly.
//!
//! They are XXH64 of `xxhash-rust`, whose result is fixed by a written specification. Numbers are
//! hashed as little-endian 64-bit words, never as `usize`. A digest detects differences; it does
//! not protect against an adversary.

use std::fmt;

use xxhash_rust::xxh64::{Xxh64, xxh64};

/// A 64-bit hash of some state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Digest(pub u64);

impl Digest {
    /// The digest of `bytes` alone.
    pub fn of(bytes: &[u8]) -> Self {
        Self::default().then(bytes)
    }

    /// Chains a digest: hashes `bytes` with `self` as the seed.
    pub fn then(self, bytes: &[u8]) -> Self {
        Self(xxh64(bytes, self.0))
    }
}

/// 16 hexadecimal digits, as on the page.
impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

/// Builds the digest of something made of several parts.
///
/// Most inputs are short, so parts are buffered and hashed at once, which is faster than streaming
/// them.
pub struct Digester {
    domain: u64,
    /// Buffers the latest parts; `length` bytes are in use.
    last: [u8; 64],
    length: usize,
    /// A streaming hasher for the earlier parts, created when the buffer overflows.
    before: Option<Xxh64>,
}

impl Digester {
    /// An empty digester; `domain` is the seed that separates digests of different kinds.
    pub fn new(domain: u64) -> Self {
        Self { domain, last: [0; 64], length: 0, before: None }
    }

    fn add(&mut self, part: &[u8]) {
        if let Some(room) = self.last.get_mut(self.length..self.length + part.len()) {
            room.copy_from_slice(part);
            self.length += part.len();
        } else {
            self.add_long(part);
        }
    }

    #[inline(never)]
    fn add_long(&mut self, part: &[u8]) {
        let before = self.before.get_or_insert_with(|| Xxh64::new(self.domain));
        before.update(&self.last[..self.length]);
        before.update(part);
        self.length = 0;
    }

    /// Adds a number.
    pub fn number(&mut self, number: u64) -> &mut Self {
        self.add(&number.to_le_bytes());
        self
    }

    /// Adds a number that may be missing; a missing one differs from every present one.
    pub fn optional(&mut self, number: Option<u64>) -> &mut Self {
        self.number(u64::from(number.is_some())).number(number.unwrap_or_default())
    }

    /// Adds bytes with their length, so that adjacent fields can't be confused.
    pub fn bytes(&mut self, bytes: &[u8]) -> &mut Self {
        self.number(bytes.len() as u64);
        self.add(bytes);
        self
    }

    /// The digest of everything that was added.
    pub fn finish(&self) -> Digest {
        let last = &self.last[..self.length];
        let Some(before) = &self.before else { return Digest(self.domain).then(last) };
        let mut all = before.clone();
        all.update(last);
        Digest(all.digest())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hashing_parts_equals_hashing_their_length_prefixed_concatenation() {
        // Vary the first part's length so that the later parts start at many different offsets.
        for length in 0..200 {
            let mut digester = Digester::new(7);
            let mut concatenated = Vec::new();

            for part in [&[1; 200][..length], &[2; 5], &[3; 40]] {
                digester.bytes(part);
                concatenated.extend((part.len() as u64).to_le_bytes());
                concatenated.extend(part);

                assert_eq!(digester.finish(), Digest(7).then(&concatenated), "{length}");
            }
        }
    }
}
