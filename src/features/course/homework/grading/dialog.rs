//! The *Grade submissions* dialog.
//!
//! It grades a single submission by replaying its run, a slice at a time. For a whole class's
//! submissions, it shows the gradebook instead.

use std::cell::Cell;
use std::rc::Rc;

use gloo_timers::callback::Timeout;
use kvorum_course::{
    ANSWER_MARK, BadHomework, Challenge, Entry, Grade, Grading, SolutionPoint, SubmittedWork,
    homework_in,
};
use kvorum_determinism::text::counts::counted;
use kvorum_grading::Submissions;
use kvorum_playground::formats::packed::{fragment, places};
use kvorum_playground::{Archive, Bookmark, Input};
use kvorum_render::format::sentences::sentence;
use yew::{
    Callback, Html, MouseEvent, Properties, UseStateHandle, UseStateSetter, component, hook, html,
    use_effect_with, use_state,
};

use crate::browser::{focus, tab};
use crate::features::course::answer_files::read_submission_files;
use crate::features::course::homework::grading::gradebook::GradebookView;
use crate::model::Event;
use crate::model::features::homework::state::HomeworkEvent;
use crate::model::notice::{Notice, Offer};
use crate::model::run::origin::RunSource;
use crate::rc_by_pointer::RcByPointer;
use crate::ui::session::Session;
use crate::ui::widgets::dialog::{Dialog, close_callback, close_now};
use crate::ui::widgets::events::callback;
use crate::ui::widgets::fields::{file_button, text_area};
use crate::ui::widgets::text::marked_text::problem_text;

/// The number of events to replay before yielding, so that the app stays responsive.
pub(super) const EVENTS_PER_SLICE: u32 = 500;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) opening: Option<u32>,
    pub(crate) session: Session,
    /// The link to a single submission, or an empty string if none was opened.
    pub(crate) link: String,
    /// A whole class's submissions, if the teacher opened those instead.
    pub(crate) collected: Option<RcByPointer<Submissions>>,
}

/// The state of grading a single submission.
enum GradingState {
    NoSubmission,
    Replaying,
    /// The submission can't be graded, for this reason.
    Rejected(String),
    Graded(Box<GradedRun>),
}

impl GradingState {
    fn rejected(error: &BadHomework) -> Self {
        Self::Rejected(sentence(&error.to_string()))
    }
}

struct GradedRun {
    submission: SubmittedWork,
    challenge: Rc<Challenge>,
    grade: Grade,
}

/// Shows the grade for one submission or the gradebook for a class, and lets the teacher add more.
#[component]
pub(crate) fn GradingDialog(props: &Props) -> Html {
    let state = use_submission_grading(&props.link);

    let session = props.session.clone();
    let on_link_input = Callback::from(move |text: String| open_pasted_links(&session, &text));

    // Students' work is never stored, so a reload would empty the gradebook.
    let has_work = props.collected.as_ref().is_some_and(|class| !class.answers.is_empty());
    use_effect_with(has_work, |has_work| {
        let guard = if *has_work { tab::ask_before_leaving() } else { None };
        || drop(guard)
    });

    let has_class = props.collected.is_some();
    let link_field_rows = if has_class { 1 } else { 2 };

    html! {
        <Dialog
            class={if has_class { "dialog wide homework" } else { "dialog homework" }}
            id="grade-title"
            title="Grade submissions"
            opening={props.opening}
            on_close={close_callback(&props.session)}
        >
            if let Some(collected) = &props.collected {
                <GradebookView session={props.session.clone()} collected={collected.clone()} />
            }
            <div
                class="stack"
                role="status"
            >
                if !has_class { { grading_status(&state) } }
            </div>
            { text_area("Submission link", &props.link, link_field_rows, on_link_input) }
            { footer(&props.session, has_class, &state) }
        </Dialog>
    }
}

/// Grades the submission in `link`, and starts over whenever the link changes.
#[hook]
fn use_submission_grading(link: &str) -> UseStateHandle<GradingState> {
    let state = use_state(|| GradingState::NoSubmission);

    let setter = state.setter();
    use_effect_with(link.to_string(), move |link| {
        let is_canceled = Rc::new(Cell::new(false));
        if !link.is_empty() {
            setter.set(GradingState::Replaying);

            // Let the dialog appear before the work starts.
            let link = link.clone();
            let is_canceled = Rc::clone(&is_canceled);
            Timeout::new(0, move || start_grading(&link, setter, is_canceled)).forget();
        }
        move || is_canceled.set(true)
    });

    state
}

