//! Decides whether Raft could have produced some logs, by searching for elections that lead there.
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
//! At first every node is *filled*, meaning that it must already have its entries. To undo a term,
//! remove that term's entries, and *empty* each follower whose log is a prefix of the leader's,
//! because it could have been empty until this term. The leader stays filled, and must have been
//! able to win against the filled logs. The logs are possible if all terms can be undone.
//!
//! If a term has surviving entries, its leader must be the filled node with the most of them.
//! Any other term, including those after the last entry's, may have had a leader that only
//! replicated old entries. The search tries each filled node in that role. Its state is a term and
//! a set of filled nodes, so there are at most 29 × 512 states, and it needs no work limit.
//!
//! # Entries that were lost everywhere
//!
//! These histories never overwrite an entry. Could a lost entry help? It can only make its holder's
//! log newer, so that this node wins where no filled holder of the same old entries would. That
//! takes more than a minority of nodes that deny their votes, two filled nodes with those old
//! entries (or nobody is emptied), and the winner itself: at least `n - majority + 4` nodes. A
//! cluster of up to five nodes doesn't have that many, so the search is complete.
//!
//! In a larger cluster, a failed search is repeated with [`LostEntries::Assumed`], which gives
//! every candidate the newest log that lost entries could have given it, at no cost. That covers
//! every real history, so a second failure proves that the logs are impossible. A success proves
//! nothing, so the logs are *undecided*.

use crate::contradiction::{self, Contradiction, lost_election};
use crate::model::{
    Log, Rank, Reign, Square, Term, can_win, common_length, entries_through_term, majority,
    maximal_logs, rank, receive,
};
use crate::{MAX_NODES, Naming};

/// The largest cluster in which lost entries can't matter.
const MAX_COMPLETE_NODES: usize = 5;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NoHistory {
    Impossible(Contradiction),
    Undecided,
}

/// Whether a candidate may owe its votes to entries that were later overwritten on every node.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LostEntries {
    Ignored,
    Assumed,
}

/// A set of nodes, with one bit per node.
type NodeSet = usize;

/// A leader, and the nodes that get their entries from it.
#[derive(Clone, Copy)]
struct Election {
    term: Term,
    leader: usize,
    receivers: NodeSet,
}

/// Indexed by the [`NodeSet`] of the nodes that already have their entries. Each item is the
/// shortest list of later elections that leads from there to the final logs, if there is one.
type ElectionsByNodeSet = Vec<Option<Vec<Election>>>;

