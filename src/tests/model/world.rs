//! A simulated browser tab around an [`AppState`]. Its database, downloads, and server respond only
//! when the test lets them.

use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Program};
use kvorum_server_protocol::FromPage;
use kvorum_sim::program::{self, Context, Engine, Failure, ProgramValue, Source, StepOutput};

use super::local_storage::TabStorage;
use super::server::Server;
use crate::model::event::Visibility;
use crate::model::features::editor::EditorEvent;
use crate::model::features::programs::ProgramEvent;
use crate::model::run::saving::{StorageEvent, StoredRun, TabRun};
use crate::model::server::ServerEvent;
use crate::model::startup::{Role, StartupContext, StorageKey, has_content_parameter};
use crate::model::{AppState, Effect, Event, LoadState};

/// A source of delayed responses. Each has its own queue of tasks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Part {
    Network,
    Database,
    Server,
}

enum Task {
    Send(Event),
    OpenDatabase(Option<TabRun>),
    Find(TabRun),
    Write(Rc<StoredRun>),
    Delete(Vec<String>),
    Connect,
    ToServer(FromPage),
}

pub(super) struct World {
    pub(super) state: AppState,
    pub(super) startup: StartupContext,
    stored: BTreeMap<StorageKey, String>,
    pub(super) record_storage: TabStorage,
    pub(super) database: BTreeMap<String, Rc<StoredRun>>,
    backup: Vec<Rc<StoredRun>>,
    pub(super) server: Option<Server>,
    is_connected: bool,
    tasks: BTreeMap<Part, VecDeque<Task>>,
    now_ms: f64,
}

/// Runs every program as one that does nothing.
struct IdleEngine;

impl Engine for IdleEngine {
    fn check(&self, _: &Source) -> Result<(), Failure> {
        Ok(())
    }

    fn step(
        &self,
        _: &Source,
        _: Option<&ProgramValue>,
        _: &Context,
        _: &program::Event,
    ) -> StepOutput {
        StepOutput { memory: ProgramValue::Null, effects: Vec::new(), failed: None }
    }
}

impl World {
    /// Opens the app with `query` in its URL. Nothing has responded yet when this returns.
    pub(super) fn open(query: &str, has_server: bool, random: u64) -> Self {
        Self::with_storage(query, has_server, random, TabStorage::default())
    }

    /// Opens the app without a server, and waits until it has loaded.
    pub(super) fn loaded(query: &str) -> Self {
        let mut world = Self::open(query, false, 1);
        world.settle();
        world
    }

    /// Opens the app in a new tab, which shares the students' records with the other tabs.
    pub(super) fn new_tab(storage: &TabStorage) -> Self {
        // Each tab needs its own random numbers, or else their runs would get the same IDs.
        let storage = storage.new_tab();
        Self::with_storage("?paused", false, storage.tab_count(), storage)
    }

    fn with_storage(
        query: &str,
        has_server: bool,
        random: u64,
        record_storage: TabStorage,
    ) -> Self {
        program::install(&IdleEngine);
        let host = Role::Host {
            token: String::new(),
            was_host_before_reload: false,
            is_server_starting: false,
        };
        let role = if has_server { host } else { Role::Alone };
        let startup = StartupContext {
            query: query.into(),
            role,
            saves_runs: true,
            open_records: Some(record_storage.opener()),
            random,
            ..StartupContext::default()
        };
        let mut world = Self {
            state: AppState::new(startup.clone()),
            startup,
            stored: BTreeMap::new(),
            record_storage,
            database: BTreeMap::new(),
            backup: Vec::new(),
            server: has_server.then(Server::default),
            is_connected: false,
            tasks: BTreeMap::new(),
            now_ms: 0.0,
        };
        world.load();
        world
    }

    fn load(&mut self) {
        let startup = &mut self.startup;
        startup.stored = StorageKey::ALL.map(|(key, _)| self.stored.get(&key).cloned());
        startup.random = startup.random.wrapping_mul(31).wrapping_add(7);
        startup.asks_for_content = has_content_parameter(&startup.query) || startup.link.is_some();
        startup.has_deferred = !startup.can_start_without_deferred();
        self.now_ms = 0.0;
        self.state = AppState::new(startup.clone());
        if !self.startup.has_deferred {
            self.later(Part::Network, Task::Send(Event::Deferred { is_loaded: true }));
        }
        self.send(Event::Start);
    }

    pub(super) fn reload(&mut self) {
        self.load_again(true);
    }

    /// Enters an address in the same tab.
    pub(super) fn go(&mut self, query: &str) {
        self.startup.query = query.into();
        self.load_again(false);
    }

    /// Leaves the page and loads it again. Messages already sent to the server are delivered, but
    /// pending database writes are aborted.
    fn load_again(&mut self, is_reload: bool) {
        self.send(Visibility::Hidden);
        self.send(Visibility::Gone);
        self.tasks.clear();
        self.startup.is_reload = is_reload;
        self.load();
    }

    pub(super) fn send(&mut self, event: impl Into<Event>) {
        let mut effects = VecDeque::from(self.state.update(event.into()));
        while let Some(effect) = effects.pop_front() {
            effects.extend(self.perform(effect));
        }
    }

