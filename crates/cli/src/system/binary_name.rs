//! Detects whether the binary was started as `kvorum` or as its alias `hub` or `headless`.

use std::env;
use std::path::Path;

/// The name that the binary was started under, which determines the arguments that it accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BinaryName {
    Kvorum,
    Hub,
    Headless,
}

impl BinaryName {
    /// Returns the name that this process was started under. Unknown names count as `kvorum`.
    pub fn called() -> Self {
        env::args_os().next().map_or(Self::Kvorum, |path| Self::of(Path::new(&path)))
    }

    fn of(program: &Path) -> Self {
        match program.file_stem().and_then(|name| name.to_str()) {
            Some("hub") => Self::Hub,
            Some("headless") => Self::Headless,
            _ => Self::Kvorum,
        }
    }

    /// Returns the name to use when suggesting a command that both `kvorum` and `headless` have.
    pub(crate) const fn command_name(self) -> &'static str {
        match self {
            Self::Headless => "headless",
            Self::Kvorum | Self::Hub => "kvorum",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hub_and_headless_are_recognized_and_any_other_name_means_kvorum() {
        assert_eq!(BinaryName::of(Path::new("/opt/kvorum/hub")), BinaryName::Hub);
        assert_eq!(BinaryName::of(Path::new("./headless")), BinaryName::Headless);

        for other in ["kvorum", "/usr/bin/kvorum-0.3", ""] {
            assert_eq!(BinaryName::of(Path::new(other)), BinaryName::Kvorum, "{other}");
        }
    }
}
