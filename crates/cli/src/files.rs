//! Reads the files named on the command line.

use std::fmt::Display;
use std::fs;
use std::path::Path;

use kvorum_script::text::{Encoding, decode};
use kvorum_sim::program::{Source, engine};

/// Reads a text file, detecting its encoding.
pub(super) fn read(file: &Path) -> Result<String, String> {
    let bytes = fs::read(file).map_err(|error| format!("can't be read: {error}"))?;
    let (text, encoding) = decode(&bytes);
    if encoding == Encoding::Windows {
        let name = file.display();
        eprintln!(
            "{name}: not UTF-8, so it was read as Windows-1252; if letters are wrong, save it as UTF-8"
        );
    }
    Ok(text.into_owned())
}

/// The program in a file, for nodes to run instead of Raft. The error names the file and the line.
pub(super) fn program(file: &Path) -> Result<Source, String> {
    let failed = |why: &dyn Display| format!("{}: {why}", file.display());
    let text = read(file).map_err(|why| failed(&why))?;
    if text.trim().is_empty() {
        return Err(failed(&"this file is empty"));
    }
    let source = Source::new(text);
    match engine().map(|engine| engine.check(&source)) {
        Some(Err(failure)) => Err(failed(&failure)),
        _ => Ok(source),
    }
}
