//! Enlarges the clients so that they can show their requests. No card moves for that.

use super::frame::Frame;
use super::layout::{Layout, Rect};
use crate::format::columns::columns;

/// A narrower client shows only its name.
pub const MIN_WIDTH_FOR_TEXT: f64 = 100.0;

/// From this width on, two clients can have a line each, in small text.
pub const MIN_WIDTH_FOR_TWO: f64 = 186.0;

/// From this width on, a short request and its response share a line.
const MIN_WIDTH_FOR_ONE_LINE: f64 = 300.0;

/// From this width on, that line can also name the write that a stale read missed.
const MIN_WIDTH_FOR_STALE_LINE: f64 = 420.0;

/// The widths that clients take if there's room, without and with a stale read.
const FULL_WIDTH: f64 = 328.0;
const FULL_STALE_WIDTH: f64 = 460.0;

// Estimates of how much room the parts of a line take, in pixels.
const NAME_WIDTH: f64 = 56.0;
const RESPONSE_WIDTH: f64 = 136.0;
const CHAR_WIDTH: f64 = 8.0;

/// The height of a client with three lines of text, and the widths to try for it.
const TALL_HEIGHT: f64 = 68.0;
const TALL_WIDTHS: [f64; 4] = [260.0, 214.0, 166.0, 136.0];

/// What the clients need room for.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct ClientNeeds {
    pub has_user_request: bool,
    pub has_other_clients: bool,
    /// A stale read needs room to name the write that it missed.
    pub has_stale_read: bool,
}

impl ClientNeeds {
    /// The user's box stays small while only the others have something to show.
    fn is_user_small(self) -> bool {
        self.has_other_clients && !self.has_user_request
    }
}

/// How a client's box divides a request into lines.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lines {
    /// Everything is on one line.
    One,
    /// The request and its response share a line, and the missed write is below them.
    MissedWriteBelow,
    /// The response is below the request. There's no room for a missed write.
    ResponseBelow,
    /// The request, the response, and the missed write have a line each.
    Three,
}

impl Lines {
    /// Chooses the fewest lines that fit in `place`. The response's own length doesn't count, or
    /// the lines would jump when it arrives.
    pub fn fitting(place: &Rect, operation: &str, is_stale: bool) -> Self {
        if is_stale {
            return Self::fitting_stale_read(place);
        }

        let is_short = columns(operation) <= columns_beside_response(place);
        if is_short && place.width >= MIN_WIDTH_FOR_ONE_LINE {
            Self::One
        } else {
            Self::ResponseBelow
        }
    }

    /// The write that a stale read missed matters more than the end of a long key.
    fn fitting_stale_read(place: &Rect) -> Self {
        if place.width >= MIN_WIDTH_FOR_STALE_LINE {
            Self::One
        } else if place.width >= MIN_WIDTH_FOR_ONE_LINE {
            Self::MissedWriteBelow
        } else if place.height >= TALL_HEIGHT {
            Self::Three
        } else {
            Self::ResponseBelow
        }
    }
}

/// About how long a request can be if it has a line to itself.
pub fn columns_without_response(place: &Rect) -> usize {
    ((place.width - NAME_WIDTH) / CHAR_WIDTH) as usize
}

/// About how long a request can be if it shares a line with its response.
pub fn columns_beside_response(place: &Rect) -> usize {
    /// `requests.css` cuts off a response that's wider than this share of the box.
    const MAX_RESPONSE_SHARE: f64 = 0.4;

    let response_width = RESPONSE_WIDTH.min(place.width * MAX_RESPONSE_SHARE);
    ((place.width - NAME_WIDTH - response_width) / CHAR_WIDTH) as usize
}

/// Returns the layout with the clients as wide as they need to be, as far as there's room.
#[inline(never)]
pub fn with_large_clients(layout: &Layout, needs: ClientNeeds) -> Layout {
    if box_width(layout.frame(), needs) < MIN_WIDTH_FOR_TEXT {
        return layout.clone();
    }
    let add_client = layout.frame().add_client_button(button_width(layout, needs));
    let frame = layout.frame().beside_button(add_client.width);
    let width = box_width(frame, needs);

    let places = |width: f64, height: f64| {
        let user_width = if needs.is_user_small() { frame.small_client_width() } else { width };
        let others_width = if needs.has_other_clients { width } else { 0.0 };
        frame.clients([user_width, others_width], height)
    };
    let is_clear_of_cards = |places: &[Rect; 2]| {
        let mut shown = places.iter().filter(|place| place.width > 0.0);
        shown.all(|place| !layout.cards().any(|card| card.crowds(place, frame.badge_room)))
    };

    // In a narrow view, a stale read gets a third line if that fits between the cards.
    let needs_third_line = needs.has_stale_read && width < MIN_WIDTH_FOR_ONE_LINE;
    let tall_places = TALL_WIDTHS
        .into_iter()
        .filter(|tall_width| needs_third_line && *tall_width <= width)
        .map(|tall_width| places(tall_width, TALL_HEIGHT))
        .find(is_clear_of_cards);

    let [you, others] = tall_places.unwrap_or_else(|| places(width, frame.control_height));
    let clients = if needs.has_other_clients { others } else { layout.clients };
    Layout { you, clients, add_client, ..layout.clone() }
}

/// The width of a box that shows a request.
fn box_width(frame: Frame, needs: ClientNeeds) -> f64 {
    let room = frame.room_for_clients();
    let max_width = if needs.is_user_small() {
        room - frame.control_gap - frame.small_client_width()
    } else if needs.has_other_clients {
        ((room - frame.control_gap) / 2.0).floor()
    } else {
        room
    };
    max_width.min(if needs.has_stale_read { FULL_STALE_WIDTH } else { FULL_WIDTH })
}

/// The width that *Add client* keeps. It shrinks to an icon rather than cost a request a line, and
/// it disappears only for a stale read or if the boxes would otherwise show no requests.
fn button_width(layout: &Layout, needs: ClientNeeds) -> f64 {
    const STEPS: [f64; 4] =
        [MIN_WIDTH_FOR_TEXT, MIN_WIDTH_FOR_TWO, MIN_WIDTH_FOR_ONE_LINE, MIN_WIDTH_FOR_STALE_LINE];

    let frame = layout.frame();
    let steps_beside = |button_width: f64| {
        let width = box_width(frame.beside_button(button_width), needs);
        STEPS.iter().filter(|step| width >= **step).count()
    };
    let full_width = layout.add_client.width;
    let icon_width = frame.control_height.min(full_width);
    let min_steps = if needs.has_stale_read { steps_beside(0.0) } else { 1 };

    if steps_beside(full_width) == steps_beside(0.0) {
        full_width
    } else if steps_beside(icon_width) >= min_steps {
        icon_width
    } else {
        0.0
    }
}
