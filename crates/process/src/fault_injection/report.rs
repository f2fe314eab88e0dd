//! The result of a fault-injection run, including whether the run tested enough to pass.

use std::collections::BTreeMap;
use std::fmt;

use kvorum_determinism::text::counts::{counted, grouped};
use kvorum_determinism::time::Time;
use kvorum_search::Fault;
use kvorum_sim::check::{CheckResult, CheckResults, MissingEvidence, Property, Unit};
use kvorum_trace::TraceEventKind;

use super::clients::{AVAILABILITY, Clients};
use super::cpu_starvation::{MIN_SHORTAGE, Sample};
use super::scenarios::skipped_notes;
use super::watch::events_of_kind;
use super::{Performance, Run, Workload};
use crate::live::Journal;
use crate::maelstrom::{NodeNames, summarize_exceptions};
use crate::system::interrupt;

/// A run is inconclusive if fewer than this many requests succeeded and they also make up less than
/// [`MIN_ANSWERED_PERCENT`] of all requests. The percentage alone says little, because followers
/// may reject every request.
const MIN_ANSWERED: u64 = 50;
const MIN_ANSWERED_PERCENT: u64 = 10;

const NODES: Unit = Unit::new("node", "nodes");

/// The result of a fault-injection run. `Display` prints the verdicts of the run's own checks. The
/// verdicts of the journal's checkers come from the recording instead.
#[derive(Clone, Debug)]
pub struct Report {
    /// The trace, which can be opened in the app.
    pub recording: String,
    pub counts: Counts,
    pub performance: Performance,
    /// The program's names for the nodes. The report already uses them, but any text derived from
    /// the recording still has to be converted.
    pub names: NodeNames,
    /// The violated properties that the journal's checkers found.
    pub violated_properties: Vec<&'static str>,
    /// The properties that passed the run's own checks in full.
    pub passed_properties: Vec<&'static str>,
    nodes: u64,
    /// The violation that the run's own checks found, if any.
    pub failure: Option<Failure>,
    /// Why the run didn't test enough to pass, even though it found no violation.
    pub inconclusive: Option<MissingEvidence>,
    /// Hints for interpreting the result.
    pub notes: Vec<String>,
}

/// The numbers of requests and faults.
#[derive(Clone, Debug, Default)]
pub struct Counts {
    pub answered: u64,
    pub rejected: u64,
    pub unanswered: u64,
    pub faults: BTreeMap<Fault, u64>,
}

/// A violation of a property.
#[derive(Clone, Debug)]
pub struct Failure {
    pub property: &'static str,
    pub at: Time,
    pub message: String,
    /// The operations that contradict each other, oldest first.
    pub facts: Vec<String>,
    /// Whether something failed to happen in time, which an overloaded machine could explain.
    pub(super) is_timeout: bool,
}

impl Failure {
    pub(super) fn new(property: &'static str, at: Time, message: String) -> Self {
        Self { property, at, message, facts: Vec::new(), is_timeout: false }
    }

    fn with_node_names(self, names: NodeNames) -> Self {
        let facts = self.facts.iter().map(|fact| names.translate_text(fact)).collect();
        Self { message: names.translate_text(&self.message), facts, ..self }
    }

    /// Adds this failure to the journal, so that it appears in the recording.
    fn record_in(&self, journal: &Journal) {
        let mut sentence = self.message.clone();
        if !self.facts.is_empty() {
            sentence += &format!(" ({})", self.facts.join("; "));
        }
        journal.record(TraceEventKind::Violated { property: self.property.to_string(), sentence });
    }
}

impl Report {
    /// Builds the report, and records any failure in the journal. `result` is `None` if the run was
    /// cut short by the user or by a violation that the journal's checkers found.
    pub(super) fn new(clients: &Clients<'_>, result: Option<Result<(), Failure>>) -> Self {
        let run = clients.run;
        let names = run.target.names();

        // A timeout on an overloaded machine makes the run inconclusive instead of failing it.
        let overload = match &result {
            Some(Err(failure)) if failure.is_timeout => explain_timeout_by_overload(run),
            _ => None,
        };
        let result = if overload.is_some() { None } else { result };

        let passed_properties = list_passed_properties(run, result.as_ref());
        let is_cut_short = result.is_none();
        let failure = result.and_then(Result::err);
        let violated_properties = run.journal().with_cluster(|cluster| cluster.broken());
        if let Some(failure) = &failure {
            failure.record_in(run.journal());
        }

        let mut report = Self {
            recording: run.journal().trace(),
            counts: run.counts.borrow().clone(),
            performance: clients.performance(),
            names,
            violated_properties,
            passed_properties,
            nodes: run.nodes.len() as u64,
            failure: failure.map(|failure| failure.with_node_names(names)),
            inconclusive: None,
            notes: Vec::new(),
        };

        let missing = match overload {
            Some(overload) => Some(overload),
            None if is_cut_short => Some(interrupt::missing_evidence()),
            None => missing_evidence(clients),
        };
        if !report.has_violation() {
            report.inconclusive = missing;
        }
        report.notes =
            report.collect_notes(run).iter().map(|note| names.translate_text(note)).collect();
        report
    }

