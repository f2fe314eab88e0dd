//! Divides the workspace's packages into sets, each of which is tested with one Cargo command.
//!
//! Every command selects a whole set and `workspace-hack`. For a single package, Cargo would enable
//! different features and recompile most dependencies.

use crate::tools::browser::DRIVER_DOWNLOADER;
use crate::tools::workspace_tools;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Set {
    /// Raft and the simulator. Other tests need these crates optimized, but their own unit tests
    /// are so quick that it wouldn't pay to optimize all that code a second time.
    Core,
    /// The app, and the tests that span the core crates.
    App,
    /// The remaining crates that don't depend on a JavaScript engine or TLS.
    Crates,
    /// Every other package, apart from xtask's. Go labs are switched off, to leave out Wasmtime.
    Commands,
    /// The same packages as [`Set::Commands`], with Go labs.
    Labs,
}

const CORE_PACKAGES: &[&str] =
    &["kvorum-determinism", "kvorum-program", "kvorum-raft", "kvorum-sim"];
const APP_PACKAGES: &[&str] = &["kvorum", "kvorum-script", "library-tests"];
const CRATES_PACKAGES: &[&str] = &[
    "kvorum-api",
    "kvorum-board",
    "kvorum-class",
    "kvorum-course",
    "kvorum-export",
    "kvorum-grading",
    "kvorum-handout",
    "kvorum-import",
    "kvorum-playground",
    "kvorum-practice",
    "kvorum-render",
    "kvorum-search",
    "kvorum-server",
    "kvorum-server-protocol",
    "kvorum-solver",
    "kvorum-trace",
    "test-support",
    "world-tests",
];

impl Set {
    /// The Cargo arguments that select the set's packages and features.
    pub(super) fn cargo_arguments(self) -> Vec<String> {
        let mut arguments = match self {
            Self::Core => only(CORE_PACKAGES),
            Self::App => only(APP_PACKAGES),
            Self::Crates => only(CRATES_PACKAGES),
            Self::Commands | Self::Labs => remaining_packages(),
        };
        if self == Self::Core {
            arguments.push("--config=xtask/unoptimized.toml".to_owned());
        }
        // The default features are the `kvorum` command in the app's package, and Go labs.
        if self != Self::Labs {
            arguments.push("--no-default-features".to_owned());
        }
        arguments
    }
}

fn only(packages: &[&str]) -> Vec<String> {
    packages.iter().chain(&["workspace-hack"]).map(|name| format!("--package={name}")).collect()
}

