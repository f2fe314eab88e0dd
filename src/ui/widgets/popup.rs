//! The placement, headings, and keyboard handling of the popups that open over the cluster view,
//! and of the guide's popovers.

use std::cell::Cell;
use std::rc::Rc;

use gloo_events::{EventListener, EventListenerOptions, EventListenerPhase};
use kvorum_render::format::decimals::Rem;
use kvorum_render::geometry::Point;
use kvorum_render::geometry::layout::{Layout, Rect};
use wasm_bindgen::JsCast;
use web_sys::{Element, Event, HtmlInputElement, KeyboardEvent, MouseEvent};
use yew::{Callback, Html, TargetCast, html};

use crate::browser::{dom, focus, viewport};
use crate::ui::widgets::dialog::close_button;

// Sizes in pixels.
/// The minimum height of a popup that scrolls.
const MIN_HEIGHT: f64 = 120.0;
/// The space between a popup and its target.
const GAP: f64 = 6.0;
const MARGIN: f64 = 16.0;
const PHONE_MARGIN: f64 = 8.0;
const MAX_PHONE_WIDTH: f64 = 599.0;

/// Matches the open popup.
pub(crate) const POPUP_SELECTOR: &str = ".menu";
const OPEN_GUIDE_POPOVER: &str = ".guide-popover:popover-open";

/// Places a popup below `target` if there's room, or else above or beside it. If the popup fits
/// nowhere, it scrolls on the side with the most room, and it covers `target` only if no side has
/// usable room. Returns the popup's style, and the point on its edge that faces `target`.
pub(crate) fn place_popup(
    layout: &Layout,
    target: &Rect,
    (width, height): (f64, f64),
) -> (String, Point) {
    let margin = if layout.width > MAX_PHONE_WIDTH { MARGIN } else { PHONE_MARGIN };
    let width = width.min(layout.width - 2.0 * margin).max(0.0);

    // `edge` is `top` or `bottom`. The popup grows away from it until it reaches the margin.
    let style = |left: f64, edge: &str, offset: f64| {
        let max_height = layout.height - offset - margin;
        let [left, offset, width, max_height] = [left, offset, width, max_height].map(Rem);
        format!("left:{left};{edge}:{offset};width:{width};max-height:{max_height}")
    };

    let max_left = layout.width - width - margin;
    let centered_left = (target.x - width / 2.0).min(max_left).max(margin);
    let facing_x = target.x.clamp(centered_left, centered_left + width);

    let top_if_below = target.top() + target.height + GAP;
    let room_below = layout.height - top_if_below - margin;
    let room_above = target.top() - GAP - margin;
    let below = || (style(centered_left, "top", top_if_below), (facing_x, top_if_below));
    if height <= room_below {
        return below();
    }

    // If it doesn't fit above either, try the right and then the left.
    if height > room_above {
        let top = (layout.height - height - margin).min(target.top()).max(margin);
        let facing_y = target.y.max(top);

        let right_of_target = target.left() + target.width + GAP;
        if right_of_target <= max_left {
            return (style(right_of_target, "top", top), (right_of_target, facing_y));
        }

        let left_of_target = target.left() - GAP - width;
        if left_of_target >= margin {
            return (style(left_of_target, "top", top), (left_of_target + width, facing_y));
        }
    }

    if room_below > room_above && room_below >= MIN_HEIGHT {
        return below();
    }

    // Open above the target. If there's too little room even for scrolling, move down over it.
    let mut bottom = layout.height - target.top() + GAP;
    if room_above < MIN_HEIGHT {
        bottom = bottom.min(layout.height - height - margin).max(margin);
    }
    (style(centered_left, "bottom", bottom), (facing_x, layout.height - bottom))
}

/// A popup's title and its *Close* button.
pub(crate) fn popup_head(title: &str, on_close: &Callback<()>) -> Html {
    html! { <div class="panel-head"><h3>{ title }</h3>{ close_button(on_close) }</div> }
}

/// The title and the *Close* button of the native popover with this `id`.
pub(crate) fn popover_head(title: &'static str, id: &'static str) -> Html {
    html! {
        <div class="panel-head">
            <h2>{ title }</h2>
            <button type="button" class="button text" popovertarget={id}>{ "Close" }</button>
        </div>
    }
}

/// Whether the glossary or another of the guide's popovers is open.
pub(crate) fn is_guide_popover_open() -> bool {
    dom::exists(OPEN_GUIDE_POPOVER)
}

pub(crate) fn close_guide_popover() {
    if let Some(popover) = dom::find(OPEN_GUIDE_POPOVER) {
        dom::close_popover(&popover.id());
    }
}

/// Makes a tap on the dimmed page close the guide's popover and do nothing else, until the returned
/// listeners are dropped. Unlike a dialog's backdrop, a popover's lets every tap through.
pub(crate) fn guard_dimmed_page() -> Option<[EventListener; 2]> {
    let document = dom::document()?;
    let options = EventListenerOptions { phase: EventListenerPhase::Capture, passive: false };

    // The browser closes the popover before the click, so check where the press lands beforehand.
    let was_dimmed = Rc::new(Cell::new(false));
    let on_press = EventListener::new_with_options(&document, "pointerdown", options, {
        let was_dimmed = Rc::clone(&was_dimmed);
        move |event| {
            was_dimmed.set(is_on_dimmed_page(event));
            if was_dimmed.get() {
                event.prevent_default();
                event.stop_propagation();
            }
        }
    });

    let on_click = EventListener::new_with_options(&document, "click", options, move |event| {
        let is_from_pointer = event.dyn_ref::<MouseEvent>().is_some_and(|click| click.detail() > 0);
        if !was_dimmed.take() || !is_from_pointer {
            return;
        }
        event.prevent_default();
        event.stop_propagation();

        // The browser leaves the popover open if the tap was on the button that opens it.
        close_guide_popover();
    });
    Some([on_press, on_click])
}

/// Whether the event hit the dimmed area around one of the guide's popovers. `guide.css` dims that
/// area only in a window that's narrow enough for sheets.
fn is_on_dimmed_page(event: &Event) -> bool {
    let Some(target) = event.target_dyn_into::<Element>() else { return false };
    let is_in_popover = matches!(target.closest(":popover-open"), Ok(Some(_)));
    is_guide_popover_open() && !is_in_popover && viewport::has_sheets()
}

/// Handles a popup's keys. Escape closes it, and the up and down arrows move between its buttons.
pub(crate) fn popup_key_handler(on_close: &Callback<()>) -> Callback<KeyboardEvent> {
    let on_close = on_close.clone();
    Callback::from(move |event: KeyboardEvent| {
        // Sliders and text fields need the arrow keys themselves.
        let is_in_input = event.target_dyn_into::<HtmlInputElement>().is_some();
        match event.key().as_str() {
            "Escape" => on_close.emit(()),
            "ArrowDown" if !is_in_input => focus::cycle_buttons(POPUP_SELECTOR, true),
            "ArrowUp" if !is_in_input => focus::cycle_buttons(POPUP_SELECTOR, false),
            _ => return,
        }

        event.prevent_default();
        event.stop_propagation();
    })
}
