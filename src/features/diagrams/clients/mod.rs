//! The clients' operations as bars on a time axis, key by key. A line through the bars shows a
//! linearization. If there is none, the operations that contradict each other are marked.
//!
//! The bars are on a canvas, since they move with the clock. A text gives the verdict, and a table
//! has the rest for users who can't see the canvas.

mod verdict;

use std::rc::Rc;

use kvorum_determinism::text::counts::counted;
use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::Input;
use kvorum_playground::history::operation_history::{
    Bar, KeyHistory, OperationStatus, Operations, Version,
};
use kvorum_render::display_list::operations::OperationsPainter;
use kvorum_render::display_list::{Align, Font};
use kvorum_render::format::clock::clock_text;
use kvorum_render::format::durations::span;
use kvorum_render::format::sentences::abridged;
use kvorum_render::geometry::axis::zoomed;
use kvorum_render::geometry::operations::{Chart, ROW, height, known_span};
use web_sys::Document;
use yew::{Callback, Html, component, html, use_state_eq};

use crate::browser::{pointer, viewport};
use crate::model::layout::main_view::Highlight;
use crate::ui::canvas::cached_canvas::CachedCanvas;
use crate::ui::canvas::display;
use crate::ui::canvas::palette::Palette;
use crate::ui::handles::{FeedProps, Handles};
use crate::ui::session::Session;
use crate::ui::widgets::events::callback;
use crate::ui::widgets::text::marked_text::text_with_marks;
use crate::ui::widgets::time_buttons::{moment, zoom_buttons};

/// How many operations the table has.
const MAX_ROWS: usize = 40;

#[component]
pub(crate) fn Clients(props: &FeedProps) -> Html {
    let handles = &props.handles;
    let session = &handles.session;
    let operations = handles.operations.get();
    let pointed = use_state_eq(|| None::<u64>);
    let on_move = {
        let (handles, pointed) = (handles.clone(), pointed.setter());
        Callback::from(move |event: yew::MouseEvent| {
            let Some((bar, at)) = under(&handles, &event) else { return };
            pointed.set(bar.as_ref().map(|bar| bar.id));
            handles
                .pointer
                .point(Some(bar.map_or(Highlight::Instant(at), |bar| Highlight::Request(bar.id))));
        })
    };
    let on_click = callback(handles.clone(), move |handles, event: yew::MouseEvent| {
        if let Some((bar, at)) = under(handles, &event) {
            handles.session.send(Input::Seek(bar.map_or(at, |bar| bar.began)));
        }
    });
    let on_zoom = callback(handles.clone(), zoom);
    let height = height(&operations);
    html! {
        <div class="diagram clients">
            <div class="clients-head">
                { verdict::verdict(handles, &operations) }
                { zoom_buttons(&on_zoom) }
            </div>
            <div
                class="diagram-frame clients-scroll"
                tabindex="0"
                role="group"
                aria-label="Scrollable chart of operations"
            >
                <canvas
                    id="clients-canvas"
                    role="img"
                    aria-label={summary(session, &operations)}
                    style={format!("height:{height}px")}
                    onmousemove={on_move}
                    onclick={on_click}
                />
            </div>
            <p class="clients-words">{ text_with_marks(&words(handles, &operations, *pointed)) }</p>
            <p class="diagram-legend clients-legend">
                <span data-mark="write">{ "write" }</span>
                <span data-mark="pending">{ "pending write" }</span>
                <span data-mark="unknown">{ "timed-out write" }</span>
                <span data-mark="read">{ "read" }</span>
                <span data-mark="weak">
                    <span class="long">{ "weaker read (skipped by the checker)" }</span>
                    <span class="short">{ "weaker read" }</span>
                </span>
                <span data-mark="effect">
                    <span class="long">{ "when the operation could have taken effect" }</span>
                    <span class="short">{ "effect" }</span>
                </span>
            </p>
            <details class="diagram-table">
                <summary>{ "Show recent operations as a table" }</summary>
                { table(handles, &operations) }
            </details>
        </div>
    }
}

