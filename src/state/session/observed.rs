//! An observed cluster, shown instead of the playground: a real one, or a recording of one.

use std::cell::Ref;
use std::rc::Rc;

use kvorum_playground::view::{ConsoleKind, Explanation, Motion, View};
use kvorum_playground::{Exportable, Input, ViewSource};
use kvorum_render::format::sentences::sentence;
use kvorum_sim::cluster::{Action, MessageAction, MessageId, MessageRef};
use kvorum_trace::trace::System;
use kvorum_trace::{
    FromObserver, HELD, HubCommand, Observation, RELEASE_DELAY, Source, TRACE_MARK, begin_twin,
    trace,
};
use yew::Callback;

use crate::browser::download::download;
use crate::browser::page;
use crate::state::notice::Notice;
use crate::state::session::{Session, recording};

/// The name of the observed engine, and where its events come from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ObservedCluster {
    /// For example `etcd 3.5.1`.
    pub(crate) engine: String,
    pub(crate) source: Source,
    pub(crate) system: System,
}

/// Whether a message of a real cluster is held.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Hold {
    /// Held while its card is open.
    Read,
    /// Held while it is listed, so briefly that the cluster keeps working.
    Listed,
    No,
}

impl Session {
    /// The cluster that the page shows: the observed one, or else the playground.
    pub(crate) fn shown(&self) -> Ref<'_, dyn ViewSource> {
        match Ref::filter_map(self.0.observation.borrow(), Option::as_ref) {
            Ok(observation) => Ref::map(observation, |it| it as &dyn ViewSource),
            Err(_) => Ref::map(self.look(), |it| it as &dyn ViewSource),
        }
    }

    /// The shown cluster, for exports as files and pictures.
    pub(crate) fn exported(&self) -> Ref<'_, dyn Exportable> {
        match Ref::filter_map(self.0.observation.borrow(), Option::as_ref) {
            Ok(observation) => Ref::map(observation, |it| it as &dyn Exportable),
            Err(_) => Ref::map(self.look(), |it| it as &dyn Exportable),
        }
    }

    /// The latest explanation of what the page shows.
    pub(crate) fn explanation(&self) -> Option<Rc<Explanation>> {
        match &*self.0.observation.borrow() {
            Some(observation) => observation.explanation(),
            None => self.look().explanation(),
        }
    }

    /// Shows an observed cluster instead of the playground; `None` returns to the playground.
    pub(crate) fn observe(&self, observation: Option<Observation>) {
        if observation.is_none() {
            // A reload must not bring the recording back.
            page::take_fragment(TRACE_MARK);
        }
        *self.0.observation.borrow_mut() = observation;
        self.0.has_twin.set(false);
        self.notify_change();
    }

    /// Shows a recording from a file. If a property breaks in it, it opens there.
    pub(crate) fn open_recording(&self, mut recording: Observation) {
        let notice = recording::introduce_file(&mut recording);
        // A reload must not bring back the recording that this one replaces.
        page::take_fragment(TRACE_MARK);
        self.show_recording(recording, notice);
    }

    /// Shows the recording in a link, at the instant that was shared.
    pub(crate) fn open_trace_link(&self, link: &str) {
        match Observation::of_link(link) {
            Ok(recording) => {
                let notice = recording::introduce_link(&recording);
                self.show_recording(recording, Some(notice));
            }
            Err(why) => self.show_error(&why),
        }
    }

    fn show_recording(&self, recording: Observation, notice: Option<Notice>) {
        if self.is_live() {
            let why = "This page shows a real cluster: open the recording on a page with a simulated one, or a link to it in another tab.";
            return self.show_problem(why);
        }
        *self.0.notice.borrow_mut() = notice;
        self.observe(Some(recording));
    }

    /// Starts a simulated twin beside the real cluster, if there is none yet.
    pub(crate) fn begin_twin(&self) {
        if self.is_live() && !self.0.has_twin.replace(true) {
            let real = self.view();
            begin_twin(&mut self.0.playground.borrow_mut(), &real);
        }
    }

    /// The second stage: a simulated cluster beside a real one, or another branch.
    pub(crate) fn other_view(&self) -> Option<View> {
        match self.0.observation.borrow().is_some() {
            true => self.0.has_twin.get().then(|| self.look().view()),
            false => self.look().other_view(),
        }
    }

    /// The moving parts on the second stage: those of the simulated twin or of the other branch.
    pub(crate) fn other_motion(&self) -> Option<Motion> {
        match self.0.observation.borrow().is_some() {
            true => self.0.has_twin.get().then(|| self.look().motion()),
            false => self.look().other_motion(),
        }
    }

    /// Describes the observed cluster, if there is one.
    pub(crate) fn observed(&self) -> Option<ObservedCluster> {
        let observation = self.0.observation.borrow();
        let observation = observation.as_ref()?;
        let gone = if observation.is_lost() { ", disconnected" } else { "" };
        let engine = format!("{}{gone}", observation.engine());
        Some(ObservedCluster { engine, source: observation.source(), system: observation.system() })
    }

    /// Whether the page shows a live cluster, which keeps running while the page is paused.
    pub(crate) fn is_live(&self) -> bool {
        self.0.observation.borrow().as_ref().is_some_and(|it| it.source() == Source::Live)
    }

    /// Downloads the observed trace as a file.
    pub(crate) fn save_recording(&self) {
        let name = format!("{}.trace", self.exported().title().replace([' ', '/'], "-"));
        let trace = self.0.observation.borrow().as_ref().map(Observation::text);
        trace.iter().for_each(|text| download(&name, text));
    }

    /// The fragment of a link to the observed trace, unless it is too long for a link.
    pub(crate) fn trace_fragment(&self) -> Option<String> {
        self.0.observation.borrow().as_ref()?.to_fragment()
    }

    /// Sets the callback that sends commands to the real cluster.
    pub(crate) fn on_command(&self, command: Callback<HubCommand>) {
        self.0.listeners.command.set(command);
    }

    /// Handles a message from the hub about the real cluster.
    pub(crate) fn hear(&self, message: FromObserver) {
        match message {
            FromObserver::Trace(text) => match trace::read(&text) {
                Ok(events) => self.with_observation(|observation| observation.hear(events)),
                Err(why) => self.show_error(&why),
            },
            FromObserver::Printed { text, is_problem } => {
                let kind = if is_problem { ConsoleKind::Error } else { ConsoleKind::Output };
                self.with_observation(|observation| observation.prints(kind, text));
            }
            FromObserver::Refused(why) => self.show_error(&why),
        }
        if self.0.is_catching.get() {
            self.notify_change();
        }
    }

    /// While this is set, every hub message notifies the listener at once: a fast message would be delivered before the
    /// next render.
    pub(crate) fn set_catching(&self, is_catching: bool) {
        self.0.is_catching.set(is_catching);
    }

    /// Sets whether the connection to the hub is lost.
    pub(crate) fn set_lost(&self, is_lost: bool) {
        self.with_observation(|observation| observation.set_lost(is_lost));
        self.notify_change();
    }

    fn with_observation(&self, change: impl FnOnce(&mut Observation)) {
        if let Some(observation) = self.0.observation.borrow_mut().as_mut() {
            change(observation);
        }
    }

    /// Holds a real cluster's message while the user looks at it, or releases it. It may have been delivered already.
    pub(crate) fn hold(&self, message: u64, hold: Hold) {
        let glance =
            || self.0.observation.borrow().as_ref().map_or(RELEASE_DELAY, Observation::glance);
        let handling = MessageAction::Delay(match hold {
            Hold::Read => HELD,
            Hold::Listed => glance(),
            Hold::No => RELEASE_DELAY,
        });
        let which = MessageRef::Numbered(MessageId(message));
        let command = HubCommand::Try(Action::Mail { which, handling }.to_string());
        self.0.listeners.command.emit(command);
    }

    /// Applies an input to the observed cluster. Returns `None` if the input is for the playground instead.
    pub(super) fn apply_to_observed(&self, input: &Input) -> Option<Result<(), String>> {
        let is_file = !self.is_live();
        let begins = matches!(input, Input::Open(_) | Input::Restart { .. });
        if is_file && begins {
            // The new run replaces the recording.
            if self.0.observation.take().is_some() {
                page::take_fragment(TRACE_MARK);
            }
            return None;
        }
        let applied = self.0.observation.borrow_mut().as_mut()?.apply(input.clone());
        Some(match applied {
            Ok(command) => {
                if command.is_some() && self.0.has_twin.get() {
                    // If the twin refuses the input, that is no error of the real cluster.
                    let _ = self.0.playground.borrow_mut().apply(input.clone());
                }
                command.into_iter().for_each(|command| self.0.listeners.command.emit(command));
                Ok(())
            }
            Err(why) => Err(sentence(&why)),
        })
    }
}
