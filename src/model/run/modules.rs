//! The Go modules that a run waits for. A run only names its module, so the page fetches the file,
//! or the user drops it.

use kvorum_determinism::digest::Digest;
use kvorum_playground::{Archive, Input, MirrorUpdate};
use kvorum_script::recording::TimedAction;
use kvorum_sim::cluster::Action;
use kvorum_sim::program::Source;
use kvorum_trace::Observation;

use crate::model::notice::Notice;
use crate::model::run::observed::ObservedEvent;
use crate::model::run::origin::{Opening, Origin, RunSource};
use crate::model::{AppState, Effect};

const MISSING: &str = "This run needs its Go module, which isn't included in links or saved runs. \
    Drop the module file onto this page to open the run. To create that file, click “Save module” \
    in Code.";
const ANOTHER: &str = "This run was made with a different module. Drop the original module \
    instead, or click Stop and then drop this one again.";
const TRACED: &str = "You're seeing a trace of this run because its Go module isn't loaded. Drop \
    the module file onto this page to open the run itself.";

#[derive(Default)]
pub(in crate::model) struct MissingModules {
    /// The modules that the last opened or mirrored run waits for.
    missing: Vec<Digest>,
    /// The last opened run, if it came with a trace, and that trace until it is shown.
    traced: Option<(Box<Archive>, Option<String>)>,
}

impl MissingModules {
    pub(in crate::model) fn remove(&mut self, open: &[Digest]) {
        self.missing.retain(|digest| !open.contains(digest));
    }

    pub(in crate::model) fn lacks_any(&self, modules: &[Digest]) -> bool {
        self.missing.iter().any(|digest| modules.contains(digest))
    }

    /// Keeps a run with the trace that can be shown in its place.
    pub(in crate::model) fn set_fallback(&mut self, traced: Option<(Box<Archive>, String)>) {
        self.traced = traced.map(|(archive, trace)| (archive, Some(trace)));
    }
}

impl AppState {
    /// Whether the run that is being opened or mirrored lacks a module.
    pub(crate) fn awaits_module(&self) -> bool {
        let is_coming = self.playground.opening_id().is_some() || self.playground.is_mirror();
        !self.programs.modules.missing.is_empty() && is_coming
    }

    /// Whether a module that the user opens is meant for a run that is waiting, or that is shown as
    /// a trace.
    pub(crate) fn wants_module(&self, module: Digest) -> bool {
        let is_traced = matches!(&self.programs.modules.traced, Some((archive, None))
            if self.observation().is_some() && digests(&archive.programs()).contains(&module));
        self.awaits_module() || is_traced
    }

    /// Holds the run that an input brings until its modules are open, and fetches them.
    #[inline(never)]
    pub(in crate::model) fn require_modules(&mut self, input: &Input) {
        let modules = &mut self.programs.modules;
        let mut of_branches = Vec::new();
        match input {
            Input::Open(archive) => {
                of_branches = digests(&archive.programs());
                let missing = digests(&archive.shown_alone().programs());
                *modules = MissingModules { missing, traced: None };
            }
            Input::Mirror(MirrorUpdate::Run(run, _)) => modules.missing = named_by(&run.actions),
            Input::Mirror(MirrorUpdate::Actions(actions)) if !named_by(actions).is_empty() => {
                modules.missing.extend(named_by(actions));
            }
            Input::Mirror(MirrorUpdate::End) => modules.missing.clear(),
            _ => return,
        }
        let needed = modules.missing.clone();
        if !needed.is_empty() || !of_branches.is_empty() {
            self.emit(Effect::FetchModules { needed, of_branches });
        }
    }

    /// If the run still lacks a module, shows its trace, or else says why or asks for the module.
    pub(in crate::model) fn explain_missing(&mut self, problem: Option<String>) {
        if !self.awaits_module() {
            return;
        }
        if matches!(self.origin, Origin::Loading(..)) {
            // The run may never open, so nothing must wait for it.
            self.origin = Origin::Own;
        }
        let trace = match &mut self.programs.modules.traced {
            Some((_, trace)) if problem.is_none() => trace.take(),
            _ => None,
        };
        let Some(recording) = trace.and_then(|trace| Observation::of_file(&trace).ok()) else {
            return self.show_problem(problem.as_deref().unwrap_or(MISSING));
        };
        // The playground never refuses to give up.
        let _ = self.playground.apply(Input::GiveUp);
        self.on_observed_event(ObservedEvent::Recording(Box::new(recording)));
        let notice = self.notice.take().unwrap_or_else(|| Notice::news(""));
        let text = format!("{} {TRACED}", notice.text).trim_start().to_owned();
        self.show_notice(Notice { text, ..notice });
    }

    pub(in crate::model) fn supply_module(&mut self, module: Digest) {
        if self.awaits_module() && !self.programs.modules.lacks_any(&[module]) {
            return self.show_problem(ANOTHER);
        }
        self.notice = None;
        if self.awaits_module() {
            self.programs.modules.remove(&[module]);
            self.explain_missing(None);
        } else if let Some((archive, _)) = self.programs.modules.traced.take() {
            self.open_run(Opening {
                run: (*archive).into(),
                is_live: false,
                source: RunSource::File(None),
            });
        }
    }
}

pub(crate) fn digests(sources: &[Source]) -> Vec<Digest> {
    sources.iter().filter_map(Source::module).map(|module| module.digest).collect()
}

fn named_by(actions: &[TimedAction]) -> Vec<Digest> {
    let digest = |timed: &TimedAction| match &timed.action {
        Action::Program { source, .. } => Some(source.module()?.digest),
        _ => None,
    };
    actions.iter().filter_map(digest).collect()
}
