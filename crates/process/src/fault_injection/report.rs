//! The result of a storm.

use std::collections::BTreeMap;
use std::fmt;

use kvorum_determinism::text::counts::{counted, grouped};
use kvorum_determinism::time::Time;
use kvorum_search::Fault;
use kvorum_sim::check::{Judgment, Judgments, MissingEvidence, Property, Unit};
use kvorum_trace::TraceEventKind;

use super::clients::{AVAILABILITY, Clients};
use super::cpu_starvation::{MIN_SHORTAGE, Sample};
use super::watch::events;
use super::{Performance, Storm, Workload};
use crate::maelstrom::{NodeNames, exceptions};
use crate::system::interrupt;

/// A storm has hardly been answered if it has fewer answers than this, and they are less than
/// [`MIN_ANSWERED_PERCENT`] of its requests. The share alone says little, since followers may
/// refuse every request.
const MIN_ANSWERS: u64 = 50;
const MIN_ANSWERED_PERCENT: u64 = 10;

const PROCESSES: Unit = Unit::new("node", "nodes");

/// The result of a storm. Its `Display` has the storm's own verdicts; the recording has those of
/// the journal's judges.
#[derive(Clone, Debug)]
pub struct Report {
    /// The trace, which the page can open.
    pub recording: String,
    pub counts: Counts,
    pub performance: Performance,
    /// The report has the program's names for the nodes. A text that is made from the recording
    /// must be renamed.
    pub names: NodeNames,
    /// The properties that the journal's judges found violated.
    pub broken: Vec<&'static str>,
    /// The properties that the storm itself checked completely, and that hold.
    pub holding: Vec<&'static str>,
    nodes: u64,
    /// The violation that the storm itself has found.
    pub failure: Option<Failure>,
    /// Why a storm without a violation has tested too little to pass.
    pub inconclusive: Option<MissingEvidence>,
    /// Hints for interpreting the result.
    pub notes: Vec<String>,
}

/// The numbers of requests and faults.
#[derive(Clone, Debug, Default)]
pub struct Counts {
    pub answered: u64,
    pub refused: u64,
    pub unanswered: u64,
    pub faults: BTreeMap<Fault, u64>,
}

/// A violation of a property.
#[derive(Clone, Debug)]
pub struct Failure {
    pub property: &'static str,
    pub at: Time,
    pub sentence: String,
    /// The operations that contradict each other, the older one first.
    pub facts: Vec<String>,
    /// Whether the violation is that something has not happened in time.
    pub(super) is_timeout: bool,
}

impl Failure {
    pub(super) fn new(property: &'static str, at: Time, sentence: String) -> Self {
        Self { property, at, sentence, facts: Vec::new(), is_timeout: false }
    }

    fn renamed(self, names: NodeNames) -> Self {
        let facts = self.facts.iter().map(|fact| names.rename(fact)).collect();
        Self { sentence: names.rename(&self.sentence), facts, ..self }
    }
}

