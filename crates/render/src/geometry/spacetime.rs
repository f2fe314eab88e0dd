//! The space-time diagram: one line for each node and one for all clients, one arrow for each
//! message.

use std::iter;

use kvorum_determinism::time::Duration;
use kvorum_playground::history::message_trace::{Fate, MessageTrace, Spacetime};
use kvorum_playground::view::MessageEnd;
use kvorum_raft::NodeId;

use crate::geometry::axis::Axis;

pub const LEFT: f64 = 64.0;
pub const RIGHT: f64 = 22.0;
pub const TOP: f64 = 34.0;
pub const BOTTOM: f64 = 26.0;

/// The default span of time.
pub const DEFAULT_SPAN: Duration = Duration::from_millis(200);

/// The positions in the diagram.
#[derive(Clone, Debug)]
pub struct Chart {
    pub axis: Axis,
    pub height: f64,
    /// From top to bottom; `None` for the clients.
    pub lanes: Vec<Option<NodeId>>,
}

impl Chart {
    pub fn new(diagram: &Spacetime, span: Duration, (width, height): (f64, f64)) -> Self {
        let nodes = diagram.lines.iter().map(|(node, _)| *node);
        let mut nodes: Vec<NodeId> =
            nodes.chain(diagram.turns.iter().map(|turn| turn.node)).collect();
        tiny_sort::unstable::sort(&mut nodes);
        nodes.dedup();
        let lanes = iter::once(None).chain(nodes.into_iter().map(Some)).collect();
        let axis = Axis { span, now: diagram.now, left: LEFT, right: width - RIGHT };
        Self { axis, height, lanes }
    }

    /// The y coordinate of a sender's or receiver's line.
    pub fn y(&self, place: MessageEnd) -> Option<f64> {
        let wanted = match place {
            MessageEnd::Node(node) => Some(node),
            MessageEnd::You | MessageEnd::Named(_) | MessageEnd::Client(_) => None,
        };
        let lane = self.lanes.iter().position(|lane| *lane == wanted)?;
        let room = self.height - TOP - BOTTOM;
        let part = lane as f64 / (self.lanes.len() - 1).max(1) as f64;
        Some(TOP + room * part)
    }

    /// A message's line: from where it was sent to where it is, ended or vanished.
    pub fn line(&self, trace: &MessageTrace) -> Option<[f64; 4]> {
        let (from, to) = (self.y(trace.from)?, self.y(trace.to)?);
        let is_whole = matches!(
            trace.fate,
            Fate::Arrived | Fate::Unreachable | Fate::InFlight { lost: false, .. }
        );
        let (sent, ends) = (self.axis.x(trace.sent_at), self.axis.x(trace.ends_at));
        let end = if is_whole { to } else { from.midpoint(to) };
        let now = self.axis.x(self.axis.now);
        if ends <= now || ends - sent < 0.5 {
            return Some([sent, from, ends, end]);
        }
        let part = (now - sent) / (ends - sent);
        Some([sent, from, now, from + (end - from) * part])
    }
}
