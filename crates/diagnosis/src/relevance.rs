//! The names that a program uses for the fields of a broken rule. An expression that mentions them
//! is a likely cause.

use std::collections::BTreeSet;

use kvorum_sim::check::{Evidence, MiscountedVote, Misstep};
use kvorum_sim::cluster::ProgramStep;
use kvorum_sim::program::layout::{MessageField, StateField};
use kvorum_sim::program::{Evaluation, Event, ProgramValue, Site, SiteKind};

/// The worth of a name that the rule is about, and of one that often appears with it.
pub(super) const MAIN: i32 = 24;
pub(super) const SIDE: i32 = 10;

/// Further names add nothing beyond this.
const MAX_WORTH: i32 = 48;

/// The further worth of an evaluation in the focus, and of one that is next to a missing statement.
const IN_FOCUS: i32 = 30;
const AT_GAP: i32 = 70;

/// The further worth of a condition that nearly every message passes.
const ROUTINE: i32 = -25;

/// A comparison of two terms reads at most this many fields, as in `msg.term < this.disk.term`.
const MAX_TERM_FIELDS: usize = 3;

/// The field by which a program computes a majority.
pub(super) const PEERS: &str = "peers";

/// The `type`s of the writes that a program gets.
const COMMANDS: [&str; 3] = ["set", "cas", "delete"];

pub(super) struct Topics<'s> {
    step: &'s ProgramStep,
    names: Vec<(String, i32)>,
    /// The names of the fields that tell the kind of the step's message.
    tags: Vec<String>,
    /// The string literals that are worth as much as a main name.
    texts: Vec<&'static str>,
    /// The field whose changes belong to the harm.
    changed: Option<String>,
    focus: Option<Focus>,
}

/// The kind of evaluation that is worth more than its names say.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Focus {
    /// A save is missing: the change that it should follow, the saves that there are, and
    /// conditions that may have skipped one.
    MissingSave,
    /// A change is missing: the conditions that should have led to it.
    MissingChange,
    /// A comparison of terms alone. It may no longer guard anything.
    Terms,
    /// The statements that count a response.
    Tally,
    /// The conditions that let a refusal be counted.
    Refusal,
    /// The statements that merge entries into the log. The consistency check before them was right.
    Merge,
    /// Only evaluations that mention a topic.
    Topical,
}

/// The topics of a wrong step.
pub(super) fn of<'s>(step: &'s ProgramStep, misstep: &Misstep) -> Topics<'s> {
    use StateField::{Commit, Log, Role, Vote};
    let new = Topics::new(step);
    match misstep {
        Misstep::Failed(_)
        | Misstep::Reported(_)
        | Misstep::Unrestored(_)
        | Misstep::SavedLeadership(_) => new,
        Misstep::Forgot(_) | Misstep::UnrestoredVote { .. } => new.with("saved", MAIN),
        Misstep::NoTimer | Misstep::Impatient(_) => new.with("setTimer", MAIN).field(Role, SIDE),
        Misstep::TermWentBack(_)
        | Misstep::SameTerm(_)
        | Misstep::IgnoredTerm(_)
        | Misstep::Outdated(_) => new.terms(MAIN).focus(Focus::Terms),
        Misstep::StayedInCharge(_) => new.terms(SIDE).field(Role, MAIN).changing(Role),
        Misstep::OutdatedResponse { .. } => new.terms(MAIN).field(Role, MAIN).focus(Focus::Terms),
        Misstep::SecondVote { .. } | Misstep::DroppedVote { .. } => {
            new.field(Vote, MAIN).terms(SIDE).changing(Vote)
        }
        Misstep::UnnotedVote { .. } => {
            new.focus(Focus::MissingChange).changing(Vote).field(Vote, MAIN)
        }
        Misstep::UnsavedVote { .. } => new.focus(Focus::MissingSave).changing(Vote),
        Misstep::UnsavedEntry(_) => new.focus(Focus::MissingSave).changing(Log),
        Misstep::OlderLog(_) | Misstep::Mismatch(_) => new.numbers(MAIN).field(Log, SIDE),
        Misstep::NoMajority { miscounted, .. } => {
            let majority = if miscounted.is_some() { SIDE } else { MAIN };
            let new = new.with(PEERS, majority).flags(MAIN).field(Role, SIDE).changing(Role);
            match miscounted {
                Some(MiscountedVote::Outdated(..)) => new.terms(MAIN).focus(Focus::Terms),
                Some(MiscountedVote::Refused(_)) => new.focus(Focus::Refusal),
                _ => new.focus(Focus::Tally),
            }
        }
        Misstep::NotTaken(_)
        | Misstep::Removed(_)
        | Misstep::KeptAfterConflict(_)
        | Misstep::Rewrote(_) => new.entries().focus(Focus::Merge),
        Misstep::UncommittedSnapshot(_) => new.snapshot(MAIN).field(Commit, MAIN).changing(Log),
        Misstep::DroppedAfterSnapshot { .. } => new.numbers(MAIN).snapshot(SIDE),
        Misstep::SnapshotTerm { .. } => new.snapshot(MAIN),
        Misstep::EarlyAnswer => new.field(Commit, MAIN).changing(Commit),
        Misstep::AppendedUnelected(_) => new.field(Role, MAIN),
        Misstep::OlderTermCommit(_) => new.terms(MAIN).field(Log, SIDE).changing(Commit),
        Misstep::UnsafeCommit { .. } => {
            new.with(PEERS, MAIN).flags(SIDE).changing(Commit).focus(Focus::Tally)
        }
        Misstep::UnknownCommit(_) | Misstep::CommitWentBack => {
            new.field(Commit, MAIN).numbers(SIDE).changing(Commit)
        }
        Misstep::FalseEntries { .. }
        | Misstep::FalseLastEntry(_)
        | Misstep::Overconfirmed { .. } => new.field(Log, MAIN),
        Misstep::FalseCommit { .. } => new.field(Commit, MAIN).field(Log, SIDE),
        Misstep::Broke(violation) => match violation.evidence {
            Evidence::Mismatch { .. } | Evidence::Overwritten { .. } => new.entries().numbers(SIDE),
            Evidence::TwoLeaders { .. } | Evidence::Missing { .. } => {
                new.with(PEERS, MAIN).flags(MAIN).terms(SIDE).changing(Role)
            }
            Evidence::TwoVotes { .. } => new.field(Vote, MAIN).changing(Vote),
            Evidence::NoOrder { .. } => new.with(PEERS, SIDE).field(Commit, MAIN).field(Role, SIDE),
            _ => new.field(Commit, MAIN).numbers(SIDE).changing(Commit),
        },
    }
}

