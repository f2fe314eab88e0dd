//! Compares a wrong answer with the node's own log, to find the entry that its state machine has
//! applied wrongly.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_raft::count;
use kvorum_raft::store::{Command, Value};
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{ClientOp, EffectKind, Evaluation, Event, ProgramValue};

use super::history::History;
use super::past_step::PastStep;
use super::relevance::{Focus, MAIN, SIDE, Topics, name_of};
use super::slice::Slice;
use super::{Cause, Explanation, snapshots};

/// The most lines that are named of the step that has applied an entry, beside the one that writes
/// to the store.
const MAX_APPLYING: usize = 2;

/// A write in the log, as a correct state machine applies it.
struct Write<'h> {
    index: u64,
    command: &'h Command,
    is_repeated: bool,
    before: Option<&'h Value>,
    after: Option<&'h Value>,
}

impl<'h> Write<'h> {
    /// The value that the command writes, if it writes at all.
    fn written(&self) -> Option<&'h Value> {
        match self.command {
            Command::Set { value, .. } | Command::Cas { new: value, .. } => Some(value),
            Command::Delete { .. } => None,
        }
    }

    /// Whether the key would have this value if the write had taken effect where it must not, or
    /// the other way round.
    fn explains(&self, value: Option<&Value>) -> bool {
        value == if self.before == self.after { self.written() } else { self.before }
    }
}

/// `None` if the answer agrees with the node's log, or the log can't be read.
pub(super) fn wrongly_applied(history: &History, request: u64) -> Option<Explanation> {
    let step = &history.wrong().step;
    let answer = step.effects.iter().rev().find_map(|effect| match &effect.does {
        EffectKind::Reply { id, before } if *id == request => Some(before.as_ref()),
        _ => None,
    })?;
    let writes = writes_before(history, request)?;
    let right = writes.last().and_then(|write| write.after);
    if answer == right {
        return None;
    }
    let word = |value: Option<&Value>| {
        value.map_or("null".to_owned(), |value| format!("{:?}", value.as_str()))
    };
    let mut background = format!(
        "{} responded with {}, but according to its own log, the value is {}",
        step.node(),
        word(answer),
        word(right)
    );
    let Some(write) = writes.iter().rfind(|write| write.explains(answer)) else {
        return Some(Explanation::new(Some(background), []));
    };
    let fault = match (write.is_repeated, write.before == write.after) {
        (true, _) => "which repeats an earlier request, had taken effect again",
        (_, true) => "which should have changed nothing, had taken effect",
        _ => "had not taken effect",
    };
    let comma = if write.before == write.after { "," } else { "" };
    background +=
        &format!(". It's as if entry {} (`{}`){comma} {fault}", write.index, write.command);
    // Of a repeated request, the snapshot must remember the first execution.
    let first = writes.iter().find(|other| std::ptr::eq(other.command, write.command))?;
    // The store has the key, and the table of executed requests has not.
    let key = write.command.key().to_string();
    let is_suspect = |data: &ProgramValue| data.to_string().contains(&key) != write.is_repeated;
    if let Some(restored) = snapshots::restored_snapshot(history, first.index, is_suspect) {
        return restored.prefaced(&background);
    }
    let is_committed = |past: &&PastStep| count(past.step.after.commit_index) >= write.index;
    let applying = history.own().take_while(is_committed).last()?;
    let topics = Topics::new(&applying.step);
    let topics = match write.command {
        _ if write.is_repeated => topics.with("has", MAIN).with("includes", MAIN),
        Command::Set { .. } => topics.with_text("set").with("value", SIDE),
        Command::Cas { .. } => topics.with_text("cas").with("from", SIDE).with("value", SIDE),
        Command::Delete { .. } => topics.with_text("delete").with("delete", SIDE),
    };
    let causes = applying.causes(None, &topics.with("key", SIDE).focus(Focus::Topical));
    // A step can apply several entries, so the value of an evaluation may be that of another one.
    let part = format!("this ran when entry {} was committed", write.index);
    let evaluations = applying.evaluations();
    let store = write_to_store(&evaluations, causes.first());
    let repetition = store.filter(|_| write.is_repeated);
    let tests = repetition.map(|store| tests_for_repetition(applying, &evaluations, store));
    let causes = (tests.into_iter().flatten().map(|test| Cause::of(&applying.step.source, test)))
        .chain(causes)
        .take(MAX_APPLYING)
        .chain(store.map(|store| Cause::of(&applying.step.source, store)))
        .map(|cause| applying.dated(Cause { part: part.clone(), ..cause }));
    Some(Explanation::new(Some(background), causes))
}

