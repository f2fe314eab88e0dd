//! Lists the test targets from cargo's metadata, and their tests' names from their sources, so that a test can be found
//! by name before anything is compiled.

use std::ffi::OsStr;
use std::fs;
use std::mem;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use serde_json::Value;

use super::step::Step;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Target {
    pub(crate) name: String,
    pub(crate) kind: Kind,
    /// The step that runs its tests; `None` if it measures instead of testing.
    pub(crate) step: Option<Step>,
    /// The target's root source file.
    source: PathBuf,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Library,
    Program,
    /// A file or folder in `tests/`.
    Tests,
}

/// All targets of the workspace that can have tests.
pub(crate) fn all(metadata: &str) -> Result<Vec<Target>> {
    let metadata: Value =
        serde_json::from_str(metadata).context("`cargo metadata` did not print valid JSON.")?;
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let mut all = Vec::new();
    for package in list(&metadata["packages"]) {
        let targets = list(&package["targets"]);
        let is = |target: &Value, kind: &str| list(&target["kind"]).iter().any(|it| it == kind);
        let has_library = targets.iter().any(|target| is(target, "lib"));
        for target in &targets {
            let kind = match () {
                () if is(target, "lib") => Kind::Library,
                () if is(target, "test") => Kind::Tests,
                // If a package has a library, its binaries have no tests of their own.
                () if is(target, "bin") && !has_library => Kind::Program,
                () => continue,
            };
            let text = |value: &Value| value.as_str().map(str::to_owned);
            let name = text(&target["name"]).context("A target has no name.")?;
            let step = match name.as_str() {
                _ if package["name"] == "xtask" => Some(Step::Chores),
                _ if target["test"] == true => Some(Step::Native),
                "etcd" => Some(Step::Etcd),
                "browser" => Some(Step::Wasm),
                "e2e" => Some(Step::EndToEnd),
                "engines" => Some(Step::Engines),
                _ => None,
            };
            let source = text(&target["src_path"]).context("A target has no source file.")?.into();
            all.push(Target { name, kind, step, source });
        }
    }
    Ok(all)
}

impl Target {
    #[cfg(test)]
    pub(crate) fn new(name: &str, kind: Kind, step: Option<Step>) -> Self {
        Self { name: name.to_owned(), kind, step, source: PathBuf::new() }
    }

    /// The arguments with which cargo builds it. Cargo doesn't choose among the libraries of a workspace.
    pub(crate) fn arguments(&self) -> Vec<String> {
        match self.kind {
            Kind::Library => vec!["--lib".to_owned()],
            Kind::Program => vec!["--bin".to_owned(), self.name.clone()],
            Kind::Tests => vec!["--test".to_owned(), self.name.clone()],
        }
    }

    /// The names of its tests as the test runner prints them: `module::tests::name`.
    pub(crate) fn tests(&self) -> Result<Vec<String>> {
        let is_root = |name: &str| ["main", "lib"].contains(&name);
        let stem = self.source.file_stem().and_then(OsStr::to_str).unwrap_or_default();
        let folder = self.source.parent().context("A source file has no parent folder.")?;
        let files = if is_root(stem) { files(folder)? } else { vec![self.source.clone()] };
        let mut tests = Vec::new();
        for file in files {
            let path = file.strip_prefix(folder)?.with_extension("");
            let mut module: Vec<_> = path.iter().filter_map(OsStr::to_str).collect();
            if module.first() == Some(&"bin") {
                continue;
            }
            if file == self.source || module.last() == Some(&"mod") {
                module.pop();
            }
            let text = fs::read_to_string(&file)
                .with_context(|| format!("{} can't be read.", file.display()))?;
            let module: String = module.iter().map(|part| format!("{part}::")).collect();
            tests.extend(names(&text).map(|name| format!("{module}{name}")));
        }
        Ok(tests)
    }
}

/// All sources below a folder.
fn files(folder: &Path) -> Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).with_context(|| format!("No {}.", folder.display()))? {
        let path = entry?.path();
        if path.is_dir() {
            files.extend(self::files(&path)?);
        } else if path.extension() == Some(OsStr::new("rs")) {
            files.push(path);
        }
    }
    Ok(files)
}

