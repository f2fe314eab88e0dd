//! Reads which release of the app is running.
//!
//! The release build writes these details into the HTML. If they were in the WebAssembly module, it
//! would change with every commit.

use crate::browser::dom;

/// The details of a release. Both fields are `None` in a development build.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Release {
    /// The commit, with a `+` if the working tree differed from it.
    pub(crate) commit: Option<String>,
    /// The URL of the licenses of everything that the app contains.
    pub(crate) licenses: Option<String>,
}

impl Release {
    pub(crate) fn current() -> Self {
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
