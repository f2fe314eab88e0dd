//! Runs of Go modules. A run only names its module, so it waits until the page has fetched that or the user has dropped it.

use std::cell::{Cell, RefCell};

use js_sys::Uint8Array;
use kvorum_determinism::digest::Digest;
use kvorum_hub_protocol::MAX_MODULE_NODES;
use kvorum_playground::{Archive, Input, MirrorUpdate, Program};
use kvorum_script::recording::TimedAction;
use kvorum_sim::cluster::{Action, ClusterConfig};
use kvorum_sim::program::Source;
use kvorum_sim::program::module::ModuleRef;
use kvorum_trace::Observation;
use wasm_bindgen_futures::spawn_local;

use crate::browser::{go, lab_server};
use crate::state::notice::Notice;
use crate::state::session::Session;

const MISSING: &str = "This run needs its Go module, which links and saved runs do not contain. Drop the module's file on \
    this page, and the run opens. “Save module” in Code writes that file.";
const ANOTHER: &str = "This is not the module that the run was made with. Drop that one, or choose Stop and drop this one \
    again.";
const TRACED: &str = "The Go module of this run is not open, so you see the run as a trace. Drop the module's file on this \
    page to get the run itself.";

#[derive(Default)]
pub(super) struct Modules {
    /// The modules that the last opened or mirrored run waits for.
    missing: RefCell<Vec<Digest>>,
    /// The last opened run, if it came with a trace, and that trace until it is shown.
    traced: RefCell<Option<(Box<Archive>, Option<String>)>>,
    /// Whether the mode *Code* should open.
    wants_code: Cell<bool>,
}

impl Session {
    /// The module of the shown run.
    pub(crate) fn module(&self) -> Option<ModuleRef> {
        self.look().program()?.source.module()
    }

    /// Whether the shown run has a module, or is about to get one.
    pub(crate) fn shows_module(&self) -> bool {
        self.module().is_some() || self.opens_module() || self.awaits_lab()
    }

    fn opens_module(&self) -> bool {
        self.look().programs_to_open().iter().any(|source| source.module().is_some())
    }

    /// Whether the run that is being opened or mirrored lacks a module.
    pub(crate) fn awaits_module(&self) -> bool {
        !self.0.modules.missing.borrow().is_empty()
            && (self.is_opening() || self.look().is_mirror())
    }

    pub(super) fn request_code(&self) {
        self.0.modules.wants_code.set(true);
        self.notify_change();
    }

    /// Whether a module wants to be shown in the mode *Code*, since the last call.
    pub(crate) fn take_code_request(&self) -> bool {
        self.0.modules.wants_code.take()
    }

    /// Holds the run that an input brings until its modules are open, and fetches them.
    #[inline(never)]
    pub(super) fn request_modules(&self, input: &Input) {
        let (needed, of_branches) = match input {
            Input::Open(archive) => {
                self.0.modules.traced.take();
                (digests(&archive.shown_alone().programs()), digests(&archive.programs()))
            }
            Input::Mirror(MirrorUpdate::Run(recording, _)) => {
                (named_by(&recording.actions), Vec::new())
            }
            Input::Mirror(MirrorUpdate::Actions(actions)) if !named_by(actions).is_empty() => {
                ([named_by(actions), self.0.modules.missing.take()].concat(), Vec::new())
            }
            Input::Mirror(MirrorUpdate::End) => (Vec::new(), Vec::new()),
            _ => return,
        };
        let needed: Vec<_> = needed.into_iter().filter(|it| !go::is_open(*it)).collect();
        self.0.modules.missing.replace(needed.clone());
        if !needed.is_empty() || !of_branches.is_empty() {
            go::install();
            spawn_local(self.clone().fetch_modules(needed, of_branches));
        }
    }

    async fn fetch_modules(self, needed: Vec<Digest>, of_branches: Vec<Digest>) {
        let mut problem = None;
        for digest in &needed {
            problem = self.fetch_module(*digest).await.err().or(problem);
        }
        self.release();
        let is_missing = |digest| self.0.modules.missing.borrow().contains(digest);
        if self.awaits_module() && needed.iter().any(is_missing) {
            match problem {
                Some(why) => self.show_problem(why),
                None => self.explain_missing(),
            }
        }
        for digest in of_branches.into_iter().filter(|it| !needed.contains(it)) {
            // Without its module, only that branch is refused.
            let _ = self.fetch_module(digest).await;
        }
    }

    /// Opens a module if the page's server has it.
    pub(super) async fn fetch_module(&self, digest: Digest) -> Result<(), String> {
        let file = if go::is_open(digest) { None } else { lab_server::module(digest).await };
        match file {
            Some(file) => self.open_module(&file).await.map(drop),
            None => Ok(()),
        }
    }

