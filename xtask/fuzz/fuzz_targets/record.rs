//! A disk record after a crash is either refused with a reason, or decodes to a write. Length and
//! checksum are fixed up, so that the fuzzer gets past these checks.
#![no_main]

use kvorum_sim::cluster::decode_write;
use kvorum_determinism::digest::Digest;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    let _ = decode_write(bytes);
    let length = u32::try_from(bytes.len()).unwrap_or(u32::MAX).to_le_bytes();
    let checksum = Digest::of(bytes).0.to_le_bytes();
    let whole = [&length[..], &checksum[..], bytes].concat();
    if let Ok((_, after)) = decode_write(&whole) {
        assert!(after.is_empty());
    }
});
