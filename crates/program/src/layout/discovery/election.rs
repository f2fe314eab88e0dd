//! Finds the term and the role, and collects votes: n1 starts a few elections, and wins only the
//! last.

use super::rig::{Mail, N1, N2, N3, Rig};
use super::vote::{Ballot, Ballots};
use super::{Discovery, prefer};
use crate::ProgramValue;
use crate::layout::StateField;
use crate::layout::path::Path;
use crate::layout::state::{RoleKind, RoleValues, code};

/// After this many elections, a term differs from what merely counts one event.
const ELECTIONS: usize = 3;

/// The id of the write that shows whether a node acts as the leader.
const TEST_WRITE: u64 = 9_000;

impl Discovery {
    /// Leaves n1 as the leader. `None` if the program holds no elections as Raft does.
    pub(super) fn watch_election(&mut self, rig: &mut Rig) -> Option<()> {
        rig.settle(None)?;
        let (start, mut campaigns) = (rig.clone(), Vec::new());
        let mut terms = self.candidates(StateField::Term, &self.fresh);
        let is_stated = self.stated(StateField::Term).is_some();
        for _ in 0..ELECTIONS {
            let before = rig.memory(N1);
            let raised = |rig: &Rig| raised_terms(&terms, &before, rig, is_stated);
            let Some(pre_vote) = rig.campaign(N1, |rig| !raised(rig).is_empty()) else {
                // A faulty candidate may never try again.
                rig.clone_from(campaigns.first().filter(|_| campaigns.len() == 1)?);
                break;
            };
            self.samples.others.extend(pre_vote);
            terms = raised(rig);
            campaigns.push(rig.clone());
        }
        let request = rig.mail_to(N2)?;
        let voter = rig.after(&request, N2)?;
        rig.round(None)?;
        let votes: Vec<Mail> = rig.mail.iter().filter(|mail| mail.to == N1).cloned().collect();
        rig.round(None)?;
        if rig.mail.is_empty() {
            rig.time_out(N1)?;
        }
        let heartbeat = rig.mail_to(N3)?;
        let listener = start.after(&heartbeat, N3)?.memory(N3);
        // A node that has not voted learns the term too. The other paths hold the term of the vote.
        let (learned, of_vote): (Vec<Path>, Vec<Path>) = (terms.iter().cloned())
            .partition(|path| path.get(&listener) == path.get(&request.after));
        let has_vote_term = !learned.is_empty() && !of_vote.is_empty();
        let term = prefer(if learned.is_empty() { terms } else { learned }, "currentTerm")?;
        rig.settle(None)?;

        let mut ballots = Ballots {
            own: campaigns.iter().map(|campaign| Ballot::of(campaign, N1, N1)).collect(),
            given: vec![Ballot::of(&voter, N2, N1)],
        };
        let vote = self.find_vote(&ballots).or_else(|| {
            ballots.add_election_of_n2(&start, &term)?;
            self.find_vote_by_number(&ballots)
        });
        let role = self.find_role(&campaigns, &voter, rig, &term);
        if vote.is_none() && role.is_none() {
            return None;
        }
        // A faulty program may refuse every vote. Its answers are then no votes, and its next
        // message is no heartbeat.
        let has_won = term.get(&heartbeat.after) == term.get(&request.after);
        let has_voted = vote
            .as_ref()
            .is_some_and(|path| path.get(&voter.memory(N2)) == path.get(&request.after));
        self.take(StateField::Term, term);
        if let Some(vote) = vote {
            self.take(StateField::Vote, vote);
            self.layout.memory.vote_term = of_vote.into_iter().next().filter(|_| has_vote_term);
        }
        if let Some((path, values)) = role {
            self.take(StateField::Role, path);
            self.layout.memory.roles = values;
        }
        self.find_saved_vote(&ballots);
        self.samples
            .vote_requests
            .extend(campaigns.iter().filter_map(|campaign| campaign.mail_to(N2)));
        self.samples.votes = if has_won || has_voted { votes } else { Vec::new() };
        self.samples.heartbeat = has_won.then_some(heartbeat);
        self.collect_refused_votes(rig, &start, &campaigns[0]);
        Some(())
    }

