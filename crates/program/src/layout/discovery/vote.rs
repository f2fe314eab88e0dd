//! Finds the field that holds a node's vote.
//!
//! The vote is a field that identifies no node at first, and identifies the candidate once a node
//! has voted. We first look for a node's name, such as `"n1"`, and then for its number.

use kvorum_raft::NodeId;

use super::election::Election;
use super::sandbox::{N1, N2, N3, Sandbox};
use super::{Discovery, NodeData, find_saved_path, prefer_name};
use crate::ProgramValue;
use crate::layout::StateField;
use crate::layout::path::Path;
use crate::layout::state::{node_from_number, parse_node_name};

/// A node right after it has voted for `candidate`.
struct Vote {
    candidate: NodeId,
    memory: ProgramValue,
    saved: ProgramValue,
}

impl Vote {
    fn capture(cluster: &Sandbox, voter: NodeId, candidate: NodeId) -> Self {
        Self { candidate, memory: cluster.memory(voter), saved: cluster.saved(voter) }
    }

    fn voter_data(&self) -> NodeData {
        NodeData { memory: self.memory.clone(), saved: self.saved.clone() }
    }
}

/// The votes that we've seen nodes cast.
pub(super) struct Votes {
    for_self: Vec<Vote>,
    for_other: Vec<Vote>,
}

impl Votes {
    pub(super) fn from_election(election: &Election) -> Self {
        Self {
            for_self: election.attempts.iter().map(|fork| Vote::capture(fork, N1, N1)).collect(),
            for_other: vec![Vote::capture(&election.after_vote, N2, N1)],
        }
    }

    /// Adds the votes from an election that n2 starts. With n1 as the only candidate, a field that
    /// merely becomes 1 could be mistaken for n1's number.
    pub(super) fn add_votes_for_n2(&mut self, start: &Sandbox, term: &Path) -> Option<()> {
        let mut fork = start.clone();
        fork.start_election_on_n2(|memory| term.integer(memory))?;
        let after_vote = fork.fork_and_deliver(&fork.first_in_flight_to(N3)?, N3)?;

        self.for_self.push(Vote::capture(&fork, N2, N2));
        self.for_other.push(Vote::capture(&after_vote, N3, N2));
        Some(())
    }
}

impl Discovery {
    pub(super) fn find_vote_by_name(&self, votes: &Votes) -> Option<Path> {
        self.find_vote(votes, |path, memory| parse_node_name(path.get(memory)?.as_str()?))
    }

    /// Finds a vote that's stored as a number, and records whether nodes count from 1 or from 0.
    pub(super) fn find_vote_by_number(&mut self, votes: &Votes) -> Option<Path> {
        for first_number in [1, 0] {
            let read_node = |path: &Path, memory: &ProgramValue| {
                node_from_number(path.integer(memory)?, first_number)
            };
            if let Some(path) = self.find_vote(votes, read_node) {
                self.layout.memory.first_node_number = Some(first_number);
                return Some(path);
            }
        }
        None
    }

    /// Finds the field in which `read_node` sees no node at first, and the candidate after a vote.
    fn find_vote(
        &self,
        votes: &Votes,
        read_node: impl Fn(&Path, &ProgramValue) -> Option<NodeId>,
    ) -> Option<Path> {
        let records_all = |path: &Path, votes: &[Vote]| {
            votes.iter().all(|vote| read_node(path, &vote.memory) == Some(vote.candidate))
        };

        let mut paths = self.possible_paths(StateField::Vote, &votes.for_self.last()?.memory);
        paths.retain(|path| {
            read_node(path, &self.initial_memory).is_none() && records_all(path, &votes.for_self)
        });

        // Prefer a field that voters set too, but don't require one. A voter that forgets to record
        // its vote has a bug that we want to report.
        let set_by_voters = paths.iter().filter(|path| records_all(path, &votes.for_other));
        prefer_name(set_by_voters.cloned(), "votedFor").or_else(|| prefer_name(paths, "votedFor"))
    }

    /// Finds the term and the vote in the saved data. It's enough if either candidates or voters
    /// save them.
    pub(super) fn find_saved_term_and_vote(&mut self, votes: &Votes) {
        let candidates: Vec<NodeData> = votes.for_self.iter().map(Vote::voter_data).collect();
        let voters: Vec<NodeData> = votes.for_other.iter().map(Vote::voter_data).collect();

        let memory_layout = &self.layout.memory;
        let saved_layout = &mut self.layout.saved;
        for field in [StateField::Term, StateField::Vote] {
            let path = find_saved_path(memory_layout, field, &candidates)
                .or_else(|| find_saved_path(memory_layout, field, &voters));
            if path.is_some() {
                saved_layout.set_path(field, path);
            }
        }
        saved_layout.first_node_number = memory_layout.first_node_number;

        // This program keeps votes from old terms, and we don't know where it saves their term.
        if memory_layout.vote_term.is_some() {
            saved_layout.set_path(StateField::Vote, None);
        }
    }
}
