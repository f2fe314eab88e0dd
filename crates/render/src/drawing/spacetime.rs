//! The space-time diagram as a picture.

use kvorum_determinism::time::Duration;
use kvorum_playground::history::message_trace::Spacetime;

use super::svg::Svg;
use super::{CHART_WIDTH, WIDTH, display};
use crate::display_list::spacetime::draw;
use crate::geometry::spacetime::{BOTTOM, Chart, TOP};

/// Between two lines, in pixels.
const LANE: f64 = 78.0;

/// Draws the last `span` of it.
pub(super) fn spacetime(diagram: &Spacetime, span: Duration, title: &str) -> String {
    let mut chart = Chart::new(diagram, span, (CHART_WIDTH, 0.0));
    chart.height = TOP + BOTTOM + (LANE * (chart.lanes.len() - 1) as f64).clamp(200.0, 1_400.0);
    let mut svg = Svg::new((WIDTH, chart.height), title);
    display::draw(&mut svg, &draw(diagram, &chart, None));
    svg.finish()
}
