//! The end of a node's log on its card: a block for each entry, with its term.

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

/// The space for log entries on a card.
#[derive(Clone, Copy)]
pub(crate) struct LogSpace {
    /// The card's width without that of the buttons beside the log, in pixels.
    pub(crate) width: f64,
    pub(crate) is_small: bool,
}

impl LogSpace {
    /// The number of blocks that fit if each has this many digits.
    fn blocks(self, digits: u32) -> usize {
        // Mirrors the CSS: a gap, then border, padding and digits, but never narrower than high.
        let block = 3.0 + (11.0 + 6.8 * f64::from(digits)).max(19.0);
        // Subtract the card's border and padding, and the ellipsis, which a small card omits.
        let besides = if self.is_small { 12.5 } else { 21.0 + 13.0 };
        ((self.width - besides) / block).floor().clamp(1.0, MAX_BLOCKS as f64) as usize
    }
}

/// Renders the end of a node's log. `name` is the card's accessible name.
pub(crate) fn log(node: &Rc<NodeView>, name: &str, room: LogSpace, marks: &LogMarks) -> Html {
    let hidden = node.log.len().saturating_sub(room.blocks(term_digits(node)));
    let is_cut = node.log_len > node.log.len() as u64 || hidden > 0;
    // Blocks have no keys: when the log grows, new numbers in the same elements cost the browser
    // less than moved elements.
    let blocks: Html = node.log.iter().skip(hidden).map(|entry| block(entry, marks)).collect();
    let empty_words = || {
        if node.log_len == 0 && node.process.is_none() {
            // A new cluster then looks the same with and without the log table.
            ""
        } else if !room.is_small {
            empty_log_words(node)
        } else if node.process.is_some() {
            "unseen"
        } else {
            "empty"
        }
    };
    html! {
        <ol
            role="list"
            class="blocks"
            aria-label={format!("Log of {name}: {}", counted(node.log_len, "entry", "entries"))}
            onmouseover={entry_tooltip(node)}
        >
            if node.log.is_empty() {
                <li class="blocks-empty">{ empty_words() }</li>
            } else if is_cut && !room.is_small {
                <li class="blocks-more" aria-hidden="true">{ "…" }</li>
            }
            { blocks }
        </ol>
    }
}

/// Sets an entry's tooltip only when the user points at it: a fast run has hundreds of entries a
/// second.
fn entry_tooltip(node: &Rc<NodeView>) -> Callback<MouseEvent> {
    let node = Rc::clone(node);
    Callback::from(move |event: MouseEvent| {
        let Some(block) = event.target_dyn_into::<Element>() else { return };
        let index = block.get_attribute("data-entry").and_then(|index| index.parse().ok());
        let entry = index.and_then(|index: u64| node.log.iter().find(|entry| entry.index == index));
        if let Some(entry) = entry {
            let _ = block.set_attribute("title", &entry_words(entry));
        }
    })
}

fn block(entry: &EntryView, marks: &LogMarks) -> Html {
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
