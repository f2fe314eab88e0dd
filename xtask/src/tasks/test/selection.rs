//! Turns the arguments of `cargo xtask test` into the steps and tests to run.
//!
//! A word that names a set, a step, or a test target selects it. Any other word is passed to Cargo
//! as a filter, which narrows the selection to the tests whose names contain it.

use std::collections::BTreeMap;

use anyhow::{Result, bail};

use super::sets::Set;
use super::step::Step;
use super::targets::Target;

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Selection {
    pub(super) steps: BTreeMap<Step, Scope>,
    pub(super) filters: Vec<String>,
    /// Whether the sweeps run their full set of test cases.
    pub(super) is_thorough: bool,
}

/// Which of a step's targets to run.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Scope {
    All,
    Only(Vec<Target>),
}

/// The argument that selects the extended set.
const EXTENDED: &str = "extended";
/// The argument that makes the sweeps run in full. Unless steps are named, it also selects the
/// steps that have sweeps and those that belong to neither set.
const THOROUGH: &str = "thorough";

/// Shorter words are never treated as misspelled step names.
const MIN_TYPO_LENGTH: usize = 4;

impl Selection {
    /// Parses the command's arguments. With no arguments, it selects the playground set. With only
    /// filters, it selects every step that has tests.
    pub(super) fn new(words: &[String], targets: &[Target]) -> Result<Self> {
        let is_thorough = words.iter().any(|word| word == THOROUGH);
        let mut selection = Self { steps: BTreeMap::new(), filters: Vec::new(), is_thorough };
        for word in words {
            if word != EXTENDED && word != THOROUGH {
                selection.add_word(word, targets)?;
            }
        }

        if words.is_empty() {
            selection.add_steps(targets, |step| step.set() == Some(Set::Playground));
        } else if words.iter().any(|word| word == EXTENDED) {
            selection.add_steps(targets, |step| step.set() == Some(Set::Extended));
        } else if selection.steps.is_empty() {
            for filter in &selection.filters {
                reject_misspelled_step(filter)?;
            }
            selection.add_steps(targets, |step| !is_thorough || step.is_thorough());
        }
        Ok(selection)
    }

    /// Adds the steps or targets that `word` names. If it names neither, it becomes a filter.
    fn add_word(&mut self, word: &str, targets: &[Target]) -> Result<()> {
        let named_steps: Vec<_> = Step::all().filter(|step| step.is_named(word)).collect();
        let named_targets: Vec<_> = targets.iter().filter(|target| target.name == word).collect();
        let could_be_test_name = word.chars().all(|c| c.is_alphanumeric() || "_:".contains(c));

        if !named_steps.is_empty() {
            self.steps.extend(named_steps.into_iter().map(|step| (step, Scope::All)));
        } else if !named_targets.is_empty() {
            for target in named_targets {
                self.add_target(target)?;
            }
        } else if could_be_test_name {
            self.filters.push(word.to_owned());
        } else {
            bail!("`{word}` doesn't match any step or test.\n{}", list_of_steps());
        }
        Ok(())
    }

    /// Selects one target, unless its whole step is already selected.
    fn add_target(&mut self, target: &Target) -> Result<()> {
        let Some(step) = target.step else { bail!("`{}` has no tests.", target.name) };
        if let Scope::Only(targets) = self.steps.entry(step).or_insert(Scope::Only(Vec::new())) {
            targets.push(target.clone());
        }
        Ok(())
    }

    /// Selects the steps that satisfy `predicate`. If there are filters, steps without tests, such
    /// as the linters, are left out.
    fn add_steps(&mut self, targets: &[Target], predicate: impl Fn(Step) -> bool) {
        for step in Step::all().filter(|&step| predicate(step)) {
            let has_tests = targets.iter().any(|target| target.step == Some(step));
            if has_tests || self.filters.is_empty() {
                self.steps.insert(step, Scope::All);
            }
        }
    }