    pub fn has_violation(&self) -> bool {
        !self.violated_properties.is_empty() || self.failure.is_some()
    }

    /// Returns the verdicts of the run's own checks. Properties that couldn't be checked in full
    /// because the run ended early are left out.
    pub fn check_results(&self) -> CheckResults {
        let holds = |property: &&'static str| {
            let (count, unit) = if *property == Property::Program.name() {
                (self.nodes, NODES)
            } else {
                (self.counts.answered, Unit::ANSWERS)
            };
            (*property, CheckResult::Holds { count, unit })
        };
        let broken = self.failure.iter().map(|Failure { property, at, message, .. }| {
            (*property, CheckResult::Broken { at: *at, how: message.clone() })
        });
        self.passed_properties.iter().map(holds).chain(broken).collect()
    }

    /// Gathers the nodes' problems and any hints that help the user interpret the result.
    fn collect_notes(&self, run: &Run) -> Vec<String> {
        let mut notes = run.journal().problem_summaries();

        // An exception may explain a bad result. A crash's message already quotes its exception.
        let is_program = run.maelstrom_cluster().is_some();
        let failed_without_crash = self
            .failure
            .as_ref()
            .is_some_and(|failure| failure.property != Property::Program.name());
        if is_program && (failed_without_crash || self.inconclusive.is_some()) {
            notes.extend(summarize_exceptions(events_of_kind(&self.recording, "printed")));
        }

        notes.extend(self.fault_hints(run).into_iter().map(String::from));
        if self.has_violation() {
            notes.extend(stale_responses_note(run));
        }
        if is_program && run.plan.workload == Workload::LinKv && run.nodes.len() > 1 {
            notes.extend(run.traffic().notes());
        }
        if self.has_violation() {
            notes.extend(self.names.n0_note());
        } else {
            notes.extend(skipped_notes(run));
        }
        notes
    }

    /// Returns hints about faults that may explain a failure, and about faults that were skipped.
    fn fault_hints(&self, run: &Run) -> Vec<&'static str> {
        let failed_after = |fault| self.has_violation() && self.counts.faults.contains_key(&fault);
        let mut hints = Vec::new();
        if failed_after(Fault::KILL) && run.has_saved_nothing() {
            hints.push(
                "Nodes were killed before this failure, and the program didn't save anything in \
                 $KVORUM_DATA. If it isn't meant to survive a restart, use --faults no-kill.",
            );
        }
        if failed_after(Fault::Wipe) {
            hints.push(
                "Disks were wiped before this failure. Even a correct Raft implementation can \
                 fail when nodes lose their data.",
            );
        }
        if run.is_recording_full.get() {
            hints.push(
                "Fault injection stopped early because the recording is full. For more coverage, \
                 run the test again with different seeds.",
            );
        }
        hints
    }
}

/// Lists the properties that the run checked in full and found to hold. `result` is `None` if the
/// run was cut short.
fn list_passed_properties(run: &Run, result: Option<&Result<(), Failure>>) -> Vec<&'static str> {
    let has_finished_checks = match result {
        Some(Ok(())) => true,
        // Availability is checked last, after everything else has passed.
        Some(Err(failure)) => failure.property == AVAILABILITY,
        None => false,
    };

    let mut passed = vec![Property::Program.name()];
    if has_finished_checks && run.counts.borrow().requests() > 0 {
        passed.push(Property::Liveness.name());
        // For lin-kv, the verdict comes from the journal's checkers.
        if run.plan.workload != Workload::LinKv {
            passed.push(run.plan.workload.names().property);
        }
        if run.plan.availability.is_some() {
            passed.push(AVAILABILITY);
        }
    }

    if let Some(Err(failure)) = result {
        passed.retain(|property| *property != failure.property);
    }
    passed
}

