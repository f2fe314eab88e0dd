//! Builds the app in memory and publishes it on the development server.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::SystemTime;

use anyhow::Result;

use super::server::Server;
use crate::app::build::{RELEASE_PROFILE, compile_command, compiled_module_path, run_bindgen};
use crate::app::bundle::{BoundModule, bundle};
use crate::app::watcher::last_change;
use crate::app::{lazy_assets, postprocess};
use crate::output::prefix::PrefixedOutput;
use crate::tools::workspace_tools::WorkspaceTool;
use crate::tools::{Toolbox, draft, run};

/// The latest output of wasm-bindgen. Keeping it saves running wasm-bindgen again after a change
/// that doesn't affect the module, such as an edit to a stylesheet.
struct CachedModule {
    input_modified: Option<SystemTime>,
    module: BoundModule,
}

pub(super) struct Builder {
    toolbox: Toolbox,
    profile: String,
    server: Server,
    /// This lock is held throughout a rebuild or an optimized build, which write the same files.
    cache: Mutex<Option<CachedModule>>,
}

impl Builder {
    pub(super) fn new(toolbox: Toolbox, profile: String, server: Server) -> Self {
        Self { toolbox, profile, server, cache: Mutex::default() }
    }

    /// Builds and publishes the app for the first time, which also requires building wasm-bindgen.
    pub(super) fn first_build(&self) -> Result<()> {
        self.compile_app_and_bindgen(&self.toolbox)?;
        self.publish(&mut self.lock_cache())
    }

    /// Builds and publishes the app after a source change, which makes open tabs reload.
    pub(super) fn rebuild(&self) -> Result<()> {
        let mut cache = self.cache.try_lock().unwrap_or_else(|_| {
            println!("Your change will appear after the optimized build finishes.");
            self.lock_cache()
        });
        run(&mut compile_command(&self.toolbox, &self.profile)?)?;
        self.publish(&mut cache)
    }

    /// If we're serving a [`draft`], replaces it with an optimized build. Open tabs don't reload,
    /// because a class may be watching one.
    pub(super) fn optimize(&self) -> Result<()> {
        if self.profile == RELEASE_PROFILE || !draft::is_enabled(&self.toolbox)? {
            return Ok(());
        }

        let mut cache = self.lock_cache();
        let output = PrefixedOutput::new("app");
        output.print("optimizing the app, and adding grading, exports, and opening files");

        let toolbox = self.toolbox.with_low_priority().without_drafts();
        self.compile_app_and_bindgen(&toolbox)?;
        self.server.replace_module(self.bound_module(&toolbox, &mut cache)?);
        draft::disable(&toolbox)?;

        output.print("optimized. Reload the app to use all of it. Your run is kept.");
        Ok(())
    }

    /// Compiles the app and wasm-bindgen in parallel, and reports progress to the waiting page.
    fn compile_app_and_bindgen(&self, toolbox: &Toolbox) -> Result<()> {
        let report_progress = |done, total| {
            let status = format!("Compiling the app and its dependencies: {done} of {total}.");
            self.server.set_status(&status);
        };

        thread::scope(|scope| {
            // At a low priority, this build uses the cores that the app's build leaves idle. We can
            // ignore a failure, because `run_bindgen` will try again and report it.
            scope.spawn(|| WorkspaceTool::Wasm.build(&toolbox.with_low_priority()));

            let mut command = compile_command(toolbox, &self.profile)?;
            PrefixedOutput::new("app").run_with_progress(&mut command, report_progress)?;
            self.server.set_status("Almost done. Generating the JavaScript bindings.");
            Ok(())
        })
    }

    /// Bundles the compiled app with its other files, and starts serving the result.
    fn publish(&self, cache: &mut Option<CachedModule>) -> Result<()> {
        let module = self.bound_module(&self.toolbox, cache)?;
        let (html, files) = bundle(self.toolbox.root(), module)?;
        let html = lazy_assets::add_development_links(&html)?;
        let html = postprocess::enable_backend(&html)?;
        self.server.publish_app(html, files);
        Ok(())
    }

    /// Returns the app's module with its JavaScript bindings. This runs wasm-bindgen only if Cargo
    /// has rewritten the module since the last call.
    fn bound_module<'c>(
        &self,
        toolbox: &Toolbox,
        cache: &'c mut Option<CachedModule>,
    ) -> Result<&'c BoundModule> {
        let input = compiled_module_path(toolbox, &self.profile)?;
        let input_modified = last_change(&input);
        let module = match cache.take() {
            Some(cached) if cached.input_modified == input_modified => cached.module,
            _ => run_bindgen(toolbox, &input)?,
        };

        let cached = cache.insert(CachedModule { input_modified, module });
        Ok(&cached.module)
    }

    fn lock_cache(&self) -> MutexGuard<'_, Option<CachedModule>> {
        self.cache.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
