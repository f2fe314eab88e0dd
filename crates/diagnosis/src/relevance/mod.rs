//! Decides how relevant an expression is to a broken rule, judging by the names that it mentions.
//!
//! If a node votes twice, a condition that reads `votedFor` is a better suspect than one that reads
//! `commitIndex`. Programs choose their own names, so we look them up in the program's layout.
//! [`topics_for`] gives each kind of mistake a set of weighted names ([`Topics`]), and sometimes a
//! [`Focus`] that favors one shape of code. `slice.rs` combines these weights with distances.
//!
//! Some conditions run before almost every mistake, such as those that check a message's kind or
//! term. They're penalized or excluded, unless the rule is about them.

mod missteps;

use std::collections::BTreeSet;

use kvorum_sim::cluster::ProgramStep;
use kvorum_sim::program::layout::{MessageField, StateField};
use kvorum_sim::program::{Evaluation, Event, ProgramValue, Site, SiteKind};

pub(super) use self::missteps::topics_for;
use super::evaluation::EvaluationExt;

/// The weight of a name that the broken rule is about.
pub(super) const PRIMARY: i32 = 24;
/// The weight of a name that often appears alongside a primary one.
pub(super) const SECONDARY: i32 = 10;

/// The cap on what one site can earn by mentioning names.
const MAX_WEIGHT: i32 = 48;

/// The bonus for an evaluation that has the shape that the [`Focus`] is looking for.
const FOCUS_BONUS: i32 = 30;
/// The bonus for an evaluation that marks where code is missing. Missing code can't be ranked, so
/// its neighbor stands in for it.
const MISSING_CODE_BONUS: i32 = 70;

/// The penalty for a condition that nearly every message passes.
const ROUTINE_PENALTY: i32 = -25;

/// A comparison of two terms reads at most this many fields, as in `msg.term < this.disk.term`.
const MAX_TERM_FIELDS: usize = 3;

/// The field that programs use to compute a majority.
pub(super) const PEERS: &str = "peers";

/// The values of `type` in the write commands that a program receives.
const COMMANDS: [&str; 3] = ["set", "cas", "delete"];

/// What to look for when ranking the evaluations of one step.
pub(super) struct Topics<'s> {
    step: &'s ProgramStep,
    /// Variable and field names, with their weights.
    names: Vec<(String, i32)>,
    /// The fields that identify the kind of the step's message, such as `type`.
    kind_fields: Vec<String>,
    /// The kind of write that was mishandled, which is one of [`COMMANDS`].
    command: Option<&'static str>,
    /// The state field that the step changed wrongly, or failed to change or save.
    wrong_field: Option<String>,
    focus: Option<Focus>,
}

/// A shape of code that's more suspicious than its names alone suggest.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Focus {
    /// A save is missing. Favors the change that needed saving, the existing saves, and conditions
    /// that may have skipped one.
    MissingSave,
    /// A change is missing. Favors the false conditions that would have led to it.
    MissingChange,
    /// Favors comparisons of terms, even if they no longer guard anything.
    Terms,
    /// Favors the statements that count a response.
    Tally,
    /// Favors the conditions that let a denied vote be counted.
    DeniedVote,
    /// Entries were merged into the log wrongly. Penalizes the consistency check, which was right.
    Merge,
    /// Penalizes every evaluation that mentions no topic.
    TopicsOnly,
}

impl Focus {
    fn bonus(self) -> i32 {
        match self {
            Self::MissingSave | Self::MissingChange | Self::DeniedVote => MISSING_CODE_BONUS,
            Self::Terms | Self::Tally => FOCUS_BONUS,
            Self::Merge => ROUTINE_PENALTY,
            Self::TopicsOnly => -MISSING_CODE_BONUS,
        }
    }
}

/// Where an evaluation lies within its step.
#[derive(Clone, Copy)]
pub(super) struct Position {
    /// Whether the wrong line depends on it closely.
    pub(super) is_near: bool,
    /// Whether an earlier evaluation affected the wrong field.
    pub(super) is_after_change: bool,
}

/// The program's name for a Raft state field, without its path: `log` for `disk.log`.
pub(super) fn name_of(step: &ProgramStep, field: StateField) -> Option<String> {
    step.layout().name_of(field).map(|name| last_segment(&name))
}

/// Unlike [`ProgramStep::received`], this includes messages that the layout doesn't recognize.
pub(super) fn received_message(step: &ProgramStep) -> Option<&ProgramValue> {
    let Event::Receive { message, .. } = &step.event else { return None };
    Some(message)
}

fn mentions_command(site: &Site) -> bool {
    site.texts.iter().any(|text| COMMANDS.contains(&text.as_str()))
}