impl Report {
    /// `end` is `None` if the journal's judges or the user have ended the storm.
    pub(super) fn new(clients: &Clients<'_>, end: Option<Result<(), Failure>>) -> Self {
        let (storm, names) = (clients.storm, clients.storm.target.names());
        let mut holding = vec![Property::Program.name()];
        let overload =
            overload(storm).filter(|_| matches!(&end, Some(Err(failure)) if failure.is_timeout));
        let end = end.filter(|_| overload.is_none());
        // Availability is checked last, when all else is known to hold.
        let has_passed_the_rest = |end: &Result<(), Failure>| {
            end.as_ref().err().is_none_or(|failure| failure.property == AVAILABILITY)
        };
        if end.as_ref().is_some_and(has_passed_the_rest) && storm.counts.borrow().requests() > 0 {
            holding.push(Property::Liveness.name());
            // The journal's judges check lin-kv.
            let workload = storm.plan.workload;
            if workload != Workload::LinKv {
                holding.push(workload.names().property);
            }
            holding.extend(storm.plan.availability.map(|_| AVAILABILITY));
        }
        let is_cut_short = end.is_none();
        let failure = end.and_then(Result::err);
        holding.retain(|property| {
            failure.as_ref().is_none_or(|failure| failure.property != *property)
        });
        let broken = storm.journal().look(|cluster| cluster.broken());
        if let Some(Failure { property, sentence, facts, .. }) = &failure {
            let facts = (!facts.is_empty()).then(|| format!(" ({})", facts.join("; ")));
            let sentence = format!("{sentence}{}", facts.unwrap_or_default());
            let property = property.to_string();
            storm.journal().record(TraceEventKind::Violated { property, sentence });
        }
        let mut report = Self {
            recording: storm.journal().trace(),
            counts: storm.counts.borrow().clone(),
            performance: clients.performance(),
            names,
            broken,
            holding,
            nodes: storm.nodes.len() as u64,
            failure: failure.map(|failure| failure.renamed(names)),
            inconclusive: None,
            notes: Vec::new(),
        };
        let missing = overload
            .or_else(|| is_cut_short.then(interrupt::missing_evidence))
            .or_else(|| missing_evidence(clients));
        report.inconclusive = missing.filter(|_| !report.is_broken());
        report.notes = report.collect_notes(storm).iter().map(|note| names.rename(note)).collect();
        report
    }

    pub fn is_broken(&self) -> bool {
        !self.broken.is_empty() || self.failure.is_some()
    }

    /// The storm's own judgments. It has none of the properties that a violation kept it from
    /// checking to the end.
    pub fn judgments(&self) -> Judgments {
        let holds = |property: &&'static str| {
            let (count, unit) = if *property == Property::Program.name() {
                (self.nodes, PROCESSES)
            } else {
                (self.counts.answered, Unit::ANSWERS)
            };
            (*property, Judgment::Holds { count, unit })
        };
        let broken = self.failure.iter().map(|Failure { property, at, sentence, .. }| {
            (*property, Judgment::Broken { at: *at, how: sentence.clone() })
        });
        self.holding.iter().map(holds).chain(broken).collect()
    }

    fn collect_notes(&self, storm: &Storm) -> Vec<String> {
        let mut notes = storm.journal().problems();
        // The sentence of a crash already quotes its exception.
        let has_stalled = self
            .failure
            .as_ref()
            .is_some_and(|failure| failure.property != Property::Program.name());
        let is_program = storm.programs().is_some();
        if is_program && (has_stalled || self.inconclusive.is_some()) {
            notes.extend(exceptions(events(&self.recording, "printed")));
        }
        let follows = |fault| self.is_broken() && self.counts.faults.contains_key(&fault);
        let hints = [
            (
                follows(Fault::KILL) && storm.has_saved_nothing(),
                "Nodes were killed before this failure, and the program didn't save anything in \
                 $KVORUM_DATA. If it isn't meant to survive a restart, use --faults no-kill.",
            ),
            (
                storm.spares_nodes(),
                "No nodes were killed because the program didn't save anything in $KVORUM_DATA. To \
                 test restarts anyway, use --faults kill.",
            ),
            (
                follows(Fault::Wipe),
                "Disks were wiped before this failure. Even a correct Raft implementation can \
                 fail when nodes lose their data.",
            ),
            (
                storm.is_recording_full.get(),
                "Fault injection stopped early because the recording is full. For more coverage, \
                 run the test again with different seeds.",
            ),
        ];
        notes.extend(
            hints.into_iter().filter(|(is_due, _)| *is_due).map(|(_, hint)| hint.to_string()),
        );
        notes.extend(stale_answers(storm).filter(|_| self.is_broken()));
        if is_program && storm.plan.workload == Workload::LinKv && storm.nodes.len() > 1 {
            notes.extend(storm.traffic().notes());
        }
        notes.extend(self.names.note().filter(|_| self.is_broken()));
        notes
    }
}

