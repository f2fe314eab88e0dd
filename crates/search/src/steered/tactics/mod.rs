//! Tactics: series of moves that put one of Raft's rules to the test, in a state in which breaking
//! it does harm.
//!
//! Random moves seldom give the same nodes the right parts five times in a row. A tactic casts the
//! parts once, and draws the rest. It assumes nothing about the program: if a move does not go as
//! planned, the later ones are merely random.
//!
//! This file lists the tactics, `builder.rs` has their vocabulary, and the others have their moves.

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

/// The key of all requests of a tactic, which random moves use too.
const KEY: u64 = 1;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Tactic {
    /// A leader spreads its entries of an earlier term, while a rival has a newer one (paper,
    /// Figure 8).
    OldEntries,
    /// A leader loses entries that a follower has confirmed, leads again, and gets the old
    /// confirmations.
    Comeback,
    /// A node that lacks the last committed entries runs for election.
    Straggler,
    /// Followers get a new leader's first messages again, after they have confirmed later entries.
    LateEntries,
    /// The voters of one candidate restart, and another asks them in the same term.
    SecondVote,
    /// The voters of a leader hear from it, and another candidate asks them in the same term.
    VoteAfterHeartbeat,
    /// A node learns of a term, and only then votes in it. It restarts, and another candidate asks.
    VoteInKnownTerm,
    /// A candidate whose log is shorter, but ends in a later term, needs the vote of a former
    /// leader.
    ShorterLog,
    /// A candidate gets the votes of its first election during its second.
    LateVotes,
    /// A leader's requests arrive when it leads again, so their responses carry its new term.
    LateRequests,
    /// A follower whose log is longer than the new leader's gets only entries that it has.
    StaleTail,
    /// A follower with a stale tail gets a full message that ends before it, and a commit index
    /// beyond it.
    FullMessage,
    /// Followers restart right after a leader has replaced their entries.
    RestartAfterRepair,
    /// A write arrives again after a later one.
    RepeatedWrite,
    /// The answer to a write is lost, and its client asks again after a later write.
    LostAnswer,
    /// A leader is asked for a value that its successor has replaced.
    StaleRead,
    /// A leader that was idle gets each kind of request, with both results of a comparison.
    Commands,
    /// A snapshot reaches a follower that has confirmed later entries, but whose confirmation is
    /// still on its way.
    OvertakenSnapshot,
    /// Followers get a snapshot again, after they have confirmed later entries.
    RepeatedSnapshot,
    /// Nodes restart right after they have taken or installed a snapshot, and then one of them
    /// leads.
    RestartAfterSnapshot,
    /// Followers restart right after they have confirmed a snapshot, and their leader relies on
    /// them.
    RestartAfterInstall,
    /// Followers take a snapshot of one term's entries in the next term.
    SnapshotOfOldTerm,
    /// A follower with entries that were never committed gets a snapshot in their place.
    SnapshotOverConflict,
    /// A leader gets the confirmation of a snapshot after it has taken the next one.
    LateSnapshotResponse,
    /// A leader never gets the confirmation of a snapshot, and needs that follower.
    LostSnapshotResponse,
    /// A follower takes a later snapshot than its leader, who has missed that, and needs this
    /// follower.
    FollowerAhead,
    /// A snapshot reaches a follower that has applied later entries, but has not yet taken that
    /// snapshot itself.
    AppliedSnapshot,
    /// A follower that has a key gets a snapshot in which the key is deleted.
    DeletionInSnapshot,
    /// A deposed leader has a read pending, and gets acknowledgments that were sent before the
    /// read.
    LateAcknowledgments,
    /// A deposed leader gets a read while an earlier one waits for acknowledgments, and then gets
    /// those.
    SecondRead,
    /// A new leader is asked for a value before it knows that the value is committed.
    EarlyRead,
    /// A deposed leader has a read pending, and leads again before it knows what its successors
    /// have committed.
    SurvivingRead,
    /// The node with the newest log has the lowest term, and only refused pre-votes can tell it so.
    OutdatedTerm,
    /// A restarted follower with a stale tail gets entries that end right before that tail, which
    /// often begins at this index.
    TailAfterRestart(u64),
    /// A bare majority must replace its leader.
    LostLeader,
    /// A follower returns after more entries than a lab keeps between two snapshots.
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
        Self::LostAnswer,
    ];
    const OF_SNAPSHOTS: [Self; 11] = [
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
    /// Situations of the lab's own tests.
    const OF_LABS: [Self; 2] = [Self::LostLeader, Self::LongAbsence];
    const OF_READS: [Self; 4] =
        [Self::LateAcknowledgments, Self::EarlyRead, Self::SecondRead, Self::SurvivingRead];

    /// The tactics for what a program does, in the order of their turns.
    pub(super) fn all_for(subject: &Subject) -> Vec<Self> {
        let layout = subject.source.layout();
        let mut all = Self::GENERAL.to_vec();
        if subject.source.module().is_some() {
            all.extend(Self::OF_LABS);
        }
        if subject.has_pre_vote {
            all.push(Self::OutdatedTerm);
        }
        if layout.reads_without_log {
            all.extend(Self::OF_READS);
        }
        if layout.snapshot_interval.is_some() {
            all.extend(Self::OF_SNAPSHOTS);
        }
        all
    }

    /// The tactics in which a forbidden step of this kind does harm.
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

    /// The moves that continue an episode. A leader gets at most `max_backlog` writes at once.
    pub(super) fn moves(
        self,
        subject: &Subject,
        episode: &Episode,
        max_backlog: u64,
        rng: &mut Rng,
    ) -> Vec<Move> {
        let Some(cast) = Cast::draw(episode, rng) else { return Vec::new() };
        let mut writer = MoveWriter { subject, rng, requests: episode.requests(), moves: vec![] };
        if episode.is_new() && cast.voters.len() == cast.bystanders.len() + 2 {
            writer.halves(&cast);
        }
        if self != Self::Commands {
            writer.level(&cast);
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
            Self::LostAnswer => writer.lost_answer(&cast),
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
