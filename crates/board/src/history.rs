//! Can this happen? The search for elections that lead to a board.
//!
//! # Why it is right
//!
//! Only an election can fail, and only because too many nodes have a newer log than the candidate
//! (`model.rs`). An empty log refuses nobody. So it never hurts a node to stay empty for as long as
//! it can, and to receive its entries from the *last* leader that has them. That suggests going
//! backward in time.
//!
//! At first every node is *pinned*: it must have its log of the board. To undo a term, remove that
//! term's entries, and *free* each other node whose log is a prefix of the leader's: it may have
//! received all of it in this term, and have been empty before. The leader stays pinned, and must
//! have been able to win against the pinned logs. A board is possible if all terms can be undone.
//!
//! A term with entries on the board leaves no choice: its leader is the pinned node with most of
//! them. Any other term, also each one after the last on the board, may have had a leader that only
//! passed old entries on. The search tries each pinned node for that. Its state is a term and a set
//! of pinned nodes, so there are at most 29 × 512 states, and it needs no limit of work.
//!
//! # Entries that were lost everywhere
//!
//! These histories never overwrite an entry. Could a lost entry help? It can only make its holder's
//! log newer, so that this node wins where no pinned holder of the same old entries would. That
//! takes more refusing nodes than a minority, two pinned nodes with those old entries (or nobody is
//! freed), and the winner itself: at least `n - majority + 4` nodes. With up to five nodes there
//! are not so many, and the search is complete.
//!
//! With more, a failed search is repeated with [`Leaders::Boosted`], which grants every candidate
//! the newest log that lost entries could have given it, at no cost. Each real history is among
//! those, so a second failure is a proof. A success proves nothing, and the board is *undecided*.

use crate::contradiction::{self, Contradiction, lost_election};
use crate::model::{
    Log, Rank, Reign, Term, branch_ends, can_win, common_length, majority, rank, receive, through,
};
use crate::{MAX_NODES, Naming, Square};

/// The largest cluster in which lost entries can't matter.
const MAX_COMPLETE_NODES: usize = 5;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Possibility {
    Possible(Vec<Reign>),
    Impossible(Contradiction),
    Undecided,
}

/// The logs that the search allows a candidate to have.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Leaders {
    Plain,
    Boosted,
}

/// A set of nodes, a bit for each.
type Nodes = usize;

/// A leader, and the nodes that get their entries from it.
#[derive(Clone, Copy)]
struct Election {
    term: Term,
    leader: usize,
    freed: Nodes,
}

/// The logs must have passed [`contradiction::of_shape`].
pub(crate) fn find(logs: &[Log], naming: &Naming) -> Possibility {
    if let Some(contradiction) = contradiction::of_votes(logs, naming) {
        return Possibility::Impossible(contradiction);
    }
    match search(logs, naming, Leaders::Plain) {
        Ok(elections) => Possibility::Possible(history(logs, &elections)),
        Err(_)
            if logs.len() > MAX_COMPLETE_NODES
                && search(logs, naming, Leaders::Boosted).is_ok() =>
        {
            Possibility::Undecided
        }
        Err(contradiction) => Possibility::Impossible(contradiction),
    }
}

fn members(nodes: Nodes) -> impl Iterator<Item = usize> {
    (0..MAX_NODES).filter(move |node| nodes >> node & 1 == 1)
}

fn nodes_where(logs: &[Log], is_meant: impl Fn(&Log) -> bool) -> Nodes {
    logs.iter().enumerate().map(|(node, log)| Nodes::from(is_meant(log)) << node).sum()
}

fn last_term(logs: &[Log]) -> Term {
    logs.iter().map(|log| rank(log).0).max().unwrap_or(0)
}

fn has_entries(logs: &[Log], term: Term) -> bool {
    logs.iter().any(|log| log.contains(&term))
}

