//! The sentences that describe what a node did or decided. Each one gives the reason and, where
//! there is one, cites the section of the paper or thesis.
//!
//! The notes are divided by subject among several functions. Each function passes the notes it
//! doesn't handle on to the next, starting with `write_note` and ending with `write_transfer_note`.

use std::fmt;

use kvorum_determinism::text::counts::{counted, noun};
use kvorum_raft::{
    Agreement, NodeId, Note, Position, QuorumCount, ReadProof, RefusedVote, SnapshotAbort,
    StepDown, Term, TransferEnd, count,
};

/// Displays the position of a log's last entry, as in `term 2, index 6`, or `empty` if there is
/// none.
struct LastEntryText(Option<Position>);

impl fmt::Display for LastEntryText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Some(position) => position.fmt(f),
            None => write!(f, "empty"),
        }
    }
}

/// Displays a tally out of all voters, as in `2 of 3 disks`. For a joint configuration, it
/// continues with `in the old configuration and 3 of 4 in the new one`.
struct ShareOfVoters {
    agreement: Agreement,
    singular: &'static str,
    plural: &'static str,
}

impl fmt::Display for ShareOfVoters {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Agreement { new, old } = self.agreement;

        // In a joint configuration, the old voters are listed first.
        let first_tally = old.unwrap_or(new);
        let unit = noun(first_tally.of as u64, self.singular, self.plural);
        write!(f, "{} of {} {unit}", first_tally.agree, first_tally.of)?;

        if old.is_some() {
            write!(f, " in the old configuration and {} of {} in the new one", new.agree, new.of)?;
        }
        Ok(())
    }
}

/// Displays a tally out of the number needed for a quorum, as in `1 of the 2 votes it needs`. For a
/// joint configuration, it continues with `in the old configuration and 1 of 3 in the new one`.
pub(super) struct QuorumProgress {
    pub(super) agreement: Agreement,
    pub(super) singular: &'static str,
    pub(super) plural: &'static str,
}

impl fmt::Display for QuorumProgress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Agreement { new, old } = self.agreement;

        // In a joint configuration, the old voters are listed first.
        let QuorumCount { agree, needed, .. } = old.unwrap_or(new);
        let unit = noun(needed as u64, self.singular, self.plural);
        write!(f, "{agree} of the {needed} {unit} it needs")?;

        if old.is_some() {
            let QuorumCount { agree, needed, .. } = new;
            write!(f, " in the old configuration and {agree} of {needed} in the new one")?;
        }
        Ok(())
    }
}

/// Writes a sentence that explains what `node` did or decided. This function handles proposals,
/// commits, and reads itself, and passes other notes on.
pub(in crate::cluster) fn write_note(
    f: &mut fmt::Formatter<'_>,
    node: NodeId,
    note: &Note,
) -> fmt::Result {
    match note {
        Note::Proposed { position, noop: true } => write!(
            f,
            "{node} starts term {} by appending a no-op entry at index {} (§8).",
            position.term, position.index
        ),
        Note::Proposed { position, noop: false } => {
            write!(
                f,
                "{node} appends entry {} and sends it to its followers (§5.3).",
                position.index
            )
        }
        Note::ProposedConfig { config, position } => {
            let kind = if config.is_joint() { "joint configuration" } else { "configuration" };
            write!(f, "{node} appends entry {} with the new {kind}: {config} (§6).", position.index)
        }
        Note::ChangeEnded { ended, by } => {
            write!(f, "{node} abandons `{ended}` in favor of `{by}` (§6).")
        }
        Note::Committed { last, copies, own_term, on_disk } => {
            let (singular, plural) = if *on_disk { ("disk", "disks") } else { ("node", "nodes") };
            let copies = ShareOfVoters { agreement: *copies, singular, plural };
            let disk_caveat = if *on_disk { "" } else { " (on disk or not)" };
            let term_clause = if *own_term {
                format!(" and is from {node}'s own term (§5.4.2)")
            } else {
                ", even though it's from an earlier term (§5.4.2)".to_string()
            };
            write!(
                f,
                "Entry {last} is committed because it's on {copies}{disk_caveat}{term_clause}."
            )
        }
        Note::LearnedCommit { last } => {
            write!(f, "{node} learns that entry {last} is committed (§5.3).")
        }
        Note::ConfirmedRead { read_index, by } => {
            write_confirmed_read(f, node, count(*read_index), by)
        }
        Note::IgnoredAnswer { from, round, begun } => write!(
            f,
            "{node} ignores {from}'s reply to heartbeat round {round} because it hasn't started \
             any round after {begun} (thesis §6.4)."
        ),
        Note::Persisted { last } => {
            write!(f, "{node}'s log is now on disk up to entry {}.", count(*last))
        }
        _ => write_election_note(f, node, note),
    }
}

