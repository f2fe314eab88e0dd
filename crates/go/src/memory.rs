//! A node's memory as the simulation holds it: Raft's state under the paper's names, and a hidden
//! record for the host.

use std::sync::Arc;

use kvorum_program::ProgramValue;
use kvorum_program::module::HIDDEN;

/// In the hidden record: the student's name for each of the paper's fields that was found.
pub(crate) const FIELD_NAMES: &str = "names";

/// In the hidden record: the commit index as the student counts it.
pub(crate) const OWN_COMMIT: &str = "commit";

/// In the hidden record: set if the lab's `ApplyMsg` has no place for a snapshot.
pub(crate) const NO_SNAPSHOTS: &str = "no snapshots";

/// The fields of a record while a step changes them.
#[derive(Clone, Default)]
pub(crate) struct Fields(Vec<(Arc<str>, ProgramValue)>);

impl Fields {
    /// The visible fields of a record.
    pub(crate) fn of(record: Option<&ProgramValue>) -> Self {
        Self(record.map(ProgramValue::visible_fields).unwrap_or_default().to_vec())
    }

    pub(crate) fn get(&self, name: &str) -> Option<&ProgramValue> {
        self.0.iter().find(|(own, _)| **own == *name).map(|(_, value)| value)
    }

    pub(crate) fn whole(&self, name: &str) -> Option<u64> {
        self.get(name)?.as_whole()
    }

    pub(crate) fn list(&self, name: &str) -> &[ProgramValue] {
        self.get(name).and_then(ProgramValue::as_list).unwrap_or_default()
    }

    pub(crate) fn set(&mut self, name: &str, value: ProgramValue) {
        match self.0.iter_mut().find(|(own, _)| **own == *name) {
            Some((_, old)) => *old = value,
            None => self.0.push((name.into(), value)),
        }
    }

    pub(crate) fn remove(&mut self, name: &str) {
        self.0.retain(|(own, _)| **own != *name);
    }

    /// Keeps the first items of a list, and appends others.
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

    /// The record with a last field that is not shown.
    pub(crate) fn with_hidden(mut self, hidden: ProgramValue) -> ProgramValue {
        self.remove(HIDDEN);
        self.0.push((HIDDEN.into(), hidden));
        self.into_record()
    }
}

/// The paper's name and the student's for each field that was found in a node of a lab.
pub fn field_names(memory: &ProgramValue) -> Vec<(&str, &str)> {
    let names = memory.get(HIDDEN).and_then(|hidden| hidden.get(FIELD_NAMES));
    let names = names.map(ProgramValue::visible_fields).unwrap_or_default();
    names.iter().filter_map(|(paper, own)| Some((&**paper, own.as_str()?))).collect()
}

pub fn own_commit_index(memory: &ProgramValue) -> Option<i64> {
    crate::json::integer(memory.get(HIDDEN)?.get(OWN_COMMIT)?)
}

/// Whether a node is of a lab from before 2021, which has no part with snapshots.
pub fn predates_snapshots(memory: &ProgramValue) -> bool {
    memory.get(HIDDEN).is_some_and(|hidden| hidden.get(NO_SNAPSHOTS).is_some())
}

/// Whether a node's saved data includes a snapshot.
pub fn has_snapshot(saved: &ProgramValue) -> bool {
    let snapshot = saved.get(HIDDEN).and_then(|bytes| bytes.as_list()?.get(1)?.as_str());
    snapshot.is_some_and(|text| !text.is_empty())
}
