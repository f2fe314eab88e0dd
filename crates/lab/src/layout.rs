//! Finds the program in a folder, and works out how its packages import each other.
//!
//! The lab's layout has changed over the years. The 2018 lab imports `labrpc` from a GOPATH, the
//! 2020 lab imports `../labrpc`, and later labs have a go.mod and import, say, `6.5840/labrpc`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use anyhow::{Context, Result, bail, ensure};

use crate::tokens::{BYTE_ORDER_MARK, tokens};

/// How many levels of subfolders to search for a package, and how many folders on each level.
const MAX_DEPTH: usize = 4;
const MAX_FOLDERS_PER_LEVEL: usize = 2_000;

/// The maximum number of lines in a package. Keep this in sync with `harness/host/hooks.go`.
const MAX_LINES: usize = (1 << 16) - 1;

/// A Maelstrom program either depends on Maelstrom's Go library or implements its protocol itself.
const MAELSTROM_MARKERS: [&str; 2] = ["maelstrom/demo/go", "in_reply_to"];

/// A Go package that Kvorum can run, which is either a Raft lab or a Maelstrom program.
pub struct Lab {
    pub(crate) package: PathBuf,
    /// The student's files, starting with the one that defines `Make` or `main`.
    pub(crate) files: Vec<GoFile>,
    /// The files in the package that belong to the course's tester.
    pub(crate) tester_files: Vec<GoFile>,
    pub(crate) is_for_maelstrom: bool,
    /// The folder that contains `labrpc`, or a Maelstrom program's go.mod.
    pub(crate) root: PathBuf,
    /// The prefix with which the package imports other packages in `root`, such as `6.5840/`.
    pub(crate) prefix: String,
    /// This is `None` in the layouts up to 2020.
    pub(crate) go_mod: Option<GoFile>,
}

/// How a package imports its neighbors. The fields have the same meanings as in [`Lab`].
struct ImportLayout {
    root: PathBuf,
    prefix: String,
    go_mod: Option<GoFile>,
}

#[derive(Clone)]
pub(crate) struct GoFile {
    pub(crate) path: PathBuf,
    pub(crate) text: String,
}

impl GoFile {
    fn read(path: PathBuf) -> Option<Self> {
        let bytes = fs::read(&path).ok()?;
        Some(Self { path, text: String::from_utf8_lossy(&bytes).into_owned() })
    }

    pub(crate) fn name(&self) -> String {
        file_name(&self.path)
    }

    /// Returns the file's import paths, which are the only strings before its first declaration.
    pub(crate) fn imports(&self) -> Vec<String> {
        let tokens = tokens(&self.text);
        let header = tokens
            .iter()
            .take_while(|token| !matches!(token.text, "func" | "type" | "var" | "const"));
        header.filter_map(|token| token.string_contents().map(str::to_owned)).collect()
    }

    pub(crate) fn contains_tokens(&self, sequence: &[&str]) -> bool {
        self.find_tokens(sequence).is_some()
    }

    /// Returns the index of the token at which the given sequence first occurs.
    pub(crate) fn find_tokens(&self, sequence: &[&str]) -> Option<usize> {
        let tokens = tokens(&self.text);
        let mut windows = tokens.windows(sequence.len());
        windows.position(|window| window.iter().map(|token| &token.text).eq(sequence))
    }

    fn defines_function(&self, name: &str) -> bool {
        // Searching the text first avoids tokenizing most files.
        self.text.contains(name) && self.contains_tokens(&["func", name, "("])
    }

    fn mentions_maelstrom(&self) -> bool {
        MAELSTROM_MARKERS.iter().any(|marker| self.text.contains(marker))
    }

    /// Whether the file is part of the course's tester rather than the student's solution.
    fn belongs_to_tester(&self) -> bool {
        if self.imports().iter().any(|path| path == "testing") {
            return true;
        }

        // A student's own file could have one of these names, so check its contents too.
        matches!(self.name().as_str(), "server.go" | "proxy.go")
            && ["rfsrv", "RFproxy", "Rfproxy"].iter().any(|name| self.text.contains(name))
    }
}

