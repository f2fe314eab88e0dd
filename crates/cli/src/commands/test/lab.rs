//! `kvorum test` for a Go lab. It runs one search for each part of the lab, and stops at the first
//! part that doesn't pass.

use std::path::Path;

use anyhow::{Error, Result, bail};
use kvorum_determinism::text::counts::counted;
use kvorum_determinism::text::lists::and_list;
use kvorum_process::system::interrupt;
use kvorum_search::faults::lab;
use kvorum_search::{Fault, MAX_SWARM_NODES, Search};
use kvorum_sim::check::MissingEvidence;
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::module::{ModuleRef, Numbering, Part};

use super::TestArgs;
use super::report::{LabFinding, TestReport};
use super::simulated::{self, Budget};
use crate::bug_search::Plan;
use crate::files::lab::{LoadedLab, apply_options};
use crate::output::note;
use crate::report::step_verdict::StepVerdict;

/// A part needs this many runs to pass, because even a lab that never holds an election survives
/// the first few dozen.
const MIN_RUNS: u32 = 60;

/// Tells the student what the lab's own tests check and Kvorum doesn't.
const UNCHECKED_NOTE: &str = "run the lab's own tests too, because Kvorum doesn't check speed, the \
    number and size of RPCs, or the size of the saved state. It also doesn't detect unnecessary \
    term changes, races between goroutines, or extra log entries added by your code (see \
    docs/test-your-system/go.md)";

/// Tests the lab in `target`, either part by part or in a single search for `--part`.
pub(super) fn test(args: &TestArgs, target: &Path) -> Result<TestReport> {
    if let Some(flag) = args.process_flag() {
        bail!(
            "{flag} only applies to programs that run as separate processes. A folder of Go code \
             runs inside the simulator, so change or remove this flag."
        );
    }

    let lab = LoadedLab::open(target)?;
    interrupt::install_handler()?;
    let mut program = apply_options(&lab.survey, args.part, args.setup.node_count)?;
    let last_part = program.part;
    let parts: Vec<Part> = if args.part.is_some() || last_part == Part::LinKv {
        vec![last_part]
    } else {
        Part::OF_LAB.into_iter().filter(|part| *part <= last_part).collect()
    };
    kvorum_lab::cache_module(&lab.module, ModuleRef { part: lab.survey.program.part, ..program });
    simulated::announce_limits(args);

    let mut report = test_parts(args, &mut program, &parts)?;
    // The last part includes the others, so its runs count for them too.
    if let Some(reason) = too_few_runs_reason(args, &report) {
        let advice = "Use --time-limit to run the test for longer.";
        report.inconclusive = Some(MissingEvidence { reason, advice });
    }

    if !report.has_failed() && last_part != Part::LinKv {
        report.notes.push(UNCHECKED_NOTE.to_owned());
    }
    report.notes.extend(fields_note(&lab.survey.field_names, program));
    if program.node_count.is_some() {
        let note = "the node that your program calls n0 appears as the highest-numbered node in \
            this report and in the app";
        report.notes.push(note.to_owned());
    }

    if let Some((part, why)) = lab.survey.unstarted_part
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
    Ok(report.with_step_verdict())
}

