//! An observed cluster, shown instead of the playground: a real one, or a recording of one.

use std::rc::Rc;

use kvorum_playground::view::{ConsoleKind, Explanation, RequestFacts, Traffic, View};
use kvorum_playground::{Exportable, Input, ViewSource, other_requests, other_traffic};
use kvorum_render::format::sentences::sentence;
use kvorum_sim::cluster::{Action, MessageAction, MessageId, MessageRef};
use kvorum_trace::trace::System;
use kvorum_trace::{
    FromObserver, HELD, HubCommand, Observation, RELEASE_DELAY, Source, begin_twin, trace,
};

use crate::model::layout::main_view::Popup;
use crate::model::notice::Notice;
use crate::model::run::introductions;
use crate::model::run::origin::Origin;
use crate::model::{AppState, Effect};

pub(in crate::model) struct Observed {
    pub(in crate::model) observation: Observation,
    /// Whether the playground is shown beside the real cluster as its twin, and gets the same
    /// requests.
    pub(in crate::model) has_twin: bool,
}

/// The name of the observed engine, and where its events come from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ObservedCluster {
    /// For example `etcd 3.5.1`.
    pub(crate) engine: String,
    pub(crate) source: Source,
    pub(crate) system: System,
}

pub(crate) enum ObservedEvent {
    /// Shows a recording from a file. If a property breaks in it, it opens there.
    Recording(Box<Observation>),
    /// Returns from a recording to the playground.
    Close,
    /// A message of the hub about the real cluster.
    Heard(FromObserver),
    /// The connection to that hub is lost, for this reason, or is back.
    Lost(Option<String>),
    /// Holds a message of the real cluster while the user looks at it, or releases it. It may have
    /// been delivered already.
    Hold(u64, HoldRequest),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HoldRequest {
    /// Held while its card is open.
    WhileOpen,
    /// Held while it is listed, so briefly that the cluster keeps working.
    WhileListed,
    Release,
}

impl AppState {
    pub(crate) fn observation(&self) -> Option<&Observation> {
        let Origin::Observed(observed) = &self.origin else { return None };
        Some(&observed.observation)
    }

    /// The cluster that the page shows: the observed one, or else the playground.
    pub(crate) fn shown(&self) -> &(dyn ViewSource + 'static) {
        self.observation().map_or(&self.playground, |observation| observation)
    }

    /// The shown cluster, for exports as files and pictures.
    pub(crate) fn exported(&self) -> &(dyn Exportable + 'static) {
        self.observation().map_or(&self.playground, |observation| observation)
    }

    /// The latest explanation of what the page shows.
    pub(crate) fn explanation(&self) -> Option<Rc<Explanation>> {
        self.observation().map_or_else(|| self.playground.explanation(), Observation::explanation)
    }

    /// The second stage: a simulated cluster beside a real one, or another branch.
    pub(crate) fn other_view(&self) -> Option<View> {
        match &self.origin {
            Origin::Observed(observed) => observed.has_twin.then(|| self.playground.view()),
            _ => self.playground.other_view(),
        }
    }

    /// The moving parts on the second stage.
    pub(crate) fn other_traffic(&self) -> Option<Traffic> {
        match &self.origin {
            Origin::Observed(observed) => observed.has_twin.then(|| self.playground.traffic()),
            _ => other_traffic(&self.playground),
        }
    }

    /// The latest manual requests on the second stage.
    pub(crate) fn other_requests(&self) -> Vec<RequestFacts> {
        match &self.origin {
            Origin::Observed(_) => self.playground.request_facts(),
            _ => other_requests(&self.playground),
        }
    }

    pub(crate) fn observed(&self) -> Option<ObservedCluster> {
        let observation = self.observation()?;
        let gone = if observation.is_lost() { ", disconnected" } else { "" };
        let engine = format!("{}{gone}", observation.engine());
        Some(ObservedCluster { engine, source: observation.source(), system: observation.system() })
    }

