//! The dialog that grades an answer by replaying its run in slices.

use std::cell::Cell;
use std::rc::Rc;

use gloo_timers::callback::Timeout;
use kvorum_course::{
    ANSWER_MARK, Answer, BadHomework, Challenge, Entry, Grade, Grading, SolutionPoint, Submissions,
    homework_in,
};
use kvorum_determinism::text::counts::counted;
use kvorum_playground::formats::packed::{fragment, places};
use kvorum_playground::{Archive, Bookmark, Input};
use kvorum_render::format::sentences::sentence;
use yew::{
    Callback, Html, Properties, UseStateSetter, component, html, use_effect_with, use_state,
};

use crate::browser::focus;
use crate::features::course::answer_files::collect;
use crate::features::course::homework::grading::gradebook::ClassGrades;
use crate::features::course::homework::state::HomeworkEvent;
use crate::model::Event;
use crate::model::notice::{Notice, Offer};
use crate::model::run::origin::RunSource;
use crate::rc_by_pointer::RcByPointer;
use crate::ui::session::Session;
use crate::ui::widgets::dialog::{Dialog, close_now, closer};
use crate::ui::widgets::events::callback;
use crate::ui::widgets::fields::{area, file_button};
use crate::ui::widgets::text::marked_text::problem_text;

/// The number of events to replay before yielding, so that the page stays responsive.
pub(crate) const EVENTS_PER_SLICE: u32 = 500;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) opening: Option<u32>,
    pub(crate) session: Session,
    /// The link of the answer; empty where none was opened.
    pub(crate) link: String,
    /// The answers of a class, where those were opened instead.
    pub(crate) collected: Option<RcByPointer<Submissions>>,
    /// The link of the assignment whose file came with the answers.
    pub(crate) assignment: Option<RcByPointer<String>>,
}

/// The state of grading a single answer.
enum GradingState {
    None,
    UnderWay,
    Refused(String),
    Graded(Box<(Answer, Rc<Challenge>, Grade)>),
}

#[component]
pub(crate) fn GradingDialog(props: &Props) -> Html {
    let state = use_state(|| GradingState::None);
    {
        let set = state.setter();
        use_effect_with(props.link.clone(), move |link| {
            let is_wanted = Rc::new(Cell::new(true));
            if !link.is_empty() {
                set.set(GradingState::UnderWay);
                let (link, is_wanted) = (link.clone(), Rc::clone(&is_wanted));
                // Deferred, so that the dialog appears first.
                Timeout::new(0, move || begin(&link, set, is_wanted)).forget();
            }
            move || is_wanted.set(false)
        });
    }

    let session = props.session.clone();
    let on_typed = Callback::from(move |text: String| {
        let links = answer_links(&text);
        if links.len() > 1 {
            session.send(HomeworkEvent::PasteSubmissions(links));
        } else if let Some(link) = homework_in(&text) {
            session.send(HomeworkEvent::OpenLink(link));
        }
    });
    let has_class = props.collected.is_some();

    html! {
        <Dialog
            class={if has_class { "dialog wide homework" } else { "dialog homework" }}
            id="grade-title"
            title="Grade submissions"
            opening={props.opening}
            on_close={closer(&props.session)}
        >
            if let Some(collected) = &props.collected {
                <ClassGrades
                    session={props.session.clone()}
                    collected={collected.clone()}
                    assignment={props.assignment.clone()}
                />
            }
            <div
                class="stack"
                role="status"
            >
                if !has_class { { grading_status(&state) } }
            </div>
            { area("Submission link", &props.link, if has_class { 1 } else { 2 }, on_typed) }
            { footer(&props.session, has_class, &state) }
        </Dialog>
    }
}

