//! `cargo xtask release`: two archives, and the page as one file.
//!
//! One archive has the page, for any static host. The other has the `kvorum` binary for one target,
//! which embeds the page, so that a class needs neither Rust nor Trunk. The same commit, built by
//! the same tools, gives the same bytes.
//!
//! The binary's archive and the folder in it are called `kvorum-VERSION-TARGET`, which
//! `cargo binstall` finds without any settings. The C library is linked statically on Linux (musl)
//! and with Microsoft's tools, so the binary needs nothing installed. All files in an archive have
//! the time of the commit.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use anyhow::{Context, Result, ensure};
use kvorum_handout::Content;
use time::OffsetDateTime;
use xtask::app::build::release_page;
use xtask::app::files::digest;
use xtask::app::postprocess::ACTIVE_CSP;
use xtask::install_check;
use xtask::tools::{Toolbox, git, output, prerequisites, run as run_command};

use crate::archive::Archive;
use crate::licences::{self, VERSION};

const PROGRAM: &str = "kvorum";
/// The cargo profile for the fastest and smallest binary.
const PROFILE: &str = "archive";
/// Former names of the binary, which the archive provides as links.
const FORMER_NAMES: [&str; 2] = ["headless", "hub"];

/// The environment variable that passes a prebuilt page to `build.rs`.
const PAGE_ARCHIVE: &str = "KVORUM_PAGE_ARCHIVE";

const README: &str = include_str!("README.txt");
const UNIX_NOTE: &str =
    "The hub and headless files are links to kvorum, so its old names still work.";
const MACOS_NOTE: &str = "\
The binary isn't notarized. If macOS won't open it, run:

    xattr -d com.apple.quarantine kvorum";
const WINDOWS_NOTE: &str = "\
Commands that start other processes, such as etcd and nodes, require the
Windows Subsystem for Linux (WSL). To use them, run the Linux release in WSL.";

/// What to pack, and where.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// Use the existing build in dist/ instead of rebuilding the app
    #[arg(long)]
    no_build: bool,
    /// Use the `kvorum` binary in this folder instead of building one, and package the app
    /// alongside it
    #[arg(long, value_name = "FOLDER")]
    programs: Option<PathBuf>,
    /// The target triple to build for, such as `x86_64-pc-windows-gnu`. The default is this
    /// machine's target, using musl on Linux
    #[arg(long)]
    target: Option<String>,
    /// Write the archives to this folder
    #[arg(long, value_name = "FOLDER", default_value = "target/release-archives")]
    into: PathBuf,
    /// Instead of creating archives, check that `cargo install` can build a working binary from the
    /// latest commit using only the Rust toolchain
    #[arg(long, exclusive = true)]
    check_install: bool,
}

pub(crate) fn run(root: &Path, options: &Options) -> Result<()> {
    if options.check_install {
        return install_check::check(root);
    }
    // Fail early, before the builds that take minutes.
    let time = time_of_commit(root)?;
    let target = options.target.clone().map_or_else(host_target, Ok)?;
    let triple = options.programs.is_none().then_some(target.as_str());
    let toolbox = prerequisites::to_release(root, !options.no_build, triple)?;
    if !options.no_build {
        println!("building the app (this takes a few minutes)");
        release_page(&toolbox)?;
    }
    let page = page(&root.join("dist"))?;
    let packed = page.zip(time)?;
    let native = match &options.programs {
        Some(folder) => native(&toolbox, page.below("page"), folder, &target)?,
        None => {
            let programs = build_binary(&toolbox, &target, &packed)?;
            native(&toolbox, Archive::default(), &programs, &target)?
        }
    };
    let name = format!("{PROGRAM}-{VERSION}-{target}");
    let native = native.below(&name);
    let native = if is_windows(&target) {
        (format!("{name}.zip"), native.zip(time)?)
    } else {
        (format!("{name}.tar.gz"), native.tar_gz(time)?)
    };
    let read = |name: &str| fs::read(root.join("dist").join(name));
    let handout =
        kvorum_handout::pack(read, &Content::default()).context("Couldn't read dist/.")?;
    let files = [
        (format!("{PROGRAM}-{VERSION}-page.zip"), packed),
        native,
        (format!("{PROGRAM}-{VERSION}.html"), handout.into_bytes()),
    ];
    write(&root.join(&options.into), &files)
}

/// Writes the archives, and their checksums as `sha256sum --check` reads them.
fn write(folder: &Path, files: &[(String, Vec<u8>)]) -> Result<()> {
    fs::create_dir_all(folder).with_context(|| format!("Couldn't create {}.", folder.display()))?;
    let mut sums = String::new();
    for (name, bytes) in files {
        sums += &format!("{}  {name}\n", digest(bytes));
        fs::write(folder.join(name), bytes).with_context(|| format!("Couldn't write {name}."))?;
        println!("{} ({:.1} MB)", folder.join(name).display(), bytes.len() as f64 / 1e6);
    }
    let file = folder.join("SHA256SUMS");
    fs::write(&file, sums).context("Couldn't write the checksums.")?;
    println!("{}", file.display());
    Ok(())
}

