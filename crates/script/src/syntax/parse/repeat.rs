//! Parses `repeat`, the only place where `;` separates commands.

use winnow::prelude::ModalResult;
use winnow::stream::Stream;

use super::command;
use super::words::{In, comes, expected, skip_space, word};
use crate::syntax::{Command, Repeat};

/// The most commands that a line can expand to.
const MAX_COMMANDS: usize = 1_000;

/// Commands that are not allowed inside `repeat`.
const NOT_REPEATABLE: [&str; 5] = ["repeat", "cluster", "at", "why", "help"];

pub(crate) fn repeat(input: In<'_, '_>) -> ModalResult<Command> {
    skip_space(input);
    let start = input.checkpoint();
    let times = word(input, "a repeat count from 1 to 1000", |text| {
        text.parse().ok().filter(|times| (1..=MAX_COMMANDS).contains(times))
    })?;
    if !punctuation(input, '{') {
        return Err(expected(input, "`{` and a command"));
    }
    input.state.in_braces = true;
    let commands = commands(input)?;
    input.state.in_braces = false;
    if times * commands.len() > MAX_COMMANDS {
        input.reset(&start);
        return Err(expected(input, "a lower repeat count (the limit is 1000 commands in total)"));
    }
    Ok(Command::Repeat(Repeat { times, commands }))
}

/// Parses the commands up to and including the closing brace.
fn commands(input: In<'_, '_>) -> ModalResult<Vec<Command>> {
    let mut commands = Vec::new();
    loop {
        skip_space(input);
        if comes(input, &NOT_REPEATABLE) {
            return Err(expected(input, "an action, a wait or an expectation"));
        }
        commands.push(command(input)?);
        if punctuation(input, '}') {
            return Ok(commands);
        }
        if !punctuation(input, ';') {
            return Err(expected(input, "`;` and another command, or `}`"));
        }
    }
}

/// Takes this character if it comes next.
fn punctuation(input: In<'_, '_>, character: char) -> bool {
    skip_space(input);
    let Some(rest) = input.input.strip_prefix(character) else { return false };
    input.input = rest;
    true
}
