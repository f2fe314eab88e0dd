//! Saves a dump to the file that `--output` names, without losing the dump that's already there.
//!
//! A dump doesn't say which store it's from, and adding a line would break the programs that read
//! it. A hidden file next to it therefore records the store's URL or canonical path, after a digest
//! that reveals whether the dump has since been replaced by some other means.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Result, bail};
use kvorum_determinism::digest::Digest;

use crate::files::output::{OutputOption, is_regular_file};
use crate::files::output_flag::OutputArgs;
use crate::files::unused_recording_path;
use crate::output::note;

const OUTPUT: OutputOption = OutputOption::Output;

fn origin_path(file: &Path) -> PathBuf {
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    file.with_file_name(format!(".{name}.source"))
}

/// Returns the source of `dump`, which is in `file`, if it's known.
fn source_of(file: &Path, dump: &[u8]) -> Option<String> {
    let origin = fs::read_to_string(origin_path(file)).ok()?;
    let (digest, source) = origin.strip_suffix('\n')?.split_once(' ')?;
    (digest == Digest::of(dump).to_string()).then(|| source.to_string())
}

/// Writes `dump`, which came from `source`, to `file`.
pub(super) fn save(file: &Path, dump: &str, source: &str, output: &OutputArgs) -> Result<()> {
    let are_dumps = |old: &str, new: &str| [old, new].iter().all(|it| it.starts_with(r#"{"key":"#));
    output.check_may_replace(file, dump, are_dumps)?;
    if !output.may_overwrite() && is_regular_file(file) {
        keep_old_dump(file, dump, source)?;
    }
    OUTPUT.write_private(file, dump.as_bytes())?;

    if is_regular_file(file) {
        let origin = format!("{} {source}\n", Digest::of(dump.as_bytes()));
        // Without this file, the next dump keeps this one for good, so nothing can be lost.
        let _ = OUTPUT.write_private(&origin_path(file), origin.as_bytes());
    }
    Ok(())
}

/// Copies the dump in `file` to another file, or fails if it's the backup of another store.
fn keep_old_dump(file: &Path, new_dump: &str, source: &str) -> Result<()> {
    let old_dump = fs::read(file).map_err(|error| OUTPUT.write_error(file, &error))?;
    if old_dump.trim_ascii().is_empty() || old_dump == new_dump.as_bytes() {
        return Ok(());
    }

    match source_of(file, &old_dump) {
        Some(old_source) if old_source == source => {
            OUTPUT.write_private(&file.with_added_extension("previous"), &old_dump)
        }
        Some(old_source) => bail!(
            "{} is the backup of another store, {old_source:.200}. Choose another file for \
             --output, or add --overwrite.",
            file.display()
        ),
        None => {
            let stem = file.to_string_lossy();
            let copy = unused_recording_path(&String::from_utf8_lossy(&old_dump), &stem, "old");
            OUTPUT.write_private(&copy, &old_dump)?;
            note!(
                "{} may have been another store's backup, so it was kept as {}.",
                file.display(),
                copy.display()
            );
            Ok(())
        }
    }
}
