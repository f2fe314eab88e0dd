//! The popups for clients: one client's menu, and the list of those that have no room for a card.

use std::rc::Rc;

use kvorum_playground::Input;
use kvorum_playground::director::Demonstration;
use kvorum_playground::view::ClientView;
use kvorum_render::content::client_cards::{
    Connection, OUTDATED, activity_line, belief_line, status_word,
};
use kvorum_render::format::sentences::sentence;
use kvorum_render::format::words::side_letter;
use kvorum_render::geometry::layout::Layout;
use kvorum_sim::cluster::{Action, ActorAction, ActorName};
use web_sys::{HtmlInputElement, SubmitEvent};
use yew::{
    Callback, Html, Properties, component, html, use_effect_with, use_node_ref, use_state_eq,
};

use super::card::{activity_paragraph, belief_paragraph, face};
use super::cuts::{ReachOption, reach_options};
use super::orders::Orders;
use super::{CardControls, Clients, action_for, lifecycle_actions};
use crate::browser::focus;
use crate::model::layout::main_view::Popup;
use crate::ui::session::Session;
use crate::ui::widgets::events::{callback, field_value};
use crate::ui::widgets::permit::Permit;
use crate::ui::widgets::popup::{place_popup, popup_key_handler};
use crate::ui::widgets::text::marked_text::problem_alert;

// The widths and heights in pixels, for finding the popups a place. They scroll if they need more.
const MENU_SIZE: (f64, f64) = (540.0, 280.0);
const LIST_SIZE: (f64, f64) = (300.0, 200.0);

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) clients: Rc<Clients>,
    pub(crate) layout: Rc<Layout>,
    /// The client whose menu is open, or else the list of further clients, is in `opened`.
    pub(crate) controls: CardControls,
}

/// The open popup, over a backdrop that closes it when clicked.
#[component]
pub(crate) fn ClientPopup(props: &Props) -> Html {
    let Props { clients, layout, controls, .. } = props;
    use_effect_with(controls.opened, |_| focus::set(".menu :is(.menu-item, [tabindex])"));

    let (name, place, size, content) = if let Some(Popup::Client(id)) = controls.opened
        && let Some((_, client)) = clients.find(id)
    {
        let place = layout.client_row.place_of(id.into());
        (format!("Menu for {}", client.name), place, MENU_SIZE, menu(props, client))
    } else {
        ("More clients".to_string(), layout.client_row.summary(), LIST_SIZE, list(props))
    };
    let Some(place) = place else { return html! { <div hidden=true /> } };

    let (style, _) = place_popup(layout, place, size);
    let on_close = controls.on_open.reform(|()| None);
    html! {
        <>
            <div class="menu-back" onclick={on_close.reform(|_| ())} />
            <div
                class="popup menu-list menu client-menu"
                role="group"
                aria-label={name}
                {style}
                onkeydown={popup_key_handler(&on_close)}
            >
                { content }
            </div>
        </>
    }
}

/// The clients that have no card, each with what its card would say.
fn list(Props { clients, layout, controls, .. }: &Props) -> Html {
    let item = |(position, client): (usize, &Rc<ClientView>)| {
        let belief = belief_line(client);
        let is_outdated = belief.as_ref().is_some_and(|belief| !belief.is_true);
        let id = client.id;

        html! {
            <li key={id.0}>
                <div class="client-head">
                    { face(client, position) }
                    <b class="client-name" translate="no">{ &client.name }</b>
                    <span class="client-status">{ status_word(client.status) }</span>
                    <span class="client-status">{ clients.connection(client).label() }</span>
                    if !client.is_real {
                        <button
                            type="button"
                            class="button text compact"
                            aria-label={format!("Actions for {}", client.name)}
                            onclick={controls.on_open.reform(move |_| Some(Popup::Client(id)))}
                        >
                            { "Actions…" }
                        </button>
                    }
                </div>
                { belief_paragraph(client, belief) }
                if is_outdated { <p class="problem">{ OUTDATED }</p> }
                { activity_line(client).as_ref().map(activity_paragraph) }
            </li>
        }
    };

    let hidden = clients.all.iter().enumerate().skip(layout.client_row.cards().len());
    html! { <ul role="list" class="client-list" tabindex="0">{ for hidden.map(item) }</ul> }
}

