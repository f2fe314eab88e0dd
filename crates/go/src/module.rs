//! The file of a module. `docs/reference/formats.md` describes it.
//!
//! It is Go's output with two custom sections at its end: the [`Manifest`], and the [`ModuleRef`]
//! with which the module should be run. That reference has the digest of all bytes before it.

use std::sync::Arc;

use kvorum_determinism::digest::Digest;
use kvorum_fuel::Metered;
use kvorum_program::module::{Listing, ModuleRef, Numbering, Part};
use serde::{Deserialize, Serialize};
use wasm_encoder::{CustomSection, Section};
use wasmparser::{Parser, Payload};

use crate::wasi::Import;

/// A lab has about 5 MB.
pub const MAX_MODULE_BYTES: usize = 32 << 20;

/// A node usually needs less than 10 MB.
pub(crate) const MAX_MEMORY_BYTES: u64 = 64 << 20;

const MANIFEST: &str = "kvorum.manifest";
const PROGRAM: &str = "kvorum.program";

/// The version of the harness's inputs and records. Modules of earlier versions play as they did.
const VERSION: u32 = 3;

/// The sources and the environment from which a module was built.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Manifest {
    /// The last name in the path of the package's folder, by which its files are recognized in Go's
    /// stack traces.
    pub folder: String,
    pub listing: Arc<Listing>,
    /// The lines on which a statement begins.
    pub statements: Vec<u32>,
    /// The program's environment, as `NAME=value`.
    pub environment: Vec<String>,
    pub is_for_maelstrom: bool,
}

#[derive(Serialize, Deserialize)]
struct Versioned<T> {
    version: u32,
    manifest: T,
}

pub struct Module {
    pub(crate) manifest: Manifest,
    /// The file without its last section.
    body: Vec<u8>,
    program: ModuleRef,
    pub(crate) metered: Metered,
    pub(crate) imports: Arc<[Import]>,
}

impl Module {
    /// Makes a module of Go's output.
    pub fn new(mut compiled: Vec<u8>, manifest: Manifest) -> Result<Self, String> {
        let json = serde_json::to_vec(&Versioned { version: VERSION, manifest: &manifest });
        append(&mut compiled, MANIFEST, &json.map_err(|why| why.to_string())?);
        let part = if manifest.is_for_maelstrom { Part::LinKv } else { Part::Snapshots };
        let digest = Digest::of(&compiled);
        let numbering = Numbering::default();
        let program = ModuleRef { digest, part, numbering, is_strict: false, node_count: None };
        Self::checked(compiled, manifest, program)
    }

    /// Reads a saved module. The error is a sentence for the user.
    pub fn read(file: &[u8]) -> Result<Self, String> {
        const FOREIGN: &str = "This WebAssembly module wasn't built by Kvorum. To build one, run \
                               `kvorum nodes FOLDER`.";
        const DAMAGED: &str = "This module is truncated or damaged. Save it again.";
        if file.len() > MAX_MODULE_BYTES {
            return Err(format!("Modules are limited to {} MB.", MAX_MODULE_BYTES >> 20));
        }
        if !file.starts_with(b"\0asm") {
            return Err("This file is not a WebAssembly module.".into());
        }
        let (mut manifest, mut program) = (None, None);
        for payload in Parser::new(0).parse_all(file) {
            let Payload::CustomSection(section) = payload.map_err(|_| DAMAGED)? else { continue };
            match section.name() {
                MANIFEST => manifest = Some((section.data(), &file[..section.range().end])),
                PROGRAM => program = str::from_utf8(section.data()).ok().and_then(ModuleRef::parse),
                _ => {}
            }
        }
        let (json, body) = manifest.ok_or(FOREIGN)?;
        let program =
            program.filter(|program| program.digest == Digest::of(body)).ok_or(DAMAGED)?;
        let version = serde_json::from_slice::<Versioned<serde::de::IgnoredAny>>(json);
        if !(1..=VERSION).contains(&version.map_err(|_| DAMAGED)?.version) {
            return Err(
                "This module was built by another version of Kvorum. Build it again.".into()
            );
        }
        let read: Versioned<Manifest> = serde_json::from_slice(json).map_err(|_| DAMAGED)?;
        Self::checked(body.to_vec(), read.manifest, program)
    }

    fn checked(body: Vec<u8>, manifest: Manifest, program: ModuleRef) -> Result<Self, String> {
        let refused = |why: &dyn std::fmt::Display| format!("This module can't be run: {why}.");
        let metered =
            kvorum_fuel::confined(&body, MAX_MEMORY_BYTES).map_err(|why| refused(&why))?;
        let import = |(module, name): &(String, String)| {
            Import::named(module, name)
                .ok_or_else(|| refused(&format!("it imports {module}.{name}")))
        };
        let imports = metered.imports.iter().map(import).collect::<Result<_, _>>()?;
        Ok(Self { manifest, body, program, metered, imports })
    }

    /// The module as a file that says to run it as `program`.
    pub fn to_file(&self, program: ModuleRef) -> Vec<u8> {
        let mut file = self.body.clone();
        append(&mut file, PROGRAM, program.to_string().as_bytes());
        file
    }

    /// How its file says to run it. A new module is run with all parts.
    pub fn program(&self) -> ModuleRef {
        self.program
    }

    /// The WebAssembly to compile, with limits of time and memory.
    /// [`System::import`](crate::System::import) counts its imports from 0.
    pub fn code(&self) -> &[u8] {
        &self.metered.bytes
    }

    pub fn manifest(&self) -> &Manifest {
        &self.manifest
    }
}

impl Manifest {
    /// The line of the listing for a place in a stack trace, such as `6.5840/raft/raft.go:12`.
    pub(crate) fn line_of(&self, place: &str) -> Option<u32> {
        let (path, line) = place.rsplit_once(':')?;
        let mut names = path.rsplit('/');
        let (name, folder) = (names.next()?, names.next());
        let file = self.listing.files.iter().find(|file| file.name == name)?;
        if folder.is_some_and(|folder| folder != self.folder) {
            return None;
        }
        file.offset.checked_add(line.parse().ok()?)
    }
}

fn append(file: &mut Vec<u8>, name: &str, data: &[u8]) {
    CustomSection { name: name.into(), data: data.into() }.append_to(file);
}
