//! The errors that damaged input can cause.

use kvorum_determinism::text::lists::and_list;

use crate::{Kind, MAX_COUNT, MAX_HOMEWORK_COUNT, VERSION};

/// Why a link, a set, a response, or saved progress can't be used. It prints as full sentences.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The problems come from a generator that this version of Kvorum doesn't have.
    #[error(
        "These practice problems need version {0} of the problem generator, but this copy of \
         Kvorum supports versions 1 to {VERSION}. Try a newer release of Kvorum."
    )]
    UnknownVersion(u32),
    #[error(
        "Kvorum doesn't have that kind of practice problem. The kinds are {}.",
        and_list(Kind::ALL.map(Kind::id))
    )]
    UnknownKind,
    /// A set has no problems, or more than [`MAX_COUNT`].
    #[error("A practice set must have between 1 and {MAX_COUNT} problems.")]
    InvalidCount,
    /// An assigned set has more than [`MAX_HOMEWORK_COUNT`] problems.
    #[error("A practice set in an assignment can have at most {MAX_HOMEWORK_COUNT} problems.")]
    TooManyForHomework,
    /// A problem's ID names a scenario that its kind doesn't have.
    #[error("That practice problem doesn't exist. Check that you copied the whole link.")]
    UnknownProblem,
    /// This parameter of a link can't be read.
    #[error(
        "This practice link is damaged because its \"{0}\" parameter is missing or invalid. Check \
         that you copied the whole link."
    )]
    DamagedLink(&'static str),
    #[error("The ID of this practice set is damaged.")]
    DamagedSlug,
    /// A response doesn't belong to its problem.
    #[error("These answers are damaged or belong to different problems.")]
    DamagedResponse,
    /// Saved progress is damaged, is too large, or has a newer format.
    #[error(
        "Your saved practice progress can't be read. It may have been saved by a newer release of \
         Kvorum."
    )]
    UnreadableProgress,
    /// A scenario's run didn't go as planned, which is a bug in Kvorum.
    #[error("Kvorum couldn't generate this problem because of a bug. Please try another one.")]
    GenerationFailed,
}
