//! Draws a node's card on a still. It has larger text than the app's usual card, and no log. The
//! sizes follow `styles/app/slide.css`.

use kvorum_playground::director::Tally;
use kvorum_playground::view::{DiskState, Part, RoleView};
use kvorum_render::content::{
    CardTally, KeyRow, Staleness, TallyDot, candidate_tally, empty_store_text,
};
use kvorum_render::format::words::{blocked_words, shown_vote, side_letter};
use kvorum_render::geometry::Point;
use kvorum_render::geometry::layout::{Density, Rect};
use kvorum_render::geometry::slide::{CardRows, wrap};

use super::Still;
use super::text::{baseline, draw_badge, draw_fitted, width_of};
use crate::card::Card;
use crate::card_header::{draw_timer, role_and_color};
use crate::store::draw_lifetime;
use crate::svg::{Span, Svg, TextStyle};

/// The sizes of a card's parts, in pixels.
struct Sizes {
    /// The distance from the card's top to its first row.
    header: f64,
    row: f64,
    font: f64,
    /// The distance from the card's sides to its rows.
    padding: f64,
}

const FULL: Sizes = Sizes { header: 60.0, row: 22.0, font: 16.0, padding: 12.0 };
const NARROW: Sizes = Sizes { header: 50.0, row: 20.0, font: 15.0, padding: 8.0 };

/// Draws a card that has room for `rows`.
pub(super) fn draw(svg: &mut Svg, card: &Card, rows: CardRows, still: &Still) {
    let subject = &still.subject;

    // A candidate has a halo anyway.
    if subject.nodes.contains(&card.node.id) && card.active_role() != Some(RoleView::Candidate) {
        let is_leader = matches!(card.active_role(), Some(RoleView::Leader | RoleView::OldLeader));
        let color = svg.colors.get(if is_leader { "role-leader" } else { "role-follower" });
        card.draw_halo(svg, color);
    }
    if card.density.is_small() {
        return card.draw(svg);
    }

    card.draw_frame(svg);
    let has_term = card.node.has(Part::Term) && !subject.basics;
    if card.density == Density::Full {
        draw_full_header(svg, card, has_term);
        draw_rows(svg, card, rows, &FULL);
    } else {
        draw_narrow_header(svg, card, has_term);
        draw_rows(svg, card, rows, &NARROW);
    }
    draw_badges(svg, card, still);
}

/// Draws the timer beside two lines: the name and the role, and then the term and the vote.
fn draw_full_header(svg: &mut Svg, card: &Card, has_term: bool) {
    const TIMER_WIDTH: f64 = 36.0;

    // A card without rows has its header in the middle.
    let middle = if card.rows == 0 { card.place.height / 2.0 } else { FULL.header / 2.0 + 2.0 };
    draw_timer(svg, card, middle - TIMER_WIDTH / 2.0, TIMER_WIDTH);

    let left = card.content_left() + TIMER_WIDTH + 9.0;
    let width = card.place.right() - 7.0 - left;
    let middle = card.place.top() + middle;
    let name_baseline = if has_term { middle - 3.0 } else { baseline(middle, 24.0) };
    let title = vec![name_span(svg, card, 24.0), role_span(svg, card, 16.0)];
    draw_fitted(svg, (left, name_baseline), title, width);

    if has_term {
        draw_term_and_vote(svg, card, (left, middle + 19.0), (width, 16.0));
    }
}

/// Draws the timer, the name, and the role, above the term and the vote.
fn draw_narrow_header(svg: &mut Svg, card: &Card, has_term: bool) {
    const TIMER_WIDTH: f64 = 22.0;

    draw_timer(svg, card, 6.0, TIMER_WIDTH);

    let left = card.place.left() + NARROW.padding;
    let width = card.place.width - 2.0 * NARROW.padding;
    let indent = TIMER_WIDTH + 3.0;
    let title = vec![name_span(svg, card, 20.0), role_span(svg, card, 15.0)];
    draw_fitted(svg, (left + indent, card.place.top() + 24.0), title, width - indent);

    if has_term {
        draw_term_and_vote(svg, card, (left, card.place.top() + 44.0), (width, 15.0));
    }
}

