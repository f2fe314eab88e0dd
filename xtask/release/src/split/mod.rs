//! Splits the app's WebAssembly module in two, so that the app starts sooner.
//!
//! Most of the code runs only when the user asks for a feature. That code moves to the *deferred
//! module*, which the app loads when it's idle or needs it (`src/browser/deferred.rs`). The rest is
//! the *first module*. Development builds aren't split.
//!
//! # The algorithm
//!
//! Suppose that `main` calls `draw` and `search`, and that `search` calls `draw` and `rank`.
//!
//! 1. `later.txt` lists the entry points of the features to defer, in this case `search`.
//! 2. `graph.rs` uses the linker's relocations to find out which functions and constants refer to
//!    which others.
//! 3. `cut::plan` walks that graph from the roots, such as `main`, without entering a listed
//!    function. Everything that it misses is deferred: `search`, `rank`, and the constants that
//!    only they use.
//! 4. `cut::cut` writes both modules. The deferred one imports `draw`, and `main` now calls
//!    `search` through the function table. Until the deferred module fills that slot, it holds a
//!    stub that loads the module synchronously. Listing too much therefore freezes the app for a
//!    moment, but doesn't break it.
//! 5. `imports.rs` shortens the first module's import names, and wasm-opt optimizes both modules.
//!
//! The graph comes from the linker's output, but the module that gets split is wasm-bindgen's
//! rewrite of it. Function indices differ between the two, so functions are matched by name.
//!
//! The compiler inlines a function that has only one caller, which leaves nothing to defer. Listed
//! functions prevent that with `#[inline(never)]`, and `cargo xtask build` rejects a line of
//! `later.txt` that matches no function.

mod cut;
mod graph;
mod imports;
mod module;

use std::collections::BTreeMap;
use std::path::Path;
use std::{env, fs, io, panic, process, thread};

use anyhow::{Context, Result, anyhow, ensure};
use xtask::app::files::{add_to_head, fingerprint, linked_files};
use xtask::tools::{Toolbox, WASM_TARGET, run as run_command, rust, wasm_opt};

use crate::split::graph::Graph;
use crate::split::module::ParsedModule;

const LATER_TXT: &str = include_str!("later.txt");

/// The function that loads the deferred module synchronously.
const LOADER: &str = "page::browser::deferred::load_now";

/// If this environment variable is set, wasm-opt skips the deferred module, which takes four fifths
/// of its time. `.ci/run` sets it.
const QUICK_VARIABLE: &str = "KVORUM_QUICK_BUNDLE";

/// Whether to optimize and minify a release. That requires Binaryen and esbuild, and thus Node.js.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Minification {
    Yes,
    No,
}

/// Replaces the module in `folder` with the first and deferred modules, and returns `html` with
/// links to both. The module stays whole if it has no relocations or can't be split.
pub(crate) fn split_app(
    toolbox: &Toolbox,
    minification: Minification,
    folder: &Path,
    html: &str,
) -> Result<String> {
    let original_name = linked_file(html, "kvorum-wasm")?;
    let original_path = folder.join(original_name);
    let original =
        fs::read(&original_path).context("Couldn't read the app's WebAssembly module.")?;
    fs::remove_file(&original_path)?;

    let linker_output = fs::read(toolbox.target_folder()?.join(WASM_TARGET).join("web/page.wasm"))
        .context("Couldn't read the linker's output, page.wasm.")?;
    let glue_path = folder.join(linked_file(html, "kvorum-js")?);
    let glue = fs::read_to_string(&glue_path)?;

    let write = |stem: &str, wasm: &[u8]| write_module(toolbox, minification, folder, stem, wasm);
    let Some(app) = split_or_warn(&original, &linker_output, &glue) else {
        return Ok(html.replace(original_name, &write("kvorum", &original)?));
    };

    // Other compiler versions may inline other functions, and that must not break a build,
    // especially under `cargo install`.
    let is_error = minification == Minification::Yes && rust::has_pinned_rustc();
    report_unmatched(&app.unmatched_lines, is_error)?;
    fs::write(glue_path, &app.glue)?;

    let (first_name, deferred_name) = thread::scope(|scope| {
        let deferred = scope.spawn(|| {
            let is_quick = env::var_os(QUICK_VARIABLE).is_some();
            let minification = if is_quick { Minification::No } else { minification };
            write_module(toolbox, minification, folder, "kvorum-later", &app.modules.deferred)
        });
        let first_name = write("kvorum", &app.modules.first);
        (first_name, deferred.join().unwrap_or_else(|_| Err(anyhow!("A thread panicked."))))
    });
    let html = html.replace(original_name, &first_name?);
    let deferred_link = format!(
        "<link rel=\"alternate\" type=\"application/wasm\" id=\"kvorum-later\" href=\"./{}\">\n",
        deferred_name?
    );
    add_to_head(&html, &deferred_link)
}

