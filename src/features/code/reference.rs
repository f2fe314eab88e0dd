//! A short reference for the API that programs use, which ends the report below the editor.

use yew::{Html, html};

use crate::ui::widgets::text::marked_text::formatted_text;

const PARAGRAPHS: [&str; 6] = [
    "Kvorum calls `start(node)`, `timer(node, name)`, `receive(node, from, msg)` and \
     `request(node, id, op)`.",
    "`this` holds the node's in-memory state. `node.save(data)` writes to disk, and `start` \
     can read the data back from `node.saved`.",
    "`node.send(to, msg)` sends a message to another node's `receive`. `node.setTimer(name, \
     ms)` calls `timer` once, unless you reset it or call `node.stopTimer(name)` first.",
    "`node.id` is this node's name, and `node.peers` lists the others. `node.now` is its clock \
     in milliseconds, and `node.random()` returns a number between 0 and 1.",
    "`op` is `{ type, key, value, from }`. Respond with `node.reply(id, before)`, where \
     `before` is the key's previous value, or with `node.redirect(id, to)`.",
    "`node.log(…)` prints a line here. To send a request, click “You” in the cluster view.",
];

pub(super) fn api_reference() -> Html {
    html! {
        <details>
            <summary>{ "API reference" }</summary>
            { for PARAGRAPHS.map(|text| html! { <p>{ formatted_text(text) }</p> }) }
        </details>
    }
}
