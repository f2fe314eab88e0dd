//! Charts over cluster time: throughput, commit latency, candidates and leaders.
//!
//! The charts are stacked above the timeline's strip. All have the same span of time, and extend to
//! the end of the branch. A veil covers the time after the current instant; the frame loop moves
//! it. Each series is one path, which is redrawn only when there is new data. A chart's heading has
//! the numbers of the hovered or the current interval, and a table has all numbers.

use kvorum_determinism::text::counts::counted;
use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::Input;
use kvorum_playground::history::charts::{Charts, Interval, Reign};
use kvorum_playground::view::{MarkKind, Timeline};
use kvorum_render::format::clock::{clock_text, seconds};
use kvorum_render::format::decimals::{decimal, percent};
use kvorum_render::format::durations::span as took;
use kvorum_render::geometry::plots::{BANDS, Plots, WIDTH, along};
use kvorum_render::geometry::scale::{Decades, HEIGHT, scale_max};
use kvorum_render::geometry::signs;
use kvorum_render::geometry::span::Span;
use wasm_bindgen::JsCast;
use web_sys::{Document, Element, HtmlElement};
use yew::{Callback, Html, Properties, TargetCast, component, html, use_state, use_state_eq};

use crate::browser::{pointer, viewport};
use crate::model::layout::main_view::Highlight;
use crate::ui::canvas::palette::{TERM_HUES, hue};
use crate::ui::highlight::Pointer;
use crate::ui::session::Session;
use crate::ui::widgets::events::set_state;
use crate::ui::widgets::icons;
use crate::ui::widgets::time_buttons::moment;

/// The maximum number of intervals in the table.
const MAX_ROWS: usize = 30;

/// What a legend shows if its series has no value in the selected interval. Words such as "no
/// commits" would seem to describe the whole chart.
const NO_VALUE: &str = "–";

/// Marks are grouped into this many columns, and equal ones in a column are drawn once.
const COLUMNS: u64 = 120;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) pointer: Pointer,
    /// The visible part of the branch.
    pub(crate) span: Span,
    /// Incremented when there are new events, to trigger a render.
    pub(crate) feed: u64,
}

#[component]
pub(crate) fn ChartsView(props: &Props) -> Html {
    let Props { session, span, .. } = props;
    let pointed = use_state_eq(|| None::<Time>);
    let is_table_open = use_state(|| false);
    let charts = session.shown().charts();
    let plots = Plots { span: *span, charts: &charts };
    let at = pointed.unwrap_or_else(|| session.now());
    let has_numbers =
        |interval: &&Interval| pointed.is_some() || charts.rate(interval, 0).is_some();
    let before = || charts.interval(at - charts.width);
    // An interval that has just begun has no meaningful numbers yet.
    let interval = charts.interval(at).filter(has_numbers).or_else(before).copied();
    let on_move = {
        let (pointer, pointed, span) = (props.pointer.clone(), pointed.setter(), *span);
        let (width, end) = (charts.width, session.shown().end());
        Callback::from(move |event: yew::MouseEvent| {
            let at = time(span, &event).filter(|at| *at <= end);
            pointer.point(at.map(Highlight::Instant));
            pointed.set(at.map(|at| at.round_down(width)));
        })
    };
    let on_leave = set_state(&pointed).reform(|_: yew::MouseEvent| None);
    let on_click = {
        let (session, span) = (session.clone(), *span);
        Callback::from(move |event: yew::MouseEvent| {
            if let Some(at) = time(span, &event) {
                session.send(Input::Seek(at));
            }
        })
    };
    let on_toggle = set_state(&is_table_open).reform(|event: yew::Event| {
        event.target_dyn_into::<Element>().is_some_and(|details| details.has_attribute("open"))
    });
    let playground = session.shown();
    let parts = playground.parts();
    let (has_commits, has_elections) = (charts.has_commits(parts), charts.has_elections(parts));
    let leader_hue = charts.reign(at).map(|reign| hue(reign.term.max(1)));
    html! {
        <div class="diagram charts">
            <p class="charts-when">{ when(interval.as_ref(), pointed.is_some()) }</p>
            <div class="diagram-frame charts-plots" data-hue={leader_hue}>
                { throughput(&plots, interval.as_ref(), has_commits) }
                if has_commits { { latency(&plots, interval.as_ref()) } }
                if has_elections { { elections(&plots, interval.as_ref(), at) } }
                { marks(&plots, playground.timeline()) }
                <p class="charts-axis" aria-hidden="true">
                    { for (0..=4).map(|part| axis(*span, part)) }
                </p>
                <div
                    class="charts-over"
                    onmousemove={on_move}
                    onmouseleave={on_leave}
                    onclick={on_click}
                >
                    <div id="charts-now" />
                    { pointed_at(&plots, interval.as_ref().filter(|_| pointed.is_some())) }
                </div>
            </div>
            <details class="diagram-table" ontoggle={on_toggle}>
                <summary>{ "Show intervals as a table" }</summary>
                if *is_table_open { { table(session, &charts, (has_commits, has_elections)) } }
            </details>
        </div>
    }
}

