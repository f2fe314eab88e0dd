//! Builds the commands that errors and reports suggest.
//!
//! A suggestion starts from what the user typed. If it left out an option such as `--data`, then
//! following it would quietly do something different.

use std::{env, fmt};

use super::quoted;

/// A command line that can be edited and then printed for the user to copy.
pub(crate) struct Suggestion {
    words: Vec<String>,
}

impl Suggestion {
    /// Starts from the command line of this process.
    pub(crate) fn as_typed() -> Self {
        Self::new(env::args_os().map(|word| word.to_string_lossy().into_owned()).collect())
    }

    pub(crate) fn new(words: Vec<String>) -> Self {
        Self { words }
    }

    /// Gives a flag a new value, adding the flag if it's missing.
    pub(crate) fn set(&mut self, flag: &str, value: impl fmt::Display) {
        let position = self.position_of(flag).unwrap_or(self.end_of_flags());
        self.remove(flag);
        self.words.splice(position..position, [flag.to_owned(), value.to_string()]);
    }

    /// Removes every occurrence of a flag, along with its value.
    fn remove(&mut self, flag: &str) {
        while let Some(position) = self.position_of(flag) {
            let removed = self.words.remove(position);
            if !removed.contains('=') && position < self.end_of_flags() {
                self.words.remove(position);
            }
        }
    }

    /// Replaces etcd's password with a placeholder, because a server's errors often end up in a log.
    pub(crate) fn hide_password(&mut self) {
        if let Some((user, _)) = self.value_of("--user").and_then(|login| login.split_once(':')) {
            self.set("--user", format!("{user}:PASSWORD"));
        }
    }

    /// Returns a flag's value, whether it's written as `--flag value` or as `--flag=value`.
    pub(crate) fn value_of(&self, flag: &str) -> Option<&str> {
        let position = self.position_of(flag)?;
        match self.words[position].split_once('=') {
            Some((_, value)) => Some(value),
            None => self.words.get(position + 1).map(String::as_str),
        }
    }

    fn position_of(&self, flag: &str) -> Option<usize> {
        let own_words = &self.words[..self.end_of_flags()];
        own_words.iter().position(|word| word.split('=').next() == Some(flag))
    }

    /// Finds the `--` after which every word belongs to the user's program.
    fn end_of_flags(&self) -> usize {
        self.words.iter().position(|word| word == "--").unwrap_or(self.words.len())
    }
}

impl fmt::Display for Suggestion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let words: Vec<_> = self.words.iter().map(|word| quoted(word)).collect();
        f.write_str(&words.join(" "))
    }
}

/// Returns the user's command with new values for these flags. `None` removes a flag.
pub(crate) fn command_with(flags: &[(&str, Option<u64>)]) -> String {
    let mut command = Suggestion::as_typed();
    for (flag, value) in flags {
        match value {
            Some(value) => command.set(flag, value),
            None => command.remove(flag),
        }
    }
    command.to_string()
}
