//! Fuzzes the parsers for recordings, archives, and links. Each input must either be rejected with
//! an error or survive a round trip.
#![no_main]

use kvorum_playground::{Archive, Bookmark};
use kvorum_script::recording::Recording;

libfuzzer_sys::fuzz_target!(|text: &str| {
    if let Ok(recording) = Recording::parse(text) {
        assert_eq!(Recording::parse(&recording.to_string()), Ok(recording));
    }
    if let Ok(archive) = Archive::parse(text) {
        assert_eq!(Archive::parse(&archive.to_string()), Ok(archive));
    }
    if let Ok(bookmark) = Bookmark::parse(text) {
        assert_eq!(Bookmark::parse(&bookmark.to_fragment()), Ok(bookmark));
    }
});
