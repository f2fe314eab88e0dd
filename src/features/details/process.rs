//! The inspector's parts for a node of a real cluster: its problems, and the lines that it has
//! printed.

use std::sync::Arc;

use kvorum_determinism::time::Time;
use kvorum_playground::view::ProcessView;
use kvorum_render::format::sentences::sentence;
use yew::{Html, html};

use crate::ui::widgets::text::marked_text::text_with_marks;

pub(super) fn problems(process: &ProcessView) -> Html {
    let problem = |problem: &Arc<str>| {
        html! { <p class="problem">{ text_with_marks(&sentence(problem)) }</p> }
    };
    process.problems.iter().rev().map(problem).collect()
}

pub(super) fn printed(process: &ProcessView) -> Option<Html> {
    let row = |(at, line): &(Time, Arc<str>)| {
        html! {
            <tr>
                <th scope="row">{ at.to_string() }</th>
                <td><code translate="no">{ &**line }</code></td>
            </tr>
        }
    };
    (!process.printed.is_empty()).then(|| {
        html! {
            // It can have the focus, so that the keyboard can scroll it.
            <div class="printed" role="group" tabindex="0" aria-label="Process output">
                <table class="table program-data">
                    <caption>{ "Recent output, newest first" }</caption>
                    <tbody>{ for process.printed.iter().rev().map(row) }</tbody>
                </table>
            </div>
        }
    })
}
