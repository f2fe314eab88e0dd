//! Simpler descriptions of facts for people who haven't read the paper. They use everyday words and
//! leave out the section numbers.

use kvorum_raft::{Agreement, NodeId, Note, QuorumCount};

use super::fact::FactKind;

impl FactKind {
    /// Describes the fact for newcomers. If there's no simpler wording for it, this is the usual
    /// sentence without its references to the paper.
    pub fn in_plain_words(&self) -> String {
        if let Self::Server(node, note) = self
            && let Some(sentence) = simple_sentence(*node, note)
        {
            return sentence;
        }
        strip_citations(&self.to_string())
    }
}

/// Describes the commit of a leader's no-op entry for newcomers. It points out that the entry is a
/// no-op, because they would otherwise look for its data on the cards.
pub fn describe_no_op_commit_plainly(commit: &FactKind) -> String {
    if let FactKind::Server(_, note) = commit
        && let Note::Committed { last, copies, own_term: true, on_disk: true } = note
        && is_simple_majority(*copies)
    {
        let QuorumCount { agree: copy_count, of: voter_count, .. } = copies.new;
        return format!(
            "Entry {last}, the leader's no-op, is on {copy_count} of {voter_count} disks, so it's \
             committed. It doesn't change any keys."
        );
    }

    format!("{} This entry is the leader's no-op.", commit.in_plain_words())
}

/// Returns simpler wording for the most common notes, or `None` if the usual sentence should be
/// used.
fn simple_sentence(node: NodeId, note: &Note) -> Option<String> {
    let sentence = match note {
        Note::AskedForPreVotes { .. } => {
            format!(
                "{node} hasn't heard from a leader for a while, so it checks whether it could win \
                 an election."
            )
        }
        Note::StoodForElection { term, transfer: false, .. } => {
            format!("{node} becomes a candidate and starts an election for term {term}.")
        }
        Note::AnsweredPreVote { candidate, refused: None, .. } => {
            format!("{node} would vote for {candidate}.")
        }
        Note::Voted { candidate, newer: None, .. } | Note::GaveVote { candidate, .. } => {
            format!("{node} votes for {candidate}.")
        }
        Note::BecameLeader { term, votes } if votes.new.of == 1 && votes.old.is_none() => {
            format!("{node} becomes leader of term {term} because it's the only voter.")
        }
        Note::BecameLeader { term, votes } if is_simple_majority(*votes) => {
            format!("{node} wins a majority of the votes and becomes leader of term {term}.")
        }
        Note::Proposed { noop: true, position } => {
            format!(
                "Like every new leader, {node} starts its term by adding a no-op entry (entry {}) \
                 to its log.",
                position.index
            )
        }
        Note::Proposed { noop: false, position } => {
            format!(
                "{node} adds entry {} to its log and sends it to its followers.",
                position.index
            )
        }
        Note::Committed { last, copies, own_term: true, on_disk: true }
            if is_simple_majority(*copies) =>
        {
            let QuorumCount { agree: copy_count, of: voter_count, .. } = copies.new;
            format!(
                "Entry {last} is committed now that {copy_count} of {voter_count} nodes have it on \
                 disk, so it can no longer be lost."
            )
        }
        _ => return None,
    };
    Some(sentence)
}

/// Whether the tally is a plain majority, meaning more than half the voters of a configuration that
/// isn't joint. The simple sentences would be wrong for any other kind of quorum.
fn is_simple_majority(agreement: Agreement) -> bool {
    agreement.old.is_none() && 2 * agreement.new.agree > agreement.new.of
}

/// Removes citations of the paper or thesis, such as ` (§5.2)` and ` (thesis §9.6)`. Other text in
/// parentheses is kept.
fn strip_citations(text: &str) -> String {
    let mut stripped = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((before_open, after_open)) = rest.split_once(" (") {
        stripped += before_open;

        let (contents, after_close) = after_open.split_once(')').unwrap_or((after_open, ""));
        let is_citation = contents.starts_with('§') || contents.starts_with("thesis §");
        if is_citation {
            rest = after_close;
        } else {
            stripped += " (";
            rest = after_open;
        }
    }
    stripped + rest
}

#[cfg(test)]
mod tests {
    use super::strip_citations;

    #[test]
    fn only_citations_are_stripped() {
        for (text, plain) in [
            ("n1 no longer leads (§5.2).", "n1 no longer leads."),
            ("n1 waits (thesis §4.2.1), and (as n2) asks (§6).", "n1 waits, and (as n2) asks."),
            ("`set a (b` is done.", "`set a (b` is done."),
            ("n1 votes.", "n1 votes."),
        ] {
            assert_eq!(strip_citations(text), plain);
        }
    }
}
