//! Tells a program's stall from bad luck. Raft elects a leader only with high probability, so among
//! thousands of runs, a correct program with long timeouts misses a limit now and then.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::{NodeId, Term};
use kvorum_script::recording::replay::{step_to_instant, step_to_time};
use kvorum_script::recording::{Instant, Recording, TimedAction};
use kvorum_sim::check::{Evidence, Property, Run, has_connected_leader};
use kvorum_sim::cluster::{Action, ClusterConfig, ServerEvent};

use crate::replay::Replay;
use crate::trial::{Finding, Trial};

/// A stall that goes on for this long after the judge's limit is no accident.
const EXTRA_TIME: Duration = Duration::from_secs(25);

/// Nor is one that recurs with most of so many other seeds.
const OTHER_SEEDS: u64 = 7;

/// How much later a stall may be found with another seed.
const GRACE: Duration = Duration::from_secs(1);

impl Trial {
    /// Whether this run has ended with a stall that neither lasts nor recurs.
    pub(crate) fn has_bad_luck(&self) -> bool {
        let Err(Finding::Broken(_, violation)) = self.check() else { return false };
        let lasts = match violation.evidence {
            Evidence::Stalled { .. } => self.lasts(|run| !has_connected_leader(run.cluster())),
            Evidence::Unanswered { since } => self.lasts(|run| run.stalled_since() == Some(since)),
            _ => return false,
        };
        !lasts && !self.recurs()
    }

    /// Plays on without further faults. The last client asks again whenever all have given up.
    fn lasts(&self, is_stalled: impl Fn(&Run) -> bool) -> bool {
        let mut actions = self.recording.actions.iter().map(|timed| &timed.action);
        let request = actions.rfind(|action| matches!(action, Action::Request { .. }));
        let (mut run, end) = (self.run.clone(), self.cluster().now() + EXTRA_TIME);
        while is_stalled(&run) {
            if let Some(request) = request
                && run.cluster().request_traces().next().is_none()
            {
                // A request via a node that is down may be refused.
                let _ = run.apply(request);
            }
            if !step_to_time(&mut run, end) {
                return true;
            }
        }
        false
    }

    fn recurs(&self) -> bool {
        let ClusterConfig { nodes, seed } = self.recording.cluster_config;
        let is_live = |run: &Run| run.violation_of(Property::Liveness).is_none();
        let mut stalls = 0;
        for offset in 1..=OTHER_SEEDS {
            let cluster_config = ClusterConfig { nodes, seed: seed.wrapping_add(offset) };
            let mut replay = Replay::about(cluster_config, Property::Liveness);
            for TimedAction { when, action } in &self.recording.actions {
                if replay.pass(when.at, is_live) {
                    replay.act(when.at, action);
                }
            }
            stalls += u64::from(!replay.pass(self.cluster().now() + GRACE, is_live));
        }
        stalls * 2 > OTHER_SEEDS
    }
}

/// The number of split votes during the stall with which a run ends: terms in which connected
/// candidates have shared the votes, so that none got a majority.
pub fn split_votes(recording: &Recording, end: Instant) -> u64 {
    let mut run = Run::about(recording.cluster_config, Some(Property::Liveness));
    // For each term: the time of its last vote, and each candidate's voters.
    let mut terms = BTreeMap::<Term, (Time, BTreeMap<NodeId, BTreeSet<NodeId>>)>::new();
    let actions = recording.actions.iter().map(|timed| (timed.when, Some(&timed.action)));
    for (when, action) in actions.chain([(end, None)]) {
        while step_to_instant(&mut run, when) {
            for event in run.cluster().server_events() {
                if let ServerEvent::Voted { by, term, candidate } = *event {
                    let (at, votes) = terms.entry(term).or_default();
                    *at = run.cluster().now();
                    votes.entry(candidate).or_default().insert(by);
                }
            }
        }
        if let Some(action) = action {
            let _ = run.apply(action);
        }
    }
    let evidence = run.violation_of(Property::Liveness).map(|(_, violation)| violation.evidence);
    let Some(Evidence::Stalled { since } | Evidence::Unanswered { since }) = evidence else {
        return 0;
    };
    let (network, nodes) = (run.cluster().network(), run.cluster().servers().len());
    let split = terms.values().filter(|(at, votes)| {
        let has_rival =
            |one: &NodeId| votes.keys().any(|other| one != other && !network.is_cut(*one, *other));
        *at >= since
            && votes.keys().any(has_rival)
            && votes.values().all(|voters| voters.len() * 2 <= nodes)
    });
    split.count() as u64
}
