//! Finds the row in a platform's sheet that belongs to a student in the gradebook.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_course::names::{NameMatch, could_be_same_person, joined_key, unordered_key};
use unicode_normalization::UnicodeNormalization;

use super::Platform;
use super::layout::{Layout, SheetStudent};
use crate::student::Student;
use crate::submissions::account::Account;
use crate::submissions::identity::Identity;

/// Moodle's group is in one of the last two columns before the grade, not counting numbered
/// markers, because only a single marker can come between them.
const GROUP_COLUMN_CANDIDATES: usize = 2;

/// The characters that Moodle deletes from file names, and those that Windows doesn't allow there.
const UNSAFE_IN_FILE_NAMES: &str = "&<>\"`|':\\/*?";

pub(super) enum RowMatch<'a> {
    /// The student's row, or a row for each member of a group.
    Found(Vec<&'a SheetStudent>),
    /// The name matches this row, but the student's email address or ID doesn't.
    NameOnly(&'a SheetStudent),
    /// Canvas's ID matches this row, but the name doesn't, as is normal for a group's work.
    IdOnly(&'a SheetStudent),
    /// Moodle's number matches this row, but the row belongs to someone else.
    OtherStudent(&'a SheetStudent),
    Ambiguous(Vec<&'a SheetStudent>),
    Missing,
}

impl<'a> RowMatch<'a> {
    /// Counts as a match only if the candidates all come from one row.
    fn from_candidates(mut students: Vec<&'a SheetStudent>) -> Self {
        // A row can match through several of its cells.
        students.sort_by_key(|student| student.row);
        students.dedup_by_key(|student| student.row);

        match students.len() {
            0 => Self::Missing,
            1 => Self::Found(students),
            _ => Self::Ambiguous(students),
        }
    }

    /// The rows that should receive the grade.
    pub(super) fn students(&self) -> &[&'a SheetStudent] {
        match self {
            Self::Found(students) => students,
            Self::NameOnly(student) | Self::IdOnly(student) => std::slice::from_ref(student),
            Self::OtherStudent(_) | Self::Ambiguous(_) | Self::Missing => &[],
        }
    }
}

type Index<'a, Key> = BTreeMap<Key, Vec<&'a SheetStudent>>;

/// Indexes a sheet's students by everything that a submission might identify them by.
pub(super) struct RowFinder<'a> {
    platform: Platform,
    by_platform_id: Index<'a, String>,
    /// Indexes email addresses and school IDs in lowercase.
    by_detail: Index<'a, String>,
    by_name: Index<'a, BTreeSet<String>>,
    by_sorted_letters: Index<'a, Vec<char>>,
    /// The groups whose files Moodle would give each name. A group is keyed by its exact name and
    /// by its column, counting back from the grade.
    groups_by_file_name: BTreeMap<String, Index<'a, (usize, &'a str)>>,
}

impl<'a> RowFinder<'a> {
    /// Indexes every student. We can't tell which column holds Moodle's groups, so each cell that
    /// might be a group's name is indexed as one.
    pub(super) fn new(layout: &'a Layout) -> Self {
        let mut finder = Self {
            platform: layout.platform,
            by_platform_id: Index::new(),
            by_detail: Index::new(),
            by_name: Index::new(),
            by_sorted_letters: Index::new(),
            groups_by_file_name: BTreeMap::new(),
        };

        for student in &layout.students {
            add_to_index(&mut finder.by_platform_id, student.id.clone(), student);
            add_to_index(&mut finder.by_name, unordered_key(&student.name), student);
            add_to_index(&mut finder.by_sorted_letters, sorted_letters(&student.name), student);
            for detail in &student.details {
                add_to_index(&mut finder.by_detail, detail.trim().to_lowercase(), student);
            }

            let last_details = student.details.iter().rev().take(GROUP_COLUMN_CANDIDATES);
            for (column, group) in last_details.enumerate() {
                for file_name in group_file_names(group) {
                    let groups = finder.groups_by_file_name.entry(file_name).or_default();
                    add_to_index(groups, (column, group.trim()), student);
                }
            }
        }
        finder
    }

    /// Finds a submitter's rows by their accounts on this platform or, if they have none, by their
    /// email address, ID, or name.
    pub(super) fn find(&self, submitter: &Student) -> RowMatch<'a> {
        let is_moodle = self.platform == Platform::Moodle;
        let accounts: Vec<&Account> = submitter
            .accounts
            .iter()
            .filter(|account| account.is_on_moodle() == is_moodle)
            .collect();
        if accounts.is_empty() {
            return self.find_identity(&submitter.identity);
        }

        // The platform's own IDs are reliable. If they aren't in the sheet, it's for another class
        // or assignment, and falling back on names would hide that.
        let matches = accounts.into_iter().map(|account| match self.platform {
            Platform::Canvas => self.find_canvas_account(account),
            Platform::Moodle => self.find_moodle_account(account),
        });

        // Someone who appears in several of Moodle's downloads has several numbers, only one of
        // which is for this sheet. Prefer any real match to someone else's row, and that to none.
        let best = matches.min_by_key(|found| match found {
            RowMatch::Missing => 2,
            RowMatch::OtherStudent(_) => 1,
            _ => 0,
        });
        best.unwrap_or(RowMatch::Missing)
    }

    /// Finds the row with the ID from a Canvas file name. The names may differ, because Canvas
    /// names a group's file after the group but adds the ID of one of its members.
    fn find_canvas_account(&self, account: &Account) -> RowMatch<'a> {
        // An anonymous ID is random text, which could equal a student's ID by chance.
        if account.is_anonymous {
            return RowMatch::Missing;
        }

        let with_id = look_up(&self.by_platform_id, &account.id);
        let &[student] = with_id else { return RowMatch::from_candidates(with_id.to_vec()) };
        if could_be_same_person(&student.name, &account.name) {
            return RowMatch::Found(vec![student]);
        }

        // If the name belongs to another student, we can't tell which of the two rows is meant.
        match look_up(&self.by_sorted_letters, &sorted_letters(&account.name)) {
            [] => RowMatch::IdOnly(student),
            with_name => RowMatch::from_candidates([with_id, with_name].concat()),
        }
    }

    /// Finds the participant or group that a Moodle file is named after. The name has to decide,
    /// because their file names look alike and a group's ID can equal a participant's number.
    fn find_moodle_account(&self, account: &Account) -> RowMatch<'a> {
        let with_id = look_up(&self.by_platform_id, &account.id);
        let name = unordered_key(&account.name);
        if with_id.iter().any(|student| unordered_key(&student.name) == name) {
            return RowMatch::from_candidates(with_id.to_vec());
        }

        let groups = self.groups_by_file_name.get(&as_file_name(&account.name));
        let groups: Vec<Vec<_>> = groups.into_iter().flat_map(Index::values).cloned().collect();
        match &groups[..] {
            [] => {}
            [members] => return RowMatch::Found(members.clone()),
            _ => return RowMatch::Ambiguous(groups.concat()),
        }

        // No group has this name, so go by the number unless the row is clearly someone else's.
        match with_id {
            [student] if !could_own(student, account) => RowMatch::OtherStudent(student),
            _ => RowMatch::from_candidates(with_id.to_vec()),
        }
    }

    /// Searches by email address, then by ID, and finally by name.
    fn find_identity(&self, identity: &Identity) -> RowMatch<'a> {
        let with_email = look_up(&self.by_detail, &identity.email);
        if !with_email.is_empty() {
            return RowMatch::from_candidates(with_email.to_vec());
        }

        // The student may have mistyped the ID, so the name has to fit as well.
        let id = identity.id.to_lowercase();
        let has_no_name = identity.name == identity.id;
        let mut with_id =
            [look_up(&self.by_detail, &id), look_up(&self.by_platform_id, &id)].concat();
        with_id
            .retain(|student| has_no_name || could_be_same_person(&identity.name, &student.name));
        if !with_id.is_empty() {
            return RowMatch::from_candidates(with_id);
        }

        match look_up(&self.by_name, &unordered_key(&identity.name)) {
            [student] if identity.is_unique() => RowMatch::NameOnly(student),
            with_name => RowMatch::from_candidates(with_name.to_vec()),
        }
    }
}

