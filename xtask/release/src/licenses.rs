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
use xtask::tools::{Toolbox, capture_output};

pub(crate) const FILE_NAME: &str = "licences.html";

/// The version of all packages in the workspace.
pub(crate) const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The licenses that we accept. If a library offers a choice, we prefer the shortest, listed first.
const PREFERRED_LICENSES: [&str; 8] = [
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

/// A third-party crate or npm package.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Library {
    name: String,
    version: String,
    /// Names without email addresses.
    authors: Vec<String>,
    /// The URL of the source code.
    repository: Option<String>,
    /// An SPDX expression.
    license: String,
    /// The local folder with the source code.
    folder: PathBuf,
}

/// Groups libraries by the name and text of their license, so that each text appears only once.
type LibrariesByLicense<'a> = BTreeMap<(&'static str, String), BTreeSet<&'a Library>>;

/// Generates the licenses page for a build of the workspace's `packages`, where `page` means the
/// app. Fails if a library has no acceptable license.
pub(crate) fn generate_html(toolbox: &Toolbox, packages: &[&str], target: &str) -> Result<String> {
    let mut libraries = third_party_crates(toolbox, packages, target)?;
    if packages.contains(&"page") {
        for folder in editor::bundled_packages(toolbox)? {
            libraries.push(Library::from_npm_folder(folder)?);
        }
    }

    let mut by_license = LibrariesByLicense::new();
    for library in &libraries {
        for license in choose_licenses(&library.license).with_context(|| library.name.clone())? {
            let text = library.license_text(license)?;
            by_license.entry((license.name, text)).or_default().insert(library);
        }
    }

    let own_license = fs::read_to_string(toolbox.root().join("LICENSE"))
        .context("Couldn't read the LICENSE file.")?;
    Ok(render_html(&own_license, target, &by_license))
}

/// Returns the third-party crates that are linked into `packages`.
fn third_party_crates(toolbox: &Toolbox, packages: &[&str], target: &str) -> Result<Vec<Library>> {
    let linked = linked_packages(toolbox, packages, target)?;

    let arguments = ["metadata", "--locked", "--format-version", "1", "--filter-platform", target];
    let metadata: Value = serde_json::from_str(&capture_output(&mut toolbox.cargo(&arguments)?)?)?;
    let all_packages =
        metadata["packages"].as_array().context("`cargo metadata` didn't list any packages.")?;

    // Packages without a source are our own.
    let third_party = all_packages.iter().filter(|package| !package["source"].is_null());
    let mut libraries = third_party.map(Library::from_metadata).collect::<Result<Vec<_>>>()?;
    libraries.retain(|library| linked.contains(&(library.name.clone(), library.version.clone())));
    Ok(libraries)
}

/// Returns the name and version of every package that's linked into `packages`. That excludes
/// procedural macros, build dependencies, and dev dependencies.
fn linked_packages(
    toolbox: &Toolbox,
    packages: &[&str],
    target: &str,
) -> Result<BTreeSet<(String, String)>> {
    let mut command = toolbox.cargo(&["tree", "--locked", "--target", target])?;
    command.args(["--edges", "normal,no-proc-macro", "--prefix", "none", "--format", "{p}"]);
    for package in packages {
        match *package {
            // The app is a feature of the root package.
            "page" => command.args(["--package", "kvorum", "--features", "page"]),
            package => command.args(["--package", package]),
        };
    }
    let tree = capture_output(&mut command)?;

    // A line looks like `yew v0.23.0`, with a suffix if the package was already listed.
    let parse_line = |line: &str| {
        let (name, rest) = line.split_once(" v")?;
        Some((name.to_owned(), rest.split(' ').next()?.to_owned()))
    };
    Ok(tree.lines().filter_map(parse_line).collect())
}

/// Chooses the preferred licenses that satisfy an SPDX expression.
fn choose_licenses(offered: &str) -> Result<Vec<LicenseId>> {
    let expression = Expression::parse_mode(offered, ParseMode::LAX)
        .with_context(|| format!("`{offered}` is not a valid SPDX license expression."))?;
    let preferred: Vec<_> =
        PREFERRED_LICENSES.iter().map(|name| Licensee::parse(name)).collect::<Result<_, _>>()?;
    let chosen = expression
        .minimized_requirements(&preferred)
        .with_context(|| format!("`{offered}` requires a license that Kvorum doesn't accept."))?;
    Ok(chosen.into_iter().filter_map(|requirement| requirement.license.id()).collect())
}

impl Library {
    /// Reads one of the packages in the output of `cargo metadata`.
    fn from_metadata(package: &Value) -> Result<Self> {
        let field = |key: &str| package[key].as_str().map(str::to_owned);
        let name = field("name").context("A package has no name.")?;
        let manifest = field("manifest_path").context("A package has no manifest.")?;
        let authors = package["authors"].as_array().into_iter().flatten();
        let name_without_email = |author: &Value| {
            let name = author.as_str()?.split('<').next()?.trim();
            (!name.is_empty()).then(|| name.to_owned())
        };

        Ok(Self {
            version: field("version").context("A package has no version.")?,
            authors: authors.filter_map(name_without_email).collect(),
            repository: field("repository").filter(|url| url.starts_with("https://")),
            license: field("license")
                .with_context(|| format!("{name} doesn't specify a license."))?,
            folder: PathBuf::from(manifest)
                .parent()
                .context("A manifest has no parent folder.")?
                .into(),
            name,
        })
    }

