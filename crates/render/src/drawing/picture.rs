//! The views of the page as pictures, one for each.
//!
//! Each picture has the data and the geometry of the view on the page. The browser only turns it
//! into pixels.

use kvorum_determinism::time::Duration;
use kvorum_playground::view::{Part, StageFacts};
use kvorum_playground::{DiffBase, Exportable, other_requests, other_traffic};
use kvorum_raft::NodeId;

use super::stage::{PICTURE, stage_of_facts};
use super::svg::Svg;
use super::{charts, differences, logs, operations, spacetime};
use crate::format::clock::clock_text;
use crate::format::words::NO_LOGS;
use crate::geometry::operations::{known_span, with_room_for_labels};
use crate::geometry::spacetime::DEFAULT_SPAN;
use crate::geometry::span::Span;

/// A view that can be a picture.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Picture {
    Stage,
    Branches,
    Logs,
    Spacetime,
    Clients,
    Charts,
    States,
}

/// The user's settings for the views.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PictureOptions {
    /// How much time the space-time diagram shows.
    pub spacetime: Duration,
    /// How much time the clients' operations cover; `None` for all.
    pub operations: Option<Duration>,
    /// The visible part of the charts; `None` for the whole branch.
    pub charts: Option<Span>,
    /// Which node is compared, or all; and with what.
    pub compared: (Option<NodeId>, DiffBase),
}

impl Default for PictureOptions {
    fn default() -> Self {
        Self {
            spacetime: DEFAULT_SPAN,
            operations: None,
            charts: None,
            compared: (None, DiffBase::Pin),
        }
    }
}

impl Picture {
    pub const ALL: [Self; 7] = [
        Self::Stage,
        Self::Branches,
        Self::Logs,
        Self::Spacetime,
        Self::Clients,
        Self::Charts,
        Self::States,
    ];

    /// Its name on a command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Stage => "stage",
            Self::Branches => "branches",
            Self::Logs => "logs",
            Self::Spacetime => "space-time",
            Self::Clients => "clients",
            Self::Charts => "charts",
            Self::States => "states",
        }
    }

    /// The name of the view on the page.
    pub const fn title(self) -> &'static str {
        match self {
            Self::Stage => "Cluster",
            Self::Branches => "Two branches",
            Self::Logs => "Logs",
            Self::Spacetime => "Space-time",
            Self::Clients => "Clients",
            Self::Charts => "Charts",
            Self::States => "Two states",
        }
    }

    /// Whether it compares, which only works with a simulated cluster.
    pub const fn compares(self) -> bool {
        matches!(self, Self::Branches | Self::States)
    }

    /// Draws the view as SVG, at the shown instant. `title` is the name of the run or trace. The
    /// error is a sentence that says what is missing.
    pub fn draw(
        self,
        source: &dyn Exportable,
        chosen: &PictureOptions,
        title: &str,
    ) -> Result<String, &'static str> {
        let (now, view) = (source.now(), source.view());
        Ok(match self {
            Self::Stage => stage_of_facts(&view, &source.still_facts(), PICTURE, title),
            Self::Branches => {
                let playground = source.as_run().ok_or("A trace has no branches to compare.")?;
                let other = playground.other_view().zip(other_traffic(playground));
                let (other, traffic) =
                    other.ok_or("First choose another branch to compare with this one.")?;
                let (width, height) = PICTURE;
                let ours = stage_of_facts(&view, &source.still_facts(), PICTURE, title);
                let facts = StageFacts { traffic, requests: other_requests(playground) };
                let theirs = stage_of_facts(&other, &facts, PICTURE, title);
                let mut svg = Svg::new((width * 2.0, height), title);
                svg.picture(&ours, (0.0, 0.0));
                svg.picture(&theirs, (width, 0.0));
                svg.finish()
            }
            Self::Logs if !view.summary.parts.has(Part::Log) => return Err(NO_LOGS),
            Self::Logs => logs::logs(&view, title),
            Self::Spacetime => spacetime::spacetime(&source.spacetime(), chosen.spacetime, title),
            Self::Clients => {
                let operations = with_room_for_labels(source.operations());
                let span = chosen.operations.unwrap_or_else(|| known_span(&operations, now));
                operations::operations(&operations, &source.stale_reads(), (span, now), title)
            }
            Self::Charts => {
                let span = chosen.charts.unwrap_or_else(|| Span::new(now, source.end(), None));
                charts::charts(&source.charts(), view.summary.parts, span, title)
            }
            Self::States => {
                let why = "You can't compare states in a trace because it doesn't record a node's \
                    full state.";
                let playground = source.as_run().ok_or(why)?;
                let (node, with) = chosen.compared;
                let pinned = playground.pin().map(|pin| format!("pinned ({})", clock_text(pin.at)));
                let (one, other) = match with {
                    DiffBase::Pin => (
                        pinned.ok_or("Pin a moment first, or choose two nodes to compare.")?,
                        format!("current ({})", clock_text(now)),
                    ),
                    DiffBase::Node(node) => (node.to_string(), "each of the others".to_string()),
                };
                let nodes = playground.differences(node, with);
                differences::differences(&nodes, [&one, &other], title)
            }
        })
    }
}
