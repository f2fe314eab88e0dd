//! Runs the xtask binary, and checks its error message for an unknown test name.

use std::process::Command;

#[test]
fn a_word_that_fits_no_step_and_no_test_lists_the_steps() {
    let program = env!("CARGO_BIN_EXE_xtask");
    let output = Command::new(program).args(["test", "no-such-word"]).output().expect("it starts");
    let said = String::from_utf8(output.stderr).expect("text");
    assert!(!output.status.success(), "{said}");
    assert!(said.starts_with("error: `no-such-word` doesn't match any step or test."), "{said}");
    assert!(
        said.contains("\n  e2e           test the release build end to end in Chromium"),
        "{said}"
    );
}
