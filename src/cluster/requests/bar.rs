//! The bar below the stage that sends requests: a key, a value, *Set* and *Get*, and the latest
//! answer.
//!
//! The bar is always rendered, so its contents stay when a drawer opens. The styles hide it where
//! it has no use.

use kvorum_playground::view::RequestTraceView;
use kvorum_raft::NodeId;
use web_sys::{KeyboardEvent, MouseEvent, SubmitEvent};
use yew::{
    Callback, Html, Properties, UseStateHandle, component, html, use_effect_with, use_state,
    use_state_eq,
};

use super::draft::{Draft, Field, Verb, edit, sample_request, send};
use super::options::options;
use crate::browser::{deferred, focus, page};
use crate::cluster::requests::response::answer;
use crate::model::Event;
use crate::model::layout::panels::{PanelMessage, Sheet};
use crate::model::startup::StorageKey;
use crate::ui::session::Session;
use crate::ui::widgets::events::set_state;
use crate::ui::widgets::icons::{self, icon};
use crate::ui::widgets::permit::Permit;
use crate::ui::widgets::text::marked_text::problem_text;

/// The same as in `styles/cluster/request-bar.css`.
const ROOM_FOR_OPTIONS: &str = "(min-width: 1200px)";

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) nodes: Vec<NodeId>,
    pub(crate) latest: Option<RequestTraceView>,
    /// The node that has received it last.
    pub(crate) latest_node: Option<NodeId>,
    /// Whether the cluster is paused, and no caption says so.
    pub(crate) is_paused: bool,
    /// Whether nodes run a program.
    pub(crate) has_programs: bool,
    /// Whether a wide screen shows the options without a click on *More*.
    pub(crate) has_options: bool,
    /// Whether the deferred module, which has the options, is loaded.
    pub(crate) is_loaded: bool,
    /// Whether the example would overwrite a key of a store.
    pub(crate) is_example_harmful: bool,
}

#[component]
pub(crate) fn RequestBar(props: &Props) -> Html {
    let draft = use_state(|| Draft::first(&props.session.page().visit));
    // Programs of an observed cluster speak Maelstrom's protocol. Which kind it is becomes known
    // after the first render.
    let has_numbers = props.has_programs && props.session.observed().is_some();
    use_effect_with((has_numbers, props.is_example_harmful), {
        let draft = draft.clone();
        move |(has_numbers, is_harmful)| {
            let without_key = Draft { key: String::new(), ..Draft::example(false) };
            if *is_harmful && *draft == Draft::example(false) {
                draft.set(without_key);
            } else if !is_harmful && *draft == without_key || *draft == Draft::example(!has_numbers)
            {
                draft.set(Draft::example(*has_numbers));
            }
        }
    });
    // Until the user chooses, the styles show the options where there is room.
    let has_more = use_state_eq(|| None);
    let (choice, has_options) = (*has_more, props.has_options);
    let is_expanded =
        move || choice.unwrap_or_else(|| has_options && page::media_matches(ROOM_FOR_OPTIONS));
    let on_more = set_state(&has_more).reform(move |_: MouseEvent| {
        deferred::ask();
        Some(!is_expanded())
    });
    let onsubmit = send(&props.session, &draft, Verb::Set)
        .reform(|event: SubmitEvent| event.prevent_default());
    let on_get = send(&props.session, &draft, Verb::Get);
    let close = props.session.sender().reform(|()| {
        focus::set(".stage");
        PanelMessage::CloseSheet(Sheet::Request)
    });
    let on_close = close.reform(|_| ());
    let onkeydown = close_on_escape(close);
    let shows_options = has_more.unwrap_or(props.has_options) && props.is_loaded;
    let latest_answer =
        props.latest.as_ref().map(|request| answer(request, props.latest_node, props.is_paused));
    let problem = draft.problem.as_ref().map(|(_, text)| text.as_str());
    html! {
        <form
            class="request-bar"
            aria-label="Your request"
            {onsubmit}
            {onkeydown}
            novalidate=true
            data-more={(*has_more == Some(true)).then_some("")}
            data-options={has_more.unwrap_or(props.has_options).then_some("")}
        >
            { text_field(&props.session, &draft, Field::Key) }
            { text_field(&props.session, &draft, Field::Value) }
            <Permit action={sample_request(Verb::Set)}>
                <button type="submit" class="button primary">{ "Set" }</button>
            </Permit>
            <Permit action={sample_request(Verb::Get)}>
                <button type="button" class="button" onclick={on_get}>{ "Get" }</button>
            </Permit>
            { more_button(is_expanded(), on_more) }
            <button
                type="button"
                class="button request-close"
                aria-label="Close"
                onclick={on_close}
            >
                { "✕" }
            </button>
            <div class="request-options">
                if shows_options && draft.comparing {
                    { text_field(&props.session, &draft, Field::Expected) }
                }
                if shows_options {
                    { options(&props.session, &props.nodes, props.has_programs, &draft) }
                }
            </div>
            <div class="request-latest" role="status">{ latest_answer }</div>
            <p class="problem" id="request-problem" role="alert">{ problem_text(problem) }</p>
        </form>
    }
}

fn close_on_escape(close: Callback<()>) -> Callback<KeyboardEvent> {
    Callback::from(move |event: KeyboardEvent| {
        if event.key() == "Escape" {
            // Otherwise the key would also leave a lesson.
            event.prevent_default();
            close.emit(());
        }
    })
}

fn more_button(is_expanded: bool, onclick: Callback<MouseEvent>) -> Html {
    html! {
        <button
            type="button"
            class="button request-more"
            aria-label="More"
            title="Delete a key, compare-and-set, or choose the client and node"
            aria-expanded={is_expanded.to_string()}
            {onclick}
        >
            { icon(icons::MORE) }
        </button>
    }
}

fn text_field(session: &Session, draft: &UseStateHandle<Draft>, field: Field) -> Html {
    let session = session.clone();
    let oninput = edit(draft, move |draft, text| {
        draft.set_text(field, text);
        session.send(Event::Store(StorageKey::Typed, draft.to_stored()));
    });
    let is_wrong = draft.problem.as_ref().is_some_and(|(wrong, _)| *wrong == Some(field));
    let id = field.id();
    let value = draft.text(field).to_string();
    html! {
        <div class="field" data-field={id}>
            <label for={id}>{ field.label() }</label>
            <input
                type="text"
                {id}
                {value}
                {oninput}
                placeholder={id}
                autocomplete="off"
                autocapitalize="off"
                spellcheck="false"
                aria-invalid={is_wrong.to_string()}
                aria-describedby={is_wrong.then_some("request-problem")}
            />
        </div>
    }
}
