//! Finds the field that holds a node's role.
//!
//! The role is a field in which the leader differs from both a new node and a candidate, such as
//! `state: "leader"`, `mode: 2`, `isLeader: true`, or `leaderId: "n1"`. Other fields change when a
//! node is elected too, so unless the value spells out the role, we also reset the field in the
//! leader's memory and check that the node then behaves differently.

use super::Discovery;
use super::election::Election;
use super::sandbox::{N1, N2, Sandbox};
use crate::ProgramValue;
use crate::layout::StateField;
use crate::layout::path::Path;
use crate::layout::state::{RoleEncoding, RoleKind, role_code};

/// The ID of the write that tests whether a node acts as the leader.
const PROBE_WRITE_ID: u64 = 9_000;

/// The memories of nodes whose roles we know.
struct RoleSamples {
    new_node: ProgramValue,
    /// n1 during each of its elections.
    candidates: Vec<ProgramValue>,
    leader: ProgramValue,
    /// n2 right after it voted, and again after it heard from the leader.
    followers: [ProgramValue; 2],
    /// n1 after n2 has won the next election.
    former_leader: Option<ProgramValue>,
}

impl Discovery {
    /// Finds the role's path and encoding, given a `cluster` in which n1 has won `election`.
    pub(super) fn find_role(
        &self,
        election: &Election,
        cluster: &Sandbox,
        term: &Path,
    ) -> Option<(Path, RoleEncoding)> {
        let samples = RoleSamples {
            new_node: self.initial_memory.clone(),
            candidates: election.attempts.iter().map(|attempt| attempt.memory(N1)).collect(),
            leader: cluster.memory(N1),
            followers: [election.after_vote.memory(N2), cluster.memory(N2)],
            former_leader: n1_after_being_replaced(cluster, term),
        };
        let leader_messages = probe_leadership(cluster, samples.leader.clone());

        let try_as_role = |path: Path| {
            let encoding = samples.encoding_at(&path)?;
            if matches!(encoding, RoleEncoding::Names) {
                return Some((path, encoding));
            }
            // Resetting the real role makes the node stop acting as the leader.
            let demoted = path.with_value(&samples.leader, path.get(&samples.new_node)?);
            (probe_leadership(cluster, demoted) != leader_messages).then_some((path, encoding))
        };
        let paths = self.possible_paths(StateField::Role, &samples.leader);
        let roles = paths.into_iter().filter_map(try_as_role);
        let (path, encoding) = roles.min_by_key(|(_, encoding)| preference_rank(encoding))?;

        // If the default field spells out a role, trust it even though it never said "leader".
        let default_has_role_name = self.layout.memory.role(&self.initial_memory, N1).is_some();
        if default_has_role_name && !matches!(encoding, RoleEncoding::Names) {
            return None;
        }
        Some((path, encoding))
    }
}

impl RoleSamples {
    /// Works out how the field at `path` encodes roles, or returns `None` if it can't be the role.
    fn encoding_at(&self, path: &Path) -> Option<RoleEncoding> {
        let code_in = |memory: &ProgramValue| path.get(memory).map(role_code);
        let has_code =
            |memory: &ProgramValue, code: &ProgramValue| code_in(memory).as_ref() == Some(code);
        let leader = code_in(&self.leader)?;
        let follower = code_in(&self.new_node)?;
        let candidate = code_in(&self.candidates[0])?;

        // The leader needs a code of its own, and all candidates must have the same code.
        let candidates_agree = self.candidates.iter().all(|memory| has_code(memory, &candidate));
        if leader == follower || leader == candidate || !candidates_agree {
            return None;
        }

        let named_role = |code: &ProgramValue| code.as_str().and_then(RoleKind::from_name);
        if named_role(&leader) == Some(RoleKind::Leader)
            && named_role(&follower) == Some(RoleKind::Follower)
        {
            return Some(RoleEncoding::Names);
        }

        let followers_agree = self.followers.iter().all(|memory| has_code(memory, &follower));
        if followers_agree && candidate != follower {
            return Some(RoleEncoding::Codes { leader, candidate: Some(candidate) });
        }

        // The field may only mark the leader, but then it must change when the leader steps down.
        if has_code(self.former_leader.as_ref()?, &leader) {
            return None;
        }
        if leader.as_str() == Some("n1") {
            return Some(RoleEncoding::LeaderId);
        }
        followers_agree.then_some(RoleEncoding::Codes { leader, candidate: None })
    }
}

/// Decides between several fields that behave like the role. The lowest rank wins.
fn preference_rank(encoding: &RoleEncoding) -> u8 {
    match encoding {
        RoleEncoding::Names => 0,
        RoleEncoding::Codes { candidate: Some(_), .. } => 1,
        RoleEncoding::Codes { leader: ProgramValue::Bool(_), .. } => 2,
        RoleEncoding::LeaderId => 3,
        RoleEncoding::Codes { .. } => 4,
    }
}

/// Returns the memory that the leader n1 would have after n2 won the next election.
fn n1_after_being_replaced(cluster: &Sandbox, term: &Path) -> Option<ProgramValue> {
    let mut fork = cluster.clone();
    fork.start_election_on_n2(|memory| term.integer(memory))?;
    fork.settle(None)?;
    Some(fork.memory(N1))
}

/// Returns the messages that n1 would send with this memory if it got a write and its timers fired.
fn probe_leadership(cluster: &Sandbox, memory: ProgramValue) -> Vec<ProgramValue> {
    let mut fork = cluster.fork_with_memory(N1, memory);
    // Failing or staying silent is a valid result, because it also differs from leading.
    let _ = fork.request_write(N1, PROBE_WRITE_ID).and_then(|()| fork.fire_timers(N1));
    fork.into_in_flight_messages()
}
