//! The latest log entries on a node's card. Each entry is a small block that shows its term.

use std::rc::Rc;

use kvorum_playground::view::{EntryView, NodeView};
use kvorum_render::data::log_marks::LogMarks;
use kvorum_render::data::term_digits;
use kvorum_render::format::words::{empty_log_words, safety_key};
use kvorum_sim::counts::counted;
use web_sys::Element;
use yew::{Callback, Html, MouseEvent, TargetCast, html};

use crate::ui::canvas::palette::hue;
use crate::ui::widgets::text::entry_words;

/// The most entries that a card shows.
pub(in crate::cluster) const MAX_BLOCKS: usize = 20;

// Sizes in pixels, which must match the stylesheet.
const BLOCK_GAP: f64 = 3.0;
const BLOCK_BORDER_AND_PADDING: f64 = 11.0;
const DIGIT_WIDTH: f64 = 6.8;
/// A block is never narrower than it is tall.
const MIN_BLOCK_WIDTH: f64 = 19.0;
const CARD_BORDER_AND_PADDING: f64 = 21.0;
const SMALL_CARD_BORDER_AND_PADDING: f64 = 12.5;
const ELLIPSIS_WIDTH: f64 = 13.0;

/// The space for log entries on a card.
#[derive(Clone, Copy)]
pub(crate) struct LogSpace {
    /// The card's width in pixels, minus whatever shares the footer with the log.
    pub(crate) width: f64,
    pub(crate) is_small: bool,
}

impl LogSpace {
    /// The number of blocks that fit, given how many digits their terms have. It's at least one.
    fn capacity(self, term_digits: u32) -> usize {
        let text_width = DIGIT_WIDTH * f64::from(term_digits);
        let block_width = BLOCK_GAP + (BLOCK_BORDER_AND_PADDING + text_width).max(MIN_BLOCK_WIDTH);

        // A small card doesn't show an ellipsis before the first block.
        let reserved_width = if self.is_small {
            SMALL_CARD_BORDER_AND_PADDING
        } else {
            CARD_BORDER_AND_PADDING + ELLIPSIS_WIDTH
        };

        let count = ((self.width - reserved_width) / block_width).floor();
        count.clamp(1.0, MAX_BLOCKS as f64) as usize
    }
}

/// Renders as many of a node's latest entries as fit. `name` is the card's accessible name.
pub(crate) fn log_blocks(
    node: &Rc<NodeView>,
    name: &str,
    space: LogSpace,
    marks: &LogMarks,
) -> Html {
    let hidden_count = node.log.len().saturating_sub(space.capacity(term_digits(node)));
    // `node.log` itself holds only the end of the log.
    let has_earlier_entries = hidden_count > 0 || node.log_len > node.log.len() as u64;

    // The blocks deliberately have no Yew keys. When the log grows, it's cheaper for the browser to
    // change the text of the existing elements than to move them.
    let blocks: Html =
        node.log.iter().skip(hidden_count).map(|entry| entry_block(entry, marks)).collect();

    html! {
        <ol
            role="list"
            class="blocks"
            aria-label={format!("Log of {name}: {}", counted(node.log_len, "entry", "entries"))}
            onmouseover={set_tooltip_on_hover(node)}
        >
            if node.log.is_empty() {
                <li class="blocks-empty">{ empty_log_text(node, space) }</li>
            } else if has_earlier_entries && !space.is_small {
                <li class="blocks-more" aria-hidden="true">{ "…" }</li>
            }
            { blocks }
        </ol>
    }
}

/// The text to show when there are no entries to display.
fn empty_log_text(node: &NodeView, space: LogSpace) -> &'static str {
    let is_real = node.process.is_some();
    if node.log_len == 0 && !is_real {
        // Show nothing, so that a new cluster's cards look the same with or without the log table.
        ""
    } else if !space.is_small {
        empty_log_words(node)
    } else if is_real {
        "unseen"
    } else {
        "empty"
    }
}

/// Sets an entry's tooltip when the user hovers over it. Formatting every tooltip in advance would
/// be wasteful, since a fast run appends hundreds of entries per second.
fn set_tooltip_on_hover(node: &Rc<NodeView>) -> Callback<MouseEvent> {
    let node = Rc::clone(node);
    Callback::from(move |event: MouseEvent| {
        if let Some(block) = event.target_dyn_into::<Element>()
            && let Some(attribute) = block.get_attribute("data-entry")
            && let Ok(index) = attribute.parse::<u64>()
            && let Some(entry) = node.log.iter().find(|entry| entry.index == index)
        {
            let _ = block.set_attribute("title", &entry_words(entry));
        }
    })
}

/// One log entry, labeled with its term. The stylesheet uses the `data-` attributes to color it by
/// term and to show whether it's committed, mentioned in the caption, or in conflict with the
/// leader.
fn entry_block(entry: &EntryView, marks: &LogMarks) -> Html {
    html! {
        <li
            class="block"
            data-hue={hue(entry.term)}
            data-entry={entry.index.to_string()}
            data-safety={safety_key(entry.safety)}
            data-discussed={marks.discussed.contains(&entry.index).then_some("")}
            data-mismatch={marks.mismatch_key(entry.index)}
        >
            { entry.term }
        </li>
    }
}