/// Explains why `node` is allowed to serve a read as of `read_index`.
fn write_confirmed_read(
    f: &mut fmt::Formatter<'_>,
    node: NodeId,
    read_index: u64,
    proof: &ReadProof,
) -> fmt::Result {
    match proof {
        ReadProof::Lease => write!(
            f,
            "{node} holds a lease, so it can serve reads as of entry {read_index} without \
             contacting other nodes (thesis §6.4.1)."
        ),
        ReadProof::None => write!(
            f,
            "{node} serves a read as of entry {read_index} without contacting other nodes, so the \
             result may be stale (§8)."
        ),
        ReadProof::Round => write!(
            f,
            "A majority confirms that {node} is still the leader, so {node} can serve reads as of \
             entry {read_index} (§8)."
        ),
    }
}

/// Writes the sentence for a note about an election, and passes other notes on.
fn write_election_note(f: &mut fmt::Formatter<'_>, node: NodeId, note: &Note) -> fmt::Result {
    match note {
        Note::AskedForPreVotes { term, waited } => write!(
            f,
            "{node}'s election timer expires after {} ms, so it starts a pre-vote for term {term} \
             (thesis §9.6).",
            waited.as_micros() / 1_000
        ),
        Note::AnsweredPreVote { candidate, term, refused: None } => {
            write!(f, "{node} would vote for {candidate} in term {term} (thesis §9.6).")
        }
        Note::AnsweredPreVote { candidate, term, refused: Some(why) } => {
            write_vote_denial(f, node, "wouldn't vote", *candidate, term.0, why)
        }
        Note::StoodForElection { term, transfer: true, .. } => {
            write!(
                f,
                "{node} immediately starts an election for term {term} at the leader's request \
                 (thesis §3.10)."
            )
        }
        Note::StoodForElection { term, waited: None, .. } => {
            write!(f, "{node} wins the pre-vote and starts an election for term {term} (§5.2).")
        }
        Note::StoodForElection { term, waited: Some(waited), .. } => write!(
            f,
            "{node}'s election timer expires after {} ms, so it starts an election for term {term} \
             (§5.2).",
            waited.as_micros() / 1_000
        ),
        Note::Voted { candidate, term, newer: Some(own_last), .. } => {
            write!(
                f,
                "{node} votes for {candidate} in term {term} even though its own log ({own_last}) \
                 is newer, which Raft forbids (§5.4.1)."
            )
        }
        Note::Voted { candidate, term, last, newer: None } => write!(
            f,
            "{node} votes for {candidate} in term {term} because {candidate}'s log ({}) is at \
             least as up to date as its own (§5.4.1).",
            LastEntryText(*last)
        ),
        Note::GaveVote { candidate, term } => {
            write!(f, "{node} votes for {candidate} in term {term} (§5.2).")
        }
        Note::RefusedVote { candidate, term, why } => {
            write_vote_denial(f, node, "doesn't vote", *candidate, term.0, why)
        }
        Note::CountedVote { from, votes } => {
            let votes = QuorumProgress { agreement: *votes, singular: "vote", plural: "votes" };
            let voter = if *from == node { "its own".to_string() } else { format!("{from}'s") };
            write!(f, "{node} counts {voter} vote and now has {votes} (§5.2).")
        }
        Note::BecameLeader { term, votes } => {
            let votes = ShareOfVoters { agreement: *votes, singular: "vote", plural: "votes" };
            write!(f, "{node} becomes leader of term {term} with {votes} (§5.2).")
        }
        Note::SteppedDown { led, term, why } => write_step_down(f, node, *led, *term, why),
        _ => write_log_note(f, node, note),
    }
}

