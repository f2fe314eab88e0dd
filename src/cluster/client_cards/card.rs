//! A client's card: its name, what it believes, its latest request, and its buttons.

use std::rc::Rc;

use kvorum_playground::view::{ActivityView, BeliefView, ClientButton, ClientView, Status, Tone};
use kvorum_render::content::client_cards::{
    Connection, Face, OUTDATED, activity_line, belief_line, marked_state, request_line, status_word,
};
use kvorum_render::format::columns::columns;
use kvorum_render::format::words::side_letter;
use kvorum_render::geometry::client_row::ClientCardForm;
use kvorum_render::geometry::layout::Rect;
use kvorum_sim::cluster::ActorAction;
use yew::{Callback, Html, MouseEvent, Properties, component, html};

use super::{CardControls, action_for, lifecycle_actions};
use crate::browser::focus;
use crate::cluster::cards::buttons::on_single_click;
use crate::model::layout::main_view::Popup;
use crate::ui::widgets::icons::{self, icon};
use crate::ui::widgets::permit::Permit;

// Estimated widths in pixels, for deciding which buttons fit without measuring the DOM.
const PADDING_AND_MENU_WIDTH: f64 = 56.0;
const ACTIVITY_WIDTH: f64 = 210.0;
const BUTTON_CHAR_WIDTH: f64 = 8.0;
const BUTTON_PADDING: f64 = 24.0;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) client: Rc<ClientView>,
    /// The client's position among all of them.
    pub(crate) position: usize,
    pub(crate) rect: Rect,
    pub(crate) form: ClientCardForm,
    pub(crate) connection: Connection,
    /// Whether the current caption is about the client.
    pub(crate) is_highlighted: bool,
    pub(crate) controls: Option<CardControls>,
}

impl Props {
    /// Whether the client has nothing to show yet, so that even a low card has room for buttons.
    fn is_idle(&self) -> bool {
        let client = &self.client;
        client.belief.is_none() && client.routine.is_none() && client.activity.is_none()
    }

    /// The first few of the client's buttons. All of them are in its menu too.
    fn fitting_buttons(&self) -> impl Iterator<Item = &ClientButton> {
        let mut room = self.rect.width - PADDING_AND_MENU_WIDTH;
        if self.form != ClientCardForm::Tall && !self.is_idle() {
            room -= ACTIVITY_WIDTH;
        }

        self.client.buttons.iter().take_while(move |button| {
            room -= columns(&button.label) as f64 * BUTTON_CHAR_WIDTH + BUTTON_PADDING;
            room >= 0.0
        })
    }
}

#[component]
pub(crate) fn ClientCard(props: &Props) -> Html {
    let client = &props.client;
    let controls = props.controls.as_ref().filter(|_| !client.is_real);
    let belief = belief_line(client);
    let is_outdated = belief.as_ref().is_some_and(|belief| !belief.is_true);
    let side = match props.connection {
        Connection::Side(side) => Some(side_letter(side).to_string()),
        Connection::Everyone | Connection::Partial | Connection::Nobody => None,
    };

    html! {
        <section
            class="client-card"
            role="group"
            aria-label={client.name.clone()}
            aria-description={client.routine.clone()}
            style={props.rect.style()}
            data-client-card={client.name.clone()}
            data-form={form_attribute(props.form)}
            data-status={status_word(client.status)}
            data-side={side}
            data-named={props.is_highlighted.then_some("")}
        >
            <div class="client-head">
                { face(client, props.position) }
                <b class="client-name" translate="no" title={client.name.clone()}>
                    { &client.name }
                </b>
                <span class="client-status">{ status_word(client.status) }</span>
                if let Some(controls) = controls { { lifecycle_buttons(client, controls) } }
            </div>
            { belief_paragraph(client, belief) }
            <div class="client-foot">
                { activity_line(client).as_ref().map(activity_paragraph).unwrap_or_default() }
                if let Some(controls) = controls {
                    <div class="client-buttons">
                        { for props.fitting_buttons().map(|it| routine_button(client, it, controls)) }
                        { menu_button(client, controls) }
                    </div>
                }
            </div>
            if is_outdated { <span class="client-outdated">{ OUTDATED }</span> }
            if let Some(label) = props.connection.label() {
                <span class="client-connection">{ label }</span>
            }
        </section>
    }
}

