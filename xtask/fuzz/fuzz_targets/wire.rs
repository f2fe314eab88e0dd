//! Fuzzes the readers for etcd streams and traces. Splitting a stream into frames must preserve its
//! bytes, and any trace that parses must render without panicking.
#![no_main]

use kvorum_playground::ViewSource;
use kvorum_process::etcd::{Frame, Frames, Stream};
use kvorum_trace::Observation;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    for stream in [Stream::Message, Stream::Append] {
        let mut frames = Frames::new(stream);
        frames.add(bytes);
        let cut: Vec<Frame> = frames.collect();
        let joined: Vec<u8> = cut.iter().flat_map(|frame| frame.bytes.clone()).collect();
        assert!(bytes.starts_with(&joined));
        cut.iter().for_each(|frame| drop((frame.message(), frame.whole(1, 2))));
    }
    if let Ok(observation) = std::str::from_utf8(bytes)
        .map_err(drop)
        .and_then(|text| Observation::of_file(text).map_err(drop))
    {
        let _ = (observation.view(), observation.motion(), observation.spacetime());
    }
});
