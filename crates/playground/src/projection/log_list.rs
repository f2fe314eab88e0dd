//! Builds the list of the log's commands, which takes the table's place when the nodes agree.

use kvorum_raft::store::{ClientId, Command, Outcome, Request};
use kvorum_raft::{Entry, Index, Log, Node, Payload};
use kvorum_sim::cluster::{Cluster, Machine, Status, what};

use crate::director::{has_cuts, log_of};
use crate::history::RealClients;
use crate::history::outcomes::MAX_OUTCOMES;
use crate::history::playback::Playback;
use crate::view::labels::{Failure, command_label, takes_lock};
use crate::view::{LogList, LogRow, RowKind, RowOutcome};

const MAX_ROWS: usize = 32;

/// Lists the end of the most up-to-date log. Returns `None` if another node that's up has a
/// conflicting entry, because one list can't show that.
#[inline(never)]
pub(crate) fn log_list(playback: &Playback, real_clients: RealClients<'_>) -> Option<LogList> {
    let cluster = playback.run.cluster();
    if cluster.has_programs() {
        return None;
    }

    let logs = || cluster.machines().filter_map(Machine::node).map(Node::log);
    let log = logs().max_by_key(|log| log.last())?;
    if !logs().all(|other| log.contains(other.last())) {
        return None;
    }

    // Nodes that are down may have committed entries that the others have yet to hear of.
    let last_applied = cluster.latest_store().map(|(index, _)| index);
    let most_up_to_date = cluster.machines().map(log_of).max_by_key(|log| log.last())?;
    let committed = most_up_to_date.position(last_applied);
    if !log.contains(committed) {
        return None;
    }

    // A healthy cluster copies a new entry within moments, but after a fault that may never happen.
    let has_fault =
        has_cuts(cluster) || cluster.machines().any(|machine| machine.status() != Status::Running);
    let expected = if has_fault { log.last() } else { committed };

    Some(LogList {
        rows: rows(playback, real_clients, log, last_applied),
        is_same_everywhere: cluster.machines().all(|machine| log_of(machine).contains(expected)),
    })
}

fn rows(
    playback: &Playback,
    real_clients: RealClients<'_>,
    log: &Log,
    last_applied: Option<Index>,
) -> Vec<LogRow> {
    let mut rows: Vec<LogRow> = Vec::new();
    // The renewal in the last row, if more can be folded into it.
    let mut renewal: Option<Command> = None;

    let indexes = std::iter::successors(log.last_index(), |index| index.previous());
    for index in indexes.take(MAX_OUTCOMES) {
        let Some(entry) = log.get(index) else { break };
        let request = request_in(entry);
        let command = request.as_ref().map(|request| &request.command);
        let outcome = if Some(index) > last_applied {
            RowOutcome::Pending
        } else {
            command.map_or(RowOutcome::Done, |command| {
                outcome_of(playback, real_clients, index, command)
            })
        };
        let sender =
            request.as_ref().map(|it| it.session.client).filter(|it| *it != ClientId::TIMER);

        let foldable = command.filter(|it| it.is_renewal() && outcome == RowOutcome::Done);
        if let Some(later) = rows.last_mut()
            && foldable.is_some()
            && foldable == renewal.as_ref()
            && (later.sender, later.term) == (sender, entry.term.0)
        {
            later.first = index.get();
            continue;
        }
        if rows.len() == MAX_ROWS {
            break;
        }

        renewal = foldable.cloned();
        rows.push(LogRow {
            first: index.get(),
            last: index.get(),
            term: entry.term.0,
            sender,
            text: command.map_or_else(|| what(&entry.payload), command_label),
            keys: command.into_iter().flat_map(changed_keys).collect(),
            kind: match command {
                Some(command) if command.is_renewal() => RowKind::Renewal,
                _ if sender.is_some() => RowKind::Write,
                _ => RowKind::System,
            },
            outcome,
        });
    }

    for row in rows.iter_mut().filter(|row| row.first < row.last) {
        row.text += &format!(" ×{}", row.last - row.first + 1);
    }
    rows.reverse();
    rows
}

fn changed_keys(command: &Command) -> impl Iterator<Item = String> {
    command.changes().map(|(key, _)| key.to_string())
}

fn request_in(entry: &Entry) -> Option<Request> {
    let Payload::Command(data) = &entry.payload else { return None };
    Request::decode(data.as_bytes())
}

/// What came of an entry that has been applied.
fn outcome_of(
    playback: &Playback,
    real_clients: RealClients<'_>,
    index: Index,
    command: &Command,
) -> RowOutcome {
    match playback.entry_outcomes.get(index) {
        // A program's lock has a value such as `@Ada-9f4b…`, which would fill several lines.
        Some(Some(Outcome::Unmet(unmet)))
            if command.txn().is_some_and(takes_lock)
                && let Some((_, holder)) = real_clients.writer_of(unmet.revision) =>
        {
            RowOutcome::Failed(format!("held by {holder}"))
        }
        Some(Some(outcome)) => match Failure::of(command, outcome) {
            Some(failure) => RowOutcome::Failed(failure.label_beside(command)),
            None => RowOutcome::Done,
        },
        Some(None) => RowOutcome::Repeated,
        // The entry is from before the first client was added, or from an earlier run.
        None if has_failed_condition(playback.run.cluster(), index) => {
            RowOutcome::Failed("not changed".to_string())
        }
        None if command.assignment().is_some() => RowOutcome::Done,
        None => RowOutcome::Unknown,
    }
}

fn has_failed_condition(cluster: &Cluster, index: Index) -> bool {
    cluster.machines().flat_map(Machine::failed_conditions).any(|failed| failed == index)
}
