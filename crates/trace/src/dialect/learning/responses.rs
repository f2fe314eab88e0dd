//! Identifies the vote request, the votes, and the acknowledgments, once AppendEntries is known.
//!
//! Timing tells them apart. The leader requests votes and receives them before its first append,
//! and acknowledgments are a type of response that appears only afterward.
//!
//! A boolean in a response could mean either "accepted" or "rejected." But we know that the leader
//! won its election and committed entries, so some nodes must have accepted. If every response says
//! `"no": false`, for example, then false means accepted, and `no` is the `reject` field.

use kvorum_determinism::sorted::{SortedMap, SortedSet};
use serde_json::Value;

use super::leader_term::LeaderTerm;
use super::log::AppendFields;
use super::sample::{Sample, field_names, type_names};
use super::{LearnedNames, is_builtin_name, unique_best};
use crate::dialect::Dialect;
use crate::dialect::names::{Field, Meaning, Rpc};

/// A type of response, and the way in which it says that the request was accepted.
struct ResponseFormat<'a> {
    type_name: &'a str,
    flag: &'a str,
    accepting_value: bool,
}

impl<'a> ResponseFormat<'a> {
    /// Infers which flag means "accepted" in responses of which at least one accepts. If the type
    /// has several flags, a built-in name for `expected_field` decides between them.
    fn infer(responses: &[&'a Sample], expected_field: Field) -> Option<Self> {
        let flags_of = |type_name: &str| {
            let of_type = responses.iter().copied().filter(|sample| sample.type_name == type_name);
            let mut flags = field_names(of_type, Value::is_boolean);
            flags.retain(|flag| !is_builtin_name(Field::PreVote, flag));
            flags
        };

        // Exactly one type of response may have a flag.
        let mut types = type_names(responses.iter().copied());
        types.retain(|type_name| !flags_of(type_name).is_empty());
        let &[type_name] = types.as_slice() else { return None };
        let flag = unique_best(flags_of(type_name), |flag| is_builtin_name(expected_field, flag))?;

        // At least one node accepted, so if they all sent the same value, it means "accepted."
        let mut values = responses
            .iter()
            .filter(|response| response.type_name == type_name)
            .map(|response| response.is_true(flag));
        let accepting_value = values.next()?;
        let is_unanimous = values.all(|value| value == accepting_value);
        is_unanimous.then_some(Self { type_name, flag, accepting_value })
    }

    fn is_acceptance(&self, response: &Sample) -> bool {
        response.type_name == self.type_name && response.is_true(self.flag) == self.accepting_value
    }

    /// Records this as the response to `rpc`. Its flag is `success_field` if true means accepted,
    /// and `reject` otherwise.
    fn add_to(&self, names: &mut LearnedNames, rpc: Rpc, success_field: Field) {
        let field = if self.accepting_value { success_field } else { Field::Reject };
        names.types.push((Meaning::Response(rpc, None), self.type_name.to_string()));
        names.fields.push((field, self.flag.to_string()));
    }
}

/// Adds the names of the vote request and of both responses, as far as they're certain.
pub(super) fn add_names(
    names: &mut LearnedNames,
    leader_term: &LeaderTerm<'_>,
    append_fields: &AppendFields<'_>,
    all_terms: &[LeaderTerm<'_>],
) {
    let vote_request = find_vote_request(leader_term);
    if let Some(type_name) = vote_request {
        names.types.push((Meaning::Request(Rpc::Vote), type_name.to_string()));
    }

    // Unless acknowledgments have a type of their own, they could be mistaken for votes.
    let Some(ack) = find_append_response(leader_term) else { return };
    ack.add_to(names, Rpc::Append, Field::Success);
    if let Some(name) = find_match_index_field(leader_term, append_fields, &ack) {
        names.fields.push((Field::Match, name.to_string()));
    }

    // Any election will do for identifying the votes, as long as its term uses the same fields.
    let Some(vote_request) = vote_request else { return };
    let vote = all_terms
        .iter()
        .filter(|other| other.term_field == leader_term.term_field)
        .filter(|other| other.entries_field == leader_term.entries_field)
        .filter_map(|other| find_vote_response(other, vote_request))
        .find(|vote| vote.type_name != ack.type_name);
    if let Some(vote) = vote {
        vote.add_to(names, Rpc::Vote, Field::Granted);
    }
}

/// Finds the message type for RequestVote, unless the program might also use it for pre-votes.
fn find_vote_request<'a>(leader_term: &LeaderTerm<'a>) -> Option<&'a str> {
    let is_builtin = |type_name: &str| {
        Dialect::default().meaning(type_name) == Some(Meaning::Request(Rpc::Vote))
    };
    let candidates = leader_term.possible_vote_requests();
    let type_name = unique_best(candidates, |type_name| is_builtin(type_name))?;

