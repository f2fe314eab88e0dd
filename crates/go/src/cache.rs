//! Caches one thread's machines and checkpoints, keyed by the digests of their journals.
//!
//! While a run moves forward, each node's machine is waiting in the state where the last step left
//! it. After a rewind, the cache rebuilds the machine by restoring the latest checkpoint in the
//! node's journal, or starting from scratch, and replaying the remaining inputs.

use std::rc::Rc;

use kvorum_determinism::digest::Digest;

use crate::engine::LoadedModule;
use crate::input::InputLine;
use crate::journal::Journal;
use crate::machine::{Checkpoint, Machine};

// The cache holds a machine for each node in a run, plus a few spares.
const MAX_NODES: usize = 9;
const MAX_MACHINES: usize = MAX_NODES + 3;

/// Limits how many steps a rewind has to replay for each node. A lab takes this many steps in 5 to
/// 20 seconds.
const STEPS_PER_CHECKPOINT: usize = 1_000;

/// Taking a checkpoint costs about as much as replaying this many steps.
const CHECKPOINT_COST_IN_STEPS: usize = 16;

const MAX_CHECKPOINT_BYTES: usize = 128 << 20;

pub(crate) struct RunningMachine {
    pub(crate) machine: Machine,
    /// The latest checkpoint that was taken of the machine or restored into it.
    last_checkpoint: Option<Rc<Checkpoint>>,
}

/// Machines and checkpoints are both ordered from least to most recently used.
#[derive(Default)]
pub(crate) struct Cache {
    running: Vec<(Digest, RunningMachine)>,
    checkpoints: Vec<(Digest, Rc<Checkpoint>)>,
    /// An estimate of the memory that the checkpoints use.
    checkpoint_bytes: usize,
}

impl Cache {
    /// Takes out a machine that has received every input in `journal`, rebuilding it if necessary.
    /// If the journal is empty, `next_input` supplies the seed. Returns `None` if a machine can't
    /// be created or the replay traps.
    pub(crate) fn take(
        &mut self,
        loaded: &LoadedModule,
        journal: Journal<'_>,
        next_input: &str,
    ) -> Option<RunningMachine> {
        if let Some(running) = self.take_running(journal.digest()) {
            return Some(running);
        }

        // Start from the latest cached state in the journal, or else from a new machine.
        let inputs: Vec<_> = journal.inputs().collect();
        let nearest = inputs.iter().rev().find_map(|(_, digest)| {
            self.take_running(*digest).or_else(|| self.restore(loaded, *digest))
        });
        let mut running = nearest.or_else(|| {
            let first_input = inputs.first().map_or(next_input, |(line, _)| line);
            let machine = Machine::new(loaded, InputLine::parse(first_input).seed?)?;
            Some(RunningMachine { machine, last_checkpoint: None })
        })?;

        let missed_inputs = inputs.get(running.machine.steps..)?;
        for (line, digest) in missed_inputs {
            running.machine.replay(line).ok()?;
            self.checkpoint_if_due(loaded, *digest, &mut running);
        }

        // A search often returns to the same state, so avoid repeating an expensive replay.
        let was_long_replay = missed_inputs.len() >= CHECKPOINT_COST_IN_STEPS;
        let replayed_from_scratch = running.last_checkpoint.is_none() && !missed_inputs.is_empty();
        if was_long_replay || replayed_from_scratch {
            self.checkpoint(loaded, journal.digest(), &mut running);
        }
        Some(running)
    }

    /// Puts a machine back after a step. `digest` identifies its new state.
    pub(crate) fn put(
        &mut self,
        loaded: &LoadedModule,
        digest: Digest,
        mut running: RunningMachine,
    ) {
        self.checkpoint_if_due(loaded, digest, &mut running);
        self.running.push((digest, running));
        if self.running.len() > MAX_MACHINES {
            self.running.remove(0);
        }
    }

    fn take_running(&mut self, digest: Digest) -> Option<RunningMachine> {
        let index = self.running.iter().rposition(|(key, _)| *key == digest)?;
        let (_, running) = self.running.remove(index);
        Some(running)
    }

    /// Builds a machine from the checkpoint with this digest, if there is one.
    fn restore(&mut self, loaded: &LoadedModule, digest: Digest) -> Option<RunningMachine> {
        let checkpoint = self.touch_checkpoint(digest)?;
        let spare = self.take_spare_machine(&checkpoint);
        let machine = checkpoint.restore(loaded, spare)?;
        Some(RunningMachine { machine, last_checkpoint: Some(checkpoint) })
    }

    /// Takes out a machine that would soon be evicted and that `checkpoint` fits into. Overwriting
    /// its memory is much faster than mapping a new one.
    fn take_spare_machine(&mut self, checkpoint: &Checkpoint) -> Option<Machine> {
        let spare_count = self.running.len().saturating_sub(MAX_NODES);
        let spares = &mut self.running[..spare_count];
        let index = spares.iter_mut().position(|(_, spare)| checkpoint.fits(&mut spare.machine))?;
        let (_, spare) = self.running.remove(index);
        Some(spare.machine)
    }

    /// Looks up a checkpoint and marks it as the most recently used.
    fn touch_checkpoint(&mut self, digest: Digest) -> Option<Rc<Checkpoint>> {
        let index = self.checkpoints.iter().position(|(key, _)| *key == digest)?;
        self.checkpoints[index..].rotate_left(1);
        self.checkpoints.last().map(|(_, checkpoint)| Rc::clone(checkpoint))
    }

    fn checkpoint_if_due(
        &mut self,
        loaded: &LoadedModule,
        digest: Digest,
        running: &mut RunningMachine,
    ) {
        if running.machine.steps.is_multiple_of(STEPS_PER_CHECKPOINT) {
            self.checkpoint(loaded, digest, running);
        }
    }

    /// Makes sure that there's a checkpoint of the machine's state, which `digest` identifies.
    fn checkpoint(&mut self, loaded: &LoadedModule, digest: Digest, running: &mut RunningMachine) {
        if let Some(existing) = self.touch_checkpoint(digest) {
            running.last_checkpoint = Some(existing);
        } else {
            // Share memory with the machine's previous checkpoint. Failing that, any checkpoint
            // will have some chunks in common, because all nodes have the same constants.
            let most_recent = self.checkpoints.last().map(|(_, checkpoint)| checkpoint);
            let base = running.last_checkpoint.as_ref().or(most_recent);
            let created = running.machine.checkpoint(loaded, base.map(Rc::as_ref)).map(Rc::new);
            if let Some(checkpoint) = &created {
                self.checkpoints.push((digest, Rc::clone(checkpoint)));
                self.checkpoint_bytes += checkpoint.unshared_bytes();
            }
            running.last_checkpoint = created;
        }

        if self.checkpoint_bytes > MAX_CHECKPOINT_BYTES {
            self.evict_checkpoints();
        }
    }

    /// Thins out the less recently used half of the checkpoints. About half of those survive, so
    /// that rewinding to an early time stays fast.
    fn evict_checkpoints(&mut self) {
        let mut older_left = self.checkpoints.len().div_ceil(2);
        let salt = self.checkpoint_bytes.to_le_bytes();
        self.checkpoints.retain(|(digest, _)| {
            older_left = older_left.saturating_sub(1);
            let is_recent = older_left == 0;
            // The salted hash is a coin toss that can come out differently in the next eviction.
            is_recent || digest.then(&salt).0.is_multiple_of(2)
        });

        self.checkpoint_bytes =
            self.checkpoints.iter().map(|(_, checkpoint)| checkpoint.prorated_bytes()).sum();
    }
}
