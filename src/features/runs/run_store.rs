//! The last few runs in IndexedDB (through the crate `idb`), each under its own id.
//!
//! Every call may fail, since storage can be full, blocked, private or damaged; the page then says
//! so and continues. A save never reads first, so a page that is unloading can issue the whole
//! write before it ends. [`kvorum_playground::formats::entry`] ensures that two tabs never write
//! under the same id.

use std::cell::RefCell;
use std::rc::Rc;

use idb::{
    Database, DatabaseEvent, Error, Factory, KeyPath, ObjectStoreParams, Query, Transaction,
    TransactionMode,
};
use js_sys::{JSON, Object, Reflect};
use wasm_bindgen::JsValue;

use crate::model::run::saving::StoredRun;

/// Beyond this many runs, the oldest is deleted.
pub(crate) const MAX_RUNS: usize = 12;

const DATABASE: &str = "kvorum";
const STORE: &str = "runs";

/// An entry of the storage.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct StoreEntry {
    /// The key, of any kind.
    pub(crate) key: JsValue,
    /// `None` if the entry can't be read, as when other software wrote it.
    pub(crate) run: Option<StoredRun>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct StorageError;

impl From<Error> for StorageError {
    fn from(_: Error) -> Self {
        Self
    }
}

/// The open storage; clones share it.
#[derive(Clone)]
pub(crate) struct RunStore(Rc<RefCell<Database>>);

impl RunStore {
    /// Opens the database, and creates it if needed. Fails if it is damaged or the browser has no
    /// storage for this page, as in some private windows.
    pub(crate) async fn open() -> Result<Self, StorageError> {
        Ok(Self(Rc::new(RefCell::new(Self::connect().await?))))
    }

    /// Replaces the connection, which iOS closes while a page is in the background.
    pub(crate) async fn reconnect(&self) -> Result<(), StorageError> {
        let database = Self::connect().await?;
        self.0.replace(database).close();
        Ok(())
    }

    fn begin(&self, mode: TransactionMode) -> Result<Transaction, Error> {
        self.0.borrow().transaction(&[STORE], mode)
    }

    async fn begin_or_reconnect(&self, mode: TransactionMode) -> Result<Transaction, StorageError> {
        if let Ok(transaction) = self.begin(mode) {
            return Ok(transaction);
        }
        self.reconnect().await?;
        Ok(self.begin(mode)?)
    }

    async fn connect() -> Result<Database, StorageError> {
        // Without the crate's builder, whose migrations a slow phone would have to compile for this
        // one store.
        let mut request = Factory::new()?.open(DATABASE, Some(1))?;
        request.on_upgrade_needed(|event| {
            let mut by_id = ObjectStoreParams::new();
            by_id.key_path(Some(KeyPath::new_single("id")));
            // Without the store, the first saving fails and says so.
            let _ =
                event.database().and_then(|database| database.create_object_store(STORE, by_id));
        });
        Ok(request.await?)
    }

    /// Runs an empty transaction as a warm-up: the first one costs the browser more than later
    /// ones.
    pub(crate) async fn warm_up(&self) {
        let Ok(transaction) = self.begin(TransactionMode::ReadOnly) else {
            return;
        };
        drop(transaction.object_store(STORE));
        let _ = end(transaction).await;
    }

    /// Atomically saves a run under its id, with the time `saved`, and deletes the entry that it
    /// replaces. The write has been issued when this returns; await the future to learn whether it
    /// succeeded.
    ///
    /// Fails at once if the database is closed or refuses the run. The future fails if storage is
    /// full or the write is aborted.
    pub(crate) fn save(
        &self,
        run: &StoredRun,
        saved: f64,
    ) -> Result<impl Future<Output = Result<(), StorageError>> + use<>, StorageError> {
        let transaction = self.begin(TransactionMode::ReadWrite)?;
        let store = transaction.object_store(STORE)?;
        // The transaction's outcome covers both requests.
        store.put(&write(run, saved), None)?;
        if let Some(old) = &run.replaces {
            store.delete(Query::Key(JsValue::from_str(old)))?;
        }
        Ok(end(transaction.commit()?))
    }

    /// Deletes the idle runs and those beyond [`MAX_RUNS`], but never `new`. After a failure, some
    /// may be deleted already.
    pub(crate) async fn tidy(&self, new: &str) -> Result<(), StorageError> {
        let all = self.list().await?.into_iter().filter_map(|stored| stored.run).collect();
        for old in runs_to_evict(all, new) {
            self.delete(&JsValue::from_str(&old)).await?;
        }
        Ok(())
    }

