//! The callouts over the cluster view: a message's fields, and the label of the first timer.
//!
//! Yew renders their empty elements. Only the renderer writes their text and position, because it
//! knows which messages are in flight in each frame.

use kvorum_playground::view::Shape;
use kvorum_render::display::callouts::{MAX_CALLOUTS, TIMER_LABEL, TimerCallout};
use kvorum_render::display::messages::FlyingMessage;
use kvorum_render::drawing::colors::hue;
use kvorum_render::format::decimals::Fixed;
use kvorum_render::geometry::layout::Rect;
use web_sys::{Document, Element};
use yew::{Html, html};

const MESSAGE_IDS: [&str; MAX_CALLOUTS] = ["first-callout", "second-callout"];
const TIMER_ID: &str = "timer-callout";

pub(super) fn callouts() -> Html {
    html! {
        <>
            <div id={MESSAGE_IDS[0]} class="message-callout" translate="no" />
            <div id={MESSAGE_IDS[1]} class="message-callout" translate="no" />
            <div id={TIMER_ID} class="timer-callout" />
        </>
    }
}

/// What the elements show, so that the DOM is only written when something changes.
#[derive(Default)]
pub(super) struct Callouts {
    messages: [Slot; MAX_CALLOUTS],
    timer: Slot,
}

#[derive(Default)]
struct Slot {
    /// `None` while the element is empty.
    shown: Option<(Element, Content)>,
}

#[derive(PartialEq)]
struct Content {
    text: String,
    style: String,
}

impl Callouts {
    pub(super) fn show_messages(&mut self, document: &Document, drawn: &[FlyingMessage<'_>]) {
        let mut contents = drawn.iter().filter_map(|flying| {
            let callout = flying.callout.as_ref()?;
            let color = match flying.message.shape {
                Shape::AppendRefused | Shape::VoteRefused if !flying.is_routine => {
                    "message-refused".to_string()
                }
                _ => format!("term-{}", hue(flying.message.term)),
            };
            let (center, size) = (center(&callout.place), Fixed(callout.font_size));
            let style = format!("{center};font-size:{size}px;--callout:var(--{color})");
            Some(Content { text: callout.lines.join("\n"), style })
        });
        for (slot, id) in self.messages.iter_mut().zip(MESSAGE_IDS) {
            slot.show(document, id, contents.next());
        }
    }

    pub(super) fn show_timer(&mut self, document: &Document, callout: Option<TimerCallout>) {
        let content = callout.map(|TimerCallout { place, is_above }| {
            let arrow = if is_above { "↓" } else { "" };
            let after = if is_above { "" } else { "→" };
            let text = format!("{arrow} {TIMER_LABEL} {after}").trim().to_string();
            Content { text, style: center(&place) }
        });
        self.timer.show(document, TIMER_ID, content);
    }
}

fn center(place: &Rect) -> String {
    format!("left:{}px;top:{}px", Fixed(place.x.round()), Fixed(place.y.round()))
}

impl Slot {
    fn show(&mut self, document: &Document, id: &str, content: Option<Content>) {
        if let Some((element, shown)) = &self.shown {
            if content.as_ref() == Some(shown) && element.is_connected() {
                return;
            }
            element.set_text_content(None);
        }
        self.shown = content.and_then(|content| {
            let element = document.get_element_by_id(id)?;
            element.set_text_content(Some(&content.text));
            element.set_attribute("style", &content.style).ok()?;
            Some((element, content))
        });
    }
}
