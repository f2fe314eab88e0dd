//! `kvorum test` for a folder of Go: one search for each part of the lab, up to the first that
//! fails.

use std::path::Path;

use anyhow::{Error, Result, bail};
use kvorum_determinism::text::counts::counted;
use kvorum_determinism::text::lists::and_list;
use kvorum_determinism::time::Time;
use kvorum_go::{FailureKind, waiting_places};
use kvorum_process::system::interrupt;
use kvorum_raft::NodeId;
use kvorum_script::recording::replay::step_to_instant;
use kvorum_search::faults::lab;
use kvorum_search::{Fault, MAX_SWARM_NODES, Search, ShrunkRun};
use kvorum_sim::check::{Judgment, Judgments, MissingEvidence, Property, Run};
use kvorum_sim::cluster::{FactKind, Server};
use kvorum_sim::program::Failure as ProgramFailure;
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::module::{ModuleRef, Numbering, Part};

use super::report::{Failure, KeyEvent, LabFinding, TestReport};
use super::simulated::{self, Budget};
use super::{TestArgs, first_failing_part};
use crate::bug_search::Plan;
use crate::files::lab::{LoadedLab, program_of};
use crate::output::note;

/// How many of the last prints before a violation are shown, and as many before the wrong step.
const MAX_PRINTS: usize = 12;

/// A part does not pass if its time was over before so many runs. Even a lab without elections
/// survives the first few dozen.
const MIN_RUNS: u32 = 60;

/// The checks of the course's tests that no judge makes.
const UNJUDGED: &str = "run the lab's own tests too, because Kvorum doesn't check speed, the \
    number and size of RPCs, or the size of the saved state. It also doesn't detect unnecessary \
    term changes, races between goroutines, or extra log entries added by your code (see \
    docs/test-your-system/go.md)";

/// The properties that may break only in the fields that were taken for the log and the commit
/// index.
const OF_FIELDS: [Property; 6] = [
    Property::LeaderAppendOnly,
    Property::LogMatching,
    Property::LeaderCompleteness,
    Property::StateMachineSafety,
    Property::Monotonic,
    Property::AcknowledgedWrites,
];

pub(super) fn test(args: &TestArgs, target: &Path) -> Result<TestReport> {
    if let Some(flag) = args.process_flag() {
        bail!(
            "{flag} only applies to programs that run as separate processes. A folder of Go code \
             runs inside the simulator, so change or remove this flag."
        );
    }
    let lab = LoadedLab::open(target)?;
    interrupt::catch()?;
    let mut program = program_of(&lab.survey, args.part, args.setup.node_count)?;
    let chosen = program.part;
    let parts: Vec<Part> = if args.part.is_some() || chosen == Part::LinKv {
        vec![chosen]
    } else {
        Part::OF_LAB.into_iter().filter(|part| *part <= chosen).collect()
    };
    kvorum_lab::keep_module(&lab.module, ModuleRef { part: lab.survey.program.part, ..program });
    simulated::announce_limits(args);

    let mut report = test_parts(args, &mut program, &parts)?;
    // The last part includes the others, so its runs count for them too.
    if let Some(reason) = too_few_runs(args, &report) {
        let advice = "Use --time-limit to run the test for longer.";
        report.inconclusive = Some(MissingEvidence { reason, advice });
    }
    if !report.has_failed() && chosen != Part::LinKv {
        report.notes.push(UNJUDGED.to_owned());
    }
    report.notes.extend(fields_in_words(&lab.survey.fields, program));
    if program.node_count.is_some() {
        let note = "the node that your program calls n0 appears as the highest-numbered node in \
            this report and in the app"
            .to_owned();
        report.notes.push(note);
    }
    if let Some((part, why)) = lab.survey.missing
        && report.has_passed()
        && args.part.is_none_or(|asked| asked >= part)
    {
        report.inconclusive = Some(MissingEvidence {
            reason: format!(
                "{} passes, but you don't seem to have started {part}: {why}",
                lab.survey.program.part
            ),
            advice: "Use --part to choose the part you're working on.",
        });
    }
    Ok(report)
}