/// Tests the parts in order, and returns the report for the first one that doesn't pass, or for the
/// last one. If Kvorum turns out to have misread the log, `program` is updated to say so.
fn test_parts(args: &TestArgs, program: &mut ModuleRef, parts: &[Part]) -> Result<TestReport> {
    // A part includes all earlier ones, so the time is divided in the ratio 1:2:3:4.
    let total_weight = (parts.len() * (parts.len() + 1) / 2) as f64;
    let mut earlier = EarlierSearches::default();
    let mut numbering = program.numbering;
    let mut index = 0;
    loop {
        let part = parts[index];
        let is_strict = earlier.busy_loop.is_none();
        let module = ModuleRef { part, is_strict, numbering, ..*program };
        let mut report = test_part(args, module, (index + 1) as f64 / total_weight)?;
        if let Some(LabFinding::NotUnderstood(reason)) = &report.lab_finding {
            bail!("{reason}.");
        }

        // Real Go preempts a busy loop, so it mustn't hide other failures. Repeat this part with a
        // sleep in the loop.
        if report.lab_finding == Some(LabFinding::BusyLoop) {
            earlier.busy_loop = Some(report);
            continue;
        }

        // The violation may be a false alarm, so repeat this part without reading the log.
        if report.is_unconfirmed()
            && let Some(MissingEvidence { reason: mut note, .. }) = report.inconclusive.take()
        {
            if let Some(command) = report.open_command() {
                note += &format!(". To watch that run, use: {command}");
            }
            earlier.notes.push(EarlierNote::Other(note));
            numbering = Numbering::without_log();
            if report.wrong_step.is_some() {
                report.step_verdict =
                    Some(if args.strict { StepVerdict::Fails } else { StepVerdict::Unconfirmed });
                earlier.keep_warning(report);
            } else {
                program.numbering = numbering;
            }
            continue;
        }

        let is_last_part = index + 1 == parts.len();
        if !report.has_passed() || is_last_part {
            return Ok(earlier.merge_into(report, args, part));
        }
        earlier.add_passed_part(args, part, report);
        index += 1;
    }
}

/// What the searches before the final one contribute to the report.
#[derive(Default)]
struct EarlierSearches {
    notes: Vec<EarlierNote>,
    /// The search that failed because of a busy loop.
    busy_loop: Option<TestReport>,
    /// The first search that found a wrong step without failing.
    warning: Option<TestReport>,
}

/// A note from one of the searches before the final one.
enum EarlierNote {
    /// Says that `part` passed, which a later search can disprove.
    Passed {
        part: Part,
        text: String,
    },
    Other(String),
}

impl EarlierNote {
    fn text(&self) -> &str {
        match self {
            Self::Passed { text, .. } | Self::Other(text) => text,
        }
    }
}

impl EarlierSearches {
    /// Announces that a part has passed, and keeps its notes and its warning.
    fn add_passed_part(&mut self, args: &TestArgs, part: Part, report: TestReport) {
        // A busy loop fails its own part and all later ones, so they don't count as passed.
        if self.busy_loop.is_none() {
            let verdict = if let Some(reason) = too_few_runs_reason(args, &report) {
                EarlierNote::Other(reason)
            } else {
                let text = format!("{part}: no violation in {}", report.extent.text);
                EarlierNote::Passed { part, text }
            };
            note!("{}", verdict.text());
            self.notes.push(verdict);
            for note in &report.notes {
                self.notes.push(EarlierNote::Other(format!("{part}: {note}")));
            }
        }
        self.keep_warning(report);
    }

    /// Adds a note if the search found a wrong step, and keeps the first such report.
    fn keep_warning(&mut self, report: TestReport) {
        if let Some((part, step)) = report.part.zip(report.wrong_step.as_ref()) {
            let text = format!("{part} has a wrong step: {}", step.to_line());
            self.notes.push(EarlierNote::Other(text));
            self.warning.get_or_insert(report);
        }
    }

