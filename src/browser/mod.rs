//! Wrappers for the browser's APIs, such as the URL, storage, focus, downloads, and workers.
//!
//! Any of these APIs may be unavailable. The user can block storage, for example, and workers and
//! native tests have no window. In that case, most wrappers do nothing or return a default.

mod app_files;
pub(crate) mod clock;
pub(crate) mod deferred;
pub(crate) mod deferred_styles;
pub(crate) mod dev_server;
pub(crate) mod dom;
pub(crate) mod download;
pub(crate) mod engine;
mod engine_adapter;
pub(crate) mod files;
pub(crate) mod focus;
pub(crate) mod focus_guard;
pub(crate) mod forms;
pub(crate) mod go;
pub(crate) mod handout;
pub(crate) mod history;
pub(crate) mod idle_loop;
pub(crate) mod keyboard;
pub(crate) mod load_failure;
pub(crate) mod offline;
pub(crate) mod pointer;
pub(crate) mod preferences;
pub(crate) mod print;
pub(crate) mod public_address;
pub(crate) mod random;
pub(crate) mod release;
pub(crate) mod script;
pub(crate) mod server;
pub(crate) mod size_watch;
pub(crate) mod storage;
pub(crate) mod style_changes;
pub(crate) mod tab;
pub(crate) mod task;
pub(crate) mod tone;
pub(crate) mod url;
pub(crate) mod viewport;
pub(crate) mod worker_handle;
