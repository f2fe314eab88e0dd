//! Works out what each node knew about the leader, using only that node's own log. Unlike a claim
//! about the whole cluster, the result stays true whatever the missing logs contain.
//!
//! A node's history is divided into phases, such as "followed n1 in term 4," "had no known leader
//! for at least 2.100 s," and "followed n3 in term 5." The hard part is the duration, because a
//! node can find a leader without logging it, and lines may be missing. We therefore count time as
//! leaderless only while the node keeps logging evidence of it. After too long a silence, the next
//! such line starts a new phase.
//!
//! The allowed silence depends on what the node would have logged. A candidate logs each timeout,
//! and an etcd follower logs its new leader. A hashicorp/raft follower finds its leader silently,
//! so its time as a follower counts only if its next timeout says that it had no leader.

use std::fmt;

use kvorum_determinism::sorted::SortedMap;
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::NodeId;

use super::known_term;
use crate::format::symptom::SymptomKind;
use crate::format::{Report, Role};
use crate::leadership::clue::Clue;

/// A candidate logs each timeout, so a longer silence means that lines are missing.
pub(crate) const MAX_CANDIDATE_SILENCE: Duration = Duration::from_secs(30);

/// Within this time, an etcd follower either logs its new leader or times out.
const MAX_FOLLOWER_SILENCE: Duration = Duration::from_secs(5);

/// Lines that are closer together than this can belong to a single role change.
const ROLE_CHANGE_WINDOW: Duration = Duration::from_millis(100);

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

/// A period during which a node's view of the leader stayed the same.
#[derive(Clone, Debug, Default)]
pub struct Phase {
    pub at: Time,
    /// How long the node provably had no known leader, counting from `at`.
    pub leaderless: Option<Duration>,
    /// The first line of each symptom.
    pub clues: Vec<Clue>,
    /// Whether the timestamps are in whole seconds.
    pub(crate) is_approximate: bool,
    belief: Belief,
    /// The term of the role, or of the last candidacy.
    term: Option<u64>,
    has_campaigned: bool,
    /// How long the node can stay silent before it might have found a leader without our knowing.
    max_silence: Duration,
}

impl Phase {
    fn lost_peers(&self) -> impl Iterator<Item = NodeId> {
        let losses = self.clues.iter().filter(|clue| clue.symptom.kind == SymptomKind::LostPeer);
        losses.filter_map(|clue| clue.symptom.peer)
    }

    fn has_symptom(&self, kind: SymptomKind) -> bool {
        self.clues.iter().any(|clue| clue.symptom.kind == kind)
    }

    /// Whether the node has no leader, or is a follower that may not have found one yet.
    fn may_lack_leader(&self) -> bool {
        matches!(self.belief, Belief::Follower | Belief::NoLeader)
    }

    /// Counts the whole phase, from its start, as time without a leader.
    fn relabel_as_leaderless(&mut self) {
        self.belief = Belief::NoLeader;
        self.max_silence = MAX_CANDIDATE_SILENCE;
        // In such a phase, the term is that of the last candidacy rather than a follower's.
        if !self.has_campaigned {
            self.term = None;
        }
    }

    /// Returns the time since the last evidence that the node had no leader, or else since `at`.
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
        let has_restarted = earlier.has_symptom(SymptomKind::Stop);
        if !has_same_leader || has_restarted {
            return false;
        }

        earlier.clues.append(&mut later.clues);
        true
    });
}

/// Writes a sentence that follows the node's name, such as "followed n1 in term 4."
impl fmt::Display for Phase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.belief {
            Belief::Unknown if self.has_campaigned => write!(f, "had run for election")?,
            Belief::Unknown if self.has_symptom(SymptomKind::HasLeader) => {
                write!(f, "had a leader")?
            }
            Belief::Unknown => write!(f, "had an unknown role")?,
            Belief::Follower => write!(f, "was a follower")?,
            Belief::NoLeader => write!(f, "had no known leader")?,
            Belief::Follows(leader) => write!(f, "followed {leader}")?,
            Belief::Leads => write!(f, "acted as the leader")?,
        }
        if let Some(span) = self.leaderless {
            write!(f, " for {}", format_span(span, self.is_approximate))?;
        }

        // If the role is unknown, the opening words have already mentioned the campaign.
        let mention_campaign = self.has_campaigned && self.belief != Belief::Unknown;
        match (mention_campaign, self.term) {
            (true, Some(term)) => write!(f, " and ran for election up to term {term}")?,
            (true, None) => write!(f, " and ran for election")?,
            (false, Some(term)) => write!(f, " in term {term}")?,
            (false, None) => {}
        }

        for (index, peer) in self.lost_peers().enumerate() {
            write!(f, "{} {peer}", if index == 0 { "; it failed to reach" } else { " and" })?;
        }
        write!(f, ".")
    }
}

