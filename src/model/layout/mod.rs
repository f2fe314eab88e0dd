//! Which views, panels, and dialogs are open, and how the app looks.

pub(crate) mod appearance;
pub(crate) mod main_view;
pub(crate) mod panels;
pub(crate) mod screen;
pub(crate) mod timeline;
