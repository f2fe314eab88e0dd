//! The scripts of `content/incidents/`, as the tests of every engine read them.
//!
//! A script begins with its title, and with fields such as `# Rule: no-op`; `docs/dev/recipes.md`
//! lists them. Which engines play it follows from its commands.

pub mod real;

use std::fs;
use std::path::{Path, PathBuf};

use kvorum_raft::Rule;
use kvorum_script::{Command, Condition, Expect, Failure, Runner, Wait, parse_script};
use kvorum_sim::cluster::{Action, Consistency, Operation};
use kvorum_trace::format::System;

/// A public failure of a system that uses Raft.
#[derive(Debug)]
pub struct Incident {
    pub path: PathBuf,
    pub text: String,
}

/// The folder of the repository.
pub fn root() -> &'static Path {
    let mut folders = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors();
    folders
        .find(|folder| folder.join("content/incidents").is_dir())
        .expect("the folder `incidents`")
}

impl Incident {
    /// All of them, by name.
    pub fn all() -> Vec<Self> {
        let paths = test_support::folder::entries(root().join("content/incidents"));
        let read = |path: PathBuf| Self { text: fs::read_to_string(&path).expect("a text"), path };
        paths.into_iter().map(read).collect()
    }

    pub fn name(&self) -> &str {
        self.path.file_stem().and_then(|name| name.to_str()).expect("a name")
    }

    pub fn title(&self) -> &str {
        self.line(1).trim_start_matches("# ")
    }

    pub fn line(&self, number: usize) -> &str {
        self.text.lines().nth(number - 1).expect("a line of the script")
    }

    /// A field of the script's header. Indented comments continue it.
    pub fn field(&self, name: &str) -> Option<String> {
        let (_, rest) = self.text.split_once(&format!("\n# {name}: "))?;
        let more = rest.lines().skip(1).map_while(|line| line.strip_prefix("#   "));
        Some(rest.lines().take(1).chain(more).collect::<Vec<_>>().join(" "))
    }

    /// The rules that guard against it, each of them alone; none if only a practice does.
    pub fn rules(&self) -> Vec<Rule> {
        let Some(names) = self.field("Rule") else { return Vec::new() };
        let rule = |name| Rule::named(name).unwrap_or_else(|| panic!("`{name}` is no rule"));
        names.split(", ").map(rule).collect()
    }

    /// Plays it on our Raft without these rules. Returns the run, and the line at which it stopped,
    /// if any.
    pub fn play_without(&self, rules: &[Rule]) -> (Runner, Option<usize>) {
        let mut lines: Vec<String> = self.text.lines().map(str::to_string).collect();
        let cluster = lines.iter().position(|line| line.starts_with("cluster "));
        let after = cluster.expect("a line `cluster`") + 1;
        lines.splice(after..after, rules.iter().map(|rule| format!("rule {rule} off")));
        let mut runner = Runner::default();
        let stop = runner.run_script(&lines.join("\n")).err();
        (runner, stop.map(|failure| self.unmet_line(&failure) - rules.len()))
    }

    /// The line of an expectation that was not met. Any other failure is a mistake in the script.
    pub fn unmet_line(&self, failure: &Failure) -> usize {
        match failure {
            Failure::Unmet { line, .. } | Failure::Waited { line, .. } => *line,
            _ => panic!("{}: {failure}", self.name()),
        }
    }

    /// The line at which it goes wrong on our Raft without its rules.
    pub fn wrong_line(&self) -> Option<usize> {
        self.play_without(&self.rules()).1
    }

    /// Its commands; those of a `repeat` once.
    fn commands(&self) -> Vec<Command> {
        let commands = parse_script(&self.text);
        let commands = commands.unwrap_or_else(|why| panic!("{}: {why}", self.name()));
        let inner = |(_, command)| match command {
            Command::Repeat(repeat) => repeat.commands,
            command => vec![command],
        };
        commands.into_iter().flat_map(inner).collect()
    }

    /// Whether it relies on the random numbers of one simulated run.
    pub fn has_seed(&self) -> bool {
        self.text.lines().any(|line| line.starts_with("cluster ") && line.contains(" seed "))
    }
}

/// The engines that play incidents, besides our Raft.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Engine {
    /// `content/programs/raft.js`
    JavaScript,
    /// `content/programs/nodes/raft.py`
    Python,
    Etcd,
}

impl Engine {
    pub const ALL: [Self; 3] = [Self::JavaScript, Self::Python, Self::Etcd];

    /// Whether it supports all commands of the script.
    pub fn plays(self, incident: &Incident) -> bool {
        let commands = incident.commands();
        let can = |system: System| {
            !incident.has_seed() && commands.iter().all(|it| system.check_command(it).is_ok())
        };
        let wipes =
            |command: &Command| actions(command).iter().any(|it| matches!(it, Action::Wipe(_)));
        match self {
            Self::JavaScript => !commands.iter().any(needs_our_raft),
            Self::Python => can(System::Program),
            // A wiped member can't start again.
            Self::Etcd => can(System::Etcd) && !commands.iter().any(wipes),
        }
    }

    /// The rules that it lacks, without any substitute.
    pub fn lacks(self) -> &'static [Rule] {
        match self {
            Self::JavaScript | Self::Python => {
                &[Rule::PreVote, Rule::LeaderStickiness, Rule::CheckQuorum]
            }
            // Before version 3.5.
            Self::Etcd => &[Rule::PreVote],
        }
    }

    /// Whether it lacks every rule that guards against the incident, which may then happen to it.
    pub fn is_exposed_to(self, incident: &Incident) -> bool {
        let rules = incident.rules();
        !rules.is_empty() && rules.iter().all(|rule| self.lacks().contains(rule))
    }
}

fn actions(command: &Command) -> &[Action] {
    match command {
        Command::Act { action, .. } => std::slice::from_ref(action),
        Command::Together(actions) => actions,
        _ => &[],
    }
}

/// A program in the simulated world has no members, transfers, snapshots or weaker reads, and shows
/// no store. It doesn't have the faults of an earlier behavior either.
fn needs_our_raft(command: &Command) -> bool {
    let is_ours = |action: &Action| match action {
        Action::Request { operation: Operation::Read { consistency, .. }, .. } => {
            *consistency != Consistency::Linearizable
        }
        Action::Request { operation, .. } => matches!(operation, Operation::Change(_)),
        Action::Transfer(_) | Action::Snapshot(_) => true,
        _ => action.asker().is_some(),
    };
    match command {
        Command::Cluster(_, Some(_))
        | Command::Wait(Wait::Until { condition: Condition::Agree, .. }) => true,
        Command::Wait(Wait::Until { condition: Condition::Met(expect), .. })
        | Command::Expect(expect) => matches!(expect, Expect::Value { .. } | Expect::Agree(_)),
        _ => actions(command).iter().any(is_ours),
    }
}
