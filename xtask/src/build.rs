//! `cargo xtask build`: the page for any static host, in dist/.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::SystemTime;

use anyhow::Result;

use crate::picture;
use crate::split;
use crate::tools::needs;
use crate::tools::{Toolbox, WASM_TARGET, run as run_command};
use crate::voice::{Shown, Voice};

/// What a release page is made of beside the sources of its program.
const MADE_OF: [&str; 12] = [
    "Cargo.lock",
    "Cargo.toml",
    "Trunk.toml",
    "index.html",
    "assets",
    "javascript/src",
    "javascript/web",
    "page/editor",
    "styles",
    "docs/kvorum-light.png",
    "page/tests/picture.rs",
    "xtask/src",
];

pub(crate) fn run(root: &Path) -> Result<()> {
    release_page(&needs::to_build(root)?)?;
    println!("built dist/, ready for any static host");
    Ok(())
}

/// Builds the release page into dist/, with its first picture.
pub(crate) fn release_page(toolbox: &Toolbox) -> Result<()> {
    let mut program = trunk(toolbox, &["build", "--release", "--locked"])?;
    let picture = picture::beside(|| picture::draw(toolbox), &mut program)?;
    picture::hang(&toolbox.root().join("dist"), &picture)
}

/// Builds the release page while other steps run. It gets its picture when these have compiled what draws it.
pub(crate) fn release_page_beside(toolbox: &Toolbox, voice: &Voice) -> Result<()> {
    voice.run(&mut trunk(toolbox, &["build", "--release", "--locked"])?, Shown::All)
}

/// Has cargo compile for WebAssembly as for a release page, so that the same libraries serve both.
pub(crate) fn like_a_release(command: &mut Command) -> &mut Command {
    command.env("CARGO_TARGET_WASM32_UNKNOWN_UNKNOWN_RUSTFLAGS", split::FLAGS)
}

/// Whether dist/ has no release page, or one that is older than something it is made of.
pub(crate) fn is_outdated(toolbox: &Toolbox) -> Result<bool> {
    let root = toolbox.root();
    let page = root.join("dist/index.html");
    if !fs::read_to_string(&page).is_ok_and(|page| page.contains(picture::TEMPLATE)) {
        return Ok(true);
    }
    // Beside the program cargo lists its sources: `page.wasm: /a/main.rs /a/lib.rs`.
    let list = toolbox.target()?.join(WASM_TARGET).join("web/page.d");
    let Ok(list) = fs::read_to_string(list) else { return Ok(true) };
    let sources =
        list.lines().filter_map(|line| line.split_once(": ")).flat_map(|(_, rest)| rest.split(' '));
    let made_of = MADE_OF.iter().map(|name| root.join(name));
    let built = fs::metadata(&page)?.modified()?;
    Ok(sources.map(PathBuf::from).chain(made_of).any(|path| is_newer(&path, built)))
}

/// Whether a file, or one in a folder, was changed later or is gone.
fn is_newer(path: &Path, than: SystemTime) -> bool {
    let changed = fs::metadata(path).and_then(|it| it.modified());
    let inside = fs::read_dir(path).into_iter().flatten().flatten();
    changed.map_or(true, |changed| changed > than)
        || inside.into_iter().any(|entry| is_newer(&entry.path(), than))
}

/// Trunk, offline: cargo fetches the crates first, and the tools are installed.
pub(crate) fn trunk(toolbox: &Toolbox, arguments: &[&str]) -> Result<Command> {
    run_command(&mut toolbox.cargo(&["fetch", "--quiet"])?)?;
    let mut command = toolbox.command("trunk")?;
    command.args(arguments).args(["--offline", "--skip-version-check"]);
    if arguments.contains(&"--release") {
        like_a_release(&mut command);
    }
    // Trunk's own backtrace does not help when cargo fails.
    command.env("RUST_BACKTRACE", "0");
    if std::env::var_os("NO_COLOR").is_some() {
        // Trunk accepts only `true` and `false`, and stops at the usual `1`.
        command.env("NO_COLOR", "true");
    }
    Ok(command)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn what_changed_later_is_found_in_folders_too() {
        let folder = std::env::temp_dir().join(format!("kvorum-newer-{}", std::process::id()));
        fs::create_dir_all(folder.join("inside")).unwrap();
        fs::write(folder.join("inside/file"), "").unwrap();
        let changed = fs::metadata(folder.join("inside/file")).unwrap().modified().unwrap();
        assert!(is_newer(&folder, changed - Duration::from_secs(1)));
        assert!(!is_newer(&folder, changed + Duration::from_secs(1)));
        assert!(is_newer(&folder.join("gone"), changed));
        fs::remove_dir_all(&folder).unwrap();
    }

    /// Trunk builds the page again only when something changes that it watches.
    #[test]
    fn all_packages_of_the_page_are_watched() {
        let root = crate::repository().unwrap();
        let settings = fs::read_to_string(root.join("Trunk.toml")).unwrap();
        let watched = settings.lines().find(|line| line.starts_with("watch = ")).unwrap();
        let manifests = ["page", "toolkit"]
            .map(|package| fs::read_to_string(root.join(package).join("Cargo.toml")).unwrap())
            .join("\n");
        let packages =
            manifests.split("{ path = \"../").skip(1).filter_map(|it| it.split('"').next());
        let packages: Vec<_> = packages.chain(["page"]).collect();
        assert!(packages.len() >= 3);
        assert!(
            packages.iter().all(|package| watched.contains(&format!("\"{package}\""))),
            "{packages:?}: {watched}"
        );
    }

    #[test]
    fn every_style_is_linked_once() {
        let root = crate::repository().unwrap();
        let page = fs::read_to_string(root.join("index.html")).unwrap();
        let styles = fs::read_dir(root.join("styles")).unwrap();
        let start = r#"<link data-trunk rel="css""#;
        let links = page.lines().filter(|line| line.trim().starts_with(start)).count();
        assert!(links > 0 && links == styles.count(), "{links} styles are linked");
        for entry in fs::read_dir(root.join("styles")).unwrap() {
            let name = entry.unwrap().file_name().into_string().unwrap();
            let link = format!(r#"<link data-trunk rel="css" href="styles/{name}">"#);
            assert_eq!(page.matches(&link).count(), 1, "index.html needs this line once: {link}");
        }
    }
}