    /// Whether the page shows a live cluster, which keeps running while the page is paused.
    pub(crate) fn is_live(&self) -> bool {
        self.observation().is_some_and(|observation| observation.source() == Source::Live)
    }

    pub(in crate::model) fn observe_live(&mut self) {
        self.observe(Observation::new(Source::Live));
    }

    fn observe(&mut self, observation: Observation) {
        self.origin = Origin::Observed(Box::new(Observed { observation, has_twin: false }));
    }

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
        // A fast message would be delivered before the next frame could list it.
        let is_listing = self.main_view.opened == Some(Popup::Messages);
        match &event {
            ObservedEvent::Hold(..) => {}
            ObservedEvent::Heard(_) if !is_listing => {}
            _ => self.emit(Effect::Render),
        }
        match (event, &mut self.origin) {
            (ObservedEvent::Recording(mut recording), _) => {
                let notice = introductions::of_recording(&mut recording);
                self.emit(Effect::UnlinkTrace);
                self.show_recording(*recording, notice);
            }
            (ObservedEvent::Close, _) => self.close_recording(),
            (event, Origin::Observed(observed)) => {
                let observation = &mut observed.observation;
                match event {
                    ObservedEvent::Heard(message) => {
                        if let Err(why) = hear(observation, message) {
                            self.show_error(&why);
                        }
                    }
                    ObservedEvent::Lost(why) if why.is_some() != observation.is_lost() => {
                        observation.set_lost(why.is_some());
                        self.notice = why.map(Notice::problem);
                    }
                    ObservedEvent::Hold(message, hold) => {
                        let command = hold_command(observation, message, hold);
                        self.emit(Effect::ToCluster(command));
                    }
                    _ => {}
                }
            }
            _ => {}
        }
    }

    pub(in crate::model) fn close_recording(&mut self) {
        if self.observation().is_some() {
            self.origin = Origin::Own;
            self.emit(Effect::UnlinkTrace);
        }
    }

    /// Starts a simulated twin beside the real cluster, if there is none yet.
    pub(in crate::model) fn begin_twin(&mut self) {
        if self.is_live()
            && let Origin::Observed(observed) = &mut self.origin
            && !observed.has_twin
        {
            observed.has_twin = true;
            begin_twin(&mut self.playground, &observed.observation.view());
        }
    }

    /// Applies an input to the observed cluster. Returns `None` if the input is for the playground
    /// instead.
    pub(in crate::model) fn apply_to_observed(
        &mut self,
        input: &Input,
    ) -> Option<Result<(), String>> {
        if !self.is_live() && matches!(input, Input::Open(_) | Input::Restart { .. }) {
            self.close_recording();
        }
        let Origin::Observed(observed) = &mut self.origin else { return None };
        let command = match observed.observation.apply(input.clone()) {
            Ok(command) => command,
            Err(why) => return Some(Err(sentence(&why))),
        };
        if command.is_some() && observed.has_twin {
            // If the twin refuses the input, that is no error of the real cluster.
            let _ = self.playground.apply(input.clone());
        }
        if let Some(command) = command {
            self.emit(Effect::ToCluster(command));
        }
        Some(Ok(()))
    }
}

fn hear(observation: &mut Observation, message: FromObserver) -> Result<(), String> {
    match message {
        FromObserver::Trace(text) => {
            observation.hear(trace::read(&text).map_err(|why| why.to_string())?);
        }
        FromObserver::Printed { text, is_problem } => {
            let kind = if is_problem { ConsoleKind::Error } else { ConsoleKind::Output };
            observation.prints(kind, text);
        }
        FromObserver::Refused(why) => return Err(why),
    }
    Ok(())
}

fn hold_command(observation: &Observation, message: u64, hold: HoldRequest) -> HubCommand {
    let handling = MessageAction::Delay(match hold {
        HoldRequest::WhileOpen => HELD,
        HoldRequest::WhileListed => observation.glance(),
        HoldRequest::Release => RELEASE_DELAY,
    });
    let which = MessageRef::Numbered(MessageId(message));
    HubCommand::Try(Action::Mail { which, handling }.to_string())
}
