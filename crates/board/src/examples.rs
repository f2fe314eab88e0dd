//! Boards to begin with: the paper's figures, and random exercises.

use kvorum_determinism::rng::Rng;

use crate::Board;
use crate::model::{Log, Term, can_win, receive};

/// A figure of the Raft paper (Ongaro and Ousterhout, 2014).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Figure {
    pub name: &'static str,
    pub about: &'static str,
    pub text: &'static str,
}

pub const FIGURES: [Figure; 3] = [
    Figure {
        name: "Figure 6",
        about: "A leader and four followers, some of which lag behind.",
        text: "1 1 1 2 3 3 3 3 / 1 1 1 2 3 / 1 1 1 2 3 3 3 3 / 1 1 / 1 1 1 2 3 3 3",
    },
    Figure {
        name: "Figure 7",
        about: "Followers with missing entries, extra entries, or both.",
        text: "leader: 1 1 1 4 4 5 5 6 6 6 / (a): 1 1 1 4 4 5 5 6 6 / (b): 1 1 1 4 / (c): 1 1 1 4 \
            4 5 5 6 6 6 6 / (d): 1 1 1 4 4 5 5 6 6 6 7 7 / (e): 1 1 1 4 4 4 4 / (f): 1 1 1 2 2 2 \
            3 3 3 3 3",
    },
    Figure {
        name: "Figure 8 (c)",
        about: "An entry that is stored on a majority but can still be lost.",
        text: "S1: 1 2 4 / S2: 1 2 / S3: 1 2 / S4: 1 / S5: 1 3",
    },
];

/// A small board whose logs conflict. About one in three is impossible.
pub fn exercise(seed: u64) -> Board {
    let mut rng = Rng::new(seed, 0);
    let is_possible = pick(&mut rng, 3) > 0;
    loop {
        let nodes = 3 + 2 * pick(&mut rng, 2);
        let mut logs = random_logs(&mut rng, nodes, 5, 5);
        if !is_possible {
            let log = &mut logs[pick(&mut rng, nodes)];
            log.truncate(pick(&mut rng, 4) + 1);
            log.push(log.last().copied().unwrap_or(1) + pick(&mut rng, 2) as Term);
        }
        let conflict =
            |one: &Log| logs.iter().any(|other| !other.starts_with(one) && !one.starts_with(other));
        let is_interesting = logs.iter().any(conflict) && logs.iter().all(|log| !log.is_empty());
        let board = Board::of(logs);
        if is_interesting && board.explain().is_possible() == Some(is_possible) {
            return board;
        }
    }
}

/// A number below `count`.
pub(crate) fn pick(rng: &mut Rng, count: usize) -> usize {
    rng.range(0..=count as u64 - 1) as usize
}

/// The logs after random terms of the model.
pub(crate) fn random_logs(
    rng: &mut Rng,
    nodes: usize,
    terms: Term,
    max_entries: usize,
) -> Vec<Log> {
    let mut logs = vec![Log::new(); nodes];
    for term in 1..=terms {
        let winners: Vec<usize> = (0..nodes).filter(|node| can_win(&logs, *node)).collect();
        let leader = winners[pick(rng, winners.len())];
        let length = (logs[leader].len() + pick(rng, 3)).min(max_entries);
        logs[leader].resize(length, term);
        let offered = logs[leader].clone();
        for log in &mut logs {
            if pick(rng, 5) < 2 {
                receive(log, &offered[..pick(rng, length + 2).min(length)]);
            }
        }
    }
    logs
}
