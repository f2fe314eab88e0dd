//! The targets with tests, and the benchmarks, as cargo lists them.

use std::collections::BTreeSet;

use anyhow::{Context, Result};
use serde_json::Value;

use super::sets::Set;
use super::step::{IGNORED, Step};
use crate::tools::browser::DOWNLOADER;
use crate::tools::workspace_tools;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Target {
    pub(super) name: String,
    pub(super) kind: Kind,
    /// The set of its package.
    pub(super) set: Set,
    /// The step that runs its tests; `None` if it measures instead of testing.
    pub(super) step: Option<Step>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Library,
    Binary,
    /// A file or folder in `tests/`.
    Tests,
    Benchmark,
}

/// All targets of the workspace that can have tests, and the benchmarks. A target is listed once
/// for each step that runs some of its tests.
pub(super) fn all(metadata: &str) -> Result<Vec<Target>> {
    let metadata: Value =
        serde_json::from_str(metadata).context("`cargo metadata` did not print valid JSON.")?;
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let mut all = Vec::new();
    for package in list(&metadata["packages"]) {
        let targets = list(&package["targets"]);
        let package = package["name"].as_str().context("A package has no name.")?;
        let set = Set::of_package(package);
        let is = |target: &Value, kind: &str| list(&target["kind"]).iter().any(|it| it == kind);
        for target in &targets {
            let kind = match () {
                () if is(target, "lib") => Kind::Library,
                () if is(target, "test") => Kind::Tests,
                () if is(target, "bench") => Kind::Benchmark,
                () if is(target, "bin") && target["test"] == true => Kind::Binary,
                () => continue,
            };
            let text = |value: &Value| value.as_str().map(str::to_owned);
            let name = text(&target["name"]).context("A target has no name.")?;
            let steps: &[Step] = match name.as_str() {
                _ if workspace_tools::PACKAGES.contains(&package) || package == DOWNLOADER => {
                    &[Step::Chores]
                }
                // The app's unit tests run twice: natively, and those that need a browser as
                // WebAssembly.
                "page" => &[Step::Wasm, Step::Commands],
                _ if target["test"] == true && set == Set::Playground => &[Step::Playground],
                _ if target["test"] == true => &[Step::Commands],
                "etcd" | "store" => &[Step::Etcd, Step::SecondEtcd],
                "e2e" => &[Step::EndToEnd],
                "browsers" => &[Step::Engines],
                _ => &[],
            };
            let ignored = IGNORED.iter().filter(|it| it.set == set && it.targets.contains(&&*name));
            let steps = steps.iter().copied().chain(ignored.map(|it| it.step)).map(Some);
            let steps: Vec<_> = steps.collect();
            let steps = if steps.is_empty() { vec![None] } else { steps };
            all.extend(steps.into_iter().map(|step| Target {
                name: name.clone(),
                kind,
                set,
                step,
            }));
        }
    }
    Ok(all)
}

impl Target {
    /// The arguments with which cargo builds it. Cargo doesn't choose among the libraries of a
    /// workspace.
    fn arguments(&self) -> Vec<String> {
        match self.kind {
            Kind::Library => vec!["--lib".to_owned()],
            Kind::Binary => vec!["--bin".to_owned(), self.name.clone()],
            Kind::Tests => vec!["--test".to_owned(), self.name.clone()],
            Kind::Benchmark => vec!["--bench".to_owned(), self.name.clone()],
        }
    }
}

/// The arguments with which cargo chooses these targets.
pub(super) fn arguments<'t>(targets: impl IntoIterator<Item = &'t Target>) -> Vec<String> {
    let arguments: BTreeSet<_> = targets.into_iter().map(Target::arguments).collect();
    arguments.into_iter().flatten().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_target_belongs_to_the_step_that_runs_it() {
        let target = |kind: &str, name: &str, test: bool| {
            format!(r#"{{"kind": ["{kind}"], "name": "{name}", "test": {test}}}"#)
        };
        let kvorum = [
            target("lib", "kvorum", true),
            target("bin", "headless", false),
            target("test", "scripts", true),
            target("test", "e2e", false),
            target("bin", "page", true),
            target("test", "bench", false),
            target("bench", "steps", false),
        ];
        let package = |name: &str, targets: &[String]| {
            format!(r#"{{"name": "{name}", "targets": [{}]}}"#, targets.join(","))
        };
        let chores = [target("bin", "xtask", true)];
        let packages = [
            package("kvorum", &kvorum),
            package("xtask", &chores),
            package("library-tests", &[target("test", "library", true)]),
            package("kvorum-trace", &[target("lib", "kvorum_trace", true)]),
        ];
        let all = all(&format!(r#"{{"packages": [{}]}}"#, packages.join(","))).unwrap();
        let found: Vec<_> = all.iter().map(|target| (target.name.as_str(), target.step)).collect();
        let expected = [
            ("kvorum", Some(Step::Commands)),
            ("scripts", Some(Step::Commands)),
            ("e2e", Some(Step::EndToEnd)),
            ("page", Some(Step::Wasm)),
            ("page", Some(Step::Commands)),
            ("bench", None),
            ("steps", None),
            ("xtask", Some(Step::Chores)),
            ("library", Some(Step::Playground)),
            ("kvorum_trace", Some(Step::Playground)),
            ("kvorum_trace", Some(Step::Processes)),
            ("kvorum_trace", Some(Step::Outside)),
        ];
        assert_eq!(found, expected);
    }
}
