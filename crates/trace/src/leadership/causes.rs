//! Selects the log lines that explain a leader change.
//!
//! Logs are full of warnings, and most are unrelated to any election. A slow write on the leader
//! two seconds before an election is a likely cause, but the same line an hour earlier, or on an
//! idle follower, isn't. So we estimate when the leader was lost, take the nearest line of each
//! symptom, and keep it if its kind and its node fit. That's evidence, but not proof.
//!
//! In general, a line has to come from the old leader or a candidate, or be about the old leader.
//! It can be written up to `CAUSE_WINDOW` before the leader was lost. A slow write or a late
//! heartbeat must also have begun before the election, and can't have ended long before it.
//!
//! Some causes are logged only after the election. A node reports a slow write when the write
//! finishes, and a crash when it restarts. Those lines are added to the change afterward.

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::NodeId;

use super::{CAUSE_WINDOW, LATE_WINDOW, Leadership, Series};
use crate::format::symptom::{Symptom, SymptomKind};
use crate::leadership::clue::Clue;

/// How long a new member may take to first respond. A higher term that's seen later may come from
/// an ordinary timeout instead.
const FIRST_RESPONSE_WINDOW: Duration = Duration::from_secs(5);

impl Leadership {
    /// Files a log line under the latest leader change if it explains that, or else under the next.
    pub(super) fn add_clue(&mut self, clue: Clue) {
        if !self.explains_latest_change(&clue) {
            self.save_for_next_change(clue);
            return;
        }

        let is_duplicate = |cause: &Clue| cause.node == clue.node && cause.symptom == clue.symptom;
        if let Some(change) = &mut self.latest_change
            && !change.causes.iter().any(is_duplicate)
        {
            change.causes.push(clue);
        }
    }

    /// Whether `clue` is a line that the former leader logged late, and shows why it was replaced.
    fn explains_latest_change(&self, clue: &Clue) -> bool {
        use SymptomKind as Kind;
        let Some(change) = self.latest_change() else { return false };
        if change.from != Some(clue.node) || change.from == change.to {
            return false;
        }

        // etcd begins a graceful shutdown with a transfer, and may not log the signal.
        let shows_shutdown = |cause: &Clue| {
            let kind = cause.symptom.kind;
            cause.node == clue.node
                && matches!(kind, Kind::Shutdown | Kind::Transfer | Kind::AbortedTransfer)
        };
        let delay = clue.at.since(change.at);
        // Until the former leader learns that it was replaced, the fault that cost it the
        // leadership may still be going on.
        let is_unaware = self.is_predecessor_unaware;
        match clue.symptom.kind {
            Kind::SlowDisk | Kind::DiskError | Kind::LateHeartbeat => {
                (is_unaware || delay <= LATE_WINDOW) && clue.fits_election_at(change.election_start)
            }
            // A node that learned it was replaced was still running then, so its exit isn't the
            // cause unless it was already shutting down.
            Kind::Stop => {
                is_unaware || (delay <= LATE_WINDOW && change.causes.iter().any(shows_shutdown))
            }
            Kind::NoQuorum | Kind::Crash | Kind::LostEntries => is_unaware,
            Kind::LostPeer => is_unaware && delay <= CAUSE_WINDOW,
            _ => false,
        }
    }

    /// Saves `clue` as a possible cause of the next change. If a node keeps logging one symptom,
    /// only the first and last lines of the series are kept.
    fn save_for_next_change(&mut self, clue: Clue) {
        // A node that shuts down loses all of its peers, so those lines explain nothing.
        let is_ongoing = |series: &Series<Clue>| clue.at.since(series.last.at) <= CAUSE_WINDOW;
        let shutdown_key = (clue.node, Symptom { kind: SymptomKind::Shutdown, peer: None });
        if clue.symptom.kind == SymptomKind::LostPeer
            && self.clues.get(&shutdown_key).is_some_and(is_ongoing)
        {
            return;
        }

        // A transfer that was aborted can't explain a later election.
        if clue.symptom.kind == SymptomKind::AbortedTransfer {
            self.forget_transfer(clue.node, clue.symptom.peer);
        }

        let first = self.continued_series(&clue).map_or(&clue, |series| &series.first).clone();
        self.clues.insert((clue.node, clue.symptom), Series { first, last: clue });
    }

    /// Forgets that `leader` began a transfer to `target`, or to anyone if that's unknown.
    fn forget_transfer(&mut self, leader: NodeId, target: Option<NodeId>) {
        self.clues.retain(|(node, symptom), _| {
            let is_to_target = target.is_none() || symptom.peer == target;
            !(*node == leader && symptom.kind == SymptomKind::Transfer && is_to_target)
        });
    }

