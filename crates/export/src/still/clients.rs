//! Draws the clients on a still: the named clients' cards, and the boxes *You* and *Clients*.

use kvorum_playground::view::{ClientView, Subject, View};
use kvorum_render::content::LastRequest;
use kvorum_render::content::client_cards::{
    Connection, Face, OUTDATED, belief_line, marked_state, status_word,
};
use kvorum_render::geometry::layout::{Layout, Rect};

use super::text::{baseline, draw_badge, draw_fitted};
use crate::client::{response_and_color, sender_name};
use crate::client_card::{
    CORNER_RADIUS, FACE_SIZE, draw_face, draw_frame, draw_summary, tone_color,
};
use crate::svg::{Span, Svg, TextStyle};

const BODY: TextStyle = TextStyle::sans(16.0);

// Sizes in pixels.
const LINE_HEIGHT: f64 = 20.0;
const PADDING: f64 = 13.0;

/// Draws *You* and *Clients*, if they have room. `requests` are the user's last request and those
/// of two other clients.
pub(super) fn draw_boxes(svg: &mut Svg, layout: &Layout, requests: &[Option<LastRequest>; 3]) {
    let [user, other, earlier_other] = requests;

    if layout.you.width > 0.0 {
        let lines = match user {
            Some(request) => request_lines(svg, request, None, &layout.you),
            None => vec![vec![Span::new("You", BODY.bold(), svg.colors.get("ink"))]],
        };
        draw_box(svg, &layout.you, lines);
    }
    if let Some(request) = other {
        let lines = request_lines(svg, request, earlier_other.as_ref(), &layout.clients);
        draw_box(svg, &layout.clients, lines);
    }
}

/// Puts a request above its response, or two requests on a line each.
fn request_lines(
    svg: &Svg,
    latest: &LastRequest,
    earlier: Option<&LastRequest>,
    place: &Rect,
) -> Vec<Vec<Span>> {
    let [ink, faint, fault] = ["ink", "ink-faint", "fault"].map(|name| svg.colors.get(name));
    let operation = |request: &LastRequest| {
        let name = Span::new(format!("{}: ", sender_name(request)), BODY.bold(), ink);
        vec![name, Span::new(format!("{} ", request.operation), BODY, ink)]
    };
    let response = |request: &LastRequest| {
        let (text, color) = response_and_color(request);
        vec![Span::new(text, BODY.bold(), svg.colors.get(color))]
    };

    let (second, note) = latest.companions(earlier, place.width);
    let remark = |text: &str| vec![Span::new(format!(" {text}"), BODY, faint)];
    if let Some(second) = second {
        let note = note.as_deref().map(remark).unwrap_or_default();
        let first_line = [operation(second), response(second), note].concat();
        return vec![first_line, [operation(latest), response(latest)].concat()];
    }

    let source = remark(note.as_ref().unwrap_or(&latest.source));
    let mut lines = vec![operation(latest), [response(latest), source].concat()];
    if let Some(write) = &latest.missed {
        let warning = Span::new(format!(" stale: {write}"), BODY.bold(), fault);
        if place.height >= 3.0 * LINE_HEIGHT {
            lines.push(vec![warning]);
        } else {
            lines[1].push(warning);
        }
    }
    lines
}

fn draw_box(svg: &mut Svg, place: &Rect, lines: Vec<Vec<Span>>) {
    let [surface, border] = ["surface", "line-strong"].map(|name| svg.colors.get(name));
    svg.rect(place, 16.0, &format!("fill=\"{surface}\" stroke=\"{border}\""));

    let mut middle = place.y - (lines.len() as f64 - 1.0) * LINE_HEIGHT / 2.0;
    for mut line in lines {
        for span in &mut line {
            span.style = span.style.anchored("middle");
        }
        draw_fitted(svg, (place.x, baseline(middle, BODY.size)), line, place.width - 2.0 * PADDING);
        middle += LINE_HEIGHT;
    }
}

pub(super) fn draw_cards(svg: &mut Svg, view: &View, layout: &Layout, subject: &Subject) {
    // A badge on a card's lower edge has to cover the card below it.
    let cards = view.clients.iter().zip(layout.client_row.cards());
    for (position, (client, place)) in cards.enumerate().rev() {
        if subject.clients.contains(&client.id) {
            let halo = Rect { width: place.width + 7.0, height: place.height + 7.0, ..*place };
            let paint = format!("fill=\"{}\" fill-opacity=\"0.2\"", svg.colors.get("accent"));
            svg.rect(&halo, CORNER_RADIUS + 4.0, &paint);
        }

        let connection = Connection::of(client, view.nodes.len(), &view.sides);
        draw_frame(svg, client.status, connection, place);
        draw_name(svg, client, Face::of(client, position), place);
        draw_body(svg, client, place);

        if let Some(label) = connection.label() {
            let at = (place.x, place.top() - 3.0);
            draw_badge(svg, at, &label, svg.colors.get("ink"));
        }
        if belief_line(client).is_some_and(|belief| !belief.is_true) {
            let at = (place.left() + PADDING, place.bottom() + 3.0);
            draw_badge(svg, at, OUTDATED, svg.colors.get("fault"));
        }
    }
    draw_summary(svg, view, layout);
}

fn draw_name(svg: &mut Svg, client: &ClientView, face: Face, place: &Rect) {
    const NAME: TextStyle = TextStyle::sans(20.0).bold();

    let left = place.left() + PADDING;
    let middle = place.top() + 9.0 + FACE_SIZE / 2.0;
    draw_face(svg, face, (left + FACE_SIZE / 2.0, middle));

    let name = Span::new(format!("{} ", client.name), NAME, svg.colors.get("ink"));
    let status = status_word(client.status).unwrap_or_default();
    let spans = vec![name, Span::new(status, BODY, svg.colors.get("ink-faint"))];
    let indent = FACE_SIZE + 8.0;
    let width = place.width - 2.0 * PADDING - indent;
    draw_fitted(svg, (left + indent, baseline(middle, NAME.size)), spans, width);
}

/// Draws what the client believes and its request. A high card gives the response its own line.
fn draw_body(svg: &mut Svg, client: &ClientView, place: &Rect) {
    const HEADER_HEIGHT: f64 = 42.0;

    let mut lines = Vec::new();
    if let Some(belief) = belief_line(client) {
        let color = svg.colors.get(if belief.is_true { "ink" } else { "fault" });
        let lead = Span::new(belief.lead, BODY, color);
        lines.push(vec![lead, Span::new(belief.text, BODY.bold(), color)]);
    } else if let Some(routine) = &client.routine {
        lines.push(vec![Span::new(routine, BODY, svg.colors.get("ink-faint"))]);
    }

    if let Some(activity) = &client.activity {
        let state = marked_state(activity);
        let state = Span::new(state, BODY, svg.colors.get(tone_color(activity.tone)));
        let request = Span::new(format!("{} ", activity.request), BODY, svg.colors.get("ink"));
        let max_lines = ((place.height - HEADER_HEIGHT) / LINE_HEIGHT) as usize;
        if activity.request.is_empty() {
            lines.push(vec![state]);
        } else if lines.len() + 2 <= max_lines {
            lines.extend([vec![request], vec![state]]);
        } else {
            lines.push(vec![request, state]);
        }
    }

    let mut middle = place.top() + HEADER_HEIGHT + LINE_HEIGHT / 2.0;
    for line in lines {
        let at = (place.left() + PADDING, baseline(middle, BODY.size));
        draw_fitted(svg, at, line, place.width - 2.0 * PADDING);
        middle += LINE_HEIGHT;
    }
}
