//! The kinds of faults, and the user's choice among them.

use std::fmt;
use std::str::FromStr;

use kvorum_sim::cluster::{Action, MessageAction};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
    /// Followed by a restart.
    Kill,
    Pause,
    Partition,
    /// Cuts a link in one direction.
    Cut,
    Drop,
    Delay,
    Duplicate,
    Wipe,
}

const NAMES: [(Fault, &str); 8] = [
    (Fault::Kill, "kill"),
    (Fault::Pause, "pause"),
    (Fault::Partition, "partition"),
    (Fault::Cut, "cut"),
    (Fault::Drop, "drop"),
    (Fault::Delay, "delay"),
    (Fault::Duplicate, "duplicate"),
    (Fault::Wipe, "wipe"),
];

impl Fault {
    /// The kind of an action; `None` if the action restores something.
    pub(super) fn of(action: &Action) -> Option<Self> {
        Some(match action {
            Action::Kill(_) => Self::Kill,
            Action::Pause(_) => Self::Pause,
            Action::Partition(_) => Self::Partition,
            Action::Cut { .. } => Self::Cut,
            Action::Mail { handling: MessageAction::Drop, .. } => Self::Drop,
            Action::Mail { handling: MessageAction::Delay(_), .. } => Self::Delay,
            Action::Mail { handling: MessageAction::Duplicate, .. } => Self::Duplicate,
            Action::Wipe(_) => Self::Wipe,
            _ => return None,
        })
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(NAMES[*self as usize].1)
    }
}

/// A choice of faults: `kill,pause` for only these, `no-kill` for the defaults without it, or `none`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Faults {
    /// `None` for the defaults.
    only: Option<Vec<Fault>>,
    without: Vec<Fault>,
}

impl Faults {
    pub(in crate::storm) fn contains(&self, fault: Fault, is_usual: bool) -> bool {
        self.only.as_ref().map_or(is_usual, |only| only.contains(&fault))
            && !self.without.contains(&fault)
    }
}

impl FromStr for Faults {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let named = |word: &str| {
            let found = NAMES.iter().find(|(_, name)| *name == word).map(|(fault, _)| *fault);
            found.ok_or_else(|| {
                let names = NAMES.map(|(_, name)| name).join(", ");
                format!(
                    "`{word}` is not a fault. Choose from {names}, separated by commas; `no-kill` leaves one out, and \
                    `none` all"
                )
            })
        };
        let mut faults = Self::default();
        for word in text.split(',').map(str::trim) {
            match word.strip_prefix("no-") {
                Some(word) => faults.without.push(named(word)?),
                None if word == "none" => faults.only = Some(Vec::new()),
                None => faults.only.get_or_insert_default().push(named(word)?),
            }
        }
        Ok(faults)
    }
}
