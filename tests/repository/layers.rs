//! Checks the crates' dependencies, and the imports inside the larger packages, against the two
//! lists in `ARCHITECTURE.md`. A crate may depend only on the crates before it. A listed module may
//! import from lower layers, but not from its own layer or a higher one.
//!
//! A module's tests may import anything from the enclosing module, because they often go through
//! it. For example, the tests of `playground/history` type commands into a `Playground`.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use regex::Regex;
use serde_json::Value;
use syn::spanned::Spanned;
use syn::visit::{self, Visit};
use test_support::folder::list_entries;

use crate::files::read;

/// A module's path below the crate: `playground`, `jobs`, `seek`.
type Module = Vec<String>;

/// The app's folders that add, kill, set, and get need, apart from the model and the layout.
const CORE_APP_FOLDERS: [&str; 3] = ["src/browser", "src/cluster", "src/ui"];

// The two reasons why an import can be forbidden.
const HIGHER_LAYER: &str = "is in a higher layer";
const SAME_LAYER: &str = "is in the same layer";

/// The lines of the code block that's marked with this name.
fn block<'a>(architecture: &'a str, name: &str) -> std::str::Lines<'a> {
    let block = architecture.split(&format!("```{name}\n")).nth(1);
    let block = block.and_then(|rest| rest.split("```").next());
    block.unwrap_or_else(|| panic!("Restore the `{name}` block in ARCHITECTURE.md.")).lines()
}

/// The crates that a line of the `crates` block lists after this label.
fn crates_in<'a>(architecture: &'a str, label: &str) -> Vec<&'a str> {
    let names = block(architecture, "crates").find_map(|line| line.strip_prefix(label));
    names.expect("Restore the groups of crates in ARCHITECTURE.md.").split_whitespace().collect()
}

/// The listed modules by path, each with the number of its layer in the list.
struct Layers(BTreeMap<Module, usize>);

impl Layers {
    /// Parses the list, which has one layer per line, lowest first. Indented lines are inside
    /// the line above. A name can be a path, such as `features::course`. To keep the list short,
    /// ` < ` starts a new layer within an indented line.
    fn parse(architecture: &str) -> Self {
        let lines = block(architecture, "layers").flat_map(|line| line.split(" <"));

        let mut layers = BTreeMap::new();
        let mut outer = None;
        for (height, line) in lines.enumerate() {
            for name in line.split_whitespace() {
                let mut path: Module = name.split("::").map(str::to_owned).collect();
                if line.starts_with(' ') {
                    path.insert(0, outer.clone().expect("Start the layers with a package."));
                } else {
                    outer = Some(name.to_owned());
                }
                assert!(
                    layers.insert(path, height).is_none(),
                    "List {name} only once in ARCHITECTURE.md."
                );
            }
        }
        Self(layers)
    }

    /// Why an import between these two modules is forbidden, if it is.
    fn violation(&self, from: &[String], to: &[String]) -> Option<&'static str> {
        // The outermost listed modules that the two don't share decide. That way, listing a part of
        // a feature in a lower layer doesn't exempt it.
        let shared = from.iter().zip(to).take_while(|(from, to)| from == to).count();
        let layer = |module: &[String]| {
            (shared + 1..=module.len()).find_map(|length| self.0.get(&module[..length]))
        };

        // A module may use the listed modules inside it, but they may not use it.
        let from_layer = layer(from)?;
        let Some(to_layer) = layer(to) else { return Some(HIGHER_LAYER) };

        match from_layer.cmp(to_layer) {
            Ordering::Greater => None,
            Ordering::Less => Some(HIGHER_LAYER),
            Ordering::Equal => Some(SAME_LAYER),
        }
    }
}

/// Collects the imports of one file.
struct ImportVisitor<'a> {
    layers: &'a Layers,
    modules: &'a BTreeSet<Module>,
    /// The path of the crate's root.
    package: &'a [String],
    file: &'a Path,
    module: Module,
    /// Whether the visitor is inside test-only code.
    in_tests: bool,
    forbidden: Vec<String>,
}

