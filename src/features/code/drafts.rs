//! Drafts: the editor's text, saved in the browser on every keystroke, even while it isn't a valid
//! program.
//!
//! Editing another program starts a new draft, which replaces the oldest one.

use kvorum_sim::program::Source;

use crate::browser::storage;

const SLOTS: usize = 20;

/// The session storage key of the draft that this tab edits.
const EDITED_DRAFT_KEY: &str = "kvorum-draft";

/// The run is saved a moment later than the draft, so a draft remembers several of its versions.
const MAX_VERSIONS: usize = 4;

#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Draft {
    /// `None` until something is typed.
    slot: Option<usize>,
    /// Milliseconds since 1970.
    pub(super) saved: u64,
    /// The digests of its last versions that ran, the newest first.
    versions: Vec<u64>,
    pub(super) text: String,
}

impl Draft {
    /// All saved drafts, the newest first.
    pub(super) fn all() -> Vec<Self> {
        let mut all: Vec<Self> = (0..SLOTS).filter_map(Self::read).collect();
        tiny_sort::unstable::sort_by(&mut all, |one, other| other.saved.cmp(&one.saved));
        all
    }

    /// Switches to the saved draft with this text, or to a new one.
    pub(super) fn of(text: &str) -> Self {
        storage::session_remove(EDITED_DRAFT_KEY);
        let known = Self::all().into_iter().find(|draft| draft.text == text);
        known.unwrap_or_else(|| Self { text: text.to_string(), ..Self::default() })
    }

    /// Whether this is the draft that the tab has edited last, and the program is one of its
    /// versions.
    pub(super) fn is_ahead_of(&self, source: &Source) -> bool {
        storage::session_get(EDITED_DRAFT_KEY) == self.slot.map(key)
            && self.versions.contains(&source.digest().0)
    }

    pub(super) fn runs_as(&mut self, source: &Source) {
        self.versions.insert(0, source.digest().0);
        self.versions.dedup();
        self.versions.truncate(MAX_VERSIONS);
        if self.slot.is_some() {
            self.keep();
        }
    }

    /// Takes the editor's text. A change that replaces most of the text begins another draft, so
    /// the old one is not lost.
    pub(super) fn edit(&mut self, text: String) {
        if replaces_most(self.text.as_bytes(), text.as_bytes()) {
            *self = Self { versions: std::mem::take(&mut self.versions), ..Self::of(&text) };
        }
        self.text = text;
    }

    /// Saves the draft. Returns whether the browser stored it.
    pub(super) fn keep(&mut self) -> bool {
        let saved = |slot: &usize| Self::read(*slot).map(|draft| draft.saved);
        // Another tab may have used the slot meanwhile.
        let own = self.slot.filter(|slot| saved(slot) == Some(self.saved));
        let slot = own.or_else(|| (0..SLOTS).min_by_key(saved)).unwrap_or_default();
        let now = js_sys::Date::now() as u64;
        let versions: String = self.versions.iter().map(|digest| format!(" {digest}")).collect();
        let is_saved = storage::local_set(&key(slot), &format!("{now}{versions}\n{}", self.text));
        if is_saved {
            (self.slot, self.saved) = (Some(slot), now);
            storage::session_set(EDITED_DRAFT_KEY, &key(slot));
        }
        is_saved
    }

    fn read(slot: usize) -> Option<Self> {
        let stored = storage::local_get(&key(slot))?;
        let (head, text) = stored.split_once('\n')?;
        let mut numbers = head.split(' ').filter_map(|number| number.parse().ok());
        let saved = numbers.next()?;
        Some(Self { slot: Some(slot), saved, versions: numbers.collect(), text: text.to_string() })
    }
}

fn key(slot: usize) -> String {
    format!("kvorum-draft-{slot}")
}

fn replaces_most(old: &[u8], new: &[u8]) -> bool {
    /// Losing fewer bytes than this is harmless: they are quickly typed again.
    const SMALL_EDIT_BYTES: usize = 80;
    let is_same = |(old, new): &(&u8, &u8)| old == new;
    let front = old.iter().zip(new).take_while(is_same).count();
    let back = old[front..].iter().rev().zip(new[front..].iter().rev()).take_while(is_same).count();
    old.len() - front - back > SMALL_EDIT_BYTES.max(old.len() / 2)
}