/// Starts replaying the submission in `link`, or reports why it can't be graded.
fn start_grading(link: &str, state: UseStateSetter<GradingState>, is_canceled: Rc<Cell<bool>>) {
    match Replay::from_link(link) {
        Ok(replay) => replay.run_in_slices(state, is_canceled),
        Err(error) => state.set(GradingState::rejected(&error)),
    }
}

/// A submission whose run is being replayed to find its grade.
struct Replay {
    submission: SubmittedWork,
    challenge: Rc<Challenge>,
    grading: Grading,
}

impl Replay {
    fn from_link(link: &str) -> Result<Self, BadHomework> {
        let submission = SubmittedWork::parse(link)?;
        let challenge = submission.challenge()?;
        let grading = submission.grading(&challenge)?;
        Ok(Self { submission, challenge, grading })
    }

    /// Replays one slice now and schedules the next, until the result is in `state` or grading is
    /// canceled.
    fn run_in_slices(mut self, state: UseStateSetter<GradingState>, is_canceled: Rc<Cell<bool>>) {
        if is_canceled.get() {
            return;
        }

        match self.run_slice() {
            Ok(None) => {
                Timeout::new(0, move || self.run_in_slices(state, is_canceled)).forget();
            }
            Ok(Some(grade)) => {
                let Self { submission, challenge, .. } = self;
                let graded = GradedRun { submission, challenge, grade };
                state.set(GradingState::Graded(Box::new(graded)));
            }
            Err(error) => state.set(GradingState::rejected(&error)),
        }
    }

    /// Replays one slice of the run, and returns the grade once it's known.
    fn run_slice(&mut self) -> Result<Option<Grade>, BadHomework> {
        let grade = self.grading.advance(EVENTS_PER_SLICE).map_err(BadHomework::Ungradable)?;
        let Some(grade) = grade else { return Ok(None) };

        self.submission.confirm(grade).map(Some)
    }
}

/// Opens the homework link in `text`, or adds its submissions to the gradebook if it has several.
fn open_pasted_links(session: &Session, text: &str) {
    let links = submission_links(text);
    if links.len() > 1 {
        session.send(HomeworkEvent::PasteSubmissions(links));
    } else if let Some(link) = homework_in(text) {
        session.send(HomeworkEvent::OpenLink(link));
    }
}

/// Finds every submission link in `text`. A student who copies a whole assignment sends one link
/// for each task.
fn submission_links(text: &str) -> Vec<String> {
    places(text, ANSWER_MARK).filter_map(|link| fragment(&text[link.at..], ANSWER_MARK)).collect()
}

/// The buttons that clear the gradebook, open submission files, and show a single graded run.
fn footer(session: &Session, has_class: bool, state: &GradingState) -> Html {
    let on_clear = session.sender().reform(|_| {
        // The clicked button is about to disappear, so move the focus to the file button.
        focus::set(".homework[open] input[multiple]");
        HomeworkEvent::ClearSubmissions
    });
    let on_files =
        callback(session.clone(), |session, files| read_submission_files(session.clone(), files));
    let on_watch = match state {
        GradingState::Graded(graded) if !has_class => {
            Some(on_watch_run(session, graded.submission.to_watch()))
        }
        _ => None,
    };

    let open_label = if has_class { "Add submissions…" } else { "Open class submissions…" };
    html! {
        <div class="dialog-foot">
            <button type="button" class="button text" hidden={!has_class} onclick={on_clear}>
                { "Clear gradebook" }
            </button>
            { file_button(open_label, None, true, move |files| on_files.emit(files)) }
            if let Some(onclick) = on_watch {
                <button type="button" class="button primary" {onclick}>{ "Watch it" }</button>
            }
        </div>
    }
}

/// Shows how far the grading of a single submission has come, or explains how to open one.
fn grading_status(state: &GradingState) -> Html {
    match state {
        GradingState::NoSubmission => html! {
            <p>
                { "Open a submission link or paste it here. To grade a whole class, drop the \
                   submissions onto this page as files, an archive, or a CSV table." }
            </p>
        },
        GradingState::Replaying => html! { <p>{ "Replaying the run…" }</p> },
        GradingState::Rejected(reason) => html! {
            <p class="message-box" data-tone="fault">
                { problem_text(Some(&format!("Not graded: {reason}"))) }
            </p>
        },
        GradingState::Graded(graded) => grade_view(graded),
    }
}

