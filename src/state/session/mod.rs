//! The state that all parts of the page share: the playground, its lesson or challenge, the last notice, and the
//! callbacks that run when it changes.
//!
//! It is a handle rather than a Yew state: a state held by a long-lived closure would keep every past view alive. It
//! deliberately holds no view; [`crate::app::App`] makes those.

mod activity;
mod inbox;
mod listener;
mod missing_modules;
pub(crate) mod observed;
mod programs;
mod recording;
mod shared_run;

use std::cell::{Cell, Ref, RefCell};
use std::fmt::Display;
use std::rc::Rc;

use kvorum_course::{CourseFile, Preparation};
use kvorum_determinism::time::{RealTime, Time};
use kvorum_hub_protocol::{ClientRequest, LabStatus, LiveRequest};
use kvorum_playground::view::{MessageEnd, Motion, View};
use kvorum_playground::{
    Archive, Input, OutsideAnswer, Playground, Problem, RunId, Ticket, ViewSource,
};
use kvorum_raft::NodeId;
use kvorum_render::format::sentences::sentence;
use kvorum_script::CurlAnswer;
use kvorum_sim::cluster::{Action, Operation};
use kvorum_trace::{HubCommand, Observation};
use yew::Callback;

use crate::browser::deferred;
use crate::state::notice::Notice;
use crate::state::rc_by_pointer::RcByPointer;
use activity::Activity;
use inbox::Inbox;
use listener::Listener;
use missing_modules::MissingModules;
use programs::Programs;
use shared_run::SharedRun;

/// A handle to the playground; clones share it.
#[derive(Clone, PartialEq)]
pub(crate) struct Session(RcByPointer<Shared>);

struct Shared {
    playground: RefCell<Playground>,
    listeners: Listeners,
    notice: RefCell<Option<Notice>>,
    activity: RefCell<Option<Activity>>,
    own_client: Cell<Option<u32>>,
    /// An observed cluster, which is shown instead of the playground.
    observation: RefCell<Option<Observation>>,
    /// Whether the page waits for a message of a real cluster, to hold it.
    is_catching: Cell<bool>,
    /// Whether the playground is shown beside the real cluster as its twin, and gets the same requests.
    has_twin: Cell<bool>,
    /// A shared run, from when it starts to open until it is introduced.
    shared: Cell<Option<SharedRun>>,
    /// A challenge whose setup is still being played.
    preparation: RefCell<Option<Preparation>>,
    /// Inputs that wait for the deferred module, the engine or the tab's saved run, and those queued behind them.
    pending: RefCell<Vec<Input>>,
    /// Whether the tab's saved run is being loaded. Actions wait, so that they apply to that run.
    expects_run: Cell<bool>,
    programs: Programs,
    modules: MissingModules,
    /// The lab that the page's server builds. `None` if there is none, or the server can't be reached.
    lab: RefCell<Option<LabStatus>>,
    /// Whether that server's first answer is yet to come.
    awaits_lab: Cell<bool>,
    inbox: Inbox,
}

#[derive(Default)]
struct Listeners {
    changed: Rc<Listener<()>>,
    leaving: Listener<()>,
    file: Listener<CourseFile>,
    request: Listener<ClientRequest>,
    command: Listener<HubCommand>,
}

impl Session {
    pub(crate) fn new(playground: Playground) -> Self {
        let listeners = Listeners::default();
        Self(RcByPointer::new(Shared {
            playground: RefCell::new(playground),
            inbox: Inbox::new(Rc::clone(&listeners.changed)),
            listeners,
            notice: RefCell::default(),
            activity: RefCell::default(),
            own_client: Cell::default(),
            observation: RefCell::default(),
            is_catching: Cell::default(),
            has_twin: Cell::default(),
            shared: Cell::default(),
            preparation: RefCell::default(),
            pending: RefCell::default(),
            expects_run: Cell::default(),
            programs: Programs::default(),
            modules: MissingModules::default(),
            lab: RefCell::default(),
            awaits_lab: Cell::default(),
        }))
    }

