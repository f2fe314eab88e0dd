//! Checks a caption against the view that the app draws, without the director's own functions.
//!
//! Each `check_*` function returns whether the caption is true, or `None` if it can't decide.

use kvorum_playground::director::{Beat, BeatKind};
use kvorum_playground::view::{
    AnswerKind, EntryText, EntryView, NodeView, RequestFacts, RoleView, Safety, Status, View,
};
use kvorum_playground::{Playground, ViewSource};
use kvorum_raft::store::ClientId;
use kvorum_raft::{Config, NodeId, Payload, Position, Rule, Rules};
use kvorum_sim::cluster::{Body, Cluster, Endpoint, Hop, Machine};

use super::clients;

/// The numbers in `3 of 5`.
fn fraction(text: &str) -> Option<(usize, usize)> {
    let words: Vec<&str> = text.split([' ', ',', '.', '(']).collect();
    words.windows(3).find_map(|words| match words {
        [part, "of", whole] => Some((part.parse().ok()?, whole.parse().ok()?)),
        _ => None,
    })
}

/// The first command that a sentence quotes, as a log entry names it.
fn command(text: &str) -> String {
    let quoted = text.split('`').nth(1).unwrap_or_default();
    quoted.split_once(" = ").map_or(quoted.to_string(), |(key, value)| format!("set {key} {value}"))
}

/// The voters, as far as this node knows. Captions don't count the nodes that are still joining.
fn voters(view: &View, node: NodeId) -> &[NodeId] {
    let config = view.nodes.iter().find(|it| it.id == node).and_then(|it| it.config.as_ref());
    config.map_or(&[], Config::voters)
}

/// The running voters on a node's side of the network.
fn reachable_voters(view: &View, node: NodeId) -> usize {
    let is_near = |other: &&NodeView| !view.cuts.contains(&(node, other.id));
    running(view).filter(is_near).filter(|it| voters(view, node).contains(&it.id)).count()
}

/// The majority of `whole` voters. That's the header's quorum, unless a node is already using a
/// configuration that the header will only show once it's committed.
fn quorum(view: &View, whole: usize) -> usize {
    let is_in_use = running(view).any(|node| voters(view, node.id).len() == whole);
    if whole > 0 && is_in_use { whole / 2 + 1 } else { view.summary.quorum }
}

pub(super) fn is_true(beat: &Beat, playground: &Playground) -> bool {
    let view = playground.view();
    if beat.kind == BeatKind::ByHand {
        return playground.held_events().is_some();
    }
    if let Some(is_true) = clients::check_caption(beat, playground) {
        return is_true;
    }
    if beat.text.starts_with("Basic Raft") {
        return playground.is_paper();
    }
    if beat.text.starts_with("The default Raft") {
        return playground.cluster().settings().rules == Rules::default();
    }
    if beat.kind == BeatKind::ExtensionSwitched {
        let rule =
            if beat.text.starts_with("Pre-vote") { Rule::PreVote } else { Rule::CheckQuorum };
        return playground.cluster().settings().rules.on(rule) == beat.text.contains(" is on,");
    }
    if has_false_promise(beat, playground.cluster(), &view)
        || contradicts_leader(beat, &view)
        || is_outdated(beat, playground)
    {
        return false;
    }
    check_cluster_state(beat, &view)
        .or_else(|| check_link(beat, &view))
        .or_else(|| check_stuck_request(beat, &view, playground.cluster()))
        .or_else(|| check_overwrite(beat, &view))
        .or_else(|| check_request(beat, &view, &playground.request_facts()))
        .unwrap_or_else(|| {
            beat.kind == BeatKind::Remark || playground.sentences(0).any(|it| it.plain == beat.text)
        })
}

/// Whether the caption describes a state that has passed. Unlike the other checks, which apply when
/// a caption appears, this one applies for as long as it stays on screen.
pub(super) fn is_outdated(beat: &Beat, playground: &Playground) -> bool {
    if let Some(is_true) = clients::check_caption(beat, playground) {
        return !is_true;
    }

    let says = |phrase| beat.text.contains(phrase);
    let mut requests = playground.cluster().request_traces();
    let request = requests.find(|request| Some(request.id.0) == beat.subject.request);

    if says("waits for a majority") || says("will commit") {
        let last_hop = request.and_then(|request| request.hops.last());
        return matches!(last_hop, None | Some((_, Hop::Answered { .. })));
    }
    if says("is still retrying") {
        return request.is_none();
    }
    if beat.kind == BeatKind::PreVote {
        let view = playground.view();
        let node = view.nodes.iter().find(|node| Some(node.id) == beat.node);
        return node.is_none_or(|node| node.role != Some(RoleView::PreCandidate));
    }
    beat.kind == BeatKind::GaveUp && misstates_fate(beat, &playground.view())
}

