//! Parses `survivors.txt`, which lists the mutants that Kvorum doesn't detect. The comment at the
//! top of that file describes its format.

/// The worst thing that a mutant can do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Harm {
    /// It stays safe and responds to its clients, though perhaps later or with more messages.
    Harmless,
    /// It stays safe, but it can stop responding, or respond only when a client retries.
    Stalls,
    /// It can violate safety, which means that the search has missed a bug.
    Unsafe,
}

/// A mutant that went undetected, and that has been classified by reading its code.
pub(crate) struct Survivor {
    pub(crate) name: &'static str,
    pub(crate) harm: Harm,
    pub(crate) reason: &'static str,
}

impl Survivor {
    pub(crate) fn all() -> Vec<Self> {
        let lines = include_str!("survivors.txt").lines();

        // Each heading applies to the indented names below it.
        let mut survivors = Vec::new();
        let mut heading = None;
        for line in lines.filter(|line| !line.is_empty() && !line.starts_with('#')) {
            if let Some(name) = line.strip_prefix("  ")
                && let Some((harm, reason)) = heading
            {
                survivors.push(Self { name, harm, reason });
            } else {
                heading = Some(parse_heading(line));
            }
        }
        survivors
    }

    pub(crate) fn named(name: &str) -> Option<Self> {
        Self::all().into_iter().find(|survivor| survivor.name == name)
    }
}

/// Splits a line such as `harmless: Terms only have to grow.` into the harm and the reason.
fn parse_heading(line: &str) -> (Harm, &str) {
    match line.split_once(": ") {
        Some(("harmless", reason)) => (Harm::Harmless, reason),
        Some(("stalls", reason)) => (Harm::Stalls, reason),
        Some(("unsafe", reason)) => (Harm::Unsafe, reason),
        _ => panic!("survivors.txt has a line that is neither a reason nor a mutant: {line}"),
    }
}
