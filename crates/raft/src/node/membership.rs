//! Membership changes (paper, section 6; thesis, chapter 4).
//!
//! A new node is a learner until it has caught up: it receives the log but doesn't vote. A change
//! of one voter takes a single entry, because the majorities of the two configurations always
//! intersect (thesis 4.1). A larger change goes through a joint configuration, in which both the
//! old and the new majority must agree (thesis 4.3); once that is committed, the leader proposes
//! the new one. Either way, a configuration takes effect as soon as it is in the log. The next
//! change must wait until the previous one is committed and, by Ongaro's correction of 2015, until
//! the leader has committed an entry of its own term.
//!
//! # Design
//!
//! The first configuration comes from a node's configuration file and is no log entry, as in the
//! paper. A node that joins later starts without a configuration, and stays silent until a log
//! names the members.
//!
//! Changes of one voter and larger changes use different methods, as in etcd, so that each method
//! has its own rules that can be switched off. The leader continues a change of several steps by
//! itself, and the client gets its answer after the last step.
//!
//! A node that is being removed can start an election until its removal is committed (thesis
//! 4.2.2). Without this the cluster can be stuck without a leader.

use kvorum_determinism::time::Time;

use super::leader::ProgressState;
use super::{Node, Role};
use crate::{
    Change, ChangeProgress, Config, Effects, Index, Log, NodeId, Note, Payload, Refusal, Rule,
    StepDown, TransferEnd,
};

/// The next step of a membership change.
enum NextStep {
    Propose(Config),
    CatchUp(NodeId),
}

/// The configurations of a server: the one that holds before its log, and those in its log.
#[derive(Clone, Debug)]
pub(super) struct Configs {
    /// The configuration before the log, with the snapshot's last index if it comes from a
    /// snapshot.
    initial: (Option<Index>, Config),
    in_log: Vec<(Index, Config)>,
}

impl Configs {
    /// Collects the configurations in `log` that follow `initial`.
    pub(super) fn new(initial: (Option<Index>, Config), log: &Log) -> Self {
        let mut in_log = Vec::new();
        let mut index = log.first_index();
        for entry in log.entries() {
            if let Payload::Config(config) = &entry.payload
                && Some(index) > initial.0
            {
                in_log.push((index, config.clone()));
            }
            index = index.next();
        }
        Self { initial, in_log }
    }

    /// The configuration in force: the latest in the log.
    pub(super) fn current(&self) -> &Config {
        self.in_log.last().map_or(&self.initial.1, |(_, config)| config)
    }

    /// The configuration that was in force before the current one.
    fn previous(&self) -> &Config {
        let before = self.in_log.len().checked_sub(2).and_then(|at| self.in_log.get(at));
        before.map_or(&self.initial.1, |(_, config)| config)
    }

    /// The configuration that was in force at `index`.
    pub(super) fn as_of(&self, index: Index) -> &Config {
        let before = self.in_log.iter().rev().find(|(at, _)| *at <= index);
        before.map_or(&self.initial.1, |(_, config)| config)
    }

    /// A snapshot has taken the place of the log up to `index`, where `config` was in force.
    pub(super) fn rebase(&mut self, index: Index, config: Config) {
        self.in_log.retain(|(at, _)| *at > index);
        self.initial = (Some(index), config);
    }

    /// The index of the configuration in force.
    fn current_index(&self) -> Option<Index> {
        self.in_log.last().map_or(self.initial.0, |(index, _)| Some(*index))
    }
}

impl Node {
    /// The leader's unfinished membership changes; empty on other nodes.
    pub fn goals(&self) -> &[Change] {
        match &self.role {
            Role::Leader(leader) => &leader.goals,
            _ => &[],
        }
    }

