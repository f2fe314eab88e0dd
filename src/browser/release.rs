//! Reads the release and the commit of the page. `cargo xtask seal` writes them into the page and not into the program,
//! which would otherwise differ for each commit.

use crate::browser::page;

/// A page that is served for development says nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Release {
    /// The commit, with a `+` where files differed from it.
    pub(crate) commit: Option<String>,
    /// The address of the licences of all that the program contains.
    pub(crate) licences: Option<String>,
}

impl Release {
    /// That of this page.
    pub(crate) fn here() -> Self {
        let said = |selector, name| page::find(selector)?.get_attribute(name);
        Self {
            commit: said("meta[name=kvorum-commit]", "content"),
            licences: said("link[rel=license]", "href"),
        }
    }
}
