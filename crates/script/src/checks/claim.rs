//! Claims, which are the expectations that lessons check. A claim may use the `leader` alias, which
//! is resolved again for each check.

use std::fmt;

use kvorum_sim::check::Run;
use kvorum_sim::cluster::Answer;

use super::expect::{UnmetExpectation, unmet};
use crate::syntax::Command;
use crate::syntax::error::Mistake;
use crate::syntax::parse::parse_command;

const EXPECT_PREFIX: &str = "expect ";
const RIGHT: &str = "right";
const WRONG: &str = "wrong";

/// A statement that's either true or false at any given moment in a run. It's written like the text
/// after `expect` in a script, such as `term 1 on leader`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Claim {
    text: String,
    /// The parsed `expect` command, or `None` for a [fixed](Self::fixed) claim.
    command: Option<Command>,
}

impl Claim {
    /// Creates a claim that doesn't depend on the run, for a quiz answer that a teacher has marked
    /// as `right` or `wrong`.
    pub fn fixed(is_true: bool) -> Self {
        Self { text: if is_true { RIGHT } else { WRONG }.to_string(), command: None }
    }

    /// Returns whether a [fixed](Self::fixed) claim is true, or `None` for any other claim.
    pub fn fixed_truth(&self) -> Option<bool> {
        self.command.is_none().then(|| self.text == RIGHT)
    }

    /// The `expect` command that checks the claim, or `None` for a [fixed](Self::fixed) claim.
    pub fn command(&self) -> Option<&Command> {
        self.command.as_ref()
    }

    /// Parses the text after `expect`. An error's column is counted from the claim's first word.
    pub fn parse(text: &str) -> Result<Self, Mistake> {
        // The claim's author didn't write the prefix, so errors must not count it or suggest it.
        let without_prefix = |mistake: Mistake| Mistake {
            column: mistake.column.saturating_sub(EXPECT_PREFIX.len()).max(1),
            meant: mistake.meant.map(|meant| meant.trim_start_matches(EXPECT_PREFIX).to_string()),
            ..mistake
        };

        let text = text.trim();
        let command = parse_command(&format!("{EXPECT_PREFIX}{text}")).map_err(without_prefix)?;
        let command = command.ok_or_else(|| Mistake {
            line: 1,
            column: 1,
            expected: "an expectation such as `leader n1`".to_string(),
            found: String::new(),
            meant: None,
            reason: None,
        })?;
        Ok(Self { text: text.to_string(), command: Some(command) })
    }

    /// Checks the claim against the run's current state. `answer` is the response that
    /// `expect answer` refers to. The error describes the actual state.
    pub fn check(&self, run: &mut Run, answer: Option<&Answer>) -> Result<(), UnmetExpectation> {
        let resolved;
        let command = match &self.command {
            None if self.text == RIGHT => return Ok(()),
            None => return unmet("this answer is marked as incorrect"),
            Some(Command::Unresolved(unresolved)) => {
                resolved = unresolved
                    .resolve(run.cluster())
                    .map_err(|error| UnmetExpectation(error.to_string()))?;
                &resolved
            }
            Some(command) => command,
        };

        match command {
            Command::Expect(expect) => expect.check(run, answer),
            // This can't happen, because the parsed line starts with `expect`.
            _ => Ok(()),
        }
    }
}

/// Writes the claim's text, without `expect`.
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
    use crate::AliasError;

    #[test]
    fn the_leader_alias_is_resolved_each_time_a_claim_is_checked() {
        let mut run = Run::new(ClusterConfig { nodes: 3, seed: 1 });
        let claim = Claim::parse("term 1 on leader").unwrap();

        let error = claim.check(&mut run, None).unwrap_err();
        assert_eq!(error.to_string(), AliasError::Leads.to_string());

        // The same claim holds once n2 has been elected.
        run.apply(&Action::Timeout(NodeId(2))).unwrap();
        while run.cluster().leader().is_none() {
            run.step();
        }
        assert_eq!(claim.check(&mut run, None), Ok(()));
    }

    #[test]
    fn a_parse_error_counts_columns_from_the_start_of_the_claim() {
        let mistake = Claim::parse("leader 2").unwrap_err();

        assert_eq!(mistake.column, 8);
        assert_eq!(mistake.meant.as_deref(), Some("leader n2"));
    }

    #[test]
    fn an_empty_claim_is_rejected() {
        assert!(Claim::parse("").is_err());
    }
}
