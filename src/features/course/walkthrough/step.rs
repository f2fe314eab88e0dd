//! The fields and buttons for one step in the lesson editor.

use kvorum_course::{
    MAX_TEXT_CHARS, Walkthrough, WalkthroughChoice, WalkthroughQuestion, WalkthroughStep,
};
use kvorum_server_protocol::LIMITS;
use web_sys::MouseEvent;
use yew::{AttrValue, Callback, Html, Properties, component, html};

use crate::browser::focus;
use crate::features::course::walkthrough::editor::Edit;
use crate::ui::widgets::events::field_value;
use crate::ui::widgets::text::marked_text::formatted_text;

/// The fewest choices that a question can have.
const MIN_CHOICES: usize = 2;

/// What happens when a step runs at its current position in the walkthrough.
#[derive(Clone, PartialEq)]
pub(super) enum StepPreview {
    Succeeded {
        picture: AttrValue,
        summary: AttrValue,
    },
    /// The step can't run. Its mistakes say why.
    Failed,
}

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) index: usize,
    pub(super) is_last: bool,
    pub(super) step: WalkthroughStep,
    /// `None` if the walkthrough couldn't be run up to this step.
    pub(super) preview: Option<StepPreview>,
    /// A sentence for each mistake in the step.
    pub(super) mistakes: Vec<String>,
    pub(super) on_edit: Callback<Edit>,
    /// Starts a new recording that keeps this many steps.
    pub(super) on_record: Callback<usize>,
}

impl Props {
    /// Returns a callback that applies `change` to the walkthrough, passing along its input.
    fn edit_walkthrough<T: 'static>(
        &self,
        change: impl Fn(&mut Walkthrough, T) + Copy + 'static,
    ) -> Callback<T> {
        self.on_edit.reform(move |input| {
            Edit::Change(Box::new(move |walkthrough| change(walkthrough, input)))
        })
    }

    /// Returns a callback that applies `change` to this step.
    fn edit_step<T: 'static>(
        &self,
        change: impl Fn(&mut WalkthroughStep, T) + Copy + 'static,
    ) -> Callback<T> {
        let index = self.index;
        self.edit_walkthrough(move |walkthrough, input| {
            if let Some(step) = walkthrough.steps.get_mut(index) {
                change(step, input);
            }
        })
    }

    /// Returns a callback that applies `change` to this step's question, if it has one.
    fn edit_question<T: 'static>(
        &self,
        change: impl Fn(&mut WalkthroughQuestion, T) + Copy + 'static,
    ) -> Callback<T> {
        self.edit_step(move |step, input| {
            if let Some(question) = &mut step.question {
                change(question, input);
            }
        })
    }

    /// Adds the step's number to a field's name, so that screen readers can tell the steps apart.
    fn field_label(&self, name: &str) -> String {
        format!("{name} for step {}", self.index + 1)
    }
}

/// Shows a step's thumbnail next to its editable texts.
#[component]
pub(super) fn StepEditor(props: &Props) -> Html {
    let Props { step, preview, index, .. } = props;

    let on_caption = props.edit_step(|step, text| step.caption = text);
    let on_notes = props.edit_step(|step, text| step.notes = text);

    let caption_name = if step.question.is_some() { "Question" } else { "Caption" };
    let question = step.question.as_ref().map(|question| question_fields(props, question));
    let picture = match preview {
        Some(StepPreview::Succeeded { picture, .. }) => {
            Some(Html::from_html_unchecked(picture.clone()))
        }
        _ => None,
    };

    html! {
        <li id={format!("talk-step-{index}")}>
            <span class="thumbnail" aria-hidden="true" translate="no">{ picture }</span>
            <div class="talk-texts stack">
                { text_area(props.field_label(caption_name), &step.caption, on_caption) }
                <div>{ question }</div>
                <div>{ preview_text(props) }</div>
                { text_area(props.field_label("Private notes"), &step.notes, on_notes) }
                { step_buttons(props) }
            </div>
        </li>
    }
}

/// Says what's wrong with the step, or else what happens in it. A summary that repeats the caption
/// is hidden.
fn preview_text(props: &Props) -> Html {
    if !props.mistakes.is_empty() {
        let paragraph = |text: &String| html! { <p class="problem">{ formatted_text(text) }</p> };
        return props.mistakes.iter().map(paragraph).collect();
    }

    match &props.preview {
        Some(StepPreview::Succeeded { summary, .. }) => html! {
            <p class="quiet" hidden={*summary == props.step.caption.as_str()}>
                { formatted_text(summary) }
            </p>
        },
        Some(StepPreview::Failed) | None => html! { <p hidden=true /> },
    }
}

