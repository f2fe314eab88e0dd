//! Explains pre-vote and check-quorum, which the default cluster uses but the paper doesn't.
//!
//! Raft is safe without these two extensions, so the usual captions stay true when they're off,
//! even though the simulator then marks the run as modified.

use kvorum_raft::{Lapses, QuorumCount, Rule, Rules};
use kvorum_sim::cluster::Cluster;

use super::election::candidate_term;
use crate::director::beat::claim::Claim;
use crate::director::beat::{Beat, BeatKind};
use crate::director::queries::quorum;

/// A rule that a demonstration turns off to get the textbook behavior.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Extension {
    PreVote,
    CheckQuorum,
}

impl Extension {
    pub(crate) const ALL: [Self; 2] = [Self::PreVote, Self::CheckQuorum];

    pub(crate) fn from_rule(rule: Rule) -> Option<Self> {
        Self::ALL.into_iter().find(|extension| extension.rule() == rule)
    }

    pub(crate) fn rule(self) -> Rule {
        match self {
            Self::PreVote => Rule::PreVote,
            Self::CheckQuorum => Rule::CheckQuorum,
        }
    }

    pub fn name(self) -> &'static str {
        match self {
            Self::PreVote => "pre-vote",
            Self::CheckQuorum => "check-quorum",
        }
    }

    pub(crate) fn is_on(self, cluster: &Cluster) -> bool {
        cluster.settings().rules.on(self.rule())
    }
}

/// Whether the run would count as the default Raft if no extension had ever been turned off.
pub(crate) fn differs_only_in_extensions(cluster: &Cluster) -> bool {
    let settings = cluster.settings();
    let allowed_rules = without_extensions(Rules::default());
    if without_extensions(settings.rules) != allowed_rules {
        return false;
    }

    // `Lapses` doesn't list its rules, so add the extensions to both sides and compare the results.
    let with_allowed_lapses = |mut lapses: Lapses| {
        lapses.add_rules(allowed_rules);
        lapses
    };
    settings.lapses.is_standard()
        || with_allowed_lapses(settings.lapses) == with_allowed_lapses(Lapses::default())
}

fn without_extensions(mut rules: Rules) -> Rules {
    for extension in Extension::ALL {
        rules.set(extension.rule(), false);
    }
    rules
}

/// Whether a cluster that lacks a majority has no leader or is about to lose it. Without
/// check-quorum, a surviving leader's heartbeats keep its followers from timing out.
pub(crate) fn will_be_leaderless(cluster: &Cluster) -> bool {
    Extension::CheckQuorum.is_on(cluster) || cluster.leader().is_none()
}

/// The caption for an extension that has just been turned on or off.
pub(crate) fn switched(cluster: &Cluster, extension: Extension) -> Beat {
    let reach = quorum::best_reach(cluster);
    let terms_will_rise = reach.lacks() > 0 && will_be_leaderless(cluster);
    let text = match (extension, extension.is_on(cluster)) {
        (Extension::PreVote, false) if terms_will_rise => format!(
            "Pre-vote is off, as in the paper, and only {} of {} nodes can vote. Watch the terms.",
            reach.agree, reach.of
        ),
        (Extension::PreVote, false) => {
            "Pre-vote is off, so every election timeout starts a new term.".into()
        }
        (Extension::PreVote, true) => {
            "Pre-vote is on, so a node starts a new term only if it could win.".into()
        }
        (Extension::CheckQuorum, false) => {
            "Check-quorum is off, so a leader that loses its majority won't step down until it \
             sees a higher term."
                .into()
        }
        (Extension::CheckQuorum, true) => {
            "Check-quorum is on, so a leader that loses its majority will step down.".into()
        }
    };
    Beat::new(BeatKind::ExtensionSwitched, None, text).claiming(Claim::running_now(cluster))
}

/// Explains what happens to the terms in a cluster that has neither a majority nor a leader.
pub(crate) fn failing_elections(cluster: &Cluster) -> Option<Beat> {
    let QuorumCount { agree, needed, of } = quorum::best_reach(cluster);
    if agree == 0 || cluster.leader().is_some() {
        return None;
    }

    if Extension::PreVote.is_on(cluster) {
        let hint = quorum::repair_hint(cluster);
        let text = format!(
            "With only {agree} of {of} nodes, no pre-vote can succeed, so no one starts a new \
             term. {hint}"
        );
        return Some(Beat::new(BeatKind::NoMajority, None, text));
    }

    if cluster.running_nodes().all(|node| candidate_term(node).is_none()) {
        let text = format!(
            "Nobody knows that only {agree} of {of} nodes can vote, so the election timers run \
             down as usual."
        );
        return Some(Beat::new(BeatKind::NoMajority, None, text));
    }

    let text = format!(
        "A candidate can get only {agree} of {of} votes but needs {needed}, so elections fail and \
         the terms keep rising."
    );
    Some(Beat::new(BeatKind::TermsRising, None, text))
}
