//! Which steps and tests the words behind `cargo xtask test` choose.
//!
//! A word that is the name of a step or of a test target chooses it. Any other word is a filter for
//! cargo: it narrows the choice to the tests whose names contain it.

use std::collections::BTreeMap;

use anyhow::{Result, bail};

use super::sets::Set;
use super::step::Step;
use super::targets::Target;

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Selection {
    /// A step that is missing does not run.
    pub(super) steps: BTreeMap<Step, Part>,
    pub(super) filters: Vec<String>,
    /// Whether the sweeps run at their full size.
    pub(super) is_thorough: bool,
}

/// The targets that a step runs.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Part {
    All,
    Only(Vec<Target>),
}

/// The word that chooses the second set.
const EXTENDED: &str = "extended";
/// The word for sweeps of the full size. Without the name of a step, it also chooses the steps that
/// have sweeps, and those that belong to neither set.
const THOROUGH: &str = "thorough";

impl Selection {
    /// No word chooses the first set; filters alone apply to every step that has tests.
    pub(super) fn new(words: &[String], targets: &[Target]) -> Result<Self> {
        let (mut steps, mut filters, mut set) = (BTreeMap::new(), Vec::new(), None);
        let is_thorough = words.iter().any(|word| word == THOROUGH);
        for word in words.iter().filter(|word| *word != THOROUGH) {
            let mut named = targets.iter().filter(|target| target.name == *word).peekable();
            if word == EXTENDED {
                set = Some(Set::Extended);
            } else if Step::all().any(|step| step.is_chosen_by(word)) {
                steps.extend(
                    Step::all().filter(|it| it.is_chosen_by(word)).map(|it| (it, Part::All)),
                );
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
                bail!("`{word}` doesn't match any step or test.\n{}", list());
            }
        }
        if set.is_none() && steps.is_empty() {
            filters.iter().try_for_each(|filter| refuse_typo(filter))?;
        }
        let set = set.or(words.is_empty().then_some(Set::Playground));
        if set.is_some() || steps.is_empty() {
            let has_tests = |step: &Step| targets.iter().any(|target| target.step == Some(*step));
            let all = Step::all().filter(|step| match set {
                Some(_) => step.set() == set,
                None => !is_thorough || step.is_thorough(),
            });
            steps.extend(
                all.filter(|it| filters.is_empty() || has_tests(it)).map(|it| (it, Part::All)),
            );
        }
        Ok(Self { steps, filters, is_thorough })
    }

    /// Leaves out the steps with these names.
    pub(super) fn skip(&mut self, names: &[String]) -> Result<()> {
        for name in names {
            let Some(step) = Step::all().find(|step| step.name() == name) else {
                bail!("Can't skip `{name}` because there's no step with that name.\n{}", list());
            };
            self.steps.remove(&step);
        }
        Ok(())
    }
}

/// Taken as a filter, a mistyped step would install and build everything, only to find no test.
fn refuse_typo(word: &str) -> Result<()> {
    const MIN_LETTERS: usize = 4;
    let is_meant = |name: &&str| {
        word.len() >= MIN_LETTERS && !name.contains(word) && strsim::osa_distance(word, name) == 1
    };
    match Step::all().map(Step::name).chain([EXTENDED, THOROUGH, "native"]).find(is_meant) {
        Some(name) => bail!(
            "There's no step named `{word}`. Did you mean `{name}`? To use it as a test name \
             filter instead, put a step name before it."
        ),
        None => Ok(()),
    }
}

/// All steps, one a line.
pub(crate) fn list() -> String {
    let lines = |set| {
        let steps = Step::all().filter(|step| step.set() == set);
        steps.map(|step| format!("\n  {:<13} {}", step.name(), step.about())).collect::<String>()
    };
    let with_sweeps: Vec<_> = Step::all()
        .filter(|step| step.is_thorough() && step.set().is_some())
        .map(Step::name)
        .collect();
    format!(
        "`cargo xtask test` runs these steps, which need only Rust and Chrome:{}\n\
         `cargo xtask test {EXTENDED}` runs these steps:{}\n\
         `cargo xtask test {THOROUGH}` runs these steps with their full set of test cases: {}\n\
         It also runs:{}",
        lines(Some(Set::Playground)),
        lines(Some(Set::Extended)),
        with_sweeps.join(", "),
        lines(None)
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
                Part::All => lines.push(step.name().to_owned()),
                Part::Only(targets) => {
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