    /// Removes the steps with these names from the selection.
    pub(super) fn skip(&mut self, names: &[String]) -> Result<()> {
        for name in names {
            let Some(step) = Step::all().find(|step| step.name() == name) else {
                bail!(
                    "Can't skip `{name}` because there's no step with that name.\n{}",
                    list_of_steps()
                );
            };
            self.steps.remove(&step);
        }
        Ok(())
    }
}

/// Fails if `word` is one typo away from the name of a step or a group of steps. Treating it as a
/// filter would install and build everything, only to find that no test matches.
fn reject_misspelled_step(word: &str) -> Result<()> {
    if word.len() < MIN_TYPO_LENGTH {
        return Ok(());
    }

    // Part of a name, such as `engine` for `engines`, is a reasonable filter rather than a typo.
    let is_intended = |name: &&str| !name.contains(word) && strsim::osa_distance(word, name) == 1;
    match Step::all().map(Step::name).chain([EXTENDED, THOROUGH, "native"]).find(is_intended) {
        Some(name) => bail!(
            "There's no step named `{word}`. Did you mean `{name}`? To use it as a test name \
             filter instead, put a step name before it."
        ),
        None => Ok(()),
    }
}

/// Returns the help text that lists every step, grouped by the command that runs it.
pub(crate) fn list_of_steps() -> String {
    let describe_steps = |set| {
        let steps = Step::all().filter(|step| step.set() == set);
        steps
            .map(|step| format!("\n  {:<13} {}", step.name(), step.description()))
            .collect::<String>()
    };
    let steps_with_sweeps: Vec<_> = Step::all()
        .filter(|step| step.is_thorough() && step.set().is_some())
        .map(Step::name)
        .collect();

    format!(
        "`cargo xtask test` runs these steps, which need only Rust and Chrome:{}\n\
         `cargo xtask test {EXTENDED}` runs these steps:{}\n\
         `cargo xtask test {THOROUGH}` runs these steps with their full set of test cases: {}\n\
         It also runs:{}",
        describe_steps(Some(Set::Playground)),
        describe_steps(Some(Set::Extended)),
        steps_with_sweeps.join(", "),
        describe_steps(None)
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tasks::test::targets::Kind;

    /// Parses the arguments for a workspace with a few sample targets.
    fn parse(words: &[&str]) -> Result<Selection> {
        let targets = [
            ("library", Some(Step::Playground)),
            ("cli", Some(Step::Commands)),
            ("cli", Some(Step::Labs)),
            ("e2e", Some(Step::EndToEnd)),
            ("bench", None),
        ];
        let targets = targets.map(|(name, step)| Target {
            name: name.to_owned(),
            kind: Kind::Tests,
            set: Set::Extended,
            step,
        });
        Selection::new(&words.iter().map(ToString::to_string).collect::<Vec<_>>(), &targets)
    }

    /// Lists what the arguments select: each `step` or `target in step`, and then each `'filter'`.
    fn selected(words: &[&str]) -> Result<Vec<String>> {
        let Selection { steps, filters, .. } = parse(words)?;
        let mut lines = Vec::new();
        for (step, part) in steps {
            match part {
                Scope::All => lines.push(step.name().to_owned()),
                Scope::Only(targets) => {
                    lines.extend(targets.iter().map(|it| format!("{} in {}", it.name, step.name())))
                }
            }
        }
        lines.extend(filters.iter().map(|filter| format!("'{filter}'")));
        Ok(lines)
    }

    #[test]
    fn no_arguments_select_the_playground_set() {
        assert_eq!(selected(&[]).unwrap(), ["playground", "wasm"]);
    }

    #[test]
    fn every_step_is_in_one_set_except_the_slowest_which_need_thorough() {
        let slowest = ["windows", "wasm-pack", "trunk-release"];

        let both_sets = [selected(&[]).unwrap(), selected(&["extended"]).unwrap()].concat();
        let other_steps = Step::all().map(Step::name).filter(|name| !slowest.contains(name));
        assert_eq!(both_sets, other_steps.collect::<Vec<_>>());

        let thorough = selected(&["thorough"]).unwrap();
        for step in slowest {
            assert!(thorough.iter().any(|name| name == step), "{step} isn't in {thorough:?}");
        }
    }

    #[test]
    fn a_step_is_selected_by_its_name_or_its_groups_name() {
        assert_eq!(selected(&["fmt"]).unwrap(), ["fmt"]);
        assert_eq!(selected(&["trunk"]).unwrap(), ["bundle"]);
        assert_eq!(selected(&["clippy", "etcd"]).unwrap(), ["vet", "clippy", "etcd", "etcd-3.5"]);
    }

    #[test]
    fn a_target_name_selects_only_that_target_unless_its_whole_step_is_selected() {
        assert_eq!(selected(&["cli"]).unwrap(), ["cli in commands", "cli in labs"]);

        let native_steps = ["playground", "commands", "processes", "labs", "outside"];
        assert_eq!(selected(&["cli", "native"]).unwrap(), native_steps);
    }

    #[test]
    fn a_word_that_names_no_step_or_target_filters_tests_by_name() {
        // By itself, a filter selects every step that has tests.
        assert_eq!(
            selected(&["partition"]).unwrap(),
            ["playground", "commands", "labs", "e2e", "'partition'"]
        );

        // Otherwise, it applies to the set or the steps that are named.
        assert_eq!(
            selected(&["extended", "partition"]).unwrap(),
            ["commands", "labs", "e2e", "'partition'"]
        );
        assert_eq!(selected(&["e2e", "deny", "faults::"]).unwrap(), ["deny", "e2e", "'faults::'"]);
    }

    #[test]
    fn thorough_alone_selects_the_steps_with_sweeps_and_the_slowest_steps() {
        let steps = selected(&["thorough"]).unwrap();

        let includes = |step: &str| steps.iter().any(|name| name == step);
        assert!(includes("playground") && includes("e2e") && includes("windows"), "{steps:?}");
        assert!(!includes("fmt"), "{steps:?}");
    }

    #[test]
    fn thorough_with_other_arguments_only_enlarges_the_sweeps() {
        for words in [&["e2e", "looks"][..], &["extended"]] {
            let thorough = parse(&[words, &["thorough"]].concat()).unwrap();

            assert!(thorough.is_thorough);
            assert_eq!(Selection { is_thorough: false, ..thorough }, parse(words).unwrap());
        }
    }

    #[test]
    fn a_misspelled_step_is_rejected_with_a_suggestion() {
        for (typo, name) in
            [("playgruond", "playground"), ("extened", "extended"), ("wsam", "wasm")]
        {
            let error = selected(&[typo]).unwrap_err().to_string();

            assert!(error.contains(&format!("Did you mean `{name}`?")), "{error}");
        }
    }

    #[test]
    fn a_plausible_filter_is_not_mistaken_for_a_typo() {
        selected(&["engine"]).expect("it's part of the name `engines`");
        selected(&["set"]).expect("it's too short to count as a typo of `vet`");
        selected(&["e2e", "tabs"]).expect("it follows a step, so it isn't a typo of `labs`");
    }

    #[test]
    fn skipping_a_step_removes_it_from_the_selection() {
        let mut selection = parse(&[]).unwrap();

        selection.skip(&["wasm".to_owned()]).unwrap();

        assert_eq!(selection.steps.keys().collect::<Vec<_>>(), [&Step::Playground]);
    }

    #[test]
    fn skipping_an_unknown_step_is_an_error() {
        let mut selection = parse(&[]).unwrap();

        assert!(selection.skip(&["wsam".to_owned()]).is_err());
    }

    #[test]
    fn a_word_that_cannot_be_a_step_or_a_test_is_an_error_that_lists_the_steps() {
        // A test's name can't contain a hyphen.
        let error = selected(&["fmt", "no-sense"]).unwrap_err().to_string();

        assert!(error.starts_with("`no-sense` doesn't match any step or test."), "{error}");
        for step in Step::all() {
            assert!(error.contains(&format!("\n  {} ", step.name())), "{error}");
        }
    }

    #[test]
    fn selecting_a_target_that_no_step_runs_is_an_error() {
        assert!(selected(&["bench"]).is_err());
    }
}
