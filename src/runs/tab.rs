//! Which run a tab keeps: a reload brings it back.

use crate::browser::page;

const RUN: &str = "kvorum-run";
const UNSAVED: &str = "kvorum-unsaved";

/// Remembers the run that this tab keeps.
pub(super) fn remember_run(id: &str, line: &str) {
    page::remember(RUN, &format!("{id} {line} {}", page::query()));
    page::forget(UNSAVED);
}

/// Remembers that the page may go with actions that it can't save yet: saving comes with the later part of the program.
pub(super) fn remember_unsaved() {
    page::remember(UNSAVED, "");
}

/// Whether this page was reloaded with such actions. It says so once.
pub(super) fn has_lost_actions() -> bool {
    let were_unsaved = page::recall(UNSAVED).is_some();
    page::forget(UNSAVED);
    were_unsaved && page::is_loaded_again()
}

/// Whether this tab kept a run, which a reload brings back.
pub(crate) fn keeps_a_run() -> bool {
    run().is_some()
}

/// The id and the line of the run that this tab kept.
pub(super) fn run() -> Option<(String, String)> {
    run_of_tab(&page::recall(RUN)?, &page::query())
}

/// Reads what a tab remembers of its run. Another query asks for another cluster.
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
