//! Tracks where the run on screen came from, and opens runs from storage, links, and files.

use kvorum_playground::{Archive, Bookmark, Input, LinkStart, RunId, SavedRun, Speed};
use kvorum_server_protocol::{LiveRun, StorageEntry};
use kvorum_trace::{Observation, TRACE_MARK};

use crate::model::features::observed::Observed;
use crate::model::features::programs::is_javascript;
use crate::model::features::programs::modules::TraceFallback;
use crate::model::notice::{Notice, Offer};
use crate::model::run::introductions;
use crate::model::run::previous::{PreviousRun, RunCopy};
use crate::model::run::saving::TabRun;
use crate::model::{AppState, Effect, Event};

/// Where the run on screen came from.
pub(in crate::model) enum Origin {
    /// The tab's saved run is being looked up. A new, paused cluster serves as a placeholder.
    Lookup { was_playing: bool },
    /// The tab's run was found in the browser's storage or sent by the server, and is being opened.
    Loading {
        id: RunId,
        /// A copy for *Undo* to return to, which lets *Start over* proceed without waiting.
        copy: Option<Box<RunCopy>>,
    },
    /// The run is the user's own.
    Own,
    /// The run came from a link or a file.
    Shared(SharedRun),
    /// A real cluster, or a recording of one, is shown in place of the playground.
    Observed(Box<Observed>),
}

pub(in crate::model) struct SharedRun {
    id: RunId,
    pub(super) start: LinkStart,
    phase: Phase,
    is_submission: bool,
    /// The link that the run came from. It's taken once the run has been saved, because from then
    /// on a reload should show the saved run instead.
    pub(in crate::model) link: Option<String>,
}

/// How far a shared run has gotten in opening.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// The run contains a JavaScript program, which can't start until the user allows it.
    AwaitingConsent,
    /// The run is being replayed up to its starting point.
    Opening,
    /// The run is open, and any notice that introduces it has been shown.
    Introduced,
}

/// A request to open a saved run.
pub(crate) struct Opening {
    pub(crate) run: SavedRun,
    pub(crate) source: RunSource,
    /// Whether this is the server's live run, or is meant to replace it.
    pub(in crate::model) is_live: bool,
}

pub(crate) enum RunSource {
    /// The run that belongs to this tab, and its storage entry if a browser has saved it.
    Tab(Option<StorageEntry>),
    /// An earlier run from this browser's storage.
    Stored(StorageEntry),
    Link(String),
    /// A file, which may include a trace to show if the run's Go module is missing.
    File(Option<String>),
    /// A student's run that the teacher opened from the gradebook.
    Submission,
}

impl Event {
    pub(crate) fn open(run: impl Into<SavedRun>, source: RunSource) -> Self {
        Self::Open(Box::new(Opening { run: run.into(), source, is_live: false }))
    }

    /// Creates an event that opens a serialized run, or that shows an error if `text` is invalid.
    pub(crate) fn open_saved(text: &str, source: RunSource) -> Self {
        match SavedRun::parse(text) {
            Ok(run) => Self::open(run, source),
            Err(error) => Notice::problem(format!("Couldn't open the saved run: {error}.")).into(),
        }
    }
}

impl AppState {
    /// Whether the run on screen is about to be replaced by one from storage or from the server.
    pub(crate) fn is_loading(&self) -> bool {
        self.is_placeholder_run() || self.server.is_waiting_for_run(self.now_ms)
    }

    /// Whether the run on screen is just standing in while the tab's run is looked up or opened.
    pub(in crate::model) fn is_placeholder_run(&self) -> bool {
        matches!(self.origin, Origin::Lookup { .. } | Origin::Loading { .. })
    }

    /// Whether we can stop opening the tab's run without losing it. This requires a copy of the
    /// run, and the server must not be about to send another one.
    pub(in crate::model) fn can_cancel_loading(&self) -> bool {
        matches!(self.origin, Origin::Loading { copy: Some(_), .. })
            && !self.server.is_waiting_for_run(self.now_ms)
    }

    /// Stops opening the tab's run and returns a copy of it. Does nothing if there's no copy.
    pub(in crate::model) fn cancel_loading(&mut self) -> Option<RunCopy> {
        let Origin::Loading { copy, .. } = &mut self.origin else { return None };
        let copy = copy.take()?;

        // Canceling can't fail.
        let _ = self.playground.apply(Input::GiveUp);
        Some(*copy)
    }