/// Whether the logs contradict what the caption for a timeout says about the request's entry.
fn misstates_fate(beat: &Beat, view: &View) -> bool {
    let says = |phrase| beat.text.contains(phrase);
    if says("new leader") && view.summary.leader.is_none() {
        return true;
    }
    let Some(Position { index, term }) = beat.entry else {
        return says("may still be committed");
    };

    let entries = view.nodes.iter().flat_map(|node| &node.log);
    let at_index: Vec<&EntryView> = entries.filter(|entry| entry.index == index.get()).collect();
    let committed = at_index.iter().find(|entry| entry.safety == Safety::Committed);
    let is_committed = committed.is_some_and(|entry| entry.term == term.0);

    if says("may still be committed") {
        // A node that has missed the newer entries can't win an election, unless its own log goes
        // on to an even later term.
        let holders = view.nodes.iter().filter(|node| {
            node.log.iter().any(|entry| (entry.index, entry.term) == (index.get(), term.0))
        });
        let best_term = holders.filter_map(|node| Some(node.log.last()?.term)).max();
        let newer = at_index
            .iter()
            .filter(|entry| Some(entry.term) > best_term && entry.safety != Safety::InMemory);
        return committed.is_some() || newer.count() > view.nodes.len() / 2;
    }
    (says("never be committed") && is_committed) || (says("was committed") && !is_committed)
}

/// Whether the caption predicts something for a request that isn't going to happen.
fn has_false_promise(beat: &Beat, cluster: &Cluster, view: &View) -> bool {
    let mut requests = cluster.request_traces();
    let Some(request) = requests.find(|request| Some(request.id.0) == beat.subject.request) else {
        return false;
    };
    let mentions = |phrases: &[&str]| phrases.iter().any(|phrase| beat.text.contains(phrase));

    let was_appended = request.hops.iter().any(|(_, hop)| matches!(hop, Hop::Appended { .. }));
    let is_last_attempt = request.client == ClientId::ONCE && was_appended;
    let promises_attempt = mentions(&[
        "try again",
        "have to retry",
        " tries ",
        "redirected",
        "can handle",
        "has to wait",
    ]);
    if is_last_attempt && promises_attempt {
        return true;
    }

    if !mentions(&["and then replies", "to its followers and waits", "to the leader, "])
        || mentions(&["redirected"])
    {
        return false;
    }
    let Some(leader) = view.nodes.iter().find(|node| Some(node.id) == beat.node) else {
        return true;
    };
    let operation = request.operation.to_string();
    let is_in_log = leader.log.iter().any(|entry| entry.what.to_string() == operation);
    let is_on_its_way = cluster.network().flights().any(|flight| {
        flight.to == Endpoint::Node(leader.id)
            && matches!(&flight.body, Body::Request(sent) if sent.id == request.id)
    });
    let is_postponed = matches!(request.hops.last(), Some((_, Hop::Postponed { .. })));
    let is_queued = cluster.machine(leader.id).map(Machine::waiting) > Some(0);
    !(is_in_log || is_on_its_way || is_postponed || is_queued)
}

/// Whether the caption overlooks a leader, even one that's cut off from the majority.
fn contradicts_leader(beat: &Beat, view: &View) -> bool {
    if matches!(beat.kind, BeatKind::Campaign | BeatKind::Contested)
        && let Some(term) = named_term(&beat.text)
    {
        // Only the winner of a term can create entries in it.
        let shows_winner = |node: &NodeView| {
            (node.role == Some(RoleView::Leader) && node.term == term)
                || node.log.iter().any(|entry| entry.term == term)
        };
        return view.nodes.iter().any(shows_winner);
    }

    view.summary.leader.is_some_and(|leader| {
        beat.text.starts_with("No candidate won")
            || beat.text.starts_with(&format!("{leader} doesn't know the leader"))
    })
}

