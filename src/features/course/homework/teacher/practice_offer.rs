//! The part of the assignment form in which a teacher adds a practice set.

use kvorum_course::{AssignedSet, PASSING_PERCENT, Part};
use kvorum_practice::{DEFAULT_COUNT, Kind, Kinds, MAX_HOMEWORK_COUNT};
use yew::{Html, UseStateHandle, html};

use crate::browser::download::download;
use crate::browser::{focus, random};
use crate::features::course::homework::form::{file_name, group};
use crate::ui::widgets::choices::checkbox;
use crate::ui::widgets::events::{callback, field_value};
use crate::ui::widgets::text::marked_text::problem_alert;

/// What the teacher has entered. The kinds and the count survive while the set is switched off.
#[derive(Clone, PartialEq)]
pub(crate) struct PracticeOffer {
    is_included: bool,
    kinds: Vec<Kind>,
    count: String,
    /// Random text that distinguishes this set from last year's, which may have the same title.
    salt: String,
    worksheet_problem: Option<String>,
}

impl Default for PracticeOffer {
    fn default() -> Self {
        Self {
            is_included: false,
            kinds: Kind::ALL.to_vec(),
            count: DEFAULT_COUNT.to_string(),
            salt: random::id(),
            worksheet_problem: None,
        }
    }
}

impl PracticeOffer {
    /// The set to assign, if the teacher wants one. The error tells the teacher what to fix.
    pub(crate) fn to_set(&self, assignment_title: &str) -> Result<Option<AssignedSet>, String> {
        if !self.is_included {
            return Ok(None);
        }
        let kinds = Kinds::new(self.kinds.iter().copied())
            .ok_or("Select at least one kind of practice problem.")?;
        let count = self.count.trim().parse().ok();

        // The title matters too, because a teacher may reuse the form for several weeks' homework.
        let seed_text = format!("{assignment_title}{}", self.salt);
        let set = count.and_then(|count| AssignedSet::new(kinds, count, &seed_text).ok());
        set.map(Some).ok_or_else(|| {
            format!("Enter a number of practice problems between 1 and {MAX_HOMEWORK_COUNT}.")
        })
    }
}

/// Shows the sets that came with an assignment that is being edited, if there are any.
pub(crate) fn existing_sets(parts: &UseStateHandle<Vec<Part>>) -> Option<Html> {
    let sets: Vec<AssignedSet> = parts.iter().filter_map(AssignedSet::of).collect();
    if sets.is_empty() {
        return None;
    }

    let on_remove = callback(parts.clone(), |parts, _| {
        parts.set(parts.iter().filter(|part| AssignedSet::of(part).is_none()).cloned().collect());
        focus::set_when_rendered("#add-practice-set input");
    });
    let contents = html! {
        <>
            <div class="item-row">
                <div>{ for sets.iter().map(|set| html! { <p>{ set.title() }</p> }) }</div>
                <button type="button" class="button compact" onclick={on_remove}>
                    { "Remove this set" }
                </button>
            </div>
            <small>
                { "This set stays the same, so the answers that students have already given still \
                   count. To assign new problems, remove it and add another." }
            </small>
        </>
    };
    Some(group("Practice", contents))
}

pub(crate) fn practice_choices(offer: &UseStateHandle<PracticeOffer>, title: &str) -> Html {
    let on_included = callback(offer.clone(), |offer, is_included| {
        offer.set(PracticeOffer { is_included, ..PracticeOffer::clone(offer) });
    });
    let contents = html! {
        <>
            <div id="add-practice-set">
                { checkbox("Add a practice set".into(), offer.is_included, &on_included) }
            </div>
            if offer.is_included { { details(offer, title) } }
        </>
    };
    group("Practice", contents)
}

fn details(offer: &UseStateHandle<PracticeOffer>, title: &str) -> Html {
    let kind_choice = |kind: Kind| {
        let on_change = callback(offer.clone(), move |offer, is_on: bool| {
            let others = offer.kinds.iter().copied().filter(|other| *other != kind);
            let kinds = others.chain(is_on.then_some(kind)).collect();
            offer.set(PracticeOffer { kinds, ..PracticeOffer::clone(offer) });
        });
        checkbox(kind.title().into(), offer.kinds.contains(&kind), &on_change)
    };
    let on_count = callback(offer.clone(), |offer, count| {
        offer.set(PracticeOffer { count, ..PracticeOffer::clone(offer) });
    });
    let set = offer.to_set(title);
    let problem = set.as_ref().err().or(offer.worksheet_problem.as_ref()).cloned();
    let set = set.ok().flatten();
    let disabled = set.is_none();
    let file = file_name("practice", title, "md");
    let on_save = callback(offer.clone(), move |offer, _| {
        let Some(set) = &set else { return };
        let saved = set.problems().worksheet().map(|text| download(&file, text));
        let worksheet_problem = saved.err().map(|error| error.to_string());
        offer.set(PracticeOffer { worksheet_problem, ..PracticeOffer::clone(offer) });
    });
    html! {
        <>
            <div class="checkbox-grid" role="group" aria-label="Kinds of problem">
                { for Kind::ALL.into_iter().map(kind_choice) }
            </div>
            <div class="row field-row">
                <label class="field">
                    <span>{ "Number of problems" }</span>
                    <input
                        type="text"
                        inputmode="numeric"
                        autocomplete="off"
                        value={offer.count.clone()}
                        oninput={on_count.reform(field_value)}
                    />
                </label>
                <button type="button" class="button" {disabled} onclick={on_save}>
                    { "Save a worksheet with answers" }
                </button>
            </div>
            { problem_alert(problem.as_deref()) }
            <small>
                { format!("Students get new problems in each attempt, and their best attempt \
                    counts. Every correct answer earns partial credit, and \
                    {PASSING_PERCENT}% counts as passing. Practice sets suit homework rather than \
                    exams because the student's browser knows the answers.") }
            </small>
            <small>
                { "This is a new set, so answers to earlier sets won't count toward it. To change \
                   an assignment that you've already given out, use “Edit an existing \
                   assignment…” above." }
            </small>
        </>
    }
}
