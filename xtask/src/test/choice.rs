//! Selects steps and tests by the arguments of `cargo xtask test`.

use std::collections::BTreeMap;

use anyhow::{Result, bail};

use super::step::Step;
use super::targets::Target;

/// The part of each step to run. Steps that are not in the map are skipped.
pub(crate) type Choice = BTreeMap<Step, Part>;

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Part {
    All,
    Some {
        /// The targets of which every test is run.
        whole: Vec<Target>,
        /// The targets of which those tests are run whose names contain one of the words.
        partly: Vec<Target>,
    },
}

impl Part {
    /// Whether it chooses tests of this target by name.
    pub(crate) fn names(&self, target: &str) -> bool {
        let Self::Some { whole, partly } = self else { return false };
        whole.iter().chain(partly).any(|it| it.name == target)
    }
}

pub(crate) fn everything() -> Choice {
    Step::ALL.into_iter().map(|step| (step, Part::All)).collect()
}

/// Selects the steps, targets and tests whose names contain one of the words. `targets` pairs each target with its
/// tests' names.
///
/// Fails if a word matches nothing.
pub(crate) fn of(words: &[String], targets: &[(Target, Vec<String>)]) -> Result<Choice> {
    let mut choice = Choice::new();
    let mut idle: Vec<&String> = words.iter().collect();
    let mut fits = |name: &str| {
        idle.retain(|word| !name.contains(word.as_str()));
        words.iter().any(|word| name.contains(word.as_str()))
    };
    let is_named = |step: &Step| fits(step.name()) | step.alias().is_some_and(&mut fits);
    for step in Step::ALL.into_iter().filter(is_named) {
        choice.insert(step, Part::All);
    }
    for (target, tests) in targets {
        let Some(step) = target.step else { continue };
        let is_whole = fits(&target.name);
        let has_some = tests.iter().filter(|test| fits(test)).count() > 0;
        if !is_whole && !has_some {
            continue;
        }
        let none = || Part::Some { whole: Vec::new(), partly: Vec::new() };
        if let Part::Some { whole, partly } = choice.entry(step).or_insert_with(none) {
            if is_whole { whole } else { partly }.push(target.clone());
        }
    }
    if !idle.is_empty() {
        let idle: Vec<_> = idle.iter().map(|word| format!("`{word}`")).collect();
        bail!("No step and no test has {} in its name. The steps:\n{}", idle.join(" or "), steps());
    }
    Ok(choice)
}

/// The steps by their names, one a line.
pub(crate) fn steps() -> String {
    let lines = Step::ALL.map(|step| format!("  {:<8} {}", step.name(), step.about()));
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test::targets::Kind;

    fn target(name: &str, step: Option<Step>, tests: &[&str]) -> (Target, Vec<String>) {
        let tests = tests.iter().map(ToString::to_string).collect();
        (Target::new(name, Kind::Tests, step), tests)
    }

    /// The selection that the words make among a few targets: `step`, `target` or `target: some` on each line.
    fn chosen(words: &[&str]) -> Result<Vec<String>> {
        let targets = [
            target("digests", Some(Step::Native), &["a_run_has_its_digests", "grades"]),
            target("scripts", Some(Step::Native), &["figure_8"]),
            target("e2e", Some(Step::EndToEnd), &["faults::a_partition_heals", "start::grades"]),
            target("frames", None, &["a_partition"]),
        ];
        let words: Vec<_> = words.iter().map(ToString::to_string).collect();
        let mut lines = Vec::new();
        for (step, part) in of(&words, &targets)? {
            match part {
                Part::All => lines.push(step.name().to_owned()),
                Part::Some { whole, partly } => {
                    lines.extend(whole.into_iter().map(|target| target.name));
                    lines.extend(partly.into_iter().map(|target| format!("{}: some", target.name)));
                }
            }
        }
        Ok(lines)
    }

    #[test]
    fn a_word_chooses_steps_targets_and_tests() {
        assert_eq!(chosen(&["fmt"]).unwrap(), ["fmt"]);
        assert_eq!(chosen(&["trunk"]).unwrap(), ["bundle"]);
        assert_eq!(chosen(&["digests"]).unwrap(), ["digests"]);
        assert_eq!(chosen(&["partition"]).unwrap(), ["e2e: some"]);
        assert_eq!(chosen(&["grades"]).unwrap(), ["digests: some", "e2e: some"]);
        assert_eq!(chosen(&["faults::", "figure"]).unwrap(), ["scripts: some", "e2e: some"]);
        // A selected step runs all its tests, so they are not selected again.
        assert_eq!(chosen(&["e2e", "deny", "partition"]).unwrap(), ["deny", "e2e"]);
    }

    #[test]
    fn a_word_that_fits_nothing_is_an_error_that_lists_the_steps() {
        let error = chosen(&["fmt", "nonsense"]).unwrap_err().to_string();
        assert!(error.starts_with("No step and no test has `nonsense` in its name."), "{error}");
        for step in Step::ALL {
            assert!(error.contains(&format!("\n  {} ", step.name())), "{error}");
        }
        // Benchmarks are not tests.
        assert!(chosen(&["frames"]).is_err());
    }
}