/// Returns the name of the file that the `<link>` element with this ID points to.
fn linked_file<'h>(html: &'h str, id: &str) -> Result<&'h str> {
    let link = html.split("<link ").find(|link| link.contains(&format!("id=\"{id}\"")));
    link.and_then(|link| linked_files(link).next())
        .context("A required <link> element is missing from index.html.")
}

struct SplitApp {
    modules: cut::Modules,
    /// The JavaScript from wasm-bindgen, updated for the first module's shortened import names.
    glue: String,
    /// The lines of `later.txt` that match no function.
    unmatched_lines: Vec<String>,
}

/// Like [`try_split`], but turns any failure into a warning. A newer compiler may produce a module
/// that we can't read, and that must not keep anyone from building the app.
fn split_or_warn(original: &[u8], linker_output: &[u8], glue: &str) -> Option<SplitApp> {
    // The splitter trusts the indices in the module, so an unexpected one causes a panic.
    let result = panic::catch_unwind(|| try_split(original, linker_output, glue))
        .unwrap_or_else(|_| Err(anyhow!("the splitter panicked")));

    result.unwrap_or_else(|error| {
        println!(
            "warning: The app will start a little more slowly because the WebAssembly module from \
             this compiler couldn't be split: {error:#}"
        );
        None
    })
}

/// Splits `original`, the module that wasm-bindgen made from `linker_output`, according to
/// `later.txt`. Returns `None` if the linker didn't keep its relocations.
fn try_split(original: &[u8], linker_output: &[u8], glue: &str) -> Result<Option<SplitApp>> {
    let Some(graph) = Graph::read(linker_output)? else { return Ok(None) };

    // The module has mangled names, whereas `later.txt` and `LOADER` use Rust paths.
    let paths_by_name: BTreeMap<&str, String> = graph
        .function_names()
        .map(|name| (name, format!("{:#}", rustc_demangle::demangle(name))))
        .collect();
    let (&loader, _) = paths_by_name
        .iter()
        .find(|(_, path)| *path == LOADER)
        .with_context(|| format!("Couldn't find {LOADER} in the module."))?;

    let list = LaterList::parse(LATER_TXT);
    let paths: Vec<&str> = paths_by_name.values().map(String::as_str).collect();
    let unmatched_lines = list.unmatched_lines(&paths);
    let is_listed = |name: &str| paths_by_name.get(name).is_some_and(|path| list.defers(path));

    let original = ParsedModule::read(original)?;
    let plan = cut::plan(&original, &graph, is_listed, loader)?;
    let modules = cut::cut(&original, &plan)?;
    let (first, glue) = imports::shorten_names(&modules.first, glue)?;
    Ok(Some(SplitApp { modules: cut::Modules { first, ..modules }, glue, unmatched_lines }))
}

/// Reports any lines of `later.txt` that match no function, as an error or as a warning.
fn report_unmatched(lines: &[String], is_error: bool) -> Result<()> {
    if lines.is_empty() {
        return Ok(());
    }

    let message = format!(
        "The following lines in xtask/release/src/split/later.txt don't match any function. \
         Fix or delete them, or mark the functions `#[inline(never)]`:\n  {}",
        lines.join("\n  ")
    );
    ensure!(!is_error, message);
    println!("warning: {message}");
    Ok(())
}

/// The lines of `later.txt`, each of which is a prefix of function paths.
struct LaterList<'a> {
    deferred: Vec<&'a str>,
    /// The lines that start with `!`, which keep their matches in the first module.
    exceptions: Vec<&'a str>,
}

