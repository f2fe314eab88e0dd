//! The buttons and popovers that lessons, challenges, and the tour share.

use web_sys::MouseEvent;
use yew::{Callback, Html, html};

use crate::model::guide::request::GuideRequest;
use crate::ui::widgets::popup::popover_head;
use crate::ui::widgets::text::citation::with_section_signs;
use crate::ui::widgets::text::glossary_term::GLOSSARY_ID;
use crate::ui::widgets::text::marked_text::formatted_text;

const NOTES_ID: &str = "teachers-notes";

/// The classes of a button in the panel's header.
pub(super) const SMALL_CLASS: &str = "button text compact";

// The classes of the buttons that follow a finished lesson or challenge.
pub(super) const PRIMARY_CLASS: &str = "button onward primary";
pub(super) const SECONDARY_CLASS: &str = "button onward";

/// Returns a click handler that emits `request`.
pub(super) fn on_click(
    on_request: &Callback<GuideRequest>,
    request: GuideRequest,
) -> Callback<MouseEvent> {
    on_request.reform(move |_| request.clone())
}

/// Renders a button with a tooltip.
pub(super) fn button(
    class: &'static str,
    label: &'static str,
    title: &'static str,
    onclick: Callback<MouseEvent>,
) -> Html {
    html! { <button key={label} type="button" {class} {title} {onclick}>{ label }</button> }
}

/// Renders the *Next* button. It stays the same element from step to step, so it keeps the focus.
pub(super) fn next_button(on_request: &Callback<GuideRequest>, label: &'static str) -> Html {
    html! {
        <button
            key="next"
            type="button"
            id="guide-next"
            class="button primary end"
            title="Enter or PgDn"
            onclick={on_click(on_request, GuideRequest::Next)}
        >
            { label }
        </button>
    }
}

pub(super) fn back_button(on_request: &Callback<GuideRequest>, class: &'static str) -> Html {
    let onclick = on_click(on_request, GuideRequest::Back);
    button(class, "Back", "Back to the previous step (PgUp)", onclick)
}

pub(super) fn exit_button(on_request: &Callback<GuideRequest>, title: &'static str) -> Html {
    button(SMALL_CLASS, "Exit", title, on_click(on_request, GuideRequest::Leave))
}

pub(super) fn glossary_button() -> Html {
    popover_button(SMALL_CLASS, "Glossary", GLOSSARY_ID)
}

/// Renders a button that toggles the popover with this `id`.
pub(super) fn popover_button(class: &'static str, label: &'static str, id: &'static str) -> Html {
    html! { <button key={label} type="button" {class} popovertarget={id}>{ label }</button> }
}

/// Renders the *Teacher's notes* button with its popover. It's hidden if there are no notes.
pub(super) fn notes_button(notes: &[String]) -> Html {
    const TITLE: &str = "Teacher's notes";

    html! {
        <div key="notes" hidden={notes.is_empty()}>
            { popover_button("button text", TITLE, NOTES_ID) }
            <div
                id={NOTES_ID}
                class="popup guide-popover"
                popover="auto"
                role="note"
                aria-label={TITLE}
            >
                { popover_head(TITLE, NOTES_ID) }
                { note_paragraphs(notes) }
            </div>
        </div>
    }
}

pub(super) fn note_paragraphs(notes: &[String]) -> Html {
    let texts = notes.iter().map(|text| with_section_signs(text));
    texts.map(|text| html! { <p dir="auto">{ formatted_text(&text) }</p> }).collect()
}
