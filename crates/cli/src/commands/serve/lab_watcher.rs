//! `kvorum nodes FOLDER`: builds a Go lab for the page, and again whenever one of its files is
//! saved.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use kvorum_determinism::digest::Digest;
use kvorum_go::Module;
use kvorum_lab::{Lab, Survey};
use kvorum_process::lock;
use kvorum_process::system::platform;
use kvorum_server::{MAX_MODULE_NODES, ServedLab, Site};
use kvorum_sim::program::module::{ModuleRef, Part};

use crate::files::lab::{LoadedLab, program_of};
use crate::files::saved_modules;
use crate::output::{inform, note, report_error};
use crate::real_cluster::fault_injection::StormArgs;
use crate::real_cluster::nodes::ProcessArgs;

/// How often the files are read. A change is built once two readings agree, since an editor saves
/// in several steps.
const POLL_INTERVAL: Duration = Duration::from_millis(150);

/// The texts of a lab's files, or why there is no lab.
type Texts = Result<Vec<String>, String>;

/// The digest and the file of the last build. The user's cache has the earlier ones, but it may be
/// unusable.
type LastBuild = Arc<Mutex<(Digest, Vec<u8>)>>;

/// Fails if a flag of `kvorum nodes` does not fit a lab.
pub(crate) fn check_flags(setup: &ProcessArgs, has_data: bool, storm: &StormArgs) -> Result<()> {
    let flags = [
        ("--latency", setup.latency.is_some()),
        ("--patience", setup.patience.is_some()),
        ("--mapping", setup.mapping.is_some()),
        ("--data", has_data),
        ("--storm", storm.is_given()),
    ];
    if let Some((flag, _)) = flags.iter().find(|(_, is_given)| *is_given) {
        bail!(
            "{flag} only applies to real processes, but a Go project runs in simulated time. You \
             can change the network settings and inject faults in the app, or run `kvorum test \
             FOLDER` to test with random faults."
        );
    }
    let is_small = setup.count().is_none_or(|nodes| nodes <= MAX_MODULE_NODES);
    ensure!(is_small, "A Go project can run on at most {MAX_MODULE_NODES} nodes.");
    Ok(())
}

/// A lab that is built and served.
pub(crate) struct WatchedLab {
    served: ServedLab,
    last_build: LastBuild,
    /// The part of `--part`.
    part: Option<Part>,
    pub(crate) program: ModuleRef,
    /// The folder of the package, and its files before the last build. `None` for a saved module.
    sources: Option<(PathBuf, Texts)>,
}

impl WatchedLab {
    /// Builds a folder, or reads a module.
    pub(crate) fn open(target: &Path, part: Option<Part>, setup: &ProcessArgs) -> Result<Self> {
        let lab = target.is_dir().then(|| Lab::find(target)).transpose()?;
        let sources = lab.map(|lab| (lab.package().to_owned(), Ok(lab.texts())));
        let LoadedLab { module, survey, .. } = LoadedLab::open(target)?;
        let program = program_of(&survey, part, setup.node_count)?;
        if let Some((next, why)) = survey.missing.filter(|_| part.is_none()) {
            note!("note: {next} hasn't been started: {why}");
        }
        let last_build = Arc::new(Mutex::new(keep(&module, program)));
        let served = ServedLab::new(program, setup.count())?;
        Ok(Self { served, last_build, part, program, sources })
    }

    pub(crate) fn has_folder(&self) -> bool {
        self.sources.is_some()
    }

    /// Adds the lab to a site, and watches its folder until the process ends.
    pub(crate) fn serve(mut self, site: Site) -> Result<Site> {
        let last_build = Arc::clone(&self.last_build);
        let site = site.with_lab(self.served.clone()).with_modules(move |digest| {
            let last = Some(lock(&last_build)).filter(|last| last.0 == digest);
            last.map(|last| last.1.clone()).or_else(|| saved_modules::file(digest))
        });
        if let Some((folder, texts)) = self.sources.take() {
            let watcher = platform::thread_builder().name("lab".to_owned());
            watcher
                .spawn(move || self.watch(&folder, texts))
                .context("Couldn't start a thread to watch the lab for changes")?;
        }
        Ok(site)
    }

    fn watch(mut self, folder: &Path, mut built: Texts) {
        let mut last_read = built.clone();
        loop {
            thread::sleep(POLL_INTERVAL);
            let lab = Lab::find(folder);
            let texts = lab.as_ref().map(Lab::texts).map_err(ToString::to_string);
            if std::mem::replace(&mut last_read, texts) != last_read || last_read == built {
                continue;
            }
            built.clone_from(&last_read);
            self.served.set_building();
            if let Err(why) = lab.and_then(|lab| self.build(&lab)) {
                report_error(format_args!(
                    "{why:#}\nThe cluster is still running the last successful build."
                ));
                self.served.set_failed(format!("{why:#}"));
            }
        }
    }

    fn build(&mut self, lab: &Lab) -> Result<()> {
        let module = kvorum_lab::build(lab)?.module;
        // The survey needs machine code, which takes seconds, and it rarely finds a change. So the
        // page does not wait for it.
        self.publish(&module, ModuleRef { digest: module.program().digest, ..self.program });
        inform!("Rebuilt your code.");
        kvorum_lab::load(&module)?;
        let program = program_of(&Survey::of(&module)?, self.part, self.program.node_count)?;
        if program.part != self.program.part {
            inform!("Kvorum is now running {}.", program.part);
        }
        if program != self.program {
            self.publish(&module, program);
        }
        Ok(())
    }

    fn publish(&mut self, module: &Module, program: ModuleRef) {
        let build = keep(module, program);
        (*lock(&self.last_build), self.program) = (build, program);
        self.served.set_built(program);
    }
}

/// Stores a module in the user's cache, and returns its digest and its file.
fn keep(module: &Module, program: ModuleRef) -> (Digest, Vec<u8>) {
    kvorum_lab::keep_module(module, program);
    (program.digest, module.to_file(program))
}
