//! A row of the *Data* view, with a key's value on each node and buttons to get, set, or delete it.

use std::rc::Rc;

use kvorum_playground::Input;
use kvorum_raft::NodeId;
use kvorum_raft::store::{ClientId, Command, Key, LimitError, ShownKey, Value};
use kvorum_render::content::Staleness;
use kvorum_render::content::table::{Cell, Row};
use kvorum_script::Question;
use kvorum_sim::cluster::{Action, Consistency, Operation};
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlInputElement, InputEvent, KeyboardEvent, SubmitEvent};
use yew::{
    Callback, Html, NodeRef, Properties, UseStateHandle, component, html, use_effect_with,
    use_node_ref, use_state_eq,
};

use crate::browser::focus;
use crate::model::Event;
use crate::ui::session::Session;
use crate::ui::widgets::events::{callback, field_value, set_state};
use crate::ui::widgets::permit::Permit;
use crate::ui::widgets::value::store_value;

/// A longer revision, such as one in a restored store, needs a wider column.
const MAX_SHORT_DIGITS: usize = 9;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) session: Session,
    pub(super) row: Row,
    pub(super) nodes: Rc<[NodeId]>,
    pub(super) is_marked: bool,
    /// Whether the table has a column for revisions.
    pub(super) has_revisions: bool,
}

#[component]
pub(super) fn DataRow(props: &Props) -> Html {
    let Row { key, cells, .. } = &props.row;
    // The text in the field for a new value, or `None` while the field is closed.
    let draft = use_state_eq(|| None::<String>);
    let row_ref = use_node_ref();

    use_effect_with((row_ref.clone(), props.is_marked), |(row_ref, is_marked)| {
        if *is_marked && let Some(row) = row_ref.cast::<Element>() {
            let align_to_top = false;
            row.scroll_into_view_with_bool(align_to_top);
        }
    });

    // When the field opens, select its text so that typing replaces it.
    use_effect_with((row_ref.clone(), draft.is_some()), |(row_ref, _)| {
        if let Some(field) = find_in_row::<HtmlInputElement>(row_ref, "input") {
            let _ = field.focus();
            field.select();
        }
    });

    let value_cells =
        props.nodes.iter().zip(cells).map(|(node, cell)| value_cell(props, *node, cell));
    let form = Key::new(key.as_str()).ok().map(|key| request_form(props, &key, &draft, &row_ref));
    let shown_key = ShownKey(key).to_string();

    html! {
        <tr ref={row_ref.clone()} data-marked={props.is_marked.then_some("")}>
            <th scope="row" translate="no" dir="auto" title={shown_key.clone()}>{ shown_key }</th>
            { for value_cells }
            if props.has_revisions { { revision_cell(&props.row) } }
            <td>{ form }</td>
        </tr>
    }
}

fn find_in_row<T: JsCast>(row_ref: &NodeRef, selector: &str) -> Option<T> {
    row_ref.cast::<Element>()?.query_selector(selector).ok()??.dyn_into().ok()
}

/// Shows the value that `node` has applied, and any newer one that's waiting in its log. Clicking
/// the cell asks why the key has this value.
fn value_cell(props: &Props, node: NodeId, cell: &Cell) -> Html {
    let (applied, staleness, waiting) = match cell {
        Cell::Down => return html! { <td class="quiet">{ "down" }</td> },
        Cell::Unknown => return html! { <td class="quiet">{ "not seen" }</td> },
        Cell::Known { value, staleness, waiting } => (value.as_deref(), staleness, waiting),
    };
    let (state, note) = match staleness {
        Staleness::Current if applied.is_none() => ("absent", ""),
        Staleness::Current => ("applied", ""),
        Staleness::OutOfDate => ("stale", "behind"),
        Staleness::Differs => ("differs", "differs from other nodes"),
    };
    let waiting =
        waiting.as_ref().map(|text| store_value(text.as_deref(), "waiting", "not committed here"));

    let key = props.row.key.clone();
    let description = format!("Why does {} have this value on {node}?", ShownKey(&key));
    let onclick = props
        .session
        .sender()
        .reform(move |_| Event::Why(node, Question::Key(node.0, key.clone())));

    html! {
        <td>
            <button type="button" class="data-cell" title={description} {onclick}>
                { store_value(applied, state, note) }
                { waiting }
            </button>
        </td>
    }
}

