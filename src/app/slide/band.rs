//! The band along a slide's lower edge, with the caption or question and a dot for each step.
//!
//! It isn't a live region, because the app's announcer already reads its text to screen readers.

use kvorum_playground::Input;
use kvorum_render::format::decimals::{Fixed, Rem};
use kvorum_render::geometry::slide::Band;
use web_sys::{HtmlElement, MouseEvent};
use yew::{
    Callback, Html, NodeRef, Properties, component, html, use_effect_with, use_node_ref,
    use_state_eq,
};

use super::content::{BandContent, Choice, Mark, Phase};
use crate::model::features::slide::SlideSteps;
use crate::model::guide::request::GuideRequest;
use crate::ui::session::Session;
use crate::ui::widgets::bar::PANEL_CALLOUT_ID;
use crate::ui::widgets::icons::{self, icon};
use crate::ui::widgets::size::use_size;
use crate::ui::widgets::text::marked_text::formatted_text;

/// More dots would leave no room beside them, so a longer lesson gets only its count.
const MAX_DOTS: usize = 30;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) session: Session,
    pub(super) content: BandContent,
    /// `None` for a cluster that just runs.
    pub(super) steps: Option<SlideSteps>,
    /// Further controls, which appear along with the band's own.
    #[prop_or_default]
    pub(super) children: Html,
}

#[component]
pub(super) fn SlideBand(Props { session, content, steps, children }: &Props) -> Html {
    let BandContent { paragraph, choices, remark, phase } = content;
    let labels: Vec<String> = choices.iter().map(|choice| choice.label.clone()).collect();
    let band = Band::fit(paragraph, &labels, steps.is_some());

    // A hidden frame has no size, so the text is fitted again when it appears.
    let words = use_node_ref();
    let size = use_state_eq(|| (0, 0));
    use_size(&words, size.setter());
    use_effect_with((paragraph.clone(), labels, *size), {
        let words = words.clone();
        move |_| shrink_to_fit(&words)
    });

    let style = format!(
        "height:{};--paragraph-text:{};--choice-text:{};--columns:{}",
        Rem(band.height),
        Rem(band.font_size),
        Rem(band.choices.font_size),
        band.choices.columns
    );
    let remark_text = |is_problem: bool| {
        let remark = remark.as_ref().filter(|remark| remark.is_problem == is_problem)?;
        Some(formatted_text(&remark.text))
    };
    let button = |choice| choice_button(session, choice, *phase == Phase::Asking);

    html! {
        <section
            class="slide-band"
            aria-label="Caption"
            data-state={state_attribute(*phase)}
            data-step={steps.map(|steps| steps.current.to_string())}
            {style}
        >
            <div class="slide-words" ref={words}>
                <p class="slide-paragraph" dir="auto">{ formatted_text(paragraph) }</p>
                <div
                    class="slide-choices"
                    role="group"
                    aria-label="Answers"
                    hidden={choices.is_empty()}
                >
                    { for choices.iter().map(button) }
                </div>
            </div>
            <div class="slide-foot">
                { steps.map(dots) }
                <p class="slide-remark" dir="auto">{ remark_text(false) }</p>
                <p class="slide-remark" role="alert">{ remark_text(true) }</p>
                <p id={PANEL_CALLOUT_ID} class="slide-remark" translate="no" />
                if *phase == Phase::Disturbed {
                    <button
                        type="button"
                        class="button compact"
                        onclick={session.on_click(GuideRequest::Resume)}
                    >
                        { "Resume lesson" }
                    </button>
                }
                <div
                    class="slide-controls"
                >
                    { children.clone() }
                    { controls(session, steps.is_some(), *phase) }
                </div>
            </div>
        </section>
    }
}

/// The band's sizes are estimates, so a wide font may need smaller text than they allow for.
fn shrink_to_fit(words: &NodeRef) {
    const FACTORS: [f64; 6] = [1.0, 0.95, 0.9, 0.85, 0.8, 0.75];

    let Some(words) = words.cast::<HtmlElement>() else { return };
    for factor in FACTORS {
        // This can't fail, because a custom property accepts any value.
        let _ = words.style().set_property("--fit", &Fixed(factor).to_string());
        if words.scroll_height() <= words.client_height() {
            return;
        }
    }
}

fn state_attribute(phase: Phase) -> &'static str {
    match phase {
        Phase::Playing => "waiting",
        Phase::AtRest | Phase::Disturbed => "ready",
        Phase::Asking => "asking",
        Phase::Answered => "answered",
    }
}

/// A choice stays a button once the question is answered, so that it keeps the focus.
fn choice_button(session: &Session, choice: &Choice, is_open: bool) -> Html {
    let number = (choice.index + 1).to_string();
    let (state, symbol, description) = match choice.mark {
        None => (None, number, ""),
        Some(Mark::Pending) => (Some("pending"), number, "Your answer: "),
        Some(Mark::Right) => (Some("right"), "✓".to_string(), "Right answer: "),
        Some(Mark::Wrong) => (Some("wrong"), "✕".to_string(), "Wrong answer: "),
    };
    let onclick = is_open.then(|| session.on_click(GuideRequest::Answer(Some(choice.index))));

    html! {
        <button
            key={choice.index}
            type="button"
            class="answer"
            dir="auto"
            data-is={state}
            aria-disabled={(!is_open).then_some("true")}
            {onclick}
        >
            <span aria-hidden="true">{ symbol }</span>
            <span class="hidden">{ description }</span>
            { &choice.label }
        </button>
    }
}

fn dots(SlideSteps { first, last, current }: SlideSteps) -> Html {
    let count = (first..=last).count();
    let position = (first..=current).count();
    let label = format!("Step {position} of {count}");
    if count > MAX_DOTS {
        return html! { <p class="slide-dots">{ label }</p> };
    }

    let dot = |step: usize| html! { <i data-done={(step <= current).then_some("")} /> };
    html! { <p class="slide-dots" role="img" aria-label={label}>{ for (first..=last).map(dot) }</p> }
}

/// The buttons for someone who has no remote. They appear on hover or focus.
fn controls(session: &Session, has_steps: bool, phase: Phase) -> Html {
    match (has_steps, phase) {
        (false, Phase::Playing) => control("Pause", icons::PAUSE, session.on_click(Input::Pause)),
        (false, _) => control("Play", icons::PLAY, session.on_click(Input::Play)),
        (true, _) => html! {
            <>
                { control("Back", icons::STEP_BACK, session.on_click(GuideRequest::Back)) }
                { control("Next", icons::STEP, session.on_click(GuideRequest::Next)) }
            </>
        },
    }
}

fn control(label: &'static str, icon_path: &'static str, onclick: Callback<MouseEvent>) -> Html {
    html! {
        <button type="button" class="mini" aria-label={label} title={label} {onclick}>
            { icon(icon_path) }
        </button>
    }
}