/// Checks a caption that describes both directions of a link, or just one.
fn check_link(beat: &Beat, view: &View) -> Option<bool> {
    let [a, b] = beat.subject.nodes[..] else { return None };
    let cut_count = [(a, b), (b, a)].iter().filter(|link| view.cuts.contains(link)).count();

    if beat.text.contains("is cut in both directions") {
        return Some(cut_count == 2);
    }
    if beat.text.contains("are connected in both directions") {
        return Some(cut_count == 0);
    }
    beat.text.starts_with("The link from").then_some(cut_count == 1)
}

fn running(view: &View) -> impl Iterator<Item = &NodeView> {
    view.nodes.iter().filter(|node| node.status == Status::Running)
}

/// The first term that a sentence names.
fn named_term(text: &str) -> Option<u64> {
    let text = text.to_lowercase();
    text.split("term ").nth(1)?.split([' ', '.', ',']).next()?.parse().ok()
}

/// The number of nodes that have voted for the candidate, or may have before a later term began.
fn supporters(view: &View, candidate: &NodeView) -> usize {
    let supports = |voter: &&NodeView| {
        voter.term > candidate.term
            || (voter.term, voter.voted_for) == (candidate.term, Some(candidate.id))
    };
    view.nodes.iter().filter(supports).count()
}

fn check_cluster_state(beat: &Beat, view: &View) -> Option<bool> {
    let (part, whole) = fraction(&beat.text).unwrap_or_default();
    let quorum = quorum(view, whole);
    let node = view.nodes.iter().find(|node| Some(node.id) == beat.node);
    let leader = view.nodes.iter().find(|node| Some(node.id) == view.summary.leader);
    let is_leader = node.is_some() && node == leader;
    // While a new voter is being added, a caption can count the same voters as the header does.
    let counts_same_voters =
        |node: &&NodeView| whole != view.summary.members || voters(view, node.id).len() <= whole;
    let sides =
        running(view).filter(counts_same_voters).map(|node| reachable_voters(view, node.id));
    let largest_side = sides.max().unwrap_or(0);
    let has_working_leader = leader.is_some_and(|leader| {
        let in_later_term = view.nodes.iter().filter(|node| node.term > leader.term).count();
        reachable_voters(view, leader.id) >= quorum && in_later_term < quorum
    });
    let is_running = node.is_some_and(|node| node.status == Status::Running);
    let term = named_term(&beat.text);
    Some(match beat.kind {
        BeatKind::NoLeader => largest_side >= quorum && !has_working_leader,
        BeatKind::PreVote => !has_working_leader && node?.role == Some(RoleView::PreCandidate),
        BeatKind::Campaign => {
            let is_candidate = |node: &NodeView| node.role == Some(RoleView::Candidate);
            !has_working_leader
                && node.is_none_or(|node| is_candidate(node) && Some(node.term) == term)
        }
        BeatKind::Voting => node?.role == Some(RoleView::Candidate) && supporters(view, node?) > 1,
        BeatKind::Contested => {
            let ran = |node: &&NodeView| Some(node.term) == term && node.voted_for == Some(node.id);
            !has_working_leader && view.nodes.iter().filter(ran).count() > 1
        }
        BeatKind::ElectionRepeated => !has_working_leader,
        BeatKind::Elected => {
            is_leader && Some(node?.term) == term && supporters(view, node?) >= quorum
        }
        BeatKind::NoOp => is_leader && node?.log.last()?.what == EntryText::Payload(Payload::Noop),
        BeatKind::Heartbeats | BeatKind::Workload => is_leader && has_working_leader,
        BeatKind::Minority => {
            is_leader && running(view).any(|node| reachable_voters(view, node.id) < quorum)
        }
        BeatKind::NoMajority => largest_side < quorum && part == largest_side,
        BeatKind::TermsRising => {
            let has_candidate = running(view).any(|node| node.role == Some(RoleView::Candidate));
            has_candidate && largest_side < quorum && part == largest_side
        }
        BeatKind::TwoLeaders => {
            let is_named_old_leader = |old: &NodeView| {
                beat.text.starts_with(&format!("{} is the leader of term {} ", old.id, old.term))
                    && matches!(old.role, Some(RoleView::Leader | RoleView::OldLeader))
                    && reachable_voters(view, old.id) < quorum
            };
            is_leader && has_working_leader && running(view).any(is_named_old_leader)
        }
        BeatKind::AwaitsWrite => {
            let leader = leader?;
            is_leader && leader.log.iter().all(|entry| entry.term < leader.term)
        }
        BeatKind::Follows | BeatKind::SteppedDown => !is_leader,
        BeatKind::CaughtUp => node?.store == leader?.store,
        BeatKind::Started => node?.log_len == 0,
        BeatKind::Joining => node?.role != Some(RoleView::Leader),
        BeatKind::Changed => part == quorum && whole == view.summary.members,
        BeatKind::Stopped => !is_running && (whole == 0 || part == largest_side),
        BeatKind::Returned => is_running,
        BeatKind::Cut if largest_side < quorum => part == largest_side,
        BeatKind::Cut => {
            !view.cuts.is_empty() && node.is_none_or(|it| reachable_voters(view, it.id) == part)
        }
        BeatKind::Healed => view.cuts.is_empty(),
        _ => return None,
    })
}

