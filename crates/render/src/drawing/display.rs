//! Writes a display list as SVG.
//!
//! A clip only cuts items off at its left edge. Unlike a `clipPath`, that keeps the invisible past
//! out of the file.

use super::svg::{Svg, TextStyle};
use crate::display_list::{Align, DisplayList, Font, Item, Stroke};
use crate::geometry::Point;
use crate::geometry::layout::Rect;

pub(super) fn draw(svg: &mut Svg, list: &DisplayList) {
    let mut left = 0.0;
    for item in &list.items {
        match *item {
            Item::Clip(area) => left = area.map_or(0.0, |area| area.left()),
            Item::Line { ref points, stroke, opacity } => {
                let style = format!("{} stroke-opacity=\"{opacity}\"", attributes(svg, stroke));
                let visible = points.windows(2).filter_map(|ends| cut(ends[0], ends[1], left));
                for (from, to) in visible {
                    svg.line(from, to, &style);
                }
            }
            Item::Rect { place, .. } if place.left() + place.width <= left => {}
            Item::Rect { place, radius, fill, edge, opacity } => {
                let hidden = (left - place.left()).max(0.0);
                let place =
                    Rect { x: place.x + hidden / 2.0, width: place.width - hidden, ..place };
                let edge = edge.map_or(String::new(), |edge| attributes(svg, edge));
                let fill = svg.colors.paint(fill);
                svg.rect(&place, radius, &format!("fill=\"{fill}\" opacity=\"{opacity}\" {edge}"));
            }
            Item::Text { at, .. } | Item::Sign { at, .. } if at.0 < left => {}
            Item::Text { at: (x, y), ref text, font, color } => {
                svg.text((x, y + 4.0), text_style(font), svg.colors.of(color, ""), text);
            }
            Item::Sign { at, sign, scale, own } => {
                svg.sign(sign, at, scale, (svg.colors.paint(own), ""));
            }
        }
    }
}

pub(super) fn text_style(font: Font) -> TextStyle {
    let (style, align) = match font {
        Font::Name(align) => (TextStyle::sans(13.0).bold(), align),
        Font::Mono(align) => (TextStyle::mono(12.0), align),
    };
    style.at(match align {
        Align::Left => "start",
        Align::Center => "middle",
        Align::Right => "end",
    })
}

fn attributes(svg: &Svg, Stroke { paint, width, dashes }: Stroke) -> String {
    let color = svg.colors.paint(paint);
    let dashes = dashes.map_or("none".to_string(), |[dash, gap]| format!("{dash} {gap}"));
    format!("stroke=\"{color}\" stroke-width=\"{width}\" stroke-dasharray=\"{dashes}\"")
}

/// The part of a line that is not left of `left`.
fn cut(from: Point, to: Point, left: f64) -> Option<(Point, Point)> {
    let crossing = || (left, from.1 + (to.1 - from.1) * (left - from.0) / (to.0 - from.0));
    match (from.0 < left, to.0 < left) {
        (false, false) => Some((from, to)),
        (true, false) => Some((crossing(), to)),
        (false, true) => Some((from, crossing())),
        (true, true) => None,
    }
}
