//! The notices above the cluster, and the progress of a long job or a script.
//!
//! When the user closes a notice or stops a job, the focus returns to where it was before.

use std::cell::RefCell;
use std::rc::Rc;

use kvorum_determinism::time::Time;
use kvorum_playground::Input;
use kvorum_playground::view::{JobProgress, ScriptProgress};
use wasm_bindgen::JsCast;
use web_sys::{FocusEvent, HtmlElement, MouseEvent};
use yew::{Callback, Html, Properties, component, html, use_mut_ref};

use crate::browser::{deferred, dom, focus, offline};
use crate::features::course::walkthrough::stored;
use crate::model::Event;
use crate::model::features::homework::state::HomeworkDialog;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::model::notice::{Notice, Offer};
use crate::ui::session::Session;
use crate::ui::widgets::text::marked_text::formatted_text;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) notice: Option<Notice>,
    pub(crate) job_progress: Option<JobProgress>,
    pub(crate) script_progress: Option<ScriptProgress>,
    /// Whether something that the user asked for is waiting for code or a run to load.
    pub(crate) is_loading: bool,
    /// Saves the run as a file.
    pub(crate) on_save: Callback<()>,
}

/// The contents of a progress bar.
struct Progress {
    label: String,
    percent: u64,
}

/// Shows the current notice with its buttons, and the progress of any running job or script.
#[component]
pub(crate) fn Notices(props: &Props) -> Html {
    let previous_focus = use_mut_ref(|| None::<HtmlElement>);
    let onfocusin = remember_previous_focus(previous_focus.clone());

    // The clicked button is about to disappear, so give the focus back before running its action.
    let on_click = |action: fn(&Session)| {
        let session = props.session.clone();
        let previous_focus = Rc::clone(&previous_focus);
        Callback::from(move |_: MouseEvent| {
            if dom::exists(".notices :focus") {
                focus::restore(previous_focus.borrow_mut().take());
            }
            action(&session);
        })
    };
    let button = |offer: &Offer| offer_button(offer, &props.on_save, on_click);

    let progress = match props.job_progress {
        Some(job) => Some(describe_job(job)),
        None => props.script_progress.map(describe_script),
    };

    html! {
        <div class="notices" {onfocusin}>
            if let Some(Progress { label, percent }) = progress {
                <div class="popup notice progress">
                    <span>{ &label }</span>
                    <progress max="100" value={percent.to_string()} aria-label={label} />
                    <button type="button" class="button compact" onclick={on_click(stop_job)}>
                        { "Stop" }
                    </button>
                </div>
            }
            if props.is_loading {
                <div class="popup notice progress" role="status">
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
                            <span>{ notice_text(notice) }</span>
                        </span>
                        <div class="notice-offers">{ for notice.offers.iter().map(button) }</div>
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

/// Renders the button for an action that a notice offers. `on_click` turns an action into a click
/// handler that restores the focus first.
fn offer_button(
    offer: &Offer,
    on_save: &Callback<()>,
    on_click: impl Fn(fn(&Session)) -> Callback<MouseEvent>,
) -> Html {
    let (label, tooltip, onclick) = match offer {
        Offer::Save => ("Save as file", "", on_save.reform(|_| ())),
        Offer::FromTheStart => {
            ("From the start", "Play from the beginning", on_click(play_from_start))
        }
        Offer::AtTheLastAction => {
            ("Last action", "Jump to just before the last action", on_click(jump_to_last_action))
        }
        Offer::Gradebook => {
            let open = |session: &Session| session.send(Shortcut::Homework(HomeworkDialog::Grade));
            ("Back to the gradebook", "", on_click(open))
        }
        Offer::Checks => {
            ("Checks", "See how and why the property was violated", on_click(show_checks))
        }
        Offer::StartWalkthrough => ("Run it", "", on_click(start_walkthrough)),
        Offer::RestoreWalkthrough => ("Undo", "", on_click(stored::restore_deleted)),
        Offer::ReturnToStore => {
            ("Show the store", "", on_click(|session| session.send(Shortcut::Back)))
        }
        Offer::RepairStore => {
            ("Bring it back online", "", on_click(|session| session.send(Event::RepairStore)))
        }
        Offer::TakeOver => {
            let tooltip = "Show that cluster here and keep this one under “Saved runs”";
            ("Take over", tooltip, on_click(|session| session.send(Shortcut::TakeOver)))
        }
        Offer::Projector => {
            ("Use projector mode", "", on_click(|session| session.send(Shortcut::Projector)))
        }
        Offer::Homework => {
            ("Show the link", "", on_click(|session| session.send(GuideRequest::ShowHomework)))
        }
        Offer::NewVersion => {
            let reload = Callback::from(|_| offline::switch_to_new_version());
            // Runs are saved by the deferred module.
            let tooltip =
                if deferred::is_loaded() { "Reload the page without losing your work" } else { "" };
            ("Use it now", tooltip, reload)
        }
    };

    html! {
        <button key={label} type="button" class="button" {onclick} title={tooltip}>
            { label }
        </button>
    }
}

/// Renders a notice's text. Kvorum's own error messages use backticks to format code. Other notices
/// may contain a note from whoever shared the run, so they're shown exactly as typed.
fn notice_text(notice: &Notice) -> Html {
    if notice.is_problem {
        formatted_text(&notice.text)
    } else {
        html! { { &notice.text } }
    }
}

/// Returns a `focusin` handler that records which element had the focus before the notices did.
fn remember_previous_focus(
    previous_focus: Rc<RefCell<Option<HtmlElement>>>,
) -> Callback<FocusEvent> {
    Callback::from(move |event: FocusEvent| {
        let blurred =
            event.related_target().and_then(|target| target.dyn_into::<HtmlElement>().ok());

        // Moving between a notice's own buttons doesn't count.
        if !blurred.as_ref().is_some_and(is_inside_notices) {
            *previous_focus.borrow_mut() = blurred;
        }
    })
}

fn is_inside_notices(element: &HtmlElement) -> bool {
    matches!(element.closest(".notices"), Ok(Some(_)))
}

/// The label and percentage for a running job's progress bar.
fn describe_job(progress: JobProgress) -> Progress {
    let (label, percent) = match progress {
        JobProgress::Seeking(percent) => ("Replaying up to that point", percent),
        JobProgress::Opening(percent) => ("Opening the run", percent),
        JobProgress::Explaining(percent) => ("Looking for the causes", percent),
        JobProgress::Bisecting(percent) => ("Finding when it became unavoidable", percent),
    };
    Progress { label: label.to_string(), percent }
}

/// The label and percentage for a running script's progress bar.
fn describe_script(ScriptProgress { line, lines }: ScriptProgress) -> Progress {
    let finished_lines = line.saturating_sub(1);
    Progress {
        label: format!("Running the script, line {line} of {lines}"),
        percent: (finished_lines * 100 / lines.max(1)) as u64,
    }
}

/// Dismisses the notice that's showing.
fn dismiss(session: &Session) {
    // The notice about a new version is shown if it's urgent, or if there's no other one.
    if offline::is_outdated() || session.state().notice().is_none() {
        offline::postpone_new_version();
    }
    session.send(Event::Dismiss);
}

/// Stops the running job or script.
fn stop_job(session: &Session) {
    session.send(Input::GiveUp);
}

/// Closes the notice and opens the *Checks* tab.
fn show_checks(session: &Session) {
    session.dismiss_notice();
    session.send(Shortcut::Checks);
}

/// Closes the notice and starts the walkthrough from the link, which the user has agreed to run.
fn start_walkthrough(session: &Session) {
    session.dismiss_notice();

    let has_consent = true;
    stored::start_from_url(session, has_consent);
}

/// Closes the notice and plays the run from the beginning.
fn play_from_start(session: &Session) {
    close_introduction(session);
    session.send(Input::Seek(Time::ZERO));
    session.send(Input::Play);
}

/// Closes the notice that introduces a run. A teacher still needs the way back after watching a
/// student's run, so that button stays.
fn close_introduction(session: &Session) {
    let notice = session.state().notice();
    if notice.is_some_and(|notice| notice.offers.contains(&Offer::Gradebook)) {
        session.send(Notice::info("You're viewing a submitted run.").with_offer(Offer::Gradebook));
    } else {
        session.dismiss_notice();
    }
}

/// Closes the notice and jumps to just before the run's last action, if it has one.
fn jump_to_last_action(session: &Session) {
    close_introduction(session);

    let position = session.playground().before_last_action();
    if let Some(position) = position {
        session.send(Input::Return(position));
    }
}
