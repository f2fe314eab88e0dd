//! Fuzzes the parsers for lessons, challenges, homework, and saved progress. None of them may
//! panic, and assignments and progress must survive a round trip.
#![no_main]

use kvorum_course::{Assignment, CourseFile, Part, Record, SubmittedWork};

libfuzzer_sys::fuzz_target!(|text: &str| {
    let _ = CourseFile::parse(text);
    let _ = Assignment::parse(text);
    let _ = SubmittedWork::parse(text);
    let _ = kvorum_server_protocol::PreparedQuestion::read_all(text);
    let _ = kvorum_class::Tallies::parse(text);

    if let Some(record) = Record::parse(text) {
        assert_eq!(Record::parse(&record.to_text()), Some(record));
    }

    let assignment = Assignment {
        title: text.chars().take(100).collect(),
        parts: vec![Part::Own(text.to_string())],
        ..Assignment::default()
    };
    if let Ok(parsed) = Assignment::parse(&assignment.to_fragment()) {
        assert_eq!(parsed, assignment);
    }
});
