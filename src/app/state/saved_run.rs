//! Saves the current run in the browser.

use std::rc::Rc;

use kvorum_hub_protocol::{LiveRun, OfferedRun, StorageEntry};
use kvorum_playground::formats::entry::Entry;
use yew::Callback;

use crate::browser::{dev_server, page};
use crate::class::host::HostCallbacks;
use crate::runs::autosave::Autosave;
use crate::runs::tab;
use crate::state::session::Session;

/// The autosave of the current run, if this page saves runs at all.
pub(crate) struct SavedRun {
    autosave: Option<Autosave>,
    /// Whether the page is embedded in another page, and so does not list the browser's saved runs.
    is_guest: bool,
}

impl SavedRun {
    /// `saves_runs` enables the autosave.
    pub(crate) fn start(session: &Session, saves_runs: bool, is_guest: bool) -> Self {
        let autosave = saves_runs.then(|| Autosave::start(session.clone(), is_guest));
        Self { autosave, is_guest }
    }

    pub(crate) fn autosave(&self) -> Option<&Autosave> {
        self.autosave.as_ref()
    }

    pub(crate) fn save_soon(&self) {
        self.autosave.iter().for_each(Autosave::save_soon);
    }

    /// Whether the user can browse the saved runs.
    pub(crate) fn is_listed(&self) -> bool {
        self.autosave.is_some() && !self.is_guest
    }

    /// The run that this page contributes when it offers to host the live run: the one that its address asks for, a
    /// saved one, or none. A hub that starts late must not replace the run that the user has worked on meanwhile.
    pub(crate) fn brings(&self) -> OfferedRun {
        match page::address_asks_for_content() || dev_server::hub_comes_later() {
            true => OfferedRun::Run,
            false if tab::has_saved_run() => OfferedRun::Kept,
            false => OfferedRun::Nothing,
        }
    }

    /// The host's access to the saved runs. `None` if runs are not saved or the page is embedded.
    pub(crate) fn host_callbacks(&self) -> Option<HostCallbacks> {
        let autosave = self.autosave.clone().filter(|_| !self.is_guest)?;
        let opening = autosave.clone();
        let take = Callback::from(move |run: LiveRun| {
            opening.open_run(&run);
        });
        let kept_as = move || {
            let Entry { id, line, name, .. } = autosave.current()?;
            Some(StorageEntry { id, line, name })
        };
        Some(HostCallbacks { take, kept_as: Rc::new(kept_as) })
    }

    /// The run's saved name, or else its title.
    pub(crate) fn name(&self, session: &Session) -> String {
        let stored = self.autosave.as_ref().and_then(Autosave::current);
        stored.map_or_else(|| session.look().title(), |stored| stored.name)
    }
}
