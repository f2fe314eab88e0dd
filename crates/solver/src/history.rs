//! Decides whether Raft could have produced a board, by searching for elections that lead to it.
//!
//! Take `1 / 1 / 2`. n3 won term 2 with an empty log, so one of the others was still empty then.
//! That node must have received its entry later, from a leader of term 3 that wrote nothing.
//!
//! # Why the search is correct
//!
//! Only an election can fail, and only because too many nodes have a newer log than the candidate
//! (`model.rs`). A node with an empty log votes for anyone. So it never hurts for a node to stay
//! empty as long as it can, and to receive its entries from the *last* leader that has them. That
//! suggests going backward in time.
//!
//! At first every node is *pinned*, meaning that it must have the log shown on the board. To undo a
//! term, remove that term's entries, and *free* each follower whose log is a prefix of the
//! leader's, because it could have been empty until this term. The leader stays pinned, and must
//! have been able to win against the pinned logs. A board is possible if all terms can be undone.
//!
//! If a term has entries on the board, its leader must be the pinned node with the most of them.
//! Any other term, including those after the board's last, may have had a leader that only
//! replicated old entries. The search tries each pinned node in that role. Its state is a term and
//! a set of pinned nodes, so there are at most 29 × 512 states, and it needs no work limit.
//!
//! # Entries that were lost everywhere
//!
//! These histories never overwrite an entry. Could a lost entry help? It can only make its holder's
//! log newer, so that this node wins where no pinned holder of the same old entries would. That
//! takes more than a minority of nodes that deny their votes, two pinned nodes with those old
//! entries (or nobody is freed), and the winner itself: at least `n - majority + 4` nodes. A
//! cluster of up to five nodes doesn't have that many, so the search is complete.
//!
//! In a larger cluster, a failed search is repeated with [`Leaders::Boosted`], which gives every
//! candidate the newest log that lost entries could have given it, at no cost. That covers every
//! real history, so a second failure proves that the board is impossible. A success proves nothing,
//! so the board is *undecided*.

use crate::contradiction::{self, Contradiction, lost_election};
use crate::model::{
    Log, Rank, Reign, Square, Term, branch_ends, can_win, common_length, entries_through_term,
    majority, rank, receive,
};
use crate::{MAX_NODES, Naming};

/// The largest cluster in which lost entries can't matter.
const MAX_COMPLETE_NODES: usize = 5;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NoHistory {
    Impossible(Contradiction),
    Undecided,
}

/// The logs that the search allows a candidate to have.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Leaders {
    Plain,
    Boosted,
}

/// A set of nodes, with one bit per node.
type NodeSet = usize;

/// A leader, and the nodes that get their entries from it.
#[derive(Clone, Copy)]
struct Election {
    term: Term,
    leader: usize,
    freed: NodeSet,
}

/// For each set of pinned nodes, the shortest list of later elections that leads back to that set.
type States = Vec<Option<Vec<Election>>>;

/// How the other logs compare with that of a node that might have led a term.
#[derive(Clone, Copy)]
struct Candidate {
    /// The nodes that could have received their whole log from the candidate.
    prefixes: NodeSet,
    /// The nodes whose logs were more up to date when the term began.
    newer: NodeSet,
    /// Like `newer`, but after any boost from [`Leaders::Boosted`].
    newer_after_boost: NodeSet,
}

/// An election that a candidate would have lost.
#[derive(Clone, Copy)]
struct Defeat {
    candidate: usize,
    denied_by: NodeSet,
}

pub(crate) fn find(logs: &[Log], naming: &Naming) -> Result<Vec<Reign>, NoHistory> {
    if let Some(contradiction) = contradiction::find(logs, naming) {
        return Err(NoHistory::Impossible(contradiction));
    }

    let can_lost_entries_matter = logs.len() > MAX_COMPLETE_NODES;
    match search(logs, naming, Leaders::Plain) {
        Ok(elections) => Ok(build_history(logs, &elections)),
        Err(_) if can_lost_entries_matter && search(logs, naming, Leaders::Boosted).is_ok() => {
            Err(NoHistory::Undecided)
        }
        Err(contradiction) => Err(NoHistory::Impossible(contradiction)),
    }
}

fn nodes_in(nodes: NodeSet) -> impl Iterator<Item = usize> {
    (0..MAX_NODES).filter(move |node| nodes >> node & 1 == 1)
}

fn nodes_where(logs: &[Log], predicate: impl Fn(&Log) -> bool) -> NodeSet {
    (0..logs.len()).filter(|node| predicate(&logs[*node])).map(|node| 1 << node).sum()
}

