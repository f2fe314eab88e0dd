//! Parses `client NAME ...`, which acts on one of the clients that have a name and run routines.

use kvorum_api::numbers::read_duration;
use kvorum_determinism::time::Duration;
use kvorum_raft::store::Ttl;
use kvorum_sim::cluster::{Action, ActorAction, ActorName, LockedWrite, Reach, Routine};
use winnow::prelude::ModalResult;

use super::action_command;
use super::values::{key, node, time, value};
use super::words::{Input, at_end, choice, optional_clause, skip_keyword, word};
use crate::syntax::grammar::ParseFn;
use crate::syntax::{ActorCondition, Command, Expect};

/// The words that can follow a client's name, each with the parser for the rest of the line.
const VERBS: [(&str, ParseFn<ActorAction>); 17] = [
    ("add", |_| Ok(ActorAction::Add)),
    ("rename", |input| name(input).map(ActorAction::Rename)),
    ("remove", |_| Ok(ActorAction::Remove)),
    ("pause", |_| Ok(ActorAction::Pause)),
    ("resume", |_| Ok(ActorAction::Resume)),
    ("kill", |_| Ok(ActorAction::Kill)),
    ("restart", |_| Ok(ActorAction::Restart)),
    ("cut", |_| Ok(ActorAction::Reach(Reach::Nobody))),
    ("beside", |input| Ok(ActorAction::Reach(Reach::SideOf(node(input)?)))),
    ("mend", |_| Ok(ActorAction::Reach(Reach::All))),
    ("increment", |input| increment(input).map(ActorAction::Start)),
    ("lock", |input| lock(input).map(ActorAction::Start)),
    ("write", |input| locked_write(input).map(ActorAction::Write)),
    ("unlock", |_| Ok(ActorAction::Unlock)),
    ("watch", |input| watch(input).map(ActorAction::Start)),
    ("transfer", |input| transfer(input).map(ActorAction::Start)),
    ("stop", |_| Ok(ActorAction::Stop)),
];

const VERB_DESCRIPTION: &str = "one of `add`, `rename`, `remove`, `pause`, `resume`, `kill`, \
    `restart`, `cut`, `beside`, `mend`, `increment`, `lock`, `write`, `unlock`, `watch`, \
    `transfer`, `stop`";

const CONDITION_DESCRIPTION: &str = "one of `idle`, `paused`, `down`, `outdated`, `read`, `saved`, \
    `conflict`, `holding`, `waiting`, `lost`, `released`, `watching`, `debited`, `unsure`";

/// Parses the words after `client`.
pub(crate) fn client(input: Input<'_, '_>) -> ModalResult<Command> {
    let name = name(input)?;
    let parse_action = choice(input, VERB_DESCRIPTION, VERBS)?;
    Ok(action_command(Action::Actor { name, action: parse_action(input)? }))
}

/// Parses the words after `expect client`.
pub(crate) fn expectation(input: Input<'_, '_>) -> ModalResult<Expect> {
    let name = name(input)?;
    let condition = choice(input, CONDITION_DESCRIPTION, ActorCondition::TABLE)?;
    Ok(Expect::Actor { name, condition })
}

fn name(input: Input<'_, '_>) -> ModalResult<ActorName> {
    word(input, ActorName::RULES, |text| ActorName::new(text).ok())
}

/// Parses `KEY [times NUMBER] [retry]`.
fn increment(input: Input<'_, '_>) -> ModalResult<Routine> {
    let key = key(input)?;
    let times = optional_clause(input, "times", positive_number)?.unwrap_or(1);
    Ok(Routine::Increment { key, times, retries: skip_keyword(input, "retry") })
}

/// Parses `KEY [ttl TIME]`.
fn lock(input: Input<'_, '_>) -> ModalResult<Routine> {
    let key = key(input)?;
    let ttl = optional_clause(input, "ttl", lock_ttl)?.unwrap_or(Routine::DEFAULT_TTL);
    Ok(Routine::Lock { key, ttl })
}

fn lock_ttl(input: Input<'_, '_>) -> ModalResult<Duration> {
    time(input, Routine::TTL_RANGE, |text| {
        read_duration(text).filter(|ttl| (Routine::MIN_TTL..=Ttl::MAX).contains(ttl))
    })
}

/// Parses `KEY VALUE [fenced]`.
fn locked_write(input: Input<'_, '_>) -> ModalResult<LockedWrite> {
    let key = key(input)?;
    let value = value(input)?;
    Ok(LockedWrite { key, value, is_fenced: skip_keyword(input, "fenced") })
}

/// Parses `KEY [KEY]`.
fn watch(input: Input<'_, '_>) -> ModalResult<Routine> {
    let first = key(input)?;
    let other = if at_end(input) { None } else { Some(key(input)?) };
    Ok(Routine::Watch { key: first, other })
}

/// Parses `KEY KEY NUMBER [atomic]`.
fn transfer(input: Input<'_, '_>) -> ModalResult<Routine> {
    let from = key(input)?;
    let to = key(input)?;
    let amount = positive_number(input)?;
    Ok(Routine::Transfer { from, to, amount, is_atomic: skip_keyword(input, "atomic") })
}

fn positive_number(input: Input<'_, '_>) -> ModalResult<u32> {
    word(input, Routine::NUMBER_RANGE, |text| {
        text.parse().ok().filter(|number| (1..=Routine::MAX_NUMBER).contains(number))
    })
}
