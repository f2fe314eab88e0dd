//! Explains a wrong response by comparing it with the node's own log.
//!
//! We apply the committed writes as a correct state machine would, and look for one that would
//! produce the wrong value if it were mishandled. For example, if the log sets `x` to 1 and then to
//! 2, but a read returns 1, it's as if the second write never took effect. We then blame the step
//! that applied that entry, or the snapshot that should have contained it.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_raft::count;
use kvorum_raft::store::{Command, Value};
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{ClientOp, EffectKind, Evaluation, Event, ProgramValue};

use super::evaluation::EvaluationExt;
use super::history::History;
use super::past_step::PastStep;
use super::relevance::{Focus, PRIMARY, SECONDARY, Topics};
use super::{Cause, Explanation, snapshots};

/// How many lines to blame in the step that applied an entry, besides the write to the store.
const MAX_APPLY_CAUSES: usize = 2;

/// A write in the log, with the key's correct value before and after it.
struct Write<'h> {
    index: u64,
    command: &'h Command,
    is_repeated: bool,
    before: Option<&'h Value>,
    after: Option<&'h Value>,
}

impl<'h> Write<'h> {
    /// Completes the sentence "It's as if", for a state machine that mishandled this write.
    fn describe_mishandling(&self) -> String {
        let entry = format!("entry {} (`{}`)", self.index, self.command);
        if self.is_repeated {
            format!("{entry}, which repeats an earlier request, had taken effect again")
        } else if self.before == self.after {
            format!("{entry}, which should have changed nothing, had taken effect")
        } else {
            format!("{entry} had not taken effect")
        }
    }

    /// Whether mishandling this write would leave the key with `value`, either by applying a write
    /// that should change nothing or by skipping one that should take effect.
    fn explains(&self, value: Option<&Value>) -> bool {
        let mishandled = if self.before == self.after {
            self.command.change_to(self.command.key()).flatten()
        } else {
            self.before
        };
        value == mishandled
    }
}

/// Explains a response that contradicts the node's own log. Returns `None` if they agree, or if the
/// log can't be read.
pub(super) fn explain_misapplied_entry(history: &History, request: u64) -> Option<Explanation> {
    let step = &history.last_step().step;
    let response = step.effects.iter().rev().find_map(|effect| match &effect.kind {
        EffectKind::Reply { id, before } if *id == request => Some(before.as_ref()),
        _ => None,
    })?;
    let writes = writes_before(history, request)?;
    let expected = writes.last().and_then(|write| write.after);
    if response == expected {
        return None;
    }

    let describe = |value: Option<&Value>| {
        value.map_or("null".to_owned(), |value| format!("{:?}", value.as_str()))
    };
    let mut background = format!(
        "{} responded with {}, but according to its own log, the value is {}",
        step.node(),
        describe(response),
        describe(expected)
    );
    let Some(write) = writes.iter().rfind(|write| write.explains(response)) else {
        return Some(Explanation::new(background, []));
    };

    background += &format!(". It's as if {}", write.describe_mishandling());

    // For a repeated request, the snapshot has to remember the first execution.
    let first = writes.iter().find(|other| std::ptr::eq(other.command, write.command))?;
    // Guess that a collection that contains the key is the store, and that any other is the table
    // of executed requests. A repeated write points to the table.
    let key = write.command.key().to_string();
    let may_be_bad = |data: &ProgramValue| has_key(data, &key) != write.is_repeated;
    if let Some(restored) = snapshots::explain_restored_snapshot(history, first.index, may_be_bad) {
        return restored.with_preface(&background);
    }

    let is_committed = |past: &&PastStep| count(past.step.after.commit_index) >= write.index;
    let applying = history.last_node_steps().take_while(is_committed).last()?;
    Some(Explanation::new(background, apply_causes(applying, write)))
}

