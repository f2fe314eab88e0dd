//! Exports a lesson as a deck or as a printable sheet.

pub mod deck;
pub mod sheet;

use kvorum_render::format::markup::escaped;
use kvorum_render::format::sentences::{Piece, pieces};

/// Renders each text as an HTML paragraph.
fn paragraphs<'a>(texts: impl IntoIterator<Item = &'a String>) -> String {
    texts.into_iter().map(|text| format!("<p dir=\"auto\">{}</p>", sentence_html(text))).collect()
}

/// Escapes a sentence for HTML, and turns the parts in backticks into `<code>` elements.
fn sentence_html(text: &str) -> String {
    let to_html = |piece| match piece {
        Piece::Plain(text) | Piece::Node(text) => escaped(text),
        Piece::Code(code) => format!("<code>{}</code>", escaped(code)),
    };
    pieces(text).into_iter().map(to_html).collect()
}
