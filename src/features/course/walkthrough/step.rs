//! One step in the editor of a talk.

use kvorum_course::{MAX_TEXT_CHARS, Talk, TalkChoice, TalkQuestion, TalkStep};
use kvorum_hub_protocol::LIMITS;
use web_sys::MouseEvent;
use yew::{AttrValue, Callback, Html, Properties, component, html};

use crate::browser::focus;
use crate::features::course::walkthrough::editor::Edit;
use crate::ui::widgets::events::field_value;
use crate::ui::widgets::text::marked_text::text_with_marks;

/// The result of a step at its current place in the talk.
#[derive(Clone, PartialEq)]
pub(super) enum StepPreview {
    Played { picture: AttrValue, summary: AttrValue },
    Stuck(AttrValue),
}

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    /// From 0.
    pub(super) place: usize,
    pub(super) is_last: bool,
    pub(super) step: TalkStep,
    /// `None` if the talk could not be played up to this step.
    pub(super) preview: Option<StepPreview>,
    pub(super) on_edit: Callback<Edit>,
    /// Records again, after this many steps.
    pub(super) on_record: Callback<usize>,
}

impl Props {
    fn on_talk<T: 'static>(&self, change: impl Fn(&mut Talk, T) + Copy + 'static) -> Callback<T> {
        self.on_edit.reform(move |input| Edit::Change(Box::new(move |talk| change(talk, input))))
    }

    fn on_step<T: 'static>(
        &self,
        change: impl Fn(&mut TalkStep, T) + Copy + 'static,
    ) -> Callback<T> {
        let place = self.place;
        self.on_talk(move |talk, input| {
            if let Some(step) = talk.steps.get_mut(place) {
                change(step, input);
            }
        })
    }

    fn on_question<T: 'static>(
        &self,
        change: impl Fn(&mut TalkQuestion, T) + Copy + 'static,
    ) -> Callback<T> {
        self.on_step(move |step, input| {
            if let Some(question) = &mut step.question {
                change(question, input);
            }
        })
    }

    /// An accessible name that tells the fields of different steps apart.
    fn name(&self, what: &str) -> String {
        format!("{what} for step {}", self.place + 1)
    }
}

#[component]
pub(super) fn StepEditor(props: &Props) -> Html {
    let Props { step, preview, place, .. } = props;
    let (picture, outcome) = match preview {
        Some(StepPreview::Played { picture, summary }) => (
            Some(Html::from_html_unchecked(picture.clone())),
            html! {
                <p class="quiet" hidden={*summary == step.caption.as_str()}>
                    { text_with_marks(summary) }
                </p>
            },
        ),
        Some(StepPreview::Stuck(why)) => (
            None,
            html! {
                <p class="problem">
                    { text_with_marks(&format!("This step can't be played here. {why}")) }
                </p>
            },
        ),
        None => (None, html! { <p hidden=true /> }),
    };
    let kind = if step.question.is_some() { "Question" } else { "Caption" };
    let on_caption = props.on_step(|step, text| step.caption = text);
    let on_notes = props.on_step(|step, text| step.notes = text);
    html! {
        <li id={format!("talk-step-{place}")}>
            <span class="thumbnail" aria-hidden="true" translate="no">{ picture }</span>
            <div class="talk-texts stack">
                { text_area(props.name(kind), &step.caption, on_caption) }
                <div>{ step.question.as_ref().map(|asked| question(props, asked)) }</div>
                <div>{ outcome }</div>
                { text_area(props.name("Private notes"), &step.notes, on_notes) }
                { buttons(props) }
            </div>
        </li>
    }
}

