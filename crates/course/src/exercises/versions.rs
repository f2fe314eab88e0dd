//! One source for the programs of several exercises, with and without their solutions, so that they can't drift apart.
//!
//! A line `//# FIRST..LAST` names the versions that contain the lines below it. `5` is exercise 5 with its gaps, `5+`
//! its solution. An omitted bound is open, `//#` alone means all versions, and `//# never` none.

/// An exercise's number, and whether its gaps are filled.
pub(super) type Version = (usize, bool);

pub(super) fn version(source: &str, wanted: Version) -> String {
    let (mut text, mut is_in) = (String::new(), true);
    for line in source.split_inclusive('\n') {
        match line.trim().strip_prefix("//#") {
            Some(range) => is_in = contains(range.trim(), wanted),
            None if is_in => text += line,
            None => {}
        }
    }
    text
}

fn contains(range: &str, wanted: Version) -> bool {
    let read = |end: &str| Some((end.trim_end_matches('+').parse().ok()?, end.ends_with('+')));
    let Some((first, last)) = range.split_once("..") else { return range.is_empty() };
    read(first).is_none_or(|first| first <= wanted) && read(last).is_none_or(|last| wanted <= last)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::EXERCISES;

    #[test]
    fn a_line_is_in_the_versions_that_the_mark_above_it_names() {
        let source = "a\n  //# ..2\nb\n//# 2+..3\nc\n//# never\nd\n//#\ne\n";
        let all = [(2, false), (2, true), (3, false), (3, true)].map(|it| version(source, it));
        assert_eq!(all, ["a\nb\ne\n", "a\nc\ne\n", "a\nc\ne\n", "a\ne\n"]);
    }

    #[test]
    fn the_stages_lead_to_the_whole_raft() {
        let whole = version(EXERCISES[7].source, (9, false));
        assert_eq!(whole, include_str!("../../../../content/programs/raft.js"));
    }
}
