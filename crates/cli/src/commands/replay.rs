//! `kvorum replay` replays a link, a saved run, or a trace, and reports what the checkers found.

use std::process::ExitCode;

use anyhow::Result;
use kvorum_diagnosis::{Explanation, explain_stall};
use kvorum_playground::view::{Check, RaftDeviation};
use kvorum_playground::{Playground, ViewSource};
use kvorum_sim::check::{MissingEvidence, Property, WrongStep};
use serde_json::{Value, json};

use crate::files::program_override;
use crate::files::saved_run::{self, OpenedRun, divergence_warning, open};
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

    // The other branches keep their own program, so they say nothing about a fix.
    let other_branches = if program.is_none() { check_other_branches(&shown)? } else { Vec::new() };

    // The state is that of the saved position, but a violation after it counts too.
    if is_rewound && let OpenedRun::Run(whole) = program_override::apply(open(run, true)?, program)?
    {
        return Ok(conclude(&shown, &whole, &other_branches, json));
    }
    Ok(conclude(&shown, &shown, &other_branches, json))
}

/// A branch that isn't the current one.
struct OtherBranch {
    name: String,
    /// The names of the properties that it violates.
    violated: Vec<String>,
}

/// Replays every branch but the current one to its end.
fn check_other_branches(shown: &Playground) -> Result<Vec<OtherBranch>> {
    let mut run = shown.saved_run();
    let current = run.archive.current;

    let mut branches = Vec::new();
    for index in (0..run.archive.branches.len()).filter(|index| *index != current) {
        run.archive.current = index;
        let checks = saved_run::replay(run.shown_alone(), true)?.checks();
        let violated = checks.iter().filter(|check| check.is_violated());
        branches.push(OtherBranch {
            name: run.archive.branches[index].name.clone(),
            violated: violated.map(|check| check.property.to_string()).collect(),
        });
    }
    Ok(branches)
}

/// Whether the run continues after its current position.
fn has_future(playground: &Playground) -> bool {
    let archive = playground.archive();
    let branch = archive.branches.get(archive.current);
    branch.is_some_and(|branch| branch.shown != branch.played || branch.done.is_some())
}

/// Prints the state of `shown` and the checks of `whole`, which is the same run at its end.
fn conclude(
    shown: &Playground,
    whole: &Playground,
    other_branches: &[OtherBranch],
    json: bool,
) -> ExitCode {
    let broken: Vec<_> = other_branches.iter().filter(|it| !it.violated.is_empty()).collect();
    let step_verdict = judge_harmless_step(whole);
    let inconclusive =
        step_verdict.and_then(StepVerdict::missing_evidence).or_else(|| nothing_checked(whole));
    let is_step_fatal = step_verdict == Some(StepVerdict::Fails);

    if json {
        let mut object = to_json(shown, whole);
        object["inconclusive"] = json!(inconclusive.as_ref().map(checks::missing_to_json));
        if !other_branches.is_empty() {
            let to_json = |it: &OtherBranch| json!({ "name": it.name, "violated": it.violated });
            object["other_branches"] = other_branches.iter().map(to_json).collect();
        }
        say!("{object}");
    } else {
        print(format_args!("{}", to_text(shown, whole)));
        if is_step_fatal {
            say!("{}: No property was violated, but Raft forbids this step.", bad("FAILED"));
        }
        for OtherBranch { name, violated } in &broken {
            say!("{}: The branch “{name}” violates {}.", bad("FAILED"), violated.join(", "));
        }
        inconclusive.iter().for_each(checks::print_inconclusive);
    }

    let has_failed = !has_no_violation(whole) || is_step_fatal || !broken.is_empty();
    checks::exit_status(has_failed, inconclusive.is_some())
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
