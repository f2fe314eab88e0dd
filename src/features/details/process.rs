//! The inspector's sections for a node in a real cluster, which show its problems and its output.

use std::sync::Arc;

use kvorum_determinism::time::Time;
use kvorum_playground::view::ProcessView;
use kvorum_render::format::sentences::sentence;
use yew::{Html, html};

use crate::ui::widgets::text::marked_text::formatted_text;

/// A paragraph for each of the process's problems, newest first.
pub(super) fn problem_list(process: &ProcessView) -> Html {
    let paragraph = |problem: &Arc<str>| {
        html! { <p class="problem">{ formatted_text(&sentence(problem)) }</p> }
    };
    process.problems.iter().rev().map(paragraph).collect()
}

/// The lines that the process printed recently, or `None` if there aren't any.
pub(super) fn output_table(process: &ProcessView) -> Option<Html> {
    if process.printed.is_empty() {
        return None;
    }

    let row = |(at, line): &(Time, Arc<str>)| {
        html! {
            <tr>
                <th scope="row">{ at.to_string() }</th>
                <td><code translate="no">{ &**line }</code></td>
            </tr>
        }
    };

    Some(html! {
        // The box is focusable so that it can be scrolled with the keyboard.
        <div class="printed" role="group" tabindex="0" aria-label="Process output">
            <table class="table program-data">
                <caption>{ "Recent output, newest first" }</caption>
                <tbody>{ for process.printed.iter().rev().map(row) }</tbody>
            </table>
        </div>
    })
}
