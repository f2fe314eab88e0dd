//! Keeps a run that contains a program from playing until it's ready. The run may have to wait for
//! the JavaScript engine, for its Go module, or, if it was shared, for the user's consent.

pub(crate) mod modules;

use kvorum_determinism::digest::Digest;
use kvorum_playground::{Input, MirrorUpdate};
use kvorum_script::has_program;
use kvorum_script::recording::TimedAction;
use kvorum_server_protocol::LabStatus;
use kvorum_sim::cluster::Action;
use kvorum_sim::program::Source;
use kvorum_sim::program::module::ModuleRef;

use crate::model::features::programs::modules::MissingModules;
use crate::model::guide::activity::PendingStart;
use crate::model::notice::{Expiry, Notice};
use crate::model::{AppState, Effect, Event};

const PROGRAM_WAITS_FOR_BUILD: &str =
    "The JavaScript engine is still being built. Your program will start as soon as it's ready.";
const LESSON_WAITS_FOR_BUILD: &str =
    "The JavaScript engine is still being built. The lesson will start as soon as it's ready.";
pub(crate) const NO_ENGINE: &str =
    "Couldn't load the JavaScript engine. Check your connection and try again.";

/// The loading state of a WebAssembly module.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum LoadState {
    #[default]
    NotRequested,
    Loading,
    /// Loading failed, but it can be retried.
    Failed,
    Loaded,
}

pub(crate) enum ProgramEvent {
    /// Loads the JavaScript engine, unless it's already loading or loaded.
    LoadEngine,
    /// The engine started loading, finished loading, or failed to load.
    Engine(LoadState),
    /// A development server is still building the engine.
    EngineIsBuilding,
    /// The user allowed a shared program to run.
    Consent,
    /// These Go modules have loaded.
    Opened(Vec<Digest>),
    /// The attempt to fetch these modules has ended. The string is the error if one of them
    /// couldn't be opened.
    Fetched(Vec<Digest>, Option<String>),
    /// The user opened a module for a run that was waiting for one.
    Supplied(Digest),
    /// The server is building a Go lab, but hasn't reported its status yet.
    AwaitsLab,
    /// The lab's status, or `None` if the server is unreachable.
    Lab(Option<LabStatus>),
}

/// The loading state of the JavaScript engine.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Engine {
    #[default]
    NotRequested,
    /// Runs that contain programs can be opened in this state, but not played.
    Loading {
        /// Whether a development server is still building the engine.
        is_building: bool,
        /// Whether a run that contains a program is waiting for the engine.
        is_awaited: bool,
    },
    Failed,
    Loaded,
}

/// The state of the Go lab that the server builds from the user's source code, if any.
#[derive(Default)]
pub(crate) enum Lab {
    #[default]
    None,
    Awaited,
    Served(LabStatus),
}

#[derive(Default)]
pub(crate) struct Programs {
    engine: Engine,
    pub(in crate::model) modules: MissingModules,
    pub(crate) lab: Lab,
}

impl Programs {
    pub(crate) fn engine(&self) -> LoadState {
        match self.engine {
            Engine::NotRequested => LoadState::NotRequested,
            Engine::Loading { .. } => LoadState::Loading,
            Engine::Failed => LoadState::Failed,
            Engine::Loaded => LoadState::Loaded,
        }
    }

    /// Whether a development server is still building the JavaScript engine.
    pub(crate) fn is_engine_building(&self) -> bool {
        matches!(self.engine, Engine::Loading { is_building: true, .. })
    }

    /// Whether a run is waiting for the JavaScript engine to finish loading.
    fn is_engine_awaited(&self) -> bool {
        matches!(self.engine, Engine::Loading { is_awaited: true, .. })
    }
}

impl AppState {
    /// The Go module that the run on screen uses, if any.
    pub(crate) fn module(&self) -> Option<ModuleRef> {
        self.playground.program()?.source.module()
    }

    /// The status of the Go lab that the server is building, if there is one.
    pub(crate) fn lab(&self) -> Option<LabStatus> {
        match &self.programs.lab {
            Lab::Served(status) => Some(status.clone()),
            Lab::None | Lab::Awaited => None,
        }
    }

