//! The state that all parts of the page share: the playground, its lesson or challenge, the last notice, and the
//! callbacks that run when it changes.
//!
//! It is a handle rather than a Yew state: a state held by a long-lived closure would keep every past view alive. It
//! deliberately holds no view; [`crate::app::App`] makes those.

mod activity;
mod counterexamples;
mod external_requests;
mod lab;
mod modules;
pub(crate) mod observed;
mod programs;
mod recording;
mod shared_run;
pub(crate) mod trials;

use std::cell::{Cell, Ref, RefCell};
use std::fmt::Display;
use std::rc::Rc;

use kvorum_course::{CourseFile, Preparation, Submissions};
use kvorum_determinism::time::{RealTime, Time};
use kvorum_hub_protocol::ClientRequest;
use kvorum_playground::view::{MessageEnd, Motion, View};
use kvorum_playground::{Input, LinkStart, Playground, RunId, ViewSource};
use kvorum_render::format::sentences::sentence;
use kvorum_sim::cluster::Action;
use kvorum_trace::{HubCommand, Observation};
use yew::Callback;

use crate::browser::deferred;
use crate::state::notice::Notice;
use crate::state::rc_by_pointer::RcByPointer;
use activity::Activity;
use lab::Lab;
use modules::Modules;
use programs::Programs;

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
    shared: Cell<Option<(RunId, LinkStart)>>,
    /// A challenge whose setup is still being played.
    preparation: RefCell<Option<Preparation>>,
    /// Inputs that wait for the deferred module, the engine or the tab's saved run, and those queued behind them.
    awaiting: RefCell<Vec<Input>>,
    /// Whether the tab's saved run is being loaded. Actions wait, so that they apply to that run.
    expects_run: Cell<bool>,
    programs: Programs,
    modules: Modules,
    lab: Lab,
    /// Whether a link or a file has brought homework. `ungraded` has the answers that came before the grading dialog
    /// was rendered.
    has_homework: Cell<bool>,
    ungraded: RefCell<Vec<Rc<Submissions>>>,
}

/// The callbacks that run when something happens to the run. None is borrowed while it runs, so that it may use the
/// session.
#[derive(Default)]
struct Listeners {
    changed: RefCell<Callback<()>>,
    leaving: RefCell<Callback<()>>,
    file: RefCell<Callback<CourseFile>>,
    answers: RefCell<Option<Callback<Rc<Submissions>>>>,
    request: RefCell<Callback<ClientRequest>>,
    command: RefCell<Callback<HubCommand>>,
}

impl Session {
    pub(crate) fn new(playground: Playground) -> Self {
        Self(RcByPointer::new(Shared {
            playground: RefCell::new(playground),
            listeners: Listeners::default(),
            notice: RefCell::default(),
            activity: RefCell::default(),
            own_client: Cell::default(),
            observation: RefCell::default(),
            is_catching: Cell::default(),
            has_twin: Cell::default(),
            shared: Cell::default(),
            preparation: RefCell::default(),
            awaiting: RefCell::default(),
            expects_run: Cell::default(),
            programs: Programs::default(),
            modules: Modules::default(),
            lab: Lab::default(),
            has_homework: Cell::default(),
            ungraded: RefCell::default(),
        }))
    }

    /// Sets the callback that runs when the user has changed something.
    pub(crate) fn on_change(&self, changed: Callback<()>) {
        *self.0.listeners.changed.borrow_mut() = changed;
    }

    /// Sets the callback that runs before another run may replace the current one.
    pub(crate) fn on_leave(&self, leaving: Callback<()>) {
        *self.0.listeners.leaving.borrow_mut() = leaving;
    }

    /// Sets the callback that begins a lesson or a challenge from a file.
    pub(crate) fn on_file(&self, file: Callback<CourseFile>) {
        *self.0.listeners.file.borrow_mut() = file;
    }

    /// Sets the callback that grades the answers of a class.
    pub(crate) fn on_answers(&self, answers: Callback<Rc<Submissions>>) {
        self.0.ungraded.take().into_iter().for_each(|collected| answers.emit(collected));
        *self.0.listeners.answers.borrow_mut() = Some(answers);
    }

    /// Passes a class's answers on for grading, or queues them until the grading dialog is rendered.
    pub(crate) fn take_answers(&self, collected: Submissions) {
        let taking = self.0.listeners.answers.borrow().clone();
        match taking {
            Some(taking) => taking.emit(Rc::new(collected)),
            None => self.0.ungraded.borrow_mut().push(Rc::new(collected)),
        }
        self.expect_homework();
    }

    /// Requests the homework dialogs, which a page that only shows the stage has not rendered yet.
    pub(crate) fn expect_homework(&self) {
        if !self.0.has_homework.replace(true) {
            self.notify_change();
        }
    }

    pub(crate) fn has_homework(&self) -> bool {
        self.0.has_homework.get()
    }

    /// Sets the callback that passes a request on to the page whose cluster is shown.
    pub(crate) fn on_request(&self, request: Callback<ClientRequest>) {
        *self.0.listeners.request.borrow_mut() = request;
    }

    /// Starts a lesson or a challenge that was opened as a file.
    pub(crate) fn take_file(&self, file: CourseFile) {
        let taking = self.0.listeners.file.borrow().clone();
        taking.emit(file);
    }

    /// Notifies the listener that another run may replace the current one.
    pub(crate) fn leave(&self) {
        let leaving = self.0.listeners.leaving.borrow().clone();
        leaving.emit(());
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
        let changed = self.0.listeners.changed.borrow().clone();
        changed.emit(());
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

    /// Like [`Session::apply`], but does not notify the listener: the frame loop notices the change.
    pub(crate) fn apply_quietly(&self, input: Input) -> Result<(), String> {
        let is_early = match deferred::is_loaded() {
            true => self.waits_for_the_engine(&input),
            false => self.waits_for_deferred(&input),
        };
        if is_early || self.waits_for_the_run(&input) {
            self.0.awaiting.borrow_mut().push(input);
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
        !self.0.awaiting.borrow().is_empty()
    }

    /// Applies the waiting inputs in order, once the deferred module has loaded or failed to load. After a failure,
    /// inputs that need it are dropped, and the user can repeat them.
    pub(crate) fn apply_waiting_inputs(&self) {
        if self.0.expects_run.get() {
            return;
        }
        for input in self.0.awaiting.take() {
            if (deferred::is_loaded() || !self.needs_deferred(&input))
                && let Err(problem) = self.apply(input)
            {
                self.show_notice(Notice::refusal(problem));
            }
        }
    }

    /// Lets real time pass. A long job may fail meanwhile: then the user gets a notice.
    pub(crate) fn advance_clock(&self, real: RealTime) {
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
