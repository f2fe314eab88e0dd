//! Exported pictures, as self-contained SVG: each view, a storyboard of a run, the slides of a
//! lesson, and the frames of a film. They use the same data and geometry as the page, and the
//! colors of the light theme.

mod card;
mod card_header;
mod charts;
mod client;
pub mod colors;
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
pub mod stage;
mod store;
pub mod storyboard;
mod svg;
pub mod thumbnail;

pub use svg::escaped;

/// How wide the pictures of diagrams are, in pixels.
const WIDTH: f64 = 1_200.0;

/// The width of a diagram with a time axis. The rest is room for the label of a tick at its right
/// end.
const CHART_WIDTH: f64 = WIDTH - 12.0;

/// An HTML file that needs nothing else, and is well-formed XML too. `title` is already escaped.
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