    /// Reads an npm package, whose manifest uses the same keys as Cargo's metadata for the name,
    /// version, and license. Its license file names the authors.
    fn from_npm_folder(folder: PathBuf) -> Result<Self> {
        let manifest = folder.join("package.json");
        let mut package: Value = serde_json::from_slice(&fs::read(&manifest)?)?;
        package["manifest_path"] = manifest.to_string_lossy().into();
        Self::from_metadata(&package)
    }

    /// Returns the license text that the library ships, or else the standard text with the
    /// library's authors filled in.
    fn license_text(&self, license: LicenseId) -> Result<String> {
        if let Some(file) = self.find_license_file(license)? {
            let text = fs::read_to_string(&file)
                .with_context(|| format!("Couldn't read {}.", file.display()))?;
            return Ok(text.replace("\r\n", "\n").trim().to_owned());
        }

        let authors = match &self.authors[..] {
            [] => format!("the authors of {}", self.name),
            authors => authors.join(", "),
        };
        let template = license.text().trim();
        let text = template.replace("<year> <copyright holders>", &authors);
        Ok(text.replace("<year> <owner>", &authors))
    }

    /// Looks for a file that's named after `license`, such as `LICENSE-MIT`, and falls back to a
    /// plain `LICENSE` file.
    fn find_license_file(&self, license: LicenseId) -> Result<Option<PathBuf>> {
        // For example, the family of `Apache-2.0` is `APACHE`.
        let family = license.name.split('-').next().unwrap_or_default().to_uppercase();

        let mut specific_file = None;
        let mut plain_file = None;
        for entry in fs::read_dir(&self.folder)? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().to_uppercase();
            if name.starts_with("LICEN") && name.contains(&format!("-{family}")) {
                specific_file = Some(entry.path());
            } else if matches!(name.split('.').next(), Some("LICENSE" | "LICENCE")) {
                plain_file = Some(entry.path());
            }
        }
        Ok(specific_file.or(plain_file))
    }
}

/// Renders Kvorum's own license, followed by each third-party license and the libraries under it.
fn render_html(own_license: &str, target: &str, by_license: &LibrariesByLicense) -> String {
    let c_library = if target.ends_with("musl") {
        " and the musl C library (by Rich Felker and others)"
    } else {
        ""
    };
    let mut html = format!(
        "<!DOCTYPE html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <link rel=\"icon\" href=\"data:,\">\n\
         <meta name=\"color-scheme\" content=\"light dark\">\n\
         <title>Licenses of Kvorum {VERSION}</title>\n<style>{STYLE}</style>\n<main>\n\
         <h1>Licenses of Kvorum {VERSION}</h1>\n<pre>{}</pre>\n<h2>Third-party software</h2>\n\
         <p>Kvorum uses the Rust standard library (by the Rust Project){c_library} under the MIT \
         license. It also includes the following libraries:</p>\n",
        escape_html(own_license.trim())
    );

    // Writing to a `String` can't fail.
    for ((license, text), libraries) in by_license {
        let _ = writeln!(html, "<h3>{}</h3>\n<ul>", escape_html(license));
        for library in libraries {
            let _ = writeln!(html, "<li>{}</li>", render_credit(library));
        }
        let _ = writeln!(html, "</ul>\n<pre>{}</pre>", escape_html(text));
    }
    html + "</main>\n</html>\n"
}

/// Renders a library's name and version, linked to its repository, followed by its authors.
fn render_credit(library: &Library) -> String {
    let mut credit = escape_html(&format!("{} {}", library.name, library.version));
    if let Some(url) = &library.repository {
        credit = format!("<a href=\"{}\">{credit}</a>", escape_html(url));
    }
    if !library.authors.is_empty() {
        credit += &format!(", by {}", escape_html(&library.authors.join(", ")));
    }
    credit
}

fn escape_html(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_fewest_preferred_licenses_that_satisfy_an_expression_are_chosen() {
        let chosen = |offered| {
            choose_licenses(offered).unwrap().iter().map(|license| license.name).collect::<Vec<_>>()
        };

        assert_eq!(chosen("Apache-2.0/MIT"), ["MIT"]);
        assert_eq!(chosen("Apache-2.0 OR BSL-1.0"), ["BSL-1.0"]);
        assert_eq!(chosen("(MIT OR Apache-2.0) AND Unicode-3.0"), ["MIT", "Unicode-3.0"]);
    }

    #[test]
    fn an_unacceptable_or_unknown_license_is_rejected() {
        let error = choose_licenses("GPL-3.0-only").unwrap_err().to_string();
        assert!(error.contains("GPL-3.0-only"), "{error}");

        assert!(choose_licenses("whatever").is_err());
    }

    #[test]
    fn deny_toml_allows_every_preferred_license() {
        let deny_toml = fs::read_to_string(xtask::repository().unwrap().join("deny.toml")).unwrap();

        for license in PREFERRED_LICENSES {
            assert!(deny_toml.contains(&format!("\"{license}\"")), "add {license} to deny.toml");
        }
    }

    #[test]
    fn the_license_page_credits_the_apps_libraries_and_their_authors() {
        let root = xtask::repository().unwrap();
        let toolbox = Toolbox::without_tools(&root);

        let html = generate_html(&toolbox, &["page"], xtask::tools::WASM_TARGET).unwrap();

        // Samples of an author, a library, a copyright notice, and a license text.
        for sample in
            ["Justin Starry", ">slab ", "Copyright (c) 2019 Carl Lerche", "Boost Software License"]
        {
            assert!(html.contains(sample), "{sample} is missing");
        }
        assert!(!html.contains(">clap "), "only the native binary uses clap");
        assert!(!html.contains("&lt;year&gt;"), "a copyright placeholder wasn't filled in");
    }
}
