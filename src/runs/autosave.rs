//! Saves the run in the browser as it changes, and restores it after a reload.
//!
//! Each tab remembers which saved run is its own. The run is saved shortly after each action, before another run
//! replaces it, and when the page is hidden or unloaded. That last save can't be awaited, so it also writes a
//! [`backup`]. If storage is unavailable or damaged, the user is warned once and the page continues without saving.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use gloo_events::EventListener;
use gloo_timers::callback::{Interval, Timeout};
use gloo_timers::future::TimeoutFuture;
use kvorum_determinism::time::Time;
use kvorum_hub_protocol::{LiveRun, StorageEntry};
use kvorum_playground::formats::entry::{Entry, StorageEntries};
use kvorum_playground::{Archive, Bookmark, Input, RunId};
use kvorum_render::format::clock::clock_text;
use kvorum_script::recording::Recording;
use kvorum_sim::counts::counted;
use kvorum_trace::TRACE_MARK;
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::spawn_local;
use web_sys::EventTarget;
use yew::Callback;

use crate::browser::{deferred, page};
use crate::runs::run_store::{MAX_RUN_BYTES, RunStore, StorageError, StoreEntry, StoredRun};
use crate::runs::{backup, tab};
use crate::state::notice::{Notice, Offer};
use crate::state::session::Session;

/// How often the run is saved while it changes, in milliseconds.
const SAVE_INTERVAL_MS: u32 = 1_000;

/// The delay between an action and its save, so that actions in quick succession are saved together.
const DEBOUNCE_MS: u32 = 100;

/// The session storage key of the link that this tab opened last.
const LINK_KEY: &str = "kvorum-link";

/// Saves the run until the last clone is dropped.
#[derive(Clone)]
pub(crate) struct Autosave(Rc<Inner>);

struct Inner {
    session: Session,
    store: RefCell<Option<RunStore>>,
    entries: RefCell<StorageEntries>,
    /// The link that is being opened, and the run that it will be.
    link: RefCell<Option<(RunId, String)>>,
    /// Whether the page is embedded in another. It then opens the run in its address, and saves nothing.
    is_guest: bool,
    /// Whether this tab's saved run is still being looked up. Until then, the shown run is not saved.
    is_restoring: Cell<bool>,
    /// Whether a run was already opened. The hub's run may arrive before the database is open, and is newer than the
    /// saved one.
    has_opened: Cell<bool>,
    /// Whether the attempt to open the database has finished.
    is_storage_known: Cell<bool>,
    /// Whether a write is in progress.
    is_busy: Cell<bool>,
    /// When the backup was written to session storage, as in [`StoredRun::saved`].
    backup_saved: Cell<f64>,
    /// Whether the user was told that nothing can be saved.
    has_warned: Cell<bool>,
    debounce: RefCell<Option<Timeout>>,
    timers: RefCell<Option<(Interval, [EventListener; 3])>>,
}

impl PartialEq for Autosave {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

impl Autosave {
    /// Opens the run that the address names, or else this tab's run from before the reload, and starts saving.
    pub(crate) fn start(session: Session, is_guest: bool) -> Self {
        let is_back = |link: &String| {
            page::is_reloaded() && page::session_get(LINK_KEY).as_ref() == Some(link)
        };
        let is_new = |link: &String| is_guest || !is_back(link);
        let link = page::link().filter(is_new);
        let stored = tab::run().filter(|_| link.is_none() && !is_guest);
        let autosave = Self(Rc::new(Inner {
            session,
            store: RefCell::default(),
            entries: RefCell::default(),
            link: RefCell::default(),
            is_guest,
            is_restoring: Cell::new(stored.is_some() || !deferred::is_loaded()),
            has_opened: Cell::new(false),
            is_storage_known: Cell::new(is_guest),
            is_busy: Cell::new(false),
            backup_saved: Cell::new(0.0),
            has_warned: Cell::new(false),
            debounce: RefCell::default(),
            timers: RefCell::default(),
        }));
        // Pause the cluster while the saved run is looked up.
        autosave.0.session.expect_run(stored.is_some());
        let was_playing = stored.is_some() && autosave.0.session.look().is_playing();
        if was_playing {
            let _ = autosave.0.session.apply_quietly(Input::Pause);
        }
        if tab::take_lost_actions_flag() {
            let words =
                "What you did before the reload was not saved, because the page was still loading.";
            autosave.warn_later(Notice::problem(words));
        }
        if let Some(link) = &link {
            autosave.open_link(link);
        }
        let starting = autosave.clone();
        deferred::when_loaded(move || spawn_local(starting.look_for(stored, was_playing)));
        autosave.listen();
        autosave
    }

