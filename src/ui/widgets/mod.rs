//! The widgets that several parts of the app use, such as the guide's panel, sliders, icons,
//! popups, dialogs, and formatted sentences.

pub(crate) mod bar;
pub(crate) mod button;
pub(crate) mod choices;
pub(crate) mod confirm;
pub(crate) mod dialog;
pub(crate) mod dialog_tabs;
pub(crate) mod difference_table;
pub(crate) mod events;
pub(crate) mod fields;
pub(crate) mod icons;
pub(crate) mod note;
pub(crate) mod other_versions;
pub(crate) mod permit;
pub(crate) mod placeholder;
pub(crate) mod popup;
pub(crate) mod question_fit;
pub(crate) mod request_trace;
pub(crate) mod settings;
pub(crate) mod size;
pub(crate) mod start_over;
pub(crate) mod text;
pub(crate) mod time_buttons;
pub(crate) mod value;
