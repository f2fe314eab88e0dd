//! The names of actors.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use unicode_normalization::char::is_combining_mark;

use super::MAX_ACTORS;

/// The names that new actors get. Their initials differ, because that's how the log shows them.
const DEFAULT_NAMES: [&str; MAX_ACTORS] = ["Ada", "Bob", "Cy", "Dee", "Eve", "Finn", "Gus", "Hal"];

/// An actor's name, which is one word that starts with a letter. Cheap to clone.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ActorName(Arc<str>);

/// The error for a text that doesn't follow [`ActorName::RULES`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BadActorName;

impl ActorName {
    pub const MAX_CHARS: usize = 16;
    /// The rules for a name, in the words of an error message.
    pub const RULES: &str =
        "a name such as Ada, with a letter followed by at most 15 letters, digits, `-`, or `_`";

    /// Fails unless `text` follows [`Self::RULES`].
    #[inline(never)]
    pub fn new(text: &str) -> Result<Self, BadActorName> {
        let is_allowed =
            |c: char| c.is_alphanumeric() || matches!(c, '-' | '_') || is_combining_mark(c);
        let is_valid = text.starts_with(char::is_alphabetic)
            && text.chars().count() <= Self::MAX_CHARS
            && text.chars().all(is_allowed);
        if is_valid { Ok(Self(text.into())) } else { Err(BadActorName) }
    }

    pub(super) fn first_unused(is_used: impl Fn(&str) -> bool) -> Option<Self> {
        DEFAULT_NAMES.into_iter().find(|name| !is_used(name)).map(|name| Self(name.into()))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    pub fn initial(&self) -> char {
        self.0.chars().next().unwrap_or_default()
    }

    /// Whether this looks like `c2` or `n2`. After `as`, such a name never means an actor.
    pub fn is_numbered(&self) -> bool {
        let digits = self.0.strip_prefix(['c', 'n']).unwrap_or_default();
        !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit())
    }

    /// Whether `text` means this name. `ada` and `Ada` would be too easy to confuse.
    pub(super) fn matches(&self, text: &str) -> bool {
        self.0.eq_ignore_ascii_case(text)
    }
}

impl fmt::Display for ActorName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Display for BadActorName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "a client needs {}", ActorName::RULES)
    }
}

impl std::error::Error for BadActorName {}
