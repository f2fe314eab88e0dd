//! Tells what each node knew of the leader, by its own lines alone. Unlike a statement about the
//! cluster, that stays true whatever the missing logs contain.

use std::collections::BTreeMap;
use std::fmt;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::NodeId;

use crate::format::symptom::SymptomKind;
use crate::format::{Report, Role};
use crate::leadership::clue::Clue;

/// A candidate logs each timeout, so lines are missing from a longer silence.
pub(crate) const CANDIDATE_SILENCE: Duration = Duration::from_secs(30);

/// A follower of etcd logs its new leader, or else times out within this time.
const FOLLOWER_SILENCE: Duration = Duration::from_secs(5);

/// The lines of one change of role come within this time.
const SAME_STEP: Duration = Duration::from_millis(100);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Belief {
    #[default]
    Unknown,
    /// A follower whose lines don't say whether it has a leader.
    Follower,
    NoLeader,
    Follows(NodeId),
    Leads,
}

/// A time in which a node's knowledge of the leader stayed the same.
#[derive(Clone, Debug, Default)]
pub struct Phase {
    pub at: Time,
    /// For how long the lines prove that the node knew no leader.
    pub leaderless: Option<Duration>,
    /// The first line of each symptom.
    pub clues: Vec<Clue>,
    /// Whether the lines have only whole seconds.
    pub(crate) is_rough: bool,
    belief: Belief,
    /// The term of the role, or of the last candidacy.
    term: Option<u64>,
    has_campaigned: bool,
    /// For how long after its last proof the node can't have found a leader without a line.
    max_silence: Duration,
}

impl Phase {
    fn lost_peers(&self) -> impl Iterator<Item = NodeId> {
        let losses = self.clues.iter().filter(|clue| clue.symptom.kind == SymptomKind::LostPeer);
        losses.filter_map(|clue| clue.symptom.peer)
    }

    fn silence(&self, now: Time) -> Duration {
        now.since(self.at + self.leaderless.unwrap_or_default())
    }
}

/// Joins consecutive phases in which a node followed the same leader in the same term.
///
/// etcd can log the loss of the old leader after the line that reveals the new one, which would
/// otherwise split the new leader's phase in two.
pub(crate) fn merge_repeated_phases(phases: &mut Vec<Phase>) {
    phases.dedup_by(|later, earlier| {
        let has_same_leader = matches!(later.belief, Belief::Follows(_))
            && later.belief == earlier.belief
            && later.term == earlier.term;
        let has_restarted = earlier.clues.iter().any(|clue| clue.symptom.kind == SymptomKind::Stop);
        if !has_same_leader || has_restarted {
            return false;
        }

        earlier.clues.append(&mut later.clues);
        true
    });
}

/// A sentence without its subject, the node.
impl fmt::Display for Phase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.belief {
            Belief::Unknown if self.has_campaigned => write!(f, "had run for election")?,
            Belief::Unknown => write!(f, "had an unknown role")?,
            Belief::Follower => write!(f, "was a follower")?,
            Belief::NoLeader => write!(f, "had no known leader")?,
            Belief::Follows(leader) => write!(f, "followed {leader}")?,
            Belief::Leads => write!(f, "acted as the leader")?,
        }
        if let Some(span) = self.leaderless {
            write!(f, " for {}", span_text(span, self.is_rough))?;
        }
        match (self.has_campaigned && self.belief != Belief::Unknown, self.term) {
            (true, Some(term)) => write!(f, " and ran for election up to term {term}")?,
            (true, None) => write!(f, " and ran for election")?,
            (false, Some(term)) => write!(f, " in term {term}")?,
            (false, None) => {}
        }
        for (count, peer) in self.lost_peers().enumerate() {
            write!(f, "{} {peer}", if count == 0 { "; it failed to reach" } else { " and" })?;
        }
        write!(f, ".")
    }
}

pub(crate) fn span_text(span: Duration, is_rough: bool) -> String {
    let bound = if is_rough { "about" } else { "at least" };
    match span.as_millis() {
        0 => format!("{bound} {} us", span.as_micros()),
        ms if is_rough && ms % 1_000 == 0 => format!("{bound} {} s", ms / 1_000),
        ms => format!("{bound} {}.{:03} s", ms / 1_000, ms % 1_000),
    }
}

/// The knowledge of one node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Knowledge {
    pub(crate) current: Phase,
    /// The phase before the current one, until a caller takes it.
    pub(crate) ended: Option<Phase>,
}

/// The phases of each node, the oldest first.
pub(crate) type Phases = BTreeMap<NodeId, Vec<Phase>>;

impl Knowledge {
    pub(crate) fn follows(&self, leader: NodeId) -> bool {
        self.current.belief == Belief::Follows(leader)
    }

    /// For how long the node has known no leader by now. `silence` is how far back the line at
    /// hand vouches for that.
    pub(crate) fn leaderless(&self, now: Time, silence: Duration) -> Option<Duration> {
        let phase = &self.current;
        let is_unbroken = phase.silence(now) <= phase.max_silence.max(silence);
        (phase.belief == Belief::NoLeader && is_unbroken).then(|| now.since(phase.at))
    }

