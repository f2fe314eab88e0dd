//! An expectation in a lesson. It may say `leader`, which is resolved each time it is checked.

use std::fmt;

use kvorum_sim::check::Run;
use kvorum_sim::cluster::Answer;

use super::expect::{UnmetExpectation, unmet};
use crate::syntax::Command;
use crate::syntax::error::Mistake;
use crate::syntax::parse::parse_command;

const EXPECT: &str = "expect ";
const RIGHT: &str = "right";
const WRONG: &str = "wrong";

/// A statement that may be true or false at an instant: the words that follow `expect` in a script.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Claim {
    text: String,
    /// `None` if its truth is [fixed](Self::fixed).
    command: Option<Command>,
}

impl Claim {
    /// A claim that is true or false in every run: a teacher has marked an answer as `right` or
    /// `wrong`.
    pub fn fixed(is_true: bool) -> Self {
        Self { text: if is_true { RIGHT } else { WRONG }.to_string(), command: None }
    }

    /// Its truth, if that is [fixed](Self::fixed).
    pub fn fixed_truth(&self) -> Option<bool> {
        self.command.is_none().then(|| self.text == RIGHT)
    }

    /// Parses the words after `expect`. An error's column is counted from the beginning of `text`.
    pub fn parse(text: &str) -> Result<Self, Mistake> {
        let moved = |mistake: Mistake| Mistake {
            column: mistake.column.saturating_sub(EXPECT.len()).max(1),
            meant: mistake.meant.map(|meant| meant.trim_start_matches(EXPECT).to_string()),
            ..mistake
        };
        let text = text.trim();
        let command = parse_command(&format!("{EXPECT}{text}")).map_err(moved)?;
        let command = command.ok_or_else(|| Mistake {
            line: 1,
            column: 1,
            expected: "an expectation such as `leader n1`".to_string(),
            found: String::new(),
            meant: None,
        })?;
        Ok(Self { text: text.to_string(), command: Some(command) })
    }

    /// Checks the claim in a run; `answer` is the answer to the last request. The error describes
    /// the actual state.
    pub fn check(&self, run: &mut Run, answer: Option<&Answer>) -> Result<(), UnmetExpectation> {
        let resolved;
        let command = match &self.command {
            None if self.text == RIGHT => return Ok(()),
            None => return unmet("this answer is marked as incorrect"),
            Some(Command::Unresolved(unresolved)) => {
                let known = unresolved.resolve(run.cluster());
                resolved = known.map_err(|error| UnmetExpectation(error.to_string()))?;
                &resolved
            }
            Some(command) => command,
        };
        match command {
            Command::Expect(expect) => expect.check(run, answer),
            // Unreachable: the line begins with `expect`.
            _ => Ok(()),
        }
    }
}

/// As it is written after `expect`.
impl fmt::Display for Claim {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

#[cfg(test)]
mod tests {
    use kvorum_raft::NodeId;
    use kvorum_sim::cluster::{Action, ClusterConfig};

    use super::*;

    #[test]
    fn a_claim_names_whoever_leads_when_it_is_asked() {
        let mut run = Run::new(ClusterConfig { nodes: 3, seed: 1 });
        let claim = Claim::parse("term 1 on leader").unwrap();
        let error = claim.check(&mut run, None).unwrap_err();
        assert!(error.to_string().contains("there is no leader"), "{error}");
        run.apply(&Action::Timeout(NodeId(2))).unwrap();
        while run.cluster().leader().is_none() {
            run.step();
        }
        assert_eq!(claim.check(&mut run, None), Ok(()));
    }

    #[test]
    fn a_mistake_is_counted_from_the_claims_first_word() {
        let mistake = Claim::parse("leader 2").unwrap_err();
        assert_eq!((mistake.column, mistake.meant.as_deref()), (8, Some("leader n2")));
        assert!(Claim::parse("").is_err());
    }
}
