//! Copies a binary before it's started. Windows can't replace the file of a running program, so
//! otherwise the tests couldn't relink the server while `cargo xtask serve` is running.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

/// The maximum number of development servers that can run from one checkout on Windows.
const MAX_COPIES: usize = 16;

/// Copies `binary` into a numbered subfolder of `folder`, and returns the path of the copy. It
/// reuses the first subfolder whose old copy can be removed, so copies don't pile up.
pub(super) fn create(binary: &Path, folder: &Path) -> Result<PathBuf> {
    let name = binary.file_name().context("The binary has no file name.")?;
    let copy = (1..=MAX_COPIES)
        .map(|number| folder.join(number.to_string()).join(name))
        .find(|copy| !copy.exists() || fs::remove_file(copy).is_ok())
        .with_context(|| {
            format!("Every copy in {} is in use. Stop another server first.", folder.display())
        })?;
    fs::create_dir_all(copy.parent().unwrap_or(folder))
        .and_then(|()| fs::copy(binary, &copy))
        .with_context(|| format!("Couldn't copy {} to {}.", binary.display(), copy.display()))?;
    Ok(copy)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_old_copy_is_replaced_unless_it_cannot_be_removed() {
        let root = tempfile::tempdir().unwrap();
        let (binary, folder) = (root.path().join("dev-hub"), root.path().join("running"));
        fs::write(&binary, "old").unwrap();
        let first = create(&binary, &folder).unwrap();
        fs::write(&binary, "new").unwrap();
        assert_eq!(fs::read_to_string(&first).unwrap(), "old");

        assert_eq!(create(&binary, &folder).unwrap(), first);
        assert_eq!(fs::read_to_string(&first).unwrap(), "new");

        // Like a running program on Windows, a folder can't be removed with `remove_file`.
        fs::remove_file(&first).unwrap();
        fs::create_dir(&first).unwrap();
        let second = create(&binary, &folder).unwrap();
        assert_ne!(second, first);
        assert_eq!(fs::read_to_string(second).unwrap(), "new");
    }
}
