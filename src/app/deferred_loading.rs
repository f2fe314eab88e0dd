//! The page while the deferred module ([`deferred`]) is loading: placeholders, and messages that wait for it.

use yew::prelude::{Callback, Context, Html, html};

use crate::app::{App, Message};
use crate::browser::deferred::LoadState;
use crate::browser::{deferred, deferred_styles};
use crate::course::guide::{Guide, GuideContent};
use crate::state::guide_request::GuideRequest;
use crate::state::keys::Shortcut;
use crate::state::page::middle::MiddleMessage;
use crate::state::page::panels::{Panels, Sheet};
use crate::state::session::Session;
use crate::widgets::placeholder::{PlaceholderDialog, placeholder};

pub(super) fn controls_placeholder(panels: &Panels) -> Html {
    let is_open = panels.sheet() == Some(Sheet::Controls);
    html! {
        <aside class="panel controls" aria-label="Faults" data-open={is_open.to_string()}>{ placeholder() }</aside>
    }
}

pub(super) fn side_placeholder(panels: &Panels) -> Html {
    let is_open = matches!(panels.sheet(), Some(Sheet::Log | Sheet::Request));
    html! {
        <div class="side">
            <section class="panel tabs" aria-label="Requests and events" data-open={is_open.to_string()}>{ placeholder() }</section>
        </div>
    }
}

pub(super) fn dialog_placeholder(is_open: bool, on_close: &Callback<()>) -> Html {
    html! {
        <PlaceholderDialog {is_open} load_state={deferred::load_state()} on_close={on_close.clone()} />
    }
}

/// Postpones a message that needs the deferred module. Returns any other message.
pub(super) fn postpone(ctx: &Context<App>, guide: &Guide, message: Message) -> Option<Message> {
    if !matches!(message, Message::Refresh | Message::Feed | Message::DeferredChanged) {
        // All other messages come from the user, who may open anything.
        deferred_styles::need();
    }
    if deferred::is_loaded() || !needs_deferred(guide, &message) {
        return Some(message);
    }
    let link = ctx.link().clone();
    deferred::load_then(move || link.send_message(message));
    None
}

fn needs_deferred(guide: &Guide, message: &Message) -> bool {
    match message {
        Message::Counterexample(_)
        | Message::Key(Shortcut::Counterexample(_) | Shortcut::Course(_) | Shortcut::Messages)
        | Message::Key(Shortcut::Incident(_) | Shortcut::Exercise(_)) => true,
        Message::Guide(
            GuideRequest::Begin(_)
            | GuideRequest::TakeUp(..)
            | GuideRequest::Try(_)
            | GuideRequest::Take(..),
        ) => true,
        // The first lesson follows the tour.
        Message::Guide(GuideRequest::Next) => {
            matches!(guide.shown(), Some(GuideContent::Tour(tour)) if tour.is_last())
        }
        Message::Middle(MiddleMessage::Open(Some(_))) | Message::Why => true,
        _ => false,
    }
}

/// Runs when the deferred module has loaded or failed to load.
pub(super) fn on_change(session: &Session) {
    session.apply_waiting_inputs();
    if deferred::load_state() == LoadState::Failed {
        let why = "A part of the page could not be loaded. The cluster keeps running, and you can try again.";
        session.show_problem(why);
    }
}
