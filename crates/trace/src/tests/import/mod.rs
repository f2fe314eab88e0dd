//! Reading the logs and traces of other systems. A healthy cluster must never get a violation.
//!
//! The sample logs are in `tests/library/readers/samples`, because the manual gives users that path.

mod copies;
mod crashes;
mod deposed;
mod etcd;
mod excerpts;
mod groups;
mod hashicorp;
mod knowledge;
mod leader_changes;
mod outages;
mod patterns;
mod raft_trace;
mod real;
mod simple;
mod writers;

use crate::import::{Import, ImportError, LogFile, Options, import};
use crate::{Cluster, Observation};

const DOCUMENT: &str = include_str!("../../../../../docs/test-your-system/logs.md");

/// The code blocks of the document in a language.
fn blocks(language: &str) -> Vec<&'static str> {
    let all = DOCUMENT.split("```").skip(1).step_by(2);
    all.filter_map(|block| block.strip_prefix(language)?.strip_prefix('\n')).collect()
}

/// A short log with invented names.
fn excerpt(name: &str) -> String {
    let folder =
        concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/library/readers/samples/excerpts");
    std::fs::read_to_string(format!("{folder}/{name}")).expect("an excerpt")
}

/// Reads texts as the files `1.log`, `2.log` and so on.
fn try_with(texts: &[impl AsRef<str>], options: &Options) -> Result<PlayedImport, ImportError> {
    let names: Vec<_> = (1..=texts.len()).map(|number| format!("{number}.log")).collect();
    let files = names.iter().zip(texts).map(|(name, text)| LogFile { name, text: text.as_ref() });
    let import = import(&files.collect::<Vec<_>>(), options)?;
    let (mut cluster, mut told) = (Cluster::default(), Vec::new());
    for event in &import.events {
        assert!(event.at >= cluster.now(), "time goes back: {event:?}");
        cluster.apply(event);
        told.extend(cluster.facts().iter().map(|fact| fact.what.to_string()));
    }
    Ok(PlayedImport { import, cluster, told })
}

fn read(texts: &[impl AsRef<str>]) -> PlayedImport {
    try_with(texts, &Options::default()).expect("the files are read")
}

/// An import, played to its end.
struct PlayedImport {
    import: Import,
    cluster: Cluster,
    /// The sentences of the event log.
    told: Vec<String>,
}

impl PlayedImport {
    /// `n1 leader 3, n2 follower 3`.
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
            let (_, name) = self.import.nodes.iter().find(|it| format!("n{}", it.0) == node)?;
            Some((term, name.as_str()))
        };
        self.told.iter().filter_map(election).collect()
    }

    /// The index of the first sentence with these words.
    #[track_caller]
    fn place(&self, words: &str) -> usize {
        let place = self.told.iter().position(|sentence| sentence.contains(words));
        place.unwrap_or_else(|| panic!("`{words}` is not in {:#?}", self.told))
    }

    /// The trace as the page has it at its end.
    fn opened(&self) -> Observation {
        Observation::of_events(self.import.events.clone()).expect("events").at_end()
    }

    #[track_caller]
    fn assert_note(&self, words: &str) {
        let notes = &self.import.notes;
        assert!(notes.iter().any(|note| note.contains(words)), "`{words}` is not in {notes:#?}");
    }

    #[track_caller]
    fn assert_sound(&self) {
        assert_eq!(self.cluster.broken(), [""; 0], "{:#?}", self.told);
    }
}
