//! The charts over cluster time, above each other: the lines that the page has
//! (`geometry/plots.rs`), as one picture.

use kvorum_playground::history::charts::{Charts, Interval};
use kvorum_playground::view::Parts;

use super::WIDTH;
use super::svg::{Svg, TextStyle};
use crate::format::clock::seconds;
use crate::format::decimals::decimal;
use crate::geometry::plots;
use crate::geometry::plots::{BANDS, Plots};
use crate::geometry::scale::{Decades, HEIGHT, scale_max};
use crate::geometry::span::Span;

const LEFT: f64 = 90.0;
const RIGHT: f64 = 20.0;
/// The heights of a chart's title and of its plot area.
const NAME: f64 = 34.0;
const LINES: f64 = 130.0;

/// An SVG path's data and attributes.
type StyledPath = (String, String);

/// Draws the charts for one span of a branch.
pub(super) fn charts(charts: &Charts, parts: Parts, span: Span, title: &str) -> String {
    let (has_commits, has_elections) = (charts.has_commits(parts), charts.has_elections(parts));
    let height = f64::from(1 + u8::from(has_commits) + u8::from(has_elections)) * (NAME + LINES);
    let mut svg = Svg::new((WIDTH, height + 40.0), title);
    let plots = Plots { span, charts };
    draw_throughput(&mut svg, &plots, has_commits);
    if has_commits {
        draw_latency(&mut svg, &plots, NAME + LINES);
    }
    if has_elections {
        draw_elections(&mut svg, &plots, height - (NAME + LINES));
    }
    let faint = svg.colors.get("ink-faint");
    for part in 0_u8..=4 {
        let x = LEFT + (WIDTH - LEFT - RIGHT) * f64::from(part) / 4.0;
        let anchor = ["start", "middle", "middle", "middle", "end"][usize::from(part)];
        let words = seconds(span.from + span.width / 4 * u64::from(part));
        let at = (x, height + 22.0);
        svg.text(at, TextStyle::mono(12.0).at(anchor), faint, &words);
    }
    svg.finish()
}

fn draw_throughput(svg: &mut Svg, plots: &Plots<'_>, has_commits: bool) {
    let rate = |count: fn(&Interval) -> u64| {
        move |interval: &Interval| plots.charts.rate(interval, count(interval))
    };
    let answers = plots.steps(rate(|interval| interval.answers));
    let commits =
        if has_commits { plots.steps(rate(|interval| interval.commits)) } else { Vec::new() };
    let max = scale_max([&answers, &commits], 1_000);
    let y = |rate| HEIGHT - rate * HEIGHT / max;
    let color = svg.colors.get("message-client");
    let paths = [
        (plots.bars(&answers, max, HEIGHT), format!("fill=\"{color}\" fill-opacity=\"0.13\"")),
        (plots.line(&commits, y), line(color, "5 4")),
        (plots.line(&answers, y), line(color, "none")),
    ];
    let ticks = [format!("{}/s", decimal(max)), decimal(max / 2), "0".to_string()];
    let more = if has_commits { " and committed entries (dashed)" } else { "" };
    draw_chart(svg, 0.0, &format!("Throughput: completed requests{more}"), &ticks, &paths);
}

fn draw_latency(svg: &mut Svg, plots: &Plots<'_>, top: f64) {
    let median = plots.steps(|interval| Some(interval.latency?.median.as_micros()));
    let worst = plots.steps(|interval| Some(interval.latency?.worst.as_micros()));
    let decades = Decades::of([&median, &worst]);
    let y = |micros| decades.y(micros);
    let color = svg.colors.get("commit");
    let paths = [
        (plots.line(&worst, y), line(color, "5 4")),
        (plots.line(&median, y), line(color, "none")),
    ];
    draw_chart(svg, top, "Commit latency: median and worst (dashed)", &decades.ticks(), &paths);
}

fn draw_elections(svg: &mut Svg, plots: &Plots<'_>, top: f64) {
    let candidacies = plots.steps(|interval| Some(interval.candidacies));
    let max = scale_max([&candidacies, &[]], 1).max(2);
    let ink = svg.colors.get("ink-soft");
    let mut paths = vec![(plots.bars(&candidacies, max, BANDS.0 - 4), format!("fill=\"{ink}\""))];
    let mut names = Vec::new();
    for (reign, to) in plots.reigns() {
        let color = svg.colors.term(reign.term);
        paths.push((plots.band(reign.from, to, BANDS), format!("fill=\"{color}\"")));
        let (left, right) = (plots.x(reign.from), plots.x(to));
        if right.saturating_sub(left) * 100 / plots::WIDTH >= 4 {
            names.push((left, reign.node.to_string()));
        }
    }
    let name = "Elections: candidates and leaders";
    draw_chart(svg, top, name, &[max.to_string()], &paths);
    let on_term = svg.colors.get("on-term");
    let unit = (WIDTH - LEFT - RIGHT) / plots::WIDTH as f64;
    for (left, name) in names {
        let at = (LEFT + left as f64 * unit + 8.0, top + NAME + LINES * 0.62);
        svg.text(at, TextStyle::sans(13.0).bold(), on_term, &name);
    }
}

fn line(color: &str, dashes: &str) -> String {
    format!("fill=\"none\" stroke=\"{color}\" stroke-width=\"2\" stroke-dasharray=\"{dashes}\"")
}

/// Draws a chart whose paths are in the units of [`Plots`].
fn draw_chart(svg: &mut Svg, top: f64, name: &str, ticks: &[String], paths: &[StyledPath]) {
    let (ink, faint, grid) =
        (svg.colors.get("ink"), svg.colors.get("ink-faint"), svg.colors.get("line"));
    svg.text((LEFT, top + 22.0), TextStyle::sans(14.0).bold(), ink, name);
    for (place, tick) in ticks.iter().enumerate() {
        let y = top + NAME + LINES * place as f64 / (ticks.len() - 1).max(1) as f64;
        svg.line((LEFT, y), (WIDTH - RIGHT, y), &format!("stroke=\"{grid}\""));
        svg.text((LEFT - 8.0, y + 4.0), TextStyle::mono(12.0).at("end"), faint, tick);
    }
    let scale = ((WIDTH - LEFT - RIGHT) / plots::WIDTH as f64, LINES / HEIGHT as f64);
    svg.open(&format!(
        "transform=\"translate({LEFT} {:.1}) scale({:.5} {:.5})\"",
        top + NAME,
        scale.0,
        scale.1
    ));
    for (path, attributes) in paths.iter().filter(|(path, _)| !path.is_empty()) {
        // The lines keep their width, though the chart is stretched.
        svg.path(path, &format!("{attributes} vector-effect=\"non-scaling-stroke\""));
    }
    svg.close();
}