/// Selects packages by excluding the others, so that a new package is tested without being listed.
fn remaining_packages() -> Vec<String> {
    let tools = &workspace_tools::PACKAGES;
    let others = [CORE_PACKAGES, APP_PACKAGES, CRATES_PACKAGES, tools, &[DRIVER_DOWNLOADER]];
    let exclusions = others.concat().into_iter().map(|name| format!("--exclude={name}"));
    ["--workspace".to_owned()].into_iter().chain(exclusions).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::tools::Toolbox;

    fn includes(tree: &BTreeSet<String>, package: &str) -> bool {
        tree.iter().any(|line| line.starts_with(&format!("{package} ")))
    }

    /// Lists the packages that Cargo compiles for these arguments, each with its features.
    fn dependency_tree(arguments: &[String]) -> BTreeSet<String> {
        Toolbox::without_tools(&crate::repository().unwrap()).dependency_tree(arguments).unwrap()
    }

    fn without_features(line: &str) -> &str {
        line.split(" [").next().unwrap()
    }

    #[test]
    fn only_the_last_sets_compile_the_heavy_libraries() {
        let backend = split_arguments("--package=kvorum-server --edges=no-dev");
        let light_sets = [Set::Core, Set::App, Set::Crates].map(Set::cargo_arguments);

        for arguments in light_sets.iter().chain([&backend]) {
            let tree = dependency_tree(arguments);
            assert!(includes(&tree, "kvorum-sim"), "{tree:?}");
            for heavy in ["boa_engine", "wasmtime", "rustls"] {
                assert!(!includes(&tree, heavy), "{arguments:?} compiles {heavy}");
            }
        }
        assert!(!includes(&dependency_tree(&backend), "calamine"), "it reads no spreadsheets");
        assert!(!includes(&dependency_tree(&Set::Commands.cargo_arguments()), "wasmtime"));
        assert!(includes(&dependency_tree(&Set::Labs.cargo_arguments()), "wasmtime"));
    }

    /// No set selects the `kvorum` command of the root package, because it needs Wasmtime.
    #[test]
    fn the_installed_command_can_run_go_labs() {
        let tree = dependency_tree(&split_arguments("--package=kvorum --edges=no-dev"));

        assert!(includes(&tree, "kvorum-cli") && includes(&tree, "wasmtime"), "{tree:?}");
    }

    fn split_arguments(line: &str) -> Vec<String> {
        line.split(' ').map(String::from).collect()
    }

    /// The libraries of `user` that two selections of packages compile with different features.
    fn compiled_twice(user: &str, selections: [&[String]; 2]) -> Vec<String> {
        let is_same_package = |a: &str, b: &str| without_features(a) == without_features(b);
        let used = dependency_tree(&split_arguments(&format!("--package={user} --edges=no-dev")));
        let is_used = |line: &&String| used.iter().any(|it| is_same_package(it, line));

        // The libraries of build scripts may differ without harm, so one equal line of a package is
        // enough.
        let [one, other] = selections.map(dependency_tree);
        let is_shared =
            |line: &&String| one.intersection(&other).any(|it| is_same_package(it, line));

        one.union(&other).filter(is_used).filter(|it| !is_shared(it)).cloned().collect()
    }

    #[test]
    fn serve_and_the_other_sets_reuse_the_libraries_of_the_apps_set() {
        let app = Set::App.cargo_arguments();
        let serve_arguments =
            |name| split_arguments(&format!("-p={name} -p=workspace-hack --edges=no-dev"));

        for (package, other_build) in [
            ("kvorum-sim", Set::Core.cargo_arguments()),
            ("kvorum-render", Set::Crates.cargo_arguments()),
            ("kvorum-render", Set::Commands.cargo_arguments()),
            ("kvorum-render", Set::Labs.cargo_arguments()),
            ("kvorum-playground", serve_arguments("kvorum-server")),
            ("kvorum-program", serve_arguments("kvorum-js")),
        ] {
            let twice = compiled_twice(package, [&app, &other_build]);

            assert!(
                twice.is_empty(),
                "add the features to tests/support/features/Cargo.toml: {twice:#?}"
            );
        }
    }

    #[test]
    fn xtask_and_its_tools_share_their_libraries() {
        let all = workspace_tools::PACKAGES.map(|name| format!("--package={name}"));

        let twice = compiled_twice("xtask", [&split_arguments("--package=xtask"), &all]);

        assert!(twice.is_empty(), "add the features to xtask/Cargo.toml: {twice:#?}");
    }

    #[test]
    fn the_tools_and_the_apps_set_compile_no_benchmark_or_release_libraries() {
        let tools = dependency_tree(&split_arguments("-p=xtask -p=xtask-wasm -p=bindgen-tools"));
        let app = dependency_tree(&Set::App.cargo_arguments());

        for library in ["brotli", "protobuf", "raft", "spdx", "tar"] {
            assert!(!includes(&tools, library), "the tools compile {library}");
            assert!(!includes(&app, library), "the app's set compiles {library}");
        }
    }

    #[test]
    fn the_engines_compile_without_the_simulator() {
        let engines =
            dependency_tree(&split_arguments("-p=kvorum-js-wasm -p=kvorum-go-wasm --edges=no-dev"));

        assert!(!includes(&engines, "kvorum-sim"), "{engines:?}");
    }
}
