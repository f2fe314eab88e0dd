//! Answers the blackboard's three questions, and explains each answer: whether the logs are
//! possible, which nodes could win an election, and which entries are safe.

use std::cmp::Reverse;

use kvorum_determinism::text::counts::{counted, noun};
use kvorum_determinism::text::lists::and_list_without_serial_comma;
use kvorum_solver::model::{Reign, Square, Term, can_win, format_log, majority, squares, voters};
use kvorum_solver::{Contradiction, Goal, Naming, NoHistory, default_node_name};

use crate::Board;
use crate::safety::{self, Future};
use crate::story::{Ending, Story};
use crate::words::{describe_entries, list_nodes};

const DOOMED: &str = "It can never be committed, because no node can win an election while it has \
    this entry.";
const UNDECIDED: &str = "Kvorum can't decide whether it can still be committed, because it doesn't \
    know whether these logs can occur.";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explanation {
    pub board: Board,
    history: Result<Vec<Reign>, NoHistory>,
    /// The terms of the safe entries, or `None` if the logs are impossible.
    safe: Option<Vec<Term>>,
}

/// How the nodes would vote if one of them started an election.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ballot {
    pub candidate: String,
    pub wins: bool,
    /// The end of a sentence that lists which nodes would grant and deny their votes.
    pub votes: String,
}

/// An entry that could still be overwritten.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnsafeEntry {
    /// The entry's position in the first log that has it.
    pub square: Square,
    /// For example, `entry 2 of term 3`.
    pub label: String,
    pub reason: String,
    pub fate: Fate,
}

/// Whether an entry that isn't safe could still be committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    Committable,
    /// No future leader can have the entry.
    Doomed,
    /// Nothing rules out a commit, but we don't know whether the logs can occur in the first place.
    Undecided,
}

impl Explanation {
    pub(crate) fn new(board: Board) -> Self {
        let history = board.goal.find_history();
        let has_future = !matches!(history, Err(NoHistory::Impossible(_)));
        let safe = has_future.then(|| safety::safe_entries(board.logs()).to_vec());
        Self { board, history, safe }
    }

    /// Whether Raft could have produced the logs, or `None` if the search couldn't decide.
    pub fn is_possible(&self) -> Option<bool> {
        match self.history {
            Ok(_) => Some(true),
            Err(NoHistory::Impossible(_)) => Some(false),
            Err(NoHistory::Undecided) => None,
        }
    }

