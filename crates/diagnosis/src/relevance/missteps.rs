//! Chooses the topics for each kind of mistake that the checker reports.
//!
//! For example, a second vote is mostly about `votedFor` and partly about the terms. `votedFor` is
//! also its *wrong field*, so the search starts from the lines that change it, too.

use kvorum_sim::check::{Evidence, MiscountedVote, Misstep};
use kvorum_sim::cluster::ProgramStep;
use kvorum_sim::program::layout::StateField;

use super::{Focus, PEERS, PRIMARY, SECONDARY, Topics};

/// Chooses the names and the focus that are most likely to reveal the cause of `misstep`.
pub(crate) fn topics_for<'s>(step: &'s ProgramStep, misstep: &Misstep) -> Topics<'s> {
    use StateField::{Commit, Log, Role, Vote};
    let topics = Topics::new(step);
    match misstep {
        Misstep::Failed(_)
        | Misstep::Reported(_)
        | Misstep::Unrestored(_)
        | Misstep::SavedLeadership(_) => topics,
        Misstep::Forgot(_) | Misstep::UnrestoredVote { .. } => topics.with_name("saved", PRIMARY),
        Misstep::NoTimer | Misstep::Impatient(_) => {
            topics.with_name("setTimer", PRIMARY).with_field(Role, SECONDARY)
        }
        Misstep::TermWentBack(_)
        | Misstep::SameTerm(_)
        | Misstep::IgnoredTerm(_)
        | Misstep::Outdated(_) => topics.with_terms(PRIMARY).with_focus(Focus::Terms),
        Misstep::StayedInCharge(_) => {
            topics.with_terms(SECONDARY).with_field(Role, PRIMARY).with_wrong_field(Role)
        }
        Misstep::OutdatedResponse { .. } => {
            topics.with_terms(PRIMARY).with_field(Role, PRIMARY).with_focus(Focus::Terms)
        }
        Misstep::SecondVote { .. } | Misstep::DroppedVote { .. } => {
            topics.with_field(Vote, PRIMARY).with_terms(SECONDARY).with_wrong_field(Vote)
        }
        Misstep::UnnotedVote { .. } => {
            topics.with_focus(Focus::MissingChange).with_wrong_field(Vote).with_field(Vote, PRIMARY)
        }
        Misstep::UnsavedVote { .. } => topics.with_focus(Focus::MissingSave).with_wrong_field(Vote),
        Misstep::UnsavedEntry(_) => topics.with_focus(Focus::MissingSave).with_wrong_field(Log),
        Misstep::OlderLog(_) | Misstep::Mismatch(_) => {
            topics.with_numbers(PRIMARY).with_field(Log, SECONDARY)
        }
        Misstep::NoMajority { miscounted, .. } => add_majority_topics(topics, *miscounted),
        Misstep::NotTaken(_)
        | Misstep::Removed(_)
        | Misstep::KeptAfterConflict(_)
        | Misstep::Rewrote(_) => topics.with_entries().with_focus(Focus::Merge),
        Misstep::UncommittedSnapshot(_) => {
            topics.with_snapshot_index(PRIMARY).with_field(Commit, PRIMARY).with_wrong_field(Log)
        }
        Misstep::DroppedAfterSnapshot { .. } => {
            topics.with_numbers(PRIMARY).with_snapshot_index(SECONDARY)
        }
        Misstep::SnapshotTerm { .. } => topics.with_snapshot_index(PRIMARY),
        Misstep::EarlyAnswer => topics.with_field(Commit, PRIMARY).with_wrong_field(Commit),
        Misstep::AppendedUnelected(_) => topics.with_field(Role, PRIMARY),
        Misstep::OlderTermCommit(_) => {
            topics.with_terms(PRIMARY).with_field(Log, SECONDARY).with_wrong_field(Commit)
        }
        Misstep::UnsafeCommit { .. } => topics
            .with_name(PEERS, PRIMARY)
            .with_flags(SECONDARY)
            .with_wrong_field(Commit)
            .with_focus(Focus::Tally),
        Misstep::UnknownCommit(_) | Misstep::CommitWentBack => {
            topics.with_field(Commit, PRIMARY).with_numbers(SECONDARY).with_wrong_field(Commit)
        }
        Misstep::FalseEntries { .. }
        | Misstep::FalseLastEntry(_)
        | Misstep::Overconfirmed { .. } => topics.with_field(Log, PRIMARY),
        Misstep::FalseCommit { .. } => {
            topics.with_field(Commit, PRIMARY).with_field(Log, SECONDARY)
        }
        Misstep::Broke(violation) => add_violation_topics(topics, violation.evidence),
    }
}

/// Adds the topics for a node that became the leader without a majority. If no response was
/// `miscounted`, the main suspect is the calculation of the majority.
fn add_majority_topics(topics: Topics<'_>, miscounted: Option<MiscountedVote>) -> Topics<'_> {
    let peers_weight = if miscounted.is_some() { SECONDARY } else { PRIMARY };
    let topics = topics
        .with_name(PEERS, peers_weight)
        .with_flags(PRIMARY)
        .with_field(StateField::Role, SECONDARY)
        .with_wrong_field(StateField::Role);

    match miscounted {
        Some(MiscountedVote::Outdated(..)) => topics.with_terms(PRIMARY).with_focus(Focus::Terms),
        Some(MiscountedVote::Refused(_)) => topics.with_focus(Focus::DeniedVote),
        _ => topics.with_focus(Focus::Tally),
    }
}

/// Adds the topics for a violated property, which are the fields that its rule depends on.
fn add_violation_topics(topics: Topics<'_>, evidence: Evidence) -> Topics<'_> {
    use StateField::{Commit, Role, Vote};
    match evidence {
        Evidence::Mismatch { .. } | Evidence::Overwritten { .. } => {
            topics.with_entries().with_numbers(SECONDARY)
        }
        Evidence::TwoLeaders { .. } | Evidence::Missing { .. } => topics
            .with_name(PEERS, PRIMARY)
            .with_flags(PRIMARY)
            .with_terms(SECONDARY)
            .with_wrong_field(Role),
        Evidence::TwoVotes { .. } => topics.with_field(Vote, PRIMARY).with_wrong_field(Vote),
        Evidence::NoOrder { .. } => topics
            .with_name(PEERS, SECONDARY)
            .with_field(Commit, PRIMARY)
            .with_field(Role, SECONDARY),
        _ => topics.with_field(Commit, PRIMARY).with_numbers(SECONDARY).with_wrong_field(Commit),
    }
}