/// Whether code reads more variables than just the node and the message, which suggests that it
/// uses a computed result. Names without lowercase letters are assumed to be constants.
fn reads_local_result(site: &Site) -> bool {
    let variables = site.variables.iter().filter(|name| name.contains(char::is_lowercase));
    variables.collect::<BTreeSet<_>>().len() > 2
}

pub(super) fn last_segment(name: &str) -> String {
    name.rsplit('.').next().unwrap_or_default().to_owned()
}

impl<'s> Topics<'s> {
    /// Starts with no names to look for, so evaluations are ranked only by shape and distance.
    pub(super) fn new(step: &'s ProgramStep) -> Self {
        let paths = step.received().map(|(.., message)| step.layout().messages.tags(message));
        let kind_fields = paths.iter().flatten().map(|name| last_segment(name)).collect();
        Self { step, kind_fields, names: Vec::new(), command: None, wrong_field: None, focus: None }
    }

    /// Adds a name to look for. If the name was already added, it keeps its first weight.
    pub(super) fn with_name(mut self, name: &str, weight: i32) -> Self {
        if self.names.iter().all(|(known, _)| known != name) {
            self.names.push((name.to_owned(), weight));
        }
        self
    }

    pub(super) fn with_focus(self, focus: Focus) -> Self {
        Self { focus: Some(focus), ..self }
    }

    pub(super) fn with_command(self, command: &'static str) -> Self {
        Self { command: Some(command), ..self }
    }

    fn with_names(self, names: impl IntoIterator<Item = String>, weight: i32) -> Self {
        names.into_iter().fold(self, |topics, name| topics.with_name(&name, weight))
    }

    /// Adds the program's name for a Raft state field, if the layout knows it.
    pub(super) fn with_field(self, field: StateField, weight: i32) -> Self {
        let name = name_of(self.step, field);
        self.with_names(name, weight)
    }

    fn with_wrong_field(self, field: StateField) -> Self {
        Self { wrong_field: name_of(self.step, field), ..self }
    }

    fn with_snapshot_index(self, weight: i32) -> Self {
        let name = self.step.layout().memory.name_of_snapshot_index();
        self.with_names(name.as_deref().map(last_segment), weight)
    }

    /// Adds the fields that hold the node's term and the message's term.
    fn with_terms(self, weight: i32) -> Self {
        let name = self.name_in_message(MessageField::Term);
        self.with_field(StateField::Term, weight).with_names(name, weight)
    }

    /// Adds the message's numeric fields, such as indexes, except for its own term and its kind.
    pub(super) fn with_numbers(self, weight: i32) -> Self {
        let mut names = self.names_in_message(|value| matches!(value, ProgramValue::Number(_)));
        let term = self.name_in_message(MessageField::Term).unwrap_or_else(|| "term".to_owned());
        names.retain(|name| *name != term && !self.kind_fields.contains(name));
        self.with_names(names, weight)
    }

    /// Adds the message's Boolean fields, such as `success` or `voteGranted`.
    pub(super) fn with_flags(self, weight: i32) -> Self {
        let names = self.names_in_message(|value| matches!(value, ProgramValue::Bool(_)));
        self.with_names(names, weight)
    }

    /// Adds the topics for a wrongly changed log: the log, the message's lists, and the terms.
    fn with_entries(self) -> Self {
        let names = self.names_in_message(|value| value.as_list().is_some());
        self.with_field(StateField::Log, PRIMARY)
            .with_names(names, PRIMARY)
            .with_terms(SECONDARY)
            .with_wrong_field(StateField::Log)
    }

    fn name_in_message(&self, field: MessageField) -> Option<String> {
        let (.., message) = self.step.received()?;
        self.step.layout().messages.name_of(message, field).map(|name| last_segment(&name))
    }

    /// The fields of the received message, including those one level down. There are none if the
    /// step handled another kind of event.
    fn message_fields(&self) -> impl Iterator<Item = (&'s str, &'s ProgramValue)> {
        received_message(self.step).into_iter().flat_map(ProgramValue::nested_fields)
    }

    fn names_in_message(&self, predicate: fn(&ProgramValue) -> bool) -> Vec<String> {
        self.message_fields()
            .filter(|(_, value)| predicate(value))
            .map(|(name, _)| name.to_owned())
            .collect()
    }

