//! Holds a run with a program until it can be played: until the JavaScript engine has loaded or its
//! Go module is open, and, if it comes from a link, until the user consents.

use kvorum_determinism::digest::Digest;
use kvorum_hub_protocol::LabStatus;
use kvorum_playground::{Input, MirrorUpdate};
use kvorum_script::has_program;
use kvorum_script::recording::TimedAction;
use kvorum_sim::cluster::Action;
use kvorum_sim::program::Source;
use kvorum_sim::program::module::ModuleRef;

use crate::model::guide::activity::Next;
use crate::model::notice::{Expiry, Notice};
use crate::model::run::modules::MissingModules;
use crate::model::{AppState, Effect, Event};

const PROGRAM_WAITS: &str =
    "The JavaScript engine is still being built. Your program will start as soon as it's ready.";
const LESSON_WAITS: &str =
    "The JavaScript engine is still being built. The lesson will start as soon as it's ready.";

/// The loading state of a WebAssembly module.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum LoadState {
    #[default]
    NotRequested,
    Loading,
    /// Loading has failed, and can be retried.
    Failed,
    Loaded,
}

pub(crate) enum ProgramEvent {
    /// Loads the engine, unless it is loaded or loading.
    LoadEngine,
    Engine(LoadState),
    /// A development server is still building the engine.
    EngineIsBuilding,
    /// The user allows the shared program to run.
    Consent,
    /// These Go modules are open.
    Opened(Vec<Digest>),
    /// The server was asked for these modules. Contains the reason if one could not be opened.
    Fetched(Vec<Digest>, Option<String>),
    /// The user has opened a module for the run that waits.
    Supplied(Digest),
    /// The page's server builds a lab, and has not answered yet.
    AwaitsLab,
    /// `None` if that server can't be reached.
    Lab(Option<LabStatus>),
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Engine {
    #[default]
    NotRequested,
    /// Runs with programs can be opened, but not played. `is_needed` says that the playground has
    /// been given one.
    Loading {
        is_building: bool,
        is_needed: bool,
    },
    Failed,
    Loaded,
}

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

    pub(crate) fn is_engine_building(&self) -> bool {
        matches!(self.engine, Engine::Loading { is_building: true, .. })
    }

    fn is_engine_needed(&self) -> bool {
        matches!(self.engine, Engine::Loading { is_needed: true, .. })
    }
}

impl AppState {
    /// The module of the shown run.
    pub(crate) fn module(&self) -> Option<ModuleRef> {
        self.playground.program()?.source.module()
    }

    /// The lab that the page's server builds.
    pub(crate) fn lab(&self) -> Option<LabStatus> {
        if let Lab::Served(lab) = &self.programs.lab { Some(lab.clone()) } else { None }
    }

    /// Whether the shown run has a module, or is about to get one.
    pub(crate) fn shows_module(&self) -> bool {
        let opens_one =
            self.playground.programs_to_open().iter().any(|source| !is_javascript(source));
        self.module().is_some() || opens_one || matches!(self.programs.lab, Lab::Awaited)
    }

    /// Whether no time may pass in the playground, because that would run a program too early.
    pub(in crate::model) fn awaits_program(&self) -> bool {
        self.programs.is_engine_needed() || self.asks_for_consent() || self.awaits_module()
    }

    #[inline(never)]
    pub(in crate::model) fn on_program_event(&mut self, event: ProgramEvent) {
        match event {
            ProgramEvent::LoadEngine => self.load_engine(),
            ProgramEvent::Engine(LoadState::Loaded) => self.end_loading(true),
            ProgramEvent::Engine(LoadState::Failed) => self.end_loading(false),
            ProgramEvent::Engine(_) => {
                let is_needed = self.waiting.iter().any(brings_program);
                self.programs.engine = Engine::Loading { is_building: false, is_needed };
            }
            ProgramEvent::EngineIsBuilding => {
                let is_needed = self.programs.is_engine_needed();
                self.programs.engine = Engine::Loading { is_building: true, is_needed };
                self.explain_building();
            }
            ProgramEvent::Consent => {
                self.consent();
                if self.can_code() {
                    self.open_code();
                }
            }
            ProgramEvent::Opened(open) => self.programs.modules.remove(&open),
            ProgramEvent::Fetched(asked, problem) if self.programs.modules.lacks_any(&asked) => {
                self.explain_missing(problem)
            }
            ProgramEvent::Fetched(..) => {}
            ProgramEvent::Supplied(module) => self.supply_module(module),
            ProgramEvent::AwaitsLab => self.programs.lab = Lab::Awaited,
            ProgramEvent::Lab(status) => self.programs.lab = status.map_or(Lab::None, Lab::Served),
        }
    }

