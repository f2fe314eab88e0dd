//! Finds the program in a folder, and how its packages import each other. The lab's layout has
//! changed from year to year.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};

use crate::tokens::tokens;

/// How far below the folder a package is looked for, and in how many folders.
const MAX_DEPTH: usize = 4;
const MAX_FOLDERS: usize = 2_000;

/// The most lines of a package. `harness/host/hooks.go` has the same number.
const MAX_LINES: usize = (1 << 16) - 1;

/// A program for Maelstrom requires its Go library, or spells out its protocol.
const MAELSTROM_SIGNS: [&str; 2] = ["maelstrom/demo/go", "in_reply_to"];

/// A package of Go that Kvorum can run.
pub struct Lab {
    pub(crate) package: PathBuf,
    /// The student's files: the one with `Make` or `main` first.
    pub(crate) files: Vec<GoFile>,
    /// The files of the lab's tester in the package.
    pub(crate) tester_files: Vec<GoFile>,
    pub(crate) is_for_maelstrom: bool,
    /// The folder that contains `labrpc`, and the beginning of the path by which the package
    /// imports from there.
    pub(crate) root: PathBuf,
    pub(crate) prefix: String,
    /// `None` in the layouts until 2020.
    pub(crate) go_mod: Option<GoFile>,
}

#[derive(Clone)]
pub(crate) struct GoFile {
    pub(crate) path: PathBuf,
    pub(crate) text: String,
}

impl GoFile {
    fn read(path: PathBuf) -> Option<Self> {
        Some(Self { text: String::from_utf8_lossy(&fs::read(&path).ok()?).into_owned(), path })
    }

    pub(crate) fn name(&self) -> String {
        name_of(&self.path)
    }

    pub(crate) fn imports(&self) -> Vec<String> {
        let tokens = tokens(&self.text);
        let head = tokens
            .iter()
            .take_while(|token| !matches!(token.text, "func" | "type" | "var" | "const"));
        head.filter_map(|token| token.string().map(str::to_owned)).collect()
    }

    /// Whether it has these tokens in a row.
    pub(crate) fn has(&self, words: &[&str]) -> bool {
        self.position(words).is_some()
    }

    /// The number of tokens before the first such row.
    pub(crate) fn position(&self, words: &[&str]) -> Option<usize> {
        let tokens = tokens(&self.text);
        tokens.windows(words.len()).position(|row| row.iter().map(|token| &token.text).eq(words))
    }

    fn is_entry(&self, is_for_maelstrom: bool) -> bool {
        let name = if is_for_maelstrom { "main" } else { "Make" };
        self.text.contains(name) && self.has(&["func", name, "("])
    }

    fn is_for_maelstrom(&self) -> bool {
        MAELSTROM_SIGNS.iter().any(|sign| self.text.contains(sign))
    }

    fn is_testers(&self) -> bool {
        let is_named = matches!(self.name().as_str(), "server.go" | "proxy.go");
        let names_server =
            || ["rfsrv", "RFproxy", "Rfproxy"].iter().any(|name| self.text.contains(name));
        self.imports().iter().any(|path| path == "testing") || (is_named && names_server())
    }
}

pub(crate) fn name_of(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    let all = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    // Go ignores these names too.
    let mut all: Vec<_> = all.filter(|path| !name_of(path).starts_with(['.', '_'])).collect();
    all.sort();
    all
}

/// The files of a package, without its tests.
pub(crate) fn go_files(folder: &Path) -> Vec<GoFile> {
    let is_source =
        |path: &PathBuf| name_of(path).ends_with(".go") && !name_of(path).ends_with("_test.go");
    entries(folder).into_iter().filter(is_source).filter_map(GoFile::read).collect()
}

pub(crate) fn test_files(folder: &Path) -> Vec<GoFile> {
    let tests = entries(folder).into_iter().filter(|path| name_of(path).ends_with("_test.go"));
    tests.filter_map(GoFile::read).collect()
}

fn labrpc_prefix(files: &[GoFile]) -> Option<String> {
    let prefix = |path: String| path.strip_suffix("labrpc").map(str::to_owned);
    files.iter().flat_map(GoFile::imports).find_map(prefix)
}

fn go_mod_above(package: &Path) -> Option<GoFile> {
    package.ancestors().find_map(|folder| GoFile::read(folder.join("go.mod")))
}

/// The value of a line such as `module 6.5840`.
pub(crate) fn directive<'t>(go_mod: &'t GoFile, name: &str) -> Option<&'t str> {
    let value = |line: &'t str| {
        let mut words = line.trim_start_matches('\u{feff}').split_whitespace();
        words.next().filter(|first| *first == name).and(words.next())
    };
    go_mod.text.lines().find_map(value).map(|value| value.trim_matches('"'))
}

