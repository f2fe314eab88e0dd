//! The *Charts* view, which plots throughput, commit latency, and elections over cluster time.
//!
//! The charts share one time axis and extend to the end of the branch. Each series is an SVG path
//! that's rendered again only when there's new data. In between, the painter moves a [`FutureVeil`]
//! that covers the future. The legends show the values for the hovered or current interval.

mod plots;

use kvorum_determinism::text::counts::counted;
use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::Input;
use kvorum_playground::history::charts::{Charts, Interval};
use kvorum_playground::view::{MarkKind, Timeline};
use kvorum_render::format::clock::{clock_text, seconds};
use kvorum_render::format::decimals::{decimal, percent};
use kvorum_render::format::durations::span as duration_text;
use kvorum_render::geometry::plots::{Plots, WIDTH, along};
use kvorum_render::geometry::signs;
use kvorum_render::geometry::span::Span;
use wasm_bindgen::JsCast;
use web_sys::{Document, Element, HtmlElement};
use yew::{
    Callback, Event, Html, MouseEvent, Properties, TargetCast, component, html, use_state,
    use_state_eq,
};

use self::plots::{elections_chart, latency_chart, throughput_chart};
use super::table_head;
use crate::browser::{pointer, viewport};
use crate::model::layout::main_view::Highlight;
use crate::ui::canvas::palette::hue;
use crate::ui::highlight::SharedHighlight;
use crate::ui::session::Session;
use crate::ui::widgets::events::{callback, set_state};
use crate::ui::widgets::icons;
use crate::ui::widgets::time_buttons::seek_button;

const MAX_TABLE_ROWS: usize = 30;

/// Marks snap to this many columns, so that a burst of faults doesn't create an element for each.
const MARK_COLUMNS: u64 = 120;

/// The number of positions that the veil can take across the width of the charts.
const VEIL_STEPS: u64 = 1_000;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) pointer: SharedHighlight,
    /// The visible part of the branch.
    pub(crate) span: Span,
    /// Incremented when there are new events, to trigger a render.
    pub(crate) feed: u64,
}

#[component]
pub(crate) fn ChartsView(props: &Props) -> Html {
    let session = &props.session;
    let span = props.span;
    let hovered_time = use_state_eq(|| None::<Time>);
    let is_table_open = use_state(|| false);

    let playground = session.shown();
    let charts = playground.charts();
    let plots = Plots { span, charts: &charts };
    let parts = playground.parts();
    let has_commits = charts.has_commits(parts);
    let has_elections = charts.has_elections(parts);

    let is_hovering = hovered_time.is_some();
    let at = hovered_time.unwrap_or_else(|| session.now());
    let interval = legend_interval(&charts, at, is_hovering);
    let leader_hue = charts.reign(at).map(|reign| hue(reign.term.max(1)));

    let onmousemove = hover_handler(props, charts.width, set_state(&hovered_time));
    let onmouseleave = set_state(&hovered_time).reform(|_: MouseEvent| None);
    let onclick = callback(session.clone(), move |session, event: MouseEvent| {
        if let Some(at) = time_under_pointer(span, &event) {
            session.send(Input::Seek(at));
        }
    });
    let ontoggle = set_state(&is_table_open).reform(|event: Event| {
        event.target_dyn_into::<Element>().is_some_and(|details| details.has_attribute("open"))
    });

    html! {
        <div class="diagram charts">
            <p class="charts-when">{ interval_caption(interval, is_hovering) }</p>
            <div class="diagram-frame charts-plots" data-hue={leader_hue}>
                { throughput_chart(&plots, interval, has_commits) }
                if has_commits { { latency_chart(&plots, interval) } }
                if has_elections { { elections_chart(&plots, interval, at) } }
                { marks_row(&plots, playground.timeline()) }
                <p class="charts-axis" aria-hidden="true">
                    { for (0..=4).map(|quarter| axis_label(span, quarter)) }
                </p>
                <div class="charts-over" {onmousemove} {onmouseleave} {onclick}>
                    <div id="charts-now" />
                    { interval_highlight(&plots, if is_hovering { interval } else { None }) }
                </div>
            </div>
            <details class="diagram-table" {ontoggle}>
                <summary>{ "Show intervals as a table" }</summary>
                if *is_table_open {
                    { interval_table(session, &charts, has_commits, has_elections) }
                }
            </details>
        </div>
    }
}

