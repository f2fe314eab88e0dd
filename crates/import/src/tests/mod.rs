//! Reading the logs and traces of other systems. A healthy cluster must never get a violation.
//!
//! The sample logs are in `tests/library/readers/samples`, because the manual gives users that
//! path.

mod copies;
mod crashes;
mod deposed;
mod etcd;
mod excerpts;
mod groups;
mod hashicorp;
mod knowledge;
mod last_lines;
mod leader_changes;
mod lone_candidate;
mod outages;
mod patterns;
mod raft_trace;
mod real;
mod simple;
mod trace_files;
mod whole_seconds;
mod writers;

use kvorum_playground::ViewSource;
use kvorum_trace::{Cluster, LeaderChange, LeaderHistory, Observation};

use crate::{Import, ImportError, LogFile, Options, import_with_omissions};

const NONE: [&str; 0] = [];

const MANUAL_PAGE: &str = include_str!("../../../../docs/test-your-system/logs.md");

/// Returns the code blocks in `language` from the manual's page about logs.
fn manual_code_blocks(language: &str) -> Vec<&'static str> {
    let all = MANUAL_PAGE.split("```").skip(1).step_by(2);
    all.filter_map(|block| block.strip_prefix(language)?.strip_prefix('\n')).collect()
}

fn count_checked(observation: &Observation) -> usize {
    observation.checks().iter().filter(|check| check.has_evidence()).count()
}

/// Loads a short sample log with invented names.
fn excerpt(name: &str) -> String {
    let folder =
        concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/library/readers/samples/excerpts");
    std::fs::read_to_string(format!("{folder}/{name}")).expect("an excerpt")
}

fn without_lines_containing(log: &str, words: &str) -> String {
    log.lines().filter(|line| !line.contains(words)).collect::<Vec<_>>().join("\n")
}

/// Imports `texts` as the files `1.log`, `2.log`, and so on, and replays the events.
fn try_import(texts: &[impl AsRef<str>], options: &Options) -> Result<ReplayedImport, ImportError> {
    let names: Vec<_> = (1..=texts.len()).map(|number| format!("{number}.log")).collect();
    let files = names.iter().zip(texts).map(|(name, text)| LogFile { name, text: text.as_ref() });
    let (import, _) = import_with_omissions(&files.collect::<Vec<_>>(), options)?;
    let mut cluster = Cluster::default();
    let mut event_log = Vec::new();
    for event in &import.events {
        assert!(event.at >= cluster.now(), "time goes back: {event:?}");
        cluster.apply(event);
        event_log.extend(cluster.facts().iter().map(|fact| fact.what.to_string()));
    }
    Ok(ReplayedImport { import, cluster, event_log })
}

fn import_logs(texts: &[impl AsRef<str>]) -> ReplayedImport {
    try_import(texts, &Options::default()).expect("the files are read")
}

fn import_run(texts: &[impl AsRef<str>], run: usize) -> ReplayedImport {
    try_import(texts, &Options { run: Some(run), ..Options::default() }).expect("the run exists")
}

/// Builds an etcd 3.3 log from lines that start with their time. Nodes with IDs such as `a1` and
/// `b2` become n1 and n2.
fn etcd_log(lines: &[&str]) -> String {
    lines.iter().map(|line| format!("2025-03-01 {}\n", line.replacen(' ', " I | ", 1))).collect()
}

/// Builds a hashicorp/raft log with one line per second.
fn hashicorp_log(lines: &[&str]) -> String {
    hashicorp_log_from("raft", lines)
}

fn hashicorp_log_from(logger: &str, lines: &[&str]) -> String {
    let line = |(second, line)| format!("2025/03/01 10:00:{second:02} [INFO] {logger}: {line}\n");
    (0..).zip(lines).map(line).collect()
}

/// An import whose events have all been applied to a cluster.
struct ReplayedImport {
    import: Import,
    cluster: Cluster,
    event_log: Vec<String>,
}

impl ReplayedImport {
    /// Returns each node's final role and term, as in `n1 leader 3, n2 follower 3`.
    fn states(&self) -> String {
        let states =
            self.cluster.states().map(|(node, role, term)| format!("{node} {role} {term}"));
        states.collect::<Vec<_>>().join(", ")
    }

    fn names(&self) -> Vec<&str> {
        self.import.nodes.iter().map(|(_, name)| name.as_str()).collect()
    }

    /// The terms that got a leader, each with the leader's own name.
    fn elections(&self) -> Vec<(u64, &str)> {
        let election = |sentence: &String| {
            let (node, rest) = sentence.split_once(" becomes leader of term ")?;
            let term = rest.split(['.', ' ']).next()?.parse().ok()?;
            let (_, name) =
                self.import.nodes.iter().find(|(number, _)| format!("n{number}") == node)?;
            Some((term, name.as_str()))
        };
        self.event_log.iter().filter_map(election).collect()
    }

    /// Returns the index of the first sentence in the event log that contains `words`.
    #[track_caller]
    fn position_of(&self, words: &str) -> usize {
        let place = self.event_log.iter().position(|sentence| sentence.contains(words));
        place.unwrap_or_else(|| panic!("`{words}` is not in {:#?}", self.event_log))
    }

    #[track_caller]
    fn assert_logged(&self, words: &str) {
        self.position_of(words);
    }

    fn history(&self) -> LeaderHistory {
        LeaderHistory::of(&self.observation())
    }

    /// Describes each leader change, with the node and kind of each cause and what remains unknown.
    fn changes(&self) -> Vec<String> {
        let describe = |change: &LeaderChange| {
            let causes: Vec<_> = change
                .causes
                .iter()
                .map(|clue| format!("{} {}", clue.node, clue.kind_name()))
                .collect();
            let mut details = Vec::new();
            if !causes.is_empty() {
                details.push(format!("Causes: {}", causes.join(", ")));
            }
            details.extend(change.open_question().map(|question| format!("Unknown: {question}")));
            format!("{change} {}", details.join(". "))
        };
        self.history().changes.iter().map(describe).collect()
    }

    /// Describes each phase of each node, with the kinds of its symptoms.
    fn phases(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        for (node, phases) in self.history().phases {
            for phase in phases {
                let kinds: Vec<_> = phase.clues.iter().map(|clue| clue.kind_name()).collect();
                let label = if kinds.is_empty() { "" } else { " Symptoms: " };
                sentences.push(format!("{node} {phase}{label}{}", kinds.join(", ")));
            }
        }
        sentences
    }

    /// The time from the first event to the last.
    fn duration_millis(&self) -> u64 {
        self.cluster.now().as_millis()
    }

    /// Returns the notes about the import, one on each line.
    fn notes(&self) -> String {
        self.import.notes.join("\n")
    }

    /// Opens the trace as the app would, and seeks to its end.
    fn observation(&self) -> Observation {
        Observation::of_events(self.import.events.clone()).expect("events").at_end()
    }

    #[track_caller]
    fn assert_note(&self, words: &str) {
        let notes = &self.import.notes;
        assert!(notes.iter().any(|note| note.contains(words)), "`{words}` is not in {notes:#?}");
    }

    #[track_caller]
    fn assert_no_violations(&self) {
        assert_eq!(self.cluster.broken(), NONE, "{:#?}", self.event_log);
    }
}
