//! Fuzzes snapshot decoding. Each input must either be rejected with an error or produce a valid
//! store. Inputs are also tried with a valid checksum so that the fuzzer can get past that check.
#![no_main]

use kvorum_determinism::digest::Digest;
use kvorum_raft::store::Store;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    let _ = Store::restore(bytes);

    let snapshot = [b"kvorumS\x01", &Digest::of(bytes).0.to_le_bytes()[..], bytes].concat();
    if let Ok(store) = Store::restore(&snapshot) {
        assert_eq!(Store::restore(&store.snapshot(true)).as_ref(), Ok(&store));
    }
});
