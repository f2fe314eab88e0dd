//! The errors that damaged input can cause.

use std::fmt;

use kvorum_determinism::text::lists::and_list;

use crate::{Kind, MAX_COUNT, MAX_HOMEWORK_COUNT, VERSION};

/// Why a link, a set, a response, or saved progress can't be used. It prints as full sentences.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Error {
    /// The problems come from a generator that this version of Kvorum doesn't have.
    UnknownVersion(u32),
    UnknownKind,
    /// A set has no problems, or more than [`MAX_COUNT`].
    InvalidCount,
    /// An assigned set has more than [`MAX_HOMEWORK_COUNT`] problems.
    TooManyForHomework,
    /// A problem's ID names a scenario that its kind doesn't have.
    UnknownProblem,
    /// This parameter of a link can't be read.
    DamagedLink(&'static str),
    DamagedSlug,
    /// A response doesn't belong to its problem.
    DamagedResponse,
    /// Saved progress is damaged, is too large, or has a newer format.
    UnreadableProgress,
    /// A scenario's run didn't go as planned, which is a bug in Kvorum.
    GenerationFailed,
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::UnknownVersion(version) => write!(
                f,
                "These practice problems need version {version} of the problem generator, but \
                 this copy of Kvorum supports versions 1 to {VERSION}. Try a newer release of \
                 Kvorum."
            ),
            Self::UnknownKind => write!(
                f,
                "Kvorum doesn't have that kind of practice problem. The kinds are {}.",
                and_list(Kind::ALL.map(Kind::id))
            ),
            Self::InvalidCount => {
                write!(f, "A practice set must have between 1 and {MAX_COUNT} problems.")
            }
            Self::TooManyForHomework => write!(
                f,
                "A practice set in an assignment can have at most {MAX_HOMEWORK_COUNT} problems."
            ),
            Self::UnknownProblem => f.write_str(
                "That practice problem doesn't exist. Check that you copied the whole link.",
            ),
            Self::DamagedLink(name) => write!(
                f,
                "This practice link is damaged because its \"{name}\" parameter is missing or \
                 invalid. Check that you copied the whole link."
            ),
            Self::DamagedSlug => f.write_str("The ID of this practice set is damaged."),
            Self::DamagedResponse => {
                f.write_str("These answers are damaged or belong to different problems.")
            }
            Self::UnreadableProgress => f.write_str(
                "Your saved practice progress can't be read. It may have been saved by a newer \
                 release of Kvorum.",
            ),
            Self::GenerationFailed => f.write_str(
                "Kvorum couldn't generate this problem because of a bug. Please try another one.",
            ),
        }
    }
}

impl std::error::Error for Error {}
