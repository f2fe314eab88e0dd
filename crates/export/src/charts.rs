//! Draws the *Charts* view, which stacks throughput, commit latency, and elections over a shared
//! time axis. The paths come from `geometry/plots.rs`, as they do in the app.

use kvorum_playground::history::charts::{Charts, Interval};
use kvorum_playground::view::Parts;
use kvorum_render::format::clock::seconds;
use kvorum_render::format::decimals::decimal;
use kvorum_render::geometry::plots;
use kvorum_render::geometry::plots::{BANDS, Plots};
use kvorum_render::geometry::scale::{Decades, HEIGHT, scale_max};
use kvorum_render::geometry::span::Span;

use super::WIDTH;
use super::svg::{Svg, TextStyle};

// Sizes in pixels.
const LEFT_MARGIN: f64 = 90.0;
const RIGHT_MARGIN: f64 = 20.0;
const PLOT_WIDTH: f64 = WIDTH - LEFT_MARGIN - RIGHT_MARGIN;
const TITLE_HEIGHT: f64 = 34.0;
const PLOT_HEIGHT: f64 = 130.0;
const CHART_HEIGHT: f64 = TITLE_HEIGHT + PLOT_HEIGHT;
const TIME_AXIS_HEIGHT: f64 = 40.0;

// Values for `stroke-dasharray`.
const DASHED: &str = "5 4";
const SOLID: &str = "none";

/// An SVG path's data and attributes.
type StyledPath = (String, String);

/// Draws the charts for one span of a branch. The latency and election charts are left out if the
/// nodes don't expose enough of their state.
pub(super) fn charts(charts: &Charts, parts: Parts, span: Span, title: &str) -> String {
    let has_commits = charts.has_commits(parts);
    let has_elections = charts.has_elections(parts);
    let chart_count = 1 + u8::from(has_commits) + u8::from(has_elections);
    let height = f64::from(chart_count) * CHART_HEIGHT;

    let mut svg = Svg::new((WIDTH, height + TIME_AXIS_HEIGHT), title);
    let plots = Plots { span, charts };
    draw_throughput(&mut svg, &plots, has_commits);
    if has_commits {
        draw_latency(&mut svg, &plots, CHART_HEIGHT);
    }
    if has_elections {
        draw_elections(&mut svg, &plots, height - CHART_HEIGHT);
    }
    draw_time_axis(&mut svg, span, height);
    svg.finish()
}

/// Labels the start of the span and the end of each quarter of it.
fn draw_time_axis(svg: &mut Svg, span: Span, top: f64) {
    let faint = svg.colors.get("ink-faint");
    for (quarter, anchor) in (0_u8..).zip(["start", "middle", "middle", "middle", "end"]) {
        let x = LEFT_MARGIN + PLOT_WIDTH * f64::from(quarter) / 4.0;
        let label = seconds(span.from + span.width / 4 * u64::from(quarter));
        svg.text((x, top + 22.0), TextStyle::mono(12.0).anchored(anchor), faint, &label);
    }
}

/// Draws the top chart: responses per second, and commits per second if they're known.
fn draw_throughput(svg: &mut Svg, plots: &Plots<'_>, has_commits: bool) {
    let rate = |count: fn(&Interval) -> u64| {
        move |interval: &Interval| plots.charts.rate(interval, count(interval))
    };
    let responses = plots.steps(rate(|interval| interval.answers));
    let commits =
        if has_commits { plots.steps(rate(|interval| interval.commits)) } else { Vec::new() };

    // Rates are in thousandths, so the scale reaches at least one per second.
    let max = scale_max([&responses, &commits], 1_000);
    let y = |rate| HEIGHT - rate * HEIGHT / max;
    let color = svg.colors.get("message-client");
    let paths = [
        (plots.bars(&responses, max, HEIGHT), format!("fill=\"{color}\" fill-opacity=\"0.13\"")),
        (plots.line(&commits, y), stroke(color, DASHED)),
        (plots.line(&responses, y), stroke(color, SOLID)),
    ];

    let ticks = [format!("{}/s", decimal(max)), decimal(max / 2), "0".to_string()];
    let suffix = if has_commits { " and committed entries (dashed)" } else { "" };
    draw_chart(svg, 0.0, &format!("Throughput: completed requests{suffix}"), &ticks, &paths);
}

