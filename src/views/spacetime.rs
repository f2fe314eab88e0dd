//! The space-time diagram: time to the right, one line per node, one arrow per message.
//!
//! The diagram is on a canvas, since it moves with the clock. A table says the same for users who can't see the canvas.
//! The diagram ends at the instant that is shown.

use std::rc::Rc;

use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::Input;
use kvorum_playground::history::message_trace::{Fate, LineState, MessageTrace, Spacetime};
use kvorum_playground::view::{MarkKind, MessageEnd, Shape, Status};
use kvorum_raft::NodeId;
use kvorum_render::format::clock::clock_text;
use kvorum_render::format::durations::span;
use kvorum_render::format::words::MESSAGES;
use kvorum_render::geometry::axis::zoomed;
use kvorum_render::geometry::signs::Color;
use kvorum_render::geometry::spacetime::{BOTTOM, Chart, LEFT, TOP};
use kvorum_render::geometry::{Point, signs};
use kvorum_sim::counts::counted;
use web_sys::Document;
use yew::prelude::{Callback, Html, Properties, component, html};

use crate::browser::page;
use crate::canvas::axis::Pen;
use crate::canvas::cached_canvas::CachedCanvas;
use crate::canvas::palette::Palette;
use crate::state::handles::Handles;
use crate::state::highlight::Highlight;
use crate::state::playback::apply_or_notify;
use crate::state::session::Session;
use crate::state::view_choices::ViewChoices;
use crate::widgets::time_buttons::{moment, zoom_buttons};

/// How many messages the table has.
const MAX_ROWS: usize = 30;

/// The maximum distance at which the pointer selects a message, in pixels.
const HIT_DISTANCE: f64 = 8.0;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) handles: Handles,
    /// Incremented when there are new events, to trigger a render.
    pub(crate) feed: u64,
}

#[component]
pub(crate) fn SpacetimeView(props: &Props) -> Html {
    let handles = &props.handles;
    let session = &handles.session;
    let diagram = session.shown().spacetime();
    let on_move = {
        let handles = handles.clone();
        Callback::from(move |event: yew::MouseEvent| {
            handles.pointer.point(pointed(&handles, &event));
        })
    };
    let on_click = {
        let handles = handles.clone();
        Callback::from(move |event: yew::MouseEvent| {
            if let Some(at) = chart(&handles, &event).map(|(chart, _, (x, _))| chart.axis.time(x)) {
                apply_or_notify(&handles.session, Input::Seek(at));
            }
        })
    };
    let on_zoom = {
        let choices = handles.choices.clone();
        Callback::from(move |closer| zoom(&choices, closer))
    };
    html! {
        <div class="spacetime">
            <div class="spacetime-tools">
                { zoom_buttons(&on_zoom) }
            </div>
            <canvas id="spacetime-canvas" class="spacetime-canvas" role="img" aria-label={summary(&diagram)}
                onmousemove={on_move} onclick={on_click} />
            <details class="diagram-table">
                <summary>{ "The latest messages as a table" }</summary>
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
                <td>{ trace.from.to_string() }</td><td>{ trace.to.to_string() }</td>
                <td>{ kind(trace.shape) }</td><td>{ fate_words(trace) }</td>
            </tr>
        }
    };
    html! {
        <table aria-label="The latest messages">
            <thead><tr>{ for ["Sent", "From", "To", "Message", "Outcome"].map(|name| html! { <th key={name} scope="col">{ name }</th> }) }</tr></thead>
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
        Fate::Cut => format!("lost after {took}: the link is cut"),
        Fate::Dropped => format!("dropped by hand after {took}"),
        Fate::Unreachable => format!("lost after {took}: its receiver was down"),
    }
}

/// The layout and the data of the diagram, and the pointer's position on it.
fn chart(handles: &Handles, event: &yew::MouseEvent) -> Option<(Chart, Spacetime, Point)> {
    let (size, at) = page::pointer_on_target(event)?;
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
            revision: session.revision(),
            now: session.now(),
            width: handles.choices.get().spacetime,
            pointed: handles.pointer.highlight(),
        };
        let Some((ctx, ratio)) = self.picture.begin(document, palette, wanted) else { return };
        let diagram = session.shown().spacetime();
        let chart = Chart::new(&diagram, handles.choices.get().spacetime, self.picture.size());
        let (pointed, axis) = (handles.pointer.highlight(), chart.axis);
        let heights = (TOP - 12.0, chart.height - BOTTOM + 6.0);
        let pen = Pen { ctx, ratio, palette, axis, heights };
        let weaver = SpacetimePainter { pen, chart: &chart, pointed };
        weaver.pen.begin();
        weaver.pen.marks();
        weaver.lines(&diagram);
        // Clip, so that older messages don't cover the names at the left.
        weaver.pen.within(|| {
            let shown = |trace: &&MessageTrace| trace.ends_at >= axis.from();
            diagram.traces.iter().filter(shown).for_each(|trace| weaver.trace(trace));
        });
        weaver.pen.instants(pointed.and_then(Highlight::instant));
    }
}

struct SpacetimePainter<'a> {
    pen: Pen<'a>,
    chart: &'a Chart,
    pointed: Option<Highlight>,
}