    /// Whether the run on screen uses a Go module, or is about to.
    pub(crate) fn shows_module(&self) -> bool {
        let is_opening_module =
            self.playground.programs_to_open().iter().any(|source| !is_javascript(source));
        self.module().is_some() || is_opening_module || matches!(self.programs.lab, Lab::Awaited)
    }

    /// Whether the playground has to stand still, because advancing it would run a program before
    /// the engine or module has loaded, or before the user has consented.
    pub(in crate::model) fn awaits_program(&self) -> bool {
        self.programs.is_engine_awaited() || self.asks_for_consent() || self.awaits_module()
    }

    #[inline(never)]
    pub(in crate::model) fn on_program_event(&mut self, event: ProgramEvent) {
        match event {
            ProgramEvent::LoadEngine => self.load_engine(),
            ProgramEvent::Engine(LoadState::Loaded) => self.on_engine_loaded(),
            ProgramEvent::Engine(LoadState::Failed) => self.on_engine_failed(),
            ProgramEvent::Engine(LoadState::Loading | LoadState::NotRequested) => {
                let is_awaited = self.pending_events.iter().any(contains_javascript);
                self.programs.engine = Engine::Loading { is_building: false, is_awaited };
            }
            ProgramEvent::EngineIsBuilding => {
                let is_awaited = self.programs.is_engine_awaited();
                self.programs.engine = Engine::Loading { is_building: true, is_awaited };
                self.explain_engine_build();
            }
            ProgramEvent::Consent => {
                self.grant_consent();
                if self.is_editor_available() {
                    self.open_editor();
                }
            }
            ProgramEvent::Opened(modules) => self.programs.modules.mark_loaded(&modules),
            ProgramEvent::Fetched(requested, error) => {
                if self.programs.modules.contains_any(&requested) {
                    self.explain_missing_module(error);
                }
            }
            ProgramEvent::Supplied(module) => self.supply_module(module),
            ProgramEvent::AwaitsLab => self.programs.lab = Lab::Awaited,
            ProgramEvent::Lab(status) => self.programs.lab = status.map_or(Lab::None, Lab::Served),
        }
    }

    /// Asks the runtime to load the JavaScript engine, unless it's already loading or loaded.
    fn load_engine(&mut self) {
        if !matches!(self.programs.engine, Engine::NotRequested | Engine::Failed) {
            return;
        }

        // The engine's state doesn't change until the runtime responds, so check this update too.
        let is_requested = self.effects.iter().any(|effect| matches!(effect, Effect::LoadEngine));
        if !is_requested {
            self.emit(Effect::LoadEngine);
        }
    }

    /// If a lesson or program is waiting for a development server to build the JavaScript engine,
    /// tells the user why it hasn't started.
    fn explain_engine_build(&mut self) {
        if !self.programs.is_engine_building() {
            return;
        }

        if matches!(self.upcoming.next.as_deref(), Some(PendingStart::Lesson { .. })) {
            self.show_notice(Notice::info(LESSON_WAITS_FOR_BUILD));
        } else if self.programs.is_engine_awaited() {
            self.show_notice(Notice::info(PROGRAM_WAITS_FOR_BUILD).until(Expiry::EndOfLoading));
        }
    }

    /// Loads the JavaScript engine for a lesson that needs it, and tells the user about the wait.
    pub(in crate::model) fn await_engine_for_lesson(&mut self) {
        let text = "Loading the JavaScript engine (a one-time download of about 1 MB). The lesson \
            will start automatically.";
        self.show_notice(Notice::info(text));

        self.load_engine();
        self.explain_engine_build();
    }

    /// Records that the JavaScript engine has loaded, and starts any lesson that was waiting for
    /// it.
    fn on_engine_loaded(&mut self) {
        self.programs.engine = Engine::Loaded;
        self.notice.take_if(|notice| notice.expiry == Some(Expiry::EndOfLoading));

        if let Some(PendingStart::Lesson { lesson, step, keeps_drawers }) =
            self.take_waiting_lesson()
        {
            self.notice = None;
            self.begin_lesson(*lesson, step, keeps_drawers);
        }
    }

