//! Lets the clients' boxes use the room of the buttons, which a lesson hides. Beside a lesson's
//! text, the boxes would otherwise be too narrow for the requests that it's about.

use super::clients::MIN_WIDTH_FOR_TWO;
use super::frame::Frame;
use super::layout::{Layout, Rect};

/// This fits two requests such as `c3: cas lock free Bob not changed` on a projector.
const WIDTH_FOR_OTHERS: f64 = 296.0;

/// This fits `You: set counter 2 if revision 3 not changed on n1` on a projector.
const WIDTH_FOR_USER_ALONE: f64 = 440.0;

/// Widens the user's box and centers it. Call this if it's the only box that's shown.
#[inline(never)]
pub fn user_without_buttons(layout: &Layout) -> Layout {
    let frame = Frame::new(layout.width, layout.height);
    // A taller box has been fitted between the cards.
    if layout.you.height > frame.control_height {
        return layout.clone();
    }

    let [first_button, _] = frame.buttons();
    let room = layout.width - 2.0 * first_button.left();
    let width = room.min(WIDTH_FOR_USER_ALONE).max(layout.you.width);
    Layout { you: Rect { x: layout.width / 2.0, width, ..layout.you }, ..layout.clone() }
}

/// Widens the two boxes toward the left. Call this once both show a request.
#[inline(never)]
pub fn without_buttons(layout: &Layout) -> Layout {
    let frame = Frame::new(layout.width, layout.height);
    let Layout { you, clients, .. } = layout;

    // A taller box has been fitted between the cards.
    if clients.width >= WIDTH_FOR_OTHERS || clients.height > frame.control_height {
        return layout.clone();
    }

    let [first_button, _] = frame.buttons();
    let room = clients.right() - first_button.left() - frame.control_gap;
    let others_width = (room - MIN_WIDTH_FOR_TWO).max((room / 2.0).floor()).min(WIDTH_FOR_OTHERS);
    let user_width = (room - others_width).min(you.width.max(MIN_WIDTH_FOR_TWO));

    let ending_at = |right: f64, width: f64| Rect { x: right - width / 2.0, width, ..*clients };
    let clients = ending_at(clients.right(), others_width);
    let you = ending_at(clients.left() - frame.control_gap, user_width);
    Layout { you, clients, ..layout.clone() }
}

#[cfg(test)]
mod tests {
    use kvorum_raft::NodeId;

    use super::*;
    use crate::geometry::clients::{ClientNeeds, with_large_clients};

    #[test]
    fn a_lone_box_grows_as_far_as_the_margins_allow() {
        let needs = ClientNeeds { has_user_request: true, ..ClientNeeds::default() };

        for (width, min_box_width) in [(668.0, 440.0), (390.0, 360.0)] {
            let cards = Layout::new(width, 500.0, &[1, 2, 3].map(NodeId));

            let Layout { you, .. } = user_without_buttons(&with_large_clients(&cards, needs));

            assert!(you.width >= min_box_width, "{width}: {you:?}");
            assert!(you.left() > 0.0 && you.right() < width, "{width}: {you:?}");
        }
    }

    #[test]
    fn the_boxes_grow_into_the_buttons_room_and_stay_apart() {
        let needs =
            ClientNeeds { has_user_request: true, has_other_clients: true, has_stale_read: false };

        // A lesson on a 1280x720 and a 1024x768 projector, and on a phone.
        for (width, others_width) in [(668.0, 296.0), (534.0, 296.0), (390.0, 184.0)] {
            let cards = Layout::new(width, 500.0, &[1, 2, 3].map(NodeId));
            let narrow = with_large_clients(&cards, needs);

            let Layout { you, clients, .. } = without_buttons(&narrow);

            assert!((clients.width - others_width).abs() < 0.5, "{width}: {clients:?}");
            assert!(you.width >= narrow.you.width, "{width}");
            assert!(you.left() > 0.0 && you.right() < clients.left(), "{width}");
            assert!(clients.right() < width, "{width}");
        }
    }
}
