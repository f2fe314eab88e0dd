//! The field for the student's name, which decides whose work is shown and handed in.

use kvorum_course::Solutions;
use yew::{Callback, Html, UseStateHandle, hook, html, use_state};

use crate::browser::{focus, storage};
use crate::features::course::homework::form::text_field;
use crate::features::course::homework::student::StudentProps;
use crate::features::course::homework::student::work::{StudentWork, as_practice_submission};
use crate::model::Event;
use crate::model::guide::activity::Activity;
use crate::model::guide::request::GuideRequest;
use crate::model::startup::StorageKey;
use crate::ui::widgets::events::callback;

#[derive(Clone)]
pub(crate) struct NameField {
    student: StudentProps,
    /// A copy of the saved name, so that typing still works when the storage is full.
    name: UseStateHandle<String>,
}

/// Creates the field's state from the saved name, which also claims any work that has no name yet.
#[hook]
pub(crate) fn use_name_field(student: &StudentProps) -> NameField {
    let name = use_state(|| {
        let name = saved_name(&student.solutions.get());
        student.solutions.change(|solutions| {
            solutions.set_student(&name);
            solutions.claim_unnamed();
        });
        name
    });
    NameField { student: student.clone(), name }
}

fn saved_name(solutions: &Solutions) -> String {
    if let Some(name) = solutions.student() {
        return name.to_string();
    }

    // Earlier releases kept the name only with a practice set, or in the key that classes use too.
    match solutions.answers().iter().find_map(as_practice_submission) {
        Some(practice) => practice.name,
        None => storage::local_get(StorageKey::Name.name()).unwrap_or_default(),
    }
}

pub(crate) fn focus_name_field() {
    focus::set(".homework-name input");
}

impl NameField {
    /// The work that belongs to the name in the field.
    pub(crate) fn work(&self) -> StudentWork {
        let mut work = self.student.work();
        work.solutions.set_student(&self.name);
        work
    }

    /// Renders the field, with a notice if this browser also has work under another name.
    pub(crate) fn view(&self, work: &StudentWork) -> Html {
        let on_input = callback(self.clone(), Self::set_name);
        // Claiming on every keystroke would give the work to the first letter of the name.
        let onchange = callback(self.student.solutions.clone(), |solutions, _| {
            solutions.change(Solutions::claim_unnamed);
        });

        html! {
            <div class="homework-name" {onchange}>
                { text_field("Your name", &self.name, "As it appears on the class list", on_input) }
                <div role="status">
                    { work.other_student().map(|other| self.other_student_notice(&other)) }
                </div>
            </div>
        }
    }

    /// Saves a new name, and closes the open challenge if it was solved under another one.
    fn set_name(&self, name: String) {
        self.student.solutions.change(|solutions| solutions.set_student(&name));
        self.student.session.send(Event::Store(StorageKey::Name, name.clone()));
        self.name.set(name);

        // If the challenge stayed open, a reload would save its solution again under the new name.
        if self.shows_solution_of_other_student() {
            self.student.session.send(GuideRequest::Leave);
        }
    }

    fn shows_solution_of_other_student(&self) -> bool {
        let solutions = self.student.solutions.get();
        let state = self.student.session.state();
        let Activity::Challenge(active) = &state.activity else { return false };

        active.view.solved.is_some() && solutions.belongs_to_others(active.view.challenge.id())
    }

    /// Offers to switch to the `other` name or to claim its work. Only the student knows whether
    /// that name is a classmate's or a typo.
    fn other_student_notice(&self, other: &str) -> Html {
        let on_switch =
            self.notice_button_handler(other, |field, other| field.set_name(other.to_string()));
        let on_claim = self.notice_button_handler(other, |field, other| {
            field.student.solutions.change(|solutions| solutions.claim_from(other));
            // The storage isn't part of the component's state, so this triggers the render.
            field.name.set(field.name.to_string());
        });

        html! {
            <div class="message-box stack" data-tone="warning">
                <p>
                    { format!("This browser also has work by “{other}”. It will stay saved, but it \
                        won't be handed in with yours.") }
                </p>
                <div class="row">
                    <button type="button" class="button" onclick={on_switch}>
                        { "Switch to that name" }
                    </button>
                    if !self.name.trim().is_empty() {
                        <button type="button" class="button" onclick={on_claim}>
                            { "That work is mine" }
                        </button>
                    }
                </div>
            </div>
        }
    }

    /// Makes the click handler for one of the notice's buttons, which calls `apply` with the other
    /// student's name.
    fn notice_button_handler(
        &self,
        other: &str,
        apply: fn(&Self, &str),
    ) -> Callback<yew::MouseEvent> {
        let other = other.to_string();
        callback(self.clone(), move |field, _| {
            // Either button removes the notice, so the focus has to move out of it.
            focus_name_field();
            apply(field, &other);
        })
    }
}
