//! The error for a value that is not plain data.

use super::SizeLimit;

/// How many segments of a path are shown. Without this limit, the path into a cycle would be as
/// long as the maximum depth.
const MAX_PATH_SEGMENTS: usize = 6;

/// A value that can't be part of a node's memory or of a message.
#[derive(Debug)]
pub(crate) struct ValueError {
    kind: ValueErrorKind,
    /// The path to the value, innermost first: `.op`, `[3]`, `.log`.
    path: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ValueErrorKind {
    /// A value that isn't plain data. The text describes it, as in `a function`.
    Unsupported(&'static str),
    Undefined,
    ListWithGaps,
    ListWithFields,
    TooDeep,
    TooLarge(SizeLimit),
    UnpairedSurrogate,
}

impl ValueError {
    /// Returns the field that the path starts with, such as `log` for `.log[3].op`.
    pub(crate) fn outermost_field(&self) -> Option<&str> {
        self.path.last().and_then(|segment| segment.strip_prefix('.'))
    }

    /// Adds an enclosing segment to the path.
    pub(super) fn within(mut self, segment: String) -> Self {
        self.path.push(segment);
        self
    }

    /// Describes the whole value that was being read, such as `a function`. If the problem is in
    /// one of its parts, the value is just `an object`.
    pub(crate) fn value_kind(&self) -> &'static str {
        match self.kind {
            ValueErrorKind::Unsupported(kind) if self.path.is_empty() => kind,
            _ => "an object",
        }
    }

    /// Returns the message for the user, such as "`this.log[3].check` is a function", followed by
    /// advice. The path starts with `root`, which names the whole value.
    pub(crate) fn describe(&self, root: &str) -> String {
        let mut path: String =
            self.path.iter().rev().take(MAX_PATH_SEGMENTS).map(String::as_str).collect();
        if self.path.len() > MAX_PATH_SEGMENTS {
            path.push('…');
        }

        let problem = match self.kind {
            ValueErrorKind::Unsupported(kind) => &format!(
                "is {kind}: you can store and send only strings, numbers, booleans, null, arrays, \
                 plain objects, Maps, and Sets"
            ),
            ValueErrorKind::Undefined => "is undefined: check for a misspelled name, or use null",
            ValueErrorKind::ListWithGaps => {
                "is a list with gaps: fill it with null, or use an object or a Map"
            }
            ValueErrorKind::ListWithFields => "is a list with fields: use an object",
            ValueErrorKind::TooDeep => "contains itself, or goes more than 100 levels deep",
            ValueErrorKind::UnpairedSurrogate => {
                "contains half of a character: characters such as 😀 have a length of 2"
            }
            ValueErrorKind::TooLarge(limit) => {
                &format!("is larger than {} MB", limit.bytes() / 1_000_000)
            }
        };
        format!("`{root}{path}` {problem}")
    }
}

impl From<ValueErrorKind> for ValueError {
    fn from(kind: ValueErrorKind) -> Self {
        Self { kind, path: Vec::new() }
    }
}
