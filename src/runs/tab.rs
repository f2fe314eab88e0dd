//! Remembers in session storage which saved run belongs to this tab, so that a reload restores it.

use crate::browser::page;

const RUN_KEY: &str = "kvorum-run";
const UNSAVED_KEY: &str = "kvorum-unsaved";

pub(super) fn remember_run(id: &str, line: &str) {
    page::session_set(RUN_KEY, &format!("{id} {line} {}", page::query()));
    forget_unsaved();
}

/// Records that the page may unload with unsaved actions: the code for saving is loaded lazily, and isn't here yet.
pub(super) fn remember_unsaved() {
    page::session_set(UNSAVED_KEY, "");
}

pub(super) fn forget_unsaved() {
    page::session_remove(UNSAVED_KEY);
}

/// Whether a reload has lost unsaved actions. Clears the flag.
pub(super) fn take_lost_actions_flag() -> bool {
    let were_unsaved = page::session_get(UNSAVED_KEY).is_some();
    forget_unsaved();
    were_unsaved && page::is_reloaded()
}

/// Whether this tab has a saved run to restore.
pub(crate) fn has_saved_run() -> bool {
    run().is_some()
}

/// The id and the `line` of this tab's saved run.
pub(super) fn run() -> Option<(String, String)> {
    run_of_tab(&page::session_get(RUN_KEY)?, &page::query())
}

/// Parses the stored id and `line`. `None` if the query has changed, since it then asks for another cluster.
///
/// Version 0.1.0 wrote no line, and the query right behind the id.
fn run_of_tab(text: &str, query: &str) -> Option<(String, String)> {
    let words: Vec<&str> = text.strip_suffix(query)?.split(' ').collect();
    let (id, line) = match words[..] {
        [id, line, ""] => (id, line),
        [id] => (id, id),
        _ => return None,
    };
    let is_id = id.chars().all(|letter| letter.is_ascii_alphanumeric()) && !id.is_empty();
    is_id.then(|| (id.to_string(), line.to_string()))
}

#[cfg(test)]
mod tests {
    use super::run_of_tab;

    #[test]
    fn a_tab_finds_its_run_whichever_version_remembered_it() {
        for (text, query, run) in [
            (
                "0b06ec785b0656ca 1de64bc3c794f1e0 ?seed=7",
                "?seed=7",
                Some("0b06ec785b0656ca 1de64bc3c794f1e0"),
            ),
            ("0b06ec785b0656ca 1de64bc3c794f1e0 ", "", Some("0b06ec785b0656ca 1de64bc3c794f1e0")),
            ("0b06ec785b0656ca 1de64bc3c794f1e0 ?seed=7", "", None),
            ("0b06ec785b0656ca 1de64bc3c794f1e0 ", "?seed=7", None),
            // As version 0.1.0 wrote it.
            ("0b06ec785b0656ca?seed=7", "?seed=7", Some("0b06ec785b0656ca 0b06ec785b0656ca")),
            ("0b06ec785b0656ca", "", Some("0b06ec785b0656ca 0b06ec785b0656ca")),
            ("0b06ec785b0656ca?seed=7", "", None),
            ("0b06ec785b0656ca", "?seed=7", None),
            ("", "", None),
        ] {
            let found = run_of_tab(text, query).map(|(id, line)| format!("{id} {line}"));
            assert_eq!(found.as_deref(), run, "`{text}` with `{query}`");
        }
    }
}
