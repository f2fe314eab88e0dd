//! Extracts the failed tests and their messages from the output of `cargo test`. It understands
//! both the native test harness and `wasm-bindgen-test`.

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Failure {
    pub(super) test: String,
    pub(super) message: Vec<String>,
}

/// Extracts the test's name from a line such as `test a::b ... FAILED`. `wasm-bindgen-test` writes
/// `FAIL` instead.
pub(super) fn parse_failed_test(line: &str) -> Option<&str> {
    let (name, result) = line.strip_prefix("test ")?.rsplit_once(" ... ")?;
    matches!(result, "FAILED" | "FAIL").then(|| name.trim_end_matches(" - should panic"))
}

/// Finds every test that failed and every test binary that crashed.
pub(super) fn parse(output: &[String]) -> Vec<Failure> {
    let mut failures = Vec::new();
    // The line where the current test binary's output begins.
    let mut binary_start = 0;
    for (index, line) in output.iter().enumerate() {
        if line.starts_with("     Running ") {
            binary_start = index;
        } else if let Some(test) = parse_failed_test(line) {
            let message = failure_message(test, &output[index..]);
            failures.push(Failure { test: test.to_owned(), message });
        } else if line.starts_with("error: test failed") {
            failures.extend(parse_crash(&output[binary_start..index]));
        }
    }
    failures
}

/// Returns what a failed test printed under its `---- a::b stdout ----` heading, except for
/// backtraces.
fn failure_message(test: &str, output: &[String]) -> Vec<String> {
    let headings = ["stdout", "output"].map(|word| format!("---- {test} {word} ----"));
    let section = output.iter().skip_while(|line| !headings.contains(line)).skip(1);
    let section = section.take_while(|line| !line.starts_with("---- ") && *line != "failures:");

    let mut message = Vec::new();
    let mut is_in_backtrace = false;
    for line in section {
        match line.trim() {
            // In a browser, all that follows is the panic's stack and the resulting trap.
            "Stack:" => break,
            "stack backtrace:" => is_in_backtrace = true,
            // A native backtrace ends with a note about this variable.
            note if note.starts_with("note: ") && note.contains("RUST_BACKTRACE") => {
                is_in_backtrace = false
            }
            "" | "error output:" => {}
            _ if is_in_backtrace => {}
            _ => message.push(line.clone()),
        }
    }
    message
}

/// Returns a failure if a test binary's output ends without a result, as it does after a stack
/// overflow.
fn parse_crash(output: &[String]) -> Option<Failure> {
    if output.iter().any(|line| line.starts_with("test result: ")) {
        return None;
    }

    let binary = output.first()?.trim().trim_start_matches("Running ");
    Some(Failure { test: format!("{binary} exited unexpectedly"), message: diagnostics(output) })
}

/// Returns the lines that might explain a failure, by dropping those that a successful run also
/// prints.
pub(super) fn diagnostics(output: &[String]) -> Vec<String> {
    const ROUTINE_PREFIXES: [&str; 11] = [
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
            || ROUTINE_PREFIXES.iter().any(|prefix| line.starts_with(prefix))
    };
    output.iter().filter(|line| !is_routine(line.trim())).cloned().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Parses test output, and formats each failure as `test: first line | second line`.
    fn parse_failures(output: &str) -> Vec<String> {
        let output: Vec<_> = output.lines().map(str::to_owned).collect();
        let in_one_line = |Failure { test, message }| {
            let lines: Vec<_> = message.iter().map(|line| line.trim()).collect();
            format!("{test}: {}", lines.join(" | "))
        };
        parse(&output).into_iter().map(in_one_line).collect()
    }

    const TWO_NATIVE_FAILURES: &str = "     Running unittests src/lib.rs (target/debug/deps/a-01)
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
    fn a_native_failure_keeps_its_message_but_not_its_backtrace() {
        let expected = [
            "a::c: thread 'a::c' (7) panicked at src/lib.rs:3:5: | no leader | seed 7",
            "a::d: note: test did not panic as expected",
        ];
        assert_eq!(parse_failures(TWO_NATIVE_FAILURES), expected);
    }

    #[test]
    fn a_browser_failure_keeps_its_message_but_not_its_stack_trace() {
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

        assert_eq!(parse_failures(output), ["a::b: panicked at src/a.rs:40:5: | no leader"]);
    }

    #[test]
    fn a_crash_is_reported_after_the_failures_of_an_earlier_test_binary() {
        let crash = "     Running main.rs (b-02)
test e ... ok
thread 'f' has overflowed its stack
error: test failed, to rerun pass `--test b`
";

        let expected = ["main.rs (b-02) exited unexpectedly: thread 'f' has overflowed its stack"];
        assert_eq!(parse_failures(&format!("{TWO_NATIVE_FAILURES}{crash}"))[2..], expected);
    }
}
