//! Replaces the names of the functions that the module imports from its JavaScript glue with
//! numbers.
//!
//! wasm-bindgen ends each of some 400 names with a hash, which can't be compressed, and both files
//! contain them all.

use anyhow::{Context, Result};
use wasm_encoder::reencode::{Reencode, RoundtripReencoder};
use wasm_encoder::{ImportSection, Module, RawSection};
use wasmparser::{Parser, Payload};
use xtask::content::replace_once;

/// Returns the module and its glue with numbers for names. The numbers follow the order of the
/// names, so the same glue always gives the same result, and the hash in its file name stays valid.
///
/// Fails if the module is invalid, or the glue does not define each import exactly once.
pub(super) fn numbered(program: &[u8], script: &str) -> Result<(Vec<u8>, String)> {
    let (mut module, mut script) = (Module::new(), script.to_owned());
    for payload in Parser::new(0).parse_all(program) {
        let payload = payload?;
        if let Payload::ImportSection(imports) = payload {
            let imports = imports.into_imports().collect::<Result<Vec<_>, _>>()?;
            let mut section = ImportSection::new();
            for import in &imports {
                let number = imports.iter().filter(|other| other.name < import.name).count();
                script =
                    replace_once(&script, &format!(" {}:", import.name), &format!(" {number}:"))
                        .context("The script of wasm-bindgen is not as expected.")?;
                let kind = RoundtripReencoder.entity_type(import.ty)?;
                section.import(import.module, &number.to_string(), kind);
            }
            module.section(&section);
        } else if let Some((id, range)) = payload.as_section() {
            module.section(&RawSection { id, data: &program[range] });
        }
    }
    Ok((module.finish(), script))
}

#[cfg(test)]
mod tests {
    use wasm_encoder::{EntityType, TypeSection};

    use super::*;

    fn program(names: [&str; 2]) -> Vec<u8> {
        let (mut types, mut imports) = (TypeSection::new(), ImportSection::new());
        types.ty().function([], []);
        for name in names {
            imports.import("script", name, EntityType::Function(0));
        }
        let mut module = Module::new();
        module.section(&types).section(&imports);
        module.finish()
    }

    #[test]
    fn program_and_script_agree_on_the_numbers() {
        let named = program(["now_ab", "now_a"]);
        let both = numbered(&named, "{ now_a: f, now_ab: g }").unwrap();
        assert_eq!(both, (program(["1", "0"]), "{ 0: f, 1: g }".to_owned()));
        assert!(numbered(&named, "{ now_a: f }").is_err());
    }
}