/// A client's menu. What it can do is in one column, and what can happen to it is in the other.
fn menu(props: &Props, client: &Rc<ClientView>) -> Html {
    let demonstrations = demonstration_items(props);

    html! {
        <div class="client-menu-columns">
            <div>
                <Orders
                    session={props.session.clone()}
                    client={Rc::clone(client)}
                    controls={props.controls.clone()}
                />
                if !demonstrations.is_empty() { <h3>{ "Demonstrations" }</h3> }
                { for demonstrations }
            </div>
            <div>
                <h3 translate="no">{ &client.name }</h3>
                { for fault_items(props, client) }
                <RenameForm
                    session={props.session.clone()}
                    name={client.name.clone()}
                    on_close={props.controls.on_open.reform(|()| None)}
                />
            </div>
        </div>
    }
}

/// The items that stop the client, cut it off, undo either, or remove it.
fn fault_items(props: &Props, client: &ClientView) -> Vec<Html> {
    let name = &client.name;
    let item = |(verb, action): (&str, ActorAction)| {
        Some(action_item(&props.controls, &format!("{verb} {name}"), action_for(client, action)?))
    };
    let mut items: Vec<Html> =
        lifecycle_actions(client.status).into_iter().filter_map(item).collect();

    let current = props.clients.connection(client);
    for ReachOption { connection, action } in reach_options(client, &props.clients.sides) {
        let label = match connection {
            _ if connection == current => continue,
            Connection::Everyone => format!("Reconnect {name}"),
            Connection::Side(side) => format!("Put {name} on side {}", side_letter(side)),
            Connection::Partial | Connection::Nobody => format!("Cut off {name}"),
        };
        items.push(action_item(&props.controls, &label, action));
    }

    items.extend(item(("Remove", ActorAction::Remove)));
    items
}

fn demonstration_items(props: &Props) -> Vec<Html> {
    if !props.session.state().offers_demonstrations() {
        return Vec::new();
    }

    let item = |demonstration: Demonstration| {
        let on_choose = props.session.sender().reform(move |()| demonstration);
        closing_item(&props.controls, demonstration.label(), on_choose)
    };
    Demonstration::OF_CLIENTS.map(item).into()
}

pub(super) fn action_item(controls: &CardControls, label: &str, action: Action) -> Html {
    let on_choose = controls.on_action.reform({
        let action = action.clone();
        move |()| action.clone()
    });
    html! { <Permit {action}>{ closing_item(controls, label, on_choose) }</Permit> }
}

/// A menu item that closes the menu, which returns the focus to the button that opened it.
fn closing_item(controls: &CardControls, label: &str, on_choose: Callback<()>) -> Html {
    let onclick = callback(controls.on_open.clone(), move |on_open, _| {
        on_open.emit(None);
        on_choose.emit(());
    });
    html! { <button type="button" class="menu-item" {onclick}>{ label }</button> }
}

#[derive(Properties)]
struct RenameProps {
    session: Session,
    name: String,
    on_close: Callback<()>,
}

/// The callback is new on every render, but it always does the same.
impl PartialEq for RenameProps {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

#[component]
fn RenameForm(props: &RenameProps) -> Html {
    let field = use_node_ref();
    let draft = use_state_eq(|| props.name.clone());
    let problem = use_state_eq(|| None::<String>);

    let onsubmit = {
        let RenameProps { session, name, on_close } = props;
        let captured = (session.clone(), name.clone(), on_close.clone());
        let field = field.clone();
        let problem = problem.setter();
        callback(captured, move |(session, name, on_close), event: SubmitEvent| {
            event.prevent_default();
            let Some(field) = field.cast::<HtmlInputElement>() else { return };
            match rename(session, name, field.value().trim()) {
                Ok(()) => on_close.emit(()),
                Err(reason) => problem.set(Some(reason)),
            }
        })
    };

    html! {
        <form class="client-rename" {onsubmit}>
            <input
                ref={field}
                class="compact"
                aria-label="Name"
                aria-invalid={problem.is_some().then_some("true")}
                autocomplete="off"
                spellcheck="false"
                value={(*draft).clone()}
                oninput={Callback::from(draft.setter()).reform(field_value)}
            />
            <button type="submit" class="button compact">{ "Rename" }</button>
            { problem_alert(problem.as_deref()) }
        </form>
    }
}

/// Renames a client, or returns a sentence that says why that isn't possible.
fn rename(session: &Session, old: &str, new: &str) -> Result<(), String> {
    if old == new {
        return Ok(());
    }

    let parse = |name| ActorName::new(name).map_err(|error| sentence(&error.to_string()));
    let action = ActorAction::Rename(parse(new)?);
    session.apply(Input::Act(Action::Actor { name: parse(old)?, action }))
}
