//! Learns a program's own names for Raft's messages and fields from what the messages do.
//!
//! # Design
//!
//! The [`Learner`] keeps the first messages of a cluster, and searches them for a *reign*
//! (`leader_term.rs`): a node asks all others something with a number, and then sends them lists
//! with that number. `log.rs` tries every assignment of that message's fields against the rules of
//! Raft's log, and `answers.rs` finds the votes and acknowledgments around it.
//!
//! A name is taken only if no other one behaves in the same way; a usual name breaks a tie. Until
//! then the learner waits for more messages, since a wrong guess could make the judges accuse a
//! correct program.

mod answers;
mod leader_term;
mod log;
mod sample;

use std::collections::BTreeMap;
use std::fmt;

use serde_json::Value;

use self::sample::Sample;
use super::Dialect;
use super::names::{FIELDS, Field, Meaning, Rpc, TYPES, normalized};
use crate::format::message::{Kind, RaftMessage};

/// The learner gives up after so many different messages, or so many bytes of them.
const MAX_SAMPLES: usize = 4_000;
const MAX_BYTES: usize = 2 << 20;

/// Later repetitions are forgotten, and with them that their `msg_id` was used.
const MAX_ORDER: usize = 20_000;

/// The types of the two requests and their answers.
const ALL_TYPES: usize = 4;

/// A program's names, as it spells them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LearnedNames {
    types: Vec<(Meaning, String)>,
    fields: Vec<(Field, String)>,
    first_index: Option<i64>,
}

impl LearnedNames {
    pub fn has_vote_request(&self) -> bool {
        self.types.iter().any(|(meaning, _)| *meaning == Meaning::Request(Rpc::Vote))
    }

    pub(super) fn dialect(&self) -> Dialect {
        let mut dialect = Dialect { first_index: self.first_index, ..Dialect::default() };
        dialect.types.extend(self.types.iter().map(|(meaning, name)| (normalized(name), *meaning)));
        for (field, name) in &self.fields {
            dialect.fields.entry(*field).or_default().push(normalized(name));
        }
        dialect
    }

    /// How many fields have a name that one would expect.
    fn expected_count(&self) -> usize {
        let is_expected = |(field, name): &&(Field, String)| match field {
            _ if is_usual(*field, name) => true,
            Field::EntryTerm => self.fields.contains(&(Field::Term, name.clone())),
            // Until a commit lags behind the entries, these two have the same values.
            Field::PrevIndex => normalized(name).contains("prev"),
            Field::Commit => normalized(name).contains("commit"),
            _ => false,
        };
        self.fields.iter().filter(is_expected).count()
    }

    /// Each name that is not a usual one, with its key in a mapping file.
    fn unusual(&self) -> Vec<(&str, &'static str)> {
        let usual = Dialect::default();
        let types =
            self.types.iter().filter(|(meaning, name)| usual.meaning(name) != Some(*meaning));
        let types = types.filter_map(|(meaning, name)| {
            Some((name.as_str(), TYPES.iter().find(|(_, known)| known == meaning)?.0))
        });
        let fields = self.fields.iter().filter(|(field, name)| !is_usual(*field, name));
        types
            .chain(fields.map(|(field, name)| (name.as_str(), FIELDS[*field as usize].1)))
            .collect()
    }
}

/// Says what each unusual name was taken for.
impl fmt::Display for LearnedNames {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names = self.unusual().into_iter().map(|(name, key)| format!("`{name}` as {key}"));
        write!(
            f,
            "Based on how the messages are used, Kvorum interpreted {}.",
            names.collect::<Vec<_>>().join(", ")
        )
    }
}

fn is_usual(field: Field, name: &str) -> bool {
    field.usual_names().contains(&normalized(name).as_str())
}

/// The only candidate with the highest rank.
fn only_best<T>(candidates: Vec<T>, rank: impl Fn(&T) -> usize) -> Option<T> {
    let highest = candidates.iter().map(&rank).max()?;
    let mut best = candidates.into_iter().filter(|candidate| rank(candidate) == highest);
    let first = best.next();
    if best.next().is_none() { first } else { None }
}