/// The client's initial in its own shape. It's decoration, so the name has to be nearby.
pub(crate) fn face(client: &ClientView, position: usize) -> Html {
    let face = Face::of(client, position);
    html! {
        <span
            class="face"
            aria-hidden="true"
            translate="no"
            data-square={face.is_square.then_some("")}
            data-hollow={face.is_hollow.then_some("")}
        >
            { face.initial }
        </span>
    }
}

fn form_attribute(form: ClientCardForm) -> &'static str {
    match form {
        ClientCardForm::Tall => "tall",
        ClientCardForm::Low => "low",
        ClientCardForm::Small => "small",
    }
}

/// What the client believes, or else what it has sent or is meant to do.
pub(super) fn belief_paragraph(client: &ClientView, belief: Option<BeliefView>) -> Html {
    let request =
        request_line(client).map(|text| BeliefView { lead: "", text: text.into(), is_true: true });
    let belief = belief.or(request);
    let Some(BeliefView { lead, text, is_true }) = belief else {
        let is_idle = !client.is_real && client.status != Status::Down;
        let text = client.routine.clone().or_else(|| is_idle.then(|| "Idle".to_string()));
        return html! { <p class="client-belief" title={text.clone()}><span>{ text }</span></p> };
    };

    html! {
        <p
            class="client-belief"
            title={format!("{lead}{text}")}
            data-outdated={(!is_true).then_some("")}
        >
            { lead }
            <b translate="no">{ text }</b>
        </p>
    }
}

pub(super) fn activity_paragraph(activity: &ActivityView) -> Html {
    let tone = match activity.tone {
        Tone::Waiting => "waiting",
        Tone::Success => "success",
        Tone::Failure => "failure",
    };
    let title = format!("{} {}", activity.request, activity.state);

    html! {
        <p class="client-activity" title={title.trim().to_string()} translate="no">
            <span>{ &activity.request }</span>
            <span data-tone={tone}>{ marked_state(activity) }</span>
        </p>
    }
}

/// *Pause* and *Kill*, or what undoes them. A narrow card shows an icon for the longer labels.
fn lifecycle_buttons(client: &ClientView, controls: &CardControls) -> Html {
    let button = |(label, action): (&'static str, ActorAction)| {
        let path = match label {
            "Pause" => Some(icons::PAUSE),
            "Resume" => Some(icons::PLAY),
            _ => None,
        };
        // *Kill* turns into *Restart* in place, so that it keeps the focus.
        let key = if path.is_some() { "pause" } else { "power" };
        let action = action_for(client, action)?;
        let onclick = on_single_click(&controls.on_action, &action);
        let name = format!("{label} {}", client.name);

        Some(html! {
            <Permit {key} {action}>
                <button
                    type="button"
                    class="power"
                    aria-label={name.clone()}
                    title={name}
                    {onclick}
                >
                    <span>{ path.map(icon) }<span>{ label }</span></span>
                </button>
            </Permit>
        })
    };

    let buttons: Html = lifecycle_actions(client.status).into_iter().filter_map(button).collect();
    html! { <div class="client-buttons">{ buttons }</div> }
}

fn routine_button(client: &ClientView, button: &ClientButton, controls: &CardControls) -> Html {
    let on_click = on_single_click(&controls.on_action, &button.action);
    let menu_selector = format!("#{}", menu_button_id(client));
    let onclick = Callback::from(move |click: MouseEvent| {
        // The button may be about to disappear, which would lose a keyboard user's place.
        let is_from_keyboard = click.detail() == 0;
        if is_from_keyboard {
            focus::set(&menu_selector);
        }
        on_click.emit(click);
    });

    html! {
        <Permit action={button.action.clone()}>
            <button
                type="button"
                class="power"
                aria-label={format!("{} as {}", button.label, client.name)}
                {onclick}
            >
                <span>{ &button.label }</span>
            </button>
        </Permit>
    }
}

fn menu_button_id(client: &ClientView) -> String {
    format!("client-more-{}", client.id.0)
}

fn menu_button(client: &ClientView, controls: &CardControls) -> Html {
    let label = format!("Actions for {}", client.name);
    let menu = Some(Popup::Client(client.id));
    let is_open = controls.opened == menu;

    html! {
        <button
            type="button"
            class="mini"
            id={menu_button_id(client)}
            aria-label={label.clone()}
            title={label}
            aria-expanded={is_open.to_string()}
            onclick={controls.on_open.reform(move |_| if is_open { None } else { menu })}
        >
            { icon(icons::MORE) }
        </button>
    }
}
