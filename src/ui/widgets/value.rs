//! Shows a value from a node's store, marked with its state, such as applied or out of date.

use kvorum_playground::view::{MAX_EXCERPT_CHARS, excerpt};
use kvorum_render::format::columns::{has_right_to_left, truncate_to_columns};
use yew::{Html, html};

/// No card or cell has room for more of a value than this.
const MAX_COLUMNS: usize = 40;
const MAX_TOOLTIP_CHARS: usize = 4 * MAX_EXCERPT_CHARS;

/// Renders a value, or a dash if the key has none. The stylesheet reads `state`, and
/// `state_description` puts it in words for the tooltip and for screen readers.
pub(crate) fn store_value(
    text: Option<&str>,
    state: &'static str,
    state_description: &'static str,
) -> Html {
    let visible_text =
        text.map_or("–".to_string(), |text| truncate_to_columns(text, MAX_COLUMNS));
    let tooltip_text = excerpt(&text.unwrap_or("no value"), MAX_TOOLTIP_CHARS);
    let state_suffix = if state_description.is_empty() {
        String::new()
    } else {
        format!(" ({state_description})")
    };

    html! {
        <span
            class="pair-value"
            dir={dir_attribute(&tooltip_text)}
            data-state={state}
            title={format!("{tooltip_text}{state_suffix}")}
        >
            <span translate="no">{ visible_text }</span>
            <span class="hidden">{ state_suffix }</span>
        </span>
    }
}

/// The `dir` attribute that makes the browser cut off the end of an Arabic or Hebrew text rather
/// than its beginning. Other texts don't get one, which spares the browser from inspecting them.
pub(crate) fn dir_attribute(text: &str) -> Option<&'static str> {
    has_right_to_left(text).then_some("auto")
}