pub(crate) fn file_name(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

/// Lists a folder in sorted order, without the names that Go ignores. Errors are skipped.
fn list_folder(folder: &Path) -> Vec<PathBuf> {
    let Ok(entries) = fs::read_dir(folder) else { return Vec::new() };
    let mut paths: Vec<_> = entries.flatten().map(|entry| entry.path()).collect();
    paths.retain(|path| !file_name(path).starts_with(['.', '_']));
    paths.sort();
    paths
}

/// Returns the next level of folders to search, leaving out third-party code.
fn subfolders(folders: &[PathBuf]) -> Vec<PathBuf> {
    folders
        .iter()
        .flat_map(|folder| list_folder(folder))
        .filter(|path| {
            path.is_dir() && !matches!(file_name(path).as_str(), "vendor" | "node_modules")
        })
        .take(MAX_FOLDERS_PER_LEVEL)
        .collect()
}

/// Makes a path absolute, in a form that Go understands.
fn absolute_path(path: &Path) -> io::Result<PathBuf> {
    let path = std::path::absolute(path)?;
    // Go doesn't understand canonical paths on Windows.
    if cfg!(unix) { path.canonicalize() } else { Ok(path) }
}

/// Reads a package's files, except for its tests.
pub(crate) fn go_files(folder: &Path) -> Vec<GoFile> {
    let is_source =
        |path: &PathBuf| file_name(path).ends_with(".go") && !file_name(path).ends_with("_test.go");
    list_folder(folder).into_iter().filter(is_source).filter_map(GoFile::read).collect()
}

pub(crate) fn test_files(folder: &Path) -> Vec<GoFile> {
    let tests =
        list_folder(folder).into_iter().filter(|path| file_name(path).ends_with("_test.go"));
    tests.filter_map(GoFile::read).collect()
}

/// Returns what precedes `labrpc` in the first import of that package, such as `6.5840/`.
fn labrpc_prefix(files: &[GoFile]) -> Option<String> {
    let mut imports = files.iter().flat_map(GoFile::imports);
    imports.find_map(|path| path.strip_suffix("labrpc").map(str::to_owned))
}

fn nearest_go_mod(package: &Path) -> Option<GoFile> {
    package.ancestors().find_map(|folder| GoFile::read(folder.join("go.mod")))
}

/// Returns the value of a go.mod directive, such as `6.5840` for the line `module 6.5840`.
pub(crate) fn directive<'t>(go_mod: &'t GoFile, name: &str) -> Option<&'t str> {
    for line in go_mod.text.lines() {
        let mut words = line.trim_start_matches(BYTE_ORDER_MARK).split_whitespace();
        if words.next() == Some(name)
            && let Some(value) = words.next()
        {
            return Some(value.trim_matches('"'));
        }
    }
    None
}

impl ImportLayout {
    /// Returns the layout of a Maelstrom program, or `None` if the package isn't one or has no
    /// go.mod.
    fn of_maelstrom_program(package: &Path, files: &[GoFile]) -> Option<Self> {
        let go_mod = nearest_go_mod(package)?;
        if !go_mod.mentions_maelstrom() && !files.iter().any(GoFile::mentions_maelstrom) {
            return None;
        }

        let root = go_mod.path.parent()?.to_owned();
        let prefix = format!("{}/", directive(&go_mod, "module")?);
        Some(Self { root, prefix, go_mod: Some(go_mod) })
    }

    /// Works out the layout of a Raft lab from the `prefix` with which it imports `labrpc`.
    fn of_raft_lab(package: &Path, prefix: String) -> Option<Self> {
        // In recent labs, the prefix starts with the module's name from go.mod.
        if let Some(go_mod) = nearest_go_mod(package)
            && let Some(module_folder) = go_mod.path.parent()
            && let Some(module) = directive(&go_mod, "module")
            && let Some(path_in_module) = prefix.strip_prefix(&format!("{module}/"))
        {
            let root = module_folder.join(path_in_module);
            return Some(Self { root, prefix, go_mod: Some(go_mod) });
        }

        let levels_up = prefix.matches("../").count().max(1);
        let root = package.ancestors().nth(levels_up)?.to_owned();

        // An import such as `6.824/src/labrpc` relies on a GOPATH or a go.mod that the folder
        // doesn't have, so make up a go.mod for it.
        let module = prefix.strip_suffix('/').filter(|path| !path.starts_with('.'));
        let go_mod = module.map(|name| GoFile {
            path: root.join("go.mod"),
            text: format!("module {name}\ngo 1.21\n"),
        });
        Some(Self { root, prefix, go_mod })
    }
}

