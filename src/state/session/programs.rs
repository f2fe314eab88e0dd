//! Holds a run with a program until it can be played: until the JavaScript engine has loaded or its Go module is open,
//! and, if it comes from a link, until the user consents.

use std::cell::{Cell, RefCell};

use gloo_timers::future::TimeoutFuture;
use js_sys::Uint8Array;
use kvorum_course::{CourseFile, Lesson};
use kvorum_determinism::digest::Digest;
use kvorum_hub_protocol::LabStatus;
use kvorum_playground::{Archive, Input, MirrorUpdate, RunId};
use kvorum_script::has_program;
use kvorum_script::recording::TimedAction;
use kvorum_sim::cluster::Action;
use kvorum_sim::program::Source;
use kvorum_sim::program::module::ModuleRef;
use wasm_bindgen_futures::spawn_local;

use crate::browser::deferred::LoadState;
use crate::browser::{dev_server, engine, go, lab_server, page};
use crate::state::notice::Notice;
use crate::state::session::Session;
use crate::state::session::missing_modules::digests;

/// How often to check whether the engine has loaded.
const POLL_MS: u32 = 20;

/// Notices that explain why a program has to wait under a development server.
const PROGRAM_WAITS: &str =
    "The JavaScript engine is still being built. The program starts by itself when it is ready.";
const LESSON_WAITS: &str =
    "The JavaScript engine is still being built. The lesson starts by itself when it is ready.";

const MISSING: &str = "This run needs its Go module, which links and saved runs do not contain. Drop the module's file on \
    this page, and the run opens. “Save module” in Code writes that file.";
const ANOTHER: &str = "This is not the module that the run was made with. Drop that one, or choose Stop and drop this one \
    again.";
const TRACED: &str = "The Go module of this run is not open, so you see the run as a trace. Drop the module's file on this \
    page to get the run itself.";

#[derive(Default)]
pub(super) struct Programs {
    engine: Cell<LoadState>,
    /// Whether a development server is still building the engine.
    is_building: Cell<bool>,
    /// Whether the playground has been given something that it can't play without the engine.
    is_needed: Cell<bool>,
    /// The last shared run with a program, and whether the user has allowed it to run.
    shared: Cell<Option<(RunId, bool)>>,
    /// The lesson that starts once the engine is loaded.
    lesson: RefCell<Option<Lesson>>,
}

impl Session {
    pub(crate) fn engine(&self) -> LoadState {
        self.0.programs.engine.get()
    }

    /// Loads the engine, unless it is loaded or loading.
    #[inline(never)]
    pub(crate) fn load_engine(&self) {
        if matches!(self.engine(), LoadState::Here | LoadState::OnItsWay) {
            return;
        }
        self.0.programs.engine.set(LoadState::OnItsWay);
        let (session, loading) = (self.clone(), engine::load());
        spawn_local(async move {
            dev_server::await_engine(|| session.set_building(true)).await;
            session.set_building(false);
            session.end_loading(loading.await);
        });
    }

    pub(crate) fn is_engine_building(&self) -> bool {
        self.0.programs.is_building.get()
    }

    fn set_building(&self, is_building: bool) {
        self.0.programs.is_building.set(is_building);
        if is_building && self.0.programs.is_needed.get() {
            self.show_notice(Notice::news(PROGRAM_WAITS));
        } else if is_building {
            self.notify_change();
        } else if self.notice() == Some(Notice::news(PROGRAM_WAITS)) {
            self.forget_notice();
        }
    }