impl ImportVisitor<'_> {
    /// Checks a path as it is written: `crate::a::b`, `super::b`, `self::b`, or one that begins
    /// with a child.
    fn check_path(&mut self, path: &[String], line: usize) {
        let Some(to) = self.resolve(path) else { return };
        let from = if self.in_tests { &self.module[..1] } else { &self.module[..] };
        if let Some(violation) = self.layers.violation(from, &to) {
            let file = self.file.display();
            self.forbidden.push(format!("{file}:{line}: {} {violation}", path.join("::")));
        }
    }

    /// The module that a path leads to; `None` if it leads out of the crate.
    fn resolve(&self, path: &[String]) -> Option<Module> {
        let (mut at, mut rest) = (self.module.clone(), path);
        match rest.first()?.as_str() {
            "crate" => (at, rest) = (self.package.to_vec(), &rest[1..]),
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

    fn check_use_tree(&mut self, before: &[String], tree: &syn::UseTree) {
        let mut path = before.to_vec();
        let line = tree.span().start().line;
        match tree {
            syn::UseTree::Path(next) => {
                path.push(next.ident.to_string());
                self.check_use_tree(&path, &next.tree);
            }
            syn::UseTree::Name(name) => path.push(name.ident.to_string()),
            syn::UseTree::Rename(name) => path.push(name.ident.to_string()),
            syn::UseTree::Glob(_) => {}
            syn::UseTree::Group(group) => {
                group.items.iter().for_each(|tree| self.check_use_tree(before, tree));
            }
        }
        if !matches!(tree, syn::UseTree::Path(_) | syn::UseTree::Group(_)) {
            self.check_path(&path, line);
        }
    }
}

impl<'ast> Visit<'ast> for ImportVisitor<'_> {
    fn visit_item_use(&mut self, item: &'ast syn::ItemUse) {
        self.check_use_tree(&[], &item.tree);
    }

    fn visit_item_mod(&mut self, item: &'ast syn::ItemMod) {
        let outside = self.in_tests;
        self.in_tests |= has_cfg_test(&item.attrs);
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
            self.check_path(&words, path.span().start().line);
        }
        visit::visit_path(self, path);
    }
}

fn has_cfg_test(attributes: &[syn::Attribute]) -> bool {
    attributes.iter().any(|attribute| {
        let text = attribute.meta.require_list().map(|list| list.tokens.to_string());
        attribute.path().is_ident("cfg") && text.is_ok_and(|text| text == "test")
    })
}

fn is_in_tests(module: &[String]) -> bool {
    module.iter().any(|part| part == "tests")
}

/// The Rust files of a package, each with its module.
fn source_files(package: &[String], root: &Path) -> Vec<(PathBuf, Module)> {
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
            // These share `src` with the app, but belong to other targets.
            if module.first().is_some_and(|first| ["bin", "library", "main"].contains(&&**first)) {
                continue;
            }
            files.push((path, [package, &module].concat()));
        }
    }
    files
}

/// Describes each forbidden import in a package.
fn forbidden_imports(package: &[String], root: &Path, architecture: &str) -> Vec<String> {
    let layers = Layers::parse(architecture);
    let files = source_files(package, root);
    let modules: BTreeSet<Module> = files.iter().map(|(_, module)| module.clone()).collect();
    let mut forbidden = Vec::new();
    for (file, module) in &files {
        let text = fs::read_to_string(file).expect("a file of the tree");
        let tree = syn::parse_file(&text)
            .unwrap_or_else(|error| panic!("Fix the syntax error in {}: {error}", file.display()));

        let mut visitor = ImportVisitor {
            layers: &layers,
            modules: &modules,
            package,
            file,
            module: module.clone(),
            in_tests: is_in_tests(module),
            forbidden: Vec::new(),
        };
        visitor.visit_file(&tree);
        forbidden.extend(visitor.forbidden);
    }
    forbidden
}

/// The packages in the `layers` block, and the folders of their sources.
fn listed_packages() -> Vec<(Module, PathBuf)> {
    let folder = |package: &str| match package {
        "page" => "src".to_owned(),
        "xtask" => "xtask/src".to_owned(),
        _ => format!("crates/{package}/src"),
    };
    block(&read("ARCHITECTURE.md"), "layers")
        .filter(|line| !line.starts_with(' '))
        .map(|package| (vec![package.to_owned()], crate::files::path(&folder(package))))
        .collect()
}

fn all_source_files() -> Vec<(PathBuf, Module)> {
    listed_packages().iter().flat_map(|(package, root)| source_files(package, root)).collect()
}