/// The report of the first part that does not pass, or else of the last. `program` loses its log if
/// that was misread.
fn test_parts(args: &TestArgs, program: &mut ModuleRef, parts: &[Part]) -> Result<TestReport> {
    // A later part also tests all that came before, so it gets more of the time.
    let weights = (parts.len() * (parts.len() + 1) / 2) as f64;
    let (mut notes, mut busy_loop) = (Vec::new(), None::<TestReport>);
    // The first search that has named a wrong step, although it has not failed.
    let mut warning = None::<TestReport>;
    let (mut place, mut numbering) = (0, program.numbering);
    loop {
        let tested =
            ModuleRef { part: parts[place], is_strict: busy_loop.is_none(), numbering, ..*program };
        let mut report = test_part(args, tested, (place + 1) as f64 / weights)?;
        if let Some(LabFinding::NotUnderstood(reason)) = &report.lab_finding {
            bail!("{reason}.");
        }
        // Real Go preempts such a loop, so it must not hide the other findings.
        if report.lab_finding == Some(LabFinding::BusyLoop) {
            busy_loop = Some(report);
            continue;
        }
        if is_unconfirmed(&report)
            && let Some(doubt) = report.inconclusive.take()
        {
            let watch =
                report.open_command().map(|command| format!(". To watch that run, use: {command}"));
            notes.push(doubt.reason + &watch.unwrap_or_default());
            numbering = Numbering::without_log();
            match report.wrong_step {
                Some(_) => keep_warning(report, &mut warning, &mut notes),
                None => program.numbering = numbering,
            }
            continue;
        }
        if report.has_passed() && place + 1 < parts.len() {
            // The part of a busy loop has failed, and so have those that include it.
            if busy_loop.is_none() {
                let verdict = too_few_runs(args, &report).unwrap_or_else(|| {
                    format!("{}: no violation in {}", tested.part, report.extent.0)
                });
                note!("{verdict}");
                notes.push(verdict);
                notes.extend(report.notes.iter().map(|note| format!("{}: {note}", tested.part)));
            }
            keep_warning(report, &mut warning, &mut notes);
            place += 1;
            continue;
        }
        match (busy_loop, &report.failure) {
            (Some(busy), None) => {
                let last = tested.part;
                notes.push(format!(
                    "after making that loop sleep, Kvorum found no other failures through {last}"
                ));
                report = busy;
            }
            (Some(busy), Some(_)) => {
                notes.extend(busy.failure.map(|failure| format!("also: {}", failure.how)))
            }
            (None, _) => {}
        }
        if let Some(earlier) = warning
            && report.failure.is_none()
            && report.wrong_step.is_none()
        {
            (report.wrong_step, report.repeat) = (earlier.wrong_step, earlier.repeat);
            // The file of `--save` contains a run of the last search.
            if args.save.is_none() {
                report.recording = earlier.recording;
            }
        }
        // A later search may have failed a part in which its own search found nothing.
        for part in parts.iter().filter(|part| report.has_failed() && Some(**part) >= report.part) {
            notes.retain(|note| !note.starts_with(&format!("{part}: no violation")));
        }
        report.notes.splice(0..0, notes);
        return Ok(report);
    }
}

/// Why a search that has found nothing is no pass. `--runs` may ask for fewer runs on purpose.
fn too_few_runs(args: &TestArgs, report: &TestReport) -> Option<String> {
    let needed = args.runs.map_or(MIN_RUNS, |runs| runs.min(MIN_RUNS));
    let (part, runs) = (report.part?, counted(report.runs, "run", "runs"));
    (report.has_passed() && report.runs < needed.into()).then(|| {
        format!("{part}: time ran out after only {runs}, but it takes at least {needed} to pass")
    })
}

pub(super) fn is_unconfirmed(report: &TestReport) -> bool {
    report.lab_finding == Some(LabFinding::Unconfirmed)
}

/// Notes the wrong step of a search that another one follows, and keeps the first such report.
fn keep_warning(report: TestReport, first: &mut Option<TestReport>, notes: &mut Vec<String>) {
    if let Some((part, step)) = report.part.zip(report.wrong_step.as_ref()) {
        notes.push(format!("{part} has a wrong step: {}", step.to_line()));
        first.get_or_insert(report);
    }
}

