//! Draws the clients' cards in an exported picture. They follow the app's, whose sizes are in
//! `styles/cluster/client-cards.css`.

use kvorum_playground::view::{ClientView, Status, Tone, View};
use kvorum_render::content::client_cards::{
    Connection, Face, OUTDATED, activity_line, belief_line, marked_state, request_line, status_word,
};
use kvorum_render::display_list::partition::side_token;
use kvorum_render::format::columns::{columns, truncate_to_columns};
use kvorum_render::geometry::Point;
use kvorum_render::geometry::layout::{Layout, Rect};

use super::card::draw_tag;
use super::svg::{Svg, TextStyle};

// Sizes in pixels.
pub(super) const CORNER_RADIUS: f64 = 22.0;
const PADDING: f64 = 14.0;
pub(super) const FACE_SIZE: f64 = 28.0;

const NAME: TextStyle = TextStyle::sans(18.0).bold();
const BODY: TextStyle = TextStyle::sans(14.0);

/// The lines are mostly narrow letters and spaces, so they're shorter than their estimate.
const WIDTH_CORRECTION: f64 = 0.9;

pub(super) fn draw_client_cards(svg: &mut Svg, view: &View, layout: &Layout) {
    let cards = layout.client_row.cards();
    for (position, (client, place)) in view.clients.iter().zip(cards).enumerate() {
        let connection = Connection::of(client, view.nodes.len(), &view.sides);
        draw_card(svg, client, Face::of(client, position), connection, place);
    }

    draw_summary(svg, view, layout);
}

/// Draws the number of clients that got no card, if there are any.
pub(super) fn draw_summary(svg: &mut Svg, view: &View, layout: &Layout) {
    let Some(place) = layout.client_row.summary() else { return };
    let [surface, border, ink] = ["surface", "line-strong", "ink"].map(|it| svg.colors.get(it));
    svg.rect(place, CORNER_RADIUS, &format!("fill=\"{surface}\" stroke=\"{border}\""));
    let count = format!("+{}", view.clients.len() - layout.client_row.cards().len());
    svg.text((place.x, place.y + 5.0), BODY.bold().anchored("middle"), ink, &count);
}

fn draw_card(svg: &mut Svg, client: &ClientView, face: Face, connection: Connection, place: &Rect) {
    draw_frame(svg, client.status, connection, place);

    // The name and the two lines below it divide the height evenly.
    let left = place.left() + PADDING;
    let width = place.width - 2.0 * PADDING;
    let line_height = (place.height - PADDING) / 3.0;
    let middle_of = |line: f64| place.y + (line - 1.0) * line_height;
    let baseline_of = |line: f64| middle_of(line) + 5.0;

    draw_face(svg, face, (left + FACE_SIZE / 2.0, middle_of(0.0)));
    let name = match status_word(client.status) {
        Some(status) => format!("{} ({})", client.name, status.to_lowercase()),
        None => client.name.clone(),
    };
    let indent = FACE_SIZE + 8.0;
    draw_line(svg, &name, (left + indent, baseline_of(0.0)), width - indent, NAME, "ink");

    let belief_start = (left, baseline_of(1.0));
    if let Some(belief) = belief_line(client) {
        let color = if belief.is_true { "ink" } else { "fault" };
        let text = format!("{}{}", belief.lead, belief.text);
        draw_line(svg, &text, belief_start, width, BODY.bold(), color);
        if !belief.is_true {
            let colors = (svg.colors.get("surface"), svg.colors.get("fault"));
            draw_tag(svg, (left, place.bottom()), OUTDATED, colors);
        }
    } else if let Some(routine) = &client.routine {
        draw_line(svg, routine, belief_start, width, BODY, "ink-faint");
    } else if let Some(request) = request_line(client) {
        draw_line(svg, request, belief_start, width, BODY.bold(), "ink");
    }

    if let Some(activity) = activity_line(client) {
        let color = tone_color(activity.tone);
        // The outcome matters more than the request, so the request gives way first.
        let state = marked_state(&activity);
        let request = match max_columns(width, BODY).saturating_sub(columns(&state) + 1) {
            room if room == 0 || activity.request.is_empty() => String::new(),
            room => truncate_to_columns(&activity.request, room),
        };
        let text = format!("{request} {state}");
        draw_line(svg, text.trim(), (left, baseline_of(2.0)), width, BODY, color);
    }

    if let Some(label) = connection.label() {
        let colors = (svg.colors.get("surface"), svg.colors.get("ink"));
        draw_tag(svg, (left, place.top()), &label, colors);
    }
}

pub(super) fn draw_frame(svg: &mut Svg, status: Status, connection: Connection, place: &Rect) {
    let background = match connection {
        _ if status != Status::Running => "surface-sunk",
        Connection::Side(side) => side_token(side),
        Connection::Everyone | Connection::Partial | Connection::Nobody => "surface",
    };
    let border = if status == Status::Running { "ink" } else { "line-strong" };
    let dashes = if status == Status::Down { " stroke-dasharray=\"5 4\"" } else { "" };

    let [background, border] = [background, border].map(|name| svg.colors.get(name));
    svg.rect(place, CORNER_RADIUS, &format!("fill=\"{background}\" stroke=\"{border}\"{dashes}"));
}

pub(super) fn draw_face(svg: &mut Svg, face: Face, (x, y): Point) {
    let [ink, surface] = ["ink", "surface"].map(|name| svg.colors.get(name));
    let (background, color) = if face.is_hollow { (surface, ink) } else { (ink, surface) };
    let radius = if face.is_square { 6.0 } else { FACE_SIZE / 2.0 };

    let paint = format!("fill=\"{background}\" stroke=\"{ink}\" stroke-width=\"2\"");
    svg.rect(&Rect::around(x, y, (FACE_SIZE, FACE_SIZE)), radius, &paint);
    svg.text((x, y + 5.0), BODY.bold().anchored("middle"), color, &face.initial.to_string());
}

/// The name of a tone's color in the style sheets.
pub(super) fn tone_color(tone: Tone) -> &'static str {
    match tone {
        Tone::Waiting => "ink-faint",
        Tone::Success => "good",
        Tone::Failure => "fault",
    }
}

/// Draws as much of `text` as fits in `width`, in the color with this name in the style sheets.
fn draw_line(svg: &mut Svg, text: &str, start: Point, width: f64, style: TextStyle, color: &str) {
    let text = truncate_to_columns(text, max_columns(width, style));
    svg.text(start, style, svg.colors.get(color), &text);
}

fn max_columns(width: f64, style: TextStyle) -> usize {
    (width / (style.char_width() * WIDTH_CORRECTION)) as usize
}
