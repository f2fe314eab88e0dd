//! Reads the release and the commit of the page. `cargo xtask seal` writes them into the HTML and not into the
//! WebAssembly module, which would otherwise differ for each commit.

use crate::browser::page;

/// Both fields are `None` in a development build.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Release {
    /// The commit, with a `+` if the working tree differed from it.
    pub(crate) commit: Option<String>,
    /// The URL of the licenses of everything that the page contains.
    pub(crate) licences: Option<String>,
}

impl Release {
    /// Reads the release of this page.
    pub(crate) fn here() -> Self {
        let said = |selector, name| page::find(selector)?.get_attribute(name);
        Self {
            commit: said("meta[name=kvorum-commit]", "content"),
            licences: said("link[rel=license]", "href"),
        }
    }
}