fn name_span(svg: &Svg, card: &Card, size: f64) -> Span {
    Span::new(format!("{} ", card.node.id), TextStyle::sans(size).bold(), svg.colors.get("ink"))
}

fn role_span(svg: &Svg, card: &Card, size: f64) -> Span {
    let (role, color) = role_and_color(card);
    Span::new(role, TextStyle::sans(size), svg.colors.get(color))
}

/// Draws the term, followed by a candidate's tally or another node's vote.
fn draw_term_and_vote(svg: &mut Svg, card: &Card, (x, y): Point, (width, size): (f64, f64)) {
    let term = card.node.term;
    let style = TextStyle::sans(size).bold();
    let mut spans = vec![Span::new(format!("term {term} "), style, svg.colors.term(term))];

    if let Some(tally) = candidate_tally(card.node) {
        draw_tally(svg, card, tally, (x + width_of(&spans), y), x + width);
    } else if let Some(candidate) = shown_vote(card.node) {
        let faint = svg.colors.get("ink-faint");
        spans.push(Span::new(format!("voted for {candidate}"), TextStyle::sans(14.0), faint));
    }
    draw_fitted(svg, (x, y), spans, width);
}

/// Draws a dot for each voter and then the count, from a point on the baseline up to `right`.
fn draw_tally(svg: &mut Svg, card: &Card, tally: Tally, (mut x, y): Point, right: f64) {
    const MAX_DOT_PITCH: f64 = 12.0;

    let CardTally { dots, label } = CardTally::new(tally, card.density, card.place.width);
    let label = [Span::new(label, TextStyle::sans(14.0), svg.colors.get("ink"))];
    let pitch =
        ((right - x - width_of(&label)) / tally.of as f64).clamp(6.0, MAX_DOT_PITCH).floor();

    let color = svg.colors.term(card.node.term);
    for dot in dots {
        let fill = if dot == TallyDot::Counted { color } else { "none" };
        let paint = format!("fill=\"{fill}\" stroke=\"{color}\"");
        svg.circle((x + pitch / 2.0, y - 5.0), pitch / 2.0 - 1.5, &paint);
        x += pitch;
    }
    svg.spans((x + 2.0, y), &label);
}

/// Draws the keys, followed by the program's fields and the most important note.
fn draw_rows(svg: &mut Svg, card: &Card, rows: CardRows, sizes: &Sizes) {
    let Card { node, store, place, .. } = card;
    let width = place.width - 2.0 * sizes.padding;
    let row_at = |index: usize| {
        let middle = place.top() + sizes.header + (index as f64 + 0.5) * sizes.row;
        Rect::around(place.x, middle, (width, sizes.row))
    };
    let draw_line = |svg: &mut Svg, index: usize, text: String, style, color| {
        let row = row_at(index);
        let span = Span::new(text, style, svg.colors.get(color));
        draw_fitted(svg, (row.left(), baseline(row.y, sizes.font)), vec![span], width);
    };
    let style = TextStyle::sans(sizes.font);

    for (index, row) in store.rows.iter().enumerate() {
        draw_key(svg, card, row, &row_at(index), sizes.font);
    }
    if store.rows.is_empty() && rows.keys > 0 {
        draw_line(svg, 0, empty_store_text(node), style, "ink-faint");
    }

    let note = card.notes.first();
    let program_rows = rows.others.saturating_sub(note.iter().len());
    let program_color = if node.failure.is_some() { "fault" } else { "ink" };
    let program_lines = program_lines(card, (width, sizes.font), program_rows);
    for (index, line) in (rows.keys..).zip(program_lines) {
        draw_line(svg, index, line, style, program_color);
    }
    if let Some(note) = note
        && rows.others > 0
    {
        let color = if note.is_warning { "fault" } else { "accent" };
        draw_line(svg, rows.total() - 1, note.text.clone(), style.bold(), color);
    }
}

