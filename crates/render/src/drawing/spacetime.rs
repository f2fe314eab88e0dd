//! The space-time diagram: the SVG version of the page's canvas (`src/views/spacetime.rs`).

use kvorum_determinism::time::Duration;
use kvorum_playground::history::message_trace::{Fate, LineState, MessageTrace, Spacetime};
use kvorum_playground::view::{MarkKind, MessageEnd, Shape, Status};
use kvorum_raft::NodeId;

use super::axis::{draw_axis, within};
use super::svg::{Svg, TextStyle};
use super::{WIDTH, message};
use crate::geometry::axis::Axis;
use crate::geometry::signs;
use crate::geometry::spacetime::{BOTTOM, Chart, LEFT, TOP};

/// Between two lines, in pixels.
const LANE: f64 = 78.0;

/// Draws the last `span` of it.
pub(super) fn spacetime(diagram: &Spacetime, span: Duration, title: &str) -> String {
    let lanes = Chart::new(diagram, span, (WIDTH, 0.0)).lanes.len() - 1;
    let lanes = u32::try_from(lanes).unwrap_or(u32::MAX);
    let size = (WIDTH, TOP + BOTTOM + (LANE * f64::from(lanes)).clamp(200.0, 1_400.0));
    let chart = Chart::new(diagram, span, size);
    let mut svg = Svg::new(size, title);
    draw_axis(&mut svg, &chart.axis, (TOP - 12.0, size.1 - BOTTOM + 6.0));
    let name = TextStyle::sans(13.0).bold().at("end");
    for lane in &chart.lanes {
        let (place, words, color) = match lane {
            Some(node) => (MessageEnd::Node(*node), node.to_string(), "ink"),
            None => (MessageEnd::You, "clients".to_string(), "message-client"),
        };
        let (Some(y), color) = (chart.y(place), svg.colors.get(color)) else { continue };
        svg.text((LEFT - 8.0, y + 4.0), name, color, &words);
        if lane.is_none() {
            svg.line((LEFT, y), (chart.axis.right, y), &format!("stroke=\"{color}\""));
        }
    }
    for node in chart.lanes.iter().flatten() {
        draw_line(&mut svg, &chart, diagram, *node);
    }
    diagram.traces.iter().for_each(|trace| draw_trace(&mut svg, &chart, trace));
    svg.finish()
}

/// Draws a node's line, which shows its term and whether it leads.
fn draw_line(svg: &mut Svg, chart: &Chart, diagram: &Spacetime, node: NodeId) {
    let Some(y) = chart.y(MessageEnd::Node(node)) else { return };
    let mut state = diagram.lines.iter().find(|(of, _)| *of == node).map(|(_, state)| *state);
    let mut from = diagram.since;
    for turn in diagram.turns.iter().filter(|turn| turn.node == node) {
        draw_stretch(svg, &chart.axis, state, [chart.axis.x(from), y, chart.axis.x(turn.at), y]);
        let index = |state: Option<LineState>| state.map_or(0, |state| state.commit_index);
        let at = chart.axis.x(turn.at);
        if index(turn.state) > index(state) && at >= LEFT {
            svg.sign(signs::mark(MarkKind::Commit), (at, y + 8.0), 1.0, ("", ""));
        }
        (state, from) = (turn.state, turn.at);
    }
    let end = chart.axis.x(diagram.now);
    draw_stretch(svg, &chart.axis, state, [chart.axis.x(from), y, end, y]);
}

fn draw_stretch(svg: &mut Svg, axis: &Axis, state: Option<LineState>, line: [f64; 4]) {
    let (Some(state), Some([x1, y1, x2, y2])) = (state, within(axis, line)) else { return };
    let color = |name| svg.colors.get(name);
    let (stroke, width, dashes) = match state.status {
        Status::Down => (color("fault"), 1.5, "2 7"),
        Status::Paused => (color("ink-faint"), 3.0, "3 5"),
        Status::Running if state.stands => (svg.colors.term(state.term), 5.0, "6 3"),
        Status::Running if state.leads => (svg.colors.term(state.term), 5.0, "none"),
        Status::Running => (svg.colors.term(state.term), 2.5, "none"),
    };
    if state.leads && state.status == Status::Running {
        let crown = color("role-leader");
        let crown = format!("stroke=\"{crown}\" stroke-width=\"10\" stroke-opacity=\"0.45\"");
        svg.line((x1, y1), (x2, y2), &crown);
    }
    let style =
        format!("stroke=\"{stroke}\" stroke-width=\"{width}\" stroke-dasharray=\"{dashes}\"");
    svg.line((x1, y1), (x2, y2), &style);
}

/// Draws a message: pale for heartbeats and acknowledgments, dashed if it was lost.
fn draw_trace(svg: &mut Svg, chart: &Chart, trace: &MessageTrace) {
    let Some(line) = chart.line(trace) else { return };
    let Some([x1, y1, x2, y2]) = within(&chart.axis, line) else { return };
    let is_calm = matches!(trace.shape, Shape::Heartbeat | Shape::AppendOk);
    let is_lost = !matches!(trace.fate, Fate::Arrived | Fate::InFlight { .. });
    let own = message::color(svg, trace.term);
    let color = if is_lost { svg.colors.get("fault") } else { own };
    let opacity = if is_calm && !is_lost { "0.55" } else { "1" };
    let dashes = if is_lost { "4 3" } else { "none" };
    let style = format!("stroke=\"{color}\" stroke-width=\"1.5\" stroke-opacity=\"{opacity}\"");
    svg.line((x1, y1), (x2, y2), &format!("{style} stroke-dasharray=\"{dashes}\""));
    if is_lost {
        svg.sign(signs::mark(MarkKind::Fault), (x2, y2), 1.0, ("", ""));
    } else if trace.fate == Fate::Arrived {
        let angle = (y2 - y1).atan2(x2 - x1);
        for side in [-0.45, 0.45] {
            let (sin, cos) = (angle + side).sin_cos();
            svg.line((x2, y2), (x2 - 7.0 * cos, y2 - 7.0 * sin), &style);
        }
    }
    if line[2] - line[0] > 16.0 {
        let at = (line[0] + (line[2] - line[0]) * 0.4, line[1] + (line[3] - line[1]) * 0.4);
        let scale = if is_calm { 0.4 } else { 0.6 };
        if at.0 > LEFT {
            svg.sign(signs::message(trace.shape), at, scale, (own, ""));
        }
    }
}
