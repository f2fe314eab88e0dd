//! Lets a teacher supply an existing assignment, either as a link or as a file.

use kvorum_course::{Assignment, MAX_SUBMISSION_BYTES, homework_in};
use kvorum_render::format::sentences::sentence;
use yew::{Callback, Html, Properties, component, html, use_memo, use_state_eq};

use crate::ui::widgets::events::callback;
use crate::ui::widgets::fields::{text_area, text_file_button};
use crate::ui::widgets::text::marked_text::problem_alert;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) label: &'static str,
    pub(crate) link: String,
    pub(crate) on_link: Callback<String>,
}

/// A field for an assignment's link, with a button that fills it in from a file.
#[component]
pub(crate) fn AssignmentPicker(Props { label, link, on_link }: &Props) -> Html {
    let link_error = use_memo(link.clone(), |link| link_error(link));
    let file_error = use_state_eq(|| None);

    let on_input = callback((on_link.clone(), file_error.setter()), |(on_link, error), link| {
        error.set(None);
        on_link.emit(link);
    });
    let on_file = callback((on_input.clone(), file_error.setter()), |(on_input, error), file| {
        match link_in_file(file) {
            Ok(link) => on_input.emit(link),
            Err(message) => error.set(Some(message)),
        }
    });

    html! {
        <>
            <div class="row field-row">
                { text_area(label, link, 1, on_input) }
                { text_file_button("Open your assignment file…", MAX_SUBMISSION_BYTES as usize, on_file) }
            </div>
            { problem_alert(file_error.as_deref().or(link_error.as_deref())) }
        </>
    }
}

/// Explains why a link isn't a valid assignment. An empty field isn't an error.
fn link_error(link: &str) -> Option<String> {
    if link.trim().is_empty() {
        return None;
    }
    Assignment::parse(link).err().map(|error| sentence(&error.to_string()))
}

/// Finds the link in a file that the teacher opened, or passes on the error from reading it.
fn link_in_file(contents: Result<String, String>) -> Result<String, String> {
    homework_in(&contents?).ok_or_else(|| "No assignment found in this file.".to_string())
}