    /// Adds up the weights of the names and string literals in an expression, up to a cap.
    pub(super) fn weight(&self, site: &Site) -> i32 {
        let mentions = |name: &String| {
            site.variables.contains(name) || site.fields.contains(name) || site.keys.contains(name)
        };
        let mentioned = self.names.iter().filter(|(name, _)| mentions(name));
        let mut total: i32 = mentioned.map(|(_, weight)| weight).sum();

        // When we're looking for one command, code that tests for any other still counts a little.
        if let Some(command) = self.command
            && mentions_command(site)
        {
            let is_same_command = site.texts.iter().any(|text| text == command);
            total += if is_same_command { PRIMARY + SECONDARY } else { SECONDARY };
        }
        total.min(MAX_WEIGHT)
    }

    /// The bonus or penalty for an evaluation's shape, regardless of the names that it mentions.
    pub(super) fn bonus(&self, evaluation: &Evaluation, position: Position) -> i32 {
        let site = &evaluation.site;
        if evaluation.is_condition() {
            // A constant condition is probably a gap in an exercise that hasn't been filled in.
            if site.variables.is_empty() && site.fields.is_empty() && site.texts.is_empty() {
                return MISSING_CODE_BONUS;
            }
            if self.is_routine_check(site) {
                return ROUTINE_PENALTY;
            }
        }

        match self.focus {
            Some(focus) if self.fits(focus, evaluation, position) => focus.bonus(),
            _ => 0,
        }
    }

    /// Whether an evaluation has the shape that `focus` is looking for.
    fn fits(&self, focus: Focus, evaluation: &Evaluation, position: Position) -> bool {
        let site = &evaluation.site;
        let is_condition = evaluation.is_condition();
        let is_taken_branch = is_condition && evaluation.value.as_deref() == Some("true");
        let is_skipped_branch = is_condition && !is_taken_branch;
        let affects_field = self.affects_wrong_field(evaluation);

        match focus {
            // A branch that only saves changes no field, and decides nothing that follows.
            Focus::MissingSave if is_condition => {
                position.is_after_change && !position.is_near && site.controls.is_empty()
            }
            Focus::MissingSave => affects_field || evaluation.saves(),
            Focus::MissingChange => is_skipped_branch && affects_field,
            Focus::Terms => {
                site.compares && self.weight(site) > 0 && site.fields.len() <= MAX_TERM_FIELDS
            }
            // Counting, as in `votes.add(from)`, is a change that leads to the wrong one.
            Focus::Tally => position.is_near && evaluation.changes_anything() && !affects_field,
            // This is the branch that counts the vote, rather than the one that wins the election.
            Focus::DeniedVote => is_taken_branch && !site.controls.is_empty() && !affects_field,
            Focus::Merge => is_skipped_branch && !affects_field && self.is_consistency_check(site),
            Focus::TopicsOnly => self.weight(site) == 0,
        }
    }

    /// Whether a condition looks like the AppendEntries consistency check: it reads `prevLogIndex`,
    /// but none of the fields that the broken rule is mainly about.
    fn is_consistency_check(&self, site: &Site) -> bool {
        let prev_log_index = self.name_in_message(MessageField::PrevLogIndex);
        prev_log_index.is_some_and(|prev_log_index| site.fields.contains(&prev_log_index))
            && !site.fields.iter().any(|field| self.names.contains(&(field.clone(), PRIMARY)))
    }

    /// Whether a condition starts by testing the message's kind, or compares terms when they aren't
    /// a topic. This only applies without a focus, or with `Focus::Merge`.
    fn is_routine_check(&self, site: &Site) -> bool {
        let term = name_of(self.step, StateField::Term);
        let compares_terms = term.is_some_and(|term| site.fields.contains(&term))
            && site.fields.len() <= MAX_TERM_FIELDS
            && self.weight(site) == 0;
        let tests_kind = site.fields.first().is_some_and(|first| self.kind_fields.contains(first))
            && !mentions_command(site);
        matches!(self.focus, None | Some(Focus::Merge)) && (compares_terms || tests_kind)
    }

    /// Whether an evaluation sets the state field that the broken rule is about, such as `votedFor`
    /// for a second vote, or is a condition around such a change. Saving the field doesn't count.
    pub(super) fn affects_wrong_field(&self, evaluation: &Evaluation) -> bool {
        let Some(name) = &self.wrong_field else { return false };
        (evaluation.sets(name) || evaluation.site.controls.contains(name)) && !evaluation.saves()
    }

    /// Whether a condition only checks terms or the role, and can't be to blame because the message
    /// is current and the broken rule is about something else.
    pub(super) fn is_irrelevant_term_check(&self, evaluation: &Evaluation) -> bool {
        if !evaluation.is_condition() || !self.reads_only_term_or_role(&evaluation.site) {
            return false;
        }

        let is_rule_about_check = matches!(self.focus, Some(Focus::Terms | Focus::DeniedVote))
            || self.names.iter().any(|(name, weight)| self.is_role(name) && *weight == PRIMARY);
        if is_rule_about_check || self.is_message_outdated() {
            return false;
        }

        // A check that also decides something else could still be the cause.
        !self.affects_wrong_field(evaluation) && !reads_local_result(&evaluation.site)
    }