/// The time under the pointer.
fn time(span: Span, event: &yew::MouseEvent) -> Option<Time> {
    let ((width, _), (x, _)) = pointer::target_size_and_position(event)?;
    let part = x / width.max(1.0);
    let since = part.clamp(0.0, 1.0) * span.width.as_micros() as f64;
    Some(span.from + Duration::from_micros(since as u64))
}

fn when(interval: Option<&Interval>, is_pointed: bool) -> Html {
    let Some(Interval { from, to, .. }) = interval else {
        return html! { <>{ "There's no data for this time range yet." }</> };
    };
    let what = if is_pointed { "Selected" } else { "Values for" };
    let hint = if viewport::is_touch_likely() {
        "Tap to jump."
    } else if is_pointed {
        "Click to jump to this time."
    } else {
        "Hover over an interval to see its values."
    };
    html! {
        <>
            { what }
            { " " }
            <b>{ format!("{} to {}", clock_text(*from), clock_text(*to)) }</b>
            { ". " }
            <span class="quiet">{ hint }</span>
        </>
    }
}

fn axis(span: Span, part: u64) -> Html {
    html! {
        <span key={part} style={format!("left:{}%", part * 25)}>
            { seconds(span.from + span.width / 4 * part) }
        </span>
    }
}

/// An entry of a legend: the line's style, its label, and its value in the interval.
type Series<'a> = (&'static str, &'a str, String);

fn throughput(plots: &Plots, interval: Option<&Interval>, has_commits: bool) -> Html {
    let rate = |count: fn(&Interval) -> u64| {
        move |interval: &Interval| plots.charts.rate(interval, count(interval))
    };
    let (answers, commits) = (rate(|interval| interval.answers), rate(|interval| interval.commits));
    let label = |rate: Option<u64>| {
        rate.map_or(NO_VALUE.to_string(), |rate| format!("{}/s", decimal(rate)))
    };
    let now = |value: &dyn Fn(&Interval) -> Option<u64>| label(interval.and_then(value));
    let legend =
        [("solid", "completed", now(&answers)), ("dashed", "committed entries", now(&commits))];
    let (answers, commits) =
        (plots.steps(answers), if has_commits { plots.steps(commits) } else { Vec::new() });
    let max = scale_max([&answers, &commits], 1_000);
    let area = plots.bars(&answers, max, HEIGHT);
    let y = |rate| HEIGHT - rate * HEIGHT / max;
    let lines = html! {
        <>
            <path class="chart-area" d={area} />
            <path class="chart-line" data-line="dashed" d={plots.line(&commits, y)} />
            <path class="chart-line" data-line="solid" d={plots.line(&answers, y)} />
        </>
    };
    let ticks = [format!("{}/s", decimal(max)), decimal(max / 2), "0".to_string()];
    let (legend, more) =
        if has_commits { (&legend[..], " and committed entries") } else { (&legend[..1], "") };
    let about = format!("completed requests{more}, on a scale up to {}", ticks[0]);
    plot(("throughput", "Throughput"), &about, legend, &ticks, lines, nothing())
}

