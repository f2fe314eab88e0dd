//! The inspector's tables for a node that runs a program: its memory, its saved data and its
//! timers.

use std::sync::Arc;

use kvorum_determinism::text::counts::counted;
use kvorum_determinism::time::Time;
use kvorum_playground::view::{NodeView, ProgramView, excerpt, fields};
use kvorum_render::format::clock::clock_text;
use kvorum_script::Question;
use kvorum_sim::program::ProgramValue;
use yew::{Html, html};

use crate::features::details::causes::why;
use crate::ui::session::Session;

const MAX_ROWS: usize = 100;

/// The maximum number of characters shown of a name and of a value.
const MAX_NAME_CHARS: usize = 40;
const MAX_VALUE_CHARS: usize = 300;

pub(super) fn tables(session: &Session, node: &NodeView, program: &ProgramView) -> Html {
    let id = node.id;
    // The inspector shows the parts of Raft's state in their usual places.
    let memory =
        node.memory.iter().flat_map(fields).filter(|(name, _)| !program.parts.covers(name));
    let memory = memory.map(|(name, data)| {
        let ask = why(
            session,
            Question::Field(id.0, name.to_string()),
            &format!("{} on {id}", excerpt(name, MAX_NAME_CHARS)),
        );
        row(name, html! { <>{ value(data) }{ ask }</> })
    });
    let saved: Vec<(&str, &ProgramValue)> = match &program.saved {
        Some(data) if fields(data).is_empty() => vec![("data", data)],
        saved => saved.iter().flat_map(fields).map(|(name, data)| (&**name, data)).collect(),
    };
    let timer = |(name, at): &(Arc<str>, Time)| {
        row(name, html! { { format!("fires at {}", clock_text(*at)) } })
    };
    let mut saved_rows = saved.iter().map(|(name, data)| row(name, value(data)));
    html! {
        <>
            if node.memory.is_some() {
                { table("Memory", "no other fields", &mut { memory }) }
                { table("Timers", "none set", &mut program.timers.iter().map(timer)) }
            }
            { table("Saved on disk", "nothing", &mut saved_rows) }
        </>
    }
}

fn table(name: &'static str, none: &'static str, rows: &mut dyn Iterator<Item = Html>) -> Html {
    let first: Vec<Html> = rows.take(MAX_ROWS).collect();
    html! {
        <table class="table program-data">
            <caption>{ name }{ rows.next().map(|_| format!(" (first {MAX_ROWS})")) }</caption>
            <tbody>if first.is_empty() { <tr><td>{ none }</td></tr> } else { { for first } }</tbody>
        </table>
    }
}

fn row(name: &str, value: Html) -> Html {
    html! {
        <tr>
            <th scope="row"><code translate="no">{ excerpt(&name, MAX_NAME_CHARS) }</code></th>
            <td>{ value }</td>
        </tr>
    }
}

fn value(data: &ProgramValue) -> Html {
    let text = excerpt(data, MAX_VALUE_CHARS);
    let cut = data.as_list().filter(|_| text.ends_with('…'));
    let length = cut.map(|items| {
        html! { <small>{ counted(items.len() as u64, "element", "elements") }</small> }
    });
    html! { <><code translate="no">{ text }</code>{ length }</> }
}