    fn is_message_outdated(&self) -> bool {
        let current_term = self.step.before.current_term.map(|term| term.0);
        self.message_fields().any(|(name, value)| {
            self.is_term(name) && value.as_whole().is_some_and(|term| Some(term) < current_term)
        })
    }

    /// The message's strings are allowed too, and so are objects on the way, such as `disk`.
    fn reads_only_term_or_role(&self, site: &Site) -> bool {
        let is_term_or_role = |name: &String| self.is_term(name) || self.is_role(name);
        let is_allowed =
            |name| is_term_or_role(name) || self.is_object(name) || self.is_text_field(name);
        site.fields.iter().any(is_term_or_role) && site.fields.iter().all(is_allowed)
    }

    fn is_term(&self, name: &str) -> bool {
        name == "term"
            || name_of(self.step, StateField::Term).is_some_and(|term| term == name)
            || self.name_in_message(MessageField::Term).is_some_and(|term| term == name)
    }

    fn is_role(&self, name: &str) -> bool {
        name_of(self.step, StateField::Role).is_some_and(|role| role == name)
    }

    /// Whether the node's memory or the message has an object in the field `name`.
    fn is_object(&self, name: &str) -> bool {
        let memory = self.step.memory.iter().flat_map(ProgramValue::nested_fields);
        let mut fields = memory.chain(self.message_fields());
        fields.any(|(field, value)| field == name && matches!(value, ProgramValue::Record(_)))
    }

    /// Whether the message has a string in the field `name`, which might then identify its kind.
    fn is_text_field(&self, name: &str) -> bool {
        self.message_fields().any(|(own, value)| own == name && value.as_str().is_some())
    }

    /// Whether an evaluation in a helper may implement the broken rule, and so escapes the penalty
    /// for helpers. One that reads `peers` does if the majority is the main suspect. Any other does
    /// if it returns a Boolean.
    pub(super) fn helper_implements_rule(&self, evaluation: &Evaluation) -> bool {
        if evaluation.reads_field(PEERS) {
            return self.names.contains(&(PEERS.to_owned(), PRIMARY));
        }
        let is_boolean = matches!(evaluation.value.as_deref(), Some("true" | "false"));
        evaluation.site.kind == SiteKind::Return && is_boolean
    }

    /// Whether an expression only tests the kind of message or timer, as `msg.type === "Vote"`
    /// does.
    pub(super) fn only_selects_handler(&self, site: &Site) -> bool {
        // Commands have a `type` too, but testing it is part of the state machine.
        if mentions_command(site) {
            return false;
        }

        let reads_only_text =
            !site.fields.is_empty() && site.fields.iter().all(|name| self.is_text_field(name));
        let mentions_kind =
            site.fields.iter().chain(&site.variables).any(|name| self.kind_fields.contains(name));
        let can_select = match site.kind {
            SiteKind::Condition => true,
            // As in `const isFromLeader = m.kind === "append" || …`.
            SiteKind::Value => reads_only_text && site.compares,
            // As in `this["on" + msg.type](…)`.
            SiteKind::Action => {
                let written = [&site.mutates, &site.assigns, &site.keys];
                mentions_kind && written.iter().all(|names| names.is_empty())
            }
            SiteKind::Return => false,
        };
        if !can_select {
            return false;
        }

        let tests_only_kind = mentions_kind && site.fields.len() <= 1 && self.weight(site) == 0;
        reads_only_text
            || tests_only_kind
            || self.tests_timer_name(site)
            || self.is_for_other_kind(site)
    }

    /// Whether code looks like `name === "election"`, which compares each variable with one
    /// string.
    fn tests_timer_name(&self, site: &Site) -> bool {
        matches!(self.step.event, Event::Timer { .. })
            && site.fields.is_empty()
            && !site.texts.is_empty()
            && site.variables.len() == site.texts.len()
    }

    /// Whether code starts by testing for another kind of message than the one received. In that
    /// case, the rest of a condition like `m.type === "Vote" && m.ok` doesn't matter.
    fn is_for_other_kind(&self, site: &Site) -> bool {
        let first_field = self
            .message_fields()
            .find(|(name, _)| site.fields.first().is_some_and(|first| first == name));
        let Some(kind) = first_field.and_then(|(_, value)| value.as_str()) else { return false };
        !site.texts.is_empty() && site.texts.iter().all(|text| text != kind)
    }
}
