//! The election experiment, which finds the term, the vote, and the role.
//!
//! n1 starts several elections in a row, and we drop its vote requests in all but the last. The
//! term is a number that grows by one in each election, and that a voter adopts from the request.
//! A counter of timeouts would pass the first test, but not the second.

use super::sandbox::{N1, N2, N3, Sandbox, SentMessage};
use super::vote::Votes;
use super::{Discovery, prefer_name};
use crate::ProgramValue;
use crate::layout::StateField;
use crate::layout::path::Path;

/// Several elections tell the term apart from a number that happens to grow once.
const ELECTION_COUNT: usize = 3;

/// What we saw while n1 was being elected.
pub(super) struct Election<'a> {
    /// The cluster before the first election.
    pub(super) start: Sandbox<'a>,
    /// The cluster right after n1 started each of its elections. This is never empty.
    pub(super) attempts: Vec<Sandbox<'a>>,
    /// The cluster right after n2 received the last vote request.
    pub(super) after_vote: Sandbox<'a>,
    /// The numbers that grew like a term in every election.
    term_paths: Vec<Path>,
    vote_request: SentMessage,
    vote_responses: Vec<SentMessage>,
    /// The first message from n1 after the responses, which is a heartbeat if n1 won.
    heartbeat: SentMessage,
}

impl Discovery {
    /// Runs the election experiment, which leaves n1 as the leader. Returns `None` if the program
    /// doesn't hold elections the way Raft does.
    pub(super) fn observe_election(&mut self, cluster: &mut Sandbox) -> Option<()> {
        let election = self.elect_n1(cluster)?;
        let (term, vote_term) = election.find_term_and_vote_term()?;
        cluster.settle(None)?;

        let mut votes = Votes::from_election(&election);
        let vote = self.find_vote_by_name(&votes).or_else(|| {
            votes.add_votes_for_n2(&election.start, &term)?;
            self.find_vote_by_number(&votes)
        });
        let role = self.find_role(&election, cluster, &term);
        if vote.is_none() && role.is_none() {
            return None;
        }

        // A buggy program may deny every vote. In that case, its responses aren't examples of
        // granted votes, and n1's next message starts a new election instead of being a heartbeat.
        let candidate = &election.vote_request.sender_after;
        let voter = election.after_vote.memory(N2);
        let n1_won = term.get(&election.heartbeat.sender_after) == term.get(candidate);
        let n2_voted = vote.as_ref().is_some_and(|vote| vote.get(&voter) == vote.get(candidate));

        self.record_field(StateField::Term, term);
        if let Some(vote) = vote {
            self.record_field(StateField::Vote, vote);
            self.layout.memory.vote_term = vote_term;
        }
        if let Some((path, encoding)) = role {
            self.record_field(StateField::Role, path);
            self.layout.memory.role_encoding = encoding;
        }
        self.find_saved_term_and_vote(&votes);

        let requests = election.attempts.iter().filter_map(|fork| fork.first_in_flight_to(N2));
        self.samples.vote_requests.extend(requests);
        if n1_won || n2_voted {
            self.samples.granted_votes = election.vote_responses;
        }
        if n1_won {
            self.samples.heartbeat = Some(election.heartbeat);
        }
        self.collect_denied_votes(cluster, &election.start, &election.attempts[0]);
        Some(())
    }

