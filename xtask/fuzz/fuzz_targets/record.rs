//! Fuzzes the decoder for disk records, which a crash may have corrupted. Each input must either be
//! rejected with an error or decode to a write. Inputs are also tried with a valid length and
//! checksum so that the fuzzer can get past those checks.
#![no_main]

use kvorum_determinism::digest::Digest;
use kvorum_sim::cluster::decode_write;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    let _ = decode_write(bytes);

    let length = u32::try_from(bytes.len()).unwrap_or(u32::MAX).to_le_bytes();
    let checksum = Digest::of(bytes).0.to_le_bytes();
    let record = [&length[..], &checksum[..], bytes].concat();
    if let Ok((_, remaining)) = decode_write(&record) {
        assert!(remaining.is_empty());
    }
});
