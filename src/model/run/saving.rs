//! Saves the run in the browser as it changes.
//!
//! Each tab remembers which saved run is its own. The run is saved shortly after each action,
//! before another run replaces it, and when the tab is hidden or closed. The app can't wait for
//! that last save to finish, so any write that the database hasn't confirmed also goes into a
//! backup. If storage is unavailable or damaged, the app warns the user once and keeps running.

use std::rc::Rc;

use kvorum_course::RecordUpdate;
use kvorum_determinism::text::counts::counted;
use kvorum_playground::formats::entry::{Entry, StorageEntries};
use kvorum_playground::{Archive, Playground, RunId, SavedRun};
use kvorum_render::format::clock::clock_text;
use kvorum_server_protocol::{LiveRun, StorageEntry};

use crate::model::event::Visibility;
use crate::model::layout::screen::Screen;
use crate::model::notice::{Notice, Offer};
use crate::model::run::names::{MAX_NAME_CHARS, is_custom_name, stored_name};
use crate::model::run::origin::Origin;
use crate::model::startup::{Role, StartupContext, StorageKey};
use crate::model::{AppState, Effect};

/// The maximum size of a serialized run.
const MAX_RUN_BYTES: usize = 4_000_000;

/// How often a run is saved while it plays without any input from the user.
const SAVE_INTERVAL_MS: f64 = 1_000.0;

/// A run's record in the browser's database.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct StoredRun {
    pub(crate) id: String,
    /// The entry's lineage, which is the ID of the first entry that the run was saved to.
    pub(crate) line: String,
    pub(crate) name: String,
    /// When the run was saved, in milliseconds since the Unix epoch. The storage layer sets this.
    pub(crate) saved: f64,
    /// A summary of the run's duration, actions, and branches.
    pub(crate) about: String,
    /// Whether the run has no actions. Such runs are deleted first, unless they have a name.
    pub(crate) is_idle: bool,
    /// The ID of the entry to delete when this one is saved.
    pub(crate) replaces: Option<String>,
    /// The serialized [`SavedRun`].
    pub(crate) text: String,
}

impl StoredRun {
    /// Whether the run stays in storage until the user deletes it.
    pub(crate) fn is_named(&self) -> bool {
        is_custom_name(&self.name)
    }

    pub(crate) fn entry(&self) -> StorageEntry {
        StorageEntry { id: self.id.clone(), line: self.line.clone(), name: self.name.clone() }
    }
}

/// Identifies the saved run to restore when this tab is reloaded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct TabRun {
    pub(crate) id: String,
    pub(crate) line: String,
}

impl TabRun {
    /// Parses a value of the form `ID LINEAGE QUERY` from the tab's storage. Returns `None` if it
    /// was stored under a different query, because the URL now asks for another cluster.
    pub(in crate::model) fn parse(text: &str, query: &str) -> Option<Self> {
        let fields: Vec<&str> = text.strip_suffix(query)?.split(' ').collect();
        let (id, lineage) = match fields[..] {
            [id, lineage, ""] => (id, lineage),
            // Version 0.1.0 had no lineage, and wrote the query directly after the ID.
            [id] => (id, id),
            _ => return None,
        };

        let is_valid_id = !id.is_empty() && id.chars().all(|c| c.is_ascii_alphanumeric());
        is_valid_id.then(|| Self { id: id.to_string(), line: lineage.to_string() })
    }
}

