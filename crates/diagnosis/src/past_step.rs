//! One step of a replayed run, with ways to find the lines behind its changes and messages.
//!
//! A *dated* cause also names its node and time, so that it can explain a later step.

use kvorum_determinism::time::Time;
use kvorum_raft::MessageKind;
use kvorum_sim::cluster::ProgramStep;
use kvorum_sim::program::{EffectKind, Evaluation, ProgramValue, Site, SiteKind};

use super::Cause;
use super::relevance::Topics;
use super::slice::Slice;

pub(super) struct PastStep {
    /// Its index in the history.
    pub(super) index: usize,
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

    /// Runs the step again to list the expressions that it evaluated. The result isn't cached.
    pub(super) fn evaluations(&self) -> Vec<Evaluation> {
        let ProgramStep { source, memory, context, event, .. } = &self.step;
        source.evaluations(memory.as_ref(), context, event)
    }

    /// Ranks the likely causes, within this step, of what happened at `line`, best first.
    pub(super) fn causes(&self, line: Option<u32>, topics: &Topics) -> Vec<Cause> {
        let evaluations = self.evaluations();
        let ranked = Slice::new(&evaluations, line).ranked(topics);
        ranked.into_iter().map(|evaluation| Cause::new(&self.step.source, evaluation)).collect()
    }

    /// Like `causes`, but each cause also names this step's node and time.
    pub(super) fn dated_causes(&self, line: Option<u32>, topics: &Topics) -> Vec<Cause> {
        self.causes(line, topics).into_iter().map(|cause| self.with_node_and_time(cause)).collect()
    }

    /// Blames the last evaluation that changed the field `name`, or failing that, the first one
    /// that built an object with such a field.
    pub(super) fn last_change_of(&self, name: &str) -> Option<Cause> {
        let evaluations = self.evaluations();
        let is_among = |names: &[String]| names.iter().any(|own| own == name);
        let change = evaluations.iter().rfind(|evaluation| is_among(&evaluation.site.mutates));
        let change = change
            .or_else(|| evaluations.iter().find(|evaluation| is_among(&evaluation.site.keys)))?;
        Some(self.dated_cause(change))
    }

    /// Blames the last change in the function that first changed the field `name`, because a
    /// forgotten update would belong after it. If nothing changed `name`, this uses the first
    /// function that changed anything.
    pub(super) fn last_change_in_function_of(&self, name: &str) -> Option<Cause> {
        let evaluations = self.evaluations();
        let changes =
            || evaluations.iter().filter(|evaluation| !evaluation.site.mutates.is_empty());

        let anchor = changes()
            .find(|change| change.site.mutates.iter().any(|field| field == name))
            .or_else(|| changes().next())?;
        let last_change =
            changes().rfind(|change| change.site.functions == anchor.site.functions)?;
        Some(self.dated_cause(last_change))
    }

    /// Blames the condition that let `line` run, or the line itself if its function has no such
    /// condition.
    pub(super) fn decision_for(&self, line: u32) -> Option<Cause> {
        let evaluations = self.evaluations();
        let decision = Slice::new(&evaluations, Some(line)).decision(&Topics::new(&self.step))?;
        Some(Cause::new(&self.step.source, decision))
    }

    /// Turns one of this step's evaluations into a cause that names the node and time.
    pub(super) fn dated_cause(&self, evaluation: &Evaluation) -> Cause {
        self.with_node_and_time(Cause::new(&self.step.source, evaluation))
    }

    /// Returns dated causes for `evaluation` and for the most relevant of its inputs, if any.
    pub(super) fn causes_with_best_input(
        &self,
        evaluation: &Evaluation,
        topics: &Topics,
    ) -> Vec<Cause> {
        let evaluations = self.evaluations();
        let source = Slice::new(&evaluations, Some(evaluation.site.first_line)).best_input(topics);
        [evaluation]
            .into_iter()
            .chain(source)
            .map(|evaluation| self.dated_cause(evaluation))
            .collect()
    }

    /// Finds the line that built the message or response that was sent at `wrong_line`. Returns
    /// `None` unless separate code, such as an outbox or a helper, did the sending.
    pub(super) fn output_origin(&self, wrong_line: u32) -> Option<Cause> {
        let evaluations = self.evaluations();
        let slice = Slice::new(&evaluations, Some(wrong_line));
        let origin = match &self.step.effects.iter().find(|effect| effect.line == wrong_line)?.does
        {
            EffectKind::Send { message, .. } => message_builder(&evaluations, message)?,
            EffectKind::Reply { .. } => slice.last_queued()?,
            _ => return None,
        };

        let sending =
            evaluations.iter().find(|evaluation| evaluation.site.first_line == wrong_line)?;
        let is_elsewhere = origin.site.functions.first() != sending.site.functions.first();
        is_elsewhere.then(|| Cause::new(&self.step.source, origin))
    }

    /// If `wrong_line` is inside a helper function, blames the call to that helper.
    pub(super) fn helper_call(&self, wrong_line: u32) -> Option<Cause> {
        let evaluations = self.evaluations();
        let call = Slice::new(&evaluations, Some(wrong_line)).helper_call()?;
        Some(Cause {
            part: format!("this led to line {wrong_line}"),
            ..Cause::new(&self.step.source, call)
        })
    }

    /// Blames the last evaluation on `line`, or the call that led there if the line is in a helper.
    pub(super) fn statement_for(&self, line: u32) -> Option<Cause> {
        let evaluations = self.evaluations();
        let own = evaluations.iter().rfind(|evaluation| evaluation.site.first_line == line);
        let call = Slice::new(&evaluations, Some(line)).helper_call();
        Some(Cause::new(&self.step.source, call.or(own)?))
    }

    /// Adds this step's node and time to a cause, so that it can explain a later step.
    pub(super) fn with_node_and_time(&self, cause: Cause) -> Cause {
        Cause { part: format!("{} on {} at {}", cause.part, self.step.node(), self.at), ..cause }
    }
}

/// Guesses which evaluation built `message`. In order of importance, it should spell out the
/// message's kind, be outside any helper, and set as many of the message's fields as possible.
pub(super) fn message_builder<'e>(
    evaluations: &'e [Evaluation],
    message: &ProgramValue,
) -> Option<&'e Evaluation> {
    let fields = message.visible_fields();
    let spells_out_kind = |site: &Site| {
        let has_kind = fields
            .iter()
            .any(|(_, value)| site.texts.iter().any(|text| Some(text.as_str()) == value.as_str()));
        has_kind && (!site.keys.is_empty() || site.kind == SiteKind::Action)
    };
    let fields_set = |site: &Site| {
        fields.iter().filter(|(name, _)| site.keys.iter().any(|key| *key == **name)).count()
    };

    evaluations
        .iter()
        .filter(|candidate| candidate.site.kind != SiteKind::Condition)
        .filter(|candidate| spells_out_kind(&candidate.site) || fields_set(&candidate.site) > 0)
        .max_by_key(|candidate| {
            let site: &Site = &candidate.site;
            (spells_out_kind(site), !site.is_in_helper, fields_set(site))
        })
}
