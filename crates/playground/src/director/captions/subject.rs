//! Works out which parts of the picture a fact from the event log is about.

use kvorum_raft::{
    Change, Index, NodeId, Note, Position, ReadProof, RefusedVote, StepDown, TransferEnd,
};
use kvorum_sim::check::Evidence;
use kvorum_sim::cluster::{
    BlockedOn, DiskWaiter, FactKind, Fault, Hop, Operation, Postponement, RaftChange,
};

use crate::view::{EntryRange, Subject};

/// The nodes, log entries, and other parts of the picture to highlight for a fact.
pub(crate) fn of_fact(fact: &FactKind) -> Subject {
    let mut subject = Subject::default();
    subject.add_nodes(fact.node());

    match fact {
        FactKind::Server(node, note) => {
            subject.add_nodes(peers(note).into_iter().flatten());
            subject.add_note(*node, note);
        }
        FactKind::Shifted(node, change) => match *change {
            RaftChange::Voted { candidate, .. } => subject.add_nodes([candidate]),
            RaftChange::Appended { first, last, .. } | RaftChange::Deleted { first, last } => {
                subject.add_range(*node, first, last);
            }
            RaftChange::Committed { last, .. } => subject.add_range(*node, last, last),
            RaftChange::Became { .. } => {}
        },
        FactKind::Blocked(blockage) => subject.add_blockage(blockage.node, &blockage.on),
        FactKind::Fault(Fault::Partitioned(sides)) => subject.add_nodes(sides.concat()),
        FactKind::Fault(Fault::Cut(from, to) | Fault::Mended(from, to)) => {
            subject.add_nodes([*from, *to]);
        }
        FactKind::Lost { from, to, .. } | FactKind::Handled { from, to, .. } => {
            subject.add_nodes(from.node().into_iter().chain(to.node()));
        }
        FactKind::Request { id, client, operation, .. }
        | FactKind::Answered { id, client, operation, .. } => {
            // The clients of a background workload have no box in the picture.
            subject.client = client.is_by_hand();
            if fact.is_by_hand() {
                subject.request = Some(id.0);
                subject.clients.extend(client.is_actor().then_some(*client));
            }
            if let FactKind::Request { hop, .. } = fact {
                subject.add_hop(*hop);
            }
            if let Operation::Change(change) = operation {
                subject.add_change(change);
            }
        }
        FactKind::Actor(fact) => subject.clients.push(fact.client),
        _ => {}
    }
    subject
}

/// Highlights the nodes involved in a violation and, if there is one, the log index where it
/// occurred.
#[inline(never)]
pub(crate) fn of_violation(evidence: &Evidence) -> Subject {
    let (nodes, index) = match *evidence {
        Evidence::TwoVotes { node, first, second, .. } => (vec![node, first, second], None),
        Evidence::TwoLeaders { first, second, .. }
        | Evidence::LeaseOverlap { leader: first, older: second, .. }
        | Evidence::Unasked { leader: first, node: second, .. }
        | Evidence::TransferGoesOn { leader: first, to: second, .. }
        | Evidence::LeftBehind { node: first, leader: second, .. } => (vec![first, second], None),
        Evidence::Overwritten { leader: node, index, .. }
        | Evidence::Missing { leader: node, index, .. }
        | Evidence::Mismatch { node, index, .. }
        | Evidence::Different { node, index }
        | Evidence::Diverged { node, index }
        | Evidence::Beyond { node, index }
        | Evidence::HalfApplied { node, index }
        | Evidence::WrongRevision { node, index }
        | Evidence::ExpiredEarly { node, index }
        | Evidence::LostWrite { node, index, .. } => (vec![node], Some(index.get())),
        Evidence::TermWentBack { node, .. }
        | Evidence::CommitWentBack { node, .. }
        | Evidence::NoOverlap { leader: node, .. }
        | Evidence::RefusedInPart { leader: node, .. }
        | Evidence::UnansweredChange { leader: node, .. }
        | Evidence::Restless { node }
        | Evidence::Failed { node, .. } => (vec![node], None),
        Evidence::Twice { second, .. } => (Vec::new(), Some(second.get())),
        Evidence::NeverExecuted { .. }
        | Evidence::NeverSo { .. }
        | Evidence::NoOrder { .. }
        | Evidence::SawUncommitted { .. }
        | Evidence::Stalled { .. }
        | Evidence::Unanswered { .. } => (Vec::new(), None),
    };

    let index_in_every_log =
        index.map(|index| EntryRange { first: index, last: index, node: None, term: None });
    Subject { nodes, entries: index_in_every_log.into_iter().collect(), ..Subject::default() }
}

