//! Finds the vote: the field in which a candidate notes itself and a voter its candidate, by name
//! or by number.

use kvorum_raft::NodeId;

use super::rig::{N2, N3, Rig};
use super::{Discovery, prefer, saved_copy};
use crate::ProgramValue;
use crate::layout::StateField;
use crate::layout::path::Path;
use crate::layout::state::{node_named, node_numbered};

/// A node just after it has voted.
pub(super) struct Ballot {
    candidate: NodeId,
    memory: ProgramValue,
    saved: ProgramValue,
}

impl Ballot {
    pub(super) fn of(rig: &Rig, voter: NodeId, candidate: NodeId) -> Self {
        Self { candidate, memory: rig.memory(voter), saved: rig.saved(voter) }
    }
}

pub(super) struct Ballots {
    /// The votes of candidates for themselves.
    pub(super) own: Vec<Ballot>,
    pub(super) given: Vec<Ballot>,
}

impl Ballots {
    /// With one candidate only, any constant could pass for its number.
    pub(super) fn add_election_of_n2(&mut self, start: &Rig, term: &Path) -> Option<()> {
        let mut rig = start.clone();
        rig.campaign_of_n2(|memory| term.integer(memory))?;
        let voter = rig.after(&rig.mail_to(N3)?, N3)?;
        self.own.push(Ballot::of(&rig, N2, N2));
        self.given.push(Ballot::of(&voter, N3, N2));
        Some(())
    }
}

impl Discovery {
    pub(super) fn find_vote(&self, ballots: &Ballots) -> Option<Path> {
        self.find_note(ballots, |path, memory| node_named(path.get(memory)?.as_str()?))
    }

    /// Programs count their nodes from 1 or from 0.
    pub(super) fn find_vote_by_number(&mut self, ballots: &Ballots) -> Option<Path> {
        let (first, path) = [1, 0].into_iter().find_map(|first| {
            let node =
                |path: &Path, memory: &ProgramValue| node_numbered(path.integer(memory)?, first);
            Some((first, self.find_note(ballots, node)?))
        })?;
        self.layout.memory.first_number = Some(first);
        Some(path)
    }

    /// The field in which `read` finds each ballot's candidate, and no node before the first vote.
    fn find_note(
        &self,
        ballots: &Ballots,
        read: impl Fn(&Path, &ProgramValue) -> Option<NodeId>,
    ) -> Option<Path> {
        let is_noted = |path: &Path, ballots: &[Ballot]| {
            ballots.iter().all(|ballot| read(path, &ballot.memory) == Some(ballot.candidate))
        };
        let mut own = self.candidates(StateField::Vote, &ballots.own.last()?.memory);
        own.retain(|path| read(path, &self.fresh).is_none() && is_noted(path, &ballots.own));
        let both = own.iter().filter(|path| is_noted(path, &ballots.given)).cloned();
        // A voter that notes nothing is a mistake to report, so the candidate's note is enough.
        prefer(both, "votedFor").or_else(|| prefer(own, "votedFor"))
    }

    pub(super) fn find_saved_vote(&mut self, ballots: &Ballots) {
        let [own, given] = [&ballots.own, &ballots.given].map(|ballots| {
            ballots
                .iter()
                .map(|ballot| (ballot.saved.clone(), ballot.memory.clone()))
                .collect::<Vec<_>>()
        });
        let (memory, saved) = (&self.layout.memory, &mut self.layout.saved);
        for field in [StateField::Term, StateField::Vote] {
            let copy =
                saved_copy(memory, field, &own).or_else(|| saved_copy(memory, field, &given));
            if copy.is_some() {
                saved.set(field, copy);
            }
        }
        saved.first_number = memory.first_number;
        if memory.vote_term.is_some() {
            saved.set(StateField::Vote, None);
        }
    }
}
