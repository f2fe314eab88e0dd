//! Draws a node's card in an exported picture. It follows the app's card, whose sizes are in
//! `styles/cluster/card*.css`.

use kvorum_playground::view::{
    DiskState, LifetimeView, Membership, NodeView, Part, RoleView, Status,
};
use kvorum_render::content::{CardNote, StoreRows, empty_store_text, term_digits};
use kvorum_render::display_list::partition::side_token;
use kvorum_render::format::words::{blocked_words, empty_log_words, side_letter};
use kvorum_render::geometry::Point;
use kvorum_render::geometry::layout::{Density, Rect};
use kvorum_render::geometry::slide::text_width;

use super::card_header::draw_header;
use super::entry::draw_entry;
use super::store::{ROW_HEIGHT, draw_lifetime, draw_row};
use super::svg::{Svg, TextStyle, truncate};

// Sizes in pixels.
const CORNER_RADIUS: f64 = 12.0;
const HALO_WIDTH: f64 = 5.0;
const HEADER_HEIGHT: f64 = 52.0;
const LOG_HEIGHT: f64 = 30.0;
const TAG_HEIGHT: f64 = 16.0;
const TAG_PADDING: f64 = 5.0;
const TAG_GAP: f64 = 3.0;

const SMALL_TEXT: TextStyle = TextStyle::sans(12.0);

/// Everything that's needed to draw one node's card.
pub(super) struct Card<'a> {
    pub(super) node: &'a NodeView,
    pub(super) membership: Membership,
    pub(super) store: &'a StoreRows,
    pub(super) notes: &'a [CardNote],
    /// The number of the node's side in a partition, if the card has to show it.
    pub(super) side: Option<usize>,
    /// The number of lines between the header and the log.
    pub(super) rows: usize,
    pub(super) place: &'a Rect,
    /// The fraction of the election timeout that's left.
    pub(super) timer: f64,
    /// The lifetimes that any node is timing.
    pub(super) lifetimes: &'a [LifetimeView],
    pub(super) density: Density,
    /// Whether the cards are arranged in rows.
    pub(super) in_rows: bool,
}

