//! Shows an *observed* cluster in place of the playground. It's either a real cluster that's
//! running now or a recording of one.

mod etcd_consent;

use std::rc::Rc;

use kvorum_playground::view::{ConsoleKind, Explanation, RequestFacts, Traffic, View};
use kvorum_playground::{Exportable, Input, ViewSource};
use kvorum_render::format::sentences::sentence;
use kvorum_sim::cluster::{Action, MessageAction, MessageId, MessageRef};
use kvorum_trace::format::System;
use kvorum_trace::{
    FromObserver, HELD, Observation, RELEASE_DELAY, ServerCommand, Source, begin_twin, format,
};

use crate::model::layout::main_view::Popup;
use crate::model::notice::Notice;
use crate::model::run::introductions;
use crate::model::run::origin::Origin;
use crate::model::{AppState, Effect};

pub(in crate::model) struct Observed {
    pub(in crate::model) observation: Observation,
    /// Whether the playground runs beside the real cluster as a simulated twin that receives the
    /// same requests.
    pub(in crate::model) has_twin: bool,
    /// Whether the user has agreed to change the real cluster from this tab.
    pub(in crate::model) has_consent: bool,
}

/// What kind of system is being observed, and where its events come from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ObservedCluster {
    /// The system's name and version, such as `etcd 3.5.1`.
    pub(crate) engine: String,
    pub(crate) source: Source,
    pub(crate) system: System,
}

impl ObservedCluster {
    /// Suggests a first request, if Kvorum reaches the cluster through its API.
    pub(crate) fn invitation(&self) -> Option<&'static str> {
        match self.system {
            System::Endpoints => {
                Some("Try getting a key. Kvorum has read-only access to this cluster.")
            }
            System::WritableEndpoints => {
                Some("Set or get a key. Your request will go to the real cluster.")
            }
            System::Etcd | System::Program | System::Logs => None,
        }
    }
}

pub(crate) enum ObservedEvent {
    /// Shows a recording from a file. If it violates a property, it opens at the violation.
    Recording(Box<Observation>),
    /// Returns from a recording to the playground.
    Close,
    /// The server sent an update about the real cluster.
    Update(FromObserver),
    /// The connection to the server was lost for this reason. `None` means that it's back.
    ConnectionChanged(Option<String>),
    /// Holds one of the real cluster's messages while the user looks at it, or releases it. The
    /// message may already have been delivered.
    Hold(u64, HoldRequest),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HoldRequest {
    /// Holds the message while its card is open.
    WhileOpen,
    /// Holds the message while it's in a list, but briefly enough that the cluster keeps working.
    WhileListed,
    Release,
}

impl AppState {
    /// The real cluster or recording that's on screen in place of the playground, if any.
    pub(crate) fn observation(&self) -> Option<&Observation> {
        let Origin::Observed(observed) = &self.origin else { return None };
        Some(&observed.observation)
    }

    /// The cluster on screen, which is the playground unless another cluster is being observed.
    pub(crate) fn shown(&self) -> &(dyn ViewSource + 'static) {
        self.observation().map_or(&self.playground, |observation| observation)
    }

    /// The cluster on screen, as a source for exported files and pictures.
    pub(crate) fn exported(&self) -> &(dyn Exportable + 'static) {
        self.observation().map_or(&self.playground, |observation| observation)
    }

    /// The latest explanation for the cluster on screen.
    pub(crate) fn explanation(&self) -> Option<Rc<Explanation>> {
        self.observation().map_or_else(|| self.playground.explanation(), Observation::explanation)
    }

    /// The second cluster in a split view. It's either a real cluster's simulated twin or another
    /// branch of the playground.
    pub(crate) fn other_view(&self) -> Option<View> {
        match &self.origin {
            Origin::Observed(observed) => observed.has_twin.then(|| self.playground.view()),
            _ => self.playground.other_view(),
        }
    }

    /// The messages and timers to animate for the second cluster in a split view.
    pub(crate) fn other_traffic(&self) -> Option<Traffic> {
        match &self.origin {
            Origin::Observed(observed) => observed.has_twin.then(|| self.playground.traffic()),
            _ => self.playground.other_traffic(),
        }
    }

    /// The latest manual requests to the second cluster in a split view.
    pub(crate) fn other_requests(&self) -> Vec<RequestFacts> {
        match &self.origin {
            Origin::Observed(_) => self.playground.request_facts(),
            _ => self.playground.other_requests(),
        }
    }

    /// Describes the observed cluster for display, if there is one.
    pub(crate) fn observed(&self) -> Option<ObservedCluster> {
        let observation = self.observation()?;
        let status = if observation.is_lost() { ", disconnected" } else { "" };
        let engine = format!("{}{status}", observation.engine());
        Some(ObservedCluster { engine, source: observation.source(), system: observation.system() })
    }

    /// Whether a live, real cluster is on screen. It keeps running even while playback is paused.
    pub(crate) fn is_live(&self) -> bool {
        self.observation().is_some_and(|observation| observation.source() == Source::Live)
    }

    /// Starts showing the real cluster that the server is running.
    pub(in crate::model) fn observe_live(&mut self) {
        self.observe(Observation::new(Source::Live));
    }

    fn observe(&mut self, observation: Observation) {
        let observed = Observed { observation, has_twin: false, has_consent: false };
        self.origin = Origin::Observed(Box::new(observed));
    }

