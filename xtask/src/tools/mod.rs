//! The tools that build and test the page, each pinned to one version, except for Debian's. A tool is found on the PATH
//! or in this project's cache, or installed there. Child processes have the tools first on their PATH.
//!
//! Downloads come from crates.io, npm, PyPI, Debian and conda-forge only; Trunk, which would download its own
//! tools, runs with `--offline`.

pub(crate) mod browser;
mod install;
pub(crate) mod other_browsers;
pub(crate) mod prerequisites;

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{env, fs};

use anyhow::{Context, Result, bail, ensure};
use serde_json::Value;

use crate::output_prefix::{PrefixedOutput, command_line};

/// The newest Trunk that this Rust version compiles.
const TRUNK: &str = "0.21.14";
/// Must be able to read this Rust version's output. `Trunk.toml` names it too, for a Trunk that is
/// run by hand.
const BINARYEN: &str = "132.0.0";
const ESBUILD: &str = "0.28.2";
const CARGO_FUZZ: &str = "0.13.1";
/// Drives Debian's Firefox ESR.
const GECKODRIVER: &str = "0.37.1";
/// Checks the dependencies. The newest version that conda-forge has built.
const CARGO_DENY: &str = "0.19.0";
/// Builds the labs of the tests.
const GO: &str = "1.26.3";
const MIN_GO_MINOR: u32 = 24;
/// Checks the page's accessibility in the end-to-end tests.
const AXE: &str = "4.14.1";
/// Version 9 runs on Debian 12's Node.js 18, and brings the packages that `eslint.config.cjs` loads.
const ESLINT: &str = "9.39.5";
const TYPESCRIPT: &str = "5.9.3";
const RUFF: &str = "0.17.8";
const PYRIGHT: &str = "1.1.414";
pub(crate) const WASM_TARGET: &str = "wasm32-unknown-unknown";
pub(crate) const WINDOWS_TARGET: &str = "x86_64-pc-windows-gnu";

/// The C compiler that links for [`WINDOWS_TARGET`].
pub(crate) const WINDOWS_LINKER: &str = "x86_64-w64-mingw32-gcc";

/// A tool with its pinned version.
pub(crate) struct Tool {
    /// The package's name at its registry, and of the cache folder.
    pub(crate) package: &'static str,
    pub(crate) version: String,
    /// The executable to run and to look for on the PATH; for a script, its file.
    pub(crate) program: &'static str,
    /// A word in the output of `program --version` that identifies the version.
    word: String,
    pub(crate) source: Source,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Source {
    /// Built from crates.io, unless a prebuilt binary is available.
    Crates(Recipe),
    /// conda-forge. A version of Go on the PATH will do if Kvorum can use it.
    CondaForge,
    /// The npm registry.
    Npm,
    /// A native executable from PyPI.
    PyPi,
    /// A script for a page from the npm registry, in this folder of its package.
    NpmScript { folder: &'static str },
    /// A Debian package, in the version that this Debian has. It is unpacked, not installed, so root is not needed and
    /// no service is started.
    Debian,
    /// The same from another release of Debian, for a second version of a tool. It is never looked for on the PATH, or
    /// put there.
    DebianRelease(&'static str),
}

/// How a tool is built: for a fast build rather than fast execution, since each tool is built once
/// per machine and runs for seconds.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Recipe {
    /// How many minutes it takes on two cores, announced before it begins.
    pub(crate) minutes: &'static str,
    /// The binaries to build; all of the package's if empty.
    pub(crate) programs: &'static [&'static str],
    /// Whether conda-forge has this version built, too.
    pub(crate) on_conda_forge: bool,
    /// Whether the package's default features are on.
    pub(crate) default_features: bool,
    /// The packages that do the work at each build of the page; only these are optimized.
    pub(crate) optimized: &'static [&'static str],
}

impl Source {
    /// The folder of an installed tool's executables, below its cache folder.
    fn programs(self) -> &'static str {
        match self {
            Self::Crates(_) | Self::CondaForge | Self::PyPi => "bin",
            Self::Npm => "node_modules/.bin",
            Self::NpmScript { folder } => folder,
            Self::Debian | Self::DebianRelease(_) => "usr/bin",
        }
    }
}

/// Runs commands in the repository with the tools first on the PATH.
#[derive(Clone)]
pub(crate) struct Toolbox {
    root: PathBuf,
    path: OsString,
    is_in_background: bool,
}