/// Formats a time without a leader, as in "at least 1.250 s" or "about 3 s."
pub(crate) fn format_span(span: Duration, is_approximate: bool) -> String {
    let bound = if is_approximate { "about" } else { "at least" };
    match span.as_millis() {
        0 => format!("{bound} {} us", span.as_micros()),
        ms if is_approximate && ms % 1_000 == 0 => format!("{bound} {} s", ms / 1_000),
        ms => format!("{bound} {}.{:03} s", ms / 1_000, ms % 1_000),
    }
}

/// Tracks one node's view of the leader as its lines are read.
#[derive(Clone, Debug, Default)]
pub(crate) struct Knowledge {
    pub(crate) current_phase: Phase,
    /// The phase before the current one, until a caller takes it.
    pub(crate) finished_phase: Option<Phase>,
}

/// Each node's phases, oldest first.
pub(crate) type Phases = SortedMap<NodeId, Vec<Phase>>;

impl Knowledge {
    pub(crate) fn follows(&self, leader: NodeId) -> bool {
        self.current_phase.belief == Belief::Follows(leader)
    }

    /// Returns how long the node has had no known leader, or `None` if it may have had one during a
    /// gap in its log. Gaps up to the phase's own limit or `tolerated_silence` are ignored.
    pub(crate) fn time_without_leader(
        &self,
        now: Time,
        tolerated_silence: Duration,
    ) -> Option<Duration> {
        let phase = &self.current_phase;
        let is_unbroken = phase.silence(now) <= phase.max_silence.max(tolerated_silence);
        (phase.belief == Belief::NoLeader && is_unbroken).then(|| now.since(phase.at))
    }

    /// Updates the node's view from a report of its role or its leader.
    pub(crate) fn add_report(&mut self, now: Time, report: &Report) {
        let term = known_term(report);
        match (report.role, report.leader) {
            (Some(Role::Leader), _) => self.update_belief(now, Belief::Leads, term),
            (Some(role @ (Role::Candidate | Role::PreCandidate)), _) => {
                self.record_no_leader(now);
                self.current_phase.has_campaigned = true;
                if role == Role::Candidate && term.is_some() {
                    self.current_phase.term = term;
                }
            }
            (_, Some(leader)) if leader == report.node => self.infer_leader_role(now),
            (_, Some(leader)) => self.update_belief(now, Belief::Follows(NodeId(leader)), term),
            (Some(Role::Follower), None) => {
                // A candidate that falls back to being a follower is still without a leader.
                if !self.extend_leaderless_time(now) {
                    self.begin_phase(now, Belief::Follower, term);
                }
                // Reports from hashicorp/raft have `after_gap`, and its followers find a leader
                // silently.
                self.current_phase.max_silence =
                    if report.after_gap { Duration::ZERO } else { MAX_FOLLOWER_SILENCE };
            }
            (None, None) => {}
        }
    }

    /// Updates the node's view from a symptom that it logged, and lists the line with its phase.
    pub(crate) fn add_clue(&mut self, clue: &Clue) {
        use SymptomKind as Kind;
        let now = clue.at;
        // If nothing is known about the node yet, its first phase begins with this line.
        let phase = &mut self.current_phase;
        if phase.belief == Belief::Unknown && phase.clues.is_empty() {
            phase.at = now;
        }

        let would_log_new_leader = phase.max_silence > Duration::ZERO;
        match clue.symptom.kind {
            // A node that's shutting down closes its own connections.
            Kind::LostPeer if phase.has_symptom(Kind::Shutdown) => return,
            // The election may already be over, so this line doesn't prove that there's no leader.
            Kind::Candidacy if phase.belief == Belief::Unknown => phase.has_campaigned = true,
            Kind::Candidacy => return,
            Kind::NoLeader => return self.record_no_leader_found(now),
            // The line names a leader that the node had until now, so don't extend an older phase.
            Kind::Timeout if clue.symptom.peer.is_some() => {
                self.begin_phase(now, Belief::NoLeader, None)
            }
            Kind::Timeout | Kind::LostLeader | Kind::NoQuorum => self.record_no_leader(now),
            // Older versions of etcd vote even if they have a leader.
            Kind::Vote if matches!(phase.belief, Belief::Follows(_) | Belief::Unknown) => {}
            Kind::Vote | Kind::DeniedVote => self.record_no_leader(now),
            // A node that would log its next leader has none until it does. Any other may find one
            // silently, so all we know is that it's a follower.
            Kind::StepDown if would_log_new_leader => self.record_no_leader(now),
            Kind::StepDown if matches!(phase.belief, Belief::Unknown | Belief::Leads) => {
                self.begin_phase(now, Belief::Follower, None)
            }
            // The node has found its leader without logging it.
            Kind::NewLeader if phase.may_lack_leader() && !would_log_new_leader => {
                self.update_belief(now, Belief::Follower, None)
            }
            Kind::LateHeartbeat | Kind::Transfer => self.infer_leader_role(now),
            _ => {}
        }

        if !self.current_phase.clues.iter().any(|known| known.symptom == clue.symptom) {
            self.current_phase.clues.push(clue.clone());
        }
        if clue.symptom.kind == Kind::Stop {
            self.finish_phase();
        }
    }

