//! Simpler sentences about the facts, for people who have not read the paper: everyday words and no
//! section numbers.

use kvorum_raft::{Agreement, NodeId, Note};

use super::fact::FactKind;

impl FactKind {
    /// The sentence for newcomers.
    pub fn in_plain_words(&self) -> String {
        let simple = match self {
            Self::Server(node, note) => in_everyday_words(*node, note),
            _ => None,
        };
        simple.unwrap_or_else(|| without_sections(&self.to_string()))
    }
}

/// The sentence about the commit of a leader's no-op. A newcomer would look for its data on the
/// cards.
pub fn no_op_commit_in_plain_words(commit: &FactKind) -> String {
    if let FactKind::Server(_, note) = commit
        && let Note::Committed { last, copies, own_term: true, on_disk: true } = note
        && is_majority(*copies)
    {
        let (agree, of) = (copies.new.agree, copies.new.of);
        return format!(
            "Entry {last}, the leader's no-op, is on {agree} of {of} disks, so it's committed. It \
             doesn't change any keys."
        );
    }
    format!("{} This entry is the leader's no-op.", commit.in_plain_words())
}

/// Simpler sentences for the most common notes; `None` if the usual sentence is simple enough.
fn in_everyday_words(node: NodeId, note: &Note) -> Option<String> {
    Some(match note {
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
        Note::BecameLeader { term, votes } if is_majority(*votes) => {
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
        Note::Committed { last, copies, own_term: true, on_disk: true } if is_majority(*copies) => {
            let (agree, of) = (copies.new.agree, copies.new.of);
            format!(
                "Entry {last} is committed now that {agree} of {of} nodes have it on disk, so it \
                 can no longer be lost."
            )
        }
        _ => return None,
    })
}

/// Whether these are more than half of one configuration.
fn is_majority(agreement: Agreement) -> bool {
    agreement.old.is_none() && 2 * agreement.new.agree > agreement.new.of
}

/// Removes references to the paper or the thesis: ` (§5.2)`, ` (thesis §9.6)`.
fn without_sections(text: &str) -> String {
    let mut plain = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((before, after)) = rest.split_once(" (") {
        plain += before;
        let (inside, end) = after.split_once(')').unwrap_or((after, ""));
        if !inside.starts_with('§') && !inside.starts_with("thesis §") {
            plain += " (";
            rest = after;
            continue;
        }
        rest = end;
    }
    plain + rest
}

#[cfg(test)]
mod tests {
    use super::without_sections;

    #[test]
    fn only_sections_are_left_out() {
        for (text, plain) in [
            ("n1 no longer leads (§5.2).", "n1 no longer leads."),
            ("n1 waits (thesis §4.2.1), and (as n2) asks (§6).", "n1 waits, and (as n2) asks."),
            ("`set a (b` is done.", "`set a (b` is done."),
            ("n1 votes.", "n1 votes."),
        ] {
            assert_eq!(without_sections(text), plain);
        }
    }
}