    pub(crate) fn inbox(&self) -> &Inbox {
        &self.0.inbox
    }

    /// Sets the callback that runs when the user has changed something.
    pub(crate) fn on_change(&self, changed: Callback<()>) {
        self.0.listeners.changed.set(changed);
    }

    /// Sets the callback that runs before another run may replace the current one.
    pub(crate) fn on_leave(&self, leaving: Callback<()>) {
        self.0.listeners.leaving.set(leaving);
    }

    /// Sets the callback that begins a lesson or a challenge from a file.
    pub(crate) fn on_file(&self, file: Callback<CourseFile>) {
        self.0.listeners.file.set(file);
    }

    /// Sets the callback that passes a request on to the page whose cluster is shown.
    pub(crate) fn on_request(&self, request: Callback<ClientRequest>) {
        self.0.listeners.request.set(request);
    }

    /// Starts a lesson or a challenge that was opened as a file.
    pub(crate) fn take_file(&self, file: CourseFile) {
        self.0.listeners.file.emit(file);
    }

    /// Notifies the listener that another run may replace the current one.
    pub(crate) fn leave(&self) {
        self.0.listeners.leaving.emit(());
    }

    /// The ids of the run that is shown and of the run that is being opened.
    pub(crate) fn run_ids(&self) -> (RunId, Option<RunId>) {
        (self.look().run_id(), self.look().opening_id())
    }

    /// Shows the user a notice.
    pub(crate) fn show_notice(&self, notice: Notice) {
        *self.0.notice.borrow_mut() = Some(notice);
        self.notify_change();
    }

    pub(crate) fn show_problem(&self, text: impl Into<String>) {
        self.show_notice(Notice::problem(text));
    }

    /// Shows an error as a sentence.
    pub(crate) fn show_error(&self, error: &dyn Display) {
        self.show_problem(sentence(&error.to_string()));
    }

    /// The last notice, until the user has read it.
    pub(crate) fn notice(&self) -> Option<Notice> {
        self.0.notice.borrow().clone()
    }

    /// Dismisses the notice.
    pub(crate) fn forget_notice(&self) {
        *self.0.notice.borrow_mut() = None;
        self.notify_change();
    }

    /// Dismisses the notice if it only explains a refusal, which is stale after another action.
    pub(crate) fn forget_refusal(&self) {
        if self.0.notice.borrow().as_ref().is_some_and(|notice| notice.is_refusal) {
            self.forget_notice();
        }
    }

    fn notify_change(&self) {
        self.0.listeners.changed.emit(());
    }

    /// Applies a user's input and notifies the listener. A refused input changes nothing, and fails with a sentence for
    /// the user.
    pub(crate) fn apply(&self, input: Input) -> Result<(), String> {
        let result = self.apply_quietly(input);
        self.notify_change();
        result
    }

    /// [`Session::apply`] for one action.
    pub(crate) fn act(&self, action: Action) -> Result<(), String> {
        self.apply(Input::Act(action))
    }

    /// Starts to open a shared run. The outcome is reported later.
    pub(crate) fn open_shared(&self, archive: Archive) {
        let start = archive.start;
        let _ = self.apply_quietly(Input::Open(Box::new(archive)));
        self.0.shared.set(self.look().opening_id().map(|id| SharedRun { id, start }));
        self.ask_for_consent();
        self.notify_change();
    }

    /// Shows the introduction, once the shared run is open and has reached its starting point.
    pub(crate) fn introduce_shared(&self) {
        let Some(run) = self.0.shared.get().filter(|run| run.is_open(&self.look())) else { return };
        let notice = run.introduction(&self.look());
        self.0.shared.set(None);
        notice.into_iter().for_each(|notice| self.show_notice(notice));
    }

