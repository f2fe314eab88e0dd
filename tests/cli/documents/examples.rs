//! Examples in the language: every block marked as `kvorum` passes as a script. A lesson can be played, a challenge is
//! sound.

use std::fs;

use kvorum_course::{CourseFile, check_challenge};
use kvorum_script::Runner;

use super::made::{blocks, path};

#[test]
fn every_example_in_the_language_passes() {
    kvorum_sim::program::install(&kvorum_js::JavaScript);
    let folder = fs::read_dir(path("docs")).expect("the documents");
    let files =
        folder.map(|file| file.expect("a document").file_name().into_string().expect("a name"));
    let mut count = 0;
    for document in files.filter(|name| name.ends_with(".md")) {
        let document = format!("docs/{document}");
        for (_, text) in blocks(&document).iter().filter(|(language, _)| language == "kvorum") {
            let done = Runner::default().run_script(text);
            assert!(done.is_ok(), "{document}: {}\n{text}", done.unwrap_err());
            if CourseFile::is_meant(text) {
                check_course_file(&document, text);
            }
            count += 1;
        }
    }
    assert!(count >= 5, "{count} examples");
}

fn check_course_file(document: &str, text: &str) {
    match CourseFile::parse(text) {
        Ok(CourseFile::Lesson(lesson)) => assert!(!lesson.steps.is_empty()),
        Ok(CourseFile::Challenge(challenge)) => {
            if let Err(why) = check_challenge(&challenge) {
                panic!("{document}: {why}\n{text}");
            }
        }
        Err(why) => panic!("{document}: {why}\n{text}"),
    }
}
