//! Identifies the fields of AppendEntries by testing every assignment against Raft's rules.
//!
//! Suppose that a leader in term 2 sends three entries, one at a time, and then a heartbeat:
//!
//! ```text
//! entries   [x]  [y]  [z]  []
//! at         0    1    2    3    Places the lists in one consistent log: prev_log_index
//! at_epoch   0    2    2    2    Matches the term of the entry at that index: prev_log_term
//! done       0    0    2    3    Grows, but never passes the entries already sent: leader_commit
//! ```
//!
//! A single violation rules a field out. A field that merely hasn't broken a rule yet may fit by
//! coincidence, so a guess counts as proven only after its fields have also behaved distinctively.

use std::collections::BTreeMap;

use kvorum_determinism::sorted::{SortedMap, SortedSet};
use serde_json::Value;

use super::LearnedNames;
use super::leader_term::{LeaderTerm, MIN_ENTRIES};
use super::sample::{MAX_NAMES, field_names, first_names, is_quotable};
use crate::dialect::fields::integer;
use crate::dialect::names::{Field, Meaning, Rpc};
use crate::dialect::text;

/// How many times a field must behave as predicted before we stop suspecting a coincidence.
const MIN_CONFIRMATIONS: usize = 2;

/// A guess at the program's names for the fields of AppendEntries.
pub(super) struct AppendFields<'a> {
    entry: EntryFields<'a>,
    pub(super) prev_index: &'a str,
    prev_term: &'a str,
    commit: &'a str,
    /// Whether there's enough evidence to accept the guess. An unproven guess is still kept,
    /// because it shows that the other guesses aren't the only explanation.
    pub(super) is_proven: bool,
}

/// A guess at the names of an entry's fields. A `[term, command]` pair has neither name.
#[derive(Clone, Copy)]
struct EntryFields<'a> {
    term: Option<&'a str>,
    command: Option<&'a str>,
}

/// How well the messages support the guess that a field has a certain role.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Evidence {
    RuledOut,
    Possible,
    Proven,
}

impl EntryFields<'_> {
    /// Reads an entry's term from the guessed field, or else from the first item of a pair.
    fn read_term(self, entry: &Value) -> Option<i64> {
        integer(self.term.map_or(entry.get(0), |name| entry.get(name))?)
    }

    fn to_names(self) -> LearnedNames {
        let fields = [(Field::EntryTerm, self.term), (Field::Command, self.command)]
            .into_iter()
            .filter_map(|(field, name)| Some((field, name?.to_string())))
            .collect();
        LearnedNames { fields, ..LearnedNames::default() }
    }
}

impl AppendFields<'_> {
    /// Collects everything that this guess implies about AppendEntries and the log's numbering.
    pub(super) fn to_names(&self, leader_term: &LeaderTerm<'_>) -> LearnedNames {
        let mut fields = vec![
            (Field::Term, leader_term.term_field.to_string()),
            (Field::PrevIndex, self.prev_index.to_string()),
            (Field::PrevTerm, self.prev_term.to_string()),
            (Field::Entries, leader_term.entries_field.to_string()),
            (Field::Commit, self.commit.to_string()),
        ];
        fields.extend(self.entry.to_names().fields);

        // Entries that store their own index reveal the numbering to the interpreter. Without them,
        // a negative `prev_log_index` in any term shows that the log starts at 0.
        let append_type = leader_term.append_type();
        let mut appends =
            leader_term.samples.iter().filter(|sample| sample.type_name == append_type);
        let mut first_index = None;
        if let Some(name) = self.find_entry_index_field(leader_term) {
            fields.push((Field::EntryIndex, name.clone()));
        } else if appends.any(|append| append.number(self.prev_index) < 0) {
            first_index = Some(0);
        }

        let types = vec![(Meaning::Request(Rpc::Append), append_type.to_string())];
        LearnedNames { types, fields, first_index }
    }

    /// Finds a field in which every entry stores its own log index.
    fn find_entry_index_field<'t>(&self, leader_term: &LeaderTerm<'t>) -> Option<&'t String> {
        let mut indexed_entries = Vec::new();
        for &append in &leader_term.appends {
            let first_index = append.number(self.prev_index) + 1;
            indexed_entries.extend((first_index..).zip(leader_term.entries(append)));
        }
        let holds_index = |name: &&String| {
            indexed_entries
                .iter()
                .all(|(index, entry)| entry.get(*name).and_then(integer) == Some(*index))
        };

        // Such a field must be in the first entry too, so only its names need to be tried.
        let &(_, first_entry) = indexed_entries.first()?;
        let names = first_entry.as_object()?.keys().filter(|name| is_quotable(name));
        names.take(MAX_NAMES).find(holds_index)
    }
}

