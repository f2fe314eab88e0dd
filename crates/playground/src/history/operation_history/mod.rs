//! The clients' recent operations, and a linearization of them for the *Clients* view.
//!
//! This is part of a playback, so rewinding restores it. It holds a limited number of *call
//! events*, each of which is the invocation or the completion of a request. It also holds the
//! linearizability checker's state from before the first of them, which lists the possible values
//! of each key. The search for a linearization runs only on demand.

mod checkpoint;
mod stale;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use kvorum_determinism::digest::Digest;
use kvorum_determinism::sorted::SortedSet;
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::store::{ClientId, Key, Outcome};
use kvorum_sim::check::{Linearizability, Run, conflict};
use kvorum_sim::cluster::{Answer, CallEvent, Operation, RequestId};

use self::checkpoint::Checkpoint;
use crate::history::stale_reads::StaleReads;
use crate::view::{MessageEnd, RunId};

/// A new segment starts once the current one has this many call events.
const CALLS_PER_SEGMENT: usize = 160;

/// A segment carries over at most this many pending requests, which are the newest ones. In an
/// imported trace, any number of requests can stay pending forever.
const MAX_CARRIED_REQUESTS: usize = 500;

/// A cache key for [`Operations`], made up of the number of call events, the playground's jump
/// counter, and the run. It changes whenever the operations do, but not when only time passes.
pub type Version = (u64, u64, RunId);

/// The clients' recent operations, grouped by key.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Operations {
    /// Operations that ended before this time aren't included.
    pub since: Time,
    /// Sorted by key.
    pub keys: Vec<KeyHistory>,
}

/// The operations on one key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyHistory {
    pub key: String,
    /// In the order they were invoked.
    pub bars: Vec<Bar>,
    /// The number of rows needed to keep the bars from overlapping.
    pub rows: usize,
    pub status: OperationStatus,
}

/// Whether the operations on a key are linearizable. The numbers are indexes into
/// [`KeyHistory::bars`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OperationStatus {
    /// They're linearizable in this order, which leaves out pending operations that don't need to
    /// have taken effect.
    Ordered(Vec<usize>),
    /// They aren't linearizable. `bars` is a minimal set of the displayed operations that have no
    /// valid order, and `others` is a valid order for the rest.
    Contradictory { bars: Vec<usize>, others: Vec<usize> },
    /// Too many operations were pending at the same time to try every order.
    Undecided,
}

/// A client's operation, drawn as a bar from its invocation to its completion.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bar {
    pub id: u64,
    pub client: MessageEnd,
    /// The client's name, if it has a card.
    pub name_on_card: Option<String>,
    /// The operation in script syntax, such as `set color blue`.
    pub operation: String,
    /// The operation as the screen quotes it.
    pub quoted: String,
    /// A short label without the key, such as `set blue`, `get → blue`, or `get …`.
    pub label: String,
    pub began: Time,
    /// `None` while the operation is pending.
    pub ended: Option<Time>,
    /// Describes the response, or says that the client gave up waiting for one.
    pub answer: Option<String>,
    /// Whether the outcome is indeterminate, like Jepsen's `:info`. Such an operation may take
    /// effect at any time after its invocation.
    pub is_unknown: bool,
    /// Whether the operation has to be linearizable. Reads with weaker consistency don't.
    pub is_checked: bool,
    pub is_write: bool,
    pub row: usize,
    /// A time at which the operation could have taken effect, if it's part of the linearization.
    pub effect: Option<Time>,
}

/// The clients' most recent call events, stored in two segments. When the current segment fills up,
/// it replaces the previous one.
#[derive(Clone, Debug, Default)]
pub struct OperationHistory {
    previous: CallSegment,
    current: CallSegment,
    /// The number of call events ever recorded, including those that have been dropped.
    total_count: u64,
    pub stale_reads: StaleReads,
    /// The value of the simulator's `stale-reads` counter after the last call event.
    counted_stale_reads: u64,
    /// The digest of the key and value of every write whose outcome is unknown, or that was still
    /// pending when it was dropped.
    unanswered_writes: Rc<Vec<Digest>>,
}

/// A sequence of call events, with enough context to check them on their own.
#[derive(Clone, Debug, Default)]
struct CallSegment {
    calls: Vec<Rc<Call>>,
    /// The checker's state before the first call.
    initial_checker: Checkpoint,
    /// The invocations that were still pending when the segment started.
    pending: Vec<Rc<Call>>,
    started_at: Time,
}

