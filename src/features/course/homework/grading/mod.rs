//! Grading: the dialog that checks submissions, and the gradebook for a whole class.

pub(super) mod dialog;
mod gradebook;
