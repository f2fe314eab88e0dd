//! Draws a key on a card: its applied value on a ground, and the value that waits in the log in a
//! frame, which is dashed until its entry is on disk.

use super::svg::{Svg, TextStyle};
use crate::data::{KeyRow, Staleness};
use crate::format::columns::{columns, fitted};
use crate::geometry::Point;
use crate::geometry::layout::Rect;

pub(super) const ROW_HEIGHT: f64 = 19.0;

/// The space beside the letters of a value.
const PADDING: f64 = 8.0;

/// Draws a row from its upper left corner, in this width and with letters of this size.
pub(super) fn draw_row(
    svg: &mut Svg,
    row: &KeyRow,
    (mut x, top): Point,
    (width, size): (f64, f64),
    has_key: bool,
) {
    let color = |name| svg.colors.get(name);
    let (ink, faint, sunk, found) =
        (color("ink"), color("ink-faint"), color("surface-sunk"), color("found"));
    let (style, right, base) = (TextStyle::mono(size), x + width, top + size + 0.5);
    // A row has room for a few dozen letters.
    let letters = |room: f64| (room / style.letter()).max(2.0) as usize;
    let width_of = |text: &str| columns(text) as f64 * style.letter();
    if has_key {
        let key = fitted(&row.key, letters(width * 0.35));
        let (style, color) = if row.is_latest { (style.bold(), ink) } else { (style, faint) };
        svg.text((x, base), style, color, &key);
        x += width_of(&key) + 5.0;
    }
    let is_stale = row.staleness != Staleness::Current;
    let applied = row.applied.as_deref().or(row.waiting.is_none().then_some(row.absence.words()));
    let applied = applied.map(|value| {
        (value, is_stale, format!("fill=\"{}\"", if is_stale { found } else { sunk }))
    });
    let dashes = if row.is_waiting_in_memory { " stroke-dasharray=\"3 2\"" } else { "" };
    let outline = format!("fill=\"none\" stroke=\"{faint}\"{dashes}");
    let waiting = row
        .waiting
        .as_ref()
        .map(|(_, value)| (value.as_deref().unwrap_or("delete"), false, outline));
    let values: Vec<_> = applied.into_iter().chain(waiting).collect();
    for (number, (value, is_stale, paint)) in values.iter().enumerate() {
        let text =
            fitted(value, letters((right - x) / (values.len() - number) as f64 - PADDING - 2.0));
        let frame = (width_of(&text) + PADDING, size + 4.0);
        let place = Rect::around(x + frame.0 / 2.0, top + frame.1 / 2.0, frame);
        svg.rect(&place, 4.0, paint);
        svg.text((place.x, base), style.at("middle"), ink, &text);
        if *is_stale {
            let (line, y) =
                (format!("stroke=\"{ink}\" stroke-dasharray=\"1 2\""), top + frame.1 - 1.0);
            svg.line((x + 2.0, y), (x + frame.0 - 2.0, y), &line);
        }
        x += frame.0 + 3.0;
    }
}
