//! Parses the `done` message, which ends a step. It says when the node wants its next tick, and it
//! reports the node's Raft state for the checkers.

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
    /// How many of the previously reported entries come before the ones in `log`.
    #[serde(default)]
    log_kept: usize,
    log: Option<Vec<Value>>,
}

impl DoneMessage {
    /// Returns the node's memory after the step, using the paper's field names. An error completes
    /// a sentence that begins with "line 3 of its output".
    pub(super) fn updated_memory(self, old_memory: &ProgramValue) -> Result<ProgramValue> {
        let roles = ["follower", "candidate", "leader"];
        if self.state.as_deref().is_some_and(|state| !roles.contains(&state)) {
            bail!("has a `state` other than follower, candidate, or leader");
        }

        let mut fields = Vec::new();
        if let Some(state) = self.state.as_deref() {
            fields.push(("state", ProgramValue::text(state)));
        }
        if let Some(term) = self.current_term {
            let vote = self.voted_for.as_deref().map_or(ProgramValue::Null, ProgramValue::text);
            fields.push(("currentTerm", number(term)));
            fields.push(("votedFor", vote));
        }
        if let Some(log) = self.updated_log(old_memory.get("log"))? {
            // Without a log, the checkers would think that this index is beyond the last entry.
            if let Some(commit_index) = self.commit_index {
                fields.push(("commitIndex", number(commit_index)));
            }
            fields.push(("log", log));
        }
        Ok(ProgramValue::record(fields))
    }

    /// Returns the first `log_kept` entries of `old_log`, followed by this message's entries. If
    /// the message has no `log` field, the log stays as it was.
    fn updated_log(&self, old_log: Option<&ProgramValue>) -> Result<Option<ProgramValue>> {
        let Some(new_entries) = &self.log else { return Ok(old_log.cloned()) };

        let old_entries = old_log.and_then(ProgramValue::as_list).unwrap_or_default();
        let Some(kept_entries) = old_entries.get(..self.log_kept) else {
            bail!(
                "sets `log_kept` to {}, but the log reported since `init` has {} entries",
                self.log_kept,
                old_entries.len()
            );
        };

        let is_unchanged = new_entries.is_empty() && kept_entries.len() == old_entries.len();
        if old_log.is_some() && is_unchanged {
            return Ok(old_log.cloned());
        }

        let log = kept_entries.iter().cloned().map(Ok).chain(new_entries.iter().map(parse_entry));
        Ok(Some(ProgramValue::List(log.collect::<Result<_>>()?)))
    }
}

/// Converts a log entry to the form that the checkers compare, which is its term and its JSON text.
fn parse_entry(entry: &Value) -> Result<ProgramValue> {
    let term = entry["term"].as_u64().context("has an entry without a `term` in its `log`")?;
    Ok(ProgramValue::record([
        ("term", number(term)),
        ("json", ProgramValue::text(&entry.to_string())),
    ]))
}
