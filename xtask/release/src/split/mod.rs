//! Splits the WebAssembly module of a release in two: the code that draws the first cards, and the
//! rest, which the page loads when it is idle or on demand (`src/browser/deferred.rs`).
//!
//! The second part consists of Rust modules that run only at the user's request, plus everything
//! that only they refer to. The reference graph comes from the linker (`graph.rs`), so data can
//! move, too. If the first part calls a function that is not loaded yet, a stub loads the rest
//! synchronously. That is correct but blocks the page, so the page avoids it
//! (`src/browser/deferred.rs`).
//!
//! `later.txt` lists the names of the functions that load later. The compiler merges a function
//! that has only one caller into its caller, and then it can't load later: `#[inline(never)]`
//! prevents that for the functions in the list. `cargo xtask build` fails on a line that matches no
//! function. A development page is not cut.

mod cut;
mod graph;
mod imports;
mod module;

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io, panic, process, thread};

use anyhow::{Context, Result, anyhow, ensure};
use xtask::app::files::{add_to_head, fingerprint, linked_files};
use xtask::tools::{Toolbox, WASM_TARGET, run as run_command, rust, wasm_opt};

use crate::split::graph::Graph;
use crate::split::module::ParsedModule;

/// The name prefixes of the functions that load later.
const LATER: &str = include_str!("later.txt");

/// The function that loads the second part synchronously.
const LOADER: &str = "page::browser::deferred::load_now";

/// Whether a release is optimized and minified. That needs Binaryen and esbuild, which need
/// Node.js.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Minification {
    Yes,
    No,
}

/// Splits the module in a build's folder, and links the second part in the page. A module that was
/// linked without relocations stays whole, and so does one that can't be split.
pub(crate) fn release(
    toolbox: &Toolbox,
    minification: Minification,
    folder: &Path,
    page: &str,
) -> Result<String> {
    let name = linked_file(page, "kvorum-wasm")?;
    let whole =
        fs::read(folder.join(name)).context("Couldn't read the app's WebAssembly module.")?;
    fs::remove_file(folder.join(name))?;
    let linked = toolbox.target()?.join(WASM_TARGET).join("web/page.wasm");
    let linked = fs::read(linked).context("Couldn't read the linker's output, page.wasm.")?;
    let file = folder.join(linked_file(page, "kvorum-js")?);
    let Some(SplitPage { parts, script, unmatched }) =
        split(&whole, &linked, &fs::read_to_string(&file)?)
    else {
        let whole = write_module(toolbox, minification, folder, "kvorum", &whole)?;
        return Ok(page.replace(name, &whole));
    };
    // Another compiler may inline other functions. That must stop no build, least of all that of
    // `cargo install`.
    report_unmatched(&unmatched, minification == Minification::Yes && rust::is_pinned())?;
    fs::write(file, script)?;
    let (first, later) = thread::scope(|scope| {
        let later = scope
            .spawn(|| write_module(toolbox, minification, folder, "kvorum-later", &parts.later));
        let first = write_module(toolbox, minification, folder, "kvorum", &parts.first);
        (first, later.join().unwrap_or_else(|_| Err(anyhow!("A thread panicked."))))
    });
    let (first, later) = (first?, later?);
    let link = format!(
        "<link rel=\"alternate\" type=\"application/wasm\" id=\"kvorum-later\" \
         href=\"./{later}\">\n"
    );
    add_to_head(&page.replace(name, &first), &link)
}

/// The file that a link of the page names.
fn linked_file<'p>(page: &'p str, id: &str) -> Result<&'p str> {
    let link = page.split("<link ").find(|link| link.contains(&format!("id=\"{id}\"")));
    link.and_then(|link| linked_files(link).next())
        .context("A required <link> element is missing from index.html.")
}

struct SplitPage {
    parts: cut::Parts,
    /// The script that loads the first part.
    script: String,
    /// The lines of `later.txt` that match no function.
    unmatched: Vec<String>,
}

/// A newer compiler may write a module that this code can't read, and that must not keep anybody
/// from building the page.
fn split(whole: &[u8], linked: &[u8], script: &str) -> Option<SplitPage> {
    let attempt = || try_split(whole, linked, script);
    // The readers index by the numbers in the module.
    let result =
        panic::catch_unwind(attempt).unwrap_or_else(|_| Err(anyhow!("the splitter panicked")));
    result.unwrap_or_else(|error| {
        println!(
            "warning: The app will start a little more slowly because the WebAssembly module from \
             this compiler couldn't be split: {error:#}"
        );
        None
    })
}