/// Why a missed deadline may not be the program's fault.
fn overload(storm: &Storm) -> Option<MissingEvidence> {
    let load = storm.load.borrow();
    // Stalls under the load of a chosen rate may have left a backlog, however long ago they were.
    if storm.plan.rate.is_some() && load.stalled >= MIN_SHORTAGE {
        return Some(MissingEvidence {
            reason: format!(
                "the cluster timed out, but Kvorum itself fell behind for {} s",
                load.stalled.as_secs()
            ),
            advice: "The machine is overloaded. Lower --rate or the number of nodes, or stop \
                other programs.",
        });
    }
    let Sample { span, waited } = load.shortage()?;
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

/// A note for a failure that may come from trusting `seq-kv`.
fn stale_answers(storm: &Storm) -> Option<String> {
    let count = Some(storm.programs()?.router.stale_answers()).filter(|count| *count > 0)?;
    Some(format!(
        "`seq-kv` returned {} before this failure. That's allowed, since it doesn't guarantee \
         that a node sees other nodes' latest writes. To read the latest state, first write a \
         new value to any key, or use `lin-kv`.",
        counted(count, "stale response", "stale responses")
    ))
}

/// Why the absence of a violation would say little.
fn missing_evidence(clients: &Clients<'_>) -> Option<MissingEvidence> {
    let storm = clients.storm;
    let counts = storm.counts.borrow();
    let (answered, requests) = (counts.answered, counts.requests());
    if requests == 0 {
        return Some(MissingEvidence {
            reason: "no request was sent".into(),
            advice: "Choose a --rate above 0.",
        });
    }
    if answered < MIN_ANSWERS && answered * 100 < requests * MIN_ANSWERED_PERCENT {
        return Some(MissingEvidence {
            reason: format!("only {answered} of {} requests were answered", grouped(requests)),
            advice: "Find out why the nodes are rejecting or ignoring requests, or run the test \
                     for longer.",
        });
    }
    if let Some(kind) = clients.unanswered_type().filter(|_| storm.follows_maelstrom()) {
        return Some(MissingEvidence {
            reason: format!("no `{kind}` request succeeded"),
            advice: "As in Maelstrom, each type of request must succeed at least once.",
        });
    }
    let missing: Vec<_> = storm.missing_faults().iter().map(Fault::to_string).collect();
    if !missing.is_empty() {
        return Some(MissingEvidence {
            reason: format!("these faults never occurred: {}", missing.join(", ")),
            advice: "Network faults require multiple nodes that send messages to each other. \
                     Choose different faults with --faults.",
        });
    }
    storm.journal().look(|cluster| cluster.undecided())
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (property, judgment) in self.judgments() {
            writeln!(f, "{property}: {judgment}")?;
        }
        for fact in self.failure.iter().flat_map(|failure| &failure.facts) {
            writeln!(f, "  {fact}")?;
        }
        write!(f, "{}{}", self.counts, self.performance)?;
        self.notes.iter().try_for_each(|note| writeln!(f, "note: {note}"))
    }
}

impl Counts {
    pub fn requests(&self) -> u64 {
        self.answered + self.refused + self.unanswered
    }

    /// `12 requests: 9 answered, 2 rejected, 1 unanswered`.
    pub fn requests_in_words(&self) -> String {
        let all = counted(self.requests(), "request", "requests");
        let [answered, refused, unanswered] =
            [self.answered, self.refused, self.unanswered].map(grouped);
        format!("{all}: {answered} answered, {refused} rejected, {unanswered} unanswered")
    }
}

impl fmt::Display for Counts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}\n{}", self.requests_in_words(), faults_in_words(&self.faults))
    }
}

/// `faults: kill 3, pause 1`, or `no faults`.
pub fn faults_in_words(faults: &BTreeMap<Fault, u64>) -> String {
    let faults = faults.iter().map(|(fault, count)| format!("{fault} {}", grouped(*count)));
    match faults.collect::<Vec<_>>().join(", ").as_str() {
        "" => "no faults".to_owned(),
        faults => format!("faults: {faults}"),
    }
}
