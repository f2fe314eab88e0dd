//! Checks the imports inside the larger packages: `use` trees and paths in the code. Between
//! packages, the compiler holds the layers. The allowed imports follow from the list of layers in
//! `ARCHITECTURE.md`: a module in that list imports only from modules in lower layers, and never
//! from one in its own layer.
//!
//! The tests of an inner module may import everything from the module around it, because they often
//! use the inner one through the outer one: a test of `playground/history` types lines into a
//! `Playground`. They import nothing from higher layers.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fmt, fs};

use syn::spanned::Spanned;
use syn::visit::{self, Visit};
use test_support::folder::list_entries;

/// A module's path below the crate: `playground`, `jobs`, `seek`.
type Module = Vec<String>;

/// The listed packages, and the folders of their sources. The app must come last, because all the
/// other folders also end with `src`.
const PACKAGES: [(&str, &str); 14] = [
    ("sim", "crates/sim/src"),
    ("script", "crates/script/src"),
    ("search", "crates/search/src"),
    ("playground", "crates/playground/src"),
    ("trace", "crates/trace/src"),
    ("hub-protocol", "crates/hub-protocol/src"),
    ("course", "crates/course/src"),
    ("render", "crates/render/src"),
    ("js", "crates/js/src"),
    ("process", "crates/process/src"),
    ("server", "crates/server/src"),
    ("cli", "crates/cli/src"),
    ("xtask", "xtask/src"),
    ("page", "src"),
];

/// The listed modules by path, each with the number of its layer in the list.
struct Layers(BTreeMap<Module, usize>);

impl Layers {
    /// Parses the list in the map: one layer per line, bottom first; indented lines are inside
    /// of the line above. A name can be a path, such as `features::course`. To keep the list short,
    /// ` < ` starts a new layer within an indented line.
    fn parse(map: &str) -> Self {
        let block = map.split("```layers\n").nth(1).and_then(|rest| rest.split("```").next());
        let (mut layers, mut outer) = (BTreeMap::new(), None);
        let lines = block.expect("the map's list").lines().flat_map(|line| line.split(" <"));
        for (height, line) in lines.enumerate() {
            for name in line.split_whitespace() {
                let mut path: Module = name.split("::").map(str::to_owned).collect();
                if line.starts_with(' ') {
                    path.insert(0, outer.clone().expect("an indented line follows another line"));
                } else {
                    outer = Some(name.to_owned());
                }
                assert!(layers.insert(path, height).is_none(), "a module is listed once: {line}");
            }
        }
        Self(layers)
    }

    /// The path of the innermost listed module that contains a module.
    fn listed<'a>(&self, module: &'a [String]) -> &'a [String] {
        let is_listed = |length: &usize| self.0.contains_key(&module[..*length]);
        (1..=module.len()).rev().find(is_listed).map_or(&[], |length| &module[..length])
    }

    /// Why an import between these two modules is forbidden, if it is.
    fn fault(&self, from: &[String], to: &[String]) -> Option<&'static str> {
        let (from, to) = (self.listed(from), self.listed(to));

        // A module may use the listed modules inside it, but they may not use it.
        if to.starts_with(from) {
            return None;
        }
        if from.starts_with(to) {
            return Some("runs up");
        }

        match self.0[from].cmp(&self.0[to]) {
            std::cmp::Ordering::Greater => None,
            std::cmp::Ordering::Less => Some("runs up"),
            std::cmp::Ordering::Equal => Some("runs to a sibling"),
        }
    }
}

/// A forbidden import.
struct ForbiddenImport {
    file: PathBuf,
    line: usize,
    what: String,
}

impl fmt::Display for ForbiddenImport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}: {}", self.file.display(), self.line, self.what)
    }
}

/// Collects the imports of one file.
struct Reader<'a> {
    layers: &'a Layers,
    modules: &'a BTreeSet<Module>,
    file: &'a Path,
    module: Module,
    /// Whether the visitor is inside test-only code.
    in_tests: bool,
    wrong: Vec<ForbiddenImport>,
}

