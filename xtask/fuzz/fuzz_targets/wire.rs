//! Fuzzes the readers for etcd streams and traces. Splitting a stream into frames must preserve its
//! bytes, and any trace that parses must render without panicking.
#![no_main]

use kvorum_playground::ViewSource;
use kvorum_process::etcd::{Frame, Frames, Stream};
use kvorum_trace::Observation;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    for stream in [Stream::Message, Stream::Append] {
        let mut splitter = Frames::new(stream);
        splitter.add(bytes);
        let frames: Vec<Frame> = splitter.collect();
        let rejoined: Vec<u8> = frames.iter().flat_map(|frame| frame.bytes.clone()).collect();
        assert!(bytes.starts_with(&rejoined));

        for frame in &frames {
            let _ = (frame.message(), frame.whole(1, 2));
        }
    }

    if let Ok(text) = std::str::from_utf8(bytes)
        && let Ok(observation) = kvorum_import::open(text)
    {
        let _ = (observation.view(), observation.traffic(), observation.spacetime());
    }
});
