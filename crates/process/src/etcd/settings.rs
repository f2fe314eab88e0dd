//! Passes settings to a member in the form that its version of etcd accepts.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use serde_json::Value;

use super::executable::parse_version;

/// A member takes a snapshot after this many entries: few enough that users get to see one.
const SNAPSHOT_ENTRIES: u32 = 100;

/// How many entries before a snapshot stay in the log. With etcd's default of 5,000, a lagging
/// member would catch up from the log and never receive a snapshot.
const CATCH_UP_ENTRIES: u32 = 20;

/// Converts `settings`, which are keyed by flag name, to command-line arguments. Also adds the
/// settings that make snapshots happen early.
///
/// Before 3.5.14, [`CATCH_UP_ENTRIES`] can only be set in a configuration file, and using one makes
/// etcd ignore all other flags. For those versions, all settings are written to `file`.
pub(super) fn to_arguments(version: &str, mut settings: Value, file: &Path) -> Result<Vec<String>> {
    let version = parse_version(version);
    settings["snapshot-count"] = SNAPSHOT_ENTRIES.into();

    if version < (3, 5, 14) {
        settings["SnapshotCatchUpEntries"] = CATCH_UP_ENTRIES.into();
        // When 3.4 reads a configuration file, its JSON API is off by default.
        settings["enable-grpc-gateway"] = true.into();
        // etcd expects YAML, which is a superset of JSON.
        fs::write(file, settings.to_string())
            .with_context(|| format!("Can't write to {}.", file.display()))?;
        return Ok(vec![format!("--config-file={}", file.display())]);
    }

    let prefix = if version < (3, 6, 0) { "experimental-" } else { "" };
    settings[format!("{prefix}snapshot-catchup-entries")] = CATCH_UP_ENTRIES.into();

    let to_flag = |(name, value): (&String, &Value)| match value {
        Value::String(text) => format!("--{name}={text}"),
        value => format!("--{name}={value}"),
    };
    Ok(settings.as_object().into_iter().flatten().map(to_flag).collect())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn newer_versions_get_their_settings_as_flags() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("n1.json");
        let has_flag = |version, flag: &str| {
            let arguments = to_arguments(version, json!({ "name": "n1" }), &file).unwrap();
            arguments.iter().any(|argument| argument == flag)
        };

        assert!(has_flag("3.6.4", "--name=n1"));
        assert!(has_flag("3.6.0-rc.1", "--snapshot-catchup-entries=20"));
        assert!(has_flag("3.5.14", "--experimental-snapshot-catchup-entries=20"));
        assert!(!file.exists());
    }

    #[test]
    fn versions_before_3_5_14_get_a_configuration_file() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("n1.json");

        let arguments = to_arguments("3.5.13", json!({ "name": "n1" }), &file).unwrap();

        assert_eq!(arguments, [format!("--config-file={}", file.display())]);
        let written: Value = serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();
        assert_eq!(written["name"], "n1");
        assert_eq!(written["SnapshotCatchUpEntries"], 20);
    }
}
