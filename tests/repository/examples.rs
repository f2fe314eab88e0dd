//! Every `kvorum` block in the documents passes as a script. Its lessons have steps, and its
//! challenges are solvable.

use kvorum_course::{CourseFile, check_challenge};
use kvorum_script::Runner;

use super::links::documents;
use super::made::blocks;

#[test]
fn every_example_in_the_language_passes() {
    kvorum_sim::program::install(&kvorum_js::JavaScript);
    let mut count = 0;
    for document in documents() {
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
