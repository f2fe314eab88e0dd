//! The page's role in a class: its followers, or the host that it follows.

use std::rc::Rc;

use kvorum_hub_protocol::ClientRequest;
use yew::Callback;

use crate::class::host::Host;
use crate::class::host_focus::{HostFocus, HostFocusHandle};
use crate::class::participant::{Participant, ParticipantView};
use crate::class::second_window::SecondWindow;
use crate::class::{ClassEvent, ClassIntent, FollowTarget};
use crate::model::hub::HubEvent;
use crate::state::handles::Handles;
use crate::state::session::Session;

pub(crate) struct ClassState {
    session: Session,
    pub(crate) host: Host,
    participant: Option<Participant>,
    second_window: SecondWindow,
    /// The user's current view, for the followers.
    pub(crate) focus: HostFocusHandle,
}

impl ClassState {
    pub(crate) fn start(
        followed: Option<FollowTarget>,
        handles: &Handles,
        on_event: &Callback<ClassEvent>,
    ) -> Self {
        let (session, focus) =
            (handles.session.clone(), HostFocusHandle::new(handles.pointer.clone()));
        let participant =
            followed.map(|it| Participant::start(session.clone(), it, on_event.clone()));
        let second_window = SecondWindow::new(
            participant.is_some(),
            session.clone(),
            focus.clone(),
            on_event.clone(),
        );
        Self { session, host: Host::default(), participant, second_window, focus }
    }

    /// Whether a class or a second window follows this page.
    pub(crate) fn is_watched(&self) -> bool {
        self.session.page().hub.class().is_some() || self.has_second_window()
    }

    pub(crate) fn participant(&self) -> Option<Rc<ParticipantView>> {
        self.participant.as_ref().map(Participant::view)
    }

    pub(crate) fn has_second_window(&self) -> bool {
        self.second_window.is_open()
    }

    /// Records the host's current view.
    pub(crate) fn set_host_focus(&self, look: &HostFocus) {
        self.participant.iter().for_each(|it| it.set_host_focus(look));
    }

    /// The participants' names, by client number.
    pub(crate) fn names(&self) -> Vec<(u32, String)> {
        let hosted = self.session.page().hub.class().map(|class| class.class.names.clone());
        hosted.or_else(|| Some(self.participant()?.class.names.clone())).unwrap_or_default()
    }

    /// Carries out a user action. The caller handles `ClassIntent::Request`.
    #[inline(never)]
    pub(crate) fn handle(&self, ask: &ClassIntent) {
        match (ask, &self.participant) {
            (ClassIntent::SecondWindow, _) => self.second_window.open(),
            (ClassIntent::Command(command), _) => {
                self.session.send(HubEvent::Command(command.clone()))
            }
            (ClassIntent::TakeCopy, Some(participant)) => participant.take_copy(),
            (ClassIntent::GoBack, Some(participant)) => participant.go_back(),
            (ClassIntent::Dismiss, Some(participant)) => participant.dismiss(),
            (ClassIntent::Answer(choice), Some(participant)) => participant.answer(*choice),
            (ClassIntent::Rename(name), Some(participant)) => participant.rename(name),
            _ => {}
        }
    }

    pub(crate) fn ask_host(&self, request: &ClientRequest) {
        self.participant.iter().for_each(|participant| participant.ask(request));
    }

    /// Sends a participant's answer, if the class's question has this choice.
    pub(crate) fn answer(&self, choice: usize) {
        let question = self.participant().and_then(|view| view.class.question.clone());
        let count = question.map_or(0, |question| question.choices.len());
        if let Some(choice) = u8::try_from(choice).ok().filter(|_| choice < count) {
            self.handle(&ClassIntent::Answer(choice));
        }
    }
}