impl Toolbox {
    /// A toolbox of installed tools.
    pub(crate) fn of<'a>(root: &Path, tools: impl Iterator<Item = &'a Tool>) -> Result<Self> {
        let mut folders = Vec::new();
        for tool in tools {
            folders.extend(tool.folder()?);
        }
        let inherited = env::var_os("PATH").unwrap_or_default();
        folders.extend(env::split_paths(&inherited));
        let path = env::join_paths(folders)
            .context("A tool's folder has a name that the PATH can't contain.")?;
        Ok(Self { root: root.to_owned(), path, is_in_background: false })
    }

    /// The same tools for another copy of the repository.
    pub(crate) fn beside(&self, root: PathBuf) -> Self {
        Self { root, ..self.clone() }
    }

    /// The same tools with a low priority, so that they slow down neither the browser nor a build that somebody waits for.
    pub(crate) fn in_background(&self) -> Self {
        Self { is_in_background: true, ..self.clone() }
    }

    /// A command that runs in the repository, with the tools first on its PATH.
    pub(crate) fn command(&self, program: &str) -> Result<Command> {
        let file = self.file(program)?;
        let mut command =
            if self.is_in_background { low_priority(&file) } else { Command::new(file) };
        command.current_dir(&self.root).env("PATH", &self.path);
        forget_outer_cargo(&mut command);
        Ok(command)
    }

    /// The path of an executable on the toolbox's PATH.
    pub(crate) fn file(&self, program: &str) -> Result<PathBuf> {
        which::which_in(program, Some(&self.path), &self.root)
            .with_context(|| format!("{program} is not on the PATH."))
    }

    /// `cargo` with these arguments.
    pub(crate) fn cargo(&self, arguments: &[&str]) -> Result<Command> {
        let mut command = self.command("cargo")?;
        command.args(arguments);
        Ok(command)
    }

    pub(crate) fn root(&self) -> &Path {
        &self.root
    }

    /// The workspace's `cargo metadata`, as JSON.
    pub(crate) fn metadata(&self) -> Result<String> {
        let arguments = ["metadata", "--locked", "--no-deps", "--format-version", "1"];
        output(&mut self.cargo(&arguments)?)
    }

    /// The folder into which cargo builds: `target`, or what the user has chosen.
    pub(crate) fn target(&self) -> Result<PathBuf> {
        let metadata: Value = serde_json::from_str(&self.metadata()?)?;
        let folder = metadata["target_directory"].as_str();
        folder.map(PathBuf::from).context("`cargo metadata` names no target folder.")
    }
}

#[cfg(unix)]
fn low_priority(program: &Path) -> Command {
    let Ok(nice) = which::which("nice") else { return Command::new(program) };
    let mut command = Command::new(nice);
    command.args(["-n", "19"]).arg(program);
    command
}

#[cfg(windows)]
fn low_priority(program: &Path) -> Command {
    use std::os::windows::process::CommandExt;
    const BELOW_NORMAL_PRIORITY_CLASS: u32 = 0x4000;
    let mut command = Command::new(program);
    command.creation_flags(BELOW_NORMAL_PRIORITY_CLASS);
    command
}

/// Runs a command to its end, with inherited output.
pub(crate) fn run(command: &mut Command) -> Result<()> {
    let status =
        command.status().with_context(|| format!("`{}` did not start.", command_line(command)))?;
    ensure!(status.success(), "`{}` failed ({status}).", command_line(command));
    Ok(())
}

/// Runs a command to its end and returns its standard output; standard error is inherited.
pub(crate) fn output(command: &mut Command) -> Result<String> {
    let output = command
        .stderr(Stdio::inherit())
        .output()
        .with_context(|| format!("`{}` did not start.", command_line(command)))?;
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    if !output.status.success() {
        bail!("`{}` failed ({}).\n{text}", command_line(command), output.status);
    }
    Ok(text)
}

/// Removes the environment of the cargo that started this process, so that a nested cargo sees the same as in a
/// terminal and rebuilds nothing.
fn forget_outer_cargo(command: &mut Command) {
    for name in ["CARGO", "CARGO_MANIFEST_DIR", "CARGO_MANIFEST_PATH", "CARGO_PRIMARY_PACKAGE"] {
        command.env_remove(name);
    }
    for (name, _) in env::vars_os() {
        if name.to_string_lossy().starts_with("CARGO_PKG_") {
            command.env_remove(name);
        }
    }
}

/// The runner of `wasm-bindgen-test`, and the `wasm-bindgen` binary, which Trunk starts.
pub(crate) fn wasm_bindgen(root: &Path) -> Result<Tool> {
    let version = locked_version(root, "wasm-bindgen")?;
    Ok(Tool {
        package: "wasm-bindgen-cli",
        word: version.clone(),
        version,
        program: "wasm-bindgen-test-runner",
        source: Source::Crates(Recipe {
            minutes: "about three minutes",
            programs: &["wasm-bindgen", "wasm-bindgen-test-runner"],
            on_conda_forge: false,
            // The default feature is TLS, which a driver on this machine does not need.
            default_features: false,
            optimized: &["walrus", "wasmparser", "wasm-encoder", "wasm-bindgen-cli-support"],
        }),
    })
}

