//! Chooses the lines that explain a change of leader.
//!
//! A line counts as a cause because of its kind, its node and its time, which is evidence and no
//! proof. Some causes are logged only after the election: a node reports a slow write when the
//! write is over, and a crash when it starts again.

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::NodeId;

use super::{CAUSE_WINDOW, LATE_WINDOW, LeaderChange, Leadership, Series};
use crate::format::symptom::{Symptom, SymptomKind};
use crate::leadership::clue::Clue;

/// How long a new member may take for its first answer. After that, it may have timed out.
const FIRST_ANSWER_WINDOW: Duration = Duration::from_secs(5);

impl Leadership {
    /// Adds a line of the former leader to the latest change, if it explains that.
    pub(super) fn add_late(&mut self, clue: &Clue) -> bool {
        use SymptomKind as Kind;
        let is_former =
            |change: &&mut LeaderChange| change.from == Some(clue.node) && change.from != change.to;
        let Some(change) = self.latest.as_mut().filter(is_former) else { return false };
        let (delay, is_unaware) = (clue.at.since(change.at), self.is_predecessor_unaware);
        // Etcd begins a graceful shutdown with a transfer, and may not log the signal.
        let is_leaving = |cause: &Clue| {
            cause.node == clue.node
                && matches!(
                    cause.symptom.kind,
                    Kind::Shutdown | Kind::Transfer | Kind::AbortedTransfer
                )
        };
        let explains = match clue.symptom.kind {
            Kind::SlowDisk | Kind::DiskError | Kind::LateHeartbeat => {
                (is_unaware || delay <= LATE_WINDOW) && clue.fits_election_at(change.started)
            }
            // A node that has learned of its successor was still running, unless it was shutting
            // down already.
            Kind::Stop => {
                is_unaware || delay <= LATE_WINDOW && change.causes.iter().any(is_leaving)
            }
            Kind::NoQuorum | Kind::Crash | Kind::LostEntries => is_unaware,
            Kind::LostPeer => is_unaware && delay <= CAUSE_WINDOW,
            _ => false,
        };
        let is_same = |cause: &Clue| (cause.node, cause.symptom) == (clue.node, clue.symptom);
        if explains && !change.causes.iter().any(is_same) {
            change.causes.push(clue.clone());
        }
        explains
    }

    pub(super) fn add(&mut self, clue: Clue) {
        let shutdown = (clue.node, Symptom { kind: SymptomKind::Shutdown, peer: None });
        let is_recent = |series: &Series<Clue>| clue.at.since(series.last.at) <= CAUSE_WINDOW;
        // A node that shuts down loses all its peers.
        if clue.symptom.kind == SymptomKind::LostPeer
            && self.clues.get(&shutdown).is_some_and(is_recent)
        {
            return;
        }
        if clue.symptom.kind == SymptomKind::AbortedTransfer {
            self.clues.retain(|(node, symptom), _| {
                let is_target = clue.symptom.peer.is_none() || clue.symptom.peer == symptom.peer;
                !(*node == clue.node && symptom.kind == SymptomKind::Transfer && is_target)
            });
        }
        let key = (clue.node, clue.symptom);
        // The lines from the beginning of a long outage are the ones that explain it.
        let explains_outage = |series: &Series<Clue>| {
            self.stepped_down.is_some_and(|at| at.since(series.last.at) <= CAUSE_WINDOW)
        };
        let series =
            self.clues.get(&key).filter(|series| is_recent(series) || explains_outage(series));
        // A disk can be slow for hours. Its series begins with the last stall that may explain the
        // election.
        let is_nearer =
            clue.symptom.kind.is_stall() && clue.fits_election_at(self.election_start(None));
        let first = series.filter(|_| !is_nearer).map_or(&clue, |series| &series.first).clone();
        self.clues.insert(key, Series { first, last: clue });
    }

    /// When each node that still looks for a leader began to.
    pub(super) fn campaign_starts(&self) -> impl Iterator<Item = Time> {
        let going_on =
            self.campaigns.values().filter(|series| self.now.since(series.last) <= CAUSE_WINDOW);
        going_on.map(|series| series.first)
    }

    /// When the leader was lost, for the choice of causes. One node may be cut off alone, so the
    /// last one to time out counts.
    fn leaderless_since(&self) -> Option<Time> {
        // After a longer silence, another node may have led whose log is missing.
        let next_sign = self.campaign_starts().min().unwrap_or(self.now);
        let is_followed = |at: &Time| *at < self.now && next_sign.since(*at) <= CAUSE_WINDOW;
        let given_up =
            self.given_up.map(|(at, _)| at).filter(|at| self.now.since(*at) <= CAUSE_WINDOW);
        self.stepped_down.filter(is_followed).or(self.campaign_starts().max()).or(given_up)
    }

    /// When the winner, or else the last node, began to campaign; or when the leader stepped down,
    /// if that was earlier.
    pub(super) fn election_start(&self, winner: Option<NodeId>) -> Time {
        let own = winner.and_then(|winner| self.campaigns.get(&winner));
        let own = own
            .filter(|series| self.now.since(series.last) <= CAUSE_WINDOW)
            .map(|series| series.first);
        let campaign = own.or(self.campaign_starts().max());
        let start = campaign.into_iter().chain(self.stepped_down).min();
        start.or(self.leaderless_since()).unwrap_or(self.now)
    }

    /// The lines that explain why the leader is lost now, the oldest first.
    pub(crate) fn causes(&self) -> Vec<&Clue> {
        self.causes_of_election_at(self.election_start(None))
    }

    /// Whether the member that a line adds has answered with a higher term right away.
    fn is_deposed_by_added(&self, addition: &Clue) -> bool {
        let higher_term = Symptom { kind: SymptomKind::HigherTerm, ..addition.symptom };
        self.clues.get(&(addition.node, higher_term)).is_some_and(|Series { first, .. }| {
            addition.event < first.event
                && first.at.since(addition.at) <= FIRST_ANSWER_WINDOW
                && self.stepped_down.is_none_or(|at| first.at <= at)
        })
    }

    pub(super) fn causes_of_election_at(&self, start: Time) -> Vec<&Clue> {
        use SymptomKind as Kind;
        let lost_at = self.stepped_down.or(self.leaderless_since()).unwrap_or(self.now);
        let explains = |clue: &&Clue| {
            let is_leader = self.leader == Some(clue.node);
            match clue.symptom.kind {
                Kind::LostLeader | Kind::StepDown => false,
                Kind::HigherTerm => is_leader && self.stepped_down.is_none_or(|at| clue.at <= at),
                Kind::AddedPeer => is_leader && self.is_deposed_by_added(clue),
                Kind::Timeout => !is_leader,
                Kind::TakeOver => true,
                _ if is_leader => {
                    self.stepped_down.is_none_or(|at| clue.at.since(at) <= LATE_WINDOW)
                }
                Kind::LostPeer => self.leader.is_some() && clue.symptom.peer == self.leader,
                // A node that is slow or has just started may time out under a healthy leader.
                _ => self.leader.is_some() && self.campaigns.contains_key(&clue.node),
            }
        };
        let recent =
            self.clues.values().filter(|series| lost_at.since(series.last.at) <= CAUSE_WINDOW);
        let nearest = recent.filter_map(|Series { first, last }| {
            let order = if last.at <= lost_at { [last, first] } else { [first, last] };
            order.into_iter().find(|clue| clue.fits_election_at(start))
        });
        let mut causes: Vec<&Clue> = nearest.filter(explains).collect();
        causes.sort_by_key(|clue| clue.event);
        causes
    }
}