impl Card<'_> {
    pub(super) fn draw(&self, svg: &mut Svg) {
        self.draw_frame(svg);
        draw_header(svg, self);

        if self.density.is_small() {
            self.draw_single_value(svg);
        } else {
            let edge_notes = self.draw_body(svg);
            self.draw_tags(svg, edge_notes);
        }
    }

    /// The node's role, unless it's paused or down.
    pub(super) fn active_role(&self) -> Option<RoleView> {
        if self.node.status == Status::Running { self.node.role } else { None }
    }

    pub(super) fn is_candidate(&self) -> bool {
        matches!(self.active_role(), Some(RoleView::Candidate | RoleView::PreCandidate))
    }

    /// The distance between the card's sides and its contents.
    fn padding(&self) -> f64 {
        match self.density {
            Density::Full => 10.0,
            Density::Narrow => 6.0,
            Density::Brief | Density::Compact => 4.0,
        }
    }

    pub(super) fn content_left(&self) -> f64 {
        self.place.left() + self.padding()
    }

    pub(super) fn content_width(&self) -> f64 {
        self.place.width - 2.0 * self.padding()
    }

    fn bottom(&self) -> f64 {
        self.place.top() + self.place.height
    }

    pub(super) fn draw_halo(&self, svg: &mut Svg, color: &str) {
        let Rect { x, y, width, height } = *self.place;
        let halo = Rect::around(x, y, (width + HALO_WIDTH, height + HALO_WIDTH));
        let paint = format!(
            "fill=\"none\" stroke=\"{color}\" stroke-width=\"{HALO_WIDTH}\" stroke-opacity=\"0.24\""
        );
        svg.rect(&halo, CORNER_RADIUS + HALO_WIDTH / 2.0, &paint);
    }

    /// Draws the background and the border, and a candidate's halo.
    pub(super) fn draw_frame(&self, svg: &mut Svg) {
        const DASHED: &str = "stroke-dasharray=\"5 4\"";
        const THICK: &str = "stroke-width=\"2\"";

        let term_color = svg.colors.term(self.node.term);
        if self.active_role() == Some(RoleView::Candidate) {
            self.draw_halo(svg, term_color);
        }

        let color = |name| svg.colors.get(name);
        let (background, border, stroke) = match self.active_role() {
            _ if self.node.status == Status::Down => ("surface-sunk", color("line-strong"), DASHED),
            Some(RoleView::Candidate) => ("surface", term_color, THICK),
            Some(RoleView::PreCandidate) => ("surface", term_color, ""),
            Some(RoleView::Leader) => ("role-leader-ground", color("role-leader"), THICK),
            Some(RoleView::OldLeader) => ("surface", color("role-leader"), ""),
            Some(RoleView::Joining | RoleView::Learner) => {
                ("surface", color("line-strong"), DASHED)
            }
            _ => ("surface", color("line"), ""),
        };
        // In rows, message paths cross other cards, so cards are translucent.
        let opacity = if self.in_rows { " fill-opacity=\"0.72\"" } else { "" };
        let paint = format!("fill=\"{}\" stroke=\"{border}\" {stroke}{opacity}", color(background));
        svg.rect(self.place, CORNER_RADIUS, &paint);
    }

    /// Draws the one value that a small card has room for, with its key if the card is wide enough.
    fn draw_single_value(&self, svg: &mut Svg) {
        const MIN_WIDTH_FOR_KEY: f64 = 100.0;

        let Some(row) = self.store.rows.first() else { return };
        let has_key = self.place.width >= MIN_WIDTH_FOR_KEY;
        let (text_size, height) = if has_key { (12.0, 20.0) } else { (10.0, 16.0) };
        let corner = (self.content_left(), self.bottom() - height);
        draw_row(svg, row, corner, (self.content_width(), text_size), has_key);
    }

    /// Draws everything below the header. Returns the notes if there was no room for them.
    fn draw_body(&self, svg: &mut Svg) -> Option<String> {
        let has_log = self.node.has(Part::Log) && self.node.failure.is_none();
        let body_bottom = self.bottom() - if has_log { LOG_HEIGHT } else { self.padding() };
        if has_log {
            self.draw_log(svg, body_bottom);
        }

        let store_bottom = self.draw_store(svg);
        self.draw_program(svg, store_bottom, body_bottom);

        if self.notes.is_empty() {
            return None;
        }
        let has_free_row = store_bottom + ROW_HEIGHT <= body_bottom && self.node.program.is_none();
        if !has_free_row {
            return Some(self.notes_for_tag());
        }

        let notes = Vec::from_iter(self.notes.iter().map(|note| note.text.as_str())).join(", ");
        let notes = truncate(&notes, SMALL_TEXT, self.content_width());
        let start = (self.content_left(), body_bottom - 5.0);
        svg.text(start, SMALL_TEXT.bold(), svg.colors.get("accent"), &notes);
        None
    }

    /// The first note, followed by as many of the others as fit on the card's edge.
    fn notes_for_tag(&self) -> String {
        let mut text = String::new();
        for note in self.notes {
            let longer =
                if text.is_empty() { note.text.clone() } else { format!("{text}, {}", note.text) };
            if !text.is_empty() && tag_width(&longer) > self.place.width {
                text.push_str(", …");
                break;
            }
            text = longer;
        }
        text
    }

    /// Draws the node's keys and values, and returns the y coordinate where they end.
    fn draw_store(&self, svg: &mut Svg) -> f64 {
        let Self { node, store, .. } = self;
        let is_full = self.density == Density::Full;
        let text_size = if is_full { 14.0 } else { 12.0 };
        let faint = svg.colors.get("ink-faint");
        let left = self.content_left();
        let mut top = self.place.top() + if is_full { HEADER_HEIGHT } else { HEADER_HEIGHT - 5.0 };

        let has_fields = node.program.as_ref().is_some_and(|program| !program.card.is_empty());
        if store.rows.is_empty() && !has_fields && node.failure.is_none() {
            let style = TextStyle::sans(text_size);
            svg.text((left, top + text_size), style, faint, &empty_store_text(node));
            return top + ROW_HEIGHT;
        }

        let mut width = self.content_width();
        if store.more > 0 {
            let hidden_count = format!("+{}", store.more);
            svg.text(
                (left + width, top + text_size),
                SMALL_TEXT.anchored("end"),
                faint,
                &hidden_count,
            );
            width -= hidden_count.len() as f64 * SMALL_TEXT.char_width();
        }

        // Keep one row free for the program's fields.
        let max_rows = if has_fields { self.rows - 1 } else { self.rows };
        for row in store.rows.iter().take(max_rows) {
            let mut lifetimes = self.lifetimes.iter();
            let lifetime = lifetimes.find(|it| it.node == node.id && it.key.as_str() == row.key);
            let bar_width =
                lifetime.map_or(0.0, |it| draw_lifetime(svg, (left + width, top), it.left.into()));
            draw_row(svg, row, (left, top), (width - bar_width, text_size), true);
            top += ROW_HEIGHT;
        }
        top
    }

    /// Draws why the node's program failed, or else its fields, in as many lines as fit.
    fn draw_program(&self, svg: &mut Svg, top: f64, bottom: f64) {
        const LINE_HEIGHT: f64 = 14.0;

        let fields = self.node.program.iter().flat_map(|program| &program.card);
        let (words, separator, color): (Vec<String>, _, _) = match &self.node.failure {
            Some(failure) => (failure.split(' ').map(String::from).collect(), " ", "fault"),
            None => (fields.map(|(name, value)| format!("{name} {value}")).collect(), " · ", "ink"),
        };

        let width = self.content_width();
        let mut baseline = top + SMALL_TEXT.size;
        for line in wrap(words, separator, width) {
            if baseline > bottom {
                break;
            }
            let line = truncate(&line, SMALL_TEXT, width);
            svg.text((self.content_left(), baseline), SMALL_TEXT, svg.colors.get(color), &line);
            baseline += LINE_HEIGHT;
        }
    }

    /// Draws as many of the latest log entries as fit.
    fn draw_log(&self, svg: &mut Svg, top: f64) {
        const GAP: f64 = 4.0;
        const ELLIPSIS_WIDTH: f64 = 14.0;
        const MAX_ENTRIES: f64 = 20.0;

        let node = self.node;
        let faint = svg.colors.get("ink-faint");
        let mut left = self.content_left();
        let baseline = top + 14.0;
        if node.log.is_empty() {
            return svg.text((left, baseline), SMALL_TEXT, faint, empty_log_words(node));
        }

        // Every entry is wide enough for the term with the most digits.
        let entry_width = (11.0 + 6.8 * f64::from(term_digits(node))).max(19.0);
        let capacity = (self.content_width() - ELLIPSIS_WIDTH) / (entry_width + GAP);
        let capacity = capacity.clamp(1.0, MAX_ENTRIES) as usize;
        if node.log_len > capacity as u64 {
            svg.text((left, baseline), SMALL_TEXT, faint, "…");
            left += ELLIPSIS_WIDTH;
        }

        for entry in node.log.iter().rev().take(capacity).rev() {
            draw_entry(svg, (left, top), (entry_width, GAP), node, entry);
            left += entry_width + GAP;
        }
    }

    /// Draws the row of tags on the bottom edge. `notes` are those that didn't fit in the body.
    fn draw_tags(&self, svg: &mut Svg, notes: Option<String>) {
        let node = self.node;
        let mut tags = Vec::new();
        if let Some(side) = self.side {
            tags.push((format!("side {}", side_letter(side)), side_token(side), "ink"));
        }
        if node.program.as_ref().is_some_and(|program| program.is_mixed) {
            tags.push(("JS".to_string(), "surface", "accent"));
        }
        if let Some(blocked) = &node.blocked {
            tags.push((blocked_words(&blocked.on), "surface", "accent"));
        } else if node.disk != DiskState::Good {
            tags.push((format!("disk {}", node.disk), "surface", "fault"));
        } else if let Some(notes) = notes {
            tags.push((notes, "surface", "accent"));
        }

        // A row that's too wide for the card sticks out on both sides, since a shortened tag such as
        // "reaches 2, ne…" would lose its point.
        let width = tags.iter().map(|(text, ..)| tag_width(text) + TAG_GAP).sum::<f64>() - TAG_GAP;
        let mut left = self.content_left().min(self.place.x - width / 2.0);
        let middle = self.bottom() + TAG_HEIGHT / 4.0;
        for (text, background, ink) in tags {
            let colors = (svg.colors.get(background), svg.colors.get(ink));
            draw_tag(svg, (left, middle), &text, colors);
            left += tag_width(&text) + TAG_GAP;
        }
    }
}

