//! Detects nondeterminism: a program that gets the same input as in an earlier run, and writes
//! different output.

use std::collections::BTreeMap;

use anyhow::{Result, bail};
use kvorum_determinism::digest::Digest;

use super::excerpt;

/// How much output is remembered, in bytes. A trial writes about one megabyte.
const MAX_REMEMBERED_BYTES: usize = 8 << 20;

/// The output of each step, by the digest of all of the node's input so far.
#[derive(Default)]
pub(super) struct DeterminismCheck {
    lines: BTreeMap<Digest, Vec<(u32, String)>>,
    bytes: usize,
}

impl DeterminismCheck {
    /// Compares a step's numbered output lines with those of an earlier step with the same input.
    pub(super) fn check(&mut self, input: Digest, lines: Vec<(u32, String)>) -> Result<()> {
        let Some(earlier) = self.lines.get(&input) else {
            if self.bytes > MAX_REMEMBERED_BYTES {
                *self = Self::default();
            }
            self.bytes += lines.iter().map(|(_, line)| line.len()).sum::<usize>();
            self.lines.insert(input, lines);
            return Ok(());
        };
        // Both end with `done`, so neither is a prefix of the other.
        let Some(((_, then), (number, now))) =
            earlier.iter().zip(&lines).find(|(then, now)| then != now)
        else {
            return Ok(());
        };
        let same = then.chars().zip(now.chars()).take_while(|(one, other)| one == other).count();
        let near = |line: &str| match line.char_indices().nth(same.saturating_sub(60)) {
            Some((from, _)) if from > 0 => format!("…{}", excerpt(&line[from..])),
            _ => excerpt(line),
        };
        bail!(
            "line {number} of its output differs between two runs with the same input, so the \
             program is not deterministic. It must get the time from `now`, derive random \
             numbers from `seed`, iterate over sets and maps in a fixed order, and reset its \
             in-memory state on `init`.\n  before: {}\n  now:    {}",
            near(then),
            near(now)
        )
    }
}
