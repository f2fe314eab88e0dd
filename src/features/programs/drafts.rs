//! Saves the editor's text in the browser on every keystroke, even while it isn't a valid program.
//!
//! Each draft has a numbered slot in local storage, and stays there until the user deletes it.
//! Editing another program starts a new draft. A slot's first line holds the time, the digests of
//! recent versions, and the lineage, and the text follows.
//!
//! A draft of an exercise's program is listed in its student's record, like a task's saved run.
//! Everyone who uses the browser can open the other drafts.

use kvorum_course::RecordUpdate;
use kvorum_sim::program::Source;

use crate::browser::storage;
use crate::features::shared::student;
use crate::ui::session::Session;

/// A slot's key in local storage is this prefix followed by its number.
const SLOT_PREFIX: &str = "kvorum-draft-";

/// The session storage key that says which draft this tab is editing.
const EDITED_DRAFT_KEY: &str = "kvorum-draft";

/// A draft's lineage is this prefix followed by the time when it was first saved.
const LINEAGE_PREFIX: &str = "draft-";

/// The saved run can lag behind the saved draft, so a draft remembers several of its versions.
const MAX_VERSIONS: usize = 4;

/// Losing this many bytes is harmless, because they're quick to type again.
const SMALL_EDIT_BYTES: usize = 80;

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Draft {
    /// `None` until the draft is first saved.
    slot: Option<usize>,
    /// Identifies the draft in a student's record. It's empty until the draft is first saved.
    pub(crate) lineage: String,
    /// Whether the text began as a program for an exercise.
    pub(crate) is_for_exercise: bool,
    /// Milliseconds since the Unix epoch.
    pub(crate) saved_at_ms: u64,
    /// The digests of the latest versions that ran, newest first.
    versions: Vec<u64>,
    pub(crate) text: String,
}

impl Draft {
    /// Loads the saved drafts that the tab's student may see, newest first.
    pub(crate) fn load_all(session: &Session) -> Vec<Self> {
        let mut drafts: Vec<Self> = used_slots().into_iter().filter_map(Self::load).collect();
        let state = session.state();
        drafts.retain_mut(|draft| {
            state.find_owners_of_draft(&draft.lineage, &draft.text);
            draft.is_for_exercise = state.record().has_run(&draft.lineage);
            state.may_see_run(&draft.lineage)
        });

        tiny_sort::unstable::sort_by(&mut drafts, |a, b| b.saved_at_ms.cmp(&a.saved_at_ms));
        drafts
    }

    /// Leaves the draft that this tab was editing, and returns the saved draft with this text or
    /// else a new one.
    pub(crate) fn open(text: &str, session: &Session) -> Self {
        storage::session_remove(EDITED_DRAFT_KEY);
        let saved = Self::load_all(session).into_iter().find(|draft| draft.text == text);
        saved.unwrap_or_else(|| Self { text: text.to_string(), ..Self::default() })
    }

    /// Whether this tab was editing the draft, and `source` is one of its recent versions.
    pub(crate) fn continues_from(&self, source: &Source) -> bool {
        storage::session_get(EDITED_DRAFT_KEY) == self.slot.map(storage_key)
            && self.versions.contains(&source.digest().0)
    }

    /// Remembers that `source` ran, so that the draft can be matched to its run after a reload.
    pub(crate) fn record_version(&mut self, source: &Source) {
        self.versions.insert(0, source.digest().0);
        self.versions.dedup();
        self.versions.truncate(MAX_VERSIONS);
        if self.slot.is_some() {
            self.store();
        }
    }

    /// Updates the text. Replacing most of it starts another draft, so that the old one isn't lost.
    pub(crate) fn edit(&mut self, text: String, session: &Session) {
        if replaces_most(self.text.as_bytes(), text.as_bytes()) {
            let versions = std::mem::take(&mut self.versions);
            *self = Self { versions, ..Self::open(&text, session) };
        }
        self.text = text;
    }

