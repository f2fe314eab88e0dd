//! Exports any of the app's views as an SVG image, using the same data and geometry as the app.

use kvorum_determinism::time::Duration;
use kvorum_playground::view::{ClusterViewFacts, Part, View};
use kvorum_playground::{DiffBase, Exportable};
use kvorum_raft::NodeId;
use kvorum_render::format::clock::clock_text;
use kvorum_render::format::words::NO_LOGS;
use kvorum_render::geometry::operations::{known_span, with_room_for_labels};
use kvorum_render::geometry::spacetime::DEFAULT_SPAN;
use kvorum_render::geometry::span::Span;

use super::cluster_view::{PICTURE, cluster_view};
use super::svg::Svg;
use super::{charts, differences, logs, operations, spacetime};

/// A view that can be exported as an image.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Picture {
    ClusterView,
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
    /// The node to compare (`None` for all of them), and what to compare it with.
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
        Self::ClusterView,
        Self::Branches,
        Self::Logs,
        Self::Spacetime,
        Self::Clients,
        Self::Charts,
        Self::States,
    ];

    /// The view's name on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::ClusterView => "stage",
            Self::Branches => "branches",
            Self::Logs => "logs",
            Self::Spacetime => "space-time",
            Self::Clients => "clients",
            Self::Charts => "charts",
            Self::States => "states",
        }
    }

    /// The view's name in the app.
    pub const fn title(self) -> &'static str {
        match self {
            Self::ClusterView => "Cluster",
            Self::Branches => "Two branches",
            Self::Logs => "Logs",
            Self::Spacetime => "Space-time",
            Self::Clients => "Clients",
            Self::Charts => "Charts",
            Self::States => "Two states",
        }
    }

    /// Whether the view shows a comparison, which only works with a simulated cluster.
    pub const fn compares(self) -> bool {
        matches!(self, Self::Branches | Self::States)
    }

    /// Draws the view as SVG, at the moment that `source` is showing. `title` is the name of the
    /// run or trace. If the view can't be drawn, the error tells the user why.
    pub fn draw(
        self,
        source: &dyn Exportable,
        options: &PictureOptions,
        title: &str,
    ) -> Result<String, &'static str> {
        let now = source.now();
        let view = source.view();
        Ok(match self {
            Self::ClusterView => cluster_view(&view, &source.still_facts(), PICTURE, title),
            Self::Branches => draw_branches(source, &view, title)?,
            Self::Logs if !view.summary.parts.has(Part::Log) => return Err(NO_LOGS),
            Self::Logs => logs::logs(&view, title),
            Self::Spacetime => spacetime::spacetime(&source.spacetime(), options.spacetime, title),
            Self::Clients => {
                let operations = with_room_for_labels(source.operations());
                let span = options.operations.unwrap_or_else(|| known_span(&operations, now));
                operations::operations(&operations, &source.stale_reads(), (span, now), title)
            }
            Self::Charts => {
                let span = options.charts.unwrap_or_else(|| Span::new(now, source.end(), None));
                charts::charts(&source.charts(), view.summary.parts, span, title)
            }
            Self::States => draw_states(source, options.compared, title)?,
        })
    }
}

/// Draws the cluster in `view` on the left, and the branch that it's compared with on the right.
fn draw_branches(
    source: &dyn Exportable,
    view: &View,
    title: &str,
) -> Result<String, &'static str> {
    let playground = source.as_run().ok_or("A trace has no branches to compare.")?;
    let other_branch = playground.other_view().zip(playground.other_traffic());
    let (other_view, traffic) =
        other_branch.ok_or("First choose another branch to compare with this one.")?;

    let left = cluster_view(view, &source.still_facts(), PICTURE, title);
    let other_facts = ClusterViewFacts { traffic, requests: playground.other_requests() };
    let right = cluster_view(&other_view, &other_facts, PICTURE, title);

    let (width, height) = PICTURE;
    let mut svg = Svg::new((width * 2.0, height), title);
    svg.embed(&left, (0.0, 0.0));
    svg.embed(&right, (width, 0.0));
    Ok(svg.finish())
}

/// Draws how `node` differs from `base`. If `node` is `None`, every node is compared.
fn draw_states(
    source: &dyn Exportable,
    (node, base): (Option<NodeId>, DiffBase),
    title: &str,
) -> Result<String, &'static str> {
    let playground = source.as_run().ok_or(
        "You can't compare states in a trace because it doesn't record a node's full state.",
    )?;

    let (base_heading, other_heading) = match base {
        DiffBase::Pin => {
            let pin =
                playground.pin().ok_or("Pin a moment first, or choose two nodes to compare.")?;
            let pinned = format!("pinned ({})", clock_text(pin.at));
            (pinned, format!("current ({})", clock_text(source.now())))
        }
        DiffBase::Node(base_node) => (base_node.to_string(), "each of the others".to_string()),
    };
    let nodes = playground.differences(node, base);
    Ok(differences::differences(&nodes, [&base_heading, &other_heading], title))
}