impl SpacetimePainter<'_> {
    fn lines(&self, diagram: &Spacetime) {
        for lane in &self.chart.lanes {
            let Some(node) = lane else {
                self.name("clients", MessageEnd::You, self.pen.palette.get(Color::Client));
                self.pen.stroke(
                    [LEFT, TOP, self.pen.axis.x(diagram.now), TOP],
                    self.pen.palette.get(Color::Client),
                    1.0,
                    1.0,
                );
                continue;
            };
            let is_lit = self.pointed == Some(Highlight::Node(*node));
            let ink = if is_lit {
                self.pen.palette.get(Color::Leader)
            } else {
                self.pen.palette.get(Color::Ink)
            };
            self.name(&node.to_string(), MessageEnd::Node(*node), ink);
            let mut state =
                diagram.lines.iter().find(|(of, _)| of == node).map(|(_, state)| *state);
            let mut from = diagram.since;
            for turn in diagram.turns.iter().filter(|turn| turn.node == *node) {
                self.stretch(*node, state, from, turn.at);
                self.commit(*node, state, turn.state, turn.at);
                (state, from) = (turn.state, turn.at);
            }
            self.stretch(*node, state, from, diagram.now);
        }
    }

    fn name(&self, name: &str, place: MessageEnd, color: &str) {
        if let Some(y) = self.chart.y(place) {
            self.pen.ctx.set_font(&self.pen.palette.fonts.name);
            self.pen.ctx.set_text_align("right");
            self.pen.ctx.set_fill_style_str(color);
            let _ = self.pen.ctx.fill_text(name, LEFT - 10.0, y);
        }
    }

    /// Draws a segment of a node's line: thick while it leads, dashed while it is a candidate, gray dashes while it is
    /// paused, and sparse dots while it is down.
    fn stretch(&self, node: NodeId, state: Option<LineState>, from: Time, to: Time) {
        let (Some(state), Some(y)) = (state, self.chart.y(MessageEnd::Node(node))) else { return };
        let (left, right) = (self.pen.axis.x(from).max(LEFT), self.pen.axis.x(to));
        if right < LEFT {
            return;
        }
        let line = [left, y, right, y];
        match state.status {
            Status::Down => {
                self.pen.dashes(&[2.0, 7.0]);
                self.pen.stroke(line, self.pen.palette.get(Color::Fault), 1.5, 0.8);
            }
            Status::Paused => {
                self.pen.dashes(&[3.0, 5.0]);
                self.pen.stroke(line, self.pen.palette.get(Color::Faint), 3.0, 1.0);
            }
            Status::Running => {
                let color = self.pen.palette.term(state.term);
                if state.leads {
                    self.pen.stroke(line, self.pen.palette.get(Color::Leader), 10.0, 0.45);
                }
                self.pen.dashes(if state.stands { &[6.0, 3.0] } else { &[] });
                self.pen.stroke(
                    line,
                    color,
                    if state.leads || state.stands { 5.0 } else { 2.5 },
                    1.0,
                );
            }
        }
        self.pen.dashes(&[]);
    }

    /// Draws a dot under the line where the commit index grows.
    fn commit(&self, node: NodeId, before: Option<LineState>, after: Option<LineState>, at: Time) {
        let index = |state: Option<LineState>| state.map_or(0, |state| state.commit_index);
        let (Some(y), true) = (self.chart.y(MessageEnd::Node(node)), index(after) > index(before))
        else {
            return;
        };
        let x = self.pen.axis.x(at);
        if x >= LEFT {
            self.pen.sign(signs::mark(MarkKind::Commit), 0, (x, y + 8.0), 1.0);
        }
    }

    fn trace(&self, trace: &MessageTrace) {
        let palette = self.pen.palette;
        let Some(line) = self.chart.line(trace) else { return };
        let [x1, y1, x2, y2] = line;
        let is_lit = self.pointed == Some(Highlight::Message(trace.id));
        let is_calm = matches!(trace.shape, Shape::Heartbeat | Shape::AppendOk);
        let is_lost = !matches!(trace.fate, Fate::Arrived | Fate::InFlight { .. });
        let color = match trace.term {
            _ if is_lost => palette.get(Color::Fault),
            0 => palette.get(Color::Client),
            term => palette.term(term),
        };
        let alpha = if is_lit || !is_calm || is_lost { 1.0 } else { 0.55 };
        if is_lost {
            self.pen.dashes(&[4.0, 3.0]);
        }
        self.pen.stroke(line, color, if is_lit { 4.0 } else { 1.5 }, alpha);
        self.pen.dashes(&[]);
        if is_lost {
            self.pen.sign(signs::mark(MarkKind::Fault), 0, (x2, y2), 1.0);
        } else if trace.fate == Fate::Arrived && x2 > LEFT {
            let angle = (y2 - y1).atan2(x2 - x1);
            for side in [-0.45, 0.45] {
                let (sin, cos) = (angle + side).sin_cos();
                self.pen.stroke([x2, y2, x2 - 7.0 * cos, y2 - 7.0 * sin], color, 1.5, alpha);
            }
        }
        let (x, y) = (x1 + (x2 - x1) * 0.4, y1 + (y2 - y1) * 0.4);
        let is_roomy = x2 - x1 > 16.0 || is_lit;
        if x > LEFT && is_roomy {
            let scale = if is_calm && !is_lit { 0.4 } else { 0.6 };
            self.pen.sign(signs::message(trace.shape), trace.term, (x, y), scale);
        }
    }
}
