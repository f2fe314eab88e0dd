//! Stores modules, their machine code, and the runs that `kvorum test` has found in the user's
//! cache folder, so that nothing is written to the lab's folder.

use std::cmp::Reverse;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::{env, fs};

use kvorum_determinism::digest::Digest;
use kvorum_go::Module;
use kvorum_sim::program::module::ModuleRef;

/// How many files of each kind to keep. A module is about 5 MB, and its machine code about 25 MB.
const MAX_MODULES: usize = 50;
const MAX_COMPILED: usize = 10;

const DIGEST_BYTES: usize = 8;

/// Returns `$KVORUM_CACHE` if it's set, and otherwise `kvorum` in the user's cache folder.
fn cache_root() -> Option<PathBuf> {
    if let Some(root) = path_from_env("KVORUM_CACHE") {
        return Some(root);
    }

    let user_cache = path_from_env("XDG_CACHE_HOME")
        .or_else(|| path_from_env("LOCALAPPDATA"))
        .or_else(|| env::home_dir().map(|home| home.join(".cache")))?;
    Some(user_cache.join("kvorum"))
}

fn path_from_env(name: &str) -> Option<PathBuf> {
    env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from)
}

/// Returns a subfolder of the cache, or `None` if it doesn't exist and can't be created.
fn subfolder(name: &str) -> Option<PathBuf> {
    let folder = cache_root()?.join(name);
    fs::create_dir_all(&folder).ok()?;
    Some(folder)
}

/// Returns the folder in which to save a lab's runs.
pub fn runs_folder() -> PathBuf {
    subfolder("runs").unwrap_or_else(env::temp_dir)
}

fn module_path(digest: Digest) -> Option<PathBuf> {
    Some(subfolder("modules")?.join(format!("{digest}.wasm")))
}

/// Caches a module along with the settings in `program`, and returns the file's path.
pub fn cache_module(module: &Module, program: ModuleRef) -> Option<PathBuf> {
    let path = module_path(program.digest)?;
    write_and_evict(&path, &module.to_file(program), MAX_MODULES).ok()?;
    Some(path)
}

/// Returns the module with the given digest, if it's still in the cache.
pub fn find_cached_module(digest: Digest) -> Option<Module> {
    let bytes = fs::read(module_path(digest)?).ok()?;
    let module = Module::read(&bytes).ok()?;
    if module.module_ref().digest == digest { Some(module) } else { None }
}

/// Returns the machine code that's cached under `key`, unless the digest at the end of its file
/// shows that it's damaged.
pub(crate) fn find_compiled(key: &str) -> Option<Vec<u8>> {
    let mut code = fs::read(subfolder("compiled")?.join(key)).ok()?;
    let stored_digest = code.split_off(code.len().checked_sub(DIGEST_BYTES)?);
    let is_intact = stored_digest == Digest::of(&code).0.to_le_bytes();
    is_intact.then_some(code)
}

/// Caches machine code under `key`, followed by its digest. Errors are ignored, because everything
/// still works without the cache, only more slowly.
pub(crate) fn keep_compiled(key: &str, mut code: Vec<u8>) {
    code.extend(Digest::of(&code).0.to_le_bytes());
    if let Some(folder) = subfolder("compiled") {
        let _ = write_and_evict(&folder.join(key), &code, MAX_COMPILED);
    }
}

/// Writes a file atomically, and then deletes all but the newest `max_files` in its folder.
fn write_and_evict(path: &Path, bytes: &[u8], max_files: usize) -> io::Result<()> {
    let folder = path.parent().unwrap_or(path);
    let mut temp_file = tempfile::NamedTempFile::new_in(folder)?;
    temp_file.write_all(bytes)?;
    temp_file.persist(path)?;

    let mut newest_first: Vec<_> = fs::read_dir(folder)?.flatten().collect();
    newest_first.sort_by_cached_key(|entry| {
        Reverse(entry.metadata().and_then(|metadata| metadata.modified()).ok())
    });
    for entry in newest_first.iter().skip(max_files) {
        // Another process may have deleted the file already.
        let _ = fs::remove_file(entry.path());
    }
    Ok(())
}
