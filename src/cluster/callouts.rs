//! The callouts that float over the cluster view to spell out a message's fields or to point at the
//! run's first election timer to expire. If the view has no room for a message's callout, its text
//! goes in the lesson's panel instead.
//!
//! Yew only creates the empty elements. The renderer fills in their text and position, because it
//! knows where the messages are in each frame.

use kvorum_playground::view::Shape;
use kvorum_render::colors::hue;
use kvorum_render::display_list::callouts::{LARGE_FONT_SIZE, TIMER_LABEL, TimerCallout};
use kvorum_render::display_list::messages::FlyingMessage;
use kvorum_render::format::decimals::Rem;
use kvorum_render::geometry::layout::Rect;
use web_sys::{Document, Element};
use yew::{Html, html};

use crate::browser::dom;
use crate::ui::widgets::bar::PANEL_CALLOUT_ID;
use crate::ui::widgets::question_fit;

const MESSAGE_ID: &str = "message-callout";
const TIMER_ID: &str = "timer-callout";

/// Renders the empty elements that [`Callouts`] fills in.
pub(super) fn callouts() -> Html {
    html! {
        <>
            <div id={MESSAGE_ID} class="message-callout" translate="no" />
            <div id={TIMER_ID} class="timer-callout" />
        </>
    }
}

/// Updates the callouts, remembering their content so that it only writes changes to the DOM.
#[derive(Default)]
pub(super) struct Callouts {
    message: Slot,
    panel: Slot,
    timer: Slot,
}

/// One callout's element and its current content.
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
    /// Shows the callout of the message that has one, or clears it if none does.
    pub(super) fn show_messages(&mut self, document: &Document, messages: &[FlyingMessage<'_>]) {
        self.message.show(document, MESSAGE_ID, messages.iter().find_map(floating_content));
        if self.panel.show(document, PANEL_CALLOUT_ID, messages.iter().find_map(panel_content)) {
            question_fit::refit();
        }
    }

    /// Labels an election timer with an arrow that points to it, or clears the label if `None`.
    pub(super) fn show_timer(&mut self, document: &Document, callout: Option<TimerCallout>) {
        let content = callout.map(|TimerCallout { place, is_above }| {
            let text =
                if is_above { format!("↓ {TIMER_LABEL}") } else { format!("{TIMER_LABEL} →") };
            Content { text, style: position_style(&place) }
        });
        self.timer.show(document, TIMER_ID, content);
    }
}

/// On a projector or a slide, moves a callout that had to shrink to fit between the cards to the
/// lesson's panel, because the back row couldn't read it. It loses its place, so that no line
/// points there.
pub(super) fn move_small_callouts_to_panel(messages: &mut [FlyingMessage<'_>]) {
    /// A slide is usually enlarged more than a projector's page, so its callouts may shrink a little.
    const MIN_FONT_SIZE_ON_SLIDE: f64 = 14.0;

    for callout in messages.iter_mut().filter_map(|flying| flying.callout.as_mut()) {
        let is_too_small =
            |min_size, selector| callout.font_size < min_size && dom::exists(selector);
        if is_too_small(LARGE_FONT_SIZE, ".page[data-projector]")
            || is_too_small(MIN_FONT_SIZE_ON_SLIDE, ".slide")
        {
            callout.place = None;
        }
    }
}

/// Builds a message's callout, if it has one in the cluster view.
fn floating_content(flying: &FlyingMessage<'_>) -> Option<Content> {
    let callout = flying.callout.as_ref()?;
    let position = position_style(&callout.place?);
    let font_size = Rem(callout.font_size);
    let style = format!("{position};font-size:{font_size};{}", color_style(flying));
    Some(Content { text: callout.lines.join("\n"), style })
}

/// Builds a message's callout as a single paragraph, if it has one that needs the lesson's panel.
fn panel_content(flying: &FlyingMessage<'_>) -> Option<Content> {
    let callout = flying.callout.as_ref().filter(|callout| callout.place.is_none())?;
    Some(Content { text: callout.lines.join(" · "), style: color_style(flying) })
}

/// Returns the CSS that gives a callout the color of its message's term, unless the message is a
/// rejection that deserves attention.
fn color_style(flying: &FlyingMessage<'_>) -> String {
    let is_rejection = matches!(flying.message.shape, Shape::AppendRefused | Shape::VoteRefused);
    if is_rejection && !flying.message.is_routine {
        return "--callout:var(--message-refused)".to_string();
    }
    format!("--callout:var(--term-{})", hue(flying.message.term))
}

/// Returns the CSS that positions a callout at the center of `rect`.
fn position_style(rect: &Rect) -> String {
    format!("left:{};top:{}", Rem(rect.x.round()), Rem(rect.y.round()))
}

impl Slot {
    /// Writes `content` to the element with the given ID, or empties the element if it's `None`.
    /// Returns whether that changed anything.
    fn show(&mut self, document: &Document, id: &str, content: Option<Content>) -> bool {
        let was_shown = self.shown.is_some();
        if let Some((element, old_content)) = &self.shown {
            // If Yew has replaced the element, even unchanged content has to be written again.
            if content.as_ref() == Some(old_content) && element.is_connected() {
                return false;
            }
            element.set_text_content(None);
        }

        self.shown = content.and_then(|content| {
            let element = document.get_element_by_id(id)?;
            element.set_text_content(Some(&content.text));
            element.set_attribute("style", &content.style).ok()?;
            Some((element, content))
        });
        was_shown || self.shown.is_some()
    }
}