pub(crate) enum StorageEvent {
    /// The attempt to open the database has ended.
    Opened { is_usable: bool },
    /// The lookup of the tab's run has finished.
    Found(Option<StoredRun>),
    /// The database has either saved a run or failed to.
    Written { run: Rc<StoredRun>, is_saved: bool },
    /// The user renamed the run on screen. An empty name restores the generated one.
    Rename(String),
    /// A student deleted their work, which includes the runs with these lineages.
    Delete(Vec<String>),
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Database {
    /// This tab doesn't save anything, because it's embedded or its run belongs to a class or a
    /// real cluster.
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
    /// The latest version of each run whose write the database hasn't confirmed yet.
    pending_writes: Vec<Rc<StoredRun>>,
    /// Whether the user has acted since the last save.
    pub(in crate::model) is_due: bool,
    saved_at_ms: f64,
    /// Whether storage contains a backup of the pending writes.
    has_backup: bool,
    /// Whether storage contains a value for [`StorageKey::Unsaved`].
    pub(in crate::model) has_stored_unsaved_actions: bool,
    /// Whether the user has been warned that their run isn't being saved.
    has_warned: bool,
    /// Whether a lesson's or challenge's run has replaced the user's own. See [`super::home`].
    pub(in crate::model) is_away: bool,
}

impl Saving {
    /// Decides whether this tab saves its runs. It doesn't if it's embedded in another page, or if
    /// it shows someone else's cluster.
    pub(in crate::model) fn new(startup: &StartupContext, screen: &Screen) -> Self {
        let owns_cluster = matches!(startup.role, Role::Alone | Role::Host { .. });
        let should_save = startup.saves_runs && owns_cluster && screen.embed.is_none();
        Self {
            database: if should_save { Database::Opening } else { Database::Unused },
            is_away: startup.stored(StorageKey::Away).is_some(),
            ..Self::default()
        }
    }

    /// Whether this tab tries to save its runs, even if the database turns out to be unavailable.
    pub(in crate::model) fn is_enabled(&self) -> bool {
        self.database != Database::Unused
    }

    pub(in crate::model) fn lineage_of(&self, run: RunId) -> Option<&str> {
        Some(&self.entries.known(run)?.line)
    }
}

impl AppState {
    /// Whether the user can browse the saved runs.
    pub(crate) fn lists_runs(&self) -> bool {
        self.saving.is_enabled()
    }

    /// The entry that the run on screen is saved to, if it has one yet.
    pub(crate) fn saved_as(&self) -> Option<&Entry> {
        self.saving.entries.known(self.playground.run_id())
    }

    /// Identifies the entry that the run on screen is saved to, so that it can be found again.
    pub(in crate::model) fn storage_entry(&self) -> Option<StorageEntry> {
        let Entry { id, line, name, .. } = self.saved_as()?.clone();
        Some(StorageEntry { id, line, name })
    }

    /// Arranges for `run` to replace `old_entry` in storage once the run is on screen and saved.
    pub(in crate::model) fn continue_entry(&mut self, run: RunId, old_entry: &StorageEntry) {
        let new_id = self.random_id();
        let entry = Entry::of_kept(new_id, old_entry.name.clone(), &old_entry.id, &old_entry.line);
        self.saving.entries.expect(run, entry);
    }

    /// Asks the runtime to open the database and look up `saved_run`. Does nothing if the database
    /// is already open or won't be used.
    pub(in crate::model) fn open_storage(&mut self, saved_run: Option<TabRun>) {
        if self.saving.database == Database::Opening {
            self.emit(Effect::OpenStorage(saved_run));
        }
    }

    #[inline(never)]
    pub(in crate::model) fn on_storage_event(&mut self, event: StorageEvent) {
        match event {
            StorageEvent::Opened { is_usable: true } => {
                self.saving.database = Database::Open;
                // Send the writes that were made while the database was opening.
                self.effects.extend(self.saving.pending_writes.iter().cloned().map(Effect::Save));
            }
            StorageEvent::Opened { is_usable: false } => {
                self.saving.database = Database::Unavailable;
                // If the tab's run is still loading, wait to see whether the backup has it.
                if !self.is_placeholder_run() {
                    self.warn_storage_unavailable();
                }
            }
            StorageEvent::Found(run) => self.on_lookup_finished(run),
            StorageEvent::Written { run, is_saved } => self.on_write_finished(&run, is_saved),
            StorageEvent::Delete(lineages) => {
                self.saving.pending_writes.retain(|run| !lineages.contains(&run.line));
                self.emit(Effect::DeleteSavedRuns(lineages));
            }
            StorageEvent::Rename(name) => {
                let name: String = name.trim().chars().take(MAX_NAME_CHARS).collect();
                let name = if name.is_empty() { self.playground.title() } else { name };
                self.get_or_create_entry().rename(name);
                self.saving.is_due = true;
            }
        }
    }