fn test_part(args: &TestArgs, program: ModuleRef, share: f64) -> Result<TestReport> {
    let (part, choice) = (program.part, args.faults());
    let (faults, background) = choice.for_trials(&lab::faults(part)).map_err(Error::msg)?;
    let mut background = background.only_with(&faults);
    if !choice.allows(Fault::Duplicate, false) {
        background = background.without_duplicates();
    }
    let most_nodes = args.setup.count().unwrap_or(lab::MAX_NODES).min(MAX_SWARM_NODES);
    let search = Search { wanted: args.property, most_nodes, faults, ..Search::for_programs() };
    let plan = Plan { search, background, program: Some(program.source()), engine: None };
    let budget =
        Budget { time_limit: args.time_limit().map(|limit| limit.mul_f64(share)), runs: args.runs };
    let mut report = simulated::search_and_report(args, &plan, budget)?;
    if args.part.is_none() && part != Part::LinKv {
        report.repeat += &format!(" --part {}", part.name());
    }
    if let Some(earlier) = report.part {
        report.notes.push(format!(
            "this failure was found while testing {part}, but it also occurs in {earlier}"
        ));
    }
    report.part.get_or_insert(part);
    Ok(report)
}

/// Says what Kvorum took the student's fields for.
fn fields_in_words(fields: &[(String, String)], program: ModuleRef) -> Option<String> {
    if fields.is_empty() {
        return None;
    }
    let ModuleRef { part, numbering, .. } = program;
    let is_used = |field: StateField| match field {
        StateField::Log => !numbering.has_no_log,
        StateField::Commit => numbering.commit_index.is_some(),
        _ => true,
    };
    let own_name = |field: StateField| fields.iter().find(|names| names.0 == field.paper_name());
    let all = [StateField::Vote, StateField::Log, StateField::Commit].into_iter();
    let all = all.take(if part.serves_clients() { 3 } else { 1 });
    let words = all.map(|field| match own_name(field) {
        Some((_, name)) if is_used(field) => format!("uses `{name}` as the {field}"),
        Some((_, name)) => format!("can't interpret `{name}` as the {field}"),
        None if field == StateField::Log => format!(
            "can't find the {field} (expected a slice of structs with a term and an \
             `interface{{}}`)"
        ),
        None => {
            format!("can't find the {field} (expected an integer named `{}`)", field.paper_name())
        }
    });
    Some(format!("Kvorum {}", and_list(words)))
}

/// Adds to the report of a module's failure: the program's prints, its waiting goroutines, an
/// earlier part that has it too, and the faults that the lab does not have. Withdraws the failure
/// if it rests only on a guess.
pub(super) fn explain(report: &mut TestReport, small: &ShrunkRun) {
    let Some(failure) = &mut report.failure else { return };
    let ReplayedRun { run, prints, last_failure } = replay(small);
    let reads_log = run.cluster().module().is_some_and(|module| !module.numbering.has_no_log);
    if reads_log && small.violation.rests_on_fields() && run.observed_violation().is_none() {
        let Some(later) = kvorum_lab::confirmation(&run) else {
            let Failure { property, how, .. } = failure;
            if !run.has_wrong_cut() {
                report.wrong_step = None;
            }
            let reason = match report.wrong_step {
                Some(_) => format!(
                    "your fields violate {property} after a wrong step involving a snapshot \
                     ({how}). This didn't affect any applied entry or response, so Kvorum \
                     continued the search without reading the log"
                ),
                None => format!(
                    "{property} appeared to be violated ({how}), but no applied entry or response \
                     confirmed the violation, so Kvorum stopped reading the log"
                ),
            };
            let advice = "Test without reading the log.";
            report.inconclusive = Some(MissingEvidence { reason, advice });
            report.lab_finding = Some(LabFinding::Unconfirmed);
            report.failure = None;
            return;
        };
        report.notes.push(format!(
            "this problem first appears in your nodes' internal state. If the run continues, it \
             violates {later}"
        ));
    }
    if reads_log {
        let observed = run.observed_violation().map(|violation| violation.property);
        withdraw_guesses(&mut report.judgments, &[Some(small.violation.property), observed]);
    }
    let wrong = small
        .wrong_step
        .as_ref()
        .map_or(0, |step| prints.partition_point(|print| print.0 <= step.at));
    let ends = [wrong, prints.len()];
    let is_shown = |place: usize| ends.iter().any(|end| place < *end && place + MAX_PRINTS >= *end);
    let shown = prints.into_iter().enumerate().filter(|(place, _)| is_shown(*place));
    failure.events.extend(shown.map(|(_, (at, text))| KeyEvent { at: Some(at), text }));
    failure.events.sort_by_key(|event| event.at);
    if failure.stall.is_some() {
        let waits = run.cluster().servers().filter_map(waiting_goroutines);
        failure.events.extend(waits.map(|text| KeyEvent { at: Some(small.shown.at), text }));
    }
    if let Some((node, cause)) = last_failure
        && small.violation.property == Property::Program
    {
        failure.how = format!("{node} failed: {cause}");
        report.lab_finding = match FailureKind::of(&cause) {
            FailureKind::NotUnderstood => Some(LabFinding::NotUnderstood(cause.why.to_string())),
            FailureKind::BusyLoop => Some(LabFinding::BusyLoop),
            FailureKind::Crash => None,
        };
    }
    report.part = first_failing_part::of(small, &run);
    report.notes.extend(faults_beyond_the_lab(small));
    let nodes = small.recording.cluster_config.nodes;
    if nodes.is_multiple_of(2)
        && run.cluster().module().is_some_and(|module| module.part != Part::LinKv)
    {
        let note = format!(
            "this run has {nodes} nodes, but the lab's own tests use only odd numbers of nodes"
        );
        report.notes.push(note);
    }
}