    /// Shows a recording in place of the playground, along with a notice that introduces it. This
    /// isn't allowed in a tab that's connected to a real cluster.
    pub(in crate::model) fn show_recording(
        &mut self,
        recording: Observation,
        notice: Option<Notice>,
    ) {
        if self.is_live() {
            return self.show_problem(
                "This tab is connected to a real cluster. Open the recording in a tab with a \
                 simulated cluster, or open its link in a new tab.",
            );
        }

        self.notice = notice;
        self.observe(recording);
    }

    #[inline(never)]
    pub(in crate::model) fn on_observed_event(&mut self, event: ObservedEvent) {
        // Updates from the cluster are too frequent to render each one, unless the list of messages
        // is open. There, a fast message could be delivered before the next frame had listed it.
        let needs_render = match &event {
            ObservedEvent::Update(_) => self.main_view.popup == Some(Popup::Messages),
            ObservedEvent::Hold(..) => false,
            ObservedEvent::Recording(_)
            | ObservedEvent::Close
            | ObservedEvent::ConnectionChanged(_) => true,
        };
        if needs_render {
            self.emit(Effect::Render);
        }

        match event {
            ObservedEvent::Recording(mut recording) => {
                let notice = introductions::for_recording_file(&mut recording);
                self.emit(Effect::UnlinkTrace);
                self.show_recording(*recording, notice);
            }
            ObservedEvent::Close => self.close_recording(),
            ObservedEvent::Update(update) => {
                if let Some(observation) = self.observation_mut()
                    && let Err(error) = apply_update(observation, update)
                {
                    self.show_error(&error);
                }
            }
            ObservedEvent::ConnectionChanged(reason) => self.on_observed_connection_change(reason),
            ObservedEvent::Hold(message_id, request) => {
                if let Some(observation) = self.observation() {
                    let command = hold_command(observation, message_id, request);
                    self.emit(Effect::ToCluster(command));
                }
            }
        }
    }

    fn observation_mut(&mut self) -> Option<&mut Observation> {
        let Origin::Observed(observed) = &mut self.origin else { return None };
        Some(&mut observed.observation)
    }

    /// Shows `error` when the connection to the real cluster is lost, and clears it when the
    /// connection is back. Repeated reports are ignored, so a dismissed notice doesn't reappear.
    fn on_observed_connection_change(&mut self, error: Option<String>) {
        let Some(observation) = self.observation_mut() else { return };
        let is_lost = error.is_some();
        if is_lost != observation.is_lost() {
            observation.set_lost(is_lost);
            self.notice = error.map(Notice::problem);
        }
    }

    /// Returns to the playground if a recording is on screen.
    pub(in crate::model) fn close_recording(&mut self) {
        if self.observation().is_some() {
            self.origin = Origin::Own;
            self.emit(Effect::UnlinkTrace);
        }
    }

    /// Starts a simulated twin beside the real cluster, unless there already is one.
    pub(in crate::model) fn begin_twin(&mut self) {
        if self.is_live()
            && let Origin::Observed(observed) = &mut self.origin
            && !observed.has_twin
        {
            observed.has_twin = true;
            begin_twin(&mut self.playground, &observed.observation.view());
        }
    }

    /// Applies an input to the observed cluster. Returns `None` if the input should go to the
    /// playground instead.
    pub(in crate::model) fn apply_to_observed(
        &mut self,
        input: &Input,
    ) -> Option<Result<(), String>> {
        // Opening or starting another run replaces a recording, but never a live cluster.
        if !self.is_live() && matches!(input, Input::Open(_) | Input::Restart { .. }) {
            self.close_recording();
        }

        let Origin::Observed(observed) = &mut self.origin else { return None };
        let command = match observed.observation.apply(input.clone()) {
            Ok(command) => command,
            Err(error) => return Some(Err(sentence(&error))),
        };

        // Inputs that only affect playback don't produce a command.
        if let Some(command) = command {
            if observed.has_twin {
                // The real cluster should get the input even if its twin rejects it.
                let _ = self.playground.apply(input.clone());
            }
            self.emit(Effect::ToCluster(command));
        }
        Some(Ok(()))
    }
}

/// Adds the server's latest trace events or console output to an observation. Fails if the trace
/// is malformed or the server rejected a command.
fn apply_update(observation: &mut Observation, update: FromObserver) -> Result<(), String> {
    match update {
        FromObserver::Trace(text) => {
            let events = format::read(&text).map_err(|error| error.to_string())?;
            observation.hear(events);
        }
        FromObserver::Printed { text, is_problem } => {
            let kind = if is_problem { ConsoleKind::Error } else { ConsoleKind::Output };
            observation.prints(kind, text);
        }
        FromObserver::RealClients(clients) => observation.report_real_clients(clients),
        FromObserver::Refused(reason) => return Err(reason),
    }
    Ok(())
}

/// Builds the command that holds or releases a real cluster's message by changing its delay.
fn hold_command(observation: &Observation, message_id: u64, request: HoldRequest) -> ServerCommand {
    let delay = match request {
        HoldRequest::WhileOpen => HELD,
        HoldRequest::WhileListed => observation.glance(),
        HoldRequest::Release => RELEASE_DELAY,
    };
    let action = Action::Message {
        which: MessageRef::Numbered(MessageId(message_id)),
        handling: MessageAction::Delay(delay),
    };

    // The message may already have been delivered, which `Try` doesn't treat as an error.
    ServerCommand::Try(action.to_string())
}