/// Shows the key's revision and lifetime on the node that has applied the most entries.
fn revision_cell(row: &Row) -> Html {
    let lifetime = row.ttl.map(|ttl| format!("expires after {}", ttl.duration()));
    let digits = row.revision.map(|revision| revision.to_string());
    let is_long = digits.as_ref().is_some_and(|digits| digits.len() > MAX_SHORT_DIGITS);
    html! {
        <td class="data-revision" title={lifetime.clone()} data-long={is_long.then_some("")}>
            { digits }
            if let Some(lifetime) = lifetime {
                <span class="quiet">{ format!(" {lifetime}") }</span>
            }
        </td>
    }
}

fn user_request(operation: Operation) -> Action {
    Action::Request { client: ClientId::YOU, operation, via: None }
}

fn set_request(key: &Key, text: &str) -> Result<Action, LimitError> {
    Ok(user_request(Operation::Write(Command::Set { key: key.clone(), value: Value::new(text)? })))
}

/// The *Get*, *Set*, and *Delete* buttons. *Set* first opens a field for the new value, and the
/// other two buttons are hidden while it's open.
fn request_form(
    props: &Props,
    key: &Key,
    draft: &UseStateHandle<Option<String>>,
    row_ref: &NodeRef,
) -> Html {
    let close_field = callback((draft.clone(), row_ref.clone()), |(draft, row_ref), ()| {
        focus::restore(find_in_row(row_ref, "[type=submit]"));
        draft.set(None);
    });
    let onsubmit = submit_handler(props, key, draft, close_field.clone());
    let onkeydown = callback(close_field, |close_field, event: KeyboardEvent| {
        if event.key() == "Escape" {
            // Otherwise, Escape would also leave the current lesson.
            event.prevent_default();
            close_field.emit(());
        }
    });
    let oninput = set_state(draft).reform(|event: InputEvent| Some(field_value(event)));

    let read = Operation::Read { key: key.clone(), consistency: Consistency::default() };
    let delete = Operation::Write(Command::Delete { key: key.clone() });
    let is_editing = draft.is_some();

    html! {
        <form class="data-requests" {onsubmit}>
            if let Some(text) = &**draft {
                <input
                    type="text"
                    class="compact"
                    aria-label={format!("New value for {key}")}
                    autocapitalize="off"
                    value={text.clone()}
                    {oninput}
                    {onkeydown}
                />
            }
            { request_button(&props.session, "Get", key, read, is_editing) }
            <Permit
                action={set_request(key, "").ok()}
            >
                <button type="submit" class="button compact" aria-label={format!("Set {key}")}>
                    { "Set" }
                </button>
            </Permit>
            { request_button(&props.session, "Delete", key, delete, is_editing) }
        </form>
    }
}

/// Handles *Set*, which opens the field if it's closed, and otherwise sends the value in it.
fn submit_handler(
    props: &Props,
    key: &Key,
    draft: &UseStateHandle<Option<String>>,
    close_field: Callback<()>,
) -> Callback<SubmitEvent> {
    let latest_value = props.row.latest.clone().unwrap_or_default();
    let captured = (props.session.clone(), key.clone(), draft.clone());

    callback(captured, move |(session, key, draft), event: SubmitEvent| {
        event.prevent_default();

        let Some(text) = draft.as_deref() else {
            // Don't offer a value that wouldn't be written back intact. The field drops line
            // breaks, and the app has only an excerpt of a program's long value.
            let is_lossy = latest_value.contains(['\n', '\r', '…']);
            draft.set(Some(if is_lossy { String::new() } else { latest_value.clone() }));
            return;
        };

        match set_request(key, text) {
            Ok(action) => {
                close_field.emit(());
                session.send(Input::Act(action));
            }
            Err(error) => session.show_error(&error),
        }
    })
}

/// A button that sends `operation` as the user's own request.
fn request_button(
    session: &Session,
    verb: &'static str,
    key: &Key,
    operation: Operation,
    hidden: bool,
) -> Html {
    let action = user_request(operation);
    let onclick = session.on_click(Input::Act(action.clone()));

    html! {
        <Permit {action}>
            <button
                type="button"
                class="button compact"
                {hidden}
                aria-label={format!("{verb} {key}")}
                {onclick}
            >
                { verb }
            </button>
        </Permit>
    }
}
