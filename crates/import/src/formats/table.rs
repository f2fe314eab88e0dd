//! A table that maps line patterns to their meanings. `docs/test-your-system/logs.md` describes the
//! file format.

use kvorum_trace::SymptomKind;
use kvorum_trace::format::Role;

use super::pattern::{Line, Pattern, PatternMatch, Placeholder};
use crate::{lines, timestamp};

/// What a matching line says. The manual describes each variant under its keyword.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Meaning {
    Becomes(Role),
    State,
    Asks,
    Polls,
    Quorum,
    Grants,
    Refuses,
    GotVote,
    GotRefusal,
    Appends,
    Start,
    Stop,
    Adds,
    Removes,
    Mentions,
    Symptom(SymptomKind),
    Show,
    Run,
    Failed,
}

/// Each keyword that can begin a row, its meaning, and the placeholders that its pattern needs.
const KEYWORDS: [(&str, Meaning, &[Placeholder]); 21] = [
    ("follower", Meaning::Becomes(Role::Follower), &[]),
    ("pre-candidate", Meaning::Becomes(Role::PreCandidate), &[]),
    ("candidate", Meaning::Becomes(Role::Candidate), &[]),
    ("leader", Meaning::Becomes(Role::Leader), &[]),
    ("state", Meaning::State, &[]),
    ("asks", Meaning::Asks, &[Placeholder::Peer, Placeholder::Term]),
    ("polls", Meaning::Polls, &[Placeholder::Peer]),
    ("quorum", Meaning::Quorum, &[Placeholder::Count]),
    ("grants", Meaning::Grants, &[Placeholder::Peer, Placeholder::Term]),
    ("refuses", Meaning::Refuses, &[Placeholder::Peer, Placeholder::Term]),
    ("got-vote", Meaning::GotVote, &[Placeholder::Peer]),
    ("got-refusal", Meaning::GotRefusal, &[Placeholder::Peer]),
    ("appends", Meaning::Appends, &[Placeholder::Peer]),
    ("start", Meaning::Start, &[]),
    ("stop", Meaning::Stop, &[]),
    ("adds", Meaning::Adds, &[Placeholder::Peer]),
    ("removes", Meaning::Removes, &[Placeholder::Peer]),
    ("mentions", Meaning::Mentions, &[Placeholder::Peer]),
    ("show", Meaning::Show, &[]),
    ("run", Meaning::Run, &[]),
    ("failed", Meaning::Failed, &[]),
];

/// Returns [`KEYWORDS`], followed by a keyword for each symptom that a pattern can mark. The other
/// symptoms are derived, for example from `stop`, from `{leader}`, or from a fatal line.
fn keywords() -> impl Iterator<Item = (&'static str, Meaning, &'static [Placeholder])> {
    use SymptomKind::*;
    const DERIVED: [SymptomKind; 8] =
        [AddedPeer, Candidacy, Crash, LostEntries, NewLeader, Stop, UnclearWriter, Vote];

    let symptoms = SymptomKind::all().filter(|kind| !DERIVED.contains(kind));
    KEYWORDS.into_iter().chain(symptoms.map(|kind| (kind.name(), Meaning::Symptom(kind), &[][..])))
}

/// Every row is tried on every line, so the size of a table is limited.
const MAX_ROWS: usize = 200;

#[derive(Clone, Debug, Default)]
pub struct Patterns {
    rows: Vec<(Meaning, Pattern)>,
    /// If lines begin with a numeric timestamp: its unit in microseconds.
    unit: Option<f64>,
}

impl Patterns {
    /// Parses a patterns file. An error in a row begins with its line number: `line 3: ...`.
    pub fn parse(text: &str) -> Result<Self, String> {
        let mut table = Self::default();
        for row in lines::lines(0, text) {
            table.add_row(row.text).map_err(|why| format!("line {}: {why}", row.line))?;
        }
        if table.rows.is_empty() {
            Err("this file contains no patterns".to_string())
        } else {
            Ok(table)
        }
    }

    /// Parses one row, which is either a keyword and its pattern, or `clock` and its unit.
    fn add_row(&mut self, row: &str) -> Result<(), String> {
        let (keyword, rest) = row.split_once(char::is_whitespace).unwrap_or((row, ""));
        if keyword.eq_ignore_ascii_case("clock") {
            let error = "`clock` needs a unit such as 1s, 1ms, 100us, or 1ns";
            self.unit = Some(parse_unit(rest.trim()).ok_or(error)?);
            return Ok(());
        }

        let known = keywords().find(|(name, ..)| name.eq_ignore_ascii_case(keyword));
        let Some((keyword, meaning, required)) = known else {
            let keyword = lines::printable(keyword);
            let all = keywords().map(|(name, ..)| name).collect::<Vec<_>>().join(", ");
            return Err(format!(
                "`{keyword}` is not a keyword. A row must begin with {all}, or clock"
            ));
        };

        let pattern = Pattern::parse(rest)?;
        if let Some(placeholder) = required.iter().find(|placeholder| !pattern.has(**placeholder)) {
            return Err(format!(
                "a pattern for `{keyword}` must include {{{}}}",
                placeholder.name()
            ));
        }
        if self.rows.len() == MAX_ROWS {
            return Err(format!("a file can contain at most {MAX_ROWS} patterns"));
        }
        self.rows.push((meaning, pattern));
        Ok(())
    }

    /// Returns the meaning and the match of the first row that matches a line.
    pub(super) fn find<'a>(&self, line: &'a Line) -> Option<(Meaning, PatternMatch<'a>)> {
        self.rows.iter().find_map(|(meaning, pattern)| Some((*meaning, pattern.find(line)?)))
    }

    /// Whether any pattern has `{node}`. If none does, a node is named after its host or file.
    pub(super) fn has_node_placeholder(&self) -> bool {
        self.rows.iter().any(|(_, pattern)| pattern.has(Placeholder::Node))
    }

    /// Returns a line's time in microseconds. This comes from the counter at the start of the line
    /// if the table has a `clock` row, and otherwise from an ordinary timestamp.
    pub(super) fn time(&self, line: &Line) -> Option<u64> {
        let from_counter = || {
            let first = line.text.split(' ').next()?.trim_matches(['[', ']', ':']);
            timestamp::to_micros(first.parse().ok()?, self.unit?)
        };
        from_counter().or_else(|| timestamp::from_line(&line.text))
    }
}

/// Parses a unit such as `100us` to microseconds.
fn parse_unit(text: &str) -> Option<f64> {
    let (count, unit) = text.split_at(text.find(|c: char| !c.is_ascii_digit())?);
    let units = [("s", 1e6), ("ms", 1e3), ("us", 1.0), ("µs", 1.0), ("ns", 1e-3)];
    let (_, micros) = units.into_iter().find(|(name, _)| *name == unit.trim())?;
    let count: u32 = if count.is_empty() { 1 } else { count.parse().ok()? };
    (count > 0).then(|| f64::from(count) * micros)
}
