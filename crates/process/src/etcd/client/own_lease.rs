//! Chooses the IDs of our leases, so that every Kvorum server can recognize them.
//!
//! Revoking a lease deletes all of its keys, so we must never revoke another program's.

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::Duration;
use kvorum_raft::store::Ttl;

/// etcd itself revokes a lease this long after its key should have expired. That's the longest that
/// a key can outlast its lifetime, and the longest that a leader can be frozen without harm.
pub(super) const BACKSTOP_SECONDS: u64 = 3_600;

/// The parts of an ID after its seconds. They leave 17 bits, which is enough for [`Ttl::MAX`].
const KEY_HASH_BITS: u32 = 21;
const SERIAL_BITS: u32 = 16;
const CHECKSUM_BITS: u32 = 8;
const CLAIM_BITS: u32 = 1;

/// A lease that a Kvorum server has granted. From the highest bit down, its ID consists of the key's
/// lifetime in seconds, a hash of the key, a serial number, a checksum of all those, and a zero.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct OwnLease(u64);

impl OwnLease {
    pub(super) fn new(key: &str, ttl: Duration, serial: u64) -> Self {
        let seconds = ttl.as_micros().div_ceil(1_000_000);
        let with_key = append(seconds, Digest::of(key.as_bytes()).0, KEY_HASH_BITS);
        Self::with_checksum(append(with_key, serial, SERIAL_BITS))
    }

    fn with_checksum(parts: u64) -> Self {
        Self(append(parts, Digest::of(&parts.to_le_bytes()).0, CHECKSUM_BITS) << CLAIM_BITS)
    }

    /// Returns `None` if the lease `id` wasn't granted by Kvorum for this key.
    pub(super) fn recognize(key: &str, id: i64) -> Option<Self> {
        let candidate = Self::guess(id)?;
        let ttl = Duration::from_secs(candidate.seconds());
        let lease = Self::new(key, ttl, candidate.0 >> (CHECKSUM_BITS + CLAIM_BITS));
        (lease.id() == id).then_some(lease)
    }

    /// Returns the lease that has `id` as its own ID or as its claim's. Without the key, one in a
    /// few hundred foreign IDs passes too, so check [`Self::granted_seconds`] before acting on it.
    pub(super) fn guess(id: i64) -> Option<Self> {
        let bits = u64::try_from(id).ok()?;
        let lease = Self::with_checksum(bits >> (CHECKSUM_BITS + CLAIM_BITS));
        let is_valid_ttl = (Ttl::MIN..=Ttl::MAX).contains(&Duration::from_secs(lease.seconds()));
        (is_valid_ttl && [lease.id(), lease.claim_id()].contains(&id)).then_some(lease)
    }

    pub(super) fn id(self) -> i64 {
        self.0.cast_signed()
    }

    /// The ID of the empty lease that [announces this one's expiry](super::expiry).
    pub(super) fn claim_id(self) -> i64 {
        self.id() | 1
    }

    /// The key's lifetime, rounded up.
    pub(super) fn seconds(self) -> u64 {
        self.0 >> (KEY_HASH_BITS + SERIAL_BITS + CHECKSUM_BITS + CLAIM_BITS)
    }

    /// The time to live that we ask etcd for, both for the lease and for its claim.
    pub(super) fn granted_seconds(self) -> u64 {
        self.seconds() + BACKSTOP_SECONDS
    }
}

/// Appends the lowest `bits` of `part` to `number`.
fn append(number: u64, part: u64, bits: u32) -> u64 {
    (number << bits) | (part % (1 << bits))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lease_is_recognized_only_for_the_key_that_it_was_granted_for() {
        for (ttl, seconds) in [(Ttl::MIN, 1), (Duration::from_millis(2_001), 3), (Ttl::MAX, 86_400)]
        {
            let lease = OwnLease::new("lock", ttl, u64::MAX);

            assert_eq!(lease.seconds(), seconds);
            assert_eq!(OwnLease::recognize("lock", lease.id()), Some(lease));
            assert_eq!(OwnLease::recognize("lock2", lease.id()), None);
            assert_eq!(OwnLease::recognize("lock", lease.claim_id()), None);
        }
    }

    #[test]
    fn a_lease_can_be_found_from_its_id_or_its_claims() {
        let lease = OwnLease::new("lock", Ttl::MAX, 7);

        assert_eq!(OwnLease::guess(lease.id()), Some(lease));
        assert_eq!(OwnLease::guess(lease.claim_id()), Some(lease));
    }

    #[test]
    fn the_leases_of_other_programs_are_not_recognized() {
        for id in [1, 1_000, -1, i64::MAX, 0x694d_7a3b_1c2e_9f04] {
            assert_eq!(OwnLease::recognize("lock", id), None);
        }
    }
}
