//! Reads `content/programs/mistakes.json`: deliberate mistakes, each a small edit of
//! `content/programs/raft.js`.

use kvorum_sim::check::WrongStep;
use serde_json::Value;

pub(crate) const RAFT: &str = include_str!("../../../../../content/programs/raft.js");

pub(crate) struct Mistake {
    pub(crate) name: String,
    /// The program with the mistake.
    pub(crate) program: String,
    /// The seed of a short trial that breaks a property.
    pub(crate) seed: u64,
    /// The start of the line that the report must blame, or of its caller.
    line: String,
    /// A part of the expected report.
    said: String,
}

impl Mistake {
    pub(crate) fn all() -> Vec<Self> {
        let rows: Vec<Value> =
            serde_json::from_str(include_str!("../../../../../content/programs/mistakes.json"))
                .expect("a list");
        rows.iter().map(Self::read).collect()
    }

    fn read(row: &Value) -> Self {
        let text = |field: &str| row[field].as_str().expect(field).to_owned();
        assert_eq!(RAFT.matches(&text("from")).count(), 1, "{row}");
        let program = RAFT.replace(&text("from"), &text("to"));
        let seed = row["seed"].as_u64().expect("seed");
        Self { name: text("name"), program, seed, line: text("line"), said: text("said") }
    }

    pub(crate) fn is_named_by(&self, step: Option<&WrongStep>) -> bool {
        step.is_some_and(|step| {
            let mut lines = step.lines.iter().take(2);
            step.what.contains(&self.said) && lines.any(|(_, line)| line.starts_with(&self.line))
        })
    }
}
