//! Draws a client with its last request and the response, or two clients with a line each.

use kvorum_playground::view::{AnswerKind, MessageEnd};
use kvorum_render::content::LastRequest;
use kvorum_render::format::columns::{columns, truncate_to_columns};
use kvorum_render::geometry::clients::{Lines, MIN_WIDTH_FOR_TEXT};
use kvorum_render::geometry::layout::Rect;

use super::svg::{Svg, TextStyle};

/// The font is monospaced, so that the parts of a line can be placed without measuring them.
const STYLE: TextStyle = TextStyle::mono(13.0);

// Sizes in pixels.
const LINE_HEIGHT: f64 = 16.0;
const PADDING: f64 = 8.0;
const BASELINE_OFFSET: f64 = 4.5;
const CORNER_RADIUS: f64 = 12.0;

/// A part of a line.
struct Span {
    text: String,
    /// The name of the color in the style sheets.
    color: &'static str,
    is_bold: bool,
}

impl Span {
    fn plain(text: &str) -> Self {
        Self { text: text.to_string(), color: "ink", is_bold: false }
    }

    fn bold(text: String, color: &'static str) -> Self {
        Self { text, color, is_bold: true }
    }
}

/// Draws a client's box with its `latest` request, or with just its `name` if there's no request
/// or no room for one. `earlier` is a second client's request, which is shown too if it fits.
pub(super) fn draw_client(
    svg: &mut Svg,
    name: &str,
    place: &Rect,
    latest: Option<LastRequest>,
    earlier: Option<LastRequest>,
) {
    let lines = match latest {
        Some(latest) if place.width >= MIN_WIDTH_FOR_TEXT => {
            request_lines(&latest, earlier.as_ref(), place)
        }
        _ => vec![vec![Span::bold(name.to_string(), "ink")]],
    };

    let radius = if lines.len() == 1 { place.height / 2.0 } else { CORNER_RADIUS };
    let [surface, border] = ["surface", "line"].map(|name| svg.colors.get(name));
    svg.rect(place, radius, &format!("fill=\"{surface}\" stroke=\"{border}\""));

    let mut baseline = place.y + BASELINE_OFFSET - (lines.len() - 1) as f64 * LINE_HEIGHT / 2.0;
    for line in lines {
        draw_line(svg, line, place, baseline);
        baseline += LINE_HEIGHT;
    }
}

/// Divides the requests into lines, as the app does.
fn request_lines(
    latest: &LastRequest,
    earlier: Option<&LastRequest>,
    place: &Rect,
) -> Vec<Vec<Span>> {
    let (second, note) = latest.companions(earlier, place.width);
    if let Some(second) = second {
        let line = |request| -> Vec<Span> {
            [operation(request), response(request)]
                .into_iter()
                .chain(stale_warning(request))
                .collect()
        };
        let mut first_line = line(second);
        first_line.extend(note.as_deref().map(Span::plain));
        return vec![first_line, line(latest)];
    }

    let is_stale = latest.missed.is_some();
    let request = operation(latest);
    let answer = response(latest);
    let source = Span::plain(note.as_ref().unwrap_or(&latest.source));
    let missed_write =
        latest.missed.iter().map(|write| Span::bold(format!("stale: {write}"), "fault"));
    match Lines::fitting(place, &latest.operation, is_stale) {
        Lines::One => vec![[request, answer, source].into_iter().chain(missed_write).collect()],
        Lines::MissedWriteBelow => vec![vec![request, answer, source], missed_write.collect()],
        Lines::ResponseBelow => {
            vec![vec![request], vec![answer, stale_warning(latest).unwrap_or(source)]]
        }
        Lines::Three => vec![vec![request], vec![answer, source], missed_write.collect()],
    }
}

/// Says who asked for what, as in `You: get city`.
fn operation(request: &LastRequest) -> Span {
    Span::plain(&format!("{}: {}", sender_name(request), request.operation))
}

pub(super) fn sender_name(request: &LastRequest) -> String {
    match request.client {
        _ if let Some(name) = request.anonymous_sender() => name.to_string(),
        MessageEnd::You => "You".to_string(),
        other => other.to_string(),
    }
}

fn response(request: &LastRequest) -> Span {
    let (text, color) = response_and_color(request);
    Span::bold(text, color)
}

/// The response, with a check mark if it acknowledges a write, and the name of its outcome's color.
pub(super) fn response_and_color(request: &LastRequest) -> (String, &'static str) {
    let color = match request.kind {
        _ if request.missed.is_some() || request.breaks_linearizability => "fault",
        Some(AnswerKind::Unknown) => "fault",
        Some(AnswerKind::Success) => "good",
        Some(AnswerKind::Negative) | None => "ink",
    };
    let mark = if request.is_acknowledged_write() { "✓ " } else { "" };
    (format!("{mark}{}", request.answer), color)
}

fn stale_warning(request: &LastRequest) -> Option<Span> {
    request.missed.is_some().then(|| Span::bold("(stale)".to_string(), "fault"))
}

/// Centers a line in the client's box. If it doesn't fit, its longest spans are shortened.
fn draw_line(svg: &mut Svg, mut spans: Vec<Span>, place: &Rect, baseline: f64) {
    spans.retain(|span| !span.text.is_empty());
    let spaces = spans.len().saturating_sub(1);
    let line_columns = |max_per_span: usize| {
        spaces + spans.iter().map(|span| columns(&span.text).min(max_per_span)).sum::<usize>()
    };
    let max_columns = ((place.width - 2.0 * PADDING) / STYLE.char_width()) as usize;
    let max_per_span =
        (1..=max_columns).rfind(|max| line_columns(*max) <= max_columns).unwrap_or(1);

    let mut x = place.x - line_columns(max_per_span) as f64 * STYLE.char_width() / 2.0;
    for span in &spans {
        let text = truncate_to_columns(&span.text, max_per_span);
        let style = if span.is_bold { STYLE.bold() } else { STYLE };
        svg.text((x, baseline), style, svg.colors.get(span.color), &text);
        x += (columns(&text) + 1) as f64 * STYLE.char_width();
    }
}
