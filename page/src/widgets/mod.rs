//! Widgets that several parts of the page use: the guide's bar, sliders, icons, popups, dialogs and marked-up
//! sentences.

pub mod awaited;
pub mod bar;
pub mod dialog;
pub mod difference_table;
pub mod fields;
pub mod icons;
pub mod link;
pub mod note;
pub mod permit;
pub mod popup;
pub mod question;
pub mod request_trace;
pub mod settings;
pub mod size;
pub mod text;
pub mod time_buttons;
