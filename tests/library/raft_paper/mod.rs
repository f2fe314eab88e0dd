//! Small examples to read alongside the extended Raft paper and Ongaro's thesis. Each test checks
//! one claim by giving a single server exact inputs and looking at what it does.
//!
//! | Paper | Thesis | Subject | File |
//! |---|---|---|---|
//! | 5.1, 5.2, 5.4.1, 5.6 | 3.3, 3.4, 3.6.1, 3.9 | terms, elections, timers | `elections.rs` |
//! | 6 (end) | 4.2.3, 9.6 | disruptive servers, pre-vote | `pre_vote.rs` |
//! | 5.3, 5.4.2, 5.5 | 3.5, 3.6.2, 3.7, 10.2.2 | replication, commits, duplicate RPCs | `replication.rs` |
//! | 5 (Figure 2) | 3.8, 10.2.1 | persistent state, restarts | `disk.rs` |
//! | 7 (Figure 13) | 5 | snapshots | `snapshots.rs` |
//! | 6 | 4.1, 4.2, 4.3 | membership | `membership.rs` |
//! | | 3.10 | leadership transfer | `transfer.rs` |
//! | 8 | 6.4 | reads, leases | `reads.rs` |
//! | 8 | 6.2, 6.3 | finding the leader, exactly-once requests | `clients.rs` |
//!
//! In the comments, "section" and "Figure" refer to the paper, and n1 is the server with ID 1. Logs
//! are written as lists of terms, so `Server::new(1, 3, 4, &[1, 4])` is n1 in a cluster of three,
//! in term 4, with one entry from term 1 and one from term 4. `position(4, 2)` means term 4, index
//! 2. By default, election timeouts are 150 to 300 ms and heartbeats are 50 ms apart. The helpers
//! are in `server.rs`.
//!
//! Some claims are tested elsewhere:
//!
//! - The five properties in Figure 3 are verified by the checkers in `crates/sim/src/check`, which
//!   `tests/library/swarm.rs` uses, and by `tests/world/exploration`.
//! - Figures 7, 8, and 10, split votes, lost responses, and clock drift have scripts in
//!   `tests/data/scripts`.
//! - Session expiration (thesis 6.3) is tested in `crates/raft/src/store/tests.rs`.
//! - Majorities (thesis 4.1) are tested in `crates/raft/src/quorum.rs`.

mod clients;
mod disk;
mod elections;
mod membership;
mod pre_vote;
mod reads;
mod replication;
mod server;
mod snapshots;
mod transfer;