fn latency(plots: &Plots, interval: Option<&Interval>) -> Html {
    let latency = interval.and_then(|interval| interval.latency);
    let label = |span: Option<Duration>| span.map_or(NO_VALUE.to_string(), took);
    let legend = [
        ("solid", "median", label(latency.map(|latency| latency.median))),
        ("dashed", "worst", label(latency.map(|latency| latency.worst))),
    ];
    let median = plots.steps(|interval| Some(interval.latency?.median.as_micros()));
    let worst = plots.steps(|interval| Some(interval.latency?.worst.as_micros()));
    let decades = Decades::of([&median, &worst]);
    let y = |micros| decades.y(micros);
    let lines = html! {
        <>
            <path class="chart-line" data-line="dashed" d={plots.line(&worst, y)} />
            <path class="chart-line" data-line="solid" d={plots.line(&median, y)} />
        </>
    };
    let ticks = decades.ticks();
    let about = format!(
        "the time the leader takes to commit an entry after appending it, on a logarithmic scale \
         from {} to {}",
        ticks[ticks.len() - 1],
        ticks[0]
    );
    plot(("latency", "Commit latency"), &about, &legend, &ticks, lines, nothing())
}

fn elections(plots: &Plots, interval: Option<&Interval>, at: Time) -> Html {
    let candidacies = plots.steps(|interval| Some(interval.candidacies));
    let max = scale_max([&candidacies, &[]], 1).max(2);
    let (line, leader) = match plots.charts.reign(at) {
        Some(reign) if reign.term == 0 => ("band", format!("{} is the leader", reign.node)),
        Some(reign) => ("band", format!("{} is leader in term {}", reign.node, reign.term)),
        None => ("nobody", "no leader".to_string()),
    };
    let stood = interval.map_or(0, |interval| interval.candidacies);
    let mut legend = vec![
        ("bar", "elections started", stood.to_string()),
        (line, leader.as_str(), String::new()),
    ];
    let leaders = counted(plots.reigns().count() as u64, "leader", "leaders");
    let about = format!("{leaders} in this time range");
    let (top, bottom) = BANDS;
    let end = plots.charts.intervals.last().map_or(Time::ZERO, |last| last.to);
    let nobody = plots.band(plots.span.from, end, BANDS);
    let level = |y: u64, from, to| format!("M{} {y}H{}", plots.x(from), plots.x(to));
    let crowns: String = plots.reigns().map(|(reign, to)| level(top, reign.from, to)).collect();
    let old = plots.reigns().map(|(reign, to)| (to, reign.to.unwrap_or(end)));
    let old: String = old
        .filter(|(to, believed_to)| to < believed_to)
        .map(|(to, believed_to)| level(bottom + 8, to, believed_to))
        .collect();
    if !old.is_empty() {
        legend.push(("old", "an old leader hasn't stepped down yet", String::new()));
    }
    let band = |number: u64| {
        let of = |reign: &Reign| (reign.term.max(1) - 1) % TERM_HUES == number;
        let own = plots.reigns().filter(|(reign, _)| of(reign));
        let path: String = own.map(|(reign, to)| plots.band(reign.from, to, BANDS)).collect();
        html! { <path key={number} class="chart-band" data-hue={number.to_string()} d={path} /> }
    };
    let lines = html! {
        <>
            <path class="chart-nobody" d={nobody} />
            <path class="chart-bars" d={plots.bars(&candidacies, max, top - 4)} />
            { for (0..TERM_HUES).map(band) }
            <path class="chart-crowns" d={crowns} />
            <path class="chart-old" d={old} />
        </>
    };
    let ticks = [max.to_string()];
    plot(("elections", "Elections"), &about, &legend, &ticks, lines, names(plots))
}

