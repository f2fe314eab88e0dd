//! Violations that the writer of a trace has found. It may know more than the trace shows: the
//! memories of nodes, the requests of other workloads, or how long clients have tried.

use kvorum_playground::view::Verdict;
use kvorum_sim::check::Property;

use super::{EventStamp, Judges, TraceViolation};

/// The properties beyond the core's, with their meanings. The last is the fallback for unknown
/// names.
const OTHER_PROPERTIES: [(&str, &str); 5] = [
    ("echo", "Each response echoes its request."),
    ("unique-ids", "No ID is generated twice."),
    (
        "broadcast",
        "No node invents a message, and every node eventually has all acknowledged messages.",
    ),
    (
        "g-counter",
        "No node reads more than was added, and every node eventually reads the acknowledged sum.",
    ),
    ("other", "The trace reports on a property that this version of Kvorum doesn't recognize."),
];

/// The verdict that a property holds.
pub(super) fn verdict_on(name: &str) -> Verdict {
    if let Some(known) = Property::named(name) {
        let (property, title, means, section) =
            (known.name(), known.title(), known.means(), known.section());
        return Verdict { property, title, means, section, broken: None };
    }
    let (property, means) =
        OTHER_PROPERTIES.into_iter().find(|row| row.0 == name).unwrap_or(OTHER_PROPERTIES[4]);
    Verdict { property, title: "Responses are correct", means, section: "", broken: None }
}

impl Judges {
    pub(crate) fn record_external_violation(
        &mut self,
        when: EventStamp,
        name: &str,
        sentence: &str,
    ) {
        let property = verdict_on(name).property;
        if self.violations.iter().all(|known| known.property != property) {
            let sentence = format!("{name}: {}", sentence.trim_end_matches('.'));
            self.violations.push(TraceViolation::new(when, property, sentence));
        }
    }
}