    /// Moves the current phase to `finished_phase`, or discards it if it says nothing.
    pub(crate) fn finish_phase(&mut self) {
        let phase = std::mem::take(&mut self.current_phase);
        self.finished_phase =
            (phase.belief != Belief::Unknown || !phase.clues.is_empty()).then_some(phase);
    }

    /// Handles a line that's typical of a leader. A former leader may still log such a line, so it
    /// only counts if the node's role is unknown.
    fn infer_leader_role(&mut self, now: Time) {
        if self.current_phase.belief == Belief::Unknown {
            self.begin_phase(now, Belief::Leads, None);
        }
    }

    /// Handles a line that says the node still hasn't found a leader, such as a hashicorp/raft
    /// timeout with an empty `last-leader` field. It then had none as a follower either.
    fn record_no_leader_found(&mut self, now: Time) {
        let phase = &mut self.current_phase;

        // After a long silence, the line may be about a later phase whose start is missing.
        let is_about_this_phase = phase.silence(now) <= MAX_CANDIDATE_SILENCE;
        if phase.may_lack_leader() && is_about_this_phase {
            phase.relabel_as_leaderless();
        }
        self.record_no_leader(now);
    }

    /// Records evidence that the node has no leader, continuing the current phase if possible.
    fn record_no_leader(&mut self, now: Time) {
        if !self.extend_leaderless_time(now) {
            self.begin_phase(now, Belief::NoLeader, None);
        }
        self.current_phase.max_silence = MAX_CANDIDATE_SILENCE;
    }

    /// Extends a leaderless phase up to `now`, and returns whether the evidence allowed that. A
    /// span that's short enough to be part of a role change isn't reported.
    fn extend_leaderless_time(&mut self, now: Time) -> bool {
        let Some(span) = self.time_without_leader(now, Duration::ZERO) else { return false };
        self.current_phase.leaderless = (span >= ROLE_CHANGE_WINDOW).then_some(span);
        true
    }

    /// Starts a new phase if the belief or the term has changed. A leaderless phase is first
    /// extended up to `now`.
    fn update_belief(&mut self, now: Time, belief: Belief, term: Option<u64>) {
        self.extend_leaderless_time(now);

        let is_new_term = term.is_some() && term != self.current_phase.term;
        if self.current_phase.belief != belief || is_new_term {
            self.begin_phase(now, belief, term);
        }
    }

    /// Starts a new phase. If the current one was only a step in the same role change, the new
    /// phase replaces it and inherits its clues.
    fn begin_phase(&mut self, at: Time, belief: Belief, term: Option<u64>) {
        let phase = &self.current_phase;
        let is_same_role_change = match phase.belief {
            _ if phase.has_campaigned => false,
            Belief::Unknown | Belief::Follower => {
                at.since(phase.at) < ROLE_CHANGE_WINDOW && phase.lost_peers().next().is_none()
            }
            // etcd reports both the loss of a leader and its successor in a single line.
            Belief::NoLeader => at == phase.at,
            Belief::Follows(_) | Belief::Leads => false,
        };
        if !is_same_role_change {
            self.finish_phase();
        }

        let clues = std::mem::take(&mut self.current_phase.clues);
        let max_silence =
            if belief == Belief::NoLeader { MAX_CANDIDATE_SILENCE } else { Duration::ZERO };
        self.current_phase = Phase { at, belief, term, clues, max_silence, ..Phase::default() };
    }
}