    /// Opens the tab's saved run, or keeps the placeholder if the run wasn't found.
    fn on_lookup_finished(&mut self, run: Option<StoredRun>) {
        // The server's run may have arrived in the meantime, and it's newer.
        if !matches!(self.origin, Origin::Lookup { .. }) {
            return;
        }

        if run.is_none() && self.saving.database == Database::Unavailable {
            self.warn_storage_unavailable();
        }

        let run = run.map(|run| LiveRun { kept_as: Some(run.entry()), text: run.text });
        let is_live = false;
        self.load_tab_run(run, is_live);
    }

    /// Handles the result of writing `run` to the database.
    fn on_write_finished(&mut self, run: &Rc<StoredRun>, is_saved: bool) {
        // Compare pointers rather than IDs, because a newer version of the run may be pending.
        self.saving.pending_writes.retain(|pending| !Rc::ptr_eq(pending, run));

        if !is_saved {
            self.saving.entries.mark_unsaved(&run.id);
            let warning = "This run is no longer being saved because your browser's storage is \
                full or blocked. Delete some older runs, or save this one as a file.";
            return self.warn_once(Notice::problem(warning).with_offer(Offer::Save));
        }

        // Saving works, so the next failure deserves a new warning.
        self.saving.has_warned = false;

        // The backup is no longer needed once the database has everything.
        if self.saving.pending_writes.is_empty() && self.saving.has_backup {
            self.saving.has_backup = false;
            self.emit(Effect::Backup(Vec::new()));
        }

        let added_entry = self.saving.entries.mark_saved(&run.id);
        if added_entry {
            self.emit(Effect::PruneSavedRuns(run.id.clone()));
        }
    }

    /// Saves the run if the user has acted or enough time has passed. If the database isn't ready,
    /// a later call will catch up.
    pub(in crate::model) fn save_if_due(&mut self) {
        let saving = &self.saving;
        let is_due = saving.is_due || self.now_ms - saving.saved_at_ms >= SAVE_INTERVAL_MS;
        let is_database_ready =
            saving.database == Database::Open && saving.pending_writes.is_empty();

        if is_due && is_database_ready {
            self.saving.is_due = false;
            self.saving.saved_at_ms = self.now_ms;
            self.save_run();
        }
    }

    /// Saves everything that a reload needs when the tab is hidden or closed, since the app may not
    /// get another chance.
    pub(in crate::model) fn save_on_visibility_change(&mut self, visibility: Visibility) {
        if !self.saving.is_enabled() {
            return;
        }

        match visibility {
            Visibility::Visible => {}
            // While this page was in the back/forward cache, another page in the same tab may have
            // recorded its own run as the one to restore.
            Visibility::Restored => self.restore_run_on_reload(),
            Visibility::Hidden | Visibility::Gone => {
                self.store_unsaved_actions();
                self.store_view();
                if self.has_deferred {
                    self.save_with_backup();
                }
            }
        }
    }

    /// Saves the current and previous runs. The tab may close before the database finishes, so the
    /// pending writes also go into a backup.
    #[inline(never)]
    fn save_with_backup(&mut self) {
        self.store_previous_run();
        self.save_run();

        if !self.saving.pending_writes.is_empty() {
            self.saving.has_backup = true;
            self.emit(Effect::Backup(self.saving.pending_writes.clone()));
        }
    }

