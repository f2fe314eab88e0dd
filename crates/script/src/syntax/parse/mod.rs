//! The parser of the script language. Errors give the column and what was expected there.
//!
//! `winnow` splits a line into words. The first word selects a row of the table in
//! `syntax/grammar.rs`, whose function parses the rest. Those functions are in this folder, grouped
//! by subject.

pub(crate) mod expectation;
pub(crate) mod logs;
pub(crate) mod machines;
pub(crate) mod members;
pub(crate) mod network;
pub(crate) mod repeat;
pub(crate) mod requests;
pub(crate) mod settings;
pub(crate) mod values;
pub(crate) mod words;

use kvorum_determinism::time::Time;
use kvorum_raft::Behavior;
use kvorum_sim::cluster::{Action, ClusterConfig, MAX_NODES};
use winnow::prelude::{ModalResult, Parser};
use winnow::stream::Stream;

use super::aliases::{Aliases, UnresolvedCommand};
use super::error::Mistake;
use super::grammar::{GRAMMAR, ParseFn, Reader};
use crate::syntax::{Command, Statement};
use values::{duration, number};
use words::{
    In, ParserState, Words, at_end, bare, clause, expected, one_of, optional, skip_space, word,
};

/// Parses a line; `None` for an empty line or a comment. An error names the column of the first
/// wrong word and what was expected there; its line number is 1.
pub fn parse_statement(line: &str) -> Result<Option<Statement>, Mistake> {
    let parsed = line_of_statement.parse(words_of(line));
    parsed.map_err(|error| Mistake::at(line, error.offset(), error.inner()))
}

/// Parses a line where only a single command is allowed.
pub fn parse_command(line: &str) -> Result<Option<Command>, Mistake> {
    let parsed = line_of_command.parse(words_of(line));
    parsed.map_err(|error| Mistake::at(line, error.offset(), error.inner()))
}

/// Parses a line that Kvorum wrote into a recording.
pub fn parse_recorded(line: &str) -> Option<Command> {
    let state = ParserState { is_recorded: true, ..ParserState::default() };
    line_of_command.parse(Words { input: line, state }).ok().flatten()
}

/// Whether a line parses as a statement.
pub(crate) fn reads(line: &str) -> bool {
    line_of_statement.parse(words_of(line)).is_ok_and(|statement| statement.is_some())
}

fn words_of(line: &str) -> Words<'_> {
    Words { input: line, state: ParserState::default() }
}

/// Parses a script into commands with their line numbers. Fails at the first line that does not
/// parse. A line `logs` becomes many commands, the first of which starts a cluster.
pub fn parse_script(text: &str) -> Result<Vec<(usize, Command)>, Mistake> {
    let mut commands = Vec::new();
    for numbered in statements(text) {
        let (line, statement) = numbered?;
        commands.extend(statement.into_commands().into_iter().map(|command| (line, command)));
    }
    Ok(commands)
}

/// The statements of a script with their line numbers.
pub(crate) fn statements(text: &str) -> impl Iterator<Item = Result<(usize, Statement), Mistake>> {
    (1..).zip(text.lines()).filter_map(|(line, text)| match parse_statement(text) {
        Ok(statement) => Some(Ok((line, statement?))),
        Err(mistake) => Some(Err(Mistake { line, ..mistake })),
    })
}

/// Prompts and bullets that come along when a line is copied from a console or a list.
const PROMPTS: [&str; 8] = ["> ", "› ", "❯ ", "$ ", "% ", "kvorum> ", "- ", "• "];

fn line_of_statement(input: In<'_, '_>) -> ModalResult<Option<Statement>> {
    line(input, statement)
}

fn line_of_command(input: In<'_, '_>) -> ModalResult<Option<Command>> {
    line(input, command)
}

fn line<T>(input: In<'_, '_>, content: ParseFn<T>) -> ModalResult<Option<T>> {
    skip_space(input);
    let prompt = PROMPTS.iter().find_map(|prompt| input.input.strip_prefix(prompt));
    input.input = prompt.unwrap_or(input.input);
    // Text copied from a chat has backticks around it. A bare code fence, with or without a
    // language, is an empty line.
    if let Some(inside) = input.input.strip_prefix('`') {
        let inside = inside.trim_end().trim_matches('`').trim();
        let is_fence = input.input.starts_with("```") && !inside.contains(char::is_whitespace);
        input.input = if is_fence { "" } else { inside };
    }
    if at_end(input) {
        input.finish();
        return Ok(None);
    }
    let content = content(input)?;
    skip_space(input);
    if !at_end(input) {
        return Err(expected(input, "the end of the line"));
    }
    input.finish();
    Ok(Some(content))
}

