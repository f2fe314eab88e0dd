//! The card of a message in flight, with its fields and actions, and the list of all messages in
//! flight, for users who can't point at one.
//!
//! The card does not move, so that no button moves away from the pointer. The painter marks its
//! message and draws a line from the message to the card.

use std::rc::Rc;

use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::view::MessageDetail;
use kvorum_render::format::clock::clock_text;
use kvorum_render::format::durations::span;
use kvorum_render::format::explanations;
use kvorum_render::geometry::layout::{Layout, Rect};
use kvorum_sim::cluster::{Action, MessageAction, MessageId, MessageRef};
use web_sys::HtmlInputElement;
use yew::{
    Callback, Html, NodeRef, Properties, component, html, use_effect_with, use_memo, use_node_ref,
};

use crate::browser::focus;
use crate::browser::preferences::wants_less_motion;
use crate::model::layout::main_view::Popup;
use crate::ui::frame_context::{FrameContext, Mark};
use crate::ui::session::Session;
use crate::ui::widgets::dialog::close_button;
use crate::ui::widgets::events::callback;
use crate::ui::widgets::permit::Permit;
use crate::ui::widgets::popup::{PLACE, beside, keys};
use crate::ui::widgets::text::marked_text::text_with_marks;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) frame: FrameContext,
    pub(crate) layout: Rc<Layout>,
    pub(crate) message: MessageDetail,
    pub(crate) on_act: Callback<Action>,
    pub(crate) on_close: Callback<()>,
}

/// Wide enough for the four buttons; the height is the maximum for a message without entries.
const SIZE: (f64, f64) = (288.0, 366.0);

/// The default delay.
const DELAY: Duration = Duration::from_millis(50);

/// The maximum number of messages in the list.
const MAX_LISTED: usize = 40;

#[component]
pub(crate) fn MessageCard(props: &Props) -> Html {
    let MessageDetail { id, from, to, .. } = &props.message;
    let id = *id;
    let delay = use_node_ref();
    let place = use_memo((id, Rc::clone(&props.layout)), |(id, layout)| {
        let motion = props.frame.look().stage.shown(props.session.traffic());
        let drawn = props.frame.look().stage.messages(&motion, wants_less_motion());
        let at = drawn.iter().find(|flying| flying.message.id == *id).map(|flying| flying.at);
        let (x, y) = at.unwrap_or((layout.width / 2.0, layout.height / 2.0));
        beside(layout, &Rect::around(x, y, (36.0, 36.0)), SIZE)
    });
    let sentence = use_memo(id, |id| {
        let mut views = props.session.traffic().messages.into_iter().map(|message| message.view);
        let view = views.find(|message| message.id == *id)?;
        Some(explanations::message(&props.message, &view))
    });
    let (style, anchor) = (place.0.clone(), place.1);
    use_effect_with((id, anchor), {
        let frame = props.frame.clone();
        move |(message, anchor)| {
            let mark = Mark { message: *message, anchor: *anchor };
            frame.change(|rendered| rendered.mark = Some(mark));
            move || frame.change(|rendered| rendered.mark = None)
        }
    });
    // The button that had the focus is gone when the message has ended.
    use_effect_with((id, props.message.has_ended()), |_| focus::set(&format!("{PLACE} button")));
    html! {
        <section
            class="menu fault-card"
            role="dialog"
            aria-label={format!("Message m{id}")}
            aria-describedby="explanation"
            {style}
            onkeydown={keys(&props.on_close)}
        >
            <h3>{ props.message.title() }<small>{ format!("m{id}: {from} → {to}") }</small></h3>
            <p id="explanation" class="explanation">{ sentence.as_deref().map(text_with_marks) }</p>
            { passage(&props.message) }
            { fields(&props.message) }
            { buttons(props, &delay) }
        </section>
    }
}

/// The fields start open for the messages of a user's program.
fn fields(message: &MessageDetail) -> Html {
    html! {
        <details class="message-fields" open={message.data.is_some() || message.text.is_some()}>
            <summary>{ "Fields" }</summary>
            <dl class="facts">{ for message.rows().iter().map(field) }</dl>
            if let Some(text) = message.text.as_ref().filter(|text| !text.json.is_empty()) {
                <code class="message-json" translate="no">{ &text.json }</code>
            }
        </details>
    }
}

fn field((name, value): &(String, String)) -> Html {
    html! { <div><dt>{ name }</dt><dd>{ value }</dd></div> }
}

