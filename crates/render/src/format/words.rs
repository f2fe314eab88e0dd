//! The page's words for roles, for the safety of an entry and for the sides of a partition.

use kvorum_determinism::text::counts::counted;
use kvorum_playground::view::{
    BlockedOn, CommittedData, DiskWaiter, Membership, NodeView, Part, RaftDeviation, RoleView,
    Safety, Shape, Status, Summary, is_unasked,
};
use kvorum_raft::{Config, NodeId, Rule, Rules, majority};
use kvorum_sim::cluster::{Obstacle, ObstacleKind};

/// The kinds of messages, as legends and tables name them.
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

/// The role in words.
pub fn role_words(node: &NodeView) -> String {
    let role = node.role.map_or("Down".to_string(), |role| role.to_string());
    match (node.status, votes_and_voters(node)) {
        (Status::Down, _) if node.failure.is_some() => "Failed".to_string(),
        (Status::Down, _) => "Down".to_string(),
        (Status::Paused, _) if !node.has(Part::Role) => "Paused".to_string(),
        (Status::Paused, _) => format!("Paused · {}", role.to_ascii_lowercase()),
        (Status::Running, Some((votes, voters))) => format!("{role}: {votes}/{voters}"),
        (Status::Running, _) if is_unreachable(node) => "Unreachable".to_string(),
        (Status::Running, _) if answers_without_role(node) => "Running".to_string(),
        (Status::Running, _) => role,
    }
}

/// The words that replace the role of a running node that is no member.
pub fn outsider_words(node: &NodeView, membership: Membership) -> Option<&'static str> {
    match (node.status, membership) {
        (Status::Running, Membership::NotJoined) => Some("Not joined"),
        (Status::Running, Membership::Removed) => Some("Removed"),
        _ => None,
    }
}

/// A candidate's votes among all voters: `2 of 5`. In a joint configuration they are those of one
/// half.
pub fn vote_count(node: &NodeView) -> Option<String> {
    votes_and_voters(node).map(|(votes, voters)| format!("{votes} of {voters}"))
}

pub(crate) fn votes_and_voters(node: &NodeView) -> Option<(usize, usize)> {
    let (votes, needed) = node.votes?;
    let mut halves = node.config.iter().flat_map(Config::halves);
    let voters = halves.find(|half| majority(half) == needed);
    Some((votes, voters.map_or((2 * needed).saturating_sub(1), <[_]>::len)))
}

/// The status of an etcd member without a leader does not say whether it is a follower or a
/// candidate.
fn answers_without_role(node: &NodeView) -> bool {
    let has_address = node.process.as_ref().is_some_and(|process| !process.url.is_empty());
    has_address && node.role == Some(RoleView::Unknown) && node.failure.is_none()
}

/// Whether a member of a real cluster is asked, and does not answer.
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

/// How safe an entry is, in words.
pub fn safety_words(safety: Safety) -> &'static str {
    match safety {
        Safety::Committed => "committed",
        Safety::OnDisk => "on disk, not known to be committed",
        Safety::InMemory => "in memory only",
        Safety::Seen => "not known to be committed",
    }
}

/// The text that replaces a log without entries.
pub fn empty_log_words(node: &NodeView) -> &'static str {
    match node.status {
        _ if node.process.as_ref().is_some_and(|process| !process.has_wire) => "entries unknown",
        _ if node.process.is_some() => "no entries seen",
        _ if node.log_len > 0 => "all in snapshot",
        Status::Down => "nothing on disk",
        Status::Running | Status::Paused => "no entries yet",
    }
}

/// The text that replaces the logs of a cluster without any.
pub const NO_LOGS: &str = "No node has a log. To show one, a program keeps a list of entries of the \
    form `{ term, … }` in its `log` field.";

/// The same for a real cluster.
pub const NO_LOGS_SEEN: &str = "Kvorum hasn't seen any entries. It reads them from the messages that \
    the nodes exchange, as long as those look like Raft messages.";

/// The text beside a log: the role of the node, or the leader's `match_index` and `next_index` for
/// it.
pub fn log_words(node: &NodeView, follower: Option<(u64, u64)>) -> String {
    match follower {
        _ if node.role == Some(RoleView::Leader) => "leader".to_string(),
        Some((matches, next)) => format!("match {matches}, next {next}"),
        None => node.status.to_string(),
    }
}

/// A heading for the committed data: `Committed data`, `Committed data · n3 lags`.
pub fn committed_words(committed: Option<&CommittedData>) -> String {
    let Some(CommittedData { lagging, differing, len, .. }) = committed else {
        return "All nodes are down".to_string();
    };
    if *len == 0 && differing.is_empty() {
        // A node that lags behind an empty store misses no data.
        return "Committed data".to_string();
    }
    let phrase = |nodes: &[NodeId], one: &str, many: &str| match nodes {
        [] => String::new(),
        [node] => format!(" · {node} {one}"),
        [first, second] => format!(" · {first} {second} {many}"),
        nodes => format!(" · {} {many}", counted(nodes.len() as u64, "node", "nodes")),
    };
    format!(
        "Committed data{}{}",
        phrase(differing, "differs", "differ"),
        phrase(lagging, "lags", "lag")
    )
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

/// The reason why a node is blocked, for its card.
pub fn blocked_words(on: &BlockedOn) -> String {
    match on {
        BlockedOn::Disk(DiskWaiter::OwnVote | DiskWaiter::Vote(_)) => "saving its vote".to_string(),
        BlockedOn::Disk(DiskWaiter::OwnCopy | DiskWaiter::Answer(_)) => {
            "waiting for disk".to_string()
        }
        BlockedOn::LostEntries { leader, .. } => format!("lost entries {leader} expects"),
        BlockedOn::Unheard { leader } => format!("can't reach {leader}"),
        BlockedOn::Copies { .. } if on.awaits_write() => "waiting for a write".to_string(),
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

/// Whether these nodes are running and connected, so that something else keeps them from helping.
fn is_reachable(obstacle: &Obstacle) -> bool {
    use ObstacleKind::{Disk, Hears, Leads, Lost, NewerLog};

    matches!(obstacle.kind, Disk | Lost | Leads | Hears(_) | NewerLog)
}

/// `A` for the first side.
pub fn side_letter(number: usize) -> char {
    u8::try_from(number).ok().and_then(|number| b'A'.checked_add(number)).map_or('?', char::from)
}
