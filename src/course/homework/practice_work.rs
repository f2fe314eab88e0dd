//! A student's work on assigned practice sets.
//!
//! The problems depend on the student's name, and the Practice screen saves the responses to each
//! variant separately. When the student starts a set, an empty submission with their name is added
//! to the saved solutions. That submission decides which variant is handed in, so editing the name
//! elsewhere in the app can't separate the student from their responses.

use kvorum_course::{Answer, AssignedSet, PracticeSubmission};
use kvorum_sim::counts::counted;
use yew::{Callback, Html, html};

use crate::browser::{focus, page};
use crate::course::homework::parts::field;
use crate::course::storage::StoredSolutions;
use crate::model::Event;
use crate::model::practice::PracticeEvent;
use crate::model::visit::StorageKey;
use crate::state::practice_responses::StoredResponses;
use crate::state::session::Session;
use crate::widgets::dialog::close_now;
use crate::widgets::text::marked_text::problem_alert;

#[derive(Clone)]
pub(super) struct PracticeWork {
    pub(super) solutions: StoredSolutions,
    pub(super) responses: StoredResponses,
}

impl PracticeWork {
    /// Everything that has been answered under this name so far.
    pub(super) fn under_name(&self, set: &AssignedSet, name: &str) -> PracticeSubmission {
        let responses = self.responses.get().of(&set.problems().variant_for(name)).to_vec();
        PracticeSubmission::new(set.clone(), name, responses)
    }

    /// The work under the name with which the student last opened this set.
    pub(super) fn started(&self, set: &AssignedSet) -> Option<PracticeSubmission> {
        let answers = self.solutions.get().answers();
        let answer = answers.iter().find(|answer| answer.challenge == *set.id())?;
        Some(self.under_name(set, &answer.name))
    }

    /// Adds the responses to a saved practice submission, or returns `None` if it has none yet.
    /// Other answers are returned unchanged.
    pub(super) fn fill_in(&self, answer: Answer) -> Option<Answer> {
        let Some(saved) = PracticeSubmission::of(&answer) else { return Some(answer) };
        let work = self.under_name(&saved.ok()?.set, &answer.name);
        (work.answered() > 0).then(|| work.to_answer())
    }

    /// The name to suggest for these sets.
    pub(super) fn last_name(&self, sets: &[AssignedSet]) -> String {
        let started = sets.iter().find_map(|set| self.started(set)).map(|work| work.name);
        started.or_else(|| page::local_get(StorageKey::Name.name())).unwrap_or_default()
    }

    /// Opens the student's variant of a set on the Practice screen.
    pub(super) fn open(&self, session: &Session, set: &AssignedSet, name: &str) {
        let work = self.under_name(set, name);
        let empty = PracticeSubmission { responses: Vec::new(), ..work.clone() };
        self.solutions.change(|solutions| solutions.replace(&empty.to_answer()));
        session.send(Event::Store(StorageKey::Name, work.name.clone()));
        close_now(session);
        session.send(PracticeEvent::OpenHomework(work.variant(), work.responses));
    }
}

/// For example, `3 of 8 answered, 2 correct`.
pub(super) fn progress_text(work: &PracticeSubmission) -> String {
    let answered = format!("{} of {} answered", work.answered(), work.variant().count());
    match work.variant().grade(&work.responses) {
        Ok(grade) => format!("{answered}, {} correct", grade.correct()),
        Err(_) => answered,
    }
}

pub(super) fn focus_name_field() {
    focus::set(".homework-name input");
}

/// The field for the name that selects the student's problems. `started` is the student's earlier
/// work on the assignment's sets, and `is_missing` is true if they tried to start without a name.
pub(super) fn name_field(
    name: &str,
    started: &[PracticeSubmission],
    is_missing: bool,
    on_name: &Callback<String>,
) -> Html {
    let left_behind = started.iter().find(|work| work.answered() > 0 && !work.is_variant_for(name));
    let problem = is_missing.then_some("Enter your name before you start the practice set.");
    html! {
        <div class="homework-name">
            { field("Your name", name, "The name your teacher knows you by", on_name.clone()) }
            <p class="quiet">
                { "Your practice problems depend on your name, so enter it as it appears on the \
                   class list." }
            </p>
            { problem_alert(problem) }
            <div role="status">{ left_behind.map(|work| name_change_warning(work, on_name)) }</div>
        </div>
    }
}

fn name_change_warning(work: &PracticeSubmission, on_name: &Callback<String>) -> Html {
    let (name, problems) = (&work.name, counted(work.answered() as u64, "problem", "problems"));
    let onclick = {
        let name = name.clone();
        on_name.reform(move |_| {
            focus_name_field();
            name.clone()
        })
    };
    html! {
        <div class="homework-question">
            <p>
                { format!("You've already answered {problems} as “{name}”. If you continue under \
                    another name, you'll start over with different problems. Your earlier answers \
                    will stay saved, and you can return to them by entering “{name}” again.") }
            </p>
            <div class="row">
                <button type="button" class="button" {onclick}>{ "Keep my earlier name" }</button>
            </div>
        </div>
    }
}
