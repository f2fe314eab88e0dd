//! The page while the deferred module ([`later`]) is loading: placeholders, and messages that wait for it.

use yew::prelude::{Context, Html, html};

use crate::app::{App, Message};
use crate::browser::later::Arrival;
use crate::browser::{later, later_styles};
use crate::course::guide::Shown;
use crate::state::ask::Ask;
use crate::state::keys::Shortcut;
use crate::state::notice::Notice;
use crate::state::page::middle::{MiddleMessage, Opened};
use crate::state::page::panels::Sheet;
use crate::widgets::awaited::{AwaitedDialog, awaited};

impl App {
    pub(super) fn awaited_controls(&self) -> Html {
        let is_open = self.panels.sheet() == Some(Sheet::Controls);
        html! {
            <aside class="panel controls" aria-label="Controls" data-open={is_open.to_string()}>{ awaited() }</aside>
        }
    }

    pub(super) fn awaited_side(&self) -> Html {
        let is_open = matches!(self.panels.sheet(), Some(Sheet::Log | Sheet::Request));
        html! {
            <div class="side">
                <section class="panel tabs" aria-label="Requests and events" data-open={is_open.to_string()}>{ awaited() }</section>
            </div>
        }
    }

    pub(super) fn awaited_dialog(&self) -> Html {
        html! {
            <AwaitedDialog is_open={self.panels.has_dialog()} arrival={later::arrival()} on_close={self.callbacks.close.clone()} />
        }
    }

    /// Loads the deferred module once a leader is elected, or when the user needs it.
    pub(super) fn load_the_rest(&mut self) {
        // Closed dialogs have work to do too: they open homework, and count the answers of a class.
        self.has_panels |= self.panels.has_dialog()
            || !self.appearance.screen().shows_large_cards()
            || self.handles.session.has_homework()
            || self.in_class.led().is_some();
        let is_stage = self.middle.view_mode().is_stage();
        if self.has_panels || !is_stage || self.snapshot.leader().is_some() {
            later::ask();
        }
    }

    /// Whether the panels and dialogs are rendered. While only the stage is shown, CSS would hide them anyway, and
    /// rendering them would block a phone for half a second.
    pub(super) fn shows_panels(&self) -> bool {
        later::is_here() && self.has_panels
    }

    /// Postpones a message that needs the deferred module. Returns any other message.
    pub(super) fn unless_awaited(&self, ctx: &Context<Self>, message: Message) -> Option<Message> {
        if !matches!(message, Message::Refresh | Message::Feed | Message::Rest) {
            // All other messages come from the user, who may open anything.
            later_styles::need();
        }
        if later::is_here() || !self.is_for_the_rest(&message) {
            return Some(message);
        }
        let link = ctx.link().clone();
        later::ask_for(move || link.send_message(message));
        None
    }

    fn is_for_the_rest(&self, message: &Message) -> bool {
        match message {
            Message::Famous(_)
            | Message::Key(Shortcut::Famous(_) | Shortcut::Course(_) | Shortcut::Messages) => true,
            Message::Guide(Ask::Begin(_) | Ask::TakeUp(..) | Ask::Try(_) | Ask::Take(..)) => true,
            // The first lesson follows the tour.
            Message::Guide(Ask::Next) => {
                matches!(self.guide.shown(), Some(Shown::Tour(tour)) if tour.is_last())
            }
            Message::Middle(MiddleMessage::Open(Some(opened))) => *opened != Opened::Request,
            _ => false,
        }
    }

    /// Runs when the deferred module has loaded or failed to load.
    pub(super) fn rest_has_changed(&self) {
        self.handles.session.go_on_waiting();
        if later::arrival() == Arrival::Failed {
            let why = "A part of the page could not be loaded. The cluster keeps running, and you can try again.";
            self.handles.session.tell(Notice::problem(why));
        }
    }
}
