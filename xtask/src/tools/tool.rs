//! Describes an external tool, and finds it on the `PATH` or in Kvorum's cache.

use std::env;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};

use super::{install, output_words};
use crate::output::prefix::PrefixedOutput;

/// Any Go on the `PATH` will do if it's version 1.24 or later.
const MIN_GO_MINOR_VERSION: u32 = 24;

/// An external tool, pinned to one version.
#[derive(Clone, PartialEq, Eq)]
pub struct Tool {
    /// The package's name in its registry.
    pub(crate) package: &'static str,
    pub version: String,
    /// The name of the executable, or the file name of a script.
    pub(crate) program: &'static str,
    /// The word that `program --version` prints if it's the right version.
    pub(super) version_word: String,
    pub(crate) source: Source,
    /// Whether this is an additional version of another tool. It's never looked for on the `PATH`
    /// or added to it.
    pub(super) is_second_version: bool,
}

/// Where a tool is installed from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Source {
    /// A crate, which is built from source unless a prebuilt binary is available.
    CratesIo(CrateOptions),
    CondaForge,
    /// An executable from npm.
    Npm,
    /// A native executable from PyPI.
    PyPi,
    /// A script from npm. `folder` is its location within the tool's cache folder.
    NpmScript {
        folder: &'static str,
    },
    /// A Debian package, in whichever version this system offers. It's unpacked rather than
    /// installed, so it doesn't need root and doesn't start a service.
    Debian,
    /// A package from the named Debian release.
    DebianRelease(&'static str),
}

/// How to install a tool from crates.io.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct CrateOptions {
    /// How long the build takes on two cores, in words for the user.
    pub(crate) build_time: &'static str,
    /// Whether conda-forge has a prebuilt binary of this version.
    pub(crate) on_conda_forge: bool,
}

impl Source {
    /// Returns the folder that holds a tool's program, relative to the tool's cache folder.
    fn program_folder(self) -> &'static str {
        match self {
            Self::CratesIo(_) | Self::CondaForge | Self::PyPi => "bin",
            Self::Npm => "node_modules/.bin",
            Self::NpmScript { folder } => folder,
            Self::Debian | Self::DebianRelease(_) => "usr/bin",
        }
    }
}

impl Tool {
    /// Describes a tool whose program is named after its package and prints its plain version.
    pub(super) fn new(package: &'static str, version: &str, source: Source) -> Self {
        Self {
            package,
            version: version.to_owned(),
            program: package,
            version_word: version.to_owned(),
            source,
            is_second_version: false,
        }
    }

    /// Whether a suitable version is on the `PATH` or in Kvorum's cache.
    pub(crate) fn is_installed(&self) -> Result<bool> {
        if !self.is_second_version && self.is_on_path() {
            return Ok(true);
        }
        Ok(self.is_installed_in(&self.cache_folder()?))
    }

    /// Installs the tool in Kvorum's cache, and checks that its program is where we expect it.
    pub(crate) fn install(&self, log: &PrefixedOutput) -> Result<()> {
        let cache_folder = self.cache_folder()?;
        install::install_tool(self, &cache_folder, log)?;
        ensure!(
            self.is_installed_in(&cache_folder),
            "{} {} was installed, but {} is not in {}.",
            self.package,
            self.version,
            self.program,
            cache_folder.display()
        );
        Ok(())
    }

    /// Returns the folder to add to the `PATH` for this tool. There's none if the tool is on the
    /// `PATH` already, or if it's a second version, which would hide the first.
    pub(super) fn folder_for_path(&self) -> Result<Option<PathBuf>> {
        if self.is_second_version || self.is_on_path() {
            return Ok(None);
        }
        Ok(Some(self.cache_folder()?.join(self.source.program_folder())))
    }

    /// Returns the tool's own folder in Kvorum's cache.
    pub(crate) fn cache_folder(&self) -> Result<PathBuf> {
        Ok(cache_root()?.join(self.folder_name()))
    }

    /// The name of that folder. An npm package's name can contain a slash, as in `@eslint/js`.
    pub(super) fn folder_name(&self) -> String {
        format!("{}-{}", self.package.replace('/', "-"), self.version)
    }

    /// Returns the path of the tool's program in Kvorum's cache.
    pub(crate) fn cached_program(&self) -> Result<PathBuf> {
        Ok(self.cache_folder()?.join(self.source.program_folder()).join(self.program))
    }

    /// Whether `cache_folder` contains the tool. It's enough to look for the program, because only
    /// a complete installation is moved there.
    pub(crate) fn is_installed_in(&self, cache_folder: &Path) -> bool {
        let file = cache_folder.join(self.source.program_folder()).join(self.program);
        file.exists() || file.with_extension(env::consts::EXE_EXTENSION).exists()
    }

    /// Whether the user's `PATH` has a suitable version. Except for Go, it must be the pinned one.
    fn is_on_path(&self) -> bool {
        let Ok(file) = which::which(self.program) else { return false };

        if self.program == "go" {
            let words = output_words(Command::new(file).arg("version"));
            return words.iter().any(|word| is_supported_go_version(word));
        }
        output_words(Command::new(file).arg("--version")).contains(&self.version_word)
    }
}

/// Whether `word` names a recent enough version of Go, such as `go1.26.3`.
fn is_supported_go_version(word: &str) -> bool {
    let Some(minor_and_patch) = word.strip_prefix("go1.") else { return false };
    let minor = minor_and_patch.split('.').next().unwrap_or_default();
    minor.parse::<u32>().is_ok_and(|minor| minor >= MIN_GO_MINOR_VERSION)
}

/// Returns the folder where Kvorum installs tools, which is `$KVORUM_TOOLS` if that's set, or else
/// `kvorum/tools` in the user's cache folder.
pub(crate) fn cache_root() -> Result<PathBuf> {
    resolve_cache_root(env::var_os("KVORUM_TOOLS").map(PathBuf::from))
}

fn resolve_cache_root(chosen_folder: Option<PathBuf>) -> Result<PathBuf> {
    if let Some(folder) = chosen_folder {
        // Installers run in other folders, where a relative path would mean something else.
        return Ok(crate::repository()?.join(folder));
    }

    // The XDG specification says to ignore a relative path.
    if let Some(user_cache) = env::var_os("XDG_CACHE_HOME").map(PathBuf::from)
        && user_cache.is_absolute()
    {
        return Ok(user_cache.join("kvorum/tools"));
    }

    let home = env::home_dir().context(
        "Couldn't find your home folder. Set KVORUM_TOOLS to choose where tools are installed.",
    )?;
    Ok(home.join(".cache").join("kvorum/tools"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_relative_tools_folder_starts_at_the_repository() {
        let folder = resolve_cache_root(Some("tools".into())).unwrap();

        assert_eq!(folder, crate::repository().unwrap().join("tools"));
    }
}
