//! Tracks the Go modules that a run is waiting for. A run only contains its module's digest, so
//! either the app fetches the file or the user drops it onto the page.

use kvorum_determinism::digest::Digest;
use kvorum_playground::{Archive, Input, MirrorUpdate};
use kvorum_script::recording::TimedAction;
use kvorum_sim::cluster::Action;
use kvorum_sim::program::Source;
use kvorum_trace::Observation;

use crate::model::features::observed::ObservedEvent;
use crate::model::notice::Notice;
use crate::model::run::origin::{Opening, Origin, RunSource};
use crate::model::{AppState, Effect};

const MODULE_MISSING: &str = "This run needs its Go module, which isn't included in links or saved \
    runs. Drop the module file onto this page to open the run. To create that file, click “Save \
    module” in Code.";
const WRONG_MODULE: &str = "This run was made with a different module. Drop the original module \
    instead, or click Stop and then drop this one again.";
const SHOWING_TRACE: &str = "You're seeing a trace of this run because its Go module isn't loaded. \
    Drop the module file onto this page to open the run itself.";

#[derive(Default)]
pub(in crate::model) struct MissingModules {
    /// The modules that the most recently opened or mirrored run is waiting for.
    missing: Vec<Digest>,
    /// Present if the most recently opened run came with a trace.
    fallback: Option<TraceFallback>,
}

/// A trace that can be shown in place of a run whose module is missing.
pub(in crate::model) struct TraceFallback {
    /// The run to open once the user supplies its module.
    archive: Box<Archive>,
    /// The trace's text, which is taken when the trace is shown.
    unshown_trace: Option<String>,
}

impl TraceFallback {
    pub(in crate::model) fn new(archive: &Archive, trace: &str) -> Self {
        Self { archive: Box::new(archive.clone()), unshown_trace: Some(trace.to_string()) }
    }
}

impl MissingModules {
    pub(in crate::model) fn mark_loaded(&mut self, loaded: &[Digest]) {
        self.missing.retain(|digest| !loaded.contains(digest));
    }

    /// Whether any of `modules` is still missing.
    pub(in crate::model) fn contains_any(&self, modules: &[Digest]) -> bool {
        self.missing.iter().any(|digest| modules.contains(digest))
    }

    pub(in crate::model) fn set_fallback(&mut self, fallback: Option<TraceFallback>) {
        self.fallback = fallback;
    }

    /// Takes and parses the fallback trace. Returns `None` if there isn't one, if it has already
    /// been shown, or if it's invalid.
    fn take_trace(&mut self) -> Option<Observation> {
        let trace = self.fallback.as_mut()?.unshown_trace.take()?;
        Observation::of_file(&trace).ok()
    }
}

impl AppState {
    /// Whether the run that's being opened or mirrored is waiting for a Go module.
    pub(crate) fn awaits_module(&self) -> bool {
        let has_incoming_run =
            self.playground.opening_id().is_some() || self.playground.is_mirror();
        has_incoming_run && !self.programs.modules.missing.is_empty()
    }

    /// Whether a module that the user opened should go to an existing run instead of starting a new
    /// one. That's the case if a run is waiting for a module, or if a trace is standing in for a
    /// run that needs this one.
    pub(crate) fn wants_module(&self, module: Digest) -> bool {
        if self.awaits_module() {
            return true;
        }

        let Some(fallback) = &self.programs.modules.fallback else { return false };
        let shows_trace = fallback.unshown_trace.is_none() && self.observation().is_some();
        shows_trace && digests(&fallback.archive.programs()).contains(&module)
    }

    /// If `input` opens or mirrors a run that uses Go modules, marks them as missing and fetches
    /// them. The run doesn't advance until they've loaded.
    #[inline(never)]
    pub(in crate::model) fn require_modules(&mut self, input: &Input) {
        let modules = &mut self.programs.modules;
        let mut all_branch_modules = Vec::new();
        match input {
            Input::Open(run) => {
                let archive = &run.archive;
                all_branch_modules = digests(&archive.programs());
                // The run only has to wait for the modules that its current branch uses.
                let missing = digests(&archive.shown_alone().programs());
                *modules = MissingModules { missing, fallback: None };
            }
            Input::Mirror(MirrorUpdate::Run(run, _)) => {
                modules.missing = modules_used_by(&run.actions)
            }
            Input::Mirror(MirrorUpdate::Actions(actions)) => {
                let new_modules = modules_used_by(actions);
                if new_modules.is_empty() {
                    return;
                }
                modules.missing.extend(new_modules);
            }
            Input::Mirror(MirrorUpdate::End) => modules.missing.clear(),
            _ => return,
        }

        let needed = modules.missing.clone();
        if !needed.is_empty() || !all_branch_modules.is_empty() {
            self.emit(Effect::FetchModules { needed, for_all_branches: all_branch_modules });
        }
    }

    /// Tells the user if the run is still waiting for a module. This reports `load_error` if there
    /// is one. Otherwise, it shows the run's trace if possible, and asks for the module file.
    pub(in crate::model) fn explain_missing_module(&mut self, load_error: Option<String>) {
        if !self.awaits_module() {
            return;
        }

        // The run may never open, so stop making events wait for it.
        if matches!(self.origin, Origin::Loading { .. }) {
            self.origin = Origin::Own;
        }

        if let Some(error) = load_error {
            self.show_problem(error);
        } else if let Some(trace) = self.programs.modules.take_trace() {
            self.show_trace_instead_of_run(trace);
        } else {
            self.show_problem(MODULE_MISSING);
        }
    }

    /// Stops opening a run whose module is missing, and shows its trace instead.
    fn show_trace_instead_of_run(&mut self, trace: Observation) {
        // Canceling can't fail.
        let _ = self.playground.apply(Input::GiveUp);
        self.on_observed_event(ObservedEvent::Recording(Box::new(trace)));

        // The trace may have produced its own notice, so add to that one instead of replacing it.
        let notice = self.notice.take().unwrap_or_else(|| Notice::info(""));
        let text = format!("{} {SHOWING_TRACE}", notice.text).trim_start().to_owned();
        self.show_notice(Notice { text, ..notice });
    }

    /// Gives a module that the user opened to the run that's waiting for it. If a trace is standing
    /// in for that run, the run itself is opened.
    pub(in crate::model) fn supply_module(&mut self, module: Digest) {
        if self.awaits_module() && !self.programs.modules.contains_any(&[module]) {
            return self.show_problem(WRONG_MODULE);
        }

        self.notice = None;
        if self.awaits_module() {
            self.programs.modules.mark_loaded(&[module]);
            // The run may need more than one module.
            self.explain_missing_module(None);
        } else if let Some(fallback) = self.programs.modules.fallback.take() {
            self.open_run(Opening {
                run: (*fallback.archive).into(),
                is_live: false,
                source: RunSource::File(None),
            });
        }
    }
}

/// The digests of the Go modules among `sources`. JavaScript programs are skipped.
pub(crate) fn digests(sources: &[Source]) -> Vec<Digest> {
    sources.iter().filter_map(Source::module).map(|module| module.digest).collect()
}

/// The digests of the Go modules that `actions` install on nodes.
fn modules_used_by(actions: &[TimedAction]) -> Vec<Digest> {
    let module_digest = |timed: &TimedAction| match &timed.action {
        Action::Program { source, .. } => Some(source.module()?.digest),
        _ => None,
    };
    actions.iter().filter_map(module_digest).collect()
}
