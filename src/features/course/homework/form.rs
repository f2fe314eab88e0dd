//! The common parts of the homework dialogs.

use yew::{Callback, Html, html};

use crate::ui::widgets::events::{field_value, selected_index};

/// The size limit for the file of a lesson or a challenge.
pub(super) const MAX_FILE_BYTES: usize = 65_536;

/// A field of one line.
pub(super) fn field(
    label: &str,
    value: &str,
    hint: &'static str,
    on_typed: Callback<String>,
) -> Html {
    let oninput = on_typed.reform(field_value);
    html! {
        <label class="field">
            <span>{ label.to_string() }</span>
            <input
                type="text"
                maxlength="300"
                value={value.to_string()}
                placeholder={hint}
                {oninput}
                autocomplete="off"
                spellcheck="false"
            />
        </label>
    }
}

/// Builds a file name from a title: `Week 1` becomes `week-1`.
pub(super) fn file_name(kind: &str, words: &str, ending: &str) -> String {
    let plain = |letter: char| if letter.is_alphanumeric() { letter } else { ' ' };
    let words: String = words.to_lowercase().chars().take(60).map(plain).collect();
    let parts = std::iter::once(kind).chain(words.split_whitespace());
    format!("{}.{ending}", parts.collect::<Vec<_>>().join("-"))
}

/// A section of a dialog, with a title that also names it for screen readers.
pub(super) fn group(title: &'static str, contents: Html) -> Html {
    html! { <div class="group" role="group" aria-label={title}><h3>{ title }</h3>{ contents }</div> }
}

/// A labelled `<select>` that reports the index of the chosen option.
pub(super) fn choice(
    label: &str,
    words: &[&str],
    chosen: usize,
    on_chosen: Callback<usize>,
) -> Html {
    let onchange = on_chosen.reform(selected_index);
    let option = |(place, words): (usize, &&str)| {
        html! { <option key={place} selected={place == chosen}>{ words.to_string() }</option> }
    };
    html! {
        <label class="field">
            <span>{ label.to_string() }</span>
            <select {onchange}>{ for words.iter().enumerate().map(option) }</select>
        </label>
    }
}
