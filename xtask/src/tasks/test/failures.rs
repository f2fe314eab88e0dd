//! Reads the failed tests and their messages from the output of `cargo test`, natively and with
//! `wasm-bindgen-test`.

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Failure {
    pub(super) test: String,
    pub(super) message: Vec<String>,
}

/// The test in `test a::b ... FAILED`. `wasm-bindgen-test` writes `FAIL`.
pub(super) fn failed_test(line: &str) -> Option<&str> {
    let (name, result) = line.strip_prefix("test ")?.rsplit_once(" ... ")?;
    matches!(result, "FAILED" | "FAIL").then(|| name.trim_end_matches(" - should panic"))
}

/// The failed tests, and the test programs that have crashed.
pub(super) fn read(output: &[String]) -> Vec<Failure> {
    let mut failures = Vec::new();
    let mut program_start = 0;
    for (index, line) in output.iter().enumerate() {
        if line.starts_with("     Running ") {
            program_start = index;
        } else if let Some(test) = failed_test(line) {
            let message = message_of(test, &output[index..]);
            failures.push(Failure { test: test.to_owned(), message });
        } else if line.starts_with("error: test failed") {
            failures.extend(crash(&output[program_start..index]));
        }
    }
    failures
}

/// The lines below `---- a::b stdout ----`, without call stacks.
fn message_of(test: &str, output: &[String]) -> Vec<String> {
    let headings = ["stdout", "output"].map(|word| format!("---- {test} {word} ----"));
    let section = output.iter().skip_while(|line| !headings.contains(line)).skip(1);
    let mut message = Vec::new();
    let mut is_in_stack = false;
    for line in section.take_while(|line| !line.starts_with("---- ") && *line != "failures:") {
        match line.trim() {
            // In a browser, a panic's stack follows, and then the trap that it ends in.
            "Stack:" => break,
            "stack backtrace:" => is_in_stack = true,
            note if note.starts_with("note: ") && note.contains("RUST_BACKTRACE") => {
                is_in_stack = false
            }
            "" | "error output:" => {}
            _ if is_in_stack => {}
            _ => message.push(line.clone()),
        }
    }
    message
}

/// The failure of a test program that has ended without a result, as after a stack overflow.
fn crash(output: &[String]) -> Option<Failure> {
    if output.iter().any(|line| line.starts_with("test result: ")) {
        return None;
    }
    let program = output.first()?.trim().trim_start_matches("Running ");
    Some(Failure { test: format!("{program} exited unexpectedly"), message: diagnostics(output) })
}

/// The output without the lines that a successful run has too.
pub(super) fn diagnostics(output: &[String]) -> Vec<String> {
    const ROUTINE: [&str; 11] = [
        "Blocking ",
        "Checking ",
        "Compiling ",
        "Doc-tests ",
        "Download",
        "Executable ",
        "Finished ",
        "Running ",
        "Updating ",
        "running ",
        "test result: ok",
    ];
    let is_routine = |line: &str| {
        line.is_empty()
            || line.ends_with(" ... ok")
            || ROUTINE.iter().any(|start| line.starts_with(start))
    };
    output.iter().filter(|line| !is_routine(line.trim())).cloned().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each failure in one line.
    fn failures(output: &str) -> Vec<String> {
        let output: Vec<_> = output.lines().map(str::to_owned).collect();
        let in_one_line = |Failure { test, message }| {
            let lines: Vec<_> = message.iter().map(|line| line.trim()).collect();
            format!("{test}: {}", lines.join(" | "))
        };
        read(&output).into_iter().map(in_one_line).collect()
    }

    const NATIVE: &str = "     Running unittests src/lib.rs (target/debug/deps/a-01)
test a::b ... ok
test a::c ... FAILED
test a::d - should panic ... FAILED

failures:

---- a::c stdout ----

thread 'a::c' (7) panicked at src/lib.rs:3:5:
no leader
stack backtrace:
   0: __rustc::rust_begin_unwind
note: Some details are omitted, run with `RUST_BACKTRACE=full` for a verbose backtrace.
seed 7

---- a::d stdout ----
note: test did not panic as expected

failures:
    a::c
    a::d

test result: FAILED. 1 passed; 2 failed; 0 ignored; 0 measured; 0 filtered out; finished in 0.01s

error: test failed, to rerun pass `--lib`
";

    #[test]
    fn a_native_test_has_its_message_without_the_stack() {
        let expected = [
            "a::c: thread 'a::c' (7) panicked at src/lib.rs:3:5: | no leader | seed 7",
            "a::d: note: test did not panic as expected",
        ];
        assert_eq!(failures(NATIVE), expected);
    }

    #[test]
    fn a_test_in_a_browser_has_its_message_without_the_stack() {
        let output = "test a::b ... FAIL

failures:

---- a::b output ----
    error output:
        panicked at src/a.rs:40:5:
        no leader

        Stack:

        Error
            at http://127.0.0.1:4000/wasm-bindgen-test:1:2
";
        assert_eq!(failures(output), ["a::b: panicked at src/a.rs:40:5: | no leader"]);
    }

    #[test]
    fn a_crash_is_reported_beside_the_failures_of_other_programs() {
        let crash = "     Running main.rs (b-02)
test e ... ok
thread 'f' has overflowed its stack
error: test failed, to rerun pass `--test b`
";
        let expected = ["main.rs (b-02) exited unexpectedly: thread 'f' has overflowed its stack"];
        assert_eq!(failures(&format!("{NATIVE}{crash}"))[2..], expected);
    }
}
