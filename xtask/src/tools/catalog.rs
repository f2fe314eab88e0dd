//! Lists the tools that Kvorum installs in its cache, and pins their versions.

use super::tool::{CrateOptions, Source, Tool};

/// The version that Kvorum installs. `Trunk.toml` allows others too.
const TRUNK: &str = "0.22.1";
/// The oldest version that `Trunk.toml` allows. CI uses it because conda-forge has built it.
const OLDEST_TRUNK: &str = "0.21.14";
/// This version has to be able to read the Rust compiler's output. `Trunk.toml` repeats it for
/// people who run Trunk by hand.
const BINARYEN: &str = "132.0.0";
const ESBUILD: &str = "0.28.2";
const CARGO_FUZZ: &str = "0.13.2";
/// This version works with Debian's Firefox ESR.
const GECKODRIVER: &str = "0.37.1";
/// The newest version that conda-forge has built.
const CARGO_DENY: &str = "0.19.0";
const GO: &str = "1.26.3";
const AXE: &str = "4.14.2";
const ESLINT: &str = "10.17.0";
const ESLINT_RULES: &str = "10.0.1";
const ESLINT_GLOBALS: &str = "17.16.0";
const TYPESCRIPT: &str = "7.1.2";
const RUFF: &str = "0.17.9";
const YEW_FMT: &str = "0.6.3";
/// The lock file of 0.15.2 names a version of `webpki-roots` that Cargo can't find.
const WASM_PACK: &str = "0.15.1";
const PYRIGHT: &str = "1.1.414";
const PRETTIER: &str = "3.10.3";
const STYLELINT: &str = "18.3.0";
const STYLELINT_RULES: &str = "41.1.0";

/// Trunk, the standard build tool for Yew apps.
pub(crate) fn trunk() -> Tool {
    let options = CrateOptions { build_time: "about four minutes", on_conda_forge: false };
    Tool::new("trunk", TRUNK, Source::CratesIo(options))
}

pub(crate) fn oldest_trunk() -> Tool {
    let options = CrateOptions { build_time: "about four minutes", on_conda_forge: true };
    Tool { is_second_version: true, ..Tool::new("trunk", OLDEST_TRUNK, Source::CratesIo(options)) }
}

/// Binaryen's `wasm-opt`, which shrinks the app's release build.
pub fn wasm_opt() -> Tool {
    Tool {
        program: "wasm-opt",
        // npm's 132.0.0 calls itself "wasm-opt version 132 (version_132)".
        version_word: BINARYEN.trim_end_matches(".0").to_owned(),
        ..Tool::new("binaryen", BINARYEN, Source::Npm)
    }
}

/// esbuild, which minifies the scripts and stylesheets in a release build.
pub fn esbuild() -> Tool {
    Tool::new("esbuild", ESBUILD, Source::Npm)
}

/// axe-core, a script that the end-to-end tests inject into the app to check its accessibility.
pub(crate) fn axe() -> Tool {
    let source = Source::NpmScript { folder: "node_modules/axe-core" };
    Tool { program: "axe.min.js", ..Tool::new("axe-core", AXE, source) }
}

/// The linters and type checkers for JavaScript, Python, and CSS.
pub(crate) fn linters() -> [Tool; 9] {
    let [eslint_rules, eslint_globals] = eslint_packages();
    [
        Tool { version_word: format!("v{ESLINT}"), ..Tool::new("eslint", ESLINT, Source::Npm) },
        eslint_rules,
        eslint_globals,
        Tool { program: "tsc", ..Tool::new("typescript", TYPESCRIPT, Source::Npm) },
        Tool::new("ruff", RUFF, Source::PyPi),
        Tool::new("pyright", PYRIGHT, Source::Npm),
        Tool::new("prettier", PRETTIER, Source::Npm),
        Tool::new("stylelint", STYLELINT, Source::Npm),
        stylelint_rules(),
    ]
}

