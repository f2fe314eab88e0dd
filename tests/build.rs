//! Tells the tests where the repository is, and gives their binary an empty app to embed.

use std::path::Path;
use std::{env, fs, io};

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");

    let package = env::var_os("CARGO_MANIFEST_DIR").expect("Cargo sets it");
    let repository = Path::new(&package).parent().expect("this package is in the repository");
    println!("cargo::rustc-env=REPOSITORY={}", repository.display());

    let app = Path::new(&env::var_os("OUT_DIR").expect("Cargo sets it")).join("page.zip");
    println!("cargo::rustc-env=KVORUM_PAGE={}", app.display());
    fs::write(app, "")
}
