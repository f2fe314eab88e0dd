//! Tactics, which are planned series of moves. Each one tests one of Raft's rules in a situation
//! where breaking that rule does harm.
//!
//! To test that votes are saved, for example, some nodes must vote, restart, and then hear from a
//! second candidate. Random moves rarely pick the right nodes several times in a row, so a tactic
//! assigns each node a part once (its [`Cast`]) and leaves only the details to chance. It assumes
//! nothing about the program. If a move doesn't go as planned, the later ones are merely random.
//!
//! This file lists the tactics, `builder.rs` has their building blocks, and the other files group
//! them by subject. Nearly all of them start with every node following the cast's leader. Their
//! comments call that node "the leader" even after it has been deposed.

mod builder;
mod clients;
mod commits;
mod reads;
mod repairs;
mod snapshots;
mod votes;

use kvorum_determinism::rng::Rng;
use kvorum_sim::check::Misstep;

use self::builder::{Cast, MoveWriter};
use super::Subject;
use super::episode::Episode;
use super::moves::Move;

/// The key that the tactics' requests use. Random moves use it too.
const KEY: u64 = 1;

/// Each tactic is explained at the [`MoveWriter`] method with the same name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Tactic {
    OldEntries,
    Comeback,
    Straggler,
    LateEntries,
    SecondVote,
    VoteAfterHeartbeat,
    VoteInKnownTerm,
    ShorterLog,
    LateVotes,
    LateRequests,
    StaleTail,
    FullMessage,
    RestartAfterRepair,
    RepeatedWrite,
    LostResponse,
    StaleRead,
    Commands,
    OvertakenSnapshot,
    RepeatedSnapshot,
    RestartAfterSnapshot,
    RestartAfterInstall,
    SnapshotOfOldTerm,
    SnapshotOverConflict,
    LateSnapshotResponse,
    LostSnapshotResponse,
    FollowerAhead,
    AppliedSnapshot,
    DeletionInSnapshot,
    LateAcknowledgments,
    SecondRead,
    EarlyRead,
    SurvivingRead,
    OutdatedTerm,
    /// Contains the index at which the stale tail should often start.
    TailAfterRestart(u64),
    LostLeader,
    LongAbsence,
}

impl Tactic {
    const GENERAL: [Self; 17] = [
        Self::OldEntries,
        Self::Comeback,
        Self::Straggler,
        Self::LateEntries,
        Self::SecondVote,
        Self::LateVotes,
        Self::RepeatedWrite,
        Self::StaleRead,
        Self::Commands,
        Self::StaleTail,
        Self::RestartAfterRepair,
        Self::LateRequests,
        Self::VoteAfterHeartbeat,
        Self::VoteInKnownTerm,
        Self::ShorterLog,
        Self::FullMessage,
        Self::LostResponse,
    ];
    const FOR_SNAPSHOTS: [Self; 11] = [
        Self::OvertakenSnapshot,
        Self::RestartAfterSnapshot,
        Self::SnapshotOfOldTerm,
        Self::RepeatedSnapshot,
        Self::SnapshotOverConflict,
        Self::RestartAfterInstall,
        Self::LateSnapshotResponse,
        Self::DeletionInSnapshot,
        Self::LostSnapshotResponse,
        Self::FollowerAhead,
        Self::AppliedSnapshot,
    ];
    /// Situations that a lab's own tests also cover.
    const FOR_LABS: [Self; 2] = [Self::LostLeader, Self::LongAbsence];
    const FOR_READS: [Self; 4] =
        [Self::LateAcknowledgments, Self::EarlyRead, Self::SecondRead, Self::SurvivingRead];

    /// Returns the tactics that apply to a program's capabilities, in the order of their turns.
    pub(super) fn all_for(subject: &Subject) -> Vec<Self> {
        let layout = subject.source.layout();
        let mut all = Self::GENERAL.to_vec();
        if subject.source.module().is_some() {
            all.extend(Self::FOR_LABS);
        }
        if subject.has_pre_vote {
            all.push(Self::OutdatedTerm);
        }
        if layout.reads_without_log {
            all.extend(Self::FOR_READS);
        }
        if layout.snapshot_interval.is_some() {
            all.extend(Self::FOR_SNAPSHOTS);
        }
        all
    }

