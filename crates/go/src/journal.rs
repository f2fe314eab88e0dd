//! A node's inputs since its start. They determine its state, and their digest names that state.
//!
//! Every step makes a new journal, and keyframes hold the old ones. So old inputs are packed into
//! pages, which all share.

use kvorum_determinism::digest::Digest;
use kvorum_program::ProgramValue;

use crate::memory::Fields;

/// A step copies the references to this many inputs at most, and to one page for so many.
const PAGE_LINES: usize = 64;

const DIGEST: &str = "digest";
const PAGES: &str = "pages";
const RECENT: &str = "recent";

/// A view of the fields of a memory's hidden record.
#[derive(Clone, Copy)]
pub(crate) struct Journal<'a> {
    /// The digest before the first input: that of the module.
    origin: Digest,
    hidden: &'a Fields,
}

impl<'a> Journal<'a> {
    pub(crate) fn new(origin: Digest, hidden: &'a Fields) -> Self {
        Self { origin, hidden }
    }

    pub(crate) fn digest(self) -> Digest {
        let digits = self.hidden.get(DIGEST).and_then(ProgramValue::as_str);
        digits.and_then(|digits| u64::from_str_radix(digits, 16).ok()).map_or(self.origin, Digest)
    }

    /// Each input, with the digest after it.
    pub(crate) fn inputs(self) -> impl Iterator<Item = (&'a str, Digest)> {
        let texts = self.hidden.list(PAGES).iter().chain(self.hidden.list(RECENT));
        let lines = texts.filter_map(ProgramValue::as_str).flat_map(|text| text.split('\n'));
        lines.scan(self.origin, |digest, line| {
            *digest = digest.then(line.as_bytes());
            Some((line, *digest))
        })
    }
}

/// Adds an input, after which the journal has this digest.
pub(crate) fn append(hidden: &mut Fields, line: &str, digest: Digest) {
    hidden.set(DIGEST, ProgramValue::text(&digest.to_string()));
    let recent = hidden.list(RECENT);
    if recent.len() + 1 < PAGE_LINES {
        return hidden.splice(RECENT, recent.len(), [ProgramValue::text(line)]);
    }
    let lines: Vec<&str> = recent.iter().filter_map(ProgramValue::as_str).chain([line]).collect();
    let page = ProgramValue::text(&lines.join("\n"));
    hidden.splice(PAGES, hidden.list(PAGES).len(), [page]);
    hidden.splice(RECENT, 0, []);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn inputs_come_back_in_order_and_with_their_digests() {
        let (origin, mut hidden, mut expected) = (Digest(7), Fields::default(), Vec::new());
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
