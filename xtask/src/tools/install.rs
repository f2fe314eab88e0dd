//! Installing missing tools. A tool is built in a temporary folder and moved to its place when it
//! is complete, so an interrupted install never counts. Cargo's build folder stays until then, so
//! the next attempt continues from there.
//!
//! Tools are compiled with settings for a fast build, and not for fast execution.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::path::Path;
use std::process::Command;
use std::sync::{Mutex, PoisonError};

use anyhow::{Context, Result};

use crate::output::prefix::{PrefixedOutput, Verbosity};
use crate::tools::output;
use crate::tools::system::{self, Package, is_root};
use crate::tools::tool::{Recipe, Source, Tool};

/// Installs a tool into `home`.
pub(crate) fn tool(tool: &Tool, home: &Path, log: &PrefixedOutput) -> Result<()> {
    let Tool { package, version, program, source, .. } = tool;
    let beside = |kind: &str| home.with_file_name(format!(".{package}-{version}.{kind}"));
    let (unfinished, build) = (beside("unfinished"), beside("build"));
    let _lock = lock(&beside("lock"))?;
    if tool.is_in(home) {
        // Another command has installed it meanwhile.
        return Ok(());
    }
    remove(&unfinished)?;
    fs::create_dir_all(&unfinished)
        .with_context(|| format!("Couldn't create {}.", unfinished.display()))?;
    let installed = match source {
        Source::Crates(recipe) => {
            log.say(&format!("installing {version} ({}, first run only)", recipe.minutes));
            from_crates(package, version, *recipe, (&unfinished, &build), log)
        }
        Source::CondaForge => {
            log.say(&format!("installing {version} from conda-forge (first run only)"));
            from_conda_forge(package, version, &unfinished, log)
        }
        Source::Npm | Source::NpmScript { .. } => {
            log.say(&format!("installing {version} from npm to get {program} (first run only)"));
            from_npm(package, version, &unfinished, log)
        }
        Source::PyPi => {
            log.say(&format!("installing {version} from PyPI (first run only)"));
            from_pypi(package, version, &unfinished, log)
        }
        Source::Debian => {
            log.say(&format!("downloading {program} from Debian (first run only)"));
            from_debian(package, &[], &unfinished, log)
        }
        Source::DebianRelease(release) => {
            log.say(&format!("downloading {program} from Debian {release} (first run only)"));
            from_debian_release(package, release, (&unfinished, &build), log)
        }
    };
    installed.with_context(|| format!("Couldn't install {package} {version}."))?;
    remove(home)?;
    fs::rename(&unfinished, home)
        .with_context(|| format!("Couldn't move the installed tool to {}.", home.display()))?;
    remove(&build)
}

/// Waits until no other process holds this file. The lock ends with the returned handle, or with
/// the process.
fn lock(file: &Path) -> Result<File> {
    let folder = file.parent().context("Couldn't determine the tool cache folder.")?;
    let lock = fs::create_dir_all(folder).and_then(|()| File::create(file)).with_context(|| {
        format!("Couldn't write to {}. Set KVORUM_TOOLS to a writable folder.", folder.display())
    })?;
    lock.lock().with_context(|| format!("Couldn't lock {}.", file.display()))?;
    Ok(lock)
}

fn remove(folder: &Path) -> Result<()> {
    if !folder.exists() {
        return Ok(());
    }
    fs::remove_dir_all(folder).with_context(|| format!("Couldn't remove {}.", folder.display()))
}

/// Installs a package of the system. The caller has asked [`system::can_install`].
pub(super) fn debian(package: &Package, log: &PrefixedOutput) -> Result<()> {
    let names = package.apt_names(&system::os_release());
    log.say(&format!("installing {} with apt (first run only)", names.join(" ")));
    let words = [vec!["install", "--yes", "--no-install-recommends"], names].concat();
    apt(log, &[], &words, Path::new("/"))
}

/// Runs `apt-get`, with a new list of packages if this user may fetch one. `own_lists` are the
/// options that replace the system's lists with this user's.
fn apt(log: &PrefixedOutput, own_lists: &[String], words: &[&str], folder: &Path) -> Result<()> {
    // A second `apt-get` at the same time would find the lock taken, and fail.
    static ONE_AT_A_TIME: Mutex<()> = Mutex::new(());
    let _turn = ONE_AT_A_TIME.lock().unwrap_or_else(PoisonError::into_inner);
    let apt = || {
        let mut command = Command::new("apt-get");
        // apt's sandbox user can't write into the current user's folders.
        let quiet = ["--quiet=2", "--option=APT::Sandbox::User=root"];
        command
            .env("DEBIAN_FRONTEND", "noninteractive")
            .args(quiet)
            .args(own_lists)
            .current_dir(folder);
        command
    };
    if is_root() || !own_lists.is_empty() {
        log.run(apt().arg("update"), Verbosity::Progress)?;
    }
    log.run(apt().args(words), Verbosity::Progress)
}