    /// The short answer to whether the logs are possible.
    pub fn verdict(&self) -> &'static str {
        self.is_possible().map_or("Undecided.", |possible| if possible { "Yes." } else { "No." })
    }

    pub fn contradiction(&self) -> Option<&Contradiction> {
        let Err(NoHistory::Impossible(contradiction)) = &self.history else { return None };
        Some(contradiction)
    }

    pub(crate) fn history(&self) -> Option<&[Reign]> {
        self.history.as_deref().ok()
    }

    /// Why the logs are possible, impossible, or undecided.
    pub fn reason(&self) -> String {
        match &self.history {
            Ok(reigns) => describe_history(reigns, self.board.naming()),
            Err(failure) => self.board.goal.explain_failure(failure),
        }
    }

    /// The nodes that could win the next election, under the names that a cluster uses. A node
    /// that's down can neither run nor vote.
    pub fn electable(&self) -> Vec<String> {
        self.winning_nodes().into_iter().map(default_node_name).collect()
    }

    fn winning_nodes(&self) -> Vec<usize> {
        let ballots = self.ballots();
        (0..ballots.len()).filter(|node| ballots[*node].wins).collect()
    }

    pub fn ballots(&self) -> Vec<Ballot> {
        (0..self.board.logs().len()).map(|node| self.ballot(node)).collect()
    }

    fn ballot(&self, node: usize) -> Ballot {
        let Goal { logs, down, naming, .. } = &self.board.goal;
        let candidate = naming.node(node).to_string();
        if down.contains(&node) {
            return Ballot { candidate, wins: false, votes: "because it's down".to_string() };
        }

        let would_vote = voters(logs, node);
        let running = (0..logs.len()).filter(|node| !down.contains(node));
        let (granted, denied): (Vec<usize>, Vec<usize>) =
            running.partition(|voter| would_vote.contains(voter));

        let separator = if naming.names.iter().any(|name| name.contains(' ')) { ", " } else { " " };
        let list_names = |nodes: &[usize]| {
            nodes.iter().map(|node| naming.node(*node)).collect::<Vec<_>>().join(separator)
        };
        let mut votes =
            format!("with {} of {} votes: {}", granted.len(), logs.len(), list_names(&granted));
        if !denied.is_empty() {
            votes += &format!(" (not {})", list_names(&denied));
        }
        Ballot { candidate, wins: granted.len() >= majority(logs.len()), votes }
    }

    /// The short answer to who could win the next election, such as `n2 and n3.` or `Nobody.`
    pub fn winners(&self) -> String {
        let electable = self.winning_nodes();
        if electable.is_empty() {
            "Nobody.".to_string()
        } else {
            format!("{}.", list_nodes(self.board.naming(), &electable))
        }
    }

    pub fn election_rule(&self) -> String {
        let needed = majority(self.board.logs().len());
        format!(
            "A candidate needs {} to win. A node denies its vote if the candidate's log \
             ends in an earlier term than its own, or ends in the same term but is shorter \
             (§5.4.1).",
            counted(needed as u64, "vote", "votes")
        )
    }

    /// The index of the last safe entry, counted from 1; `None` for impossible logs.
    pub fn safe_index(&self) -> Option<usize> {
        self.safe.as_ref().map(Vec::len)
    }

    pub fn is_safe(&self, square: Square) -> bool {
        let own = self.board.logs().get(square.node).and_then(|log| log.get(..=square.index));
        self.safe.as_ref().zip(own).is_some_and(|(safe, own)| safe.starts_with(own))
    }

    /// Returns the short answer to which entries are safe, followed by the reason.
    pub fn safety(&self) -> (String, String) {
        let Some(safe) = &self.safe else {
            return (
                "Not applicable.".into(),
                "Raft makes no guarantees about logs that it could never produce.".into(),
            );
        };
        if safe.is_empty() {
            return (
                "None.".into(),
                "No entry is stored on every node that could become leader.".into(),
            );
        }

        // The answer is a sentence, so capitalize "entry" or "entries".
        let which = describe_entries(self.board.naming(), 0..safe.len()).replacen('e', "E", 1);
        let reason = format!(
            "Every node that could become leader has a log that starts with {} `{}`.",
            noun(safe.len() as u64, "term", "the terms"),
            format_log(safe)
        );
        (format!("{which}."), reason)
    }

    /// Lists the entries that aren't safe, starting with the one that has the most copies. Nodes
    /// that are down count too, because they can restart.
    pub fn unsafe_entries(&self) -> Vec<UnsafeEntry> {
        if self.safe.is_none() {
            return Vec::new();
        }
        let logs = self.board.logs();
        let contenders = safety::contenders(logs);

        let is_first_copy = |square: &Square| self.holders(*square)[0] == square.node;
        let first_copies = squares(logs).map(|(square, _)| square).filter(is_first_copy);
        let mut entries: Vec<UnsafeEntry> =
            first_copies.filter_map(|square| self.unsafe_entry(square, &contenders)).collect();
        entries
            .sort_by_key(|entry| (Reverse(self.holders(entry.square).len()), entry.square.index));
        entries
    }

    /// The nodes that have a copy of the entry at this position.
    fn holders(&self, square: Square) -> Vec<usize> {
        let logs = self.board.logs();
        let prefix = &logs[square.node][..=square.index];
        (0..logs.len()).filter(|node| logs[*node].starts_with(prefix)).collect()
    }

    /// Returns `None` if the entry is safe. `contenders` are the nodes that could ever be elected.
    fn unsafe_entry(&self, square: Square, contenders: &[usize]) -> Option<UnsafeEntry> {
        let Goal { logs, naming, .. } = &self.board.goal;
        let holders = self.holders(square);
        let winner_without_entry = *contenders.iter().find(|node| !holders.contains(node))?;

        let (fate, outlook) = match contenders.iter().find(|node| holders.contains(node)) {
            None => (Fate::Doomed, DOOMED.to_string()),
            Some(_) if self.is_possible().is_none() => (Fate::Undecided, UNDECIDED.to_string()),
            Some(holder) => {
                let election = self.describe_election(*holder, "with");
                (Fate::Committable, format!("It can still be committed, because {election}."))
            }
        };

        let is_on_majority = holders.len() >= majority(logs.len());
        let reason = format!(
            "It's stored on {} of {} nodes{} {}. {outlook}",
            holders.len(),
            logs.len(),
            if is_on_majority { " (a majority), but" } else { ", and" },
            self.describe_election(winner_without_entry, "without"),
        );
        let term = logs[square.node][square.index];
        let label = format!("entry {} of term {term}", naming.index(square.index));
        Some(UnsafeEntry { square, label, reason, fate })
    }

    /// For example, "n2 could win without it".
    fn describe_election(&self, contender: usize, preposition: &str) -> String {
        let Goal { logs, down, naming, .. } = &self.board.goal;
        let win = if down.contains(&contender) { "restart and win" } else { "win" };
        let mut text = format!("{} could {win} {preposition} it", naming.node(contender));
        if !can_win(logs, contender) {
            text += " if another leader first overwrites newer entries with older ones";
        }
        text
    }

    /// Says who leads at the end of the story, if a row is marked `leader`.
    pub fn leader_sentence(&self) -> Option<String> {
        if let Some(node) = self.board.goal.marked_leader() {
            let ending = if self.winning_nodes().contains(&node) {
                ", so try setting a key and watching the logs"
            } else {
                " because it was elected before any nodes went down"
            };
            return Some(format!("{} is the leader{ending}.", default_node_name(node)));
        }

        let node = *self.board.goal.leaders.first()?;
        let why = if self.board.goal.down.contains(&node) {
            "it's down"
        } else {
            "its log is too far behind to win an election"
        };
        Some(format!("{} isn't the leader because {why}.", default_node_name(node)))
    }

    /// Returns the story of how the logs came about, unless they're impossible or undecided. If a
    /// node is marked `leader` and can win, it's the leader at the end.
    pub fn story(&self) -> Option<Story> {
        Some(Story::from_history(&self.board, self.history()?))
    }

    /// Returns a story in which the entry on `square` is lost or committed, or `None` if that can't
    /// happen.
    pub fn story_with(&self, ending: Ending, square: Square) -> Option<Story> {
        let future = self.future(ending, square)?;
        Some(Story::from_future(&self.board, self.history()?, &future, ending, square))
    }

    /// Returns the terms that would follow the board's history and give the entry on `square` this
    /// `ending`, or `None` if that can't happen.
    pub(crate) fn future(&self, ending: Ending, square: Square) -> Option<Vec<Reign>> {
        let log_through_entry = self.board.logs().get(square.node)?.get(..=square.index)?;
        let last_reign = self.history()?.last()?;
        match ending {
            Ending::Lost => Future::losing(last_reign, log_through_entry),
            Ending::Committed => Future::committing(last_reign, log_through_entry),
        }
    }
}

/// Names the leader of each term, and points out the terms in which nothing was written.
fn describe_history(reigns: &[Reign], naming: &Naming) -> String {
    if reigns.is_empty() {
        return "Every cluster starts out like this.".to_string();
    }

    let leaders =
        reigns.iter().map(|reign| format!("{} in term {}", naming.node(reign.leader), reign.term));
    let mut text = format!(
        "In one possible history, the {} {}.",
        noun(reigns.len() as u64, "leader is", "leaders are"),
        and_list_without_serial_comma(leaders)
    );

    let empty_terms =
        reigns.iter().filter(|reign| reign.logs[reign.leader].last() != Some(&reign.term));
    let empty_terms: Vec<String> = empty_terms.map(|reign| reign.term.to_string()).collect();
    if !empty_terms.is_empty() {
        let which = noun(empty_terms.len() as u64, "term", "terms");
        text += &format!(
            " In {which} {}, the leader replicates older entries without adding any of its own.",
            and_list_without_serial_comma(&empty_terms)
        );
    }
    text
}