/// Shows less time or more.
fn zoom(handles: &Handles, closer: bool) {
    let shown = shown_span(handles, &handles.operations.get());
    if let Some(next) = zoomed(shown, closer) {
        handles.choices.change(|choices| choices.operations = Some(next));
    }
}

/// The visible duration: the chosen one, or else the whole known history.
fn shown_span(handles: &Handles, operations: &Operations) -> Duration {
    let chosen = handles.choices.get().operations;
    chosen.unwrap_or_else(|| known_span(operations, handles.session.now()))
}

/// One operation in a sentence.
fn describe_operation(handles: &Handles, bar: &Bar) -> String {
    let Bar { client, operation, began, ended, answer, .. } = bar;
    let client = handles.session.state().client_name(*client);
    let operation = abridged(operation);
    match (ended, answer.as_deref().map(abridged)) {
        (Some(ended), Some(answer)) => {
            let took = span(ended.since(*began));
            let sentence =
                format!("{client} sent `{operation}` and got a response {took} later: {answer}.");
            match handles.session.shown().stale_reads().missed_write(bar.id) {
                Some(missed) => format!("{sentence} {}", missed.explanation()),
                None => sentence,
            }
        }
        _ => format!("{client} sent `{operation}`, but there's no response yet."),
    }
}

/// Describes the bar under the pointer, or else explains how to select one.
fn words(handles: &Handles, operations: &Operations, pointed: Option<u64>) -> String {
    let found = operations.keys.iter().find_map(|history| {
        let place = history.bars.iter().position(|bar| Some(bar.id) == pointed)?;
        Some((history, place))
    });
    let Some((history, place)) = found else {
        let hint = if viewport::is_touch_likely() {
            "Tap a bar to jump to the start of its operation."
        } else {
            "Hover over a bar for details, or click it to jump to the start of the operation."
        };
        return hint.to_string();
    };
    let bar = &history.bars[place];
    format!(
        "At {}, {} {}",
        clock_text(bar.began),
        describe_operation(handles, bar),
        place_words(history, place)
    )
}

/// Describes an operation's position in the linearization of its key.
fn place_words(history: &KeyHistory, place: usize) -> String {
    let bar = &history.bars[place];
    let order = match &history.status {
        OperationStatus::Contradictory { bars, .. } if bars.contains(&place) => {
            return "It's part of the contradiction.".to_string();
        }
        OperationStatus::Undecided => {
            return "There are too many possible orders to check.".to_string();
        }
        OperationStatus::Ordered(order) | OperationStatus::Contradictory { others: order, .. } => {
            order
        }
    };
    match order.iter().position(|of| *of == place) {
        Some(at) => format!("It's number {} in the order.", at + 1),
        None if !bar.is_judged => {
            "It's a weaker read, so it isn't included in the order.".to_string()
        }
        None if (bar.ended.is_none() || bar.is_unknown) && bar.is_write => {
            "It may never have taken effect.".to_string()
        }
        None if bar.ended.is_none() || bar.is_unknown => {
            "It has no response, so it isn't included in the order.".to_string()
        }
        None => "It took effect before the time shown here.".to_string(),
    }
}

fn summary(session: &Session, operations: &Operations) -> String {
    let count: usize = operations.keys.iter().map(|history| history.bars.len()).sum();
    format!(
        "Chart of {} on {} up to {}. A line connects the bars in an order that explains the \
         responses.",
        counted(count as u64, "operation", "operations"),
        counted(operations.keys.len() as u64, "key", "keys"),
        clock_text(session.now())
    )
}

