//! Finds out what a click on a card means.

use kvorum_raft::NodeId;
use web_sys::Element;

use crate::model::layout::main_view::{CardPart, MainViewMessage, Popup};

/// A key leads to the data, a drawn part to its explanation, and the rest to the menu. Buttons have
/// clicks of their own.
pub(super) fn meaning(node: NodeId, target: &Element) -> Option<MainViewMessage> {
    let within = |selector| target.closest(selector).ok().flatten();
    if within("button").is_some() {
        return None;
    }
    if within(".pairs-more").is_some() {
        return Some(MainViewMessage::ShowKey(None));
    }
    if let Some(key) = within(".pair-key") {
        return Some(MainViewMessage::ShowKey(key.get_attribute("title")));
    }
    let rows = || std::iter::successors(within(".pairs li"), Element::previous_element_sibling);
    // A card has a few rows.
    let row = || rows().skip(1).count() as u8;
    let part = if let Some(block) = within(".block") {
        CardPart::Entry(block.get_attribute("data-entry")?.parse().ok()?)
    } else if within(".pair-value[data-state=waiting]").is_some() {
        CardPart::Waiting(row())
    } else if within(".pair-value[data-state=lost]").is_some() {
        CardPart::Lost
    } else if within(".pair-value").is_some() {
        CardPart::Applied(row())
    } else if within(".card-term").is_some() {
        CardPart::Term
    } else if within(".badge").is_some() {
        CardPart::Timer
    } else {
        return Some(MainViewMessage::Open(Some(Popup::Menu(node))));
    };
    Some(MainViewMessage::Open(Some(Popup::Part(node, part))))
}
