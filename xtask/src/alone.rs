//! Builds the page with Rust alone, for the program that contains it: `cargo install` has no other tool. `build.rs` of the
//! package kvorum starts it.
//!
//! It does what Trunk does for `cargo xtask build` (`bundle.rs`) and what the program `wasm-bindgen` does. What makes a release
//! of that is the same (`seal`), but nothing makes it smaller.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use time::OffsetDateTime;
use wasm_bindgen_cli_support::Bindgen;

use crate::build::like_a_release;
use crate::bundle::{Program, bundle};
use crate::picture;
use crate::release::archive::Archive;
use crate::seal::{self, Shrinks, offline};
use crate::tools::{Toolbox, WASM_TARGET};

/// 1980: the first second that a zip archive can hold. Nobody sees the times of these files.
const TIME: i64 = 315_532_800;

pub(crate) fn run(root: &Path, into: &Path) -> Result<()> {
    let toolbox = Toolbox::of(root, [].iter())?;
    let mut command =
        toolbox.cargo(&["build", "--locked", "--package", "page", "--bin", "page"])?;
    command.args(["--profile", "web", "--target", WASM_TARGET]);
    let picture = picture::beside(|| picture::draw_alone(&toolbox), like_a_release(&mut command))?;
    let target = toolbox.target()?;
    let mut bindgen = Bindgen::new();
    bindgen.input_path(target.join(WASM_TARGET).join("web/page.wasm"));
    let bound = target.join("bound");
    bindgen.web(true)?.typescript(false).demangle(false).generate(&bound)?;
    let program = Program {
        script: fs::read_to_string(bound.join("page.js"))?,
        wasm: fs::read(bound.join("page_bg.wasm"))?,
    };

    let folder = target.join("page");
    // What an earlier build has left would become part of this one.
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder)?;
    let page = bundle(root, &program, &folder)?;
    let page = seal::release(root, &folder, &page, Shrinks::No)?;
    let page = offline::listed(&folder, &page)?;
    fs::write(folder.join("index.html"), page)?;
    picture::hang(&folder, &picture)?;
    let mut archive = Archive::default();
    archive.add_folder("", &folder)?;
    let packed = archive.zip(OffsetDateTime::from_unix_timestamp(TIME)?)?;
    fs::write(into, packed).with_context(|| format!("{} can't be written.", into.display()))
}
