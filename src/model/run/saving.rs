//! Saves the run in the browser as it changes.
//!
//! Each tab remembers which saved run is its own. The run is saved shortly after each action,
//! before another run replaces it, and when the page is hidden or unloaded. That last save can't be
//! awaited, so whatever the database has not confirmed also goes into a backup. If storage is
//! unavailable or damaged, the user is warned once and the page continues.

use std::rc::Rc;

use kvorum_hub_protocol::{LiveRun, StorageEntry};
use kvorum_playground::formats::entry::{Entry, StorageEntries};
use kvorum_playground::{Archive, Chain, Playground, RunId, SavedRun};
use kvorum_render::format::clock::clock_text;
use kvorum_script::recording::Recording;
use kvorum_sim::counts::counted;

use crate::model::event::Visibility;
use crate::model::layout::screen::Screen;
use crate::model::notice::{Notice, Offer};
use crate::model::run::origin::Origin;
use crate::model::startup::{Role, StartupContext, StorageKey};
use crate::model::{AppState, Effect};

/// The size limit for the text of a run.
const MAX_RUN_BYTES: usize = 4_000_000;

/// How often a run that only plays is saved.
const SAVE_INTERVAL_MS: f64 = 1_000.0;

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct StoredRun {
    pub(crate) id: String,
    /// The id of the first entry in the chain that this one continues, or its own id.
    pub(crate) line: String,
    pub(crate) name: String,
    /// When it was saved, in milliseconds since 1970. The storage sets it.
    pub(crate) saved: f64,
    /// A summary of the run: its duration, actions and branches.
    pub(crate) about: String,
    /// Whether the run has no actions. Such runs are deleted first.
    pub(crate) is_idle: bool,
    /// The id of the entry that is deleted when this one is saved.
    pub(crate) replaces: Option<String>,
    /// The text of its [`SavedRun`].
    pub(crate) text: String,
}

impl StoredRun {
    pub(crate) fn entry(&self) -> StorageEntry {
        StorageEntry { id: self.id.clone(), line: self.line.clone(), name: self.name.clone() }
    }
}

/// The saved run that a reload of this tab restores.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct TabRun {
    pub(crate) id: String,
    pub(crate) line: String,
}

impl TabRun {
    /// `None` if the query has changed, since it then asks for another cluster. Version 0.1.0 wrote
    /// no line, and the query right behind the id.
    pub(in crate::model) fn parse(text: &str, query: &str) -> Option<Self> {
        let words: Vec<&str> = text.strip_suffix(query)?.split(' ').collect();
        let (id, line) = match words[..] {
            [id, line, ""] => (id, line),
            [id] => (id, id),
            _ => return None,
        };
        let is_id = id.chars().all(|letter| letter.is_ascii_alphanumeric()) && !id.is_empty();
        is_id.then(|| Self { id: id.to_string(), line: line.to_string() })
    }
}

pub(crate) enum StorageEvent {
    /// The attempt to open the database has ended.
    Opened {
        is_usable: bool,
    },
    /// The end of the search for the tab's run.
    Found(Option<StoredRun>),
    Written {
        run: Rc<StoredRun>,
        is_saved: bool,
    },
    /// The user has renamed the shown run.
    Rename(String),
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Database {
    /// The page saves nothing: it is embedded, or its run belongs to a class or a real cluster.
    #[default]
    Unused,
    Opening,
    Open,
    Unavailable,
}

#[derive(Default)]
pub(in crate::model) struct Saving {
    database: Database,
    entries: StorageEntries,
    /// The latest state of each run that the database has not confirmed.
    unconfirmed: Vec<Rc<StoredRun>>,
    /// Whether the user has acted since the last save.
    pub(in crate::model) is_due: bool,
    saved_at_ms: f64,
    /// Whether the tab's storage has a backup, and a note of unsaved actions.
    has_backup: bool,
    pub(in crate::model) has_noted_unsaved: bool,
    /// Whether the user was told that nothing can be saved.
    has_warned: bool,
    /// Whether a run of the course replaces the user's own (`home.rs`).
    pub(in crate::model) is_away: bool,
}

impl Saving {
    pub(in crate::model) fn of(visit: &StartupContext, screen: &Screen) -> Self {
        let is_own = matches!(visit.role, Role::Alone | Role::Host { .. });
        let saves = visit.saves_runs && is_own && screen.embed.is_none();
        let database = if saves { Database::Opening } else { Database::Unused };
        Self { database, is_away: visit.stored(StorageKey::Away).is_some(), ..Self::default() }
    }

    pub(in crate::model) fn is_on(&self) -> bool {
        self.database != Database::Unused
    }
}

impl AppState {
    /// Whether the user can browse the saved runs.
    pub(crate) fn lists_runs(&self) -> bool {
        self.saving.is_on()
    }

