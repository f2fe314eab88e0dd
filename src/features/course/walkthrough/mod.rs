//! A teacher's own lessons: their list, the bar while one is recorded, and their editor.

pub(crate) mod stored;
pub(crate) mod editor;
pub(crate) mod list;
pub(super) mod recording;
mod step;
