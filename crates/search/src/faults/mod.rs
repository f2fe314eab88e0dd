//! The faults, scenarios, and requests that searches use, both in simulated time and on real
//! processes. This file lists the faults and parses `--faults`.
//!
//! An engine is whatever injects the faults, such as a simulated search or a run on real processes.
//! Each one has its own defaults, and tells [`FaultChoice::check`] which faults it supports.

pub mod lab;
pub(crate) mod requests;
pub mod scenarios;

use std::fmt;
use std::str::FromStr;

use kvorum_determinism::rng::Chance;
use kvorum_sim::cluster::{Action, FaultKind, LinkChange, MessageAction};

/// A fault that users can name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
    /// A fault that the simulator draws one at a time. The other variants can't be added to
    /// [`FaultKind`], because recorded runs and seeds draw their faults from that list.
    Kind(FaultKind),
    Drop,
    Delay,
    Duplicate,
    /// A node loses its disk.
    Wipe,
}

impl Fault {
    pub const KILL: Self = Self::Kind(FaultKind::Kill);
    pub const PAUSE: Self = Self::Kind(FaultKind::Pause);
    pub const PARTITION: Self = Self::Kind(FaultKind::Partition);
    pub const CUT: Self = Self::Kind(FaultKind::Cut);

    /// The faults that affect individual messages.
    pub const MESSAGE_FAULTS: [Self; 3] = [Self::Drop, Self::Delay, Self::Duplicate];

    /// Iterates over every fault, in the order in which error messages list them.
    pub fn all() -> impl Iterator<Item = Self> {
        FaultKind::ALL.map(Self::Kind).into_iter().chain(Self::MESSAGE_FAULTS).chain([Self::Wipe])
    }

    /// Returns the faults that `action` injects, which is none if it restores something. An action
    /// that sets a speed, such as a disk's, could be either a fault or a repair, so it isn't
    /// counted.
    pub fn injected_by(action: &Action) -> Vec<Self> {
        let fault = match action {
            Action::Kill(_) => Self::KILL,
            Action::KillTorn(_) => Self::Kind(FaultKind::Tear),
            Action::Pause(_) => Self::PAUSE,
            Action::Timeout(_) => Self::Kind(FaultKind::Timeout),
            Action::Partition(_) => Self::PARTITION,
            Action::Cut { .. } => Self::CUT,
            Action::Clock { .. } => Self::Kind(FaultKind::Clock),
            Action::Add(_) | Action::Learn(_) | Action::Members(_) | Action::Remove(_) => {
                Self::Kind(FaultKind::Membership)
            }
            Action::Demote(_) => Self::Kind(FaultKind::Demote),
            Action::Transfer(_) => Self::Kind(FaultKind::Transfer),
            Action::Snapshot(_) => Self::Kind(FaultKind::Snapshot),
            Action::SetDisk { state, .. } if !state.takes_writes() => Self::Kind(FaultKind::Disk),
            Action::Message { handling: MessageAction::Drop, .. } => Self::Drop,
            Action::Message { handling: MessageAction::Delay(_), .. } => Self::Delay,
            Action::Message { handling: MessageAction::Duplicate, .. } => Self::Duplicate,
            Action::Wipe(_) => Self::Wipe,
            Action::Network(change) => return Self::enabled_by(change),
            _ => return Vec::new(),
        };
        vec![fault]
    }

    /// Returns the message faults to which a network change gives a nonzero probability.
    fn enabled_by(change: &LinkChange) -> Vec<Self> {
        let mut faults = Vec::new();
        if change.loss > Some(Chance::NEVER) {
            faults.push(Self::Drop);
        }
        if change.duplicate > Some(Chance::NEVER) {
            faults.push(Self::Duplicate);
        }
        faults
    }

    /// Whether this fault ends a node's process, so that the node has to be restarted.
    pub const fn ends_process(self) -> bool {
        matches!(self, Self::Kind(FaultKind::Kill | FaultKind::Tear | FaultKind::Disk))
    }

    const fn name(self) -> &'static str {
        match self {
            Self::Kind(kind) => kind.name(),
            Self::Drop => "drop",
            Self::Delay => "delay",
            Self::Duplicate => "duplicate",
            Self::Wipe => "wipe",
        }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

fn comma_separated(faults: impl Iterator<Item = Fault>) -> String {
    faults.map(Fault::name).collect::<Vec<_>>().join(", ")
}

/// The value of `--faults`. For example, `kill,pause` selects only those faults, `no-kill` selects
/// the defaults except for kills, and `none` selects nothing. The order of the words doesn't
/// matter.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FaultChoice {
    /// The faults that were requested by name, or `None` to use the engine's defaults.
    only: Option<Vec<Fault>>,
    /// The faults that were prefixed with `no-`.
    excluded: Vec<Fault>,
    /// Whether `only` also limits the [`BackgroundFaults`] faults. It does if the list contains
    /// `none` or a message fault, so `kill` keeps the unreliable network but `none,kill` doesn't.
    limits_background: bool,
}

impl FaultChoice {
    /// Whether an engine may inject `fault`. `is_default` says whether it would without `--faults`.
    pub fn allows(&self, fault: Fault, is_default: bool) -> bool {
        if self.excludes(fault) {
            return false;
        }
        if let Some(only) = &self.only {
            return only.contains(&fault);
        }

        // `no-kill` also turns off the other default faults that end a process.
        if fault.ends_process() && self.excludes(Fault::KILL) {
            return false;
        }
        is_default
    }

    fn excludes(&self, fault: Fault) -> bool {
        self.excluded.contains(&fault)
    }

