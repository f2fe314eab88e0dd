//! When `build.rs` embeds the page in the binary.

#[allow(dead_code, reason = "the rest of the script works only where cargo starts it")]
#[path = "../../build.rs"]
mod script;

use std::fs;
use std::path::{Path, PathBuf};

use script::{AppSource, is_outer_build_variable};

#[test]
fn only_an_optimized_build_of_the_program_itself_builds_the_page() {
    assert_eq!(AppSource::choose(None, "release", true), AppSource::Built, "cargo install");
    assert_eq!(
        AppSource::choose(None, "release", false),
        AppSource::None,
        "somebody else's program"
    );
    assert_eq!(AppSource::choose(None, "debug", true), AppSource::None, "cargo test");
}

#[test]
fn a_page_that_is_there_is_taken_in_every_build() {
    for profile in ["release", "debug"] {
        let page = AppSource::choose(Some("/a/page.zip".into()), profile, true);
        assert_eq!(page, AppSource::Prebuilt(PathBuf::from("/a/page.zip")));
        assert_eq!(AppSource::choose(Some("".into()), profile, true), AppSource::None);
    }
}

#[test]
fn the_page_is_built_with_the_settings_of_the_user_and_not_with_those_of_the_program() {
    for name in ["CARGO_ENCODED_RUSTFLAGS", "CARGO_CFG_UNIX", "CARGO_PKG_NAME", "RUSTC", "TARGET"] {
        assert!(is_outer_build_variable(name), "{name}");
    }
    for name in ["CARGO_HOME", "CARGO_NET_OFFLINE", "CARGO_MAKEFLAGS", "PATH", "HTTPS_PROXY"] {
        assert!(!is_outer_build_variable(name), "{name}");
    }
    assert!(!is_outer_build_variable("RUSTC_WRAPPER"), "a compiler's cache serves the page too");
    assert!(is_outer_build_variable("RUSTC_WORKSPACE_WRAPPER"), "clippy does not");
}

/// Cargo doesn't recompile the build script if the package is built first as a dependency and then
/// as the binary. The binary would have no page then, so no package here may depend on it.
#[test]
fn no_package_here_depends_on_the_program() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let crates = test_support::folder::list_entries(root.join("crates"));
    let crates = crates.into_iter().filter(|path| path.is_dir());
    for package in crates.chain(
        ["tests/support/driver", "tests/support/similarity", "xtask"].map(|it| root.join(it)),
    ) {
        let text = fs::read_to_string(package.join("Cargo.toml")).expect("a package");
        let is_root = |line: &str| line.starts_with("kvorum ") || line.starts_with("kvorum.");
        assert!(!text.lines().any(is_root), "{} uses the root package", package.display());
    }
}