fn buttons(props: &Props) -> Html {
    let place = props.place;
    let button = |words: &'static str,
                  class: &'static str,
                  disabled: bool,
                  onclick: Callback<MouseEvent>| {
        let label = format!("{words}: step {}", place + 1);
        html! {
            <button
                type="button"
                class={format!("button compact {class}")}
                aria-label={label}
                {disabled}
                {onclick}
            >
                { words }
            </button>
        }
    };
    // The focus moves with the step.
    let moves = |to: usize, class: &'static str| {
        let on_swap = props.on_talk(move |talk, ()| talk.steps.swap(place, to));
        Callback::from(move |_| {
            on_swap.emit(());
            focus::set_when_rendered(format!(
                "#talk-step-{to} .{class}:enabled, #talk-step-{to}:has(.{class}:disabled) .asks"
            ));
        })
    };
    let (words, on_question) = match props.step.question {
        None => {
            let focus = move |_| focus::set_when_rendered(format!("#talk-step-{place} textarea"));
            ("Ask a question", props.on_step(|step, ()| step.ask()).reform(focus))
        }
        Some(_) => ("No question", props.on_step(|step, _| step.drop_question())),
    };
    let on_remove = props.on_talk(move |talk, _| {
        talk.steps.remove(place);
    });
    let on_record = props.on_record.reform(move |_| place);
    html! {
        <div class="row">
            { button(words, "asks", false, on_question) }
            { button("Move up", "up", place == 0, moves(place.saturating_sub(1), "up")) }
            { button("Move down", "down", props.is_last, moves(place + 1, "down")) }
            { button("Remove", "", place == 0 && props.is_last, on_remove) }
            { button("Record from here", "", props.preview.is_none(), on_record) }
        </div>
    }
}

fn question(props: &Props, question: &TalkQuestion) -> Html {
    let count = question.choices.len();
    let choice = |(place, choice)| choice_row(props, choice, (place, count));
    let legend = if props.step.lets_the_run_decide() {
        "Answers (the run determines the correct one unless you mark it)"
    } else {
        "Answers (mark the correct one)"
    };
    let on_explanation = props.on_question(|question, text| question.because = text);
    html! {
        <fieldset class="talk-question message-box stack">
            <legend>{ legend }</legend>
            <p class="quiet">
                { "Feedback is optional. Students who pick a wrong answer see its feedback instead \
                   of the explanation." }
            </p>
            <ol role="list" class="stack">
                { for question.choices.iter().enumerate().map(choice) }
            </ol>
            <button
                type="button"
                class="button"
                disabled={count >= LIMITS.choices}
                onclick={props.on_question(|question, _| question.add_choice())}
            >
                { "Add an answer" }
            </button>
            { text_area(props.name("Explanation"), &question.because, on_explanation) }
        </fieldset>
    }
}

/// One of a question's `count` choices. Its feedback is hidden while it's marked as correct.
fn choice_row(props: &Props, choice: &TalkChoice, (place, count): (usize, usize)) -> Html {
    let name = props.name(&format!("Answer {}", place + 1));
    let on_label = props.on_question(move |question, label| question.choices[place].label = label);
    let oninput = on_label.reform(field_value);
    let on_right = props.on_question(move |question, _: yew::Event| question.mark_right(place));
    let on_remove = props.on_question(move |question, _: MouseEvent| {
        question.choices.remove(place);
    });
    let is_right = choice.claim.fixed_truth() == Some(true);
    let feedback_label = props.name(&format!("Feedback on answer {}", place + 1));
    let on_feedback =
        props.on_question(move |question, text| question.choices[place].feedback = text);
    html! {
        <li key={place}>
            <input
                type="radio"
                name={props.name("right")}
                aria-label={format!("{name} is correct")}
                checked={is_right}
                onchange={on_right}
            />
            <input
                type="text"
                aria-label={name.clone()}
                maxlength={LIMITS.question_letters.to_string()}
                value={choice.label.clone()}
                {oninput}
                autocomplete="off"
            />
            <button
                type="button"
                class="button text square"
                aria-label={format!("Remove: {name}")}
                disabled={count <= 2 || is_right}
                onclick={on_remove}
            >
                { "✕" }
            </button>
            <div class="talk-feedback" hidden={is_right}>
                { text_area(feedback_label, &choice.feedback, on_feedback) }
            </div>
        </li>
    }
}

/// A field for a text of a lesson, which grows with it.
pub(super) fn text_area(label: String, value: &str, on_typed: Callback<String>) -> Html {
    let oninput = on_typed.reform(field_value);
    // A lesson that was written by hand may have a longer text, of several lines.
    let max_chars = MAX_TEXT_CHARS * value.lines().count().max(1);
    html! {
        <label class="field">
            <span>{ label }</span>
            <textarea
                rows="2"
                maxlength={max_chars.to_string()}
                value={value.to_string()}
                {oninput}
            />
        </label>
    }
}
