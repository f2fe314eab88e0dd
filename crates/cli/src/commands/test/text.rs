//! The report as people read it: the verdict first, the commands for the next step last.

use kvorum_determinism::text::counts::counted;
use kvorum_process::fault_injection::faults_in_words;
use kvorum_sim::check::{Judgment, Judgments, MissingEvidence, Property};

use super::narration::{LAST_STRETCH, RepeatedMessage, Stall};
use super::report::{Clock, Failure, KeyEvent, TestReport};
use crate::bug_search::size_in_words;
use crate::output::{bad, good};
use crate::report::wrong_step::{ExplainedStep, SourceLine, lines_in_words};

/// How many unreached lines are quoted. The others get only their numbers.
const MAX_QUOTED_LINES: usize = 8;

pub(super) fn plain(report: &TestReport) -> String {
    let (word, rest) = parts(report);
    format!("{word}{rest}")
}

pub(super) fn colored(report: &TestReport) -> String {
    match parts(report) {
        (word @ "ok", rest) => format!("{}{rest}", good(word)),
        (word, rest) => format!("{}{rest}", bad(word)),
    }
}

/// Replaces the characters that a terminal would interpret, or that XML can't hold. A report quotes
/// programs.
pub(super) fn printable(text: &str) -> String {
    let is_unsafe = |letter: char| match letter {
        '\n' | '\t' => false,
        '\u{fffe}' | '\u{ffff}' => true,
        _ => letter.is_control(),
    };
    text.replace(is_unsafe, "\u{fffd}")
}

/// The word of the verdict, and all that follows it.
fn parts(report: &TestReport) -> (&'static str, String) {
    let warning = report.warning().map(ExplainedStep::to_headline);
    let (word, mut text) = match (&report.failure, &report.inconclusive, warning) {
        (Some(failure), ..) => ("FAILED", describe(failure)),
        (None, _, Some(warning)) if report.is_strict => ("FAILED", format!(": {warning}\n")),
        (None, Some(MissingEvidence { reason, advice }), warning) => {
            let warning = warning.map(|warning| format!(" {warning}.")).unwrap_or_default();
            ("INCONCLUSIVE", format!(": {reason}. {advice}{warning}\n"))
        }
        (None, None, Some(warning)) => {
            ("ok", format!(": no violation was found, but {warning}{}\n", reservations(report)))
        }
        (None, None, None) => ("ok", format!(": no violation was found{}\n", reservations(report))),
    };
    // The reason of an inconclusive test of a lab may be about another part.
    if let Some(part) = report.part
        && report.inconclusive.is_none()
    {
        text = format!(" in {part}{text}");
    }
    if report.warning().is_some() {
        text += if report.is_strict {
            "No property was violated, but this step fails the test because you used --strict.\n"
        } else {
            "No property was violated. To make this step fail the test, use --strict.\n"
        };
    }
    if let Some(step) = &report.wrong_step {
        text += &format!("\n{}", step.to_text());
    }
    text += &format!("\ntested in {} time: {}\n", report.clock, report.extent.0);
    text += &format!("{}\n", faults_in_words(&report.faults));
    text.extend(report.performance.as_ref().map(ToString::to_string));
    for (property, judgment) in &report.judgments {
        match (judgment, &report.failure) {
            (Judgment::Holds { .. }, None) => text += &format!("{property}: {judgment}\n"),
            (Judgment::Broken { .. }, Some(first)) if first.property != *property => {
                text += &format!("also violated: {property}\n");
            }
            _ => {}
        }
    }
    text += &match report.failure {
        Some(_) => not_judged_yet(&report.judgments),
        None => not_judged(&report.judgments),
    };
    text.extend(report.unreached_lines.as_deref().map(unreached));
    // The error of a program may be the reason why its fields were not found.
    let has_failed = report.failure.as_ref().is_some_and(|failure| failure.property == "program");
    if !has_failed && let Some(layout) = &report.layout {
        text += &format!("{layout}\n");
    }
    text.extend(report.notes.iter().map(|note| format!("note: {note}\n")));
    (word, printable(&(text + &next_steps(report))))
}

/// The end of the first line of a test that passes without having judged everything.
fn reservations(report: &TestReport) -> String {
    let mut open: Vec<String> = unjudged(&report.judgments).map(str::to_owned).collect();
    let linearizability = Property::Linearizability.name();
    if report.undecided_runs > 0 && open.iter().all(|name| name != linearizability) {
        let runs = counted(report.undecided_runs, "run", "runs");
        open.push(format!("{linearizability} in {runs}"));
    }
    if open.is_empty() { String::new() } else { format!("; not judged: {}", open.join(", ")) }
}