    /// Returns the tactics that can turn this kind of mistake into a violation.
    pub(super) fn exploiting(misstep: &Misstep) -> Vec<Self> {
        match misstep {
            Misstep::UnknownCommit(index) => {
                vec![Self::TailAfterRestart(index.get()), Self::FullMessage, Self::StaleTail]
            }
            Misstep::Mismatch(_) | Misstep::KeptAfterConflict(_) => {
                vec![Self::StaleTail, Self::RestartAfterRepair]
            }
            Misstep::OlderTermCommit(_) => vec![Self::OldEntries],
            Misstep::UnsafeCommit { .. } | Misstep::OutdatedResponse { .. } => {
                vec![Self::Comeback, Self::StaleTail, Self::Straggler]
            }
            Misstep::Removed(_) => vec![Self::LateEntries],
            Misstep::UnsavedVote { .. }
            | Misstep::UnrestoredVote { .. }
            | Misstep::DroppedVote { .. } => {
                vec![Self::SecondVote, Self::VoteAfterHeartbeat, Self::VoteInKnownTerm]
            }
            Misstep::NoMajority { .. } => vec![Self::LateVotes, Self::Straggler],
            Misstep::DroppedAfterSnapshot { .. } => {
                vec![Self::OvertakenSnapshot, Self::RepeatedSnapshot]
            }
            _ => Vec::new(),
        }
    }

    /// Plans the moves with which this tactic continues `episode`, or none if the nodes can't be
    /// cast. `max_backlog` limits the unreplicated writes of [`Self::OldEntries`].
    pub(super) fn moves(
        self,
        subject: &Subject,
        episode: &Episode,
        max_backlog: u64,
        rng: &mut Rng,
    ) -> Vec<Move> {
        let Some(cast) = Cast::draw(episode, rng) else { return Vec::new() };
        let request_count = episode.request_count();
        let mut writer = MoveWriter { subject, rng, request_count, moves: Vec::new() };

        let has_even_size = cast.voters.len() == cast.bystanders.len() + 2;
        if episode.is_new() && has_even_size {
            writer.split_even_cluster(&cast);
        }
        // `Commands` elects the leader itself, because it needs one that has had no writes.
        if self != Self::Commands {
            writer.establish_leader(&cast);
        }

        match self {
            Self::OldEntries => writer.old_entries(&cast, max_backlog),
            Self::Comeback => writer.comeback(&cast),
            Self::Straggler => writer.straggler(&cast),
            Self::LateEntries => writer.late_entries(&cast),
            Self::SecondVote => writer.second_vote(&cast),
            Self::VoteAfterHeartbeat => writer.vote_after_heartbeat(&cast),
            Self::VoteInKnownTerm => writer.vote_in_known_term(&cast),
            Self::ShorterLog => writer.shorter_log(&cast),
            Self::LateVotes => writer.late_votes(&cast),
            Self::LateRequests => writer.late_requests(&cast),
            Self::StaleTail => writer.stale_tail(&cast),
            Self::FullMessage => writer.full_message(&cast),
            Self::RestartAfterRepair => writer.restart_after_repair(&cast),
            Self::LateSnapshotResponse => writer.late_snapshot_response(&cast),
            Self::DeletionInSnapshot => writer.deletion_in_snapshot(&cast),
            Self::LostSnapshotResponse => writer.lost_snapshot_response(&cast),
            Self::RepeatedWrite => writer.repeated_write(&cast),
            Self::LostResponse => writer.lost_response(&cast),
            Self::StaleRead => writer.stale_read(&cast),
            Self::Commands => writer.commands(&cast),
            Self::OvertakenSnapshot => writer.overtaken_snapshot(&cast, episode.is_new()),
            Self::RepeatedSnapshot => writer.repeated_snapshot(&cast),
            Self::RestartAfterSnapshot => writer.restart_after_snapshot(&cast),
            Self::RestartAfterInstall => writer.restart_after_install(&cast),
            Self::SnapshotOfOldTerm => writer.snapshot_of_old_term(&cast),
            Self::SnapshotOverConflict => writer.snapshot_over_conflict(&cast),
            Self::LateAcknowledgments => writer.late_acknowledgments(&cast),
            Self::FollowerAhead => writer.follower_ahead(&cast),
            Self::AppliedSnapshot => writer.applied_snapshot(&cast),
            Self::SecondRead => writer.second_read(&cast),
            Self::SurvivingRead => writer.surviving_read(&cast),
            Self::EarlyRead => writer.early_read(&cast),
            Self::OutdatedTerm => writer.outdated_term(&cast),
            Self::TailAfterRestart(index) => writer.tail_after_restart(&cast, index),
            Self::LostLeader => writer.lost_leader(&cast),
            Self::LongAbsence => writer.long_absence(&cast),
        }
        writer.moves
    }
}