    /// Like [`Session::apply`], but does not notify the listener: the frame loop notices the change.
    pub(crate) fn apply_quietly(&self, input: Input) -> Result<(), String> {
        let is_early = match deferred::is_loaded() {
            true => self.waits_for_the_engine(&input),
            false => self.waits_for_deferred(&input),
        };
        if is_early || self.waits_for_the_run(&input) {
            self.0.pending.borrow_mut().push(input);
            deferred::load_or_retry();
            return Ok(());
        }
        if matches!(input, Input::Act(_) | Input::Together(_)) {
            // Load the deferred module, which saves the changed run in the browser.
            deferred::ask();
        }
        if let Some(applied) = self.apply_to_observed(&input) {
            return applied;
        }
        if let (Input::Act(Action::Request { operation, via, .. }), true) =
            (&input, self.look().is_mirror())
        {
            return self.forward_request(operation, *via);
        }
        let may_leave = matches!(input, Input::Open(_));
        if may_leave
            || matches!(input, Input::Restart { .. } | Input::Console(_) | Input::Program(_))
        {
            self.leave();
        }
        if may_leave || matches!(input, Input::Restart { .. }) {
            self.0.preparation.take();
        }
        let result = self.0.playground.borrow_mut().apply(input);
        result.map_err(|problem| sentence(&problem.to_string()))
    }

    /// Forwards a request to the page whose cluster this page mirrors. Fails if only that page may send such a request.
    fn forward_request(&self, operation: &Operation, via: Option<NodeId>) -> Result<(), String> {
        let request = ClientRequest::new(operation, via);
        let request = request.ok_or_else(|| sentence(&Problem::IsMirror.to_string()))?;
        self.0.listeners.request.emit(request);
        Ok(())
    }

    /// Whether an input has to wait for the tab's saved run.
    fn waits_for_the_run(&self, input: &Input) -> bool {
        self.0.expects_run.get()
            && matches!(input, Input::Act(_) | Input::Together(_) | Input::Console(_))
    }

    /// Sets whether the tab's saved run is being loaded. When that ends, applies the inputs that waited for it.
    pub(crate) fn expect_run(&self, expects: bool) {
        if self.0.expects_run.replace(expects) && !expects {
            self.apply_waiting_inputs();
            self.notify_change();
        }
    }

    /// Whether the tab's saved run is being loaded.
    pub(crate) fn expects_run(&self) -> bool {
        self.0.expects_run.get()
    }

    /// Whether an input has to wait, because it needs the deferred module or an earlier input is waiting.
    fn waits_for_deferred(&self, input: &Input) -> bool {
        self.is_waiting() || self.needs_deferred(input)
    }

    /// Whether an input needs the deferred module.
    fn needs_deferred(&self, input: &Input) -> bool {
        use Input::{
            Act, Bisect, Branch, Compare, Console, Fork, Mirror, Next, Open, Pin, Previous, Return,
            Seek, SeekEnd, StepBack, Together, Undo, Why,
        };
        match input {
            Bisect(_) | Compare(_) | Console(_) | Mirror(_) | Open(_) | Undo | Why(_) => true,
            // Time travel copies the whole cluster.
            Branch(_) | Fork | Next(_) | Pin(true) | Previous(_) | Return(_) | Seek(_)
            | SeekEnd | StepBack => true,
            // An action in the past starts a new branch.
            Act(_) | Together(_) => {
                let shown = self.shown();
                shown.now() < shown.end()
            }
            _ => false,
        }
    }

    /// Whether any input is waiting.
    pub(crate) fn is_waiting(&self) -> bool {
        !self.0.pending.borrow().is_empty()
    }

    /// Applies the waiting inputs in order, once the deferred module has loaded or failed to load. After a failure,
    /// inputs that need it are dropped, and the user can repeat them.
    pub(crate) fn apply_waiting_inputs(&self) {
        if self.0.expects_run.get() {
            return;
        }
        for input in self.0.pending.take() {
            if (deferred::is_loaded() || !self.needs_deferred(&input))
                && let Err(problem) = self.apply(input)
            {
                self.show_notice(Notice::refusal(problem));
            }
        }
    }

