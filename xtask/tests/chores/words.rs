//! Runs the xtask binary, and checks its error message for an unknown test name.

use std::process::Command;

#[test]
fn an_unknown_test_argument_fails_and_lists_the_steps() {
    let xtask = env!("CARGO_BIN_EXE_xtask");

    let output = Command::new(xtask).args(["test", "no-such-word"]).output().unwrap();

    let stderr = String::from_utf8(output.stderr).unwrap();
    assert!(!output.status.success(), "{stderr}");
    assert!(
        stderr.starts_with("error: `no-such-word` doesn't match any step or test."),
        "{stderr}"
    );
    let e2e_row = "\n  e2e           test the main scenarios end to end in Chromium";
    assert!(stderr.contains(e2e_row), "{stderr}");
}
