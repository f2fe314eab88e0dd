//! The steps of a run's programs, up to the wrong one.

use kvorum_raft::NodeId;
use kvorum_script::recording::Recording;
use kvorum_script::recording::replay::step_to_instant;
use kvorum_sim::check::{Misstep, Run, WrongStep};
use kvorum_sim::cluster::{Action, Server};
use kvorum_sim::program::{EffectKind, Evaluation, Event, Source};

use super::Cause;
use super::past_step::{PastStep, maker};

pub(super) struct History {
    /// The steps of all nodes. If a step is wrong, it is the last.
    steps: Vec<PastStep>,
}

impl History {
    /// The steps up to this wrong one, and its mistake. `None` if the recording does not lead to
    /// it.
    pub(super) fn up_to(
        recording: &Recording,
        events: u64,
        wrong: &WrongStep,
    ) -> Option<(Self, Misstep)> {
        let (Self { mut steps }, run) = Self::replay(recording, events)?;
        let (misstep, step) = run.misstep().filter(|(misstep, _)| wrong.describes(misstep))?;
        let is_it = |past: &PastStep| {
            (&past.step.context, &past.step.event) == (&step.context, &step.event)
        };
        steps.truncate(steps.iter().rposition(is_it)? + 1);
        Some((Self { steps }, misstep.clone()))
    }

    /// Plays up to the first wrong step, if there is one. `None` for processes or a module, whose
    /// expressions can't be listed.
    pub(super) fn replay(recording: &Recording, events: u64) -> Option<(Self, Run)> {
        let is_opaque = |source: &Source| !source.can_be_copied() || source.module().is_some();
        let mut actions = recording.actions.iter().map(|timed| &timed.action);
        if actions
            .any(|action| matches!(action, Action::Program { source, .. } if is_opaque(source)))
        {
            return None;
        }
        let (mut run, mut steps) = (Run::about(recording.cluster_config, None), Vec::new());
        let mut note = |run: &Run| {
            let cluster = run.cluster();
            for step in cluster.program_steps() {
                let memory = cluster.server(step.node()).and_then(Server::memory);
                let memory = memory.cloned().unwrap_or_default();
                steps.push(PastStep {
                    place: steps.len(),
                    at: cluster.now(),
                    step: step.clone(),
                    memory,
                });
            }
        };
        for timed in &recording.actions {
            while !run.has_wrong_step() && step_to_instant(&mut run, timed.when) {
                note(&run);
            }
            if !run.has_wrong_step() && run.apply(&timed.action).is_ok() {
                note(&run);
            }
        }
        while !run.has_wrong_step() && run.cluster().events() < events && run.step().is_some() {
            note(&run);
        }
        Some((Self { steps }, run))
    }

    /// Leaves out the steps of all other nodes.
    pub(super) fn retain(&mut self, nodes: &[NodeId]) {
        self.steps.retain(|past| nodes.contains(&past.step.node()));
        for (place, past) in self.steps.iter_mut().enumerate() {
            past.place = place;
        }
    }

    pub(super) fn wrong(&self) -> &PastStep {
        &self.steps[self.steps.len() - 1]
    }

    /// The steps of all nodes, the latest first.
    pub(super) fn backwards(&self) -> impl Iterator<Item = &PastStep> {
        self.steps.iter().rev()
    }

    /// This step and those before it, the latest first.
    pub(super) fn from(&self, past: &PastStep) -> impl Iterator<Item = &PastStep> {
        self.steps[..=past.place].iter().rev()
    }

    /// One node's steps up to this one, the latest first.
    pub(super) fn of_node(&self, node: NodeId, past: &PastStep) -> impl Iterator<Item = &PastStep> {
        self.from(past).filter(move |earlier| earlier.step.node() == node)
    }

    /// The last step up to this one in which its node has got a request.
    pub(super) fn arrival(&self, past: &PastStep, request: u64) -> Option<&PastStep> {
        let mut own = self.of_node(past.step.node(), past);
        own.find(|earlier| matches!(earlier.step.event, Event::Request { id, .. } if id == request))
    }

    /// The step that has sent the message which a step handles.
    pub(super) fn sender_of(&self, past: &PastStep) -> Option<&PastStep> {
        let Event::Receive { from, message } = &past.step.event else { return None };
        let sent = EffectKind::Send { to: past.step.node(), message: message.clone() };
        let sends =
            |earlier: &&PastStep| earlier.step.effects.iter().any(|effect| effect.does == sent);
        self.of_node(*from, past).find(sends)
    }

    /// The step and the line that have made the message which a step handles.
    pub(super) fn making_of(&self, past: &PastStep) -> Option<(&PastStep, u32)> {
        let Event::Receive { message, .. } = &past.step.event else { return None };
        let sender = self.sender_of(past)?;
        Some((sender, maker(&sender.evaluations(), message)?.site.first_line))
    }

    /// The line that has made the message which a step handles, as a cause.
    pub(super) fn origin_of_message(&self, past: &PastStep) -> Option<Cause> {
        let Event::Receive { message, .. } = &past.step.event else { return None };
        let sender = self.sender_of(past)?;
        let evaluations = sender.evaluations();
        // A body may be made apart from its envelope.
        let names = |evaluation: &&Evaluation| {
            message
                .nested_fields()
                .filter(|(name, _)| evaluation.site.keys.iter().any(|key| key == name))
                .count()
        };
        let own = evaluations
            .iter()
            .filter(|evaluation| !evaluation.site.is_in_helper && names(evaluation) > 0);
        let cause = Cause::of(&sender.step.source, own.max_by_key(names)?);
        Some(sender.dated(Cause { part: "this built the message".to_owned(), ..cause }))
    }

    /// The steps of the node that went wrong, the latest first.
    pub(super) fn own(&self) -> impl Iterator<Item = &PastStep> {
        self.backwards().filter(|past| past.step.node() == self.wrong().step.node())
    }
}
