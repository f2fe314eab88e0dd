//! Divides the workspace's packages between the two test sets, playground and extended.

use crate::tools::workspace_tools;

/// None of these packages depends on a JavaScript engine, wasmtime, or TLS.
const PLAYGROUND_PACKAGES: [&str; 19] = [
    "kvorum-board",
    "kvorum-course",
    "kvorum-determinism",
    "kvorum-handout",
    "kvorum-hub-protocol",
    "kvorum-playground",
    "kvorum-practice",
    "kvorum-program",
    "kvorum-raft",
    "kvorum-render",
    "kvorum-script",
    "kvorum-search",
    "kvorum-server",
    "kvorum-sim",
    "kvorum-trace",
    "library-tests",
    "suites",
    "test-server",
    "test-support",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Set {
    /// `cargo xtask test`, which needs only Rust and Chrome.
    Playground,
    /// `cargo xtask test extended`.
    Extended,
}

impl Set {
    pub(super) fn of_package(name: &str) -> Self {
        if PLAYGROUND_PACKAGES.contains(&name) { Self::Playground } else { Self::Extended }
    }

    /// The Cargo arguments that select the set's packages. Every command uses the whole set,
    /// because for a single package Cargo would enable different features and recompile most
    /// dependencies.
    pub(super) fn package_arguments(self) -> Vec<String> {
        match self {
            Self::Playground => {
                let names = PLAYGROUND_PACKAGES.iter().chain(&["workspace-hack"]);
                names.map(|name| format!("--package={name}")).collect()
            }
            Self::Extended => {
                let exclusions = PLAYGROUND_PACKAGES
                    .iter()
                    .chain(&workspace_tools::PACKAGES)
                    .map(|name| format!("--exclude={name}"));
                ["--workspace".to_owned()].into_iter().chain(exclusions).collect()
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::tools::Toolbox;

    fn tree(arguments: &[String]) -> BTreeSet<String> {
        Toolbox::without_tools(&crate::repository().unwrap()).dependency_tree(arguments).unwrap()
    }

    fn package(line: &str) -> &str {
        line.split(" [").next().unwrap()
    }

    #[test]
    fn the_first_set_and_the_hub_of_serve_compile_nothing_heavy() {
        let hub = ["--package=kvorum-server", "--edges=no-dev"].map(String::from).to_vec();
        for (arguments, spreadsheets) in
            [(Set::Playground.package_arguments(), None), (hub, Some("calamine "))]
        {
            let lines = tree(&arguments);
            assert!(lines.iter().any(|line| line.starts_with("kvorum-server ")), "{lines:?}");
            for heavy in ["boa_engine ", "wasmtime ", "rustls "].into_iter().chain(spreadsheets) {
                assert!(
                    !lines.iter().any(|line| line.starts_with(heavy)),
                    "{heavy}in {arguments:?}"
                );
            }
        }
    }

    fn words(line: &str) -> Vec<String> {
        line.split(' ').map(String::from).collect()
    }

    /// The libraries of `user` that two selections of packages compile with different features.
    fn compiled_twice(user: &str, selections: [&[String]; 2]) -> Vec<String> {
        let used = tree(&words(&format!("--package={user} --edges=no-dev")));
        let is_used = |line: &&String| used.iter().any(|it| package(it) == package(line));
        let [one, other] = selections.map(tree);
        // The libraries of build scripts may differ without harm, so one equal line of a package is
        // enough.
        let is_shared =
            |line: &&String| one.intersection(&other).any(|it| package(it) == package(line));
        one.union(&other).filter(is_used).filter(|it| !is_shared(it)).cloned().collect()
    }

    #[test]
    fn the_hub_and_both_sets_share_one_build_of_the_core() {
        let for_serve = |name| words(&format!("-p={name} -p=workspace-hack --edges=no-dev"));
        for (user, other) in [
            ("kvorum-render", Set::Extended.package_arguments()),
            ("kvorum-server", for_serve("kvorum-server")),
            ("kvorum-program", for_serve("kvorum-js")),
        ] {
            let twice = compiled_twice(user, [&Set::Playground.package_arguments(), &other]);
            assert!(
                twice.is_empty(),
                "add the features to tests/support/features/Cargo.toml: {twice:#?}"
            );
        }
    }

    #[test]
    fn xtask_and_its_tools_share_their_libraries() {
        let all = workspace_tools::PACKAGES.map(|name| format!("--package={name}"));
        let twice = compiled_twice("xtask", [&words("--package=xtask"), &all]);
        assert!(twice.is_empty(), "add the features to xtask/Cargo.toml: {twice:#?}");
    }

    #[test]
    fn a_newcomer_compiles_nothing_that_only_a_benchmark_or_a_release_uses() {
        let tools = words("-p=xtask -p=xtask-wasm -p=bindgen-tools");
        for line in tree(&tools).union(&tree(&Set::Playground.package_arguments())) {
            let unwanted = ["brotli ", "protobuf ", "raft ", "spdx ", "tar "];
            assert!(!unwanted.iter().any(|name| line.starts_with(name)), "{line}");
        }
    }

    #[test]
    fn the_engines_compile_without_the_simulator() {
        let lines = tree(&words("-p=kvorum-js-wasm -p=kvorum-go-wasm --edges=no-dev"));
        assert!(!lines.iter().any(|line| line.starts_with("kvorum-sim ")), "{lines:?}");
    }
}
