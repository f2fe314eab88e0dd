//! Remembers whose work came first, so that a copy can name its original.
//!
//! Equal work alone proves nothing, since the best move is the same for everybody. The grader marks
//! a run only if it was timed by hand (`challenge/timing.rs`), a program only if it is distinctive,
//! and a link if it is another student's. The responses to a practice set are never compared; a
//! submission is marked only if it uses another student's variant.

use std::collections::BTreeMap;

use crate::exercises::CodeFingerprint;
use crate::homework::Answer;
use crate::submissions::identity::{Identity, NameMatch, person_key};

/// The part of an answer that is compared to find copies.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Work {
    /// The fragment of a run's link.
    Run(String),
    /// The number of an exercise, and a program for it.
    Program(usize, CodeFingerprint),
    /// The seed of a student's variant of a practice set.
    Variant(u64),
}

#[derive(Clone, Debug, Default)]
pub(super) struct Originals {
    /// Where each work was first seen, and who handed it in.
    first: BTreeMap<Work, (String, Identity)>,
    /// The answers that carry the name of the student who handed them in, by that name, each with
    /// its location.
    signed: BTreeMap<String, Vec<(Answer, String)>>,
}

impl Originals {
    /// Records a work, and returns where another student handed it in before.
    pub(super) fn record(&mut self, work: Work, from: &str, student: &Identity) -> Option<String> {
        let (first, author) =
            self.first.entry(work).or_insert_with(|| (from.to_string(), student.clone()));
        let is_same =
            |one: &str, other: &str| !one.is_empty() && person_key(one) == person_key(other);
        let is_own = first == from
            || is_same(&author.name, &student.name)
            || is_same(&author.email, &student.email)
            || is_same(&author.id, &student.id);
        (!is_own).then(|| first.clone())
    }

    /// Records an answer if the name in it is that under which a platform lists it.
    pub(super) fn record_signature(&mut self, answer: &Answer, from: &str, listed: &str) {
        if NameMatch::of(&answer.name, listed) == NameMatch::Whole {
            let own = self.signed.entry(answer.name.clone()).or_default();
            own.push((answer.clone(), from.to_string()));
        }
    }

    /// If an answer is listed under a name that is not the one in it: where the named student
    /// handed in the same link.
    pub(super) fn signed_by_other(&self, answer: &Answer, listed: &str) -> Option<String> {
        let is_foreign =
            !listed.is_empty() && NameMatch::of(&answer.name, listed) == NameMatch::None;
        let signed = self.signed.get(&answer.name).filter(|_| is_foreign)?;
        signed.iter().find(|(own, _)| own == answer).map(|(_, from)| from.clone())
    }

    /// Where the student who is named in an answer handed in their own work for the same task.
    pub(super) fn owner_of_name(&self, answer: &Answer) -> Option<String> {
        let mut signed = self.signed.get(&answer.name)?.iter();
        signed.find(|(own, _)| own.challenge == answer.challenge).map(|(_, from)| from.clone())
    }
}