/// The files of a release page.
fn page(folder: &Path) -> Result<Archive> {
    let hint = "Run `cargo xtask release` without --no-build to build it";
    let index = fs::read_to_string(folder.join("index.html"))
        .with_context(|| format!("Couldn't find the app in {}. {hint}.", folder.display()))?;
    ensure!(
        index.contains(ACTIVE_CSP) && folder.join(licences::FILE).exists(),
        "The app in {} isn't a release build. {hint}.",
        folder.display()
    );
    let mut page = Archive::default();
    page.add_folder("", folder)?;
    Ok(page)
}

/// Adds the binary, its licenses and its documents to an archive.
fn native(
    toolbox: &Toolbox,
    mut native: Archive,
    programs: &Path,
    target: &str,
) -> Result<Archive> {
    // Windows lets only administrators and developers create links.
    let (program, links) = if is_windows(target) {
        (format!("{PROGRAM}.exe"), &[][..])
    } else {
        (PROGRAM.to_owned(), &FORMER_NAMES[..])
    };
    native.add_program(&program, &programs.join(&program), links)?;
    native.add("LICENSE", &toolbox.root().join("LICENSE"))?;
    // README.txt names the first page, which links to the others.
    for page in ["teach/class", "teach/homework", "teach/course", "reference/lessons"] {
        let page = format!("docs/{page}.md");
        native.add(&page, &toolbox.root().join(&page))?;
    }
    let licences = licences::page(toolbox, &["kvorum"], target)?;
    native.add_text(licences::FILE, licences);
    native.add_text("README.txt", readme(target));
    Ok(native)
}

fn readme(target: &str) -> String {
    let (command, note) = match target {
        _ if is_windows(target) => (r".\kvorum", WINDOWS_NOTE.to_owned()),
        _ if target.contains("apple") => ("./kvorum", format!("{UNIX_NOTE}\n\n{MACOS_NOTE}")),
        _ => ("./kvorum", UNIX_NOTE.to_owned()),
    };
    let text = README.replace("{version}", VERSION).replace("{target}", target);
    text.replace("{kvorum}", command).replace("{note}", &note)
}

fn is_windows(target: &str) -> bool {
    target.contains("windows")
}

/// Builds the binary for a target, with this page embedded. Returns its folder.
fn build_binary(toolbox: &Toolbox, target: &str, page: &[u8]) -> Result<PathBuf> {
    let archive = toolbox.target()?.join("page.zip");
    fs::write(&archive, page).context("Couldn't write the app archive to embed in the binary.")?;
    println!("building {PROGRAM} (this can take a long time)");
    let words = ["build", "--profile", PROFILE, "--locked", "--package", PROGRAM, "--bin", PROGRAM];
    let mut command = toolbox.cargo(&words)?;
    command.env(PAGE_ARCHIVE, archive).args(["--target", target]);
    if target.ends_with("msvc") {
        // Otherwise the binary would need the Visual C++ runtime, which Windows does not come with.
        let setting = format!("target.{target}.rustflags=['-Ctarget-feature=+crt-static']");
        command.args(["--config", &setting]);
    }
    run_command(&mut command)?;
    Ok(toolbox.target()?.join(target).join(PROFILE))
}

/// The target triple of this machine. On Linux it is the musl one, which links the C library
/// statically: a glibc binary would not start on a system with an older glibc.
fn host_target() -> Result<String> {
    let text = output(Command::new("rustc").arg("-vV"))?;
    let host = text.lines().find_map(|line| line.strip_prefix("host: "));
    let host = host.context("Couldn't find the host target in the output of `rustc -vV`.")?;
    Ok(host.replace("linux-gnu", "linux-musl"))
}

/// The time of all files in the archives: `$SOURCE_DATE_EPOCH`, or else that of the commit.
/// Browsers and hosts use it for caching, so it must differ between releases.
fn time_of_commit(root: &Path) -> Result<OffsetDateTime> {
    let given = env::var("SOURCE_DATE_EPOCH").ok();
    let seconds = given.or_else(|| git(root, &["log", "-1", "--format=%ct"]));
    let seconds = seconds.context(
        "Couldn't get the commit's timestamp from Git. Set SOURCE_DATE_EPOCH to a Unix timestamp \
         (seconds since 1970).",
    )?;
    let time = seconds
        .trim()
        .parse()
        .ok()
        .and_then(|seconds| OffsetDateTime::from_unix_timestamp(seconds).ok());
    time.with_context(|| format!("`{seconds}` isn't a valid Unix timestamp (seconds since 1970)."))
}
