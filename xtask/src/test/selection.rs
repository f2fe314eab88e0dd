//! Which steps and tests the words behind `cargo xtask test` choose.
//!
//! A word that is the name of a step or of a test target chooses it. Any other word is a filter for cargo: it narrows the choice
//! to the tests whose names contain it.

use std::collections::BTreeMap;

use anyhow::{Result, bail};

use super::step::Step;
use super::targets::Target;

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Selection {
    /// A step that is missing does not run.
    pub(crate) steps: BTreeMap<Step, Part>,
    pub(crate) filters: Vec<String>,
}

/// The targets that a step runs.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Part {
    All,
    Only(Vec<Target>),
}

impl Selection {
    /// No word chooses everything; filters alone apply to every step that has tests.
    pub(crate) fn new(words: &[String], targets: &[Target]) -> Result<Self> {
        let (mut steps, mut filters) = (BTreeMap::new(), Vec::new());
        for word in words {
            let is_named = |step: &Step| step.name() == word || step.alias() == Some(word);
            let mut named = targets.iter().filter(|target| target.name == *word).peekable();
            if let Some(step) = Step::ALL.into_iter().find(is_named) {
                steps.insert(step, Part::All);
            } else if named.peek().is_some() {
                for target in named {
                    let Some(step) = target.step else { bail!("`{word}` has no tests.") };
                    if let Part::Only(only) = steps.entry(step).or_insert(Part::Only(Vec::new())) {
                        only.push(target.clone());
                    }
                }
            } else if word.chars().all(|c| c.is_alphanumeric() || "_:".contains(c)) {
                filters.push(word.clone());
            } else {
                bail!("No step and no test has `{word}` in its name. The steps:\n{}", list());
            }
        }
        if steps.is_empty() {
            let has_tests = |step: &Step| targets.iter().any(|target| target.step == Some(*step));
            let all = Step::ALL.into_iter().filter(|step| filters.is_empty() || has_tests(step));
            steps = all.map(|step| (step, Part::All)).collect();
        }
        Ok(Self { steps, filters })
    }
}

/// The steps by their names, one a line.
pub(crate) fn list() -> String {
    let lines = Step::ALL.map(|step| format!("  {:<8} {}", step.name(), step.about()));
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test::targets::Kind;

    /// The steps or targets that the words choose among a few targets, and then the filters in quotes.
    fn chosen(words: &[&str]) -> Result<Vec<String>> {
        let targets = [
            ("library", Some(Step::Native)),
            ("cli", Some(Step::Native)),
            ("e2e", Some(Step::EndToEnd)),
            ("measure", None),
        ];
        let targets = targets.map(|(name, step)| Target::new(name, Kind::Tests, step));
        let words: Vec<_> = words.iter().map(ToString::to_string).collect();
        let Selection { steps, filters } = Selection::new(&words, &targets)?;
        let mut lines = Vec::new();
        for (step, part) in steps {
            match part {
                Part::All => lines.push(step.name().to_owned()),
                Part::Only(targets) => lines.extend(targets.into_iter().map(|target| target.name)),
            }
        }
        lines.extend(filters.iter().map(|filter| format!("'{filter}'")));
        Ok(lines)
    }

    #[test]
    fn a_word_chooses_steps_targets_and_tests() {
        assert_eq!(chosen(&[]).unwrap(), Step::ALL.map(Step::name));
        assert_eq!(chosen(&["fmt"]).unwrap(), ["fmt"]);
        assert_eq!(chosen(&["trunk"]).unwrap(), ["bundle"]);
        assert_eq!(chosen(&["cli"]).unwrap(), ["cli"]);
        assert_eq!(chosen(&["cli", "native"]).unwrap(), ["native"]);
        assert_eq!(chosen(&["partition"]).unwrap(), ["native", "e2e", "'partition'"]);
        assert_eq!(chosen(&["e2e", "deny", "faults::"]).unwrap(), ["deny", "e2e", "'faults::'"]);
    }

    #[test]
    fn a_word_that_fits_nothing_is_an_error_that_lists_the_steps() {
        let error = chosen(&["fmt", "no-sense"]).unwrap_err().to_string();
        assert!(error.starts_with("No step and no test has `no-sense` in its name."), "{error}");
        for step in Step::ALL {
            assert!(error.contains(&format!("\n  {} ", step.name())), "{error}");
        }
        assert!(chosen(&["measure"]).is_err());
    }
}