/// Watches the messages of one cluster until it knows their names.
#[derive(Debug, Default)]
pub(super) struct Learner {
    samples: Vec<Sample>,
    /// The place of each link's latest sample.
    latest: BTreeMap<(u32, u32), usize>,
    /// All messages in order: the place of a sample, and the `msg_id` of a repetition.
    order: Vec<(usize, Option<Value>)>,
    bytes: usize,
    /// The number of samples at which the next search is due.
    due: usize,
    /// How many types the last names had.
    known_types: usize,
    /// Whether a vote request, a vote, entries, an acknowledgment and a commit were understood.
    understood: [bool; 5],
}

impl Learner {
    /// Adds a message with its interpretation so far. Returns names that explain more than the
    /// earlier ones.
    pub(super) fn watch(
        &mut self,
        link: (u32, u32),
        body: &Value,
        read: &RaftMessage,
    ) -> Option<LearnedNames> {
        let shows = [
            read.kind == Kind::Vote,
            read.kind == Kind::VoteResp,
            !read.entries.is_empty(),
            read.kind == Kind::AppResp,
            read.commit > 0,
        ];
        for (is_understood, is_shown) in self.understood.iter_mut().zip(shows) {
            *is_understood |= is_shown;
        }
        let sample = Sample::new(link, body)?;
        // An idle cluster repeats its heartbeats, which would fill the memory before the first
        // write.
        if let Some(place) =
            self.latest.get(&link).filter(|place| self.samples[**place].repeats(&sample))
        {
            let id = body.get("msg_id").filter(|id| id.is_number() && self.order.len() < MAX_ORDER);
            self.samples[*place].count += 1;
            self.order.extend(id.map(|id| (*place, Some(id.clone()))));
            return None;
        }
        self.order.push((self.samples.len(), None));
        self.latest.insert(link, self.samples.len());
        self.samples.push(sample);
        self.bytes += body.to_string().len();
        if self.samples.len() < self.due {
            return None;
        }
        // Searches get rarer, so all of them together take linear time.
        self.due = self.samples.len() + self.samples.len() / 8;
        let names = learn(&self.samples).filter(|names| names.types.len() > self.known_types)?;
        self.known_types = names.types.len();
        (!names.unusual().is_empty()).then_some(names)
    }

    /// Whether there is nothing left to learn, or no room.
    pub(super) fn is_done(&self) -> bool {
        self.known_types == ALL_TYPES
            || self.understood.iter().all(|is_understood| *is_understood)
            || self.samples.len() >= MAX_SAMPLES
            || self.bytes >= MAX_BYTES
    }

    /// The messages so far. Repetitions without a `msg_id` are left out.
    pub(super) fn messages(&self) -> impl Iterator<Item = ((u32, u32), Value)> {
        self.order.iter().map(|(place, id)| {
            let Sample { from, to, body, .. } = &self.samples[*place];
            let mut body = body.clone();
            if let Some(id) = id {
                body["msg_id"] = id.clone();
            }
            ((*from, *to), body)
        })
    }
}

/// The names from the reign that shows the most.
fn learn(samples: &[Sample]) -> Option<LearnedNames> {
    let reigns = leader_term::all(samples);
    // The readings that begin with the same message are rivals.
    let mut rivals: BTreeMap<usize, Vec<_>> = BTreeMap::new();
    for reign in &reigns {
        let readings = log::readings(reign).into_iter().map(|log| (log.names(reign), reign, log));
        rivals.entry(reign.start()).or_default().extend(readings);
    }
    let winners =
        rivals.into_values().filter_map(|all| only_best(all, |reading| reading.0.expected_count()));
    let complete = winners.filter(|(.., log)| log.is_proven).map(|(mut names, reign, log)| {
        answers::add(&mut names, reign, &log, &reigns);
        names
    });
    complete.max_by_key(|names| names.types.len())
}