    /// Opens the saved run, and enables saving. `was_playing` says that the cluster was paused for the lookup.
    async fn look_for(self, stored: Option<(String, String)>, was_playing: bool) {
        let is_new = stored.is_none();
        page::next_task().await;
        if !self.begin(stored).await && was_playing {
            let _ = self.0.session.apply_quietly(Input::Play);
        }
        self.0.is_restoring.set(false);
        while self.0.session.is_opening() {
            TimeoutFuture::new(DEBOUNCE_MS).await;
        }
        self.0.session.expect_run(false);
        if deferred::is_loaded() {
            // The page may only have been hidden while it was loading.
            tab::forget_unsaved();
        }
        let store = self.0.store.borrow().clone();
        if let Some(store) = store.filter(|_| is_new) {
            // Warm up: the browser compiles functions on their first call, so a cold first save would block a slow
            // phone.
            page::next_task().await;
            std::hint::black_box(self.0.session.look().archive().to_string());
            page::next_task().await;
            store.warm_up().await;
        }
    }

    /// Opens the database and this tab's saved run. Returns whether a run is being opened.
    async fn begin(&self, stored: Option<(String, String)>) -> bool {
        if self.0.is_guest {
            return false;
        }
        let opened = RunStore::open().await;
        self.0.is_storage_known.set(true);
        let Ok(store) = opened else {
            let stored = stored.filter(|_| !self.0.has_opened.get());
            let backup = backup::read().filter(|run| stored.is_some_and(|(id, _)| id == run.id));
            if let Some(run) = backup {
                return self.open_stored(run);
            }
            self.warn_once(Notice::problem(
                "This browser does not store data for this page: the run is lost when you \
            close the page. Share the run, or save it as a file.",
            ));
            return false;
        };
        backup::move_into(&store).await;
        *self.0.store.borrow_mut() = Some(store);
        match stored {
            Some((id, line)) if self.0.session.has_lesson() => {
                // The lesson was resumed at its step in a new run, which replaces the saved one.
                let playground = self.0.session.look();
                let entry = Entry::of_kept(page::random_id(), playground.title(), &id, &line);
                self.0.entries.borrow_mut().expect(playground.run_id(), entry);
                false
            }
            Some((id, line)) if !self.0.has_opened.get() => self.reopen(&id, &line).await,
            _ => false,
        }
    }

    fn listen(&self) {
        let on_leave = self.weakly(Self::save);
        self.0.session.on_leave(Callback::from(move |()| on_leave()));
        let Some((window, document)) = page::window().zip(page::document()) else { return };
        let on = |target: &EventTarget, event: &'static str, action: fn(&Self)| {
            let action = self.weakly(action);
            EventListener::new(target, event, move |_| action())
        };
        let listeners = [
            on(&window, "pagehide", Self::save_with_backup),
            // The page is back from the browser's cache, and this tab may have saved another run meanwhile.
            on(&window, "pageshow", Self::remember_shown),
            // The browser may end a hidden page without another event.
            on(&document, "visibilitychange", |autosave| {
                if page::is_hidden() {
                    autosave.save_with_backup();
                }
            }),
        ];
        let interval = Interval::new(SAVE_INTERVAL_MS, self.weakly(Self::save_unless_busy));
        *self.0.timers.borrow_mut() = Some((interval, listeners));
    }

    /// A closure for a listener or a timer, which must not keep the autosave alive.
    fn weakly(&self, action: fn(&Self)) -> impl Fn() + use<> {
        let weak = Rc::downgrade(&self.0);
        move || {
            if let Some(inner) = weak.upgrade() {
                action(&Self(inner));
            }
        }
    }

    /// Schedules a save after an action.
    pub(crate) fn save_soon(&self) {
        let mut debounce = self.0.debounce.borrow_mut();
        if debounce.is_none() {
            let save = self.weakly(|autosave| {
                // The timer has fired and is no longer needed.
                autosave.0.debounce.borrow_mut().take().map(Timeout::forget);
                autosave.save_unless_busy();
            });
            *debounce = Some(Timeout::new(DEBOUNCE_MS, save));
        }
    }

    /// Saves the run if it has changed, unless a write is in progress; the next tick catches up then.
    fn save_unless_busy(&self) {
        if !self.0.is_busy.get() {
            self.save();
        }
    }

