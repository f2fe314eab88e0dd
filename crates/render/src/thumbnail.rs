//! Draws a small preview of a cluster for a list. It shows each node's role, the end of its log,
//! the links that are cut, and the clients' initials.
//!
//! Unlike an exported picture, a thumbnail is displayed inside the app, so it uses CSS variables
//! and follows the current theme.

use std::f64::consts::TAU;

use kvorum_playground::view::{ClientView, NodeView, Part, RoleView, Safety, Status, View};

use crate::colors::hue;
use crate::content::client_cards::Face;
use crate::format::markup::escaped;
use crate::geometry::Point;
use crate::geometry::signs::{self, Sign};

/// The width and height of the picture of one cluster.
const PANE_SIZE: Point = (192.0, 128.0);
/// The space between two clusters.
const PANE_GAP: f64 = 4.0;
/// The radii of the ellipse that the cards are arranged on.
const RING_RADII: Point = (60.0, 46.0);
/// The number of log entries that fit on a card.
const MAX_ENTRIES: u64 = 5;
/// The number of characters that fit on a card.
const MAX_VALUE_LEN: usize = 8;
/// The centers of the first clients' faces, in a corner that the cards leave free.
const FACE_CENTERS: [Point; 4] = [(17.0, 17.0), (42.0, 17.0), (17.0, 42.0), (42.0, 42.0)];

const CHECK_PATH: &str = "m-4 0l3 3 5-6";
const CROSS_PATH: &str = "m-3-3l6 6m0-6l-6 6";

/// Draws clusters side by side, as an SVG image that scales to fit its container.
///
/// A cluster that violates a property is marked with a cross. If there are several clusters, the
/// others get a check mark.
pub fn thumbnail(views: &[View]) -> String {
    let (width, height) = PANE_SIZE;
    let total_width = (width + PANE_GAP) * views.len() as f64 - PANE_GAP;
    let mut svg = format!(
        "<svg viewBox='0 0 {total_width} {height}' stroke-linecap='round' stroke-linejoin='round'>"
    );
    for (index, view) in views.iter().enumerate() {
        let has_violation = view.summary.violation.is_some();
        let left = (width + PANE_GAP) * index as f64;
        let background = if has_violation { "fault-ground" } else { "ground" };
        svg += &format!(
            "<g transform='translate({left})'><rect width='{width}' height='{height}' rx='8' \
             fill='var(--{background})'/>"
        );
        svg += &cluster(view);
        for (position, (client, center)) in view.clients.iter().zip(FACE_CENTERS).enumerate() {
            svg += &face(client, position, center);
        }

        if has_violation || views.len() > 1 {
            let (path, color) =
                if has_violation { (CROSS_PATH, "fault") } else { (CHECK_PATH, "good") };
            svg += &format!(
                "<g transform='translate({} 14)'><circle r='8' fill='var(--{color})'/>\
                <path d='{path}' fill='none' stroke='var(--surface)' stroke-width='2'/></g>",
                width - 14.0
            );
        }
        svg += "</g>";
    }
    svg + "</svg>"
}

/// Draws the links between all pairs of nodes, and then the cards on top of them.
fn cluster(view: &View) -> String {
    let centers = card_centers(view.nodes.len());
    let cards: Vec<(&NodeView, Point)> = view.nodes.iter().zip(centers).collect();

    let mut svg = String::new();
    for (index, (a, from)) in cards.iter().enumerate() {
        for (b, to) in &cards[..index] {
            let is_cut = view.cuts.contains(&(a.id, b.id)) || view.cuts.contains(&(b.id, a.id));
            let stroke = if is_cut {
                "stroke='var(--fault)' stroke-width='1.25' stroke-dasharray='1.5 4'"
            } else {
                "stroke='var(--line)' stroke-width='1.25'"
            };
            svg += &format!(
                "<path d='M{:.1} {:.1}L{:.1} {:.1}' {stroke}/>",
                from.0, from.1, to.0, to.1
            );
        }
    }

    // The more cards there are, the smaller they have to be.
    let scale = match cards.len() {
        1 => 1.8,
        2 | 3 => 1.2,
        4 | 5 => 1.0,
        count => 4.8 / count as f64,
    };
    for (node, (x, y)) in cards {
        svg += &format!(
            "<g transform='translate({x:.1} {y:.1}) scale({scale:.2})'>{}</g>",
            card(node)
        );
    }
    svg
}

/// Arranges `count` cards in a pane. Three or more form a ring that runs clockwise from the top.
fn card_centers(count: usize) -> Vec<Point> {
    let (x, y) = (PANE_SIZE.0 / 2.0, PANE_SIZE.1 / 2.0);
    match count {
        1 => vec![(x, y)],
        2 => vec![(x - 48.0, y), (x + 48.0, y)],
        3 => vec![(x, y - 31.0), (x + 50.0, y + 31.0), (x - 50.0, y + 31.0)],
        _ => {
            let angle = |index: usize| TAU * index as f64 / count as f64;

            // With an odd count, no card is at the very bottom, so move the ring down to center it.
            // `lowest` is how far the lowest card is below the middle, as a share of the radius.
            let lowest = -angle(count / 2).cos();
            let y = y + RING_RADII.1 * (1.0 - lowest) / 2.0;
            let radius_y = RING_RADII.1 - 3.0 * lowest;

            let center =
                |index| (x + RING_RADII.0 * angle(index).sin(), y - radius_y * angle(index).cos());
            (0..count).map(center).collect()
        }
    }
}