/// The name of a field of Raft's state, without those of the objects around it.
pub(super) fn name_of(step: &ProgramStep, field: StateField) -> Option<String> {
    step.layout().name_of(field).map(|name| last_part(&name))
}

/// Whether a site changes a field, or makes a new value for it.
pub(super) fn sets(site: &Site, field: &str) -> bool {
    site.mutates.iter().chain(&site.keys).any(|name| name == field)
}

pub(super) fn saves(site: &Site) -> bool {
    site.fields.iter().any(|name| name == "save")
}

fn names_command(site: &Site) -> bool {
    site.texts.iter().any(|text| COMMANDS.contains(&text.as_str()))
}

/// Whether a site reads more than two variables besides constants: more than the node and the
/// message.
fn reads_result(site: &Site) -> bool {
    let variables = site.variables.iter().filter(|name| name.contains(char::is_lowercase));
    variables.collect::<BTreeSet<_>>().len() > 2
}

pub(super) fn last_part(name: &str) -> String {
    name.rsplit('.').next().unwrap_or_default().to_owned()
}

impl<'s> Topics<'s> {
    pub(super) fn new(step: &'s ProgramStep) -> Self {
        let tags = step.received().map(|(.., message)| step.layout().messages.tags(message));
        let tags = tags.iter().flatten().map(|name| last_part(name)).collect();
        Self { step, tags, names: Vec::new(), texts: Vec::new(), changed: None, focus: None }
    }

    pub(super) fn with(mut self, name: &str, worth: i32) -> Self {
        if self.names.iter().all(|(known, _)| known != name) {
            self.names.push((name.to_owned(), worth));
        }
        self
    }

    pub(super) fn focus(self, focus: Focus) -> Self {
        Self { focus: Some(focus), ..self }
    }

    pub(super) fn with_text(mut self, text: &'static str) -> Self {
        self.texts.push(text);
        self
    }

    fn with_all(self, names: impl IntoIterator<Item = String>, worth: i32) -> Self {
        names.into_iter().fold(self, |topics, name| topics.with(&name, worth))
    }

    pub(super) fn field(self, field: StateField, worth: i32) -> Self {
        let name = name_of(self.step, field);
        self.with_all(name, worth)
    }

    fn changing(self, field: StateField) -> Self {
        Self { changed: name_of(self.step, field), ..self }
    }

    /// The index of the snapshot's last entry.
    fn snapshot(self, worth: i32) -> Self {
        let name = self.step.layout().memory.name_of_snapshot_index();
        self.with_all(name.as_deref().map(last_part), worth)
    }

    /// The terms of the node and of the message.
    fn terms(self, worth: i32) -> Self {
        let name = self.term_of_message();
        self.field(StateField::Term, worth).with_all(name, worth)
    }