    /// Saves the run if it has changed.
    fn save(&self) {
        let store = self.0.store.borrow().clone();
        if let Some((store, stored)) = store.and_then(|store| Some((store, self.next()?))) {
            self.write(&store, stored);
        }
    }

    /// Saves the run and writes the backup, since the page may be about to end.
    fn save_with_backup(&self) {
        let session = &self.0.session;
        if !self.0.is_restoring.get() && !session.is_opening() {
            // Actions may still wait for a run that has just opened.
            session.expect_run(false);
        }
        if session.expects_run() && session.is_waiting()
            || !deferred::is_loaded() && session.look().before_last_action().is_some()
        {
            tab::remember_unsaved();
        }
        if let Some(entry) = self.current().filter(|_| self.0.is_busy.get()) {
            // The end of the page can abort the write that is in progress.
            self.0.entries.borrow_mut().mark_unsaved(&entry.id);
        }
        let Some(stored) = self.next() else { return };
        backup::write(&stored);
        self.0.backup_saved.set(stored.saved);
        self.remember(&stored);
        let store = self.0.store.borrow().clone();
        if let Some(store) = store {
            self.write(&store, stored);
        }
    }

    /// Records the run that a reload of this tab should restore.
    fn remember(&self, stored: &StoredRun) {
        tab::remember_run(&stored.id, &stored.line);
        let run = self.0.session.look().run_id();
        if let Some((_, link)) = self.0.link.borrow_mut().take_if(|(of, _)| *of == run) {
            page::session_set(LINK_KEY, &link);
        }
    }

    fn remember_shown(&self) {
        if let Some(entry) = self.current().filter(|_| !self.0.is_guest) {
            tab::remember_run(&entry.id, &entry.line);
        }
    }

    fn write(&self, store: &RunStore, stored: StoredRun) {
        self.remember(&stored);
        // This starts the write, before anything is awaited.
        let written = store.save(&stored);
        self.0.is_busy.set(true);
        let (autosave, store) = (self.clone(), store.clone());
        spawn_local(async move {
            let result = match written {
                Ok(end) => end.await,
                Err(failed) => Err(failed),
            };
            autosave.0.is_busy.set(false);
            autosave.finish_writing(&store, &stored, result).await;
        });
    }

    async fn finish_writing(
        &self,
        store: &RunStore,
        stored: &StoredRun,
        result: Result<(), StorageError>,
    ) {
        if result.is_err() {
            self.0.entries.borrow_mut().mark_unsaved(&stored.id);
            self.warn_once(
                Notice::problem(
                    "The browser's storage is full or blocked: this run is no longer saved. \
            Delete earlier runs, or save it as a file.",
                )
                .offering(Offer::Save),
            );
            return;
        }
        self.0.has_warned.set(false);
        if stored.saved >= self.0.backup_saved.get() {
            backup::remove();
        }
        if self.0.entries.borrow_mut().mark_saved(&stored.id) {
            // If tidying fails, it is done again when the next run is saved.
            let _ = store.tidy(&stored.id).await;
        }
    }

    /// The run to save now, if it needs saving.
    fn next(&self) -> Option<StoredRun> {
        if self.0.is_guest || self.0.is_restoring.get() {
            return None;
        }
        let playground = self.0.session.look();
        let mut entries = self.0.entries.borrow_mut();
        let fresh = || Entry::new(page::random_id(), playground.title());
        let entry = entries.entry(playground.run_id(), fresh);
        if !entry.take_up((playground.revision(), playground.now())) {
            return None;
        }
        let archive = playground.archive();
        let count: usize =
            archive.branches.iter().map(|branch| branch.recording.actions.len()).sum();
        let is_idle = count == 0 && archive.branches.len() == 1;
        if is_idle && playground.opening_id().is_some() {
            // Don't save the placeholder that is shown while the page opens a run.
            entry.mark_unsaved();
            return None;
        }
        let text = archive.to_string();
        if text.len() > MAX_RUN_BYTES {
            let notice = "This run is now too long to keep in this browser: what you do from now on is lost when you \
            close the page. Save the run as a file, which you can open later.";
            self.warn_later(Notice::problem(notice).offering(Offer::Save));
            return None;
        }
        let Entry { id, line, name, replaces, .. } = entry.clone();
        let (saved, about) = (js_sys::Date::now(), about(&archive, playground.now()));
        Some(StoredRun { id, line, name, saved, about, is_idle, replaces, text })
    }

    fn warn_once(&self, notice: Notice) {
        if !self.0.has_warned.replace(true) {
            self.0.session.show_notice(notice);
        }
    }

