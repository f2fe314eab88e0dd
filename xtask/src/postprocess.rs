//! Trunk's hook: turns a bundled page into a release (`xtask/release/src/page`), or tells a
//! development page how it is served.
//!
//! Every page has a tag that says whether a hub serves it. Probing for a hub instead would log an
//! error in the console on every static host.

use std::path::{Path, PathBuf};
use std::{env, fs};

use anyhow::{Context, Result};

use crate::code;
use crate::content::replace_once;
use crate::tools::own::OwnTool;
use crate::tools::{Toolbox, run as run_command};

/// The content security policy, which only a release switches on.
pub const ACTIVE_CSP: &str = r#"http-equiv="Content-Security-Policy""#;
/// The element that contains the first picture of a release.
pub const FIRST_PICTURE: &str = "<template id=\"picture\">";

const NO_HUB: &str = r#"name="kvorum-hub" content="none""#;
const WITH_HUB: &str = r#"name="kvorum-hub" content="here""#;

/// The environment variable that is set if a hub serves the page.
pub(crate) const HUB: &str = "KVORUM_HUB";

pub(crate) fn run(root: &Path) -> Result<()> {
    let has_hub = env::var_os(HUB).is_some();
    let folder = env::var_os("TRUNK_STAGING_DIR").map(PathBuf::from);
    let folder = folder.context("Only Trunk can run this hook.")?;
    let edit = |change: fn(&str) -> Result<String>| {
        let file = folder.join("index.html");
        let page = fs::read_to_string(&file).context("Trunk wrote no index.html.")?;
        fs::write(&file, change(&page)?).context("index.html can't be written.")
    };
    if has_hub {
        edit(with_hub)?;
    }
    if env::var("TRUNK_PROFILE").as_deref() == Ok("release") {
        let mut command = OwnTool::Release.command(&Toolbox::of(root, [].iter())?)?;
        // A page under development is never cached for offline use.
        run_command(command.arg("page").arg(&folder).args(has_hub.then_some("--no-offline")))
    } else {
        edit(code::announce)?;
        code::deliver_later()
    }
}

/// Marks a page as served by a hub.
pub(crate) fn with_hub(page: &str) -> Result<String> {
    replace_once(page, NO_HUB, WITH_HUB)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_page_has_one_tag_for_the_hub() {
        let page = fs::read_to_string(crate::repository().unwrap().join("index.html")).unwrap();
        assert!(with_hub(&page).unwrap().contains(WITH_HUB));
    }
}