impl<'a> LaterList<'a> {
    fn parse(text: &'a str) -> Self {
        let mut list = Self { deferred: Vec::new(), exceptions: Vec::new() };
        for line in text.lines().filter(|line| !line.starts_with('#') && !line.is_empty()) {
            match line.strip_prefix('!') {
                Some(prefix) => list.exceptions.push(prefix),
                None => list.deferred.push(line),
            }
        }
        list
    }

    /// Returns the lines that match none of the function `paths`, as they're written in the file.
    fn unmatched_lines(&self, paths: &[&str]) -> Vec<String> {
        let is_unmatched = |prefix: &&str| !paths.iter().any(|path| matches_prefix(path, prefix));
        let deferred = self.deferred.iter().copied().filter(is_unmatched);
        let exceptions = self.exceptions.iter().copied().filter(is_unmatched);
        deferred.map(str::to_owned).chain(exceptions.map(|prefix| format!("!{prefix}"))).collect()
    }

    /// Whether the list asks to defer the function at `path`.
    fn defers(&self, path: &str) -> bool {
        // The linker merges identical functions, which derived impls and slice copies often are, so
        // other types may depend on this one. Only a line that names the trait can defer it.
        let may_be_derived = path.contains(" as core::") && !path.contains(" as core::fmt");
        let may_be_merged = may_be_derived || path.contains(" as <[_]>::");
        let can_defer = |prefix: &&str| !may_be_merged || prefix.contains(" as ");

        // The most specific line wins, so that an exception can have exceptions of its own.
        let is_match = |prefix: &&str| matches_prefix(path, prefix);
        let deferring = self.deferred.iter().copied().filter(is_match).filter(can_defer);
        let exceptions = self.exceptions.iter().copied().filter(is_match);
        deferring.map(str::len).max() > exceptions.map(str::len).max()
    }
}

/// Whether a function's path starts with `prefix`. This skips the `<` before a method's type and
/// Yew's wrapper around a component, so that a module's prefix matches those functions too.
fn matches_prefix(path: &str, prefix: &str) -> bool {
    let path = path.trim_start_matches('<');
    let path = path.strip_prefix("yew::virtual_dom::vcomp::PropsWrapper<").unwrap_or(path);
    path.starts_with(prefix)
}

/// The WebAssembly features of `wasm32-unknown-unknown`. wasm-opt needs them as flags, because a
/// split module doesn't declare them.
const FEATURE_FLAGS: [&str; 7] = [
    "--enable-bulk-memory",
    "--enable-bulk-memory-opt",
    "--enable-multivalue",
    "--enable-mutable-globals",
    "--enable-nontrapping-float-to-int",
    "--enable-reference-types",
    "--enable-sign-ext",
];

const OPTIMIZATION_FLAGS: [&str; 3] = [
    "-O3",
    // The lowest addresses are the far end of the stack, so constants can become offsets.
    "--low-memory-unused",
    // A long function compresses worse inside its caller, and a browser would compile both at once.
    "--one-caller-inline-max-function-size=20",
];

/// Writes a module to `STEM-FINGERPRINT.wasm`, optimized if requested, and returns that file name.
fn write_module(
    toolbox: &Toolbox,
    minification: Minification,
    folder: &Path,
    stem: &str,
    wasm: &[u8],
) -> Result<String> {
    let wasm = match minification {
        Minification::Yes => optimize(toolbox, stem, wasm)?,
        Minification::No => wasm.to_owned(),
    };

    let name = format!("{stem}-{}.wasm", fingerprint(&wasm));
    println!("{:>5} kB {name}", wasm.len() / 1_000);
    fs::write(folder.join(&name), wasm)?;
    Ok(name)
}