/// Draws a small label, starting from the middle of its left end.
pub(super) fn draw_tag(svg: &mut Svg, (x, y): Point, text: &str, (background, ink): (&str, &str)) {
    let width = tag_width(text);
    let place = Rect::around(x + width / 2.0, y, (width, TAG_HEIGHT));
    svg.rect(&place, TAG_HEIGHT / 2.0, &format!("fill=\"{background}\" stroke=\"{ink}\""));
    svg.text((place.x, y + 4.0), SMALL_TEXT.bold().anchored("middle"), ink, text);
}

fn tag_width(text: &str) -> f64 {
    const BOLD_SHARE: f64 = 1.06;
    text_width(text, SMALL_TEXT.size) * BOLD_SHARE + 2.0 * TAG_PADDING
}

/// Joins words into lines of small text that fit into `width`.
fn wrap(words: Vec<String>, separator: &str, width: f64) -> Vec<String> {
    let max_len = (width / SMALL_TEXT.char_width()) as usize;
    let mut lines: Vec<String> = Vec::new();
    for word in words {
        match lines.last_mut() {
            Some(line) if line.len() + separator.len() + word.len() <= max_len => {
                line.push_str(separator);
                line.push_str(&word);
            }
            _ => lines.push(word),
        }
    }
    lines
}
