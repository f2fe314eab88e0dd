//! The steps of `cargo xtask test`.

/// A step, in the order in which they are listed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Step {
    Fmt,
    Deny,
    Linters,
    Clippy,
    Native,
    Chores,
    Etcd,
    Page,
    Wasm,
    Windows,
    EndToEnd,
    Engines,
}

impl Step {
    pub(crate) const ALL: [Self; 12] = [
        Self::Fmt,
        Self::Deny,
        Self::Linters,
        Self::Clippy,
        Self::Native,
        Self::Chores,
        Self::Etcd,
        Self::Page,
        Self::Wasm,
        Self::Windows,
        Self::EndToEnd,
        Self::Engines,
    ];

    /// The word that chooses it.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Fmt => "fmt",
            Self::Deny => "deny",
            Self::Linters => "linters",
            Self::Clippy => "clippy",
            Self::Native => "native",
            Self::Chores => "xtask",
            Self::Etcd => "etcd",
            Self::Page => "bundle",
            Self::Wasm => "wasm",
            Self::Windows => "windows",
            Self::EndToEnd => "e2e",
            Self::Engines => "engines",
        }
    }

    /// Another word that chooses it, which scripts may contain.
    pub(crate) fn alias(self) -> Option<&'static str> {
        (self == Self::Page).then_some("trunk")
    }

    pub(crate) fn about(self) -> &'static str {
        match self {
            Self::Fmt => "the formatting of the code",
            Self::Deny => "licenses and sources of all dependencies",
            Self::Linters => "lints and types of JavaScript and Python",
            Self::Clippy => "lints for every target, while the tests compile, and `go vet`",
            Self::Native => "the tests that need no browser and no etcd",
            Self::Chores => "the tests of `cargo xtask`",
            Self::Etcd => "the hub with a real etcd",
            Self::Page => "the release page, built into dist/",
            Self::Wasm => "the app and the core in headless Chrome, with wasm-bindgen-test",
            Self::Windows => "the program and these tasks compile for Windows",
            Self::EndToEnd => "the release page in Chromium, end to end",
            Self::Engines => "the release page in Firefox and WebKit",
        }
    }

    /// The title that is printed when the step begins.
    pub(crate) fn title(self) -> String {
        format!("{}: {}", self.name(), self.about())
    }

    /// Whether it drives the page in `dist/`.
    pub(crate) fn needs_page(self) -> bool {
        matches!(self, Self::EndToEnd | Self::Engines)
    }
}