/// The other nodes involved in a step that a node has reported. There are at most two, such as a
/// rejected candidate and the rival that got the vote.
fn peers(note: &Note) -> [Option<NodeId>; 2] {
    match *note {
        Note::AnsweredPreVote { candidate, refused: Some(why), .. }
        | Note::RefusedVote { candidate, why, .. } => match why {
            RefusedVote::VotedFor(rival) | RefusedVote::HasLeader(rival) => {
                [Some(candidate), Some(rival)]
            }
            _ => [Some(candidate), None],
        },
        Note::TransferEnded { to, why: TransferEnd::Replaced { by } } => [Some(to), Some(by)],
        Note::AnsweredPreVote { candidate: peer, .. }
        | Note::Voted { candidate: peer, .. }
        | Note::GaveVote { candidate: peer, .. }
        | Note::CountedVote { from: peer, .. }
        | Note::SteppedDown {
            why: StepDown::HigherTerm { from: peer } | StepDown::LeaderExists(peer),
            ..
        }
        | Note::SendsSnapshot { follower: peer, .. }
        | Note::GaveUpSnapshot { follower: peer, .. }
        | Note::InstalledSnapshot { from: peer, .. }
        | Note::RefusedSnapshot { leader: peer, .. }
        | Note::TransferBegan { to: peer }
        | Note::AskedToStand { to: peer }
        | Note::TransferEnded { to: peer, .. }
        | Note::Appended { from: peer, .. }
        | Note::Conflicted { leader: peer, .. }
        | Note::SteppedBack { follower: peer, .. }
        | Note::IgnoredAnswer { from: peer, .. } => [Some(peer), None],
        _ => [None, None],
    }
}

impl Subject {
    pub(crate) fn add_nodes(&mut self, nodes: impl IntoIterator<Item = NodeId>) {
        for node in nodes {
            if !self.nodes.contains(&node) {
                self.nodes.push(node);
            }
        }
    }

    /// Selects an entry in every log that has it.
    pub(crate) fn add_entry(&mut self, Position { index, term }: Position) {
        let index = index.get();
        self.entries.push(EntryRange { first: index, last: index, node: None, term: Some(term.0) });
    }

    /// Selects the committed entry at `index`.
    pub fn add_committed(&mut self, index: u64) {
        self.entries.push(EntryRange { first: index, last: index, node: None, term: None });
    }

    /// Selects whatever entries one node has at these indexes.
    pub(crate) fn add_range(&mut self, node: NodeId, first: u64, last: u64) {
        if first <= last {
            self.entries.push(EntryRange { first, last, node: Some(node), term: None });
        }
    }

    /// Highlights the nodes that a membership change affects, and shows each node's view of the
    /// membership.
    pub(crate) fn add_change(&mut self, change: &Change) {
        self.members = true;
        match change {
            Change::Add(node)
            | Change::Learn(node)
            | Change::Remove(node)
            | Change::Demote(node) => {
                self.add_nodes([*node]);
            }
            Change::Members(voters) => self.add_nodes(voters.iter().copied()),
        }
    }

    fn add_index(&mut self, node: NodeId, index: Index) {
        self.add_range(node, index.get(), index.get());
    }

