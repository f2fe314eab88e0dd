//! The popups for messages in flight.
//!
//! A message's card shows its fields and lets the user drop, deliver, duplicate, or delay it. The
//! list of all messages is another way to open a card, for users who can't point at a message.
//!
//! The card doesn't follow its message, because its buttons would move out from under the pointer.
//! Instead, the renderer circles the message and draws a line from it to the card.

use std::rc::Rc;

use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::view::MessageDetail;
use kvorum_render::content::explanations;
use kvorum_render::format::clock::clock_text;
use kvorum_render::format::durations::span;
use kvorum_render::geometry::Point;
use kvorum_render::geometry::layout::{Layout, Rect};
use kvorum_sim::cluster::{Action, MessageAction, MessageId, MessageRef};
use yew::{
    Callback, Html, Properties, UseStateHandle, component, html, use_effect_with, use_memo,
    use_state_eq,
};

use crate::browser::preferences::wants_less_motion;
use crate::browser::{dom, focus, viewport};
use crate::model::layout::main_view::Popup;
use crate::ui::frame_context::{FrameContext, MarkedMessage};
use crate::ui::session::Session;
use crate::ui::widgets::events::{field_value, set_state};
use crate::ui::widgets::permit::Permit;
use crate::ui::widgets::popup::{POPUP_SELECTOR, place_popup, popup_head, popup_key_handler};
use crate::ui::widgets::text::marked_text::formatted_text;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) frame: FrameContext,
    pub(crate) layout: Rc<Layout>,
    pub(crate) message: MessageDetail,
    pub(crate) on_action: Callback<Action>,
    pub(crate) on_close: Callback<()>,
}

// The card's size in pixels.
const CARD_WIDTH: f64 = 312.0;
/// The room that a card gets until it turns out to need more.
const USUAL_HEIGHT: f64 = 366.0;

/// The width and height of the area around a message that its card shouldn't cover.
const MESSAGE_CLEARANCE: (f64, f64) = (36.0, 36.0);

const DEFAULT_DELAY: Duration = Duration::from_millis(50);
const MIN_DELAY: Duration = Duration::from_millis(1);
const MAX_DELAY: Duration = Duration::from_secs(600);

const MAX_LISTED_MESSAGES: usize = 40;

/// Renders the popup that explains a message and lets the user interfere with it.
#[component]
pub(crate) fn MessageCard(props: &Props) -> Html {
    let id = props.message.id;
    let typed_delay = use_state_eq(|| DEFAULT_DELAY.as_millis().to_string());

    // Open fields, long entries, and a projector's text all make the card taller.
    let height = use_state_eq(|| USUAL_HEIGHT);
    let fit_content = {
        let height = height.setter();
        Callback::from(move |()| height.set(content_height().max(USUAL_HEIGHT)))
    };
    use_effect_with(id, {
        let fit_content = fit_content.clone();
        move |_| fit_content.emit(())
    });

    // The position and explanation are memoized so that they don't change as the message moves on.
    let position =
        use_memo((id, Rc::clone(&props.layout), *height), |_| card_position(props, *height));
    let (style, anchor) = (*position).clone();
    let explanation = use_memo(id, |_| explain_message(props));

    // Have the renderer connect the message to this card for as long as the card is open.
    use_effect_with((id, anchor), {
        let frame = props.frame.clone();
        move |&(message, anchor)| {
            frame.change(|rendered| {
                rendered.marked_message = Some(MarkedMessage { message, anchor })
            });
            move || frame.change(|rendered| rendered.marked_message = None)
        }
    });

    // Focus *Drop*. When the message ends, its actions disappear and only *Close* is left.
    use_effect_with((id, props.message.has_ended()), |&(_, has_ended)| {
        focus_first(if has_ended { "button" } else { ".fault-buttons button" })
    });

    html! {
        <section
            class="popup menu fault-card"
            role="dialog"
            aria-label={format!("Message m{id}")}
            aria-describedby="explanation"
            {style}
            onkeydown={popup_key_handler(&props.on_close)}
        >
            { popup_head(&props.message.title(), &props.on_close) }
            <small>{ format!("m{id}: {}", route(&props.session, &props.message)) }</small>
            <p id="explanation" class="explanation">
                { explanation.as_deref().map(formatted_text) }
            </p>
            { delivery_progress(&props.message) }
            { fields(&props.message, &fit_content) }
            if !props.message.has_ended() { { action_buttons(props, &typed_delay) } }
        </section>
    }
}

