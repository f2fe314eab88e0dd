//! The inspector's tables for a node that runs a program, which show its memory, its timers, and
//! the data on its disk.

use std::sync::Arc;

use kvorum_determinism::text::counts::counted;
use kvorum_determinism::time::Time;
use kvorum_playground::view::{NodeView, ProgramView, excerpt, fields};
use kvorum_render::format::clock::clock_text;
use kvorum_script::Question;
use kvorum_sim::program::ProgramValue;
use yew::{Html, html};

use crate::features::details::causes::why_button;
use crate::ui::session::Session;

const MAX_ROWS: usize = 100;

// Longer names and values are cut off.
const MAX_NAME_CHARS: usize = 40;
const MAX_VALUE_CHARS: usize = 300;

/// The *Memory* and *Timers* tables if the node's memory is known, and the *Saved on disk* table.
pub(super) fn tables(session: &Session, node: &NodeView, program: &ProgramView) -> Html {
    // Skip the fields that hold Raft's state, because the inspector already shows those.
    let other_fields =
        node.memory.iter().flat_map(fields).filter(|(name, _)| !program.parts.covers(name));
    let mut memory_rows = other_fields.map(|(name, data)| {
        let question = Question::Field(node.id.0, name.to_string());
        let subject = format!("{} on {}", excerpt(name, MAX_NAME_CHARS), node.id);
        let button = why_button(session, question, &subject);
        row(name, html! { <>{ value_excerpt(data) }{ button }</> })
    });

    let mut timer_rows = program.timers.iter().map(|(name, at): &(Arc<str>, Time)| {
        row(name, html! { { format!("fires at {}", clock_text(*at)) } })
    });

    let saved: Vec<(&str, &ProgramValue)> = match &program.saved {
        // A value without fields, such as a number, gets a single row.
        Some(data) if fields(data).is_empty() => vec![("data", data)],
        saved => saved.iter().flat_map(fields).map(|(name, data)| (&**name, data)).collect(),
    };
    let mut saved_rows = saved.iter().map(|(name, data)| row(name, value_excerpt(data)));

    html! {
        <>
            if node.memory.is_some() {
                { table("Memory", "no other fields", &mut memory_rows) }
                { table("Timers", "none set", &mut timer_rows) }
            }
            { table("Saved on disk", "nothing", &mut saved_rows) }
        </>
    }
}

/// A table of up to `MAX_ROWS` rows, whose caption says so if there are more.
fn table(
    caption: &'static str,
    empty_text: &'static str,
    rows: &mut dyn Iterator<Item = Html>,
) -> Html {
    let shown_rows: Vec<Html> = rows.take(MAX_ROWS).collect();
    let has_more = rows.next().is_some();
    let limit_note = if has_more { Some(format!(" (first {MAX_ROWS})")) } else { None };

    html! {
        <table class="table program-data">
            <caption>{ caption }{ limit_note }</caption>
            <tbody>
                if shown_rows.is_empty() {
                    <tr><td>{ empty_text }</td></tr>
                } else {
                    { for shown_rows }
                }
            </tbody>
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

/// Shows the start of a value. If that cuts off a list, it also says how long the list is.
fn value_excerpt(data: &ProgramValue) -> Html {
    let text = excerpt(data, MAX_VALUE_CHARS);
    let is_cut_off = text.ends_with('…');
    let length = match data.as_list() {
        Some(items) if is_cut_off => {
            Some(html! { <small>{ counted(items.len() as u64, "element", "elements") }</small> })
        }
        _ => None,
    };

    html! { <><code translate="no">{ text }</code>{ length }</> }
}
