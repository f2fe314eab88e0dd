//! The two sets of tests, and the packages that cargo selects for each.

/// The packages of the first set. None of them depends on a JavaScript engine, wasmtime or TLS.
const PLAYGROUND: [&str; 17] = [
    "kvorum-board",
    "kvorum-course",
    "kvorum-determinism",
    "kvorum-handout",
    "kvorum-hub-protocol",
    "kvorum-playground",
    "kvorum-program",
    "kvorum-raft",
    "kvorum-render",
    "kvorum-script",
    "kvorum-search",
    "kvorum-server",
    "kvorum-sim",
    "kvorum-trace",
    "library-tests",
    "test-server",
    "test-support",
];

/// The packages that are built with the profile `chores`, each by a command of its own.
pub(super) const CHORES: [&str; 2] = ["xtask", "bindgen-tools"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Set {
    /// `cargo xtask test`, which needs only Rust and Chrome.
    Playground,
    /// `cargo xtask test extended`.
    Extended,
}

impl Set {
    pub(super) fn of_package(name: &str) -> Self {
        if PLAYGROUND.contains(&name) { Self::Playground } else { Self::Extended }
    }

    /// The arguments that select its packages. Every command of a set has the same: for a single
    /// package, cargo would choose other features of the same libraries, and compile nearly all of
    /// them again.
    pub(super) fn packages(self) -> Vec<String> {
        match self {
            Self::Playground => {
                let names = PLAYGROUND.iter().chain(&["workspace-hack"]);
                names.map(|name| format!("--package={name}")).collect()
            }
            Self::Extended => {
                let others =
                    PLAYGROUND.iter().chain(&CHORES).map(|name| format!("--exclude={name}"));
                ["--workspace".to_owned()].into_iter().chain(others).collect()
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
        Toolbox::of(&crate::repository().unwrap(), [].iter()).unwrap().tree(arguments).unwrap()
    }

    fn package(line: &str) -> &str {
        line.split(" [").next().unwrap()
    }

    #[test]
    fn the_first_set_and_the_hub_of_serve_compile_nothing_heavy() {
        let hub = ["--package=kvorum-server", "--edges=no-dev"].map(String::from).to_vec();
        for (arguments, spreadsheets) in
            [(Set::Playground.packages(), None), (hub, Some("calamine "))]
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

    #[test]
    fn both_sets_share_one_build_of_the_core() {
        let core = tree(&["--package=kvorum-render", "--edges=no-dev"].map(String::from));
        let is_in_core = |line: &&String| core.iter().any(|it| package(it) == package(line));
        let [first, extended] = [Set::Playground, Set::Extended].map(|set| tree(&set.packages()));
        // The libraries of build scripts may differ without harm, so one equal line of a package is
        // enough.
        let is_shared =
            |line: &&String| first.intersection(&extended).any(|it| package(it) == package(line));
        let differing: Vec<_> =
            first.union(&extended).filter(is_in_core).filter(|it| !is_shared(it)).collect();
        assert!(
            differing.is_empty(),
            "add the features to tests/features/Cargo.toml: {differing:#?}"
        );
    }
}
