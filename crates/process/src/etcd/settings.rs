//! Passes a member its settings, in the form that its version of etcd takes.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use serde_json::Value;

use super::executable::release;

/// A member takes a snapshot after this many entries: few enough that users get to see one.
const SNAPSHOT_ENTRIES: u32 = 100;

/// How many entries before a snapshot stay in the log. With etcd's default of 5,000, a member that
/// was away would get these entries, and no snapshot.
const CATCH_UP_ENTRIES: u32 = 20;

/// The arguments that give etcd `settings`, named as its flags, and early snapshots.
///
/// Before 3.5.14, only a configuration file can set [`CATCH_UP_ENTRIES`], and etcd ignores all
/// flags beside such a file. So for those versions, all settings are written to `file`.
pub(super) fn arguments(version: &str, mut settings: Value, file: &Path) -> Result<Vec<String>> {
    settings["snapshot-count"] = SNAPSHOT_ENTRIES.into();
    let release = release(version);
    if release < (3, 5, 14) {
        settings["SnapshotCatchUpEntries"] = CATCH_UP_ENTRIES.into();
        // With a file, 3.4 has no JSON API by default.
        settings["enable-grpc-gateway"] = true.into();
        // Etcd reads YAML, of which JSON is a part.
        fs::write(file, settings.to_string())
            .with_context(|| format!("Can't write to {}.", file.display()))?;
        return Ok(vec![format!("--config-file={}", file.display())]);
    }
    let prefix = if release < (3, 6, 0) { "experimental-" } else { "" };
    settings[format!("{prefix}snapshot-catchup-entries")] = CATCH_UP_ENTRIES.into();
    let flag = |(name, value): (&String, &Value)| match value {
        Value::String(text) => format!("--{name}={text}"),
        value => format!("--{name}={value}"),
    };
    Ok(settings.as_object().into_iter().flatten().map(flag).collect())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn each_version_gets_the_option_that_it_has() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("n1.json");
        let of = |version| arguments(version, json!({ "name": "n1" }), &file).unwrap();
        let has = |version, flag: &str| of(version).iter().any(|argument| argument == flag);
        assert!(has("3.6.0-rc.1", "--snapshot-catchup-entries=20") && has("3.6.4", "--name=n1"));
        assert!(has("3.5.14", "--experimental-snapshot-catchup-entries=20") && !file.exists());
        assert_eq!(of("3.5.13"), [format!("--config-file={}", file.display())]);
        let written: Value = serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();
        assert!(written["name"] == "n1" && written["SnapshotCatchUpEntries"] == 20, "{written}");
    }
}