fn unjudged(judgments: &Judgments) -> impl Iterator<Item = &'static str> {
    let missing = judgments.iter().filter(|(_, judgment)| judgment.missing_evidence().is_some());
    missing.map(|(property, _)| *property)
}

fn describe(failure: &Failure) -> String {
    let Failure { property, at, how, events, earlier_actions, sizes, stall } = failure;
    let mut text = format!(": {property} was violated at {at}: {how}\n");
    if let Some((before, after)) = sizes {
        let from = if before.actions > after.actions {
            format!(" (from {})", counted(before.actions as u64, "action", "actions"))
        } else {
            String::new()
        };
        text += &format!("shrunk to {}{from}:\n", size_in_words(*after));
    }
    if *earlier_actions > 0 {
        let earlier = counted(*earlier_actions as u64, "earlier action", "earlier actions");
        text += &format!("{:11}({earlier})\n", "");
    }
    // A program that counts ticks needs several timeouts for one election.
    for same in events.chunk_by(|one, next| (one.at, &one.text) == (next.at, &next.text)) {
        let KeyEvent { at, text: event } = &same[0];
        let times = if same.len() > 1 { format!(" ({} times)", same.len()) } else { String::new() };
        text +=
            &format!("{:>9}  {event}{times}\n", at.map(|at| at.to_string()).unwrap_or_default());
    }
    text.extend(stall.as_ref().map(describe_stall));
    text
}

fn describe_stall(Stall { nodes, repeated, split_votes, explanation }: &Stall) -> String {
    let mut text = "\nat the end:\n".to_owned();
    text.extend(nodes.iter().map(|(node, state)| format!("  {node}  {state}\n")));
    if *split_votes > 0 {
        let votes = counted(*split_votes, "split vote", "split votes");
        text +=
            &format!("{votes}: several candidates ran in the same term, and none won a majority\n");
    }
    text += &if repeated.is_empty() {
        format!("no messages kept repeating in the last {LAST_STRETCH}\n")
    } else {
        format!("these messages kept repeating in the last {LAST_STRETCH}:\n")
    };
    for RepeatedMessage { times, from, to, text: message } in repeated {
        text += &format!("{times:>6} times  {from} -> {to} {message}\n");
    }
    text + &lines_in_words(Vec::new(), explanation, None)
}

/// A line for each reason, with its properties. Each advice comes once.
fn not_judged(judgments: &Judgments) -> String {
    let mut groups: Vec<(&MissingEvidence, Vec<&str>)> = Vec::new();
    for (property, judgment) in judgments {
        let Some(missing) = judgment.missing_evidence() else { continue };
        match groups.iter_mut().find(|(known, _)| *known == missing) {
            Some((_, properties)) => properties.push(property),
            None => groups.push((missing, vec![property])),
        }
    }
    let mut text = String::new();
    for (place, (MissingEvidence { reason, advice }, properties)) in groups.iter().enumerate() {
        text += &format!("not judged: {}: {reason}\n", properties.join(", "));
        if groups[place + 1..].iter().all(|(later, _)| later.advice != *advice) {
            text += &format!("  {advice}\n");
        }
    }
    text
}

/// One line without reasons: the failure has ended the test before these properties had evidence.
fn not_judged_yet(judgments: &Judgments) -> String {
    match unjudged(judgments).collect::<Vec<_>>().join(", ").as_str() {
        "" => String::new(),
        properties => format!("not judged before the failure: {properties}\n"),
    }
}

fn unreached(lines: &[SourceLine]) -> String {
    if lines.is_empty() {
        return "Every line of the program was executed.\n".to_owned();
    }
    let count = counted(lines.len() as u64, "line", "lines");
    let mut text = format!("{count} had code that was never executed:\n");
    let (quoted, others) = lines.split_at(lines.len().min(MAX_QUOTED_LINES));
    text.extend(quoted.iter().map(|line| format!("{:>6}:  {}\n", line.place(), line.text)));
    if !others.is_empty() {
        // A file is named only before the first of its lines.
        let number = |(before, line): (&SourceLine, &SourceLine)| {
            if before.file == line.file { line.number.to_string() } else { line.place() }
        };
        let numbers: Vec<_> = lines[quoted.len() - 1..].iter().zip(others).map(number).collect();
        text += &format!("   and {}\n", numbers.join(", "));
    }
    text
}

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