    // Requests that differ within the term, or that ever set a flag, may include pre-votes.
    let requests =
        || leader_term.samples.iter().filter(move |sample| sample.type_name == type_name);
    let mut leader_requests = requests().filter(|request| leader_term.is_from_leader(request));
    let first_request = leader_requests.next()?;
    let are_identical = leader_requests.all(|request| request.has_same_content(first_request));
    let true_flags = field_names(requests(), |value| value.as_bool() == Some(true));
    if are_identical && true_flags.is_empty() { Some(type_name) } else { None }
}

/// Finds the format of votes from the responses that the leader received during its election.
fn find_vote_response<'a>(
    leader_term: &LeaderTerm<'a>,
    request_type: &str,
) -> Option<ResponseFormat<'a>> {
    let before_appends = &leader_term.samples[..leader_term.first_append];
    let election_start = before_appends.iter().position(|sample| {
        leader_term.is_from_leader(sample) && sample.type_name == request_type
    })?;
    let since_start = &before_appends[election_start..];

    // The election is over once the node sends another type of message. One with a flag doesn't
    // count, because a candidate may still deny a rival's request.
    let has_flag = |sample: &Sample| !field_names([sample], Value::is_boolean).is_empty();
    let acts_as_leader = |sample: &Sample| {
        leader_term.is_from_leader(sample) && sample.type_name != request_type && !has_flag(sample)
    };
    let election = since_start.split(acts_as_leader).next()?;

    let mut responses = leader_term.responses_in(election);
    responses.retain(|response| response.type_name != request_type);
    let vote = ResponseFormat::infer(&responses, Field::Granted)?;

    // A type that appeared before any vote request has another use too, such as for pre-votes.
    let first_use = |type_name: &str| {
        leader_term.samples.iter().position(|sample| sample.type_name == type_name)
    };
    if first_use(request_type) < first_use(vote.type_name) { Some(vote) } else { None }
}

/// Finds the format of AppendEntries responses. The leader can only have received their type after
/// its first append, which tells them apart from votes.
fn find_append_response<'a>(leader_term: &LeaderTerm<'a>) -> Option<ResponseFormat<'a>> {
    let before_appends = &leader_term.samples[..leader_term.first_append];
    let earlier_types = type_names(leader_term.responses_in(before_appends));
    let mut responses = leader_term.responses_after_first_append();
    responses.retain(|response| !earlier_types.contains(&response.type_name.as_str()));

    // A follower may reject appends until its log matches, so use only its last one of each type.
    let latest_responses: SortedMap<_, _> = responses
        .iter()
        .map(|response| ((response.from, &response.type_name), *response))
        .collect();
    let latest_responses: Vec<_> = latest_responses.into_values().collect();
    let ack = ResponseFormat::infer(&latest_responses, Field::Success)?;

    // The latest responses could all be rejections, so most of the responses must agree with them.
    responses.retain(|response| response.type_name == ack.type_name);
    let total_count: usize = responses.iter().map(|response| response.times_sent).sum();
    responses.retain(|response| ack.is_acceptance(response));
    let accepted_count: usize = responses.iter().map(|response| response.times_sent).sum();
    if 2 * accepted_count > total_count { Some(ack) } else { None }
}

/// Finds `match_index`, the field in an acknowledgment that grows and that always equals the last
/// index of some request to that follower.
fn find_match_index_field<'a>(
    leader_term: &LeaderTerm<'a>,
    append_fields: &AppendFields<'_>,
    ack_format: &ResponseFormat<'_>,
) -> Option<&'a str> {
    let mut acks = leader_term.responses_after_first_append();
    acks.retain(|response| ack_format.is_acceptance(response));

    let last_index_of = |append| leader_term.last_index(append, append_fields.prev_index);
    let sent_indexes: SortedSet<(u32, i64)> =
        leader_term.appends.iter().map(|append| (append.to, last_index_of(append))).collect();

    let mut candidates = field_names(acks.iter().copied(), Value::is_number);
    candidates.retain(|name| {
        let grows = acks.windows(2).any(|pair| pair[0].number(name) < pair[1].number(name));
        let matches_requests =
            acks.iter().all(|ack| sent_indexes.contains(&(ack.from, ack.number(name))));
        grows && matches_requests
    });
    unique_best(candidates, |name| is_builtin_name(Field::Match, name))
}
