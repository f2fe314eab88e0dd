//! Says who is working, and lets them enter a name, change students, or correct their name.

use kvorum_course::{Record, RecordId, SignIn, SignInQuestion};
use yew::{Html, MouseEvent, UseStateHandle, hook, html, use_state_eq};

use crate::browser::focus;
use crate::features::course::homework::form::text_field;
use crate::features::course::homework::student::StudentProps;
use crate::features::course::homework::student::work::{as_practice_submission, submissions};
use crate::features::shared::student;
use crate::model::features::student::StudentEvent;
use crate::ui::widgets::events::callback;
use crate::ui::widgets::text::marked_text::problem_alert;

/// The field if it's shown, or else the first button.
const FIRST_CONTROL: &str = ".homework-name :is(input, button)";

/// The reason that a student who already has a name is editing the field.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    ChangeStudent,
    CorrectName,
}

#[derive(Clone, Default, PartialEq)]
struct Form {
    purpose: Option<Purpose>,
    typed: String,
    /// What the user is being asked, and the request that's waiting for their answer.
    question: Option<(SignInQuestion, SignIn)>,
    problem: Option<&'static str>,
    has_loaded_file: bool,
}

#[derive(Clone)]
pub(crate) struct NameField {
    student: StudentProps,
    form: UseStateHandle<Form>,
}

#[hook]
pub(crate) fn use_name_field(student: &StudentProps) -> NameField {
    NameField { student: student.clone(), form: use_state_eq(Form::default) }
}

impl NameField {
    /// Saves a name that was typed but not yet submitted, before the student moves on to something
    /// else. Returns `false` if they first have to answer a question or see whose work is shown.
    pub(crate) fn finish(&self) -> bool {
        let typed = self.form.typed.trim();
        if typed.is_empty() || typed == self.student.record.name() {
            return true;
        }

        self.submit()
            && !self.student.record.has_work()
            && !student::record(&self.student.session).has_work()
    }

    /// Moves the focus to the field, and explains why it's needed.
    pub(crate) fn ask_for_name(&self, problem: &'static str) {
        self.form.set(Form { problem: Some(problem), ..Form::clone(&self.form) });
        focus::set(FIRST_CONTROL);
    }

    /// Whether the last thing that happened here is that a progress file was loaded.
    pub(crate) fn has_loaded_file(&self) -> bool {
        self.form.has_loaded_file
    }

    /// Returns whether the typed name was accepted without a question.
    fn submit(&self) -> bool {
        let name = self.form.typed.trim();
        if name.is_empty() {
            self.ask_for_name("Enter your name.");
            return false;
        }

        match self.form.purpose {
            Some(Purpose::ChangeStudent) => self.sign_in(SignIn::change_student(name)),
            Some(Purpose::CorrectName) | None => self.sign_in(SignIn::set_name(name)),
        }
    }

    /// Carries out `request`, or else asks the user about it and returns `false`.
    pub(crate) fn sign_in(&self, request: SignIn) -> bool {
        let session = &self.student.session;
        session.send(StudentEvent::SignIn(Box::new(request.clone())));

        let question = session.state().student.question.clone();
        let Some(question) = question else {
            self.show(Form { has_loaded_file: request.file().is_some(), ..Form::default() });
            return true;
        };
        self.form.set(Form { question: Some((question, request)), ..Form::default() });
        move_focus(".homework-name [role=group]");
        false
    }

    fn switch_to(&self, id: RecordId) {
        self.student.session.send(StudentEvent::SwitchTo(id));
        self.show(Form::default());
    }

    /// Replaces the form. That removes the control that has the focus, so this also moves the focus.
    fn show(&self, form: Form) {
        self.form.set(form);
        move_focus(FIRST_CONTROL);
    }
}

/// Focuses a control that's about to be rendered. The focus waits on the container, because if its
/// element were removed, it would jump to the dialog's *Close* button and stay there.
fn move_focus(selector: &str) {
    focus::set(".homework-name");
    focus::set_when_rendered(selector);
}

/// How the field looks.
impl NameField {
    pub(crate) fn view(&self) -> Html {
        let name = self.student.record.name();
        let contents = if let Some((question, request)) = &self.form.question {
            self.question(question, request)
        } else if name.is_empty() || self.form.purpose.is_some() {
            self.name_form()
        } else {
            self.working_as(name)
        };
        html! { <div class="homework-name" tabindex="-1">{ contents }</div> }
    }

    fn working_as(&self, name: &str) -> Html {
        let change = Form { purpose: Some(Purpose::ChangeStudent), ..Form::default() };
        let correct =
            Form { purpose: Some(Purpose::CorrectName), typed: name.into(), ..Form::default() };

        html! {
            <div key="name" class="row">
                <p role="status">{ "Working as " }<b><bdi>{ name }</bdi></b></p>
                { self.button("Change student…", move |field| field.show(change.clone())) }
                { self.button("Correct my name…", move |field| field.show(correct.clone())) }
            </div>
        }
    }