/// Draws a node's card, which measures 54 by 30 and is centered on the origin.
fn card(node: &NodeView) -> String {
    let is_down = node.status == Status::Down;
    let active_role = if node.status == Status::Running { node.role } else { None };
    let (background, border, sign_color) = match active_role {
        _ if is_down => ("surface-sunk", "line-strong", "fault"),
        Some(RoleView::Leader) => ("role-leader-ground", "role-leader", "role-leader"),
        Some(RoleView::OldLeader) => ("surface", "role-leader", "role-leader"),
        Some(RoleView::Candidate | RoleView::PreCandidate) => {
            ("surface", "role-candidate", "role-candidate")
        }
        _ => ("surface", "line-strong", "role-follower"),
    };
    // Leaders and candidates have a border in their role's color, which is also thicker.
    let border_width = if border == sign_color { 1.5 } else { 0.75 };
    let dashes = if is_down { "3 2.5" } else { "none" };

    format!(
        "<rect x='-27' y='-15' width='54' height='30' rx='6' fill='var(--{background})' \
         stroke='var(--{border})' stroke-width='{border_width}' stroke-dasharray='{dashes}'/><g \
         transform='translate(-17.5 -6) scale(.62)' color='var(--{sign_color})'>{}</g><text x='-9' \
         y='-2.5' font-size='9.5' font-weight='700' fill='var(--ink)'>{}</text>{}",
        sign(signs::role(node.status, node.role)),
        node.id,
        if node.has(Part::Log) { log(node) } else { program_field(node) },
    )
}

/// Draws a client's initial in its shape. It's marked if the client's belief is outdated.
fn face(client: &ClientView, position: usize, (x, y): Point) -> String {
    let Face { initial, is_square, is_hollow } = Face::of(client, position);
    let color = match &client.belief {
        Some(belief) if !belief.is_true => "fault",
        _ if client.status != Status::Running => "line-strong",
        _ => "ink",
    };
    let (background, text) = if is_hollow { ("surface", color) } else { (color, "surface") };
    let radius = if is_square { 4 } else { 10 };

    format!(
        "<g transform='translate({x} {y})'><rect x='-10' y='-10' width='20' height='20' \
         rx='{radius}' fill='var(--{background})' stroke='var(--{color})' stroke-width='1.5'/>\
         <text y='4' font-size='11' font-weight='700' text-anchor='middle' \
         fill='var(--{text})'>{}</text></g>",
        escaped(&initial.to_string())
    )
}

/// Draws a sign as SVG paths, centered on the origin.
fn sign(sign: Sign) -> String {
    let path = |part: &signs::Part| {
        let (path, fill, line) = part.drawn();
        let fill = fill.map_or("none", signs::Color::css);
        let (stroke, width) = line.map_or(("none", 0.0), |(color, width)| (color.css(), width));
        format!("<path d='{path}' fill='{fill}' stroke='{stroke}' stroke-width='{width}'/>")
    };
    sign.iter().map(path).collect()
}

/// Draws the last few entries as squares in their terms' colors. Committed entries are filled.
fn log(node: &NodeView) -> String {
    let shown = node.log.iter().filter(|entry| entry.index + MAX_ENTRIES > node.log_len);
    let squares = shown.zip(0..).map(|(entry, column)| {
        let x = 9 * column - 21;
        let color = format!("var(--term-{})", hue(entry.term));
        let fill = if entry.safety == Safety::Committed { &color } else { "none" };
        format!(
            "<rect x='{x}' y='3.5' width='6.5' height='6.5' rx='1.5' fill='{fill}' \
             stroke='{color}' stroke-width='1.25'/>"
        )
    });
    squares.collect()
}

/// Draws one of the values that a program shows on its card. It picks the longest one that fits,
/// since that's more likely to be the program's data than a counter.
fn program_field(node: &NodeView) -> String {
    let is_node_name =
        |value: &str| value.strip_prefix('n').is_some_and(|id| id.parse::<u32>().is_ok());
    let values = node.program.iter().flat_map(|program| &program.card).map(|(_, value)| value);
    let longest = values
        .filter(|value| value.len() <= MAX_VALUE_LEN && *value != "none" && !is_node_name(value))
        .max_by_key(|value| value.len());

    let Some(value) = longest else { return String::new() };
    format!(
        "<text x='-22' y='10' font-size='9' font-family='var(--mono)' \
         fill='var(--ink-soft)'>{}</text>",
        escaped(value)
    )
}
