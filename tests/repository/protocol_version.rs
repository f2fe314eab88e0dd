//! Messages identify their variants and fields by position. If a message's type changed while the
//! protocol's version didn't, a tab left open during an upgrade would misread the server's messages
//! instead of telling its user to reload.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use kvorum_determinism::digest::Digest;
use kvorum_server_protocol::VERSION;
use syn::spanned::Spanned;
use test_support::folder::list_entries;

use crate::files::{path, read};

/// The protocol's version, and the digest of its types.
const CURRENT: (u16, u64) = (9, 12768710292589199439);

/// The types that are sent as whole messages.
const MESSAGES: [&str; 6] =
    ["FromPage", "FromServer", "FromParticipant", "ToParticipant", "FromObserver", "HostFocus"];

#[test]
fn the_version_changes_whenever_a_message_does() {
    let layouts = Vec::from_iter(message_layouts()).join("\n");
    let Digest(digest) = Digest::of(layouts.as_bytes());

    assert_eq!(
        (VERSION, digest),
        CURRENT,
        "If a message has changed, bump VERSION in crates/server-protocol/src/messages/mod.rs. Then \
         update CURRENT in this test. The messages consist of these types:\n{layouts}\n"
    );
}

/// Returns the layouts of the messages and of all the types that they contain.
fn message_layouts() -> BTreeSet<String> {
    let mut definitions = BTreeMap::new();
    for folder in ["crates", "src"] {
        find_definitions(&path(folder), &mut definitions);
    }
    let definitions_of = |name: &str| definitions.get(name).into_iter().flatten();

    let mut unvisited: Vec<&Definition> = Vec::new();
    for name in MESSAGES {
        assert!(definitions.contains_key(name), "There's no message type {name}. Update MESSAGES.");
        unvisited.extend(definitions_of(name));
    }

    let mut layouts = BTreeSet::new();
    while let Some(Definition { file, layout, field_types }) = unvisited.pop() {
        if !layouts.insert(layout.clone()) {
            continue;
        }

        // We don't resolve imports, so unless a name is defined in the same file, we include every
        // type that has it.
        for name in field_types.split(|c: char| !c.is_alphanumeric()) {
            match definitions_of(name).find(|definition| definition.file == *file) {
                Some(definition) => unvisited.push(definition),
                None => unvisited.extend(definitions_of(name)),
            }
        }
    }
    layouts
}

/// A struct or an enum that can be deserialized.
struct Definition {
    file: PathBuf,
    /// Its name, variants, and fields, without comments, such as `Cursor(run: u64, actions: usize)`.
    layout: String,
    /// The types of all its fields, separated by spaces.
    field_types: String,
}

/// Adds the definitions in a file or a folder, by name.
fn find_definitions(file: &Path, definitions: &mut BTreeMap<String, Vec<Definition>>) {
    if file.is_dir() {
        for entry in list_entries(file) {
            find_definitions(&entry, definitions);
        }
        return;
    }
    if file.extension().is_none_or(|extension| extension != "rs") {
        return;
    }

    // Parsing is slow, so skip the files that can't have a match.
    let source = read(&file.to_string_lossy());
    if !source.contains("Deserialize") {
        return;
    }

    for item in syn::parse_file(&source).expect("valid Rust").items {
        let (name, variants) = match &item {
            syn::Item::Struct(item) if is_deserialized(&item.attrs) => {
                (item.ident.to_string(), vec![(String::new(), &item.fields)])
            }
            syn::Item::Enum(item) if is_deserialized(&item.attrs) => {
                let variants = item.variants.iter();
                let variants = variants.map(|it| (format!(" | {}", it.ident), &it.fields));
                (item.ident.to_string(), variants.collect())
            }
            _ => continue,
        };

        let mut layout = name.clone();
        let mut field_types = String::new();
        for (variant, fields) in variants {
            let mut described = Vec::new();
            for field in fields {
                let name = field.ident.as_ref().map(|name| format!("{name}: ")).unwrap_or_default();
                described.push(name + &text_of(&field.ty));
                field_types += &format!("{} ", text_of(&field.ty));
            }
            layout += &format!("{variant}({})", described.join(", "));
        }

        let definition = Definition { file: file.to_path_buf(), layout, field_types };
        definitions.entry(name).or_default().push(definition);
    }
}

fn is_deserialized(attributes: &[syn::Attribute]) -> bool {
    let mut derives = attributes.iter().filter(|attribute| attribute.path().is_ident("derive"));
    derives.any(|derive| text_of(derive).contains("Deserialize"))
}

fn text_of(syntax: &impl Spanned) -> String {
    syntax.span().source_text().expect("it was parsed from a file")
}