/// The message's progress bar, which the painter moves.
fn passage(message: &MessageDetail) -> Html {
    let arrives = clock_text(message.arrives_at);
    let end = match &message.lost {
        None if message.has_ended() => "no longer in flight".to_string(),
        None if message.arrives_at == Time::END => "waiting for you to deliver it".to_string(),
        None if message.is_held() => format!("held until {arrives} at the latest"),
        None => format!("arrives at {arrives}"),
        Some(why) => format!("lost in transit: {why}"),
    };
    html! {
        <p class="passage">
            <progress id="message-progress" max="100" aria-label="Delivery progress" />
            <small>{ format!("sent at {}, {end}", clock_text(message.sent_at)) }</small>
        </p>
    }
}

fn buttons(props: &Props, delay: &NodeRef) -> Html {
    let close = close_button(&props.on_close);
    if props.message.has_ended() {
        return html! { <div class="fault-buttons">{ close }</div> };
    }
    let id = MessageId(props.message.id);
    let mail = move |handling| Action::Mail { which: MessageRef::Numbered(id), handling };
    let button = |name: &'static str, hint: &'static str, handling| {
        let onclick = props.on_act.reform(move |_| mail(handling));
        html! {
            <Permit action={mail(handling)}>
                <button type="button" class="button" title={hint} {onclick}>{ name }</button>
            </Permit>
        }
    };
    let on_delay = callback((props.on_act.clone(), delay.clone()), move |(on_act, delay), _| {
        let typed = delay.cast::<HtmlInputElement>().map(|input| input.value());
        let typed = typed.and_then(|typed| typed.trim().parse().ok());
        let delay = typed.map_or(DELAY, Duration::from_millis);
        let delay = delay.clamp(Duration::from_millis(1), Duration::from_secs(600));
        on_act.emit(mail(MessageAction::Delay(delay)));
    });
    let deliver_hint = "Deliver this message immediately, even if it would have been lost";
    html! {
        <div class="fault-buttons">
            { button("Drop", "Discard this message so that it never arrives", MessageAction::Drop) }
            { button("Deliver now", deliver_hint, MessageAction::Deliver) }
            { button("Duplicate", "Send a copy of this message now", MessageAction::Duplicate) }
            <Permit action={mail(MessageAction::Delay(DELAY))}>
                <span class="delay">
                    <button
                        type="button"
                        class="button"
                        title="Delay this message by the time you enter"
                        onclick={on_delay}
                    >
                        { "Delay" }
                    </button>
                    <label>
                        <input
                            ref={delay}
                            type="number"
                            min="1"
                            max="600000"
                            value={DELAY.as_millis().to_string()}
                            aria-label="Delay in milliseconds"
                        />
                        { " ms" }
                    </label>
                </span>
            </Permit>
            { close }
        </div>
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct ListProps {
    pub(crate) session: Session,
    /// The playground's revision, so that the list is rendered again when the messages may have
    /// changed.
    pub(crate) revision: u64,
    pub(crate) on_open: Callback<Option<Popup>>,
}

/// The messages in flight as a list, the oldest first.
#[component]
pub(crate) fn MessageList(props: &ListProps) -> Html {
    use_effect_with((), |()| focus::set(&format!("{PLACE} button")));
    let (playground, on_open) = (props.session.shown(), &props.on_open);
    let (messages, count) = playground.messages(MAX_LISTED);
    let now = props.session.now();
    let item = |message: &MessageDetail| {
        let MessageDetail { id, from, to, arrives_at, .. } = message;
        let opened = Popup::Message(*id);
        let there = span(arrives_at.since(now));
        let arrival = if *arrives_at == Time::END {
            format!("m{id}, waiting for you")
        } else if message.is_held() {
            format!("m{id}, held for up to another {there}")
        } else {
            format!("m{id}, arrives in {there}")
        };
        let onclick = on_open.reform(move |_| Some(opened));
        html! {
            <button key={*id} type="button" class="menu-item" {onclick}>
                { format!("{} {from} → {to}", message.title()) }
                <small>{ arrival }</small>
            </button>
        }
    };
    let words = match count {
        0 => "No messages are in flight.".to_string(),
        count if count > MAX_LISTED => format!("Showing the oldest of {count} messages."),
        count => format!("{count} in flight, oldest first."),
    };
    let on_close = on_open.reform(|()| None);
    let on_close_click = on_close.reform(|_| ());
    html! {
        <>
            <div class="menu-back" onclick={&on_close_click} />
            <section
                class="menu message-list"
                role="dialog"
                aria-label="Messages in flight"
                onkeydown={keys(&on_close)}
            >
                <h3>{ "Messages in flight" }<small>{ words }</small></h3>
                // Beside siblings without keys, Yew would replace the button that has the focus.
                { messages.iter().map(item).collect::<Html>() }
                <button type="button" class="menu-item" onclick={&on_close_click}>
                    { "Close" }
                </button>
            </section>
        </>
    }
}