fn last_term(logs: &[Log]) -> Term {
    logs.iter().map(|log| rank(log).0).max().unwrap_or(0)
}

fn has_entries(logs: &[Log], term: Term) -> bool {
    logs.iter().any(|log| log.contains(&term))
}

/// Returns the shortest list of elections that leads to the logs, latest first. If there is none,
/// the error explains why the closest attempt fails.
fn search(logs: &[Log], naming: &Naming, leaders: Leaders) -> Result<Vec<Election>, Contradiction> {
    // Going backward in time, we start with every node pinned to its log on the board.
    let all_nodes: NodeSet = (1 << logs.len()) - 1;
    let mut states: States = vec![None; all_nodes + 1];
    states[all_nodes] = Some(Vec::new());

    // Each leader after the board's last term frees a node, so there are fewer of them than nodes.
    for term in (1..=last_term(logs) + logs.len() as Term).rev() {
        match undo_term(logs, term, leaders, &states) {
            Ok(earlier_states) => states = earlier_states,
            Err(defeat) => return Err(explain_defeat(logs, naming, term, defeat)),
        }
    }

    // Of two equally short histories, the one that ends sooner is more natural.
    let cost = |elections: &Vec<Election>| {
        (elections.len(), elections.first().map(|election| election.term))
    };
    Ok(states.into_iter().flatten().min_by_key(cost).unwrap_or_default())
}

/// Takes one step back in time: computes the states before `term` from the `states` after it. If
/// the term needs a leader but no node could have won, returns the narrowest defeat.
fn undo_term(
    logs: &[Log],
    term: Term,
    leaders: Leaders,
    states: &States,
) -> Result<States, Defeat> {
    // A term without entries may have had no leader, which leaves every state as it is.
    let mut earlier_states =
        if has_entries(logs, term) { vec![None; states.len()] } else { states.clone() };
    let mut defeats = Vec::new();
    let candidates: Vec<Candidate> =
        logs.iter().map(|own| compare_logs(logs, own, term, leaders)).collect();

    for (pinned, later_elections) in states.iter().enumerate() {
        let Some(later_elections) = later_elections else { continue };

        for leader in nodes_in(possible_leaders(logs, term, pinned)) {
            match undo_election(logs.len(), pinned, leader, candidates[leader]) {
                Ok(freed) => {
                    let election = Election { term, leader, freed };
                    keep_shorter(&mut earlier_states[pinned & !freed], later_elections, election);
                }
                Err(defeat) => defeats.push(defeat),
            }
        }
    }

    let narrowest_defeat = defeats.into_iter().min_by_key(|defeat| defeat.denied_by.count_ones());
    match narrowest_defeat {
        Some(defeat) if earlier_states.iter().all(Option::is_none) => Err(defeat),
        _ => Ok(earlier_states),
    }
}

/// Returns the pinned followers that could have received their logs from `leader`. Fails if too
/// many of the nodes that stay pinned would have denied it their votes.
fn undo_election(
    node_count: usize,
    pinned: NodeSet,
    leader: usize,
    candidate: Candidate,
) -> Result<NodeSet, Defeat> {
    let freed = pinned & candidate.prefixes & !(1 << leader);

    // While all nodes are pinned, none can have a lost entry.
    let are_all_pinned = pinned.count_ones() as usize == node_count;
    let newer = if are_all_pinned { candidate.newer } else { candidate.newer_after_boost };
    let denied_by = pinned & !freed & newer;

    let votes = node_count - denied_by.count_ones() as usize;
    if votes < majority(node_count) {
        return Err(Defeat { candidate: leader, denied_by });
    }
    Ok(freed)
}

/// Stores `later` followed by `election`, unless the known list is at least as short.
fn keep_shorter(known: &mut Option<Vec<Election>>, later: &[Election], election: Election) {
    if known.as_ref().is_none_or(|known| known.len() > later.len() + 1) {
        *known = Some([later, &[election]].concat());
    }
}

/// The nodes that could have led `term`. If the term has entries, that's the first pinned node with
/// the most of them.
fn possible_leaders(logs: &[Log], term: Term, pinned: NodeSet) -> NodeSet {
    if !has_entries(logs, term) {
        return pinned;
    }
    let writer = nodes_in(pinned)
        .min_by_key(|node| std::cmp::Reverse(rank(entries_through_term(&logs[*node], term))));
    writer.map_or(0, |node| 1 << node)
}