    pub(crate) fn add_report(&mut self, now: Time, report: &Report) {
        let term = report.term.filter(|term| *term > 0);
        match (report.role, report.leader) {
            (Some(Role::Leader), _) => self.believe(now, Belief::Leads, term),
            (Some(role @ (Role::Candidate | Role::PreCandidate)), _) => {
                self.lack_leader(now);
                self.current.has_campaigned = true;
                self.current.term = term.filter(|_| role == Role::Candidate).or(self.current.term);
            }
            (_, Some(leader)) if leader == report.node => self.act_as_leader(now),
            (_, Some(leader)) => self.believe(now, Belief::Follows(NodeId(leader)), term),
            (Some(Role::Follower), None) => {
                if !self.prolong(now) {
                    self.begin(now, Belief::Follower, term);
                }
                // A follower of hashicorp/raft finds its leader without a line.
                self.current.max_silence =
                    if report.after_gap { Duration::ZERO } else { FOLLOWER_SILENCE };
            }
            (None, None) => {}
        }
    }

    pub(crate) fn add_clue(&mut self, clue: &Clue) {
        use SymptomKind as Kind;
        let (now, phase) = (clue.at, &mut self.current);
        if phase.belief == Belief::Unknown && phase.clues.is_empty() {
            phase.at = now;
        }
        let is_searching = matches!(phase.belief, Belief::Follower | Belief::NoLeader);
        let is_shutting_down = phase.clues.iter().any(|known| known.symptom.kind == Kind::Shutdown);
        match clue.symptom.kind {
            // The node closes its own connections.
            Kind::LostPeer if is_shutting_down => return,
            // The election may be over, so the line proves no time without a leader.
            Kind::Candidacy if phase.belief == Belief::Unknown => phase.has_campaigned = true,
            Kind::Candidacy => return,
            Kind::NoLeader => {
                if is_searching && phase.silence(now) <= CANDIDATE_SILENCE {
                    phase.term = phase.term.filter(|_| phase.has_campaigned);
                    (phase.belief, phase.max_silence) = (Belief::NoLeader, CANDIDATE_SILENCE);
                }
                return self.lack_leader(now);
            }
            Kind::Timeout if clue.symptom.peer.is_some() => self.begin(now, Belief::NoLeader, None),
            Kind::Timeout | Kind::LostLeader | Kind::NoQuorum => self.lack_leader(now),
            // Older versions of etcd vote even if they have a leader.
            Kind::Vote if matches!(phase.belief, Belief::Follows(_) | Belief::Unknown) => {}
            Kind::Vote | Kind::DeniedVote => self.lack_leader(now),
            Kind::StepDown if phase.max_silence > Duration::ZERO => self.lack_leader(now),
            Kind::StepDown if matches!(phase.belief, Belief::Unknown | Belief::Leads) => {
                self.begin(now, Belief::Follower, None)
            }
            Kind::NewLeader if is_searching && phase.max_silence == Duration::ZERO => {
                self.believe(now, Belief::Follower, None)
            }
            Kind::LateHeartbeat | Kind::Transfer => self.act_as_leader(now),
            _ => {}
        }
        if !self.current.clues.iter().any(|known| known.symptom == clue.symptom) {
            self.current.clues.push(clue.clone());
        }
        if clue.symptom.kind == Kind::Stop {
            self.end();
        }
    }

    /// Ends the current phase, at the end of the node's process or log.
    pub(crate) fn end(&mut self) {
        let phase = std::mem::take(&mut self.current);
        self.ended = (phase.belief != Belief::Unknown || !phase.clues.is_empty()).then_some(phase);
    }

    /// A former leader may still write a leader's line, so it counts only before any role.
    fn act_as_leader(&mut self, now: Time) {
        if self.current.belief == Belief::Unknown {
            self.begin(now, Belief::Leads, None);
        }
    }

    fn lack_leader(&mut self, now: Time) {
        if !self.prolong(now) {
            self.begin(now, Belief::NoLeader, None);
        }
        self.current.max_silence = CANDIDATE_SILENCE;
    }

    /// Counts the time up to now as one without a leader. Returns whether the lines allow that.
    fn prolong(&mut self, now: Time) -> bool {
        let Some(span) = self.leaderless(now, Duration::ZERO) else { return false };
        self.current.leaderless = (span >= SAME_STEP).then_some(span);
        true
    }

    fn believe(&mut self, now: Time, belief: Belief, term: Option<u64>) {
        self.prolong(now);
        if self.current.belief != belief || term.is_some() && term != self.current.term {
            self.begin(now, belief, term);
        }
    }

    fn begin(&mut self, at: Time, belief: Belief, term: Option<u64>) {
        let is_same_step = match self.current.belief {
            _ if self.current.has_campaigned => false,
            Belief::Unknown | Belief::Follower => {
                at.since(self.current.at) < SAME_STEP && self.current.lost_peers().next().is_none()
            }
            // One line of etcd reports both the loss of a leader and its successor.
            Belief::NoLeader => at == self.current.at,
            Belief::Follows(_) | Belief::Leads => false,
        };
        if !is_same_step {
            self.end();
        }
        let clues = std::mem::take(&mut self.current.clues);
        let max_silence =
            if belief == Belief::NoLeader { CANDIDATE_SILENCE } else { Duration::ZERO };
        self.current = Phase { at, belief, term, clues, max_silence, ..Phase::default() };
    }
}