/// Says why the node's program failed, or else lists its fields, in at most `max_lines`.
fn program_lines(card: &Card, (width, font_size): (f64, f64), max_lines: usize) -> Vec<String> {
    if let Some(failure) = &card.node.failure {
        return wrap(failure, font_size, width).into_iter().take(max_lines).collect();
    }
    let Some(program) = card.node.program.as_ref().filter(|_| max_lines > 0) else {
        return Vec::new();
    };

    let fields: Vec<String> =
        program.card.iter().map(|(name, value)| format!("{name} {value}")).collect();
    let fields_per_line = fields.len().div_ceil(max_lines).max(1);
    fields.chunks(fields_per_line).map(|fields| fields.join(" · ")).collect()
}

/// Draws a key with its applied value, and at the row's end, any value that's waiting in the log.
fn draw_key(svg: &mut Svg, card: &Card, row: &KeyRow, place: &Rect, font_size: f64) {
    let [ink, faint] = ["ink", "ink-faint"].map(|name| svg.colors.get(name));
    let style = TextStyle::sans(font_size);
    let y = baseline(place.y, font_size);

    let frame = Rect { width: place.width + 8.0, height: place.height - 1.0, ..*place };
    let shows_value = row.applied.is_some() || row.waiting.is_none();
    if shows_value && row.staleness != Staleness::Current {
        svg.rect(&frame, 6.0, &format!("fill=\"{}\"", svg.colors.get("found")));
    }
    if row.is_discussed {
        svg.rect(&frame, 6.0, &format!("fill=\"none\" stroke=\"{ink}\" stroke-width=\"1.5\""));
    }

    let mut width = place.width;
    if let Some((_, value)) = &row.waiting {
        let value = value.as_deref().unwrap_or("delete");
        let value = vec![Span::new(value, style.anchored("middle"), ink)];
        let value_width = width_of(&value).min(place.width * 0.4);
        let size = (value_width + 8.0, place.height - 3.0);
        let outline = Rect::around(place.right() - size.0 / 2.0, place.y, size);

        let dashes = if row.is_waiting_in_memory { " stroke-dasharray=\"3 2\"" } else { "" };
        svg.rect(&outline, 6.0, &format!("fill=\"none\" stroke=\"{faint}\"{dashes}"));
        draw_fitted(svg, (outline.x, y), value, value_width);
        width -= outline.width + 4.0;
    } else if let Some(lifetime) =
        card.lifetimes.iter().find(|it| it.node == card.node.id && it.key.as_str() == row.key)
    {
        width -= draw_lifetime(svg, (place.right(), place.top()), lifetime.left.into());
    }

    let value = match &row.applied {
        Some(value) if value.is_empty() => Span::new("\"\"", style.bold(), ink),
        Some(value) => Span::new(value, style.bold(), ink),
        // Don't report a key as missing when its first value is already on the way.
        None if !shows_value => Span::new("", style, faint),
        None => Span::new(format!("({})", row.absence.label()), style, faint),
    };
    let key = Span::new(format!("{} ", row.shown_key()), style, faint);
    draw_fitted(svg, (place.left(), y), vec![key, value], width);
}

/// Names the node's side on the card's upper edge, and what holds it up on the lower edge.
fn draw_badges(svg: &mut Svg, card: &Card, still: &Still) {
    let Card { node, place, .. } = card;
    let left = place.left() + 8.0;
    if let Some(side) = card.side {
        let name = format!("Side {}", side_letter(side));
        draw_badge(svg, (left, place.top() - 4.0), &name, svg.colors.get("ink"));
    }

    let (text, color) = match &node.blocked {
        Some(blocked) if !still.subject.basics => (blocked_words(&blocked.on), "accent"),
        _ if node.disk != DiskState::Good => (format!("disk {}", node.disk), "fault"),
        _ => return,
    };
    draw_badge(svg, (left, place.bottom() + 6.0), &text, svg.colors.get(color));
}
