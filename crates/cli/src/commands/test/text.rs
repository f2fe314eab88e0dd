//! The report as people read it: the verdict first, the commands for the next step last.

use kvorum_determinism::text::counts::counted;
use kvorum_process::fault_injection::format_fault_counts;
use kvorum_sim::check::{CheckResult, CheckResults, MissingEvidence, Property};

use super::narration::{RepeatedMessage, STALL_WINDOW, Stall};
use super::report::{Clock, Failure, KeyEvent, TestReport};
use crate::bug_search::format_size;
use crate::output::{bad, good};
use crate::report::wrong_step::{ExplainedStep, SourceLine, format_source_lines};

/// How many unreached lines are quoted. The others get only their numbers.
const MAX_QUOTED_LINES: usize = 8;

pub(super) fn plain(report: &TestReport) -> String {
    let (verdict, rest) = verdict_and_details(report);
    format!("{verdict}{rest}")
}

pub(super) fn colored(report: &TestReport) -> String {
    match verdict_and_details(report) {
        (verdict @ "ok", rest) => format!("{}{rest}", good(verdict)),
        (verdict, rest) => format!("{}{rest}", bad(verdict)),
    }
}

/// Replaces the characters that a terminal would interpret or that XML can't hold. A report may
/// contain them because it quotes the program's output.
pub(super) fn printable(text: &str) -> String {
    let is_unsafe = |character: char| match character {
        '\n' | '\t' => false,
        '\u{fffe}' | '\u{ffff}' => true,
        _ => character.is_control(),
    };
    text.replace(is_unsafe, "\u{fffd}")
}

/// Formats the report. The verdict, such as `ok`, is returned separately so that it can be colored.
fn verdict_and_details(report: &TestReport) -> (&'static str, String) {
    let (verdict, mut text) = headline(report);
    if report.has_fatal_step() {
        text += "No property was violated in these runs, but a step like this can violate one.\n";
    } else if report.warning().is_some() {
        text += "No property was violated. To make this step fail the test, use --strict.\n";
    }
    if let Some(step) = &report.wrong_step {
        text += &format!("\n{}", step.to_text());
    }

    text += &format!("\ntested in {} time: {}\n", report.clock, report.extent.text);
    text += &format!("{}\n", format_fault_counts(&report.faults));
    text.extend(report.performance.as_ref().map(ToString::to_string));
    text += &describe_checks(report);
    text.extend(report.unreached_lines.as_deref().map(describe_unreached));

    // Omit the fields after an error in the program, which may be why they weren't found.
    let is_program_error =
        report.failure.as_ref().is_some_and(|failure| failure.property == "program");
    if !is_program_error && let Some(layout) = &report.layout {
        text += &format!("{layout}\n");
    }
    text.extend(report.notes.iter().map(|note| format!("note: {note}\n")));
    (verdict, printable(&(text + &next_steps(report))))
}

/// Returns the verdict and the rest of its line. For a failure, the timeline follows that line.
fn headline(report: &TestReport) -> (&'static str, String) {
    let warning = report.warning().map(ExplainedStep::to_headline);
    let (verdict, mut text) = match (&report.failure, &report.inconclusive, warning) {
        (Some(failure), ..) => ("FAILED", describe_failure(failure)),
        (None, _, Some(warning)) if report.has_fatal_step() => ("FAILED", format!(": {warning}\n")),
        (None, Some(MissingEvidence { reason, advice }), warning) => {
            let warning = warning.map(|warning| format!(" {warning}.")).unwrap_or_default();
            ("INCONCLUSIVE", format!(": {reason}. {advice}{warning}\n"))
        }
        (None, None, Some(warning)) => {
            ("ok", format!(": no violation was found, but {warning}{}\n", unchecked_suffix(report)))
        }
        (None, None, None) => {
            ("ok", format!(": no violation was found{}\n", unchecked_suffix(report)))
        }
    };

    // Don't name the part if the test is inconclusive, because the reason may concern another one.
    if let Some(part) = report.part
        && report.inconclusive.is_none()
    {
        text = format!(" in {part}{text}");
    }
    (verdict, text)
}

/// Lists the properties that held, or the other violated ones if the test failed, and then the ones
/// that weren't checked.
fn describe_checks(report: &TestReport) -> String {
    let mut text = String::new();
    for (property, check_result) in &report.check_results {
        match (check_result, &report.failure) {
            (CheckResult::Holds { .. }, None) => text += &format!("{property}: {check_result}\n"),
            (CheckResult::Broken { .. }, Some(first)) if first.property != *property => {
                text += &format!("also violated: {property}\n");
            }
            _ => {}
        }
    }
    text += &match report.failure {
        Some(_) => list_unchecked(&report.check_results),
        None => describe_unchecked(&report.check_results),
    };
    text
}

/// Lists what a passing test didn't check, for the end of its first line. Empty if it checked
/// everything.
fn unchecked_suffix(report: &TestReport) -> String {
    let mut unchecked: Vec<String> =
        unchecked_properties(&report.check_results).map(str::to_owned).collect();
    let linearizability = Property::Linearizability.name();
    if report.undecided_runs > 0 && unchecked.iter().all(|name| name != linearizability) {
        let runs = counted(report.undecided_runs, "run", "runs");
        unchecked.push(format!("{linearizability} in {runs}"));
    }
    if report.skips_restarts {
        unchecked.push("restarts".to_owned());
    }
    if unchecked.is_empty() {
        String::new()
    } else {
        format!("; not checked: {}", unchecked.join(", "))
    }
}

