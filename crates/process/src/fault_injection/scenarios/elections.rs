//! Scenarios that arrange an election, message by message.
//!
//! Two candidates of the same term are rare by chance. While all messages are held, every node
//! times out and becomes one. The scenario then delivers only the messages that it needs, so it
//! does not depend on the speed of the machine.

use kvorum_raft::NodeId;
use kvorum_sim::cluster::{Action, MessageAction};
use kvorum_trace::Kind;
use kvorum_trace::format::Mail;

use crate::fault_injection::nemesis::Nemesis;
use crate::fault_injection::watch::MessageWatcher;

/// A node votes, is restarted, and gets the request of a second candidate of the same term. Finds a
/// vote that is not saved.
pub(super) async fn restart_a_voter(nemesis: &Nemesis<'_>) -> Option<()> {
    if !can_arrange_elections(nemesis, 3) {
        return Some(());
    }
    let (leader, _) = nemesis.wait_for_append(0).await?;
    let voter = nemesis.shuffled(Some(leader)).pop()?;
    // While it is down, it starts no election of its own, and its log falls behind those of the
    // candidates.
    nemesis.act(Action::Kill(voter)).await?;
    nemesis.wait_until_serving().await?;
    nemesis
        .holding_messages(async |watch| {
            nemesis.reboot(leader).await?;
            let [first, second] = rivals(nemesis, watch, |mail| mail.to == voter.0).await?;
            nemesis.act(Action::Restart(voter)).await?;
            granted(nemesis, watch, &first).await?;
            nemesis.reboot(voter).await?;
            answer(nemesis, watch, &second).await.map(drop)
        })
        .await
}

/// A candidate is restarted, and gets the request of another candidate of the same term. Finds a
/// vote for itself that is not saved.
pub(super) async fn restart_a_candidate(nemesis: &Nemesis<'_>) -> Option<()> {
    if !can_arrange_elections(nemesis, 3) {
        return Some(());
    }
    let (leader, _) = nemesis.wait_for_append(0).await?;
    nemesis
        .holding_messages(async |watch| {
            // As a candidate, the former leader has a log for which every node can vote.
            nemesis.reboot(leader).await?;
            let mut requests = Vec::new();
            let own = watch.find(|mail| {
                let is_request = mail.message.kind == Kind::Vote;
                if is_request {
                    requests.push(mail.clone());
                }
                (is_request && mail.from != leader.0).then_some(mail)
            });
            let own = nemesis.with_timeout(own).await?;
            nemesis.act(Action::Kill(NodeId(own.from))).await?;
            let is_rival = |mail: &Mail| {
                let (kind, term) = (mail.message.kind, mail.message.term);
                (kind, term, mail.from, mail.to)
                    == (Kind::Vote, own.message.term, leader.0, own.from)
            };
            let rival = match requests.into_iter().find(is_rival) {
                Some(rival) => rival,
                None => {
                    nemesis.with_timeout(watch.find(|mail| Some(mail).filter(is_rival))).await?
                }
            };
            nemesis.act(Action::Restart(NodeId(own.from))).await?;
            answer(nemesis, watch, &rival).await.map(drop)
        })
        .await
}

/// Two candidates get one vote each, and these votes arrive several times. Finds candidates that
/// count messages instead of voters.
pub(super) async fn duplicate_split_votes(nemesis: &Nemesis<'_>) -> Option<()> {
    if !can_arrange_elections(nemesis, 5) {
        return Some(());
    }
    let (leader, _) = nemesis.wait_for_append(0).await?;
    nemesis
        .holding_messages(async |watch| {
            nemesis.act(nemesis.partition_off(vec![leader])).await?;
            let mut requests = Vec::new();
            let split = watch.find(|mail| {
                let is_request = mail.message.kind == Kind::Vote && mail.to != leader.0;
                if is_request {
                    requests.push(mail);
                }
                split(&requests)
            });
            let [one, other] = nemesis.with_timeout(split).await?;
            let (first, second) =
                (granted(nemesis, watch, &one).await?, granted(nemesis, watch, &other).await?);
            for vote in [first, second] {
                for _ in 1..nemesis.storm.nodes.len() / 2 {
                    nemesis.handle(vote.id, MessageAction::Duplicate).await?;
                }
            }
            Some(())
        })
        .await?;
    nemesis.rest(3..=3).await;
    Some(())
}

/// Not possible with etcd: its messages share a connection, so they can't overtake each other and
/// are lost with a process.
fn can_arrange_elections(nemesis: &Nemesis<'_>, nodes: usize) -> bool {
    let traffic = nemesis.storm.traffic();
    nemesis.storm.programs().is_some()
        && nemesis.storm.nodes.len() >= nodes
        && traffic.has_entries
        && traffic.has_vote_requests
}

/// Waits for vote requests of two candidates of the same term.
async fn rivals(
    nemesis: &Nemesis<'_>,
    watch: &mut MessageWatcher<'_>,
    is_wanted: impl Fn(&Mail) -> bool,
) -> Option<[Mail; 2]> {
    let mut seen: Vec<Mail> = Vec::new();
    let rivals = watch.find(|mail| {
        let mail = Some(mail).filter(|mail| mail.message.kind == Kind::Vote && is_wanted(mail))?;
        let rival = seen.iter().find(|other| are_rivals(other, &mail)).cloned();
        seen.push(mail.clone());
        Some([rival?, mail])
    });
    nemesis.with_timeout(rivals).await
}

/// Delivers a vote request, and waits for its answer.
async fn answer(
    nemesis: &Nemesis<'_>,
    watch: &mut MessageWatcher<'_>,
    request: &Mail,
) -> Option<Mail> {
    nemesis.handle(request.id, MessageAction::Deliver).await?;
    let answers = |mail: &Mail| {
        (mail.message.kind, mail.from, mail.to) == (Kind::VoteResp, request.to, request.from)
    };
    let answer = nemesis.with_timeout(watch.find(|mail| Some(mail).filter(answers))).await?;
    // In a later term, the answer says nothing about this vote.
    Some(answer).filter(|answer| answer.message.term <= request.message.term)
}

async fn granted(
    nemesis: &Nemesis<'_>,
    watch: &mut MessageWatcher<'_>,
    request: &Mail,
) -> Option<Mail> {
    answer(nemesis, watch, request).await.filter(|answer| !answer.message.reject)
}

fn are_rivals(one: &Mail, other: &Mail) -> bool {
    one.message.term == other.message.term && one.from != other.from
}

/// The latest vote request and one of a rival, if they go to two nodes that are no candidates.
fn split(requests: &[Mail]) -> Option<[Mail; 2]> {
    let is_free = |mail: &&Mail| requests.iter().all(|other| other.from != mail.to);
    let last = requests.last().filter(is_free)?;
    let rival = requests
        .iter()
        .filter(is_free)
        .find(|other| are_rivals(other, last) && other.to != last.to)?;
    Some([rival.clone(), last.clone()])
}