/// Shows whether a submission passed, followed by the facts about its run.
fn grade_view(graded: &GradedRun) -> Html {
    let GradedRun { challenge, grade, .. } = graded;
    let (verdict, tone) = if grade.solved.is_some() {
        ("Passed".to_string(), "good")
    } else {
        (format!("Not passed: {}", failure_reason(challenge, grade)), "fault")
    };

    // The ID isn't enough, because a submission's own challenge can reuse a built-in ID.
    let is_in_course =
        Entry::named(challenge.id().as_str()).is_some_and(|entry| entry.text == challenge.text);

    html! {
        <>
            <p class="message-box" data-tone={tone}><b>{ verdict }</b></p>
            { fact_list(graded) }
            if !is_in_course {
                <p class="message-box" data-tone="warning">
                    { format!("This challenge came with the submission and isn't part of the \
                        course, so it earns points only if it's in your assignment. The task is: \
                        {}", challenge.task) }
                </p>
            }
        </>
    }
}

/// Lists who submitted the run, for which challenge, and how much effort it took.
fn fact_list(GradedRun { submission, challenge, grade }: &GradedRun) -> Html {
    let name = if submission.name.is_empty() { "Unnamed student" } else { &submission.name };

    // Whatever the student did after solving the challenge doesn't count.
    let (actions, time) = match grade.solved {
        Some(SolutionPoint { actions, time, .. }) => (actions, time),
        None => (grade.actions, grade.time),
    };
    let seconds = time.as_millis() as f64 / 1_000.0;

    let facts = [
        ("From", name.to_string()),
        ("Challenge", challenge.heading.title.clone()),
        ("Actions", format!("{actions} (par is {})", challenge.par)),
        ("Hints", format!("{} (self-reported)", submission.hints)),
        ("Cluster time", format!("{seconds:.1} s")),
    ];
    let row = |(label, value): (&'static str, String)| {
        html! { <><dt class="quiet">{ label }</dt><dd>{ value }</dd></> }
    };

    html! { <dl class="grade-facts">{ for facts.into_iter().map(row) }</dl> }
}

/// Lists the goals that a failed run missed. If it met them all, it must have exceeded a limit.
fn failure_reason(challenge: &Challenge, grade: &Grade) -> String {
    let goals = challenge.goals.iter().zip(&grade.goals);
    let missed_goals: Vec<&str> =
        goals.filter(|(_, is_met)| !**is_met).map(|(goal, _)| &*goal.description).collect();

    if missed_goals.is_empty() {
        let actions = counted(grade.actions as u64, "action", "actions");
        format!("exceeded the challenge's limits, using {actions}")
    } else {
        missed_goals.join("; ")
    }
}

/// A click handler that closes the dialog and opens a submitted run in the cluster view.
pub(super) fn on_watch_run(session: &Session, run: Bookmark) -> Callback<MouseEvent> {
    let session = session.clone();
    Callback::from(move |_| {
        close_now(&session);

        // A run that includes programs is opened in the same way as a file.
        let archive = Archive::from(run.clone());
        if !archive.programs().is_empty() {
            session.send(Event::open(archive, RunSource::Submission));
            return;
        }

        // The session reports the outcome when the run has opened.
        if session.apply(Input::open(archive)).is_ok() {
            let mut notice = Notice::info("You're viewing the end of the submitted run.")
                .with_offer(Offer::FromTheStart)
                .with_offer(Offer::AtTheLastAction);
            if session.state().homework.class_submissions.is_some() {
                notice = notice.with_offer(Offer::Gradebook);
            }
            session.send(notice);
        }
    })
}

#[cfg(test)]
#[cfg(not(target_arch = "wasm32"))]
mod tests {
    use kvorum_course::{CHALLENGES, try_solution};
    use yew::LocalServerRenderer;

    use super::*;

    #[derive(Properties, PartialEq)]
    struct FragmentProps {
        html: Html,
    }

    #[component]
    fn Fragment(props: &FragmentProps) -> Html {
        props.html.clone()
    }

    /// Renders the grade of a submission that solves the challenge in `text`.
    async fn grade_markup(text: &str) -> String {
        let challenge = Rc::new(Challenge::parse(text).unwrap());
        let (grade, recording, _) = try_solution(&challenge).unwrap();
        let submission = SubmittedWork::new(&challenge, &recording, grade.solved.unwrap(), 0);

        let html = grade_view(&GradedRun { submission, challenge, grade });
        LocalServerRenderer::<Fragment>::with_props(FragmentProps { html }).render().await
    }

    #[tokio::test]
    async fn an_edited_copy_of_a_built_in_challenge_is_pointed_out() {
        let note = "This challenge came with the submission";
        let built_in = CHALLENGES[0].text;
        let edited = built_in.replacen(CHALLENGES[0].title(), "An easier task", 1);

        assert!(!grade_markup(built_in).await.contains(note));
        assert!(grade_markup(&edited).await.contains(note));
    }
}