fn table(handles: &Handles, operations: &Operations) -> Html {
    let all = operations.keys.iter().flat_map(|history| {
        (0..history.bars.len()).map(move |place| (history.bars[place].began, history, place))
    });
    let mut all: Vec<_> = all.collect();
    all.sort_by_key(|(began, history, place)| (*began, history.bars[*place].id));
    let stale_reads = handles.session.shown().stale_reads();
    let row = |(began, history, place): &(Time, &KeyHistory, usize)| {
        let (bar, began) = (&history.bars[*place], *began);
        let took = bar.ended.map_or("…".to_string(), |ended| span(ended.since(began)));
        // An answer may contain a value.
        let translate = (bar.answer.is_some() && !bar.is_unknown).then_some("no");
        html! {
            <tr key={bar.id.to_string()} data-request={bar.id.to_string()}>
                <td>{ moment(&handles.session, began) }</td>
                <td>{ handles.session.state().client_name(bar.client) }</td>
                <td><code translate="no">{ abridged(&bar.operation) }</code></td>
                <td>{ took }</td>
                <td {translate}>
                    { abridged(bar.answer.as_deref().unwrap_or("pending")) }
                    if stale_reads.contains(bar.id) {
                        <span class="request-stale">{ " (stale)" }</span>
                    }
                </td>
                <td>{ place_words(history, *place) }</td>
            </tr>
        }
    };
    let names = ["Sent", "Client", "Operation", "Took", "Response", "Place in order"];
    html! {
        <table class="table" aria-label="The latest operations">
            <thead>
                <tr>
                    { for names.map(|name| html! { <th key={name} scope="col">{ name }</th> }) }
                </tr>
            </thead>
            <tbody>{ for all.iter().rev().take(MAX_ROWS).map(row) }</tbody>
        </table>
    }
}

/// The layout of the bars on a canvas of this size.
fn chart(handles: &Handles, operations: &Operations, size: (f64, f64)) -> Chart {
    Chart::new(shown_span(handles, operations), handles.session.now(), size)
}

/// The bar under the pointer, if there is one, and the instant.
fn under(handles: &Handles, event: &yew::MouseEvent) -> Option<(Option<Bar>, Time)> {
    let (size, (x, y)) = pointer::target_size_and_position(event)?;
    let operations = handles.operations.get();
    let chart = chart(handles, &operations, size);
    let is_there = |top: f64, bar: &Bar| {
        let (left, right, middle) = chart.bar(top, bar);
        (left - 3.0..=right + 3.0).contains(&x) && (y - middle).abs() <= ROW / 2.0
    };
    let found = chart
        .keys(&operations)
        .find_map(|(top, history)| history.bars.iter().find(|bar| is_there(top, bar)).cloned());
    Some((found, chart.axis.time(x)))
}

/// Draws the bars while this view is shown.
pub(crate) struct OperationsRenderer {
    picture: CachedCanvas<OperationsKey>,
}

/// The data that the picture depends on. It is drawn again when they change.
#[derive(PartialEq)]
struct OperationsKey {
    version: Version,
    now: Time,
    span: Duration,
    pointed: Option<Highlight>,
}

impl Default for OperationsRenderer {
    fn default() -> Self {
        Self { picture: CachedCanvas::new("clients-canvas") }
    }
}

impl OperationsRenderer {
    pub(crate) fn draw(&mut self, document: &Document, palette: &Rc<Palette>, handles: &Handles) {
        let wanted = |_| OperationsKey {
            version: handles.session.shown().operations_version(),
            now: handles.session.now(),
            span: shown_span(handles, &handles.operations.get()),
            pointed: handles.pointer.highlight(),
        };
        let Some((ctx, ratio)) = self.picture.begin(document, palette, wanted) else { return };
        let operations = handles.operations.get();
        display::set_font(&ctx, palette, Font::Mono(Align::Left));
        let stale_reads = handles.session.shown().stale_reads();
        let painter = OperationsPainter {
            chart: chart(handles, &operations, self.picture.size()),
            stale_reads: &stale_reads,
            focus: handles.pointer.highlight().and_then(Highlight::focus),
            client_name: &|client| handles.session.state().client_name(client),
            text_width: &|text| ctx.measure_text(text).map_or(f64::MAX, |size| size.width()),
        };
        display::draw(&ctx, ratio, palette, &painter.draw(&operations));
    }
}
