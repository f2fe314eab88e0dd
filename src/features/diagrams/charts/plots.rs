//! Renders the throughput, latency, and election charts, each with its legend and scale.
//!
//! Coordinates are in the SVG's own units, [`WIDTH`] by [`HEIGHT`], with y growing downward. The
//! `interval` that each chart takes is the one whose values appear in its legend.

use kvorum_determinism::text::counts::counted;
use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::history::charts::{Interval, Reign};
use kvorum_render::format::decimals::{decimal, percent};
use kvorum_render::format::durations::span as duration_text;
use kvorum_render::geometry::plots::{BANDS, Plots, WIDTH};
use kvorum_render::geometry::scale::{Decades, HEIGHT, scale_max};
use yew::{Html, html};

use super::hidden_placeholder;
use crate::ui::canvas::palette::{TERM_HUES, hue};

/// What a legend shows if its series has no value in the selected interval. Words such as "no
/// commits" would seem to describe the whole chart.
const NO_VALUE: &str = "–";

/// Rates are measured in thousandths per second.
const ONE_PER_SECOND: u64 = 1_000;

// In the election chart, the bars are above the leaders' bands and the old leaders are below them.
const ELECTION_BARS_HEIGHT: u64 = BANDS.0 - 4;
const BAND_TOP: u64 = BANDS.0;
const OLD_LEADER_Y: u64 = BANDS.1 + 8;

struct Chart<'a> {
    /// Identifies the chart in the style sheet.
    kind: &'static str,
    title: &'static str,
    /// What the chart shows, for screen readers.
    description: String,
    legend: &'a [LegendEntry<'a>],
    /// The labels of the vertical scale, from top to bottom.
    ticks: &'a [String],
    paths: Html,
    /// HTML that's placed on top of the SVG.
    overlay: Option<Html>,
}

struct LegendEntry<'a> {
    line_style: &'static str,
    label: &'a str,
    value: String,
}

impl Chart<'_> {
    fn render(self) -> Html {
        let Self { kind, title, description, legend, ticks, paths, overlay } = self;

        let values: Vec<String> = legend.iter().map(LegendEntry::text).collect();
        let summary =
            format!("{title}: {description}. In the selected interval: {}", values.join(", "));
        let legend_items = legend.iter().map(LegendEntry::render);
        let tick_labels =
            ticks.iter().enumerate().map(|(index, tick)| html! { <li key={index}>{ tick }</li> });

        html! {
            <section class="chart" data-chart={kind}>
                <header>
                    <h3>{ title }</h3>
                    <ul class="diagram-legend" role="list">{ for legend_items }</ul>
                </header>
                <ol class="chart-ticks" aria-hidden="true">{ for tick_labels }</ol>
                <svg
                    viewBox={format!("0 0 {WIDTH} {HEIGHT}")}
                    preserveAspectRatio="none"
                    role="img"
                    aria-label={summary}
                >
                    <path class="chart-grid" d={grid_path(ticks.len() as u64)} />
                    { paths }
                </svg>
                { overlay.unwrap_or_else(hidden_placeholder) }
            </section>
        }
    }
}

impl LegendEntry<'_> {
    fn text(&self) -> String {
        format!("{} {}", self.label, self.value).trim().to_string()
    }

    fn render(&self) -> Html {
        let Self { line_style, label, value } = self;
        html! {
            <li key={*line_style}>
                <i data-line={*line_style} aria-hidden="true" />
                { *label }
                if !value.is_empty() { <b>{ value }</b> }
            </li>
        }
    }
}

/// A horizontal line for each tick, evenly spaced. A chart with a single tick has no grid.
fn grid_path(tick_count: u64) -> String {
    if tick_count <= 1 {
        return String::new();
    }
    (0..tick_count).map(|tick| format!("M0 {}H{WIDTH}", tick * HEIGHT / (tick_count - 1))).collect()
}

