//! Stores the records of everyone who uses a browser, and tracks whose record a tab works on.
//!
//! Each record has its own key, so tabs that belong to different students never write to the same
//! one. A tab joins the browser's latest student when it first needs a record, and stays with that
//! student, across reloads, until someone changes students in that very tab. That's how an open
//! task remains with the student who started it.

use std::collections::BTreeMap;
use std::rc::Rc;

use kvorum_determinism::digest::Digest;

use crate::homework::MAX_FIELD_CHARS;
use crate::homework::names::{is_respelling, same_name_in_order};
use crate::homework::record::{Record, migration};

/// A record's key is this prefix followed by its ID.
const RECORD_PREFIX: &str = "kvorum-record-";

/// The key for the ID of the record that new tabs start with.
const LATEST_KEY: &str = "kvorum-latest-student";

/// The key for the digest of the data from earlier releases that has already been copied.
const MIGRATED_KEY: &str = "kvorum-migrated";

/// The browser's storage, as one tab sees it.
pub trait RecordStorage {
    /// Reads a value that all tabs share.
    fn get(&self, key: &str) -> Option<String>;
    /// Returns `false` if the storage is full or blocked.
    fn set(&self, key: &str, value: &str) -> bool;
    fn remove(&self, key: &str);
    fn keys(&self) -> Vec<String>;
    /// Reads a value that belongs to this tab and survives a reload.
    fn tab_student(&self) -> Option<String>;
    fn set_tab_student(&self, id: &str);
}

/// Identifies a record, even after its name has been corrected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RecordId(u64);

impl RecordId {
    /// Deriving IDs from names keeps two tabs from picking the same one for different students.
    fn for_name(name: &str) -> Self {
        Self(Digest::of(name.as_bytes()).0)
    }

    fn parse(text: &str) -> Option<Self> {
        u64::from_str_radix(text, 16).ok().map(Self)
    }

    fn to_text(self) -> String {
        format!("{:x}", self.0)
    }

    fn key(self) -> String {
        format!("{RECORD_PREFIX}{}", self.to_text())
    }
}

/// Something that the student has to be told about the storage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StorageProblem {
    /// Stored text couldn't be parsed. It's still in the storage, but it isn't used.
    Unreadable,
    /// A record couldn't be saved, so it lasts only as long as the tab.
    Unsaved,
}

/// A record as this tab last read or changed it.
struct Loaded {
    record: Rc<Record>,
    /// The text that was in the storage at that time.
    stored_text: Option<String>,
    /// Whether `record` has changes that the storage didn't accept.
    is_unsaved: bool,
}

/// One tab's access to the records in its browser.
pub struct Records {
    storage: Box<dyn RecordStorage>,
    /// The tab's student, or `None` until a record is first needed.
    student: Option<RecordId>,
    loaded: BTreeMap<RecordId, Loaded>,
    problem: Option<StorageProblem>,
    /// What the tab's record held before another tab emptied it.
    emptied: Option<Rc<Record>>,
}

impl Records {
    pub fn new(storage: Box<dyn RecordStorage>) -> Self {
        Self { storage, student: None, loaded: BTreeMap::new(), problem: None, emptied: None }
    }

    /// The record of the tab's student, including what their other tabs have added.
    pub fn current(&mut self) -> Rc<Record> {
        let id = self.student();
        self.read(id)
    }

    /// Changes the record of the tab's student. Returns whether the browser stored it.
    pub fn change(&mut self, change: impl FnOnce(&mut Record)) -> bool {
        let id = self.student();
        self.write(id, change)
    }

    /// The problem that has occurred since the last call, if any.
    pub fn take_problem(&mut self) -> Option<StorageProblem> {
        self.problem.take()
    }

    /// If another tab has deleted or moved the work of this tab's student since the last call,
    /// returns their record as it was.
    pub fn take_emptied(&mut self) -> Option<Rc<Record>> {
        self.current();
        self.emptied.take()
    }

    /// The IDs and names of the other students, sorted by name.
    pub fn others(&mut self) -> Vec<(RecordId, String)> {
        let own_id = self.student();
        let others = self.students().into_iter().filter(|(id, _)| *id != own_id);
        let mut others: Vec<_> = others.map(|(id, record)| (id, record.name.clone())).collect();
        others.sort_by(|(_, a), (_, b)| a.cmp(b));
        others
    }

    /// The records that have a name or any work, except those left behind by a corrected name.
    pub(super) fn students(&mut self) -> Vec<(RecordId, Rc<Record>)> {
        // Choosing the tab's student migrates any old data.
        self.student();
        let mut students = self.all();
        students.retain(|(_, record)| **record != Record::default() && !record.is_copy);
        students
    }

