//! Learns a program's own names for Raft's messages and fields from how the messages are used.
//!
//! Suppose that n1 sends `{"type": "elect", "epoch": 2}` to every node, and later sends lists such
//! as `{"type": "push", "epoch": 2, "at": 3, "at_epoch": 2, "done": 3, "items": [...]}`. The
//! built-in names match none of this, but the pattern is Raft's. The [`Learner`] keeps a cluster's
//! first messages and searches them in three steps:
//!
//! 1. `leader_term.rs` finds messages that look like one leader's term. That suggests which field
//!    is the term (`epoch`) and which one holds the entries (`items`).
//! 2. `log.rs` tries the other numbers in every role, and keeps the guesses that follow the rules
//!    of Raft's log. That identifies AppendEntries.
//! 3. `responses.rs` finds the vote request, the votes, and the acknowledgments around it.
//!
//! A name is accepted only if no other name behaves the same way, or if it's the more familiar one.
//! Otherwise, the learner waits for more messages, because a wrong guess could make the checkers
//! report a violation in a correct program.

mod leader_term;
mod log;
mod responses;
mod sample;

use std::fmt;

use kvorum_determinism::sorted::SortedMap;
use serde_json::Value;

use self::leader_term::LeaderTerm;
use self::log::AppendFields;
use self::sample::Sample;
use super::Dialect;
use super::names::{Field, Meaning, Rpc, TYPES, normalized};
use crate::format::message::{Kind, RaftMessage};

/// The learner gives up when its samples reach either of these limits.
const MAX_SAMPLES: usize = 4_000;
const MAX_BYTES: usize = 2 << 20;

/// Once this many messages are stored for replay, repeated ones are dropped, so the interpreter
/// won't know that their `msg_id`s were used.
const MAX_REPLAYED_MESSAGES: usize = 20_000;

/// The learner looks for RequestVote, AppendEntries, and their two responses.
const LEARNABLE_TYPES: usize = 4;

/// The names that were learned from a program's messages, as the program spells them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LearnedNames {
    types: Vec<(Meaning, String)>,
    fields: Vec<(Field, String)>,
    first_index: Option<i64>,
}

impl LearnedNames {
    /// Whether the program's name for RequestVote is among the learned names.
    pub fn has_vote_request(&self) -> bool {
        self.types.iter().any(|(meaning, _)| *meaning == Meaning::Request(Rpc::Vote))
    }

    pub(super) fn to_dialect(&self) -> Dialect {
        let mut dialect = Dialect { first_index: self.first_index, ..Dialect::default() };
        dialect.types.extend(self.types.iter().map(|(meaning, name)| (normalized(name), *meaning)));
        for (field, name) in &self.fields {
            dialect.fields.or_default(*field).push(normalized(name));
        }
        dialect
    }

    /// Counts the fields whose names resemble Raft's own, to break ties between guesses.
    fn familiar_name_count(&self) -> usize {
        let is_familiar = |field: Field, name: &str| match field {
            _ if is_builtin_name(field, name) => true,
            // An entry's term is likely to have the same name as the message's term.
            Field::EntryTerm => self.fields.contains(&(Field::Term, name.to_string())),
            // Until a commit lags behind the entries, only their names tell these two apart.
            Field::PrevIndex => normalized(name).contains("prev"),
            Field::Commit => normalized(name).contains("commit"),
            _ => false,
        };
        self.fields.iter().filter(|(field, name)| is_familiar(*field, name.as_str())).count()
    }

    /// Lists the names that aren't built in, each with its key in a mapping file.
    fn custom_names(&self) -> Vec<(&str, &'static str)> {
        let mut custom_names = Vec::new();
        for (meaning, name) in &self.types {
            if Dialect::default().meaning(name) != Some(*meaning)
                && let Some((key, _)) = TYPES.iter().find(|(_, known)| known == meaning)
            {
                custom_names.push((name.as_str(), *key));
            }
        }
        for (field, name) in &self.fields {
            if !is_builtin_name(*field, name) {
                custom_names.push((name.as_str(), field.mapping_key()));
            }
        }
        custom_names
    }
}

/// Explains how each of the program's own names was interpreted.
impl fmt::Display for LearnedNames {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names = self.custom_names();
        let phrases: Vec<_> =
            names.iter().map(|(name, key)| format!("`{name}` as {key}")).collect();
        write!(f, "Based on how the messages are used, Kvorum interpreted {}.", phrases.join(", "))
    }
}

fn is_builtin_name(field: Field, name: &str) -> bool {
    field.builtin_names().contains(&normalized(name).as_str())
}

/// Returns the candidate with the highest score, or `None` if there's a tie. A score may be a
/// `bool`, in which case `true` wins.
fn unique_best<T, S: Ord>(candidates: Vec<T>, score: impl Fn(&T) -> S) -> Option<T> {
    let top_score = candidates.iter().map(&score).max()?;
    let mut best = candidates.into_iter().filter(|candidate| score(candidate) == top_score);
    let winner = best.next();
    if best.next().is_none() { winner } else { None }
}