    /// Submits an external request, which the hub has forwarded. Returns the response if it is immediate; otherwise
    /// [`Session::take_outside_answers`] returns it later.
    pub(crate) fn ask_from_outside(
        &self,
        ticket: u64,
        request: &LiveRequest,
    ) -> Option<CurlAnswer> {
        self.with_playground(|activity, playground| {
            if activity.is_some() {
                let why = "a lesson or a challenge is open on the page, and a request from outside would change it: \
                leave it first, then ask again";
                return Some(CurlAnswer::unavailable(why.to_string()));
            }
            request.ask(Ticket(ticket), playground)
        })
    }

    /// The responses to external requests since the last call.
    pub(crate) fn take_outside_answers(&self) -> Vec<OutsideAnswer> {
        self.with_playground(|_, playground| playground.take_outside_answers())
    }

    /// Advances time until every external request has a response.
    pub(crate) fn finish_outside_requests(&self) {
        // Errors of a running script are printed in the console.
        let _ = self.with_playground(|_, playground| playground.finish_outside_requests());
    }

    /// Whether the cluster is playing at the end of its branch, without a lesson or challenge, so that others can take
    /// over.
    pub(crate) fn can_be_left(&self) -> bool {
        self.with_playground(|activity, playground| {
            activity.is_none() && playground.is_playing() && !playground.is_past()
        })
    }

    /// Lets real time pass for the cluster, and then for the lesson or challenge.
    pub(crate) fn advance(&self, real: RealTime) {
        self.advance_clock(real);
        self.advance_activity(real);
    }

    /// A long job may fail meanwhile: then the user gets a notice.
    fn advance_clock(&self, real: RealTime) {
        if let Some(observation) = self.0.observation.borrow_mut().as_mut() {
            observation.advance(real);
            if !self.0.has_twin.get() || !observation.is_playing() {
                return;
            }
        }
        if self.is_held() {
            return;
        }
        let result = self.0.playground.borrow_mut().apply(Input::Advance(real));
        if let Err(problem) = result {
            self.show_error(&problem);
        }
    }

    /// Calls `change` with the active lesson or challenge and the playground.
    fn with_playground<T>(
        &self,
        change: impl FnOnce(&mut Option<Activity>, &mut Playground) -> T,
    ) -> T {
        change(&mut self.0.activity.borrow_mut(), &mut self.0.playground.borrow_mut())
    }

    /// Borrows the playground.
    pub(crate) fn look(&self) -> Ref<'_, Playground> {
        self.0.playground.borrow()
    }

    pub(crate) fn view(&self) -> View {
        self.shown().view()
    }

    /// The animated parts of the view. For a participant of a class, their own client appears as "you".
    pub(crate) fn motion(&self) -> Motion {
        let mut motion = self.shown().motion();
        if let Some(own) = self.0.own_client.get() {
            let ends = motion.messages.iter_mut().flat_map(|it| [&mut it.from, &mut it.to]);
            let own = ends.filter(|end| **end == MessageEnd::Named(own));
            own.for_each(|end| *end = MessageEnd::You);
        }
        motion
    }

    /// The number of this user's client in another page's cluster.
    pub(crate) fn own_client(&self) -> Option<u32> {
        self.0.own_client.get()
    }

    pub(crate) fn set_own_client(&self, client: Option<u32>) {
        self.0.own_client.set(client);
    }

    pub(crate) fn revision(&self) -> u64 {
        self.shown().revision()
    }

    /// The instant that is shown.
    pub(crate) fn now(&self) -> Time {
        self.shown().now()
    }

    /// Whether the next piece of work can be done at once, since it depends on no clock.
    pub(crate) fn is_busy(&self) -> bool {
        self.0.observation.borrow().is_none() && self.look().is_busy() && !self.is_held()
    }

    /// Whether another run is being opened.
    pub(crate) fn is_opening(&self) -> bool {
        self.look().opening_id().is_some()
    }
}
