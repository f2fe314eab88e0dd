//! Groups graded submissions by student.
//!
//! We match on an email address or an ID if there is one. Any other submission goes to the only
//! identified student with its sender's name, or else is grouped with the others that have that
//! name. A file without any name is a student of its own.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_course::names::{NameKeys, could_be_same_person, normalize};

use crate::submissions::account::Account;
use crate::submissions::columns::Columns;
use crate::submissions::graded::GradedSubmission;
use crate::submissions::identity::{Identity, lowercase_words};
use crate::submissions::sender::Sender;

#[derive(Debug, Default)]
pub(crate) struct RosterEntry {
    pub(crate) identity: Identity,
    /// The indexes of the student's submissions, in ascending order.
    pub(crate) submissions: Vec<usize>,
}

impl RosterEntry {
    /// Picks this student's submissions out of the whole class's.
    pub(crate) fn submissions_in<'a>(
        &self,
        graded: &'a [GradedSubmission],
    ) -> impl Iterator<Item = &'a GradedSubmission> {
        self.submissions.iter().map(|index| &graded[*index])
    }
}

/// Lists the students in alphabetical order. `headers` describe the submissions' cells.
pub(crate) fn roster(graded: &[GradedSubmission], headers: &[String]) -> Vec<RosterEntry> {
    roster_with_columns(graded, &Columns::new(headers))
}

pub(super) fn roster_with_columns(
    graded: &[GradedSubmission],
    columns: &Columns,
) -> Vec<RosterEntry> {
    let names: BTreeSet<&str> = graded
        .iter()
        .flat_map(|submission| [&*submission.name, &*submission.listed_name])
        .collect();
    let sorted_names: Vec<String> = names.iter().copied().map(sorted_words).collect();
    let turned_names: Vec<String> = names.iter().copied().map(given_name_first).collect();
    let mut roster = Roster {
        name_keys: NameKeys::new(names.into_iter().chain(turned_names.iter().map(String::as_str))),
        sorted_name_keys: NameKeys::new(sorted_names.iter().map(String::as_str)),
        ..Roster::default()
    };

    // Tables come first because they spell names best and link IDs to email addresses.
    let mut unidentified = Vec::new();
    for (index, submission) in graded.iter().enumerate() {
        if submission.account.is_some() {
            continue;
        }

        let identity = columns.identity(None, &submission.cells);
        if identity.is_unique() {
            let student = roster.find_by_email_or_id(&identity);
            let name = submission.student_name().to_string();
            roster.add(student, Identity { name, ..identity }, index);
        } else {
            unidentified.push(index);
        }
    }

    roster.add_accounts(graded, columns);
    roster.add_by_name(graded, &unidentified);
    roster.into_sorted()
}

/// The students found so far. The maps contain indexes into `students`.
#[derive(Default)]
struct Roster {
    students: Vec<RosterEntry>,
    name_keys: NameKeys,
    /// The same names, each with its words in alphabetical order.
    sorted_name_keys: NameKeys,
    by_email: BTreeMap<String, usize>,
    by_id: BTreeMap<String, BTreeSet<usize>>,
    /// Contains only students who have an email address or an ID.
    by_name: BTreeMap<String, BTreeSet<usize>>,
    /// Like `by_name`, but the keys ignore punctuation and the order of the words.
    by_unordered_name: BTreeMap<String, BTreeSet<usize>>,
    /// The Moodle download that each anonymous participant belongs to.
    anonymous: BTreeMap<usize, String>,
}

impl Roster {
    /// Adds the submissions that were downloaded from Moodle or Canvas.
    fn add_accounts(&mut self, graded: &[GradedSubmission], columns: &Columns) {
        let namesakes = self.namesakes(graded);

        for (index, submission) in graded.iter().enumerate() {
            let Some(account) = &submission.account else { continue };
            let identity = columns.identity(Some(account), &submission.cells);
            if account.is_anonymous
                && let Some(download) = &account.moodle_download
            {
                self.add_anonymous(identity, download, index);
                continue;
            }

            // Moodle renumbers students for each assignment, so only names connect two downloads.
            let mut student = self.find_by_email_or_id(&identity);
            let has_namesake = namesakes.contains(&self.name_keys.key(&account.name));
            if student.is_none() && account.is_on_moodle() && !has_namesake {
                student = self.only_student_named(&account.name);
            }

            let names = [&account.name, &submission.name, &account.id];
            let name = names.into_iter().find(|name| !name.is_empty()).cloned().unwrap_or_default();
            self.add(student, Identity { name, ..identity }, index);
        }
    }

    /// Adds a submission from a Moodle download that hides names, so only the ID can be matched.
    fn add_anonymous(&mut self, identity: Identity, download: &str, index: usize) {
        // The same number in another download may belong to someone else.
        let student = self.students_with_id(&identity).find(|student| {
            self.anonymous.get(student).is_none_or(|known_download| known_download == download)
        });

        let student = self.add(student, identity, index);
        self.anonymous.insert(student, download.to_string());
    }

    /// Adds the submissions that have neither an email address nor an ID.
    fn add_by_name(&mut self, graded: &[GradedSubmission], indexes: &[usize]) {
        let names = self.student_names(graded);
        let mut named = BTreeMap::new();
        let mut unnamed = BTreeMap::new();

        for &index in indexes {
            let submission = &graded[index];
            let name = squeeze_spaces(names[index]);
            if name.is_empty() {
                let (source, contents) = match &submission.sender {
                    Some(Sender::Unnamed { source, contents }) => (source, *contents),
                    Some(Sender::Named(_)) | None => (&submission.source, None),
                };
                let identity = Identity { name: source.clone(), ..Identity::default() };
                let student = self.add(unnamed.get(&(source, contents)).copied(), identity, index);
                unnamed.insert((source, contents), student);
                continue;
            }

            let key = self.name_keys.key(&given_name_first(&name));
            let student =
                self.only_student_who_may_type(&name).or_else(|| named.get(&key).copied());
            let student = self.add(student, Identity { name, ..Identity::default() }, index);
            named.insert(key, student);
        }
    }

