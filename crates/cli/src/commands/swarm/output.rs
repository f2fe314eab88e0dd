//! Prints the result of `kvorum swarm` as text or JSON.

use kvorum_determinism::text::counts::counted;
use kvorum_diagnosis::Explanation;
use kvorum_search::{Report, ShrunkRun};
use kvorum_sim::cluster::Action;
use serde_json::{Value, json};

use super::{FindingArgs, SearchArgs, SwarmResult};
use crate::bug_search::{
    format_extent, format_size, layout_to_json, search_notes, size_to_json, whole_seconds,
};
use crate::output::{print, say};
use crate::report::wrong_step::ExplainedStep;
use crate::report::{checks, wrong_step};

pub(super) fn to_json(result: &SwarmResult, replay_command: impl Fn(u64) -> String) -> Value {
    let SwarmResult { totals, shrunk, link, layout, explained, .. } = result;
    let run_to_json = |report: &Report| {
        let step = match explained.get(&report.seed) {
            Some(step) => Some(step.to_json()),
            None => report.wrong_step.as_ref().map(|step| wrong_step::to_json(step, None)),
        };
        json!({
            "seed": report.seed,
            "finding": report.finding.map(|finding| finding.to_string()),
            "wrong_step": step,
            "replay": replay_command(report.seed),
        })
    };
    let shrunk_to_json = |shrunk: &ShrunkRun| {
        json!({
            "violation": shrunk.violation.to_string(),
            "wrong_step": ExplainedStep::of_shrunk(shrunk).map(|step| step.to_json()),
            "at_us": shrunk.shown.at.as_micros(),
            "digest": shrunk.digest.to_string(),
            "before": size_to_json(shrunk.before),
            "after": size_to_json(shrunk.after),
            "tries": shrunk.tries,
            "link": link,
        })
    };

    json!({
        "runs": totals.runs,
        "interrupted": totals.remaining_seeds.is_some(),
        "events": totals.events,
        "cluster_seconds": whole_seconds(totals.lasted),
        "findings": totals.findings.iter().map(run_to_json).collect::<Vec<_>>(),
        "small": shrunk.as_ref().map(shrunk_to_json),
        "warning": totals.warning.as_ref().map(run_to_json),
        "fields": layout.as_ref().map(layout_to_json),
        "judgments": checks::to_json(&totals.checked.check_results),
        "ignored_violations": totals.checked.ignored_violations,
        "undecided_runs": totals.checked.undecided_runs,
        "inconclusive": result.inconclusive().as_ref().map(checks::missing_to_json),
    })
}

/// Prints the findings, the shrunk run, and how to continue the search if it was interrupted.
pub(super) fn print_text(
    result: &SwarmResult,
    args: &SearchArgs,
    flags: FindingArgs,
    replay_command: impl Fn(u64) -> String,
) {
    print_findings(result, replay_command);

    if let Some(shrunk) = &result.shrunk {
        print_shrunk(shrunk, flags, result.link.as_deref(), args);
    } else if result.tried_shrinking {
        say!(
            "The nodes disagree, but no property was violated, so there's nothing to shrink or \
             link to."
        );
    }

    if let Some(seeds) = &result.totals.remaining_seeds {
        say!("To continue the interrupted search, run it again with `--seeds {seeds:?}`.");
    }
}

/// Prints each finding with the command that replays it, followed by a summary of the search.
fn print_findings(result: &SwarmResult, replay_command: impl Fn(u64) -> String) {
    let SwarmResult { totals, tried_shrinking, layout, explained, .. } = result;
    let findings = &totals.findings;
    let format_step = |seed, step| match explained.get(&seed) {
        Some(explained) => explained.to_text(),
        None => wrong_step::to_text(step, &Explanation::default(), None),
    };

    for report in findings {
        if let Some(finding) = report.finding {
            say!("{}\n  {finding}", replay_command(report.seed));
        }
        // After shrinking, `print_shrunk` prints the wrong step of the shrunk run instead.
        if !*tried_shrinking && let Some(step) = &report.wrong_step {
            print(format_args!("{}", format_step(report.seed, step)));
        }
    }

    if let Some(layout) = layout {
        say!("{layout}");
    }
    if findings.is_empty() {
        print(format_args!("{}", checks::to_text(&totals.checked.check_results)));
    }
    for note in search_notes(&totals.checked) {
        say!("note: {note}");
    }
    let extent = format_extent(totals.runs, totals.events, totals.lasted);
    say!("{extent}, {}", counted(findings.len() as u64, "finding", "findings"));

    if findings.is_empty()
        && let Some(report) = &totals.warning
        && let Some(step) = &report.wrong_step
    {
        say!(
            "No property was violated, but this run includes a step that Raft forbids:\n{}",
            replay_command(report.seed)
        );
        print(format_args!("{}", format_step(report.seed, step)));
    }
    if let Some(missing) = result.inconclusive() {
        checks::print_inconclusive(&missing);
    }
}

/// Prints the shrunk run's script for `--shrink`, its wrong step, and its link for `--link`.
fn print_shrunk(shrunk: &ShrunkRun, flags: FindingArgs, link: Option<&str>, args: &SearchArgs) {
    if flags.shrink {
        let tries = counted(shrunk.tries.into(), "try", "tries");
        say!("\nshrunk in {tries} to {}", format_size(shrunk.after));
        say!("before shrinking: {}", format_size(shrunk.before));
        let script = to_script(shrunk, args);
        print(format_args!("\n{script}# at {}: {}\n", shrunk.shown.at, shrunk.violation));
    }
    if let Some(step) = ExplainedStep::of_shrunk(shrunk) {
        print(format_args!("\n{}", step.to_text()));
    }
    if flags.link
        && let Some(link) = link
    {
        say!("\nhttp://127.0.0.1:8080/#{link}");
    }
}

/// Formats a shrunk run as a script that fails at the violation. For a custom program, it leaves
/// out the program's source and ends with the command that runs it instead.
fn to_script(shrunk: &ShrunkRun, args: &SearchArgs) -> String {
    let Some(program_flags) = args.program_flags() else { return shrunk.script() };

    let mut shrunk = shrunk.clone();
    shrunk.recording.actions.retain(|timed| !matches!(timed.action, Action::Program { .. }));
    let time_flag = if args.on.is_some() { " --simulated" } else { "" };
    format!("{}# Run it with: kvorum run {program_flags}{time_flag} FILE\n", shrunk.script())
}
