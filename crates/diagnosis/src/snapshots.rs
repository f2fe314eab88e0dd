//! Traces a wrong answer or a wrong term to the lines that have made and restored a snapshot.

use kvorum_raft::MessageKind;
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{Evaluation, Event, ProgramValue, SiteKind};

use super::history::History;
use super::past_step::PastStep;
use super::relevance::{last_part, name_of};
use super::{Cause, Explanation};

/// The most lines that are named of the step that has restored a snapshot.
const MAX_RESTORING: usize = 2;

/// The step in which the node has got entry `index` in a snapshot, from its disk or from a leader,
/// with a sentence about it. The lines that restore a suspect collection come first.
pub(super) fn restored_snapshot(
    history: &History,
    index: u64,
    is_suspect: impl Fn(&ProgramValue) -> bool,
) -> Option<Explanation> {
    let is_start = |past: &PastStep| past.step.memory.is_none();
    let restores = |past: &&PastStep| {
        let (before, after) = (&past.step.before, &past.step.after);
        let is_append = past.receives(MessageKind::AppendEntries);
        is_start(past) || (after.compacted() > before.log.len() && !is_append)
    };
    let past =
        history.own().find(restores).filter(|past| past.step.after.compacted() as u64 >= index)?;
    let how = if is_start(past) { "restarted with" } else { "installed" };
    let (node, at, last) = (past.step.node(), past.at, past.step.after.compacted());
    let background = format!("{node} {how} a snapshot up to entry {last} at {at}");
    let evaluations = past.evaluations();
    // A response may have a number with the name of a collection.
    let changes = changed_collections(history.wrong(), past, &evaluations);
    let mut changes: Vec<_> = changes.filter(|change| change.value.is_none()).collect();
    let data = match &past.step.event {
        Event::Start { saved } => saved.as_ref(),
        Event::Receive { message, .. } => Some(message),
        _ => None,
    };
    let copies = |change: &&Evaluation| {
        data.is_some_and(|data| {
            change.site.fields.iter().any(|name| collection(data, name).is_some())
        })
    };
    if changes.iter().any(copies) {
        changes.retain(copies);
    }
    let memory = &history.wrong().memory;
    let restores_suspect = |change: &Evaluation| {
        change.site.mutates.iter().filter_map(|name| collection(memory, name)).any(&is_suspect)
    };
    changes.sort_by_key(|change| !restores_suspect(change));
    // The lines that restore the state machine may be missing altogether.
    if changes.is_empty() {
        let commit = name_of(&past.step, StateField::Commit);
        let all = || evaluations.iter().filter(|evaluation| !evaluation.site.mutates.is_empty());
        let anchor = all()
            .find(|change| change.site.mutates.iter().any(|name| Some(name) == commit.as_ref()));
        let is_beside =
            |change: &&Evaluation| anchor.is_none_or(|anchor| change.parent == anchor.parent);
        changes.extend(all().rfind(is_beside).into_iter().chain(anchor));
    }
    let restored: Vec<_> = changes.iter().flat_map(|change| &change.site.mutates).collect();
    let causes = changes.iter().take(MAX_RESTORING).map(|change| past.cause(change));
    // If the sender never took such a snapshot, its message has misdescribed another one.
    let origin = making(history, past, &restored).or_else(|| history.origin_of_message(past));
    Some(Explanation::new(Some(background), causes.chain(origin)))
}

/// The line that has noted a snapshot's last index, if none notes its term.
pub(super) fn index_without_term(past: &PastStep) -> Option<Explanation> {
    let layout = &past.step.layout().memory;
    let change = |name: Option<String>| past.last_change_of(&last_part(&name?));
    if change(layout.name_of_snapshot_term()).is_some() {
        return None;
    }
    let part = "this changed the snapshot's index, but no line changed its term".to_owned();
    Some(Explanation::new(None, [Cause { part, ..change(layout.name_of_snapshot_index())? }]))
}

/// The line that has made or installed the snapshot which a later step restores. It mentions one of
/// the `restored` fields.
fn making(history: &History, restoring: &PastStep, restored: &[&String]) -> Option<Cause> {
    let last = restoring.step.after.compacted();
    let compacts = |past: &&PastStep| {
        let (before, after) = (&past.step.before, &past.step.after);
        before.compacted() < last && after.compacted() == last && past.step.memory.is_some()
    };
    let owner = history.sender_of(restoring).unwrap_or(restoring).step.node();
    let mut earlier = history.from(restoring).skip(1).filter(|past| past.step.node() == owner);
    let past = earlier.find(compacts)?;
    let evaluations = past.evaluations();
    let copies = |Evaluation { site, .. }: &&Evaluation| {
        let makes = !site.keys.is_empty() || !site.mutates.is_empty();
        makes && !site.is_in_helper && site.fields.iter().any(|name| restored.contains(&name))
    };
    let copies = evaluations.iter().filter(copies);
    Some(past.cause(copies.max_by_key(|copy| !copy.site.keys.is_empty())?))
}

/// The evaluations of an earlier step that change a collection which a later step reads, other than
/// the log.
pub(super) fn changed_collections<'e>(
    later: &PastStep,
    past: &'e PastStep,
    evaluations: &'e [Evaluation],
) -> impl Iterator<Item = &'e Evaluation> {
    let (later, log) = (later.evaluations(), past.step.layout().name_of(StateField::Log));
    let is_meant = move |name: &String| {
        log.iter().flat_map(|path| path.split('.')).all(|part| part != name)
            && collection(&past.memory, name).is_some()
            && later.iter().any(|evaluation| evaluation.site.fields.contains(name))
    };
    evaluations.iter().filter(move |evaluation| {
        evaluation.site.kind != SiteKind::Condition && evaluation.site.mutates.iter().any(&is_meant)
    })
}

/// The outermost field of this name that holds more than a single value.
pub(super) fn collection<'v>(data: &'v ProgramValue, name: &str) -> Option<&'v ProgramValue> {
    use ProgramValue::{List, Map, Record, Set};
    let fields = data.visible_fields();
    let own = fields.iter().find(|(own, value)| {
        **own == *name && matches!(value, List(_) | Map(_) | Record(_) | Set(_))
    });
    own.map(|(_, value)| value)
        .or_else(|| fields.iter().find_map(|field| collection(&field.1, name)))
}