    /// Loads the engine, and waits for it. Fails with a sentence for the user.
    pub(crate) async fn await_engine(&self) -> Result<(), &'static str> {
        self.load_engine();
        let mut has_notified = false;
        while self.engine() == LoadState::OnItsWay {
            if self.is_engine_building() && !std::mem::replace(&mut has_notified, true) {
                let is_lesson = self.0.programs.lesson.borrow().is_some();
                let text = if is_lesson { LESSON_WAITS } else { PROGRAM_WAITS };
                self.show_notice(Notice::news(text));
            }
            TimeoutFuture::new(POLL_MS).await;
        }
        let why =
            "The engine for programs could not be loaded. Check the connection, and try again.";
        (self.engine() == LoadState::Here).then_some(()).ok_or(why)
    }

    /// Returns the lesson if it can start now. Otherwise loads the engine and then opens the lesson as if from a file,
    /// unless another one has begun meanwhile.
    pub(super) fn unless_it_awaits_the_engine(&self, lesson: Lesson) -> Option<Lesson> {
        if self.engine() == LoadState::Here || !lesson.has_program() {
            return Some(lesson);
        }
        self.0.programs.lesson.replace(Some(lesson));
        self.show_notice(Notice::news(
            "Loading the JavaScript engine (about 1 MB, once). The lesson starts by itself.",
        ));
        let session = self.clone();
        spawn_local(async move {
            let arrival = session.await_engine().await;
            let Some(lesson) = session.0.programs.lesson.take() else { return };
            session.forget_notice();
            match arrival {
                Ok(()) => session.take_file(CourseFile::Lesson(lesson)),
                Err(why) => session.show_problem(why),
            }
        });
        None
    }

    /// Gives up the lesson that waits for the engine.
    pub(super) fn forget_awaited_lesson(&self) {
        if self.0.programs.lesson.take().is_some() {
            self.forget_notice();
        }
    }

    fn end_loading(&self, has_arrived: bool) {
        self.0.programs.engine.set(if has_arrived { LoadState::Here } else { LoadState::Failed });
        if self.0.programs.is_needed.take() && !has_arrived {
            self.0.pending.take();
            // A page that mirrors another one has nothing to give up.
            let _ = self.apply(Input::GiveUp);
            self.show_problem("This run has a program, but the engine for programs could not be loaded. Check the connection, and \
                open the run again.");
        }
        self.apply_waiting_inputs();
        self.notify_change();
    }

    /// Loads the engine or the Go module if an input brings a program. Returns whether the input has to wait for it.
    #[inline(never)]
    pub(super) fn waits_for_the_engine(&self, input: &Input) -> bool {
        self.request_modules(input);
        if self.engine() != LoadState::Here && brings_program(input) {
            self.0.programs.is_needed.set(true);
            self.load_engine();
            if self.is_engine_building() {
                self.show_notice(Notice::news(PROGRAM_WAITS));
            }
        }
        let is_needed = self.0.programs.is_needed.get();
        if matches!(input, Input::Mirror(_)) {
            // Only the host's latest position matters.
            self.0.pending.borrow_mut().retain(|input| !matches!(input, Input::Mirror(_)));
        }
        match input {
            Input::Console(_) => is_needed,
            Input::Mirror(MirrorUpdate::Position { .. }) => is_needed || self.awaits_module(),
            _ => false,
        }
    }

    /// Whether no time may pass in the playground, because that would run a program too early.
    pub(super) fn is_held(&self) -> bool {
        self.0.programs.is_needed.get() || self.asks_for_consent() || self.awaits_module()
    }

    /// Holds the run that is being opened until the user allows it, if it contains a program. A Go module needs no consent,
    /// since the user has to provide it.
    #[inline(never)]
    pub(super) fn ask_for_consent(&self) {
        let programs = self.look().programs_to_open();
        let run = self.look().opening_id().filter(|_| programs.iter().any(is_javascript));
        self.0.programs.shared.set(run.map(|run| (run, false)));
        if run.is_none() && !programs.is_empty() && page::parameter("mode").is_none() {
            self.inbox().request_code();
        }
    }

    pub(crate) fn asks_for_consent(&self) -> bool {
        let shared = self.0.programs.shared.get();
        matches!(shared, Some((run, false)) if self.look().opening_id() == Some(run))
    }

    /// The user allows the shared program to run.
    pub(crate) fn consent(&self) {
        self.0.programs.shared.update(|shared| shared.map(|(run, _)| (run, true)));
        self.notify_change();
    }

    /// Whether somebody has shared the shown run together with its program.
    pub(crate) fn shows_shared_program(&self) -> bool {
        self.0.programs.shared.get().is_some_and(|(run, _)| run == self.look().run_id())
    }

    /// The module of the shown run.
    pub(crate) fn module(&self) -> Option<ModuleRef> {
        self.look().program()?.source.module()
    }

    /// Whether the shown run has a module, or is about to get one.
    pub(crate) fn shows_module(&self) -> bool {
        self.module().is_some() || self.opens_module() || self.awaits_lab()
    }

    fn opens_module(&self) -> bool {
        self.look().programs_to_open().iter().any(|source| source.module().is_some())
    }

    /// Whether the run that is being opened or mirrored lacks a module.
    pub(crate) fn awaits_module(&self) -> bool {
        !self.0.modules.is_empty() && (self.is_opening() || self.look().is_mirror())
    }

    /// Holds the run that an input brings until its modules are open, and fetches them.
    #[inline(never)]
    fn request_modules(&self, input: &Input) {
        if let Some((needed, of_branches)) = self.0.modules.require(input) {
            go::install();
            spawn_local(self.clone().fetch_modules(needed, of_branches));
        }
    }

    async fn fetch_modules(self, needed: Vec<Digest>, of_branches: Vec<Digest>) {
        let mut problem = None;
        for digest in &needed {
            problem = self.fetch_module(*digest).await.err().or(problem);
        }
        self.release();
        let is_missing = |digest| self.0.modules.contains(digest);
        if self.awaits_module() && needed.iter().any(is_missing) {
            match problem {
                Some(why) => self.show_problem(why),
                None => self.explain_missing(),
            }
        }
        for digest in of_branches.into_iter().filter(|it| !needed.contains(it)) {
            // Without its module, only that branch is refused.
            let _ = self.fetch_module(digest).await;
        }
    }

    /// Opens a module if the page's server has it.
    pub(crate) async fn fetch_module(&self, digest: Digest) -> Result<(), String> {
        let file = if go::is_open(digest) { None } else { lab_server::module(digest).await };
        match file {
            Some(file) => self.open_module(&file).await.map(drop),
            None => Ok(()),
        }
    }

    /// Makes the module in a file available, without running it. Fails with a sentence for the user.
    pub(crate) async fn open_module(&self, file: &Uint8Array) -> Result<ModuleRef, String> {
        let program = go::open(file).await?;
        let sources = [self.look().archive().programs(), self.look().programs_to_open()];
        go::close_others(&digests(&sources.concat()));
        Ok(program)
    }

    /// Lets a waiting run go on if its modules are open.
    fn release(&self) {
        self.0.modules.remove_open();
        self.apply_waiting_inputs();
        self.notify_change();
    }

    /// Shows the trace of the waiting run, or else asks for its module.
    fn explain_missing(&self) {
        let Some(recording) = self.0.modules.take_trace() else {
            return self.show_problem(MISSING);
        };
        // The playground never refuses to give up.
        let _ = self.apply_quietly(Input::GiveUp);
        self.open_recording(recording);
        let notice = self.notice().unwrap_or_else(|| Notice::news(""));
        let text = format!("{} {TRACED}", notice.text).trim_start().to_owned();
        self.show_notice(Notice { text, ..notice });
    }

    /// Opens a saved run, or its trace if the run's module is missing.
    pub(crate) fn open_with_trace(&self, archive: Archive, trace: Option<String>) {
        let traced = trace.map(|trace| (Box::new(archive.clone()), trace));
        self.open_shared(archive);
        self.0.modules.set_fallback(traced);
    }

    /// Gives a module that the user has opened to the run that waits for it. Returns `false` if no run does.
    pub(crate) fn supply_module(&self, program: ModuleRef) -> bool {
        if self.awaits_module() {
            if !self.0.modules.contains(&program.digest) {
                self.show_problem(ANOTHER);
                return true;
            }
            self.forget_notice();
            self.release();
            if self.awaits_module() {
                self.explain_missing();
            }
            return true;
        }
        self.forget_notice();
        let run = self.0.modules.take_traced_run(program.digest);
        let Some(archive) = run.filter(|_| self.observed().is_some()) else { return false };
        self.open_shared(*archive);
        true
    }

    pub(crate) fn lab(&self) -> Option<LabStatus> {
        self.0.lab.borrow().clone()
    }

    pub(crate) fn expect_lab(&self) {
        self.0.awaits_lab.set(true);
    }

    pub(crate) fn awaits_lab(&self) -> bool {
        self.0.awaits_lab.get()
    }

    pub(crate) fn set_lab(&self, status: Option<LabStatus>) {
        self.0.lab.replace(status);
        self.0.awaits_lab.set(false);
        self.notify_change();
    }
}

fn is_javascript(source: &Source) -> bool {
    source.module().is_none()
}

/// Whether an input needs the JavaScript engine.
fn brings_program(input: &Input) -> bool {
    let has_one = |all: &[TimedAction]| {
        all.iter().any(|timed| matches!(&timed.action, Action::Program { source, .. } if is_javascript(source)))
    };
    match input {
        Input::Open(archive) => archive.programs().iter().any(is_javascript),
        Input::Mirror(MirrorUpdate::Run(recording, _)) => has_one(&recording.actions),
        Input::Mirror(MirrorUpdate::Actions(actions)) => has_one(actions),
        Input::Console(text) => has_program(text),
        _ => false,
    }
}