    /// The IDs and names of the copies that the tab's student left under their earlier names.
    pub fn copies(&mut self) -> Vec<(RecordId, String)> {
        let own = self.current();
        let copies = self.all().into_iter().filter(|(_, record)| record.is_copy_of(&own));
        copies.map(|(id, record)| (id, record.name.clone())).collect()
    }

    /// Makes this the student of this tab and of new tabs. Other open tabs keep their students.
    pub fn switch_to(&mut self, id: RecordId) {
        self.write(id, |record| record.is_copy = false);
        self.emptied = None;
        self.student = Some(id);
        self.storage.set_tab_student(&id.to_text());
        self.storage.set(LATEST_KEY, &id.to_text());
    }

    /// Switches to the student with this name, who starts with no work if they're new here.
    /// Returns `false` if that already was the tab's student.
    pub fn change_student(&mut self, name: &str) -> bool {
        let previous = self.student();
        let id = self.find_or_create(name);
        self.switch_to(id);
        id != previous
    }

    /// Puts the work of the tab's student under this name, where it joins any work that's already
    /// there.
    pub fn set_name(&mut self, name: &str) {
        let own_id = self.student();
        let own = self.read(own_id);
        if let Some(id) = self.find(name).filter(|id| *id != own_id) {
            return self.join(id);
        }

        // Renaming in place takes the student's other tabs along.
        self.write(own_id, |record| record.rename(clean_name(name)));
        self.switch_to(own_id);

        // An unrelated name may be a classmate's after all, so a copy of the work stays under it.
        if !own.name.is_empty() && own.has_work() && !is_respelling(&own.name, name) {
            let id = self.unused_id(&own.name);
            self.leave_copy(id, &own);
        }
    }

    fn leave_copy(&mut self, id: RecordId, original: &Record) {
        let copy = Record { former_names: Vec::new(), is_copy: true, ..original.clone() };
        self.write(id, |record| *record = copy);
    }

    /// Adds the work of the tab's student to another record, and switches to that one.
    fn join(&mut self, id: RecordId) {
        let own = self.current();
        let is_saved = self.write(id, |record| record.absorb(&own));

        // The old name may be a classmate's after all, so a named record is only ever copied.
        if !own.name.is_empty() {
            let own_id = self.student();
            self.leave_copy(own_id, &own);
        } else if is_saved {
            self.change(|record| *record = Record::default());
        }
        self.switch_to(id);
    }

    /// Deletes the name and all the work of the tab's student, also under their earlier names.
    /// The caller has to delete their [`Self::abandoned_runs`].
    pub fn delete(&mut self) {
        for (id, _) in self.copies() {
            self.write(id, |copy| *copy = Record::default());
        }
        self.change(|record| *record = Record::default());

        // The student's other tabs mustn't end up working for whoever enters a name next.
        let blank = self.unused_id("");
        self.switch_to(blank);

        // The data from earlier releases has a copy of the work, which could otherwise come back.
        // If the storage had no room to migrate it, it's still the only copy of other students'.
        let old_data = migration::OldData::read(&*self.storage);
        if self.storage.get(MIGRATED_KEY) == Some(old_data.digest()) {
            old_data.keys().for_each(|key| self.storage.remove(key));
        }
    }

    /// The ID of the tab's student. The first call decides who that is.
    pub(super) fn student(&mut self) -> RecordId {
        if let Some(id) = self.student {
            return id;
        }

        let migrated_student = self.migrate();
        let stored = self.storage.tab_student().or_else(|| self.storage.get(LATEST_KEY));
        let stored = stored.as_deref().and_then(RecordId::parse);
        let id = stored.or(migrated_student).unwrap_or_else(|| RecordId::for_name(""));

        self.student = Some(id);
        self.storage.set_tab_student(&id.to_text());
        if self.storage.get(LATEST_KEY).is_none() {
            self.storage.set(LATEST_KEY, &id.to_text());
        }
        id
    }

    /// Copies what earlier releases stored into the records, and returns their current student.
    ///
    /// The old data stays in place, because local HTML files can share one storage, and a handout
    /// made with an earlier release still needs it. It's copied again whenever it has changed.
    fn migrate(&mut self) -> Option<RecordId> {
        let old_data = migration::OldData::read(&*self.storage);
        let digest = old_data.digest();
        if old_data.is_empty() || self.storage.get(MIGRATED_KEY).as_ref() == Some(&digest) {
            return None;
        }

        let (old_records, is_complete) = old_data.into_records();
        if !is_complete {
            self.problem = Some(StorageProblem::Unreadable);
        }

        let mut current_student = None;
        let mut is_saved = true;
        for mut old in old_records {
            let id = self.migration_target(&old.name);
            current_student.get_or_insert(id);

            // Merging in this direction leaves a newer program in the editor.
            let is_stored = self.write(id, |record| {
                old.merge(record);
                if !record.name.is_empty() {
                    old.name.clone_from(&record.name);
                }
                *record = old;
            });
            is_saved = is_saved && is_stored;
        }

        if is_saved {
            self.storage.set(MIGRATED_KEY, &digest);
        }
        current_student
    }

