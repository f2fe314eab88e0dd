//! Tests how `build.rs` decides which app to embed in the binary.

#[allow(dead_code, reason = "the rest of the script works only where cargo starts it")]
#[path = "../../build.rs"]
mod script;

use std::fs;
use std::path::{Path, PathBuf};

use script::{AppSource, is_outer_build_variable};

#[test]
fn only_a_release_build_of_the_binary_itself_builds_the_app() {
    // `cargo install`
    assert_eq!(AppSource::choose(None, "release", true), AppSource::Built);

    // Another package depends on this one.
    assert_eq!(AppSource::choose(None, "release", false), AppSource::None);

    // `cargo test`
    assert_eq!(AppSource::choose(None, "debug", true), AppSource::None);
}

#[test]
fn a_prebuilt_app_is_used_in_every_profile() {
    for profile in ["release", "debug"] {
        let source = AppSource::choose(Some("/a/page.zip".into()), profile, true);
        assert_eq!(source, AppSource::Prebuilt(PathBuf::from("/a/page.zip")));
    }
}

#[test]
fn an_empty_prebuilt_path_leaves_the_app_out() {
    for profile in ["release", "debug"] {
        assert_eq!(AppSource::choose(Some("".into()), profile, true), AppSource::None);
    }
}

#[test]
fn the_app_build_drops_the_variables_that_cargo_set_for_the_binary() {
    for name in ["CARGO_ENCODED_RUSTFLAGS", "CARGO_CFG_UNIX", "CARGO_PKG_NAME", "RUSTC", "TARGET"] {
        assert!(is_outer_build_variable(name), "{name}");
    }

    // Clippy sets this one.
    assert!(is_outer_build_variable("RUSTC_WORKSPACE_WRAPPER"));
}

#[test]
fn the_app_build_inherits_the_users_own_variables() {
    for name in ["CARGO_HOME", "CARGO_NET_OFFLINE", "CARGO_MAKEFLAGS", "PATH", "HTTPS_PROXY"] {
        assert!(!is_outer_build_variable(name), "{name}");
    }

    // A compiler cache speeds up the app's build too.
    assert!(!is_outer_build_variable("RUSTC_WRAPPER"));
}

/// Cargo doesn't recompile the build script if the package is built first as a dependency and then
/// as the binary, which would leave the binary without the app.
#[test]
fn crates_and_tools_do_not_depend_on_the_root_package() {
    let root = Path::new(env!("REPOSITORY"));
    let mut packages = test_support::folder::list_entries(root.join("crates"));
    packages.retain(|path| path.is_dir());
    for tool in ["tests/support/driver", "tests/support/similarity", "xtask"] {
        packages.push(root.join(tool));
    }

    let is_root_dependency =
        |line: &str| line.starts_with("kvorum ") || line.starts_with("kvorum.");
    for package in packages {
        let manifest = fs::read_to_string(package.join("Cargo.toml")).expect("a manifest");
        assert!(
            !manifest.lines().any(is_root_dependency),
            "Remove the dependency on `kvorum` from {}.",
            package.display()
        );
    }
}
