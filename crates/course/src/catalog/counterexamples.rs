//! The counterexample for each rule, which is the shortest known run that violates a property when
//! the rule is off.
//!
//! Each one is a script in `content/counterexamples/` that you can also execute with `kvorum run`.
//! It starts with comments that give its title and description. It then creates the cluster,
//! switches the rule, performs its actions at fixed times, and names the violated property.
//!
//! The app shows a counterexample as a run with two branches. One follows the script, and the other
//! performs the same actions without switching the rule. Both are simulated when the run is opened,
//! so the files contain no event counts that could become outdated.

use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_playground::{Archive, ArchivedBranch, Speed};
use kvorum_raft::{Rule, SimulationVersion};
use kvorum_script::recording::{Instant, Recording};
use kvorum_script::{Command, Expect, parse_script};
use kvorum_search::Replay;
use kvorum_sim::check::{Property, Run};
use kvorum_sim::cluster::{Action, ClusterConfig};

use crate::course_file::{CourseError, heading_line};

/// A counterexample up to this long plays at the automatic speed. A longer one is sped up, because
/// it only shows the cluster waiting for progress that never comes.
const MAX_LENGTH_AT_AUTOMATIC_SPEED: Duration = Duration::from_secs(1);

/// The real time that it takes to watch a longer counterexample.
const PLAYBACK_TIME: RealTime = RealTime::from_secs(20);

/// How much cluster time to wait for the violation after the last action. This is longer than the
/// timeout of the liveness check.
const VIOLATION_TIMEOUT: Duration = Duration::from_secs(20);

/// The shortest known run that violates a property when a rule is off. For a rule that isn't part
/// of Raft, the violation happens when the rule is on instead.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RuleCounterexample {
    pub rule: Rule,
    pub text: &'static str,
}

macro_rules! counterexamples {
    ($($rule:ident $name:literal),* $(,)?) => {
        [$(RuleCounterexample {
            rule: Rule::$rule,
            text: include_str!(concat!("../../../../content/counterexamples/", $name, ".kvorum")),
        }),*]
    };
}

/// The counterexample for each rule, in the order of [`Rule::TABLE`].
pub const COUNTEREXAMPLES: [RuleCounterexample; Rule::TABLE.len()] = counterexamples![
    ElectionRestriction "election-restriction",
    VoteOnDisk "vote-on-disk",
    LogOnDisk "log-on-disk",
    StepDown "step-down",
    TermGrows "term-grows",
    ConsistencyCheck "consistency-check",
    CurrentTermCommit "current-term-commit",
    MajorityQuorum "majority-quorum",
    JointConsensus "joint-consensus",
    CommitBeforeChange "commit-before-change",
    OneChangeAtATime "one-change-at-a-time",
    NoOp "no-op",
    ReadConfirmation "read-confirmation",
    LeaderStickiness "leader-stickiness",
    LeaseDrift "lease-drift",
    DuplicateSuppression "duplicate-suppression",
    SessionsInSnapshots "sessions-in-snapshots",
    RandomTimeouts "random-timeouts",
    PreVote "prevote",
    CheckQuorum "check-quorum",
    FirstNodeLeads "first-node-leads",
];

impl RuleCounterexample {
    pub fn of(rule: Rule) -> &'static Self {
        &COUNTEREXAMPLES[rule as usize]
    }

    pub fn title(&self) -> &'static str {
        heading_line(self.text, 0)
    }

    /// Describes the failure in a sentence or two.
    pub fn description(&self) -> String {
        let lines = self.text.lines().skip(1).map_while(|line| line.strip_prefix('#'));
        lines.map(str::trim).collect::<Vec<_>>().join(" ")
    }

    /// Simulates the counterexample, and returns it as a run with two branches. The first branch
    /// violates the property, while the second leaves the rule at its default. Both end at the time
    /// of the violation, and the run opens at the start of the first.
    ///
    /// Fails if the script isn't a valid counterexample. A test checks all of the built-in ones.
    pub fn archive(&self) -> Result<Archive, CourseError> {
        let script = CounterexampleScript::parse(self.text)?;
        let [broken_name, default_name] = branch_names(self.rule);

        let broken_branch = script.simulate_branch(broken_name, |_| true, None);
        let end = broken_branch.played.at;

        let leaves_rule_alone =
            |action: &Action| !matches!(action, Action::Rule { rule, .. } if *rule == self.rule);
        let default_branch = script.simulate_branch(default_name, leaves_rule_alone, Some(end));
        Ok(side_by_side(broken_branch, default_branch))
    }
}

