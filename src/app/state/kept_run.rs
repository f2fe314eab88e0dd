//! The run as it is kept in this browser.

use std::rc::Rc;

use kvorum_hub_protocol::{Brings, KeptAs, LiveRun};
use kvorum_playground::formats::entry::Entry;
use yew::Callback;

use crate::browser::{building, page};
use crate::class::host::Keeper;
use crate::runs::autosave::Autosave;
use crate::runs::tab;
use crate::state::session::Session;

/// The run that is saved while it is played, where runs are kept at all.
pub(crate) struct KeptRun {
    autosave: Option<Autosave>,
    /// The page is shown in a frame of another page, which does not list the runs of this browser.
    is_guest: bool,
}

impl KeptRun {
    /// `keeps`: whether runs are kept in the browser.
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

    /// Whether the user can look through the runs that are kept.
    pub(crate) fn is_listed(&self) -> bool {
        self.autosave.is_some() && !self.is_guest
    }

    /// What this page brings when it offers to play the live run: a run that its address asks for, or one that is kept.
    /// A hub that comes later must not replace the run that the user has worked with meanwhile.
    pub(crate) fn brings(&self) -> Brings {
        match page::is_asked_for() || building::hub_comes_later() {
            true => Brings::Run,
            false if tab::keeps_a_run() => Brings::Kept,
            false => Brings::Nothing,
        }
    }

    /// What the host of a live run needs, where runs are kept.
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

    /// What the run is called, also where nothing is kept.
    pub(crate) fn name(&self, session: &Session) -> String {
        let kept = self.autosave.as_ref().and_then(Autosave::current);
        kept.map_or_else(|| session.look().title(), |kept| kept.name)
    }
}