/// Compares every log with `own`, the log of a candidate for `term`.
fn compare_logs(logs: &[Log], own: &Log, term: Term, leaders: Leaders) -> Candidate {
    let is_boosted = leaders == Leaders::Boosted && !has_entries(logs, term);
    let newer_than =
        |limit: Rank| nodes_where(logs, |log| rank(entries_through_term(log, term - 1)) > limit);

    let prefixes = nodes_where(logs, |log| own.starts_with(entries_through_term(log, term)));
    let newer = newer_than(rank(entries_through_term(own, term - 1)));
    let newer_after_boost =
        if is_boosted { newer_than(boosted_rank(logs, own, term)) } else { newer };
    Candidate { prefixes, newer, newer_after_boost }
}

/// Explains why the closest attempt to elect a leader for `term` failed, and marks that leader's
/// first entry along with the logs that would have denied it their votes.
fn explain_defeat(logs: &[Log], naming: &Naming, term: Term, defeat: Defeat) -> Contradiction {
    let log_at_election = entries_through_term(&logs[defeat.candidate], term - 1);
    let first_entry = Square { node: defeat.candidate, index: log_at_election.len() };
    let deniers: Vec<usize> = nodes_in(defeat.denied_by).collect();

    // This completes the sentence "However, entries with the terms `1 2` on n3 …".
    let why = "must already have been there, because later leaders couldn't have delivered \
    them all";
    lost_election(logs, naming, first_entry, &deniers, why)
}

/// Returns an upper bound on the rank that a log could have had before `term`, if it consisted of a
/// prefix of `own` followed by entries that were later lost.
fn boosted_rank(logs: &[Log], own: &Log, term: Term) -> Rank {
    let minority = logs.len() - majority(logs.len());
    let mut best_rank = rank(&[]);
    for earlier_term in 1..term {
        let is_newer =
            |node: &usize| rank(entries_through_term(&logs[*node], earlier_term - 1)) > best_rank;
        let denials = branch_ends(logs, earlier_term).into_iter().filter(is_newer).count();

        // A node that led a term with no surviving entries could have written some that were lost.
        let may_have_led = !has_entries(logs, earlier_term) && denials <= minority;
        best_rank = if may_have_led {
            (earlier_term, 0)
        } else {
            best_rank.max(rank(entries_through_term(own, earlier_term)))
        };
    }
    best_rank
}

/// What should happen in one term of a history.
struct Plan {
    term: Term,
    leader: usize,
    /// For each node, how long a prefix of its final log it receives in this term.
    lengths: Vec<usize>,
}

/// Turns the search's elections, which are listed latest first, into a history.
fn build_history(logs: &[Log], elections: &[Election]) -> Vec<Reign> {
    let mut plans: Vec<Plan> = Vec::new();
    for Election { term, leader, freed } in elections.iter().rev().copied() {
        // After the board's last term, there's no reason to skip any terms.
        let next_term = plans.last().map_or(1, |plan| plan.term + 1);
        let term = if term > last_term(logs) { next_term } else { term };

        let mut lengths = vec![0; logs.len()];
        for node in nodes_in(freed).chain([leader]) {
            lengths[node] = entries_through_term(&logs[node], term).len();
        }
        plans.push(Plan { term, leader, lengths });
    }

    // The search delivers entries as late as possible, which makes for an unnatural story. In
    // `1 2 / 1 2 / 1`, nobody but n1 would have an entry until term 2.
    for step in 0..plans.len() {
        for node in 0..logs.len() {
            deliver_early(logs, &mut plans, step, node);
        }
    }
    replay(logs, &plans).expect("the search has checked each election")
}

/// Gives `node` as much of its final log in `plans[step]` as the later elections allow. Too much
/// would make it deny a vote that a later leader needs.
fn deliver_early(logs: &[Log], plans: &mut [Plan], step: usize, node: usize) {
    let Plan { term, leader, .. } = plans[step];
    let available = common_length(entries_through_term(&logs[leader], term), &logs[node]);
    let required = plans[step].lengths[node];

    for length in (required + 1..=available).rev() {
        plans[step].lengths[node] = length;
        if replay(logs, plans).is_some() {
            return;
        }
    }
    plans[step].lengths[node] = required;
}

/// Carries out the plans, starting from empty logs. Returns `None` if a leader can't win.
fn replay(final_logs: &[Log], plans: &[Plan]) -> Option<Vec<Reign>> {
    let mut logs = vec![Log::new(); final_logs.len()];
    let mut reigns = Vec::new();
    for Plan { term, leader, lengths } in plans {
        if !can_win(&logs, *leader) {
            return None;
        }

        for ((log, final_log), length) in logs.iter_mut().zip(final_logs).zip(lengths) {
            receive(log, &final_log[..*length]);
        }
        reigns.push(Reign { term: *term, leader: *leader, logs: logs.clone() });
    }
    Some(reigns)
}
