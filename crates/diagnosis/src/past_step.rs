//! One step of a replayed run, with ways to find the lines behind its changes and messages.
//!
//! A *dated* cause also names its node and time, so that it can explain a later step.

use std::cell::OnceCell;
use std::collections::BTreeSet;

use kvorum_determinism::time::Time;
use kvorum_raft::{MessageKind, NodeId};
use kvorum_sim::cluster::ProgramStep;
use kvorum_sim::program::layout::StateField;
use kvorum_sim::program::{EffectKind, Evaluation, ProgramValue, SiteKind};

use super::Cause;
use super::evaluation::EvaluationExt;
use super::relevance::{Topics, name_of, received_message};
use super::slice::Slice;

pub(super) struct PastStep {
    /// Its index in the history.
    pub(super) index: usize,
    pub(super) node: NodeId,
    pub(super) at: Time,
    pub(super) step: ProgramStep,
    /// The node's memory after the step's event.
    pub(super) memory: ProgramValue,
    /// Filled on demand, because listing the evaluations takes running the step again.
    pub(super) evaluations: OnceCell<Vec<Evaluation>>,
}

impl PastStep {
    pub(super) fn name_of(&self, field: StateField) -> Option<String> {
        name_of(&self.step, field)
    }

    pub(super) fn received_message(&self) -> Option<&ProgramValue> {
        received_message(&self.step)
    }

    /// Whether the node votes for itself in this step.
    pub(super) fn starts_election(&self) -> bool {
        self.step.votes().any(|(.., candidate)| candidate == self.node)
    }

    pub(super) fn receives(&self, kind: MessageKind) -> bool {
        self.step.received().is_some_and(|(received, ..)| received == kind)
    }

    pub(super) fn saves(&self) -> bool {
        self.step.effects.iter().any(|effect| matches!(effect.kind, EffectKind::Save(_)))
    }

    pub(super) fn changes_memory(&self) -> bool {
        self.step.memory.as_ref() != Some(&self.memory)
    }

    pub(super) fn evaluations(&self) -> &[Evaluation] {
        let ProgramStep { source, memory, context, event, .. } = &self.step;
        self.evaluations.get_or_init(|| source.evaluations(memory.as_ref(), context, event))
    }

    pub(super) fn find_first(&self, is_match: impl Fn(&Evaluation) -> bool) -> Option<&Evaluation> {
        self.evaluations().iter().find(|evaluation| is_match(evaluation))
    }

    pub(super) fn find_last(&self, is_match: impl Fn(&Evaluation) -> bool) -> Option<&Evaluation> {
        self.evaluations().iter().rfind(|evaluation| is_match(evaluation))
    }

