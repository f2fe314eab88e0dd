//! How much evidence a run has given each judge, and the [`Judgment`] that follows from it.
//!
//! The counts come from what the judges have seen. So a program whose state they don't recognize is
//! not judged.
//!
//! The released `Verdict` has no place for that third outcome, so a judgment is a type of its own.

use kvorum_program::module::Part;

use super::{Judgment, Judgments, Metric, MissingEvidence, Property, Run, Unit};

/// The evidence that no judge counts by itself.
#[derive(Clone, Debug, Default)]
pub(super) struct Coverage {
    /// The answers of any kind, which show that a program makes progress.
    pub(super) answers: u64,
    pub(super) refusals: u64,
    pub(super) requested_changes: u64,
    pub(super) committed_configs: u64,
    pub(super) program_steps: u64,
}

const TERMS: Unit = Unit::new("term", "terms");
const WRITES: Unit = Unit::new("answered write", "answered writes");
const REFUSALS: Unit = Unit::new("refusal by a leader", "refusals by a leader");
const CHANGES: Unit = Unit::new("membership change", "membership changes");
const CONFIGS: Unit = Unit::new("committed configuration", "committed configurations");
const TRANSFERS: Unit = Unit::new("leadership transfer", "leadership transfers");
const FOLLOWER_COMMITS: Unit = Unit::new("commit of a follower", "commits of followers");
const STEPS: Unit = Unit::new("step of a program", "steps of a program");

const SEND_REQUESTS: &str = "Send some reads and writes, and wait for the responses.";
const CHECK_PROGRAM: &str = "If the program implements Raft, let it run longer or check that \
                             Kvorum recognizes its state (see docs/reference/programs.md).";

impl MissingEvidence {
    /// Whether the run simply had no completed requests to check.
    pub fn lacks_requests(&self) -> bool {
        self.advice == SEND_REQUESTS
    }
}

/// The properties whose judges need state that only the built-in Raft shows.
const BUILT_IN_ONLY: [Property; 6] = [
    Property::QuorumOverlap,
    Property::LeaseSafety,
    Property::ExactlyOnce,
    Property::RefusedStaysRefused,
    Property::AnsweredChanges,
    Property::TransferEnds,
];

/// The properties of a lab's first part, and those of a program that shows no state.
const OF_ELECTIONS: [Property; 5] = [
    Property::ElectionSafety,
    Property::OneVote,
    Property::Monotonic,
    Property::Liveness,
    Property::Program,
];
const OF_ANSWERS: [Property; 3] =
    [Property::Linearizability, Property::Liveness, Property::Program];

impl Run {
    /// The judgments of the properties that apply to this kind of cluster, and of any other that is
    /// broken.
    pub fn judgments(&self) -> Judgments {
        let applies = |property: &Property| match self.cluster.module().map(|module| module.part) {
            Some(Part::Elections) => OF_ELECTIONS.contains(property),
            Some(Part::LinKv) => OF_ANSWERS.contains(property),
            _ if self.cluster.has_programs() => !BUILT_IN_ONLY.contains(property),
            _ => *property != Property::Program,
        };
        let all = Property::ALL.into_iter().chain([Property::Program]);
        let listed =
            all.filter(|property| applies(property) || self.violation_of(*property).is_some());
        listed.map(|property| (property.name(), self.judgment(property))).collect()
    }

    /// Whether a property holds so far, is broken, or is not judged.
    pub fn judgment(&self, property: Property) -> Judgment {
        if let Some((at, violation)) = self.violation_of(property) {
            return Judgment::Broken { at: *at, how: violation.to_string() };
        }
        if property == Property::Linearizability
            && let Some(missing) = self.linearizability.gave_up()
        {
            return Judgment::NotJudged(missing);
        }
        let has_programs = self.cluster.has_programs();
        if has_programs && BUILT_IN_ONLY.contains(&property) {
            let advice = "For a custom program, check linearizability and liveness, which depend \
                         only on its responses.";
            return Judgment::not_judged(
                "only the built-in Raft exposes the state that this check needs",
                advice,
            );
        }
        let (count, unit) = self.evidence(property);
        let (absence, advice) = match unit {
            Unit::ANSWERS => ("there were no responses to check", SEND_REQUESTS),
            WRITES => ("no write was acknowledged", SEND_REQUESTS),
            STEPS => ("no custom program has run", "Run a program on the nodes."),
            FOLLOWER_COMMITS => {
                ("the program's state never showed a follower committing an entry", CHECK_PROGRAM)
            }
            _ if has_programs => ("no {} was seen in the program's state", CHECK_PROGRAM),
            CHANGES | CONFIGS => ("no {} was seen", "Add or remove a node."),
            REFUSALS => (
                "no leader rejected a request",
                "Request a membership change while another is in progress.",
            ),
            TRANSFERS => ("no {} was seen", "Transfer leadership to another node."),
            _ => (
                "no {} was seen",
                "Use a cluster with several nodes, keep a majority up, and let it run longer.",
            ),
        };
        Judgment::of_count(count, unit, absence, advice)
    }

    fn evidence(&self, property: Property) -> (u64, Unit) {
        let (seen, has_programs) = (&self.coverage, self.cluster.has_programs());
        let (entries, commits) = self.invariants.highest_indexes();
        let writes = self.count(Metric::AcknowledgedWrites);
        let only_elects = self.cluster.module().is_some_and(|module| !module.part.serves_clients());
        match property {
            Property::ElectionSafety | Property::LeaseSafety => {
                (self.count(Metric::TermsWithLeader), Unit::ELECTIONS)
            }
            Property::OneVote => (self.servers.votes_for_others(), Unit::VOTES),
            Property::Monotonic => (self.tally.terms(), TERMS),
            Property::LeaderAppendOnly | Property::LogMatching => (entries, Unit::ENTRIES),
            Property::Liveness if only_elects => self.evidence(Property::ElectionSafety),
            Property::StateMachineSafety => {
                (commits.max(self.steps.applied_commands()), Unit::COMMITS)
            }
            Property::Liveness if has_programs => (seen.answers, Unit::ANSWERS),
            Property::CatchUp if has_programs => {
                (self.program_catch_up.follower_commits, FOLLOWER_COMMITS)
            }
            // The writes of a program are looked up in its committed entries.
            Property::AcknowledgedWrites if has_programs && commits == 0 && writes > 0 => {
                (0, Unit::COMMITS)
            }
            Property::LeaderCompleteness | Property::CatchUp | Property::Liveness => {
                (commits, Unit::COMMITS)
            }
            Property::ExactlyOnce | Property::AcknowledgedWrites => (writes, WRITES),
            Property::QuorumOverlap => (seen.committed_configs, CONFIGS),
            Property::RefusedStaysRefused => (seen.refusals, REFUSALS),
            Property::AnsweredChanges => (seen.requested_changes, CHANGES),
            Property::TransferEnds => (self.servers.transfers(), TRANSFERS),
            Property::Linearizability => (self.linearizability.answers(), Unit::ANSWERS),
            Property::Program => (seen.program_steps, STEPS),
        }
    }
}