/// The names of the tests in a source that rustfmt has laid out, each with the module around it.
fn names(source: &str) -> impl Iterator<Item = String> {
    let (mut module, mut is_test, mut in_macro) = (String::new(), false, false);
    source.lines().filter_map(move |line| {
        let code = line.trim();
        match line {
            "}" => (module, in_macro) = (String::new(), false),
            // `scripts! {` has a name on each line.
            _ if line.ends_with("! {") && !line.starts_with([' ', 'm']) => in_macro = true,
            _ => {
                let inner = line.strip_prefix("mod ").and_then(|rest| rest.strip_suffix(" {"));
                module = inner.map_or(mem::take(&mut module), |name| format!("{name}::"));
            }
        }
        if code.starts_with("#[") {
            is_test |= code.ends_with("test]") || code.contains("test(");
            return None;
        }
        let function = code.trim_start_matches("async ").strip_prefix("fn ");
        let name = match function.and_then(|rest| rest.split('(').next()) {
            Some(name) if is_test => name,
            None if in_macro && is_name(code) => code,
            _ => {
                is_test &= code.starts_with("//");
                return None;
            }
        };
        is_test = false;
        Some(format!("{module}{name}"))
    })
}

fn is_name(word: &str) -> bool {
    !word.is_empty()
        && word.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tests_are_found_in_their_modules() {
        // Line by line, since this file is read in the same way.
        let source = [
            "#[test]",
            "fn one() {",
            "    if it {",
            "        it",
            "    }",
            "}",
            r#"#[tokio::test(flavor = "multi_thread")]"#,
            "/// Words.",
            "#[ignore]",
            "async fn two() {}",
            "fn helper() {}",
            "macro_rules! scripts {",
            "    ($($name:ident)*) => {}",
            "}",
            "scripts! {",
            "    pre_vote",
            "}",
            "#[cfg(test)]",
            "mod tests {",
            "    proptest! {",
            "        #[test]",
            "        fn three(seed: u64) {}",
            "    }",
            "}",
            "fn other() {}",
        ];
        let names: Vec<_> = names(&source.join("\n")).collect();
        assert_eq!(names, ["one", "two", "pre_vote", "tests::three"]);
    }

    #[test]
    fn each_target_belongs_to_the_step_that_runs_it() {
        let target = |kind: &str, name: &str, test: bool| {
            format!(
                r#"{{"kind": ["{kind}"], "name": "{name}", "test": {test}, "src_path": "/a.rs"}}"#
            )
        };
        let kvorum = [
            target("lib", "kvorum", true),
            target("bin", "headless", true),
            target("test", "scripts", true),
            target("test", "e2e", false),
            target("test", "browser", false),
            target("test", "measure", false),
        ];
        let package = |name: &str, targets: &[String]| {
            format!(r#"{{"name": "{name}", "targets": [{}]}}"#, targets.join(","))
        };
        let chores = [target("bin", "xtask", true)];
        let packages = [package("kvorum", &kvorum), package("xtask", &chores)];
        let all = all(&format!(r#"{{"packages": [{}]}}"#, packages.join(","))).unwrap();
        let found: Vec<_> = all.iter().map(|target| (target.name.as_str(), target.step)).collect();
        let expected = [
            ("kvorum", Some(Step::Native)),
            ("scripts", Some(Step::Native)),
            ("e2e", Some(Step::EndToEnd)),
            ("browser", Some(Step::Wasm)),
            ("measure", None),
            ("xtask", Some(Step::Chores)),
        ];
        assert_eq!(found, expected);
    }

    #[test]
    fn the_tests_of_this_file_are_found() {
        let toolbox = crate::tools::Toolbox::of(&crate::repository().unwrap(), [].iter()).unwrap();
        let all = all(&toolbox.metadata().unwrap()).unwrap();
        let chores = all.iter().find(|target| target.name == "xtask").unwrap().tests().unwrap();
        let this = "test::targets::tests::the_tests_of_this_file_are_found";
        assert!(chores.iter().any(|test| test == this), "{chores:?}");
    }
}
