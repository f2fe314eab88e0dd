//! The space-time diagram, which has a horizontal lane for each node and an arrow for each message.
//!
//! Time runs to the right and ends at the current instant, so the diagram moves with the clock and
//! is drawn on a canvas. A table lists the latest messages for users who can't see the canvas.

use std::rc::Rc;

use kvorum_determinism::text::counts::counted;
use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::Input;
use kvorum_playground::history::message_trace::{Fate, MessageTrace, Spacetime};
use kvorum_playground::view::{MessageEnd, Shape};
use kvorum_raft::NodeId;
use kvorum_render::display_list::spacetime;
use kvorum_render::format::clock::clock_text;
use kvorum_render::format::durations::span as duration_text;
use kvorum_render::format::words::MESSAGES;
use kvorum_render::geometry::Point;
use kvorum_render::geometry::axis::zoomed;
use kvorum_render::geometry::spacetime::{Chart, LEFT};
use web_sys::Document;
use yew::{Html, MouseEvent, component, html};

use super::table_head;
use crate::browser::pointer;
use crate::model::layout::main_view::Highlight;
use crate::ui::canvas::cached_canvas::CachedCanvas;
use crate::ui::canvas::display;
use crate::ui::canvas::palette::Palette;
use crate::ui::handles::{FeedProps, Handles};
use crate::ui::session::Session;
use crate::ui::view_choices::ViewChoices;
use crate::ui::widgets::events::callback;
use crate::ui::widgets::time_buttons::{seek_button, zoom_buttons};

const MAX_TABLE_ROWS: usize = 30;

/// The maximum distance at which the pointer selects a message or a node, in pixels.
const HIT_DISTANCE: f64 = 8.0;

#[component]
pub(crate) fn SpacetimeView(props: &FeedProps) -> Html {
    let handles = &props.handles;
    let session = &handles.session;
    let diagram = session.shown().spacetime();

    let onmousemove = callback(handles.clone(), |handles, event: MouseEvent| {
        handles.pointer.set_highlight(highlight_under_pointer(handles, &event));
    });
    let onclick = callback(handles.clone(), seek_to_pointer);
    let on_zoom = callback(handles.choices.clone(), zoom);

    html! {
        <div class="diagram spacetime">
            <div class="row spacetime-tools">{ zoom_buttons(&on_zoom) }</div>
            <canvas
                id="spacetime-canvas"
                class="spacetime-canvas"
                role="img"
                aria-label={describe_diagram(&diagram)}
                {onmousemove}
                {onclick}
            />
            <details class="diagram-table">
                <summary>{ "Show recent messages as a table" }</summary>
                { message_table(session, &diagram) }
            </details>
        </div>
    }
}

fn seek_to_pointer(handles: &Handles, event: MouseEvent) {
    let Some((size, (x, _))) = pointer::target_size_and_position(&event) else { return };
    let (_, chart) = lay_out_diagram(handles, size);
    handles.session.send(Input::Seek(chart.axis.time(x)));
}

fn zoom(choices: &ViewChoices, zooms_in: bool) {
    if let Some(duration) = zoomed(choices.get().spacetime_span, zooms_in) {
        choices.change(|choices| choices.spacetime_span = duration);
    }
}

/// Summarizes the diagram for screen readers.
fn describe_diagram(diagram: &Spacetime) -> String {
    let count = |is_match: fn(Fate) -> bool| {
        diagram.traces.iter().filter(|trace| is_match(trace.fate)).count()
    };
    let arrived = count(|fate| fate == Fate::Arrived);
    let in_flight = count(|fate| matches!(fate, Fate::InFlight { .. }));
    let lost = diagram.traces.len() - arrived - in_flight;

    format!(
        "Space-time diagram up to {}: {} arrived, {lost} lost, {in_flight} in flight",
        clock_text(diagram.now),
        counted(arrived as u64, "message", "messages"),
    )
}

/// Lists the latest messages, newest first.
fn message_table(session: &Session, diagram: &Spacetime) -> Html {
    let row = |trace: &MessageTrace| {
        html! {
            <tr key={trace.id.to_string()} data-message={trace.id.to_string()}>
                <td>{ seek_button(session, trace.sent_at) }</td>
                <td>{ session.state().client_name(trace.from) }</td>
                <td>{ session.state().client_name(trace.to) }</td>
                <td>{ message_name(trace.shape) }</td>
                <td>{ describe_outcome(trace) }</td>
            </tr>
        }
    };

    html! {
        <table class="table" aria-label="The latest messages">
            { table_head(&["Sent", "From", "To", "Message", "Outcome"]) }
            <tbody>{ for diagram.traces.iter().rev().take(MAX_TABLE_ROWS).map(row) }</tbody>
        </table>
    }
}

