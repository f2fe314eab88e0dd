//! Walkthroughs, which are lessons that a teacher records. These modules record, edit, store, and
//! list them.

pub(crate) mod editor;
pub(crate) mod list;
pub(super) mod recording;
mod step;
pub(crate) mod stored;
