//! The links between the cards, and a partition: the ground under each side, and the wall between two sides or
//! around each.

use kvorum_determinism::sorted::SortedSet;
use kvorum_playground::view::{LinkView, Status, View};
use kvorum_raft::NodeId;

use super::svg::Svg;
use crate::format::words::side_letter;
use crate::geometry::layout::Layout;
use crate::geometry::message_path::{self, barrier, distance_between};
use crate::geometry::partition_outline::{between, enclosure, ground};
use crate::geometry::{Point, signs};

/// The background color of a side, as in the style sheets.
pub(super) fn side_color(svg: &Svg, number: usize) -> &'static str {
    svg.colors.get(match side_letter(number) {
        'A' => "side-a",
        'B' => "side-b",
        _ => "side-c",
    })
}

pub(super) fn draw_sides(svg: &mut Svg, layout: &Layout, sides: &[Vec<NodeId>]) {
    let wall = match sides {
        [] | [_] => return,
        [a, b] => between(layout, a, b),
        _ => None,
    };
    let Some((from, to)) = wall else { return draw_enclosures(svg, layout, sides) };
    for number in 0..sides.len() {
        let color = side_color(svg, number);
        let (shape, _) = ground(layout, sides, number);
        let attributes = format!(
            "fill=\"{color}\" stroke=\"{color}\" stroke-width=\"18\" stroke-linejoin=\"round\""
        );
        svg.path(outline(&shape), &attributes);
    }
    // Two courses of bricks, each shifted by half a brick.
    let length = distance_between(from, to).max(1.0);
    let across = (-(to.1 - from.1) / length, (to.0 - from.0) / length);
    let moved = |by: f64| {
        let shift = |point: Point| (point.0 + across.0 * by, point.1 + across.1 * by);
        (shift(from), shift(to))
    };
    let (mortar, brick) = (svg.colors.get("wall-mortar"), svg.colors.get("wall"));
    svg.line(from, to, &format!("stroke=\"{mortar}\" stroke-width=\"18\""));
    for (by, shifted) in [(-4.0, 0.0), (4.0, 11.5)] {
        let (from, to) = moved(by);
        let bricks = format!(
            "stroke=\"{brick}\" stroke-width=\"6\" stroke-dasharray=\"20 3\" stroke-dashoffset=\"{shifted}\""
        );
        svg.line(from, to, &bricks);
    }
}

/// A wall around each side but the largest.
fn draw_enclosures(svg: &mut Svg, layout: &Layout, sides: &[Vec<NodeId>]) {
    let largest = (0..sides.len()).rev().max_by_key(|number| sides[*number].len());
    let others = sides.iter().enumerate().filter(|(number, _)| Some(*number) != largest);
    for (number, side) in others {
        let d: String = enclosure(layout, side).iter().map(|shape| outline(shape)).collect();
        let (wall, floor) = (svg.colors.get("wall"), side_color(svg, number));
        let joined = "stroke-linejoin=\"round\"";
        let bricks = format!(
            "fill=\"none\" stroke=\"{wall}\" stroke-width=\"28\" stroke-dasharray=\"18 3\" {joined}"
        );
        svg.path(&d, &bricks);
        svg.path(&d, &format!("fill=\"{floor}\" stroke=\"{floor}\" stroke-width=\"18\" {joined}"));
    }
}

/// A closed line through these points.
fn outline(points: &[Point]) -> String {
    let points: Vec<String> = points.iter().map(|(x, y)| format!("{x:.1} {y:.1}")).collect();
    format!("M{}Z", points.join("L"))
}

/// The links, and which of them are cut.
pub(super) fn draw_links(svg: &mut Svg, view: &View, layout: &Layout) {
    let cuts: SortedSet<(NodeId, NodeId)> = view.cuts.iter().copied().collect();
    let is_down =
        |id: NodeId| view.nodes.iter().any(|node| node.id == id && node.status == Status::Down);
    let cut = cuts.iter().copied().filter(|_| view.sides.is_empty());
    let odd = view.links.iter().map(|link| (link.from, link.to)).chain(cut);
    let (plain, fault) = (svg.colors.get("link"), svg.colors.get("fault"));
    for (a, b) in message_path::lines(layout, view.summary.leader, odd) {
        let Some((from, to)) = message_path::link(layout, a, b) else { continue };
        let (there, back) = (cuts.contains(&(a, b)), cuts.contains(&(b, a)));
        let style = match there && back {
            true => format!("stroke=\"{fault}\" stroke-dasharray=\"6 6\" stroke-opacity=\"0.55\""),
            false if is_down(a) || is_down(b) => {
                format!("stroke=\"{plain}\" stroke-dasharray=\"2 6\"")
            }
            false => format!("stroke=\"{plain}\""),
        };
        svg.line(from, to, &format!("{style} stroke-width=\"1.25\""));
        for link in &view.links {
            match (link.from, link.to) {
                ends if ends == (a, b) => draw_link_direction(svg, view, link, (from, to)),
                ends if ends == (b, a) => draw_link_direction(svg, view, link, (to, from)),
                _ => {}
            }
        }
        let mark = match (there, back) {
            (true, true) => {
                let middle = (from.0.midpoint(to.0), from.1.midpoint(to.1));
                svg.sign(signs::CUT, middle, 1.0, ("", ""));
                continue;
            }
            (true, false) => barrier(from, to),
            (false, true) => barrier(to, from),
            (false, false) => continue,
        };
        let style = "stroke-width=\"2.25\" stroke-linecap=\"round\"";
        svg.path(mark, &format!("fill=\"none\" stroke=\"{fault}\" {style}"));
    }
}

/// Draws the faults of one direction of a link on its first half.
fn draw_link_direction(svg: &mut Svg, view: &View, link: &LinkView, (start, end): (Point, Point)) {
    let (is_slow, odd) = (link.latency.1 > view.network.latency.1, svg.colors.get("link-odd"));
    let style = match link.loss > 0 {
        true => "stroke-width=\"3.5\" stroke-dasharray=\"2.5 6\" stroke-linecap=\"round\"",
        false if is_slow => "stroke-width=\"2.5\" stroke-dasharray=\"14 6\"",
        false => "stroke-width=\"2.5\"",
    };
    let middle = (start.0.midpoint(end.0), start.1.midpoint(end.1));
    svg.line(start, middle, &format!("stroke=\"{odd}\" {style}"));
    for (sign, at) in message_path::link_signs(link, view.network.latency.1, (start, end)) {
        svg.sign(sign, at, 1.0, (odd, ""));
    }
}
