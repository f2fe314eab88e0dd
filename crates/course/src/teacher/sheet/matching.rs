//! Finds the row in a platform's sheet that belongs to a student in the gradebook.

use std::collections::{BTreeMap, BTreeSet};

use super::Platform;
use super::layout::{Layout, SheetStudent};
use crate::submissions::account::Account;
use crate::submissions::identity::Identity;
use crate::submissions::names::{joined_key, names_fit, unordered_key};
use crate::teacher::gradebook::StudentRecord;

pub(super) enum RowMatch {
    /// The student's row, or a row for each member of a group.
    Found(BTreeSet<usize>),
    /// The name matches this row, but the student's email address or ID doesn't.
    NameOnly(usize),
    Ambiguous,
    Missing,
}

impl RowMatch {
    fn unique(rows: BTreeSet<usize>) -> Self {
        match rows.len() {
            0 => Self::Missing,
            1 => Self::Found(rows),
            _ => Self::Ambiguous,
        }
    }
}

type Index<'a, Key> = BTreeMap<Key, Vec<&'a SheetStudent>>;

pub(super) struct RowFinder<'a> {
    platform: Platform,
    by_platform_id: Index<'a, String>,
    /// Indexes email addresses and school IDs in lowercase.
    by_detail: Index<'a, String>,
    /// Indexes the same cells by `joined_key`, because any of them could be the group.
    by_group: Index<'a, String>,
    by_name: Index<'a, BTreeSet<String>>,
}

impl<'a> RowFinder<'a> {
    pub(super) fn new(layout: &'a Layout) -> Self {
        let mut finder = Self {
            platform: layout.platform,
            by_platform_id: Index::new(),
            by_detail: Index::new(),
            by_group: Index::new(),
            by_name: Index::new(),
        };

        for student in &layout.students {
            insert(&mut finder.by_platform_id, student.id.clone(), student);
            insert(&mut finder.by_name, unordered_key(&student.name), student);
            for detail in &student.details {
                insert(&mut finder.by_detail, detail.trim().to_lowercase(), student);
                insert(&mut finder.by_group, joined_key(detail), student);
            }
        }
        finder
    }

    pub(super) fn find(&self, record: &StudentRecord) -> RowMatch {
        let is_moodle = self.platform == Platform::Moodle;
        let accounts: Vec<&Account> =
            record.accounts.iter().filter(|account| account.is_on_moodle() == is_moodle).collect();
        if accounts.is_empty() {
            return self.find_identity(&record.identity);
        }

        // The platform's own IDs are reliable. If they aren't in the sheet, it's for another class
        // or assignment, and falling back on names would hide that.
        accounts
            .into_iter()
            .map(|account| self.find_account(account))
            .find(|found| !matches!(found, RowMatch::Missing))
            .unwrap_or(RowMatch::Missing)
    }

    fn find_account(&self, account: &Account) -> RowMatch {
        // Groups come first, because a group's ID can equal an unrelated participant's number.
        let is_person = self.by_name.contains_key(&unordered_key(&account.name));
        if account.is_on_moodle() && !is_person {
            let members = rows(get(&self.by_group, &joined_key(&account.name)));
            if !members.is_empty() {
                return RowMatch::Found(members);
            }
        }

        let candidates = get(&self.by_platform_id, &account.id)
            .filter(|student| account.is_anonymous || names_fit(&student.name, &account.name));
        RowMatch::unique(rows(candidates))
    }

    fn find_identity(&self, identity: &Identity) -> RowMatch {
        let with_email = rows(get(&self.by_detail, &identity.email));
        if !with_email.is_empty() {
            return RowMatch::unique(with_email);
        }

        // The student may have mistyped the ID, so the name has to fit as well.
        let id = identity.id.to_lowercase();
        let candidates = get(&self.by_detail, &id).chain(get(&self.by_platform_id, &id));
        let has_no_name = identity.name == identity.id;
        let with_id = rows(
            candidates.filter(|student| has_no_name || names_fit(&identity.name, &student.name)),
        );
        if !with_id.is_empty() {
            return RowMatch::unique(with_id);
        }

        let with_name = rows(get(&self.by_name, &unordered_key(&identity.name)));
        match with_name.first() {
            Some(&row) if with_name.len() == 1 && identity.is_unique() => RowMatch::NameOnly(row),
            _ => RowMatch::unique(with_name),
        }
    }
}

/// Skips empty keys, which would make a blank cell match every student without an ID.
fn insert<'a, Key: Ord + Default>(index: &mut Index<'a, Key>, key: Key, student: &'a SheetStudent) {
    if key != Key::default() {
        index.entry(key).or_default().push(student);
    }
}

fn get<'a, Key: Ord>(index: &Index<'a, Key>, key: &Key) -> impl Iterator<Item = &'a SheetStudent> {
    index.get(key).into_iter().flatten().copied()
}

fn rows<'a>(students: impl Iterator<Item = &'a SheetStudent>) -> BTreeSet<usize> {
    students.map(|student| student.row).collect()
}
