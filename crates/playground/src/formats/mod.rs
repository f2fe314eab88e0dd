//! External formats: a run as text (`archive`, and `saved_run` with its base), a branch in a link
//! (`link`, `packed`), and the entries of the browser's storage ([`entry`]). For other tools there
//! are files of the events (`event_list`), of the clients' history (`jepsen`) and of the messages
//! (`shiviz`), which are written step by step (`export`, `writer`).

pub(crate) mod archive;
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
