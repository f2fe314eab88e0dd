//! The page's role in a class: its followers, or the host that it follows.

use std::rc::Rc;

use kvorum_hub_protocol::{Brings, HostView};
use yew::Callback;

use crate::app::state::kept_run::KeptRun;
use crate::class::host::Host;
use crate::class::looking::{Look, Looking};
use crate::class::participant::{Participant, ParticipantView};
use crate::class::second_window::SecondWindow;
use crate::class::{ClassAsk, ClassNews, Part};
use crate::state::handles::Handles;

pub(crate) struct InClass {
    host: Option<Rc<Host>>,
    participant: Option<Participant>,
    second_window: SecondWindow,
    looking: Looking,
}

impl InClass {
    /// `resumes` is set if the page continues a lesson or a challenge after a reload; its run then becomes the class's.
    pub(crate) fn start(
        part: Part,
        handles: &Handles,
        kept_run: &KeptRun,
        on_news: &Callback<ClassNews>,
        resumes: bool,
    ) -> Self {
        let looking = Looking::new(handles.pointer.clone());
        let session = || handles.session.clone();
        let (mut host, mut participant) = (None, None);
        match (part, kept_run.keeper()) {
            (Part::Host { token, is_back }, Some(keeper)) => {
                let brings = match is_back {
                    _ if resumes => Brings::Run,
                    // The class has continued while the host was away.
                    true => Brings::Nothing,
                    false => kept_run.brings(),
                };
                let offer = (brings, token);
                let started =
                    Host::start(session(), offer, keeper, looking.clone(), on_news.clone());
                host = Some(Rc::new(started));
            }
            (Part::Participant(whom), _) => {
                participant = Some(Participant::start(session(), whom, on_news.clone()));
            }
            (Part::Alone | Part::Host { .. }, _) => {}
        }
        let class = {
            let host = host.clone();
            Rc::new(move || Some(host.as_ref()?.class()?.class.clone()))
        };
        let second_window = SecondWindow::new(
            participant.is_some(),
            session(),
            looking.clone(),
            class,
            on_news.clone(),
        );
        Self { host, participant, second_window, looking }
    }

    /// Whether a class or a second window follows this page.
    pub(crate) fn is_watched(&self) -> bool {
        self.led().is_some() || self.has_second_window()
    }

    /// Publishes the user's current view to the followers.
    pub(crate) fn looks_at(&self, look: Look) {
        self.looking.at(look);
    }

    /// The class, if this page hosts one.
    pub(crate) fn led(&self) -> Option<Rc<HostView>> {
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
    pub(crate) fn host_is_at(&self, look: &Look) {
        self.participant.iter().for_each(|it| it.host_is_at(look));
    }

    /// The participants' names, by client number.
    pub(crate) fn names(&self) -> Vec<(u32, String)> {
        let led = self.led().map(|class| class.class.names.clone());
        led.or_else(|| Some(self.participant()?.class.names.clone())).unwrap_or_default()
    }

    /// Carries out a user action. The caller handles `ClassAsk::Request`.
    pub(crate) fn obey(&self, ask: &ClassAsk) {
        match (ask, &self.participant, &self.host) {
            (ClassAsk::SecondWindow, ..) => self.second_window.open(),
            (ClassAsk::Command(command), _, Some(host)) => host.command(command.clone()),
            (ClassAsk::TakeCopy, Some(participant), _) => participant.take_copy(),
            (ClassAsk::GoBack, Some(participant), _) => participant.go_back(),
            (ClassAsk::Dismiss, Some(participant), _) => participant.dismiss(),
            (ClassAsk::Answer(choice), Some(participant), _) => participant.answer(*choice),
            (ClassAsk::Rename(name), Some(participant), _) => participant.rename(name),
            _ => {}
        }
    }
}
