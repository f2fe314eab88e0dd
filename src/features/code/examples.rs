//! Recognizes which example a program is based on, so that it can be named and reset.

use std::collections::BTreeSet;

use kvorum_course::{EXERCISES, Exercise, Protocol, Weakness};
use kvorum_playground::tidy;
use kvorum_script::examples::{EXAMPLES, Example};

/// Shorter lines, such as `}`, appear in too many programs to identify one.
const MIN_DISTINCTIVE_LINE_LEN: usize = 25;
const MAX_NAME_LEN: usize = 28;

pub(super) fn exact_match(text: &str) -> Option<&'static Example> {
    EXAMPLES.iter().find(|example| example.text == text)
}

/// The example that a program is based on, meaning that the program still contains at least half of
/// its distinctive lines.
pub(super) fn origin(text: &str) -> Option<&'static Example> {
    let [first, others @ ..] = &EXAMPLES;
    let program_lines = distinctive_lines(text);
    let first_lines = distinctive_lines(first.text);

    let has_half_its_lines = |example: &&Example| {
        let lines = distinctive_lines(example.text);
        2 * lines.intersection(&program_lines).count() >= lines.len()
    };
    // Other examples share lines with the first one, so they also need a match that it lacks.
    let has_line_of_its_own = |example: &&Example| {
        let lines = distinctive_lines(example.text);
        lines.difference(&first_lines).any(|line| program_lines.contains(line))
    };
    others.iter().filter(has_line_of_its_own).chain([first]).find(has_half_its_lines)
}

/// The classic failure of the protocol that a program is based on.
pub(super) fn weakness(text: &str) -> Option<&'static Weakness> {
    Protocol::named(origin(text)?.name)?.weakness.as_ref()
}

fn distinctive_lines(text: &str) -> BTreeSet<&str> {
    text.lines().map(str::trim).filter(|line| line.len() >= MIN_DISTINCTIVE_LINE_LEN).collect()
}

/// Names a program after its exercise, after its example, as in `raft.js, changed`, or else after
/// its opening comment.
pub(super) fn program_name(text: &str) -> String {
    let unedited = Example::names().find(|name| Example::program(name).as_deref() == Some(text));
    if let Some(name) = unedited {
        return format!("{name}.js");
    }
    if let Some(exercise) = exercise_of(text) {
        return exercise.heading();
    }
    if let Some(example) = origin(text) {
        return format!("{}, changed", example.file());
    }

    let comment = text.trim_start().strip_prefix("//").and_then(|rest| rest.lines().next());
    comment.and_then(shorten_comment).unwrap_or_else(|| "Program".to_string())
}

/// The exercise whose starter code has the same first line as the program.
pub(super) fn exercise_of(text: &str) -> Option<&'static Exercise> {
    let first_line = text.lines().next()?;
    // The title is checked first because it's cheap, and this runs on every keystroke.
    EXERCISES.iter().find(|exercise| {
        first_line.contains(exercise.title) && exercise.start().lines().next() == Some(first_line)
    })
}

/// Returns a comment's first sentence. If that's too long for a name, it's cut between two words.
fn shorten_comment(comment: &str) -> Option<String> {
    let sentence = comment.split_once(". ").map_or(comment, |(first, _)| first);
    // The extra character shows whether the limit falls at the end of a word.
    let name = tidy(sentence, MAX_NAME_LEN + 1)?;
    if tidy(sentence, MAX_NAME_LEN) == tidy(sentence, usize::MAX) {
        return Some(name);
    }

    let is_at_end_of_word = name.chars().count() <= MAX_NAME_LEN;
    let words = match name.rsplit_once(' ') {
        Some((whole_words, _)) if !is_at_end_of_word => whole_words,
        _ => &name,
    };
    Some(format!("{words}…"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_changed_example_keeps_its_name() {
        for example in &EXAMPLES {
            let file = example.file();
            assert_eq!(program_name(example.text), file);

            let changed = format!("// Author: Ada\n{}", example.text.replacen("node", "server", 3));
            assert_eq!(program_name(&changed), format!("{file}, changed"));
        }
    }

    #[test]
    fn a_weakened_example_has_its_own_name_and_weakness() {
        let program = Example::program("paxos-without-leader").unwrap();

        assert_eq!(program_name(&program), "paxos-without-leader.js");
        assert_eq!(weakness(&program).map(|weakness| weakness.words), Some("a duel"));
    }

    #[test]
    fn another_program_is_named_after_its_first_comment_if_it_has_one() {
        assert_eq!(program_name("// Backup\n({})"), "Backup");
        assert_eq!(program_name("({ start(node) {} })"), "Program");
    }

    #[test]
    fn a_long_comment_is_cut_after_a_sentence_or_a_word() {
        for (comment, name) in [
            ("// My own lock server. It has no leases yet.", "My own lock server"),
            ("// A primary that copies everything to a backup", "A primary that copies…"),
            ("// A primary that copies writes to a backup", "A primary that copies writes…"),
        ] {
            assert_eq!(program_name(comment), name);
        }
    }

    #[test]
    fn an_exercises_program_is_named_after_the_exercise() {
        for exercise in &EXERCISES {
            assert_eq!(program_name(&exercise.start()), exercise.heading());
            assert_eq!(program_name(&exercise.solution()), exercise.heading());
        }
    }
}
