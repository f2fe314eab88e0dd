//! Searches for a valid order of calls, using a depth-first search that never visits the same state
//! twice (Wing and Gong, 1993; Lowe, 2017).
//!
//! A state consists of the key's value and the set of calls that remain to be ordered. A call is
//! *ready* if no remaining call ended before it began. The following rules prune the search without
//! missing an order:
//!
//! - A ready read of the current value is taken immediately.
//! - A value isn't overwritten while a call still needs it, unless it can be written again.
//! - An open write is only taken if a ready call is waiting for its value.
//! - If several ready writes do the same thing, we only try the one that ends first.
//! - A set and all the reads of its value form a *block* if they're all ready and no other call
//!   depends on that value. Blocks are interchangeable, so we only try the one that ends first.
//! - A block can be moved ahead of any other set, unless some call merely needs the value to be
//!   *different* from a given one, since the block might be what provides that.
//!
//! As a result, sets of distinct values and their reads need almost no backtracking, no matter how
//! many of them overlap.

use super::call::{Call, Condition, KeyState, OPEN};

/// The search gives up after this much work. Looking at a call or a visited state counts as one
/// unit.
const MAX_WORK: usize = 3_000_000;

const BITS_PER_WORD: usize = u64::BITS as usize;

#[derive(Debug, PartialEq, Eq)]
pub(super) enum SearchResult {
    /// A valid order, given as indexes into the list of calls.
    Found(Vec<usize>),
    NoOrder,
    GaveUp,
}

/// A small number that stands for a [`KeyState`], so that it's cheap to compare and can be used as
/// an array index.
type ValueId = usize;

/// A [`Call`] whose values have been replaced with IDs.
#[derive(Clone, Copy)]
struct Step {
    /// The call's index in the input to the search.
    call_index: usize,
    began: u64,
    ended: u64,
    precondition: Condition<ValueId>,
    writes: Option<ValueId>,
    is_repeatable: bool,
}

impl Step {
    /// Converts the call at `call_index`, using `id_of` to look up the IDs of its values.
    fn new(call_index: usize, call: &Call, id_of: impl Fn(&KeyState) -> ValueId) -> Self {
        Self {
            call_index,
            began: call.began,
            ended: call.ended,
            precondition: match &call.precondition {
                Condition::Any => Condition::Any,
                Condition::Is(value) => Condition::Is(id_of(value)),
                Condition::IsNot(value) => Condition::IsNot(id_of(value)),
            },
            writes: call.writes.as_ref().map(id_of),
            is_repeatable: call.is_repeatable,
        }
    }

    /// Whether this is a write without a response, which an order is free to leave out.
    fn is_open(&self) -> bool {
        self.ended == OPEN
    }
}

/// Counts how the remaining steps use one value.
#[derive(Clone, Copy, Default)]
struct ValueUses {
    /// The steps that write the value.
    writers: i32,
    /// The completed steps that require the value.
    readers: i32,
    /// The steps whose precondition mentions the value in any way.
    preconditions: i32,
}

/// A write that the search could take next.
struct Choice {
    step_index: usize,
    /// When the write ended. For a block, this is the earliest end of any step in it.
    deadline: u64,
    is_block: bool,
}

/// An alternative that the search can backtrack to.
struct Branch {
    /// The length of the order at the point where the alternative was available.
    order_len: usize,
    /// The write to take at that point.
    step_index: usize,
}

struct Search {
    /// All steps, sorted by when they began.
    steps: Vec<Step>,
    /// A bit set of the steps that haven't been ordered yet.
    remaining: Vec<u64>,
    /// How the remaining steps use each value, indexed by [`ValueId`].
    uses: Vec<ValueUses>,
    /// The number of remaining steps that aren't open. The search succeeds when this reaches zero.
    remaining_completed: i32,
    /// The number of remaining steps with a [`Condition::IsNot`].
    remaining_inequalities: i32,
    /// The indexes of the steps taken so far.
    order: Vec<usize>,
    /// The indexes of the steps that are ready in the current state.
    ready: Vec<usize>,
    /// The visited states, grouped by `remaining_completed`. Each group is a flat list in which a
    /// state is stored as its value followed by the words of `remaining`.
    visited: Vec<Vec<u64>>,
    work: usize,
}

/// Searches for a valid order that includes all the completed calls and any of the open ones. If
/// `initial_state` is `None`, the key may start with any value.
pub(super) fn find_order(calls: &[&Call], initial_state: Option<&KeyState>) -> SearchResult {
    // Values that no call mentions are indistinguishable, so they all share one extra ID.
    let values = distinct_values(calls);
    let unmentioned_id = values.len();
    let id_of = |value: &KeyState| values.binary_search(&value).unwrap_or(unmentioned_id);

    let steps = calls.iter().enumerate().map(|(index, call)| Step::new(index, call, id_of));
    let mut search = Search::new(steps.collect(), unmentioned_id + 1);

    // A value that is read but never written must have been there from the start.
    let required_at_start: Vec<ValueId> =
        (0..values.len()).filter(|value| search.is_irreplaceable(*value)).collect();
    let possible_starts = match initial_state.map(id_of) {
        Some(start) => start..=start,
        None => 0..=unmentioned_id,
    };

    for start in possible_starts {
        if required_at_start.iter().all(|required| *required == start)
            && let Some(result) = search.run(start)
        {
            return result;
        }
    }
    SearchResult::NoOrder
}