/// Optimizes a module with wasm-opt. The result is cached, because this takes a minute of CPU time,
/// and changing a style or serving the app builds the same module again.
fn optimize(toolbox: &Toolbox, stem: &str, wasm: &[u8]) -> Result<Vec<u8>> {
    let cache = toolbox.intermediate_folder()?.join("small");
    fs::create_dir_all(&cache)?;
    let flags = [FEATURE_FLAGS.as_slice(), OPTIMIZATION_FLAGS.as_slice()].concat();
    let settings = format!("{}-{}", wasm_opt().version, fingerprint(flags.join(" ").as_bytes()));
    let cached = cache.join(format!("{}-{settings}.wasm", fingerprint(wasm)));
    if cached.exists() {
        return Ok(fs::read(&cached)?);
    }

    evict_old_modules(&cache)?;
    let input = cache.join(format!("{stem}-{}.large", process::id()));
    let output = cache.join(format!("{stem}-{}.small", process::id()));
    fs::write(&input, wasm)?;

    // wasm-opt uses every core, which could disturb tests that are running real processes.
    let mut command = toolbox.with_low_priority().command("wasm-opt")?;
    command.args(flags).arg("-o").args([&output, &input]);
    run_command(&mut command)?;

    fs::remove_file(&input)?;
    fs::rename(&output, &cached)?;
    Ok(fs::read(&cached)?)
}

/// Deletes the oldest files in the cache to make room for this build's modules.
fn evict_old_modules(cache: &Path) -> Result<()> {
    const MAX_CACHED_FILES: usize = 8;
    const FILES_PER_BUILD: usize = 2;

    let mut files = fs::read_dir(cache)?.collect::<io::Result<Vec<_>>>()?;
    files.sort_by_cached_key(|file| file.metadata().and_then(|metadata| metadata.modified()).ok());
    for old in files.iter().rev().skip(MAX_CACHED_FILES - FILES_PER_BUILD) {
        // Another build may have deleted it already.
        let _ = fs::remove_file(old.path());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_prefix_defers_the_functions_methods_and_components_under_it() {
        let list = LaterList::parse("# words\n\na::b::\na::T>::far\n!a::b::near\n");

        for path in [
            "a::b::c::far",
            "<a::b::T>::far",
            "<a::b::T as core::fmt::Display>::fmt",
            "<a::T>::far::{closure#0}",
            "<yew::virtual_dom::vcomp::PropsWrapper<a::b::T> as M>::mount",
        ] {
            assert!(list.defers(path), "{path}");
        }
    }

    #[test]
    fn unlisted_excepted_and_possibly_shared_functions_are_not_deferred() {
        let list = LaterList::parse("# words\n\na::b::\na::T>::far\n!a::b::near\n");

        assert!(!list.defers("a::c"), "it isn't listed");
        assert!(!list.defers("core::f::<a::b::T>"), "only its type argument is listed");
        assert!(!list.defers("a::b::near"), "it's an exception");

        // The linker may have merged these with another type's identical functions.
        assert!(!list.defers("<a::b::T as core::clone::Clone>::clone"));
        assert!(!list.defers("<a::b::T as <[_]>::to_vec_in::ConvertVec>::to_vec"));
    }

    #[test]
    fn an_exception_can_have_exceptions() {
        let list = LaterList::parse("a::\n!a::state::\na::state::update\n");

        assert!(list.defers("a::menu::view"));
        assert!(!list.defers("a::state::is_open"));
        assert!(list.defers("a::state::update"));
    }

    #[test]
    fn lines_and_exceptions_that_match_no_function_are_reported() {
        let list = LaterList::parse("a::T>::\n!a::T>::near\n!a::T>::renamed\ngone::\n");

        let unmatched = list.unmatched_lines(&["<a::T>::far", "<a::T>::near"]);

        let error = report_unmatched(&unmatched, true).unwrap_err().to_string();
        assert!(error.ends_with(":\n  gone::\n  !a::T>::renamed"), "{error}");
        report_unmatched(&unmatched, false).expect("in warning mode, they aren't an error");
        report_unmatched(&[], true).expect("there's nothing to report");
    }

    #[test]
    fn a_module_that_cannot_be_parsed_is_left_unsplit() {
        let unknown_wasm_version = b"\0asm\x02\0\0\0";

        assert!(try_split(unknown_wasm_version, unknown_wasm_version, "").is_err());
        assert!(split_or_warn(unknown_wasm_version, unknown_wasm_version, "").is_none());
    }

    #[test]
    fn a_linked_file_is_found_by_the_links_id() {
        let page = "<link id=\"a\" href=\"./x.js\">\n\
            <link id=\"kvorum-wasm\" href=\"./y.wasm\" as=\"fetch\">";

        assert_eq!(linked_file(page, "kvorum-wasm").unwrap(), "y.wasm");
        assert!(linked_file(page, "b").is_err());
    }
}