/// A message's sender and receiver, as in `Ada → n2`.
fn route(session: &Session, message: &MessageDetail) -> String {
    let state = session.state();
    format!("{} → {}", state.client_name(message.from), state.client_name(message.to))
}

/// Focuses the first element in the open popup that matches `selector`.
fn focus_first(selector: &str) {
    focus::set(&format!("{POPUP_SELECTOR} {selector}"));
}

/// The height that the open card needs to show everything without scrolling.
fn content_height() -> f64 {
    let Some(card) = dom::find_html(POPUP_SELECTOR) else { return 0.0 };
    let borders = card.offset_height() - card.client_height();
    f64::from(card.scroll_height() + borders + 1) / viewport::font_scale()
}

/// Positions the card beside its message, or near the center of the view if the message isn't
/// visible. Returns the card's CSS and the point on its edge that faces the message.
fn card_position(props: &Props, height: f64) -> (String, Point) {
    let Props { session, frame, layout, message, .. } = props;
    let traffic = frame.borrow().cluster.prepare_traffic(session.traffic());
    let visible_messages = frame.borrow().cluster.position_messages(&traffic, wants_less_motion());

    let (x, y) = match visible_messages.iter().find(|flying| flying.message.id == message.id) {
        Some(flying) => flying.at,
        None => (layout.width / 2.0, layout.height / 2.0),
    };
    place_popup(layout, &Rect::around(x, y, MESSAGE_CLEARANCE), (CARD_WIDTH, height))
}

/// Explains the card's message in plain words. Returns `None` if it's no longer in flight.
fn explain_message(props: &Props) -> Option<String> {
    let in_flight = props.session.traffic().messages;
    let message = in_flight.iter().find(|message| message.id == props.message.id)?;
    Some(explanations::message(&props.message, message))
}

/// Renders a message's fields in a collapsible section, which starts out expanded if the message
/// comes from a user's program.
fn fields(message: &MessageDetail, on_toggle: &Callback<()>) -> Html {
    let is_from_program = message.data.is_some() || message.text.is_some();
    html! {
        <details class="message-fields" open={is_from_program} ontoggle={on_toggle.reform(|_| ())}>
            <summary>{ "Fields" }</summary>
            <dl translate="no">{ for message.rows().iter().map(field_row) }</dl>
            if let Some(text) = message.text.as_ref().filter(|text| !text.json.is_empty()) {
                <code class="message-box message-json" translate="no">{ &text.json }</code>
            }
        </details>
    }
}

fn field_row((name, value): &(String, String)) -> Html {
    html! { <div><dt>{ name }</dt><dd>{ value }</dd></div> }
}

/// Shows when a message was sent and what will become of it. The progress bar has no value here
/// because the renderer updates it on every frame.
fn delivery_progress(message: &MessageDetail) -> Html {
    let arrival_time = clock_text(message.arrives_at);
    let status = match &message.lost {
        None if message.has_ended() => "no longer in flight".to_string(),
        None if message.arrives_at == Time::END => "waiting for you to deliver it".to_string(),
        None if message.is_held() => format!("held until {arrival_time} at the latest"),
        None => format!("arrives at {arrival_time}"),
        Some(reason) => format!("lost in transit: {reason}"),
    };

    html! {
        <p class="passage">
            <progress id="message-progress" max="100" aria-label="Delivery progress" />
            <small>{ format!("sent at {}, {status}", clock_text(message.sent_at)) }</small>
        </p>
    }
}

/// Renders the buttons that act on a message.
fn action_buttons(props: &Props, typed_delay: &UseStateHandle<String>) -> Html {
    let id = MessageId(props.message.id);
    let button = |label: &'static str, title: &'static str, handling| {
        let onclick = props.on_action.reform(move |_| message_action(id, handling));
        html! {
            <Permit action={message_action(id, handling)}>
                <button type="button" class="button compact" {title} {onclick}>{ label }</button>
            </Permit>
        }
    };
    let deliver_title = "Deliver this message immediately, even if it would have been lost";

    html! {
        <div class="row fault-buttons">
            { button("Drop", "Discard this message so that it never arrives", MessageAction::Drop) }
            { button("Deliver now", deliver_title, MessageAction::Deliver) }
            { button("Duplicate", "Send a copy of this message now", MessageAction::Duplicate) }
            { delay_controls(id, typed_delay, &props.on_action) }
        </div>
    }
}

