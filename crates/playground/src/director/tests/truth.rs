//! Checks a sentence against the view that the page draws, without the director's own functions.

use kvorum_raft::{NodeId, Payload, Rule, Rules};

use crate::Playground;
use crate::director::{Beat, BeatKind};
use crate::view::{AnswerKind, EntryText, NodeView, RequestFacts, RoleView, Safety, Status, View};
use crate::{ServedStore, ViewSource};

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

/// The running nodes on a node's side of the network.
fn reach(view: &View, node: NodeId) -> usize {
    let is_near = |other: &&NodeView| !view.cuts.contains(&(node, other.id));
    view.nodes.iter().filter(|it| it.status == Status::Running).filter(is_near).count()
}

pub(super) fn is_true(beat: &Beat, playground: &Playground) -> bool {
    let view = playground.view();
    if beat.kind == BeatKind::ByHand {
        return playground.held_events().is_some();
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
    of_cluster(beat, &view)
        .or_else(|| of_request(beat, &view, &playground.request_facts()))
        .unwrap_or_else(|| {
            beat.kind == BeatKind::Remark || playground.sentences(0).any(|it| it.plain == beat.text)
        })
}

fn running(view: &View) -> impl Iterator<Item = &NodeView> {
    view.nodes.iter().filter(|node| node.status == Status::Running)
}

fn of_cluster(beat: &Beat, view: &View) -> Option<bool> {
    let (part, whole) = fraction(&beat.text).unwrap_or_default();
    let quorum = view.summary.quorum;
    let node = view.nodes.iter().find(|node| Some(node.id) == beat.node);
    let leader = view.nodes.iter().find(|node| Some(node.id) == view.summary.leader);
    let leads = node.is_some() && node == leader;
    let largest_side = running(view).map(|node| reach(view, node.id)).max().unwrap_or(0);
    let is_led = leader.is_some_and(|leader| reach(view, leader.id) >= quorum);
    let runs = node.is_some_and(|node| node.status == Status::Running);
    let term = beat
        .text
        .to_lowercase()
        .split("term ")
        .nth(1)
        .and_then(|rest| rest.split([' ', '.', ',']).next()?.parse::<u64>().ok());
    let supporters = |candidate: &NodeView| {
        let supports = |voter: &&NodeView| {
            voter.term > candidate.term
                || (voter.term, voter.voted_for) == (candidate.term, Some(candidate.id))
        };
        view.nodes.iter().filter(supports).count()
    };
    Some(match beat.kind {
        BeatKind::NoLeader => largest_side >= quorum && !is_led,
        BeatKind::PreVote => !is_led && node?.role == Some(RoleView::PreCandidate),
        BeatKind::Campaign => {
            let is_candidate = |node: &NodeView| node.role == Some(RoleView::Candidate);
            !is_led && node.is_none_or(|node| is_candidate(node) && Some(node.term) == term)
        }
        BeatKind::Voting => node?.role == Some(RoleView::Candidate) && supporters(node?) > 1,
        BeatKind::Contested => {
            let ran = |node: &&NodeView| Some(node.term) == term && node.voted_for == Some(node.id);
            !is_led && view.nodes.iter().filter(ran).count() > 1
        }
        BeatKind::ElectionRepeated => !is_led,
        BeatKind::Elected => leads && Some(node?.term) == term && supporters(node?) >= quorum,
        BeatKind::NoOp => leads && node?.log.last()?.what == EntryText::Payload(Payload::Noop),
        BeatKind::Heartbeats | BeatKind::Workload => leads && is_led,
        BeatKind::Minority => leads && running(view).any(|node| reach(view, node.id) < quorum),
        BeatKind::NoMajority => largest_side < quorum && part == largest_side,
        BeatKind::TermsRising => {
            let has_candidate = running(view).any(|node| node.role == Some(RoleView::Candidate));
            has_candidate && largest_side < quorum && part == largest_side
        }
        BeatKind::TwoLeaders => {
            let is_named_old_leader = |old: &NodeView| {
                beat.text.starts_with(&format!("{} is the leader of term {} ", old.id, old.term))
                    && matches!(old.role, Some(RoleView::Leader | RoleView::OldLeader))
                    && reach(view, old.id) < quorum
            };
            leads && is_led && running(view).any(is_named_old_leader)
        }
        BeatKind::AwaitsWrite => {
            let leader = leader?;
            leads && leader.log.iter().all(|entry| entry.term < leader.term)
        }
        BeatKind::Follows | BeatKind::SteppedDown => !leads,
        BeatKind::CaughtUp => node?.store == leader?.store,
        BeatKind::Started => node?.log_len == 0,
        BeatKind::Joining => node?.role != Some(RoleView::Leader),
        BeatKind::Changed => part == quorum && whole == view.summary.members,
        BeatKind::Stopped => !runs && (whole == 0 || part == largest_side),
        BeatKind::Returned => runs,
        BeatKind::Cut if largest_side < quorum => part == largest_side,
        BeatKind::Cut => !view.cuts.is_empty() && node.is_none_or(|it| reach(view, it.id) == part),
        BeatKind::Healed => view.cuts.is_empty(),
        _ => return None,
    })
}

fn of_request(beat: &Beat, view: &View, requests_in_box: &[RequestFacts]) -> Option<bool> {
    let text = &beat.text;
    let request = view.request_traces.iter().find(|it| Some(it.id) == beat.subject.request);
    let command = match request {
        Some(request) if !text.contains('`') => request.operation.clone(),
        _ => command(text),
    };
    let (part, _) = fraction(text).unwrap_or_default();
    let quorum = view.summary.quorum;
    let node = view.nodes.iter().find(|node| Some(node.id) == beat.node);
    let safety = |node: &NodeView| {
        node.log.iter().rfind(|entry| entry.what.to_string() == command).map(|entry| entry.safety)
    };
    let safeties = || view.nodes.iter().filter_map(safety);
    let copies = safeties().filter(|safety| *safety != Safety::InMemory).count();
    let is_committed = safeties().any(|safety| safety == Safety::Committed);
    let named_nodes = || view.nodes.iter().filter(|node| beat.subject.nodes.contains(&node.id));
    let requests = || view.request_traces.iter().filter(|request| request.operation == command);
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
        BeatKind::Unanswered => is_pending && node?.status != Status::Running,
        BeatKind::Stuck => {
            is_pending && part < quorum && safeties().all(|it| it != Safety::Committed)
        }
        BeatKind::Paused => is_pending && !view.clock.playing,
        BeatKind::Committed => copies >= quorum && safeties().any(|it| it == Safety::Committed),
        BeatKind::Saved if text.contains(" deleted `") => {
            view.committed.as_ref()?.entries.iter().all(|(key, _)| *key != command)
        }
        BeatKind::Saved => copies >= quorum && has_ended(AnswerKind::Success),
        BeatKind::Read => answers
            .any(|it| text.contains(&format!("= {}`", it.text)) || it.kind == AnswerKind::Negative),
        BeatKind::GaveUp => has_ended(AnswerKind::Unknown),
        BeatKind::Discarded => named_nodes().all(|node| safety(node).is_none()) && !is_committed,
        BeatKind::Superseded => {
            let retry = beat.entry?;
            let attempts = |node: &NodeView| -> Vec<u64> {
                let entries = node.log.iter().filter(|entry| entry.what.to_string() == command);
                entries.map(|entry| entry.term).collect()
            };
            named_nodes().flat_map(attempts).all(|term| term >= retry.term.0)
                && view.nodes.iter().flat_map(attempts).any(|term| term == retry.term.0)
        }
        BeatKind::MinorityWrite => {
            named_nodes().all(|node| safety(node).is_some()) && reach(view, node?.id) < quorum
        }
        BeatKind::UnreplicatedWrite => {
            node?.status == Status::Down && safety(node?).is_some() && copies == 1
        }
        BeatKind::RetryAcrossSplit => !view.cuts.is_empty() && reach(view, node?.id) >= quorum,
        _ => return None,
    })
}
