//! Finds the exceptions that nodes have printed on stderr. A process that survives one often just
//! stops responding.

use std::collections::BTreeMap;

use kvorum_trace::{TraceEvent, TraceEventKind};

use super::protocol::{mentions_error, printable_excerpt};
use crate::live::Problems;

/// How many kinds of exceptions are quoted.
const MAX_EXCEPTIONS: usize = 3;

/// How many lines are quoted from a stack trace that follows its exception.
const MAX_STACK_LINES: usize = 3;

/// Python prints two lines for each stack frame: its location and its code.
const PYTHON_FRAME_LINES: usize = 2;

const MAX_QUOTED_CHARS: usize = 200;

/// Summarizes the first few kinds of exceptions in `events`. Each summary says which nodes printed
/// the exception and how often, and then quotes the innermost part of its stack trace.
pub fn summarize_exceptions(events: impl IntoIterator<Item = TraceEvent>) -> Vec<String> {
    let mut stderr_by_node: BTreeMap<u32, Vec<String>> = BTreeMap::new();
    for event in events {
        if let TraceEventKind::Printed { node, line } = event.what {
            stderr_by_node.entry(node).or_default().push(line);
        }
    }

    let mut problems = Problems::default();
    for (node, lines) in &stderr_by_node {
        for (index, line) in lines.iter().enumerate().filter(|(_, line)| is_exception(line)) {
            let sentence =
                format!("printed to stderr: {}", printable_excerpt(line, MAX_QUOTED_CHARS));
            problems.add_with_details(*node, &sentence, || innermost_stack_lines(lines, index));
        }
    }
    problems.summaries().into_iter().take(MAX_EXCEPTIONS).collect()
}

/// Whether `line` names an exception. A line that ends with a colon, such as Python's `Exception in
/// thread Thread-1:`, only introduces one.
fn is_exception(line: &str) -> bool {
    mentions_error(line) && !is_stack_line(line) && !line.ends_with(':')
}

fn is_stack_line(line: &str) -> bool {
    line.starts_with(' ')
}

/// Returns the part of a stack trace that's closest to the exception at `lines[exception_index]`.
fn innermost_stack_lines(lines: &[String], exception_index: usize) -> Vec<String> {
    let is_in_stack = |line: &&String| is_stack_line(line);
    // Skip lines such as `^^^^`, which Python and Node.js use to underline code.
    let has_text = |line: &&String| line.contains(char::is_alphanumeric);

    // Node.js and Java print the stack trace after the exception.
    let after = lines[exception_index + 1..].iter().take_while(is_in_stack).filter(has_text);
    let mut stack: Vec<_> = after.take(MAX_STACK_LINES).collect();

    // Python prints it before the exception, with the innermost frame last.
    if stack.is_empty() {
        let before = lines[..exception_index].iter().rev().take_while(is_in_stack).filter(has_text);
        stack.extend(before.take(PYTHON_FRAME_LINES));
        stack.reverse();
    }

    stack.into_iter().map(|line| printable_excerpt(line.trim(), MAX_QUOTED_CHARS)).collect()
}
