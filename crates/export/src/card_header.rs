//! Draws the header of an exported card: the election timer, and two lines of text beside it.

use std::f64::consts::TAU;

use kvorum_playground::director::Tally;
use kvorum_playground::view::{Part, RoleView, Status};
use kvorum_render::content::{CardTally, TallyDot, candidate_tally};
use kvorum_render::format::words::{non_member_label, role_words, shown_vote};
use kvorum_render::geometry::layout::Density;
use kvorum_render::geometry::{Point, signs};

use super::card::Card;
use super::svg::{Svg, TextStyle, truncate};

/// The thickness of the timer's ring in a badge of width [`signs::BADGE`].
const RING_THICKNESS: f64 = 4.5;

// Sizes in pixels.
const WORD_GAP: f64 = 5.0;
const MIN_CARD_WIDTH_FOR_TIMER: f64 = 80.0;

/// A line of text that's written from left to right.
struct Line {
    left: f64,
    right: f64,
    baseline: f64,
}

impl Line {
    /// Appends as much of `text` as fits.
    fn write(&mut self, svg: &mut Svg, style: TextStyle, color: &str, text: &str) {
        // `char_width` allows for wide capitals and digits, but these are mostly lowercase words.
        const AVERAGE_CHAR_SHARE: f64 = 0.9;

        let text = truncate(text, style, (self.right - self.left) / AVERAGE_CHAR_SHARE);
        svg.text((self.left, self.baseline), style, color, &text);
        self.left += text.chars().count() as f64 * style.char_width() + WORD_GAP;
    }
}

pub(super) fn draw_header(svg: &mut Svg, card: &Card) {
    match card.density {
        Density::Full => draw_full_header(svg, card),
        Density::Narrow => draw_narrow_header(svg, card),
        Density::Brief | Density::Compact => draw_small_header(svg, card),
    }
}

/// Draws the name and the role, above the term and the vote or tally.
fn draw_full_header(svg: &mut Svg, card: &Card) {
    const TIMER_WIDTH: f64 = 40.0;
    let details = TextStyle::sans(14.0);

    draw_timer(svg, card, 8.0, TIMER_WIDTH);

    let mut first = start_line(card, TIMER_WIDTH + 8.0, 26.0);
    write_name(svg, card, &mut first, 20.0);
    write_role(svg, card, &mut first, 16.0);

    let mut second = start_line(card, TIMER_WIDTH + 8.0, 45.0);
    write_term(svg, card, &mut second, details, "term ");
    if let Some(tally) = candidate_tally(card.node) {
        write_tally(svg, card, &mut second, details, tally);
    } else if let Some(candidate) = shown_vote(card.node) {
        // Shortening the vote would cut off the name, so a tight line gets smaller text instead.
        let vote = format!("voted for {candidate}");
        let fits = vote.len() as f64 * details.char_width() <= second.right - second.left;
        let style = if fits { details } else { TextStyle::sans(12.0) };
        svg.text((second.left, second.baseline), style, svg.colors.get("ink-faint"), &vote);
    }
}

/// Draws the timer, the name, and the term, above the role and the tally.
fn draw_narrow_header(svg: &mut Svg, card: &Card) {
    const TIMER_WIDTH: f64 = 28.0;
    let details = TextStyle::sans(12.0);

    draw_timer(svg, card, 4.0, TIMER_WIDTH);

    let mut first = start_line(card, TIMER_WIDTH + 4.0, 24.0);
    write_name(svg, card, &mut first, 16.0);
    write_term(svg, card, &mut first, details, "term ");

    let mut second = start_line(card, 0.0, 44.0);
    write_role(svg, card, &mut second, details.size);
    if let Some(tally) = candidate_tally(card.node) {
        write_tally(svg, card, &mut second, details, tally);
    }
}

/// Draws the name, followed by as much of the term and the role or tally as fits.
fn draw_small_header(svg: &mut Svg, card: &Card) {
    const TIMER_WIDTH: f64 = 24.0;
    const MIN_WIDTH_FOR_TERM: f64 = 100.0;
    const MIN_HEIGHT_FOR_ROLE: f64 = 36.0;
    const MIN_HEIGHT_FOR_ROLE_AND_VALUE: f64 = 50.0;

    let width = card.place.width;
    let has_timer = width >= MIN_CARD_WIDTH_FOR_TIMER;
    if has_timer {
        draw_timer(svg, card, 7.0, TIMER_WIDTH);
    }
    let indent = if has_timer { TIMER_WIDTH + 4.0 } else { 0.0 };
    let is_wide = width >= MIN_WIDTH_FOR_TERM;
    let details = TextStyle::sans(if is_wide { 12.0 } else { 10.0 });

    let mut first = start_line(card, indent, 16.0);
    write_name(svg, card, &mut first, details.size + 2.0);
    if is_wide || (!has_timer && width > 60.0) {
        write_term(svg, card, &mut first, details, "T");
    }

    let has_value = !card.store.rows.is_empty();
    let min_height = if has_value { MIN_HEIGHT_FOR_ROLE_AND_VALUE } else { MIN_HEIGHT_FOR_ROLE };
    if card.place.height < min_height {
        return;
    }
    let mut second = start_line(card, indent, 30.0);
    match candidate_tally(card.node) {
        Some(tally) => write_tally(svg, card, &mut second, details, tally),
        None => write_role(svg, card, &mut second, details.size),
    }
}

