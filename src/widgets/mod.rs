//! Parts that several rooms use: the bar that tells and asks, sliders, icons, popups, dialogs, sentences with marks.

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
