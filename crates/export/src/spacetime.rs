//! Draws the *Space-time* view.

use kvorum_determinism::time::Duration;
use kvorum_playground::history::message_trace::Spacetime;
use kvorum_render::display_list::spacetime::draw;
use kvorum_render::geometry::spacetime::{BOTTOM, Chart, TOP};

use super::svg::Svg;
use super::{CHART_WIDTH, WIDTH, display};

// Sizes in pixels. The limits apply to the distance from the first lane to the last.
const LANE_SPACING: f64 = 78.0;
const MIN_LANES_HEIGHT: f64 = 200.0;
const MAX_LANES_HEIGHT: f64 = 1_400.0;

/// Draws the most recent `span` of the diagram.
pub(super) fn spacetime(diagram: &Spacetime, span: Duration, title: &str) -> String {
    // The height depends on the number of lanes, which isn't known until the chart exists.
    let mut chart = Chart::new(diagram, span, (CHART_WIDTH, 0.0));
    let lanes_height = LANE_SPACING * (chart.lanes.len() - 1) as f64;
    chart.height = TOP + BOTTOM + lanes_height.clamp(MIN_LANES_HEIGHT, MAX_LANES_HEIGHT);

    let mut svg = Svg::new((WIDTH, chart.height), title);
    display::draw(&mut svg, &draw(diagram, &chart, None));
    svg.finish()
}