/// The name of a package or a dependency in Cargo's metadata, if it has a folder in `crates/`.
fn crate_name(package: &Value) -> Option<&str> {
    let name = package["name"].as_str()?.strip_prefix("kvorum-")?;
    crate::files::path("crates").join(name).is_dir().then_some(name)
}

/// The core comes first in the order, so this also keeps it from depending on a feature.
#[test]
fn every_crate_and_its_tests_depend_only_on_earlier_crates() {
    let architecture = read("ARCHITECTURE.md");
    let order = ["core:", "features:", "edges:"].map(|it| crates_in(&architecture, it)).concat();
    let position = |name: &str| {
        let position = order.iter().position(|listed| *listed == name);
        position.unwrap_or_else(|| panic!("Add {name} to the crates in ARCHITECTURE.md."))
    };

    let output = Command::new(env!("CARGO"))
        .args(["metadata", "--no-deps", "--offline", "--format-version=1", "--manifest-path"])
        .arg(crate::files::path("Cargo.toml"))
        .output()
        .expect("Cargo");
    let metadata: Value = serde_json::from_slice(&output.stdout).expect("Cargo's metadata");

    let mut crate_count = 0;
    for package in metadata["packages"].as_array().expect("a list of packages") {
        let Some(name) = crate_name(package) else { continue };
        let own_position = position(name);
        crate_count += 1;

        let dependencies = package["dependencies"].as_array().expect("a list of dependencies");
        for dependency in dependencies.iter().filter_map(crate_name) {
            assert!(
                position(dependency) <= own_position,
                "{name} depends on {dependency}, which comes after it in ARCHITECTURE.md."
            );
        }
    }
    assert_eq!(crate_count, order.len(), "ARCHITECTURE.md lists a crate that doesn't exist.");
}

#[test]
fn the_core_of_the_app_names_no_feature_crate() {
    // This searches the text, because `syn` doesn't look inside `html!`.
    let features = crates_in(&read("ARCHITECTURE.md"), "features:").join("|").replace('-', "_");
    let feature_crate = Regex::new(&format!(r"\bkvorum_({features})\b")).expect("a pattern");

    let folders = CORE_APP_FOLDERS.map(crate::files::path);
    for (file, _) in folders.iter().flat_map(|folder| source_files(&[], folder)) {
        let text = fs::read_to_string(&file).expect("a file of the tree");
        if let Some(name) = feature_crate.find(&text) {
            panic!(
                "Move the code that uses {} from {} to a feature.",
                name.as_str(),
                file.display()
            );
        }
    }
}

#[test]
fn every_import_comes_from_a_lower_layer() {
    let architecture = read("ARCHITECTURE.md");
    let forbidden: Vec<String> = listed_packages()
        .iter()
        .flat_map(|(package, root)| forbidden_imports(package, root, &architecture))
        .collect();

    assert!(
        forbidden.is_empty(),
        "Move the code that these imports need to a lower layer, or reorder the layers in \
         ARCHITECTURE.md:\n{}",
        forbidden.join("\n")
    );
}

#[test]
fn every_listed_module_exists() {
    let layers = Layers::parse(&read("ARCHITECTURE.md")).0;
    let files = all_source_files();

    let exists = |listed: &Module| files.iter().any(|(_, module)| module.starts_with(listed));
    let missing: Vec<_> = layers.keys().filter(|listed| !exists(listed)).collect();

    assert!(missing.is_empty(), "Remove these from the layers in ARCHITECTURE.md: {missing:?}");
}

#[test]
fn every_top_level_folder_is_listed_in_a_layer() {
    let layers = Layers::parse(&read("ARCHITECTURE.md")).0;
    let files = all_source_files();
    let is_folder = |path: &[String]| {
        files.iter().any(|(file, module)| module == path && file.ends_with("mod.rs"))
    };

    let mut unlisted = BTreeSet::new();
    for (_, module) in &files {
        // A path starts with its package. Each of the app's features is listed separately.
        let is_feature = module.get(1).is_some_and(|folder| folder == "features");
        let length = if is_feature { 3 } else { 2 };
        let Some(top_level) = module.get(..length) else { continue };

        if !is_in_tests(module) && is_folder(top_level) && !layers.contains_key(top_level) {
            unlisted.insert(top_level.join("::"));
        }
    }

    assert!(unlisted.is_empty(), "Add these to the layers in ARCHITECTURE.md: {unlisted:?}");
}

