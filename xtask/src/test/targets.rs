//! The targets with tests, and the benchmarks, as cargo lists them.

use anyhow::{Context, Result};
use serde_json::Value;

use super::step::Step;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Target {
    pub(crate) name: String,
    pub(crate) kind: Kind,
    /// The step that runs its tests; `None` if it measures instead of testing.
    pub(crate) step: Option<Step>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Library,
    Binary,
    /// A file or folder in `tests/`.
    Tests,
    Benchmark,
}

/// All targets of the workspace that can have tests, and the benchmarks.
pub(crate) fn all(metadata: &str) -> Result<Vec<Target>> {
    let metadata: Value =
        serde_json::from_str(metadata).context("`cargo metadata` did not print valid JSON.")?;
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let mut all = Vec::new();
    for package in list(&metadata["packages"]) {
        let targets = list(&package["targets"]);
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
            let step = match name.as_str() {
                _ if package["name"] == "xtask" => Some(Step::Chores),
                _ if target["test"] == true => Some(Step::Native),
                "etcd" => Some(Step::Etcd),
                "e2e" => Some(Step::EndToEnd),
                "engines" => Some(Step::Engines),
                _ => None,
            };
            // The app's unit tests run twice: natively, and those that need a browser as WebAssembly.
            if name == "page" {
                all.push(Target { name: name.clone(), kind, step: Some(Step::Wasm) });
            }
            all.push(Target { name, kind, step });
        }
    }
    Ok(all)
}

impl Target {
    #[cfg(test)]
    pub(crate) fn new(name: &str, kind: Kind, step: Option<Step>) -> Self {
        Self { name: name.to_owned(), kind, step }
    }

    /// The arguments with which cargo builds it. Cargo doesn't choose among the libraries of a workspace.
    pub(crate) fn arguments(&self) -> Vec<String> {
        match self.kind {
            Kind::Library => vec!["--lib".to_owned()],
            Kind::Binary => vec!["--bin".to_owned(), self.name.clone()],
            Kind::Tests => vec!["--test".to_owned(), self.name.clone()],
            Kind::Benchmark => vec!["--bench".to_owned(), self.name.clone()],
        }
    }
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
            target("test", "measure", false),
            target("bench", "steps", false),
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
            ("page", Some(Step::Wasm)),
            ("page", Some(Step::Native)),
            ("measure", None),
            ("steps", None),
            ("xtask", Some(Step::Chores)),
        ];
        assert_eq!(found, expected);
    }
}