    /// The record for a student of an earlier release, who may have entered or corrected their name
    /// since the last migration.
    fn migration_target(&mut self, name: &str) -> RecordId {
        let first_id = RecordId::for_name(name);
        if name.is_empty() || is_respelling(&self.read(first_id).name, name) {
            return first_id;
        }
        self.find_or_create(name)
    }

    pub(super) fn all(&mut self) -> Vec<(RecordId, Rc<Record>)> {
        self.ids().into_iter().map(|id| (id, self.read(id))).collect()
    }

    fn ids(&self) -> Vec<RecordId> {
        let keys = self.storage.keys();
        let stored =
            keys.iter().filter_map(|key| RecordId::parse(key.strip_prefix(RECORD_PREFIX)?));
        let mut ids: Vec<RecordId> = stored.chain(self.loaded.keys().copied()).collect();
        ids.sort_unstable();
        ids.dedup();
        ids
    }

    /// Finds a student by name. "Hung" matches both "Hùng" and "Hưng", so the exact spelling wins.
    pub(super) fn find(&mut self, name: &str) -> Option<RecordId> {
        let name = clean_name(name);
        let mut found = None;
        for id in self.ids() {
            let record = self.read(id);
            if record.name.is_empty() {
                continue;
            }
            if record.name == name {
                return Some(id);
            }
            if same_name_in_order(&record.name, &name) {
                found = Some(id);
            }
        }
        found
    }

    fn find_or_create(&mut self, name: &str) -> RecordId {
        if let Some(id) = self.find(name) {
            return id;
        }

        let id = self.unused_id(name);
        self.write(id, |record| record.name = clean_name(name));
        id
    }

    fn unused_id(&mut self, name: &str) -> RecordId {
        // The ID is taken if its record was renamed or deleted, and a tab may still be using it.
        let mut id = RecordId::for_name(name);
        while self.storage.get(&id.key()).is_some() || *self.read(id) != Record::default() {
            id.0 = id.0.wrapping_add(1);
        }
        id
    }

    /// Returns a record, and parses it again if another tab has changed it.
    pub(super) fn read(&mut self, id: RecordId) -> Rc<Record> {
        let stored_text = self.storage.get(&id.key());
        if let Some(loaded) = self.loaded.get(&id)
            && loaded.stored_text == stored_text
        {
            return Rc::clone(&loaded.record);
        }

        let mut record = stored_text.as_ref().map(|text| self.parse(id, text)).unwrap_or_default();
        let previous = self.loaded.remove(&id);
        if self.student == Some(id) && stored_text == Some(Record::default().to_text()) {
            self.emptied = previous.as_ref().map(|loaded| Rc::clone(&loaded.record));
        }

        let unsaved = previous.filter(|loaded| loaded.is_unsaved);
        if let Some(unsaved) = &unsaved {
            record.merge(&unsaved.record);
            if record.name.is_empty() {
                record.name.clone_from(&unsaved.record.name);
            }
        }

        let record = Rc::new(record);
        let is_unsaved = unsaved.is_some();
        self.loaded.insert(id, Loaded { record: Rc::clone(&record), stored_text, is_unsaved });
        record
    }

    /// Parses a stored record. Unreadable text is backed up, because a newer release may have
    /// written it and the next change will overwrite it.
    fn parse(&mut self, id: RecordId, text: &str) -> Record {
        Record::parse(text).unwrap_or_else(|| {
            let backup_key = format!("{}-unreadable", id.key());
            if self.storage.get(&backup_key).as_deref() != Some(text) {
                self.storage.set(&backup_key, text);
                self.problem = Some(StorageProblem::Unreadable);
            }
            Record::default()
        })
    }

    /// Changes a record, and returns whether the browser has stored the result.
    pub(super) fn write(&mut self, id: RecordId, change: impl FnOnce(&mut Record)) -> bool {
        let before = self.read(id);
        let mut record = Record::clone(&before);
        change(&mut record);

        // Once another tab has added to a copy, it has work that no other record does.
        if before.is_copy && record != *before {
            record.is_copy = false;
        }

        let Some(loaded) = self.loaded.get_mut(&id) else { return false };
        if record == *before && !loaded.is_unsaved {
            return true;
        }

        let text = record.to_text();
        let is_saved = self.storage.set(&id.key(), &text);
        loaded.record = Rc::new(record);
        loaded.is_unsaved = !is_saved;
        if is_saved {
            loaded.stored_text = Some(text);
        } else {
            self.problem = Some(StorageProblem::Unsaved);
        }
        is_saved
    }
}

pub(super) fn clean_name(name: &str) -> String {
    name.trim().chars().take(MAX_FIELD_CHARS).collect()
}