    /// Takes the first step of a change, and remembers the change until it is complete. A refused
    /// change has no effect, now or later. An accepted one ends pending changes that contradict it.
    #[inline(never)]
    pub(super) fn change(
        &mut self,
        now: Time,
        change: &Change,
        effects: &mut Effects,
    ) -> Result<ChangeProgress, Refusal> {
        let Role::Leader(leader) = &self.role else { return Err(self.not_leader()) };
        if leader.goals.contains(change) {
            return Err(Refusal::ChangeInProgress);
        }
        let handed_over = leader.transfer.is_some();
        let accepted = self.next_step(now, change, effects)?;
        if let Role::Leader(leader) = &mut self.role {
            leader.goals.retain(|goal| {
                let ends = goal.contradicts(change);
                if ends {
                    let (ended, by) = (goal.clone(), change.clone());
                    effects.notes.push(Note::ChangeEnded { ended, by });
                }
                !ends
            });
            leader.goals.push(change.clone());
        }
        self.forget_reached_goals();
        if handed_over {
            // The change may have ended the transfer, for which other changes were waiting.
            self.after_commit(now, effects);
        }
        Ok(accepted)
    }

    /// Proposes the next step of `change`, or returns the learner that it waits for.
    fn next_step(
        &mut self,
        now: Time,
        change: &Change,
        effects: &mut Effects,
    ) -> Result<ChangeProgress, Refusal> {
        let waits = !self.config_is_committed() && self.obeys(Rule::OneChangeAtATime)
            || !self.has_committed_own_term() && self.obeys(Rule::CommitBeforeChange);
        if waits {
            return Err(Refusal::ChangeInProgress);
        }
        let step = self.next_config(change)?;
        // Abort a transfer to a node that is about to lose its vote.
        let names = |to| change.wants_vote_of(to) == Some(false);
        if self.transfer().is_some_and(|transfer| names(transfer.to)) {
            self.end_transfer(TransferEnd::LosesVote, effects);
        }
        self.check_open()?;
        match step {
            NextStep::CatchUp(id) => Ok(ChangeProgress::CatchingUp(id)),
            NextStep::Propose(config) => {
                let position = self.propose(now, Payload::Config(config.clone()), effects)?;
                effects.notes.push(Note::ProposedConfig { config, position });
                Ok(ChangeProgress::Proposed(position))
            }
        }
    }

    /// Advances the pending changes as far as possible. A change that waits for a learner doesn't
    /// block the others.
    pub(super) fn pursue_goals(&mut self, now: Time, effects: &mut Effects) {
        let Role::Leader(leader) = &self.role else { return };
        if leader.goals.is_empty() || leader.transfer.is_some() || !self.config_is_committed() {
            return;
        }
        for goal in leader.goals.clone() {
            if !matches!(self.next_step(now, &goal, effects), Ok(ChangeProgress::CatchingUp(_))) {
                break;
            }
        }
        self.forget_reached_goals();
    }

    /// Forgets the changes whose last step is in the log.
    fn forget_reached_goals(&mut self) {
        let config = self.configs.current();
        if let Role::Leader(leader) = &mut self.role {
            leader.goals.retain(|goal| !goal.is_done(config));
        }
    }

