//! The flagged submissions, which earn points only if the teacher accepts them.

use kvorum_grading::Gradebook;
use kvorum_render::format::sentences::sentence;
use yew::{Html, html};

use super::{Class, item_button};

/// The list of flagged submissions, in order of student, or nothing if there are none.
pub(super) fn section(class: &Class, gradebook: &Gradebook) -> Html {
    let mut items = Vec::new();
    for student in &gradebook.students {
        for &index in &student.submissions {
            // An accepted submission stays in the list so that the teacher can undo the decision.
            if class.graded[index].is_flagged() || class.graded[index].is_accepted() {
                items.push(flagged_item(class, &student.identity.name, index));
            }
        }
    }

    html! {
        if !items.is_empty() {
            <div class="group">
                <h3 id="flagged-title">{ "Flagged submissions" }</h3>
                <ul
                    role="list"
                    class="lined-list gradebook-flagged"
                    aria-labelledby="flagged-title"
                >
                    { for items }
                </ul>
            </div>
        }
    }
}

/// Explains why the submission at `index` was flagged, and lets the teacher review or accept it.
fn flagged_item(class: &Class, student_name: &str, index: usize) -> Html {
    let graded = &class.graded[index];
    let (status, toggle_label) = if graded.is_accepted() {
        ("You accepted this submission.".to_string(), "Undo")
    } else {
        (sentence(&graded.reason()), "Accept")
    };

    let fingerprint = graded.fingerprint();
    let should_accept = !graded.is_accepted();
    let on_toggle =
        class.on_decision(move |decisions, _| decisions.set_accepted(&fingerprint, should_accept));
    let full_toggle_label = format!("{toggle_label}: {student_name}");

    html! {
        <li key={index} class="item-row">
            <div>
                <b>{ student_name }</b>
                <p>{ status }</p>
                <small>{ class.task_title(&graded.task) }</small>
            </div>
            { item_button("Review", format!("Review: {student_name}"), class.on_open(index)) }
            if graded.can_be_accepted() || graded.is_accepted() {
                { item_button(toggle_label, full_toggle_label, Some(on_toggle)) }
            }
        </li>
    }
}