/// The interval whose values the legends show. An interval that has just begun has no meaningful
/// rates yet, so the previous one stands in for it unless the user is hovering.
fn legend_interval(charts: &Charts, at: Time, is_hovering: bool) -> Option<&Interval> {
    match charts.interval(at) {
        Some(interval) if is_hovering || charts.rate(interval, 0).is_some() => Some(interval),
        _ => charts.interval(at - charts.width),
    }
}

/// Highlights the instant under the pointer, and passes the start of its interval to `on_hover`.
fn hover_handler(
    props: &Props,
    interval_width: Duration,
    on_hover: Callback<Option<Time>>,
) -> Callback<MouseEvent> {
    let span = props.span;
    let branch_end = props.session.shown().end();

    callback(props.pointer.clone(), move |pointer, event: MouseEvent| {
        let at = time_under_pointer(span, &event).filter(|at| *at <= branch_end);
        pointer.set_highlight(at.map(Highlight::Instant));
        on_hover.emit(at.map(|at| at.round_down(interval_width)));
    })
}

fn time_under_pointer(span: Span, event: &MouseEvent) -> Option<Time> {
    let ((width, _), (x, _)) = pointer::target_size_and_position(event)?;
    let fraction = (x / width.max(1.0)).clamp(0.0, 1.0);
    let offset_micros = fraction * span.width.as_micros() as f64;
    Some(span.from + Duration::from_micros(offset_micros as u64))
}

/// Says which interval the legends describe, followed by a hint about using the charts.
fn interval_caption(interval: Option<&Interval>, is_hovering: bool) -> Html {
    let Some(Interval { from, to, .. }) = interval else {
        return html! { <>{ "There's no data for this time range yet." }</> };
    };

    let lead_in = if is_hovering { "Selected" } else { "Values for" };
    let hint = if viewport::is_touch_likely() {
        "Tap to jump."
    } else if is_hovering {
        "Click to jump to this time."
    } else {
        "Hover over an interval to see its values."
    };

    html! {
        <>
            { lead_in }
            { " " }
            <b>{ format!("{} to {}", clock_text(*from), clock_text(*to)) }</b>
            { ". " }
            <span class="quiet">{ hint }</span>
        </>
    }
}

/// The label on the time axis at this many quarters of its width.
fn axis_label(span: Span, quarter: u64) -> Html {
    html! {
        <span key={quarter} style={format!("left:{}%", quarter * 25)}>
            { seconds(span.from + span.width / 4 * quarter) }
        </span>
    }
}

/// The row of faults, repairs, and violations, aligned with the charts' time axis.
fn marks_row(plots: &Plots, timeline: &Timeline) -> Html {
    let marks = marks_by_column(plots, timeline);

    let count = |wanted| marks.iter().filter(|(_, kind)| *kind == wanted).count();
    let description = format!(
        "The timeline has {}, {} for repairs, and {} for violations",
        counted(count(MarkKind::Fault) as u64, "marker for faults", "markers for faults"),
        count(MarkKind::Repair),
        count(MarkKind::Violation)
    );
    let mark_icon = |(column, kind): &(u64, MarkKind)| {
        let style = format!("left:{}", percent(*column, MARK_COLUMNS));
        html! {
            <i key={format!("{column}{kind:?}")} {style}>
                { icons::sign_icon(signs::mark(*kind), (12, 18)) }
            </i>
        }
    };

    html! {
        <div class="charts-marks" role="img" aria-label={description}>
            <span>{ "Faults" }</span>
            <div>{ for marks.iter().map(mark_icon) }</div>
        </div>
    }
}

