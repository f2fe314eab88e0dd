//! The error for a value that is not plain data.

use super::SizeLimit;

/// How many segments of a path are shown. The path into a cycle is as long as the depth limit.
const MAX_PATH_SEGMENTS: usize = 6;

/// A value that can't be part of a node's memory or of a message.
#[derive(Debug)]
pub(crate) struct ValueError {
    why: ValueErrorKind,
    /// The path to the value, innermost first: `.op`, `[3]`, `.log`.
    path: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ValueErrorKind {
    /// The kind of value, with its article.
    Is(&'static str),
    Undefined,
    Gap,
    HasFields,
    Deep,
    Large(SizeLimit),
    HalfLetter,
}

impl ValueError {
    /// The name of the outermost field of the path.
    pub(crate) fn field(&self) -> Option<&str> {
        self.path.last().and_then(|part| part.strip_prefix('.'))
    }

    /// Adds an enclosing segment to the path.
    pub(super) fn within(mut self, part: String) -> Self {
        self.path.push(part);
        self
    }

    /// The kind of value, such as `a function`.
    pub(crate) fn kind(&self) -> &'static str {
        match self.why {
            ValueErrorKind::Is(kind) if self.path.is_empty() => kind,
            _ => "an object",
        }
    }

    /// “`this.log[3].check` is a function”, with what to write instead. `root` is the name of the
    /// whole.
    pub(crate) fn sentence(&self, root: &str) -> String {
        let mut path: String =
            self.path.iter().rev().take(MAX_PATH_SEGMENTS).map(String::as_str).collect();
        if self.path.len() > MAX_PATH_SEGMENTS {
            path.push('…');
        }
        let end = match self.why {
            ValueErrorKind::Is(kind) => &format!(
                "is {kind}: texts, numbers, lists, objects, Map and Set can be kept and sent"
            ),
            ValueErrorKind::Undefined => {
                "is undefined: check the names that it came from, or write null"
            }
            ValueErrorKind::Gap => {
                "is a list with gaps: fill it with null, or use an object or a Map"
            }
            ValueErrorKind::HasFields => "is a list with fields: use an object",
            ValueErrorKind::Deep => "contains itself, or goes more than 100 levels deep",
            ValueErrorKind::HalfLetter => {
                "has half of a letter in it: letters such as 😀 count as two"
            }
            ValueErrorKind::Large(limit) => {
                &format!("is larger than {} MB", limit.bytes() / 1_000_000)
            }
        };
        format!("`{root}{path}` {end}")
    }
}

impl From<ValueErrorKind> for ValueError {
    fn from(why: ValueErrorKind) -> Self {
        Self { why, path: Vec::new() }
    }
}
