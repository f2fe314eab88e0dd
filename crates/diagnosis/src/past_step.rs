//! A step of a history, and the source lines that explain its changes and messages.

use kvorum_determinism::time::Time;
use kvorum_raft::MessageKind;
use kvorum_sim::cluster::ProgramStep;
use kvorum_sim::program::{EffectKind, Evaluation, ProgramValue, SiteKind};

use super::Cause;
use super::relevance::Topics;
use super::slice::Slice;

pub(super) struct PastStep {
    /// Its index in the history.
    pub(super) place: usize,
    pub(super) at: Time,
    pub(super) step: ProgramStep,
    /// The node's memory after the step's event.
    pub(super) memory: ProgramValue,
}

impl PastStep {
    pub(super) fn receives(&self, kind: MessageKind) -> bool {
        self.step.received().is_some_and(|(received, ..)| received == kind)
    }

    pub(super) fn changes_memory(&self) -> bool {
        self.step.memory.as_ref() != Some(&self.memory)
    }

    pub(super) fn evaluations(&self) -> Vec<Evaluation> {
        let ProgramStep { source, memory, context, event, .. } = &self.step;
        source.evaluations(memory.as_ref(), context, event)
    }

    /// The causes within this step of what it does in a line, the most telling first.
    pub(super) fn causes(&self, line: Option<u32>, topics: &Topics) -> Vec<Cause> {
        let evaluations = self.evaluations();
        let ranked = Slice::new(&evaluations, line).ranked(topics);
        ranked.into_iter().map(|evaluation| Cause::of(&self.step.source, evaluation)).collect()
    }

    /// The same causes, for the explanation of a later step.
    pub(super) fn dated_causes(&self, line: Option<u32>, topics: &Topics) -> Vec<Cause> {
        self.causes(line, topics).into_iter().map(|cause| self.dated(cause)).collect()
    }

    /// The last evaluation that has changed a field, or else the first that has made a new value
    /// for it, as a cause of a later step.
    pub(super) fn last_change_of(&self, name: &str) -> Option<Cause> {
        let evaluations = self.evaluations();
        let is_among = |names: &[String]| names.iter().any(|own| own == name);
        let change = evaluations.iter().rfind(|evaluation| is_among(&evaluation.site.mutates));
        let change = change
            .or_else(|| evaluations.iter().find(|evaluation| is_among(&evaluation.site.keys)))?;
        Some(self.cause(change))
    }

    /// The last change in the function that has changed this field, as a cause of a later step. A
    /// missing one would follow it.
    pub(super) fn end_of_change(&self, name: &str) -> Option<Cause> {
        let evaluations = self.evaluations();
        let changes =
            || evaluations.iter().filter(|evaluation| !evaluation.site.mutates.is_empty());
        let own = changes().find(|change| change.site.mutates.iter().any(|own| own == name));
        let function = &own.or_else(|| changes().next())?.site.functions;
        Some(self.cause(changes().rfind(|change| change.site.functions == *function)?))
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
        [evaluation].into_iter().chain(source).map(|evaluation| self.cause(evaluation)).collect()
    }

    /// The line that has made the message or the answer which general code sends in line `harm`: an
    /// outbox, or a helper.
    pub(super) fn origin(&self, harm: u32) -> Option<Cause> {
        let evaluations = self.evaluations();
        let slice = Slice::new(&evaluations, Some(harm));
        let origin = match &self.step.effects.iter().find(|effect| effect.line == harm)?.does {
            EffectKind::Send { message, .. } => maker(&evaluations, message)?,
            EffectKind::Reply { .. } => slice.last_queued()?,
            _ => return None,
        };
        let sending = evaluations.iter().find(|evaluation| evaluation.site.first_line == harm)?;
        let is_elsewhere = origin.site.functions.first() != sending.site.functions.first();
        is_elsewhere.then(|| Cause::of(&self.step.source, origin))
    }

    /// The call of the helper that has done harm in this line.
    pub(super) fn call_of_helper(&self, harm: u32) -> Option<Cause> {
        let evaluations = self.evaluations();
        let call = Slice::new(&evaluations, Some(harm)).call_of_helper()?;
        Some(Cause {
            part: format!("this led to line {harm}"),
            ..Cause::of(&self.step.source, call)
        })
    }

    /// The last evaluation in this line, or its call if that line is in a helper.
    pub(super) fn statement_for(&self, line: u32) -> Option<Cause> {
        let evaluations = self.evaluations();
        let own = evaluations.iter().rfind(|evaluation| evaluation.site.first_line == line);
        let call = Slice::new(&evaluations, Some(line)).call_of_helper();
        Some(Cause::of(&self.step.source, call.or(own)?))
    }

    /// A cause in this step, for the explanation of a later one.
    pub(super) fn dated(&self, cause: Cause) -> Cause {
        Cause { part: format!("{} on {} at {}", cause.part, self.step.node(), self.at), ..cause }
    }
}

/// The evaluation that mentions the most of a message: its kind, and the names of its fields.
pub(super) fn maker<'e>(
    evaluations: &'e [Evaluation],
    message: &ProgramValue,
) -> Option<&'e Evaluation> {
    let mentions = |Evaluation { site, .. }: &Evaluation| {
        let fields = message.visible_fields().iter();
        let names = fields.clone().filter(|(name, _)| site.keys.iter().any(|key| *key == **name));
        let has_kind = fields
            .clone()
            .any(|(_, value)| site.texts.iter().any(|own| Some(&**own) == value.as_str()));
        let is_built = !site.keys.is_empty() || site.kind == SiteKind::Action;
        (has_kind && is_built, !site.is_in_helper, names.count())
    };
    let candidates =
        evaluations.iter().filter(|evaluation| evaluation.site.kind != SiteKind::Condition);
    let candidates =
        candidates.filter(|candidate| mentions(candidate).0 || mentions(candidate).2 > 0);
    candidates.max_by_key(|candidate| mentions(candidate))
}
