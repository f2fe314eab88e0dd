//! Generates the HTML page with the licenses of all libraries in a build.
//!
//! `deny.toml` decides which licenses are allowed; `cargo xtask test deny` checks that with
//! cargo-deny.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result};
use serde_json::Value;
use spdx::{Expression, LicenseId, Licensee, ParseMode};
use xtask::app::lazy_assets::editor;
use xtask::tools::{Toolbox, output};

/// The name of the generated file.
pub(crate) const FILE: &str = "licences.html";

/// The version of all packages in the workspace.
pub(crate) const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The order of preference if a library offers several licenses: the shortest text first.
const PREFERRED: [&str; 8] = [
    "MIT",
    "ISC",
    "Zlib",
    "BSL-1.0",
    "BSD-3-Clause",
    "Unicode-3.0",
    "Apache-2.0",
    "Apache-2.0 WITH LLVM-exception",
];

const STYLE: &str = "body { max-width: 76ch; margin: 2rem auto; padding: 0 1rem; font: 1rem/1.5 system-ui, sans-serif }
pre { white-space: pre-wrap; font-size: 0.8125rem }
li { overflow-wrap: anywhere }";

/// A library as cargo knows it.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Library {
    name: String,
    version: String,
    /// Without their email addresses.
    authors: Vec<String>,
    /// The URL of the source code.
    repository: Option<String>,
    /// As an SPDX expression.
    licence: String,
    /// The local folder with the source code.
    folder: PathBuf,
}

/// A page with the licences of all libraries that these packages of the workspace contain when they
/// are built for a target.
///
/// Fails if cargo does not know the packages, or a library has no acceptable license.
pub(crate) fn page(toolbox: &Toolbox, packages: &[&str], target: &str) -> Result<String> {
    let contained = contained(toolbox, packages, target)?;
    let arguments = ["metadata", "--locked", "--format-version", "1", "--filter-platform", target];
    let metadata: Value = serde_json::from_str(&output(&mut toolbox.cargo(&arguments)?)?)?;
    let all =
        metadata["packages"].as_array().context("`cargo metadata` didn't list any packages.")?;
    // Packages without a source are our own.
    let others = all.iter().filter(|package| !package["source"].is_null());
    let libraries = others.map(Library::read).collect::<Result<Vec<_>>>()?;
    let of_editor =
        if packages.contains(&"page") { editor::packages(toolbox)? } else { Vec::new() };
    let of_editor = of_editor.into_iter().map(Library::of_npm).collect::<Result<Vec<_>>>()?;
    let mut texts: BTreeMap<(&str, String), BTreeSet<&Library>> = BTreeMap::new();
    let is_contained =
        |library: &&Library| contained.contains(&(library.name.clone(), library.version.clone()));
    for library in libraries.iter().filter(is_contained).chain(&of_editor) {
        for licence in choose(&library.licence).with_context(|| library.name.clone())? {
            let text = library.text(licence)?;
            texts.entry((licence.name, text)).or_default().insert(library);
        }
    }
    let own = fs::read_to_string(toolbox.root().join("LICENSE"))
        .context("Couldn't read the LICENSE file.")?;
    let c = if target.ends_with("musl") {
        " and the musl C library (by Rich Felker and others)"
    } else {
        ""
    };
    Ok(to_html(&own, c, &texts))
}

/// The names and versions of all packages that are linked into these, without build and dev
/// dependencies.
fn contained(
    toolbox: &Toolbox,
    packages: &[&str],
    target: &str,
) -> Result<BTreeSet<(String, String)>> {
    let edges = ["--edges", "normal,no-proc-macro", "--prefix", "none", "--format", "{p}"];
    let mut command = toolbox.cargo(&["tree", "--locked", "--target", target])?;
    command.args(edges);
    for package in packages {
        match *package {
            // The app is a feature of the root package.
            "page" => command.args(["--package", "kvorum", "--features", "page"]),
            package => command.args(["--package", package]),
        };
    }
    let tree = output(&mut command)?;
    // A line is `yew v0.23.0`, with a suffix if the package was listed before.
    let pair = |line: &str| {
        let (name, rest) = line.split_once(" v")?;
        Some((name.to_owned(), rest.split(' ').next()?.to_owned()))
    };
    Ok(tree.lines().filter_map(pair).collect())
}

/// Chooses the preferred licenses that satisfy an SPDX expression.
fn choose(offered: &str) -> Result<Vec<LicenseId>> {
    let expression = Expression::parse_mode(offered, ParseMode::LAX)
        .with_context(|| format!("`{offered}` is not a valid SPDX license expression."))?;
    let preferred: Vec<_> =
        PREFERRED.iter().map(|name| Licensee::parse(name)).collect::<Result<_, _>>()?;
    let chosen = expression
        .minimized_requirements(&preferred)
        .with_context(|| format!("`{offered}` requires a license that Kvorum doesn't accept."))?;
    Ok(chosen.into_iter().filter_map(|requirement| requirement.license.id()).collect())
}

impl Library {
    fn read(package: &Value) -> Result<Self> {
        let text = |key: &str| package[key].as_str().map(str::to_owned);
        let name = text("name").context("A package has no name.")?;
        let manifest = text("manifest_path").context("A package has no manifest.")?;
        let authors = package["authors"].as_array().into_iter().flatten();
        let person = |author: &Value| {
            let name = author.as_str()?.split('<').next()?.trim();
            (!name.is_empty()).then(|| name.to_owned())
        };
        Ok(Self {
            version: text("version").context("A package has no version.")?,
            authors: authors.filter_map(person).collect(),
            repository: text("repository").filter(|address| address.starts_with("https://")),
            licence: text("license")
                .with_context(|| format!("{name} doesn't specify a license."))?,
            folder: PathBuf::from(manifest)
                .parent()
                .context("A manifest has no parent folder.")?
                .into(),
            name,
        })
    }

