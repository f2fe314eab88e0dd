//! Remembers whose work came first, so that a copy can name its original.
//!
//! Equal work alone proves nothing, since the best move is the same for everybody. The grader marks
//! a run only if it was timed by hand (`challenge/timing_fingerprint.rs`), a program only if it is
//! distinctive, and a link if it is another student's. The responses to a practice set are never
//! compared; a submission is marked only if it uses another student's variant.

use std::collections::{BTreeMap, BTreeSet};

use crate::exercises::CodeFingerprint;
use crate::grading::submissions::identity::Identity;
use crate::homework::Answer;
use crate::homework::names::{NameMatch, joined_key, normalize};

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
    /// Maps each typed name to the listed names of the students who used it.
    name_users: BTreeMap<String, BTreeSet<String>>,
}

impl Originals {
    /// Records a work, and returns where another student handed it in before.
    pub(super) fn record(&mut self, work: Work, from: &str, student: &Identity) -> Option<String> {
        let (first, author) =
            self.first.entry(work).or_insert_with(|| (from.to_string(), student.clone()));
        let is_same =
            |one: &str, other: &str| !one.is_empty() && normalize(one) == normalize(other);
        let is_own = first == from
            || is_same(&joined_key(&author.name), &joined_key(&student.name))
            || is_same(&author.email, &student.email)
            || is_same(&author.id, &student.id);
        (!is_own).then(|| first.clone())
    }

    /// Remembers who used the name in an answer, and keeps the answer if the name is their own.
    pub(super) fn record_signature(&mut self, answer: &Answer, from: &str, listed: &str) {
        self.name_users.entry(joined_key(&answer.name)).or_default().insert(joined_key(listed));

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

    /// Whether more than one student handed in work under this name.
    pub(super) fn is_name_shared(&self, typed_name: &str) -> bool {
        self.name_users.get(&joined_key(typed_name)).is_some_and(|users| users.len() > 1)
    }

    /// Finds the submission that the student who really has this name handed in for the task.
    pub(super) fn owner_of_name(&self, typed_name: &str, task_id: &str) -> Option<String> {
        let signed = self.signed.get(typed_name)?;
        let (_, source) = signed.iter().find(|(answer, _)| answer.challenge.as_str() == task_id)?;
        Some(source.clone())
    }
}
