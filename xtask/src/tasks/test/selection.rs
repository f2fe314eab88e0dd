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

    fn selection(words: &[&str]) -> Result<Selection> {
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

    /// The steps or targets that the words choose among a few targets, and then the filters in
    /// quotes.
    fn chosen(words: &[&str]) -> Result<Vec<String>> {
        let Selection { steps, filters, .. } = selection(words)?;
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
    fn the_two_sets_have_each_step_once_except_the_slowest() {
        assert_eq!(chosen(&[]).unwrap(), ["playground", "wasm"]);
        let both = [chosen(&[]).unwrap(), chosen(&["extended"]).unwrap()].concat();
        let slowest = ["windows", "wasm-pack", "trunk-release"];
        let others = Step::all().map(Step::name).filter(|it| !slowest.contains(it));
        assert_eq!(both, others.collect::<Vec<_>>());
        assert!(slowest.iter().all(|it| chosen(&["thorough"]).unwrap().contains(&it.to_string())));
    }

    #[test]
    fn a_word_chooses_steps_targets_and_tests() {
        let native = ["playground", "commands", "processes", "labs", "outside"];
        assert_eq!(chosen(&["fmt"]).unwrap(), ["fmt"]);
        assert_eq!(chosen(&["trunk"]).unwrap(), ["bundle"]);
        assert_eq!(chosen(&["clippy", "etcd"]).unwrap(), ["vet", "clippy", "etcd", "etcd-3.5"]);
        assert_eq!(chosen(&["cli"]).unwrap(), ["cli in commands", "cli in labs"]);
        assert_eq!(chosen(&["cli", "native"]).unwrap(), native);
        assert_eq!(
            chosen(&["partition"]).unwrap(),
            ["playground", "commands", "labs", "e2e", "'partition'"]
        );
        assert_eq!(
            chosen(&["extended", "partition"]).unwrap(),
            ["commands", "labs", "e2e", "'partition'"]
        );
        assert_eq!(chosen(&["e2e", "deny", "faults::"]).unwrap(), ["deny", "e2e", "'faults::'"]);
    }

    #[test]
    fn thorough_chooses_the_size_and_alone_also_the_steps() {
        let alone = chosen(&["thorough"]).unwrap();
        let has = |step: &str| alone.iter().any(|name| name == step);
        assert!(has("playground") && has("e2e") && has("windows") && !has("fmt"), "{alone:?}");
        for words in [&["e2e", "looks"][..], &["extended"]] {
            let thorough = selection(&[words, &["thorough"]].concat()).unwrap();
            assert!(thorough.is_thorough);
            assert_eq!(Selection { is_thorough: false, ..thorough }, selection(words).unwrap());
        }
    }

    #[test]
    fn a_mistyped_step_is_no_filter() {
        for (typo, name) in
            [("playgruond", "playground"), ("extened", "extended"), ("wsam", "wasm")]
        {
            let error = chosen(&[typo]).unwrap_err().to_string();
            assert!(error.contains(&format!("Did you mean `{name}`?")), "{error}");
        }
        for words in [&["engine"][..], &["set"], &["e2e", "tabs"]] {
            chosen(words).unwrap();
        }
    }

    #[test]
    fn a_step_is_skipped_by_its_name() {
        let mut first = selection(&[]).unwrap();
        first.skip(&["wasm".to_owned()]).unwrap();
        assert_eq!(first.steps.keys().collect::<Vec<_>>(), [&Step::Playground]);
        assert!(first.skip(&["wsam".to_owned()]).is_err());
    }

    #[test]
    fn a_word_that_fits_nothing_is_an_error_that_lists_the_steps() {
        let error = chosen(&["fmt", "no-sense"]).unwrap_err().to_string();
        assert!(error.starts_with("`no-sense` doesn't match any step or test."), "{error}");
        for step in Step::all() {
            assert!(error.contains(&format!("\n  {} ", step.name())), "{error}");
        }
        assert!(chosen(&["bench"]).is_err());
    }
}
