//! The prerequisites of each task besides Rust. Whether one is there, or can be installed, is known
//! at once. Missing ones are installed in parallel.

use std::path::Path;
use std::thread;

use anyhow::{Result, bail};

use super::browser::{self, Browser, Lookup};
use super::other_browsers::OtherBrowsers;
use super::rust::RustPart;
use super::system::{self, Package};
use super::tool::{Source, Tool};
use super::{Toolbox, WASM_TARGET, WINDOWS_TARGET, bindgen, catalog, draft, install};
use crate::output::prefix::PrefixedOutput;

/// The C compiler that links for [`WINDOWS_TARGET`].
pub(crate) const WINDOWS_LINKER: &str = "x86_64-w64-mingw32-gcc";

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Prerequisite {
    Rust(RustPart),
    Tool(Tool),
    /// An executable on the PATH, and the package that contains it.
    System(&'static str, Package),
    Bindgen,
    Browser,
    OtherBrowsers,
    /// A system on which Kvorum can control processes.
    Unix,
    /// A file of somebody else: its path from the repository, and its origin.
    File(String, &'static str),
}

enum Availability {
    Present,
    Installable,
    /// The user has to act, as this sentence says.
    Missing(String),
}

/// Installs what `cargo xtask serve` needs.
pub(crate) fn to_serve(root: &Path) -> Result<Toolbox> {
    meet(root, vec![target(WASM_TARGET)])
}

/// Installs what Trunk needs; only with `release` also what a release needs.
pub(crate) fn to_run_trunk(root: &Path, release: bool) -> Result<Toolbox> {
    if !bindgen::is_on_path(root)? {
        // Trunk runs it after every change.
        draft::end(&Toolbox::of(root, [].iter())?)?;
    }
    let page = if release { release_page() } else { vec![target(WASM_TARGET)] };
    meet(root, [page, trunk()].concat())
}

/// Installs what a release of the page needs.
pub(crate) fn to_build(root: &Path) -> Result<Toolbox> {
    meet(root, release_page())
}

/// Installs what packing the downloads needs: with `page` for a build of the page, and with a
/// `triple` for one of the binary.
pub fn to_release(root: &Path, page: bool, triple: Option<&str>) -> Result<Toolbox> {
    meet(root, page.then(release_page).into_iter().chain(triple.map(binary)).flatten().collect())
}

/// Installs what driving a browser through the page needs.
pub(crate) fn to_drive(root: &Path) -> Result<(Toolbox, Browser)> {
    let tools = tools([catalog::axe(), catalog::etcd(), catalog::go()]);
    let browser = vec![Prerequisite::Bindgen, Prerequisite::Browser];
    Ok((meet(root, [release_page(), tools, browser].concat())?, Browser::for_many_pages()?))
}

/// Installs what showing a real etcd needs.
pub(crate) fn to_watch_etcd(root: &Path) -> Result<Toolbox> {
    meet(root, [release_page(), tools([catalog::etcd()])].concat())
}

pub(crate) fn to_fuzz(root: &Path) -> Result<Toolbox> {
    meet(root, tools([catalog::cargo_fuzz()]))
}

/// Installs what building for Windows and running the result needs.
pub(crate) fn to_run_wine(root: &Path) -> Result<Toolbox> {
    let others =
        vec![Prerequisite::Rust(RustPart::Clippy), Prerequisite::System("wine", system::WINE)];
    meet(root, [binary(WINDOWS_TARGET), others].concat())
}

/// The target, and the tools that make a release small.
pub(crate) fn release_page() -> Vec<Prerequisite> {
    [vec![target(WASM_TARGET)], tools([catalog::wasm_opt(), catalog::esbuild()])].concat()
}

/// Rust's target, and the C compiler with which wasmtime builds its helpers for it.
fn binary(triple: &str) -> Vec<Prerequisite> {
    let compiler = match triple {
        WINDOWS_TARGET => Some(Prerequisite::System(WINDOWS_LINKER, system::MINGW)),
        _ if triple.ends_with("linux-musl") => Some(Prerequisite::System("musl-gcc", system::MUSL)),
        _ => None,
    };
    [target(triple)].into_iter().chain(compiler).collect()
}

pub(crate) fn trunk() -> Vec<Prerequisite> {
    vec![Prerequisite::Tool(catalog::trunk()), Prerequisite::Bindgen]
}

pub(crate) fn target(triple: &str) -> Prerequisite {
    Prerequisite::Rust(RustPart::Target(triple.to_owned()))
}

pub(crate) fn tools<const N: usize>(tools: [Tool; N]) -> Vec<Prerequisite> {
    tools.map(Prerequisite::Tool).into()
}

/// Installs the prerequisites of one task, or says what the user has to do.
pub(crate) fn meet(root: &Path, needs: Vec<Prerequisite>) -> Result<Toolbox> {
    let (toolbox, mut obstacles) = meet_each(root, &[needs], |_, _| {})?;
    match obstacles.pop().flatten() {
        Some(sentence) => bail!(sentence),
        None => Ok(toolbox),
    }
}

/// Installs the prerequisites of several tasks. Returns the tools, and for each task that can't run
/// the sentences that say why. `on_obstacle` gets these with the task's index as soon as they are
/// known, and nothing more is installed for that task.
pub(crate) fn meet_each(
    root: &Path,
    tasks: &[Vec<Prerequisite>],
    on_obstacle: impl Fn(usize, &str),
) -> Result<(Toolbox, Vec<Option<String>>)> {
    let mut toolbox = Toolbox::of(root, [].iter())?;
    let mut states: Vec<(&Prerequisite, Availability)> = Vec::new();
    for need in tasks.iter().flatten() {
        if states.iter().all(|(known, _)| *known != need) {
            states.push((need, need.availability(root)?));
        }
    }
    let mut obstacles = vec![None; tasks.len()];
    // Downloads come first, so that nothing is compiled for a task whose download fails.
    for compiled in [Some(false), Some(true), None] {
        for (index, needs) in tasks.iter().enumerate() {
            if obstacles[index].is_none() {
                obstacles[index] = obstacle(needs, &states);
                if let Some(sentences) = &obstacles[index] {
                    on_obstacle(index, sentences);
                }
            }
        }
        let open = || tasks.iter().zip(&obstacles).filter(|(_, obstacle)| obstacle.is_none());
        let due = states.iter_mut().filter(|(need, state)| {
            matches!(state, Availability::Installable)
                && Some(need.is_compiled()) == compiled
                && open().any(|(needs, _)| needs.contains(need))
        });
        thread::scope(|scope| {
            for (need, state) in due {
                scope.spawn(|| *state = need.install(&toolbox));
            }
        });
    }
    for (need, _) in states.iter().filter(|(_, state)| matches!(state, Availability::Present)) {
        toolbox.add(match need {
            Prerequisite::Tool(tool) => tool.folder()?,
            Prerequisite::Bindgen => bindgen::folder(&toolbox)?,
            _ => None,
        })?;
    }
    Ok((toolbox, obstacles))
}

/// The sentences of the missing ones among `needs`, each once and on its own line.
fn obstacle(needs: &[Prerequisite], states: &[(&Prerequisite, Availability)]) -> Option<String> {
    let mut sentences = Vec::new();
    for (_, state) in states.iter().filter(|(need, _)| needs.contains(need)) {
        if let Availability::Missing(sentence) = state
            && !sentences.contains(&sentence.as_str())
        {
            sentences.push(sentence.as_str());
        }
    }
    (!sentences.is_empty()).then(|| sentences.join("\n"))
}

impl Prerequisite {
    fn name(&self) -> &str {
        match self {
            Self::Rust(part) => part.name(),
            Self::Tool(tool) if tool.is_second_version() => "etcd 3.5",
            Self::Tool(tool) => tool.package,
            Self::System(_, package) => package.name,
            Self::Bindgen => "wasm-bindgen",
            Self::Browser => "browser",
            Self::OtherBrowsers => "Firefox and WebKit",
            Self::Unix => "Unix",
            Self::File(path, _) => path,
        }
    }

    fn is_compiled(&self) -> bool {
        matches!(self, Self::Bindgen | Self::Tool(Tool { source: Source::Crates(_), .. }))
    }

    fn availability(&self, root: &Path) -> Result<Availability> {
        let has = |program| which::which(program).is_ok();
        let missing = |name: &str, advice| {
            Availability::Missing(format!("Couldn't find {name}. Install it with {advice}"))
        };
        let installable_if = |can: bool, package: Package| {
            if can { Availability::Installable } else { missing(package.name, package.advice()) }
        };
        Ok(match self {
            Self::Rust(part) if part.is_there()? => Availability::Present,
            Self::Rust(_) if has("rustup") => Availability::Installable,
            Self::Rust(part) => missing(&format!("Rust's {}", part.name()), part.advice()),
            Self::Tool(tool) if tool.is_there()? => Availability::Present,
            Self::Tool(tool) => match tool.source {
                Source::Crates(_) => Availability::Installable,
                Source::CondaForge => installable_if(has("micromamba"), system::GO),
                Source::Npm | Source::NpmScript { .. } => {
                    installable_if(has("npm") || system::can_install(), system::NODE)
                }
                Source::PyPi => {
                    installable_if(has("pip3") || system::can_install(), system::PYTHON)
                }
                Source::Debian => installable_if(has("apt-get"), system::ETCD),
                Source::DebianRelease(_) if install::debian_mirror().is_some() => {
                    Availability::Installable
                }
                Source::DebianRelease(_) => Availability::Missing(
                    "This step only runs on Debian because it uses Debian's etcd 3.5 package."
                        .to_owned(),
                ),
            },
            Self::System(program, _) if has(program) => Availability::Present,
            Self::System(_, package) => installable_if(system::can_install(), *package),
            Self::Bindgen if bindgen::is_on_path(root)? => Availability::Present,
            Self::Bindgen => Availability::Installable,
            Self::Browser => match browser::lookup()? {
                Lookup::Ready(_) => Availability::Present,
                Lookup::NoDriver(_) => Availability::Installable,
                Lookup::NoBrowser => installable_if(system::can_install(), system::CHROME),
                Lookup::BadVariable(sentence) => Availability::Missing(sentence),
            },
            Self::OtherBrowsers if OtherBrowsers::find().is_some() => Availability::Present,
            Self::OtherBrowsers => installable_if(system::can_install(), system::OTHER_BROWSERS),
            Self::Unix if cfg!(unix) => Availability::Present,
            Self::Unix => Availability::Missing(
                "Kvorum can't control processes on Windows. Install WSL with `wsl --install`, and \
                 then run this command inside WSL."
                    .to_owned(),
            ),
            Self::File(path, _) if root.join(path).exists() => Availability::Present,
            Self::File(path, origin) => Availability::Missing(format!(
                "{} is missing. Download {origin} to that path.",
                root.join(path).display()
            )),
        })
    }

    /// Installs it, and returns its new state. The reasons of a failure are printed.
    fn install(&self, toolbox: &Toolbox) -> Availability {
        let log = PrefixedOutput::of(self.name());
        let (result, by_hand) = match self {
            Self::Rust(part) => (part.install(&log), Some(part.advice())),
            Self::Tool(tool) => (tool.install(&log), None),
            Self::System(_, package) => (install::debian(package, &log), Some(package.advice())),
            Self::Bindgen => (bindgen::build(toolbox, &log), None),
            Self::Browser => (browser::install(toolbox, &log), Some(system::CHROMEDRIVER.advice())),
            Self::OtherBrowsers => (install::debian(&system::OTHER_BROWSERS, &log), None),
            Self::Unix | Self::File(..) => unreachable!("they are never installable"),
        };
        let Err(error) = result else { return Availability::Present };
        log.say(&format!("{error:#}"));
        let name = if *self == Self::Browser { "the browser's driver" } else { self.name() };
        let by_hand = by_hand.map(|advice| format!(", or install it with {advice}"));
        Availability::Missing(format!(
            "Couldn't install {name}. Check your connection and try again{}",
            by_hand.as_deref().unwrap_or(".")
        ))
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use super::*;

    #[test]
    fn a_missing_prerequisite_costs_only_its_own_task_and_nothing_is_installed_for_that() {
        let root = crate::repository().unwrap();
        let [there, absent] =
            ["Cargo.toml", "absent"].map(|path| Prerequisite::File(path.to_owned(), "that file"));
        // An attempt to install it would leave a lock file.
        let unknown = Prerequisite::Tool(Tool {
            version: "none".to_owned(),
            program: "none",
            ..catalog::trunk()
        });
        let tasks = [vec![there.clone()], vec![unknown, there, absent], Vec::new()];
        let reported = RefCell::new(Vec::new());
        let (_, obstacles) =
            meet_each(&root, &tasks, |index, _| reported.borrow_mut().push(index)).unwrap();
        assert_eq!(
            obstacles,
            [
                None,
                Some(format!(
                    "{} is missing. Download that file to that path.",
                    root.join("absent").display()
                )),
                None
            ]
        );
        assert_eq!(reported.into_inner(), [1]);
        assert!(!crate::tools::tool::cache().unwrap().join(".trunk-none.lock").exists());
    }
}
