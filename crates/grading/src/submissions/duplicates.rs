//! Remembers who handed in each piece of work first, so that a copy can point to its original.
//!
//! Identical work proves nothing by itself, because the best solution is the same for everyone. The
//! grader marks a run only if it was timed by hand (see `Grading::has_distinctive_timing`), a
//! program only if it's distinctive, and a link if it's another student's. Responses to a practice
//! set are never compared, so a set is marked only if it uses another student's variant.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_course::names::{NameMatch, joined_key, normalize};
use kvorum_course::{CodeFingerprint, PracticeSubmission, SubmittedWork};

use crate::submissions::identity::Identity;

/// The part of a submission that is compared to find copies.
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
    first_seen: BTreeMap<Work, (String, Identity)>,
    /// The answers in which students typed their own names, along with their sources, by name.
    signed: BTreeMap<String, Vec<(SubmittedWork, String)>>,
    /// Maps each typed name to the listed names of the students who used it.
    name_users: BTreeMap<String, BTreeSet<String>>,
}

impl Originals {
    /// Remembers the work. If another student handed it in earlier, returns where that was found.
    pub(super) fn record(&mut self, work: Work, from: &str, student: &Identity) -> Option<String> {
        let (first_source, author) =
            self.first_seen.entry(work).or_insert_with(|| (from.to_string(), student.clone()));

        let is_same =
            |one: &str, other: &str| !one.is_empty() && normalize(one) == normalize(other);
        let is_own_work = first_source == from
            || is_same(&joined_key(&author.name), &joined_key(&student.name))
            || is_same(&author.email, &student.email)
            || is_same(&author.id, &student.id);
        if is_own_work { None } else { Some(first_source.clone()) }
    }

    /// Remembers that the student with `listed_name` typed the name in `answer`. If it's their own
    /// name, this also keeps the answer so that we can recognize copies of it.
    pub(super) fn record_signature(
        &mut self,
        answer: &SubmittedWork,
        source: &str,
        listed_name: &str,
    ) {
        let users = self.name_users.entry(joined_key(&answer.name)).or_default();
        users.insert(joined_key(listed_name));

        // A practice set also uses the name that it was started under.
        if let Some(Ok(practice)) = PracticeSubmission::from_answer(answer) {
            let users = self.name_users.entry(joined_key(&practice.name)).or_default();
            users.insert(joined_key(listed_name));
        }

        if NameMatch::compare(&answer.name, listed_name) == NameMatch::Whole {
            let signed = self.signed.entry(answer.name.clone()).or_default();
            signed.push((answer.clone(), source.to_string()));
        }
    }

    /// Detects a link that was copied from a classmate and still contains the classmate's name.
    /// Returns the source of the original.
    pub(super) fn original_of_link(
        &self,
        answer: &SubmittedWork,
        listed_name: &str,
    ) -> Option<String> {
        let has_other_name = !listed_name.is_empty()
            && NameMatch::compare(&answer.name, listed_name) == NameMatch::None;
        if !has_other_name {
            return None;
        }

        let signed = self.signed.get(&answer.name)?;
        let (_, source) = signed.iter().find(|(original, _)| original == answer)?;
        Some(source.clone())
    }

    /// Whether more than one student handed in work under this name.
    pub(super) fn is_name_shared(&self, typed_name: &str) -> bool {
        self.name_users.get(&joined_key(typed_name)).is_some_and(|users| users.len() > 1)
    }

    /// Whether a name that doesn't fit the student who used it was also used by a classmate, or
    /// fits one.
    pub(super) fn could_be_classmates_name(&self, typed_name: &str) -> bool {
        let mut listed_names = self.name_users.values().flatten();
        self.is_name_shared(typed_name)
            || listed_names.any(|listed| NameMatch::compare(typed_name, listed) == NameMatch::Whole)
    }

    /// Returns the source of what the student who really has this name handed in for the task.
    pub(super) fn source_of_name_owner(&self, typed_name: &str, task_id: &str) -> Option<String> {
        let signed = self.signed.get(typed_name)?;
        let (_, source) = signed.iter().find(|(answer, _)| answer.challenge.as_str() == task_id)?;
        Some(source.clone())
    }
}
