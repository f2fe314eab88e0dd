//! The short explanations that appear when the user clicks *Why?* next to a caption.

use std::rc::Rc;

use kvorum_raft::{NodeId, majority};
use kvorum_sim::cluster::{Cluster, Machine};

use super::extensions::Extension;
use super::{client_reasons, requests};
use crate::director::beat::{Beat, BeatKind, names};
use crate::director::queries::quorum::{best_reach, current_leader};
use crate::view::{NodeView, Safety, Subject};

const MAJORITIES_OVERLAP: &str =
    "Any two majorities have a node in common, which keeps them from making conflicting decisions.";

/// Explains a caption in a few sentences. Returns `None` if there's nothing to add, as with a
/// caption that only quotes the event log.
#[inline(never)]
pub(crate) fn reason(cluster: &Cluster, beat: &Beat) -> Option<String> {
    let voters = cluster.members().voters();
    let quorum = match voters.len() {
        1 => "the only voting node".to_string(),
        count => format!("{} of the {count} nodes", majority(voters)),
    };
    let node = beat.node.map_or("the leader".to_string(), |node| node.to_string());

    // A request that's stuck because its client is cut off has nothing to do with majorities.
    let is_cut_off = beat.kind == BeatKind::Stuck
        && cluster
            .request_traces()
            .any(|it| Some(it.id.0) == beat.subject.request && requests::is_cut_off(cluster, it));
    client_reasons::reason(if is_cut_off { BeatKind::ClientChanged } else { beat.kind })
        .or_else(|| explain_single_node(cluster, beat.kind))
        .or_else(|| explain_extension(cluster, beat.kind, &node, &quorum))
        .or_else(|| explain_lost_write(beat.kind, &node, &quorum))
        .or_else(|| explain_election(cluster, beat, &node, &quorum))
        .or_else(|| explain_request(cluster, beat, &node, &quorum))
        .or_else(|| explain_fault(beat.kind, &node, &quorum))
}

impl Beat {
    /// What to highlight while the explanation for *Why?* is open. In addition to the caption's own
    /// subject, this includes a new leader's voters or the nodes that have stored a committed
    /// write.
    pub fn reason_subject(&self, nodes: &[Rc<NodeView>]) -> Subject {
        let leader_term =
            nodes.iter().find(|node| Some(node.id) == self.node).map(|node| node.term);
        let is_mentioned = |node: &&Rc<NodeView>| match self.kind {
            BeatKind::Elected => Some(node.term) == leader_term && node.voted_for == self.node,
            BeatKind::Committed | BeatKind::Saved => node.log.iter().any(|entry| {
                entry.safety != Safety::InMemory
                    && self.subject.has_entry(node.id, entry.index, entry.term)
            }),
            _ => false,
        };

        let mut subject = self.subject.clone();
        subject.add_nodes(nodes.iter().filter(is_mentioned).map(|node| node.id));
        subject
    }
}

fn nodes_where(cluster: &Cluster, predicate: impl Fn(&Machine) -> bool) -> Vec<NodeId> {
    cluster.machines().filter(|machine| predicate(machine)).map(Machine::id).collect()
}

/// Replaces the explanations that involve other nodes, if there aren't any.
fn explain_single_node(cluster: &Cluster, kind: BeatKind) -> Option<String> {
    use BeatKind::{Campaign, Confirming, Heartbeats, NoLeader, Read, Replicating, Workload};

    let involves_others = matches!(
        kind,
        NoLeader | Campaign | Heartbeats | Replicating | Workload | Confirming | Read
    );
    if cluster.machines().len() > 1 || !involves_others {
        return None;
    }

    let text = "A single node is a majority by itself. When its election timer runs out, it wins \
        with its own vote, and it commits a write as soon as that's on its own disk. If it fails, \
        there's no other node to take over.";
    Some(text.to_string())
}

/// Explains how pre-vote and check-quorum make the cluster differ from the one in the paper.
fn explain_extension(
    cluster: &Cluster,
    kind: BeatKind,
    node: &str,
    quorum: &str,
) -> Option<String> {
    Some(match kind {
        BeatKind::NoMajority | BeatKind::Stopped => explain_steady_terms(cluster, quorum)?,
        BeatKind::TermsRising => format!(
            "Without pre-vote, a node starts a new term whenever its election timer runs out. It \
             needs votes from {quorum}, so it times out again. Nothing can be committed in the \
             meantime, but no committed data is lost."
        ),
        BeatKind::SteppedDown => format!(
            "With check-quorum, {node} gives up after an election timeout without a majority. In \
             the Raft paper, it would remain leader until it saw a higher term."
        ),
        BeatKind::TwoLeaders => format!(
            "Raft allows one leader per term, and these leaders are in different terms. The old \
             one can't hear about the new term across the split. That's safe because a majority \
             has moved to the new term and rejects the old leader's entries, so only {node} can \
             commit a new write."
        ),
        BeatKind::ExtensionSwitched => "Pre-vote and check-quorum aren't in the Raft paper, but \
            many real systems use them to recover from network faults more smoothly. Kvorum turns \
            them on by default. Committed data is just as safe without them."
            .to_string(),
        _ => return None,
    })
}