    /// Saves the run on screen if it has changed and is worth saving.
    #[inline(never)]
    pub(in crate::model) fn save_run(&mut self) {
        if !self.saving.is_enabled() {
            return;
        }

        // Saving an untouched placeholder would make the tab forget the run that it's loading.
        if self.is_placeholder_run() && !self.has_actions() {
            return;
        }

        // The server already has this run.
        if self.server.stores_run(self.playground.run_id()) {
            return;
        }

        // A private copy of a large store may not fit. That isn't worth a warning if the server has
        // the original on disk.
        let is_large = self.playground.base().is_some_and(|base| base.bytes() > MAX_RUN_BYTES / 2);
        if is_large && self.server.has_folder() {
            return;
        }

        let Some(run) = self.serialize_if_changed() else { return };
        self.write_run(run);
        self.restore_run_on_reload();
    }

    /// Adds the run on screen to the student's record, which hides it from other students. This
    /// can't wait for the next save, because the tab may have another student by then.
    pub(in crate::model) fn save_run_as_students(&mut self) {
        let lineage = self.get_or_create_entry().line.clone();
        self.update_record(RecordUpdate::WorkedOnRun(lineage));
    }

    /// Saves a serialized run that isn't on screen to a new entry.
    pub(in crate::model) fn save_other_run(&mut self, name: &str, text: String) {
        let id = self.random_id();
        let run = StoredRun { line: id.clone(), id, name: name.into(), text, ..Default::default() };
        self.write_run(run);
    }

    /// Adds `run` to the pending writes, and sends it to the database if that's open.
    fn write_run(&mut self, run: StoredRun) {
        let run = Rc::new(run);
        let Saving { database, pending_writes, .. } = &mut self.saving;

        if *database == Database::Unavailable {
            // These writes will never finish, and only the latest one is useful as a backup.
            pending_writes.clear();
        } else {
            pending_writes.retain(|pending| pending.id != run.id);
        }
        pending_writes.push(Rc::clone(&run));

        if *database == Database::Open {
            self.emit(Effect::Save(run));
        }
    }

    /// Whether the run is more than an untouched new cluster. Besides actions, this counts having
    /// several branches or starting from a checkpoint.
    pub(crate) fn has_actions(&self) -> bool {
        !self.playground.recording().actions.is_empty()
            || self.playground.ends().len() > 1
            || self.playground.base().is_some()
    }

    /// Records `entry` as the run to restore when this tab is reloaded.
    pub(in crate::model) fn set_tab_run(&mut self, entry: &StorageEntry) {
        let text = format!("{} {} {}", entry.id, entry.line, self.startup.query);

        // The user's own run is also where a plain URL returns to after a lesson.
        let is_own_run = !self.saving.is_away && !self.startup.asks_for_content;
        if is_own_run {
            self.store(StorageKey::OwnRun, Some(text.clone()));
        }
        self.store(StorageKey::Run, Some(text));
    }

    /// Makes a reload of this tab restore the run on screen, provided that it has a storage entry.
    #[inline(never)]
    pub(in crate::model) fn restore_run_on_reload(&mut self) {
        if !self.saving.is_enabled() {
            return;
        }
        let Some(entry) = self.storage_entry() else { return };
        self.set_tab_run(&entry);

        // Mark a shared run's link as opened, or a reload would open it again instead of restoring
        // the user's changes.
        if self.shows_shared()
            && let Origin::Shared(run) = &mut self.origin
            && let Some(link) = run.link.take()
        {
            self.store(StorageKey::Link, Some(link));
        }
    }

    /// Returns the storage entry for the run on screen, creating one if necessary.
    fn get_or_create_entry(&mut self) -> &mut Entry {
        let new_id = self.random_id();
        let playground = &self.playground;
        self.saving.entries.entry(playground.run_id(), || Entry::new(new_id, playground.title()))
    }

