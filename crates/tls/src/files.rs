//! Reads and creates the PEM files that hold certificates and private keys.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
#[cfg(unix)]
use std::os::unix::fs::{MetadataExt, PermissionsExt, fchown};
use std::path::Path;

use anyhow::{Context, Result, ensure};
use pem::Pem;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tempfile::NamedTempFile;

/// Reads all the certificates in a file, which must have at least one.
pub(crate) fn read_certificates(file: &Path) -> Result<Vec<CertificateDer<'static>>> {
    let pem = read(file)?;
    let certificates: Vec<_> = CertificateDer::pem_slice_iter(&pem)
        .collect::<Result<_, _>>()
        .with_context(|| format!("{} contains a damaged certificate", file.display()))?;
    ensure!(
        !certificates.is_empty(),
        "{} doesn't contain a certificate in PEM format.",
        file.display()
    );
    Ok(certificates)
}

pub(crate) fn read_private_key(file: &Path) -> Result<PrivateKeyDer<'static>> {
    PrivateKeyDer::from_pem_slice(&read(file)?).ok().with_context(|| {
        format!("{} doesn't contain an unencrypted private key in PEM format.", file.display())
    })
}

/// Reads a file without the byte order marks that Windows editors add. Joining two such files
/// leaves one in the middle.
fn read(file: &Path) -> Result<Vec<u8>> {
    let bytes = fs::read(file).with_context(|| format!("Can't read {}", file.display()))?;
    Ok(String::from_utf8_lossy(&bytes).replace('\u{feff}', "").into_bytes())
}

/// Who may read a new file. On Windows, it inherits its folder's permissions instead.
#[derive(Clone, Copy)]
pub(crate) enum Readers {
    Owner = 0o600,
    Everyone = 0o644,
}

/// Creates a file whole or not at all. If another process has just created it, that one is kept.
pub(crate) fn create(file: &Path, contents: &Pem, readers: Readers) -> Result<()> {
    let write = || {
        let folder = file.parent().unwrap_or(Path::new("."));
        let mut temporary = NamedTempFile::new_in(folder)?;
        temporary.write_all(pem::encode(contents).as_bytes())?;
        set_access(temporary.as_file(), folder, readers as u32);
        temporary.as_file().sync_all()?;

        match temporary.persist_noclobber(file) {
            Err(failure) if failure.error.kind() != ErrorKind::AlreadyExists => Err(failure.error),
            _ => io::Result::Ok(()),
        }
    };
    write().with_context(|| format!("Couldn't create {}", file.display()))
}

/// Creates a folder and its parents, unless it exists.
pub(crate) fn create_folder(folder: &Path) -> Result<()> {
    const MODE: u32 = 0o755;

    if folder.is_dir() {
        return Ok(());
    }
    fs::create_dir_all(folder).with_context(|| format!("Couldn't create {}", folder.display()))?;
    if let (Ok(opened), Some(parent)) = (File::open(folder), folder.parent()) {
        set_access(&opened, parent, MODE);
    }
    Ok(())
}

/// Sets a new file's mode, and gives the file to the owner of its folder. Otherwise, a service
/// could no longer read its key after root has run Kvorum once.
///
/// Errors are ignored, because only root may give a file away, and some file systems have no modes.
#[cfg(unix)]
fn set_access(file: &File, folder: &Path, mode: u32) {
    let _ = file.set_permissions(fs::Permissions::from_mode(mode));
    if let Ok(folder) = folder.metadata() {
        let _ = fchown(file, Some(folder.uid()), Some(folder.gid()));
    }
}

#[cfg(windows)]
fn set_access(_: &File, _: &Path, _: u32) {}
