//! Parses `repeat`, the only place where `;` separates commands.

use winnow::prelude::ModalResult;
use winnow::stream::Stream;

use super::command;
use super::words::{Input, expected, next_is_any_of, skip_space, word};
use crate::syntax::{Command, Repeat};

/// The most commands that a line can expand to.
const MAX_COMMANDS: usize = 1_000;

/// Commands that are not allowed inside `repeat`.
const NOT_REPEATABLE: [&str; 5] = ["repeat", "cluster", "at", "why", "help"];

/// Parses `repeat TIMES { COMMAND [; COMMAND]... }`.
pub(crate) fn repeat(input: Input<'_, '_>) -> ModalResult<Command> {
    skip_space(input);
    let count_start = input.checkpoint();
    let times = word(input, "a repeat count from 1 to 1000", |text| {
        text.parse().ok().filter(|times| (1..=MAX_COMMANDS).contains(times))
    })?;

    if !skip_char(input, '{') {
        return Err(expected(input, "`{` and a command"));
    }
    input.state.in_braces = true;
    let commands = command_list(input)?;
    input.state.in_braces = false;

    if times * commands.len() > MAX_COMMANDS {
        input.reset(&count_start);
        return Err(expected(input, "a lower repeat count (the limit is 1000 commands in total)"));
    }
    Ok(Command::Repeat(Repeat { times, commands }))
}

/// Parses the commands up to and including the closing brace.
fn command_list(input: Input<'_, '_>) -> ModalResult<Vec<Command>> {
    let mut commands = Vec::new();
    loop {
        skip_space(input);
        if next_is_any_of(input, &NOT_REPEATABLE) {
            return Err(expected(input, "an action, a wait or an expectation"));
        }
        commands.push(command(input)?);

        if skip_char(input, '}') {
            return Ok(commands);
        }
        if !skip_char(input, ';') {
            return Err(expected(input, "`;` and another command, or `}`"));
        }
    }
}

/// Consumes `character` if it comes next, and returns whether it did.
fn skip_char(input: Input<'_, '_>, character: char) -> bool {
    skip_space(input);
    let Some(rest) = input.input.strip_prefix(character) else { return false };
    input.input = rest;
    true
}
