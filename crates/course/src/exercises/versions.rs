//! Derives the starter code and solutions of several exercises from one source, so that they can't
//! drift apart.
//!
//! A marker line, `//# FIRST..LAST`, says which versions include the lines below it. Version `5` is
//! the starter code for exercise 5, and `5+` is its solution. Either bound can be omitted. `//#`
//! alone means all versions, and `//# never` means none.
//!
//! Drafts and submissions keep the starter code that they began with. If a marker had another range
//! in the first edition of that code, the old range follows a `|`, as in `//# 7.. | 6..`.

/// An exercise's number, and whether its gaps are filled. As a tuple, a solution sorts after its
/// starter code and before the next exercise.
pub(super) type Version = (usize, bool);

pub(super) fn version(source: &str, wanted: Version) -> String {
    select_lines(source, |marker| {
        let current_range = marker.split('|').next().unwrap_or(marker);
        range_contains(current_range.trim(), wanted)
    })
}

/// Extracts the first edition of an exercise's starter code.
pub(super) fn first_edition(source: &str, number: usize) -> String {
    select_lines(source, |marker| {
        let original_range = marker.rsplit('|').next().unwrap_or(marker);
        range_contains(original_range.trim(), (number, false))
    })
}

/// Keeps the lines before the first marker and those below a wanted marker, but not the markers.
fn select_lines(source: &str, is_wanted: impl Fn(&str) -> bool) -> String {
    let mut selected = String::new();
    let mut is_included = true;
    for line in source.split_inclusive('\n') {
        if let Some(marker) = line.trim().strip_prefix("//#") {
            is_included = is_wanted(marker);
        } else if is_included {
            selected += line;
        }
    }
    selected
}

/// Whether a range such as `3+..5` includes a version. An empty range includes every version, and
/// any other text without `..` includes none.
fn range_contains(range: &str, wanted: Version) -> bool {
    let Some((first, last)) = range.split_once("..") else { return range.is_empty() };
    parse_bound(first).is_none_or(|first| first <= wanted)
        && parse_bound(last).is_none_or(|last| wanted <= last)
}

/// Parses a version such as `5` or `5+`. Returns `None` for an omitted bound.
fn parse_bound(bound: &str) -> Option<Version> {
    let number = bound.trim_end_matches('+').parse().ok()?;
    let is_solved = bound.ends_with('+');
    Some((number, is_solved))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::EXERCISES;

    #[test]
    fn a_marker_selects_the_versions_that_include_the_lines_below_it() {
        let source = "a\n  //# ..2\nb\n//# 2+..3\nc\n//# never\nd\n//#\ne\n";

        // The starter code and the solution of exercise 2, and then those of exercise 3.
        let all =
            [(2, false), (2, true), (3, false), (3, true)].map(|variant| version(source, variant));
        assert_eq!(all, ["a\nb\ne\n", "a\nc\ne\n", "a\nc\ne\n", "a\ne\n"]);
    }

    #[test]
    fn the_range_after_a_bar_applies_to_the_first_edition() {
        let source = "//# 3.. | 2..\na\n//# 2..2 | never\nb\n//# 2..\nc\n";

        assert_eq!(version(source, (2, false)), "b\nc\n");
        assert_eq!(first_edition(source, 2), "a\nc\n");
    }

    #[test]
    fn the_version_after_the_last_exercise_is_the_complete_raft_program() {
        let whole = version(EXERCISES[7].source, (9, false));
        assert_eq!(whole, include_str!("../../../../content/programs/raft.js"));
    }
}
