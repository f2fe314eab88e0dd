//! `kvorum run` accepts and refuses a lesson as the page does.

use std::fs;
use std::path::Path;

use super::judgments::{assert_has, kvorum};

const HEAD: &str = "# A talk\n#\n#id talk\n#chapter mine\ncluster 3 seed 7\n";

fn run(name: &str, text: &str, status: i32) -> String {
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("lesson-{name}.kvorum"));
    fs::write(&file, text).expect("a file can be written");
    kvorum(&["run", &file.to_string_lossy()], status)
}

#[test]
fn a_lesson_that_the_page_refuses_fails() {
    let questions =
        "#: a\nwait leader\n#predict Who?\n#choice n8 :: term 8\n#choice n9 :: term 9\nheal\n";
    for (name, text, why) in [
        ("title", "cluster 3\n#: A caption.\nwait leader\n".to_string(), "it has no title"),
        ("directive", format!("{HEAD}#caption a\n"), "#:, #id, #chapter"),
        ("command", format!("{HEAD}#: a\nat 1s heal\n"), "line 7, column 1"),
        ("answers", format!("{HEAD}{questions}"), "no answer to step 2 comes true"),
    ] {
        assert_has(&run(name, &text, 1), &[why]);
    }
}

#[test]
fn in_a_lesson_an_expectation_waits() {
    let text = format!(
        "{HEAD}#: Time passes.\nwait 50ms\n#: A write.\nset a 1 &\nexpect value a 1 on all\n"
    );
    assert_has(&run("waits", &text, 0), &["set a 1", "1 passed"]);
}

#[test]
fn a_lesson_that_was_edited_in_c54103bf_plays_to_the_same_end() {
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/recorded/0.5.0/edited-lesson.kvorum");
    assert_has(&kvorum(&["run", file], 0), &["ended at 3.367s", "1 passed"]);
}
