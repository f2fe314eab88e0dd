//! Adds the details that are specific to a Go lab to the report of a failure.
//!
//! Kvorum has to guess which of the student's fields hold the log and the commit index. A wrong
//! guess can look like a violation, so a violation that shows only in those fields is reported only
//! if an applied entry, a message, or a response confirms it.

use std::collections::BTreeSet;

use kvorum_determinism::time::Time;
use kvorum_go::describe_waiting_goroutines;
use kvorum_raft::NodeId;
use kvorum_script::recording::replay::step_to_instant;
use kvorum_search::faults::lab;
use kvorum_search::{Fault, ShrunkRun, confirmation};
use kvorum_sim::check::{CheckResult, CheckResults, MissingEvidence, Property, Run};
use kvorum_sim::cluster::{FactKind, Machine};
use kvorum_sim::program::Failure as ProgramFailure;
use kvorum_sim::program::FailureKind;
use kvorum_sim::program::module::Part;

use super::first_failing_part;
use super::report::{Failure, KeyEvent, LabFinding, TestReport};

/// How many printed lines are shown before the violation, and also before the wrong step.
const MAX_PRINTS: usize = 12;

/// The properties whose violation may show only in the fields that Kvorum took to be the log and
/// the commit index.
const FIELD_BASED_PROPERTIES: [Property; 6] = [
    Property::LeaderAppendOnly,
    Property::LogMatching,
    Property::LeaderCompleteness,
    Property::StateMachineSafety,
    Property::Monotonic,
    Property::AcknowledgedWrites,
];

/// Adds the program's output, its blocked goroutines, and the earliest failing part to the report
/// of a failure. If the failure rests only on a guess about the fields, it's withdrawn instead.
pub(super) fn explain(report: &mut TestReport, shrunk: &ShrunkRun) {
    let Some(failure) = &mut report.failure else { return };
    let ReplayedRun { run, prints, last_failure } = replay(shrunk);

    let reads_log = run.cluster().module().is_some_and(|module| !module.numbering.has_no_log);
    if reads_log && shrunk.violation.rests_on_fields() && run.observed_violation().is_none() {
        let Some(later) = confirmation(&run) else {
            withdraw_failure(report, &run);
            return;
        };
        report.notes.push(format!(
            "this problem first appears in your nodes' internal state. If the run continues, it \
             violates {later}"
        ));
    }
    if reads_log {
        let observed = run.observed_violation().map(|violation| violation.property);
        withdraw_guesses(&mut report.check_results, &[Some(shrunk.violation.property), observed]);
    }

    failure.events.extend(relevant_prints(prints, shrunk));
    failure.events.sort_by_key(|event| event.at);
    if failure.stall.is_some() {
        let waits = run.cluster().machines().filter_map(waiting_goroutines);
        failure.events.extend(waits.map(|text| KeyEvent { at: Some(shrunk.shown.at), text }));
    }

    if let Some((node, cause)) = last_failure
        && shrunk.violation.property == Property::Program
    {
        failure.how = format!("{node} failed: {cause}");
        report.lab_finding = match cause.kind {
            FailureKind::NotUnderstood => Some(LabFinding::NotUnderstood(cause.why.to_string())),
            FailureKind::BusyLoop => Some(LabFinding::BusyLoop),
            FailureKind::Crash => None,
        };
    }

    report.part = first_failing_part::find(shrunk, &run);
    report.notes.extend(extra_faults_note(shrunk));
    let nodes = shrunk.recording.cluster_config.nodes;
    if nodes.is_multiple_of(2)
        && run.cluster().module().is_some_and(|module| module.part != Part::LinKv)
    {
        let note = format!(
            "this run has {nodes} nodes, but the lab's own tests use only odd numbers of nodes"
        );
        report.notes.push(note);
    }
}

/// Replaces a failure that nothing has confirmed with an inconclusive result, which makes the test
/// repeat the search without reading the log.
fn withdraw_failure(report: &mut TestReport, run: &Run) {
    let Some(Failure { property, how, .. }) = report.failure.take() else { return };

    // A wrong step involving a snapshot doesn't depend on the guess, so it remains as a warning.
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
}