    /// The field whose value only the leader has, and without which it stops acting as one.
    fn find_role(
        &self,
        campaigns: &[Rig],
        voter: &Rig,
        rig: &Rig,
        term: &Path,
    ) -> Option<(Path, RoleValues)> {
        let (leader, followers) = (rig.memory(N1), [voter.memory(N2), rig.memory(N2)]);
        let deposed = deposed(rig, term);
        let usual = conduct(rig.with_memory(N1, leader.clone()));
        let rate = |path: Path| {
            let value = |memory: &ProgramValue| path.get(memory).map(code);
            let (leads, follows) = (value(&leader)?, value(&self.fresh)?);
            let runs = value(&campaigns[0].memory(N1))?;
            let is_steady = campaigns
                .iter()
                .all(|campaign| value(&campaign.memory(N1)).as_ref() == Some(&runs));
            if leads == follows || leads == runs || !is_steady {
                return None;
            }
            let word = |code: &ProgramValue| code.as_str().and_then(RoleKind::named);
            if (word(&leads), word(&follows)) == (Some(RoleKind::Leader), Some(RoleKind::Follower))
            {
                return Some((0, path, RoleValues::Words));
            }
            let is_shared = followers.iter().all(|memory| value(memory).as_ref() == Some(&follows));
            let ends =
                deposed.as_ref().is_some_and(|memory| value(memory).as_ref() != Some(&leads));
            let (rank, values) = match &leads {
                _ if is_shared && runs != follows => {
                    (1, RoleValues::Codes { leader: leads, candidate: Some(runs) })
                }
                _ if !ends => return None,
                ProgramValue::Text(name) if **name == *"n1" => (3, RoleValues::LeaderName),
                _ if !is_shared => return None,
                ProgramValue::Bool(_) => (2, RoleValues::Codes { leader: leads, candidate: None }),
                _ => (4, RoleValues::Codes { leader: leads, candidate: None }),
            };
            let demoted = path.replaced(&leader, path.get(&self.fresh)?);
            (conduct(rig.with_memory(N1, demoted)) != usual).then_some((rank, path, values))
        };
        let rated = self.candidates(StateField::Role, &leader).into_iter().filter_map(rate);
        let (rank, path, values) = rated.min_by_key(|(rank, ..)| *rank)?;
        // A program that writes its role in words is believed, even if it never says that it leads.
        let has_words = self.layout.memory.role(&self.fresh, N1).is_some();
        (rank == 0 || !has_words).then_some((path, values))
    }

    /// Asks a follower for its vote in a term that is over, and a candidate for its vote in its own
    /// term.
    fn collect_refused_votes(&mut self, rig: &Rig, start: &Rig, first: &Rig) {
        let Some(request) = first.mail_to(N2) else { return };
        let mut rival = start.clone();
        let term = |rig: &Rig, node| self.layout.memory.term(&rig.memory(node));
        let runs = rival.campaign(N2, |rig| term(rig, N2) == term(first, N1)).is_some();
        let voters = [Some(rig), runs.then_some(&rival)].into_iter().flatten();
        let answers = voters.filter_map(|voter| voter.after(&request, N2)?.mail_to(N1));
        self.samples.refused_votes.extend(answers);
    }
}

/// The numbers that n1 has raised by one, and that a node takes over from its message.
fn raised_terms(paths: &[Path], before: &ProgramValue, rig: &Rig, is_stated: bool) -> Vec<Path> {
    let candidate = rig.memory(N1);
    let is_raised = |path: &&Path| {
        let was = path.integer(before).filter(|was| *was >= 0);
        was.is_some_and(|was| path.integer(&candidate) == Some(was + 1))
    };
    let mut raised: Vec<Path> = paths.iter().filter(is_raised).cloned().collect();
    if !raised.is_empty() && !is_stated {
        let voter = rig.mail_to(N2).and_then(|request| rig.after(&request, N2));
        let voter = voter.map(|rig| rig.memory(N2)).unwrap_or_default();
        raised.retain(|path| path.get(&voter) == path.get(&candidate));
    }
    raised
}

/// The memory of the leader n1 after n2 has won the next election.
fn deposed(rig: &Rig, term: &Path) -> Option<ProgramValue> {
    let mut rig = rig.clone();
    rig.campaign_of_n2(|memory| term.integer(memory))?;
    rig.settle(None)?;
    Some(rig.memory(N1))
}

/// The messages that n1 sends when it gets a write and its timer fires.
fn conduct(mut rig: Rig) -> Vec<ProgramValue> {
    // A node that fails or stays silent has shown its conduct too.
    let _ = rig.request(N1, TEST_WRITE).and_then(|()| rig.time_out(N1));
    rig.mail.into_iter().map(|mail| mail.message).collect()
}