/// Whether `data`, or an object nested in it, stores something under exactly this key.
fn has_key(data: &ProgramValue, key: &str) -> bool {
    match data {
        ProgramValue::Map(entries) => entries.iter().any(|(name, _)| name.as_str() == Some(key)),
        // A store may be kept as a list of `[key, value]` pairs.
        ProgramValue::List(items) => {
            let mut pairs = items.iter().filter_map(ProgramValue::as_list);
            pairs.any(|pair| pair.first().and_then(ProgramValue::as_str) == Some(key))
        }
        _ => {
            let mut fields = data.visible_fields().iter();
            fields.any(|(name, value)| **name == *key || has_key(value, key))
        }
    }
}

/// Blames the lines of `applying` that decided how to handle `write`, and then the line that
/// changed the store.
fn apply_causes(applying: &PastStep, write: &Write<'_>) -> Vec<Cause> {
    let ranked = applying.causes(None, &apply_topics(applying, write));
    let store_update = write_to_store(applying, ranked.first());

    let mut causes = Vec::new();
    if let Some(update) = store_update
        && write.is_repeated
    {
        let checks = duplicate_checks(applying, update);
        causes.extend(checks.into_iter().map(|check| applying.cause(check)));
    }
    causes.extend(ranked);
    causes.truncate(MAX_APPLY_CAUSES);
    causes.extend(store_update.map(|update| applying.cause(update)));

    // Don't quote values, because a step can apply several entries and they may be another's.
    let part = format!("this ran when entry {} was committed", write.index);
    causes.into_iter().map(|cause| applying.with_node_and_time(cause.described_as(&part))).collect()
}

/// The names to look for in code that applies this kind of write, or detects its repetition.
fn apply_topics<'s>(applying: &'s PastStep, write: &Write<'_>) -> Topics<'s> {
    let topics =
        Topics::new(&applying.step).with_name("key", SECONDARY).with_focus(Focus::TopicsOnly);
    if write.is_repeated {
        return topics.with_name("has", PRIMARY).with_name("includes", PRIMARY);
    }
    match write.command {
        Command::Set { .. } => topics.with_command("set").with_name("value", SECONDARY),
        Command::Cas { .. } => {
            topics.with_command("cas").with_name("from", SECONDARY).with_name("value", SECONDARY)
        }
        Command::Delete { .. } => topics.with_command("delete").with_name("delete", SECONDARY),
        // Programs don't get these.
        Command::Txn(_) | Command::Renew { .. } | Command::Expire(_) => topics,
    }
}

/// Finds where a duplicate request should have been caught: the first condition around
/// `store_update` that looks in a collection, and the call that a missing check would precede.
fn duplicate_checks<'e>(applying: &'e PastStep, store_update: &Evaluation) -> Vec<&'e Evaluation> {
    let is_collection =
        |name: &String| snapshots::find_collection(&applying.memory, name).is_some();
    let looks_up = |guard: &&Evaluation| guard.site.fields.iter().any(is_collection);
    let guards = applying.slice(store_update.line()).guards();
    let call = store_update.parent.and_then(|parent| applying.evaluations().get(parent));
    guards.into_iter().find(looks_up).into_iter().chain(call).collect()
}

/// Looks for the first response to a request whose entry had been overwritten in the node's log.
/// This happens when a node waits for an index to commit without checking which request is there.
pub(super) fn explain_overwritten_request(history: &History) -> Option<Explanation> {
    let OverwrittenRequest { request, arrival, responding, line } =
        first_overwritten_request(history)?;

    let PastStep { node, at, .. } = responding;
    let background = format!(
        "{node} responded to request {request} at {at}, even though the request's entry had been \
         overwritten"
    );
    let mut causes = Vec::from_iter(responding.dated_decision_for(line));

    // Blame the line that noted the request as pending.
    let registration = snapshots::changed_collections(responding, arrival).last();
    causes.extend(registration.map(|change| arrival.dated_cause(change)));

    // The node could have dropped the pending request when it stepped down.
    let step_down = history
        .node_steps_back_from(responding.node, responding)
        .take_while(|past| past.index > arrival.index)
        .find(|past| past.step.before.is_leader() && !past.step.after.is_leader());
    if let Some(past) = step_down
        && let Some(role) = past.name_of(StateField::Role)
    {
        causes.extend(past.last_change_in_function_of(&role));
    }
    Some(Explanation::new(background, causes))
}