/// Whether the entry holds the command that the caption is about.
fn is_entry_for(entry: &EntryView, command: &str, beat: &Beat) -> bool {
    match entry.what {
        // This entry lists the members instead of quoting the request.
        EntryText::Payload(Payload::Config(_)) => {
            !command.starts_with("set ")
                && beat
                    .entry
                    .is_some_and(|it| (it.index.get(), it.term.0) == (entry.index, entry.term))
        }
        _ => entry.what.to_string() == command,
    }
}

/// Whether the caption gives the real reason why a node hasn't responded to the command.
fn gives_true_reason_for_delay(beat: &Beat, view: &View, command: &str) -> Option<bool> {
    if beat.text.contains("is no longer the leader") {
        return Some(beat.node != view.summary.leader);
    }

    let node = view.nodes.iter().find(|node| Some(node.id) == beat.node)?;
    if beat.text.contains("never received") || beat.text.contains("has lost") {
        let mut entries = node.log.iter().filter(|entry| entry.term == node.term);
        return Some(entries.all(|entry| entry.what.to_string() != command));
    }
    Some(node.status != Status::Running)
}

fn check_request(beat: &Beat, view: &View, requests_in_box: &[RequestFacts]) -> Option<bool> {
    let text = &beat.text;
    let request = view.request_traces.iter().find(|it| Some(it.id) == beat.subject.request);
    let command = match request {
        Some(request) if !text.contains('`') => request.operation.to_string(),
        _ => command(text),
    };
    let (_, whole) = fraction(text).unwrap_or_default();
    let quorum = quorum(view, whole);
    let node = view.nodes.iter().find(|node| Some(node.id) == beat.node);
    let holds_command = |entry: &&EntryView| is_entry_for(entry, &command, beat);
    let safety = |node: &NodeView| node.log.iter().rfind(holds_command).map(|entry| entry.safety);
    let safeties = || view.nodes.iter().filter_map(safety);
    let copies = safeties().filter(|safety| *safety != Safety::InMemory).count();
    let named_nodes = || view.nodes.iter().filter(|node| beat.subject.nodes.contains(&node.id));
    let requests =
        || view.request_traces.iter().filter(|request| request.operation.to_string() == command);
    let is_pending = requests().any(|request| request.answer.is_none());
    let has_ended = |kind| requests().filter_map(|it| it.answer.as_ref()).any(|it| it.kind == kind);
    let mut answers = view.request_traces.iter().filter_map(|request| request.answer.as_ref());
    Some(match beat.kind {
        BeatKind::Sending if text.contains(" redirected ") || text.contains("isn't the leader") => {
            is_pending && node?.role != Some(RoleView::Leader)
        }
        BeatKind::Sending | BeatKind::Replicating | BeatKind::Confirming => {
            beat.node == view.summary.leader && is_pending
        }
        BeatKind::Retry => {
            let tried =
                requests_in_box.iter().find(|it| Some(it.id) == beat.subject.request)?.node?;
            is_pending && beat.node == Some(tried) && text.contains(&tried.to_string())
        }
        BeatKind::Unanswered => is_pending && gives_true_reason_for_delay(beat, view, &command)?,
        BeatKind::Watching => is_pending,
        BeatKind::Paused => is_pending && !view.clock.playing,
        BeatKind::Committed => copies >= quorum && safeties().any(|it| it == Safety::Committed),
        BeatKind::Saved if text.contains(" deleted `") => {
            view.committed.as_ref()?.entries.iter().all(|(key, _)| *key != command)
        }
        BeatKind::Saved => copies >= quorum && has_ended(AnswerKind::Success),
        BeatKind::Read => answers
            .any(|it| text.contains(&format!("= {}`", it.text)) || it.kind == AnswerKind::Negative),
        BeatKind::GaveUp => has_ended(AnswerKind::Unknown),
        BeatKind::MinorityWrite => {
            named_nodes().all(|node| safety(node).is_some())
                && reachable_voters(view, node?.id) < quorum
        }
        BeatKind::UnreplicatedWrite => {
            node?.status == Status::Down && safety(node?).is_some() && copies == 1
        }
        BeatKind::RetryAcrossSplit => {
            !view.cuts.is_empty() && reachable_voters(view, node?.id) >= quorum
        }
        _ => return None,
    })
}