/// Renders the *Delay* button and the input for the number of milliseconds.
fn delay_controls(
    id: MessageId,
    typed_delay: &UseStateHandle<String>,
    on_action: &Callback<Action>,
) -> Html {
    let delay = parse_delay(typed_delay).unwrap_or(DEFAULT_DELAY).clamp(MIN_DELAY, MAX_DELAY);
    let on_delay = on_action.reform(move |_| message_action(id, MessageAction::Delay(delay)));
    let oninput = set_state(typed_delay).reform(field_value);

    html! {
        <Permit action={message_action(id, MessageAction::Delay(DEFAULT_DELAY))}>
            <span class="row delay">
                <button
                    type="button"
                    class="button compact"
                    title="Delay this message by the time you enter"
                    onclick={on_delay}
                >
                    { "Delay" }
                </button>
                <label>
                    <input
                        type="number"
                        class="compact"
                        min="1"
                        max="600000"
                        value={(**typed_delay).clone()}
                        {oninput}
                        aria-label="Delay in milliseconds"
                    />
                    { " ms" }
                </label>
            </span>
        </Permit>
    }
}

/// Parses the delay that the user typed. Returns `None` unless it's a whole number of milliseconds.
fn parse_delay(text: &str) -> Option<Duration> {
    let millis = text.trim().parse().ok()?;
    Some(Duration::from_millis(millis))
}

/// Builds the simulator action that drops, delivers, duplicates, or delays the given message.
fn message_action(id: MessageId, handling: MessageAction) -> Action {
    Action::Message { which: MessageRef::Numbered(id), handling }
}

#[derive(Properties, PartialEq)]
pub(crate) struct ListProps {
    pub(crate) session: Session,
    /// The playground's revision. It's only here to trigger a render when the messages may change.
    pub(crate) revision: u64,
    pub(crate) on_open: Callback<Option<Popup>>,
}

/// Renders a menu of the messages in flight, oldest first. Choosing a message opens its card.
#[component]
pub(crate) fn MessageList(props: &ListProps) -> Html {
    let ListProps { session, on_open, .. } = props;
    let playground = session.shown();
    let (messages, total) = playground.messages(MAX_LISTED_MESSAGES);
    let items: Html = messages.iter().map(|message| list_item(session, message, on_open)).collect();

    let first_button = if messages.is_empty() { "button" } else { ".menu-item" };
    use_effect_with((), move |()| focus_first(first_button));

    let subtitle = if total == 0 {
        "No messages are in flight.".to_string()
    } else if total > MAX_LISTED_MESSAGES {
        format!("Showing the oldest of {total} messages.")
    } else {
        format!("{total} in flight, oldest first.")
    };

    let on_close = on_open.reform(|()| None);
    html! {
        <>
            <div class="menu-back" onclick={on_close.reform(|_| ())} />
            <section
                class="popup menu-list menu message-list"
                role="dialog"
                aria-label="Messages in flight"
                onkeydown={popup_key_handler(&on_close)}
            >
                { popup_head("Messages in flight", &on_close) }
                <small>{ subtitle }</small>
                // The items need their own list. If they shared one with siblings that have no
                // keys, Yew would replace the focused button.
                { items }
            </section>
        </>
    }
}

/// Renders a menu item that says when a message will arrive. Clicking it opens the message's card.
fn list_item(
    session: &Session,
    message: &MessageDetail,
    on_open: &Callback<Option<Popup>>,
) -> Html {
    let MessageDetail { id, arrives_at, .. } = message;

    let time_left = span(arrives_at.since(session.now()));
    let status = if *arrives_at == Time::END {
        // In manual mode, a message doesn't arrive until the user delivers it.
        format!("m{id}, waiting for you")
    } else if message.is_held() {
        format!("m{id}, held for up to another {time_left}")
    } else {
        format!("m{id}, arrives in {time_left}")
    };

    let card = Popup::Message(*id);
    let onclick = on_open.reform(move |_| Some(card));
    html! {
        <button key={*id} type="button" class="menu-item" {onclick}>
            { format!("{} {}", message.title(), route(session, message)) }
            <small>{ status }</small>
        </button>
    }
}