/// A request that got a response even though its entry had been overwritten.
struct OverwrittenRequest<'h> {
    request: u64,
    arrival: &'h PastStep,
    responding: &'h PastStep,
    /// The line that sent the response.
    line: u32,
}

fn first_overwritten_request(history: &History) -> Option<OverwrittenRequest<'_>> {
    let mut earliest = None;
    for responding in history.newest_first() {
        for effect in &responding.step.effects {
            if let EffectKind::Reply { id: request, .. } = effect.kind
                && let Some(arrival) = history.request_arrival(responding, request)
                && is_overwritten(request, arrival, responding)
            {
                earliest =
                    Some(OverwrittenRequest { request, arrival, responding, line: effect.line });
            }
        }
    }
    earliest
}

/// Whether `arrival` appended an entry for `request` that's gone by the `later` step.
fn is_overwritten(request: u64, arrival: &PastStep, later: &PastStep) -> bool {
    let has_entry = |past: &PastStep| {
        let mut entries = past.step.after.log_items().iter().rev();
        entries.any(|entry| past.step.layout().memory.request_of(entry) == Some(request))
    };
    let has_appended = arrival.step.after.log.len() > arrival.step.before.log.len();
    has_appended && has_entry(arrival) && !has_entry(later)
}

/// Guesses which evaluation wrote to the store: the last change that mentions `key`, or failing
/// that, the first evaluation that used a variable that `decision` assigned.
fn write_to_store<'e>(past: &'e PastStep, decision: Option<&Cause>) -> Option<&'e Evaluation> {
    let change_by_key = past.find_last(|evaluation| {
        let mut names = evaluation.site.fields.iter().chain(&evaluation.site.variables);
        evaluation.changes_anything() && names.any(|name| name == "key")
    });
    if change_by_key.is_some() {
        return change_by_key;
    }

    let evaluations = past.evaluations();
    let decision_line = decision?.line;
    let index = evaluations.iter().rposition(|evaluation| evaluation.line() == decision_line)?;
    let assigned = &evaluations[index].site.assigns;
    let mut later = evaluations[index + 1..].iter();
    later.find(|evaluation| evaluation.site.variables.iter().any(|name| assigned.contains(name)))
}

/// Lists the committed writes to a request's key, as a correct state machine would apply them. The
/// list stops before the request's own entry, if it has one.
fn writes_before(history: &History, request: u64) -> Option<Vec<Write<'_>>> {
    let mut requests = BTreeMap::new();
    for past in history.newest_first() {
        if let Event::Request { id, wanted } = &past.step.event {
            requests.insert(*id, wanted);
        }
    }
    let key = match requests.get(&request)? {
        ClientOp::Read(key) => key,
        ClientOp::Write(command) => command.key(),
    };

    let step = &history.last_step().step;
    let ids = step.after.log_items().iter().map(|entry| step.layout().memory.request_of(entry));
    // Give up if no entry has a request ID, because we can't tell what the entries are.
    if ids.clone().all(|id| id.is_none()) {
        return None;
    }
    let committed = (1..=count(step.after.commit_index)).zip(ids);

    let mut writes = Vec::new();
    let mut applied = BTreeSet::new();
    let mut value = None;
    for (index, id) in committed.take_while(|(_, id)| *id != Some(request)) {
        let Some(ClientOp::Write(command)) = id.and_then(|id| requests.get(&id)) else { continue };
        if command.key() != key {
            continue;
        }

        // A request that's in the log twice must only take effect once.
        let is_repeated = !applied.insert(id);
        let mut write = Write { index, command, is_repeated, before: value, after: value };
        if command.basic()?.succeeds_on(value) && !is_repeated {
            value = command.basic()?.new_value;
            write.after = value;
        }
        writes.push(write);
    }
    Some(writes)
}