/// Draws the median and the worst commit latency on a logarithmic scale.
fn draw_latency(svg: &mut Svg, plots: &Plots<'_>, top: f64) {
    let median = plots.steps(|interval| Some(interval.latency?.median.as_micros()));
    let worst = plots.steps(|interval| Some(interval.latency?.worst.as_micros()));
    let decades = Decades::of([&median, &worst]);
    let y = |micros| decades.y(micros);

    let color = svg.colors.get("commit");
    let paths = [
        (plots.line(&worst, y), stroke(color, DASHED)),
        (plots.line(&median, y), stroke(color, SOLID)),
    ];
    draw_chart(svg, top, "Commit latency: median and worst (dashed)", &decades.ticks(), &paths);
}

/// Draws bars for the number of candidates, and below them a band for each leader's time in office.
fn draw_elections(svg: &mut Svg, plots: &Plots<'_>, top: f64) {
    /// A band needs this share of the chart's width to be labeled with the leader's name.
    const MIN_PERCENT_FOR_NAME: u64 = 4;

    let candidacies = plots.steps(|interval| Some(interval.candidacies));
    let max = scale_max([&candidacies, &[]], 1).max(2);
    let bars = plots.bars(&candidacies, max, BANDS.0 - 4);
    let mut paths = vec![(bars, format!("fill=\"{}\"", svg.colors.get("ink-soft")))];

    let mut names = Vec::new();
    for (reign, end) in plots.reigns() {
        let color = svg.colors.term(reign.term);
        paths.push((plots.band(reign.from, end, BANDS), format!("fill=\"{color}\"")));

        let left = plots.x(reign.from);
        let band_width = plots.x(end).saturating_sub(left);
        if band_width * 100 / plots::WIDTH >= MIN_PERCENT_FOR_NAME {
            names.push((left, reign.node.to_string()));
        }
    }
    draw_chart(svg, top, "Elections: candidates and leaders", &[max.to_string()], &paths);

    // The names are drawn separately so that they aren't stretched along with the paths.
    let pixels_per_unit = PLOT_WIDTH / plots::WIDTH as f64;
    let baseline = top + TITLE_HEIGHT + PLOT_HEIGHT * 0.62;
    let on_term = svg.colors.get("on-term");
    for (left, name) in names {
        let x = LEFT_MARGIN + left as f64 * pixels_per_unit + 8.0;
        svg.text((x, baseline), TextStyle::sans(13.0).bold(), on_term, &name);
    }
}

/// The SVG attributes of a plotted line.
fn stroke(color: &str, dashes: &str) -> String {
    format!("fill=\"none\" stroke=\"{color}\" stroke-width=\"2\" stroke-dasharray=\"{dashes}\"")
}

/// Draws a chart's title, a grid line for each of its `ticks` from top to bottom, and its `paths`.
/// The paths are in the units of [`Plots`], and are stretched to fill the chart.
fn draw_chart(svg: &mut Svg, top: f64, title: &str, ticks: &[String], paths: &[StyledPath]) {
    let ink = svg.colors.get("ink");
    svg.text((LEFT_MARGIN, top + 22.0), TextStyle::sans(14.0).bold(), ink, title);

    let plot_top = top + TITLE_HEIGHT;
    let faint = svg.colors.get("ink-faint");
    let grid_stroke = format!("stroke=\"{}\"", svg.colors.get("line"));
    for (index, tick) in ticks.iter().enumerate() {
        let y = plot_top + PLOT_HEIGHT * index as f64 / (ticks.len() - 1).max(1) as f64;
        svg.line((LEFT_MARGIN, y), (WIDTH - RIGHT_MARGIN, y), &grid_stroke);
        svg.text((LEFT_MARGIN - 8.0, y + 4.0), TextStyle::mono(12.0).anchored("end"), faint, tick);
    }

    let scale_x = PLOT_WIDTH / plots::WIDTH as f64;
    let scale_y = PLOT_HEIGHT / HEIGHT as f64;
    svg.open_group(&format!(
        "transform=\"translate({LEFT_MARGIN} {plot_top:.1}) scale({scale_x:.5} {scale_y:.5})\""
    ));
    for (path, attributes) in paths.iter().filter(|(path, _)| !path.is_empty()) {
        // Without this effect, stretching the chart would distort the width of its lines.
        svg.path(path, &format!("{attributes} vector-effect=\"non-scaling-stroke\""));
    }
    svg.close_group();
}
