//! The page's role in a class: its followers, or the host that it follows.

use std::rc::Rc;

use kvorum_hub_protocol::{Command, HostView, OfferedRun};
use yew::Callback;

use crate::app::state::saved_run::SavedRun;
use crate::class::host::Host;
use crate::class::host_focus::{HostFocus, HostFocusHandle};
use crate::class::participant::{Participant, ParticipantView};
use crate::class::second_window::SecondWindow;
use crate::class::{ClassEvent, ClassIntent, ClassRole};
use crate::state::handles::Handles;

pub(crate) struct ClassState {
    host: Option<Rc<Host>>,
    participant: Option<Participant>,
    second_window: SecondWindow,
    focus: HostFocusHandle,
}

impl ClassState {
    /// `resumes` is set if the page continues a lesson or a challenge after a reload; its run then becomes the class's.
    pub(crate) fn start(
        role: ClassRole,
        handles: &Handles,
        saved_run: &SavedRun,
        on_event: &Callback<ClassEvent>,
        resumes: bool,
    ) -> Self {
        let focus = HostFocusHandle::new(handles.pointer.clone());
        let session = || handles.session.clone();
        let (mut host, mut participant) = (None, None);
        match (role, saved_run.host_callbacks()) {
            (ClassRole::Host { token, is_back }, Some(host_callbacks)) => {
                let brings = match is_back {
                    _ if resumes => OfferedRun::Run,
                    // The class has continued while the host was away.
                    true => OfferedRun::Nothing,
                    false => saved_run.brings(),
                };
                let offer = (brings, token);
                let started =
                    Host::start(session(), offer, host_callbacks, focus.clone(), on_event.clone());
                host = Some(Rc::new(started));
            }
            (ClassRole::Participant(target), _) => {
                participant = Some(Participant::start(session(), target, on_event.clone()));
            }
            (ClassRole::Alone | ClassRole::Host { .. }, _) => {}
        }
        let class = {
            let host = host.clone();
            Rc::new(move || Some(host.as_ref()?.class()?.class.clone()))
        };
        let second_window = SecondWindow::new(
            participant.is_some(),
            session(),
            focus.clone(),
            class,
            on_event.clone(),
        );
        Self { host, participant, second_window, focus }
    }

    /// Whether a class or a second window follows this page.
    pub(crate) fn is_watched(&self) -> bool {
        self.hosted().is_some() || self.has_second_window()
    }

    /// Publishes the user's current view to the followers.
    pub(crate) fn publish_focus(&self, look: HostFocus) {
        self.focus.set(look);
    }

    /// The class, if this page hosts one.
    pub(crate) fn hosted(&self) -> Option<Rc<HostView>> {
        self.host.as_ref()?.class()
    }

    pub(crate) fn participant(&self) -> Option<Rc<ParticipantView>> {
        self.participant.as_ref().map(Participant::view)
    }

    /// Whether this page mirrors another one.
    pub(crate) fn follows(&self) -> bool {
        self.participant().is_some_and(|view| view.follows())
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
        let hosted = self.hosted().map(|class| class.class.names.clone());
        hosted.or_else(|| Some(self.participant()?.class.names.clone())).unwrap_or_default()
    }

    /// Carries out a user action. The caller handles `ClassIntent::Request`.
    pub(crate) fn handle(&self, ask: &ClassIntent) {
        match (ask, &self.participant, &self.host) {
            (ClassIntent::SecondWindow, ..) => self.second_window.open(),
            (ClassIntent::Command(command), _, Some(host)) => host.command(command.clone()),
            (ClassIntent::TakeCopy, Some(participant), _) => participant.take_copy(),
            (ClassIntent::GoBack, Some(participant), _) => participant.go_back(),
            (ClassIntent::Dismiss, Some(participant), _) => participant.dismiss(),
            (ClassIntent::Answer(choice), Some(participant), _) => participant.answer(*choice),
            (ClassIntent::Rename(name), Some(participant), _) => participant.rename(name),
            _ => {}
        }
    }

    /// Reveals the class's answers to the host's own question, if one is open. Returns whether it did.
    pub(crate) fn reveal_answers(&self) -> bool {
        let question = self.hosted().and_then(|hosted| hosted.class.question.clone());
        let is_due = question.is_some_and(|it| !it.is_of_lesson && it.tally.is_none());
        if is_due {
            self.handle(&ClassIntent::Command(Command::Reveal));
        }
        is_due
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