/// The layers of the crate that `forbidden_imports_in_sample` creates.
const SAMPLE_LAYERS: &str = "```layers\nlow\nui\n    left right\n```";

/// Creates a crate in which `low` is below `ui`, and `ui::left` and `ui::right` share a layer.
/// Writes `source` to one of its files, and returns the forbidden imports.
fn forbidden_imports_in_sample(file: &str, source: &str) -> Vec<String> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let root = folder.path();
    fs::create_dir(root.join("ui")).expect("a folder for the test");
    for empty_file in ["low.rs", "ui/left.rs", "ui/right.rs", "ui/mod.rs"] {
        fs::write(root.join(empty_file), "").expect("a file for the test");
    }
    fs::write(root.join(file), source).expect("a file for the test");

    let without_folder = |line: &String| {
        line.rsplit_once(std::path::is_separator).map_or(line.clone(), |(_, end)| end.into())
    };
    forbidden_imports(&[], root, SAMPLE_LAYERS).iter().map(without_folder).collect()
}

#[test]
fn an_import_from_a_higher_layer_is_reported_with_its_file_and_line() {
    let source = "use std::fmt;\n\nuse crate::ui::{left, right::Right};\n";

    let forbidden = forbidden_imports_in_sample("low.rs", source);

    let expected = [
        "low.rs:3: crate::ui::left is in a higher layer",
        "low.rs:3: crate::ui::right::Right is in a higher layer",
    ];
    assert_eq!(forbidden, expected);
}

#[test]
fn a_path_in_an_expression_counts_as_an_import() {
    let source = "fn f() {\n    crate::ui::left::g();\n}\n";

    let forbidden = forbidden_imports_in_sample("low.rs", source);

    assert_eq!(forbidden, ["low.rs:2: crate::ui::left::g is in a higher layer"]);
}

#[test]
fn an_import_from_the_same_layer_is_reported_but_one_from_a_lower_layer_is_not() {
    let source = "use super::right;\nuse crate::low::Low;\n";

    let forbidden = forbidden_imports_in_sample("ui/left.rs", source);

    assert_eq!(forbidden, ["left.rs:1: super::right is in the same layer"]);
}

#[test]
fn tests_may_import_from_the_enclosing_module_but_not_from_a_higher_layer() {
    let source = "#[cfg(test)]\nmod tests {\n    use crate::ui::right;\n}\n";

    let inside_ui = forbidden_imports_in_sample("ui/left.rs", source);
    assert_eq!(inside_ui, Vec::<String>::new());

    let below_ui = forbidden_imports_in_sample("low.rs", source);
    assert_eq!(below_ui, ["low.rs:3: crate::ui::right is in a higher layer"]);
}

#[test]
fn a_module_inside_a_feature_is_not_exempted_by_listing_it_below_the_model() {
    let layers = Layers::parse("```layers\napp\n    quiz::state\n    model\n    quiz\n```");
    let violation = |from: &str, to: &str| {
        let module = |path: &str| path.split("::").map(str::to_owned).collect::<Module>();
        layers.violation(&module(from), &module(to))
    };

    assert_eq!(violation("app::model", "app::quiz::state"), Some(HIGHER_LAYER));
    assert_eq!(violation("app::model", "app::quiz::menu"), Some(HIGHER_LAYER));
    assert_eq!(violation("app::quiz::menu", "app::model"), None);
    assert_eq!(violation("app::quiz::menu", "app::quiz::state"), None);
    assert_eq!(violation("app::quiz::state", "app::quiz::menu"), Some(HIGHER_LAYER));
}

#[test]
fn a_less_than_sign_starts_a_new_layer() {
    let layers = Layers::parse("```layers\napp\n    low < left right\n```");
    let violation = |from: &str, to: &str| {
        let module = |name: &str| ["app".to_owned(), name.to_owned()];
        layers.violation(&module(from), &module(to))
    };

    assert_eq!(violation("left", "low"), None);
    assert_eq!(violation("low", "left"), Some(HIGHER_LAYER));
    assert_eq!(violation("left", "right"), Some(SAME_LAYER));
}