/// Returns a sorted list of the distinct values that the calls read or write.
fn distinct_values<'c>(calls: &[&'c Call]) -> Vec<&'c KeyState> {
    let mut values = Vec::with_capacity(2 * calls.len());
    for call in calls {
        values.extend(call.precondition.operand());
        values.extend(&call.writes);
    }

    tiny_sort::unstable::sort(&mut values);
    values.dedup();
    values
}

impl Search {
    /// Prepares a search in which all `steps` remain to be ordered. Their value IDs must be less
    /// than `value_count`.
    fn new(mut steps: Vec<Step>, value_count: usize) -> Self {
        tiny_sort::unstable::sort_by_key(&mut steps, |step| step.began);
        let step_count = steps.len();

        let mut search = Self {
            steps,
            remaining: vec![0; step_count.div_ceil(BITS_PER_WORD)],
            uses: vec![ValueUses::default(); value_count],
            remaining_completed: 0,
            remaining_inequalities: 0,
            order: Vec::with_capacity(step_count),
            ready: Vec::with_capacity(step_count),
            visited: vec![Vec::new(); step_count + 1],
            work: 0,
        };
        for index in 0..step_count {
            search.set_remaining(index, true);
        }
        search
    }

    /// Runs the depth-first search with the key initially set to `value`. If no order starts with
    /// that value, undoes all its steps and returns `None`, so that you can try another one.
    fn run(&mut self, mut value: ValueId) -> Option<SearchResult> {
        let mut untried: Vec<Branch> = Vec::new();
        loop {
            self.take_ready_reads(value);
            if self.remaining_completed == 0 {
                let call_indexes = self.order.iter().map(|index| self.steps[*index].call_index);
                return Some(SearchResult::Found(call_indexes.collect()));
            }
            if self.work > MAX_WORK {
                return Some(SearchResult::GaveUp);
            }

            // Queue the writes that could come next, unless we've been in this state before.
            let choices = self.next_writes(value);
            if !choices.is_empty() && self.mark_visited(value) {
                let order_len = self.order.len();
                for Choice { step_index, .. } in choices {
                    untried.push(Branch { order_len, step_index });
                }
            }

            // Take the write that was queued last. At a dead end, that means backtracking first.
            let Some(branch) = untried.pop() else {
                self.backtrack_to(0);
                return None;
            };
            self.backtrack_to(branch.order_len);
            self.take_step(branch.step_index);
            value = self.steps[branch.step_index].writes.unwrap_or(value);
        }
    }

    /// Adds a step to the set of remaining steps or removes it, and updates the counts that
    /// summarize that set. The step must currently be in the opposite state.
    fn set_remaining(&mut self, index: usize, is_remaining: bool) {
        self.remaining[index / BITS_PER_WORD] ^= 1 << (index % BITS_PER_WORD);

        let step = self.steps[index];
        let delta = if is_remaining { 1 } else { -1 };
        if !step.is_open() {
            self.remaining_completed += delta;
        }
        if let Some(value) = step.writes {
            self.uses[value].writers += delta;
        }
        if let Some(value) = step.precondition.operand() {
            self.uses[*value].preconditions += delta;
        }
        match step.precondition {
            Condition::Is(value) if !step.is_open() => self.uses[value].readers += delta,
            Condition::IsNot(_) => self.remaining_inequalities += delta,
            Condition::Is(_) | Condition::Any => {}
        }
    }

    /// Appends a step to the order. A repeatable step remains available afterward.
    fn take_step(&mut self, index: usize) {
        self.order.push(index);
        if !self.steps[index].is_repeatable {
            self.set_remaining(index, false);
        }
    }

    /// Undoes the most recent steps until only `order_len` are left in the order.
    fn backtrack_to(&mut self, order_len: usize) {
        while self.order.len() > order_len
            && let Some(index) = self.order.pop()
        {
            if !self.steps[index].is_repeatable {
                self.set_remaining(index, true);
            }
        }
    }

    /// Takes every ready read that accepts the current `value`, including reads that only become
    /// ready along the way. Collects the other ready steps in `self.ready`.
    fn take_ready_reads(&mut self, value: ValueId) {
        self.ready.clear();
        let mut earliest_end = u64::MAX;

        // Visit the remaining steps in the order in which they began, lowest set bit first.
        for word_index in 0..self.remaining.len() {
            let mut bits = self.remaining[word_index];
            while bits != 0 {
                let index = word_index * BITS_PER_WORD + bits.trailing_zeros() as usize;
                bits &= bits - 1;

                // This step and all later ones have to wait for a step that we haven't taken.
                let step = self.steps[index];
                if step.began > earliest_end {
                    return;
                }

                self.work += 1;
                if step.writes.is_none() && step.precondition.accepts(&value) {
                    self.take_step(index);
                } else {
                    earliest_end = earliest_end.min(step.ended);
                    self.ready.push(index);
                }
            }
        }
    }