impl Reader<'_> {
    /// Checks a path as it is written: `crate::a::b`, `super::b`, `self::b`, or one that begins
    /// with a child.
    fn look_at(&mut self, path: &[String], line: usize) {
        let Some(to) = self.resolve(path) else { return };
        let from = if self.in_tests { &self.module[..1] } else { &self.module[..] };
        if let Some(fault) = self.layers.fault(from, &to) {
            let what = format!("{} {fault}", path.join("::"));
            self.wrong.push(ForbiddenImport { file: self.file.to_owned(), line, what });
        }
    }

    /// The listed package that contains this file, if any.
    fn crate_root(&self) -> Module {
        self.module
            .iter()
            .take(1)
            .filter(|listed| PACKAGES.iter().any(|(name, _)| name == listed))
            .cloned()
            .collect()
    }

    /// The module that a path leads to; `None` if it leads out of the crate.
    fn resolve(&self, path: &[String]) -> Option<Module> {
        let (mut at, mut rest) = (self.module.clone(), path);
        match rest.first()?.as_str() {
            "crate" => (at, rest) = (self.crate_root(), &rest[1..]),
            "self" => rest = &rest[1..],
            "super" => {
                while rest.first().is_some_and(|word| word == "super") {
                    at.pop();
                    rest = &rest[1..];
                }
            }
            first => {
                at.push(first.to_owned());
                if !self.modules.contains(&at) {
                    return None;
                }
                rest = &rest[1..];
            }
        }
        for word in rest {
            at.push(word.clone());
            if !self.modules.contains(&at) {
                at.pop();
                break;
            }
        }
        Some(at)
    }

    fn look_at_tree(&mut self, before: &[String], tree: &syn::UseTree) {
        let mut path = before.to_vec();
        let line = tree.span().start().line;
        match tree {
            syn::UseTree::Path(next) => {
                path.push(next.ident.to_string());
                self.look_at_tree(&path, &next.tree);
            }
            syn::UseTree::Name(name) => path.push(name.ident.to_string()),
            syn::UseTree::Rename(name) => path.push(name.ident.to_string()),
            syn::UseTree::Glob(_) => {}
            syn::UseTree::Group(group) => {
                group.items.iter().for_each(|tree| self.look_at_tree(before, tree));
            }
        }
        if !matches!(tree, syn::UseTree::Path(_) | syn::UseTree::Group(_)) {
            self.look_at(&path, line);
        }
    }
}

impl<'ast> Visit<'ast> for Reader<'_> {
    fn visit_item_use(&mut self, item: &'ast syn::ItemUse) {
        self.look_at_tree(&[], &item.tree);
    }

    fn visit_item_mod(&mut self, item: &'ast syn::ItemMod) {
        let outside = self.in_tests;
        self.in_tests |= is_for_tests(&item.attrs);
        self.module.push(item.ident.to_string());
        visit::visit_item_mod(self, item);
        self.module.pop();
        self.in_tests = outside;
    }

    /// `pub(in crate::director)` has a path, but imports nothing.
    fn visit_vis_restricted(&mut self, _: &'ast syn::VisRestricted) {}

    fn visit_path(&mut self, path: &'ast syn::Path) {
        let words: Vec<String> = path.segments.iter().map(|word| word.ident.to_string()).collect();
        if matches!(words[0].as_str(), "crate" | "super" | "self") && words.len() > 1 {
            self.look_at(&words, path.span().start().line);
        }
        visit::visit_path(self, path);
    }
}

fn is_for_tests(attributes: &[syn::Attribute]) -> bool {
    attributes.iter().any(|attribute| {
        let text = attribute.meta.require_list().map(|list| list.tokens.to_string());
        attribute.path().is_ident("cfg") && text.is_ok_and(|text| text == "test")
    })
}

fn is_in_tests(module: &[String]) -> bool {
    module.iter().any(|part| part == "tests")
}

/// The files of some trees with their modules.
fn files(roots: &[PathBuf]) -> Vec<(PathBuf, Module)> {
    let mut files: Vec<_> = roots.iter().flat_map(|root| files_below(root)).collect();
    files.sort();
    files
}

fn files_below(root: &Path) -> Vec<(PathBuf, Module)> {
    let mut files = Vec::new();
    let mut folders = vec![root.to_owned()];
    while let Some(folder) = folders.pop() {
        for path in list_entries(&folder) {
            if path.is_dir() {
                folders.push(path);
                continue;
            }
            if path.extension().is_none_or(|extension| extension != "rs") {
                continue;
            }
            let below = path.strip_prefix(root).expect("a file of the tree").with_extension("");
            let mut module: Module =
                below.iter().map(|part| part.to_string_lossy().into_owned()).collect();
            if module.last().is_some_and(|last| last == "mod" || module == ["lib"]) {
                module.pop();
            }
            // They share the folder `src` with the app, but are other targets.
            if module.first().is_some_and(|first| ["bin", "library", "main"].contains(&&**first)) {
                continue;
            }
            if let Some((package, _)) = PACKAGES.iter().find(|(_, folder)| root.ends_with(folder)) {
                module.insert(0, (*package).to_owned());
            }
            files.push((path, module));
        }
    }
    files
}

/// All forbidden imports of some trees.
fn wrong(roots: &[PathBuf], map: &str) -> Vec<String> {
    let layers = Layers::parse(map);
    let files = files(roots);
    let modules: BTreeSet<Module> = files.iter().map(|(_, module)| module.clone()).collect();
    let mut wrong = Vec::new();
    for (file, module) in &files {
        let text = fs::read_to_string(file).expect("a file of the tree");
        let tree = syn::parse_file(&text).expect("Rust");
        let (module, in_tests) = (module.clone(), is_in_tests(module));
        let mut reader = Reader {
            layers: &layers,
            modules: &modules,
            file,
            module,
            in_tests,
            wrong: Vec::new(),
        };
        reader.visit_file(&tree);
        wrong.extend(reader.wrong.iter().map(ForbiddenImport::to_string));
    }
    wrong
}

fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

fn trees() -> [PathBuf; PACKAGES.len()] {
    PACKAGES.map(|(_, folder)| root().join(folder))
}

#[test]
fn no_import_runs_up_or_to_a_sibling() {
    let map = fs::read_to_string(root().join("ARCHITECTURE.md")).expect("the map");
    let wrong = wrong(&trees(), &map);
    assert!(wrong.is_empty(), "{} imports:\n{}", wrong.len(), wrong.join("\n"));
}

#[test]
fn the_map_has_each_module_and_no_other() {
    let map = fs::read_to_string(root().join("ARCHITECTURE.md")).expect("the map");
    let layers = Layers::parse(&map).0;
    let files = files(&trees());
    let is_there = |listed: &Module| files.iter().any(|(_, module)| module.starts_with(listed));
    let none: Vec<_> = layers.keys().filter(|listed| !is_there(listed)).collect();
    assert!(none.is_empty(), "the map names modules that don't exist: {none:?}");
    let is_named = |module: &Module| {
        // Each of the app's features has its own place in the list.
        let is_feature = module.get(1).is_some_and(|folder| folder == "features");
        let length = if is_feature { 3 } else { 2 };
        let is_folder = |path: &[String]| {
            files.iter().any(|(file, module)| module == path && file.ends_with("mod.rs"))
        };
        module.len() < length
            || is_in_tests(module)
            || !is_folder(&module[..length])
            || layers.contains_key(&module[..length])
    };
    let left_out: Vec<_> =
        files.iter().filter(|(_, module)| !module.is_empty() && !is_named(module)).collect();
    assert!(left_out.is_empty(), "the map leaves out {left_out:?}");
}

/// Checks a tree of two layers and two siblings with these files.
fn planted(name: &str, low: &str, left: &str) -> Vec<String> {
    let folder = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(name);
    fs::create_dir_all(folder.join("ui")).expect("a folder for the test");
    let files = [("low.rs", low), ("ui/left.rs", left), ("ui/right.rs", ""), ("ui/mod.rs", "")];
    for (file, text) in files {
        fs::write(folder.join(file), text).expect("a file for the test");
    }
    let wrong = wrong(&[folder], "```layers\nlow\nui\n    left right\n```");
    let short = |line: &String| {
        line.rsplit_once(std::path::is_separator).map_or(line.clone(), |(_, end)| end.into())
    };
    wrong.iter().map(short).collect()
}

#[test]
fn an_import_upwards_is_reported_with_its_file_and_line() {
    let low = "use std::fmt;\n\nuse crate::ui::{left, right::Right};\n";
    let told = ["low.rs:3: crate::ui::left runs up", "low.rs:3: crate::ui::right::Right runs up"];
    assert_eq!(planted("upwards", low, ""), told);
    let path = "fn f() {\n    crate::ui::left::g();\n}\n";
    assert_eq!(planted("path", path, ""), ["low.rs:2: crate::ui::left::g runs up"]);
}

#[test]
fn an_import_from_a_sibling_is_reported_and_one_downwards_is_not() {
    let left = "use super::right;\nuse crate::low::Low;\n";
    assert_eq!(planted("sideways", "", left), ["left.rs:1: super::right runs to a sibling"]);
}

#[test]
fn tests_may_use_the_module_around_theirs_and_nothing_higher() {
    let tests = "#[cfg(test)]\nmod tests {\n    use crate::ui::right;\n}\n";
    assert_eq!(planted("tests", "", tests), [""; 0]);
    assert_eq!(planted("tests-upwards", tests, ""), ["low.rs:3: crate::ui::right runs up"]);
}

#[test]
fn a_module_inside_a_feature_can_be_listed_below_the_model() {
    let layers = Layers::parse("```layers\napp\n    quiz::state\n    model\n    quiz\n```");
    let fault = |from: &str, to: &str| {
        let module = |path: &str| path.split("::").map(str::to_owned).collect::<Module>();
        layers.fault(&module(from), &module(to))
    };

    assert_eq!(fault("app::model", "app::quiz::state"), None);
    assert_eq!(fault("app::quiz::menu", "app::quiz::state"), None);
    assert_eq!(fault("app::quiz::menu", "app::model"), None);
    assert_eq!(fault("app::model", "app::quiz::menu"), Some("runs up"));
    assert_eq!(fault("app::quiz::state", "app::model"), Some("runs up"));
    assert_eq!(fault("app::quiz::state", "app::quiz::menu"), Some("runs up"));
}

#[test]
fn a_less_than_sign_starts_a_new_layer() {
    let layers = Layers::parse("```layers\napp\n    low < left right\n```");
    let fault = |from: &str, to: &str| {
        let module = |name: &str| ["app".to_owned(), name.to_owned()];
        layers.fault(&module(from), &module(to))
    };

    assert_eq!(fault("left", "low"), None);
    assert_eq!(fault("low", "left"), Some("runs up"));
    assert_eq!(fault("left", "right"), Some("runs to a sibling"));
}
