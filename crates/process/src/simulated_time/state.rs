//! The message `done`, which ends a step: the time of the next tick, and the node's state as the
//! world's judges read it.

use anyhow::{Context, Result, bail};
use kvorum_sim::program::ProgramValue;
use serde::Deserialize;
use serde_json::Value;

use super::messages::number;

/// The body of `done`.
#[derive(Deserialize)]
pub(super) struct DoneMessage {
    pub(super) next_tick: Option<u64>,
    state: Option<String>,
    current_term: Option<u64>,
    voted_for: Option<String>,
    commit_index: Option<u64>,
    #[serde(default)]
    log_kept: usize,
    log: Option<Vec<Value>>,
}

impl DoneMessage {
    /// The node's memory after the step, with the paper's field names. The error completes a
    /// sentence that begins with "line 3 of its output".
    pub(super) fn memory(self, before: &ProgramValue) -> Result<ProgramValue> {
        let roles = ["follower", "candidate", "leader"];
        if self.state.as_deref().is_some_and(|state| !roles.contains(&state)) {
            bail!("has a `state` other than follower, candidate, or leader");
        }
        let log = self.whole_log(before.get("log"))?;
        let voted_for = self.voted_for.as_deref().map_or(ProgramValue::Null, ProgramValue::text);
        let fields = [
            ("state", self.state.as_deref().map(ProgramValue::text)),
            ("currentTerm", self.current_term.map(number)),
            ("votedFor", self.current_term.map(|_| voted_for)),
            // Without the log, the judges would take it for an index beyond the last entry.
            ("commitIndex", self.commit_index.filter(|_| log.is_some()).map(number)),
            ("log", log),
        ];
        Ok(ProgramValue::record(
            fields.into_iter().filter_map(|(name, value)| Some((name, value?))),
        ))
    }

    fn whole_log(&self, before: Option<&ProgramValue>) -> Result<Option<ProgramValue>> {
        let Some(entries) = &self.log else { return Ok(before.cloned()) };
        let known = before.and_then(ProgramValue::as_list).unwrap_or_default();
        let kept = known.get(..self.log_kept).with_context(|| {
            let (kept, known) = (self.log_kept, known.len());
            format!(
                "sets `log_kept` to {kept}, but the log reported since `init` has {known} entries"
            )
        })?;
        if before.is_some() && entries.is_empty() && kept.len() == known.len() {
            return Ok(before.cloned());
        }
        let log = kept.iter().cloned().map(Ok).chain(entries.iter().map(entry));
        Ok(Some(ProgramValue::List(log.collect::<Result<_>>()?)))
    }
}

/// An entry as the judges compare it: its term and its JSON.
fn entry(entry: &Value) -> Result<ProgramValue> {
    let term = entry["term"].as_u64().context("has an entry without a `term` in its `log`")?;
    Ok(ProgramValue::record([
        ("term", number(term)),
        ("json", ProgramValue::text(&entry.to_string())),
    ]))
}