    /// Returns the effects of the events that the browser sends at once.
    fn perform(&mut self, effect: Effect) -> Vec<Effect> {
        match effect {
            Effect::Store(key, Some(value)) => drop(self.stored.insert(key, value)),
            Effect::Store(key, None) => drop(self.stored.remove(&key)),
            Effect::ReplaceQuery(query) => self.startup.query = query,
            Effect::OpenStorage(lookup) => self.later(Part::Database, Task::OpenDatabase(lookup)),
            Effect::Save(run) => self.later(Part::Database, Task::Write(run)),
            Effect::DeleteSavedRuns(lineages) => self.later(Part::Database, Task::Delete(lineages)),
            Effect::Backup(runs) => self.backup = runs,
            Effect::Connect => self.later(Part::Server, Task::Connect),
            Effect::ToServer(message) if self.is_connected => {
                self.later(Part::Server, Task::ToServer(message))
            }
            Effect::Disconnect => {
                for task in self.tasks.remove(&Part::Server).unwrap_or_default() {
                    if let (Task::ToServer(message), Some(server)) = (task, &mut self.server) {
                        server.hear(message);
                    }
                }
                self.is_connected = false;
            }
            Effect::LoadEngine => {
                self.later(
                    Part::Network,
                    Task::Send(ProgramEvent::Engine(LoadState::Loaded).into()),
                );
                return self.state.update(ProgramEvent::Engine(LoadState::Loading).into());
            }
            _ => {}
        }
        Vec::new()
    }

    fn later(&mut self, part: Part, task: Task) {
        self.tasks.entry(part).or_default().push_back(task);
    }

    /// Runs the next pending task of `part`. Returns whether there was one.
    pub(super) fn step(&mut self, part: Part) -> bool {
        if self.is_connected
            && let Some(update) =
                self.server.as_mut().and_then(|server| server.store.as_mut()?.update())
        {
            self.later(Part::Server, Task::Send(ServerEvent::Message(update.into()).into()));
        }
        let Some(task) = self.tasks.get_mut(&part).and_then(VecDeque::pop_front) else {
            return false;
        };
        match task {
            Task::Send(event) => self.send(event),
            Task::OpenDatabase(lookup) => {
                std::mem::take(&mut self.backup).into_iter().for_each(|run| self.write(run));
                lookup.into_iter().for_each(|run| self.later(part, Task::Find(run)));
                self.send(StorageEvent::Opened { is_usable: true });
            }
            Task::Find(TabRun { id, line }) => {
                let of_line = || self.database.values().find(|run| run.line == line);
                let found =
                    self.database.get(&id).or_else(of_line).map(|run| StoredRun::clone(run));
                self.send(StorageEvent::Found(found));
            }
            Task::Write(run) => {
                self.write(Rc::clone(&run));
                self.send(StorageEvent::Written { run, is_saved: true });
            }
            Task::Delete(lineages) => self.database.retain(|_, run| !lineages.contains(&run.line)),
            Task::Connect => {
                self.is_connected = self.server.is_some();
                self.send(if self.is_connected {
                    ServerEvent::Connected
                } else {
                    ServerEvent::Closed(None)
                });
            }
            Task::ToServer(message) => {
                let answer = self.server.as_mut().and_then(|server| server.hear(message));
                answer.into_iter().for_each(|it| self.later(part, Task::Send(it.into())));
            }
        }
        true
    }

    fn write(&mut self, run: Rc<StoredRun>) {
        run.replaces.iter().for_each(|old| drop(self.database.remove(old)));
        self.database.insert(run.id.clone(), run);
    }

    pub(super) fn with_server(query: &str, server: Server) -> Self {
        let mut world = Self::open(query, true, 1);
        world.server = Some(server);
        world
    }

    /// Stops the server, or starts a new one.
    pub(super) fn toggle_server(&mut self) {
        if self.server.take().is_none() {
            self.server = (self.startup.role != Role::Alone).then(Server::default);
        } else if std::mem::take(&mut self.is_connected) {
            self.tasks.remove(&Part::Server);
            self.send(ServerEvent::Closed(None));
        }
    }

    /// Advances by one frame, including what the editor does automatically while it's open.
    pub(super) fn tick(&mut self) {
        self.send(Event::Tick(RealTime::from_millis(16)));
        if self.state.is_editor_open() {
            self.send(ProgramEvent::LoadEngine);
        }
        if self.state.is_editor_ready()
            && self.state.may_run_program()
            && self.state.playground.program().is_none()
        {
            self.send(EditorEvent::Preview(Self::program(), None));
        }
    }

    pub(super) fn program() -> Program {
        Program { nodes: Vec::new(), source: Source::new("({})") }
    }

    /// Advances the wall clock by `ms` and fires the app's upkeep timer.
    pub(super) fn upkeep(&mut self, ms: f64) {
        self.now_ms += ms;
        self.send(Event::Upkeep(self.now_ms));
    }

    pub(super) fn send_and_settle(&mut self, event: impl Into<Event>) {
        self.send(event);
        self.settle();
    }

    pub(super) fn reload_and_settle(&mut self) {
        self.reload();
        self.settle();
    }

    pub(super) fn settle_paused(&mut self) {
        self.send_and_settle(Input::Pause);
    }

    /// Runs all pending tasks until the app has loaded its run and saved it.
    pub(super) fn settle(&mut self) {
        for _ in 0..100 {
            while [Part::Network, Part::Database, Part::Server]
                .into_iter()
                .any(|part| self.step(part))
            {}
            if self.state.is_loading()
                || self.state.has_pending_user_events()
                || self.state.playground.progress().is_some()
            {
                self.tick();
                continue;
            }
            self.upkeep(3_000.0);
            // Without a server, the page tries to connect forever.
            if self.tasks.iter().all(|(part, tasks)| {
                tasks.is_empty() || *part == Part::Server && self.server.is_none()
            }) {
                return;
            }
        }
        panic!("the page does not come to rest");
    }
}
