//! The form controls and file names that the homework dialogs share.

use yew::{Callback, Html, html};

use crate::ui::widgets::events::{field_value, selected_index};

/// The size limit for a lesson or challenge file.
pub(super) const MAX_FILE_BYTES: usize = 65_536;

/// How many characters of a title can end up in a file name.
const MAX_FILE_TITLE_CHARS: usize = 60;

/// A labeled, single-line text field.
pub(super) fn text_field(
    label: &str,
    value: &str,
    placeholder: &'static str,
    on_input: Callback<String>,
) -> Html {
    let oninput = on_input.reform(field_value);
    html! {
        <label class="field">
            <span>{ label.to_string() }</span>
            <input
                type="text"
                maxlength="300"
                value={value.to_string()}
                {placeholder}
                {oninput}
                autocomplete="off"
                spellcheck="false"
            />
        </label>
    }
}

/// Builds a file name such as `assignment-week-1.txt` from a prefix and a title such as `Week 1`.
pub(super) fn file_name(prefix: &str, title: &str, extension: &str) -> String {
    let symbol_to_space = |c: char| if c.is_alphanumeric() { c } else { ' ' };
    let title: String =
        title.to_lowercase().chars().take(MAX_FILE_TITLE_CHARS).map(symbol_to_space).collect();

    let words: Vec<&str> = std::iter::once(prefix).chain(title.split_whitespace()).collect();
    format!("{}.{extension}", words.join("-"))
}

/// A section of a dialog, with a title that also names it for screen readers.
pub(super) fn dialog_section(title: &'static str, contents: Html) -> Html {
    html! { <div class="group" role="group" aria-label={title}><h3>{ title }</h3>{ contents }</div> }
}

/// A labeled `<select>` that reports the index of the selected option.
pub(super) fn select_field(
    label: &str,
    options: &[&str],
    selected: usize,
    on_select: Callback<usize>,
) -> Html {
    let onchange = on_select.reform(selected_index);
    let option = |(index, text): (usize, &&str)| {
        html! { <option key={index} selected={index == selected}>{ text.to_string() }</option> }
    };

    html! {
        <label class="field">
            <span>{ label.to_string() }</span>
            <select {onchange}>{ for options.iter().enumerate().map(option) }</select>
        </label>
    }
}