    /// Records that the JavaScript engine failed to load, and cancels whatever was waiting for it.
    fn on_engine_failed(&mut self) {
        let was_awaited_by_run = self.programs.is_engine_awaited();
        self.programs.engine = Engine::Failed;
        self.notice.take_if(|notice| notice.expiry == Some(Expiry::EndOfLoading));

        if self.take_waiting_lesson().is_some() {
            self.show_problem(NO_ENGINE);
        }

        if was_awaited_by_run {
            self.pending_events.clear();
            // This fails in a tab that mirrors another one, where there's nothing to cancel.
            let _ = self.apply(Input::GiveUp);
            self.show_problem(
                "This run needs the JavaScript engine, which failed to load. Check your \
                 connection and open the run again.",
            );
        }
    }

    /// Takes the upcoming activity if it's a lesson, which only ever waits for the engine.
    fn take_waiting_lesson(&mut self) -> Option<PendingStart> {
        let lesson =
            self.upcoming.next.take_if(|next| matches!(**next, PendingStart::Lesson { .. }))?;
        Some(*lesson)
    }

    /// Starts loading the JavaScript engine if `event` contains a program that needs it.
    #[inline(never)]
    pub(in crate::model) fn load_engine_if_needed(&mut self, event: &Event) {
        // The host keeps sending its position while a mirror waits for the engine. Only the latest
        // update matters, so don't let them pile up.
        if matches!(event, Event::Background(Input::Mirror(_))) {
            self.pending_events.retain(|queued| !is_position_update(queued));
        }

        if self.programs.engine == Engine::Loaded || !contains_javascript(event) {
            return;
        }

        if let Engine::Loading { is_awaited, .. } = &mut self.programs.engine {
            *is_awaited = true;
        }
        self.load_engine();
        self.explain_engine_build();
    }

    /// Whether `event` has to wait for the JavaScript engine or a Go module.
    #[inline(never)]
    pub(in crate::model) fn must_wait_for_engine(&self, event: &Event) -> bool {
        // Catching up with the host's position would run the program.
        if is_position_update(event) {
            return self.programs.is_engine_awaited() || self.awaits_module();
        }

        match self.programs.engine {
            Engine::Loaded => false,
            Engine::NotRequested | Engine::Failed => contains_javascript(event),
            // A run can be opened while the engine loads, because it won't advance yet. A console
            // command could run the program immediately, so it has to wait.
            Engine::Loading { is_awaited, .. } => {
                let is_console_command = matches!(
                    event,
                    Event::Input(Input::Console(_)) | Event::Try(Input::Console(_))
                );
                is_awaited && is_console_command
            }
        }
    }
}

/// Whether a program is written in JavaScript, as opposed to being a compiled Go module.
pub(in crate::model) fn is_javascript(source: &Source) -> bool {
    source.module().is_none()
}

/// Whether `event` tells a mirror how far the host has played.
fn is_position_update(event: &Event) -> bool {
    matches!(event, Event::Background(Input::Mirror(MirrorUpdate::Position { .. })))
}

/// Whether `event` carries a run or script that contains a JavaScript program.
fn contains_javascript(event: &Event) -> bool {
    match event {
        Event::Open(opening) => opening.run.archive.programs().iter().any(is_javascript),
        Event::Input(input) | Event::Try(input) | Event::Background(input) => match input {
            Input::Open(run) => run.archive.programs().iter().any(is_javascript),
            Input::Mirror(MirrorUpdate::Run(run, _)) => run.actions.iter().any(installs_javascript),
            Input::Mirror(MirrorUpdate::Actions(actions)) => {
                actions.iter().any(installs_javascript)
            }
            Input::Console(script) => has_program(script),
            _ => false,
        },
        _ => false,
    }
}

fn installs_javascript(timed: &TimedAction) -> bool {
    matches!(&timed.action, Action::Program { source, .. } if is_javascript(source))
}