fn names(plots: &Plots) -> Html {
    html! {
        <div class="chart-names" aria-hidden="true">
            { for plots.reigns().filter_map(|(reign, to)| name(plots, reign, to)) }
        </div>
    }
}

/// The text on the band of a leader, where there is room. A small screen has room for less
/// (`data-small`).
fn name(plots: &Plots, reign: &Reign, to: Time) -> Option<Html> {
    let (left, right) = (plots.x(reign.from), plots.x(to));
    let share = right.saturating_sub(left) * 100 / WIDTH;
    let term = if reign.term == 0 { String::new() } else { format!(" · term {}", reign.term) };
    let (term, small) = match share {
        0..4 => return None,
        4..9 => (None, "nothing"),
        9..14 => (None, "all"),
        14..32 => (Some(term), "node"),
        _ => (Some(term), "all"),
    };
    let style = format!("left:{};width:{share}%", percent(left, WIDTH));
    Some(html! {
        <span
            key={reign.term.to_string()}
            data-node={reign.node.0.to_string()}
            data-hue={hue(reign.term)}
            data-small={small}
            {style}
        >
            <b translate="no">
                { reign.node.to_string() }
                { for term.map(|term| html! { <i>{ term }</i> }) }
            </b>
        </span>
    })
}

/// The row of faults, repairs and violations, aligned with the charts' time axis.
fn marks(plots: &Plots, timeline: &Timeline) -> Html {
    let mut shown: Vec<(u64, MarkKind)> = Vec::new();
    let first = timeline.marks().partition_point(|mark| mark.at < plots.span.from);
    let beyond = timeline.marks().partition_point(|mark| mark.at <= plots.span.to());
    for mark in timeline.marks().range(first..beyond) {
        if let MarkKind::Elected | MarkKind::Commit | MarkKind::Answer = mark.kind {
            continue;
        }
        let next = (plots.x(mark.at) * COLUMNS / WIDTH, mark.kind);
        if !shown.iter().rev().take(3).any(|before| *before == next) {
            shown.push(next);
        }
    }
    let count = |kind| shown.iter().filter(|(_, of)| *of == kind).count();
    let about = format!(
        "The timeline has {}, {} for repairs, and {} for violations",
        counted(count(MarkKind::Fault) as u64, "marker for faults", "markers for faults"),
        count(MarkKind::Repair),
        count(MarkKind::Violation)
    );
    let mark = |(column, kind): &(u64, MarkKind)| {
        let style = format!("left:{}", percent(*column, COLUMNS));
        html! {
            <i key={format!("{column}{kind:?}")} {style}>
                { icons::picture(signs::mark(*kind), (12, 18)) }
            </i>
        }
    };
    html! {
        <div class="charts-marks" role="img" aria-label={about}>
            <span>{ "Faults" }</span>
            <div>{ for shown.iter().map(mark) }</div>
        </div>
    }
}

/// Highlights the interval under the pointer.
fn pointed_at(plots: &Plots, interval: Option<&Interval>) -> Html {
    let Some(interval) = interval else { return nothing() };
    let (left, right) = (plots.x(interval.from), plots.x(interval.to));
    let style = format!("left:{};width:{}", percent(left, WIDTH), percent(right - left, WIDTH));
    html! { <div class="charts-pointed" {style} /> }
}

fn nothing() -> Html {
    html! { <div hidden=true /> }
}