fn unchecked_properties(check_results: &CheckResults) -> impl Iterator<Item = &'static str> {
    let missing =
        check_results.iter().filter(|(_, check_result)| check_result.missing_evidence().is_some());
    missing.map(|(property, _)| *property)
}

/// Describes a violation and the events that led to it. The text continues the verdict's line.
fn describe_failure(failure: &Failure) -> String {
    let Failure { property, at, how, events, earlier_actions, sizes, stall } = failure;
    let mut text = format!(": {property} was violated at {at}: {how}\n");
    if let Some((before, after)) = sizes {
        let from = if before.actions > after.actions {
            format!(" (from {})", counted(before.actions as u64, "action", "actions"))
        } else {
            String::new()
        };
        text += &format!("shrunk to {}{from}:\n", format_size(*after));
    }
    if *earlier_actions > 0 {
        let earlier = counted(*earlier_actions as u64, "earlier action", "earlier actions");
        text += &format!("{:11}({earlier})\n", "");
    }

    // Collapse repeats, because a program that counts ticks needs several timeouts per election.
    for identical in events.chunk_by(|one, next| (one.at, &one.text) == (next.at, &next.text)) {
        let KeyEvent { at, text: event } = &identical[0];
        let times = if identical.len() > 1 {
            format!(" ({} times)", identical.len())
        } else {
            String::new()
        };
        let time = at.map(|at| at.to_string()).unwrap_or_default();
        text += &format!("{time:>9}  {event}{times}\n");
    }
    text.extend(stall.as_ref().map(describe_stall));
    text
}

/// Describes the nodes' final states, the messages that kept repeating, and the likely causes.
fn describe_stall(Stall { nodes, repeated, split_votes, explanation }: &Stall) -> String {
    let mut text = "\nat the end:\n".to_owned();
    text.extend(nodes.iter().map(|(node, state)| format!("  {node}  {state}\n")));
    if *split_votes > 0 {
        let votes = counted(*split_votes, "split vote", "split votes");
        text +=
            &format!("{votes}: several candidates ran in the same term, and none won a majority\n");
    }
    text += &if repeated.is_empty() {
        format!("no messages kept repeating in the last {STALL_WINDOW}\n")
    } else {
        format!("these messages kept repeating in the last {STALL_WINDOW}:\n")
    };
    for RepeatedMessage { times, from, to, text: message } in repeated {
        text += &format!("{times:>6} times  {from} -> {to} {message}\n");
    }
    text + &format_source_lines(Vec::new(), explanation, None)
}

/// Lists the unchecked properties, with one line per reason. Advice that several reasons share
/// appears only after the last of them.
fn describe_unchecked(check_results: &CheckResults) -> String {
    let mut groups: Vec<(&MissingEvidence, Vec<&str>)> = Vec::new();
    for (property, check_result) in check_results {
        let Some(missing) = check_result.missing_evidence() else { continue };
        match groups.iter_mut().find(|(known, _)| *known == missing) {
            Some((_, properties)) => properties.push(property),
            None => groups.push((missing, vec![property])),
        }
    }

    let mut text = String::new();
    for (index, (MissingEvidence { reason, advice }, properties)) in groups.iter().enumerate() {
        text += &format!("not checked: {}: {reason}\n", properties.join(", "));
        if groups[index + 1..].iter().all(|(later, _)| later.advice != *advice) {
            text += &format!("  {advice}\n");
        }
    }
    text
}

/// Lists the unchecked properties of a failed test. No reasons are needed, because the failure
/// ended the test early.
fn list_unchecked(check_results: &CheckResults) -> String {
    match unchecked_properties(check_results).collect::<Vec<_>>().join(", ").as_str() {
        "" => String::new(),
        properties => format!("not checked before the failure: {properties}\n"),
    }
}

/// Quotes the first few lines that were never executed, and lists the rest by number.
fn describe_unreached(lines: &[SourceLine]) -> String {
    if lines.is_empty() {
        return "Every line of the program was executed.\n".to_owned();
    }
    let count = counted(lines.len() as u64, "line", "lines");
    let mut text = format!("{count} had code that was never executed:\n");
    let (quoted, others) = lines.split_at(lines.len().min(MAX_QUOTED_LINES));
    text.extend(quoted.iter().map(|line| format!("{:>6}:  {}\n", line.place(), line.text)));
    if !others.is_empty() {
        // A file is named only before the first of its lines.
        let number = |(previous, line): (&SourceLine, &SourceLine)| {
            if previous.file == line.file { line.number.to_string() } else { line.place() }
        };
        let numbers: Vec<_> = lines[quoted.len() - 1..].iter().zip(others).map(number).collect();
        text += &format!("   and {}\n", numbers.join(", "));
    }
    text
}

/// Suggests the commands that open the saved run and repeat the test, where they apply.
fn next_steps(report: &TestReport) -> String {
    let mut lines = String::new();
    if let Some(command) = report.open_command() {
        lines += &format!("\nWatch it in the app: {command}");
    }

    let label = match report.clock {
        Clock::Simulated => "Repeat it",
        Clock::Real => "Rerun with the same faults",
    };
    if report.failure.is_some() || report.wrong_step.is_some() {
        lines += &format!("\n{label}: {}", report.repeat);
    }
    if lines.is_empty() { lines } else { lines + "\n" }
}
