//! What a teacher prepares: assignments, challenges, and printable worksheets.

pub(super) mod assignment_picker;
pub(super) mod challenge_builder;
pub(super) mod new_assignment;
mod practice_offer;
#[cfg(feature = "extras")]
pub(super) mod worksheets;
