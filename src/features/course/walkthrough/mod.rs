//! A teacher's own lessons: their list, the bar while one is recorded, and their editor.

pub(crate) mod editor;
pub(crate) mod list;
pub(super) mod recording;
mod step;
pub(crate) mod stored;
