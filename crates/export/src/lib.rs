//! Exports views as self-contained SVG images, and builds storyboards, decks, and animations from
//! them. The images use the same data and geometry as the app, in the colors of the light theme.
//!
//! Start at `picture.rs`, which chooses the code for each view. `svg.rs` writes the markup. `still/`
//! draws the layout of a slide, in either theme.

mod card;
mod card_header;
mod charts;
mod client;
mod client_card;
pub mod cluster_view;
mod differences;
mod display;
mod entry;
pub mod film;
pub mod lesson;
mod logs;
mod message;
mod operations;
pub mod picture;
mod spacetime;
pub mod still;
mod store;
pub mod storyboard;
mod svg;
#[cfg(test)]
mod tests;

/// The width of an exported diagram, in pixels.
const WIDTH: f64 = 1_200.0;

/// The width of a diagram with a time axis. It leaves room on the right for the last tick's label.
const CHART_WIDTH: f64 = WIDTH - 12.0;

/// Builds a standalone HTML file that's also well-formed XML. `title` must already be escaped.
fn html_file(title: &str, styles: &str, body: &str) -> String {
    format!(
        "<!DOCTYPE html>
<html xmlns=\"http://www.w3.org/1999/xhtml\" lang=\"en\">
<head>
<meta charset=\"utf-8\"/>
<meta name=\"viewport\" content=\"width=device-width\"/>
<title>{title}</title>
<style>{styles}</style>
</head>
<body>{body}</body>
</html>
"
    )
}