/// Tries the numeric fields of the leader's appends as `prev_log_index`, `prev_log_term`, and
/// `leader_commit` in every combination. Returns the guesses that aren't ruled out.
pub(super) fn guess_append_fields<'a>(leader_term: &LeaderTerm<'a>) -> Vec<AppendFields<'a>> {
    let mut numeric_fields = field_names(leader_term.appends.iter().copied(), Value::is_number);
    numeric_fields.retain(|name| *name != leader_term.term_field);

    let mut guesses = Vec::new();
    for entry in guess_entry_fields(leader_term) {
        for &prev_index in &numeric_fields {
            // Only the right `prev_log_index` puts the entries together into a consistent log.
            let Some(log_terms) = rebuild_log(leader_term, entry, prev_index) else { continue };
            let other_fields = || numeric_fields.iter().copied().filter(|name| *name != prev_index);

            // That log then tests each of the other fields as `prev_log_term` and `leader_commit`.
            for prev_term in other_fields() {
                let term_evidence = check_prev_term(leader_term, &log_terms, prev_index, prev_term);
                if term_evidence == Evidence::RuledOut {
                    continue;
                }

                for commit in other_fields().filter(|name| *name != prev_term) {
                    let commit_evidence = check_commit(leader_term, prev_index, commit);
                    if commit_evidence == Evidence::RuledOut {
                        continue;
                    }
                    let is_proven = log_terms.len() >= MIN_ENTRIES
                        && term_evidence == Evidence::Proven
                        && commit_evidence == Evidence::Proven;
                    guesses.push(AppendFields { entry, prev_index, prev_term, commit, is_proven });
                }
            }
        }
    }
    guesses
}

/// Guesses which fields of an entry hold its command and its term. The command is the one that
/// contains a store operation. The term can be any number whose highest value is the leader's term.
fn guess_entry_fields<'a>(leader_term: &LeaderTerm<'a>) -> Vec<EntryFields<'a>> {
    let appends = leader_term.appends.iter().copied();
    let entries: Vec<&Value> = appends.flat_map(|append| leader_term.entries(append)).collect();

    let names_where = |is_wanted: fn(&Value) -> bool| {
        let fields = entries.iter().copied().filter_map(Value::as_object).flatten();
        let wanted = fields.filter(move |(name, value)| is_quotable(name) && is_wanted(value));
        wanted.map(|(name, _)| name.as_str())
    };
    let command = names_where(text::contains_operation).next();
    let numeric_fields = first_names(names_where(Value::is_number));

    // The final `None` is for entries that are `[term, command]` pairs.
    let term_fields = numeric_fields.into_iter().map(Some).chain([None]);
    let peaks_at_leader_term = |guess: &EntryFields<'_>| {
        let terms: Option<Vec<i64>> = entries.iter().map(|entry| guess.read_term(entry)).collect();
        terms.is_some_and(|terms| terms.iter().max() == Some(&leader_term.term))
    };
    term_fields.map(|term| EntryFields { term, command }).filter(peaks_at_leader_term).collect()
}