    /// All entries, the newest first.
    pub(crate) async fn list(&self) -> Result<Vec<StoreEntry>, StorageError> {
        let transaction = self.begin_or_reconnect(TransactionMode::ReadOnly).await?;
        let store = transaction.object_store(STORE)?;
        let (keys, values) = (store.get_all_keys(None, None)?, store.get_all(None, None)?);
        let (keys, values) = (keys.await?, values.await?);
        let stored = |(key, value)| StoreEntry { key, run: read(&value) };
        let mut all: Vec<StoreEntry> = keys.into_iter().zip(values).map(stored).collect();
        let saved = |stored: &StoreEntry| stored.run.as_ref().map_or(f64::MIN, |run| run.saved);
        all.sort_by(|one, other| saved(other).total_cmp(&saved(one)));
        Ok(all)
    }

    /// Finds the run with this id, or else one with the same `line`: another tab may have reopened
    /// it under a new id.
    pub(crate) async fn find(
        &self,
        id: &str,
        line: &str,
    ) -> Result<Option<StoredRun>, StorageError> {
        let transaction = self.begin_or_reconnect(TransactionMode::ReadOnly).await?;
        let value = transaction.object_store(STORE)?.get(Query::Key(JsValue::from_str(id)))?;
        if let Some(value) = value.await? {
            return Ok(read(&value));
        }
        let mut all = self.list().await?.into_iter().filter_map(|stored| stored.run);
        Ok(all.find(|run| run.line == line))
    }

    pub(crate) async fn delete(&self, key: &JsValue) -> Result<(), StorageError> {
        let transaction = self.begin_or_reconnect(TransactionMode::ReadWrite).await?;
        transaction.object_store(STORE)?.delete(Query::Key(key.clone()))?;
        end(transaction.commit()?).await
    }
}

/// Subscribes to the transaction's outcome now, not only when the future is first polled.
fn end(transaction: Transaction) -> impl Future<Output = Result<(), StorageError>> {
    let end = transaction.into_future();
    async move { if end.await?.is_committed() { Ok(()) } else { Err(StorageError) } }
}

/// The ids to delete after `new` was saved: the idle runs, and the oldest beyond [`MAX_RUNS`].
fn runs_to_evict(mut all: Vec<StoredRun>, new: &str) -> Vec<String> {
    all.retain(|run| run.id != new);
    all.sort_by(|one, other| other.saved.total_cmp(&one.saved));
    let (idle, others): (Vec<StoredRun>, Vec<StoredRun>) =
        all.into_iter().partition(|run| run.is_idle);
    let old = others.into_iter().skip(MAX_RUNS - 1);
    idle.into_iter().chain(old).map(|run| run.id).collect()
}

/// A run as JSON, for session storage.
pub(crate) fn to_text(run: &StoredRun, saved: f64) -> Option<String> {
    JSON::stringify(&write(run, saved)).ok().map(String::from)
}

/// Reads what [`to_text`] has written.
pub(crate) fn from_text(text: &str) -> Option<StoredRun> {
    read(&JSON::parse(text).ok()?)
}

/// A database key as text: `7`, `"x"`.
pub(crate) fn key_words(key: &JsValue) -> String {
    let words = JSON::stringify(key).ok().and_then(|words| words.as_string());
    words.unwrap_or_default()
}

/// The fields are written and read by hand: `serde-wasm-bindgen` rejects a whole entry for one
/// field of the wrong type, and adds 2 KB (brotli) to the module.
fn write(run: &StoredRun, saved: f64) -> JsValue {
    let object = Object::new();
    let text = |text: &str| JsValue::from_str(text);
    let fields = [
        ("id", text(&run.id)),
        ("line", text(&run.line)),
        ("name", text(&run.name)),
        ("saved", JsValue::from_f64(saved)),
        ("about", text(&run.about)),
        ("idle", JsValue::from_bool(run.is_idle)),
        ("text", text(&run.text)),
    ];
    let replaces = run.replaces.iter().map(|old| ("replaces", text(old)));
    for (name, value) in fields.into_iter().chain(replaces) {
        // A plain object takes every field.
        let _ = Reflect::set(&object, &text(name), &value);
    }
    object.into()
}

/// An entry without an id or without a text can't be opened. Any other field that is missing or of
/// another kind is empty.
fn read(value: &JsValue) -> Option<StoredRun> {
    let get = |name: &str| Reflect::get(value, &JsValue::from_str(name)).unwrap_or_default();
    let text = |name: &str| get(name).as_string();
    let id = text("id")?;
    Some(StoredRun {
        line: text("line").unwrap_or_else(|| id.clone()),
        id,
        name: text("name").unwrap_or_default(),
        saved: get("saved").as_f64().unwrap_or_default(),
        about: text("about").unwrap_or_default(),
        is_idle: get("idle").as_bool().unwrap_or_default(),
        replaces: text("replaces"),
        text: text("text")?,
    })
}