/// Explains why a timeout may not be the program's fault, if the machine was short of CPU time.
fn explain_timeout_by_overload(run: &Run) -> Option<MissingEvidence> {
    let cpu = run.cpu.borrow();
    // At a rate that the user chose, even stalls from long ago may have left a backlog of requests.
    if run.plan.rate.is_some() && cpu.stalled >= MIN_SHORTAGE {
        return Some(MissingEvidence {
            reason: format!(
                "the cluster timed out, but Kvorum itself fell behind for {} s",
                cpu.stalled.as_secs()
            ),
            advice: "The machine is overloaded. Lower --rate or the number of nodes, or stop \
                other programs.",
        });
    }

    let Sample { span, waited } = cpu.shortage()?;
    Some(MissingEvidence {
        reason: format!(
            "the cluster timed out, but its processes were waiting for a CPU for {} of the last \
             {} s",
            waited.as_secs(),
            span.as_secs()
        ),
        advice: "The machine is overloaded. Stop other programs, use fewer nodes, or check your \
                 code for a busy loop.",
    })
}

/// Points out that `seq-kv` returned stale data, if it did, since trusting it may cause a failure.
fn stale_responses_note(run: &Run) -> Option<String> {
    let count = run.maelstrom_cluster()?.router.stale_response_count();
    if count == 0 {
        return None;
    }
    Some(format!(
        "`seq-kv` returned {} before this failure. That's allowed, since it doesn't guarantee \
         that a node sees other nodes' latest writes. To read the latest state, first write a \
         new value to any key, or use `lin-kv`.",
        counted(count, "stale response", "stale responses")
    ))
}

/// Explains why the run tested too little to pass, or returns `None` if it tested enough.
fn missing_evidence(clients: &Clients<'_>) -> Option<MissingEvidence> {
    let run = clients.run;
    let counts = run.counts.borrow();
    let answered = counts.answered;
    let requests = counts.requests();

    if requests == 0 {
        return Some(MissingEvidence {
            reason: "no request was sent".into(),
            advice: "Choose a --rate above 0.",
        });
    }

    if answered < MIN_ANSWERED && answered * 100 < requests * MIN_ANSWERED_PERCENT {
        return Some(MissingEvidence {
            reason: format!("only {answered} of {} requests were answered", grouped(requests)),
            advice: "Find out why the nodes are rejecting or ignoring requests, or run the test \
                     for longer.",
        });
    }

    if run.follows_maelstrom()
        && let Some(kind) = clients.request_type_without_success()
    {
        return Some(MissingEvidence {
            reason: format!("no `{kind}` request succeeded"),
            advice: "As in Maelstrom, each type of request must succeed at least once.",
        });
    }

    let missing: Vec<_> = run.missing_faults().iter().map(Fault::to_string).collect();
    if !missing.is_empty() {
        return Some(MissingEvidence {
            reason: format!("these faults never occurred: {}", missing.join(", ")),
            advice: "Network faults require multiple nodes that send messages to each other. \
                     Choose different faults with --faults.",
        });
    }

    run.journal().with_cluster(|cluster| cluster.undecided())
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (property, check_result) in self.check_results() {
            writeln!(f, "{property}: {check_result}")?;
        }
        for fact in self.failure.iter().flat_map(|failure| &failure.facts) {
            writeln!(f, "  {fact}")?;
        }
        write!(f, "{}{}", self.counts, self.performance)?;
        for note in &self.notes {
            writeln!(f, "note: {note}")?;
        }
        Ok(())
    }
}

impl Counts {
    pub fn requests(&self) -> u64 {
        self.answered + self.rejected + self.unanswered
    }

    /// Summarizes the requests, as in `12 requests: 9 answered, 2 rejected, 1 unanswered`.
    pub fn format_requests(&self) -> String {
        let all = counted(self.requests(), "request", "requests");
        let [answered, refused, unanswered] =
            [self.answered, self.rejected, self.unanswered].map(grouped);
        format!("{all}: {answered} answered, {refused} rejected, {unanswered} unanswered")
    }
}

impl fmt::Display for Counts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}\n{}", self.format_requests(), format_fault_counts(&self.faults))
    }
}

/// Summarizes the injected faults, as in `faults: kill 3, pause 1` or `no faults`.
pub fn format_fault_counts(faults: &BTreeMap<Fault, u64>) -> String {
    if faults.is_empty() {
        return "no faults".to_owned();
    }
    let counts: Vec<_> =
        faults.iter().map(|(fault, count)| format!("{fault} {}", grouped(*count))).collect();
    format!("faults: {}", counts.join(", "))
}
