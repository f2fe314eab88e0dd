//! The steps of `cargo xtask test`, and what each needs.

use std::env;

use super::sets::Set;
use crate::tools::prerequisites::{Prerequisite, release_page, target, tools, trunk};
use crate::tools::rust::RustPart;
use crate::tools::system::{CURL, GIT, NODE, PYTHON};
use crate::tools::{
    WASM_TARGET, WINDOWS_TARGET, axe, cargo_deny, etcd, etcd_3_5, etcdctl, geckodriver, go,
    linters, wasm_pack, yew_fmt,
};

/// A step, in the order in which they are listed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Step {
    Playground,
    Wasm,
    Fmt,
    Markup,
    Deny,
    Linters,
    Vet,
    Clippy,
    Doc,
    Commands,
    Processes,
    Labs,
    Outside,
    Chores,
    Etcd,
    SecondEtcd,
    Page,
    Windows,
    EndToEnd,
    Engines,
    WasmPack,
    TrunkRelease,
}

/// Each step with its name, its other words, and its description. Several steps may share another
/// word.
const TABLE: [(Step, &str, &[&str], &str); 22] = [
    (
        Step::Playground,
        "playground",
        &["native"],
        "test the core crates and the server, and replay the recorded runs",
    ),
    (
        Step::Wasm,
        "wasm",
        &[],
        "test the app and core crates in headless Chrome (wasm-bindgen-test)",
    ),
    (Step::Fmt, "fmt", &[], "check Rust formatting"),
    (Step::Markup, "yew-fmt", &[], "check the formatting of Yew markup"),
    (Step::Deny, "deny", &[], "check the licenses and sources of all dependencies"),
    (Step::Linters, "linters", &[], "lint the JavaScript, Python, and CSS"),
    (Step::Vet, "vet", &["clippy"], "lint the Go code and check its formatting"),
    (Step::Clippy, "clippy", &[], "lint every target while compiling the tests"),
    (Step::Doc, "rustdoc", &[], "build the API documentation, and fail on warnings"),
    (
        Step::Commands,
        "commands",
        &["native"],
        "test the CLI, the JavaScript engine, and the app's markup",
    ),
    (
        Step::Processes,
        "processes",
        &["native"],
        "test nodes that run as Python or Node.js processes",
    ),
    (Step::Labs, "labs", &["native"], "test the Go labs"),
    (Step::Outside, "outside", &["native"], "check a trace published by another project"),
    (Step::Chores, "xtask", &[], "test `cargo xtask` itself"),
    (Step::Etcd, "etcd", &[], "test the Kvorum server against a real etcd cluster"),
    (
        Step::SecondEtcd,
        "etcd-3.5",
        &["etcd"],
        "rerun some etcd tests against etcd 3.5 from Debian 13",
    ),
    (Step::Page, "bundle", &["trunk"], "build the app for release in dist/"),
    (Step::Windows, "windows", &[], "check that `kvorum` and xtask compile for Windows"),
    (Step::EndToEnd, "e2e", &[], "test the release build end to end in Chromium"),
    (Step::Engines, "engines", &[], "test the release build in Firefox and WebKit"),
    (Step::WasmPack, "wasm-pack", &[], "run the app's browser tests with wasm-pack"),
    (
        Step::TrunkRelease,
        "trunk-release",
        &[],
        "test a release built by Trunk with no cached tools",
    ),
];

/// Tests that need more than Rust. They are marked `#[ignore = "REASON"]`, so plain `cargo test`
/// lists them, and a step runs them.
pub(super) struct IgnoredTests {
    pub(super) step: Step,
    pub(super) reason: &'static str,
    pub(super) set: Set,
    /// The targets that contain some.
    pub(super) targets: &'static [&'static str],
}

pub(super) const IGNORED: [IgnoredTests; 4] = [
    IgnoredTests {
        step: Step::Processes,
        reason: "needs Python and Node.js",
        set: Set::Playground,
        targets: &["kvorum_trace"],
    },
    IgnoredTests {
        step: Step::Processes,
        reason: "needs Python and Node.js",
        set: Set::Extended,
        targets: &["cli", "hub"],
    },
    IgnoredTests {
        step: Step::Labs,
        reason: "needs Go",
        set: Set::Extended,
        targets: &["cli", "purity", "kvorum_lab"],
    },
    IgnoredTests {
        step: Step::Outside,
        reason: "needs the file named by KVORUM_ETCD_RAFT_TRACE",
        set: Set::Playground,
        targets: &["kvorum_trace"],
    },
];

