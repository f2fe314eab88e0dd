//! Draws a key on a card, followed by its applied value in bold. A value that's waiting in the log
//! gets an outline, which is dashed until its entry is on disk.

use kvorum_render::content::{KeyRow, Staleness};
use kvorum_render::format::columns::{columns, truncate_to_columns};
use kvorum_render::geometry::Point;
use kvorum_render::geometry::layout::Rect;

use super::svg::{Svg, TextStyle};

// Sizes in pixels.
pub(super) const ROW_HEIGHT: f64 = 21.0;
const VALUE_PADDING: f64 = 4.0;
const GAP: f64 = 3.0;

/// A long key keeps this share of its row, even if that shortens its values.
const MIN_KEY_SHARE: f64 = 0.35;

#[derive(Clone, Copy)]
enum ValueState {
    Applied,
    Absent,
    Stale,
    Waiting { is_on_disk: bool },
}

/// Draws a key's values from the row's upper left corner, after the key itself if `has_key` is set.
pub(super) fn draw_row(
    svg: &mut Svg,
    row: &KeyRow,
    (mut left, top): Point,
    (width, font_size): (f64, f64),
    has_key: bool,
) {
    let style = TextStyle::sans(font_size);
    let right = left + width;
    let shorten = |text: &str, room: f64| {
        truncate_to_columns(text, (room / style.char_width()).max(2.0) as usize)
    };
    let width_of = |text: &str| columns(text) as f64 * style.char_width();

    let values = values(row);
    if has_key {
        let values_width: f64 =
            values.iter().map(|(value, _)| width_of(value) + 2.0 * (VALUE_PADDING + GAP)).sum();
        let key = shorten(&row.shown_key(), (width - values_width).max(width * MIN_KEY_SHARE));
        svg.text((left, top + font_size + 0.5), style, svg.colors.get("ink-faint"), &key);
        left += width_of(&key) + GAP;
    }

    // The values share the rest of the row.
    for (index, &(value, state)) in values.iter().enumerate() {
        let room = (right - left) / (values.len() - index) as f64;
        let text = shorten(value, room - 2.0 * VALUE_PADDING - GAP);
        let width = width_of(&text) + 2.0 * VALUE_PADDING;
        let height = font_size + 4.0;
        let place = Rect::around(left + width / 2.0, top + height / 2.0, (width, height));
        draw_value(svg, &text, state, &place, style);
        left += width + GAP;
    }
}

/// Draws the bar of a key's lifetime, which ends at the given upper right corner of its row.
/// Returns the width that this takes from the row.
pub(super) fn draw_lifetime(svg: &mut Svg, (right, top): Point, fraction_left: f64) -> f64 {
    const WIDTH: f64 = 48.0;
    const HEIGHT: f64 = 6.0;

    for (width, color) in [(WIDTH, "line"), (WIDTH * fraction_left, "ink")] {
        let place =
            Rect::around(right - WIDTH + width / 2.0, top + ROW_HEIGHT / 2.0, (width, HEIGHT));
        svg.rect(&place, HEIGHT / 2.0, &format!("fill=\"{}\"", svg.colors.get(color)));
    }
    WIDTH + GAP
}

/// The applied value, followed by the one that's waiting.
fn values(row: &KeyRow) -> Vec<(&str, ValueState)> {
    let mut values = Vec::new();

    // Don't report a key as missing when its first value is already on the way.
    if row.applied.is_some() || row.waiting.is_none() {
        let state = match row.staleness {
            Staleness::Current if row.applied.is_none() => ValueState::Absent,
            Staleness::Current => ValueState::Applied,
            Staleness::OutOfDate | Staleness::Differs => ValueState::Stale,
        };
        values.push((row.applied.as_deref().unwrap_or(row.absence.label()), state));
    }

    if let Some((_position, value)) = &row.waiting {
        let state = ValueState::Waiting { is_on_disk: !row.is_waiting_in_memory };
        values.push((value.as_deref().unwrap_or("delete"), state));
    }
    values
}

/// Draws a value in the style of its state. A stale one is highlighted and has a dotted underline.
fn draw_value(svg: &mut Svg, text: &str, state: ValueState, place: &Rect, style: TextStyle) {
    const CORNER_RADIUS: f64 = 6.0;

    let ink = svg.colors.get("ink");
    let faint = svg.colors.get("ink-faint");
    let start = (place.left() + VALUE_PADDING, place.top() + style.size + 0.5);
    let middle = (place.x, start.1);

    match state {
        ValueState::Applied => svg.text(start, style.bold(), ink, text),
        ValueState::Absent => svg.text(start, style, faint, text),
        ValueState::Stale => {
            svg.rect(place, CORNER_RADIUS, &format!("fill=\"{}\"", svg.colors.get("found")));
            svg.text(middle, style.anchored("middle"), ink, text);

            let y = place.top() + place.height - 1.0;
            let end = place.left() + place.width - VALUE_PADDING;
            svg.line((start.0, y), (end, y), &format!("stroke=\"{ink}\" stroke-dasharray=\"1 2\""));
        }
        ValueState::Waiting { is_on_disk } => {
            let dashes = if is_on_disk { "" } else { " stroke-dasharray=\"3 2\"" };
            svg.rect(place, CORNER_RADIUS, &format!("fill=\"none\" stroke=\"{faint}\"{dashes}"));
            svg.text(middle, style.anchored("middle"), ink, text);
        }
    }
}
