//! The labels that the app and its exports use for nodes, log entries, messages, and partitions.

use kvorum_determinism::text::counts::counted;
use kvorum_playground::view::{
    BlockedOn, DiskWaiter, Membership, NodeView, Part, RaftDeviation, RoleView, Safety, Shape,
    Status, Summary, is_unasked,
};
use kvorum_raft::{Config, NodeId, Rule, Rules, majority};
use kvorum_sim::cluster::{Obstacle, ObstacleKind};

/// The text of a slide or a still until there is a caption.
pub const NO_CAPTION: &str = "Nothing has happened yet.";

/// The description of each kind of message, for legends and tables.
pub const MESSAGES: [(Shape, &str); 13] = [
    (Shape::Heartbeat, "A heartbeat from the leader"),
    (Shape::Append, "New log entries"),
    (Shape::AppendOk, "The follower accepted the message"),
    (Shape::AppendRefused, "The follower rejected the message"),
    (Shape::Snapshot, "Part of a snapshot"),
    (Shape::Handover, "A leadership transfer, which starts an election right away"),
    (Shape::VoteRequest, "A request for a vote"),
    (Shape::VoteGranted, "Vote granted"),
    (Shape::VoteRefused, "Vote denied"),
    (Shape::Request, "A client's request"),
    (Shape::Answer, "The response to a client"),
    (Shape::Redirect, "A redirect to another node"),
    (Shape::Message, "A message from your own program"),
];

/// Describes a node's role and status, as in `Leader`, `Candidate: 2/5`, or `Paused · follower`.
pub fn role_words(node: &NodeView) -> String {
    let role = node.role.map_or("Down".to_string(), |role| role.to_string());
    match (node.status, votes_and_voters(node)) {
        (Status::Down, _) if node.failure.is_some() => "Failed".to_string(),
        (Status::Down, _) => "Down".to_string(),
        (Status::Paused, _) if !node.has(Part::Role) => "Paused".to_string(),
        (Status::Paused, _) => format!("Paused · {}", role.to_ascii_lowercase()),
        (Status::Running, Some((votes, voters))) => format!("{role}: {votes}/{voters}"),
        (Status::Running, _) if is_unreachable(node) => "Unreachable".to_string(),
        (Status::Running, _) if responds_without_role(node) => "Running".to_string(),
        (Status::Running, _) => role,
    }
}

/// The label to show instead of the role if a node is running but isn't a member of the cluster.
pub fn non_member_label(node: &NodeView, membership: Membership) -> Option<&'static str> {
    match (node.status, membership) {
        (Status::Running, Membership::NotJoined) => Some("Not joined"),
        (Status::Running, Membership::Removed) => Some("Removed"),
        _ => None,
    }
}

/// Formats a candidate's votes out of all voters, as in `2 of 5`. In a joint configuration, this
/// counts only one of its halves.
pub fn vote_count(node: &NodeView) -> Option<String> {
    votes_and_voters(node).map(|(votes, voters)| format!("{votes} of {voters}"))
}

/// The number of votes that a candidate has, and the number of voters. Returns `None` for a node
/// that isn't a candidate.
pub(crate) fn votes_and_voters(node: &NodeView) -> Option<(usize, usize)> {
    let (votes, needed) = node.votes?;

    // `votes` doesn't include the number of voters, so find the half of the configuration whose
    // majority is `needed`. If there's none, assume the smallest odd cluster with that majority.
    let mut halves = node.config.iter().flat_map(Config::halves);
    let voters = halves.find(|half| majority(half) == needed);
    Some((votes, voters.map_or((2 * needed).saturating_sub(1), <[_]>::len)))
}

/// Whether a real node responds but doesn't report its role. For example, an etcd member that has
/// no leader doesn't say whether it's a follower or a candidate.
fn responds_without_role(node: &NodeView) -> bool {
    let has_address = node.process.as_ref().is_some_and(|process| !process.url.is_empty());
    has_address && node.role == Some(RoleView::Unknown) && node.failure.is_none()
}

/// Whether Kvorum polls this member of a real cluster but gets no response.
fn is_unreachable(node: &NodeView) -> bool {
    node.role == Some(RoleView::Unknown) && node.failure.is_some() && !is_unasked(node)
}

/// The vote that a card shows beside the term. It goes without saying that a candidate or a leader
/// has voted for itself, and a paused node needs the room for its role.
pub fn shown_vote(node: &NodeView) -> Option<NodeId> {
    let is_obvious =
        matches!(node.role, Some(RoleView::Candidate | RoleView::Leader | RoleView::OldLeader));
    if is_obvious || node.status == Status::Paused { None } else { node.voted_for }
}

/// The name that the style sheets use for an entry's safety.
pub fn safety_key(safety: Safety) -> &'static str {
    match safety {
        Safety::Committed => "committed",
        Safety::OnDisk | Safety::Seen => "disk",
        Safety::InMemory => "memory",
    }
}

