//! Fuzzes log entry decoding. Any input that decodes must be a request that the store can apply.
#![no_main]

use kvorum_raft::store::{Request, Store};

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    if let Some(request) = Request::decode(bytes) {
        assert_eq!(Request::decode(&request.encode()).as_ref(), Some(&request));
        let mut store = Store::new();
        store.apply(&request);
        store.apply(&request);
    }
});
