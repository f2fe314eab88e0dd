//! Checks that a file is an `etcd` executable with a version that Kvorum supports.

use std::ops::RangeInclusive;
use std::path::{self, Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use tokio::process::Command;

pub(super) const MIN_VERSION: (u32, u32, u32) = (3, 4, 0);

/// In these versions, a member that's killed under load may never apply some committed writes. See
/// "v3.5 data corruption issue" in etcd's `CHANGELOG/README.md`.
const VERSIONS_THAT_LOSE_DATA: RangeInclusive<(u32, u32, u32)> = (3, 5, 0)..=(3, 5, 2);

/// The first releases of 3.4 and 3.5 that accept a transaction that only deletes keys while the
/// database is full. Their changelogs call this "non mutating requests". It's how a lock is released.
const MIN_WRITABLE_3_4: (u32, u32, u32) = (3, 4, 20);
const MIN_WRITABLE_3_5: (u32, u32, u32) = (3, 5, 7);

/// An `etcd` executable whose version has been checked.
#[derive(Clone, Debug)]
pub struct EtcdExecutable {
    pub(super) file: PathBuf,
    /// For example `3.5.1`.
    pub(super) version: String,
}

impl EtcdExecutable {
    /// Runs `file --version`. Fails unless it is etcd 3.4 or later.
    pub async fn from_path(file: &Path) -> Result<Self> {
        let output = Command::new(file).arg("--version").output().await.with_context(|| {
            format!(
                "Can't run etcd at {}. Make sure it's installed (on Debian, run `sudo apt-get \
                 install etcd-server`)",
                file.display()
            )
        })?;

        let text = String::from_utf8_lossy(&output.stdout);
        let version = text.lines().find_map(|line| line.strip_prefix("etcd Version: "));
        let version = version.with_context(|| format!("{} is not etcd.", file.display()))?.trim();
        if parse_version(version) < MIN_VERSION {
            bail!("Found etcd {version}, but Kvorum needs 3.4 or later.");
        }

        // The members run in another folder. A bare name is looked up on the `PATH` instead.
        let is_bare_name = file.components().count() == 1;
        let file = if is_bare_name { file.to_path_buf() } else { path::absolute(file)? };
        Ok(Self { file, version: version.to_string() })
    }

    /// Fails if this version of etcd is known to lose data.
    pub fn check_keeps_data(&self) -> Result<()> {
        check_keeps_data(&self.version)
    }
}

/// Fails if etcd `version` is known to lose data.
fn check_keeps_data(version: &str) -> Result<()> {
    ensure!(
        !VERSIONS_THAT_LOSE_DATA.contains(&parse_version(version)),
        "etcd {version} can lose acknowledged writes when a member crashes, as can every version \
         from 3.5.0 to 3.5.2. Upgrade to 3.5.7 or later"
    );
    Ok(())
}

/// Fails if etcd `version` is too old for `--write`.
pub(super) fn check_is_writable(version: &str) -> Result<()> {
    check_keeps_data(version)?;

    let numbers = parse_version(version);
    let minimum = if numbers < (3, 5, 0) { MIN_WRITABLE_3_4 } else { MIN_WRITABLE_3_5 };
    let (major, minor, patch) = minimum;
    ensure!(
        numbers >= minimum,
        "etcd {version} can't release a lock while its database is full. Upgrade to \
         {major}.{minor}.{patch} or later"
    );
    Ok(())
}

/// Parses a version such as `3.5.1` or `3.6.0-rc.1` into its major, minor, and patch numbers.
/// Missing numbers are treated as 0.
pub(super) fn parse_version(version: &str) -> (u32, u32, u32) {
    let mut numbers = version.split(['.', '-']).map(|number| number.parse().unwrap_or_default());
    let mut next = || numbers.next().unwrap_or_default();
    (next(), next(), next())
}
