//! Detects a nondeterministic program by noticing when it gets the same input as in an earlier run
//! but prints different output.

use std::collections::BTreeMap;

use anyhow::{Result, bail};
use kvorum_determinism::digest::Digest;

use super::excerpt;

/// The check starts over once it has stored this much output. A trial prints about one megabyte.
const MAX_REMEMBERED_BYTES: usize = 8 << 20;

/// An error quotes this many characters before the first difference.
const CONTEXT_CHARS: usize = 60;

/// A step's lines on stdout, each with its line number.
type Output = Vec<(u32, String)>;

#[derive(Default)]
pub(super) struct DeterminismCheck {
    /// Each step's output, keyed by a digest of all of the node's input up to that step.
    outputs: BTreeMap<Digest, Output>,
    remembered_bytes: usize,
}

impl DeterminismCheck {
    /// Fails if an earlier step had the same input but different output.
    pub(super) fn check(&mut self, input_digest: Digest, output: Output) -> Result<()> {
        let Some(earlier_output) = self.outputs.get(&input_digest) else {
            self.remember(input_digest, output);
            return Ok(());
        };

        // `zip` can't miss a difference in length, because both outputs end with `done`.
        let difference = earlier_output.iter().zip(&output).find(|(old, new)| old != new);
        let Some(((_, old_line), (number, new_line))) = difference else { return Ok(()) };

        let common_chars =
            old_line.chars().zip(new_line.chars()).take_while(|(old, new)| old == new).count();
        let skipped_chars = common_chars.saturating_sub(CONTEXT_CHARS);
        bail!(
            "line {number} of its output differs between two runs with the same input, so the \
             program is not deterministic. It must get the time from `now`, derive random \
             numbers from `seed`, iterate over sets and maps in a fixed order, and reset its \
             in-memory state on `init`.\n  before: {}\n  now:    {}",
            excerpt_after(old_line, skipped_chars),
            excerpt_after(new_line, skipped_chars)
        )
    }

    fn remember(&mut self, input_digest: Digest, output: Output) {
        if self.remembered_bytes > MAX_REMEMBERED_BYTES {
            *self = Self::default();
        }
        self.remembered_bytes += output.iter().map(|(_, line)| line.len()).sum::<usize>();
        self.outputs.insert(input_digest, output);
    }
}

/// Shortens a line for an error message, replacing its first `skipped_chars` with an ellipsis.
fn excerpt_after(line: &str, skipped_chars: usize) -> String {
    match line.char_indices().nth(skipped_chars) {
        Some((start, _)) if start > 0 => format!("…{}", excerpt(&line[start..])),
        _ => excerpt(line),
    }
}