/// Selects the last lines that the nodes printed before the wrong step and before the violation.
fn relevant_prints(prints: Vec<(Time, String)>, shrunk: &ShrunkRun) -> Vec<KeyEvent> {
    let count_before_step = match &shrunk.wrong_step {
        Some(step) => prints.partition_point(|(at, _)| *at <= step.at),
        None => 0,
    };
    let windows = [count_before_step, prints.len()].map(|end| end.saturating_sub(MAX_PRINTS)..end);

    prints
        .into_iter()
        .enumerate()
        .filter(|(index, _)| windows.iter().any(|window| window.contains(index)))
        .map(|(_, (at, text))| KeyEvent { at: Some(at), text })
        .collect()
}

/// A shrunk run at the moment of its violation, along with the output of its nodes.
struct ReplayedRun {
    run: Run,
    prints: Vec<(Time, String)>,
    /// The last node whose program failed, and why.
    last_failure: Option<(NodeId, ProgramFailure)>,
}

/// Replays a shrunk run up to its violation, collecting what the nodes print and why they fail.
fn replay(shrunk: &ShrunkRun) -> ReplayedRun {
    let mut prints = Vec::<(Time, String)>::new();
    let mut last_failure = None;
    let mut run = Run::new(shrunk.recording.cluster_config);

    let mut collect_output = |run: &mut Run| {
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

    let actions = shrunk.recording.actions.iter().map(|timed| (timed.when, Some(&timed.action)));
    for (when, action) in actions.chain([(shrunk.shown, None)]) {
        while step_to_instant(&mut run, when) {
            collect_output(&mut run);
        }
        if let Some(action) = action
            && run.apply(action).is_ok()
        {
            collect_output(&mut run);
        }
    }
    ReplayedRun { run, prints, last_failure }
}

/// Marks unconfirmed violations of field-based properties as not checked. They come from other runs
/// in the search, and could be false alarms if Kvorum picked the wrong fields.
fn withdraw_guesses(check_results: &mut CheckResults, confirmed: &[Option<Property>]) {
    let is_guess = |name| {
        FIELD_BASED_PROPERTIES
            .iter()
            .any(|property| property.name() == name && !confirmed.contains(&Some(*property)))
    };
    for (name, check_result) in check_results {
        if matches!(check_result, CheckResult::Broken { .. }) && is_guess(*name) {
            let reason = "another failure stopped the test before this property could be checked";
            *check_result =
                CheckResult::not_checked(reason, "Fix that failure and run the test again.");
        }
    }
}

/// Describes where a node's goroutines are blocked.
fn waiting_goroutines(node: &Machine) -> Option<String> {
    let places = describe_waiting_goroutines(node.program()?, node.memory()?)?;
    Some(format!("{}'s goroutines are waiting in {places}", node.id()))
}

/// Returns a note if the run uses faults that the lab's own tests never inject.
fn extra_faults_note(shrunk: &ShrunkRun) -> Option<String> {
    let is_used_by_lab = |fault: &Fault| match fault {
        Fault::Kind(kind) => lab::FAULTS.contains(kind),
        other => matches!(other, Fault::Drop | Fault::Delay),
    };
    let all = shrunk.recording.actions.iter().flat_map(|timed| Fault::injected_by(&timed.action));
    let extra: BTreeSet<_> = all.filter(|fault| !is_used_by_lab(fault)).collect();
    let names: Vec<_> = extra.iter().map(Fault::to_string).collect();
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
    fn only_unconfirmed_violations_of_field_based_properties_are_withdrawn() {
        let broken = CheckResult::Broken { at: Time::ZERO, how: String::new() };

        // The first two depend on guessing which fields hold a node's state, but the third doesn't.
        let properties = [Property::LogMatching, Property::StateMachineSafety, Property::OneVote];
        let mut check_results =
            properties.map(|property| (property.name(), broken.clone())).to_vec();

        // Only the second violation is confirmed.
        withdraw_guesses(&mut check_results, &[Some(Property::StateMachineSafety), None]);

        let is_still_violated: Vec<_> =
            check_results.iter().map(|(_, check_result)| *check_result == broken).collect();
        assert_eq!(is_still_violated, [false, true, true]);
    }
}