    fn find_by_email_or_id(&self, identity: &Identity) -> Option<usize> {
        let by_email = self.by_email.get(&identity.email).copied();
        by_email.or_else(|| self.students_with_id(identity).next())
    }

    /// Yields the known students who have this ID and could be the same person. IDs get mistyped,
    /// and two systems can use the same one, so the name has to fit as well.
    fn students_with_id(&self, identity: &Identity) -> impl Iterator<Item = usize> {
        self.by_id.get(&identity.id).into_iter().flatten().copied().filter(|student| {
            let known = &self.students[*student].identity;
            let has_other_email = !known.email.is_empty() && !identity.email.is_empty();
            !has_other_email
                && (lacks_name(known) || could_be_same_person(&known.name, &identity.name))
        })
    }

    /// Searches the students who have an email address or ID. Returns `None` for namesakes.
    fn only_student_named(&self, name: &str) -> Option<usize> {
        let students = self.by_name.get(&self.name_keys.key(name))?;
        if students.len() == 1 { students.first().copied() } else { None }
    }

    /// Like [`Self::only_student_named`], but a class list may also have "Okafor, Ada" for a
    /// student who typed "Ada Okafor".
    fn only_student_who_may_type(&self, name: &str) -> Option<usize> {
        self.only_student_named(name).or_else(|| {
            let key = self.unordered_name_key(name);
            let students = self.by_unordered_name.get(&key)?;
            if students.len() == 1 && !key.is_empty() { students.first().copied() } else { None }
        })
    }

    fn unordered_name_key(&self, name: &str) -> String {
        // Removing the accents can change the order of the words, so sort them again.
        sorted_words(&self.sorted_name_keys.key(&sorted_words(name)))
    }

    /// Gives a submission to `student`, or to a new student, and returns the student's index.
    fn add(&mut self, student: Option<usize>, identity: Identity, submission: usize) -> usize {
        let student = student.unwrap_or_else(|| {
            self.students.push(RosterEntry::default());
            self.students.len() - 1
        });
        self.students[student].submissions.push(submission);

        if !identity.email.is_empty() {
            self.by_email.insert(identity.email.clone(), student);
        }
        if !identity.id.is_empty() {
            self.by_id.entry(identity.id.clone()).or_default().insert(student);
        }
        if identity.is_unique() {
            self.by_name.entry(self.name_keys.key(&identity.name)).or_default().insert(student);
            let key = self.unordered_name_key(&identity.name);
            self.by_unordered_name.entry(key).or_default().insert(student);
        }

        // Better sources are added first, so later ones only fill in the gaps.
        let known = &mut self.students[student].identity;
        if lacks_name(known) {
            known.name = identity.name;
        }
        if known.email.is_empty() {
            known.email = identity.email;
        }
        if known.id.is_empty() {
            known.id = identity.id;
        }
        student
    }

    fn into_sorted(self) -> Vec<RosterEntry> {
        let mut sorted = BTreeMap::new();
        for (index, mut student) in self.students.into_iter().enumerate() {
            student.submissions.sort_unstable();
            let name = squeeze_spaces(&student.identity.name).to_lowercase();
            sorted.insert((name, index), student);
        }
        sorted.into_values().collect()
    }

    /// Returns the keys of the names that belong to several IDs within one download.
    fn namesakes(&self, graded: &[GradedSubmission]) -> BTreeSet<String> {
        let mut first_ids = BTreeMap::new();
        let mut namesakes = BTreeSet::new();

        for submission in graded {
            let Some(Account { name, id, moodle_download, .. }) = &submission.account else {
                continue;
            };
            let key = self.name_keys.key(name);
            if *first_ids.entry((moodle_download, key.clone())).or_insert(id) != id {
                namesakes.insert(key);
            }
        }
        namesakes
    }

    /// Returns the best name for each submission's student, which may be empty.
    fn student_names<'a>(&self, graded: &'a [GradedSubmission]) -> Vec<&'a str> {
        // Students who are listed separately stay separate, even if they typed the same name.
        let mut listed_names: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for submission in graded.iter().filter(|submission| !submission.listed_name.is_empty()) {
            let key = self.name_keys.key(submission.student_name());
            listed_names.entry(key).or_default().insert(normalize(&submission.listed_name));
        }

        let name_of = |submission: &'a GradedSubmission| -> &'a str {
            let listed_as = listed_names.get(&self.name_keys.key(submission.student_name()));
            let is_shared = listed_as.is_some_and(|names| names.len() > 1);
            if is_shared && !submission.listed_name.is_empty() {
                &submission.listed_name
            } else {
                submission.student_name()
            }
        };
        graded.iter().map(name_of).collect()
    }
}

/// Turns "Okafor, Ada" into "Ada Okafor".
fn given_name_first(name: &str) -> String {
    match name.split_once(',') {
        Some((family, given)) => format!("{given} {family}"),
        None => name.to_string(),
    }
}

fn sorted_words(name: &str) -> String {
    let mut words = lowercase_words(&normalize(name));
    words.sort_unstable();
    words.join(" ")
}

/// A table without names labels each student with an email address or an ID instead.
fn lacks_name(student: &Identity) -> bool {
    student.name.is_empty() || student.name == student.email || student.name == student.id
}

fn squeeze_spaces(name: &str) -> String {
    name.split_whitespace().collect::<Vec<_>>().join(" ")
}
