//! Defines the steps of `cargo xtask test`: what each one needs, what it runs, and when.

use anyhow::Result;

use super::job::Job;
use super::{browsers, clippy, commands, go, linters, native, standard_tools};
use crate::app::build::{build_release, cargo_for_app};
use crate::install_check;
use crate::tasks::serve::DEFAULT_PROFILE;
use crate::tools::prerequisites::Prerequisite::{self, OtherBrowsers, Rust, System, Unix};
use crate::tools::prerequisites::{for_release_build, for_trunk, rust_target, tools};
use crate::tools::rust::ToolchainComponent::{Clippy, Rustfmt};
use crate::tools::system::{CURL, GIT, NODE, OPENSSL, PYTHON};
use crate::tools::{self as catalog, WASM_TARGET, WINDOWS_TARGET};

/// One check that `cargo xtask test` can run.
pub(super) struct Step {
    pub(super) name: &'static str,
    pub(super) description: &'static str,
    pub(super) suite: Suite,
    pub(super) lane: Lane,
    /// Whether it runs tests that the user can filter by name, unlike a linter or a build.
    pub(super) has_tests: bool,
    /// Lists everything that has to be installed or available before the step can run.
    pub(super) needs: fn() -> Vec<Prerequisite>,
    pub(super) run: fn(&mut Job<'_>) -> Result<()>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Suite {
    /// `cargo xtask test`, which needs only Rust and Chrome.
    Main,
    /// `cargo xtask test extended`, which CI runs for every change, after the main suite.
    Extended,
    /// The steps that only `cargo xtask test thorough` runs.
    Thorough,
}

/// The steps in a lane run one at a time, in the order of [`STEPS`].
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Lane {
    /// Builds of the app, which run beside the next three lanes.
    App,
    /// Steps that compile the native tests, or that need no build.
    First,
    /// Steps that come after [`Lane::First`], and reuse its builds.
    Native,
    /// Like [`Lane::Native`], and beside it, for steps that mostly wait.
    Waiting,
    /// Steps that test the release build in `dist/`, once all of the above have ended.
    Browser,
    /// Steps that build the app or the binaries again with other settings.
    Last,
}

impl Step {
    /// Whether CI may pass without this step. `outside` reads a file that isn't in the repository
    /// and can't be installed automatically.
    pub(super) fn is_optional(&self) -> bool {
        self.name == "outside"
    }
}

/// The step that builds what [`Lane::Browser`] tests.
pub(super) const BUNDLE: Step = Step {
    name: "bundle",
    description: "build the app for release in dist/",
    suite: Suite::Extended,
    lane: Lane::App,
    has_tests: false,
    needs: for_release_build,
    run: |job| build_release(job.toolbox),
};

/// Every step, in the order of the help text.
pub(super) const STEPS: &[Step] = &[
    Step {
        name: "native",
        description: "test the app's logic and markup, Raft, the simulator, and recorded runs",
        suite: Suite::Main,
        lane: Lane::First,
        has_tests: true,
        needs: Vec::new,
        run: native::test_app_and_core,
    },
    Step {
        name: "wasm",
        description: "test the app and core crates in headless Chrome (wasm-bindgen-test)",
        suite: Suite::Main,
        lane: Lane::App,
        has_tests: true,
        needs: for_wasm_tests,
        run: browsers::test_wasm,
    },
    Step {
        name: "fmt",
        description: "check Rust formatting",
        suite: Suite::Extended,
        lane: Lane::First,
        has_tests: false,
        needs: || vec![Rust(Rustfmt)],
        run: |job| job.log.run(&mut job.toolbox.cargo(&["fmt", "--all", "--check"])?),
    },
    Step {
        name: "yew-fmt",
        description: "check the formatting of Yew markup",
        suite: Suite::Extended,
        lane: Lane::First,
        has_tests: false,
        needs: || [vec![Rust(Rustfmt)], tools([catalog::yew_fmt()])].concat(),
        run: |job| job.log.run(&mut commands::check_markup(job.toolbox)?),
    },
    Step {
        name: "deny",
        description: "check the licenses and sources of all dependencies",
        suite: Suite::Extended,
        lane: Lane::First,
        has_tests: false,
        needs: || tools([catalog::cargo_deny()]),
        run: |job| job.log.run(&mut commands::cargo_deny(job.toolbox)?),
    },
    Step {
        name: "linters",
        description: "lint the JavaScript, Python, and CSS",
        suite: Suite::Extended,
        lane: Lane::First,
        has_tests: false,
        needs: || [interpreters(), tools(catalog::linters())].concat(),
        run: |job| linters::check(job.toolbox, &mut job.log),
    },
    Step {
        name: "vet",
        description: "lint the Go code and check its formatting",
        suite: Suite::Extended,
        lane: Lane::First,
        has_tests: false,
        needs: || tools([catalog::go()]),
        run: |job| go::lint(job.toolbox, &mut job.log),
    },
    Step {
        name: "clippy",
        description: "lint the Rust code while compiling the tests",
        suite: Suite::Extended,
        lane: Lane::First,
        has_tests: false,
        needs: || vec![Rust(Clippy)],
        run: clippy::lint,
    },
    Step {
        name: "crates",
        description: "test the playground, the renderer, the course, traces, and the server",
        suite: Suite::Extended,
        lane: Lane::Native,
        has_tests: true,
        needs: Vec::new,
        run: native::test_crates,
    },
    Step {
        name: "commands",
        description: "test the CLI, the JavaScript engine, and the manual",
        suite: Suite::Extended,
        lane: Lane::Native,
        has_tests: true,
        needs: Vec::new,
        run: native::test_commands,
    },
    Step {
        name: "processes",
        description: "test nodes that run as Python or Node.js processes",
        suite: Suite::Extended,
        lane: Lane::Native,
        has_tests: true,
        needs: || [vec![Unix], interpreters()].concat(),
        run: native::test_processes,
    },
    Step {
        name: "etcd",
        description: "test the store, and the Kvorum server against a real etcd cluster",
        suite: Suite::Extended,
        lane: Lane::Waiting,
        has_tests: true,
        needs: || [for_store_tests(), tools([catalog::etcd()])].concat(),
        run: native::test_etcd,
    },
    Step {
        name: "xtask",
        description: "test `cargo xtask` itself",
        suite: Suite::Extended,
        lane: Lane::Waiting,
        has_tests: true,
        needs: || vec![System("git", GIT)],
        run: |job| job.test(&mut commands::test_xtask(job.toolbox)?, &[], &[]),
    },
    BUNDLE,
    Step {
        name: "e2e",
        description: "test the main scenarios end to end in Chromium",
        suite: Suite::Extended,
        lane: Lane::Browser,
        has_tests: true,
        needs: for_end_to_end_tests,
        run: browsers::test_main_scenarios,
    },
    Step {
        name: "trunk",
        description: "test `trunk serve` with the oldest Trunk that Kvorum supports",
        suite: Suite::Extended,
        lane: Lane::Browser,
        has_tests: true,
        needs: for_oldest_trunk,
        run: standard_tools::serve_with_oldest_trunk,
    },
    Step {
        name: "draft",
        description: "check that the app compiles without the features that a draft leaves out",
        suite: Suite::Extended,
        // It overwrites the module that the `trunk` step serves, so they can't run at once.
        lane: Lane::Browser,
        has_tests: false,
        needs: || vec![rust_target(WASM_TARGET)],
        run: |job| job.log.run(&mut cargo_for_app(job.toolbox, "build", "draft", DEFAULT_PROFILE)?),
    },
    Step {
        name: "rustdoc",
        description: "build the API documentation, and fail on warnings",
        suite: Suite::Thorough,
        lane: Lane::Native,
        has_tests: false,
        needs: Vec::new,
        run: |job| job.log.run(&mut commands::cargo_doc(job.toolbox)?),
    },
    Step {
        name: "diagnosis",
        description: "test how mistakes in students' programs are found and explained",
        suite: Suite::Thorough,
        lane: Lane::Native,
        has_tests: true,
        needs: Vec::new,
        run: native::test_diagnosis,
    },
    Step {
        name: "outside",
        description: "check a trace published by another project",
        suite: Suite::Thorough,
        lane: Lane::Native,
        has_tests: true,
        needs: native::for_outside_trace,
        run: native::test_outside_trace,
    },
    Step {
        name: "downloader",
        description: "test the tool that downloads a browser's driver",
        suite: Suite::Thorough,
        lane: Lane::Native,
        has_tests: true,
        needs: Vec::new,
        run: native::test_downloader,
    },
    Step {
        name: "etcd-3.5",
        description: "rerun some etcd tests against etcd 3.5 from Debian 13",
        suite: Suite::Thorough,
        lane: Lane::Waiting,
        has_tests: true,
        needs: || [for_store_tests(), tools([catalog::etcd_3_5()])].concat(),
        run: native::test_etcd_3_5,
    },
    Step {
        name: "labs",
        description: "test the Go labs",
        suite: Suite::Thorough,
        lane: Lane::Last,
        has_tests: true,
        needs: || tools([catalog::go()]),
        run: native::test_labs,
    },
    Step {
        name: "e2e-app",
        description: "test the cluster, the page, runs, and Code in Chromium",
        suite: Suite::Thorough,
        lane: Lane::Browser,
        has_tests: true,
        needs: for_end_to_end_tests,
        run: browsers::test_other_modules,
    },
    Step {
        name: "e2e-course",
        description: "test lessons, practice, homework, and grading in Chromium",
        suite: Suite::Thorough,
        lane: Lane::Browser,
        has_tests: true,
        needs: for_end_to_end_tests,
        run: |job| browsers::test_module(job, browsers::COURSE),
    },
    Step {
        name: "e2e-host",
        description: "test classes, servers, startup, and offline use in Chromium",
        suite: Suite::Thorough,
        lane: Lane::Browser,
        has_tests: true,
        needs: for_end_to_end_tests,
        run: |job| browsers::test_module(job, browsers::HOST),
    },
    Step {
        name: "e2e-looks",
        description: "test layouts, colors, and accessibility in Chromium",
        suite: Suite::Thorough,
        lane: Lane::Browser,
        has_tests: true,
        needs: for_end_to_end_tests,
        run: |job| browsers::test_module(job, browsers::LOOKS),
    },
    Step {
        name: "e2e-labs",
        description: "test the Go labs in Chromium",
        suite: Suite::Thorough,
        lane: Lane::Browser,
        has_tests: true,
        needs: || [for_end_to_end_tests(), tools([catalog::go()])].concat(),
        run: browsers::test_labs,
    },
    Step {
        name: "engines",
        description: "test the release build in Firefox and WebKit",
        suite: Suite::Thorough,
        lane: Lane::Browser,
        has_tests: true,
        needs: for_firefox_and_webkit,
        run: browsers::test_firefox_and_webkit,
    },
    Step {
        name: "trunk-latest",
        description: "test `trunk serve` with the latest Trunk, built from source",
        suite: Suite::Thorough,
        lane: Lane::Browser,
        has_tests: true,
        needs: || [for_end_to_end_tests(), for_trunk()].concat(),
        run: standard_tools::serve_with_latest_trunk,
    },
    Step {
        name: "trunk-release",
        description: "test a release built by Trunk with no cached tools",
        suite: Suite::Thorough,
        lane: Lane::Last,
        has_tests: true,
        needs: for_trunk_release,
        run: standard_tools::release_with_trunk,
    },
    Step {
        name: "wasm-pack",
        description: "run the app's browser tests with wasm-pack",
        suite: Suite::Thorough,
        lane: Lane::Last,
        has_tests: false,
        needs: || [for_wasm_tests(), tools([catalog::wasm_pack()])].concat(),
        run: standard_tools::test_with_wasm_pack,
    },
    Step {
        name: "install",
        description: "check that `cargo install` builds a working binary from the last commit",
        suite: Suite::Thorough,
        lane: Lane::Last,
        has_tests: false,
        needs: || vec![System("git", GIT), rust_target(WASM_TARGET)],
        run: |job| install_check::check(job.toolbox.root()),
    },
    Step {
        name: "windows",
        description: "check that `kvorum` and xtask compile for Windows",
        suite: Suite::Thorough,
        lane: Lane::Last,
        has_tests: false,
        needs: || vec![Rust(Clippy), rust_target(WINDOWS_TARGET)],
        run: clippy::lint_for_windows,
    },
];

fn interpreters() -> Vec<Prerequisite> {
    vec![System("python3", PYTHON), System("node", NODE)]
}

fn for_wasm_tests() -> Vec<Prerequisite> {
    vec![rust_target(WASM_TARGET), Prerequisite::Bindgen, Prerequisite::Browser]
}

/// Lists what the commands in the store's manual need, apart from etcd itself.
fn for_store_tests() -> Vec<Prerequisite> {
    let system = vec![Unix, System("curl", CURL), System("openssl", OPENSSL)];
    [system, interpreters(), tools([catalog::etcdctl()])].concat()
}

/// These tests also run `curl` and the example clients, and watch a real etcd.
fn for_end_to_end_tests() -> Vec<Prerequisite> {
    let system = vec![Unix, Prerequisite::Browser, Prerequisite::Font, System("curl", CURL)];
    let others = tools([catalog::axe(), catalog::etcd(), catalog::etcdctl()]);
    [system, for_release_build(), interpreters(), others].concat()
}

fn for_oldest_trunk() -> Vec<Prerequisite> {
    [for_end_to_end_tests(), for_wasm_tests(), tools([catalog::oldest_trunk()])].concat()
}

fn for_trunk_release() -> Vec<Prerequisite> {
    [for_wasm_tests(), vec![Prerequisite::Font], for_trunk(), tools([catalog::axe()])].concat()
}

fn for_firefox_and_webkit() -> Vec<Prerequisite> {
    let system = vec![Unix, OtherBrowsers, Prerequisite::Font];
    [system, for_release_build(), tools([catalog::geckodriver(), catalog::go()])].concat()
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    fn read(file: &str) -> String {
        fs::read_to_string(crate::repository().unwrap().join(file)).unwrap()
    }

    fn thorough_steps() -> impl Iterator<Item = &'static str> {
        STEPS.iter().filter(|step| step.suite == Suite::Thorough).map(|step| step.name)
    }

    #[test]
    fn the_weekly_workflow_runs_every_thorough_step() {
        let workflow = read(".github/workflows/test.yml");

        for name in thorough_steps() {
            let is_listed = workflow.lines().any(|line| line.trim() == format!("- {name}"));
            assert!(is_listed, "Add `{name}` to the matrix in test.yml.");
        }
    }

    #[test]
    fn the_guide_for_contributors_says_when_to_run_every_thorough_step() {
        let guide = read("CONTRIBUTING.md");

        for name in thorough_steps() {
            assert!(guide.contains(&format!("`{name}`")), "Add `{name}` to CONTRIBUTING.md.");
        }
    }
}