    /// Whether trials may inject a background fault, which stays on even if it isn't listed, unless
    /// the list limits the background too.
    fn allows_in_background(&self, fault: Fault) -> bool {
        let is_default = true;
        if self.limits_background { self.allows(fault, is_default) } else { !self.excludes(fault) }
    }

    /// Fails if the list contradicts itself or asks for a fault that the engine doesn't support.
    /// `engine` is the engine's name as it should appear at the start of the error message.
    pub fn check(&self, engine: &str, supports: impl Fn(Fault) -> bool) -> Result<(), String> {
        if let Some(fault) = self.only.iter().flatten().find(|fault| self.excludes(**fault)) {
            return Err(format!(
                "--faults includes both `{fault}` and `no-{fault}`. Remove one of them."
            ));
        }

        let is_requested = |fault: Fault| self.allows(fault, false);
        if let Some(fault) = Fault::all().find(|fault| is_requested(*fault) && !supports(*fault)) {
            let supported = comma_separated(Fault::all().filter(|fault| supports(*fault)));
            return Err(format!(
                "{engine} doesn't support the `{fault}` fault. It supports {supported}."
            ));
        }
        Ok(())
    }

    /// Converts this choice into the fault kinds for a [`Search`](crate::trial::Search) and the
    /// background faults for its trials. Fails if the choice isn't valid for a simulated search.
    pub fn for_trials(
        &self,
        defaults: &[FaultKind],
    ) -> Result<(Vec<FaultKind>, BackgroundFaults), String> {
        // Raft guarantees nothing after a wipe, so a search would report correct programs.
        self.check("A simulated search", |fault| fault != Fault::Wipe)?;

        let mut kinds = FaultKind::ALL.to_vec();
        kinds.retain(|kind| self.allows(Fault::Kind(*kind), defaults.contains(kind)));

        let background = BackgroundFaults {
            drop: self.allows_in_background(Fault::Drop),
            delay: self.allows_in_background(Fault::Delay),
            duplicate: self.allows_in_background(Fault::Duplicate),
            deaf_node: self.allows_in_background(Fault::CUT),
            kills: !self.excludes(Fault::KILL),
            pauses: !self.excludes(Fault::PAUSE),
            partitions: !self.excludes(Fault::PARTITION),
            cuts: !self.excludes(Fault::CUT),
        };
        Ok((kinds, background))
    }
}

impl FromIterator<Self> for FaultChoice {
    /// Merges the values of a repeated `--faults` flag, as if they had been given as one list.
    fn from_iter<I: IntoIterator<Item = Self>>(choices: I) -> Self {
        let mut merged = Self::default();
        for choice in choices {
            if let Some(only) = choice.only {
                merged.only.get_or_insert_default().extend(only);
            }
            merged.excluded.extend(choice.excluded);
            if choice.limits_background {
                merged.limits_background = true;
            }
        }
        merged
    }
}

impl FromStr for FaultChoice {
    type Err = String;

    /// Parses a comma-separated list in which each word is `FAULT`, `no-FAULT`, or `none`.
    fn from_str(text: &str) -> Result<Self, String> {
        let mut choice = Self::default();
        for word in text.split(',').map(str::trim) {
            if let Some(name) = word.strip_prefix("no-") {
                choice.excluded.push(parse_fault(name)?);
            } else if word == "none" {
                // Replace the defaults with an empty list, but keep any faults that were named.
                choice.only.get_or_insert_default();
                choice.limits_background = true;
            } else {
                let fault = parse_fault(word)?;
                choice.only.get_or_insert_default().push(fault);
                if Fault::MESSAGE_FAULTS.contains(&fault) {
                    choice.limits_background = true;
                }
            }
        }
        Ok(choice)
    }
}

fn parse_fault(name: &str) -> Result<Fault, String> {
    Fault::all().find(|fault| fault.name() == name).ok_or_else(|| {
        format!(
            "`{name}` is not a fault. Choose from {}, separated by commas. To exclude a \
             fault, prefix it with `no-`, as in `no-kill`. To turn off all faults, use \
             `none`",
            comma_separated(Fault::all())
        )
    })
}

/// The faults that a trial may inject regardless of which kinds its
/// [`Search`](crate::trial::Search) lists.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BackgroundFaults {
    pub(crate) drop: bool,
    /// Whether each trial draws its own latency.
    pub(crate) delay: bool,
    pub(crate) duplicate: bool,
    /// Whether the links to one node may stay cut during the quiet period.
    pub(crate) deaf_node: bool,
    /// Whether other faults, such as attacks on the leader, may kill a node. The next three fields
    /// do the same for their actions.
    pub(crate) kills: bool,
    pub(crate) pauses: bool,
    pub(crate) partitions: bool,
    pub(crate) cuts: bool,
}

impl BackgroundFaults {
    pub const ALL: Self = Self {
        drop: true,
        delay: true,
        duplicate: true,
        deaf_node: true,
        kills: true,
        pauses: true,
        partitions: true,
        cuts: true,
    };

    /// Whether a trial may perform `action`, either as a fault of its own or as part of another.
    pub(crate) const fn allows(self, action: &Action) -> bool {
        match action {
            Action::Kill(_) => self.kills,
            Action::Pause(_) => self.pauses,
            Action::Partition(_) => self.partitions,
            Action::Cut { .. } => self.cuts,
            _ => true,
        }
    }

    /// Prevents other faults from killing a node, for a program that isn't expected to survive
    /// that.
    #[must_use]
    pub const fn without_kills(self) -> Self {
        Self { kills: false, ..self }
    }
}
