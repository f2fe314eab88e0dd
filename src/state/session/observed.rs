//! A cluster that is not the page's own, in the place of the playground: a real one, or the recording of one.

use std::cell::Ref;

use kvorum_playground::view::{ConsoleKind, Motion, View};
use kvorum_playground::{Input, ViewSource};
use kvorum_render::format::sentences::sentence;
use kvorum_sim::cluster::{Action, Handling, MessageId, Which};
use kvorum_trace::trace::System;
use kvorum_trace::{
    FromObserver, HELD, LET_GO, Observation, Order, Source, TRACE_MARK, begin_twin, trace,
};
use yew::Callback;

use crate::browser::page;
use crate::state::notice::Notice;
use crate::state::session::Session;

/// The name of the observed engine, and where its events come from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Observed {
    /// `etcd 3.5.1`.
    pub(crate) engine: String,
    pub(crate) source: Source,
    pub(crate) system: System,
}

/// Whether a message of a real cluster is held.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Hold {
    /// Its card is open.
    Read,
    /// It is in a list, for so short a time that its cluster goes on.
    Listed,
    No,
}

impl Session {
    /// What the page shows: the playground, or what is observed.
    pub(crate) fn shown(&self) -> Ref<'_, dyn ViewSource> {
        match Ref::filter_map(self.0.observation.borrow(), Option::as_ref) {
            Ok(observation) => Ref::map(observation, |it| it as &dyn ViewSource),
            Err(_) => Ref::map(self.look(), |it| it as &dyn ViewSource),
        }
    }

    /// Shows this instead of the playground; `None` to show that again.
    pub(crate) fn observe(&self, observation: Option<Observation>) {
        if observation.is_none() {
            // A reload must not bring it back.
            page::take_fragment(TRACE_MARK);
        }
        *self.0.observation.borrow_mut() = observation;
        self.0.has_twin.set(false);
        self.tell_change();
    }

    /// Lets a simulated cluster begin beside the real one, if there is none yet.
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

    /// What is observed, if anything is.
    pub(crate) fn observed(&self) -> Option<Observed> {
        let observation = self.0.observation.borrow();
        let observation = observation.as_ref()?;
        let gone = if observation.is_lost() { ", disconnected" } else { "" };
        let engine = format!("{}{gone}", observation.engine());
        Some(Observed { engine, source: observation.source(), system: observation.system() })
    }

    /// Whether a real cluster is shown, which does not wait for anybody.
    pub(crate) fn is_live(&self) -> bool {
        self.0.observation.borrow().as_ref().is_some_and(|it| it.source() == Source::Live)
    }

    /// All that was observed, as the text of a file.
    pub(crate) fn trace(&self) -> Option<String> {
        self.0.observation.borrow().as_ref().map(Observation::text)
    }

    /// Sets the callback that passes on what is to be done to a real cluster.
    pub(crate) fn on_order(&self, order: Callback<Order>) {
        *self.0.listeners.order.borrow_mut() = order;
    }

    /// The hub tells something of the real cluster.
    pub(crate) fn hear(&self, told: FromObserver) {
        match told {
            FromObserver::Trace(text) => match trace::read(&text) {
                Ok(events) => self.with_observation(|observation| observation.hear(events)),
                Err(why) => self.tell(Notice::problem(sentence(&why.to_string()))),
            },
            FromObserver::Printed { text, is_problem } => {
                let kind = if is_problem { ConsoleKind::Error } else { ConsoleKind::Output };
                self.with_observation(|observation| observation.prints(kind, text));
            }
            FromObserver::Refused(why) => self.tell(Notice::problem(sentence(&why))),
        }
        if self.0.is_catching.get() {
            self.tell_change();
        }
    }

    /// While this is set, news of the hub are a change at once: a fast message has arrived before the page's next look.
    pub(crate) fn set_catching(&self, is_catching: bool) {
        self.0.is_catching.set(is_catching);
    }

    /// The hub is gone, or is there again.
    pub(crate) fn set_lost(&self, is_lost: bool) {
        self.with_observation(|observation| observation.set_lost(is_lost));
        self.tell_change();
    }

    fn with_observation(&self, change: impl FnOnce(&mut Observation)) {
        if let Some(observation) = self.0.observation.borrow_mut().as_mut() {
            change(observation);
        }
    }

    /// Holds a message of a real cluster while somebody looks at it, or resumes it. It may be there already.
    pub(crate) fn hold(&self, message: u64, hold: Hold) {
        let glance = || self.0.observation.borrow().as_ref().map_or(LET_GO, Observation::glance);
        let handling = Handling::Delay(match hold {
            Hold::Read => HELD,
            Hold::Listed => glance(),
            Hold::No => LET_GO,
        });
        let which = Which::Numbered(MessageId(message));
        self.pass_on(Order::Try(Action::Mail { which, handling }.to_string()));
    }

    fn pass_on(&self, order: Order) {
        let passing = self.0.listeners.order.borrow().clone();
        passing.emit(order);
    }

    /// Does an input to what is observed; `None` where that is not what it is about.
    pub(super) fn apply_to_observed(&self, input: &Input) -> Option<Result<(), String>> {
        let is_file = !self.is_live();
        let begins = matches!(input, Input::Open(_) | Input::Restart { .. });
        if is_file && begins {
            // Another run takes the place of a recording.
            if self.0.observation.take().is_some() {
                page::take_fragment(TRACE_MARK);
            }
            return None;
        }
        let applied = self.0.observation.borrow_mut().as_mut()?.apply(input.clone());
        Some(match applied {
            Ok(order) => {
                if order.is_some() && self.0.has_twin.get() {
                    // It answers for itself: that it can't do something is no problem of the real one.
                    let _ = self.0.playground.borrow_mut().apply(input.clone());
                }
                order.into_iter().for_each(|order| self.pass_on(order));
                Ok(())
            }
            Err(why) => Err(sentence(&why)),
        })
    }
}