/// The column and kind of each visible fault, repair, and violation, without duplicates.
fn marks_by_column(plots: &Plots, timeline: &Timeline) -> Vec<(u64, MarkKind)> {
    const KINDS_PER_COLUMN: usize = 3;

    let start = timeline.marks().partition_point(|mark| mark.at < plots.span.from);
    let end = timeline.marks().partition_point(|mark| mark.at <= plots.span.to());

    let mut marks: Vec<(u64, MarkKind)> = Vec::new();
    for mark in timeline.marks().range(start..end) {
        // These already have charts of their own.
        if let MarkKind::Elected | MarkKind::Commit | MarkKind::Answer = mark.kind {
            continue;
        }

        // The marks are in chronological order, so a duplicate can only be among the last few.
        let placed = (plots.x(mark.at) * MARK_COLUMNS / WIDTH, mark.kind);
        if !marks.iter().rev().take(KINDS_PER_COLUMN).any(|earlier| *earlier == placed) {
            marks.push(placed);
        }
    }
    marks
}

fn interval_highlight(plots: &Plots, hovered: Option<&Interval>) -> Html {
    let Some(interval) = hovered else { return hidden_placeholder() };

    let left = plots.x(interval.from);
    let width = plots.x(interval.to) - left;
    let style = format!("left:{};width:{}", percent(left, WIDTH), percent(width, WIDTH));
    html! { <div class="charts-pointed" {style} /> }
}

fn hidden_placeholder() -> Html {
    html! { <div hidden=true /> }
}

/// Lists the latest intervals in which something happened, up to the current instant.
fn interval_table(
    session: &Session,
    charts: &Charts,
    has_commits: bool,
    has_elections: bool,
) -> Html {
    let mut headings = vec!["From", "Completed/s"];
    if has_commits {
        headings.extend_from_slice(&["Committed/s", "Median", "Worst"]);
    }
    if has_elections {
        headings.extend_from_slice(&["Elections", "Leader"]);
    }

    let now = session.now();
    let is_listed = |interval: &&Interval| {
        interval.answers + interval.commits + interval.candidacies > 0 && interval.from <= now
    };
    let row = |interval: &Interval| {
        let rate = |count| charts.rate(interval, count).map_or(String::new(), decimal);
        let latency = interval.latency;
        let last_leader = charts.reign(interval.to - Duration::from_micros(1));
        html! {
            <tr key={interval.from.as_micros().to_string()}>
                <td>{ seek_button(session, interval.from) }</td>
                <td>{ rate(interval.answers) }</td>
                if has_commits {
                    <td>{ rate(interval.commits) }</td>
                    <td>{ latency.map(|latency| duration_text(latency.median)) }</td>
                    <td>{ latency.map(|latency| duration_text(latency.worst)) }</td>
                }
                if has_elections {
                    <td>{ interval.candidacies }</td>
                    <td translate="no">{ last_leader.map(|reign| reign.node.to_string()) }</td>
                }
            </tr>
        }
    };
    let rows = charts.intervals.iter().rev().filter(is_listed).take(MAX_TABLE_ROWS).map(row);

    html! {
        <table class="table" aria-label="The latest intervals">
            { table_head(&headings) }
            <tbody>{ for rows }</tbody>
        </table>
    }
}

/// Moves the veil that covers the time after the current instant.
#[derive(Default)]
pub(crate) struct FutureVeil {
    element: Option<HtmlElement>,
    /// The position of the veil's left edge, out of [`VEIL_STEPS`].
    left: Option<u64>,
}

impl FutureVeil {
    /// Moves the veil's left edge to `now`, touching the DOM only if the position has changed.
    pub(crate) fn draw(&mut self, document: &Document, span: Span, now: Time) {
        // Yew creates a new element each time the view is opened.
        if self.element.as_ref().is_none_or(|element| !element.is_connected()) {
            let element = document.get_element_by_id("charts-now");
            self.element = element.and_then(|element| element.dyn_into().ok());
            self.left = None;
        }
        let Some(element) = &self.element else { return };

        let left = along(span, now, VEIL_STEPS);
        if self.left != Some(left) {
            let _ = element.style().set_property("left", &percent(left, VEIL_STEPS));
            self.left = Some(left);
        }
    }
}
