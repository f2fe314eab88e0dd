//! Saves the current run in the browser.

use std::rc::Rc;

use kvorum_hub_protocol::{Brings, KeptAs, LiveRun};
use kvorum_playground::formats::entry::Entry;
use yew::Callback;

use crate::browser::{building, page};
use crate::class::host::Keeper;
use crate::runs::autosave::Autosave;
use crate::runs::tab;
use crate::state::session::Session;

/// The autosave of the current run, if this page saves runs at all.
pub(crate) struct KeptRun {
    autosave: Option<Autosave>,
    /// Whether the page is embedded in another page, and so does not list the browser's saved runs.
    is_guest: bool,
}

impl KeptRun {
    /// `keeps` enables the autosave.
    pub(crate) fn start(session: &Session, keeps: bool, is_guest: bool) -> Self {
        let autosave = keeps.then(|| Autosave::start(session.clone(), is_guest));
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
    pub(crate) fn brings(&self) -> Brings {
        match page::is_asked_for() || building::hub_comes_later() {
            true => Brings::Run,
            false if tab::keeps_a_run() => Brings::Kept,
            false => Brings::Nothing,
        }
    }

    /// The host's access to the saved runs. `None` if runs are not saved or the page is embedded.
    pub(crate) fn keeper(&self) -> Option<Keeper> {
        let autosave = self.autosave.clone().filter(|_| !self.is_guest)?;
        let opening = autosave.clone();
        let take = Callback::from(move |run: LiveRun| {
            opening.open_run(&run);
        });
        let kept_as = move || {
            let Entry { id, line, name, .. } = autosave.current()?;
            Some(KeptAs { id, line, name })
        };
        Some(Keeper { take, kept_as: Rc::new(kept_as) })
    }

    /// The run's saved name, or else its title.
    pub(crate) fn name(&self, session: &Session) -> String {
        let kept = self.autosave.as_ref().and_then(Autosave::current);
        kept.map_or_else(|| session.look().title(), |kept| kept.name)
    }
}
