//! Reads and edits the memory that the simulator stores for a Go node.
//!
//! The visible fields hold Raft's state under the names from the paper. One more field, the hidden
//! record, holds the journal and whatever else the host needs to remember between steps.

use std::sync::Arc;

use kvorum_program::ProgramValue;
use kvorum_program::module::HIDDEN_FIELD;

/// The hidden field that maps the paper's field names to the student's.
pub(crate) const FIELD_NAMES: &str = "names";

/// The hidden field that holds the commit index in the student's own numbering.
pub(crate) const OWN_COMMIT: &str = "commit";

/// The hidden field that's set if the lab's `ApplyMsg` can't carry a snapshot.
pub(crate) const NO_SNAPSHOTS: &str = "no snapshots";

// The hidden part of a node's saved data is a list of two Base64 strings, at these indexes.
pub(crate) const SAVED_STATE: usize = 0;
pub(crate) const SAVED_SNAPSHOT: usize = 1;

/// An editable copy of a record's fields, in their original order.
#[derive(Clone, Default)]
pub(crate) struct Fields(Vec<(Arc<str>, ProgramValue)>);

impl Fields {
    /// Copies the visible fields of a record, or starts empty if there's no record.
    pub(crate) fn of(record: Option<&ProgramValue>) -> Self {
        Self(record.map(ProgramValue::visible_fields).unwrap_or_default().to_vec())
    }

    pub(crate) fn get(&self, name: &str) -> Option<&ProgramValue> {
        self.0.iter().find(|(key, _)| **key == *name).map(|(_, value)| value)
    }

    pub(crate) fn get_u64(&self, name: &str) -> Option<u64> {
        self.get(name)?.as_whole()
    }

    /// Returns the items of a list field, or an empty slice if there's no such list.
    pub(crate) fn list(&self, name: &str) -> &[ProgramValue] {
        self.get(name).and_then(ProgramValue::as_list).unwrap_or_default()
    }

    pub(crate) fn set(&mut self, name: &str, value: ProgramValue) {
        match self.0.iter_mut().find(|(key, _)| **key == *name) {
            Some((_, old)) => *old = value,
            None => self.0.push((name.into(), value)),
        }
    }

    pub(crate) fn remove(&mut self, name: &str) {
        self.0.retain(|(key, _)| **key != *name);
    }

    /// Truncates the list field `name` to `kept` items, and then appends `items` to it.
    pub(crate) fn splice(
        &mut self,
        name: &str,
        kept: usize,
        items: impl IntoIterator<Item = ProgramValue>,
    ) {
        let items = self.list(name).iter().take(kept).cloned().chain(items).collect();
        self.set(name, ProgramValue::List(items));
    }

    pub(crate) fn into_record(self) -> ProgramValue {
        ProgramValue::Record(self.0.into())
    }

    /// Builds a record from these fields, with `hidden` as its last, hidden field.
    pub(crate) fn with_hidden(mut self, hidden: ProgramValue) -> ProgramValue {
        self.remove(HIDDEN_FIELD);
        self.0.push((HIDDEN_FIELD.into(), hidden));
        self.into_record()
    }
}

/// Returns the string at `index` in the hidden list of a node's saved data.
pub(crate) fn hidden_text(saved: &ProgramValue, index: usize) -> Option<&str> {
    saved.get(HIDDEN_FIELD)?.as_list()?.get(index)?.as_str()
}

/// Lists the Raft fields that the harness found in a lab, as pairs of the paper's name and the
/// student's name.
pub fn field_names(memory: &ProgramValue) -> Vec<(&str, &str)> {
    let names = memory.get(HIDDEN_FIELD).and_then(|hidden| hidden.get(FIELD_NAMES));
    let names = names.map(ProgramValue::visible_fields).unwrap_or_default();
    names.iter().filter_map(|(paper, student)| Some((&**paper, student.as_str()?))).collect()
}

/// Returns the commit index exactly as the lab stores it, which may be offset from the paper's.
pub fn raw_commit_index(memory: &ProgramValue) -> Option<i64> {
    crate::json::as_integer(memory.get(HIDDEN_FIELD)?.get(OWN_COMMIT)?)
}

/// Whether a node runs a lab from before 2021, when the assignment didn't include snapshots.
pub fn predates_snapshots(memory: &ProgramValue) -> bool {
    memory.get(HIDDEN_FIELD).is_some_and(|hidden| hidden.get(NO_SNAPSHOTS).is_some())
}

/// Whether a node's saved data includes a snapshot.
pub fn has_snapshot(saved: &ProgramValue) -> bool {
    hidden_text(saved, SAVED_SNAPSHOT).is_some_and(|snapshot| !snapshot.is_empty())
}