    /// The npm package in this folder. Its license file names the authors.
    fn of_npm(folder: PathBuf) -> Result<Self> {
        let manifest = folder.join("package.json");
        let mut package: Value = serde_json::from_slice(&fs::read(&manifest)?)?;
        package["manifest_path"] = manifest.to_string_lossy().into();
        Self::read(&package)
    }

    /// The license text that the library ships, or else the standard text with the library's
    /// authors filled in.
    fn text(&self, licence: LicenseId) -> Result<String> {
        let family = licence.name.split('-').next().unwrap_or_default().to_uppercase();
        let (mut specific, mut general) = (None, None);
        for entry in fs::read_dir(&self.folder)? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().to_uppercase();
            if !name.starts_with("LICEN") {
                continue;
            }
            match name.split('.').next() {
                _ if name.contains(&format!("-{family}")) => specific = Some(entry.path()),
                Some("LICENSE" | "LICENCE") => general = Some(entry.path()),
                _ => {}
            }
        }
        if let Some(file) = specific.or(general) {
            let text = fs::read_to_string(&file)
                .with_context(|| format!("Couldn't read {}.", file.display()))?;
            return Ok(text.replace("\r\n", "\n").trim().to_owned());
        }
        let authors = match &self.authors[..] {
            [] => format!("the authors of {}", self.name),
            authors => authors.join(", "),
        };
        let text = licence.text().trim().to_owned();
        Ok(["<year> <copyright holders>", "<year> <owner>"]
            .iter()
            .fold(text, |text, place| text.replace(place, &authors)))
    }
}

fn to_html(
    own: &str,
    c_library: &str,
    texts: &BTreeMap<(&str, String), BTreeSet<&Library>>,
) -> String {
    let mut page = format!(
        "<!DOCTYPE html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <link rel=\"icon\" href=\"data:,\">\n\
         <meta name=\"color-scheme\" content=\"light dark\">\n\
         <title>Licenses of Kvorum {VERSION}</title>\n<style>{STYLE}</style>\n<main>\n\
         <h1>Licenses of Kvorum {VERSION}</h1>\n<pre>{}</pre>\n<h2>Third-party software</h2>\n\
         <p>Kvorum uses the Rust standard library (by the Rust Project){c_library} under the MIT \
         license. It also includes the following libraries:</p>\n",
        escaped(own.trim())
    );
    // Writing to a `String` can't fail.
    for ((licence, text), libraries) in texts {
        let _ = writeln!(page, "<h3>{}</h3>\n<ul>", escaped(licence));
        for library in libraries {
            let Library { name, version, authors, repository, .. } = library;
            let name = escaped(&format!("{name} {version}"));
            let name = match repository {
                Some(address) => format!("<a href=\"{}\">{name}</a>", escaped(address)),
                None => name,
            };
            let by = if authors.is_empty() { "" } else { ", by " };
            let _ = writeln!(page, "<li>{name}{by}{}</li>", escaped(&authors.join(", ")));
        }
        let _ = writeln!(page, "</ul>\n<pre>{}</pre>", escaped(text));
    }
    page + "</main>\n</html>\n"
}

/// Escapes text for HTML.
fn escaped(text: &str) -> String {
    [("&", "&amp;"), ("<", "&lt;"), (">", "&gt;"), ("\"", "&quot;")]
        .iter()
        .fold(text.to_owned(), |text, (from, to)| text.replace(from, to))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn of_a_choice_the_shortest_is_taken_and_never_less_than_is_asked() {
        let names = |offered| {
            choose(offered).unwrap().iter().map(|licence| licence.name).collect::<Vec<_>>()
        };
        assert_eq!(names("Apache-2.0/MIT"), ["MIT"]);
        assert_eq!(names("Apache-2.0 OR BSL-1.0"), ["BSL-1.0"]);
        assert_eq!(names("(MIT OR Apache-2.0) AND Unicode-3.0"), ["MIT", "Unicode-3.0"]);
        let refused = choose("GPL-3.0-only").unwrap_err().to_string();
        assert!(refused.contains("GPL-3.0-only"), "{refused}");
        assert!(choose("whatever").is_err());
    }

    #[test]
    fn what_is_taken_is_allowed() {
        let allowed = xtask::repository().unwrap().join("deny.toml");
        let allowed = fs::read_to_string(allowed).unwrap();
        for licence in PREFERRED {
            assert!(allowed.contains(&format!("\"{licence}\"")), "deny.toml misses {licence}");
        }
    }

    #[test]
    fn the_page_names_its_libraries_and_their_authors() {
        let root = xtask::repository().unwrap();
        let toolbox = Toolbox::of(&root, [].iter()).unwrap();
        let page = page(&toolbox, &["page"], xtask::tools::WASM_TARGET).unwrap();
        for part in
            ["Justin Starry", ">slab ", "Copyright (c) 2019 Carl Lerche", "Boost Software License"]
        {
            assert!(page.contains(part), "{part} is missing");
        }
        assert!(!page.contains(">clap "), "what only the native program needs");
        assert!(!page.contains("&lt;year&gt;"), "a text whose authors are missing");
    }
}
