//! Writes a display list as SVG.
//!
//! Clipping applies only to the left edge, and it's done here instead of with a `clipPath`. That
//! way, the part of a diagram that has scrolled out of view doesn't end up in the file.

use kvorum_render::display_list::{Align, DisplayList, Font, Item, Stroke};
use kvorum_render::geometry::Point;
use kvorum_render::geometry::layout::Rect;

use super::svg::{Svg, TextStyle};

/// Draws the items in order, leaving out whatever is to the left of the current clip area.
pub(super) fn draw(svg: &mut Svg, list: &DisplayList) {
    let mut clip_left = 0.0;
    for item in &list.items {
        match *item {
            Item::Clip(area) => clip_left = area.map_or(0.0, |area| area.left()),
            Item::Line { ref points, stroke, opacity } => {
                let style =
                    format!("{} stroke-opacity=\"{opacity}\"", stroke_attributes(svg, stroke));
                let visible =
                    points.windows(2).filter_map(|ends| clip_segment(ends[0], ends[1], clip_left));
                for (from, to) in visible {
                    svg.line(from, to, &style);
                }
            }
            Item::Rect { place, .. } if place.left() + place.width <= clip_left => {}
            Item::Rect { place, radius, fill, edge, opacity } => {
                let hidden_width = (clip_left - place.left()).max(0.0);
                let place = Rect {
                    x: place.x + hidden_width / 2.0,
                    width: place.width - hidden_width,
                    ..place
                };
                let edge = edge.map_or(String::new(), |edge| stroke_attributes(svg, edge));
                let fill = svg.colors.paint(fill);
                svg.rect(&place, radius, &format!("fill=\"{fill}\" opacity=\"{opacity}\" {edge}"));
            }
            Item::Text { at, .. } | Item::Sign { at, .. } if at.0 < clip_left => {}
            Item::Text { at: (x, y), ref text, font, color } => {
                // A display list gives the middle of the text, but SVG needs the baseline.
                svg.text((x, y + 4.0), text_style(font), svg.colors.resolve(color, ""), text);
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
    style.anchored(match align {
        Align::Left => "start",
        Align::Center => "middle",
        Align::Right => "end",
    })
}

fn stroke_attributes(svg: &Svg, Stroke { paint, width, dashes }: Stroke) -> String {
    let color = svg.colors.paint(paint);
    let dashes = dashes.map_or("none".to_string(), |[dash, gap]| format!("{dash} {gap}"));
    format!("stroke=\"{color}\" stroke-width=\"{width}\" stroke-dasharray=\"{dashes}\"")
}

/// The part of a line segment that's at or to the right of `clip_left`, if there is any.
fn clip_segment(from: Point, to: Point, clip_left: f64) -> Option<(Point, Point)> {
    let crossing =
        || (clip_left, from.1 + (to.1 - from.1) * (clip_left - from.0) / (to.0 - from.0));
    match (from.0 < clip_left, to.0 < clip_left) {
        (false, false) => Some((from, to)),
        (true, false) => Some((crossing(), to)),
        (false, true) => Some((from, crossing())),
        (true, true) => None,
    }
}