fn message_name(shape: Shape) -> &'static str {
    MESSAGES.iter().find(|(known, _)| *known == shape).map_or("", |(_, name)| *name)
}

fn describe_outcome(trace: &MessageTrace) -> String {
    let elapsed = duration_text(trace.ends_at.since(trace.sent_at));
    match trace.fate {
        Fate::InFlight { .. } => "in flight".to_string(),
        Fate::Arrived => format!("arrived after {elapsed}"),
        Fate::Lost => format!("lost after {elapsed}"),
        Fate::Cut => format!("lost after {elapsed} because the link was cut"),
        Fate::Dropped => format!("dropped manually after {elapsed}"),
        Fate::Unreachable => format!("lost after {elapsed} because the recipient was down"),
    }
}

/// The current diagram, and its layout on a canvas of this size.
fn lay_out_diagram(handles: &Handles, size: (f64, f64)) -> (Spacetime, Chart) {
    let diagram = handles.session.shown().spacetime();
    let chart = Chart::new(&diagram, handles.choices.get().spacetime_span, size);
    (diagram, chart)
}

/// Finds what the pointer is on: a node's name, a message, or else an instant.
fn highlight_under_pointer(handles: &Handles, event: &MouseEvent) -> Option<Highlight> {
    let (size, (x, y)) = pointer::target_size_and_position(event)?;
    let (diagram, chart) = lay_out_diagram(handles, size);

    // The nodes' names are in the left margin.
    if x < LEFT
        && let Some(node) = node_at_height(&chart, y)
    {
        return Some(Highlight::Node(node));
    }

    let nearby_messages = diagram.traces.iter().filter_map(|trace| {
        let distance = distance_to_segment((x, y), chart.line(trace)?);
        (distance < HIT_DISTANCE).then_some((distance, trace.id))
    });
    match nearby_messages.min_by(|(a, _), (b, _)| a.total_cmp(b)) {
        Some((_, id)) => Some(Highlight::Message(id)),
        None => Some(Highlight::Instant(chart.axis.time(x))),
    }
}

fn node_at_height(chart: &Chart, y: f64) -> Option<NodeId> {
    let is_near = |node: &&NodeId| {
        chart.y(MessageEnd::Node(**node)).is_some_and(|lane_y| (lane_y - y).abs() < HIT_DISTANCE)
    };
    chart.lanes.iter().flatten().find(is_near).copied()
}

fn distance_to_segment((x, y): Point, [x1, y1, x2, y2]: [f64; 4]) -> f64 {
    let dx = x2 - x1;
    let dy = y2 - y1;
    // The lower bound avoids dividing by zero if the segment is a single point.
    let length_squared = (dx * dx + dy * dy).max(1e-9);

    // The segment's closest point is this far along it.
    let fraction = (((x - x1) * dx + (y - y1) * dy) / length_squared).clamp(0.0, 1.0);
    (x - x1 - dx * fraction).hypot(y - y1 - dy * fraction)
}

/// Draws the diagram while this view is shown.
pub(crate) struct SpacetimeRenderer {
    canvas: CachedCanvas<SpacetimeKey>,
}

/// The canvas is redrawn when any of these values changes.
#[derive(PartialEq)]
struct SpacetimeKey {
    revision: u64,
    now: Time,
    visible_duration: Duration,
    highlight: Option<Highlight>,
}

impl Default for SpacetimeRenderer {
    fn default() -> Self {
        Self { canvas: CachedCanvas::new("spacetime-canvas") }
    }
}

impl SpacetimeRenderer {
    /// Redraws the diagram if anything in it has changed.
    pub(crate) fn draw(&mut self, document: &Document, palette: &Rc<Palette>, handles: &Handles) {
        let session = &handles.session;
        let cache_key = |_| SpacetimeKey {
            revision: session.shown().revision(),
            now: session.now(),
            visible_duration: handles.choices.get().spacetime_span,
            highlight: handles.pointer.highlight(),
        };
        let Some((ctx, ratio)) = self.canvas.begin_redraw(document, palette, cache_key) else {
            return;
        };

        let (diagram, chart) = lay_out_diagram(handles, self.canvas.size());
        let focus = handles.pointer.highlight().and_then(Highlight::focus);
        display::draw(&ctx, ratio, palette, &spacetime::draw(&diagram, &chart, focus));
    }
}