impl Lab {
    /// Finds the program in `folder` or its subfolders. The shallowest Raft lab wins, or else the
    /// shallowest Maelstrom program. An error can be shown to the user as it is.
    pub fn find(folder: &Path) -> Result<Self> {
        let shown = folder.display();
        let mut level = vec![absolute_path(folder).with_context(|| format!("Can't read {shown}"))?];

        let mut maelstrom_programs = Vec::new();
        for _ in 0..=MAX_DEPTH {
            let candidates = level.iter().filter_map(|package| Self::from_package(package));
            let (programs, mut raft_labs): (Vec<_>, Vec<_>) =
                candidates.partition(|lab| lab.is_for_maelstrom);

            // Students often keep earlier attempts next to the real folder.
            if raft_labs.iter().any(Self::has_standard_name) {
                raft_labs.retain(Self::has_standard_name);
            }
            if !raft_labs.is_empty() {
                return Self::sole_candidate(raft_labs);
            }

            if maelstrom_programs.is_empty() {
                maelstrom_programs = programs;
            }
            level = subfolders(&level);
        }

        ensure!(
            !maelstrom_programs.is_empty(),
            "{shown} contains no Go code that Kvorum can run. Kvorum looks for either a Raft lab \
             (a package that defines `func Make` and imports labrpc) or a `main` package that \
             uses Maelstrom's Go library."
        );
        Self::sole_candidate(maelstrom_programs)
    }

    fn has_standard_name(&self) -> bool {
        matches!(file_name(&self.package).as_str(), "raft" | "raft1")
    }

    /// Takes the only program from a nonempty list. Fails if there are several, or if the program
    /// is too long.
    fn sole_candidate(mut candidates: Vec<Self>) -> Result<Self> {
        if candidates.len() > 1 {
            let folders: Vec<_> =
                candidates.iter().map(|lab| lab.package.display().to_string()).collect();
            bail!("Found several programs. Specify one of these folders: {}", folders.join(", "));
        }

        let lab = candidates.remove(0);
        let line_count: usize = lab.files.iter().map(|file| file.text.lines().count()).sum();
        ensure!(
            line_count <= MAX_LINES,
            "{} has more than {MAX_LINES} lines of Go.",
            lab.package.display()
        );
        Ok(lab)
    }

    /// Reads the package in a folder, if it's a Raft lab or a Maelstrom program.
    fn from_package(package: &Path) -> Option<Self> {
        let sources = go_files(package);
        let is_raft_lab = sources
            .iter()
            .any(|file| file.defines_function("Make") && file.text.contains("ApplyMsg"));
        let labrpc_prefix = if is_raft_lab { labrpc_prefix(&sources) } else { None };
        let (tester_files, mut files): (Vec<_>, Vec<_>) =
            sources.into_iter().partition(|file| is_raft_lab && file.belongs_to_tester());

        // Move the file with the entry point to the front.
        let entry_point = if is_raft_lab { "Make" } else { "main" };
        let entry_index = files.iter().position(|file| file.defines_function(entry_point))?;
        files[..=entry_index].rotate_right(1);

        let ImportLayout { root, prefix, go_mod } = match labrpc_prefix {
            Some(prefix) => ImportLayout::of_raft_lab(package, prefix)?,
            None => ImportLayout::of_maelstrom_program(package, &files)?,
        };
        Some(Self {
            package: package.to_owned(),
            files,
            tester_files,
            is_for_maelstrom: !is_raft_lab,
            root,
            prefix,
            go_mod,
        })
    }

    /// Returns the package's folder.
    pub fn package(&self) -> &Path {
        &self.package
    }

    /// Returns the package's files, followed by those of the local packages that it imports,
    /// directly or indirectly.
    pub(crate) fn all_files(&self) -> Vec<GoFile> {
        // The harness replaces these packages, so their files don't matter.
        let mut seen = BTreeSet::from(["labrpc".to_owned(), "tester1".to_owned()]);

        let mut files = self.files.clone();
        let mut next = 0;
        while let Some(imports) = files.get(next).map(GoFile::imports) {
            for import in &imports {
                let Some(package) = import.strip_prefix(&self.prefix) else { continue };
                let is_new = seen.insert(package.to_owned());
                if is_new {
                    files.extend(go_files(&self.root.join(package)));
                }
            }
            next += 1;
        }
        files
    }

    /// Returns the paths of the student's files that a build reads.
    pub fn source_paths(&self) -> Vec<PathBuf> {
        self.all_files().into_iter().chain(self.go_mod.clone()).map(|file| file.path).collect()
    }

    /// Returns the contents of the student's files that a build reads. If they change, the lab
    /// needs to be rebuilt.
    pub fn source_texts(&self) -> Vec<String> {
        self.all_files().into_iter().chain(self.go_mod.clone()).map(|file| file.text).collect()
    }
}
