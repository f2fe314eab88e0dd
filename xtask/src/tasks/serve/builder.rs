//! Builds the development page, and hands it to the server.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::SystemTime;

use anyhow::Result;

use super::server::Server;
use crate::app::build::{RELEASE_PROFILE, bind, compile, compiled};
use crate::app::bundle::{BoundModule, bundle};
use crate::app::watcher::last_change;
use crate::app::{lazy_assets, postprocess};
use crate::output::prefix::{PrefixedOutput, Verbosity};
use crate::tools::workspace_tools::OwnTool;
use crate::tools::{Toolbox, draft, run};

/// The last output of wasm-bindgen, and the modification time of its input, so that a style change
/// does not run it again.
type Cache = Option<(Option<SystemTime>, BoundModule)>;

pub(super) struct Builder {
    toolbox: Toolbox,
    profile: String,
    server: Server,
    /// A build holds the lock, because a draft and an optimized build write the same files.
    cache: Mutex<Cache>,
}

impl Builder {
    pub(super) fn new(toolbox: Toolbox, profile: String, server: Server) -> Self {
        Self { toolbox, profile, server, cache: Mutex::default() }
    }

    pub(super) fn first_build(&self) -> Result<()> {
        self.compile_with_bindgen(&self.toolbox)?;
        self.publish(&mut self.lock())
    }

    /// Builds the page after a change, and lets the browsers reload it.
    pub(super) fn rebuild(&self) -> Result<()> {
        let mut cache = self.cache.try_lock().unwrap_or_else(|_| {
            println!("Your change will appear after the optimized build finishes.");
            self.lock()
        });
        run(&mut compile(&self.toolbox, &self.profile)?)?;
        self.publish(&mut cache)
    }

    /// Replaces a [`draft`]. No browser reloads, since a class may be watching.
    pub(super) fn optimize(&self) -> Result<()> {
        if self.profile == RELEASE_PROFILE || !draft::is_on(&self.toolbox)? {
            return Ok(());
        }
        let (mut cache, output) = (self.lock(), PrefixedOutput::of("page"));
        output.say("optimizing the app (searches and rebuilds will be slow until this finishes)");
        let toolbox = self.toolbox.in_background().optimizing();
        self.compile_with_bindgen(&toolbox)?;
        self.server.replace_module(self.module(&toolbox, &mut cache)?);
        draft::end(&toolbox)?;
        output
            .say("optimized. Searches are now faster. Reload the page to speed up rewinding too.");
        Ok(())
    }

    /// Compiles the page and wasm-bindgen side by side, and tells waiting browsers how far it is.
    fn compile_with_bindgen(&self, toolbox: &Toolbox) -> Result<()> {
        let report = |done, total| {
            let status = format!("Compiling the app and its dependencies: {done} of {total}.");
            self.server.set_status(&status);
        };
        thread::scope(|scope| {
            // With a low priority, it fills the gaps in which the page keeps only one core busy.
            // `bind` builds it too, and so reports a failure.
            scope.spawn(|| OwnTool::Wasm.build(&toolbox.in_background()));
            let mut command = compile(toolbox, &self.profile)?;
            PrefixedOutput::of("page").watch(&mut command, Verbosity::Progress, report)?;
            self.server.set_status("Almost done. Generating the JavaScript bindings.");
            Ok(())
        })
    }

    fn publish(&self, cache: &mut Cache) -> Result<()> {
        let (page, files) = bundle(self.toolbox.root(), self.module(&self.toolbox, cache)?)?;
        self.server.publish_page(postprocess::with_hub(&lazy_assets::announce(&page)?)?, files);
        Ok(())
    }

    fn module<'c>(&self, toolbox: &Toolbox, cache: &'c mut Cache) -> Result<&'c BoundModule> {
        let file = compiled(toolbox, &self.profile)?;
        let written = last_change(&file);
        let module = match cache.take() {
            Some((known, module)) if known == written => module,
            _ => bind(toolbox, &file)?,
        };
        Ok(&cache.insert((written, module)).1)
    }

    fn lock(&self) -> MutexGuard<'_, Cache> {
        self.cache.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