    /// Highlights the log entries and other details involved in a step that `node` has reported.
    fn add_note(&mut self, node: NodeId, note: &Note) {
        match note {
            Note::Proposed { position, .. } => self.add_entry(*position),
            Note::ProposedConfig { config, position } => {
                self.members = true;
                self.add_nodes(config.members());
                self.add_entry(*position);
            }
            Note::ChangeEnded { ended, by } => {
                self.add_change(ended);
                self.add_change(by);
            }
            Note::SteppedDown { why: StepDown::Removed | StepDown::Demoted, .. } => {
                self.members = true;
            }
            Note::Appended { first, last, .. } | Note::Truncated { first, last } => {
                self.add_range(node, first.get(), last.get());
            }
            // Showing both sides of the failed consistency check makes the mismatch visible.
            Note::Conflicted { leader, prev, .. } => {
                self.add_index(node, prev.index);
                self.add_index(*leader, prev.index);
            }
            Note::SteppedBack { next_index, .. } => {
                self.progress = true;
                self.add_index(node, *next_index);
            }
            Note::Committed { last, .. }
            | Note::LearnedCommit { last }
            | Note::Persisted { last: Some(last) } => self.add_index(node, *last),
            Note::AnsweredPreVote {
                refused: Some(RefusedVote::LogIsNewer { own, candidates }),
                candidate,
                ..
            }
            | Note::RefusedVote {
                why: RefusedVote::LogIsNewer { own, candidates },
                candidate,
                ..
            }
            | Note::Voted { newer: Some(own), last: candidates, candidate, .. } => {
                self.add_index(node, own.index);
                if let Some(last) = candidates {
                    self.add_index(*candidate, last.index);
                }
            }
            Note::ConfirmedRead { by, .. } => self.lease = *by == ReadProof::Lease,
            _ => {}
        }
    }

    /// Highlights the peers and the log entry that a blocked `node` is waiting for.
    fn add_blockage(&mut self, node: NodeId, cause: &BlockedOn) {
        match cause {
            BlockedOn::Disk(DiskWaiter::Vote(peer) | DiskWaiter::Answer(peer))
            | BlockedOn::LostEntries { leader: peer, .. }
            | BlockedOn::Unheard { leader: peer }
            | BlockedOn::Learner { learner: peer, .. } => self.add_nodes([*peer]),
            BlockedOn::Votes { others, .. } | BlockedOn::Copies { others, .. } => {
                self.add_nodes(others.iter().flat_map(|obstacle| obstacle.nodes.iter().copied()));
            }
            BlockedOn::Disk(_) | BlockedOn::Change(_) => {}
        }

        if let BlockedOn::Copies { of: index, .. } | BlockedOn::Change(index) = cause {
            self.add_index(node, *index);
        }

        self.members = matches!(cause, BlockedOn::Change(_));
        self.progress = matches!(cause, BlockedOn::LostEntries { .. });
    }

    /// Highlights the nodes and the log entry involved in one step of a request.
    fn add_hop(&mut self, hop: Hop) {
        match hop {
            Hop::Appended { by, position }
            | Hop::Committed { by, position }
            | Hop::Repeated { by, position } => {
                self.add_nodes([by]);
                self.add_entry(position);
            }
            Hop::Redirected { by, leader: Some(peer) }
            | Hop::AwaitsLearner { by, learner: peer }
            | Hop::Postponed {
                by,
                why: Postponement::HandsOver(peer) | Postponement::CatchesUp(peer),
            } => {
                self.add_nodes([by, peer]);
            }
            Hop::Sent { to: node, .. }
            | Hop::Received { by: node }
            | Hop::Redirected { by: node, .. }
            | Hop::Confirming { by: node }
            | Hop::Answered { by: node }
            | Hop::Postponed { by: node, .. } => self.add_nodes([node]),
            Hop::TimedOut { .. } | Hop::GaveUp => {}
        }
    }
}