    /// The message's indexes and the terms of its entries.
    pub(super) fn numbers(self, worth: i32) -> Self {
        let mut names = self.names_in_message(|value| matches!(value, ProgramValue::Number(_)));
        let term = self.term_of_message().unwrap_or_else(|| "term".to_owned());
        names.retain(|name| *name != term && !self.tags.contains(name));
        self.with_all(names, worth)
    }

    /// The fields by which a response says yes.
    pub(super) fn flags(self, worth: i32) -> Self {
        let names = self.names_in_message(|value| matches!(value, ProgramValue::Bool(_)));
        self.with_all(names, worth)
    }

    /// The entries of the log and of the message.
    fn entries(self) -> Self {
        let names = self.names_in_message(|value| value.as_list().is_some());
        self.field(StateField::Log, MAIN)
            .with_all(names, MAIN)
            .terms(SIDE)
            .changing(StateField::Log)
    }

    fn term_of_message(&self) -> Option<String> {
        self.name_in_message(MessageField::Term)
    }

    fn name_in_message(&self, field: MessageField) -> Option<String> {
        let (.., message) = self.step.received()?;
        self.step.layout().messages.name_of(message, field).map(|name| last_part(&name))
    }

    fn message_fields(&self) -> impl Iterator<Item = (&'s str, &'s ProgramValue)> {
        let message = match &self.step.event {
            Event::Receive { message, .. } => Some(message),
            _ => None,
        };
        message.into_iter().flat_map(ProgramValue::nested_fields)
    }

    fn names_in_message(&self, fits: fn(&ProgramValue) -> bool) -> Vec<String> {
        self.message_fields()
            .filter(|(_, value)| fits(value))
            .map(|(name, _)| name.to_owned())
            .collect()
    }

    /// The worth of the names that a site mentions. Any command counts a little beside the one that
    /// is meant.
    pub(super) fn worth(&self, site: &Site) -> i32 {
        let lists = [&site.variables, &site.fields, &site.keys];
        let names =
            self.names.iter().filter(|(name, _)| lists.iter().any(|list| list.contains(name)));
        let texts = self.texts.iter().filter(|text| site.texts.iter().any(|own| own == *text));
        let command = (names_command(site) && !self.texts.is_empty()).then_some(SIDE);
        let worths = names.map(|(_, worth)| *worth).chain(texts.map(|_| MAIN)).chain(command);
        worths.sum::<i32>().min(MAX_WORTH)
    }

    /// The further worth of an evaluation for the focus. `is_near` says whether it is in the slice.
    pub(super) fn bonus(
        &self,
        Evaluation { site, value, .. }: &Evaluation,
        is_near: bool,
        is_after_change: bool,
    ) -> i32 {
        let (is_condition, changes) = (site.kind == SiteKind::Condition, self.is_changed_by(site));
        let is_true = is_condition && value.as_deref() == Some("true");
        let is_topical = self.worth(site) > 0;
        let reads = [&site.variables, &site.fields].iter().any(|names| !names.is_empty());
        match self.focus {
            // The condition is a constant instead of a rule, as in a gap that is not filled yet.
            _ if is_condition && !reads && site.texts.is_empty() => AT_GAP,
            _ if is_condition && self.is_routine(site) => ROUTINE,
            Some(Focus::MissingSave) if !is_condition && (changes || saves(site)) => AT_GAP,
            // A branch that only saves changes no field, and decides nothing that follows.
            Some(Focus::MissingSave)
                if is_condition && is_after_change && !is_near && site.controls.is_empty() =>
            {
                AT_GAP
            }
            Some(Focus::MissingChange) if is_condition && changes && !is_true => AT_GAP,
            Some(Focus::Terms)
                if site.compares && is_topical && site.fields.len() <= MAX_TERM_FIELDS =>
            {
                IN_FOCUS
            }
            Some(Focus::Tally) if is_near && !site.mutates.is_empty() && !changes => IN_FOCUS,
            Some(Focus::Refusal) if is_true && !site.controls.is_empty() && !changes => AT_GAP,
            Some(Focus::Merge) if is_condition && !is_true && self.tests_fit(site) => ROUTINE,
            Some(Focus::Topical) if !is_topical => -AT_GAP,
            _ => 0,
        }
    }

    /// Whether a condition only refuses entries by the index before them.
    fn tests_fit(&self, site: &Site) -> bool {
        let before = self.name_in_message(MessageField::PrevLogIndex);
        before.is_some_and(|before| site.fields.contains(&before))
            && !site.fields.iter().any(|field| self.names.contains(&(field.clone(), MAIN)))
            && !self.is_changed_by(site)
    }

