//! Tests the markup of lessons, challenges, and practice mode.

mod guide_panel;
mod practice_screen;

use crate::model::Event;
use crate::ui::session::Session;

/// Starts the app with `query` in its URL.
fn open(query: &str) -> Session {
    let session = super::session(query);
    session.send(Event::Start);
    session
}

/// Removes the tags from `html`.
fn text_of(html: &str) -> String {
    html.split('<').filter_map(|piece| Some(piece.split_once('>')?.1)).collect()
}

fn has_button(html: &str, label: &str) -> bool {
    html.contains(&format!(">{label}</button>"))
}
