//! `kvorum replay` replays a link, a saved run, or a trace, and reports what the checkers found.

use std::process::ExitCode;

use kvorum_diagnosis::{Explanation, explain_stall};
use kvorum_playground::view::{Check, RaftDeviation};
use kvorum_playground::{Playground, ViewSource};
use kvorum_sim::check::{MissingEvidence, Property, WrongStep};
use serde_json::{Value, json};

use crate::files::program_override;
use crate::files::saved_run::{OpenedRun, divergence_warning, open};
use crate::output::exit::CommandResult;
use crate::output::{bad, print, say};
use crate::report::checks;
use crate::report::run::{
    Report, add_checks_json, describe_position, has_no_violation, node_line, state_to_json,
};
use crate::report::step_verdict::StepVerdict;
use crate::report::wrong_step::{ExplainedStep, format_source_lines, with_explanation};

/// Replays a run or a trace, prints the result, and exits with the status of its checks.
pub(crate) fn replay(run: &str, program: Option<&str>, end: bool, json: bool) -> CommandResult {
    let opened = open(run, end)?;
    let is_rewound = matches!(&opened, OpenedRun::Run(shown) if has_future(shown));
    let shown = match program_override::apply(opened, program)? {
        OpenedRun::Run(playground) => playground,
        OpenedRun::Trace(trace) => return Ok(Report::new(trace.at_end()).conclude(json)),
    };

    // The state is that of the saved position, but a violation after it counts too.
    if is_rewound && let OpenedRun::Run(whole) = program_override::apply(open(run, true)?, program)?
    {
        return Ok(conclude(&shown, &whole, json));
    }
    Ok(conclude(&shown, &shown, json))
}

/// Whether the run continues after its current position.
fn has_future(playground: &Playground) -> bool {
    let archive = playground.archive();
    let branch = archive.branches.get(archive.current);
    branch.is_some_and(|branch| branch.shown != branch.played || branch.done.is_some())
}

/// Prints the state of `shown` and the checks of `whole`, which is the same run at its end.
fn conclude(shown: &Playground, whole: &Playground, json: bool) -> ExitCode {
    let step_verdict = judge_harmless_step(whole);
    let inconclusive =
        step_verdict.and_then(StepVerdict::missing_evidence).or_else(|| nothing_checked(whole));
    let is_step_fatal = step_verdict == Some(StepVerdict::Fails);

    if json {
        let mut object = to_json(shown, whole);
        object["inconclusive"] = json!(inconclusive.as_ref().map(checks::missing_to_json));
        say!("{object}");
    } else {
        print(format_args!("{}", to_text(shown, whole)));
        if is_step_fatal {
            say!("{}: No property was violated, but Raft forbids this step.", bad("FAILED"));
        }
        inconclusive.iter().for_each(checks::print_inconclusive);
    }
    checks::exit_status(!has_no_violation(whole) || is_step_fatal, inconclusive.is_some())
}

/// Explains why a run proves nothing, if no checker has seen any evidence in it.
fn nothing_checked(playground: &Playground) -> Option<MissingEvidence> {
    if playground.checks().iter().any(Check::has_evidence) {
        return None;
    }
    Some(MissingEvidence {
        reason: "no property could be checked".to_owned(),
        advice: "Let the cluster run for longer before you save it.",
    })
}

/// Judges the run's wrong step, if it has one that didn't lead to a violation.
fn judge_harmless_step(playground: &Playground) -> Option<StepVerdict> {
    if !has_no_violation(playground) {
        return None;
    }
    let step = playground.forbidden_step()?;

    // A run doesn't say whether its program is meant to survive a restart.
    let must_survive_restarts = false;
    Some(StepVerdict::of(&step, &playground.program()?.source, must_survive_restarts))
}

fn to_json(shown: &Playground, whole: &Playground) -> Value {
    let mut object = state_to_json(shown);
    object["digest"] = json!(shown.digest().to_string());
    object["modified"] = json!(shown.view().summary.modified.to_string());

    add_checks_json(whole, &mut object);
    let wrong_step = whole.forbidden_step().map(|step| explain_step(whole, &step).to_json());
    object["wrong_step"] = json!(wrong_step);
    if let Some(stall) = diagnose_stall(whole) {
        object["stall"] = with_explanation(json!({}), &stall);
    }
    if let Some(event) = whole.differs_from() {
        object["differs_from_event"] = json!(event);
    }
    object
}

fn to_text(shown: &Playground, whole: &Playground) -> String {
    let view = shown.view();
    let mut text = format!("{}\ndigest {}\n", describe_position(shown), shown.digest());
    if let Some(warning) = divergence_warning(whole) {
        text += &format!("{warning}\n");
    }
    if shown.is_paper() {
        text += "Raft as in Figure 2 of the paper\n";
    }
    if view.summary.modified != RaftDeviation::No {
        text += &format!("modified: {}\n", view.summary.modified);
    }
    text.extend(view.nodes.iter().map(|node| node_line(node, true)));

    if whole.instant() != shown.instant() {
        text += &format!("checked to the end of the run, {}\n", describe_position(whole));
    }
    text += &checks::to_text(&whole.check_results());

    if let Some(stall) = diagnose_stall(whole) {
        text += "possible causes of the stall:\n";
        text += &format_source_lines(Vec::new(), &stall, None);
    }
    if let Some(step) = whole.forbidden_step() {
        text += &explain_step(whole, &step).to_text();
    }
    text
}

/// Looks for the reasons why the cluster stopped making progress. Returns `None` if liveness wasn't
/// violated, if a wrong step already explains the stall, or if no cause was found.
fn diagnose_stall(playground: &Playground) -> Option<Explanation> {
    let is_stall =
        |check: &Check| check.property == Property::Liveness.name() && check.is_violated();
    if !playground.checks().iter().any(is_stall) {
        return None;
    }

    let stall = explain_stall(playground.recording(), playground.view().clock.events);
    if stall.causes.is_empty() { None } else { Some(stall) }
}

fn explain_step(playground: &Playground, step: &WrongStep) -> ExplainedStep {
    ExplainedStep::new(step, playground.recording(), playground.view().clock.events)
}
