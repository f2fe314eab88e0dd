//! Lists what each task needs besides Rust, and installs whatever is missing.
//!
//! Every prerequisite is checked before anything is installed, so the user finds out right away if
//! a task can't run. The missing ones are then installed in parallel.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread;

use anyhow::{Result, bail};

use super::browser::{self, Browser, Lookup};
use super::install::{debian_mirror, install_system_package};
use super::other_browsers::OtherBrowsers;
use super::rust::ToolchainComponent;
use super::system::{self, Package};
use super::tool::{Source, Tool};
use super::{Toolbox, WASM_TARGET, WINDOWS_TARGET, bindgen, catalog, draft, output_words};
use crate::output::prefix::PrefixedOutput;

/// The C compiler that links for [`WINDOWS_TARGET`].
pub(crate) const WINDOWS_LINKER: &str = "x86_64-w64-mingw32-gcc";

/// Something that a task needs before it can run.
#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Prerequisite {
    Rust(ToolchainComponent),
    Tool(Tool),
    /// An executable that must be on the `PATH`, and the system package that provides it.
    System(&'static str, Package),
    Bindgen,
    Browser,
    OtherBrowsers,
    /// The font that the layout tests and the screenshots expect on Linux.
    Font,
    /// A system on which Kvorum can control processes.
    Unix,
    /// A third-party file that the user has to download from `origin`. `path` is the value of
    /// `variable`, and is relative to the repository.
    File {
        variable: &'static str,
        path: Option<String>,
        origin: &'static str,
    },
}

enum Availability {
    Present,
    Installable,
    /// Kvorum can't install it, or has tried and failed. The message tells the user what to do.
    Missing(String),
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum InstallMethod {
    Download,
    Compile,
}

struct Status<'a> {
    prerequisite: &'a Prerequisite,
    availability: Availability,
}

/// Installs what `cargo xtask serve` needs.
pub(crate) fn install_for_serve(root: &Path) -> Result<Toolbox> {
    install_for_task(root, vec![rust_target(WASM_TARGET)])
}

/// Installs what Trunk needs to make a development build or a release build of the app.
pub(crate) fn install_for_trunk(root: &Path, is_release: bool) -> Result<Toolbox> {
    if !bindgen::is_on_path(root)? {
        // Trunk runs wasm-bindgen after every change, so a draft build of it would be too slow.
        draft::disable(&Toolbox::without_tools(root))?;
    }

    let app_needs = if is_release { for_release_build() } else { vec![rust_target(WASM_TARGET)] };
    install_for_task(root, [app_needs, for_trunk()].concat())
}

/// Installs what a release build of the app needs.
pub(crate) fn install_for_build(root: &Path) -> Result<Toolbox> {
    install_for_task(root, for_release_build())
}

/// Installs what `cargo xtask release` needs. It may have to build the app, the `kvorum` binary for
/// a target `triple`, or both.
pub fn install_for_release(root: &Path, builds_app: bool, triple: Option<&str>) -> Result<Toolbox> {
    let mut needs = Vec::new();
    if builds_app {
        needs.extend(for_release_build());
    }
    if let Some(triple) = triple {
        needs.extend(for_binary(triple));
    }
    install_for_task(root, needs)
}

/// Installs what it takes to automate a release build of the app in a browser, and returns the
/// browser along with the tools.
pub(crate) fn install_for_browser_automation(root: &Path) -> Result<(Toolbox, Browser)> {
    let mut needs = for_release_build();
    needs.extend(tools([catalog::axe(), catalog::etcd(), catalog::go()]));
    needs.extend([Prerequisite::Bindgen, Prerequisite::Browser, Prerequisite::Font]);

    let toolbox = install_for_task(root, needs)?;
    Ok((toolbox, Browser::for_many_pages()?))
}

/// Installs what `cargo xtask etcd` needs.
pub(crate) fn install_for_etcd(root: &Path) -> Result<Toolbox> {
    install_for_task(root, [for_release_build(), tools([catalog::etcd()])].concat())
}

pub(crate) fn install_for_fuzzing(root: &Path) -> Result<Toolbox> {
    install_for_task(root, tools([catalog::cargo_fuzz()]))
}

/// Installs what it takes to lint and build Kvorum for Windows, and to run it under Wine.
pub(crate) fn install_for_wine(root: &Path) -> Result<Toolbox> {
    let mut needs = for_binary(WINDOWS_TARGET);
    needs.push(Prerequisite::Rust(ToolchainComponent::Clippy));
    needs.push(Prerequisite::System("wine", system::WINE));
    install_for_task(root, needs)
}