    pub(super) fn slice(&self, line: impl Into<Option<u32>>) -> Slice<'_> {
        Slice::new(self.evaluations(), line.into())
    }

    /// The fields that `line` depends on closely, through its values or its guards.
    pub(super) fn fields_read_for(&self, line: Option<u32>) -> BTreeSet<&str> {
        self.slice(line).fields_read(&Topics::new(&self.step))
    }

    /// Ranks the likely causes, within this step, of what happened at `line`, best first.
    pub(super) fn causes(&self, line: Option<u32>, topics: &Topics) -> Vec<Cause> {
        self.slice(line).ranked(topics).into_iter().map(|found| self.cause(found)).collect()
    }

    /// Like `causes`, but each cause also names this step's node and time.
    pub(super) fn dated_causes(&self, line: Option<u32>, topics: &Topics) -> Vec<Cause> {
        self.causes(line, topics).into_iter().map(|cause| self.with_node_and_time(cause)).collect()
    }

    /// Blames the last evaluation that changed the field `name`, or failing that, the first one
    /// that built an object with such a field.
    pub(super) fn last_change_of(&self, name: &str) -> Option<Cause> {
        let change = self.find_last(|evaluation| evaluation.changes(name));
        let change = change.or_else(|| self.find_first(|evaluation| evaluation.builds(name)))?;
        Some(self.dated_cause(change))
    }

    /// Blames the last change in the function that first changed the field `name`, because a
    /// forgotten update would belong after it. If nothing changed `name`, this uses the first
    /// function that changed anything.
    pub(super) fn last_change_in_function_of(&self, name: &str) -> Option<Cause> {
        let evaluations = self.evaluations();
        let changes = || evaluations.iter().filter(|evaluation| evaluation.changes_anything());

        let first = changes().find(|change| change.changes(name)).or_else(|| changes().next())?;
        let last_change =
            changes().rfind(|change| change.site.functions == first.site.functions)?;
        Some(self.dated_cause(last_change))
    }

    /// Blames the condition that let `line` run, or the line itself if its function has no such
    /// condition.
    pub(super) fn dated_decision_for(&self, line: u32) -> Option<Cause> {
        Some(self.dated_cause(self.slice(line).decision(&Topics::new(&self.step))?))
    }

    pub(super) fn cause(&self, evaluation: &Evaluation) -> Cause {
        Cause::new(&self.step.source, evaluation)
    }

    /// Blames `evaluation`, adding this node and time, as in "this ran on n1 at …".
    pub(super) fn dated_cause(&self, evaluation: &Evaluation) -> Cause {
        self.with_node_and_time(self.cause(evaluation))
    }

    /// Blames `evaluation` and the most relevant value that it uses, naming the node and time.
    pub(super) fn causes_with_best_input(
        &self,
        evaluation: &Evaluation,
        topics: &Topics,
    ) -> Vec<Cause> {
        let input = self.slice(evaluation.line()).best_input(topics);
        [evaluation].into_iter().chain(input).map(|found| self.dated_cause(found)).collect()
    }

    /// Finds the line that built the message or response that was sent at `wrong_line`. Returns
    /// `None` unless separate code, such as an outbox or a helper, did the sending.
    pub(super) fn output_origin(&self, wrong_line: u32) -> Option<Cause> {
        let effect = self.step.effects.iter().find(|effect| effect.line == wrong_line)?;
        let origin = match &effect.kind {
            EffectKind::Send { message, .. } => self.message_builder(message)?,
            EffectKind::Reply { .. } => self.slice(wrong_line).last_queued()?,
            _ => return None,
        };

        let sending = self.find_first(|evaluation| evaluation.line() == wrong_line)?;
        let is_in_other_function = origin.site.functions.first() != sending.site.functions.first();
        is_in_other_function.then(|| self.cause(origin))
    }

    /// If `wrong_line` is inside a helper function, blames the call to that helper.
    pub(super) fn helper_call(&self, wrong_line: u32) -> Option<Cause> {
        let call = self.slice(wrong_line).helper_call()?;
        Some(self.cause(call).described_as(format!("this led to line {wrong_line}")))
    }

    /// Blames the last evaluation on `line`, or the call that led there if the line is in a helper.
    pub(super) fn statement_for(&self, line: u32) -> Option<Cause> {
        let own = self.find_last(|evaluation| evaluation.line() == line);
        Some(self.cause(self.slice(line).helper_call().or(own)?))
    }

    pub(super) fn with_node_and_time(&self, cause: Cause) -> Cause {
        Cause { part: format!("{} on {} at {}", cause.part, self.node, self.at), ..cause }
    }

    /// Guesses which evaluation built `message`. In order of importance, it should spell out the
    /// message's kind, be outside any helper, and set as many of the message's fields as possible.
    pub(super) fn message_builder(&self, message: &ProgramValue) -> Option<&Evaluation> {
        let fields = message.visible_fields();
        // We don't know which field holds the kind, so any string in the message may be it.
        let possible_kinds: Vec<&str> =
            fields.iter().filter_map(|(_, value)| value.as_str()).collect();

        let mut builders = Vec::new();
        for evaluation in self.evaluations().iter().filter(|evaluation| !evaluation.is_condition())
        {
            let site = &evaluation.site;
            let mentions_kind =
                site.texts.iter().any(|text| possible_kinds.contains(&text.as_str()));
            let is_object_or_statement = !site.keys.is_empty() || site.kind == SiteKind::Action;
            let spells_out_kind = mentions_kind && is_object_or_statement;
            let fields_built = fields.iter().filter(|(name, _)| evaluation.builds(name)).count();

            if spells_out_kind || fields_built > 0 {
                let rank = (spells_out_kind, !site.is_in_helper, fields_built);
                builders.push((rank, evaluation));
            }
        }
        builders.into_iter().max_by_key(|(rank, _)| *rank).map(|(_, builder)| builder)
    }
}
