//! The counterexamples: for each rule the shortest known run that breaks a property without it.
//!
//! A counterexample is a script file of `content/counterexamples/`, which `kvorum run` executes
//! too. It begins with its title and its description as comments. Then follow the cluster, the rule
//! that is switched, the other actions, all by time, and at the end the property that breaks. On
//! the page it is a run of two branches: the script's, and the same actions at the same times with
//! the rule in force. The files have no recorded event counts: both branches are played when the
//! run is opened, so they are right for this version.

use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_playground::{Archive, ArchivedBranch, Speed};
use kvorum_raft::{Behavior, Rule};
use kvorum_script::recording::{Instant, Recording};
use kvorum_script::{Command, Expect, parse_script};
use kvorum_search::Replay;
use kvorum_sim::check::{Property, Run};
use kvorum_sim::cluster::{Action, ClusterConfig};

use crate::course_file::{CourseError, heading};

/// A counterexample of up to this length plays at the automatic speed. A longer one only waits in
/// vain for progress.
const MAX_DIRECTED_LENGTH: Duration = Duration::from_secs(1);

/// The real time that it takes to watch a longer counterexample.
const PLAYBACK_TIME: RealTime = RealTime::from_secs(20);

/// The maximum cluster time to wait for the violation after the last action. Exceeds the timeout of
/// the liveness check.
const VIOLATION_TIMEOUT: Duration = Duration::from_secs(20);

/// The shortest known run that breaks a property without a rule (with it, if it is not a rule of
/// Raft).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RuleCounterexample {
    pub rule: Rule,
    /// Its script.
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

/// One for each rule, in the order of [`Rule::TABLE`].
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
    /// The counterexample of a rule.
    pub fn of(rule: Rule) -> &'static Self {
        &COUNTEREXAMPLES[rule as usize]
    }

    pub fn title(&self) -> &'static str {
        heading(self.text, 0)
    }

    /// Describes the failure in a sentence or two.
    pub fn description(&self) -> String {
        let lines = self.text.lines().skip(1).map_while(|line| line.strip_prefix('#'));
        lines.map(str::trim).collect::<Vec<_>>().join(" ")
    }

    /// The run to open, with two branches: the first breaks the property, the second has the rule
    /// at its default. Both end at the time of the violation. The run opens at the beginning of the
    /// first.
    ///
    /// Fails if the script is not a valid counterexample. A test parses all built-in ones.
    pub fn archive(&self) -> Result<Archive, CourseError> {
        let script = CounterexampleScript::parse(self.text)?;
        let (first, second) =
            if self.rule.on_by_default() { ("without", "with") } else { ("with", "without") };
        let broken = script.play(format!("{first} {}", self.rule), |_| true, None);
        let end = broken.played.at;
        let is_kept =
            |action: &Action| !matches!(action, Action::Rule { rule, .. } if *rule == self.rule);
        let branches =
            vec![broken, script.play(format!("{second} {}", self.rule), is_kept, Some(end))];
        let length = end.since(Time::ZERO);
        let is_short = length <= MAX_DIRECTED_LENGTH;
        let speed = if is_short { Speed::Automatic } else { Speed::passing(length, PLAYBACK_TIME) };
        let behavior = Behavior::NEWEST.named();
        Ok(Archive { behavior, branches, speed, playing: true, ..Archive::default() })
    }
}

/// The parsed script of a counterexample.
#[derive(Debug)]
struct CounterexampleScript {
    cluster_config: ClusterConfig,
    actions: Vec<(Time, Action)>,
    /// The property that breaks.
    property: Property,
}

impl CounterexampleScript {
    fn parse(text: &str) -> Result<Self, CourseError> {
        let (mut cluster_config, mut actions, mut violated) = (None, Vec::new(), None);
        for (number, command) in parse_script(text).map_err(CourseError::Mistake)? {
            match command {
                Command::Cluster(new, None) if cluster_config.is_none() => {
                    cluster_config = Some(new);
                }
                Command::At { at, action, .. } => actions.push((at, action)),
                Command::Wait(_) => {}
                Command::Expect(Expect::Violates(property)) => violated = Some(property),
                _ => {
                    let why = "a counterexample can't have this line";
                    return Err(CourseError::Misplaced(number, why));
                }
            }
        }
        match (cluster_config, violated) {
            (Some(cluster_config), Some(property)) => {
                Ok(Self { cluster_config, actions, property })
            }
            _ => Err(CourseError::Lacks("`cluster` line, or no property that breaks")),
        }
    }

    /// Plays the actions that `is_wanted` accepts, up to `until`, or else until the property
    /// breaks. The branch is shown at its beginning.
    fn play(
        &self,
        name: String,
        is_wanted: impl Fn(&Action) -> bool,
        until: Option<Time>,
    ) -> ArchivedBranch {
        let mut replay = Replay::new(self.cluster_config);
        let goes_on = |run: &Run| until.is_some() || run.violation_of(self.property).is_none();
        for (at, action) in self.actions.iter().filter(|(_, action)| is_wanted(action)) {
            replay.pass(*at, goes_on);
            replay.act(*at, action);
        }
        replay.pass(until.unwrap_or(replay.instant().at + VIOLATION_TIMEOUT), goes_on);
        let Instant { events, at } = replay.instant();
        let end = Instant { events, at: until.unwrap_or(at) };
        let recording =
            Recording { cluster_config: self.cluster_config, actions: replay.into_actions() };
        let shown = Instant::default();
        ArchivedBranch {
            name,
            left: None,
            recording,
            played: end,
            shown,
            done: None,
            digest: None,
            differs_from: None,
        }
    }
}
