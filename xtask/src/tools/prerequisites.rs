//! The prerequisites of each task besides Rust. Missing ones are installed in parallel, since compiling and downloading
//! overlap well.

use std::path::Path;
use std::thread;

use anyhow::{Result, bail};

use crate::output_prefix::PrefixedOutput;
use crate::test::step::Step;
use crate::times;
use crate::tools::browser::Browser;
use crate::tools::other_browsers::OtherBrowsers;
use crate::tools::{
    Tool, Toolbox, WASM_TARGET, axe, cache, cargo_deny, cargo_fuzz, esbuild, etcd, etcd_3_5,
    etcdctl, geckodriver, go, has_target, install, linters, trunk, wasm_bindgen, wasm_opt,
};

enum Prerequisite {
    /// The standard library for WebAssembly.
    WasmTarget,
    /// The standard library for Windows, which is all that [`windows::check`] needs.
    WindowsTarget,
    Tool(Tool),
    Browser,
    Engines,
    /// An executable on the PATH, and its Debian packages.
    Debian(&'static str, &'static [&'static str]),
}

/// The interpreters that run the example nodes.
const INTERPRETERS: [Prerequisite; 2] =
    [Prerequisite::Debian("python3", &["python3"]), Prerequisite::Debian("node", &["nodejs"])];

/// Installs what `cargo xtask serve` needs.
pub(crate) fn to_serve(root: &Path) -> Result<Toolbox> {
    meet(root, &[Prerequisite::WasmTarget])
}

/// Installs what Trunk needs; only with `release` also what a release needs.
pub(crate) fn to_run_trunk(root: &Path, release: bool) -> Result<Toolbox> {
    let mut needs = if release { release_page() } else { vec![Prerequisite::WasmTarget] };
    needs.extend(tools([trunk(), wasm_bindgen(root)?]));
    meet(root, &needs)
}

/// Installs what a release of the page needs.
pub(crate) fn to_build(root: &Path) -> Result<Toolbox> {
    meet(root, &release_page())
}

/// Installs what driving a browser through the page needs.
pub(crate) fn to_drive(root: &Path) -> Result<(Toolbox, Browser)> {
    let mut needs = release_page();
    needs.extend(
        tools([wasm_bindgen(root)?, axe(), etcd(), go()])
            .into_iter()
            .chain([Prerequisite::Browser]),
    );
    Ok((meet(root, &needs)?, Browser::found()?))
}

/// Installs what these steps of the tests need.
pub(crate) fn to_test(root: &Path, steps: impl Iterator<Item = Step>) -> Result<Toolbox> {
    let mut needs: Vec<Prerequisite> = Vec::new();
    for step in steps {
        let of_step: Vec<Prerequisite> = match step {
            Step::Fmt | Step::Chores => Vec::new(),
            Step::Linters => INTERPRETERS.into_iter().chain(tools(linters())).collect(),
            Step::Clippy => tools([go()]).into(),
            Step::Native => INTERPRETERS.into_iter().chain(tools([go()])).collect(),
            Step::Deny => tools([cargo_deny()]).into(),
            Step::Etcd => [etcd()].into_iter().chain(etcd_3_5()).map(Prerequisite::Tool).collect(),
            Step::Windows => vec![Prerequisite::WindowsTarget],
            Step::Page => release_page(),
            Step::Wasm => vec![
                Prerequisite::WasmTarget,
                Prerequisite::Tool(wasm_bindgen(root)?),
                Prerequisite::Browser,
            ],
            // These tests also serve the page, with and without Trunk, and pack a release.
            Step::EndToEnd => {
                let tools = tools([trunk(), wasm_bindgen(root)?, axe(), etcd(), etcdctl(), go()]);
                let page = release_page().into_iter().chain(INTERPRETERS);
                page.chain(tools).chain([Prerequisite::Browser]).collect()
            }
            Step::Engines => {
                tools([geckodriver(), go()]).into_iter().chain([Prerequisite::Engines]).collect()
            }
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
    let mut needs = release_page();
    needs.push(Prerequisite::Tool(etcd()));
    meet(root, &needs)
}

pub(crate) fn to_fuzz(root: &Path) -> Result<Toolbox> {
    meet(root, &[Prerequisite::Tool(cargo_fuzz())])
}

/// Installs what building for Windows and running the result needs.
pub(crate) fn to_run_wine(root: &Path) -> Result<Toolbox> {
    let linker = Prerequisite::Debian(super::WINDOWS_LINKER, &["gcc-mingw-w64-x86-64-win32"]);
    meet(
        root,
        &[Prerequisite::WindowsTarget, linker, Prerequisite::Debian("wine", &["wine", "wine64"])],
    )
}

/// The target, and the tools that make a release small.
fn release_page() -> Vec<Prerequisite> {
    vec![Prerequisite::WasmTarget, Prerequisite::Tool(wasm_opt()), Prerequisite::Tool(esbuild())]
}

fn tools<const N: usize>(tools: [Tool; N]) -> [Prerequisite; N] {
    tools.map(Prerequisite::Tool)
}

/// Installs the missing prerequisites, and returns a toolbox with all tools.
fn meet(root: &Path, needs: &[Prerequisite]) -> Result<Toolbox> {
    let mut missing = Vec::new();
    for need in needs {
        if !need.is_met()? {
            missing.push(need);
        }
    }
    if !missing.is_empty() {
        let tools = |need: &&Prerequisite| matches!(need, Prerequisite::Tool(_));
        let is_whole =
            missing.iter().copied().filter(tools).count() == needs.iter().filter(tools).count();
        let seconds = times::of(|| side_by_side(&missing))?;
        // The duration is only comparable if everything that the tests need had to be installed.
        let browsers = needs
            .iter()
            .filter(|need| matches!(need, Prerequisite::Browser | Prerequisite::Engines));
        if is_whole && browsers.count() == 2 {
            times::note(&cache()?, "tools_install_s", seconds)?;
        }
    }
    let tools = needs.iter().filter_map(|need| match need {
        Prerequisite::Tool(tool) => Some(tool),
        _ => None,
    });
    Toolbox::of(root, tools)
}

/// Installs in parallel. A failure is reported at once, and the other installs are finished, so
/// that they need not be repeated.
fn side_by_side(missing: &[&Prerequisite]) -> Result<()> {
    let failed: Vec<&str> = thread::scope(|scope| {
        let works: Vec<_> = missing.iter().map(|need| scope.spawn(|| install(need))).collect();
        let done = missing.iter().zip(works);
        done.filter_map(|(need, work)| (!work.join().unwrap_or(false)).then(|| need.name()))
            .collect()
    });
    if !failed.is_empty() {
        bail!(
            "Could not install {}. Do what the lines above say; if a download failed, check the network. Then run the same \
            command again: it continues where it stopped.",
            failed.join(", ")
        );
    }
    Ok(())
}

/// Installs a need. Returns whether that succeeded.
fn install(need: &Prerequisite) -> bool {
    let log = PrefixedOutput::of(need.name());
    let result = match need {
        Prerequisite::WasmTarget => install::target(WASM_TARGET, &log),
        Prerequisite::WindowsTarget => install::target(super::WINDOWS_TARGET, &log),
        Prerequisite::Debian(program, packages) => install::debian(packages, program, &log),
        Prerequisite::Tool(tool) => tool.install(&log),
        Prerequisite::Browser => Browser::install(&log),
        Prerequisite::Engines => OtherBrowsers::install(&log),
    };
    match &result {
        Ok(()) => log.say("there"),
        Err(error) => {
            let reasons: Vec<_> = error.chain().map(ToString::to_string).collect();
            log.say(&format!("error: {}", reasons.join("\n  because: ")));
        }
    }
    result.is_ok()
}

impl Prerequisite {
    fn name(&self) -> &str {
        match self {
            Self::WasmTarget => "Rust for WebAssembly",
            Self::WindowsTarget => "Rust for Windows",
            Self::Tool(tool) if tool.is_second_version() => "etcd 3.5",
            Self::Tool(tool) => tool.package,
            Self::Browser => "Chromium",
            Self::Engines => "Firefox and WebKit",
            Self::Debian(program, _) => program,
        }
    }

    fn is_met(&self) -> Result<bool> {
        match self {
            Self::WasmTarget => has_target(WASM_TARGET),
            Self::WindowsTarget => has_target(super::WINDOWS_TARGET),
            Self::Tool(tool) => tool.is_there(),
            Self::Browser => Ok(Browser::find().is_some()),
            Self::Engines => Ok(OtherBrowsers::find().is_some()),
            Self::Debian(program, _) => Ok(which::which(program).is_ok()),
        }
    }
}
