//! Small controls that several parts of *Code* mode share.

use yew::{Callback, Html, MouseEvent, html};

pub(super) fn toolbar_button(
    label: &'static str,
    title: &'static str,
    onclick: Callback<MouseEvent>,
) -> Html {
    html! { <button type="button" class="button text compact" {onclick} {title}>{ label }</button> }
}

/// Browsers ignore the `selected` attribute on an option that the user has touched, so the key
/// makes Yew replace the element whenever `selected` changes.
pub(super) fn select_option(id: &str, label: &str, selected: bool) -> Html {
    html! { <option key={format!("{id} {selected}")} {selected}>{ label }</option> }
}

/// A button that jumps to a line of the program.
pub(super) fn line_button(line: u32, on_go_to_line: &Callback<u32>) -> Html {
    labeled_line_button(line, &format!("line {line}"), on_go_to_line)
}

pub(super) fn labeled_line_button(line: u32, label: &str, on_go_to_line: &Callback<u32>) -> Html {
    let onclick = on_go_to_line.reform(move |_: MouseEvent| line);
    html! { <button type="button" class="place" {onclick}>{ label }</button> }
}
