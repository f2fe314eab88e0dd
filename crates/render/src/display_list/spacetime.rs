//! The space-time diagram: time to the right, one line per node, one arrow per message.

use kvorum_playground::history::message_trace::{Fate, LineState, MessageTrace, Spacetime};
use kvorum_playground::view::{MarkKind, MessageEnd, Shape, Status};
use kvorum_raft::NodeId;

use super::axis::Grid;
use super::{Align, DisplayList, Focus, Font, Item, Paint, Stroke};
use crate::geometry::signs::{self, Color};
use crate::geometry::spacetime::{BOTTOM, Chart, LEFT, TOP};

pub fn draw(diagram: &Spacetime, chart: &Chart, focus: Option<Focus>) -> DisplayList {
    let mut list = DisplayList::default();
    let grid = Grid { axis: chart.axis, top: TOP - 12.0, bottom: chart.height - BOTTOM + 6.0 };
    grid.ticks(&mut list);
    let name = Font::Name(Align::Right);
    list.text((LEFT - 10.0, TOP), "clients".to_string(), name, Color::Client);
    list.line([LEFT, TOP, chart.axis.x(diagram.now), TOP], Stroke::new(Color::Client, 1.0), 1.0);
    for &node in chart.lanes.iter().flatten() {
        let Some(y) = chart.y(MessageEnd::Node(node)) else { continue };
        let color = if focus == Some(Focus::Node(node)) { Color::Leader } else { Color::Ink };
        list.text((LEFT - 10.0, y), node.to_string(), name, color);
        node_line(&mut list, diagram, chart, node, y);
    }
    // Clip, so that older messages don't cover the names at the left.
    grid.clip(&mut list);
    for trace in diagram.traces.iter().filter(|trace| trace.ends_at >= chart.axis.from()) {
        message(&mut list, chart, trace, focus == Some(Focus::Message(trace.id)));
    }
    list.items.push(Item::Clip(None));
    grid.instants(&mut list, focus);
    list
}

/// Adds a node's line, with a dot under it wherever its commit index grows.
fn node_line(list: &mut DisplayList, diagram: &Spacetime, chart: &Chart, node: NodeId, y: f64) {
    let commit_index = |state: Option<LineState>| state.map_or(0, |state| state.commit_index);
    let mut state = diagram.lines.iter().find(|(of, _)| *of == node).map(|(_, state)| *state);
    let mut left = chart.axis.x(diagram.since);
    for turn in diagram.turns.iter().filter(|turn| turn.node == node) {
        let x = chart.axis.x(turn.at);
        if x >= LEFT {
            segment(list, state, [left.max(LEFT), y, x, y]);
            if commit_index(turn.state) > commit_index(state) {
                list.mark((x, y + 8.0), signs::mark(MarkKind::Commit));
            }
        }
        (state, left) = (turn.state, x);
    }
    segment(list, state, [left.max(LEFT), y, chart.axis.x(diagram.now), y]);
}

/// Adds a segment of a node's line: thick while it leads, dashed while it is a candidate, gray
/// dashes while it is paused, and sparse dots while it is down.
fn segment(list: &mut DisplayList, state: Option<LineState>, line: [f64; 4]) {
    let Some(state) = state else { return };
    if state.leads && state.status == Status::Running {
        list.line(line, Stroke::new(Color::Leader, 10.0), 0.45);
    }
    let term = Paint::Term(state.term);
    let (stroke, opacity) = match state.status {
        Status::Down => (Stroke::new(Color::Fault, 1.5).dashed([2.0, 7.0]), 0.8),
        Status::Paused => (Stroke::new(Color::Faint, 3.0).dashed([3.0, 5.0]), 1.0),
        Status::Running if state.stands => (Stroke::new(term, 5.0).dashed([6.0, 3.0]), 1.0),
        Status::Running => (Stroke::new(term, if state.leads { 5.0 } else { 2.5 }), 1.0),
    };
    list.line(line, stroke, opacity);
}

/// Adds a message: pale for heartbeats and acknowledgments, dashed if it was lost.
fn message(list: &mut DisplayList, chart: &Chart, trace: &MessageTrace, is_lit: bool) {
    let Some(line @ [x1, y1, x2, y2]) = chart.line(trace) else { return };
    let is_calm = matches!(trace.shape, Shape::Heartbeat | Shape::AppendOk) && !is_lit;
    let paint = if trace.term == 0 { Color::Client.into() } else { Paint::Term(trace.term) };
    let (width, opacity) = (if is_lit { 4.0 } else { 1.5 }, if is_calm { 0.55 } else { 1.0 });
    if matches!(trace.fate, Fate::Arrived | Fate::InFlight { .. }) {
        list.line(line, Stroke::new(paint, width), opacity);
    } else {
        list.line(line, Stroke::new(Color::Fault, width).dashed([4.0, 3.0]), 1.0);
        list.mark((x2, y2), signs::mark(MarkKind::Fault));
    }
    if trace.fate == Fate::Arrived && x2 > LEFT {
        let angle = (y2 - y1).atan2(x2 - x1);
        for side in [-0.45, 0.45] {
            let (sin, cos) = (angle + side).sin_cos();
            list.line([x2, y2, x2 - 7.0 * cos, y2 - 7.0 * sin], Stroke::new(paint, 1.5), opacity);
        }
    }
    let at = (x1 + (x2 - x1) * 0.4, y1 + (y2 - y1) * 0.4);
    if at.0 > LEFT && (x2 - x1 > 16.0 || is_lit) {
        let (sign, scale) = (signs::message(trace.shape), if is_calm { 0.4 } else { 0.6 });
        list.items.push(Item::Sign { at, sign, scale, own: Paint::Term(trace.term) });
    }
}