fn try_split(whole: &[u8], linked: &[u8], script: &str) -> Result<Option<SplitPage>> {
    let Some(graph) = Graph::read(linked)? else { return Ok(None) };
    let demangled: BTreeMap<&str, String> =
        graph.names().map(|name| (name, format!("{:#}", rustc_demangle::demangle(name)))).collect();
    let list = LaterList::read(LATER);
    let unmatched = list.unmatched(&Vec::from_iter(demangled.values().map(String::as_str)));
    let is_later = |name: &str| demangled.get(name).is_some_and(|name| list.is_later(name));
    let loads = demangled.iter().find(|(_, demangled)| *demangled == LOADER);
    let loads = *loads.with_context(|| format!("Couldn't find {LOADER} in the module."))?.0;
    let module = ParsedModule::read(whole)?;
    let parts = cut::cut(&module, &cut::plan(&module, &graph, is_later, loads)?)?;
    let (first, script) = imports::numbered(&parts.first, script)?;
    Ok(Some(SplitPage { parts: cut::Parts { first, ..parts }, script, unmatched }))
}

/// Refuses lines of `later.txt` that match no function, or only warns of them.
fn report_unmatched(lines: &[String], is_error: bool) -> Result<()> {
    if !lines.is_empty() {
        let message = format!(
            "The following lines in xtask/release/src/split/later.txt don't match any function. \
             Fix or delete them, or mark the functions `#[inline(never)]`:\n  {}",
            lines.join("\n  ")
        );
        ensure!(!is_error, message);
        println!("warning: {message}");
    }
    Ok(())
}

/// The name prefixes of the functions that load later, and the exceptions that stay.
struct LaterList<'a> {
    later: Vec<&'a str>,
    stays: Vec<&'a str>,
}

impl<'a> LaterList<'a> {
    fn read(text: &'a str) -> Self {
        let lines = text.lines().filter(|line| !line.starts_with('#') && !line.is_empty());
        let (stays, later): (Vec<_>, Vec<_>) = lines.partition(|line| line.starts_with('!'));
        Self { later, stays: stays.into_iter().map(|line| &line[1..]).collect() }
    }

    /// The lines that match none of these functions.
    fn unmatched(&self, names: &[&str]) -> Vec<String> {
        let is_unmatched =
            |prefix: &&&str| !names.iter().any(|name| from_module_path(name).starts_with(**prefix));
        let stays = self.stays.iter().filter(is_unmatched).map(|prefix| format!("!{prefix}"));
        self.later.iter().filter(is_unmatched).map(ToString::to_string).chain(stays).collect()
    }

    fn is_later(&self, name: &str) -> bool {
        // The linker merges identical functions, which derived impls and slice copies often are.
        // Such a function loads later only if the list names its trait.
        let is_derived = name.contains(" as core::") && !name.contains(" as core::fmt");
        let may_be_shared = is_derived || name.contains(" as <[_]>::");
        let begins = |with: &&str| from_module_path(name).starts_with(with);
        let is_listed = |with: &&str| begins(with) && (!may_be_shared || with.contains(" as "));

        // The most specific line wins, so that an exception can have exceptions of its own.
        let longest_later = self.later.iter().copied().filter(is_listed).map(str::len).max();
        let longest_stay = self.stays.iter().copied().filter(begins).map(str::len).max();
        longest_later > longest_stay
    }
}

/// A function's name, stripped to begin with its module path, also for methods and Yew's component
/// wrappers.
fn from_module_path(name: &str) -> &str {
    let name = name.trim_start_matches('<');
    name.strip_prefix("yew::virtual_dom::vcomp::PropsWrapper<").unwrap_or(name)
}

/// The WebAssembly features of `wasm32-unknown-unknown`. wasm-opt needs them as flags, because a
/// split module does not declare them.
const FEATURES: [&str; 7] = [
    "--enable-bulk-memory",
    "--enable-bulk-memory-opt",
    "--enable-multivalue",
    "--enable-mutable-globals",
    "--enable-nontrapping-float-to-int",
    "--enable-reference-types",
    "--enable-sign-ext",
];

/// The lowest addresses are the far end of the stack, so constants can become offsets. A long
/// function compresses worse inside its only caller, and a browser would compile both at once.
const OPTIMIZATIONS: [&str; 3] =
    ["-O3", "--low-memory-unused", "--one-caller-inline-max-function-size=20"];