/// The fewest elections that lead to the logs, the latest first, or the reason why the best attempt
/// fails.
fn search(logs: &[Log], naming: &Naming, leaders: Leaders) -> Result<Vec<Election>, Contradiction> {
    let everybody: Nodes = (1 << logs.len()) - 1;
    let minority = logs.len() - majority(logs.len());
    // For each set of pinned nodes, the fewest later elections that leave it.
    let mut states: Vec<Option<Vec<Election>>> = vec![None; everybody + 1];
    states[everybody] = Some(Vec::new());
    // Each leader after the board's last term frees a node, so there are fewer of them than nodes.
    for term in (1..=last_term(logs) + logs.len() as Term).rev() {
        let is_written = has_entries(logs, term);
        let newer_than = |own| nodes_where(logs, |log| rank(through(log, term - 1)) > own);
        let candidate = |own: &Log| {
            let prefixes = nodes_where(logs, |log| own.starts_with(through(log, term)));
            let plain = newer_than(rank(through(own, term - 1)));
            let is_boosted = leaders == Leaders::Boosted && !is_written;
            let boosted =
                if is_boosted { newer_than(boosted_rank(logs, own, term)) } else { plain };
            (prefixes, plain, boosted)
        };
        let candidates: Vec<_> = logs.iter().map(candidate).collect();
        let mut earlier = if is_written { vec![None; states.len()] } else { states.clone() };
        let mut closest: Option<(usize, Nodes)> = None;
        for (pinned, later) in states.iter().enumerate() {
            let Some(later) = later else { continue };
            let newest = |node: &usize| (rank(through(&logs[*node], term)), MAX_NODES - node);
            let writer = members(pinned).max_by_key(newest);
            for leader in members(pinned).filter(|node| !is_written || Some(*node) == writer) {
                let (prefixes, plain, boosted) = candidates[leader];
                let freed = pinned & prefixes & !(1 << leader);
                let left = pinned & !freed;
                // While all nodes are pinned, none can have a lost entry.
                let refusing = left & if pinned == everybody { plain } else { boosted };
                if refusing.count_ones() as usize > minority {
                    let is_closer =
                        |(_, known): (_, Nodes)| refusing.count_ones() < known.count_ones();
                    if closest.is_none_or(is_closer) {
                        closest = Some((leader, refusing));
                    }
                } else if earlier[left].as_ref().is_none_or(|known| known.len() > later.len() + 1) {
                    earlier[left] = Some([later, &[Election { term, leader, freed }][..]].concat());
                }
            }
        }
        if let Some((node, refusing)) = closest.filter(|_| earlier.iter().all(Option::is_none)) {
            let first = Square { node, index: through(&logs[node], term - 1).len() };
            let why = "must already have been there, because later leaders couldn't have delivered \
                them all";
            return Err(lost_election(
                logs,
                naming,
                first,
                &members(refusing).collect::<Vec<_>>(),
                why,
            ));
        }
        states = earlier;
    }
    // Of two equally short histories, the one that ends sooner is the more natural.
    let cost = |elections: &Vec<Election>| {
        (elections.len(), elections.first().map(|election| election.term))
    };
    Ok(states.into_iter().flatten().min_by_key(cost).unwrap_or_default())
}

/// An upper bound of the rank, before `term`, of a log that consists of a prefix of `own` and lost
/// entries.
fn boosted_rank(logs: &[Log], own: &Log, term: Term) -> Rank {
    let minority = logs.len() - majority(logs.len());
    (1..term).fold(rank(&[]), |best, earlier| {
        let is_newer = |node: &usize| rank(through(&logs[*node], earlier - 1)) > best;
        let may_lead = !has_entries(logs, earlier)
            && branch_ends(logs, earlier).into_iter().filter(is_newer).count() <= minority;
        if may_lead { (earlier, 0) } else { best.max(rank(through(own, earlier))) }
    })
}

/// A leader, and for each node the number of its entries that it receives in this term.
struct Plan {
    term: Term,
    leader: usize,
    lengths: Vec<usize>,
}

/// The search delivers every entry as late as possible. A story is more natural if each arrives as
/// early as the elections allow.
fn history(logs: &[Log], elections: &[Election]) -> Vec<Reign> {
    let mut plans: Vec<Plan> = Vec::new();
    for Election { term, leader, freed } in elections.iter().rev().copied() {
        let after_last = plans.last().map_or(1, |plan| plan.term + 1);
        let term = if term > last_term(logs) { after_last } else { term };
        let gets = |node: usize| node == leader || freed >> node & 1 == 1;
        let length = |node| if gets(node) { through(&logs[node], term).len() } else { 0 };
        plans.push(Plan { term, leader, lengths: (0..logs.len()).map(length).collect() });
    }
    for place in 0..plans.len() {
        let offered = through(&logs[plans[place].leader], plans[place].term);
        for (node, log) in logs.iter().enumerate() {
            let needed = plans[place].lengths[node];
            for length in (needed..=common_length(offered, log)).rev() {
                plans[place].lengths[node] = length;
                if length == needed || play(logs, &plans).is_some() {
                    break;
                }
            }
        }
    }
    play(logs, &plans).expect("the search has checked each election")
}

/// `None` if a leader can't win.
fn play(board: &[Log], plans: &[Plan]) -> Option<Vec<Reign>> {
    let mut logs = vec![Log::new(); board.len()];
    let reign = |Plan { term, leader, lengths }: &Plan| {
        can_win(&logs, *leader).then(|| {
            for ((log, last), length) in logs.iter_mut().zip(board).zip(lengths) {
                receive(log, &last[..*length]);
            }
            Reign { term: *term, leader: *leader, logs: logs.clone() }
        })
    };
    plans.iter().map(reign).collect()
}
