//! The table that compares two states of a node, field by field.

use kvorum_playground::view::NodeDifference;
use yew::{Html, html};

/// Renders a row for each field that differs, with its two values side by side.
pub(crate) fn difference_table(
    node: &NodeDifference,
    left_heading: &str,
    right_heading: &str,
) -> Html {
    let row = |(field, left, right): &(&'static str, String, String)| {
        html! {
            <tr key={*field}><th scope="row">{ *field }</th><td>{ left }</td><td>{ right }</td></tr>
        }
    };
    // A heading's time goes on its own line, because it doesn't fit beside the label on some
    // screens.
    let with_line_break = |heading: &str| heading.replacen(", ", ",\n", 1);

    html! {
        <table key={node.id.0} class="table difference" data-node={node.id.0.to_string()}>
            <caption>{ node.id.to_string() }</caption>
            <thead>
                <tr>
                    <th scope="col"><span class="hidden">{ "Field" }</span></th>
                    <th scope="col">{ with_line_break(left_heading) }</th>
                    <th scope="col">{ with_line_break(right_heading) }</th>
                </tr>
            </thead>
            <tbody>{ for node.rows.iter().map(row) }</tbody>
        </table>
    }
}
