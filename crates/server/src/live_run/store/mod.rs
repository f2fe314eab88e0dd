//! Runs the cluster when the server is started with `--data` or `--listen`. In this mode, the
//! server runs the simulation itself and never waits for a browser tab.
//!
//! Requests that arrive together are handled as a batch, and [`requests`] advances the simulation
//! until they've all finished. If there's a data folder, [`durability`] then syncs the changes to
//! disk. Only after that does the server respond to clients and update the open tabs (see
//! [`pages`]). During a class, students follow the teacher's tab, as described in [`presenter`].

mod durability;
mod pages;
mod presenter;
mod requests;
mod restore;
#[cfg(test)]
mod tests;

use durability::Durability;
use kvorum_determinism::time::RealTime;
use kvorum_hub_protocol::{
    Feed, LiveRequest, PageMessage, Replacement, is_untouched, repair_advice,
};
use kvorum_playground::{Chain, Input, Playground, Problem, SavedRun, ServedStore};
use pages::Pages;
use presenter::Presenter;
use requests::Requests;

use super::classroom::{Classroom, Leader};
use super::modules::can_play;
use super::playing::{new_cluster, open, play_on};
use super::{LiveRun, NODES, PageId, Requester, SEED, ToPage};
use crate::data::DataFolder;
use crate::dump::Dump;
use crate::logging::log;

pub use restore::{ReplayError, replay};

const NO_PREVIOUS: &str = "nothing was changed because the previous cluster is no longer available";

pub(super) struct StoreRun {
    playground: Playground,
    /// The run of the data folder and the reason why it can't be replayed. While this is set, the
    /// store serves nothing.
    parked: Option<(SavedRun, ReplayError)>,
    /// The cluster that *Start over* has replaced, until *Undo* brings it back.
    previous: Option<SavedRun>,
    /// For how long the cluster still plays in real time. Otherwise only pages set its pace.
    awake_for: RealTime,
    requests: Requests,
    data: Option<DataFolder>,
    durability: Durability,
    feed: Feed,
    pages: Pages,
    classroom: Option<Classroom>,
    presenter: Option<Presenter>,
}

impl LiveRun for StoreRun {
    fn classroom(&mut self) -> Option<&mut Classroom> {
        self.classroom.as_mut()
    }

    fn ask(&mut self, request: LiveRequest, requester: Requester) {
        self.admit(request, requester);
    }

    fn ask_for_participant(&mut self, request: LiveRequest, requester: Requester) {
        match &mut self.presenter {
            Some(presenter) if self.pages.is_aside(presenter.page) => {
                presenter.forward(&request, requester);
            }
            _ => self.admit(request, requester),
        }
    }

    fn dump(&mut self) -> Option<Dump> {
        if self.parked.is_some() || self.playground.has_programs() {
            return None;
        }
        self.feed.overtake_pages(&mut self.playground);
        self.durable_store().map(Dump::new)
    }

    fn hear(&mut self, page: PageId, message: PageMessage, to: ToPage) {
        self.handle_page_message(page, message, to);
    }

    fn forget_page(&mut self, page: PageId) {
        self.pages.remove(page);
        self.choose_presenter();
    }

    fn finish_batch(&mut self) {
        self.finish_requests();
        self.commit();
        self.update_pages();
    }

    fn shut_down(&mut self) {
        self.sync_before_exit();
    }

    fn tick(&mut self, real: RealTime) {
        self.retry_next_run(real);
        let has_people = self.classroom.as_ref().is_some_and(|it| it.class().has_people());
        if !self.awake_for.is_zero() || has_people && self.presenter.is_none() {
            self.awake_for = self.awake_for.saturating_sub(real);
            self.make_room();
            // At the limits of a program's run time stops, and requests get that reason.
            let _ = self.playground.apply(Input::Advance(real));
        }
        let hub = if self.is_synced() { Leader::Hub(&self.playground) } else { Leader::Nobody };
        if let Some(classroom) = &mut self.classroom {
            let page = self.presenter.as_ref().map(|presenter| Leader::Page(&presenter.to));
            classroom.update(page.unwrap_or(hub), self.data.as_mut());
        }
    }
}