/// The names of the branch that switches `rule`, and of the one that leaves it at its default.
pub(super) fn branch_names(rule: Rule) -> [String; 2] {
    let labels = if rule.on_by_default() { ["without", "with"] } else { ["with", "without"] };
    labels.map(|label| format!("{label} {rule}"))
}

/// A branch that ends at `end` and opens at its start.
pub(super) fn unwatched_branch(name: String, recording: Recording, end: Instant) -> ArchivedBranch {
    ArchivedBranch {
        name,
        left: None,
        recording,
        played: end,
        shown: Instant::default(),
        done: None,
        digest: None,
        differs_from: None,
    }
}

/// A run with two branches of the same length, which starts playing the first.
pub(super) fn side_by_side(first: ArchivedBranch, second: ArchivedBranch) -> Archive {
    let length = first.played.at.since(Time::ZERO);
    let is_short = length <= MAX_LENGTH_AT_AUTOMATIC_SPEED;
    let speed = if is_short { Speed::Automatic } else { Speed::passing(length, PLAYBACK_TIME) };

    let branches = vec![first, second];
    let simulation_version = SimulationVersion::NEWEST.named();
    Archive { simulation_version, branches, speed, playing: true, ..Archive::default() }
}

/// The parsed script of a counterexample.
#[derive(Debug)]
struct CounterexampleScript {
    cluster_config: ClusterConfig,
    actions: Vec<(Time, Action)>,
    /// The property that the script expects to be violated.
    property: Property,
}

impl CounterexampleScript {
    /// Extracts the cluster, timed actions, and expected violation. Ignores `wait` lines.
    fn parse(text: &str) -> Result<Self, CourseError> {
        let mut cluster_config = None;
        let mut actions = Vec::new();
        let mut violated = None;
        for (line_number, command) in parse_script(text).map_err(CourseError::Mistake)? {
            match command {
                Command::Cluster(config, None) if cluster_config.is_none() => {
                    cluster_config = Some(config);
                }
                Command::At { at, action, .. } => actions.push((at, action)),
                Command::Wait(_) => {}
                Command::Expect(Expect::Violates(property)) => violated = Some(property),
                _ => {
                    let why = "a counterexample can't have this line";
                    return Err(CourseError::Misplaced(line_number, why));
                }
            }
        }

        match (cluster_config, violated) {
            (Some(cluster_config), Some(property)) => {
                Ok(Self { cluster_config, actions, property })
            }
            _ => Err(CourseError::Lacks("`cluster` line or no `expect violates` line")),
        }
    }

    /// Simulates a branch called `name` that contains only the actions for which `is_wanted`
    /// returns true. The branch ends at `until` if that's given, or else at the violation. It opens
    /// at its start.
    fn simulate_branch(
        &self,
        name: String,
        is_wanted: impl Fn(&Action) -> bool,
        until: Option<Time>,
    ) -> ArchivedBranch {
        let mut replay = Replay::new(self.cluster_config);
        let should_continue =
            |run: &Run| until.is_some() || run.violation_of(self.property).is_none();
        for (at, action) in self.actions.iter().filter(|(_, action)| is_wanted(action)) {
            replay.pass(*at, should_continue);
            replay.act(*at, action);
        }
        replay.pass(until.unwrap_or(replay.instant().at + VIOLATION_TIMEOUT), should_continue);

        let Instant { events, at } = replay.instant();
        let end = Instant { events, at: until.unwrap_or(at) };
        let recording =
            Recording { cluster_config: self.cluster_config, actions: replay.into_actions() };
        unwatched_branch(name, recording, end)
    }
}