    /// Whether this tab mirrors the run of a class's host or another window.
    pub(crate) fn is_mirror(&self) -> bool {
        self.playground.is_mirror()
    }

    /// Whether a shared run is waiting for the user's permission to run its program.
    pub(crate) fn asks_for_consent(&self) -> bool {
        matches!(self.origin, Origin::Shared(SharedRun { phase: Phase::AwaitingConsent, .. }))
    }

    /// Whether the run on screen came from a link or a file.
    pub(crate) fn shows_shared(&self) -> bool {
        matches!(&self.origin, Origin::Shared(run) if run.id == self.playground.run_id())
    }

    /// Lets a shared run continue opening, now that the user has allowed its program to run.
    pub(in crate::model) fn grant_consent(&mut self) {
        if let Origin::Shared(run) = &mut self.origin
            && run.phase == Phase::AwaitingConsent
        {
            run.phase = Phase::Opening;
        }
    }

    /// Opens the browser's database and looks up `saved_run`, if there is one. The new cluster on
    /// screen is paused in the meantime, since it's only a placeholder.
    pub(in crate::model) fn begin_loading(&mut self, saved_run: Option<TabRun>) {
        if saved_run.is_some() {
            self.origin = Origin::Lookup { was_playing: self.playground.is_playing() };
            // Pausing can't fail.
            let _ = self.playground.apply(Input::Pause);
        }

        if self.has_deferred {
            self.open_storage(saved_run);
        }
    }

    /// Opens the tab's run once it arrives from storage or from the server. If there's no run, or
    /// it can't be parsed, the user keeps the placeholder.
    pub(in crate::model) fn load_tab_run(&mut self, run: Option<LiveRun>, is_live: bool) {
        let Some(run) = run else { return self.keep_placeholder() };

        match Event::open_saved(&run.text, RunSource::Tab(run.kept_as)) {
            Event::Open(mut opening) => {
                if let Some(speed) = self.speed_from_url() {
                    opening.run.archive.speed = speed;
                }
                opening.is_live = is_live;
                self.handle_or_queue(Event::Open(opening));
            }
            error_notice => {
                self.handle(error_notice);
                self.keep_placeholder();
            }
        }
    }

    /// The speed in the URL, if it should override the speed of a saved run. It shouldn't after a
    /// reload, or if the user has since chosen another speed.
    fn speed_from_url(&self) -> Option<Speed> {
        if self.startup.is_reload {
            return None;
        }

        let unused_seed = 0;
        let speed = self.startup.start_options(unused_seed).speed?;
        (speed == self.playground.speed()).then_some(speed)
    }

    /// Gives up on looking up the tab's run, and makes the placeholder the user's own run.
    fn keep_placeholder(&mut self) {
        let Origin::Lookup { was_playing } = self.origin else { return };

        let playback = if was_playing { Input::Play } else { Input::Pause };
        let _ = self.playground.apply(playback);
        self.reset_origin();
    }

    /// Starts opening a saved run in place of the current one, and records where it came from.
    #[inline(never)]
    pub(in crate::model) fn open_run(&mut self, Opening { run, source, is_live }: Opening) {
        // Opening consumes the run and overwrites `self.previous`, so first take what we need.
        let start = run.archive.start;
        let programs = run.archive.programs();
        let mut fallback = None;
        let mut copy = None;
        let mut previous = None;
        match &source {
            RunSource::File(Some(trace)) => {
                fallback = Some(TraceFallback::new(&run.archive, trace))
            }
            RunSource::Tab(entry) => {
                copy = RunCopy::of_unopened(&run, entry.clone(), self.server.exists());
                previous = self.previous.take_if(|previous| previous.outlives_loading(is_live));
            }
            _ => {}
        }

        if let Err(error) = self.apply(Input::open(run)) {
            self.keep_placeholder();
            return self.show_problem(error);
        }
        let Some(id) = self.playground.opening_id() else { return };
        if is_live {
            self.set_opening_store_run(id);
        }

        let is_submission = matches!(source, RunSource::Submission);
        let link = match source {
            RunSource::Tab(entry) => {
                return self.track_own_run(Origin::Loading { id, copy }, entry, previous);
            }
            RunSource::Stored(entry) => return self.track_own_run(Origin::Own, Some(entry), None),
            RunSource::Link(link) => Some(link),
            RunSource::File(_) | RunSource::Submission => None,
        };

        // Someone else's JavaScript needs consent. A Go module doesn't, because the user has to
        // supply it themselves.
        let has_javascript = programs.iter().any(is_javascript);
        let phase = if has_javascript { Phase::AwaitingConsent } else { Phase::Opening };
        self.origin = Origin::Shared(SharedRun { id, start, phase, is_submission, link });
        self.programs.modules.set_fallback(fallback);

        let has_only_go_modules = !has_javascript && !programs.is_empty();
        if has_only_go_modules && self.startup.parameter("mode").is_none() {
            self.open_module_code();
        }
    }

