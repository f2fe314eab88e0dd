//! The space-time diagram: time to the right, one line per node, one arrow per message.
//!
//! The diagram is on a canvas, since it moves with the clock. A table says the same for users who
//! can't see the canvas. The diagram ends at the instant that is shown.

use std::rc::Rc;

use kvorum_determinism::text::counts::counted;
use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::Input;
use kvorum_playground::history::message_trace::{Fate, MessageTrace, Spacetime};
use kvorum_playground::view::{MessageEnd, Shape};
use kvorum_raft::NodeId;
use kvorum_render::display_list::spacetime;
use kvorum_render::format::clock::clock_text;
use kvorum_render::format::durations::span;
use kvorum_render::format::words::MESSAGES;
use kvorum_render::geometry::Point;
use kvorum_render::geometry::axis::zoomed;
use kvorum_render::geometry::spacetime::{Chart, LEFT};
use web_sys::Document;
use yew::{Html, component, html};

use crate::browser::pointer;
use crate::model::layout::main_view::Highlight;
use crate::ui::canvas::cached_canvas::CachedCanvas;
use crate::ui::canvas::display;
use crate::ui::canvas::palette::Palette;
use crate::ui::handles::{FeedProps, Handles};
use crate::ui::session::Session;
use crate::ui::view_choices::ViewChoices;
use crate::ui::widgets::events::callback;
use crate::ui::widgets::time_buttons::{moment, zoom_buttons};

/// How many messages the table has.
const MAX_ROWS: usize = 30;

/// The maximum distance at which the pointer selects a message, in pixels.
const HIT_DISTANCE: f64 = 8.0;

#[component]
pub(crate) fn SpacetimeView(props: &FeedProps) -> Html {
    let handles = &props.handles;
    let session = &handles.session;
    let diagram = session.shown().spacetime();
    let on_move = callback(handles.clone(), move |handles, event: yew::MouseEvent| {
        handles.pointer.point(pointed(handles, &event));
    });
    let on_click = callback(handles.clone(), move |handles, event: yew::MouseEvent| {
        if let Some(at) = chart(handles, &event).map(|(chart, _, (x, _))| chart.axis.time(x)) {
            handles.session.send(Input::Seek(at));
        }
    });
    let on_zoom = callback(handles.choices.clone(), zoom);
    html! {
        <div class="diagram spacetime">
            <div class="row spacetime-tools">{ zoom_buttons(&on_zoom) }</div>
            <canvas
                id="spacetime-canvas"
                class="spacetime-canvas"
                role="img"
                aria-label={summary(&diagram)}
                onmousemove={on_move}
                onclick={on_click}
            />
            <details class="diagram-table">
                <summary>{ "Show recent messages as a table" }</summary>
                { table(session, &diagram) }
            </details>
        </div>
    }
}

/// Shows less time or more.
fn zoom(choices: &ViewChoices, closer: bool) {
    let next = zoomed(choices.get().spacetime, closer);
    if let Some(next) = next {
        choices.change(|choices| choices.spacetime = next);
    }
}

fn summary(diagram: &Spacetime) -> String {
    let count = |is_meant: fn(Fate) -> bool| {
        diagram.traces.iter().filter(|trace| is_meant(trace.fate)).count()
    };
    let arrived = count(|fate| fate == Fate::Arrived);
    let in_flight = count(|fate| matches!(fate, Fate::InFlight { .. }));
    format!(
        "Space-time diagram up to {}: {} arrived, {} lost, {} in flight",
        clock_text(diagram.now),
        counted(arrived as u64, "message", "messages"),
        diagram.traces.len() - arrived - in_flight,
        in_flight
    )
}

fn table(session: &Session, diagram: &Spacetime) -> Html {
    let row = |trace: &MessageTrace| {
        html! {
            <tr key={trace.id.to_string()} data-message={trace.id.to_string()}>
                <td>{ moment(session, trace.sent_at) }</td>
                <td>{ trace.from.to_string() }</td>
                <td>{ trace.to.to_string() }</td>
                <td>{ kind(trace.shape) }</td>
                <td>{ fate_words(trace) }</td>
            </tr>
        }
    };
    let heads = ["Sent", "From", "To", "Message", "Outcome"].map(|name| {
        html! { <th key={name} scope="col">{ name }</th> }
    });
    html! {
        <table class="table" aria-label="The latest messages">
            <thead><tr>{ for heads }</tr></thead>
            <tbody>{ for diagram.traces.iter().rev().take(MAX_ROWS).map(row) }</tbody>
        </table>
    }
}