    /// The entry of the shown run, if it has one by now.
    pub(crate) fn saved_as(&self) -> Option<&Entry> {
        self.saving.entries.known(self.playground.run_id())
    }

    pub(in crate::model) fn entry(&self) -> Option<StorageEntry> {
        let Entry { id, line, name, .. } = self.saved_as()?.clone();
        Some(StorageEntry { id, line, name })
    }

    /// Saves this run in place of an entry, once it is shown.
    pub(in crate::model) fn continue_entry(
        &mut self,
        run: RunId,
        StorageEntry { id, line, name }: &StorageEntry,
    ) {
        let entry = Entry::of_kept(self.random_id(), name.clone(), id, line);
        self.saving.entries.expect(run, entry);
    }

    pub(in crate::model) fn open_storage(&mut self, lookup: Option<TabRun>) {
        if self.saving.database == Database::Opening {
            self.emit(Effect::OpenStorage(lookup));
        }
    }

    #[inline(never)]
    pub(in crate::model) fn on_storage_event(&mut self, event: StorageEvent) {
        match event {
            StorageEvent::Opened { is_usable: true } => {
                self.saving.database = Database::Open;
                let early = self.saving.unconfirmed.clone();
                self.effects.extend(early.into_iter().map(Effect::Save));
            }
            StorageEvent::Opened { is_usable: false } => {
                self.saving.database = Database::Unavailable;
                if !self.is_placeholder_run() {
                    self.warn_of_no_storage();
                }
            }
            // The hub's run may have arrived meanwhile, and is newer.
            StorageEvent::Found(_) if !matches!(self.origin, Origin::Lookup { .. }) => {}
            StorageEvent::Found(run) => {
                if run.is_none() && self.saving.database == Database::Unavailable {
                    self.warn_of_no_storage();
                }
                self.load(
                    run.map(|run| LiveRun { kept_as: Some(run.entry()), text: run.text }),
                    false,
                );
            }
            StorageEvent::Written { run, is_saved } => self.finish_writing(&run, is_saved),
            StorageEvent::Rename(name) => {
                let name: String = name.trim().chars().take(60).collect();
                if !name.is_empty() {
                    self.shown_entry().rename(name);
                }
            }
        }
    }

    fn finish_writing(&mut self, run: &Rc<StoredRun>, is_saved: bool) {
        self.saving.unconfirmed.retain(|other| !Rc::ptr_eq(other, run));
        if !is_saved {
            self.saving.entries.mark_unsaved(&run.id);
            let why = "This run is no longer being saved because your browser's storage is full \
                or blocked. Delete some older runs, or save this one as a file.";
            return self.warn_once(Notice::problem(why).offering(Offer::Save));
        }
        self.saving.has_warned = false;
        if self.saving.unconfirmed.is_empty() && self.saving.has_backup {
            self.saving.has_backup = false;
            self.emit(Effect::Backup(Vec::new()));
        }
        if self.saving.entries.mark_saved(&run.id) {
            self.emit(Effect::Tidy(run.id.clone()));
        }
    }

    /// Saves the run unless a write is in progress; a later upkeep catches up then.
    pub(in crate::model) fn save_if_due(&mut self) {
        let Saving { database, unconfirmed, is_due, saved_at_ms, .. } = &self.saving;
        let is_due = *is_due || self.now_ms - saved_at_ms >= SAVE_INTERVAL_MS;
        if is_due && *database == Database::Open && unconfirmed.is_empty() {
            self.saving.is_due = false;
            self.saving.saved_at_ms = self.now_ms;
            self.save_run();
        }
    }

    pub(in crate::model) fn save_for(&mut self, visibility: Visibility) {
        if !self.saving.is_on() {
            return;
        }
        match visibility {
            Visibility::Visible => {}
            // This tab may have saved another run meanwhile.
            Visibility::Restored => self.remember_run(),
            Visibility::Hidden | Visibility::Gone => {
                self.note_unsaved();
                self.store_view();
                if self.has_deferred {
                    self.save_with_backup();
                }
            }
        }
    }

    #[inline(never)]
    fn save_with_backup(&mut self) {
        self.store_way_back();
        self.save_run();
        if !self.saving.unconfirmed.is_empty() {
            self.saving.has_backup = true;
            self.emit(Effect::Backup(self.saving.unconfirmed.clone()));
        }
    }

    /// Saves the run if it has changed.
    #[inline(never)]
    pub(in crate::model) fn save_run(&mut self) {
        if !self.saving.is_on() || self.is_placeholder_run() && !self.has_actions() {
            return;
        }
        // The server has the store, and a copy of a large one is not worth a warning.
        let is_large = self.playground.base().is_some_and(|base| base.bytes() > MAX_RUN_BYTES / 2);
        if self.hub.keeps(self.playground.run_id()) || is_large && self.hub.has_folder() {
            return;
        }
        let Some(run) = self.changed_run() else { return };
        self.write_run(run);
        self.remember_run();
    }