    /// Combines these results with the report of the final search, which tested `last_tested`. An
    /// earlier busy loop or wrong step takes over only if the final search found nothing worse.
    fn merge_into(self, mut report: TestReport, args: &TestArgs, last_tested: Part) -> TestReport {
        let Self { mut notes, busy_loop, warning } = self;

        if let Some(busy_loop) = busy_loop {
            if report.failure.is_some() {
                let text = busy_loop.failure.map(|failure| format!("also: {}", failure.how));
                notes.extend(text.map(EarlierNote::Other));
            } else {
                notes.push(EarlierNote::Other(format!(
                    "after making that loop sleep, Kvorum found no other failures through \
                     {last_tested}"
                )));
                report = busy_loop;
            }
        }

        if let Some(warning) = warning
            && report.failure.is_none()
            && report.wrong_step.is_none()
        {
            report.wrong_step = warning.wrong_step;
            report.step_verdict = warning.step_verdict;
            report.repeat = warning.repeat;
            // The final search has overwritten the file for `--save` with one of its own runs.
            if args.save.is_none() {
                report.recording = warning.recording;
            }
        }

        // A failure may belong to a part that passed its own search, so retract that verdict.
        if report.has_failed() {
            notes.retain(|note| match note {
                EarlierNote::Passed { part, .. } => Some(*part) < report.part,
                EarlierNote::Other(_) => true,
            });
        }
        report.notes.splice(0..0, notes.iter().map(|note| note.text().to_owned()));
        report
    }
}

/// Returns a message if a search found nothing but ran out of time too early to count as a pass.
/// The user can lower the minimum with `--runs`.
fn too_few_runs_reason(args: &TestArgs, report: &TestReport) -> Option<String> {
    let needed = args.runs.map_or(MIN_RUNS, |runs| runs.min(MIN_RUNS));
    let part = report.part?;
    let runs = counted(report.runs, "run", "runs");
    (report.has_passed() && report.runs < needed.into()).then(|| {
        format!("{part}: time ran out after only {runs}, but it takes at least {needed} to pass")
    })
}

/// Searches for a failure in the program's part, using `time_share` of the time limit.
fn test_part(args: &TestArgs, program: ModuleRef, time_share: f64) -> Result<TestReport> {
    let part = program.part;
    let choice = args.faults();
    let (faults, background) =
        choice.for_trials(&lab::faults_for_part(part)).map_err(Error::msg)?;
    let mut background = background.limit_kills_and_pauses_to(&faults);
    if !choice.allows(Fault::Duplicate, false) {
        background = background.without_duplicates();
    }

    let max_nodes = args.setup.count().unwrap_or(lab::MAX_NODES).min(MAX_SWARM_NODES);
    let search = Search { wanted: args.property, max_nodes, faults, ..Search::for_programs() };
    let plan = Plan { search, background, program: Some(program.source()), engine: None };
    let budget = Budget {
        time_limit: args.time_limit().map(|limit| limit.mul_f64(time_share)),
        runs: args.runs,
    };
    let mut report = simulated::search_and_report(args, &plan, budget)?;

    if args.part.is_none() && part != Part::LinKv {
        report.repeat += &format!(" --part {}", part.name());
    }
    // At this point, the report names a part only if the failure also occurs in an earlier one.
    if let Some(earlier) = report.part {
        report.notes.push(format!(
            "this failure was found while testing {part}, but it also occurs in {earlier}"
        ));
    }
    report.part.get_or_insert(part);
    // A program for Maelstrom has no disk, whereas a lab's part says whether it covers restarts.
    report.skips_restarts = part == Part::LinKv && !report.faults.contains_key(&Fault::KILL);
    Ok(report)
}

/// Tells the student which fields Kvorum uses as the vote, the log, and the commit index. `fields`
/// pairs each name in the paper with the student's name for it.
fn fields_note(fields: &[(String, String)], program: ModuleRef) -> Option<String> {
    if fields.is_empty() {
        return None;
    }
    let ModuleRef { part, numbering, .. } = program;
    let is_used = |field: StateField| match field {
        StateField::Log => !numbering.has_no_log,
        StateField::Commit => numbering.commit_index.is_some(),
        _ => true,
    };
    let student_name =
        |field: StateField| fields.iter().find(|(paper_name, _)| paper_name == field.paper_name());

    let mut relevant = vec![StateField::Vote];
    if part.serves_clients() {
        relevant.extend([StateField::Log, StateField::Commit]);
    }
    let phrases = relevant.into_iter().map(|field| match student_name(field) {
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
    Some(format!("Kvorum {}", and_list(phrases)))
}