/// The packages that `xtask/lint/eslint.config.cjs` loads.
pub(crate) fn eslint_packages() -> [Tool; 2] {
    let rules = Source::NpmScript { folder: "node_modules/@eslint/js/src" };
    let globals = Source::NpmScript { folder: "node_modules/globals" };
    [
        Tool { program: "index.js", ..Tool::new("@eslint/js", ESLINT_RULES, rules) },
        Tool { program: "index.js", ..Tool::new("globals", ESLINT_GLOBALS, globals) },
    ]
}

/// The standard rules that `xtask/lint/stylelint.config.cjs` extends.
pub(crate) fn stylelint_rules() -> Tool {
    let source = Source::NpmScript { folder: "node_modules/stylelint-config-standard" };
    Tool { program: "index.js", ..Tool::new("stylelint-config-standard", STYLELINT_RULES, source) }
}

/// A real etcd server to compare the simulated cluster with.
pub(crate) fn etcd() -> Tool {
    debian_tool("etcd-server", "etcd")
}

/// etcd 3.5, which comes from Debian 13 ("trixie") because Debian 12 has version 3.4.
pub(crate) fn etcd_3_5() -> Tool {
    let release = "trixie";
    let source = Source::DebianRelease(release);
    Tool { version: release.to_owned(), source, is_second_version: true, ..etcd() }
}

/// etcd's own client, which the tests use to check what was written.
pub(crate) fn etcdctl() -> Tool {
    debian_tool("etcd-client", "etcdctl")
}

/// Describes a tool from Debian, whose version can't be pinned. Any version on the `PATH` will do,
/// so we only check that `--version` prints the program's name.
fn debian_tool(package: &'static str, program: &'static str) -> Tool {
    Tool {
        program,
        version_word: program.to_owned(),
        ..Tool::new(package, "debian", Source::Debian)
    }
}

/// The Go toolchain, which builds the labs that the tests use.
pub(crate) fn go() -> Tool {
    Tool { program: "go", ..Tool::new("go-nocgo", GO, Source::CondaForge) }
}

/// cargo-deny, which checks the workspace's dependencies.
pub(crate) fn cargo_deny() -> Tool {
    let options = CrateOptions { build_time: "about five minutes", on_conda_forge: true };
    Tool::new("cargo-deny", CARGO_DENY, Source::CratesIo(options))
}

/// yew-fmt, which formats the markup in `html!` that rustfmt leaves alone.
pub(crate) fn yew_fmt() -> Tool {
    let options = CrateOptions { build_time: "about two minutes", on_conda_forge: false };
    Tool::new("yew-fmt", YEW_FMT, Source::CratesIo(options))
}

/// wasm-pack, which Kvorum installs only to check that it can run the app's tests.
pub(crate) fn wasm_pack() -> Tool {
    let options = CrateOptions { build_time: "about three minutes", on_conda_forge: false };
    Tool::new("wasm-pack", WASM_PACK, Source::CratesIo(options))
}

pub(crate) fn cargo_fuzz() -> Tool {
    let options = CrateOptions { build_time: "less than a minute", on_conda_forge: false };
    Tool::new("cargo-fuzz", CARGO_FUZZ, Source::CratesIo(options))
}

/// Firefox's WebDriver, which Debian doesn't package.
pub(crate) fn geckodriver() -> Tool {
    let options = CrateOptions { build_time: "about two minutes", on_conda_forge: true };
    Tool::new("geckodriver", GECKODRIVER, Source::CratesIo(options))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn trunk_toml_allows_the_oldest_trunk_and_none_before_it() {
        let text = fs::read_to_string(crate::repository().unwrap().join("Trunk.toml")).unwrap();

        assert!(text.contains(&format!("trunk-version = \">={OLDEST_TRUNK}\"")), "{text}");
    }

    #[test]
    fn trunk_toml_pins_the_same_binaryen_version() {
        let root = crate::repository().unwrap();
        let text = fs::read_to_string(root.join("Trunk.toml")).unwrap();

        let major = BINARYEN.trim_end_matches(".0");
        assert!(text.contains(&format!("wasm_opt = \"version_{major}\"")), "{text}");
    }
}