fn footer(session: &Session, has_class: bool, state: &GradingState) -> Html {
    let on_clear = session.sender().reform(|_| {
        // This button is about to disappear.
        focus::set(".homework[open] input[multiple]");
        HomeworkEvent::ClearSubmissions
    });
    let on_files = callback(session.clone(), |session, files| collect(session.clone(), files));
    let open_label = if has_class { "Add submissions…" } else { "Open class submissions…" };
    let on_watch = match state {
        GradingState::Graded(graded) if !has_class => Some(watch(session, graded.0.to_watch())),
        _ => None,
    };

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

/// A student who copies a whole assignment sends one link for each task.
fn answer_links(text: &str) -> Vec<String> {
    places(text, ANSWER_MARK).filter_map(|link| fragment(&text[link.at..], ANSWER_MARK)).collect()
}

fn grading_status(state: &GradingState) -> Html {
    match state {
        GradingState::None => html! {
            <p>
                { "Open a submission link or paste it here. To grade a whole class, drop the \
                   submissions onto this page as files, an archive, or a CSV table." }
            </p>
        },
        GradingState::UnderWay => html! { <p>{ "Replaying the run…" }</p> },
        GradingState::Refused(why) => {
            html! {
                <p class="message-box" data-tone="fault">
                    { problem_text(Some(&format!("Not graded: {why}"))) }
                </p>
            }
        }
        GradingState::Graded(graded) => grade_view(&graded.0, &graded.1, &graded.2),
    }
}

/// Reads an answer and begins to grade it.
fn begin(link: &str, set: UseStateSetter<GradingState>, is_wanted: Rc<Cell<bool>>) {
    let begun = Answer::parse(link).and_then(|answer| {
        let challenge = answer.challenge()?;
        let grading = answer.grading(&challenge)?;
        Ok((answer, challenge, grading))
    });
    match begun {
        Ok((answer, challenge, grading)) => go_on(answer, challenge, grading, set, is_wanted),
        Err(why) => set.set(refused(&why)),
    }
}

fn refused(why: &BadHomework) -> GradingState {
    GradingState::Refused(sentence(&why.to_string()))
}

/// Replays one slice and schedules the next, unless another answer was opened meanwhile.
fn go_on(
    answer: Answer,
    challenge: Rc<Challenge>,
    mut grading: Grading,
    set: UseStateSetter<GradingState>,
    is_wanted: Rc<Cell<bool>>,
) {
    if !is_wanted.get() {
        return;
    }
    let graded = grading.go_on(EVENTS_PER_SLICE).map_err(BadHomework::Ungradable);
    match graded.and_then(|grade| grade.map(|grade| answer.confirm(grade)).transpose()) {
        Ok(None) => {
            let go_on = move || go_on(answer, challenge, grading, set, is_wanted);
            Timeout::new(0, go_on).forget();
        }
        Ok(Some(grade)) => set.set(GradingState::Graded(Box::new((answer, challenge, grade)))),
        Err(why) => set.set(refused(&why)),
    }
}

fn grade_view(answer: &Answer, challenge: &Challenge, grade: &Grade) -> Html {
    let name = if answer.name.is_empty() { "Unnamed student" } else { &answer.name };
    let (verdict, actions, time) = match grade.solved {
        Some(SolutionPoint { actions, time, .. }) => ("Passed".to_string(), actions, time),
        None => (format!("Not passed: {}", missed(challenge, grade)), grade.actions, grade.time),
    };
    let seconds = format!("{:.1} s", time.as_millis() as f64 / 1_000.0);
    let is_known = Entry::named(challenge.id().as_str()).is_some();
    let rows = [
        ("From", name.to_string()),
        ("Challenge", challenge.heading.title.clone()),
        ("Actions", format!("{actions} (par is {})", challenge.par)),
        ("Hints", format!("{} (self-reported)", answer.hints)),
        ("Cluster time", seconds),
    ];
    let row = |(what, words): (&'static str, String)| {
        html! { <><dt class="quiet">{ what }</dt><dd>{ words }</dd></> }
    };
    let tone = if grade.solved.is_some() { "good" } else { "fault" };

    html! {
        <>
            <p class="message-box" data-tone={tone}><b>{ verdict }</b></p>
            <dl class="grade-facts">{ for rows.into_iter().map(row) }</dl>
            if !is_known {
                <p class="quiet">
                    { format!("This challenge came with the submission and isn't part of the \
                        course. The task is: {}", challenge.task) }
                </p>
            }
        </>
    }
}

/// Describes the missed goals, or the exceeded limits.
fn missed(challenge: &Challenge, grade: &Grade) -> String {
    let goals = challenge.goals.iter().zip(&grade.goals);
    let missed: Vec<&str> =
        goals.filter(|(_, is_met)| !**is_met).map(|(goal, _)| &*goal.told).collect();
    if missed.is_empty() {
        let actions = counted(grade.actions as u64, "action", "actions");
        format!("exceeded the challenge's limits, using {actions}")
    } else {
        missed.join("; ")
    }
}

/// Opens the run, as a link to it does.
pub(crate) fn watch(session: &Session, run: Bookmark) -> Callback<yew::MouseEvent> {
    let session = session.clone();
    Callback::from(move |_| {
        close_now(&session);
        let archive = Archive::from(run.clone());
        if !archive.programs().is_empty() {
            return session.send(Event::open(archive, RunSource::File(None)));
        }
        // The session reports the outcome when the run has opened.
        if session.apply(Input::Open(Box::new(archive))).is_ok() {
            let words = "You're viewing the end of the submitted run.";
            let notice = Notice::info(words).with_offer(Offer::FromTheStart);
            session.send(notice.with_offer(Offer::AtTheLastAction));
        }
    })
}
