//! The `raft-gaps` example, which is `raft.js` with seven gaps to fill in. *Build it* teaches this
//! better, so the example isn't listed, but scripts and links that name it still run.

use std::ops::Range;

pub(crate) const NAME: &str = "raft-gaps";

/// For each gap, the lines of `raft.js` that it removes (counted from 0) and the lines of the
/// comment that replaces them.
const GAPS: [(Range<usize>, &[&str]); 7] = [
    (62..65, &["Begin a new term, vote for yourself, and save both."]),
    (
        82..84,
        &[
            "Set voteGranted to false if you have voted for another node in this",
            "term, or if the candidate's log is not up to date.",
        ],
    ),
    (
        100..103,
        &[
            "If you are a candidate and the vote is granted, add the voter to",
            "this.votes, but only once. Then call leadIfElected.",
        ],
    ),
    (
        118..123,
        &[
            "Adopt the new term, forget your vote and your leader, and save. Step",
            "down unless you are a follower already.",
        ],
    ),
    (
        164..165,
        &["Set success to true if your entry at msg.prevLogIndex has the term", "msg.prevLogTerm."],
    ),
    (
        177..181,
        &[
            "Skip entries[i] if your entry at this index has the same term.",
            "Otherwise, delete your entries from this index on, and add the new one.",
        ],
    ),
    (
        205..210,
        &[
            "Commit this index if its entry is from the current term and a",
            "majority has it: you, and the peers whose matchIndex reaches it.",
        ],
    ),
];

/// Replaces each gap in the source of `raft.js` with a numbered comment that says what to write.
pub(super) fn cut_from(source: &str) -> String {
    let mut text = String::new();
    for (index, line) in source.split_inclusive('\n').enumerate() {
        let Some(gap_index) = GAPS.iter().position(|(lines, _)| lines.contains(&index)) else {
            text += line;
            continue;
        };

        let (lines, comment) = &GAPS[gap_index];
        if index == lines.start {
            let indent = &line[..line.len() - line.trim_start().len()];
            let comment = comment.join(&format!("\n{indent}// "));
            text += &format!("{indent}// GAP {} of 7: {comment}\n", gap_index + 1);
        }
    }
    text
}
