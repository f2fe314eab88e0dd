//! The callbacks for user actions.
//!
//! Each is created once, with the page: a callback equals only itself, so a new one would change a component's
//! properties and render it again.

use kvorum_raft::NodeId;
use yew::prelude::{Callback, Context};

use crate::app::state::appearance::AppearanceMessage;
use crate::app::{App, Message};
use crate::class::ClassIntent;
use crate::runs::files;
use crate::stage::props::StageCallbacks;
use crate::state::guide_request::GuideRequest;
use crate::state::homework::Homework;
use crate::state::keys::Shortcut;
use crate::state::page::middle::{MiddleMessage, Popup, ViewMode};
use crate::state::page::panels::{Dialog, PanelMessage, Sheet, Tab};
use crate::state::page::timeline::TimelineMessage;
use crate::state::screen::Mode;
use crate::state::session::Session;

/// Each dialog has its own close callback, because the close event comes late, when another dialog may already be open.
const DIALOGS: [Dialog; 11] = [
    Dialog::Help,
    Dialog::Lessons,
    Dialog::Explore,
    Dialog::Protocols,
    Dialog::New,
    Dialog::Share,
    Dialog::Runs,
    Dialog::Commands,
    Dialog::Settings,
    Dialog::Class,
    Dialog::Talk,
];

/// One callback for each user action.
pub(super) struct Callbacks {
    pub(super) ask: Callback<GuideRequest>,
    pub(super) ask_class: Callback<ClassIntent>,
    pub(super) begun: Callback<()>,
    /// Closes the dialog that is open.
    pub(super) close: Callback<()>,
    /// The close callback for each of [`DIALOGS`].
    closed: [Callback<()>; DIALOGS.len()],
    pub(super) counterexample: Callback<usize>,
    pub(super) help: Callback<()>,
    pub(super) homework_closed: Callback<Homework>,
    pub(super) inspect: Callback<NodeId>,
    pub(super) key: Callback<Shortcut>,
    pub(super) messages: Callback<()>,
    pub(super) mode: Callback<Mode>,
    pub(super) new: Callback<()>,
    pub(super) on_stage: StageCallbacks,
    pub(super) preferred: Callback<()>,
    pub(super) runs: Callback<()>,
    pub(super) why: Callback<()>,
    pub(super) close_request: Callback<()>,
    pub(super) save: Callback<()>,
    pub(super) share: Callback<()>,
    pub(super) sheet: Callback<Sheet>,
    pub(super) show_sheet: Callback<Sheet>,
    pub(super) view_mode: Callback<ViewMode>,
    pub(super) stage: Callback<()>,
    pub(super) tab: Callback<Tab>,
    pub(super) timeline: Callback<TimelineMessage>,
}

impl Callbacks {
    /// Every callback sends a message to the root component, except `save`, which saves the run as a file.
    pub(super) fn new(ctx: &Context<App>, session: &Session) -> Self {
        let link = ctx.link();
        let save = {
            let session = session.clone();
            Callback::from(move |()| files::save(&session, &session.look().title()))
        };
        let dialog =
            |dialog| link.callback(move |()| Message::Panels(PanelMessage::OpenDialog(dialog)));
        let view = |view_mode| Message::Middle(MiddleMessage::View(view_mode));
        let open = |opened| Message::Middle(MiddleMessage::Open(opened));
        let inspect = link.callback(|node| Message::Panels(PanelMessage::Inspect(node)));
        Self {
            ask: link.callback(Message::Guide),
            ask_class: link.callback(Message::AskClass),
            begun: link.callback(|()| Message::Begun),
            close: link.callback(|()| Message::Panels(PanelMessage::CloseDialog)),
            closed: DIALOGS.map(|dialog| {
                link.callback(move |()| Message::Panels(PanelMessage::DialogClosed(dialog)))
            }),
            counterexample: link.callback(Message::Counterexample),
            help: dialog(Dialog::Help),
            homework_closed: link.callback(|homework| {
                Message::Panels(PanelMessage::DialogClosed(Dialog::Homework(homework)))
            }),
            inspect: inspect.clone(),
            key: link.callback(Message::Key),
            messages: link.callback(move |()| open(Some(Popup::Messages))),
            mode: link.callback(|mode| Message::Appearance(AppearanceMessage::Mode(mode))),
            new: dialog(Dialog::New),
            on_stage: StageCallbacks {
                on_inspect: inspect,
                on_open: link.callback(open),
                on_request: link.callback(|()| Message::Key(Shortcut::Key)),
                on_note: link
                    .callback(|note: String| Message::Middle(MiddleMessage::Note(note.into()))),
            },
            preferred: link.callback(|()| Message::Appearance(AppearanceMessage::Preferred)),
            runs: dialog(Dialog::Runs),
            save,
            why: link.callback(|()| Message::Why),
            close_request: link
                .callback(|()| Message::Panels(PanelMessage::CloseSheet(Sheet::Request))),
            share: dialog(Dialog::Share),
            sheet: link.callback(|sheet| Message::Panels(PanelMessage::ToggleSheet(sheet))),
            show_sheet: link.callback(|sheet| Message::Panels(PanelMessage::ShowSheet(sheet))),
            view_mode: link.callback(view),
            stage: link.callback(move |()| view(ViewMode::Stage)),
            tab: link.callback(|tab| Message::Panels(PanelMessage::SelectTab(tab))),
            timeline: link.callback(Message::Timeline),
        }
    }

    /// The callback that reports that this dialog was closed.
    pub(super) fn closed(&self, dialog: Dialog) -> Callback<()> {
        let place = DIALOGS.iter().position(|of| *of == dialog);
        place.map_or_else(|| self.close.clone(), |place| self.closed[place].clone())
    }
}
