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

    /// Reads the latest version for editing.
    pub(crate) fn open(&self) -> T {
        let value = self.value.get();
        self.versions.rebase(storage::local_get(self.spec.storage_key).unwrap_or_default());
        value
    }

    pub(crate) fn save(&self, new: T) {
        let StorageSpec { storage_key, to_text, save_failure, .. } = self.spec;
        let stored = storage::local_get(storage_key).filter(|text| *text != to_text(&T::default()));
        if !self.versions.save(stored, &to_text(&new), || self.value.set(new)) {
            self.value.warn_once(save_failure);
        }
    }

    /// See [`Versions::switch`].
    pub(crate) fn switch(&self, current: &T) -> Option<T> {
        (self.spec.parse)(&self.versions.switch((self.spec.to_text)(current))?)
    }
}