    /// Makes n1 start several elections and lets the last one finish, recording each stage.
    fn elect_n1<'a>(&mut self, cluster: &mut Sandbox<'a>) -> Option<Election<'a>> {
        cluster.settle(None)?;
        let start = cluster.clone();

        let mut attempts: Vec<Sandbox<'a>> = Vec::new();
        let mut term_paths = self.possible_paths(StateField::Term, &self.initial_memory);
        for _ in 0..ELECTION_COUNT {
            let before = cluster.memory(N1);
            let raised = |cluster: &Sandbox| self.raised_terms(&term_paths, &before, cluster);
            let has_started = |cluster: &Sandbox| !raised(cluster).is_empty();
            let Some(pre_vote_messages) = cluster.start_election(N1, has_started) else {
                // A buggy candidate may never try again, so go back to its only election.
                let [only_attempt] = attempts.as_slice() else { return None };
                cluster.clone_from(only_attempt);
                break;
            };
            term_paths = raised(cluster);
            self.samples.unrelated.extend(pre_vote_messages);
            attempts.push(cluster.clone());
        }

        // Deliver the vote requests, and then the responses.
        let vote_request = cluster.first_in_flight_to(N2)?;
        let after_vote = cluster.fork_and_deliver(&vote_request, N2)?;
        cluster.deliver_round(None)?;
        let vote_responses =
            cluster.in_flight.iter().filter(|sent| sent.to == N1).cloned().collect();
        cluster.deliver_round(None)?;

        // Some leaders wait for a timer before they send their first heartbeat.
        if cluster.in_flight.is_empty() {
            cluster.fire_timers(N1)?;
        }
        let heartbeat = cluster.first_in_flight_to(N3)?;

        Some(Election {
            start,
            attempts,
            after_vote,
            term_paths,
            vote_request,
            vote_responses,
            heartbeat,
        })
    }

    /// Returns the `paths` that behave like the term of a new election: n1 has incremented them
    /// since its memory was `before`, and n2 would adopt them from n1's message.
    fn raised_terms(&self, paths: &[Path], before: &ProgramValue, cluster: &Sandbox) -> Vec<Path> {
        let candidate = cluster.memory(N1);
        let was_incremented = |path: &&Path| {
            path.integer(before)
                .is_some_and(|old| old >= 0 && path.integer(&candidate) == Some(old + 1))
        };
        let mut raised: Vec<Path> = paths.iter().filter(was_incremented).cloned().collect();

        // If the program has declared its term, we don't need a voter to confirm it.
        if !raised.is_empty() && self.declared_path(StateField::Term).is_none() {
            let request = cluster.first_in_flight_to(N2);
            let after_vote = request.and_then(|request| cluster.fork_and_deliver(&request, N2));
            let voter = after_vote.map(|fork| fork.memory(N2)).unwrap_or_default();
            raised.retain(|path| path.get(&voter) == path.get(&candidate));
        }
        raised
    }

    /// Collects examples of denied votes by sending n1's first vote request to n2 in two situations
    /// where Raft denies it: when n2 is in a later term, and when n2 is a rival in the same term.
    fn collect_denied_votes(&mut self, latest: &Sandbox, start: &Sandbox, first_attempt: &Sandbox) {
        let Some(request) = first_attempt.first_in_flight_to(N2) else { return };

        let term_of = |cluster: &Sandbox, node| self.layout.memory.term(&cluster.memory(node));
        let is_rival = |cluster: &Sandbox| term_of(cluster, N2) == term_of(first_attempt, N1);
        let mut with_rival = start.clone();
        let has_rival = with_rival.start_election(N2, is_rival).is_some();

        let response_in =
            |cluster: &Sandbox| cluster.fork_and_deliver(&request, N2)?.first_in_flight_to(N1);
        self.samples.denied_votes.extend(response_in(latest));
        if has_rival {
            self.samples.denied_votes.extend(response_in(&with_rival));
        }
    }
}

impl Election<'_> {
    /// Returns the path of the current term, and the path of the term in which a node last voted if
    /// the program keeps that too. Both grow in an election, but a node that receives only a
    /// heartbeat updates just the current term.
    fn find_term_and_vote_term(&self) -> Option<(Path, Option<Path>)> {
        let candidate = &self.vote_request.sender_after;
        let non_voter = self.start.fork_and_deliver(&self.heartbeat, N3)?.memory(N3);
        let was_adopted = |path: &Path| path.get(&non_voter) == path.get(candidate);
        let (adopted, not_adopted): (Vec<Path>, Vec<Path>) =
            self.term_paths.iter().cloned().partition(was_adopted);

        // If the heartbeat updated none of them, it tells us nothing.
        if adopted.is_empty() {
            return Some((prefer_name(not_adopted, "currentTerm")?, None));
        }
        Some((prefer_name(adopted, "currentTerm")?, not_adopted.into_iter().next()))
    }
}
