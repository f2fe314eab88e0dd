//! The notices over the page, and the progress of a long job and of a script.
//!
//! When a notice is closed or a job is stopped, the element that had the focus before gets it
//! again.

use std::cell::RefCell;
use std::rc::Rc;

use kvorum_determinism::time::Time;
use kvorum_playground::Input;
use kvorum_playground::view::{JobProgress, ScriptProgress};
use wasm_bindgen::JsCast;
use web_sys::{Element, FocusEvent, HtmlElement, MouseEvent};
use yew::{Callback, Html, Properties, component, html, use_mut_ref};

use crate::browser::{focus, offline, page};
use crate::features::course::walkthrough::stored;
use crate::model::Event;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::model::notice::{Notice, Offer};
use crate::ui::session::Session;
use crate::ui::widgets::text::marked_text::text_with_marks;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) notice: Option<Notice>,
    pub(crate) progress: Option<JobProgress>,
    pub(crate) script: Option<ScriptProgress>,
    /// Whether something that the user has asked for waits for a part of the page, or for its run.
    pub(crate) is_waiting: bool,
    /// Saves the run as a file.
    pub(crate) on_save: Callback<()>,
}

#[component]
pub(crate) fn Notices(props: &Props) -> Html {
    // The element that had the focus before a notice got it.
    let came_from = use_mut_ref(|| None::<HtmlElement>);
    let on_focus = remember_origin(came_from.clone());
    let on_click = |action: fn(&Session)| {
        let (session, came_from) = (props.session.clone(), Rc::clone(&came_from));
        Callback::from(move |_: MouseEvent| {
            if page::has(".notices :focus") {
                focus::restore(came_from.borrow_mut().take());
            }
            action(&session);
        })
    };
    let offer = |offer: &Offer| offer_button(offer, &props.on_save, on_click);
    let progress = props.progress.map(job).or_else(|| props.script.map(script));
    html! {
        <div class="notices" onfocusin={on_focus}>
            if let Some((words, percent)) = progress {
                <div class="notice progress">
                    <span>{ &words }</span>
                    <progress max="100" value={percent.to_string()} aria-label={words} />
                    <button type="button" class="button" onclick={on_click(give_up)}>
                        { "Stop" }
                    </button>
                </div>
            }
            if props.is_waiting {
                <div class="notice progress" role="status">
                    { "Still loading. Just a moment…" }
                </div>
            }
            <div role="alert">
                if let Some(notice) = &props.notice {
                    <div
                        class="notice"
                        data-tone={if notice.is_problem { "fault" } else { "plain" }}
                    >
                        <span class="notice-text">
                            <b>{ &notice.title }</b>
                            <span>{ text(notice) }</span>
                        </span>
                        <div class="notice-offers">{ for notice.offers.iter().map(offer) }</div>
                        <button
                            type="button"
                            class="button"
                            onclick={on_click(dismiss)}
                            aria-label="OK: close this message"
                        >
                            { "OK" }
                        </button>
                    </div>
                }
            </div>
        </div>
    }
}

/// `on_click` makes a callback that restores the focus, and then runs an action.
fn offer_button(
    offer: &Offer,
    on_save: &Callback<()>,
    on_click: impl Fn(fn(&Session)) -> Callback<MouseEvent>,
) -> Html {
    let (words, title, onclick) = match offer {
        Offer::Save => ("Save as file", "", on_save.reform(|_| ())),
        Offer::FromTheStart => {
            ("From the start", "Play from the beginning", on_click(from_the_start))
        }
        Offer::AtTheLastAction => {
            ("Last action", "Jump to just before the last action", on_click(at_the_last_action))
        }
        Offer::Checks => {
            ("Checks", "See how and why the property was violated", on_click(verdicts))
        }
        Offer::BeginTalk => ("Run it", "", on_click(begin_talk)),
        Offer::Store => ("Show the store", "", on_click(|session| session.send(Shortcut::Back))),
        Offer::RepairStore => {
            ("Bring it back online", "", on_click(|session| session.send(Event::RepairStore)))
        }
        Offer::TakeOver => {
            let title = "Show that cluster here and keep this one under “Saved runs”";
            ("Take over", title, on_click(|session| session.send(Shortcut::TakeOver)))
        }
        Offer::Projector => {
            ("Use projector mode", "", on_click(|session| session.send(Shortcut::Projector)))
        }
        Offer::Homework => {
            ("Show the link", "", on_click(|session| session.send(GuideRequest::ShowHomework)))
        }
        Offer::NewVersion => {
            let reload = Callback::from(|_| offline::take_new_version());
            ("Use it now", "Reload the page without losing your work", reload)
        }
    };
    html! { <button key={words} type="button" class="button" {onclick} {title}>{ words }</button> }
}

/// Our own problems quote code. Other notices may be the note of whoever shared a run, which stays
/// as it was typed.
fn text(notice: &Notice) -> Html {
    if notice.is_problem {
        text_with_marks(&notice.text)
    } else {
        html! { { &notice.text } }
    }
}

/// Keeps the element from which the focus comes into the notices.
fn remember_origin(came_from: Rc<RefCell<Option<HtmlElement>>>) -> Callback<FocusEvent> {
    Callback::from(move |event: FocusEvent| {
        let before =
            event.related_target().and_then(|target| target.dyn_into::<HtmlElement>().ok());
        if !before.as_ref().is_some_and(is_here) {
            *came_from.borrow_mut() = before;
        }
    })
}

/// The label of a job, and its progress in percent.
fn job(progress: JobProgress) -> (String, u64) {
    let (words, percent) = match progress {
        JobProgress::Seeking(percent) => ("Replaying up to that point", percent),
        JobProgress::Opening(percent) => ("Opening the run", percent),
        JobProgress::Explaining(percent) => ("Looking for the causes", percent),
        JobProgress::Bisecting(percent) => ("Finding when it became unavoidable", percent),
    };
    (words.to_string(), percent)
}

/// The text for a running script, and its progress in percent.
fn script(ScriptProgress { line, lines }: ScriptProgress) -> (String, u64) {
    let percent = line.saturating_sub(1) * 100 / lines.max(1);
    (format!("Running the script, line {line} of {lines}"), percent as u64)
}

fn is_here(element: &HtmlElement) -> bool {
    element.closest(".notices").is_ok_and(|found: Option<Element>| found.is_some())
}

/// Dismisses the shown notice.
fn dismiss(session: &Session) {
    // The notice of a new version appears only when there is no other, so that is the one being
    // dismissed.
    if session.page().notice().is_none() {
        offline::postpone_new_version();
    }
    session.send(Event::Dismiss);
}

fn give_up(session: &Session) {
    session.send(Input::GiveUp);
}

fn verdicts(session: &Session) {
    session.forget_notice();
    session.send(Shortcut::Checks);
}

fn begin_talk(session: &Session) {
    session.forget_notice();
    stored::begin_linked(session, true);
}

fn from_the_start(session: &Session) {
    session.forget_notice();
    session.send(Input::Seek(Time::ZERO));
    session.send(Input::Play);
}

fn at_the_last_action(session: &Session) {
    session.forget_notice();
    let spot = session.playground().before_last_action();
    if let Some(spot) = spot {
        session.send(Input::Return(spot));
    }
}
