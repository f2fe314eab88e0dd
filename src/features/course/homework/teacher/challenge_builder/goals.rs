//! The controls for a challenge's goal, which consists of one or more conditions. The teacher can
//! pick conditions from the facts that Kvorum suggests, or type them.

use kvorum_course::{DraftGoal, Fact, GoalTiming};
use kvorum_render::format::sentences::sentence;
use web_sys::KeyboardEvent;
use yew::{Html, html};

use crate::features::course::homework::form::{select_field, text_field};
use crate::features::course::homework::teacher::challenge_builder::{Form, FormUpdater, edit};
use crate::ui::session::Session;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::choices::checkbox;
use crate::ui::widgets::events::{callback, field_value};

/// Turns a condition into a console line, so that the console can check and complete it.
const EXPECT_PREFIX: &str = "expect ";

/// The options for when a condition must hold, with their labels.
const TIMINGS: [(GoalTiming, &str); 3] = [
    (GoalTiming::Now, "At the end"),
    (GoalTiming::Once, "At least once since the start"),
    (GoalTiming::Never, "Never since the start"),
];

/// Lists the facts that hold at the moment that the teacher chose as the goal.
pub(super) fn suggested_conditions(form: &Form, updater: &FormUpdater) -> Html {
    if form.facts.is_empty() {
        return Html::default();
    }

    let checkboxes = form.facts.iter().map(|fact| fact_checkbox(fact, form, updater));
    html! {
        <fieldset class="choices">
            <legend>{ "Current facts and past events" }</legend>
            <div class="checkbox-grid builder-facts">{ for checkboxes }</div>
        </fieldset>
    }
}

/// A checkbox that adds a fact to the goal as a condition, or removes it.
fn fact_checkbox(fact: &Fact, form: &Form, updater: &FormUpdater) -> Html {
    let claim = fact.claim.to_string();
    let is_in_goal = form.draft.goals.iter().any(|goal| goal.claim == claim);
    let note = if fact.is_new { " (new since the start)" } else { "" };
    let label = format!("{}{note}", fact.description);

    let goal =
        DraftGoal { description: fact.description.clone(), when: fact.when, claim: claim.clone() };
    let on_change = edit(updater, move |form, is_checked| {
        form.draft.goals.retain(|other| other.claim != goal.claim);
        if is_checked {
            form.draft.goals.push(goal.clone());
        }
    });

    html! { <div key={claim}>{ checkbox(label.into(), is_in_goal, &on_change) }</div> }
}

/// A field for typing a condition, with the same completions as the console.
pub(super) fn condition_field(session: &Session, form: &Form, updater: &FormUpdater) -> Html {
    let options = completion_options(session, &form.typed_condition);

    let session = session.clone();
    let on_add = edit(updater, move |form, ()| add_typed_condition(&session, form));
    let oninput = edit(updater, |form, event| form.typed_condition = field_value(event));
    let onkeydown = callback(on_add.clone(), |on_add, event: KeyboardEvent| {
        if event.key() == "Enter" {
            event.prevent_default();
            on_add.emit(());
        }
    });

    html! {
        <div class="row field-row">
            <label class="field">
                <span>
                    { "Or type a condition, as you would after “expect” in the console" }
                </span>
                <input
                    type="text"
                    list="claim-words"
                    value={form.typed_condition.clone()}
                    {oninput}
                    {onkeydown}
                    placeholder="violates election-safety"
                    autocomplete="off"
                    autocapitalize="off"
                    spellcheck="false"
                />
            </label>
            <datalist id="claim-words">{ options }</datalist>
            { plain_button("button", "Add to the goal", on_add.reform(|_| ())) }
        </div>
    }
}

/// Renders an `<option>` for each way to complete the last word of `typed`.
fn completion_options(session: &Session, typed: &str) -> Html {
    let last_words = session.playground().completions(&format!("{EXPECT_PREFIX}{typed}"));

    // Picking an option replaces the field's whole text, so it has to repeat the earlier words.
    let earlier_words = typed.trim_end_matches(|c: char| !c.is_whitespace());
    let option = |last_word: String| {
        let text = format!("{earlier_words}{last_word}");
        html! { <option key={text.clone()} value={text.clone()} /> }
    };
    last_words.into_iter().map(option).collect()
}

/// Moves the typed condition into the goal, or shows an error if it's invalid.
fn add_typed_condition(session: &Session, form: &mut Form) {
    let claim = form.typed_condition.trim().to_string();
    let mistake = session.playground().mistake_in(&format!("{EXPECT_PREFIX}{claim}"));
    form.error = mistake.map(|mistake| sentence(&mistake.to_string()));
    if form.error.is_some() {
        return;
    }

    form.typed_condition.clear();
    form.draft.goals.push(DraftGoal { description: String::new(), when: GoalTiming::Now, claim });
}

pub(super) fn condition_list(form: &Form, updater: &FormUpdater) -> Html {
    let goals = &form.draft.goals;
    if goals.is_empty() {
        return html! { <p class="quiet">{ "You haven't added any conditions yet." }</p> };
    }

    let rows = goals.iter().enumerate().map(|(index, goal)| condition_row(index, goal, updater));
    html! { <ol role="list" class="stack" aria-label="The goal">{ for rows }</ol> }
}

/// Lets the teacher describe a condition, choose when it must hold, or remove it.
fn condition_row(index: usize, goal: &DraftGoal, updater: &FormUpdater) -> Html {
    let number = index + 1;
    let text_label = format!("Description of condition {number}");
    let timing_label = format!("When condition {number} must hold");
    let timing_options = TIMINGS.map(|(_, label)| label);
    let timing_index = TIMINGS.iter().position(|(when, _)| *when == goal.when).unwrap_or_default();

    let on_timing = edit(updater, move |form, selected: usize| {
        let (timing, _) = TIMINGS[selected];
        form.draft.goals[index].when = timing;
    });
    let on_text = edit(updater, move |form, text| form.draft.goals[index].description = text);
    let on_remove = edit(updater, move |form, _| {
        form.draft.goals.remove(index);
    });

    html! {
        <li key={index} class="message-box stack">
            <div class="item-row">
                <code translate="no">{ &goal.claim }</code>
                <button
                    type="button"
                    class="button text compact"
                    aria-label={format!("Remove condition {number}")}
                    onclick={on_remove}
                >
                    { "Remove" }
                </button>
            </div>
            <div class="field-grid">
                { text_field(&text_label, &goal.description, "What the student will see", on_text) }
                { select_field(&timing_label, &timing_options, timing_index, on_timing) }
            </div>
        </li>
    }
}