fn statement(input: In<'_, '_>) -> ModalResult<Statement> {
    skip_space(input);
    let text = input.input;
    match first_word(input)? {
        Reader::Command(read) => rest_of_command(input, text, read).map(Statement::Command),
        Reader::Statement(read) => read(input),
    }
}

/// The words of a command, up to the end of the line or, in braces, of the command.
pub(crate) fn command(input: In<'_, '_>) -> ModalResult<Command> {
    skip_space(input);
    let text = input.input;
    match first_word(input)? {
        Reader::Command(read) => rest_of_command(input, text, read),
        Reader::Statement(_) => Err(expected(input, "this command to be on its own line")),
    }
}

/// Takes a command's name, and returns the reader of its other words.
fn first_word(input: In<'_, '_>) -> ModalResult<Reader> {
    let start = input.checkpoint();
    let name = bare(input).unwrap_or_default();
    let Some(form) = GRAMMAR.iter().find(|form| form.name() == name) else {
        input.reset(&start);
        let error = expected(input, "a command (see `help` for a list)");
        return Err(one_of(input, error, GRAMMAR.iter().map(|form| form.name())));
    };
    Ok(form.reader)
}

/// `text` begins with the command's name.
fn rest_of_command(input: In<'_, '_>, text: &str, read: ParseFn<Command>) -> ModalResult<Command> {
    let command = read(input)?;
    let taken = &text[..text.len() - input.input.len()];
    let has_alias = std::mem::take(&mut input.state.has_alias);
    Ok(if has_alias { Command::Unresolved(UnresolvedCommand::new(taken)) } else { command })
}

/// A command for an action that takes effect at once.
fn act(action: Action) -> Command {
    Command::Act { action, background: false }
}

/// The command for several actions, which are undone together.
fn act_all(mut actions: Vec<Action>) -> Command {
    match actions.len() {
        1 => act(actions.swap_remove(0)),
        _ => Command::Together(actions),
    }
}

/// A command for an action that takes time: a script waits for it unless the line ends in `&`.
fn in_background(input: In<'_, '_>, action: Action) -> Command {
    Command::Act { action, background: optional(input, "&") }
}

/// The expected input after `behavior`. Only newer versions write other numbers.
pub const KNOWN_BEHAVIOR: &str =
    "a simulation version that this release of Kvorum supports (you may need to upgrade)";

pub(crate) fn cluster(input: In<'_, '_>) -> ModalResult<Command> {
    let nodes = word(input, "a cluster size from 1 to 51", |text| {
        let size: u32 = text.parse().ok()?;
        (1..=u32::try_from(MAX_NODES).ok()?).contains(&size).then_some(size)
    })?;
    let seed = clause(input, "seed", number)?.unwrap_or(1);
    let known = |text: &str| Behavior::numbered(text.parse().ok()?).ok();
    let behavior =
        optional(input, "behavior").then(|| word(input, KNOWN_BEHAVIOR, known)).transpose()?;
    Ok(Command::Cluster(ClusterConfig { nodes, seed }, behavior))
}

pub(crate) fn at(input: In<'_, '_>) -> ModalResult<Command> {
    let at = Time::ZERO + duration(input)?;
    skip_space(input);
    let counts = input.starts_with(|c: char| c.is_ascii_digit());
    let events = if counts { Some(number(input)?) } else { None };
    skip_space(input);
    let start = input.checkpoint();
    // A recorded line must not depend on which node leads, so aliases are refused.
    let aliases = std::mem::replace(&mut input.state.aliases, Aliases::Refused);
    let is_recorded = std::mem::replace(&mut input.state.is_recorded, true);
    // A nested `at` is never an action. Reject it without recursing, however deep the nesting.
    if !input.starts_with("at ")
        && let Command::Act { action, background: false } = command(input)?
    {
        (input.state.aliases, input.state.is_recorded) = (aliases, is_recorded);
        return Ok(Command::At { at, events, action });
    }
    input.reset(&start);
    Err(expected(input, "an event count or an action such as `kill n1`"))
}

#[cfg(test)]
mod tests;