/// Plots the completed requests per second, and the committed entries if they can be counted.
pub(super) fn throughput_chart(
    plots: &Plots,
    interval: Option<&Interval>,
    has_commits: bool,
) -> Html {
    let response_rate = |interval: &Interval| plots.charts.rate(interval, interval.answers);
    let commit_rate = |interval: &Interval| plots.charts.rate(interval, interval.commits);

    let responses = plots.steps(response_rate);
    let commits = if has_commits { plots.steps(commit_rate) } else { Vec::new() };
    let max_rate = scale_max([&responses, &commits], ONE_PER_SECOND);
    let y_of = |rate: u64| HEIGHT - rate * HEIGHT / max_rate;
    let paths = html! {
        <>
            <path class="chart-area" d={plots.bars(&responses, max_rate, HEIGHT)} />
            <path class="chart-line" data-line="dashed" d={plots.line(&commits, y_of)} />
            <path class="chart-line" data-line="solid" d={plots.line(&responses, y_of)} />
        </>
    };

    let rate_text = |rate: u64| format!("{}/s", decimal(rate));
    let legend_entry = |line_style, label, rate: Option<u64>| LegendEntry {
        line_style,
        label,
        value: rate.map_or(NO_VALUE.to_string(), rate_text),
    };
    let legend = [
        legend_entry("solid", "completed", interval.and_then(response_rate)),
        legend_entry("dashed", "committed entries", interval.and_then(commit_rate)),
    ];
    let subject =
        if has_commits { "completed requests and committed entries" } else { "completed requests" };

    Chart {
        kind: "throughput",
        title: "Throughput",
        description: format!("{subject}, on a scale up to {}", rate_text(max_rate)),
        legend: if has_commits { &legend[..] } else { &legend[..1] },
        ticks: &[rate_text(max_rate), decimal(max_rate / 2), "0".to_string()],
        paths,
        overlay: None,
    }
    .render()
}

/// Plots the median and worst commit latency on a logarithmic scale.
pub(super) fn latency_chart(plots: &Plots, interval: Option<&Interval>) -> Html {
    let median = plots.steps(|interval| Some(interval.latency?.median.as_micros()));
    let worst = plots.steps(|interval| Some(interval.latency?.worst.as_micros()));
    let scale = Decades::of([&median, &worst]);
    let y_of = |micros| scale.y(micros);
    let paths = html! {
        <>
            <path class="chart-line" data-line="dashed" d={plots.line(&worst, y_of)} />
            <path class="chart-line" data-line="solid" d={plots.line(&median, y_of)} />
        </>
    };

    let latency = interval.and_then(|interval| interval.latency);
    let legend_entry = |line_style, label, duration: Option<Duration>| LegendEntry {
        line_style,
        label,
        value: duration.map_or(NO_VALUE.to_string(), duration_text),
    };
    let legend = [
        legend_entry("solid", "median", latency.map(|latency| latency.median)),
        legend_entry("dashed", "worst", latency.map(|latency| latency.worst)),
    ];

    let ticks = scale.ticks();
    let description = format!(
        "the time the leader takes to commit an entry after appending it, on a logarithmic scale \
         from {} to {}",
        ticks[ticks.len() - 1],
        ticks[0]
    );

    Chart {
        kind: "latency",
        title: "Commit latency",
        description,
        legend: &legend,
        ticks: &ticks,
        paths,
        overlay: None,
    }
    .render()
}

