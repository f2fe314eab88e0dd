//! The formats in which runs are saved, shared, and exported.
//!
//! - `archive` stores a whole run as text, and `saved_run` adds the checkpoint that it starts from.
//! - `link` stores one branch in a URL, using [`packed`] to compress it.
//! - [`entry`] decides where in the browser's storage each run goes.
//! - [`export`] lists the formats for other tools, and `writer` writes them one step at a time.
//!   They cover the events (`event_list`), the clients' history (`jepsen`), and the messages
//!   (`shiviz`).
//! - [`csv_table`] writes tables that are safe to open in a spreadsheet.

pub(crate) mod archive;
pub mod csv_table;
pub mod entry;
mod event_list;
pub mod export;
mod jepsen;
pub(crate) mod link;
pub mod packed;
mod saved_run;
mod shiviz;
pub(crate) mod writer;

pub use archive::{Archive, ArchivedBranch, MAX_ARCHIVE_BYTES, TRACE_SECTION};
pub use export::{Format, MAX_EXPORT_BYTES, TooLong};
pub use link::{BadLink, Bookmark, LinkStart, RUN_MARK};
pub use saved_run::{MAX_SAVED_RUN_BYTES, SavedRun};
pub use shiviz::SHIVIZ_PARSER;
