//! The faults, scenarios, and requests that searches use, both in simulated time and on real
//! processes. This file lists the faults and parses `--faults`.
//!
//! Each engine has its own defaults, and names the faults that it supports to
//! [`FaultChoice::check`].

pub mod lab;
pub(crate) mod requests;
pub mod scenarios;

use std::fmt;
use std::str::FromStr;

use kvorum_determinism::rng::Chance;
use kvorum_sim::cluster::{Action, FaultKind, Hold, MessageAction};

/// A fault that users can name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
    /// A fault that the simulation draws one at a time. The library offers [`FaultKind`], so it can
    /// get no new variant.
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

    /// The faults that hit single messages.
    pub const OF_MESSAGES: [Self; 3] = [Self::Drop, Self::Delay, Self::Duplicate];

    pub fn all() -> impl Iterator<Item = Self> {
        FaultKind::ALL.map(Self::Kind).into_iter().chain(Self::OF_MESSAGES).chain([Self::Wipe])
    }

    /// The faults that an action injects; none if it restores something. Actions that set a speed,
    /// such as that of a disk, may do either, and count as none.
    pub fn injected_by(action: &Action) -> Vec<Self> {
        if Hold::of(action).is_some() {
            return Vec::new();
        }
        vec![match action {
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
            Action::Mail { handling: MessageAction::Drop, .. } => Self::Drop,
            Action::Mail { handling: MessageAction::Delay(_), .. } => Self::Delay,
            Action::Mail { handling: MessageAction::Duplicate, .. } => Self::Duplicate,
            Action::Wipe(_) => Self::Wipe,
            Action::Network(change) => {
                let chances = [(Self::Drop, change.loss), (Self::Duplicate, change.duplicate)];
                let happen =
                    chances.into_iter().filter(|(_, chance)| *chance > Some(Chance::NEVER));
                return happen.map(|(fault, _)| fault).collect();
            }
            _ => return Vec::new(),
        }]
    }

    /// Whether it ends a node's process, which is then started again.
    const fn ends_process(self) -> bool {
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

fn names(faults: impl Iterator<Item = Fault>) -> String {
    faults.map(Fault::name).collect::<Vec<_>>().join(", ")
}

/// The value of `--faults`: `kill,pause` for only these, `no-kill` for the defaults without it, or
/// `none`. The order of its words does not matter.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FaultChoice {
    /// `None` for the defaults.
    only: Option<Vec<Fault>>,
    without: Vec<Fault>,
    /// Whether the list contains `none` or a fault of messages. Other lists keep the whole
    /// [`Background`].
    is_complete: bool,
}

impl FaultChoice {
    /// Whether an engine may inject a fault that is, or is not, among its defaults.
    pub fn allows(&self, fault: Fault, is_default: bool) -> bool {
        let is_default = is_default && !(fault.ends_process() && self.leaves_out(Fault::KILL));
        self.only.as_ref().map_or(is_default, |only| only.contains(&fault))
            && !self.leaves_out(fault)
    }

    fn leaves_out(&self, fault: Fault) -> bool {
        self.without.contains(&fault)
    }

    /// Fails if the list contradicts itself, or asks for a fault that an engine does not support.
    /// `engine` begins the sentence.
    pub fn check(&self, engine: &str, supports: impl Fn(Fault) -> bool) -> Result<(), String> {
        if let Some(fault) = self.only.iter().flatten().find(|fault| self.leaves_out(**fault)) {
            return Err(format!(
                "--faults includes both `{fault}` and `no-{fault}`. Remove one of them."
            ));
        }
        match Fault::all().find(|fault| self.allows(*fault, false) && !supports(*fault)) {
            Some(fault) => {
                let supported = names(Fault::all().filter(|fault| supports(*fault)));
                Err(format!(
                    "{engine} doesn't support the `{fault}` fault. It supports {supported}."
                ))
            }
            None => Ok(()),
        }
    }

    /// The faults of trials: the kinds for a [`Search`](crate::trial::Search), and the background.
    pub fn for_trials(
        &self,
        defaults: &[FaultKind],
    ) -> Result<(Vec<FaultKind>, Background), String> {
        // Raft guarantees nothing after a wipe, so a search would report correct programs.
        self.check("A search in simulated time", |fault| fault != Fault::Wipe)?;
        let mut kinds = FaultKind::ALL.to_vec();
        kinds.retain(|kind| self.allows(Fault::Kind(*kind), defaults.contains(kind)));
        let [drop, delay, duplicate] = Fault::OF_MESSAGES.map(|fault| {
            if self.is_complete { self.allows(fault, true) } else { !self.leaves_out(fault) }
        });
        let [kills, pauses, partitions, cuts] =
            [Fault::KILL, Fault::PAUSE, Fault::PARTITION, Fault::CUT]
                .map(|fault| !self.leaves_out(fault));
        let deaf_node = cuts && (!self.is_complete || self.allows(Fault::CUT, true));
        Ok((
            kinds,
            Background { drop, delay, duplicate, deaf_node, kills, pauses, partitions, cuts },
        ))
    }
}

/// Joins the lists of a flag that is given several times.
impl FromIterator<Self> for FaultChoice {
    fn from_iter<I: IntoIterator<Item = Self>>(lists: I) -> Self {
        let mut all = Self::default();
        for Self { only, without, is_complete } in lists {
            if let Some(only) = only {
                all.only.get_or_insert_default().extend(only);
            }
            all.without.extend(without);
            all.is_complete |= is_complete;
        }
        all
    }
}

impl FromStr for FaultChoice {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let named = |word: &str| {
            Fault::all().find(|fault| fault.name() == word).ok_or_else(|| {
                format!(
                    "`{word}` is not a fault. Choose from {}, separated by commas. To exclude a \
                     fault, prefix it with `no-`, as in `no-kill`. To turn off all faults, use \
                     `none`",
                    names(Fault::all())
                )
            })
        };
        let mut choice = Self::default();
        for word in text.split(',').map(str::trim) {
            if let Some(word) = word.strip_prefix("no-") {
                choice.without.push(named(word)?);
            } else if word == "none" {
                choice.only.get_or_insert_default();
                choice.is_complete = true;
            } else {
                let fault = named(word)?;
                choice.only.get_or_insert_default().push(fault);
                choice.is_complete |= Fault::OF_MESSAGES.contains(&fault);
            }
        }
        Ok(choice)
    }
}

/// The faults that a trial may have whatever the kinds of its [`Search`](crate::trial::Search) are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Background {
    pub(crate) drop: bool,
    /// Whether each trial draws its own latency.
    pub(crate) delay: bool,
    pub(crate) duplicate: bool,
    /// Whether the links to one node may stay cut after the repair.
    pub(crate) deaf_node: bool,
    /// Whether other faults, such as those that aim at the leader, may consist of these.
    pub(crate) kills: bool,
    pub(crate) pauses: bool,
    pub(crate) partitions: bool,
    pub(crate) cuts: bool,
}

impl Background {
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

    /// Whether a trial may perform this action.
    pub(crate) const fn allows(self, action: &Action) -> bool {
        match action {
            Action::Kill(_) => self.kills,
            Action::Pause(_) => self.pauses,
            Action::Partition(_) => self.partitions,
            Action::Cut { .. } => self.cuts,
            _ => true,
        }
    }

    /// The same faults for a program that must never be killed.
    #[must_use]
    pub const fn without_kills(self) -> Self {
        Self { kills: false, ..self }
    }
}