/// Rebuilds the leader's log, assuming that `prev_index_field` is `prev_log_index`. Returns the
/// term at each index, or `None` if the log would have a gap or two different entries at one index.
fn rebuild_log(
    leader_term: &LeaderTerm<'_>,
    entry_fields: EntryFields<'_>,
    prev_index_field: &str,
) -> Option<SortedMap<i64, i64>> {
    let dialect = entry_fields.to_names().to_dialect();
    let mut log = BTreeMap::new();
    let mut last_sent_index = leader_term.appends[0].number(prev_index_field);

    for &append in &leader_term.appends {
        let prev_index = append.number(prev_index_field);
        let leaves_gap = prev_index > last_sent_index;
        if leaves_gap {
            return None;
        }

        // An entry that's sent again must have the same term and command as before.
        for (index, entry) in (prev_index + 1..).zip(leader_term.entries(append)) {
            let content = (entry_fields.read_term(entry)?, text::read_entry(entry, 0, &dialect));
            let earlier_content = log.entry(index).or_insert_with(|| content.clone());
            if *earlier_content != content {
                return None;
            }
            last_sent_index = last_sent_index.max(index);
        }
    }
    Some(log.into_iter().map(|(index, (term, _))| (index, term)).collect())
}

/// Checks whether `prev_term_field` behaves like `prev_log_term`, which always matches the term of
/// the entry at `prev_log_index`. `log_terms` gives the term at each known index.
fn check_prev_term(
    leader_term: &LeaderTerm<'_>,
    log_terms: &SortedMap<i64, i64>,
    prev_index_field: &str,
    prev_term_field: &str,
) -> Evidence {
    // A field that's never below the leader's term could be just another copy of that term.
    if leader_term.appends.iter().all(|append| append.number(prev_term_field) >= leader_term.term) {
        return Evidence::RuledOut;
    }

    let mut confirmed_indexes = SortedSet::new();
    for append in &leader_term.appends {
        let prev_index = append.number(prev_index_field);
        let Some(&prev_term) = log_terms.get(&prev_index) else { continue };
        if append.number(prev_term_field) != prev_term {
            return Evidence::RuledOut;
        }
        confirmed_indexes.insert(prev_index);
    }
    if confirmed_indexes.len() >= MIN_CONFIRMATIONS { Evidence::Proven } else { Evidence::Possible }
}

/// Checks whether `field` behaves like `leader_commit`, which grows but never passes the
/// entries sent in earlier requests. As proof, it must repeatedly catch up with those entries, and
/// it must grow at least once in a request that has no new ones.
fn check_commit(leader_term: &LeaderTerm<'_>, prev_index_field: &str, field: &str) -> Evidence {
    let first_commit = leader_term.appends[0].number(field);
    let first_prev_index = leader_term.appends[0].number(prev_index_field);
    let prev_indexes = leader_term.appends.iter().map(|append| append.number(prev_index_field));
    let lowest_prev_index = prev_indexes.min().unwrap_or(first_prev_index);

    // In a log that starts at 0, the field may count committed entries rather than give an index.
    // It would then be 3 when entries 0 to 2 are committed, so subtract 1.
    let count_correction = if lowest_prev_index == -1 && first_commit == 0 { 1 } else { 0 };
    // A program may send the first new entry's index as `prev_log_index`. A request with entries 1
    // to 3 would then seem to end at 4, so subtract 1.
    let next_index_correction = if lowest_prev_index == first_commit + 1 { 1 } else { 0 };

    let mut last_sent_index = first_prev_index;
    let mut highest_commit = first_commit;
    let mut times_fully_committed = 0;
    let mut grew_without_new_entries = false;
    for append in &leader_term.appends {
        let commit = append.number(field);
        if commit - count_correction > last_sent_index {
            return Evidence::RuledOut;
        }

        let last_index = leader_term.last_index(append, prev_index_field);
        if commit > highest_commit {
            highest_commit = commit;
            if commit - count_correction >= last_sent_index - next_index_correction {
                times_fully_committed += 1;
            }
            if last_index <= last_sent_index {
                grew_without_new_entries = true;
            }
        }
        last_sent_index = last_sent_index.max(last_index);
    }

    if highest_commit == first_commit {
        Evidence::RuledOut
    } else if grew_without_new_entries && times_fully_committed >= MIN_CONFIRMATIONS {
        Evidence::Proven
    } else {
        Evidence::Possible
    }
}
