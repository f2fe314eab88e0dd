//! Takes a student through a lesson.
//!
//! `player.rs` runs a lesson step by step, and `rehearsal.rs` runs it all at once. `check/` finds
//! its author's mistakes. The other modules provide its captions, feedback, score, and worksheet.
//! The lesson's file is parsed in `course_file/`. Practice sets print in the same style, so their
//! worksheet is here too.

pub(crate) mod caption;
pub(crate) mod check;
mod full_speed;
mod outcome;
pub(crate) mod player;
pub(crate) mod practice_worksheet;
pub(crate) mod quiz;
pub(crate) mod rehearsal;
pub(crate) mod summary;
pub(crate) mod wording;
pub(crate) mod worksheet;