/// The environment variable that has the path of the trace for [`Step::Outside`].
const TRACE_VARIABLE: &str = "KVORUM_ETCD_RAFT_TRACE";
const TRACE_ORIGIN: &str = "tla/example.ndjson from https://github.com/etcd-io/raft";

fn outside_trace() -> Option<String> {
    env::var(TRACE_VARIABLE).ok().filter(|path| !path.is_empty())
}

impl Step {
    pub(super) fn all() -> impl Iterator<Item = Self> {
        TABLE.iter().map(|row| row.0)
    }

    pub(super) fn name(self) -> &'static str {
        TABLE[self as usize].1
    }

    pub(super) fn about(self) -> &'static str {
        TABLE[self as usize].3
    }

    pub(super) fn is_chosen_by(self, word: &str) -> bool {
        self.name() == word || TABLE[self as usize].2.contains(&word)
    }

    /// The set that runs it; `None` if only `thorough` does.
    pub(super) fn set(self) -> Option<Set> {
        match self {
            Self::Playground | Self::Wasm => Some(Set::Playground),
            Self::Windows | Self::WasmPack | Self::TrunkRelease => None,
            _ => Some(Set::Extended),
        }
    }

    /// Whether it does more under `cargo xtask test thorough`, as a sweep does
    /// (`tests/support/common/src/sweep.rs`).
    pub(super) fn is_thorough(self) -> bool {
        use Step::{Commands, EndToEnd, Engines, Etcd, Labs, Playground, Processes};
        self.set().is_none()
            || matches!(self, Playground | Commands | Processes | Labs | Etcd | EndToEnd | Engines)
    }

    /// Whether CI passes without it, because it reads a file that a clone neither contains nor
    /// installs.
    pub(super) fn is_optional(self) -> bool {
        self == Self::Outside
    }

    /// Tells the user what to set, if the step needs an environment variable that's missing.
    pub(super) fn missing_variable(self) -> Option<String> {
        let is_missing = self == Self::Outside && outside_trace().is_none();
        is_missing
            .then(|| format!("Download {TRACE_ORIGIN}, and set {TRACE_VARIABLE} to its path."))
    }

    /// Whether it drives the page in `dist/`.
    pub(super) fn needs_page(self) -> bool {
        matches!(self, Self::EndToEnd | Self::Engines)
    }

    pub(super) fn prerequisites(self) -> Vec<Prerequisite> {
        use Prerequisite::{Bindgen, Browser, File, OtherBrowsers, Rust, System, Unix};
        let interpreters = vec![System("python3", PYTHON), System("node", NODE)];
        match self {
            Self::Playground | Self::Doc | Self::Commands => Vec::new(),
            Self::Chores => vec![System("git", GIT)],
            Self::Wasm => vec![target(WASM_TARGET), Bindgen, Browser],
            Self::Fmt => vec![Rust(RustPart::Rustfmt)],
            Self::Markup => [vec![Rust(RustPart::Rustfmt)], tools([yew_fmt()])].concat(),
            Self::Deny => tools([cargo_deny()]),
            Self::Linters => [interpreters, tools(linters())].concat(),
            Self::Vet | Self::Labs => tools([go()]),
            Self::Clippy => vec![Rust(RustPart::Clippy)],
            Self::Processes => [vec![Unix], interpreters].concat(),
            Self::Outside => Vec::from_iter(outside_trace().map(|path| File(path, TRACE_ORIGIN))),
            Self::Etcd => {
                [vec![Unix, System("curl", CURL)], interpreters, tools([etcd(), etcdctl()])]
                    .concat()
            }
            Self::SecondEtcd => {
                [vec![Unix, System("curl", CURL)], tools([etcd_3_5(), etcdctl()])].concat()
            }
            Self::Page => release_page(),
            Self::Windows => vec![Rust(RustPart::Clippy), target(WINDOWS_TARGET)],
            // These tests also serve the page, with and without Trunk, and pack a release.
            Self::EndToEnd => {
                let others = vec![Unix, Browser, System("curl", CURL)];
                [
                    others,
                    release_page(),
                    trunk(),
                    interpreters,
                    tools([axe(), etcd(), etcdctl(), go()]),
                ]
                .concat()
            }
            Self::WasmPack => [Self::Wasm.prerequisites(), tools([wasm_pack()])].concat(),
            Self::TrunkRelease => {
                [vec![target(WASM_TARGET), Browser], trunk(), tools([axe()])].concat()
            }
            Self::Engines => {
                [vec![Unix, OtherBrowsers], release_page(), tools([geckodriver(), go()])].concat()
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_has_the_order_of_the_variants() {
        assert!(Step::all().enumerate().all(|(index, step)| step as usize == index));
    }
}
