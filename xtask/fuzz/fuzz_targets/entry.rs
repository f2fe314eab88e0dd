//! The bytes of a log entry either fail to decode, or form a request that a store can execute.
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