/// Starts a line. `indent` is measured from the card's padding, and `baseline` from its top.
fn start_line(card: &Card, indent: f64, baseline: f64) -> Line {
    Line {
        left: card.content_left() + indent,
        right: card.content_left() + card.content_width(),
        baseline: card.place.top() + baseline,
    }
}

fn write_name(svg: &mut Svg, card: &Card, line: &mut Line, size: f64) {
    let ink = svg.colors.get("ink");
    line.write(svg, TextStyle::sans(size).bold(), ink, &card.node.id.to_string());
}

/// Writes the node's role, or its status if it's paused, down, or not a member.
fn write_role(svg: &mut Svg, card: &Card, line: &mut Line, size: f64) {
    let (text, color) = role_and_color(card);
    line.write(svg, TextStyle::sans(size), svg.colors.get(color), &text);
}

/// The words for the node's role or status, and the name of their color in the style sheets.
pub(super) fn role_and_color(card: &Card) -> (String, &'static str) {
    let text = match (non_member_label(card.node, card.membership), card.active_role()) {
        (Some(words), _) => words.to_string(),
        // `role_words` would repeat the tally.
        (None, Some(role)) if card.is_candidate() => role.to_string(),
        (None, _) => role_words(card.node),
    };
    let color = match card.active_role() {
        Some(RoleView::Leader) => "role-leader-ink",
        Some(_) => "ink",
        None => "ink-faint",
    };
    (text, color)
}

/// Writes the term in its own color, unless the node doesn't expose one.
fn write_term(svg: &mut Svg, card: &Card, line: &mut Line, style: TextStyle, prefix: &str) {
    if card.node.has(Part::Term) {
        let term = card.node.term;
        let color = svg.colors.term(term);
        line.write(svg, style.bold(), color, &format!("{prefix}{term}"));
    }
}

/// Writes a candidate's tally as a row of dots, filled for the votes it has, and then a label.
fn write_tally(svg: &mut Svg, card: &Card, line: &mut Line, style: TextStyle, tally: Tally) {
    const MAX_DOT_PITCH: f64 = 12.0;

    let CardTally { dots, label } = CardTally::new(tally, card.density, card.place.width);
    let color = svg.colors.term(card.node.term);

    // The dots move closer together if they need to make room for the label.
    let label_width = label.len() as f64 * style.size / 2.0;
    let dots_width = line.right - line.left - label_width;
    let pitch = (dots_width / tally.of as f64).clamp(1.0, MAX_DOT_PITCH).floor();
    for dot in dots {
        let fill = if dot == TallyDot::Counted { color } else { "none" };
        let center = (line.left + pitch / 2.0, line.baseline - style.size / 3.0);
        svg.circle(center, pitch / 2.0 - 1.5, &format!("fill=\"{fill}\" stroke=\"{color}\""));
        line.left += pitch;
    }

    if !label.is_empty() {
        svg.text((line.left + 2.0, line.baseline), style, svg.colors.get("ink"), &label);
    }
}

/// Draws the role's sign inside the ring of the election timer. A leader gets a gold disc instead
/// of the ring. `top` is measured from the top of the card.
pub(super) fn draw_timer(svg: &mut Svg, card: &Card, top: f64, width: f64) {
    let node = card.node;
    let center = (card.content_left() + width / 2.0, card.place.top() + top + width / 2.0);
    let scale = width / signs::BADGE;
    let sign = signs::in_ring(node.status, node.role);

    if card.active_role() == Some(RoleView::Leader) {
        svg.circle(center, width / 2.0, &format!("fill=\"{}\"", svg.colors.get("role-leader")));
        return svg.sign(sign, center, scale * 1.25, (svg.colors.get("surface"), ""));
    }

    let color = match (node.status, node.role) {
        _ if card.is_candidate() => svg.colors.term(node.term),
        (Status::Paused, _) => svg.colors.get("ink-faint"),
        (_, Some(RoleView::OldLeader)) => svg.colors.get("role-leader"),
        _ => svg.colors.get("role-follower"),
    };
    draw_ring(svg, center, scale, card.timer, color);
    svg.sign(sign, center, scale, (color, ""));
}

/// Draws a gray ring, and colors the given fraction of it clockwise from the top.
fn draw_ring(svg: &mut Svg, (x, y): Point, scale: f64, fraction: f64, color: &str) {
    let radius = (signs::RING * scale * 10.0).round() / 10.0;
    let stroke = format!("fill=\"none\" stroke-width=\"{:.1}\"", RING_THICKNESS * scale);
    svg.circle((x, y), radius, &format!("{stroke} stroke=\"{}\"", svg.colors.get("line")));
    if fraction <= 0.0 {
        return;
    }

    // The arc is a dashed circle with a single dash.
    let length = radius * TAU;
    let dashes = format!("stroke-dasharray=\"{:.1} {length:.1}\"", length * fraction.min(1.0));
    let rotation = format!("transform=\"rotate(-90 {x:.1} {y:.1})\"");
    svg.circle((x, y), radius, &format!("{stroke} stroke=\"{color}\" {dashes} {rotation}"));
}
