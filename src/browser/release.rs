//! Reads the release and the commit of the page. `cargo xtask postprocess` writes them into the
//! HTML and not into the WebAssembly module, which would otherwise differ for each commit.

use crate::browser::dom;

/// Both fields are `None` in a development build.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Release {
    /// The commit, with a `+` if the working tree differed from it.
    pub(crate) commit: Option<String>,
    /// The URL of the licenses of everything that the page contains.
    pub(crate) licenses: Option<String>,
}

impl Release {
    /// Reads the release of this page.
    pub(crate) fn here() -> Self {
        Self {
            commit: dom::attribute("meta[name=kvorum-commit]", "content"),
            licenses: dom::attribute("link[rel=license]", "href"),
        }
    }
}

/// Returns the ID of this build, or `None` in a development build or a standalone HTML file.
pub(crate) fn build_id() -> Option<String> {
    dom::attribute("meta[name=kvorum-build]", "content")
}