fn from_crates(
    package: &str,
    version: &str,
    recipe: Recipe,
    (folder, build): (&Path, &Path),
    log: &PrefixedOutput,
) -> Result<()> {
    let root = |command: &mut Command| -> Result<()> {
        // Outside the repository, so that its cargo settings don't apply to the tool.
        command.current_dir(folder).arg("--root").arg(folder);
        log.run(command, Verbosity::Progress)
    };
    if recipe.on_conda_forge && which::which("micromamba").is_ok() {
        match from_conda_forge(package, version, folder, log) {
            Ok(()) => return Ok(()),
            Err(error) => log.say(&format!("{error:#} Trying another installation method.")),
        }
    }
    if which::which("cargo-binstall").is_ok() {
        let quick = ["binstall", "--no-confirm", "--locked", "--version", version, package];
        match root(Command::new("cargo").args(quick)) {
            Ok(()) => return Ok(()),
            Err(error) => log.say(&format!("{error:#} Building from source instead.")),
        }
    }
    let mut command = Command::new("cargo");
    // `--force` overwrites the leftovers of a failed attempt.
    command.args(["install", "--locked", "--force", "--version", version, package]);
    root(command.args(words(recipe)).arg("--target-dir").arg(build))
}

fn from_conda_forge(
    package: &str,
    version: &str,
    folder: &Path,
    log: &PrefixedOutput,
) -> Result<()> {
    let mut command =
        Command::new(which::which("micromamba").context("Couldn't find micromamba on your PATH.")?);
    command.args(["create", "--quiet", "--yes", "--channel=conda-forge", "--prefix"]);
    log.run(command.arg(folder).arg(format!("{package}={version}")), Verbosity::Progress)
}

/// The cargo arguments for a recipe. The packages' own profiles would take minutes to optimize.
fn words(recipe: Recipe) -> Vec<String> {
    let settings = ["opt-level=0", "lto=\"off\"", "codegen-units=16", "debug=false"];
    let profile = settings.map(|setting| format!("--config=profile.release.{setting}"));
    let features = (!recipe.default_features).then(|| "--no-default-features".to_owned());
    profile.into_iter().chain(features).collect()
}

fn from_npm(package: &str, version: &str, folder: &Path, log: &PrefixedOutput) -> Result<()> {
    if which::which("npm").is_err() {
        debian(&system::NODE, log)?;
    }
    let flags = ["install", "--no-audit", "--no-fund", "--loglevel=error", "--prefix"];
    // On Windows it is `npm.cmd`, which `Command` does not look for.
    let mut command = Command::new(which::which("npm").context("Couldn't find npm on your PATH.")?);
    command.args(flags).arg(folder).arg(format!("{package}@{version}")).current_dir(folder);
    log.run(&mut command, Verbosity::Progress)
}

fn from_pypi(package: &str, version: &str, folder: &Path, log: &PrefixedOutput) -> Result<()> {
    if which::which("pip3").is_err() {
        debian(&system::PYTHON, log)?;
    }
    // With `--target`, pip needs no virtual environment, even where the system manages Python.
    let mut command = Command::new("pip3");
    command.args(["install", "--quiet", "--only-binary=:all:", "--target"]).arg(folder);
    log.run(command.arg(format!("{package}=={version}")), Verbosity::Progress)
}

/// Unpacks a package without installing it.
fn from_debian(
    package: &str,
    own_lists: &[String],
    folder: &Path,
    log: &PrefixedOutput,
) -> Result<()> {
    apt(log, own_lists, &["download", package], folder)?;
    let files = fs::read_dir(folder)?.filter_map(|entry| entry.ok().map(|entry| entry.path()));
    let archive = files.into_iter().find(|file| file.extension() == Some(OsStr::new("deb")));
    let archive = archive.context("apt-get didn't download a package.")?;
    let mut unpack = Command::new("dpkg-deb");
    log.run(unpack.arg("--extract").arg(&archive).arg(folder), Verbosity::Progress)?;
    fs::remove_file(archive).context("Couldn't remove the downloaded package.")
}

/// Unpacks a package of another release. That release's lists are kept in `build`, so the system's
/// apt is not changed.
fn from_debian_release(
    package: &str,
    release: &str,
    (folder, build): (&Path, &Path),
    log: &PrefixedOutput,
) -> Result<()> {
    let mirror = debian_mirror().context("Couldn't find a Debian mirror in apt's sources.")?;
    fs::create_dir_all(build.join("lists/partial"))?;
    fs::create_dir_all(build.join("sources"))?;
    let source = format!("deb [signed-by={DEBIAN_KEYS} target=Packages] {mirror} {release} main\n");
    fs::write(build.join("sources.list"), source)?;
    let places = [
        ("Etc::SourceList", "sources.list"),
        ("Etc::SourceParts", "sources"),
        ("State::Lists", "lists"),
        ("Cache", ""),
    ];
    let build = std::path::absolute(build)?;
    let options =
        places.map(|(name, place)| format!("--option=Dir::{name}={}", build.join(place).display()));
    from_debian(package, &options, folder, log)
}

/// The keys with which Debian signs its releases.
const DEBIAN_KEYS: &str = "/usr/share/keyrings/debian-archive-keyring.gpg";

/// The address from which apt gets this system's release, if the system is Debian.
pub(super) fn debian_mirror() -> Option<String> {
    let system = system::os_release();
    system.lines().find(|line| *line == "ID=debian")?;
    let release = system.lines().find_map(|line| line.strip_prefix("VERSION_CODENAME="))?;
    let words =
        ["indextargets", "--no-release-info", "--format", "$(RELEASE) $(COMPONENT) $(REPO_URI)"];
    let targets = output(Command::new("apt-get").args(words)).ok()?;
    // Other vendors name their sources after Debian's releases too.
    let mirror = |line: &str| {
        let address = line.strip_prefix(release)?.strip_prefix(" main ")?;
        address.ends_with("/debian/").then(|| address.to_owned())
    };
    targets.lines().find_map(mirror)
}