/// Checks a caption about a request that can't reach a majority. Another request may have committed
/// the same command, so this one's entries are recognized by their positions.
fn check_stuck_request(beat: &Beat, view: &View, cluster: &Cluster) -> Option<bool> {
    if beat.kind != BeatKind::Stuck {
        return None;
    }
    let text = &beat.text;
    let request = cluster.request_traces().find(|it| Some(it.id.0) == beat.subject.request)?;
    let (part, whole) = fraction(text).unwrap_or_default();
    if command(text) != request.operation.to_string() || part >= quorum(view, whole) {
        return Some(false);
    }

    if text.contains("the side with") {
        let target = request.hops.iter().rev().find_map(|(_, hop)| match hop {
            Hop::Sent { to, .. } => Some(*to),
            _ => None,
        })?;
        if part > reachable_voters(view, target) {
            return Some(false);
        }
    }

    // Adding a node takes two entries, so the first one may be committed already.
    if command(text).starts_with("add ") && text.contains("can't complete") {
        return Some(true);
    }
    let is_own = |entry: &&EntryView| {
        request.hops.iter().any(|(_, hop)| {
            matches!(hop, Hop::Appended { position, .. }
                if (position.index.get(), position.term.0) == (entry.index, entry.term))
        })
    };
    let mut own_entries = view.nodes.iter().flat_map(|node| &node.log).filter(is_own);
    Some(own_entries.all(|entry| entry.safety != Safety::Committed))
}

/// The first log index that a sentence names.
fn named_index(text: &str) -> Option<u64> {
    let words: Vec<&str> = text.split([' ', ',', '.']).collect();
    words.windows(2).find_map(|words| match words {
        ["entry" | "entries", index] => index.parse().ok(),
        _ => None,
    })
}

/// Checks a caption about entries that were replaced. If it gives no index, a reader will take it
/// to be about every entry with that command, so no such entry may be committed.
fn check_overwrite(beat: &Beat, view: &View) -> Option<bool> {
    if !matches!(beat.kind, BeatKind::Discarded | BeatKind::Superseded) {
        return None;
    }
    let position = beat.entry?;
    let command = command(&beat.text);
    let index = named_index(&beat.text);
    let is_named = |entry: &&EntryView| {
        is_entry_for(entry, &command, beat) && index.is_none_or(|index| entry.index == index)
    };

    let all_entries = || view.nodes.iter().flat_map(|node| &node.log);
    let named_nodes = view.nodes.iter().filter(|node| beat.subject.nodes.contains(&node.id));
    let mut remaining = named_nodes.flat_map(|node| &node.log).filter(is_named);

    // The highlighted entry is the retry, which may have the same index as the replaced one.
    if beat.kind == BeatKind::Superseded {
        let is_retry = |entry: &EntryView| {
            is_entry_for(entry, &command, beat)
                && (entry.index, entry.term) == (position.index.get(), position.term.0)
        };
        let is_replaced = remaining.all(|entry| entry.term >= position.term.0);
        return Some(is_replaced && all_entries().any(is_retry));
    }

    // With an index, the caption doesn't cover an identical write from a later term.
    let is_lost = |entry: &&EntryView| index.is_none() || entry.term == position.term.0;
    let mut copies = all_entries().filter(is_named).filter(is_lost);
    Some(
        !remaining.any(|entry| is_lost(&entry))
            && copies.all(|entry| entry.safety != Safety::Committed),
    )
}
