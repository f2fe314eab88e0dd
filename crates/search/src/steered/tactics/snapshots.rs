//! The tactics for a program that takes snapshots (paper, section 7).

use kvorum_raft::NodeId;
use kvorum_sim::cluster::{ClusterConfig, FaultKind, Server};

use super::{Cast, KEY, MoveWriter};
use crate::faults::requests::{delete, set};
use crate::steered::episode::Episode;
use crate::steered::moves::{Hold, Move, Senders};

impl MoveWriter<'_> {
    pub(super) fn overtaken_snapshot(&mut self, cast: &Cast, is_new: bool) {
        let (leader, voters, late) = (cast.leader, &cast.voters, cast.outsiders());
        // All nodes get the entries before the snapshot's last one, so that the rest fits into any
        // message.
        let known = self.writes_to_snapshot().filter(|_| is_new).map(|writes| writes - 1);
        if let Some(known) = known {
            self.write(leader, &cast.followers(), known, None);
            self.heartbeats(leader, &cast.followers(), 2, None);
        }
        self.write(leader, &[], known.map_or(self.interval(), |_| 1), None);
        self.heartbeats(leader, voters, 1, self.messages_of(voters));
        self.write(leader, &[], 1, None);
        self.heartbeats(leader, &late, 1, self.messages_of(&late));
        // The leader takes a snapshot without the last entry, and believes that the late nodes need
        // it.
        self.connect(leader, &[]);
        self.moves.push(Move::Release { to: leader, from: voters.clone(), is_reversed: false });
        // The response to the snapshot would make the leader send the last entry again.
        self.heartbeats(leader, &late, 1, self.messages_of(&late));
        self.connect(leader, &[]);
        self.release(&[leader]);
    }

    pub(super) fn repeated_snapshot(&mut self, cast: &Cast) {
        let (leader, late) = (cast.leader, cast.outsiders());
        self.write(leader, &cast.voters, self.interval(), None);
        self.heartbeats(leader, &late, 2, self.duplicates_of(&[leader]));
        let count = if self.tosses() { self.interval() } else { 1 };
        self.write(leader, &late, count, None);
        self.release(&late);
        self.take_over(cast);
    }

    pub(super) fn late_snapshot_response(&mut self, cast: &Cast) {
        let leader = cast.leader;
        self.install_unconfirmed(cast);
        self.write(leader, &cast.voters, self.interval(), None);
        self.connect(leader, &[]);
        self.release(&[leader]);
        self.moves.push(Move::ReadAmong { node: leader, peers: cast.outsiders() });
    }

    pub(super) fn lost_snapshot_response(&mut self, cast: &Cast) {
        self.install_unconfirmed(cast);
        self.moves.push(Move::ReadAmong { node: cast.leader, peers: cast.outsiders() });
    }

    pub(super) fn restart_after_snapshot(&mut self, cast: &Cast) {
        let (leader, rival, late) = (cast.leader, cast.rival, cast.outsiders());
        // Only the snapshot remembers the first write, which a client then repeats.
        self.write(rival, &[], 1, self.hold(Senders::Clients, true));
        self.heartbeats(leader, &cast.followers(), 1, None);
        self.write(leader, &cast.voters, self.interval(), None);
        self.heartbeats(leader, &late, 2, None);
        if self.tosses() {
            self.reboot(&[&[leader], &cast.followers()[..]].concat());
        }
        self.take_over(cast);
    }

    pub(super) fn deletion_in_snapshot(&mut self, cast: &Cast) {
        let (leader, late) = (cast.leader, cast.outsiders());
        self.heartbeats(leader, &cast.followers(), 1, None);
        let deletion = delete(KEY).filter(|_| self.subject.allows(FaultKind::Ask));
        let others =
            (2..=self.interval() + 1).filter_map(|offset| set(KEY + 1, self.requests + offset));
        self.serve(leader, &cast.voters, deletion.into_iter().chain(others).collect(), 1, None);
        self.heartbeats(leader, &late, 2, None);
        self.take_over(cast);
    }

    pub(super) fn restart_after_install(&mut self, cast: &Cast) {
        let (leader, late) = (cast.leader, cast.outsiders());
        self.write(leader, &cast.voters, self.interval(), None);
        // A second heartbeat would bring entries, and with them another save.
        self.heartbeats(leader, &late, 1, None);
        self.reboot(&late);
        self.moves.push(Move::ReadAmong { node: leader, peers: late });
    }

    pub(super) fn snapshot_of_old_term(&mut self, cast: &Cast) {
        let Some(&successor) = cast.voters.first() else { return };
        let (leader, late) = (cast.leader, cast.outsiders());
        self.write(leader, &[], self.interval(), None);
        // All nodes get the entries, and only the voters learn that they are committed.
        self.heartbeats(leader, &cast.followers(), 1, None);
        self.heartbeats(leader, &cast.voters, 1, None);
        self.elect(successor, &late);
        self.heartbeats(successor, &late, 1, None);
        let (node, peers) = match cast.with_third_candidate() {
            // The old leader's snapshot ends with the same entry as the rival's.
            Some((voters, _)) if self.tosses() => {
                self.elect(cast.rival, &voters);
                (cast.rival, voters)
            }
            _ => (successor, late),
        };
        self.moves.push(Move::ReadAmong { node, peers });
    }

    pub(super) fn snapshot_over_conflict(&mut self, cast: &Cast) {
        let Cast { leader, rival, voters, .. } = cast;
        // The old entries reach beyond the snapshot.
        self.write(*leader, &[], 2 * self.interval(), None);
        self.elect(*rival, voters);
        self.write(*rival, voters, self.interval(), None);
        let followers = [&[*leader], voters.get(1..).unwrap_or_default()].concat();
        self.heartbeats(*rival, &followers, 2, None);
        if self.subject.source.layout().reads_without_log && self.rng.range(0..=2) == 0 {
            self.read_at_deposed(*rival, *leader, voters)
        } else {
            self.moves.push(Move::ReadAmong { node: *rival, peers: followers })
        }
    }

    pub(super) fn follower_ahead(&mut self, cast: &Cast) {
        let late = cast.outsiders();
        self.stagger_snapshots(cast, 1, self.messages_of(&late));
        self.moves.push(Move::ReadAmong { node: cast.leader, peers: late });
    }

    pub(super) fn applied_snapshot(&mut self, cast: &Cast) {
        let (leader, voters, late) = (cast.leader, &cast.voters, cast.outsiders());
        let lead = self.interval().div_ceil(2).max(1);
        self.stagger_snapshots(cast, lead, None);
        // The leader takes its next snapshot with the last entries, which the late nodes get in one
        // message, and don't confirm.
        let last = if self.tosses() { lead } else { self.rng.range(1..=lead) };
        self.write(leader, &cast.followers(), lead - last, None);
        self.write(leader, &[], last, None);
        self.heartbeats(leader, &late, 1, self.messages_of(&late));
        self.heartbeats(leader, voters, 1, None);
        self.heartbeats(leader, &late, 1, self.messages_of(&[leader]));
        self.release(&[leader]);
        self.write(leader, &late, 1, None);
        self.release(&late);
        self.take_over(cast);
    }

    /// Lets the outsiders take their snapshots `lead` entries after the leader's. `hold` is for the
    /// messages that tell them.
    fn stagger_snapshots(&mut self, cast: &Cast, lead: u64, hold: Option<Hold>) {
        self.write(cast.leader, &[], self.interval(), None);
        // All nodes get the entries, and only the leader knows that they are committed.
        self.heartbeats(cast.leader, &cast.followers(), 1, None);
        self.write(cast.leader, &cast.voters, lead, None);
        self.heartbeats(cast.leader, &cast.outsiders(), 1, hold);
    }

    /// Gives the outsiders a snapshot, and holds their responses back.
    fn install_unconfirmed(&mut self, cast: &Cast) {
        let (leader, late) = (cast.leader, cast.outsiders());
        self.write(leader, &cast.voters, self.interval(), None);
        // A leader that sends entries ahead first has to learn that they were lost.
        let heartbeats = u64::from(self.rng.range(0..=2) == 0);
        self.heartbeats(leader, &late, heartbeats, None);
        self.heartbeats(leader, &late, 1, self.messages_of(&late));
    }

    /// Lets the rival, which has installed a snapshot, lead and answer from it.
    fn take_over(&mut self, Cast { rival, voters, .. }: &Cast) {
        self.elect(*rival, voters);
        self.release(&[*rival]);
        self.read(*rival, voters);
        self.moves.push(Move::ReadAmong { node: *rival, peers: voters.clone() });
    }

    /// The exact number of writes after [`Self::level`] that make a new cluster's leader take a
    /// snapshot. Plays them one by one.
    fn writes_to_snapshot(&self) -> Option<u64> {
        let (subject, leader) = (self.subject, NodeId(1));
        *subject.writes_to_snapshot.get_or_init(|| {
            let nodes = subject.source.module().and_then(|module| module.node_count).unwrap_or(3);
            let mut episode = Episode::new(subject, ClusterConfig { nodes, seed: 0 });
            let followers: Vec<_> = (2..=nodes).map(NodeId).collect();
            episode.play(
                subject,
                Move::Elect { candidate: leader, voters: followers.clone(), hold: None },
            );
            let has_snapshot = |writes: &u64| {
                let (followers, requests) =
                    (followers.clone(), Vec::from_iter(set(KEY, writes + 1)));
                let (heartbeats, hold, max_events) = (1, None, u64::MAX);
                episode.play(
                    subject,
                    Move::Serve { node: leader, followers, requests, heartbeats, hold, max_events },
                );
                let fields = episode.run().cluster().server(leader).and_then(Server::shown);
                fields.is_some_and(|fields| fields.compacted() > 0)
            };
            (0..=self.interval()).find(has_snapshot).filter(|writes| *writes > 0)
        })
    }

    /// The writes after which a node has surely taken a snapshot.
    fn interval(&self) -> u64 {
        self.subject.source.layout().snapshot_interval.unwrap_or(1)
    }
}
