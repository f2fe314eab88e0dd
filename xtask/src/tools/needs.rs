//! The needs of each chore beside Rust. Missing ones are installed in parallel, since compilation
//! and downloads leave room for each other.

use std::path::Path;
use std::thread;

use anyhow::{Result, bail};

use crate::test::step::Step;
use crate::times;
use crate::tools::browser::Browser;
use crate::tools::engines::Engines;
use crate::tools::install;
use crate::tools::{
    Tool, Toolbox, WASM_TARGET, axe, cache, cargo_deny, cargo_fuzz, esbuild, etcd, etcdctl,
    geckodriver, has_target, page_tools, wasm_opt,
};
use crate::voice::Voice;
use crate::windows;

enum Need {
    /// The standard library for WebAssembly.
    WasmTarget,
    /// The standard library for Windows, which is all that [`windows::check`] needs.
    WindowsTarget,
    Tool(Tool),
    Browser,
    Engines,
    /// A program on the PATH that runs example nodes, and its Debian package.
    Interpreter(&'static str, &'static str),
    /// Another program on the PATH, and its Debian packages.
    Debian(&'static str, &'static [&'static str]),
}

const INTERPRETERS: [Need; 2] =
    [Need::Interpreter("python3", "python3"), Need::Interpreter("node", "nodejs")];

/// Installs what `cargo xtask serve` needs; only with `release` also what a release needs.
pub(crate) fn to_serve(root: &Path, release: bool) -> Result<Toolbox> {
    let mut needs = page(root)?;
    if release {
        needs.extend(to_shrink());
    }
    meet(root, &needs)
}

/// Installs what a release of the page needs.
pub(crate) fn to_build(root: &Path) -> Result<Toolbox> {
    to_serve(root, true)
}

/// Installs what driving a browser through the page needs.
pub(crate) fn to_drive(root: &Path) -> Result<(Toolbox, Browser)> {
    let mut needs = page(root)?;
    needs.extend(to_shrink().into_iter().chain([Need::Tool(etcd()), Need::Browser]));
    Ok((meet(root, &needs)?, Browser::found()?))
}

/// Installs what these steps of the tests need.
pub(crate) fn to_test(root: &Path, steps: impl Iterator<Item = Step>) -> Result<Toolbox> {
    let mut needs: Vec<Need> = Vec::new();
    for step in steps {
        let of_step: Vec<Need> = match step {
            Step::Fmt | Step::Clippy | Step::Chores => Vec::new(),
            Step::Native => INTERPRETERS.into(),
            Step::Deny => tools([cargo_deny()]).into(),
            Step::Etcd => tools([etcd()]).into(),
            Step::Page => page(root)?.into_iter().chain(to_shrink()).collect(),
            Step::Wasm => page(root)?.into_iter().chain([Need::Browser]).collect(),
            // Its tests also serve a page that they build, and pack a release.
            Step::EndToEnd => {
                let page = page(root)?.into_iter().chain(to_shrink()).chain(INTERPRETERS);
                page.chain(tools([axe(), etcd(), etcdctl()])).chain([Need::Browser]).collect()
            }
            Step::Engines => tools([geckodriver()]).into_iter().chain([Need::Engines]).collect(),
        };
        for need in of_step {
            if needs.iter().all(|other| other.name() != need.name()) {
                needs.push(need);
            }
        }
    }
    meet(root, &needs)
}

/// Installs what showing a real etcd needs.
pub(crate) fn to_watch_etcd(root: &Path) -> Result<Toolbox> {
    let mut needs = page(root)?;
    needs.extend(to_shrink().into_iter().chain([Need::Tool(etcd())]));
    meet(root, &needs)
}

pub(crate) fn to_fuzz(root: &Path) -> Result<Toolbox> {
    meet(root, &[Need::Tool(cargo_fuzz())])
}

/// Installs what building for Windows and running the result needs.
pub(crate) fn to_run_wine(root: &Path) -> Result<Toolbox> {
    let linker = Need::Debian(windows::LINKER, &["gcc-mingw-w64-x86-64-win32"]);
    meet(root, &[Need::WindowsTarget, linker, Need::Debian("wine", &["wine", "wine64"])])
}

fn page(root: &Path) -> Result<Vec<Need>> {
    Ok([Need::WasmTarget].into_iter().chain(page_tools(root)?.map(Need::Tool)).collect())
}

/// What makes a release small.
fn to_shrink() -> [Need; 2] {
    tools([wasm_opt(), esbuild()])
}

fn tools<const N: usize>(tools: [Tool; N]) -> [Need; N] {
    tools.map(Need::Tool)
}

/// Installs what is missing, and returns a toolbox with all tools.
fn meet(root: &Path, needs: &[Need]) -> Result<Toolbox> {
    let mut missing = Vec::new();
    for need in needs {
        if !need.is_met()? {
            missing.push(need);
        }
    }
    if !missing.is_empty() {
        let tools = |need: &&Need| matches!(need, Need::Tool(_));
        let is_whole =
            missing.iter().copied().filter(tools).count() == needs.iter().filter(tools).count();
        let seconds = times::of(|| side_by_side(&missing))?;
        // The duration is only comparable if everything that the tests need had to be installed.
        let browsers = needs.iter().filter(|need| matches!(need, Need::Browser | Need::Engines));
        if is_whole && browsers.count() == 2 {
            times::note(&cache()?, "tools_install_s", seconds)?;
        }
    }
    let tools = needs.iter().filter_map(|need| match need {
        Need::Tool(tool) => Some(tool),
        _ => None,
    });
    Toolbox::of(root, tools)
}

/// Installs in parallel. A failure is reported at once, and the other installs are finished, so
/// that they need not be repeated.
fn side_by_side(missing: &[&Need]) -> Result<()> {
    let failed: Vec<&str> = thread::scope(|scope| {
        let works: Vec<_> = missing.iter().map(|need| scope.spawn(|| install(need))).collect();
        let done = missing.iter().zip(works);
        done.filter_map(|(need, work)| (!work.join().unwrap_or(false)).then(|| need.name()))
            .collect()
    });
    if !failed.is_empty() {
        bail!("Could not install {}. The reasons are above.", failed.join(", "));
    }
    Ok(())
}

/// Installs a need. Returns whether that succeeded.
fn install(need: &Need) -> bool {
    let voice = Voice::of(need.name());
    let result = match need {
        Need::WasmTarget => install::wasm_target(&voice),
        Need::WindowsTarget => install::target(windows::TARGET, &voice),
        Need::Debian(program, packages) => install::debian(packages, program, &voice),
        Need::Tool(tool) => tool.install(&voice),
        Need::Browser => Browser::install(&voice),
        Need::Engines => Engines::install(&voice),
        Need::Interpreter(program, package) => install::debian(&[package], program, &voice),
    };
    match &result {
        Ok(()) => voice.say("there"),
        Err(error) => {
            let reasons: Vec<_> = error.chain().map(ToString::to_string).collect();
            voice.say(&format!("error: {}", reasons.join("\n  because: ")));
        }
    }
    result.is_ok()
}

impl Need {
    fn name(&self) -> &str {
        match self {
            Self::WasmTarget => "Rust for WebAssembly",
            Self::WindowsTarget => "Rust for Windows",
            Self::Tool(tool) => tool.package,
            Self::Browser => "Chromium",
            Self::Engines => "Firefox and WebKit",
            Self::Interpreter(program, _) | Self::Debian(program, _) => program,
        }
    }

    fn is_met(&self) -> Result<bool> {
        match self {
            Self::WasmTarget => has_target(WASM_TARGET),
            Self::WindowsTarget => has_target(windows::TARGET),
            Self::Tool(tool) => tool.is_there(),
            Self::Browser => Ok(Browser::find().is_some()),
            Self::Engines => Ok(Engines::find().is_some()),
            Self::Interpreter(program, _) | Self::Debian(program, _) => {
                Ok(which::which(program).is_ok())
            }
        }
    }
}
