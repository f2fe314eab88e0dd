//! A teacher's own lessons. These modules record, edit, store, and list them, and show their
//! mistakes.

pub(crate) mod editor;
pub(crate) mod list;
pub(crate) mod mistakes;
pub(super) mod recording;
mod step;
pub(crate) mod stored;
