//! The Go modules that a run waits for. A run only names its module, so the page fetches the file, or the user drops it.

use std::cell::RefCell;

use kvorum_determinism::digest::Digest;
use kvorum_playground::{Archive, Input, MirrorUpdate};
use kvorum_script::recording::TimedAction;
use kvorum_sim::cluster::Action;
use kvorum_sim::program::Source;
use kvorum_trace::Observation;

use crate::browser::go;

#[derive(Default)]
pub(super) struct MissingModules {
    /// The modules that the last opened or mirrored run waits for.
    missing: RefCell<Vec<Digest>>,
    /// The last opened run, if it came with a trace, and that trace until it is shown.
    traced: RefCell<Option<(Box<Archive>, Option<String>)>>,
}

impl MissingModules {
    pub(super) fn is_empty(&self) -> bool {
        self.missing.borrow().is_empty()
    }

    pub(super) fn contains(&self, digest: &Digest) -> bool {
        self.missing.borrow().contains(digest)
    }

    /// Records the modules that an input's run lacks. Returns those and the modules of all branches, unless both lists are empty.
    pub(super) fn require(&self, input: &Input) -> Option<(Vec<Digest>, Vec<Digest>)> {
        let (needed, of_branches) = match input {
            Input::Open(archive) => {
                self.traced.take();
                (digests(&archive.shown_alone().programs()), digests(&archive.programs()))
            }
            Input::Mirror(MirrorUpdate::Run(recording, _)) => {
                (named_by(&recording.actions), Vec::new())
            }
            Input::Mirror(MirrorUpdate::Actions(actions)) if !named_by(actions).is_empty() => {
                ([named_by(actions), self.missing.take()].concat(), Vec::new())
            }
            Input::Mirror(MirrorUpdate::End) => (Vec::new(), Vec::new()),
            _ => return None,
        };
        let needed: Vec<_> = needed.into_iter().filter(|it| !go::is_open(*it)).collect();
        self.missing.replace(needed.clone());
        (!needed.is_empty() || !of_branches.is_empty()).then_some((needed, of_branches))
    }

    pub(super) fn remove_open(&self) {
        self.missing.borrow_mut().retain(|digest| !go::is_open(*digest));
    }

    /// Keeps a run with the trace that can be shown in its place.
    pub(super) fn set_fallback(&self, traced: Option<(Box<Archive>, String)>) {
        self.traced.replace(traced.map(|(archive, trace)| (archive, Some(trace))));
    }

    pub(super) fn take_trace(&self) -> Option<Observation> {
        let text = self.traced.borrow_mut().as_mut()?.1.take()?;
        Observation::of_file(&text).ok()
    }

    /// Forgets the run with a trace. Returns it if the trace has taken its place, and it uses this module.
    pub(super) fn take_traced_run(&self, module: Digest) -> Option<Box<Archive>> {
        let (archive, trace) = self.traced.take()?;
        (trace.is_none() && digests(&archive.programs()).contains(&module)).then_some(archive)
    }
}

pub(super) fn digests(sources: &[Source]) -> Vec<Digest> {
    sources.iter().filter_map(Source::module).map(|module| module.digest).collect()
}

fn named_by(actions: &[TimedAction]) -> Vec<Digest> {
    let digest = |timed: &TimedAction| match &timed.action {
        Action::Program { source, .. } => Some(source.module()?.digest),
        _ => None,
    };
    actions.iter().filter_map(digest).collect()
}