/// The condition that looks into a collection before a command is executed, and the call before
/// which it belongs.
fn tests_for_repetition<'e>(
    applying: &PastStep,
    evaluations: &'e [Evaluation],
    write: &Evaluation,
) -> Vec<&'e Evaluation> {
    let looks_up = |evaluation: &&Evaluation| {
        evaluation
            .site
            .fields
            .iter()
            .any(|name| snapshots::collection(&applying.memory, name).is_some())
    };
    let guards = Slice::new(evaluations, Some(write.site.first_line)).guards();
    let call = write.parent.and_then(|parent| evaluations.get(parent));
    guards.into_iter().find(looks_up).into_iter().chain(call).collect()
}

/// An earlier answer to a write by a node whose log does not have it. A node does that if it awaits
/// an index, and not the request.
pub(super) fn unearned_answer(history: &History) -> Option<Explanation> {
    let arrival = |past: &PastStep, request| {
        let arrival = history.arrival(past, request)?;
        let has_it = |past: &PastStep| {
            let mut entries = past.step.after.log_items().iter().rev();
            entries.any(|entry| past.step.layout().memory.request_of(entry) == Some(request))
        };
        let has_grown = arrival.step.after.log.len() > arrival.step.before.log.len();
        (has_grown && has_it(arrival) && !has_it(past)).then_some(arrival)
    };
    let answers = history
        .backwards()
        .flat_map(|past| past.step.effects.iter().map(move |effect| (past, effect)));
    let unearned = answers.filter_map(|(past, effect)| match effect.does {
        EffectKind::Reply { id, .. } => Some((past, effect.line, id, arrival(past, id)?)),
        _ => None,
    });
    let (past, line, request, arrival) = unearned.last()?;
    let background = format!(
        "{} responded to request {request} at {}, even though the request's entry had been \
         overwritten",
        past.step.node(),
        past.at
    );
    let answer = past.decision_for(line).map(|cause| past.dated(cause));
    let evaluations = arrival.evaluations();
    let waits = snapshots::changed_collections(past, arrival, &evaluations).last();
    // The node could have given up the request when it stepped down.
    let steps_down =
        |past: &&PastStep| past.step.before.is_leader() && !past.step.after.is_leader();
    let own = history.of_node(past.step.node(), past);
    let demotion = own.take_while(|earlier| !std::ptr::eq(*earlier, arrival)).find(steps_down);
    let demotion =
        demotion.and_then(|past| past.end_of_change(&name_of(&past.step, StateField::Role)?));
    let causes = [answer, waits.map(|change| arrival.cause(change)), demotion];
    Some(Explanation::new(Some(background), causes.into_iter().flatten()))
}

/// The last evaluation that has changed something by a command's key. Without one, the first that
/// has used the value of `decision`.
fn write_to_store<'e>(all: &'e [Evaluation], decision: Option<&Cause>) -> Option<&'e Evaluation> {
    let writes = |evaluation: &&Evaluation| {
        let mut names = evaluation.site.fields.iter().chain(&evaluation.site.variables);
        !evaluation.site.mutates.is_empty() && names.any(|name| name == "key")
    };
    all.iter().rfind(writes).or_else(|| {
        let place = all.iter().rposition(|evaluation| {
            Some(evaluation.site.first_line) == decision.map(|cause| cause.line)
        })?;
        let uses = |name: &String| all[place].site.assigns.contains(name);
        all[place + 1..].iter().find(|evaluation| evaluation.site.variables.iter().any(uses))
    })
}

/// The committed writes to a request's key, up to the request's own entry if it has one.
fn writes_before(history: &History, request: u64) -> Option<Vec<Write<'_>>> {
    let requests = history.backwards().filter_map(|past| match &past.step.event {
        Event::Request { id, wanted } => Some((*id, wanted)),
        _ => None,
    });
    let requests: BTreeMap<u64, &ClientOp> = requests.collect();
    let key = match requests.get(&request)? {
        ClientOp::Read(key) => key,
        ClientOp::Write(command) => command.key(),
    };
    let step = &history.wrong().step;
    let ids = step.after.log_items().iter().map(|entry| step.layout().memory.request_of(entry));
    // Without any id, the entries can't be told apart.
    ids.clone().flatten().next()?;
    let ids =
        (1..=count(step.after.commit_index)).zip(ids).take_while(|(_, id)| *id != Some(request));
    let (mut writes, mut applied, mut value) = (Vec::new(), BTreeSet::new(), None);
    for (index, id) in ids {
        let Some(ClientOp::Write(command)) = id.and_then(|id| requests.get(&id)) else { continue };
        if command.key() != key {
            continue;
        }
        let is_repeated = !applied.insert(id);
        let mut write = Write { index, command, is_repeated, before: value, after: value };
        let is_refused = matches!(command, Command::Cas { old, .. } if value != Some(old));
        if !is_repeated && !is_refused {
            value = write.written();
            write.after = value;
        }
        writes.push(write);
    }
    Some(writes)
}