    /// Serializes the run on screen for the database. Returns `None` if there's nothing new to
    /// save, or if the run is too large, in which case the user is warned.
    fn serialize_if_changed(&mut self) -> Option<StoredRun> {
        // An untouched cluster that's about to be replaced doesn't need an entry.
        let is_idle = !self.has_actions();
        let is_named = self.saved_as().is_some_and(|entry| is_custom_name(&entry.name));
        if is_idle && !is_named && self.playground.opening_id().is_some() {
            return None;
        }

        let version = (self.playground.revision(), self.playground.now());
        let has_changed = self.get_or_create_entry().take_up(version);
        if !has_changed {
            return None;
        }

        let run = self.playground.saved_run();
        let Some(text) = serialize_within_limit(&run) else {
            let warning = format!(
                "This run has grown too long to store in your browser, where the limit is {} MB. \
                 Anything you do from now on will be lost when you close the page, so save the \
                 run as a file if you want to open it later.",
                MAX_RUN_BYTES / 1_000_000
            );
            self.warn_once(Notice::problem(warning).with_offer(Offer::Save));
            return None;
        };

        let Entry { id, line, name, replaces, .. } = self.get_or_create_entry().clone();
        let name = stored_name(&name, self.playground.introduction());
        let about = summarize(&run.archive, &self.playground);
        Some(StoredRun { id, line, name, saved: 0.0, about, is_idle, replaces, text })
    }

    fn warn_storage_unavailable(&mut self) {
        self.warn_once(Notice::problem(
            "Your browser isn't storing data for this page, so this run will be lost when you \
             close it. To keep the run, share it or save it as a file.",
        ));
    }

    /// Shows a warning about saving, unless there has already been one since the last successful
    /// save. Otherwise, it would reappear on every attempt.
    fn warn_once(&mut self, notice: Notice) {
        if !self.saving.has_warned {
            self.saving.has_warned = true;
            self.show_notice(notice);
        }
    }
}

/// Checks whether a run's checkpoint alone is within the size limit. This rules out a large store
/// without the cost of serializing it.
pub(in crate::model) fn may_fit_storage(run: &SavedRun) -> bool {
    run.base_bytes() <= MAX_RUN_BYTES
}

/// Serializes a run, or returns `None` if it's too large to store.
fn serialize_within_limit(run: &SavedRun) -> Option<String> {
    if !may_fit_storage(run) {
        return None;
    }

    let text = run.to_string();
    (text.len() <= MAX_RUN_BYTES).then_some(text)
}

/// Describes a run for the list of saved runs.
fn summarize(archive: &Archive, playground: &Playground) -> String {
    let recording = playground.recording();
    let time = clock_text(playground.now());
    let actions = counted(recording.actions.len() as u64, "action", "actions");
    let branches = counted(archive.branches.len() as u64, "branch", "branches");

    let deviations = recording.modified();
    let suffix =
        if deviations.is_empty() { String::new() } else { format!(", modified: {deviations}") };
    format!("{time} of cluster time, {actions}, {branches}{suffix}")
}

#[cfg(test)]
mod tests {
    use super::TabRun;

    #[test]
    fn a_tabs_saved_run_is_parsed_in_either_format_only_if_the_query_matches() {
        for (text, query, run) in [
            // The current format is the run's ID, its line, and the query, separated by spaces.
            (
                "0b06ec785b0656ca 1de64bc3c794f1e0 ?seed=7",
                "?seed=7",
                Some("0b06ec785b0656ca 1de64bc3c794f1e0"),
            ),
            ("0b06ec785b0656ca 1de64bc3c794f1e0 ", "", Some("0b06ec785b0656ca 1de64bc3c794f1e0")),
            ("0b06ec785b0656ca 1de64bc3c794f1e0 ?seed=7", "", None),
            ("0b06ec785b0656ca 1de64bc3c794f1e0 ", "?seed=7", None),
            // Version 0.1.0 wrote only the ID and the query.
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