pub(crate) fn trunk() -> Tool {
    Tool {
        package: "trunk",
        word: TRUNK.to_owned(),
        version: TRUNK.to_owned(),
        program: "trunk",
        source: Source::Crates(Recipe {
            minutes: "about four minutes",
            programs: &[],
            on_conda_forge: true,
            // The default features are for what `--offline` and `--skip-version-check` switch off, and for https.
            default_features: false,
            optimized: &[],
        }),
    }
}

/// Shrinks a release of the page.
pub(crate) fn wasm_opt() -> Tool {
    Tool {
        package: "binaryen",
        // npm's 132.0.0 calls itself "wasm-opt version 132 (version_132)".
        word: BINARYEN.trim_end_matches(".0").to_owned(),
        version: BINARYEN.to_owned(),
        program: "wasm-opt",
        source: Source::Npm,
    }
}

/// Minifies the scripts and styles of a release.
pub(crate) fn esbuild() -> Tool {
    Tool {
        package: "esbuild",
        version: ESBUILD.to_owned(),
        program: "esbuild",
        word: ESBUILD.to_owned(),
        source: Source::Npm,
    }
}

/// axe-core, a script that a test injects into the page.
pub(crate) fn axe() -> Tool {
    Tool {
        package: "axe-core",
        version: AXE.to_owned(),
        program: "axe.min.js",
        word: AXE.to_owned(),
        source: Source::NpmScript { folder: "node_modules/axe-core" },
    }
}

/// The linters and type checkers of JavaScript and Python.
pub(crate) fn linters() -> [Tool; 4] {
    let tool = |package, version: &str, program, source| {
        let (version, word) = (version.to_owned(), version.to_owned());
        Tool { package, version, program, word, source }
    };
    [
        Tool { word: format!("v{ESLINT}"), ..tool("eslint", ESLINT, "eslint", Source::Npm) },
        tool("typescript", TYPESCRIPT, "tsc", Source::Npm),
        tool("ruff", RUFF, "ruff", Source::PyPi),
        tool("pyright", PYRIGHT, "pyright", Source::Npm),
    ]
}

/// A real etcd, against which the simulated cluster is compared.
pub(crate) fn etcd() -> Tool {
    of_debian("etcd-server", "etcd")
}

/// The etcd 3.5 of Debian 13; Debian 12 has 3.4. Returns `None` on a system that has no mirror of Debian to get it from.
pub(crate) fn etcd_3_5() -> Option<Tool> {
    install::debian_mirror()?;
    let release = "trixie";
    Some(Tool { version: release.to_owned(), source: Source::DebianRelease(release), ..etcd() })
}

/// etcd's own client, with which the tests check what was written.
pub(crate) fn etcdctl() -> Tool {
    of_debian("etcd-client", "etcdctl")
}

/// Any version on the PATH will do, since Debian's can't be pinned.
fn of_debian(package: &'static str, program: &'static str) -> Tool {
    let (version, word) = ("debian".to_owned(), program.to_owned());
    Tool { package, version, program, word, source: Source::Debian }
}

pub(crate) fn go() -> Tool {
    let (version, word) = (GO.to_owned(), format!("go{GO}"));
    Tool { package: "go-nocgo", version, program: "go", word, source: Source::CondaForge }
}

pub(crate) fn cargo_deny() -> Tool {
    Tool {
        package: "cargo-deny",
        version: CARGO_DENY.to_owned(),
        program: "cargo-deny",
        word: CARGO_DENY.to_owned(),
        source: Source::Crates(Recipe {
            minutes: "about five minutes",
            programs: &[],
            on_conda_forge: true,
            default_features: true,
            optimized: &[],
        }),
    }
}

pub(crate) fn cargo_fuzz() -> Tool {
    Tool {
        package: "cargo-fuzz",
        version: CARGO_FUZZ.to_owned(),
        program: "cargo-fuzz",
        word: CARGO_FUZZ.to_owned(),
        source: Source::Crates(Recipe {
            minutes: "less than a minute",
            programs: &[],
            on_conda_forge: false,
            default_features: true,
            optimized: &[],
        }),
    }
}

/// Firefox's driver, which Debian doesn't have.
pub(crate) fn geckodriver() -> Tool {
    Tool {
        package: "geckodriver",
        version: GECKODRIVER.to_owned(),
        program: "geckodriver",
        word: GECKODRIVER.to_owned(),
        source: Source::Crates(Recipe {
            minutes: "about two minutes",
            programs: &[],
            on_conda_forge: true,
            default_features: true,
            optimized: &[],
        }),
    }
}

