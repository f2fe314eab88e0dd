//! Where the shown run comes from, and the opening of another one.

use kvorum_hub_protocol::{LiveRun, StorageEntry};
use kvorum_playground::{Archive, Bookmark, Input, LinkStart, RunId, SavedRun};
use kvorum_trace::{Observation, TRACE_MARK};

use crate::model::notice::Notice;
use crate::model::run::introductions;
use crate::model::run::observed::Observed;
use crate::model::run::previous::{LeftRun, PreviousRun};
use crate::model::run::programs::is_javascript;
use crate::model::run::saving::TabRun;
use crate::model::{AppState, Effect, Event};

pub(in crate::model) enum Origin {
    /// The tab's saved run is being looked up. Meanwhile a new, paused cluster is shown.
    Lookup {
        was_playing: bool,
    },
    /// The tab's run, from the browser's storage or from the hub, is being opened. With a copy of
    /// it, *Start over* need not wait for that.
    Loading(RunId, Option<Box<LeftRun>>),
    Own,
    /// A link or a file.
    Shared(SharedRun),
    /// A real cluster, or a recording of one, is shown instead of the playground.
    Observed(Box<Observed>),
}

pub(in crate::model) struct SharedRun {
    id: RunId,
    start: LinkStart,
    phase: Phase,
    /// The link that it came in, until the run is saved. A reload then shows the saved run instead.
    pub(in crate::model) link: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// It has a program, which runs only once the user allows it.
    AsksConsent,
    Opening,
    Introduced,
}

pub(crate) struct Opening {
    pub(crate) run: SavedRun,
    pub(crate) source: RunSource,
    /// Whether it is the hub's live run, or is meant to replace that.
    pub(in crate::model) is_live: bool,
}

pub(crate) enum RunSource {
    /// The run that this tab is to show, with the entry in which a browser has saved it.
    Tab(Option<StorageEntry>),
    /// An earlier run of this browser.
    Stored(StorageEntry),
    Link(String),
    /// A file, with the trace that is shown if the run's Go module is missing.
    File(Option<String>),
}

impl Event {
    pub(crate) fn open(run: impl Into<SavedRun>, source: RunSource) -> Self {
        Self::Open(Box::new(Opening { run: run.into(), source, is_live: false }))
    }

    /// Opens the text of a saved run, or says why that is not possible.
    pub(crate) fn open_saved(text: &str, source: RunSource) -> Self {
        SavedRun::parse(text).map_or_else(
            |why| Notice::problem(format!("Couldn't open the saved run: {why}.")).into(),
            |run| Self::open(run, source),
        )
    }
}

impl AppState {
    /// Whether the shown run is a placeholder for one that the storage or the hub is about to
    /// bring.
    pub(crate) fn is_loading(&self) -> bool {
        self.is_placeholder_run() || self.hub.is_awaited(self.now_ms)
    }

    pub(in crate::model) fn is_placeholder_run(&self) -> bool {
        matches!(self.origin, Origin::Lookup { .. } | Origin::Loading(..))
    }

    pub(in crate::model) fn can_give_loading_up(&self) -> bool {
        matches!(self.origin, Origin::Loading(_, Some(_))) && !self.hub.is_awaited(self.now_ms)
    }

    /// Stops opening the tab's run, and returns it.
    pub(in crate::model) fn give_loading_up(&mut self) -> Option<LeftRun> {
        let Origin::Loading(_, copy) = &mut self.origin else { return None };
        let copy = copy.take()?;
        // The playground never refuses this.
        let _ = self.playground.apply(Input::GiveUp);
        Some(*copy)
    }

    /// Whether the page mirrors another one.
    pub(crate) fn follows(&self) -> bool {
        self.playground.is_mirror()
    }

    pub(crate) fn asks_for_consent(&self) -> bool {
        matches!(self.origin, Origin::Shared(SharedRun { phase: Phase::AsksConsent, .. }))
    }

    /// Whether somebody has shared the shown run.
    pub(crate) fn shows_shared(&self) -> bool {
        matches!(&self.origin, Origin::Shared(run) if run.id == self.playground.run_id())
    }

    pub(in crate::model) fn consent(&mut self) {
        if let Origin::Shared(run @ SharedRun { phase: Phase::AsksConsent, .. }) = &mut self.origin
        {
            run.phase = Phase::Opening;
        }
    }

    pub(in crate::model) fn begin_loading(&mut self, saved: Option<TabRun>) {
        if saved.is_some() {
            self.origin = Origin::Lookup { was_playing: self.playground.is_playing() };
            // The playground never refuses a pause.
            let _ = self.playground.apply(Input::Pause);
        }
        if self.has_deferred {
            self.open_storage(saved);
        }
    }