/// Lists what a release build of the app needs: the WebAssembly target and the tools that shrink
/// the download.
pub(crate) fn for_release_build() -> Vec<Prerequisite> {
    [vec![rust_target(WASM_TARGET)], tools([catalog::wasm_opt(), catalog::esbuild()])].concat()
}

/// Lists what it takes to build the `kvorum` binary for `triple`. Some targets need their own C
/// compiler, because Wasmtime includes some C code.
fn for_binary(triple: &str) -> Vec<Prerequisite> {
    let mut needs = vec![rust_target(triple)];
    if triple == WINDOWS_TARGET {
        needs.push(Prerequisite::System(WINDOWS_LINKER, system::MINGW));
    } else if triple.ends_with("linux-musl") {
        needs.push(Prerequisite::System("musl-gcc", system::MUSL));
    }
    needs
}

/// Lists Trunk and wasm-bindgen, which Trunk runs.
pub(crate) fn for_trunk() -> Vec<Prerequisite> {
    vec![Prerequisite::Tool(catalog::trunk()), Prerequisite::Bindgen]
}

pub(crate) fn rust_target(triple: &str) -> Prerequisite {
    Prerequisite::Rust(ToolchainComponent::Target(triple.to_owned()))
}

pub(crate) fn tools<const N: usize>(tools: [Tool; N]) -> Vec<Prerequisite> {
    tools.map(Prerequisite::Tool).into()
}

/// Installs the prerequisites of one task. If that fails, the error tells the user what to do.
pub(crate) fn install_for_task(root: &Path, needs: Vec<Prerequisite>) -> Result<Toolbox> {
    let (toolbox, mut obstacles) = install_for_tasks(root, &[needs], |_, _| {})?;
    match obstacles.pop().flatten() {
        Some(message) => bail!(message),
        None => Ok(toolbox),
    }
}

/// Installs the prerequisites of several tasks. Returns the tools, along with each task's obstacle,
/// which is a message that explains why the task can't run, or `None` if it can.
///
/// As soon as a task turns out to be blocked, this calls `on_obstacle` with the task's index and
/// the message, and stops installing anything for that task.
pub(crate) fn install_for_tasks(
    root: &Path,
    tasks: &[Vec<Prerequisite>],
    on_obstacle: impl Fn(usize, &str),
) -> Result<(Toolbox, Vec<Option<String>>)> {
    let mut toolbox = Toolbox::without_tools(root);
    let mut statuses = check_availability(root, tasks)?;
    let mut obstacles: Vec<Option<String>> = vec![None; tasks.len()];
    record_obstacles(tasks, &statuses, &mut obstacles, &on_obstacle);

    // Downloads come first, so that nothing is compiled for a task whose download fails.
    for method in [InstallMethod::Download, InstallMethod::Compile] {
        let should_install = |prerequisite: &Prerequisite| {
            let is_needed = tasks
                .iter()
                .zip(&obstacles)
                .any(|(needs, obstacle)| obstacle.is_none() && needs.contains(prerequisite));
            is_needed && prerequisite.install_method() == method
        };
        install_in_parallel(&toolbox, &mut statuses, should_install);
        record_obstacles(tasks, &statuses, &mut obstacles, &on_obstacle);
    }

    for status in &statuses {
        if matches!(status.availability, Availability::Present) {
            let folder = status.prerequisite.folder_for_path(&toolbox)?;
            toolbox.prepend_to_path(folder)?;
        }
    }
    Ok((toolbox, obstacles))
}

/// Checks each prerequisite once, even if several tasks need it.
fn check_availability<'a>(root: &Path, tasks: &'a [Vec<Prerequisite>]) -> Result<Vec<Status<'a>>> {
    let mut statuses: Vec<Status<'a>> = Vec::new();
    for prerequisite in tasks.iter().flatten() {
        let is_checked = statuses.iter().any(|status| status.prerequisite == prerequisite);
        if !is_checked {
            statuses.push(Status { prerequisite, availability: prerequisite.availability(root)? });
        }
    }
    Ok(statuses)
}