    fn name_form(&self) -> Html {
        let Form { purpose, typed, problem, .. } = &*self.form;
        let (submit_label, explanation) = match purpose {
            None => ("Save name", None),
            Some(Purpose::ChangeStudent) => {
                ("Change student", Some("Each student's work stays saved under their own name."))
            }
            Some(Purpose::CorrectName) => {
                ("Correct the name", Some("All of your work will carry the corrected name."))
            }
        };

        let on_input = callback(self.form.clone(), |form, typed| {
            form.set(Form { typed, purpose: form.purpose, ..Form::default() });
        });
        // A sandboxed preview never submits a form, but pressing Enter still clicks its button.
        let onclick = callback(self.clone(), |field, event: MouseEvent| {
            event.prevent_default();
            field.submit();
        });

        html! {
            <form key="form">
                <div class="row">
                    { text_field("Your name", typed, "As it appears on the class list", on_input) }
                    <button type="submit" class="button" {onclick}>{ submit_label }</button>
                    if purpose.is_some() {
                        { self.button("Cancel", |field| field.show(Form::default())) }
                    }
                </div>
                if let Some(explanation) = explanation { <small>{ explanation }</small> }
                { problem_alert(*problem) }
                if *purpose != Some(Purpose::CorrectName) { { self.other_students() } }
            </form>
        }
    }

    /// Offers the other students who have used this browser.
    fn other_students(&self) -> Html {
        let others = self.student.session.state().other_students();
        if others.is_empty() {
            return Html::default();
        }

        let switch_button = |(id, name): (RecordId, String)| {
            let label = if name.is_empty() {
                "Continue the work without a name".to_string()
            } else {
                format!("Continue as {name}")
            };
            self.button(&label, move |field| field.switch_to(id))
        };
        html! { <div class="row">{ for others.into_iter().map(switch_button) }</div> }
    }

    /// Asks whose work this is. Only the student knows whether it's a classmate's.
    fn question(&self, question: &SignInQuestion, request: &SignIn) -> Html {
        let record = &self.student.record;
        // As a key, the text keeps a second question from reusing the first one's focused button.
        let text = question_text(question, record.name());
        let (yes, no) = match question {
            SignInQuestion::SameStudent { .. } => ("Yes, that's me", "No, that's someone else"),
            SignInQuestion::RenamedWork { .. }
            | SignInQuestion::UnnamedWork { .. }
            | SignInQuestion::NamedWork { .. } => ("Yes, it's my work", "No, it's someone else's"),
        };
        let answer_button = |label: &str, is_yes: bool| {
            let request = request.clone().with_answer(question, is_yes);
            self.button(label, move |field| {
                field.sign_in(request.clone());
            })
        };

        html! {
            <div
                key={text.clone()}
                class="message-box stack"
                data-tone="warning"
                role="group"
                aria-labelledby="whose-work"
                tabindex="-1"
            >
                <p id="whose-work">{ text.clone() }</p>
                if let SignInQuestion::NamedWork { name, .. } = question && has_set_under_other_name(record, name) {
                    <p>
                        { "Your teacher will see the name that you started your practice set \
                           under, and may have to accept the set before it earns points." }
                    </p>
                }
                <div
                    class="row"
                >
                    { answer_button(yes, true) }
                    { answer_button(no, false) }
                    { self.button("Cancel", |field| field.show(Form::default())) }
                </div>
            </div>
        }
    }

    fn button(&self, label: &str, on_click: impl Fn(&Self) + 'static) -> Html {
        let onclick = callback(self.clone(), move |field, _| on_click(field));
        html! { <button type="button" class="button" {onclick}>{ label.to_string() }</button> }
    }
}

fn question_text(question: &SignInQuestion, current_name: &str) -> String {
    match question {
        SignInQuestion::SameStudent { name, other } => {
            format!("This browser has work under the name “{other}”. Is that you, {name}?")
        }
        SignInQuestion::RenamedWork { name, other } => format!(
            "Someone worked here as “{name}” before that name was changed to “{other}”. Is that \
             earlier work yours?"
        ),
        SignInQuestion::UnnamedWork { name } => {
            format!("This browser has work that was done without a name. Is it yours, {name}?")
        }
        SignInQuestion::NamedWork { name, has_record: true } => format!(
            "“{name}” already has work in this browser. Is the work of “{current_name}” yours \
             too? If so, the two will be combined."
        ),
        SignInQuestion::NamedWork { name, has_record: false } => {
            format!("The work here was done under the name “{current_name}”. Is it yours, {name}?")
        }
    }
}

fn has_set_under_other_name(record: &Record, name: &str) -> bool {
    let submissions = submissions(record);
    let mut sets = submissions.iter().filter_map(as_practice_submission);
    sets.any(|set| set.was_started_under_other_name(name))
}