/// Explains why `node` is no longer a leader, or no longer a candidate if `was_leader` is false.
fn write_step_down(
    f: &mut fmt::Formatter<'_>,
    node: NodeId,
    was_leader: bool,
    term: Term,
    reason: &StepDown,
) -> fmt::Result {
    let action = if was_leader { "steps down as leader" } else { "stops requesting votes" };
    match reason {
        StepDown::HigherTerm { from } => {
            write!(f, "{node} {action} because {from} is already in term {term} (§5.1).")
        }
        StepDown::NewTerm => {
            write!(f, "{node} {action} because it has moved to term {term} (§5.1).")
        }
        StepDown::LeaderExists(leader) => {
            write!(f, "{node} {action} because {leader} is the leader of term {term} (§5.2).")
        }
        StepDown::NoQuorum => {
            write!(f, "{node} {action} because it hasn't heard from a majority (thesis §6.2).")
        }
        StepDown::Removed => {
            write!(f, "{node} {action} because it's no longer a member of the cluster (§6).")
        }
        StepDown::Demoted => write!(f, "{node} {action} because it's no longer a voter (§6)."),
    }
}

/// Writes the sentence for a note about replicating the log, and passes other notes on.
fn write_log_note(f: &mut fmt::Formatter<'_>, node: NodeId, note: &Note) -> fmt::Result {
    match note {
        Note::Appended { from, first, last } if first == last => {
            write!(f, "{node} appends entry {first} from {from} (§5.3).")
        }
        Note::Appended { from, first, last } => {
            write!(f, "{node} appends entries {first} to {last} from {from} (§5.3).")
        }
        Note::Truncated { first, last } if first == last => {
            write!(f, "{node} deletes entry {first}, which conflicts with the leader's log (§5.3).")
        }
        Note::Truncated { first, last } => write!(
            f,
            "{node} deletes entries {first} to {last}, which conflict with the leader's log \
             (§5.3)."
        ),
        Note::Conflicted { leader, prev, found: Some(own_term) } => write!(
            f,
            "{node} rejects {leader}'s entries because its own entry {} is from term {own_term}, \
             not term {} (§5.3).",
            prev.index, prev.term
        ),
        Note::Conflicted { leader, prev, found: None } => write!(
            f,
            "{node} rejects {leader}'s entries because it has no entry at index {} (§5.3).",
            prev.index
        ),
        Note::SteppedBack { follower, next_index } => {
            write!(
                f,
                "{follower} rejected the later entries, so {node} backs up and retries from entry \
                 {next_index} (§5.3)."
            )
        }
        _ => write_snapshot_note(f, node, note),
    }
}

/// Writes the sentence for a note about a snapshot, and passes other notes on.
fn write_snapshot_note(f: &mut fmt::Formatter<'_>, node: NodeId, note: &Note) -> fmt::Result {
    match note {
        Note::TookSnapshot { last, kept } => write!(
            f,
            "{node} takes a snapshot up to entry {}, leaving {} in its log (§7).",
            last.index,
            counted(*kept, "entry", "entries")
        ),
        Note::SendsSnapshot { follower, last } => write!(
            f,
            "{node} sends {follower} a snapshot up to entry {} because it has discarded entries \
             that {follower} needs (§7).",
            last.index
        ),
        Note::GaveUpSnapshot { follower, last, why } => {
            write!(
                f,
                "{node} stops sending {follower} the snapshot up to entry {} because ",
                last.index
            )?;
            match why {
                SnapshotAbort::Silent => write!(
                    f,
                    "{follower} isn't responding and the entries after that snapshot have been \
                     discarded (§7)."
                ),
                SnapshotAbort::Overtaken => write!(f, "{follower} already has those entries (§7)."),
            }
        }
        Note::InstalledSnapshot { from, last, .. } => {
            write!(
                f,
                "{node} installs {from}'s snapshot, which covers the log up to entry {} (§7).",
                last.index
            )
        }
        Note::RefusedSnapshot { leader, last } => write!(
            f,
            "{node} rejects {leader}'s snapshot up to entry {} because the checksum doesn't match.",
            last.index
        ),
        _ => write_transfer_note(f, node, note),
    }
}

