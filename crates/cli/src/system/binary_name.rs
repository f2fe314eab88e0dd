//! Tells `kvorum` from its aliases `hub` and `headless`.

use std::env;
use std::path::Path;

/// The name under which the binary runs. It selects the set of arguments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BinaryName {
    Kvorum,
    Hub,
    Headless,
}

impl BinaryName {
    /// The name by which this process was started.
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

    /// The name to print in suggested commands, for those that `kvorum` and `headless` share.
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
    fn a_link_to_the_program_has_the_earlier_arguments() {
        assert_eq!(BinaryName::of(Path::new("/opt/kvorum/hub")), BinaryName::Hub);
        assert_eq!(BinaryName::of(Path::new("./headless")), BinaryName::Headless);
        for other in ["kvorum", "/usr/bin/kvorum-0.3", ""] {
            assert_eq!(BinaryName::of(Path::new(other)), BinaryName::Kvorum, "{other}");
        }
    }
}
