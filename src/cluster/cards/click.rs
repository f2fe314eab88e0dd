//! Decides what a click on a card should do.

use kvorum_raft::NodeId;
use web_sys::Element;

use crate::model::layout::main_view::{CardPart, MainViewMessage, Popup};

/// Returns the message to send when the user clicks `target` in a node's card.
///
/// Clicking a key shows its data, clicking another part of the card explains that part, and
/// clicking the background opens the node's menu.
pub(super) fn message_for(node: NodeId, target: &Element) -> Option<MainViewMessage> {
    let closest = |selector| target.closest(selector).ok().flatten();

    // Buttons have their own click handlers.
    if closest("button").is_some() {
        return None;
    }

    if closest(".pairs-more").is_some() {
        return Some(MainViewMessage::ShowKey(None));
    }
    if let Some(key) = closest(".pair-key") {
        return Some(MainViewMessage::ShowKey(key.get_attribute("title")));
    }

    let part = if let Some(block) = closest(".block") {
        CardPart::Entry(block.get_attribute("data-entry")?.parse().ok()?)
    } else if closest(".pair-value[data-state=waiting]").is_some() {
        CardPart::Waiting(store_row_index(target))
    } else if closest(".pair-value[data-state=lost]").is_some() {
        CardPart::Lost
    } else if closest(".pair-value").is_some() {
        CardPart::Applied(store_row_index(target))
    } else if closest(".card-term").is_some() {
        CardPart::Term
    } else if closest(".badge").is_some() {
        CardPart::Timer
    } else {
        return Some(MainViewMessage::Open(Some(Popup::Menu(node))));
    };
    Some(MainViewMessage::Open(Some(Popup::Part(node, part))))
}

/// The zero-based index of the key-value row that contains `element`.
fn store_row_index(element: &Element) -> u8 {
    let row = element.closest(".pairs li").ok().flatten();
    let earlier_rows = std::iter::successors(row, Element::previous_element_sibling).skip(1);
    // A card has only a few rows, so the count can't overflow.
    earlier_rows.count() as u8
}
