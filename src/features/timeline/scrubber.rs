//! The slider over the timeline's strip, and the strip's text alternative.
//!
//! Yew renders the slider. Its value, its maximum and its spoken text change with every event, so
//! only the painter writes them.

use kvorum_determinism::text::counts::counted;
use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::view::MarkKind;
use kvorum_playground::{Input, ViewSource};
use kvorum_render::format::clock::clock_text;
use kvorum_render::format::decimals::Fixed;
use kvorum_render::geometry::span::Span;
use wasm_bindgen::JsCast;
use web_sys::{Document, HtmlInputElement, InputEvent, KeyboardEvent, Node};
use yew::{Callback, Html, Properties, TargetCast, component, html};

use crate::browser::dom;
use crate::features::timeline::scale::Scale;
use crate::ui::frame_context::FrameContext;
use crate::ui::session::Session;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) frame: FrameContext,
    /// The part of the history that the timeline shows.
    pub(crate) span: Span,
}

#[component]
pub(crate) fn Scrubber(props: &Props) -> Html {
    let oninput = {
        let (session, frame) = (props.session.clone(), props.frame.clone());
        Callback::from(move |event: InputEvent| {
            let input = event.target_dyn_into::<HtmlInputElement>();
            let micros =
                input.map(|input| input.value_as_number()).filter(|micros| micros.is_finite());
            // Cluster time has whole microseconds. Seeking is never refused.
            if let Some(micros) = micros {
                let squeeze = Scale::of(&*session.shown(), &frame).squeeze;
                let _ = session
                    .apply(Input::Seek(squeeze.invert(Time::from_micros(micros.max(0.0) as u64))));
            }
        })
    };
    let onkeydown = {
        let (session, stride) = (props.session.clone(), props.span.width / 20);
        Callback::from(move |event: KeyboardEvent| {
            let now = session.now();
            let input = match event.key().as_str() {
                "ArrowLeft" | "ArrowDown" => Input::StepBack,
                "ArrowRight" | "ArrowUp" => Input::Step,
                "PageDown" => Input::Seek(now - stride),
                "PageUp" => Input::Seek(now + stride),
                "Home" => Input::Seek(Time::ZERO),
                "End" => Input::SeekEnd,
                _ => return,
            };
            event.prevent_default();
            event.stop_propagation();
            let _ = session.apply(input);
        })
    };
    html! {
        <>
            <input
                type="range"
                id="scrubber"
                class="scrubber"
                aria-label="Timeline"
                aria-describedby="timeline-words"
                step="any"
                {oninput}
                {onkeydown}
            />
            <canvas id="timeline-canvas" aria-hidden="true" />
            <p class="hidden" id="timeline-words" />
        </>
    }
}

/// Moves the slider's thumb, and skips writes that would change nothing.
#[derive(Default)]
pub(crate) struct ScrubberThumb {
    input: Option<HtmlInputElement>,
    words: Option<Node>,
    shown: Option<ThumbKey>,
    text_key: Option<TextKey>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct ThumbKey {
    /// The playground's revision: the thumb moves only when something happens, or the browser would
    /// lay it out in every frame.
    revision: u64,
    span: Span,
}

/// The precision of the time in the text alternative.
const TENTH: Duration = Duration::from_millis(100);

/// The values that the text alternative depends on. The number of marks covers the counts of each
/// kind.
#[derive(PartialEq, Eq)]
struct TextKey {
    /// Rounded down to tenths of a second.
    now: Time,
    terms: usize,
    marks: usize,
    parting: Option<Time>,
}

impl ScrubberThumb {
    /// Moves the thumb to the current instant, and updates the text alternative.
    pub(crate) fn follow(
        &mut self,
        document: &Document,
        playground: &dyn ViewSource,
        scale: &Scale,
    ) {
        let span = scale.span;
        if self.input.as_ref().is_none_or(|input| !input.is_connected()) {
            let input = document.get_element_by_id("scrubber");
            let input = input.and_then(|input| input.dyn_into().ok());
            let words = dom::reset_text_node(document, "timeline-words");
            *self = Self { input, words, ..Self::default() };
        }
        let (now, end) = (playground.now(), playground.end());
        let shown = Some(ThumbKey { revision: playground.revision(), span });
        if let Some(input) = self.input.as_ref().filter(|_| self.shown != shown) {
            if self.shown.is_none_or(|before| before.span.from != span.from) {
                input.set_min(&span.from.as_micros().to_string());
            }
            self.shown = shown;
            show(input, now, end, scale);
        }
        let timeline = playground.timeline();
        let text_key = Some(TextKey {
            now: now.round_down(TENTH),
            terms: timeline.terms.len(),
            marks: timeline.marks().len(),
            parting: playground.parting(),
        });
        if let Some(words) = self.words.as_ref().filter(|_| self.text_key != text_key) {
            self.text_key = text_key;
            words.set_node_value(Some(&in_words(playground)));
        }
    }
}

fn show(input: &HtmlInputElement, now: Time, end: Time, scale: &Scale) {
    let (Span { from, width }, squeeze) = (scale.span, &scale.squeeze);
    let last = squeeze.apply(end.max(now)).clamp(from + Duration::from_micros(1), from + width);
    input.set_max(&last.as_micros().to_string());
    input.set_value(&squeeze.apply(now).as_micros().to_string());
    let read = format!("{} of {}", clock_text(now), clock_text(end));
    let share = last.since(from).as_micros() as f64 / width.as_micros().max(1) as f64 * 100.0;
    // Both names and values are well formed.
    let _ = input.set_attribute("aria-valuetext", &read);
    let _ = input.style().set_property("width", &format!("{:.2}%", Fixed(share)));
}

/// The strip's text alternative.
fn in_words(playground: &dyn ViewSource) -> String {
    let timeline = playground.timeline();
    let count = |kind| timeline.count(kind) as u64;
    let parting = playground.parting().map_or(String::new(), |at| {
        format!(" The two branches being compared diverge at {}.", clock_text(at))
    });
    format!(
        "{} of cluster time, {}, {}, {}, {}.{parting}",
        clock_text(playground.now().round_down(TENTH)),
        counted(timeline.terms.len() as u64, "term", "terms"),
        counted(count(MarkKind::Elected), "election", "elections"),
        counted(count(MarkKind::Commit), "commit", "commits"),
        counted(count(MarkKind::Fault), "fault", "faults")
    )
}