impl Lab {
    /// Finds the package in a folder or below it. The error is a sentence.
    pub fn find(folder: &Path) -> Result<Self> {
        let shown = folder.display();
        let folder = std::path::absolute(folder).and_then(|path| {
            if cfg!(unix) {
                path.canonicalize()
            } else {
                // Go does not understand the canonical paths of Windows.
                Ok(path)
            }
        });
        let mut level = vec![folder.with_context(|| format!("Can't read {shown}"))?];
        let mut programs = Vec::new();
        for _ in 0..=MAX_DEPTH {
            let candidates = level.iter().filter_map(|package| Self::in_package(package));
            let (others, mut labs): (Vec<_>, Vec<_>) =
                candidates.partition(|lab| lab.is_for_maelstrom);
            // People keep earlier attempts beside the real folder.
            let is_usual = |lab: &Self| matches!(name_of(&lab.package).as_str(), "raft" | "raft1");
            if labs.iter().any(is_usual) {
                labs.retain(is_usual);
            }
            if !labs.is_empty() {
                return Self::only(labs);
            }
            if programs.is_empty() {
                programs = others;
            }
            let is_own = |path: &PathBuf| {
                path.is_dir() && !matches!(name_of(path).as_str(), "vendor" | "node_modules")
            };
            level = level
                .iter()
                .flat_map(|folder| entries(folder))
                .filter(is_own)
                .take(MAX_FOLDERS)
                .collect();
        }
        ensure!(
            !programs.is_empty(),
            "{shown} contains no Go code that Kvorum can run. Kvorum looks for either a Raft lab \
             (a package that defines `func Make` and imports labrpc) or a `main` package that \
             uses Maelstrom's Go library."
        );
        Self::only(programs)
    }

    fn only(mut candidates: Vec<Self>) -> Result<Self> {
        if candidates.len() > 1 {
            let all: Vec<_> =
                candidates.iter().map(|lab| lab.package.display().to_string()).collect();
            bail!("Found several programs. Specify one of these folders: {}", all.join(", "));
        }
        let lab = candidates.remove(0);
        let lines: usize = lab.files.iter().map(|file| file.text.lines().count()).sum();
        ensure!(
            lines <= MAX_LINES,
            "{} has more than {MAX_LINES} lines of Go.",
            lab.package.display()
        );
        Ok(lab)
    }

    fn in_package(package: &Path) -> Option<Self> {
        let all = go_files(package);
        let is_lab = all.iter().any(|file| file.is_entry(false) && file.text.contains("ApplyMsg"));
        let (prefix, is_for_maelstrom) = (labrpc_prefix(&all).filter(|_| is_lab), !is_lab);
        let (tester_files, mut files): (Vec<_>, Vec<_>) =
            all.into_iter().partition(|file| is_lab && file.is_testers());
        let entry = files.iter().position(|file| file.is_entry(is_for_maelstrom))?;
        files[..=entry].rotate_right(1);
        let go_mod = go_mod_above(package);
        let module = go_mod
            .as_ref()
            .and_then(|file| Some((file.path.parent()?, directive(file, "module")?)));
        let (root, prefix, go_mod) = match (prefix, module) {
            (None, Some((folder, name)))
                if go_mod.iter().chain(&files).any(GoFile::is_for_maelstrom) =>
            {
                (folder.to_owned(), format!("{name}/"), go_mod.clone())
            }
            (None, _) => return None,
            (Some(prefix), Some((folder, name))) if prefix.starts_with(&format!("{name}/")) => {
                (folder.join(&prefix[name.len() + 1..]), prefix, go_mod.clone())
            }
            (Some(prefix), _) => {
                let levels = prefix.matches("../").count().max(1);
                let root = package.ancestors().nth(levels)?.to_owned();
                // Imports such as `6.824/src/labrpc` come from a GOPATH or a go.mod that the folder
                // lacks.
                let module = prefix.strip_suffix('/').filter(|path| !path.starts_with('.'));
                let text = module.map(|name| format!("module {name}\ngo 1.21\n"));
                let go_mod = text.map(|text| GoFile { path: root.join("go.mod"), text });
                (root, prefix, go_mod)
            }
        };
        Some(Self {
            package: package.to_owned(),
            files,
            tester_files,
            is_for_maelstrom,
            root,
            prefix,
            go_mod,
        })
    }

    /// The folder of the package.
    pub fn package(&self) -> &Path {
        &self.package
    }

    /// The files of the package, and of the student's own packages that it imports: all that a
    /// build reads of the folder.
    pub(crate) fn all_files(&self) -> Vec<GoFile> {
        let (mut all, mut next) = (self.files.clone(), 0);
        let mut seen = BTreeSet::from(["labrpc".to_owned(), "tester1".to_owned()]);
        while let Some(imports) = all.get(next).map(GoFile::imports) {
            let own = imports.iter().filter_map(|path| path.strip_prefix(&self.prefix));
            for path in own.filter(|path| seen.insert((*path).to_owned())) {
                all.extend(go_files(&self.root.join(path)));
            }
            next += 1;
        }
        all
    }

    /// The paths of all files that a build reads.
    pub fn paths(&self) -> Vec<PathBuf> {
        self.all_files().into_iter().chain(self.go_mod.clone()).map(|file| file.path).collect()
    }

    /// The texts of all files that a build reads. A build is due when they differ.
    pub fn texts(&self) -> Vec<String> {
        self.all_files().into_iter().chain(self.go_mod.clone()).map(|file| file.text).collect()
    }
}
