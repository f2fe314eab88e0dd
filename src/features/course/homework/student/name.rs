//! The field for the student's name, which decides whose work is shown and handed in.

use kvorum_course::Solutions;
use yew::{Callback, Html, UseStateHandle, hook, html, use_state};

use crate::browser::{focus, storage};
use crate::features::course::homework::form::field;
use crate::features::course::homework::student::StudentProps;
use crate::features::course::homework::student::work::{StudentWork, practice_in};
use crate::model::Event;
use crate::model::guide::activity::Activity;
use crate::model::guide::request::GuideRequest;
use crate::model::startup::StorageKey;
use crate::ui::widgets::events::callback;

#[derive(Clone)]
pub(crate) struct NameField {
    student: StudentProps,
    /// A copy of the saved name, so that typing still works when the storage is full.
    typed: UseStateHandle<String>,
}

#[hook]
pub(crate) fn use_name_field(student: &StudentProps) -> NameField {
    let typed = use_state(|| {
        let name = saved_name(&student.solutions.get());
        student.solutions.change(|solutions| {
            solutions.set_student(&name);
            solutions.claim_unnamed();
        });
        name
    });
    NameField { student: student.clone(), typed }
}

fn saved_name(solutions: &Solutions) -> String {
    if let Some(name) = solutions.student() {
        return name.to_string();
    }

    // Earlier releases kept the name only with a practice set, or in the key that classes use too.
    match solutions.answers().iter().find_map(practice_in) {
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
        work.solutions.set_student(&self.typed);
        work
    }

    pub(crate) fn view(&self, work: &StudentWork) -> Html {
        let on_typed = callback(self.clone(), Self::set_name);
        // Claiming on every keystroke would give the work to the first letter of the name.
        let onchange = callback(self.student.solutions.clone(), |solutions, _| {
            solutions.change(Solutions::claim_unnamed);
        });

        html! {
            <div class="homework-name" {onchange}>
                { field("Your name", &self.typed, "As it appears on the class list", on_typed) }
                <div role="status">
                    { work.other_student().map(|other| self.other_student_notice(&other)) }
                </div>
            </div>
        }
    }

    fn set_name(&self, name: String) {
        self.student.solutions.change(|solutions| solutions.set_student(&name));
        self.student.session.send(Event::Store(StorageKey::Name, name.clone()));
        self.typed.set(name);

        // If it stayed open, a reload would save that solution again under the new name.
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

    /// Only the student knows whether the other name is a classmate's or a typo.
    fn other_student_notice(&self, other: &str) -> Html {
        let on_switch = self.on_choice(other, |field, other| field.set_name(other.to_string()));
        let on_claim = self.on_choice(other, |field, other| {
            field.student.solutions.change(|solutions| solutions.claim_from(other));
            // The storage isn't part of the component's state, so this triggers the render.
            field.typed.set(field.typed.to_string());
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
                    if !self.typed.trim().is_empty() {
                        <button type="button" class="button" onclick={on_claim}>
                            { "That work is mine" }
                        </button>
                    }
                </div>
            </div>
        }
    }

    /// Either choice removes the notice, so the focus has to move out of it.
    fn on_choice(&self, other: &str, choose: fn(&Self, &str)) -> Callback<yew::MouseEvent> {
        let other = other.to_string();
        callback(self.clone(), move |field, _| {
            focus_name_field();
            choose(field, &other);
        })
    }
}
