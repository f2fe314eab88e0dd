//! Replays a recording to collect every step that its programs took, and searches those steps.

use std::cell::OnceCell;

use kvorum_raft::NodeId;
use kvorum_script::recording::Recording;
use kvorum_script::recording::replay::step_to_instant;
use kvorum_sim::check::{Misstep, Run, WrongStep};
use kvorum_sim::cluster::{Action, Machine};
use kvorum_sim::program::{EffectKind, Evaluation, Event, Source};

use super::Cause;
use super::evaluation::EvaluationExt;
use super::past_step::PastStep;

pub(super) struct History {
    /// The steps of all nodes. If a step is wrong, it is the last.
    steps: Vec<PastStep>,
    /// The line of the last step to investigate, if that step is wrong.
    pub(super) wrong_line: Option<u32>,
}

impl History {
    /// Replays a recording up to the step that `wrong` describes, and returns the history along
    /// with that step's mistake. Returns `None` if the replay doesn't reproduce it.
    pub(super) fn up_to(
        recording: &Recording,
        events: u64,
        wrong: &WrongStep,
    ) -> Option<(Self, Misstep)> {
        let (mut history, run) = Self::replay(recording, events)?;
        let (misstep, step) = run.misstep().filter(|(misstep, _)| **misstep == wrong.misstep)?;

        // Drop any steps that were recorded after the wrong one.
        let is_wrong_step = |past: &PastStep| {
            (&past.step.context, &past.step.event) == (&step.context, &step.event)
        };
        history.steps.truncate(history.steps.iter().rposition(is_wrong_step)? + 1);
        Some((history, misstep.clone()))
    }

    /// Replays `events` events, stopping early at a wrong step. Returns `None` if a program is a
    /// process or a module, because their evaluations can't be listed.
    pub(super) fn replay(recording: &Recording, events: u64) -> Option<(Self, Run)> {
        let is_opaque = |source: &Source| !source.can_be_copied() || source.module().is_some();
        let uses_opaque_program = recording.actions.iter().any(
            |timed| matches!(&timed.action, Action::Program { source, .. } if is_opaque(source)),
        );
        if uses_opaque_program {
            return None;
        }

        let mut run = Run::about(recording.cluster_config, None);
        let mut steps = Vec::new();
        let mut record_steps = |run: &Run| {
            let cluster = run.cluster();
            for step in cluster.program_steps() {
                let memory = cluster.machine(step.node()).and_then(Machine::memory);
                let memory = memory.cloned().unwrap_or_default();
                steps.push(PastStep {
                    index: steps.len(),
                    node: step.node(),
                    at: cluster.now(),
                    step: step.clone(),
                    memory,
                    evaluations: OnceCell::new(),
                });
            }
        };

        // Run up to each action and apply it, and then continue past the last one.
        for timed in &recording.actions {
            while !run.has_wrong_step() && step_to_instant(&mut run, timed.when) {
                record_steps(&run);
            }
            if !run.has_wrong_step() && run.apply(&timed.action).is_ok() {
                record_steps(&run);
            }
        }
        while !run.has_wrong_step() && run.cluster().events() < events && run.step().is_some() {
            record_steps(&run);
        }
        Some((Self { steps, wrong_line: None }, run))
    }

    /// Keeps only the steps that `nodes` took, and renumbers them.
    pub(super) fn retain(&mut self, nodes: &[NodeId]) {
        self.steps.retain(|past| nodes.contains(&past.node));
        for (index, past) in self.steps.iter_mut().enumerate() {
            past.index = index;
        }
    }

    /// The last step, which is the wrong one if the run has any.
    pub(super) fn last_step(&self) -> &PastStep {
        &self.steps[self.steps.len() - 1]
    }

    pub(super) fn newest_first(&self) -> impl Iterator<Item = &PastStep> {
        self.steps.iter().rev()
    }

    /// `past` and all steps before it, newest first.
    pub(super) fn back_from(&self, past: &PastStep) -> impl Iterator<Item = &PastStep> {
        self.steps[..=past.index].iter().rev()
    }

    pub(super) fn steps_of(&self, node: NodeId) -> impl Iterator<Item = &PastStep> {
        self.newest_first().filter(move |past| past.node == node)
    }

    /// The steps that `node` took up to and including `past`, newest first.
    pub(super) fn node_steps_back_from(
        &self,
        node: NodeId,
        past: &PastStep,
    ) -> impl Iterator<Item = &PastStep> {
        self.back_from(past).filter(move |earlier| earlier.node == node)
    }

    /// Finds the latest step, up to `past`, in which the same node received `request`.
    pub(super) fn request_arrival(&self, past: &PastStep, request: u64) -> Option<&PastStep> {
        let mut own = self.node_steps_back_from(past.node, past);
        own.find(|earlier| matches!(earlier.step.event, Event::Request { id, .. } if id == request))
    }

    /// Finds the step that sent the message that `past` received. If the same message was sent
    /// several times, this picks the latest.
    pub(super) fn sender_of(&self, past: &PastStep) -> Option<&PastStep> {
        let Event::Receive { from, message } = &past.step.event else { return None };
        let sent = EffectKind::Send { to: past.node, message: message.clone() };
        let sends =
            |earlier: &&PastStep| earlier.step.effects.iter().any(|effect| effect.kind == sent);
        self.node_steps_back_from(*from, past).find(sends)
    }

    /// Finds the step and the line that built the message that `past` received.
    pub(super) fn message_builder_line(&self, past: &PastStep) -> Option<(&PastStep, u32)> {
        let message = past.received_message()?;
        let sender = self.sender_of(past)?;
        Some((sender, sender.message_builder(message)?.line()))
    }

    /// Blames the line that filled in the message that `past` received. Unlike
    /// `message_builder_line`, this counts nested fields, because a body may be built separately
    /// from its envelope.
    pub(super) fn message_builder_cause(&self, past: &PastStep) -> Option<Cause> {
        let message = past.received_message()?;
        let sender = self.sender_of(past)?;

        let count_fields_built = |evaluation: &&Evaluation| {
            message.nested_fields().filter(|(name, _)| evaluation.builds(name)).count()
        };
        let candidates = sender
            .evaluations()
            .iter()
            .filter(|candidate| !candidate.site.is_in_helper && count_fields_built(candidate) > 0);
        let builder = candidates.max_by_key(count_fields_built)?;
        let cause = sender.cause(builder).described_as("this built the message");
        Some(sender.with_node_and_time(cause))
    }

    /// The steps of the node that took the last step, newest first.
    pub(super) fn last_node_steps(&self) -> impl Iterator<Item = &PastStep> {
        self.steps_of(self.last_step().node)
    }
}