    /// Saves the draft, and returns whether the browser stored it.
    pub(crate) fn save(&mut self, session: &Session) -> bool {
        let is_saved = self.store();
        if is_saved && self.is_for_exercise {
            student::update(session, RecordUpdate::WorkedOnRun(self.lineage.clone()));
        }
        is_saved
    }

    fn store(&mut self) -> bool {
        let now_ms = js_sys::Date::now() as u64;
        if self.lineage.is_empty() {
            self.lineage = new_lineage(now_ms);
        }

        let slot = self.own_slot().unwrap_or_else(first_free_slot);
        let is_saved = self.write(slot, now_ms);
        if is_saved {
            storage::session_set(EDITED_DRAFT_KEY, &storage_key(slot));
        }
        is_saved
    }

    /// Removes the draft from storage, unless another tab has edited it since it was loaded.
    pub(crate) fn delete(&self) {
        if let Some(slot) = self.own_slot() {
            storage::local_remove(&storage_key(slot));
        }
    }

    /// Puts a deleted draft back, and returns whether the browser stored it.
    pub(crate) fn restore(&mut self) -> bool {
        let old_slot = self.slot.filter(|slot| Self::load(*slot).is_none());
        self.write(old_slot.unwrap_or_else(first_free_slot), self.saved_at_ms)
    }

    /// The draft's slot, unless it has been emptied or another tab has written to it since.
    fn own_slot(&self) -> Option<usize> {
        let stored = Self::load(self.slot?)?;
        if stored.saved_at_ms == self.saved_at_ms { self.slot } else { None }
    }

    fn write(&mut self, slot: usize, saved_at_ms: u64) -> bool {
        let versions: String = self.versions.iter().map(|digest| format!(" {digest}")).collect();
        let stored = format!("{saved_at_ms}{versions} {}\n{}", self.lineage, self.text);

        let is_saved = storage::local_set(&storage_key(slot), &stored);
        if is_saved {
            self.slot = Some(slot);
            self.saved_at_ms = saved_at_ms;
        }
        is_saved
    }

    fn load(slot: usize) -> Option<Self> {
        let stored = storage::local_get(&storage_key(slot))?;
        let (header, text) = stored.split_once('\n')?;

        let mut numbers = header.split(' ').filter_map(|number| number.parse().ok());
        let saved_at_ms = numbers.next()?;
        let versions = numbers.collect();

        // Earlier releases stored no lineage.
        let lineage = header.split(' ').find(|field| field.starts_with(LINEAGE_PREFIX));
        let lineage = lineage.map_or_else(|| new_lineage(saved_at_ms), String::from);

        let text = text.to_string();
        Some(Self { slot: Some(slot), lineage, saved_at_ms, versions, text, ..Self::default() })
    }
}

fn new_lineage(now_ms: u64) -> String {
    format!("{LINEAGE_PREFIX}{now_ms}")
}

fn storage_key(slot: usize) -> String {
    format!("{SLOT_PREFIX}{slot}")
}

fn used_slots() -> Vec<usize> {
    let keys = storage::local_keys();
    keys.iter().filter_map(|key| key.strip_prefix(SLOT_PREFIX)?.parse().ok()).collect()
}

fn first_free_slot() -> usize {
    (0..).find(|slot| storage::local_get(&storage_key(*slot)).is_none()).unwrap_or_default()
}

/// Whether an edit replaces more than half of the old text, and more than a small amount.
/// Everything between the common prefix and the common suffix counts as replaced.
fn replaces_most(old: &[u8], new: &[u8]) -> bool {
    let is_same = |(old, new): &(&u8, &u8)| old == new;
    let prefix_len = old.iter().zip(new).take_while(is_same).count();
    let old_rest = &old[prefix_len..];
    let new_rest = &new[prefix_len..];
    let suffix_len = old_rest.iter().rev().zip(new_rest.iter().rev()).take_while(is_same).count();

    let replaced_len = old_rest.len() - suffix_len;
    replaced_len > SMALL_EDIT_BYTES.max(old.len() / 2)
}