/// Renders the buttons that toggle the step's question, move or remove the step, and rerecord it.
fn step_buttons(props: &Props) -> Html {
    let index = props.index;
    let is_first = index == 0;
    let is_only_step = is_first && props.is_last;

    let (question_label, on_toggle_question) = if props.step.question.is_none() {
        let focus_question =
            move |_| focus::set_when_rendered(format!("#talk-step-{index} textarea"));
        ("Ask a question", props.edit_step(|step, ()| step.add_question()).reform(focus_question))
    } else {
        ("No question", props.edit_step(|step, _| step.remove_question()))
    };
    let on_move_up = move_step(props, index.saturating_sub(1), "up");
    let on_move_down = move_step(props, index + 1, "down");
    let on_remove = props.edit_walkthrough(move |walkthrough, _| {
        walkthrough.steps.remove(index);
    });
    let on_record = props.on_record.reform(move |_| index);

    html! {
        <div class="row">
            { step_button(index, question_label, "asks", false, on_toggle_question) }
            { step_button(index, "Move up", "up", is_first, on_move_up) }
            { step_button(index, "Move down", "down", props.is_last, on_move_down) }
            { step_button(index, "Remove", "", is_only_step, on_remove) }
            { step_button(index, "Record from here", "", props.preview.is_none(), on_record) }
        </div>
    }
}

/// Renders a button whose accessible name says which step it belongs to.
fn step_button(
    step_index: usize,
    label: &'static str,
    class: &'static str,
    disabled: bool,
    onclick: Callback<MouseEvent>,
) -> Html {
    html! {
        <button
            type="button"
            class={format!("button compact {class}")}
            aria-label={format!("{label}: step {}", step_index + 1)}
            {disabled}
            {onclick}
        >
            { label }
        </button>
    }
}

/// Returns a click handler that swaps this step with the one at `new_index`. `class` identifies the
/// button that the handler is for.
fn move_step(props: &Props, new_index: usize, class: &'static str) -> Callback<MouseEvent> {
    let index = props.index;
    let on_swap =
        props.edit_walkthrough(move |walkthrough, ()| walkthrough.steps.swap(index, new_index));

    Callback::from(move |_| {
        on_swap.emit(());

        // The focus follows the step. At either end of the list, the same button is disabled, so
        // the question button takes the focus instead.
        let step = format!("#talk-step-{new_index}");
        focus::set_when_rendered(format!(
            "{step} .{class}:enabled, {step}:has(.{class}:disabled) .asks"
        ));
    })
}

/// Renders the fields for a question's choices and its explanation.
fn question_fields(props: &Props, question: &WalkthroughQuestion) -> Html {
    let choice_count = question.choices.len();
    let choices = question.choices.iter().enumerate();
    let rows = choices.map(|(index, choice)| choice_row(props, choice, index, choice_count));
    let legend = if props.step.is_decided_by_run() {
        "Answers (the run determines the correct one unless you mark it)"
    } else {
        "Answers (mark the correct one)"
    };

    let on_add_choice = props.edit_question(|question, _: MouseEvent| question.add_choice());
    let on_explanation = props.edit_question(|question, text| question.explanation = text);

    html! {
        <fieldset class="talk-question message-box stack">
            <legend>{ legend }</legend>
            <p class="quiet">
                { "Feedback is optional. Students who pick a wrong answer see its feedback instead \
                   of the explanation." }
            </p>
            <ol role="list" class="stack">{ for rows }</ol>
            <button
                type="button"
                class="button"
                disabled={choice_count >= LIMITS.choices}
                onclick={on_add_choice}
            >
                { "Add an answer" }
            </button>
            { text_area(props.field_label("Explanation"), &question.explanation, on_explanation) }
        </fieldset>
    }
}

/// Renders one of a question's choices. Its feedback is hidden while it's marked as correct.
fn choice_row(
    props: &Props,
    choice: &WalkthroughChoice,
    index: usize,
    choice_count: usize,
) -> Html {
    let name = props.field_label(&format!("Answer {}", index + 1));
    let feedback_label = props.field_label(&format!("Feedback on answer {}", index + 1));
    let is_correct = choice.claim.fixed_truth() == Some(true);

    let on_label = props.edit_question(move |question, text| question.choices[index].label = text);
    let on_feedback =
        props.edit_question(move |question, text| question.choices[index].feedback = text);
    let on_mark_correct =
        props.edit_question(move |question, _: yew::Event| question.mark_right(index));
    let on_remove = props.edit_question(move |question, _: MouseEvent| {
        question.choices.remove(index);
    });
    let oninput = on_label.reform(field_value);

    html! {
        <li key={index}>
            <input
                type="radio"
                name={props.field_label("right")}
                aria-label={format!("{name} is correct")}
                checked={is_correct}
                onchange={on_mark_correct}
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
                disabled={choice_count <= MIN_CHOICES || is_correct}
                onclick={on_remove}
            >
                { "✕" }
            </button>
            <div class="talk-feedback" hidden={is_correct}>
                { text_area(feedback_label, &choice.feedback, on_feedback) }
            </div>
        </li>
    }
}

/// Renders a labeled field for one of the walkthrough's texts.
pub(super) fn text_area(label: String, value: &str, on_input: Callback<String>) -> Html {
    let oninput = on_input.reform(field_value);

    // A handwritten lesson can have a longer text that spans several lines, so allow for each line.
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