    /// Whether some remaining step needs this value, but none can write it.
    fn is_irreplaceable(&self, value: ValueId) -> bool {
        self.uses[value].readers > 0 && self.uses[value].writers == 0
    }

    /// Whether letting `write` replace the current `value` would make it impossible to ever take
    /// some other step that needs that value.
    fn would_strand_reader(&self, write: &Step, value: ValueId) -> bool {
        let mut other_readers = self.uses[value].readers;
        // A completed compare-and-set is one of the readers itself.
        if write.precondition == Condition::Is(value) && !write.is_open() {
            other_readers -= 1;
        }
        self.is_irreplaceable(value) && other_readers > 0
    }

    /// Lists the ready writes that are worth trying while the key has this `value`. The one with
    /// the earliest deadline comes last, so that it's tried first.
    fn next_writes(&mut self, value: ValueId) -> Vec<Choice> {
        // These steps are ready, but they're waiting for a different value.
        let ready_steps = self.ready.iter().map(|index| &self.steps[*index]);
        let waiting: Vec<&Step> =
            ready_steps.filter(|step| !step.precondition.accepts(&value)).collect();

        let mut choices: Vec<Choice> = Vec::new();
        for &step_index in &self.ready {
            let step = &self.steps[step_index];
            let Some(new_value) = step.writes else { continue };
            if !step.precondition.accepts(&value) || self.would_strand_reader(step, value) {
                continue;
            }
            self.work += waiting.len() + choices.len();

            // An open write is optional, so only take it if it unblocks another step.
            if step.is_open() && !waiting.iter().any(|other| other.precondition.accepts(&new_value))
            {
                continue;
            }

            let block_deadline = self.block_deadline(step, new_value, &waiting);
            let choice = Choice {
                step_index,
                deadline: block_deadline.unwrap_or(step.ended),
                is_block: block_deadline.is_some(),
            };
            self.add_choice(&mut choices, choice);
        }

        self.prefer_blocks(&mut choices);
        tiny_sort::unstable::sort_by_key(&mut choices, |choice| u64::MAX - choice.deadline);
        choices
    }

    /// Adds `new` to `choices`. If an interchangeable choice is already there, keeps only the one
    /// with the earlier deadline.
    fn add_choice(&self, choices: &mut Vec<Choice>, new: Choice) {
        let new_step = &self.steps[new.step_index];
        let interchangeable = choices.iter_mut().find(|choice| {
            let step = &self.steps[choice.step_index];
            let are_both_blocks = new.is_block && choice.is_block;
            are_both_blocks
                || (step.precondition == new_step.precondition && step.writes == new_step.writes)
        });

        match interchangeable {
            Some(existing) if new.deadline < existing.deadline => *existing = new,
            Some(_) => {}
            None => choices.push(new),
        }
    }

    /// If one of the choices is a block that every order must include, removes the other
    /// unconditional writes. The block can always be moved ahead of them, so they can wait.
    fn prefer_blocks(&self, choices: &mut Vec<Choice>) {
        // A step that merely needs a different value may depend on the block coming later.
        if self.remaining_inequalities != 0 {
            return;
        }

        let has_required_block =
            choices.iter().any(|choice| choice.is_block && choice.deadline != OPEN);
        if has_required_block {
            choices.retain(|choice| {
                choice.is_block || self.steps[choice.step_index].precondition != Condition::Any
            });
        }
    }

    /// If `write` and the `waiting` reads of its `value` form a block, returns the earliest time at
    /// which any of them ended. They form a block if the write is unconditional and no other step
    /// depends on its value.
    fn block_deadline(&self, write: &Step, value: ValueId, waiting: &[&Step]) -> Option<u64> {
        if write.precondition != Condition::Any {
            return None;
        }

        let mut read_count = 0;
        let mut deadline = write.ended;
        for step in waiting {
            if step.writes.is_none() && step.precondition == Condition::Is(value) {
                read_count += 1;
                deadline = deadline.min(step.ended);
            }
        }

        let uses = self.uses[value];
        let has_other_dependents = uses.preconditions != read_count;
        let reads_have_other_source = read_count > 0 && uses.writers != 1;
        if has_other_dependents || reads_have_other_source {
            return None;
        }
        Some(deadline)
    }

    /// Records the current state as visited. Returns `false` if there's no need to explore it,
    /// because we've already visited the same state or one that had extra open writes available.
    fn mark_visited(&mut self, value: ValueId) -> bool {
        let visited = &mut self.visited[self.remaining_completed as usize];
        let states = visited.chunks_exact(1 + self.remaining.len());
        self.work += states.len() + self.remaining.len();

        // Each state is stored as its value followed by its bit set of remaining steps.
        let covers_current_state = |state: &[u64]| {
            let mut word_pairs = state[1..].iter().zip(&self.remaining);
            state[0] == value as u64 && word_pairs.all(|(earlier, current)| current & !earlier == 0)
        };
        if states.rev().any(covers_current_state) {
            return false;
        }

        visited.push(value as u64);
        visited.extend(&self.remaining);
        true
    }
}