/// How the other logs compare with that of a node that might have led a term.
#[derive(Clone, Copy)]
struct Candidate {
    /// The nodes that could have received their whole log from the candidate.
    prefixes: NodeSet,
    /// The nodes whose logs were more up to date when the term began.
    newer: NodeSet,
    /// Like `newer`, but compared with the newest log that lost entries could give the candidate.
    newer_despite_lost: NodeSet,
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
    match search(logs, naming, LostEntries::Ignored) {
        Ok(elections) => Ok(build_history(logs, &elections)),
        Err(_) if can_lost_entries_matter && search(logs, naming, LostEntries::Assumed).is_ok() => {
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
fn search(
    logs: &[Log],
    naming: &Naming,
    lost: LostEntries,
) -> Result<Vec<Election>, Contradiction> {
    // Go backward in time, starting from the end, when all nodes have their entries.
    let all_nodes: NodeSet = (1 << logs.len()) - 1;
    let mut elections_by_set: ElectionsByNodeSet = vec![None; all_nodes + 1];
    elections_by_set[all_nodes] = Some(Vec::new());

    // Each leader after the last entry must fill an empty log, which limits the extra terms.
    for term in (1..=last_term(logs) + logs.len() as Term).rev() {
        match undo_term(logs, term, lost, &elections_by_set) {
            Ok(before_term) => elections_by_set = before_term,
            Err(defeat) => return Err(explain_defeat(logs, naming, term, defeat)),
        }
    }

    // Of two equally short histories, the one that ends sooner is more natural.
    let cost = |elections: &Vec<Election>| {
        (elections.len(), elections.first().map(|election| election.term))
    };
    Ok(elections_by_set.into_iter().flatten().min_by_key(cost).unwrap_or_default())
}

/// Takes one step back in time, by trying each possible leader of `term`. Both tables are indexed
/// by `filled`, a bitmask of the nodes that must already have their entries; the others may still
/// be empty. If the term needs a leader but no node could have won, returns the narrowest defeat.
fn undo_term(
    logs: &[Log],
    term: Term,
    lost: LostEntries,
    after_term: &ElectionsByNodeSet,
) -> Result<ElectionsByNodeSet, Defeat> {
    // A term without entries may have had no leader, in which case nothing changes.
    let mut before_term =
        if has_entries(logs, term) { vec![None; after_term.len()] } else { after_term.clone() };
    let mut defeats = Vec::new();
    let candidates: Vec<Candidate> =
        logs.iter().map(|own| compare_logs(logs, own, term, lost)).collect();

    for (filled, later_elections) in after_term.iter().enumerate() {
        let Some(later_elections) = later_elections else { continue };

        for leader in nodes_in(possible_leaders(logs, term, filled)) {
            match undo_election(logs.len(), filled, leader, candidates[leader]) {
                Ok(receivers) => {
                    let election = Election { term, leader, receivers };
                    keep_shorter(&mut before_term[filled & !receivers], later_elections, election);
                }
                Err(defeat) => defeats.push(defeat),
            }
        }
    }

    let narrowest_defeat = defeats.into_iter().min_by_key(|defeat| defeat.denied_by.count_ones());
    match narrowest_defeat {
        Some(defeat) if before_term.iter().all(Option::is_none) => Err(defeat),
        _ => Ok(before_term),
    }
}

/// Returns the followers that could have been empty until `leader` sent them its log. Fails if too
/// many of the other `filled` nodes, which already had entries, would have denied it their votes.
fn undo_election(
    node_count: usize,
    filled: NodeSet,
    leader: usize,
    candidate: Candidate,
) -> Result<NodeSet, Defeat> {
    let receivers = filled & candidate.prefixes & !(1 << leader);

    // If every node already has its final entries, none can hold an entry that is later lost.
    let are_all_filled = filled.count_ones() as usize == node_count;
    let newer = if are_all_filled { candidate.newer } else { candidate.newer_despite_lost };
    let denied_by = filled & !receivers & newer;

    let votes = node_count - denied_by.count_ones() as usize;
    if votes < majority(node_count) {
        return Err(Defeat { candidate: leader, denied_by });
    }
    Ok(receivers)
}

/// Stores `later` followed by `election`, unless the known list is at least as short.
fn keep_shorter(known: &mut Option<Vec<Election>>, later: &[Election], election: Election) {
    if known.as_ref().is_none_or(|known| known.len() > later.len() + 1) {
        *known = Some([later, &[election]].concat());
    }
}

/// Which of the `filled` nodes, those that already have their entries, could have led `term`. If
/// the term has entries, that's only the first node with the most of them.
fn possible_leaders(logs: &[Log], term: Term, filled: NodeSet) -> NodeSet {
    if !has_entries(logs, term) {
        return filled;
    }
    let writer = nodes_in(filled)
        .min_by_key(|node| std::cmp::Reverse(rank(entries_through_term(&logs[*node], term))));
    writer.map_or(0, |node| 1 << node)
}

/// Compares every log with `own`, the log of a candidate for `term`.
fn compare_logs(logs: &[Log], own: &Log, term: Term, lost: LostEntries) -> Candidate {
    let assumes_lost = lost == LostEntries::Assumed && !has_entries(logs, term);
    let newer_than =
        |limit: Rank| nodes_where(logs, |log| rank(entries_through_term(log, term - 1)) > limit);

    let prefixes = nodes_where(logs, |log| own.starts_with(entries_through_term(log, term)));
    let newer = newer_than(rank(entries_through_term(own, term - 1)));
    let newer_despite_lost =
        if assumes_lost { newer_than(best_possible_rank(logs, own, term)) } else { newer };
    Candidate { prefixes, newer, newer_despite_lost }
}

/// Explains why the closest attempt to elect a leader for `term` failed, and marks that leader's
/// first entry along with the logs that would have denied it their votes.
fn explain_defeat(logs: &[Log], naming: &Naming, term: Term, defeat: Defeat) -> Contradiction {
    let log_at_election = entries_through_term(&logs[defeat.candidate], term - 1);
    let first_entry = Square { node: defeat.candidate, index: log_at_election.len() };
    let deniers: Vec<usize> = nodes_in(defeat.denied_by).collect();

    let why = "must already have been there, because later leaders couldn't have delivered \
    them all";
    lost_election(logs, naming, first_entry, &deniers, why)
}

/// Returns an upper bound on the rank that a log could have had before `term`, if it consisted of a
/// prefix of `own` followed by entries that were later lost.
fn best_possible_rank(logs: &[Log], own: &Log, term: Term) -> Rank {
    let minority = logs.len() - majority(logs.len());
    let mut best_rank = rank(&[]);
    for earlier_term in 1..term {
        let is_newer =
            |node: &usize| rank(entries_through_term(&logs[*node], earlier_term - 1)) > best_rank;
        let denials = maximal_logs(logs, earlier_term).into_iter().filter(is_newer).count();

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

struct TermPlan {
    term: Term,
    leader: usize,
    /// For each node, how long a prefix of its final log it receives in this term.
    lengths: Vec<usize>,
}

/// Turns the search's elections, which are listed latest first, into a history.
fn build_history(logs: &[Log], elections: &[Election]) -> Vec<Reign> {
    let mut plans: Vec<TermPlan> = Vec::new();
    for Election { term, leader, receivers } in elections.iter().rev().copied() {
        // After the last term that has entries, there's no reason to skip any terms.
        let next_term = plans.last().map_or(1, |plan| plan.term + 1);
        let term = if term > last_term(logs) { next_term } else { term };

        let mut lengths = vec![0; logs.len()];
        for node in nodes_in(receivers).chain([leader]) {
            lengths[node] = entries_through_term(&logs[node], term).len();
        }
        plans.push(TermPlan { term, leader, lengths });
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
fn deliver_early(logs: &[Log], plans: &mut [TermPlan], step: usize, node: usize) {
    let TermPlan { term, leader, .. } = plans[step];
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
fn replay(final_logs: &[Log], plans: &[TermPlan]) -> Option<Vec<Reign>> {
    let mut logs = vec![Log::new(); final_logs.len()];
    let mut reigns = Vec::new();
    for TermPlan { term, leader, lengths } in plans {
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
