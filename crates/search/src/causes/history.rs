//! The steps of a run's programs, up to the wrong one.

use kvorum_determinism::time::Time;
use kvorum_script::recording::Recording;
use kvorum_script::recording::replay::step_to_instant;
use kvorum_sim::check::{Misstep, Run, WrongStep};
use kvorum_sim::cluster::{Action, ProgramStep, Server};
use kvorum_sim::program::{Evaluation, ProgramValue, Source};

use super::Cause;
use super::slice::Slice;
use super::topics::Topics;

pub(super) struct History {
    /// The steps of all nodes. The last is the wrong one.
    steps: Vec<PastStep>,
    pub(super) misstep: Misstep,
}

pub(super) struct PastStep {
    pub(super) at: Time,
    pub(super) step: ProgramStep,
    /// The node's memory after the step's event.
    pub(super) memory: ProgramValue,
}

impl History {
    /// `None` if the recording does not lead to this wrong step, or has processes or a module, whose expressions can't be listed.
    pub(super) fn replay(recording: &Recording, events: u64, wrong: &WrongStep) -> Option<Self> {
        let is_opaque = |source: &Source| !source.can_be_copied() || source.module().is_some();
        let mut actions = recording.actions.iter().map(|timed| &timed.action);
        if actions.any(|it| matches!(it, Action::Program { source, .. } if is_opaque(source))) {
            return None;
        }
        let (mut run, mut steps) = (Run::about(recording.cluster_config, None), Vec::new());
        let mut note = |run: &Run| {
            let cluster = run.cluster();
            steps.extend(cluster.program_steps().iter().map(|step| {
                let memory = cluster.server(step.node()).and_then(Server::memory);
                let memory = memory.cloned().unwrap_or_default();
                PastStep { at: cluster.now(), step: step.clone(), memory }
            }));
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
        let (misstep, step) = run.misstep().filter(|(it, _)| it.to_string() == wrong.what)?;
        let is_it = |past: &PastStep| {
            (&past.step.context, &past.step.event) == (&step.context, &step.event)
        };
        steps.truncate(steps.iter().rposition(is_it)? + 1);
        Some(Self { steps, misstep: misstep.clone() })
    }

    pub(super) fn wrong(&self) -> &PastStep {
        &self.steps[self.steps.len() - 1]
    }

    /// The steps of all nodes, the latest first.
    pub(super) fn backwards(&self) -> impl Iterator<Item = &PastStep> {
        self.steps.iter().rev()
    }

    /// The steps of the node that went wrong, the latest first.
    pub(super) fn own(&self) -> impl Iterator<Item = &PastStep> {
        self.backwards().filter(|past| past.step.node() == self.wrong().step.node())
    }
}

impl PastStep {
    pub(super) fn evaluations(&self) -> Vec<Evaluation> {
        let ProgramStep { source, memory, context, event, .. } = &self.step;
        source.evaluations(memory.as_ref(), context, event)
    }

    /// The causes within this step of what it does in a line, the most telling first.
    pub(super) fn causes(&self, line: Option<u32>, topics: &Topics) -> Vec<Cause> {
        let evaluations = self.evaluations();
        let ranked = Slice::new(&evaluations, line).ranked(topics);
        ranked.into_iter().map(|it| Cause::of(&self.step.source, it)).collect()
    }

    /// The last evaluation that has changed a field, or else the first that has made a new value for it, as a cause of a later step.
    pub(super) fn last_change_of(&self, name: &str) -> Option<Cause> {
        let evaluations = self.evaluations();
        let is_among = |names: &[String]| names.iter().any(|own| own == name);
        let change = evaluations.iter().rfind(|it| is_among(&it.site.mutates));
        let change = change.or_else(|| evaluations.iter().find(|it| is_among(&it.site.keys)))?;
        Some(self.dated(Cause::of(&self.step.source, change)))
    }

    /// A cause in this step, for the explanation of a later one.
    pub(super) fn dated(&self, cause: Cause) -> Cause {
        Cause { part: format!("{} on {} at {}", cause.part, self.step.node(), self.at), ..cause }
    }
}