/// Watches the messages of one cluster until it knows their names.
#[derive(Debug, Default)]
pub(super) struct Learner {
    samples: Vec<Sample>,
    sample_bytes: usize,
    /// The index of the latest sample on each link.
    latest_samples: SortedMap<(u32, u32), usize>,
    /// The messages to replay, in order. Each is a sample's index, with its own `msg_id` if it's a
    /// repetition of that sample.
    replay: Vec<(usize, Option<Value>)>,
    next_search_at: usize,
    /// How many message types the best search so far has identified.
    learned_type_count: usize,
    recognized: Recognized,
}

/// The parts of Raft that the interpreter has recognized so far.
#[derive(Debug, Default)]
struct Recognized {
    vote_request: bool,
    vote_response: bool,
    entries: bool,
    append_response: bool,
    commit: bool,
}

impl Recognized {
    fn add(&mut self, message: &RaftMessage) {
        self.vote_request |= message.kind == Kind::Vote;
        self.vote_response |= message.kind == Kind::VoteResp;
        self.entries |= !message.entries.is_empty();
        self.append_response |= message.kind == Kind::AppResp;
        self.commit |= message.commit > 0;
    }

    fn is_complete(&self) -> bool {
        self.vote_request
            && self.vote_response
            && self.entries
            && self.append_response
            && self.commit
    }
}

impl Learner {
    /// Records a message and how it was interpreted. Returns new names if they cover more message
    /// types than before and aren't all built in.
    pub(super) fn observe(
        &mut self,
        link: (u32, u32),
        body: &Value,
        interpreted: &RaftMessage,
    ) -> Option<LearnedNames> {
        self.recognized.add(interpreted);

        // An idle cluster repeats its heartbeats, which would use up the limits before the first
        // write if each one became a sample.
        let sample = Sample::new(link, body)?;
        if let Some(&latest) = self.latest_samples.get(&link)
            && self.samples[latest].has_same_content(&sample)
        {
            self.add_repetition(latest, body);
            return None;
        }

        self.replay.push((self.samples.len(), None));
        self.latest_samples.insert(link, self.samples.len());
        self.samples.push(sample);
        self.sample_bytes += body.to_string().len();
        self.search_if_due().filter(|names| !names.custom_names().is_empty())
    }

    /// Returns the names that the samples show, if they cover more message types than before.
    fn search_if_due(&mut self) -> Option<LearnedNames> {
        // Search only after the samples have grown by an eighth, to keep the total time linear.
        if self.samples.len() < self.next_search_at {
            return None;
        }
        self.next_search_at = self.samples.len() + self.samples.len() / 8;

        let names =
            learn(&self.samples).filter(|names| names.types.len() > self.learned_type_count)?;
        self.learned_type_count = names.types.len();
        Some(names)
    }

    /// Counts a repetition of a sample, and keeps its `msg_id`, which a response may refer to.
    fn add_repetition(&mut self, sample_index: usize, body: &Value) {
        self.samples[sample_index].times_sent += 1;
        if let Some(id) = body.get("msg_id")
            && id.is_number()
            && self.replay.len() < MAX_REPLAYED_MESSAGES
        {
            self.replay.push((sample_index, Some(id.clone())));
        }
    }

    /// Whether there's nothing left to learn, or no room for more samples.
    pub(super) fn is_done(&self) -> bool {
        self.learned_type_count == LEARNABLE_TYPES
            || self.recognized.is_complete()
            || self.samples.len() >= MAX_SAMPLES
            || self.sample_bytes >= MAX_BYTES
    }

    /// Reconstructs the messages so far, with their links. Repetitions that had no `msg_id` are
    /// left out.
    pub(super) fn messages(&self) -> impl Iterator<Item = ((u32, u32), Value)> {
        self.replay.iter().map(|(sample_index, repetition_id)| {
            let sample = &self.samples[*sample_index];
            let mut body = sample.body.clone();
            if let Some(id) = repetition_id {
                body["msg_id"] = id.clone();
            }
            ((sample.from, sample.to), body)
        })
    }
}

/// One way to interpret a leader's messages that follows Raft's rules.
struct Guess<'t, 'a> {
    leader_term: &'t LeaderTerm<'a>,
    fields: AppendFields<'a>,
    names: LearnedNames,
}

/// Searches the samples for the program's names. Among the guesses that are unambiguous and proven,
/// returns the one that identifies the most message types.
fn learn(samples: &[Sample]) -> Option<LearnedNames> {
    let leader_terms = leader_term::find_all(samples);

    // At most one of the guesses about the same first AppendEntries request can be right.
    let mut guesses_by_first_append: SortedMap<usize, Vec<Guess<'_, '_>>> = SortedMap::new();
    for leader_term in &leader_terms {
        let competing_guesses = guesses_by_first_append.or_default(leader_term.first_append);
        for fields in log::guess_append_fields(leader_term) {
            let names = fields.to_names(leader_term);
            competing_guesses.push(Guess { leader_term, fields, names });
        }
    }

    // Keep the guess with the most familiar names, and then look for the other message types.
    let mut learned = Vec::new();
    for competing_guesses in guesses_by_first_append.into_values() {
        let best = unique_best(competing_guesses, |guess| guess.names.familiar_name_count());
        if let Some(Guess { leader_term, fields, mut names }) = best
            && fields.is_proven
        {
            responses::add_names(&mut names, leader_term, &fields, &leader_terms);
            learned.push(names);
        }
    }
    learned.into_iter().max_by_key(|names| names.types.len())
}
