//! Stores every input that a node has received since it started. The inputs determine the node's
//! state, so their digest identifies that state.
//!
//! Each step creates a new version of the journal while keyframes hold on to older ones. To keep
//! that cheap, older inputs are packed into pages that all versions share.

use kvorum_determinism::digest::Digest;
use kvorum_program::ProgramValue;

use crate::memory::Fields;

/// The number of inputs in a page, which also limits how many recent inputs a step has to copy.
const PAGE_LINES: usize = 64;

// The journal's fields in the hidden record.
const DIGEST: &str = "digest";
const PAGES: &str = "pages";
const RECENT: &str = "recent";

/// A read-only view of the journal in a node's hidden record.
#[derive(Clone, Copy)]
pub(crate) struct Journal<'a> {
    /// The module's digest, which is also the digest of an empty journal.
    origin: Digest,
    hidden: &'a Fields,
}

impl<'a> Journal<'a> {
    pub(crate) fn new(origin: Digest, hidden: &'a Fields) -> Self {
        Self { origin, hidden }
    }

    /// Returns the digest that identifies the node's current state.
    pub(crate) fn digest(self) -> Digest {
        let hex = self.hidden.get(DIGEST).and_then(ProgramValue::as_str);
        hex.and_then(|hex| u64::from_str_radix(hex, 16).ok()).map_or(self.origin, Digest)
    }

    /// Iterates over the inputs, oldest first, each with the journal's digest up to that point.
    pub(crate) fn inputs(self) -> impl Iterator<Item = (&'a str, Digest)> {
        let texts = self.hidden.list(PAGES).iter().chain(self.hidden.list(RECENT));
        let lines = texts.filter_map(ProgramValue::as_str).flat_map(|text| text.split('\n'));
        lines.scan(self.origin, |digest, line| {
            *digest = digest.then(line.as_bytes());
            Some((line, *digest))
        })
    }
}

/// Adds an input to the journal in `hidden`. `digest` must already include that input.
pub(crate) fn append(hidden: &mut Fields, line: &str, digest: Digest) {
    hidden.set(DIGEST, ProgramValue::text(&digest.to_string()));

    let recent = hidden.list(RECENT);
    if recent.len() + 1 < PAGE_LINES {
        hidden.splice(RECENT, recent.len(), [ProgramValue::text(line)]);
        return;
    }

    // This input completes a page, so pack the recent inputs into one string.
    let lines: Vec<&str> = recent.iter().filter_map(ProgramValue::as_str).chain([line]).collect();
    let page = ProgramValue::text(&lines.join("\n"));
    hidden.splice(PAGES, hidden.list(PAGES).len(), [page]);
    hidden.splice(RECENT, 0, []);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_journal_returns_its_inputs_and_their_digests_in_order() {
        let origin = Digest(7);
        let mut hidden = Fields::default();
        let mut expected = Vec::new();

        // Fill three pages, reading the whole journal back after each line.
        for number in 0..3 * PAGE_LINES {
            let line = format!("{number} - wake");
            let digest = Journal::new(origin, &hidden).digest().then(line.as_bytes());
            append(&mut hidden, &line, digest);
            expected.push((line, digest));

            let inputs = Journal::new(origin, &hidden).inputs();
            assert_eq!(
                inputs.map(|(line, digest)| (line.to_owned(), digest)).collect::<Vec<_>>(),
                expected
            );
        }
    }
}