    /// Returns the earlier lines with the same node and symptom, if `clue` belongs to their series
    /// rather than starting a new one.
    fn continued_series(&self, clue: &Clue) -> Option<&Series<Clue>> {
        let series = self.clues.get(&(clue.node, clue.symptom))?;

        // A disk can be slow for hours. If this stall could have caused the current election, it
        // starts a new series, so that it's quoted instead of an unrelated one from long ago.
        if clue.symptom.kind.is_stall() && clue.fits_election_at(self.election_start(None)) {
            return None;
        }

        let follows_closely = clue.at.since(series.last.at) <= CAUSE_WINDOW;
        if follows_closely {
            return Some(series);
        }

        // After a long gap, keep the series only if it led up to the leader's step-down. Its first
        // line then explains the outage, however long that lasts.
        let led_to_step_down = self.stepped_down_at?.since(series.last.at) <= CAUSE_WINDOW;
        led_to_step_down.then_some(series)
    }

    /// Estimates when the cluster lost its leader, from the best evidence available.
    fn leaderless_since(&self) -> Option<Time> {
        // A step-down counts only if an election followed soon. After a longer silence, a node
        // whose log is missing may have been the leader in between.
        let first_campaign = self.campaign_starts().min().unwrap_or(self.now);
        if let Some(stepped_down_at) = self.stepped_down_at
            && stepped_down_at < self.now
            && first_campaign.since(stepped_down_at) <= CAUSE_WINDOW
        {
            return Some(stepped_down_at);
        }

        // A single node may be cut off from a healthy leader, so go by the last one to time out.
        let last_campaign = self.campaign_starts().max();
        let given_up_at = self.given_up.map(|(at, _)| at).filter(|at| self.is_recent(*at));
        last_campaign.or(given_up_at)
    }

    /// Estimates when the current election started. That's when the winner (or else the last node)
    /// began its campaign, or when the leader stepped down, whichever came first.
    pub(super) fn election_start(&self, winner: Option<NodeId>) -> Time {
        let winner_campaign = winner.and_then(|winner| self.campaign_start(winner));
        let campaign = winner_campaign.or(self.campaign_starts().max());
        let start = campaign.into_iter().chain(self.stepped_down_at).min();
        start.or(self.leaderless_since()).unwrap_or(self.now)
    }

    /// Returns the lines that would explain losing the leader now, oldest first.
    pub(crate) fn current_causes(&self) -> Vec<&Clue> {
        self.causes_of_election_at(self.election_start(None))
    }

    /// Returns the lines that explain an election that began at `start`, oldest first.
    pub(super) fn causes_of_election_at(&self, start: Time) -> Vec<&Clue> {
        let lost_at = self.stepped_down_at.or(self.leaderless_since()).unwrap_or(self.now);
        let recent_series =
            self.clues.values().filter(|series| lost_at.since(series.last.at) <= CAUSE_WINDOW);

        // A node may log the same problem many times. Quote the last such line if it came before
        // the leader was lost, and otherwise prefer the first.
        let lines = recent_series.filter_map(|Series { first, last }| {
            let preferred = if last.at <= lost_at { [last, first] } else { [first, last] };
            preferred.into_iter().find(|clue| clue.fits_election_at(start))
        });

        let mut causes: Vec<&Clue> = lines.filter(|clue| self.is_relevant(clue)).collect();
        causes.sort_by_key(|clue| clue.event_number);
        causes
    }

    /// Whether this kind of symptom, on this node, could have contributed to losing the leader.
    fn is_relevant(&self, clue: &Clue) -> bool {
        use SymptomKind as Kind;
        let is_from_leader = self.leader == Some(clue.node);
        match clue.symptom.kind {
            // These only show that the leader was lost, not why.
            Kind::LostLeader | Kind::StepDown => false,
            Kind::HigherTerm => {
                is_from_leader && self.stepped_down_at.is_none_or(|at| clue.at <= at)
            }
            Kind::AddedPeer => is_from_leader && self.was_deposed_by_new_member(clue),
            Kind::Timeout => !is_from_leader,
            Kind::TakeOver => true,
            // Any other trouble on the leader counts, unless it came well after the step-down.
            _ if is_from_leader => {
                self.stepped_down_at.is_none_or(|at| clue.at.since(at) <= LATE_WINDOW)
            }
            Kind::LostPeer => self.leader.is_some() && clue.symptom.peer == self.leader,
            // A node that's slow or has just started may time out under a healthy leader.
            _ => self.leader.is_some() && self.campaigns.contains_key(&clue.node),
        }
    }

    /// Whether the new member named in the log line `addition` soon responded with a higher term.
    fn was_deposed_by_new_member(&self, addition: &Clue) -> bool {
        let higher_term = Symptom { kind: SymptomKind::HigherTerm, ..addition.symptom };
        let Some(series) = self.clues.get(&(addition.node, higher_term)) else {
            return false;
        };

        let response = &series.first;
        addition.event_number < response.event_number
            && response.at.since(addition.at) <= FIRST_RESPONSE_WINDOW
            && self.stepped_down_at.is_none_or(|at| response.at <= at)
    }
}
