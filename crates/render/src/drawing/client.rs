//! Draws a client with its last request and the answer, or two clients with a line each.

use kvorum_playground::view::MessageEnd;

use super::svg::{Svg, TextStyle};
use crate::data::LastRequest;
use crate::format::columns::{columns, fitted};
use crate::geometry::clients::{MIN_WIDTH_FOR_TEXT, MIN_WIDTH_FOR_TWO, TALL};
use crate::geometry::layout::Rect;

pub(super) fn draw_client(
    svg: &mut Svg,
    name: &str,
    place: &Rect,
    [last, earlier]: [Option<LastRequest>; 2],
) {
    let [surface, own, ink, fault] =
        ["surface", "message-client", "ink", "fault"].map(|name| svg.colors.get(name));
    svg.rect(place, 12.0, &format!("fill=\"{surface}\" stroke=\"{own}\" stroke-width=\"1.5\""));
    let Some(last) = last.filter(|_| place.width >= MIN_WIDTH_FOR_TEXT) else {
        return svg.text(
            (place.x, place.y + 4.0),
            TextStyle::sans(12.0).bold().at("middle"),
            own,
            name,
        );
    };
    let style = TextStyle::mono(12.0).bold().at("middle");
    let max = ((place.width - 12.0) / style.letter()) as usize;
    let answer =
        |rest: &str| format!("{} {rest}", fitted(&last.answer, max.saturating_sub(rest.len() + 1)));
    let mut lines = vec![(request(&last), own)];
    match &last.missed {
        Some(missed) if place.height >= TALL => {
            lines.extend([(answer(&last.source), ink), (format!("stale: {missed}"), fault)]);
        }
        Some(_) => lines.push((answer("(stale)"), fault)),
        None if let Some(earlier) = earlier.filter(|_| place.width >= MIN_WIDTH_FOR_TWO) => {
            let line = |it: &LastRequest| {
                let (mark, color) =
                    if it.missed.is_some() { (" (stale)", fault) } else { ("", ink) };
                let answer = fitted(&it.answer, max / 2) + mark;
                let request = fitted(&request(it), max.saturating_sub(columns(&answer) + 3));
                (format!("{request} → {answer}"), color)
            };
            lines = vec![line(&earlier), line(&last)];
        }
        None => lines.push((answer(&last.source), ink)),
    }
    let mut y = place.y + 12.5 - 8.5 * lines.len() as f64;
    for (text, color) in lines {
        svg.text((place.x, y), style, color, &fitted(&text, max));
        y += 17.0;
    }
}

fn request(LastRequest { client, operation, .. }: &LastRequest) -> String {
    match client {
        MessageEnd::You => format!("You: {operation}"),
        other => format!("{other}: {operation}"),
    }
}
