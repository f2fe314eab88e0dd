//! `kvorum swarm` runs a range of seeds on all cores. For each finding, it prints a command that
//! replays the run. It can also shrink the first finding, save it, and print a link to it.

mod arguments;
mod output;
mod totals;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use anyhow::{Context, Error, Result, anyhow};
use kvorum_playground::Archive;
use kvorum_process::system::interrupt;
use kvorum_search::ShrunkRun;
use kvorum_sim::check::MissingEvidence;
use kvorum_sim::program::layout::Layout;

use self::totals::{Totals, run_seeds};
use crate::bug_search::{Plan, bookmark_at_end, bookmark_at_violation};
use crate::files::output::{OutputOption, inputs_of_command};
use crate::output::exit::CommandResult;
use crate::output::say;
use crate::report::checks;
use crate::report::step_verdict::StepVerdict;
use crate::report::wrong_step::ExplainedStep;

pub(crate) use self::arguments::{FindingArgs, SearchArgs, choose_faults, parse_property};

struct SwarmResult {
    totals: Totals,
    /// Whether there was a finding and the user asked to shrink it or link to it.
    tried_shrinking: bool,
    /// The first finding, up to its violation. `None` if it wasn't requested or violates nothing.
    shrunk: Option<ShrunkRun>,
    /// The URL fragment that opens `shrunk`. The app can't run processes, so they get no link.
    link: Option<String>,
    /// Which fields of a JavaScript program hold Raft's state.
    layout: Option<Layout>,
    /// The wrong steps that were explained, by seed.
    explained: BTreeMap<u64, ExplainedStep>,
    /// What the wrong step in [`Totals::warning`] means for the search.
    step_verdict: Option<StepVerdict>,
}

impl SwarmResult {
    fn has_failed(&self) -> bool {
        !self.totals.findings.is_empty() || self.step_verdict == Some(StepVerdict::Fails)
    }

    /// Returns the reason why a search without findings doesn't count as a pass, if there is one.
    fn inconclusive(&self) -> Option<MissingEvidence> {
        if self.has_failed() {
            return None;
        }
        if self.totals.remaining_seeds.is_some() {
            return Some(interrupt::missing_evidence());
        }
        self.totals.checked.missing_evidence().or_else(|| self.step_verdict?.missing_evidence())
    }
}

/// Runs the seeds and prints the findings.
pub(crate) fn swarm(args: &SearchArgs, flags: FindingArgs) -> CommandResult {
    if let Some(file) = &args.save {
        let inputs = args.on.as_deref().map(inputs_of_command).unwrap_or_default();
        OutputOption::Save.check(file, inputs.iter().chain(&args.program).chain(&args.mapping))?;
    }

    let (plan, seeds) = args.plan_and_seeds()?;
    let result = search(&plan, &seeds, args, flags)?;

    let replay_command = |seed| args.replay_command(seed);
    if flags.json {
        say!("{}", output::to_json(&result, replay_command));
    } else {
        output::print_text(&result, args, flags, replay_command);
    }
    Ok(checks::exit_status(result.has_failed(), result.inconclusive().is_some()))
}

/// Runs the seeds, and then shrinks and saves the first finding if the user asked for that. Fails
/// if a process violates the protocol or isn't deterministic.
fn search(
    plan: &Plan,
    seeds: &Range<u64>,
    args: &SearchArgs,
    flags: FindingArgs,
) -> Result<SwarmResult> {
    let with_replay_command = |why: &Error, seed| {
        anyhow!("{why:#}\nTo repeat this run, use: {}", args.replay_command(seed))
    };
    let totals = run_seeds(plan, seeds, flags.stops_at_first_finding());
    if let Some((seed, why)) = &totals.protocol_error {
        return Err(with_replay_command(why, *seed));
    }

    // The remaining steps use the first finding, or the first seed's run if nothing was found.
    let sample = totals.findings.first().or(totals.first_run.as_ref());
    let seed = sample.map_or(seeds.start, |report| report.seed);
    let with_sample_command = |why: Error| with_replay_command(&why, seed);
    if let Some(report) = sample {
        plan.check_determinism(report).map_err(with_sample_command)?;
    }

    let to_shrink = if flags.shrink || flags.link { totals.findings.first() } else { None };
    let tried_shrinking = to_shrink.is_some();
    let shrunk = match to_shrink {
        Some(report) => {
            let (_, recording) = plan.record(seed);
            plan.shrink(report, &recording, flags.shrink, None).map_err(with_sample_command)?
        }
        None => None,
    };

    if let Some(file) = &args.save {
        let end = shrunk
            .as_ref()
            .map_or_else(|| bookmark_at_end(plan.record(seed)), bookmark_at_violation);
        let trace = plan.trace(&end).map_err(with_sample_command)?;
        let text = trace.unwrap_or_else(|| Archive::from(end).to_string());
        OutputOption::Save.write(file, [text])?;
    }

    let explained = explain_wrong_steps(plan, &totals);
    let link = match &shrunk {
        Some(shrunk) if args.on.is_none() => {
            let fragment = bookmark_at_violation(shrunk).try_to_fragment();
            Some(
                fragment
                    .context("The finding doesn't fit in a link")
                    .map_err(with_sample_command)?,
            )
        }
        _ => None,
    };
    let harmless_step = totals.warning.as_ref().and_then(|report| report.wrong_step.as_ref());
    let step_verdict = harmless_step.and_then(|step| StepVerdict::in_search(step, plan));
    let layout = plan.layout();
    Ok(SwarmResult { totals, tried_shrinking, shrunk, link, layout, explained, step_verdict })
}

/// Explains a JavaScript program's wrong steps, by seed. An explanation takes two more runs, so we
/// explain only the first step on each source line, plus the last finding, which ends the output.
fn explain_wrong_steps(plan: &Plan, totals: &Totals) -> BTreeMap<u64, ExplainedStep> {
    let mut explained = BTreeMap::new();
    if plan.engine.is_some() {
        return explained;
    }

    let last_seed = totals.findings.last().map(|report| report.seed);
    let mut seen_lines = BTreeSet::new();
    for report in totals.findings.iter().chain(&totals.warning) {
        let Some(step) = &report.wrong_step else { continue };
        let Some((line, _)) = step.lines.first() else { continue };
        let is_new_line = seen_lines.insert(*line);
        if is_new_line || Some(report.seed) == last_seed {
            let (_, recording) = plan.record(report.seed);
            explained.insert(report.seed, ExplainedStep::new(step, &recording, report.events));
        }
    }
    explained
}
