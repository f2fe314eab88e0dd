//! A key in the view *Data*: its value on each node, and the requests about it.

use std::rc::Rc;

use kvorum_playground::Input;
use kvorum_raft::NodeId;
use kvorum_raft::store::{ClientId, Command, Key, LimitError, Value};
use kvorum_render::content::Staleness;
use kvorum_render::content::table::{Cell, Row};
use kvorum_script::Question;
use kvorum_sim::cluster::{Action, Consistency, Operation};
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlInputElement, InputEvent, KeyboardEvent, SubmitEvent};
use yew::{
    Html, NodeRef, Properties, UseStateHandle, component, html, use_effect_with, use_node_ref,
    use_state_eq,
};

use crate::browser::focus;
use crate::model::Event;
use crate::ui::session::Session;
use crate::ui::widgets::events::{callback, field_value, set_state};
use crate::ui::widgets::permit::Permit;
use crate::ui::widgets::value::value;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) session: Session,
    pub(super) row: Row,
    pub(super) nodes: Rc<[NodeId]>,
    pub(super) is_marked: bool,
}

#[component]
pub(super) fn DataRow(props: &Props) -> Html {
    let Row { key, cells, .. } = &props.row;
    // The new value, while it is being typed.
    let draft = use_state_eq(|| None::<String>);
    let element = use_node_ref();
    use_effect_with((element.clone(), props.is_marked), |(element, is_marked)| {
        if let Some(row) = element.cast::<Element>().filter(|_| *is_marked) {
            row.scroll_into_view_with_bool(false);
        }
    });
    use_effect_with((element.clone(), draft.is_some()), |(element, _)| {
        if let Some(field) = part_of::<HtmlInputElement>(element, "input") {
            let _ = field.focus();
            field.select();
        }
    });
    html! {
        <tr ref={element.clone()} data-marked={props.is_marked.then_some("")}>
            <th scope="row" translate="no" dir="auto" title={key.clone()}>{ key }</th>
            { for props.nodes.iter().zip(cells).map(|(node, content)| cell(props, *node, content)) }
            <td>
                { Key::new(key.as_str()).ok().map(|key| requests(props, key, &draft, &element)) }
            </td>
        </tr>
    }
}

fn part_of<T: JsCast>(row: &NodeRef, selector: &str) -> Option<T> {
    row.cast::<Element>()?.query_selector(selector).ok()??.dyn_into().ok()
}

fn cell(props: &Props, node: NodeId, cell: &Cell) -> Html {
    let (applied, staleness, waiting) = match cell {
        Cell::Down => return html! { <td class="quiet">{ "down" }</td> },
        Cell::Unknown => return html! { <td class="quiet">{ "not seen" }</td> },
        Cell::Known { value, staleness, waiting } => (value.as_deref(), staleness, waiting),
    };
    let (state, words) = match staleness {
        Staleness::Current if applied.is_none() => ("absent", ""),
        Staleness::Current => ("applied", ""),
        Staleness::OutOfDate => ("stale", "behind"),
        Staleness::Differs => ("differs", "differs from other nodes"),
    };
    let key = props.row.key.clone();
    let description = format!("Why does {key} have this value on {node}?");
    let onclick = props
        .session
        .sender()
        .reform(move |_| Event::Why(node, Question::Key(node.0, key.clone())));
    let waiting =
        waiting.as_ref().map(|text| value(text.as_deref(), "waiting", "not committed here"));
    html! {
        <td>
            <button type="button" class="data-cell" title={description} {onclick}>
                { value(applied, state, words) }
                { waiting }
            </button>
        </td>
    }
}

fn request(operation: Operation) -> Action {
    Action::Request { client: ClientId::YOU, operation, via: None }
}

fn set(key: &Key, text: &str) -> Result<Action, LimitError> {
    Ok(request(Operation::Write(Command::Set { key: key.clone(), value: Value::new(text)? })))
}

/// *Get*, *Set* and *Delete*. The first click on *Set* opens a field, and the second sends it.
fn requests(
    props: &Props,
    key: Key,
    draft: &UseStateHandle<Option<String>>,
    row: &NodeRef,
) -> Html {
    let button = |verb: &'static str, operation| {
        let action = request(operation);
        let onclick = props.session.on_click(Input::Act(action.clone()));
        html! {
            <Permit {action}>
                <button
                    type="button"
                    class="button compact"
                    hidden={draft.is_some()}
                    aria-label={format!("{verb} {key}")}
                    {onclick}
                >
                    { verb }
                </button>
            </Permit>
        }
    };
    let close = callback((draft.clone(), row.clone()), |(draft, row), ()| {
        focus::restore(part_of(row, "[type=submit]"));
        draft.set(None);
    });
    let latest = props.row.latest.clone().unwrap_or_default();
    let handles = (props.session.clone(), key.clone(), draft.clone(), close.clone());
    let onsubmit = callback(handles, move |(session, key, draft, close), event: SubmitEvent| {
        event.prevent_default();
        match draft.as_deref().map(|text| set(key, text)) {
            // A field drops line breaks, and of a program's long value the page has only an
            // excerpt.
            None if latest.contains(['\n', '\r', '…']) => draft.set(Some(String::new())),
            None => draft.set(Some(latest.clone())),
            Some(Err(limit)) => session.show_error(&limit),
            Some(Ok(action)) => {
                close.emit(());
                session.send(Input::Act(action));
            }
        }
    });
    let onkeydown = callback(close, |close, event: KeyboardEvent| {
        if event.key() == "Escape" {
            // Otherwise the key would also leave a lesson.
            event.prevent_default();
            close.emit(());
        }
    });
    let oninput = set_state(draft).reform(|event: InputEvent| Some(field_value(event)));
    let read = Operation::Read { key: key.clone(), consistency: Consistency::default() };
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
            { button("Get", read) }
            <Permit
                action={set(&key, "").ok()}
            >
                <button type="submit" class="button compact" aria-label={format!("Set {key}")}>
                    { "Set" }
                </button>
            </Permit>
            { button("Delete", Operation::Write(Command::Delete { key: key.clone() })) }
        </form>
    }
}