/// Explains why the terms don't rise in a cluster that has lost its majority. Returns `None` if
/// pre-vote isn't the reason.
fn explain_steady_terms(cluster: &Cluster, quorum: &str) -> Option<String> {
    let reach = best_reach(cluster);
    let pre_votes_fail = Extension::PreVote.is_on(cluster) && reach.lacks() > 0 && reach.agree > 0;
    if !pre_votes_fail {
        return None;
    }

    // Don't say what would happen in the paper, where there might still be a leader that
    // check-quorum has deposed here.
    let Some(leader) = current_leader(cluster) else {
        return Some(format!(
            "Elections and writes need {quorum}. With pre-vote, a node starts a new term only if \
             it could win. Without it, every election timeout would start another term."
        ));
    };

    if !Extension::CheckQuorum.is_on(cluster) {
        return None;
    }
    Some(format!(
        "Elections and writes need {quorum}. In the Raft paper, {} would remain the leader until \
         it saw a higher term, but it couldn't commit new writes. Here, check-quorum will make it \
         step down, and pre-vote will then keep the terms from rising.",
        leader.id()
    ))
}

/// Explains what becomes of a write that its leader couldn't get to a majority.
fn explain_lost_write(kind: BeatKind, node: &str, quorum: &str) -> Option<String> {
    Some(match kind {
        BeatKind::MinorityWrite => format!(
            "{node} still considers itself the leader, so it accepts the write and replicates it \
             as far as it can. It won't apply or acknowledge the write until it's stored on \
             {quorum}. Until it's committed, another leader can overwrite it."
        ),
        BeatKind::UnreplicatedWrite => format!(
            "{node} wrote the entry to its own disk, but the messages to its followers were lost. \
             The write isn't committed, so the client hasn't been told that it succeeded. The \
             other nodes can elect a leader that has never heard of it."
        ),
        BeatKind::RetryAcrossSplit => {
            "The split only cuts the links between nodes. As in the Raft \
            paper, a client that gets no response tries another node."
                .to_string()
        }
        BeatKind::Discarded => format!(
            "The leader that accepted this write couldn't commit it, so it never acknowledged it. \
             A majority then elected a leader that doesn't have the entry. A follower's log has \
             to match the leader's, so {node} deleted it."
        ),
        BeatKind::Superseded => format!(
            "The old leader couldn't commit this entry, so {node} replaced it to match the new \
             leader's log. Without a retry, the write would now be gone. It survives because the \
             client also sent it to the new leader."
        ),
        _ => return None,
    })
}

/// Explains a caption about an election or a new leader. `node` names the node that the caption is
/// about, and `quorum` is a phrase like "3 of the 5 nodes."
fn explain_election(cluster: &Cluster, beat: &Beat, node: &str, quorum: &str) -> Option<String> {
    Some(match beat.kind {
        BeatKind::NoLeader => "A follower waits for a heartbeat until its election timer runs \
            out. The ring on its card shows that timer. The timeouts are random, so one node \
            usually starts an election before the others do."
            .to_string(),
        BeatKind::PreVote => format!(
            "Before it starts a new term, {node} asks the others whether they would vote for it. \
             This check is called a pre-vote. It keeps a node that can't win from disrupting a \
             working leader."
        ),
        BeatKind::Campaign if beat.node.is_some() => format!(
            "Raft divides time into numbered terms, and each term has at most one leader. To \
             become a candidate, {node} moves to the next term and votes for itself. It needs \
             votes from {quorum} to win."
        ),
        BeatKind::Voting => format!(
            "A node votes for the first candidate that asks, as long as that candidate's log is \
             at least as up to date as its own. Winning takes votes from {quorum}. Because each \
             node votes only once per term, two candidates can't both win."
        ),
        BeatKind::Contested => format!(
            "The candidates timed out at about the same time. Each node votes only once per term, \
             so at most one candidate can get votes from {quorum}. If the vote is split, they try \
             again after a new random timeout."
        ),
        BeatKind::Campaign | BeatKind::ElectionRepeated => format!(
            "A candidate needs votes from {quorum}, and it can fall short if the vote is split or \
             messages are lost. Each node then waits for a new random timeout, which makes \
             another tie unlikely."
        ),
        BeatKind::Elected => {
            let term = cluster.machine(beat.node?)?.leads()?;
            let voters = nodes_where(cluster, |machine| {
                let disk = machine.disk().durable();
                disk.current_term == term && disk.voted_for == beat.node
            });
            format!(
                "So far, {} voted for {node} in term {term}. Each node votes only once per term, \
                 so no one else can win a majority. Nodes won't vote for a candidate whose log is \
                 behind their own, so {node} has every committed entry.",
                names(&voters)
            )
        }
        BeatKind::NoOp => format!(
            "A new leader doesn't know which of its entries are committed until it commits one \
             from its own term. Rather than wait for a client's write, {node} adds an entry that \
             changes no data. Committing it also commits every entry before it."
        ),
        BeatKind::Heartbeats => format!(
            "A follower can't tell a quiet leader from one that has crashed, so {node} sends a \
             heartbeat every {}. Each heartbeat resets the follower's election timer. If the \
             heartbeats stop, a follower times out and starts an election.",
            cluster.settings().heartbeat_interval
        ),
        BeatKind::Follows => format!(
            "A higher term means that there has been a newer election. Every message carries its \
             sender's term, and a node that sees a higher one becomes a follower. That keeps \
             {node} from acting on an outdated term."
        ),
        _ => return None,
    })
}