/// A call event and the time at which it happened.
#[derive(Debug)]
struct Call {
    at: Time,
    event: CallEvent,
}

impl Call {
    fn id(&self) -> RequestId {
        match &self.event {
            CallEvent::Began { id, .. } | CallEvent::Ended { id, .. } => *id,
        }
    }

    fn is_invocation(&self) -> bool {
        matches!(self.event, CallEvent::Began { .. })
    }
}

impl CallSegment {
    /// Starts the segment that follows this one, carrying over any requests that are still pending.
    fn start_next(&self, now: Time, checker: &Linearizability) -> Self {
        let completions = self.calls.iter().filter(|call| !call.is_invocation());
        let completed_ids: SortedSet<RequestId> = completions.map(|call| call.id()).collect();

        let all_calls = self.pending.iter().chain(&self.calls);
        let still_pending =
            all_calls.filter(|call| call.is_invocation() && !completed_ids.contains(&call.id()));

        Self {
            calls: Vec::new(),
            initial_checker: self.initial_checker.after(&self.calls, checker),
            pending: still_pending.cloned().collect(),
            started_at: now,
        }
    }
}

impl OperationHistory {
    /// Creates an empty history for a new run. The checker may already know about values that the
    /// run inherited from an earlier one.
    pub(crate) fn new(checker: &Linearizability) -> Self {
        let empty_segment =
            || CallSegment { initial_checker: Checkpoint::of(checker), ..CallSegment::default() };
        Self {
            previous: empty_segment(),
            current: empty_segment(),
            total_count: 0,
            stale_reads: StaleReads::default(),
            counted_stale_reads: 0,
            unanswered_writes: Rc::default(),
        }
    }

    /// Records the requests that began or ended during the run's last event or action, and checks
    /// them for stale reads.
    pub(crate) fn update(&mut self, run: &Run) {
        // Detection isn't in the first download, so it must not run before the first request.
        let calls = run.cluster().calls();
        if calls.is_empty() {
            return;
        }

        self.record(run.cluster().now(), calls, run.linearizability());
        self.detect_stale_reads(run);
    }

    /// Appends call events, starting a new segment if the current one is full. The checker must
    /// have processed the events already, because a new segment starts from its state.
    pub fn record(&mut self, at: Time, calls: &[CallEvent], checker: &Linearizability) {
        for event in calls {
            self.current.calls.push(Rc::new(Call { at, event: event.clone() }));
            self.total_count += 1;
        }

        if self.current.calls.len() >= CALLS_PER_SEGMENT {
            let mut next = self.current.start_next(at, checker);
            let excess = next.pending.len().saturating_sub(MAX_CARRIED_REQUESTS);
            for invocation in next.pending.drain(..excess) {
                self.record_unknown_outcome(&invocation);
            }
            self.previous = std::mem::replace(&mut self.current, next);
        }
    }

    /// The number of call events ever recorded, including those that have been dropped.
    pub fn count(&self) -> u64 {
        self.total_count
    }

    /// Lists the call events in both segments, oldest first.
    fn calls(&self) -> impl DoubleEndedIterator<Item = &Rc<Call>> {
        self.previous.calls.iter().chain(&self.current.calls)
    }

    /// Like [`Self::calls`], but starts with the invocations of older requests that were still
    /// pending, so that each completion has a matching invocation.
    fn calls_with_pending(&self) -> impl DoubleEndedIterator<Item = &Rc<Call>> {
        self.previous.pending.iter().chain(self.calls())
    }

    /// Groups the recent operations by key, searches for a linearization of each key's operations,
    /// and lays them out for display.
    pub fn operations(&self, now: Time) -> Operations {
        let bars_by_key = self.bars_by_key();
        let results = self.linearize();

        let keys = bars_by_key
            .into_iter()
            .map(|(key, bars)| KeyHistory::new(key, bars, &results, now))
            .collect();
        Operations { since: self.previous.started_at, keys }
    }