/// Whether `account` could be this student's, judging by the names. One name may have extra words,
/// such as a middle name. Merely sharing a word isn't enough, or Tom Park could get the grade for
/// Team Park.
fn could_own(student: &SheetStudent, account: &Account) -> bool {
    account.is_anonymous
        || student.name.is_empty()
        || NameMatch::compare(&student.name, &account.name) == NameMatch::Whole
        || NameMatch::compare(&account.name, &student.name) == NameMatch::Whole
}

/// Lists the names that a group's files can have. Moodle may escape the name as HTML first.
fn group_file_names(group: &str) -> BTreeSet<String> {
    let as_html = group.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    [group, &as_html].into_iter().map(as_file_name).filter(|name| !name.is_empty()).collect()
}

/// Removes only what a file name can't preserve, so that "Team C++" and "Team C#" stay different.
fn as_file_name(name: &str) -> String {
    let safe: String =
        name.nfc().filter(|letter| !UNSAFE_IN_FILE_NAMES.contains(*letter)).collect();
    safe.replace('_', " ").split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Returns a key that is the same for "Ada Okafor" and for "okaforada" in Canvas's file names.
fn sorted_letters(name: &str) -> Vec<char> {
    let mut letters: Vec<char> = joined_key(name).chars().collect();
    letters.sort_unstable();
    letters
}

/// Adds a student under `key` unless it's empty, because a blank cell would otherwise match every
/// student without an ID.
fn add_to_index<'a, Key: Ord + Default>(
    index: &mut Index<'a, Key>,
    key: Key,
    student: &'a SheetStudent,
) {
    if key != Key::default() {
        index.entry(key).or_default().push(student);
    }
}

fn look_up<'i, 'a, Key: Ord>(index: &'i Index<'a, Key>, key: &Key) -> &'i [&'a SheetStudent] {
    index.get(key).map_or(&[], Vec::as_slice)
}
