//! How much evidence a trace has given each judge, and the [`Judgment`] that follows from it.

use kvorum_sim::check::{Judgment, Judgments, MissingEvidence, Property, Unit};

use super::{JUDGED_PROPERTIES, Judges};
use crate::format::System;
use crate::format::message::RaftMessage;

const REPORTS: Unit = Unit::new("repeated report of a node", "repeated reports of nodes");

/// The evidence so far.
#[derive(Clone, Debug, Default)]
pub(super) struct Coverage {
    pub(super) elections: u64,
    pub(super) votes: u64,
    /// The reports that could be compared with an earlier one of the same process.
    pub(super) reports: u64,
    /// The indexes at which an entry was seen, and the highest of them.
    entries: u64,
    highest_index: u64,
    commits: u64,
}

impl Coverage {
    /// Counts the new entries and commits in a leader's message.
    pub(super) fn add_entries(&mut self, message: &RaftMessage) {
        for entry in message.entries.iter().filter(|entry| entry.term > 0) {
            self.entries += u64::from(entry.index > self.highest_index);
            self.highest_index = self.highest_index.max(entry.index);
        }
        self.commits = self.commits.max(message.commit.min(self.entries));
    }
}

impl Judges {
    pub(crate) fn judgments(&self, system: System) -> Judgments {
        // The processes of a program make no reports, and nothing that their author does changes
        // that.
        let applies = |property: &Property| {
            *property != Property::Monotonic
                || system != System::Program
                || self.coverage.reports > 0
        };
        let properties = JUDGED_PROPERTIES.iter().map(|(property, _)| *property).filter(applies);
        let mut all: Judgments = properties
            .map(|property| (property.name(), self.without_violation(property, system)))
            .collect();
        for violation in &self.violations {
            let broken = Judgment::Broken { at: violation.when.at, how: violation.words() };
            match all.iter_mut().find(|(property, _)| *property == violation.property) {
                Some((_, judgment)) => *judgment = broken,
                None => all.push((violation.property, broken)),
            }
        }
        all
    }

    /// Why the judge of linearizability has stopped, if it has.
    pub(crate) fn gave_up(&self) -> Option<MissingEvidence> {
        if !self.has_left_clients {
            return self.linearizability.gave_up();
        }
        Some(MissingEvidence {
            reason: "the clients used more data than the checker can track".to_string(),
            advice: "Test with fewer keys or shorter values.",
        })
    }

    /// Why some answers were not checked, if some were not.
    pub(super) fn unchecked_answers(&self) -> Option<MissingEvidence> {
        let old_data = || MissingEvidence {
            reason: "a client saw a value from before the trace began".to_string(),
            advice: "Use new keys, or start the cluster without its old data.",
        };
        self.gave_up().or_else(|| (!self.inherited.is_empty()).then(old_data))
    }

    pub(super) fn evidence(&self, property: Property) -> (u64, Unit) {
        let seen = &self.coverage;
        match property {
            _ if self.has_unclear_writer => (0, REPORTS),
            Property::ElectionSafety => (seen.elections, Unit::ELECTIONS),
            Property::OneVote => (seen.votes, Unit::VOTES),
            Property::Monotonic => (seen.reports, REPORTS),
            Property::LeaderAppendOnly | Property::LogMatching => (seen.entries, Unit::ENTRIES),
            Property::Linearizability => (self.linearizability.answers(), Unit::ANSWERS),
            _ => (seen.commits, Unit::COMMITS),
        }
    }

    fn without_violation(&self, property: Property, system: System) -> Judgment {
        let is_about_clients = property == Property::Linearizability;
        if is_about_clients && let Some(missing) = self.unchecked_answers() {
            return Judgment::NotJudged(missing);
        }
        let (absence, advice) = match system {
            System::Endpoints | System::WritableEndpoints => (
                "Kvorum can't see this cluster's messages or its other clients",
                "Import its logs, or let Kvorum start the cluster.",
            ),
            System::Logs if self.knows_all_lines => (
                match property {
                    _ if self.has_unclear_writer => "it is unclear which node wrote some lines",
                    Property::ElectionSafety => {
                        "Kvorum found no election with a known winner and term"
                    }
                    Property::OneVote => "Kvorum found no {} with a known voter and term",
                    Property::Monotonic => "Kvorum found no terms that can be compared",
                    _ => "Kvorum found no {}",
                },
                "Import each node's complete log. See docs/test-your-system/logs.md for what can \
                 be checked from logs.",
            ),
            System::Logs => (
                "Kvorum found no {}",
                "Import the logs from every node, and use --patterns to describe any lines that \
                 Kvorum didn't recognize (see docs/test-your-system/logs.md).",
            ),
            _ if is_about_clients => (
                "no {} was seen",
                "Make sure that clients send reads and writes and get responses.",
            ),
            System::Program => (
                "no {} was recognized in the messages",
                "If the program runs Raft on several nodes, let it run longer, or use --mapping to \
                 identify its messages.",
            ),
            System::Etcd => {
                ("no {} was seen", "Use a cluster with several nodes, and let it run longer.")
            }
        };
        let (count, unit) = self.evidence(property);
        Judgment::of_count(count, unit, absence, advice)
    }
}
