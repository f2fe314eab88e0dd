//! Draws the space-time diagram, in which time runs to the right. Each node is a horizontal line,
//! and each message is an arrow between two lines.

use kvorum_playground::history::message_trace::{Fate, LineState, MessageTrace, Spacetime};
use kvorum_playground::view::{MarkKind, MessageEnd, Shape, Status};
use kvorum_raft::NodeId;

use super::axis::Grid;
use super::{Align, DisplayList, Focus, Font, Item, Paint, Stroke};
use crate::geometry::signs::{self, Color};
use crate::geometry::spacetime::{BOTTOM, Chart, LEFT, TOP};

// Lengths are in pixels.
const NAME_GAP: f64 = 10.0;
const COMMIT_MARK_OFFSET: f64 = 8.0;
const ARROWHEAD_LENGTH: f64 = 7.0;
/// An arrow that's no wider than this gets a sign only while the user points at it.
const NARROW_ARROW_WIDTH: f64 = 16.0;

/// The angle between an arrow and each side of its head, in radians.
const ARROWHEAD_ANGLE: f64 = 0.45;

/// How far along its arrow a message's sign is, from 0 to 1.
const SIGN_POSITION: f64 = 0.4;

/// Draws the whole diagram, and highlights the item in `focus`.
pub fn draw(diagram: &Spacetime, chart: &Chart, focus: Option<Focus>) -> DisplayList {
    let mut list = DisplayList::default();
    let grid = Grid { axis: chart.axis, top: TOP - 12.0, bottom: chart.height - BOTTOM + 6.0 };
    grid.draw_ticks(&mut list);

    // All clients share the top line.
    let name_font = Font::Name(Align::Right);
    list.text((LEFT - NAME_GAP, TOP), "clients".to_string(), name_font, Color::Client);
    list.line([LEFT, TOP, chart.axis.x(diagram.now), TOP], Stroke::new(Color::Client, 1.0), 1.0);

    for &node in chart.lanes.iter().flatten() {
        let Some(y) = chart.y(MessageEnd::Node(node)) else { continue };
        let color = if focus == Some(Focus::Node(node)) { Color::Leader } else { Color::Ink };
        list.text((LEFT - NAME_GAP, y), node.to_string(), name_font, color);
        draw_node(&mut list, diagram, chart, node, y);
    }

    // Clip, so that older messages don't cover the names at the left.
    grid.clip(&mut list);
    for trace in diagram.traces.iter().filter(|trace| trace.ends_at >= chart.axis.from()) {
        draw_message(&mut list, chart, trace, focus == Some(Focus::Message(trace.id)));
    }
    list.items.push(Item::Clip(None));

    grid.draw_time_markers(&mut list, focus);
    list
}

/// Draws a node's line as one segment for each state that it was in, with a dot under the line
/// wherever its commit index grows.
fn draw_node(list: &mut DisplayList, diagram: &Spacetime, chart: &Chart, node: NodeId, y: f64) {
    let commit_index = |state: Option<LineState>| state.map_or(0, |state| state.commit_index);

    let mut state = diagram.lines.iter().find(|(id, _)| *id == node).map(|(_, state)| *state);
    let mut start_x = chart.axis.x(diagram.since);
    for change in diagram.turns.iter().filter(|change| change.node == node) {
        let x = chart.axis.x(change.at);
        let is_visible = x >= LEFT;
        if is_visible {
            draw_segment(list, state, [start_x.max(LEFT), y, x, y]);
            if commit_index(change.state) > commit_index(state) {
                list.mark((x, y + COMMIT_MARK_OFFSET), signs::mark(MarkKind::Commit));
            }
        }
        state = change.state;
        start_x = x;
    }

    draw_segment(list, state, [start_x.max(LEFT), y, chart.axis.x(diagram.now), y]);
}

/// Draws a segment of a node's line. It's thick for a leader, dashed for a candidate, gray and
/// dashed while the node is paused, and dotted while it's down.
fn draw_segment(list: &mut DisplayList, state: Option<LineState>, line: [f64; 4]) {
    let Some(state) = state else { return };

    // A running leader also gets a halo behind its line.
    if state.leads && state.status == Status::Running {
        list.line(line, Stroke::new(Color::Leader, 10.0), 0.45);
    }

    let paint = Paint::Term(state.term);
    let (stroke, opacity) = match state.status {
        Status::Down => (Stroke::new(Color::Fault, 1.5).dashed([2.0, 7.0]), 0.8),
        Status::Paused => (Stroke::new(Color::Faint, 3.0).dashed([3.0, 5.0]), 1.0),
        Status::Running if state.stands => (Stroke::new(paint, 5.0).dashed([6.0, 3.0]), 1.0),
        Status::Running => (Stroke::new(paint, if state.leads { 5.0 } else { 2.5 }), 1.0),
    };
    list.line(line, stroke, opacity);
}

/// Draws a message as an arrow with its sign. Heartbeats and acknowledgments are pale, and a lost
/// message is dashed and ends in a fault mark.
fn draw_message(list: &mut DisplayList, chart: &Chart, trace: &MessageTrace, is_focused: bool) {
    let Some(line @ [x1, y1, x2, y2]) = chart.line(trace) else { return };
    let is_pale = matches!(trace.shape, Shape::Heartbeat | Shape::AppendOk) && !is_focused;
    let paint = if trace.term == 0 { Color::Client.into() } else { Paint::Term(trace.term) };
    let width = if is_focused { 4.0 } else { 1.5 };
    let opacity = if is_pale { 0.55 } else { 1.0 };

    if matches!(trace.fate, Fate::Arrived | Fate::InFlight { .. }) {
        list.line(line, Stroke::new(paint, width), opacity);
    } else {
        list.line(line, Stroke::new(Color::Fault, width).dashed([4.0, 3.0]), 1.0);
        list.mark((x2, y2), signs::mark(MarkKind::Fault));
    }
    if trace.fate == Fate::Arrived && x2 > LEFT {
        draw_arrowhead(list, line, Stroke::new(paint, 1.5), opacity);
    }

    let sign_x = x1 + (x2 - x1) * SIGN_POSITION;
    let sign_y = y1 + (y2 - y1) * SIGN_POSITION;
    let has_room = x2 - x1 > NARROW_ARROW_WIDTH;
    if sign_x > LEFT && (has_room || is_focused) {
        list.items.push(Item::Sign {
            at: (sign_x, sign_y),
            sign: signs::message(trace.shape),
            scale: if is_pale { 0.4 } else { 0.6 },
            own: Paint::Term(trace.term),
        });
    }
}

/// Draws the two sides of an arrowhead at the end of `line`.
fn draw_arrowhead(list: &mut DisplayList, line: [f64; 4], stroke: Stroke, opacity: f64) {
    let [x1, y1, x2, y2] = line;
    let angle = (y2 - y1).atan2(x2 - x1);
    for offset in [-ARROWHEAD_ANGLE, ARROWHEAD_ANGLE] {
        let (sin, cos) = (angle + offset).sin_cos();
        let side = [x2, y2, x2 - ARROWHEAD_LENGTH * cos, y2 - ARROWHEAD_LENGTH * sin];
        list.line(side, stroke, opacity);
    }
}