/// A shrunk run at its violation, with the output of its nodes.
struct ReplayedRun {
    run: Run,
    prints: Vec<(Time, String)>,
    /// The last node whose program failed, and why.
    last_failure: Option<(NodeId, ProgramFailure)>,
}

fn replay(small: &ShrunkRun) -> ReplayedRun {
    let mut prints = Vec::<(Time, String)>::new();
    let mut last_failure = None;
    let mut run = Run::new(small.recording.cluster_config);
    let mut listen = |run: &mut Run| {
        for fact in run.cluster_mut().take_facts() {
            match fact.what {
                FactKind::Printed { node, words, .. } => {
                    prints.push((fact.at, format!("{node} | {words}")))
                }
                FactKind::Failed(node, why) => last_failure = Some((node, why)),
                _ => {}
            }
        }
    };
    let actions = small.recording.actions.iter().map(|timed| (timed.when, Some(&timed.action)));
    for (when, action) in actions.chain([(small.shown, None)]) {
        while step_to_instant(&mut run, when) {
            listen(&mut run);
        }
        if let Some(action) = action
            && run.apply(action).is_ok()
        {
            listen(&mut run);
        }
    }
    ReplayedRun { run, prints, last_failure }
}

/// Other runs of a search may have broken further properties, but nothing has confirmed those.
fn withdraw_guesses(judgments: &mut Judgments, confirmed: &[Option<Property>]) {
    let is_guess = |name| {
        OF_FIELDS
            .iter()
            .any(|property| property.name() == name && !confirmed.contains(&Some(*property)))
    };
    for (name, judgment) in judgments {
        if matches!(judgment, Judgment::Broken { .. }) && is_guess(*name) {
            let reason = "another failure stopped the test before this property could be checked";
            *judgment = Judgment::not_judged(reason, "Fix that failure and run the test again.");
        }
    }
}

fn waiting_goroutines(node: &Server) -> Option<String> {
    let places = waiting_places(node.program()?, node.memory()?)?;
    Some(format!("{}'s goroutines are waiting in {places}", node.id()))
}

fn faults_beyond_the_lab(small: &ShrunkRun) -> Option<String> {
    let is_labs = |fault: &Fault| match fault {
        Fault::Kind(kind) => lab::FAULTS.contains(kind),
        other => matches!(other, Fault::Drop | Fault::Delay),
    };
    let all = small.recording.actions.iter().flat_map(|timed| Fault::injected_by(&timed.action));
    let beyond: std::collections::BTreeSet<_> = all.filter(|fault| !is_labs(fault)).collect();
    let names: Vec<_> = beyond.iter().map(Fault::to_string).collect();
    (!names.is_empty()).then(|| {
        format!(
            "this failure depends on faults that the lab's own tests don't inject: {}",
            names.join(", ")
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_unconfirmed_violations_in_fields_are_withdrawn() {
        let broken = Judgment::Broken { at: Time::ZERO, how: String::new() };
        let all = [Property::LogMatching, Property::StateMachineSafety, Property::OneVote];
        let mut judgments = all.map(|property| (property.name(), broken.clone())).to_vec();
        withdraw_guesses(&mut judgments, &[Some(Property::StateMachineSafety), None]);
        let kept: Vec<_> = judgments.iter().map(|(_, judgment)| *judgment == broken).collect();
        assert_eq!(kept, [false, true, true]);
    }
}