    /// Makes the module in a file available, without running it. Fails with a sentence for the user.
    pub(crate) async fn open_module(&self, file: &Uint8Array) -> Result<ModuleRef, String> {
        let program = go::open(file).await?;
        let sources = [self.look().archive().programs(), self.look().programs_to_open()];
        go::close_others(&digests(&sources.concat()));
        Ok(program)
    }

    /// Lets a waiting run go on if its modules are open.
    fn release(&self) {
        self.0.modules.missing.borrow_mut().retain(|digest| !go::is_open(*digest));
        self.apply_waiting_inputs();
        self.notify_change();
    }

    /// Shows the trace of the waiting run, or else asks for its module.
    fn explain_missing(&self) {
        let trace = self.0.modules.traced.borrow_mut().as_mut().and_then(|(_, trace)| trace.take());
        let Some(recording) = trace.and_then(|text| Observation::of_file(&text).ok()) else {
            return self.show_problem(MISSING);
        };
        // The playground never refuses to give up.
        let _ = self.apply_quietly(Input::GiveUp);
        self.open_recording(recording);
        let notice = self.notice().unwrap_or_else(|| Notice::news(""));
        let text = format!("{} {TRACED}", notice.text).trim_start().to_owned();
        self.show_notice(Notice { text, ..notice });
    }

    /// Opens a saved run, or its trace if the run's module is missing.
    pub(crate) fn open_with_trace(&self, archive: Archive, trace: Option<String>) {
        let traced = trace.map(|trace| (Box::new(archive.clone()), Some(trace)));
        self.open_shared(archive);
        self.0.modules.traced.replace(traced);
    }

    /// Gives a module that the user has opened to the run that waits for it, or else runs it.
    pub(crate) fn use_module(&self, program: ModuleRef) {
        if self.awaits_module() {
            if !self.0.modules.missing.borrow().contains(&program.digest) {
                return self.show_problem(ANOTHER);
            }
            self.forget_notice();
            self.release();
            if self.awaits_module() {
                self.explain_missing();
            }
            return;
        }
        self.forget_notice();
        let traced = self.0.modules.traced.take().filter(|(archive, trace)| {
            let is_shown = trace.is_none() && self.observed().is_some();
            is_shown && digests(&archive.programs()).contains(&program.digest)
        });
        match traced {
            Some((archive, _)) => self.open_shared(*archive),
            None => {
                self.run_module(program, None);
                self.request_code();
            }
        }
    }

    /// Plays the shown run again with this module. If the run has no module, or another size than `nodes`, begins a new one.
    pub(super) fn run_module(&self, program: ModuleRef, nodes: Option<u32>) {
        let ClusterConfig { nodes: size, seed } = self.look().recording().cluster_config;
        let own = self.look().program().filter(|own| own.source.module().is_some());
        let is_same_cluster = self.observed().is_none() && nodes.is_none_or(|nodes| nodes == size);
        let result = match own.filter(|_| is_same_cluster) {
            Some(own) => self.apply(Input::Program(Program { source: program.source(), ..own })),
            None => self.begin_module(program, nodes.unwrap_or(size).min(MAX_MODULE_NODES), seed),
        };
        result.unwrap_or_else(|why| self.show_problem(why));
    }

    fn begin_module(&self, program: ModuleRef, nodes: u32, seed: u64) -> Result<(), String> {
        self.apply_quietly(Input::Restart { nodes, seed })?;
        self.apply(Input::Program(Program { nodes: Vec::new(), source: program.source() }))
    }

    /// Begins a new cluster. Its nodes run the module of the shown run or the served lab, if there is one.
    #[inline(never)]
    pub(crate) fn begin_cluster(&self, nodes: u32, seed: u64) -> Result<(), String> {
        let program = self.module().or_else(|| self.lab().map(|lab| lab.program));
        match program.filter(|program| go::is_open(program.digest)) {
            None => self.apply(Input::Restart { nodes, seed }),
            Some(_) if nodes > MAX_MODULE_NODES => {
                Err(format!("A Go module runs on at most {MAX_MODULE_NODES} nodes."))
            }
            Some(program) => self.begin_module(program, nodes, seed),
        }
    }

    /// Replaces a run of a module by a new cluster without one.
    pub(crate) fn leave_module(&self) {
        let ClusterConfig { nodes, seed } = self.look().recording().cluster_config;
        if self.module().is_some() {
            // Only a mirror refuses this, and it has no editor.
            let _ = self.apply(Input::Restart { nodes, seed });
        }
    }
}

fn digests(sources: &[Source]) -> Vec<Digest> {
    sources.iter().filter_map(Source::module).map(|module| module.digest).collect()
}

fn named_by(actions: &[TimedAction]) -> Vec<Digest> {
    let digest = |timed: &TimedAction| match &timed.action {
        Action::Program { source, .. } => Some(source.module()?.digest),
        _ => None,
    };
    actions.iter().filter_map(digest).collect()
}
