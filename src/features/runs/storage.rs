//! Connects the app's model to the database of saved runs.
//!
//! The model asks for work through effects. [`Storage`] does that work in the background, and
//! reports the results as [`StorageEvent`]s.

use std::cell::{OnceCell, RefCell};
use std::rc::Rc;

use gloo_timers::future::TimeoutFuture;
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::spawn_local;

use crate::browser::{storage, task};
use crate::features::runs::backup;
use crate::features::runs::run_store::{DeletedRecord, RunStore, StorageError, StoreEntry};
use crate::model::Event;
use crate::model::run::origin::RunSource;
use crate::model::run::saving::{StorageEvent, StoredRun, TabRun};
use crate::rc_by_pointer::RcByPointer;
use crate::ui::session::Session;

const OPEN_POLL_INTERVAL_MS: u32 = 100;

/// Local storage has this key once the runs of earlier releases have been given to their students.
const OWNERS_FOUND_KEY: &str = "kvorum-run-owners-found";

/// A handle to the saved runs. Clones share one database connection.
#[derive(Clone, PartialEq)]
pub(crate) struct Storage {
    session: Session,
    /// Empty while the database is opening, and `None` if it couldn't be opened.
    store: RcByPointer<OnceCell<Option<RunStore>>>,
    /// The run that was most recently passed to `save`.
    latest_run: RcByPointer<RefCell<Option<Rc<StoredRun>>>>,
}

impl Storage {
    pub(crate) fn new(session: Session) -> Self {
        Self { session, store: RcByPointer::default(), latest_run: RcByPointer::default() }
    }

    /// Returns the database, or `None` if it's still opening or couldn't be opened.
    fn store(&self) -> Option<RunStore> {
        self.store.get()?.clone()
    }

    /// Opens the database in the background. If the tab has a run to restore, this looks it up too.
    #[inline(never)]
    pub(crate) fn open(self, run_to_restore: Option<TabRun>) {
        spawn_local(async move {
            task::yield_to_browser().await;
            let store = RunStore::open().await.ok();
            if let Some(store) = &store {
                backup::move_into(store).await;
            }

            let store = self.store.get_or_init(|| store).clone();
            self.session.send(StorageEvent::Opened { is_usable: store.is_some() });

            if let Some(tab_run) = run_to_restore {
                let found = if store.is_some() {
                    self.find(tab_run).await
                } else {
                    backup::read().into_iter().find(|run| run.id == tab_run.id)
                };
                self.session.send(StorageEvent::Found(found));
            } else if let Some(store) = store {
                self.warm_up(&store).await;
            }

            // A student can leave or start over without ever opening the list.
            if storage::local_get(OWNERS_FOUND_KEY).is_none() {
                self.list().await;
            }
        });
    }

    /// Rehearses a save without storing anything. The browser compiles each function on its first
    /// call, so the first real save would otherwise freeze a slow phone.
    async fn warm_up(&self, store: &RunStore) {
        task::yield_to_browser().await;
        std::hint::black_box(self.session.playground().archive().to_string());

        task::yield_to_browser().await;
        store.warm_up().await;
    }

    /// Looks up a saved run, and tells the user if the database can't be read.
    async fn find(&self, TabRun { id, line }: TabRun) -> Option<StoredRun> {
        let store = self.store()?;
        let result = store.find(&id, &line).await;
        if result.is_err() {
            self.session.show_problem("Couldn't read the saved run.");
        }
        result.unwrap_or_default()
    }

    /// Saves a run, retrying once if that fails, and reports the result to the model.
    #[inline(never)]
    pub(crate) fn save(self, run: Rc<StoredRun>) {
        self.latest_run.replace(Some(Rc::clone(&run)));

        // Start the write right away, because a closing tab may never run the task below.
        let pending_write = match self.store() {
            Some(store) => store.save(&run, js_sys::Date::now()),
            None => Err(StorageError),
        };

        spawn_local(async move {
            let mut is_saved = match pending_write {
                Ok(write) => write.await.is_ok(),
                Err(StorageError) => false,
            };
            if !is_saved {
                is_saved = self.save_again(&run).await.is_ok();
            }
            self.session.send(StorageEvent::Written { run, is_saved });
        });
    }

    /// Retries a failed write on a new connection.
    async fn save_again(&self, run: &StoredRun) -> Result<(), StorageError> {
        let store = self.store().ok_or(StorageError)?;
        store.reconnect().await?;

        // If the run has been saved again since, don't overwrite it with the older version.
        let latest_version = self.latest_run.borrow().clone().filter(|latest| latest.id == run.id);
        let run = latest_version.as_deref().unwrap_or(run);
        store.save(run, js_sys::Date::now())?.await
    }

    /// Deletes unnamed runs in the background, to make room for the run with `new_run_id`.
    #[inline(never)]
    pub(crate) fn tidy(self, new_run_id: String) {
        let Some(store) = self.store() else { return };
        spawn_local(async move {
            // A failure is harmless, because saving the next run prunes the database again.
            let _ = store.prune(&new_run_id).await;
        });
    }

    /// Deletes the runs with these lineages in the background.
    #[inline(never)]
    pub(crate) fn tidy_after_student(self, lineages: Vec<String>) {
        spawn_local(async move {
            for StoreEntry { key, run } in self.list_all().await.unwrap_or_default() {
                let is_students = run.is_some_and(|run| lineages.contains(&run.line));
                if is_students && self.delete(&key).await.is_err() {
                    self.session.show_problem("Couldn't delete all of your saved runs.");
                }
            }
        });
    }

    /// Opens a saved run, unless the user opens or starts another run while it's being read.
    pub(super) async fn reopen(&self, run: TabRun) {
        let run_ids_before = self.session.state().run_ids();
        let Some(run) = self.find(run).await else { return };
        if self.session.state().run_ids() != run_ids_before {
            return;
        }

        self.session.send(Event::open_saved(&run.text, RunSource::Stored(run.entry())));
    }

    /// Like [`Self::list_all`], but without the runs that other students made for their tasks.
    pub(super) async fn list(&self) -> Option<Vec<StoreEntry>> {
        let mut entries = self.list_all().await?;
        if entries.is_empty() {
            return Some(entries);
        }

        let runs = entries.iter().filter_map(|entry| entry.run.as_ref());
        let runs: Vec<(&str, &str)> = runs.map(|run| (&*run.line, &*run.text)).collect();
        let state = self.session.state();
        state.find_owners_of_runs(&runs);

        entries.retain(|entry| entry.run.as_ref().is_none_or(|run| state.may_see_run(&run.line)));
        storage::local_set(OWNERS_FOUND_KEY, "");
        Some(entries)
    }

    /// Waits for the database to open, and returns its entries from newest to oldest. Returns
    /// `None` if the database is unavailable.
    async fn list_all(&self) -> Option<Vec<StoreEntry>> {
        while self.store.get().is_none() {
            TimeoutFuture::new(OPEN_POLL_INTERVAL_MS).await;
        }
        self.store()?.list().await.ok()
    }

    pub(super) async fn delete(
        &self,
        key: &JsValue,
    ) -> Result<Option<DeletedRecord>, StorageError> {
        self.store().ok_or(StorageError)?.delete(key).await
    }

    pub(super) async fn restore(
        &self,
        key: &JsValue,
        deleted: &DeletedRecord,
    ) -> Result<(), StorageError> {
        self.store().ok_or(StorageError)?.restore(key, deleted).await
    }
}