    /// Defers the notice, for callers that have borrowed the playground.
    fn warn_later(&self, notice: Notice) {
        let autosave = self.clone();
        spawn_local(async move { autosave.warn_once(notice) });
    }

    /// Opens a saved run, and keeps saving it. Returns whether it is being opened.
    pub(crate) async fn reopen(&self, id: &str, line: &str) -> bool {
        let Some(store) = self.0.store.borrow().clone() else { return false };
        let ids_before = self.0.session.run_ids();
        let found = store.find(id, line).await;
        if self.0.session.run_ids() != ids_before {
            // Something else was opened or begun meanwhile.
            return false;
        }
        match found {
            Ok(Some(stored)) => self.open_stored(stored),
            Ok(None) => false,
            Err(StorageError) => {
                self.0.session.show_problem("The run that was kept here can't be read.");
                false
            }
        }
    }

    fn open_stored(&self, stored: StoredRun) -> bool {
        let StoredRun { text, id, line, name, .. } = stored;
        self.open_run(&LiveRun { text, kept_as: Some(StorageEntry { id, line, name }) })
    }

    /// Opens a run from the database or the hub, and keeps saving it. Returns whether it is being opened.
    pub(crate) fn open_run(&self, run: &LiveRun) -> bool {
        let archive = match Archive::parse(&run.text) {
            Ok(archive) => archive,
            Err(why) => {
                let words = format!("The run that was kept here can't be opened: {why}.");
                self.0.session.show_problem(words);
                return false;
            }
        };
        // The session reports the outcome when the run has opened.
        let is_begun = self.0.session.apply(Input::Open(Box::new(archive))).is_ok();
        self.0.has_opened.set(is_begun);
        let opening = self.0.session.look().opening_id().filter(|_| is_begun);
        if let (Some(opening), Some(StorageEntry { id, line, name })) = (opening, &run.kept_as) {
            let entry = Entry::of_kept(page::random_id(), name.clone(), id, line);
            self.0.entries.borrow_mut().expect(opening, entry);
        }
        is_begun
    }

    /// Opens the run or the trace that a link holds.
    pub(crate) fn open_link(&self, link: &str) {
        if link.contains(TRACE_MARK) {
            return self.0.session.open_trace_link(link);
        }
        match Bookmark::parse(link) {
            Ok(bookmark) => {
                self.0.session.open_shared(bookmark.into());
                let run = self.0.session.look().opening_id();
                *self.0.link.borrow_mut() = run.map(|run| (run, link.to_string()));
            }
            Err(why) => self.0.session.show_error(&why),
        }
    }

    /// All stored entries, the newest first; `None` if storage is unavailable.
    pub(crate) async fn list(&self) -> Option<Vec<StoreEntry>> {
        deferred::ask();
        while !self.0.is_storage_known.get() {
            TimeoutFuture::new(DEBOUNCE_MS).await;
        }
        let store = self.0.store.borrow().clone()?;
        store.list().await.ok()
    }

    pub(crate) async fn delete(&self, key: &JsValue) {
        let store = self.0.store.borrow().clone();
        if let Some(store) = store
            && store.delete(key).await.is_err()
        {
            self.0.session.show_problem("The run can't be deleted.");
        }
    }

    /// Renames the shown run.
    pub(crate) fn rename(&self, name: &str) {
        let name: String = name.trim().chars().take(60).collect();
        if !name.is_empty() {
            let playground = self.0.session.look();
            let mut entries = self.0.entries.borrow_mut();
            let fresh = || Entry::new(page::random_id(), playground.title());
            entries.entry(playground.run_id(), fresh).rename(name);
        }
    }

    /// The entry of the run that is shown, if it has one by now.
    pub(crate) fn current(&self) -> Option<Entry> {
        let run = self.0.session.look().run_id();
        self.0.entries.borrow_mut().known(run).cloned()
    }
}

/// A summary of the run for the list of runs.
fn about(archive: &Archive, now: Time) -> String {
    let recording = archive.branches.get(archive.current).map(|branch| &branch.recording);
    let actions = recording.map_or(0, |recording| recording.actions.len());
    let modified = recording.map(Recording::modified).filter(|modified| !modified.is_empty());
    let modified = modified.map_or(String::new(), |modified| format!(", modified: {modified}"));
    let actions = counted(actions as u64, "action", "actions");
    let branches = counted(archive.branches.len() as u64, "branch", "branches");
    let time = clock_text(now);
    format!("{time} of cluster time, {actions}, {branches}{modified}")
}
