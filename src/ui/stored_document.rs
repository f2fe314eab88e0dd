//! A stored value that the user edits as a whole, such as a challenge draft. Unlike
//! [`StoredValue::set`], saving it never loses what another tab has written.

use crate::browser::storage;
use crate::ui::session::Session;
use crate::ui::stored_value::{StorageSpec, StoredValue};
use crate::ui::versions::Versions;

pub(crate) struct StoredDocument<T: 'static> {
    spec: &'static StorageSpec<T>,
    value: StoredValue<T>,
    pub(crate) versions: Versions,
}

impl<T: Clone + Default + PartialEq> StoredDocument<T> {
    pub(crate) fn new(spec: &'static StorageSpec<T>, session: Session) -> Self {
        let versions = Versions::new(spec.storage_key, String::new());
        Self { spec, value: StoredValue::new(spec, session), versions }
    }

    /// Reads the latest version, and records that the following edits are based on it.
    pub(crate) fn open(&self) -> T {
        let value = self.value.get();
        self.versions.rebase(storage::local_get(self.spec.storage_key).unwrap_or_default());
        value
    }

    /// Saves `document`, first setting aside any version that another tab has saved in the
    /// meantime.
    pub(crate) fn save(&self, document: T) {
        let StorageSpec { storage_key, to_text, save_failure, .. } = self.spec;
        // A blank document isn't worth keeping as another version.
        let stored = storage::local_get(storage_key).filter(|text| *text != to_text(&T::default()));

        let new_text = to_text(&document);
        let is_saved = self.versions.save(stored, &new_text, || self.value.set(document));
        if !is_saved {
            self.value.warn_once(save_failure);
        }
    }

    /// Sets `current` aside and returns another version of the document. See [`Versions::switch`].
    pub(crate) fn switch(&self, current: &T) -> Option<T> {
        let StorageSpec { to_text, parse, .. } = self.spec;
        let other_text = self.versions.switch(to_text(current))?;
        parse(&other_text)
    }
}
