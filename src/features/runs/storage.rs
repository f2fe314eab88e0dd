//! Carries out the page's effects on saved runs, with the database and the backup.

use std::cell::{OnceCell, RefCell};
use std::rc::Rc;

use gloo_timers::future::TimeoutFuture;
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::spawn_local;

use crate::browser::task;
use crate::features::runs::backup;
use crate::features::runs::run_store::{RunStore, StorageError, StoreEntry};
use crate::model::Event;
use crate::model::run::origin::RunSource;
use crate::model::run::saving::{StorageEvent, StoredRun, TabRun};
use crate::rc_by_pointer::RcByPointer;
use crate::ui::session::Session;

#[derive(Clone, PartialEq)]
pub(crate) struct Storage {
    session: Session,
    /// Set once the attempt to open the database has ended.
    store: RcByPointer<OnceCell<Option<RunStore>>>,
    /// The run whose write has begun last.
    latest: RcByPointer<RefCell<Option<Rc<StoredRun>>>>,
}

impl Storage {
    pub(crate) fn new(session: Session) -> Self {
        Self { session, store: RcByPointer::default(), latest: RcByPointer::default() }
    }

    fn store(&self) -> Option<RunStore> {
        self.store.get()?.clone()
    }

    /// Opens the database, and looks the tab's run up.
    #[inline(never)]
    pub(crate) fn open(self, lookup: Option<TabRun>) {
        spawn_local(async move {
            task::yield_to_browser().await;
            let store = RunStore::open().await.ok();
            if let Some(store) = &store {
                backup::move_into(store).await;
            }
            let store = self.store.get_or_init(|| store).clone();
            self.session.send(StorageEvent::Opened { is_usable: store.is_some() });
            match (lookup, store) {
                (Some(TabRun { id, .. }), None) => {
                    let run = backup::read().into_iter().find(|run| run.id == id);
                    self.session.send(StorageEvent::Found(run));
                }
                (Some(run), Some(_)) => {
                    self.session.send(StorageEvent::Found(self.find(run).await))
                }
                (None, Some(store)) => {
                    // The browser compiles functions on their first call, so a cold first save
                    // would block a slow phone.
                    task::yield_to_browser().await;
                    std::hint::black_box(self.session.playground().archive().to_string());
                    task::yield_to_browser().await;
                    store.warm_up().await;
                }
                (None, None) => {}
            }
        });
    }

    async fn find(&self, TabRun { id, line }: TabRun) -> Option<StoredRun> {
        let found = self.store()?.find(&id, &line).await;
        found.inspect_err(|_| self.session.show_problem("Couldn't read the saved run.")).ok()?
    }

    #[inline(never)]
    pub(crate) fn save(self, run: Rc<StoredRun>) {
        self.latest.replace(Some(Rc::clone(&run)));
        // This starts the write, before anything is awaited.
        let written = self
            .store()
            .ok_or(StorageError)
            .and_then(|store| store.save(&run, js_sys::Date::now()));
        spawn_local(async move {
            let mut is_saved = async { written?.await }.await.is_ok();
            if !is_saved {
                is_saved = self.save_again(&run).await.is_ok();
            }
            self.session.send(StorageEvent::Written { run, is_saved });
        });
    }

    /// Repeats a failed write on a new connection. An older state of a run must not overwrite a
    /// newer one.
    async fn save_again(&self, run: &StoredRun) -> Result<(), StorageError> {
        let store = self.store().ok_or(StorageError)?;
        store.reconnect().await?;
        let newer = self.latest.borrow().clone().filter(|latest| latest.id == run.id);
        store.save(newer.as_deref().unwrap_or(run), js_sys::Date::now())?.await
    }

    #[inline(never)]
    pub(crate) fn tidy(self, new: String) {
        if let Some(store) = self.store() {
            // If tidying fails, it is done again when the next run is saved.
            spawn_local(async move { store.tidy(&new).await.unwrap_or_default() });
        }
    }

    /// Opens a saved run, unless something else was opened or begun meanwhile.
    pub(super) async fn reopen(&self, run: TabRun) {
        let ids_before = self.session.state().run_ids();
        let found = self.find(run).await.filter(|_| self.session.state().run_ids() == ids_before);
        if let Some(run) = found {
            self.session.send(Event::open_saved(&run.text, RunSource::Stored(run.entry())));
        }
    }

    /// All stored entries, the newest first; `None` if storage is unavailable.
    pub(super) async fn list(&self) -> Option<Vec<StoreEntry>> {
        while self.store.get().is_none() {
            TimeoutFuture::new(100).await;
        }
        self.store()?.list().await.ok()
    }

    pub(super) async fn delete(&self, key: &JsValue) {
        if let Some(store) = self.store()
            && store.delete(key).await.is_err()
        {
            self.session.show_problem("Couldn't delete the run.");
        }
    }
}