/// Renders one chart. `about` describes it for screen readers, and `over` is drawn above its lines.
fn plot(
    (kind, name): (&'static str, &'static str),
    about: &str,
    legend: &[Series],
    ticks: &[String],
    lines: Html,
    over: Html,
) -> Html {
    // A chart with a single tick has no grid lines.
    let grid =
        (0..ticks.len()).map(|place| place as u64 * HEIGHT / (ticks.len() as u64 - 1).max(1));
    let grid: String =
        grid.filter(|_| ticks.len() > 1).map(|y| format!("M0 {y}H{WIDTH}")).collect();
    let values: Vec<String> = legend
        .iter()
        .map(|(_, name, value)| format!("{name} {value}").trim().to_string())
        .collect();
    let series = |(line, name, value): &Series| {
        html! {
            <li key={*line}>
                <i data-line={*line} aria-hidden="true" />
                { *name }
                if !value.is_empty() { <b>{ value }</b> }
            </li>
        }
    };
    let tick_labels = ticks.iter().enumerate().map(|(place, tick)| {
        html! { <li key={place}>{ tick }</li> }
    });
    let summary = format!("{name}: {about}. In the selected interval: {}", values.join(", "));
    html! {
        <section class="chart" data-chart={kind}>
            <header>
                <h3>{ name }</h3>
                <ul class="diagram-legend" role="list">{ for legend.iter().map(series) }</ul>
            </header>
            <ol class="chart-ticks" aria-hidden="true">{ for tick_labels }</ol>
            <svg
                viewBox={format!("0 0 {WIDTH} {HEIGHT}")}
                preserveAspectRatio="none"
                role="img"
                aria-label={summary}
            >
                <path class="chart-grid" d={grid} />
                { lines }
            </svg>
            { over }
        </section>
    }
}

/// The latest intervals in which something happened.
fn table(session: &Session, charts: &Charts, (has_commits, has_elections): (bool, bool)) -> Html {
    let now = session.now();
    let is_busy = |interval: &&Interval| {
        interval.answers + interval.commits + interval.candidacies > 0 && interval.from <= now
    };
    let row = |interval: &Interval| {
        let at = interval.from;
        let rate = |count| charts.rate(interval, count).map_or(String::new(), decimal);
        let latency = interval.latency;
        let leader = charts.reign(interval.to - Duration::from_micros(1));
        html! {
            <tr key={at.as_micros().to_string()}>
                <td>{ moment(session, at) }</td>
                <td>{ rate(interval.answers) }</td>
                if has_commits {
                    <td>{ rate(interval.commits) }</td>
                    <td>{ latency.map(|latency| took(latency.median)) }</td>
                    <td>{ latency.map(|latency| took(latency.worst)) }</td>
                }
                if has_elections {
                    <td>{ interval.candidacies }</td>
                    <td translate="no">{ leader.map(|reign| reign.node.to_string()) }</td>
                }
            </tr>
        }
    };
    let heads = ["From", "Completed/s"]
        .into_iter()
        .chain(["Committed/s", "Median", "Worst"].into_iter().filter(|_| has_commits))
        .chain(["Elections", "Leader"].into_iter().filter(|_| has_elections));
    html! {
        <table class="table" aria-label="The latest intervals">
            <thead>
                <tr>
                    { for heads.map(|name| html! { <th key={name} scope="col">{ name }</th> }) }
                </tr>
            </thead>
            <tbody>
                { for charts.intervals.iter().rev().filter(is_busy).take(MAX_ROWS).map(row) }
            </tbody>
        </table>
    }
}

/// Moves the veil that covers the time after the current instant.
#[derive(Default)]
pub(crate) struct Veil {
    element: Option<HtmlElement>,
    /// In thousandths of the width.
    shown: Option<u64>,
}

impl Veil {
    pub(crate) fn draw(&mut self, document: &Document, span: Span, now: Time) {
        if self.element.as_ref().is_none_or(|element| !element.is_connected()) {
            let found = document.get_element_by_id("charts-now");
            *self = Self { element: found.and_then(|found| found.dyn_into().ok()), shown: None };
        }
        let Some(element) = &self.element else { return };
        let place = along(span, now, 1_000);
        if self.shown != Some(place) {
            // The browser takes every length.
            let _ = element.style().set_property("left", &percent(place, 1_000));
            self.shown = Some(place);
        }
    }
}