    /// Opens the tab's run, which the storage or the hub has brought. Without one that can be read,
    /// the placeholder is kept.
    pub(in crate::model) fn load(&mut self, run: Option<LiveRun>, is_live: bool) {
        match run.map(|run| Event::open_saved(&run.text, RunSource::Tab(run.kept_as))) {
            Some(Event::Open(mut opening)) => {
                let asked = self.visit.start_options(0).speed.filter(|_| !self.visit.is_reload);
                // The address has set this speed, and the user has chosen no other since.
                let asked = asked.filter(|speed| *speed == self.playground.speed());
                opening.run.archive.speed = asked.unwrap_or(opening.run.archive.speed);
                opening.is_live = is_live;
                return self.handle_or_queue(Event::Open(opening));
            }
            Some(problem) => self.handle(problem),
            None => {}
        }
        if let Origin::Lookup { was_playing } = self.origin {
            self.playground.apply(if was_playing { Input::Play } else { Input::Pause }).ok();
            self.origin = Origin::Own;
            self.emit(Effect::Render);
        }
    }

    #[inline(never)]
    pub(in crate::model) fn open_run(&mut self, Opening { run, source, is_live }: Opening) {
        let archive = &run.archive;
        let (start, programs) = (archive.start, archive.programs());
        let fallback = match &source {
            RunSource::File(Some(trace)) => Some((Box::new(archive.clone()), trace.clone())),
            _ => None,
        };
        let is_of_tab = matches!(source, RunSource::Tab(_));
        let copy = match &source {
            RunSource::Tab(entry) => LeftRun::unopened(&run, entry.clone(), self.hub.exists()),
            _ => None,
        };
        let recalled =
            self.previous.take_if(|previous| is_of_tab && previous.outlives_loading(is_live));
        if let Err(why) = self.begin_opening(run) {
            self.load(None, false);
            return self.show_problem(why);
        }
        let Some(id) = self.playground.opening_id() else { return };
        if is_live {
            self.mark_live(id);
        }
        let link = match source {
            RunSource::Tab(entry) => {
                return self.take_as_own(Origin::Loading(id, copy), entry, recalled);
            }
            RunSource::Stored(entry) => return self.take_as_own(Origin::Own, Some(entry), None),
            RunSource::Link(link) => Some(link),
            RunSource::File(_) => None,
        };
        // A Go module needs no consent, since the user has to provide it.
        let has_script = programs.iter().any(is_javascript);
        let phase = if has_script { Phase::AsksConsent } else { Phase::Opening };
        self.origin = Origin::Shared(SharedRun { id, start, phase, link });
        self.programs.modules.set_fallback(fallback);
        if !has_script && !programs.is_empty() && self.visit.parameter("mode").is_none() {
            self.open_module_code();
        }
    }

    fn take_as_own(
        &mut self,
        origin: Origin,
        entry: Option<StorageEntry>,
        previous: Option<PreviousRun>,
    ) {
        self.origin = origin;
        self.previous = previous;
        let Some(id) = self.playground.opening_id() else { return };
        self.editor.keep_run(id);
        let Some(entry) = entry else { return };
        // A reload during the opening must lead to this run too.
        if self.is_placeholder_run() {
            self.remember(&entry);
        }
        self.continue_entry(id, &entry);
    }

    #[inline(never)]
    pub(in crate::model) fn open_link(&mut self, link: String) {
        if link.contains(TRACE_MARK) {
            return match Observation::of_link(&link) {
                Ok(recording) => {
                    let notice = introductions::of_linked_recording(&recording);
                    self.show_recording(recording, Some(notice));
                }
                Err(why) => self.show_error(&why),
            };
        }
        match Bookmark::parse(&link) {
            _ if !self.opens_links() => {}
            Ok(bookmark) => {
                self.handle_or_queue(Event::open(Archive::from(bookmark), RunSource::Link(link)))
            }
            Err(why) => self.show_error(&why),
        }
    }

    /// Notices the end of an opening, and introduces a shared run once it has reached its starting
    /// point.
    pub(in crate::model) fn reconcile_origin(&mut self) {
        let (shown, opening) = self.run_ids();
        match &mut self.origin {
            Origin::Loading(id, _) if shown == *id => self.reset_origin(),
            Origin::Loading(id, _) if opening != Some(*id) => {
                self.remember_run();
                self.reset_origin();
            }
            Origin::Shared(run) if run.id != shown && opening != Some(run.id) => {
                self.reset_origin()
            }
            Origin::Shared(run @ SharedRun { phase: Phase::Opening, .. })
                if run.id == shown && self.playground.progress().is_none() =>
            {
                run.phase = Phase::Introduced;
                let start = run.start;
                self.introduce(start);
            }
            _ => {}
        }
    }

    fn reset_origin(&mut self) {
        self.origin = Origin::Own;
        self.emit(Effect::Render);
    }

    #[inline(never)]
    fn introduce(&mut self, start: LinkStart) {
        if self.appearance.screen.embed.is_none()
            && let Some(notice) = introductions::of_shared_run(&self.playground, start)
        {
            self.show_notice(notice);
        }
    }
}