impl Tool {
    /// Whether it is on the PATH or in this project's cache.
    pub(crate) fn is_there(&self) -> Result<bool> {
        Ok(!self.is_second_version() && self.is_on_path() || self.is_in(&self.home()?))
    }

    /// Installs it into this project's cache.
    pub(crate) fn install(&self, log: &PrefixedOutput) -> Result<()> {
        let home = self.home()?;
        install::tool(self, &home, log)?;
        ensure!(
            self.is_in(&home),
            "{} {} was installed, but {} is not in {}.",
            self.package,
            self.version,
            self.program,
            home.display()
        );
        Ok(())
    }

    /// The folder to put first on the PATH; `None` if the right version is on it already.
    fn folder(&self) -> Result<Option<PathBuf>> {
        if self.is_second_version() || self.is_on_path() {
            return Ok(None);
        }
        Ok(Some(self.home()?.join(self.source.programs())))
    }

    /// Its folder in this project's cache.
    fn home(&self) -> Result<PathBuf> {
        Ok(cache()?.join(format!("{}-{}", self.package, self.version)))
    }

    /// Its file in this project's cache.
    pub(crate) fn file(&self) -> Result<PathBuf> {
        Ok(self.home()?.join(self.source.programs()).join(self.program))
    }

    /// Whether this cache folder has the tool. It is moved there only when it is complete.
    pub(crate) fn is_in(&self, home: &Path) -> bool {
        let file = home.join(self.source.programs()).join(self.program);
        file.exists() || file.with_extension(env::consts::EXE_EXTENSION).exists()
    }

    fn is_second_version(&self) -> bool {
        matches!(self.source, Source::DebianRelease(_))
    }

    fn is_on_path(&self) -> bool {
        let Ok(file) = which::which(self.program) else {
            return false;
        };
        let is_go = self.program == "go";
        let is_usable_go = |word: &str| {
            let minor = word.strip_prefix("go1.").and_then(|it| it.split('.').next()?.parse().ok());
            is_go && minor >= Some(MIN_GO_MINOR)
        };
        Command::new(file).arg(if is_go { "version" } else { "--version" }).output().is_ok_and(
            |output| {
                let text = String::from_utf8_lossy(&output.stdout);
                text.split_whitespace().any(|word| word == self.word || is_usable_go(word))
            },
        )
    }
}

/// `$KVORUM_TOOLS`, or `kvorum/tools` in the user's cache.
pub(crate) fn cache() -> Result<PathBuf> {
    if let Some(folder) = env::var_os("KVORUM_TOOLS") {
        return Ok(folder.into());
    }
    let home = || env::home_dir().map(|home| home.join(".cache"));
    let cache = env::var_os("XDG_CACHE_HOME").map(PathBuf::from).or_else(home);
    Ok(cache
        .context("No home folder: set KVORUM_TOOLS to a folder for tools.")?
        .join("kvorum/tools"))
}

/// Whether Rust can build for a target.
pub(crate) fn has_target(target: &str) -> Result<bool> {
    let arguments = ["--print", "target-libdir", "--target", target];
    let folder = output(Command::new("rustc").args(arguments))?;
    Ok(Path::new(folder.trim()).exists())
}

/// A package's version in `Cargo.lock`.
fn locked_version(root: &Path, package: &str) -> Result<String> {
    let text =
        fs::read_to_string(root.join("Cargo.lock")).context("Cargo.lock is not readable.")?;
    let name = format!("name = \"{package}\"");
    let mut lines = text.lines().skip_while(|line| *line != name);
    lines
        .nth(1)
        .and_then(|line| line.strip_prefix("version = \"")?.strip_suffix('"'))
        .map(str::to_owned)
        .with_context(|| format!("Cargo.lock has no package {package}."))
}

/// The output of a git command; `None` without git or its history.
pub(crate) fn git(root: &Path, arguments: &[&str]) -> Option<String> {
    let mut command = Command::new("git");
    command.args(arguments).current_dir(root).stderr(Stdio::null());
    let answer = command.output().ok().filter(|answer| answer.status.success())?;
    String::from_utf8(answer.stdout).ok().map(|text| text.trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn trunk_run_by_hand_uses_the_same_binaryen() {
        let root = crate::repository().unwrap();
        let text = fs::read_to_string(root.join("Trunk.toml")).unwrap();
        let major = BINARYEN.trim_end_matches(".0");
        assert!(text.contains(&format!("wasm_opt = \"version_{major}\"")), "{text}");
    }

    #[test]
    fn the_lock_file_lookup_matches_whole_names() {
        let version = locked_version(&crate::repository().unwrap(), "wasm-bindgen").unwrap();
        assert!(version.starts_with("0.2."), "{version}");
    }
}