fn kind(shape: Shape) -> &'static str {
    MESSAGES.iter().find(|(of, _)| *of == shape).map_or("", |(_, words)| *words)
}

fn fate_words(trace: &MessageTrace) -> String {
    let took = span(trace.ends_at.since(trace.sent_at));
    match trace.fate {
        Fate::InFlight { .. } => "in flight".to_string(),
        Fate::Arrived => format!("arrived after {took}"),
        Fate::Lost => format!("lost after {took}"),
        Fate::Cut => format!("lost after {took} because the link was cut"),
        Fate::Dropped => format!("dropped manually after {took}"),
        Fate::Unreachable => format!("lost after {took} because the recipient was down"),
    }
}

/// The layout and the data of the diagram, and the pointer's position on it.
fn chart(handles: &Handles, event: &yew::MouseEvent) -> Option<(Chart, Spacetime, Point)> {
    let (size, at) = pointer::target_size_and_position(event)?;
    let diagram = handles.session.shown().spacetime();
    let chart = Chart::new(&diagram, handles.choices.get().spacetime, size);
    Some((chart, diagram, at))
}

/// The item under the pointer: a node's name, a message, or else an instant.
fn pointed(handles: &Handles, event: &yew::MouseEvent) -> Option<Highlight> {
    let (chart, diagram, (x, y)) = chart(handles, event)?;
    let near = diagram.traces.iter().filter_map(|trace| {
        let distance = distance(chart.line(trace)?, x, y);
        (distance < HIT_DISTANCE).then_some((distance, trace.id))
    });
    let nearest = near.min_by(|one, other| one.0.total_cmp(&other.0));
    let message = nearest.map(|(_, id)| Highlight::Message(id));
    let name = || {
        let mut lanes = chart.lanes.iter().flatten();
        let is_near = |node: &&NodeId| {
            chart.y(MessageEnd::Node(**node)).is_some_and(|lane| (lane - y).abs() < HIT_DISTANCE)
        };
        lanes.find(is_near).map(|node| Highlight::Node(*node))
    };
    let node = if x < LEFT { name() } else { None };
    node.or(message).or(Some(Highlight::Instant(chart.axis.time(x))))
}

/// The distance of a point from a line segment.
fn distance([x1, y1, x2, y2]: [f64; 4], x: f64, y: f64) -> f64 {
    let (dx, dy) = (x2 - x1, y2 - y1);
    let part = ((x - x1) * dx + (y - y1) * dy) / (dx * dx + dy * dy).max(1e-9);
    let part = part.clamp(0.0, 1.0);
    (x - x1 - dx * part).hypot(y - y1 - dy * part)
}

/// Draws the diagram while this view is shown.
pub(crate) struct SpaceTimeRenderer {
    picture: CachedCanvas<SpacetimeKey>,
}

/// The data that the picture depends on. It is drawn again when they change.
#[derive(PartialEq)]
struct SpacetimeKey {
    revision: u64,
    now: Time,
    width: Duration,
    pointed: Option<Highlight>,
}

impl Default for SpaceTimeRenderer {
    fn default() -> Self {
        Self { picture: CachedCanvas::new("spacetime-canvas") }
    }
}

impl SpaceTimeRenderer {
    pub(crate) fn draw(&mut self, document: &Document, palette: &Rc<Palette>, handles: &Handles) {
        let session = &handles.session;
        let wanted = |_| SpacetimeKey {
            revision: session.shown().revision(),
            now: session.now(),
            width: handles.choices.get().spacetime,
            pointed: handles.pointer.highlight(),
        };
        let Some((ctx, ratio)) = self.picture.begin(document, palette, wanted) else { return };
        let diagram = session.shown().spacetime();
        let chart = Chart::new(&diagram, handles.choices.get().spacetime, self.picture.size());
        let focus = handles.pointer.highlight().and_then(Highlight::focus);
        display::draw(&ctx, ratio, palette, &spacetime::draw(&diagram, &chart, focus));
    }
}
