//! Draws the *Clients* view, which shows each operation as a bar on a time axis.

use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::history::operation_history::Operations;
use kvorum_playground::history::stale_reads::StaleReads;
use kvorum_render::display_list::operations::OperationsPainter;
use kvorum_render::display_list::{Align, Font};
use kvorum_render::format::columns::columns;
use kvorum_render::geometry::operations::{Chart, LEFT, TOP, height};

use super::svg::{Svg, TextStyle};
use super::{CHART_WIDTH, WIDTH, display};

/// In pixels.
const MIN_HEIGHT: f64 = 120.0;

/// Draws the clients' operations during the `span` that ends at `now`.
pub(super) fn operations(
    operations: &Operations,
    stale_reads: &StaleReads,
    (span, now): (Duration, Time),
    title: &str,
) -> String {
    operations_with_width(operations, stale_reads, (span, now), WIDTH, title)
}

/// Like [`operations`], for an image that's `width` pixels wide.
pub(super) fn operations_with_width(
    operations: &Operations,
    stale_reads: &StaleReads,
    (span, now): (Duration, Time),
    width: f64,
    title: &str,
) -> String {
    let mut svg = Svg::new((width, chart_height(operations)), title);
    draw_chart(&mut svg, operations, stale_reads, (span, now), width);
    svg.finish()
}

pub(super) fn chart_height(operations: &Operations) -> f64 {
    height(operations).max(MIN_HEIGHT)
}

/// Draws the chart from the image's origin.
pub(super) fn draw_chart(
    svg: &mut Svg,
    operations: &Operations,
    stale_reads: &StaleReads,
    (span, now): (Duration, Time),
    width: f64,
) {
    let right_margin = WIDTH - CHART_WIDTH;
    let height = chart_height(operations);
    let char_width = display::text_style(Font::Mono(Align::Left)).char_width();
    let painter = OperationsPainter {
        chart: Chart::new(span, now, (width - right_margin, height)),
        stale_reads,
        focus: None,
        client_name: &|client| client.to_string(),
        text_width: &|text| columns(text) as f64 * char_width,
    };

    display::draw(svg, &painter.draw(operations));
    if operations.keys.is_empty() {
        let faint = svg.colors.get("ink-faint");
        let notice = "No client has sent a request yet.";
        svg.text((LEFT + 10.0, TOP + 30.0), TextStyle::sans(14.0), faint, notice);
    }
}