/// Explains a caption about a client's request or a membership change. `node` names the node that
/// the caption is about, and `quorum` is a phrase like "3 of the 5 nodes."
fn explain_request(cluster: &Cluster, beat: &Beat, node: &str, quorum: &str) -> Option<String> {
    Some(match beat.kind {
        BeatKind::Sending => "A client can contact any node, but only the leader accepts writes. \
            That's how all the writes end up in a single order. The other nodes redirect the \
            client to the leader."
            .to_string(),
        BeatKind::Replicating | BeatKind::Workload => format!(
            "If only {node} had the entry, a single failure could lose it. So {node} doesn't \
             reply until the entry is on disk on {quorum}. Any future leader needs votes from a \
             majority, which will include at least one node that has the entry."
        ),
        BeatKind::Committed | BeatKind::Saved => {
            let entry = Some(beat.entry?);
            let holders =
                nodes_where(cluster, |machine| machine.disk().durable().log.contains(entry));
            format!(
                "The write is on disk on {}, and the leader has committed it. Any future leader \
                 needs votes from {quorum}, so at least one of its voters has this entry. That \
                 node won't vote for a candidate whose log is behind its own.",
                names(&holders)
            )
        }
        BeatKind::Confirming | BeatKind::Read => format!(
            "A leader that is cut off may not know that it has been replaced, so its data could \
             be stale. Before a linearizable read, {node} uses a heartbeat to confirm that it \
             still has the support of {quorum}. If there were a newer leader, at least one of them \
             would know about the newer term."
        ),
        BeatKind::Unanswered | BeatKind::Retry => "A client remembers the last leader it talked \
            to and can't see when a node fails. If an attempt doesn't succeed, it normally sends \
            the request again. The request keeps its sequence number, so a write is never applied \
            twice."
            .to_string(),
        BeatKind::GaveUp => "A client only waits for a limited time. Without a reply, it can't \
            tell whether a write took effect. You can see every log, but the client can't. For all \
            it knows, the write was committed and only the reply was lost."
            .to_string(),
        BeatKind::AwaitsWrite => format!(
            "An entry from an earlier term can still be overwritten, even if a majority has \
             stored it. So {node} only learns what's committed by committing an entry from its \
             own term. The default Raft adds a no-op entry for this purpose."
        ),
        BeatKind::ByHand => "Raft has to stay safe no matter in what order timers fire and \
            messages arrive. In manual mode, you choose that order."
            .to_string(),
        BeatKind::Paused => {
            "Pausing stops the simulated clock, so no messages are delivered.".to_string()
        }
        BeatKind::Started | BeatKind::Joining => format!(
            "A voter with an empty log would count toward the cluster's size before it could help \
             commit anything. So {node} first copies the log as a learner, which has no vote. \
             Once it has caught up, the leader commits an entry that makes it a voter."
        ),
        BeatKind::Changed => format!(
            "The list of voters is stored in the log, and a node starts using a new list as soon \
             as it appends that entry. This change is now committed, so elections and writes need \
             {quorum}. {MAJORITIES_OVERLAP}"
        ),
        _ => return None,
    })
}

/// Explains a caption about a crash, a partition, or the recovery from one. `node` names the node
/// that the caption is about, and `quorum` is a phrase like "3 of the 5 nodes."
fn explain_fault(kind: BeatKind, node: &str, quorum: &str) -> Option<String> {
    Some(match kind {
        BeatKind::Stuck | BeatKind::NoMajority | BeatKind::Minority | BeatKind::Cut => format!(
            "Elections and writes need {quorum}. A smaller group has to wait, because it can't \
             tell whether the others are down or are carrying on without it. {MAJORITIES_OVERLAP}"
        ),
        BeatKind::Stopped => format!(
            "Nobody tells the other nodes that {node} has stopped, so all they notice is that its \
             messages no longer arrive. Elections and writes need {quorum}, and it doesn't matter \
             which ones. {MAJORITIES_OVERLAP}"
        ),
        BeatKind::Returned | BeatKind::CaughtUp => format!(
            "{node} keeps its log on disk, but it misses any entries that are added while it's \
             away. The leader finds the last entry they have in common and sends everything after \
             it."
        ),
        BeatKind::Healed => "Messages can reach every node again. The leader with the highest \
            term has all the committed entries, and it makes the other logs match its own."
            .to_string(),
        _ => return None,
    })
}