/// Plots the elections that were started as bars, above a colored band for each leader. The legend
/// names the leader at time `at`.
pub(super) fn elections_chart(plots: &Plots, interval: Option<&Interval>, at: Time) -> Html {
    let elections = plots.steps(|interval| Some(interval.candidacies));
    let max_count = scale_max([&elections, &[]], 1).max(2);
    let chart_end = plots.charts.intervals.last().map_or(Time::ZERO, |last| last.to);
    let old_leaders = old_leaders_path(plots, chart_end);

    let (line_style, leader) = match plots.charts.reign(at) {
        Some(reign) if reign.term == 0 => ("band", format!("{} is the leader", reign.node)),
        Some(reign) => ("band", format!("{} is leader in term {}", reign.node, reign.term)),
        None => ("nobody", "no leader".to_string()),
    };
    let started = interval.map_or(0, |interval| interval.candidacies);
    let mut legend = vec![
        LegendEntry { line_style: "bar", label: "elections started", value: started.to_string() },
        LegendEntry { line_style, label: &leader, value: String::new() },
    ];
    if !old_leaders.is_empty() {
        let label = "an old leader hasn't stepped down yet";
        legend.push(LegendEntry { line_style: "old", label, value: String::new() });
    }

    let band_tops: String =
        plots.reigns().map(|(reign, end)| line_path(plots, reign.from, end, BAND_TOP)).collect();
    let paths = html! {
        <>
            <path class="chart-nobody" d={plots.band(plots.span.from, chart_end, BANDS)} />
            <path class="chart-bars" d={plots.bars(&elections, max_count, ELECTION_BARS_HEIGHT)} />
            { for (0..TERM_HUES).map(|hue_index| bands_with_hue(plots, hue_index)) }
            <path class="chart-crowns" d={band_tops} />
            <path class="chart-old" d={old_leaders} />
        </>
    };

    let leader_count = counted(plots.reigns().count() as u64, "leader", "leaders");
    Chart {
        kind: "elections",
        title: "Elections",
        description: format!("{leader_count} in this time range"),
        legend: &legend,
        ticks: &[max_count.to_string()],
        paths,
        overlay: Some(band_labels(plots)),
    }
    .render()
}

/// Underlines the periods in which a node still considered itself the leader, although another had
/// been elected.
fn old_leaders_path(plots: &Plots, chart_end: Time) -> String {
    let mut path = String::new();
    for (reign, band_end) in plots.reigns() {
        let stepped_down_at = reign.to.unwrap_or(chart_end);
        if band_end < stepped_down_at {
            path += &line_path(plots, band_end, stepped_down_at, OLD_LEADER_Y);
        }
    }
    path
}

/// The SVG path data for a horizontal line between two times.
fn line_path(plots: &Plots, from: Time, to: Time, y: u64) -> String {
    format!("M{} {y}H{}", plots.x(from), plots.x(to))
}

/// A single path for the bands of all the leaders whose terms have this hue.
fn bands_with_hue(plots: &Plots, hue_index: u64) -> Html {
    let has_hue = |reign: &Reign| (reign.term.max(1) - 1) % TERM_HUES == hue_index;
    let reigns = plots.reigns().filter(|(reign, _)| has_hue(reign));
    let path: String = reigns.map(|(reign, end)| plots.band(reign.from, end, BANDS)).collect();

    html! { <path key={hue_index} class="chart-band" data-hue={hue_index.to_string()} d={path} /> }
}

fn band_labels(plots: &Plots) -> Html {
    html! {
        <div class="chart-names" aria-hidden="true">
            { for plots.reigns().filter_map(|(reign, end)| band_label(plots, reign, end)) }
        </div>
    }
}

/// Labels a leader's band with its name and term, or with as much of that as fits.
fn band_label(plots: &Plots, reign: &Reign, band_end: Time) -> Option<Html> {
    let left = plots.x(reign.from);
    let width_percent = plots.x(band_end).saturating_sub(left) * 100 / WIDTH;

    // The second value tells the style sheet how much of the label to keep on a small screen.
    let term = if reign.term == 0 { String::new() } else { format!(" · term {}", reign.term) };
    let (term, kept_on_small_screen) = match width_percent {
        0..4 => return None,
        4..9 => (None, "nothing"),
        9..14 => (None, "all"),
        14..32 => (Some(term), "node"),
        _ => (Some(term), "all"),
    };
    let style = format!("left:{};width:{width_percent}%", percent(left, WIDTH));

    Some(html! {
        <span
            key={reign.term.to_string()}
            data-node={reign.node.0.to_string()}
            data-hue={hue(reign.term)}
            data-small={kept_on_small_screen}
            {style}
        >
            <b translate="no">
                { reign.node.to_string() }
                { for term.map(|term| html! { <i>{ term }</i> }) }
            </b>
        </span>
    })
}
