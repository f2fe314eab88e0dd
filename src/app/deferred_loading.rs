//! The page while the deferred module ([`deferred`]) is loading: placeholders, and messages that wait for it.

use yew::prelude::{Context, Html, html};

use crate::app::{App, Message};
use crate::browser::deferred::LoadState;
use crate::browser::{deferred, deferred_styles};
use crate::course::guide::GuideContent;
use crate::state::guide_request::GuideRequest;
use crate::state::keys::Shortcut;
use crate::state::page::middle::MiddleMessage;
use crate::state::page::panels::Sheet;
use crate::widgets::placeholder::{PlaceholderDialog, placeholder};

impl App {
    pub(super) fn controls_placeholder(&self) -> Html {
        let is_open = self.panels.sheet() == Some(Sheet::Controls);
        html! {
            <aside class="panel controls" aria-label="Faults" data-open={is_open.to_string()}>{ placeholder() }</aside>
        }
    }

    pub(super) fn side_placeholder(&self) -> Html {
        let is_open = matches!(self.panels.sheet(), Some(Sheet::Log | Sheet::Request));
        html! {
            <div class="side">
                <section class="panel tabs" aria-label="Requests and events" data-open={is_open.to_string()}>{ placeholder() }</section>
            </div>
        }
    }

    pub(super) fn dialog_placeholder(&self) -> Html {
        html! {
            <PlaceholderDialog is_open={self.panels.has_dialog()} load_state={deferred::load_state()} on_close={self.callbacks.close.clone()} />
        }
    }

    /// Loads the deferred module once a leader is elected, or when the user needs it.
    pub(super) fn load_deferred_if_needed(&mut self) {
        // Closed dialogs have work to do too: they open homework, and count the answers of a class.
        self.has_panels |= self.panels.has_dialog()
            || !self.appearance.screen().shows_only_the_stage()
            || self.handles.session.inbox().has_homework()
            || self.in_class.hosted().is_some();
        let is_stage = self.middle.view_mode().is_stage();
        if self.has_panels || !is_stage || self.snapshot.leader().is_some() {
            deferred::ask();
        }
    }

    /// Whether the panels and dialogs are rendered. While only the stage is shown, CSS would hide them anyway, and
    /// rendering them would block a phone for half a second.
    pub(super) fn shows_panels(&self) -> bool {
        deferred::is_loaded() && self.has_panels
    }

    /// Postpones a message that needs the deferred module. Returns any other message.
    pub(super) fn postpone_if_deferred(
        &self,
        ctx: &Context<Self>,
        message: Message,
    ) -> Option<Message> {
        if !matches!(message, Message::Refresh | Message::Feed | Message::DeferredChanged) {
            // All other messages come from the user, who may open anything.
            deferred_styles::need();
        }
        if deferred::is_loaded() || !self.needs_deferred(&message) {
            return Some(message);
        }
        let link = ctx.link().clone();
        deferred::load_then(move || link.send_message(message));
        None
    }

    fn needs_deferred(&self, message: &Message) -> bool {
        match message {
            Message::Counterexample(_)
            | Message::Key(
                Shortcut::Counterexample(_) | Shortcut::Course(_) | Shortcut::Messages,
            )
            | Message::Key(Shortcut::Incident(_) | Shortcut::Exercise(_)) => true,
            Message::Guide(
                GuideRequest::Begin(_)
                | GuideRequest::TakeUp(..)
                | GuideRequest::Try(_)
                | GuideRequest::Take(..),
            ) => true,
            // The first lesson follows the tour.
            Message::Guide(GuideRequest::Next) => {
                matches!(self.guide.shown(), Some(GuideContent::Tour(tour)) if tour.is_last())
            }
            Message::Middle(MiddleMessage::Open(Some(_))) | Message::Why => true,
            _ => false,
        }
    }

    /// Runs when the deferred module has loaded or failed to load.
    pub(super) fn on_deferred_change(&self) {
        self.handles.session.apply_waiting_inputs();
        if deferred::load_state() == LoadState::Failed {
            let why = "A part of the page could not be loaded. The cluster keeps running, and you can try again.";
            self.handles.session.show_problem(why);
        }
    }
}