    /// Pairs each invocation with its completion to form a bar, and groups the bars by key.
    fn bars_by_key(&self) -> BTreeMap<&Key, Vec<Bar>> {
        let mut bars_by_key: BTreeMap<&Key, Vec<Bar>> = BTreeMap::new();
        let mut keys_by_request: BTreeMap<RequestId, BTreeSet<&Key>> = BTreeMap::new();

        for call in self.calls_with_pending() {
            match &call.event {
                CallEvent::Began { id, client, operation } => {
                    // Membership changes have no key and aren't shown.
                    let other_keys = operation.command().into_iter().flat_map(|it| it.keys());
                    let keys: BTreeSet<&Key> = other_keys.chain(operation.key()).collect();
                    for key in &keys {
                        let bar = Bar::pending(*id, *client, operation, call.at);
                        bars_by_key.entry(key).or_default().push(bar);
                    }
                    keys_by_request.insert(*id, keys);
                }
                CallEvent::Ended { id, answer, .. } => {
                    for key in keys_by_request.remove(id).unwrap_or_default() {
                        let bars = bars_by_key.entry(key).or_default();
                        for bar in bars.iter_mut().filter(|bar| bar.id == id.0) {
                            bar.complete(answer, call.at);
                        }
                    }
                }
            }
        }
        bars_by_key
    }

    /// Replays the call events through the linearizability checker to find a valid order for each
    /// key. For a key that has none, also finds the operations that conflict.
    fn linearize(&self) -> LinearizationResults {
        let mut checker = self.previous.initial_checker.restore().with_orders();
        let mut conflicts = BTreeMap::new();

        for (index, call) in self.calls().enumerate() {
            match &call.event {
                CallEvent::Began { id, operation, .. } => checker.began(*id, operation),
                CallEvent::Ended { id, answer, .. } => {
                    if let Err(key) = checker.ended(*id, answer) {
                        // Only the first violation on each key is shown.
                        let entry = conflicts.entry(key.clone());
                        entry.or_insert_with(|| self.find_conflict(&key, index));
                    }
                }
            }
        }

        let orders = checker.orders().map(|(key, order)| (key.clone(), order)).collect();
        LinearizationResults { orders, conflicts }
    }

    /// Finds a minimal set of operations on `key` that have no valid order, given the index of the
    /// call event that the checker rejected.
    fn find_conflict(&self, key: &Key, rejected_index: usize) -> BTreeSet<RequestId> {
        let events: Vec<CallEvent> =
            self.calls().take(rejected_index + 1).map(|call| call.event.clone()).collect();
        conflict(&self.previous.initial_checker.restore(), &events, key)
    }
}

/// The outcome of searching for a linearization of each key's operations.
struct LinearizationResults {
    /// A valid order for each key, or `None` if the checker gave up on that key.
    orders: BTreeMap<Key, Option<Vec<RequestId>>>,
    /// For each key that isn't linearizable, a minimal set of operations with no valid order.
    conflicts: BTreeMap<Key, BTreeSet<RequestId>>,
}

impl LinearizationResults {
    /// Looks up the result for one key, converting request IDs to indexes into `bars`.
    fn status(&self, key: &Key, bars: &[Bar]) -> OperationStatus {
        let bar_index = |id: &RequestId| bars.iter().position(|bar| bar.id == id.0);

        let search_result = self.orders.get(key);
        let checker_gave_up = matches!(search_result, Some(None));
        let order = match search_result {
            Some(Some(ordered_ids)) => ordered_ids.iter().filter_map(bar_index).collect(),
            _ => Vec::new(),
        };

        if let Some(conflicting_ids) = self.conflicts.get(key) {
            let conflicting_bars = conflicting_ids.iter().filter_map(bar_index).collect();
            OperationStatus::Contradictory { bars: conflicting_bars, others: order }
        } else if checker_gave_up {
            OperationStatus::Undecided
        } else {
            OperationStatus::Ordered(order)
        }
    }
}

impl KeyHistory {
    /// The key as the chart shows it.
    pub fn shown_key(&self) -> String {
        kvorum_raft::store::ShownKey(&self.key).to_string()
    }

    /// Lays out one key's bars in rows, and marks where each operation could have taken effect.
    fn new(key: &Key, mut bars: Vec<Bar>, results: &LinearizationResults, now: Time) -> Self {
        bars.sort_by_key(|bar| (bar.began, bar.id));
        let rows = assign_rows(&mut bars, now);

        let status = results.status(key, &bars);
        match &status {
            OperationStatus::Ordered(order)
            | OperationStatus::Contradictory { others: order, .. } => {
                assign_effect_times(&mut bars, order, now);
            }
            OperationStatus::Undecided => {}
        }

        Self { key: key.to_string(), bars, rows, status }
    }
}