impl StoreRun {
    pub(super) fn new(classroom: Option<Classroom>, data: Option<DataFolder>) -> Self {
        let stored = data.as_ref().and_then(DataFolder::run).cloned();
        let (mut playground, parked) = match stored.map(|run| (replay(run.clone()), run)) {
            Some((Ok(playground), _)) => (Some(playground), None),
            Some((Err(why), run)) => (None, Some((run, why))),
            None => (None, None),
        };
        if let Some(playground) = &mut playground {
            // A page may have shown the answer to its request, which the journal need not reach.
            playground.finish_run();
            if let Some(advice) = repair_advice(playground) {
                log!("Faults or experiments from the last session are still active. {advice}");
            }
        }
        if let Some(classroom) = &classroom {
            classroom.confirm_run();
        }
        Self {
            parked,
            playground: playground.unwrap_or_else(|| new_cluster(None)),
            previous: None,
            awake_for: RealTime::ZERO,
            requests: Requests::default(),
            data,
            durability: Durability::new(),
            feed: Feed::default(),
            pages: Pages::default(),
            classroom,
            presenter: None,
        }
    }

    fn saved_run(&self) -> SavedRun {
        self.parked.as_ref().map_or_else(|| self.playground.saved_run(), |(run, _)| run.clone())
    }

    /// Drops the history if the run has grown.
    fn make_room(&mut self) {
        play_on(&mut self.playground);
        if self.should_end_run() {
            self.feed.finish_run(&mut self.playground);
            // With all its writes in the journal, the next base can be damaged without a loss.
            self.note_progress(self.parked.is_none());
            self.playground.begin_next_run();
        }
    }

    fn should_end_run(&self) -> bool {
        if self.durability.postpones_next_run() {
            return false;
        }

        // Ending a run in the middle of a batch costs an extra round of replication and an extra
        // sync. A large store ends its runs so often that it's worth waiting for the next batch.
        if self.requests.has_pending() {
            return self.playground.is_outgrown();
        }
        Feed::is_run_complete(&self.playground)
    }

    /// Serves another run. If it can't be opened, nothing changes.
    fn switch_to(&mut self, run: SavedRun) -> Result<(), Problem> {
        let mut playground = Playground::new(NODES, SEED);
        open(&mut playground, run)?;
        self.playground = playground;
        self.durability = Durability::new();
        self.feed.forget_cluster();
        if let Some(classroom) = &mut self.classroom {
            classroom.forget_cluster();
        }
        Ok(())
    }

    /// *Start over*, and its *Undo*. The replaced cluster gets a file in the data folder.
    fn replace(&mut self, replacement: Replacement) -> Result<(), String> {
        let next = match (replacement, self.previous.clone()) {
            (Replacement::New { nodes, seed }, _) => Playground::new(nodes, seed).saved_run(),
            (Replacement::Previous, Some(previous)) => previous,
            (Replacement::Previous, None) => return Err(NO_PREVIOUS.to_string()),
        };
        // The file must contain each write that gets an answer.
        self.finish_requests();
        self.feed.overtake_pages(&mut self.playground);
        let replaced = self.saved_run();
        let store = self.playground.cluster().latest_store();
        let is_empty =
            store.is_none_or(|(_, store)| store.bytes() == 0) && !self.playground.has_programs();
        self.switch_to(next).map_err(|why| ReplayError::Rejected(why).to_string())?;
        if replacement == Replacement::Previous || !can_play(&replaced.archive) {
            self.previous = None;
        } else if !is_empty || self.previous.is_none() {
            // Starting over twice must not discard the keys that *Undo* has promised.
            self.previous = Some(replaced.clone());
        }
        if let Some(data) = self.data.as_mut().filter(|_| !is_untouched(&replaced)) {
            data.set_aside(replaced);
        }
        self.parked = None;
        self.awake_for = RealTime::ZERO;
        self.durability.note_write();
        Ok(())
    }
}
