//! The differences of a node, as a table.

use kvorum_playground::view::NodeDifference;
use yew::{Html, html};

/// Renders a node's differences, with `one` and `other` as the headings of the columns.
pub(crate) fn difference(node: &NodeDifference, one: &str, other: &str) -> Html {
    let row = |(what, mine, theirs): &(&'static str, String, String)| {
        html! {
            <tr key={*what}><th scope="row">{ *what }</th><td>{ mine }</td><td>{ theirs }</td></tr>
        }
    };
    // Put the time on its own line: some screens have no room for it beside the label.
    let head = |words: &str| words.replacen(", ", ",\n", 1);
    html! {
        <table key={node.id.0} class="table difference" data-node={node.id.0.to_string()}>
            <caption>{ node.id.to_string() }</caption>
            <thead>
                <tr>
                    <th scope="col"><span class="hidden">{ "Field" }</span></th>
                    <th scope="col">{ head(one) }</th>
                    <th scope="col">{ head(other) }</th>
                </tr>
            </thead>
            <tbody>{ for node.rows.iter().map(row) }</tbody>
        </table>
    }
}