    /// Saves the text of a run that is not shown.
    pub(in crate::model) fn save_other_run(&mut self, name: &str, text: String) {
        let id = self.random_id();
        let run = StoredRun { line: id.clone(), id, name: name.into(), text, ..Default::default() };
        self.write_run(run);
    }

    fn write_run(&mut self, run: StoredRun) {
        let run = Rc::new(run);
        let Saving { database, unconfirmed, .. } = &mut self.saving;
        // Without a database, only the backup of the shown run is of use.
        unconfirmed.retain(|other| other.id != run.id && *database != Database::Unavailable);
        unconfirmed.push(Rc::clone(&run));
        if *database == Database::Open {
            self.emit(Effect::Save(run));
        }
    }

    pub(crate) fn has_actions(&self) -> bool {
        !self.playground.recording().actions.is_empty()
            || self.playground.ends().len() > 1
            || self.playground.base().is_some()
    }

    /// Records the run that a reload of this tab should restore.
    pub(in crate::model) fn remember(&mut self, StorageEntry { id, line, .. }: &StorageEntry) {
        let text = format!("{id} {line} {}", self.visit.query);
        if !self.saving.is_away && !self.visit.asks_for_content {
            self.store(StorageKey::OwnRun, Some(text.clone()));
        }
        self.store(StorageKey::Run, Some(text));
    }

    #[inline(never)]
    pub(in crate::model) fn remember_run(&mut self) {
        if !self.saving.is_on() {
            return;
        }
        let Some(entry) = self.entry() else { return };
        self.remember(&entry);
        if self.shows_shared()
            && let Origin::Shared(run) = &mut self.origin
            && let Some(link) = run.link.take()
        {
            self.store(StorageKey::Link, Some(link));
        }
    }

    fn shown_entry(&mut self) -> &mut Entry {
        let (id, playground) = (self.random_id(), &self.playground);
        self.saving.entries.entry(playground.run_id(), || Entry::new(id, playground.title()))
    }

    fn changed_run(&mut self) -> Option<StoredRun> {
        let is_idle = !self.has_actions();
        let state = (self.playground.revision(), self.playground.now());
        // A new cluster that is shown while another run opens is not worth an entry.
        if is_idle && self.playground.opening_id().is_some() {
            return None;
        }
        let has_changed = self.shown_entry().take_up(state);
        if !has_changed {
            return None;
        }
        let run = self.playground.saved_run();
        let text = may_fit_storage(&run).then(|| run.to_string());
        let Some(text) = text.filter(|text| text.len() <= MAX_RUN_BYTES) else {
            let why = "This run has grown too long to store in your browser, so anything you do \
                from now on will be lost when you close the page. Save it as a file if you want \
                to open it later.";
            self.warn_once(Notice::problem(why).offering(Offer::Save));
            return None;
        };
        let Entry { id, line, name, replaces, .. } = self.shown_entry().clone();
        let about = about(&run.archive, &self.playground);
        Some(StoredRun { id, line, name, saved: 0.0, about, is_idle, replaces, text })
    }

    fn warn_of_no_storage(&mut self) {
        self.warn_once(Notice::problem(
            "Your browser isn't storing data for this page, so this run will be lost when you \
             close it. To keep the run, share it or save it as a file.",
        ));
    }

    fn warn_once(&mut self, notice: Notice) {
        if !self.saving.has_warned {
            self.saving.has_warned = true;
            self.show_notice(notice);
        }
    }
}

/// Rules a large store out without writing its text.
pub(in crate::model) fn may_fit_storage(run: &SavedRun) -> bool {
    run.base_bytes() <= MAX_RUN_BYTES
}

/// A summary of the run for the list of runs.
fn about(archive: &Archive, playground: &Playground) -> String {
    let recording: &Recording = playground.recording();
    let modified = Some(recording.modified()).filter(|modified| !modified.is_empty());
    let modified = modified.map_or(String::new(), |modified| format!(", modified: {modified}"));
    let actions = counted(recording.actions.len() as u64, "action", "actions");
    let branches = counted(archive.branches.len() as u64, "branch", "branches");
    let time = clock_text(playground.now());
    format!("{time} of cluster time, {actions}, {branches}{modified}")
}

#[cfg(test)]
mod tests {
    use super::TabRun;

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
            let found =
                TabRun::parse(text, query).map(|TabRun { id, line }| format!("{id} {line}"));
            assert_eq!(found.as_deref(), run, "`{text}` with `{query}`");
        }
    }
}
