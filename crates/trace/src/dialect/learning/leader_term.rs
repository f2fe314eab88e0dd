//! Finds messages that look like one leader's term, without relying on any names.
//!
//! In Raft, a node sends a number (its term) to all of its peers in one type of message, and then
//! sends them lists (its entries) with the same number in another type. The peers repeat the number
//! in their responses. We try each pair of a numeric field and a list field in each message type,
//! group the messages by sender and number, and keep the groups that fit this pattern.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use kvorum_determinism::sorted::SortedSet;
use serde_json::Value;

use super::sample::{Sample, field_names, type_names};

/// With fewer entries than this, too many guesses would fit.
pub(super) const MIN_ENTRIES: usize = 3;

/// Limits the work for a program that sends many lists but doesn't implement Raft.
const MAX_LEADER_TERMS: usize = 100;

/// A guess that `leader` was the leader in `term`, and which fields hold the term and the entries.
pub(super) struct LeaderTerm<'a> {
    /// All of the learner's samples, including those from other terms.
    pub(super) samples: &'a [Sample],
    leader: u32,
    pub(super) term: i64,
    pub(super) term_field: &'a str,
    pub(super) entries_field: &'a str,
    /// The messages that would be the leader's AppendEntries requests. There's at least one.
    pub(super) appends: Vec<&'a Sample>,
    /// The index in `samples` of the first of those requests.
    pub(super) first_append: usize,
}

impl<'a> LeaderTerm<'a> {
    /// The message type that would be AppendEntries.
    pub(super) fn append_type(&self) -> &'a str {
        &self.samples[self.first_append].type_name
    }

    pub(super) fn entries(&self, append: &'a Sample) -> &'a [Value] {
        append.list(self.entries_field)
    }

    /// The index at which a request's entries end, if `prev_index_field` is its `prev_log_index`.
    pub(super) fn last_index(&self, append: &Sample, prev_index_field: &str) -> i64 {
        append.number(prev_index_field) + append.list(self.entries_field).len() as i64
    }

    fn is_in_term(&self, sample: &Sample) -> bool {
        sample.number(self.term_field) == self.term
    }

    /// Whether the leader sent this message during the term, possibly while still a candidate.
    pub(super) fn is_from_leader(&self, sample: &Sample) -> bool {
        sample.from == self.leader && self.is_in_term(sample)
    }

    /// Selects the messages that carry this term and were sent to the leader.
    pub(super) fn responses_in(&self, samples: &'a [Sample]) -> Vec<&'a Sample> {
        samples
            .iter()
            .filter(|sample| sample.to == self.leader && self.is_in_term(sample))
            .collect()
    }

    pub(super) fn responses_after_first_append(&self) -> Vec<&'a Sample> {
        self.responses_in(&self.samples[self.first_append..])
    }

    /// The message types that could be RequestVote, because the leader sent them to every follower
    /// before its first append and never afterward.
    pub(super) fn possible_vote_requests(&self) -> Vec<&'a str> {
        let (before, after) = self.samples.split_at(self.first_append);
        let sent_before: Vec<&Sample> =
            before.iter().filter(|sample| self.is_from_leader(sample)).collect();
        let types_sent_after =
            type_names(after.iter().filter(|sample| self.is_from_leader(sample)));
        let followers: SortedSet<u32> = self.appends.iter().map(|append| append.to).collect();

        let was_sent = |type_name: &str, to: u32| {
            sent_before.iter().any(|sample| sample.type_name == type_name && sample.to == to)
        };
        let mut types = type_names(sent_before.iter().copied());
        types.retain(|type_name| !types_sent_after.contains(type_name));
        types.retain(|type_name| followers.iter().all(|follower| was_sent(type_name, *follower)));
        types
    }

    /// Whether the leader seems to have been elected, and its followers respond with its term.
    fn is_plausible(&self) -> bool {
        let mut responses = self.responses_after_first_append();
        responses.retain(|response| response.from != self.leader);

        // Followers that responded with the leader's own message type would look like leaders.
        let is_not_append = |response: &&Sample| response.type_name != self.append_type();
        !responses.is_empty()
            && responses.iter().all(is_not_append)
            && !self.possible_vote_requests().is_empty()
    }
}

/// Whether a value is a list that starts with an object or with a `[term, command]` pair.
fn may_be_entries(value: &Value) -> bool {
    let first_item = value.as_array().and_then(|list| list.first());
    first_item.is_some_and(|item| match item {
        Value::Array(pair) => pair.len() == 2 && pair[0].is_number() && !pair[1].is_number(),
        _ => item.is_object(),
    })
}

/// Guesses which messages are one leader's AppendEntries, by trying each message type that has a
/// list and each of its numbers as the term. The guesses with the most appends come first.
pub(super) fn find_all(samples: &[Sample]) -> Vec<LeaderTerm<'_>> {
    let mut leader_terms = Vec::new();
    for append_type in type_names(samples) {
        let appends = || samples.iter().filter(|sample| sample.type_name == append_type);
        let list_fields = field_names(appends(), may_be_entries);
        if list_fields.is_empty() {
            continue;
        }

        for term_field in field_names(appends(), Value::is_number) {
            // A real term also appears in other types of message.
            let is_in_other_type = samples
                .iter()
                .any(|sample| sample.type_name != append_type && sample.number(term_field) > 0);
            if is_in_other_type {
                let guesses = split_into_terms(samples, append_type, term_field, &list_fields);
                leader_terms.extend(guesses);
            }
        }
    }

    // A field that changes with every entry yields many short "terms." Sort before truncating so
    // that they don't crowd out the real ones.
    leader_terms.sort_by_key(|leader_term| Reverse(leader_term.appends.len()));
    leader_terms.truncate(MAX_LEADER_TERMS);
    leader_terms.retain(LeaderTerm::is_plausible);
    leader_terms
}

/// Groups the messages of `append_type` by term and sender. Each group yields a guess for every
/// field in `list_fields` that carried enough entries.
fn split_into_terms<'a>(
    samples: &'a [Sample],
    append_type: &str,
    term_field: &'a str,
    list_fields: &[&'a str],
) -> Vec<LeaderTerm<'a>> {
    // The positions in `samples` of each group's messages.
    let mut groups: BTreeMap<(i64, u32), Vec<usize>> = BTreeMap::new();
    for (index, sample) in samples.iter().enumerate() {
        let term = sample.number(term_field);
        if sample.type_name == append_type && term > 0 {
            groups.entry((term, sample.from)).or_default().push(index);
        }
    }

    let mut leader_terms = Vec::new();
    for ((term, leader), indexes) in groups {
        let appends = || indexes.iter().map(|index| &samples[*index]);
        for &entries_field in list_fields {
            let entry_count: usize = appends().map(|append| append.list(entries_field).len()).sum();
            if entry_count >= MIN_ENTRIES {
                leader_terms.push(LeaderTerm {
                    samples,
                    leader,
                    term,
                    term_field,
                    entries_field,
                    appends: appends().collect(),
                    first_append: indexes[0],
                });
            }
        }
    }
    leader_terms
}