    fn next_config(&self, change: &Change) -> Result<NextStep, Refusal> {
        let config = self.config();
        // `NoChange` is only true of a committed configuration: an uncommitted one can still be
        // undone.
        if change.is_done(config) {
            return Err(Refusal::NoChange);
        }
        if config.is_joint() && self.obeys(Rule::OneChangeAtATime) {
            return Err(Refusal::ChangeInProgress);
        }
        let target = match change {
            Change::Learn(id) => return Ok(NextStep::Propose(config.with_learners([*id]))),
            Change::Remove(id) if config.is_learner(*id) => {
                return Ok(NextStep::Propose(config.without(*id)));
            }
            Change::Demote(id) if !config.is_voter(*id) => return Err(Refusal::NotVoter(*id)),
            // One voter less: the two majorities intersect (thesis 4.1).
            Change::Demote(id) => match config.demoted(*id) {
                config if config.voters().is_empty() => return Err(Refusal::LastServer),
                config => return Ok(NextStep::Propose(config)),
            },
            Change::Add(id) => config.with_voter(*id),
            Change::Remove(id) => config.without(*id),
            Change::Members(voters) => Config::new(voters.clone()),
        };
        if target.voters().is_empty() {
            return Err(Refusal::LastServer);
        }
        let strangers: Vec<NodeId> =
            target.voters().iter().copied().filter(|id| !config.contains(*id)).collect();
        if !strangers.is_empty() {
            return Ok(NextStep::Propose(config.with_learners(strangers)));
        }
        if let Some(behind) = target.voters().iter().find(|id| !self.has_caught_up(**id)) {
            return Ok(NextStep::CatchUp(*behind));
        }
        let changed =
            |one: &[NodeId], other: &[NodeId]| one.iter().filter(|id| !other.contains(id)).count();
        let (old, new) = (config.voters(), target.voters());
        let one_at_most = changed(old, new) + changed(new, old) <= 1;
        let next = config.joint_with(new.iter().copied());
        let direct = one_at_most || !self.obeys(Rule::JointConsensus);
        Ok(NextStep::Propose(if direct { next.after_joint() } else { next }))
    }

    /// Whether the server votes already, or could without slowing the others down (thesis 4.2.1).
    fn has_caught_up(&self, id: NodeId) -> bool {
        let Role::Leader(leader) = &self.role else { return false };
        self.config().is_voter(id)
            || leader.followers.get(&id).is_some_and(|progress| {
                progress.state == ProgressState::Pipeline
                    && progress.match_index >= self.commit_index
            })
    }

    /// The learner that must catch up before the leader's next membership step (thesis, section
    /// 4.2.1). `None` while the current configuration is uncommitted.
    pub fn awaits_to_catch_up(&self) -> Option<NodeId> {
        self.goals().iter().find_map(|goal| match self.next_config(goal) {
            Ok(NextStep::CatchUp(id)) if self.config_is_committed() => Some(id),
            _ => None,
        })
    }

    /// The index of the configuration in force, while it is not known to be committed.
    pub fn pending_config(&self) -> Option<Index> {
        self.configs.current_index().filter(|_| !self.config_is_committed())
    }

    /// Whether the configuration in force is known to be committed.
    pub(super) fn config_is_committed(&self) -> bool {
        self.configs.current_index() <= self.commit_index
    }

    /// Whether the server votes, or did until a change that is not committed yet (thesis, section
    /// 4.2.2: the others may need it until then, since its log may be the newest).
    pub(super) fn counts_as_voter(&self) -> bool {
        self.config().is_voter(self.id)
            || !self.config_is_committed() && self.configs.previous().is_voter(self.id)
    }

    /// A configuration has come into the log at `index`, and is in force.
    pub(super) fn adopt_config(&mut self, index: Index, config: Config) {
        self.configs.in_log.push((index, config));
    }

    /// The log lost its entries from `index` on, so an earlier configuration is in force again.
    pub(super) fn forget_configs_from(&mut self, index: Index) {
        self.configs.in_log.retain(|(at, _)| *at < index);
    }

    /// The commit index grew. A leader goes on from a committed joint configuration to the new one,
    /// and steps down once a configuration without it is committed (thesis, section 4.2.2).
    pub(super) fn after_commit(&mut self, now: Time, effects: &mut Effects) {
        if !self.is_leader() || !self.config_is_committed() {
            return;
        }
        self.pursue_goals(now, effects);
        if self.config().is_joint() && self.config_is_committed() {
            let config = self.config().after_joint();
            if let Ok(position) = self.propose(now, Payload::Config(config.clone()), effects) {
                effects.notes.push(Note::ProposedConfig { config, position });
            }
        } else if self.config_is_committed() && !self.config().is_voter(self.id) {
            let learns = self.config().is_learner(self.id);
            let why = if learns { StepDown::Demoted } else { StepDown::Removed };
            self.become_follower(None, why, effects);
        }
    }
}
