//! Finds the exceptions that nodes have printed on stderr. A process that survives one often just
//! stops answering.

use std::collections::BTreeMap;

use kvorum_trace::{TraceEvent, TraceEventKind};

use super::protocol::{names_error, printable};
use crate::live::Problems;

/// How many kinds of exceptions are quoted.
const MAX_EXCEPTIONS: usize = 3;

/// How many lines of a stack trace are quoted, from the end that is next to the exception.
const STACK_LINES: usize = 3;

/// Each kind of exception once, with its nodes and its count. The innermost part of its stack
/// follows on further lines.
pub fn exceptions(events: impl IntoIterator<Item = TraceEvent>) -> Vec<String> {
    let mut printed: BTreeMap<u32, Vec<String>> = BTreeMap::new();
    for event in events {
        if let TraceEventKind::Printed { node, line } = event.what {
            printed.entry(node).or_default().push(line);
        }
    }
    let mut problems = Problems::default();
    for (node, lines) in &printed {
        for (place, line) in lines.iter().enumerate().filter(|(_, line)| is_exception(line)) {
            let sentence = format!("printed to stderr: {}", printable(line, 200));
            problems.add_with_details(*node, &sentence, || stack(lines, place));
        }
    }
    problems.lines().into_iter().take(MAX_EXCEPTIONS).collect()
}

/// A line that ends with a colon, such as Python's `Exception in thread Thread-1:`, only announces
/// an exception.
fn is_exception(line: &str) -> bool {
    names_error(line) && !is_stack_line(line) && !line.ends_with(':')
}

fn is_stack_line(line: &str) -> bool {
    line.starts_with(' ')
}

/// Python prints the stack before the exception; Node.js and Java print it afterwards.
fn stack(lines: &[String], place: usize) -> Vec<String> {
    let is_stack = |line: &&String| is_stack_line(line);
    // Python and Node.js underline a part of the line above.
    let has_words = |line: &&String| line.contains(char::is_alphanumeric);
    let after = lines[place + 1..].iter().take_while(is_stack).filter(has_words);
    let mut stack: Vec<_> = after.take(STACK_LINES).collect();
    if stack.is_empty() {
        let before = lines[..place].iter().rev().take_while(is_stack).filter(has_words);
        // A frame of Python has two lines: its place and its code.
        stack.extend(before.take(2));
        stack.reverse();
    }
    stack.into_iter().map(|line| printable(line.trim(), 200)).collect()
}