/// Writes the sentence for a note about a leadership transfer.
fn write_transfer_note(f: &mut fmt::Formatter<'_>, node: NodeId, note: &Note) -> fmt::Result {
    match note {
        Note::TransferBegan { to } => write!(
            f,
            "{node} starts transferring leadership to {to} and stops accepting new commands \
             (thesis §3.10)."
        ),
        Note::AskedToStand { to } => {
            write!(
                f,
                "Now that {to}'s log is up to date, {node} tells it to start an election \
                 immediately (thesis §3.10)."
            )
        }
        Note::TransferEnded { to, why } => match why {
            TransferEnd::TooLate => {
                write!(
                    f,
                    "{node} remains the leader because {to} didn't take over in time (thesis \
                     §3.10)."
                )
            }
            TransferEnd::Recalled => write!(
                f,
                "{node} remains the leader because the transfer to {to} was canceled (thesis \
                 §3.10)."
            ),
            TransferEnd::Replaced { by } => {
                write!(
                    f,
                    "{node} is now transferring leadership to {by} instead of {to} (thesis §3.10)."
                )
            }
            TransferEnd::LosesVote => {
                write!(
                    f,
                    "{node} remains the leader because {to} is about to stop being a voter (thesis \
                     §3.10, §6)."
                )
            }
        },
        // The other functions have already handled these. Listing them instead of using `_` makes
        // it a compile error to add a note without a sentence.
        Note::AskedForPreVotes { .. }
        | Note::AnsweredPreVote { .. }
        | Note::StoodForElection { .. }
        | Note::Voted { .. }
        | Note::GaveVote { .. }
        | Note::RefusedVote { .. }
        | Note::CountedVote { .. }
        | Note::BecameLeader { .. }
        | Note::SteppedDown { .. }
        | Note::Proposed { .. }
        | Note::ProposedConfig { .. }
        | Note::ChangeEnded { .. }
        | Note::Appended { .. }
        | Note::Truncated { .. }
        | Note::Conflicted { .. }
        | Note::SteppedBack { .. }
        | Note::Committed { .. }
        | Note::LearnedCommit { .. }
        | Note::ConfirmedRead { .. }
        | Note::IgnoredAnswer { .. }
        | Note::Persisted { .. }
        | Note::TookSnapshot { .. }
        | Note::SendsSnapshot { .. }
        | Note::GaveUpSnapshot { .. }
        | Note::InstalledSnapshot { .. }
        | Note::RefusedSnapshot { .. } => Ok(()),
    }
}

/// Explains why `node` denies `candidate` its vote or pre-vote. `verb` distinguishes the two, and
/// is either `doesn't vote` or `wouldn't vote`.
fn write_vote_denial(
    f: &mut fmt::Formatter<'_>,
    node: NodeId,
    verb: &str,
    candidate: NodeId,
    term: u64,
    reason: &RefusedVote,
) -> fmt::Result {
    write!(f, "{node} {verb} for {candidate} because ")?;
    match reason {
        RefusedVote::OldTerm { current_term } => {
            write!(f, "it's already in term {current_term} (§5.1).")
        }
        RefusedVote::VotedFor(voted_for) if *voted_for == node => {
            write!(f, "it has already voted for itself in term {term} (§5.2).")
        }
        RefusedVote::VotedFor(other) => {
            write!(f, "it has already voted for {other} in term {term} (§5.2).")
        }
        RefusedVote::HasLeader(leader) if *leader == node => {
            write!(f, "{node} itself is the leader (thesis §9.6).")
        }
        RefusedVote::HasLeader(leader) => {
            write!(f, "it recently heard from the leader, {leader} (thesis §4.2.3).")
        }
        RefusedVote::HeardLately => {
            write!(
                f,
                "it recently heard from a leader that may still hold a lease (thesis §4.2.3)."
            )
        }
        RefusedVote::JustStarted => write!(
            f,
            "it just started up and may have heard from a leader before that (thesis §6.4.1)."
        ),
        RefusedVote::LogIsNewer { own, candidates } => {
            write!(
                f,
                "its log ({own}) is newer than {candidate}'s ({}) (§5.4.1).",
                LastEntryText(*candidates)
            )
        }
    }
}
