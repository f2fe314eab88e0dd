//! The page while the rest of its program is on its way ([`later`]): placeholders for the rest, and what waits
//! for it.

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

    /// Loads the rest once a leader was elected, or when something of it is asked for.
    pub(super) fn load_the_rest(&mut self) {
        // Closed dialogs have work, too: they open homework, and count the answers of a class.
        self.has_panels |= self.panels.has_dialog()
            || !self.appearance.screen().shows_large_cards()
            || self.handles.session.has_homework()
            || self.in_class.led().is_some();
        let is_stage = self.middle.view_mode().is_stage();
        if self.has_panels || !is_stage || self.snapshot.leader().is_some() {
            later::ask();
        }
    }

    /// Whether the panels and dialogs are rendered. Where there is only the stage to watch, the styles would hide them, and a
    /// phone would stop for half a second when they arrive.
    pub(super) fn shows_panels(&self) -> bool {
        later::is_here() && self.has_panels
    }

    /// Lets a message wait for the rest of the program, if it is about that. Else returns it.
    pub(super) fn unless_awaited(&self, ctx: &Context<Self>, message: Message) -> Option<Message> {
        if !matches!(message, Message::Refresh | Message::Feed | Message::Rest) {
            // All others come from the user, who may open anything.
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

    /// The rest has arrived, or has failed to.
    pub(super) fn rest_has_changed(&self) {
        self.handles.session.go_on_waiting();
        if later::arrival() == Arrival::Failed {
            let why = "A part of the page could not be loaded. The cluster keeps running, and you can try again.";
            self.handles.session.tell(Notice::problem(why));
        }
    }
}
