//! The tools that Kvorum installs into its own cache, and their versions.

use super::tool::{Recipe, Source, Tool};

/// The newest Trunk that the workspace's `rust-version` compiles. `Trunk.toml` allows later ones.
const TRUNK: &str = "0.21.14";
/// Must be able to read this Rust version's output. `Trunk.toml` names it too, for a Trunk that is
/// run by hand.
const BINARYEN: &str = "132.0.0";
const ESBUILD: &str = "0.28.2";
const CARGO_FUZZ: &str = "0.13.1";
/// Drives Debian's Firefox ESR.
const GECKODRIVER: &str = "0.37.1";
/// Checks the dependencies. The newest version that conda-forge has built.
const CARGO_DENY: &str = "0.19.0";
/// Builds the labs of the tests.
const GO: &str = "1.26.3";
/// Checks the page's accessibility in the end-to-end tests.
const AXE: &str = "4.14.1";
/// Version 9 runs on Debian 12's Node.js 18, and brings the packages that `eslint.config.cjs`
/// loads.
const ESLINT: &str = "9.39.5";
const TYPESCRIPT: &str = "5.9.3";
const RUFF: &str = "0.17.8";
const YEW_FMT: &str = "0.6.3";
const WASM_PACK: &str = "0.14.0";
const PYRIGHT: &str = "1.1.414";
const PRETTIER: &str = "3.10.3";
/// Version 16 and this version of its standard rules run on Debian 12's Node.js 18.
const STYLELINT: &str = "16.26.1";
const STYLELINT_RULES: &str = "39.0.1";

pub(crate) fn trunk() -> Tool {
    Tool {
        package: "trunk",
        word: TRUNK.to_owned(),
        version: TRUNK.to_owned(),
        program: "trunk",
        source: Source::Crates(Recipe {
            minutes: "about four minutes",
            on_conda_forge: true,
            // The default features are for what `--offline` and `--skip-version-check` switch off,
            // and for https.
            default_features: false,
        }),
    }
}

/// Shrinks a release of the page.
pub fn wasm_opt() -> Tool {
    Tool {
        package: "binaryen",
        // npm's 132.0.0 calls itself "wasm-opt version 132 (version_132)".
        word: BINARYEN.trim_end_matches(".0").to_owned(),
        version: BINARYEN.to_owned(),
        program: "wasm-opt",
        source: Source::Npm,
    }
}

/// Minifies the scripts and styles of a release.
pub fn esbuild() -> Tool {
    Tool {
        package: "esbuild",
        version: ESBUILD.to_owned(),
        program: "esbuild",
        word: ESBUILD.to_owned(),
        source: Source::Npm,
    }
}

/// axe-core, a script that a test injects into the page.
pub(crate) fn axe() -> Tool {
    Tool {
        package: "axe-core",
        version: AXE.to_owned(),
        program: "axe.min.js",
        word: AXE.to_owned(),
        source: Source::NpmScript { folder: "node_modules/axe-core" },
    }
}

/// The linters and type checkers of JavaScript, Python, and CSS.
pub(crate) fn linters() -> [Tool; 7] {
    let tool = |package, version: &str, program, source| {
        let (version, word) = (version.to_owned(), version.to_owned());
        Tool { package, version, program, word, source }
    };
    [
        Tool { word: format!("v{ESLINT}"), ..tool("eslint", ESLINT, "eslint", Source::Npm) },
        tool("typescript", TYPESCRIPT, "tsc", Source::Npm),
        tool("ruff", RUFF, "ruff", Source::PyPi),
        tool("pyright", PYRIGHT, "pyright", Source::Npm),
        tool("prettier", PRETTIER, "prettier", Source::Npm),
        tool("stylelint", STYLELINT, "stylelint", Source::Npm),
        stylelint_rules(),
    ]
}

/// The standard rules that `xtask/lint/stylelint.config.cjs` extends.
pub(crate) fn stylelint_rules() -> Tool {
    Tool {
        package: "stylelint-config-standard",
        version: STYLELINT_RULES.to_owned(),
        program: "index.js",
        word: STYLELINT_RULES.to_owned(),
        source: Source::NpmScript { folder: "node_modules/stylelint-config-standard" },
    }
}

/// A real etcd, against which the simulated cluster is compared.
pub(crate) fn etcd() -> Tool {
    of_debian("etcd-server", "etcd")
}

/// The etcd 3.5 of Debian 13; Debian 12 has 3.4.
pub(crate) fn etcd_3_5() -> Tool {
    let release = "trixie";
    Tool { version: release.to_owned(), source: Source::DebianRelease(release), ..etcd() }
}

/// etcd's own client, with which the tests check what was written.
pub(crate) fn etcdctl() -> Tool {
    of_debian("etcd-client", "etcdctl")
}

/// Any version on the PATH will do, since Debian's can't be pinned.
fn of_debian(package: &'static str, program: &'static str) -> Tool {
    let (version, word) = ("debian".to_owned(), program.to_owned());
    Tool { package, version, program, word, source: Source::Debian }
}

pub(crate) fn go() -> Tool {
    let (version, word) = (GO.to_owned(), format!("go{GO}"));
    Tool { package: "go-nocgo", version, program: "go", word, source: Source::CondaForge }
}

pub(crate) fn cargo_deny() -> Tool {
    Tool {
        package: "cargo-deny",
        version: CARGO_DENY.to_owned(),
        program: "cargo-deny",
        word: CARGO_DENY.to_owned(),
        source: Source::Crates(Recipe {
            minutes: "about five minutes",
            on_conda_forge: true,
            default_features: true,
        }),
    }
}

/// Formats the markup in `html!`, which rustfmt leaves alone.
pub(crate) fn yew_fmt() -> Tool {
    Tool {
        package: "yew-fmt",
        version: YEW_FMT.to_owned(),
        program: "yew-fmt",
        word: YEW_FMT.to_owned(),
        source: Source::Crates(Recipe {
            minutes: "about two minutes",
            on_conda_forge: false,
            default_features: true,
        }),
    }
}

/// Kvorum doesn't need wasm-pack, but checks that it can run the app's tests.
pub(crate) fn wasm_pack() -> Tool {
    Tool {
        package: "wasm-pack",
        version: WASM_PACK.to_owned(),
        program: "wasm-pack",
        word: WASM_PACK.to_owned(),
        source: Source::Crates(Recipe {
            minutes: "about three minutes",
            on_conda_forge: true,
            default_features: true,
        }),
    }
}

pub(crate) fn cargo_fuzz() -> Tool {
    Tool {
        package: "cargo-fuzz",
        version: CARGO_FUZZ.to_owned(),
        program: "cargo-fuzz",
        word: CARGO_FUZZ.to_owned(),
        source: Source::Crates(Recipe {
            minutes: "less than a minute",
            on_conda_forge: false,
            default_features: true,
        }),
    }
}

/// Firefox's driver, which Debian doesn't have.
pub(crate) fn geckodriver() -> Tool {
    Tool {
        package: "geckodriver",
        version: GECKODRIVER.to_owned(),
        program: "geckodriver",
        word: GECKODRIVER.to_owned(),
        source: Source::Crates(Recipe {
            minutes: "about two minutes",
            on_conda_forge: true,
            default_features: true,
        }),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn trunk_run_by_hand_uses_the_same_binaryen() {
        let root = crate::repository().unwrap();
        let text = fs::read_to_string(root.join("Trunk.toml")).unwrap();
        let major = BINARYEN.trim_end_matches(".0");
        assert!(text.contains(&format!("wasm_opt = \"version_{major}\"")), "{text}");
    }
}