    /// Records that the run that's being opened is the user's own. If it was saved in `entry`,
    /// future saves will replace that entry instead of adding a duplicate.
    fn track_own_run(
        &mut self,
        origin: Origin,
        entry: Option<StorageEntry>,
        previous: Option<PreviousRun>,
    ) {
        self.origin = origin;
        self.previous = previous;

        let Some(id) = self.playground.opening_id() else { return };
        self.editor.protect_run(id);

        let Some(entry) = entry else { return };
        if self.is_placeholder_run() {
            // If the user reloads before the run has opened, they should still get it back.
            self.set_tab_run(&entry);
        }
        self.continue_entry(id, &entry);
    }

    /// Opens the trace or run that's encoded in a link, or shows an error if the link is invalid.
    #[inline(never)]
    pub(in crate::model) fn open_link(&mut self, link: String) {
        if link.contains(TRACE_MARK) {
            match Observation::of_link(&link) {
                Ok(recording) => {
                    let notice = introductions::for_linked_recording(&recording);
                    self.show_recording(recording, Some(notice));
                }
                Err(error) => self.show_error(&error),
            }
        } else if self.opens_links() {
            match Bookmark::parse(&link) {
                Ok(bookmark) => {
                    let event = Event::open(Archive::from(bookmark), RunSource::Link(link));
                    self.handle_or_queue(event);
                }
                Err(error) => self.show_error(&error),
            }
        }
    }

    /// Updates the origin when a run has finished opening, failed to open, or been replaced. A
    /// shared run is introduced once it reaches its starting point.
    pub(in crate::model) fn reconcile_origin(&mut self) {
        let (shown_run, opening_run) = self.run_ids();
        match &mut self.origin {
            Origin::Loading { id, .. } => {
                if shown_run == *id {
                    self.reset_origin();
                } else if opening_run != Some(*id) {
                    // Opening failed or was canceled, so a reload should restore what's on screen.
                    self.restore_run_on_reload();
                    self.reset_origin();
                }
            }
            Origin::Shared(run) if run.id == shown_run => {
                let just_reached_start =
                    run.phase == Phase::Opening && self.playground.progress().is_none();
                if just_reached_start {
                    run.phase = Phase::Introduced;
                    let start = run.start;
                    let is_submission = run.is_submission;
                    self.introduce_shared_run(start, is_submission);
                }
            }
            // The shared run is neither on screen nor on its way.
            Origin::Shared(run) if opening_run != Some(run.id) => self.reset_origin(),
            _ => {}
        }
    }

    /// Marks the run on screen as the user's own.
    fn reset_origin(&mut self) {
        self.origin = Origin::Own;
        self.emit(Effect::Render);
    }

    /// Shows the notice that introduces a shared run, unless the app is embedded in another page.
    #[inline(never)]
    fn introduce_shared_run(&mut self, start: LinkStart, is_submission: bool) {
        if self.appearance.screen.embed.is_some() {
            return;
        }

        let notice = introductions::for_shared_run(&self.playground, start);
        if is_submission {
            let notice =
                notice.unwrap_or_else(|| Notice::info("You're viewing the submitted program."));
            self.show_notice(notice.with_offer(Offer::Gradebook));
        } else if let Some(notice) = notice {
            self.show_notice(notice);
        }
    }
}
