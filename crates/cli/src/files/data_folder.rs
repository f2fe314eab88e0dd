//! Recognizes a store's data folder and the files in it.

use std::io::ErrorKind;
use std::path::Path;

pub(crate) const JOURNAL: &str = "run.journal";
const LOCK: &str = "lock";

pub(crate) fn is_data_folder(folder: &Path) -> bool {
    folder.join(JOURNAL).is_file() || has_lock_but_no_journal(folder)
}

pub(crate) fn is_journal_or_lock(file: &Path) -> bool {
    let has_reserved_name = file.ends_with(JOURNAL) || file.ends_with(LOCK);
    has_reserved_name && file.parent().is_some_and(is_data_folder)
}

/// Whether `folder` belongs to a store that's either new or has lost its journal. The two look the
/// same, because a server creates its lock when it starts but its journal on the first request.
pub(crate) fn has_lock_but_no_journal(folder: &Path) -> bool {
    // If the journal is a dangling link, the data is missing rather than empty.
    let journal = folder.join(JOURNAL).symlink_metadata();
    folder.join(LOCK).is_file() && journal.is_err_and(|error| error.kind() == ErrorKind::NotFound)
}
