//! The steps of a run's programs, up to the wrong one.

use kvorum_determinism::time::Time;
use kvorum_script::recording::Recording;
use kvorum_script::recording::replay::step_to_instant;
use kvorum_sim::check::{Misstep, Run, WrongStep};
use kvorum_sim::cluster::{Action, ProgramStep, Server};
use kvorum_sim::program::{EffectKind, Evaluation, Event, ProgramValue, SiteKind, Source};

use super::Cause;
use super::slice::Slice;
use super::topics::Topics;

pub(super) struct History {
    /// The steps of all nodes. If a step is wrong, it is the last.
    steps: Vec<PastStep>,
}

pub(super) struct PastStep {
    pub(super) at: Time,
    pub(super) step: ProgramStep,
    /// The node's memory after the step's event.
    pub(super) memory: ProgramValue,
}

impl History {
    /// The steps up to this wrong one, and its mistake. `None` if the recording does not lead to it.
    pub(super) fn up_to(
        recording: &Recording,
        events: u64,
        wrong: &WrongStep,
    ) -> Option<(Self, Misstep)> {
        let (Self { mut steps }, run) = Self::replay(recording, events)?;
        let (misstep, step) = run.misstep().filter(|(it, _)| it.to_string() == wrong.what)?;
        let is_it = |past: &PastStep| {
            (&past.step.context, &past.step.event) == (&step.context, &step.event)
        };
        steps.truncate(steps.iter().rposition(is_it)? + 1);
        Some((Self { steps }, misstep.clone()))
    }

    /// Plays up to the first wrong step, if there is one. `None` for processes or a module, whose expressions can't be listed.
    pub(super) fn replay(recording: &Recording, events: u64) -> Option<(Self, Run)> {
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
        Some((Self { steps }, run))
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
        self.backwards().skip_while(move |it| !std::ptr::eq(*it, past))
    }

    /// The step that has sent the message which a step handles.
    pub(super) fn sender_of(&self, past: &PastStep) -> Option<&PastStep> {
        let Event::Receive { from, message } = &past.step.event else { return None };
        let sent = EffectKind::Send { to: past.step.node(), message: message.clone() };
        let sends = |it: &&PastStep| it.step.effects.iter().any(|effect| effect.does == sent);
        self.from(past).filter(|it| it.step.node() == *from).find(sends)
    }

    /// The step and the line that have made the message which a step handles.
    pub(super) fn making_of(&self, past: &PastStep) -> Option<(&PastStep, u32)> {
        let Event::Receive { message, .. } = &past.step.event else { return None };
        let sender = self.sender_of(past)?;
        Some((sender, maker(&sender.evaluations(), message)?.site.first_line))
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
        Some(self.cause(change))
    }

    /// The last change in the function that has changed this field, as a cause of a later step. A missing one would follow it.
    pub(super) fn end_of_change(&self, name: &str) -> Option<Cause> {
        let evaluations = self.evaluations();
        let changes = || evaluations.iter().filter(|it| !it.site.mutates.is_empty());
        let own = changes().find(|it| it.site.mutates.iter().any(|own| own == name));
        let function = &own.or_else(|| changes().next())?.site.functions;
        Some(self.cause(changes().rfind(|it| it.site.functions == *function)?))
    }

    /// The condition that has chosen this line in its function, or else the line itself.
    pub(super) fn decision_for(&self, line: u32) -> Option<Cause> {
        let evaluations = self.evaluations();
        let decision = Slice::new(&evaluations, Some(line)).decision(&Topics::new(&self.step))?;
        Some(Cause::of(&self.step.source, decision))
    }

    /// An evaluation of this step, as a cause of a later one.
    pub(super) fn cause(&self, evaluation: &Evaluation) -> Cause {
        self.dated(Cause::of(&self.step.source, evaluation))
    }

    /// An evaluation as a cause, and then the most telling of the values that it is computed from.
    pub(super) fn with_source(&self, evaluation: &Evaluation, topics: &Topics) -> Vec<Cause> {
        let evaluations = self.evaluations();
        let source = Slice::new(&evaluations, Some(evaluation.site.first_line)).source(topics);
        [evaluation].into_iter().chain(source).map(|it| self.cause(it)).collect()
    }

    /// The line on whose behalf general code has done harm: it has made a message for an outbox, or has called a helper.
    pub(super) fn delegator(&self, harm: u32) -> Option<Cause> {
        let evaluations = self.evaluations();
        let made = || {
            let effect = self.step.effects.iter().find(|it| it.line == harm)?;
            let EffectKind::Send { message, .. } = &effect.does else { return None };
            let sending = evaluations.iter().find(|it| it.site.first_line == harm)?;
            let function = sending.site.functions.first();
            maker(&evaluations, message).filter(|it| it.site.functions.first() != function)
        };
        let (evaluation, part) = match made() {
            Some(maker) => (maker, "this made the message".to_owned()),
            None => {
                let call = Slice::new(&evaluations, Some(harm)).call_of_helper()?;
                (call, format!("this led to line {harm}"))
            }
        };
        Some(Cause { part, ..Cause::of(&self.step.source, evaluation) })
    }

    /// A cause in this step, for the explanation of a later one.
    pub(super) fn dated(&self, cause: Cause) -> Cause {
        Cause { part: format!("{} on {} at {}", cause.part, self.step.node(), self.at), ..cause }
    }
}

/// The evaluation that mentions the most of a message: its kind, and the names of its fields.
fn maker<'e>(evaluations: &'e [Evaluation], message: &ProgramValue) -> Option<&'e Evaluation> {
    let mentions = |Evaluation { site, .. }: &Evaluation| {
        let fields = message.visible_fields().iter();
        let names = fields.clone().filter(|(name, _)| site.keys.iter().any(|it| *it == **name));
        let has_kind =
            fields.clone().any(|(_, it)| site.texts.iter().any(|own| Some(&**own) == it.as_str()));
        let is_built = !site.keys.is_empty() || site.kind == SiteKind::Action;
        (has_kind && is_built, !site.is_in_helper, names.count())
    };
    let candidates = evaluations.iter().filter(|it| it.site.kind != SiteKind::Condition);
    let candidates = candidates.filter(|it| mentions(it).0 || mentions(it).2 > 0);
    candidates.max_by_key(|it| mentions(it))
}