    /// Whether a condition begins with the kind of message, or compares terms although the rule is
    /// not about them.
    fn is_routine(&self, site: &Site) -> bool {
        let term = name_of(self.step, StateField::Term);
        let compares_terms = term.is_some_and(|term| site.fields.contains(&term))
            && site.fields.len() <= MAX_TERM_FIELDS
            && self.worth(site) == 0;
        let tests_kind = site.fields.first().is_some_and(|first| self.tags.contains(first))
            && !names_command(site);
        matches!(self.focus, None | Some(Focus::Merge)) && (compares_terms || tests_kind)
    }

    /// Whether a site changes the harmed field, makes a new value for it, or decides on such a
    /// change.
    pub(super) fn is_changed_by(&self, site: &Site) -> bool {
        let lists = [&site.mutates, &site.keys, &site.controls];
        self.changed.as_ref().is_some_and(|name| lists.iter().any(|list| list.contains(name)))
            && !saves(site)
    }

    /// Whether a condition only tests terms and the role, although the message is not outdated and
    /// the rule is about neither.
    pub(super) fn is_settled(&self, site: &Site) -> bool {
        let [term, role] =
            [StateField::Term, StateField::Role].map(|field| name_of(self.step, field));
        let terms = [term, self.term_of_message(), Some("term".to_owned())];
        let is_term = |name: &str| terms.iter().flatten().any(|term| term == name);
        let own = self.step.before.current_term.map(|term| term.0);
        let is_outdated = self.message_fields().any(|(name, value)| {
            is_term(name) && value.as_whole().is_some_and(|term| Some(term) < own)
        });
        let is_role = |name: &String| Some(name) == role.as_ref();
        let is_container = |name: &str| {
            let memory = self.step.memory.iter().flat_map(ProgramValue::nested_fields);
            let mut all = memory.chain(self.message_fields());
            all.any(|(own, value)| own == name && matches!(value, ProgramValue::Record(_)))
        };
        let is_general = |name: &String| {
            is_term(name) || is_role(name) || is_container(name) || self.is_tag(name)
        };
        let is_subject = matches!(self.focus, Some(Focus::Terms | Focus::Refusal))
            || self.names.iter().any(|(name, worth)| is_role(name) && *worth == MAIN);
        site.kind == SiteKind::Condition
            && site.fields.iter().any(|name| is_term(name) || is_role(name))
            && site.fields.iter().all(is_general)
            && !(is_outdated || is_subject || self.is_changed_by(site) || reads_result(site))
    }

    /// Whether the step's message has a text in this field.
    fn is_tag(&self, name: &str) -> bool {
        self.message_fields().any(|(own, value)| own == name && value.as_str().is_some())
    }

    /// Whether a helper is the place of the rule itself: that of a majority if every vote or copy
    /// was counted right, or else one that answers yes or no.
    pub(super) fn is_about(&self, Evaluation { site, value, .. }: &Evaluation) -> bool {
        let decides =
            site.kind == SiteKind::Return && matches!(value.as_deref(), Some("true" | "false"));
        if site.fields.iter().any(|name| name == PEERS) {
            self.names.contains(&(PEERS.to_owned(), MAIN))
        } else {
            decides
        }
    }

    /// Whether a site only chooses the code for the kind of message or timer.
    pub(super) fn is_dispatch(&self, site: &Site) -> bool {
        let is_tag = |name: &String| self.is_tag(name);
        let tests_tag = site.fields.last().is_some_and(is_tag) && site.fields.iter().all(is_tag);
        let names_tag =
            site.fields.iter().chain(&site.variables).any(|name| self.tags.contains(name));
        // A command has a `type` too.
        let tests_command = names_command(site);
        // The rest of `m.type === "Vote" && m.ok` does not matter for another kind of message.
        let tag = self
            .message_fields()
            .find(|(name, _)| site.fields.first().is_some_and(|first| first == name));
        let tag = tag.and_then(|(_, value)| value.as_str()).filter(|_| !site.texts.is_empty());
        let is_for_other = tag.is_some_and(|tag| site.texts.iter().all(|text| text != tag));
        let tests_timer = matches!(self.step.event, Event::Timer { .. })
            && (site.fields.len(), site.variables.len()) == (0, site.texts.len())
            && !site.texts.is_empty();
        let tests_only_tag = names_tag && site.fields.len() <= 1 && self.worth(site) == 0;
        // As in `this["on" + msg.type](…)`.
        let calls_handler = site.kind == SiteKind::Action
            && [&site.mutates, &site.assigns, &site.keys].iter().all(|names| names.is_empty());
        // As in `const isFromLeader = m.kind === "append" || …`.
        let sorts_kinds = site.kind == SiteKind::Value && tests_tag && site.compares;
        (site.kind == SiteKind::Condition || sorts_kinds || calls_handler && names_tag)
            && !tests_command
            && (tests_tag || tests_only_tag || is_for_other || tests_timer)
    }
}
