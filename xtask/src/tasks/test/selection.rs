//! Turns the arguments of `cargo xtask test` into the steps and tests to run.
//!
//! A word that names a suite or a step selects it. Any other word is passed to Cargo as a filter,
//! which narrows the selection to the tests whose names contain it.

use anyhow::{Result, bail};

use super::step::{STEPS, Step, Suite};

pub(super) struct Selection {
    pub(super) steps: Vec<&'static Step>,
    pub(super) filters: Vec<String>,
    /// Whether the sweeps run their full set of test cases.
    pub(super) is_thorough: bool,
}

const EXTENDED: &str = "extended";
/// This word makes the sweeps run in full. Unless steps are named, it also selects every step.
const THOROUGH: &str = "thorough";

/// Shorter words are never treated as misspelled step names.
const MIN_TYPO_LENGTH: usize = 4;

impl Selection {
    /// Parses the command's arguments. With no arguments, it selects the main suite. With only
    /// filters, it searches the tests that CI runs.
    pub(super) fn new(words: &[String], skipped: &[String]) -> Result<Self> {
        let has_word = |wanted: &str| words.iter().any(|word| word == wanted);
        let is_filter = |word: &&String| !names().any(|name| name == *word);
        let filters: Vec<String> = words.iter().filter(is_filter).cloned().collect();
        let names_steps = has_word(EXTENDED) || STEPS.iter().any(|step| has_word(step.name));

        for filter in &filters {
            if !filter.chars().all(|c| c.is_alphanumeric() || "_:".contains(c)) {
                bail!("`{filter}` doesn't match any step or test.\n{}", list_of_steps());
            }
            if !names_steps {
                reject_misspelled_step(filter)?;
            }
        }
        if let Some(name) = skipped.iter().find(|name| STEPS.iter().all(|it| it.name != *name)) {
            bail!(
                "Can't skip `{name}` because there's no step with that name.\n{}",
                list_of_steps()
            );
        }

        let suites: &[Suite] = if has_word(EXTENDED) {
            &[Suite::Extended]
        } else if names_steps {
            &[]
        } else if has_word(THOROUGH) {
            &[Suite::Main, Suite::Extended, Suite::Thorough]
        } else if filters.is_empty() {
            &[Suite::Main]
        } else {
            &[Suite::Main, Suite::Extended]
        };
        // Filters mean nothing to a step without tests, such as a linter.
        let is_in_suites =
            |step: &Step| suites.contains(&step.suite) && (step.has_tests || filters.is_empty());
        let steps = STEPS
            .iter()
            .filter(|step| has_word(step.name) || is_in_suites(step))
            .filter(|step| !skipped.iter().any(|name| name == step.name))
            .collect();
        Ok(Self { steps, filters, is_thorough: has_word(THOROUGH) })
    }

    pub(super) fn includes(&self, step: &Step) -> bool {
        self.steps.iter().any(|selected| selected.name == step.name)
    }
}

/// The words that aren't filters.
fn names() -> impl Iterator<Item = &'static str> {
    STEPS.iter().map(|step| step.name).chain([EXTENDED, THOROUGH])
}

/// Fails if `word` is one typo away from the name of a step or a suite. Treating it as a filter
/// would install and build everything, only to find that no test matches.
fn reject_misspelled_step(word: &str) -> Result<()> {
    if word.len() < MIN_TYPO_LENGTH {
        return Ok(());
    }

    // Part of a name, such as `engine` for `engines`, is a reasonable filter rather than a typo.
    match names().find(|name| !name.contains(word) && strsim::osa_distance(word, name) == 1) {
        Some(name) => bail!(
            "There's no step named `{word}`. Did you mean `{name}`? To use it as a test name \
             filter instead, put a step name before it."
        ),
        None => Ok(()),
    }
}

/// Returns the help text that lists every step, grouped by the command that runs it.
pub(crate) fn list_of_steps() -> String {
    let describe_steps = |suite| {
        let steps = STEPS.iter().filter(|step| step.suite == suite);
        steps.map(|step| format!("\n  {:<13} {}", step.name, step.description)).collect::<String>()
    };

    format!(
        "`cargo xtask test` runs these steps, which need only Rust and Chrome:{}\n\
         `cargo xtask test {EXTENDED}` runs these steps:{}\n\
         `cargo xtask test {THOROUGH}` runs all of them with their full set of test cases, and also:{}",
        describe_steps(Suite::Main),
        describe_steps(Suite::Extended),
        describe_steps(Suite::Thorough)
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(words: &str, skipped: &str) -> Result<Selection> {
        let split = |text: &str| text.split_whitespace().map(String::from).collect::<Vec<_>>();
        Selection::new(&split(words), &split(skipped))
    }

    fn steps_for(words: &str) -> Vec<&'static str> {
        parse(words, "").unwrap().steps.iter().map(|step| step.name).collect()
    }

    fn error_for(words: &str) -> String {
        parse(words, "").err().expect("the words are rejected").to_string()
    }

    #[test]
    fn no_arguments_select_the_main_suite() {
        assert_eq!(steps_for(""), ["native", "wasm"]);
    }

    #[test]
    fn thorough_alone_selects_every_step() {
        assert_eq!(steps_for("thorough").len(), STEPS.len());
    }

    #[test]
    fn thorough_with_other_arguments_only_enlarges_the_sweeps() {
        for words in ["e2e looks", "extended"] {
            let with_thorough = format!("thorough {words}");

            assert!(parse(&with_thorough, "").unwrap().is_thorough);
            assert_eq!(steps_for(&with_thorough), steps_for(words));
        }
    }

    #[test]
    fn a_filter_alone_searches_the_tests_that_ci_runs() {
        let steps = steps_for("partition");

        assert!(steps.contains(&"native") && steps.contains(&"e2e"), "{steps:?}");
        assert!(!steps.contains(&"fmt") && !steps.contains(&"labs"), "{steps:?}");
    }

    #[test]
    fn a_filter_applies_to_the_steps_that_are_named() {
        assert_eq!(steps_for("e2e deny faults::"), ["deny", "e2e"]);
        assert_eq!(parse("e2e deny faults::", "").unwrap().filters, ["faults::"]);
    }

    #[test]
    fn a_misspelled_step_is_rejected_with_a_suggestion() {
        for (typo, name) in [("natvie", "native"), ("extened", "extended"), ("wsam", "wasm")] {
            assert!(error_for(typo).contains(&format!("Did you mean `{name}`?")), "{typo}");
        }
    }

    #[test]
    fn a_plausible_filter_is_not_mistaken_for_a_typo() {
        assert!(parse("engine", "").is_ok(), "it's part of the name `engines`");
        assert!(parse("set", "").is_ok(), "it's too short to count as a typo of `vet`");
        assert!(parse("e2e tabs", "").is_ok(), "it follows a step, so it isn't a typo of `labs`");
    }

    #[test]
    fn skipping_a_step_removes_it_from_the_selection() {
        let steps = parse("", "wasm").unwrap().steps;

        assert_eq!(steps.iter().map(|step| step.name).collect::<Vec<_>>(), ["native"]);
    }

    #[test]
    fn skipping_an_unknown_step_is_an_error() {
        assert!(parse("", "wsam").is_err());
    }

    #[test]
    fn a_word_that_cannot_be_a_step_or_a_test_is_an_error_that_lists_the_steps() {
        // A test's name can't contain a hyphen.
        let error = error_for("fmt no-sense");

        assert!(error.starts_with("`no-sense` doesn't match any step or test."), "{error}");
        for step in STEPS {
            assert!(error.contains(&format!("\n  {} ", step.name)), "{error}");
        }
    }
}