/// Installs the installable prerequisites that `should_install` selects, each on its own thread,
/// and updates their availability.
fn install_in_parallel(
    toolbox: &Toolbox,
    statuses: &mut [Status<'_>],
    should_install: impl Fn(&Prerequisite) -> bool,
) {
    thread::scope(|scope| {
        for status in statuses {
            let is_installable = matches!(status.availability, Availability::Installable);
            if is_installable && should_install(status.prerequisite) {
                scope.spawn(move || status.availability = status.prerequisite.install(toolbox));
            }
        }
    });
}

/// Records and reports the obstacle for each task that has become blocked since the last call.
fn record_obstacles(
    tasks: &[Vec<Prerequisite>],
    statuses: &[Status<'_>],
    obstacles: &mut [Option<String>],
    on_obstacle: impl Fn(usize, &str),
) {
    for (index, needs) in tasks.iter().enumerate() {
        if obstacles[index].is_none()
            && let Some(message) = describe_missing(needs, statuses)
        {
            on_obstacle(index, &message);
            obstacles[index] = Some(message);
        }
    }
}

/// Explains which of `needs` are missing, one per line, or returns `None` if none are.
fn describe_missing(needs: &[Prerequisite], statuses: &[Status<'_>]) -> Option<String> {
    let mut messages = Vec::new();
    for status in statuses.iter().filter(|status| needs.contains(status.prerequisite)) {
        // Several tools can have the same message, for example if they all need npm.
        if let Availability::Missing(message) = &status.availability
            && !messages.contains(&message.as_str())
        {
            messages.push(message.as_str());
        }
    }
    if messages.is_empty() { None } else { Some(messages.join("\n")) }
}

impl Prerequisite {
    fn name(&self) -> &str {
        match self {
            Self::Rust(part) => part.name(),
            Self::Tool(tool) => tool.package,
            Self::System(_, package) => package.name,
            Self::Bindgen => "wasm-bindgen",
            Self::Browser => "browser",
            Self::OtherBrowsers => "Firefox and WebKit",
            Self::Font => system::LIBERATION_SANS.name,
            Self::Unix => "Unix",
            Self::File { variable, .. } => variable,
        }
    }

    fn install_method(&self) -> InstallMethod {
        match self {
            Self::Bindgen | Self::Tool(Tool { source: Source::CratesIo(_), .. }) => {
                InstallMethod::Compile
            }
            _ => InstallMethod::Download,
        }
    }

    /// Returns the folder that has to be added to the `PATH` for this prerequisite, if any.
    fn folder_for_path(&self, toolbox: &Toolbox) -> Result<Option<PathBuf>> {
        match self {
            Self::Tool(tool) => tool.folder_for_path(),
            Self::Bindgen => bindgen::folder_for_path(toolbox),
            _ => Ok(None),
        }
    }

    /// Checks whether this prerequisite is present, and if it isn't, whether Kvorum can install it.
    fn availability(&self, root: &Path) -> Result<Availability> {
        Ok(match self {
            Self::Rust(part) if part.is_installed()? => Availability::Present,
            Self::Rust(_) if is_on_path("rustup") => Availability::Installable,
            Self::Rust(part) => missing(&format!("Rust's {}", part.name()), &part.install_advice()),

            Self::Tool(tool) if tool.is_installed()? => Availability::Present,
            Self::Tool(tool) => availability_from(tool.source),

            Self::System(program, _) if is_on_path(program) => Availability::Present,
            Self::System(_, package) => from_system(package),

            Self::Bindgen if bindgen::is_on_path(root)? => Availability::Present,
            Self::Bindgen => Availability::Installable,

            Self::Browser => match browser::find_browser_and_driver()? {
                Lookup::Ready(_) => Availability::Present,
                Lookup::NoDriver(_) => Availability::Installable,
                Lookup::NoBrowser => from_system(&system::CHROME),
                Lookup::BadVariable(message) => Availability::Missing(message),
            },

            Self::OtherBrowsers if OtherBrowsers::find().is_some() => Availability::Present,
            Self::OtherBrowsers => from_system(&system::OTHER_BROWSERS),

            Self::Font if !cfg!(target_os = "linux") || has_font(system::LIBERATION_SANS.name) => {
                Availability::Present
            }
            Self::Font => from_system(&system::LIBERATION_SANS),

            Self::Unix if cfg!(unix) => Availability::Present,
            Self::Unix => Availability::Missing(
                "Kvorum can't control processes on Windows. Install WSL with `wsl --install`, and \
                 then run this command inside WSL."
                    .to_owned(),
            ),

            Self::File { path: Some(path), .. } if root.join(path).exists() => {
                Availability::Present
            }
            Self::File { variable, origin, .. } => {
                Availability::Missing(format!("Download {origin}, and set {variable} to its path."))
            }
        })
    }

    /// Installs this prerequisite and returns its new availability. If the installation fails, this
    /// prints the error, and the result tells the user what to try next.
    fn install(&self, toolbox: &Toolbox) -> Availability {
        let log = PrefixedOutput::new(self.name());
        let result = match self {
            Self::Rust(part) => part.install(&log),
            Self::Tool(tool) => tool.install(&log),
            Self::System(_, package) => install_system_package(package, &log),
            Self::Bindgen => bindgen::build(toolbox, &log),
            Self::Browser => browser::install(toolbox, &log),
            Self::OtherBrowsers => install_system_package(&system::OTHER_BROWSERS, &log),
            Self::Font => install_system_package(&system::LIBERATION_SANS, &log),
            Self::Unix | Self::File { .. } => unreachable!("they are never installable"),
        };

        let Err(error) = result else { return Availability::Present };
        log.print(&format!("{error:#}"));
        Availability::Missing(self.install_failure_message())
    }

    /// Suggests trying again, and also installing the prerequisite by hand if we know how.
    fn install_failure_message(&self) -> String {
        let name = if *self == Self::Browser { "the browser's driver" } else { self.name() };
        let message = format!("Couldn't install {name}. Check your connection and try again");
        let advice = match self {
            Self::Rust(part) => part.install_advice(),
            Self::System(_, package) => package.install_advice(),
            Self::Browser => system::CHROMEDRIVER.install_advice(),
            Self::Font => system::LIBERATION_SANS.install_advice(),
            _ => return format!("{message}."),
        };
        format!("{message}, or install it with {advice}")
    }
}

/// Whether fontconfig knows this font family.
fn has_font(family: &str) -> bool {
    !output_words(Command::new("fc-list").arg(family)).is_empty()
}

/// Checks whether this system can install a tool from `source`. If it can't, the advice is about
/// Go for conda-forge and about etcd for Debian, because no other tools come from those sources.
fn availability_from(source: Source) -> Availability {
    match source {
        Source::CratesIo(_) => Availability::Installable,
        Source::CondaForge => installable_if(is_on_path("micromamba"), &system::GO),
        Source::Npm | Source::NpmScript { .. } => installable_if(is_on_path("npm"), &system::NODE),
        Source::PyPi => {
            installable_if(is_on_path("pip3") || system::PYTHON.is_installable(), &system::PYTHON)
        }
        Source::Debian => installable_if(is_on_path("apt-get"), &system::ETCD),
        Source::DebianRelease(_) if debian_mirror().is_some() => Availability::Installable,
        Source::DebianRelease(_) => Availability::Missing(
            "This step only runs on Debian because it uses Debian's etcd 3.5 package.".to_owned(),
        ),
    }
}

fn from_system(package: &Package) -> Availability {
    installable_if(package.is_installable(), package)
}

fn installable_if(can_install: bool, package: &Package) -> Availability {
    if can_install {
        Availability::Installable
    } else {
        missing(package.name, &package.install_advice())
    }
}

fn missing(name: &str, install_advice: &str) -> Availability {
    Availability::Missing(format!("Couldn't find {name}. Install it with {install_advice}"))
}

fn is_on_path(program: &str) -> bool {
    which::which(program).is_ok()
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use super::*;

    #[test]
    fn a_missing_file_blocks_only_its_own_task_and_that_tasks_tools_are_not_installed() {
        let root = crate::repository().unwrap();
        let file = |path: &str| Prerequisite::File {
            variable: "FILE",
            path: Some(path.to_owned()),
            origin: "that file",
        };
        let existing_file = file("Cargo.toml");
        let missing_file = file("absent");
        let tool = Prerequisite::Tool(Tool {
            version: "none".to_owned(),
            program: "none",
            ..catalog::trunk()
        });
        let tasks =
            [vec![existing_file.clone()], vec![tool, existing_file, missing_file], Vec::new()];

        let blocked_tasks = RefCell::new(Vec::new());
        let (_, obstacles) =
            install_for_tasks(&root, &tasks, |index, _| blocked_tasks.borrow_mut().push(index))
                .unwrap();

        let obstacle = "Download that file, and set FILE to its path.".to_owned();
        assert_eq!(obstacles, [None, Some(obstacle), None]);
        assert_eq!(blocked_tasks.into_inner(), [1]);

        // An attempt to install the tool would have left a lock file.
        assert!(!crate::tools::tool::cache_root().unwrap().join(".trunk-none.lock").exists());
    }
}
