//! Gives the nodes a program, or a changed one.
//!
//! A changed program plays the shown branch again ([`Rerun`]). The result takes the name of that branch, and the version
//! before the last change is kept for comparison.

use kvorum_determinism::time::Time;
use kvorum_raft::NodeId;
use kvorum_script::recording::TimedAction;
use kvorum_sim::check::{Property, Run};
use kvorum_sim::cluster::Server;
use kvorum_sim::program::{ProgramValue, Source, engine};

use crate::history::Program;
use crate::history::run::Branch;
use crate::jobs::Job;
use crate::jobs::rerun::Rerun;
use crate::{Playground, Problem};

/// The name of the branch with the previous program.
const PREVIOUS_BRANCH_NAME: &str = "Before the change";

/// Longer values are not quoted in a [`ProgramChange`].
const MAX_QUOTED_VALUE_BYTES: usize = 16;

/// The effect of a program change on the cluster, at the instant that was shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProgramChange {
    pub at: Time,
    /// The branch with the previous program, and the one with the new program.
    pub before: usize,
    after: usize,
    /// The nodes that differ, each with its differences: `state "leader" → "follower"`.
    pub nodes: Vec<(NodeId, Vec<String>)>,
    /// The properties that were broken and hold now.
    pub restored: Vec<Property>,
}

impl Playground {
    /// The program that the shown branch begins with.
    pub fn program(&self) -> Option<Program> {
        Program::of(self.recording())
    }

    /// The effect of the last change of the program, while its branch is shown.
    pub fn change(&self) -> Option<&ProgramChange> {
        self.shown.change.as_ref().filter(|change| change.after == self.branch())
    }

    /// The node whose program had the latest effects, and the source lines that caused them.
    pub fn lines_that_ran(&self) -> Option<(NodeId, &[u32])> {
        self.shown.run.playback.ran.as_ref().map(|(node, lines)| (*node, &lines[..]))
    }

    /// The programs of the run that is being opened.
    pub fn programs_to_open(&self) -> Vec<Source> {
        match &self.job {
            Some(Job::Opening(opening)) => opening.archive.programs(),
            _ => Vec::new(),
        }
    }

    /// Replays the branch with this program. If the branch has no program yet, starts a new cluster of the same size
    /// and seed. Fails if the program is invalid or not permitted, or if no engine is installed.
    #[inline(never)]
    pub(crate) fn take_program(&mut self, program: Program) -> Result<(), Problem> {
        let action = program.clone().into_action();
        self.check_permission(&action)?;
        engine().ok_or(Problem::NeedsEngine)?.check(&program.source).map_err(Problem::Program)?;
        match self.program() {
            None => {
                self.start_new_cluster(self.recording().cluster_config, None);
                self.act(&action)?;
            }
            Some(own) if own == program => self.end_job(),
            Some(_) => {
                self.shown.run.check_room_for_branch(self.recording().actions.len())?;
                let rerun = Rerun::new(self.history(), self.now(), program);
                self.begin_job(Job::Rerunning(Box::new(rerun)));
            }
        }
        Ok(())
    }

    /// Plays the next piece of a rerun, and shows it once it has arrived.
    #[inline(never)]
    pub(crate) fn continue_rerun(&mut self, mut rerun: Box<Rerun>) {
        if !rerun.go_on() {
            self.job = Some(Job::Rerunning(rerun));
            return;
        }
        let Rerun { history, playback, .. } = *rerun;
        let (before, after) = (self.branch(), self.shown.run.branches.len());
        let (old, new) = (self.run(), &playback.run);
        let (nodes, restored) = (differing_nodes(old, new), restored(old, new));
        let broken = old.violations().len() - restored.len();
        self.shown.change = Some(ProgramChange { at: self.now(), before, after, nodes, restored });
        self.shown.comparison = None;
        for (place, branch) in self.shown.run.branches.iter_mut().enumerate() {
            if place != before && is_outdated(branch, &history.recording.actions) {
                branch.is_gone = true;
                branch.history.fold();
            }
        }
        self.begin_branch(history, &playback);
        let branches = &mut self.shown.run.branches;
        branches[after].left = Some((before, Time::ZERO));
        if branches[before].name != PREVIOUS_BRANCH_NAME {
            branches[after].name =
                std::mem::replace(&mut branches[before].name, PREVIOUS_BRANCH_NAME.into());
        }
        self.show(playback);
        self.pause_on_new_violation(broken);
    }
}

/// Whether a branch only preserves an earlier program: the user has neither renamed it nor added actions to it.
fn is_outdated(branch: &Branch, actions: &[TimedAction]) -> bool {
    let own = &branch.history.recording.actions;
    let is_same = |(one, other): (&TimedAction, &TimedAction)| {
        one.when.at == other.when.at && one.action == other.action
    };
    !branch.is_gone
        && branch.name == PREVIOUS_BRANCH_NAME
        && own.len() <= actions.len()
        && own.iter().zip(actions).skip(1).all(is_same)
}

fn restored(old: &Run, new: &Run) -> Vec<Property> {
    let broken = old.violations().iter().map(|(_, violation)| violation.property);
    broken.filter(|it| new.violations().iter().all(|(_, still)| still.property != *it)).collect()
}

fn differing_nodes(old: &Run, new: &Run) -> Vec<(NodeId, Vec<String>)> {
    let differences = |server: &Server| {
        let before = old.cluster().server(server.id()).and_then(Server::memory);
        let how = match (before, server.memory()) {
            (Some(before), Some(now)) => differing_fields(before, now),
            (Some(_), None) => vec!["no longer runs the program".to_string()],
            (None, Some(_)) => vec!["now runs the program".to_string()],
            (None, None) => Vec::new(),
        };
        (!how.is_empty()).then(|| (server.id(), how))
    };
    new.cluster().servers().filter_map(differences).collect()
}

fn differing_fields(before: &ProgramValue, now: &ProgramValue) -> Vec<String> {
    let (ProgramValue::Record(old), ProgramValue::Record(new)) = (before, now) else {
        return Vec::new();
    };
    let short = |value: &ProgramValue| {
        Some(value.to_string()).filter(|text| text.len() <= MAX_QUOTED_VALUE_BYTES)
    };
    let changed = new.iter().filter_map(|(name, value)| match before.get(name) {
        None => Some(format!("{name} is new")),
        Some(old) if old == value => None,
        Some(old) => Some(match short(old).zip(short(value)) {
            Some((old, new)) => format!("{name} {old} → {new}"),
            None => format!("{name} differs"),
        }),
    });
    let gone = old.iter().filter(|(name, _)| now.get(name).is_none());
    changed.chain(gone.map(|(name, _)| format!("{name} is gone"))).collect()
}