/// Writes a module, and returns the name of its file.
fn write_module(
    toolbox: &Toolbox,
    minification: Minification,
    folder: &Path,
    name: &str,
    program: &[u8],
) -> Result<String> {
    let program = match minification {
        Minification::Yes => optimized(toolbox, name, program)?,
        Minification::No => program.to_owned(),
    };
    let name = format!("{name}-{}.wasm", fingerprint(&program));
    println!("{:>5} kB {name}", program.len() / 1_000);
    fs::write(folder.join(&name), program)?;
    Ok(name)
}

/// Optimizes a module with wasm-opt, or takes the result from the cache.
fn optimized(toolbox: &Toolbox, name: &str, program: &[u8]) -> Result<Vec<u8>> {
    let cache = toolbox.intermediate()?.join("small");
    fs::create_dir_all(&cache)?;
    let file = cache.join(format!("{}-{}.wasm", fingerprint(program), wasm_opt().version));
    if !file.exists() {
        optimize(toolbox, &cache, name, program, &file)?;
    }
    Ok(fs::read(&file)?)
}

/// Runs wasm-opt into the cache folder. It takes a minute of one core, and changing a style or
/// serving the page builds the same module again.
fn optimize(
    toolbox: &Toolbox,
    cache: &Path,
    name: &str,
    program: &[u8],
    into: &Path,
) -> Result<()> {
    /// Each build adds two files.
    const MAX_CACHED_FILES: usize = 8;
    let mut files = fs::read_dir(cache)?.collect::<io::Result<Vec<_>>>()?;
    files.sort_by_cached_key(|file| file.metadata().and_then(|metadata| metadata.modified()).ok());
    for old in files.iter().rev().skip(MAX_CACHED_FILES - 2) {
        // Another build may have deleted it already.
        let _ = fs::remove_file(old.path());
    }
    let [from, to] =
        ["large", "small"].map(|end| cache.join(format!("{name}-{}.{end}", process::id())));
    fs::write(&from, program)?;
    // wasm-opt uses all cores, and tests with real processes may be running.
    let mut command = toolbox.in_background().command("wasm-opt")?;
    run_command(command.args(FEATURES).args(OPTIMIZATIONS).arg("-o").args([&to, &from]))?;
    fs::remove_file(&from)?;
    Ok(fs::rename(&to, into)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_named_comes_later_but_not_what_others_may_share() {
        let list = LaterList::read("# words\n\na::b::\na::T>::far\n!a::b::near\n");
        for name in ["a::b::c::far", "<a::b::T>::far", "<a::b::T as core::fmt::Display>::fmt"] {
            assert!(list.is_later(name), "{name}");
        }
        assert!(list.is_later("<a::T>::far::{closure#0}"));
        assert!(list.is_later("<yew::virtual_dom::vcomp::PropsWrapper<a::b::T> as M>::mount"));
        for name in [
            "a::c",
            "a::b::near",
            "<a::b::T as core::clone::Clone>::clone",
            "<a::b::T as <[_]>::to_vec_in::ConvertVec>::to_vec",
            "core::f::<a::b::T>",
        ] {
            assert!(!list.is_later(name), "{name}");
        }
    }

    #[test]
    fn an_exception_can_have_exceptions() {
        let list = LaterList::read("a::\n!a::state::\na::state::update\n");
        assert!(list.is_later("a::menu::view"));
        assert!(!list.is_later("a::state::is_open"));
        assert!(list.is_later("a::state::update"));
    }

    #[test]
    fn a_line_or_an_exception_that_matches_nothing_is_an_error() {
        let list = LaterList::read("a::T>::\n!a::T>::near\n!a::T>::renamed\ngone::\n");
        let lines = list.unmatched(&["<a::T>::far", "<a::T>::near"]);
        let error = report_unmatched(&lines, true).unwrap_err().to_string();
        assert!(error.ends_with(":\n  gone::\n  !a::T>::renamed"), "{error}");
        report_unmatched(&lines, false).unwrap();
        report_unmatched(&[], true).unwrap();
    }

    #[test]
    fn a_module_that_cannot_be_read_stays_whole() {
        let later_version = b"\0asm\x02\0\0\0";
        assert!(try_split(later_version, later_version, "").is_err());
        assert!(split(later_version, later_version, "").is_none());
    }

    #[test]
    fn a_link_of_the_page_is_found_by_its_id() {
        let page = "<link id=\"a\" href=\"./x.js\">\n\
            <link id=\"kvorum-wasm\" href=\"./y.wasm\" as=\"fetch\">";
        assert_eq!(linked_file(page, "kvorum-wasm").unwrap(), "y.wasm");
        assert!(linked_file(page, "b").is_err());
    }
}