impl Bar {
    /// Creates the bar for an operation that has been invoked but hasn't completed yet.
    fn pending(id: RequestId, client: ClientId, operation: &Operation, began: Time) -> Self {
        let label = match operation {
            Operation::Read { .. } => "get …".to_string(),
            Operation::Watch { .. } => "watch …".to_string(),
            // The row already names the key.
            Operation::Write(command) if let Some(command) = command.basic() => {
                let values: String = command.values().map(|value| format!(" {value}")).collect();
                format!("{}{values}", command.verb())
            }
            Operation::Write(_) | Operation::Change(_) => format!("{operation:#}"),
        };

        Self {
            id: id.0,
            client: client.into(),
            name_on_card: None,
            operation: operation.to_string(),
            quoted: format!("{operation:#}"),
            label,
            began,
            ended: None,
            answer: None,
            is_unknown: false,
            is_checked: !operation.ordered_keys().is_empty(),
            is_write: matches!(operation, Operation::Write(_)),
            row: 0,
            effect: None,
        }
    }

    /// Ends the bar, and updates its label to show the result of the operation.
    fn complete(&mut self, answer: &Answer, at: Time) {
        self.ended = Some(at);
        self.answer = Some(answer.to_string());

        // Even if a response arrives, the cluster may no longer know how the request turned out.
        let is_outcome_lost =
            matches!(answer, Answer::Outcome(Outcome::Expired(_) | Outcome::Forgotten));
        self.is_unknown = is_outcome_lost || !answer.has_come();
        if self.is_unknown {
            self.label = format!("{} ?", self.label.trim_end_matches(" …"));
            return;
        }

        match answer {
            Answer::Value(Some(value)) => self.label = format!("get → {value}"),
            Answer::Value(None) => self.label = "get → nothing".to_string(),
            Answer::Outcome(Outcome::Mismatch(_) | Outcome::Unmet(_) | Outcome::NotFound) => {
                self.label += " ✕";
            }
            Answer::Outcome(
                Outcome::Written | Outcome::Deleted | Outcome::Forgotten | Outcome::Expired(_),
            )
            | Answer::Differed
            | Answer::Failed(_)
            | Answer::Changed
            | Answer::Ended { .. }
            | Answer::Refused(_)
            | Answer::Unknown
            | Answer::Unread => {}
        }
    }

    /// The latest time at which the operation could have taken effect. If it's still pending or its
    /// outcome is unknown, that's `now`.
    fn latest_effect_time(&self, now: Time) -> Time {
        match self.ended {
            Some(ended) if !self.is_unknown => ended,
            _ => now,
        }
    }
}

/// Puts each bar in the first row that's free when it begins, so that no two bars overlap. The bars
/// must be sorted by start time. Returns the number of rows.
fn assign_rows(bars: &mut [Bar], now: Time) -> usize {
    let mut row_free_at: Vec<Time> = Vec::new();

    for bar in bars {
        // The extra microsecond keeps bars in the same row from touching.
        let after_bar = bar.ended.unwrap_or(now) + Duration::from_micros(1);

        if let Some(row) = row_free_at.iter().position(|free_at| *free_at <= bar.began) {
            bar.row = row;
            row_free_at[row] = after_bar;
        } else {
            bar.row = row_free_at.len();
            row_free_at.push(after_bar);
        }
    }
    row_free_at.len()
}

/// Picks a time at which each operation in a linearization could have taken effect. Each time falls
/// within the operation's bar, and the times follow `order`, which holds indexes into `bars`.
fn assign_effect_times(bars: &mut [Bar], order: &[usize], now: Time) {
    // An operation has to take effect before it ends, and before any operation after it ends.
    let mut deadlines: Vec<Time> =
        order.iter().map(|&index| bars[index].latest_effect_time(now)).collect();
    for rank in (1..deadlines.len()).rev() {
        deadlines[rank - 1] = deadlines[rank - 1].min(deadlines[rank]);
    }

    let mut previous_effect = Time::ZERO;
    for (rank, &index) in order.iter().enumerate() {
        let earliest = bars[index].began.max(previous_effect);
        let deadline = deadlines[rank];

        // Share the available time evenly with the next operations that could also fall within it.
        let sharing_count =
            order[rank..].iter().take_while(|&&other| bars[other].began <= deadline).count();
        let effect = earliest + deadline.since(earliest) / (sharing_count as u64 + 1);

        bars[index].effect = Some(effect);
        previous_effect = effect;
    }
}

#[cfg(test)]
mod tests;
