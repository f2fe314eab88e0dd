//! The goal in the challenge builder: its parts are ticked or typed, each with its own description.

use kvorum_course::{DraftGoal, Fact, GoalTiming};
use kvorum_render::format::sentences::sentence;
use web_sys::KeyboardEvent;
use yew::{Html, html};

use crate::features::course::homework::form::{choice, field};
use crate::features::course::homework::teacher::challenge_builder::{Change, Form, edit};
use crate::ui::session::Session;
use crate::ui::widgets::choices::checkbox;
use crate::ui::widgets::events::{callback, field_value};

/// When a part must hold, in words.
const WHEN: [(GoalTiming, &str); 3] = [
    (GoalTiming::Now, "At the end"),
    (GoalTiming::Once, "At least once since the start"),
    (GoalTiming::Never, "Never since the start"),
];

/// A checkbox for each fact that holds at the chosen instant.
pub(crate) fn offered(form: &Form, change: &Change) -> Html {
    if form.facts.is_empty() {
        return Html::default();
    }
    let row = |fact: &Fact| {
        let claim = fact.claim.to_string();
        let is_chosen = form.draft.goals.iter().any(|goal| goal.claim == claim);
        let goal = DraftGoal { told: fact.told.clone(), when: fact.when, claim: claim.clone() };
        let on_change = edit(change, move |form, is_on| {
            form.draft.goals.retain(|other| other.claim != goal.claim);
            if is_on {
                form.draft.goals.push(goal.clone());
            }
        });

        let note = if fact.is_new { " (new since the start)" } else { "" };
        let label = format!("{}{note}", fact.told);
        html! { <div key={claim}>{ checkbox(label.into(), is_chosen, &on_change) }</div> }
    };
    html! {
        <fieldset class="choices">
            <legend>{ "Current facts and past events" }</legend>
            <div class="checkbox-grid builder-facts">{ for form.facts.iter().map(row) }</div>
        </fieldset>
    }
}

/// A field for an expectation, with the console's completion.
pub(crate) fn typed_goal(session: &Session, form: &Form, change: &Change) -> Html {
    const EXPECT: &str = "expect ";
    let line = format!("{EXPECT}{}", form.claim);
    let head = form.claim.rfind(char::is_whitespace).map_or("", |at| &form.claim[..=at]);
    let words = session.playground().completions(&line);
    let longer = words.into_iter().map(|word| format!("{head}{word}"));
    let add = {
        let session = session.clone();
        edit(change, move |form, ()| {
            let claim = form.claim.trim().to_string();
            let mistake = session.playground().mistake_in(&format!("{EXPECT}{claim}"));
            form.problem = mistake.map(|mistake| sentence(&mistake.to_string()));
            if form.problem.is_none() {
                form.claim.clear();
                form.draft.goals.push(DraftGoal {
                    told: String::new(),
                    when: GoalTiming::Now,
                    claim,
                });
            }
        })
    };
    let oninput = edit(change, |form, event| form.claim = field_value(event));
    let onkeydown = callback(add.clone(), move |add, event: KeyboardEvent| {
        if event.key() == "Enter" {
            event.prevent_default();
            add.emit(());
        }
    });
    let options = longer.map(|words| {
        html! { <option key={words.clone()} value={words.clone()} /> }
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
                    value={form.claim.clone()}
                    {oninput}
                    {onkeydown}
                    placeholder="violates election-safety"
                    autocomplete="off"
                    autocapitalize="off"
                    spellcheck="false"
                />
            </label>
            <datalist id="claim-words">{ for options }</datalist>
            <button type="button" class="button" onclick={add.reform(|_| ())}>
                { "Add to the goal" }
            </button>
        </div>
    }
}

/// The parts of the goal, each with its description and when it must hold.
pub(crate) fn goals(form: &Form, change: &Change) -> Html {
    let row = |(place, goal): (usize, &DraftGoal)| {
        let number = place + 1;
        let when = WHEN.iter().position(|(when, _)| *when == goal.when).unwrap_or_default();
        let on_when =
            edit(change, move |form, when: usize| form.draft.goals[place].when = WHEN[when].0);
        let on_text = edit(change, move |form, text| form.draft.goals[place].told = text);
        let onclick = edit(change, move |form, _| {
            form.draft.goals.remove(place);
        });
        let text_label = format!("Description of condition {number}");
        let when_label = format!("When condition {number} must hold");
        html! {
            <li key={place} class="message-box stack">
                <div class="item-row">
                    <code translate="no">{ &goal.claim }</code>
                    <button
                        type="button"
                        class="button text compact"
                        aria-label={format!("Remove condition {number}")}
                        {onclick}
                    >
                        { "Remove" }
                    </button>
                </div>
                <div class="field-grid">
                    { field(&text_label, &goal.told, "What the student will see", on_text) }
                    { choice(&when_label, &WHEN.map(|(_, words)| words), when, on_when) }
                </div>
            </li>
        }
    };
    if form.draft.goals.is_empty() {
        return html! { <p class="quiet">{ "You haven't added any conditions yet." }</p> };
    }
    html! {
        <ol role="list" class="stack" aria-label="The goal">
            { for form.draft.goals.iter().enumerate().map(row) }
        </ol>
    }
}