/// Describes whether an entry is committed, and if not, where it's stored.
pub fn safety_words(safety: Safety) -> &'static str {
    match safety {
        Safety::Committed => "committed",
        Safety::OnDisk => "on disk, not known to be committed",
        Safety::InMemory => "in memory only",
        Safety::Seen => "not known to be committed",
    }
}

/// Explains why a node has no log entries to show.
pub fn empty_log_words(node: &NodeView) -> &'static str {
    match node.status {
        _ if node.process.as_ref().is_some_and(|process| !process.has_wire) => "entries unknown",
        _ if node.process.is_some() => "no entries seen",
        _ if node.log_len > 0 => "all in snapshot",
        Status::Down => "nothing on disk",
        Status::Running | Status::Paused => "no entries yet",
    }
}

/// Shown instead of the logs if no node has one.
pub const NO_LOGS: &str = "No node has a log. To show one, a program keeps a list of entries of the \
    form `{ term, … }` in its `log` field.";

/// Shown instead of the logs of a real cluster until Kvorum has seen an entry.
pub const NO_LOGS_SEEN: &str = "Kvorum hasn't seen any entries. It reads them from the messages that \
    the nodes exchange, as long as those look like Raft messages.";

/// The label beside a node's log. `follower` is the leader's `(match_index, next_index)` for the
/// node. Without it, the label shows the node's status, unless the node is the leader.
pub fn log_words(node: &NodeView, follower: Option<(u64, u64)>) -> String {
    match follower {
        _ if node.role == Some(RoleView::Leader) => "leader".to_string(),
        Some((match_index, next_index)) => format!("match {match_index}, next {next_index}"),
        None => node.status.to_string(),
    }
}

/// How many voters it takes to elect a leader or commit an entry under the simulator's `rules`.
pub fn quorum_size(summary: &Summary, rules: Rules) -> usize {
    // The rules don't apply to a user's program or to a real cluster.
    let is_modified = matches!(summary.modified, RaftDeviation::Rules(_)) && !summary.has_programs;
    if is_modified && !rules.on(Rule::MajorityQuorum) {
        return (summary.members / 2).max(1);
    }
    summary.quorum
}

/// Explains why a node can't make progress, briefly enough to fit on its card.
pub fn blocked_words(on: &BlockedOn) -> String {
    match on {
        BlockedOn::Disk(DiskWaiter::OwnVote | DiskWaiter::Vote(_)) => "saving its vote".to_string(),
        BlockedOn::Disk(DiskWaiter::OwnCopy | DiskWaiter::Answer(_)) => {
            "waiting for disk".to_string()
        }
        BlockedOn::LostEntries { leader, .. } => format!("lost entries {leader} expects"),
        BlockedOn::Unheard { leader } => format!("can't reach {leader}"),
        BlockedOn::Copies { .. } if on.awaits_write() => "waiting for a write".to_string(),
        // Don't blame the network if some of the nodes that aren't helping can be reached.
        BlockedOn::Votes { in_reach, others } if others.iter().any(is_reachable) => {
            let needed = in_reach.half_that_lacks_most().needed;
            format!("can't get {}", counted(needed as u64, "vote", "votes"))
        }
        BlockedOn::Copies { others, .. } if others.iter().any(is_reachable) => {
            "can't commit yet".to_string()
        }
        BlockedOn::Votes { in_reach, .. } | BlockedOn::Copies { in_reach, .. } => {
            let half = in_reach.half_that_lacks_most();
            format!("reaches {}, needs {}", half.agree, half.needed)
        }
        BlockedOn::Learner { learner, .. } => format!("waiting for {learner}"),
        BlockedOn::Change(_) => "change not committed".to_string(),
    }
}

/// Like [`blocked_words`], for a small card. It blames the network only if a link is cut.
pub fn short_blocked_words(on: &BlockedOn) -> &'static str {
    match on {
        BlockedOn::Unheard { .. } => "cut off",
        BlockedOn::Votes { .. } | BlockedOn::Copies { .. } if !on.awaits_write() => "stuck",
        _ => "waiting",
    }
}

/// Whether the nodes behind an obstacle are running and connected, so that something other than a
/// crash or the network keeps them from helping.
fn is_reachable(obstacle: &Obstacle) -> bool {
    use ObstacleKind::{Disk, Hears, Leads, Lost, NewerLog};

    matches!(obstacle.kind, Disk | Lost | Leads | Hears(_) | NewerLog)
}

/// The letter that names a side of a partition, starting with `A` for index 0.
pub fn side_letter(index: usize) -> char {
    u8::try_from(index).ok().and_then(|index| b'A'.checked_add(index)).map_or('?', char::from)
}
