//! A value of the store, marked with its state on one node.

use kvorum_playground::view::{MAX_EXCERPT_CHARS, excerpt};
use kvorum_render::format::columns::{fitted, has_right_to_left};
use yew::{Html, html};

/// No card or cell has room for more letters of a value. Its tooltip has more.
const MAX_COLUMNS: usize = 40;

/// `text` is `None` for a key without a value. `state` is for the styles, and `words` say the same.
pub(crate) fn value(text: Option<&str>, state: &'static str, words: &'static str) -> Html {
    let (whole, note) = (
        excerpt(&text.unwrap_or("no value"), 4 * MAX_EXCERPT_CHARS),
        if words.is_empty() { String::new() } else { format!(" ({words})") },
    );
    html! {
        <span
            class="pair-value"
            dir={direction(&whole)}
            data-state={state}
            title={format!("{whole}{note}")}
        >
            <span translate="no">
                { text.map_or("–".to_string(), |text| fitted(text, MAX_COLUMNS)) }
            </span>
            <span class="hidden">{ note }</span>
        </span>
    }
}

/// The `dir` attribute that makes the browser cut off the end of an Arabic or Hebrew text rather
/// than its beginning. Other texts don't get one, which spares the browser from inspecting them.
pub(crate) fn direction(text: &str) -> Option<&'static str> {
    has_right_to_left(text).then_some("auto")
}