    fn load_engine(&mut self) {
        let is_asked = self.effects.iter().any(|effect| matches!(effect, Effect::LoadEngine));
        if matches!(self.programs.engine, Engine::NotRequested | Engine::Failed) && !is_asked {
            self.emit(Effect::LoadEngine);
        }
    }

    fn explain_building(&mut self) {
        if !self.programs.is_engine_building() {
            return;
        }
        if matches!(self.upcoming.next.as_deref(), Some(Next::Lesson { .. })) {
            self.show_notice(Notice::news(LESSON_WAITS));
        } else if self.programs.is_engine_needed() {
            self.show_notice(Notice::news(PROGRAM_WAITS).until(Expiry::EndOfLoading));
        }
    }

    pub(in crate::model) fn await_engine_for_lesson(&mut self) {
        let text = "Loading the JavaScript engine (a one-time download of about 1 MB). The lesson \
            will start automatically.";
        self.show_notice(Notice::news(text));
        self.load_engine();
        self.explain_building();
    }

    fn end_loading(&mut self, has_arrived: bool) {
        let was_needed = self.programs.is_engine_needed();
        self.programs.engine = if has_arrived { Engine::Loaded } else { Engine::Failed };
        self.notice.take_if(|notice| notice.expiry == Some(Expiry::EndOfLoading));
        let lesson = self.upcoming.next.take_if(|next| matches!(**next, Next::Lesson { .. }));
        if let Some(Next::Lesson { lesson, step, keeps_drawers }) = lesson.map(|boxed| *boxed) {
            self.notice = None;
            if has_arrived {
                self.begin_lesson(lesson, step, keeps_drawers);
            } else {
                self.show_problem(NO_ENGINE);
            }
        }
        if was_needed && !has_arrived {
            self.waiting.clear();
            // A page that mirrors another one has nothing to give up.
            let _ = self.apply(Input::GiveUp);
            self.show_problem(
                "This run needs the JavaScript engine, which failed to load. Check your \
                 connection and open the run again.",
            );
        }
    }

    /// Loads the engine if an event brings a program.
    #[inline(never)]
    pub(in crate::model) fn ask_for_engine(&mut self, event: &Event) {
        if matches!(event, Event::Background(Input::Mirror(_))) {
            // Only the host's latest position matters.
            self.waiting.retain(|event| !is_position(event));
        }
        if self.programs.engine != Engine::Loaded && brings_program(event) {
            if let Engine::Loading { is_needed, .. } = &mut self.programs.engine {
                *is_needed = true;
            }
            self.load_engine();
            self.explain_building();
        }
    }

    /// Whether an event has to wait for the engine or a module. A run can be opened as soon as the
    /// engine is on its way.
    #[inline(never)]
    pub(in crate::model) fn needs_engine(&self, event: &Event) -> bool {
        match self.programs.engine {
            _ if is_position(event) => self.programs.is_engine_needed() || self.awaits_module(),
            Engine::Loaded => false,
            Engine::NotRequested | Engine::Failed => brings_program(event),
            Engine::Loading { is_needed: false, .. } => false,
            Engine::Loading { is_needed: true, .. } => {
                matches!(event, Event::Input(Input::Console(_)) | Event::Try(Input::Console(_)))
            }
        }
    }
}

pub(crate) const NO_ENGINE: &str =
    "Couldn't load the JavaScript engine. Check your connection and try again.";

pub(in crate::model) fn is_javascript(source: &Source) -> bool {
    source.module().is_none()
}

fn is_position(event: &Event) -> bool {
    matches!(event, Event::Background(Input::Mirror(MirrorUpdate::Position { .. })))
}

/// Whether an event needs the JavaScript engine.
fn brings_program(event: &Event) -> bool {
    let has_one = |all: &[TimedAction]| {
        all.iter().any(|timed| match &timed.action {
            Action::Program { source, .. } => is_javascript(source),
            _ => false,
        })
    };
    match event {
        Event::Open(opening) => opening.run.archive.programs().iter().any(is_javascript),
        Event::Input(input) | Event::Try(input) | Event::Background(input) => match input {
            Input::Open(archive) => archive.programs().iter().any(is_javascript),
            Input::Mirror(MirrorUpdate::Run(recording, _)) => has_one(&recording.actions),
            Input::Mirror(MirrorUpdate::Actions(actions)) => has_one(actions),
            Input::Console(text) => has_program(text),
            _ => false,
        },
        _ => false,
    }
}
