//! Keeps what the user types into *Search* before the palette's code has loaded.
//!
//! Without a text field, the dialog that stands in for the palette would give the focus to its
//! *Close* button. The first space would press it, and the rest of the question would run as
//! keyboard shortcuts.

use std::cell::RefCell;

use yew::{Callback, Html, html};

use crate::ui::widgets::events::field_value;

pub(super) const FIELD_LABEL: &str = "Question or command";
pub(super) const FIELD_PLACEHOLDER: &str = "Ask a question or type a command";

struct TypedText {
    /// Identifies the dialog's opening, so that text from a canceled search doesn't come back.
    dialog_generation: u32,
    text: String,
}

thread_local! {
    static TYPED: RefCell<Option<TypedText>> = const { RefCell::new(None) };
}

/// Renders the text field that stands in for the palette's own.
pub(crate) fn field(dialog_generation: u32) -> Html {
    let oninput = Callback::from(move |event| {
        TYPED.set(Some(TypedText { dialog_generation, text: field_value(event) }));
    });

    html! {
        <div class="field">
            <input
                type="text"
                aria-label={FIELD_LABEL}
                placeholder={FIELD_PLACEHOLDER}
                autocapitalize="off"
                autofocus=true
                {oninput}
            />
        </div>
    }
}

/// Takes the text that was typed since the dialog opened.
pub(super) fn take(dialog_generation: u32) -> String {
    match TYPED.take() {
        Some(typed) if typed.dialog_generation == dialog_generation => typed.text,
        _ => String::new(),
    }
}
