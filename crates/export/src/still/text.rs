//! Styles a still's sentences, and fits lines of text into the room that they have.

use kvorum_render::format::columns::{columns, has_right_to_left, with_ellipsis};
use kvorum_render::format::sentences::{Piece, pieces};
use kvorum_render::geometry::Point;
use kvorum_render::geometry::layout::Rect;
use kvorum_render::geometry::slide::text_width;

use crate::svg::{Span, Svg, TextStyle};

/// The distance from the middle of a line to its baseline, as a multiple of the font size.
const BASELINE_OFFSET: f64 = 0.35;

/// A line that's too long shrinks to no less than this share of its size, and is then shortened.
const MIN_SCALE: f64 = 0.75;

/// The baseline for text of this size whose middle is at `y`.
pub(super) fn baseline(y: f64, font_size: f64) -> f64 {
    y + font_size * BASELINE_OFFSET
}

/// Spreads the lines of a paragraph over `area`, with nodes in bold and code monospaced. `color` is
/// a color's name.
pub(super) fn draw_paragraph(
    svg: &mut Svg,
    lines: &[String],
    area: &Rect,
    style: TextStyle,
    color: &str,
) {
    let ink = svg.colors.get(color);
    let line_height = area.height / lines.len() as f64;
    let first_letter = lines.iter().flat_map(|line| line.chars()).find(|it| it.is_alphabetic());
    let is_right_to_left = first_letter.is_some_and(|it| has_right_to_left(&it.to_string()));

    let mut middle = area.top() + line_height / 2.0;
    for line in lines {
        let y = baseline(middle, style.size);
        if is_right_to_left {
            // Converters ignore `direction` and reorder spans, but they respect these two marks.
            let line = format!("\u{202b}{}\u{202c}", line.replace('`', ""));
            svg.text((area.right(), y), style.anchored("end"), ink, &line);
        } else {
            svg.spans((area.left(), y), &sentence_spans(line, style, ink));
        }
        middle += line_height;
    }
}

fn sentence_spans(text: &str, style: TextStyle, color: &'static str) -> Vec<Span> {
    // A monospaced font looks larger than its neighbors at the same size.
    let code_style = TextStyle::mono((style.size * 0.92).round());
    let to_span = |piece| match piece {
        Piece::Plain(text) => Span::new(text, style, color),
        Piece::Node(name) => Span::new(name, style.bold(), color),
        Piece::Code(code) => Span::new(code, code_style, color),
    };
    pieces(text).into_iter().map(to_span).filter(|span| !span.text.is_empty()).collect()
}

/// Estimates the width of a line.
pub(super) fn width_of(spans: &[Span]) -> f64 {
    let width = |Span { text, style, .. }: &Span| {
        if style.is_mono {
            return columns(text) as f64 * style.char_width();
        }

        // `text_width` allows for a wider font than a still's, about as wide as the bold one. A
        // backtick in a user's value isn't markup.
        let share = if style.is_bold { 1.0 } else { 0.92 };
        text_width(&text.replace('`', "'"), style.size) * share
    };
    spans.iter().map(width).sum()
}

/// Draws a line within `max_width`. If smaller text isn't enough, its longest span is shortened.
pub(super) fn draw_fitted(svg: &mut Svg, at: Point, mut spans: Vec<Span>, max_width: f64) {
    spans.retain(|span| !span.text.is_empty());
    let scale = (max_width / width_of(&spans)).clamp(MIN_SCALE, 1.0);
    for span in &mut spans {
        span.style.size = (span.style.size * scale * 2.0).floor() / 2.0;
    }

    let excess = width_of(&spans) - max_width;
    if excess > 0.0
        && let Some(longest) = spans.iter_mut().max_by_key(|span| columns(&span.text))
    {
        let room = width_of(std::slice::from_ref(longest)) - excess - longest.style.size;
        while width_of(std::slice::from_ref(longest)) > room && longest.text.pop().is_some() {}
        longest.text = with_ellipsis(std::mem::take(&mut longest.text));
    }
    svg.spans(at, &spans);
}

/// Draws a label that sits on a card's edge, starting from the middle of its left end.
pub(super) fn draw_badge(svg: &mut Svg, (x, y): Point, text: &str, color: &'static str) {
    const HEIGHT: f64 = 19.0;
    const PADDING: f64 = 7.0;
    const STYLE: TextStyle = TextStyle::sans(14.0).bold().anchored("middle");

    let label = [Span::new(text, STYLE, color)];
    let width = width_of(&label) + 2.0 * PADDING;
    let place = Rect::around(x + width / 2.0, y, (width, HEIGHT));
    let paint = format!("fill=\"{}\" stroke=\"{color}\"", svg.colors.get("surface"));
    svg.rect(&place, HEIGHT / 2.0, &paint);
    svg.spans((place.x, baseline(y, STYLE.size)), &label);
}
