//! Scenarios that arrange an election, message by message.
//!
//! Two candidates of the same term are rare by chance. While all messages are held, every node times out and becomes one.
//! The scenario then delivers only the messages that it needs, so it does not depend on the speed of the machine.

use kvorum_raft::NodeId;
use kvorum_search::Fault;
use kvorum_sim::cluster::{Action, MessageAction};
use kvorum_trace::trace::Mail;
use kvorum_trace::{Kind, RaftMessage};

use crate::live::span;
use crate::nodes::HoldRule;
use crate::storm::Storm;
use crate::storm::watch::MessageWatcher;

/// The longest time for which a message is held, in beats.
const MAX_HOLD_BEATS: u64 = 30;

impl Storm {
    /// A node votes, is restarted, and gets the request of a second candidate of the same term. Finds a vote that is not saved.
    pub(super) async fn restart_a_voter(&self) -> Option<()> {
        if !self.can_arrange_elections(3) {
            return Some(());
        }
        let (leader, _) = self.wait_for_append(0).await?;
        let voter = self.shuffled(Some(leader)).pop()?;
        // While it is down, it starts no election of its own, and its log falls behind those of the candidates.
        self.act(Action::Kill(voter)).await?;
        self.with_timeout(self.wait_until_serving()).await?;
        self.holding_messages(async |watch| {
            self.kill_and_restart(leader).await?;
            let [first, second] = self.rivals(watch, |mail| mail.to == voter.0).await?;
            self.act(Action::Restart(voter)).await?;
            self.granted(watch, &first).await?;
            self.kill_and_restart(voter).await?;
            self.answer(watch, &second).await.map(drop)
        })
        .await
    }

    /// A candidate is restarted, and gets the request of another candidate of the same term. Finds a vote for itself that
    /// is not saved.
    pub(super) async fn restart_a_candidate(&self) -> Option<()> {
        if !self.can_arrange_elections(3) {
            return Some(());
        }
        let (leader, _) = self.wait_for_append(0).await?;
        self.holding_messages(async |watch| {
            // As a candidate, the former leader has a log for which every node can vote.
            self.kill_and_restart(leader).await?;
            let mut requests = Vec::new();
            let own = watch.find(|mail| {
                let is_request = mail.message.kind == Kind::Vote;
                requests.extend(is_request.then(|| mail.clone()));
                (is_request && mail.from != leader.0).then_some(mail)
            });
            let own = self.with_timeout(own).await?;
            self.act(Action::Kill(NodeId(own.from))).await?;
            let is_rival = |mail: &Mail| {
                let (kind, term) = (mail.message.kind, mail.message.term);
                (kind, term, mail.from, mail.to)
                    == (Kind::Vote, own.message.term, leader.0, own.from)
            };
            let rival = match requests.into_iter().find(is_rival) {
                Some(rival) => rival,
                None => self.with_timeout(watch.find(|mail| Some(mail).filter(is_rival))).await?,
            };
            self.act(Action::Restart(NodeId(own.from))).await?;
            self.answer(watch, &rival).await.map(drop)
        })
        .await
    }

    /// Two candidates get one vote each, and these votes arrive several times. Finds candidates that count messages instead
    /// of voters.
    pub(super) async fn duplicate_split_votes(&self) -> Option<()> {
        if !self.can_arrange_elections(5) {
            return Some(());
        }
        let (leader, _) = self.wait_for_append(0).await?;
        self.holding_messages(async |watch| {
            self.act(self.partition_off(vec![leader])).await?;
            let mut requests = Vec::new();
            let split = watch.find(|mail| {
                let is_request = mail.message.kind == Kind::Vote && mail.to != leader.0;
                requests.extend(is_request.then_some(mail));
                split(&requests)
            });
            let [one, other] = self.with_timeout(split).await?;
            let (first, second) =
                (self.granted(watch, &one).await?, self.granted(watch, &other).await?);
            for vote in [first, second] {
                for _ in 1..self.nodes.len() / 2 {
                    self.handle(vote.id, MessageAction::Duplicate).await?;
                }
            }
            Some(())
        })
        .await?;
        self.rest(3..=3).await;
        Some(())
    }

    /// Not possible with etcd: its messages share a connection, so they can't overtake each other and are lost with a
    /// process.
    fn can_arrange_elections(&self, nodes: usize) -> bool {
        self.target.programs.is_some() && self.nodes.len() >= nodes && self.is_raft()
    }

    /// Holds all messages while a scenario runs, and then delivers them. Pre-votes pass, or nobody would become a candidate.
    async fn holding_messages(
        &self,
        scenario: impl AsyncFnOnce(&mut MessageWatcher<'_>) -> Option<()>,
    ) -> Option<()> {
        let applies = |it: &RaftMessage| !matches!(it.kind, Kind::PreVote | Kind::PreVoteResp);
        let hold = HoldRule { applies, span: span(self.beat) * MAX_HOLD_BEATS, held: Vec::new() };
        self.target.programs.as_ref()?.replace_hold(Some(hold));
        let done = scenario(&mut MessageWatcher::new(self.journal())).await;
        for id in self.stop_holding() {
            self.handle(id, MessageAction::Deliver).await;
        }
        done
    }

    /// Lets new messages pass again, and returns those that were held.
    pub(in crate::storm) fn stop_holding(&self) -> Vec<u64> {
        let hold = self.target.programs.as_ref().and_then(|cluster| cluster.replace_hold(None));
        let held = hold.map(|hold| hold.held).unwrap_or_default();
        held.iter().for_each(|_| self.count_fault(Fault::Delay));
        held
    }

    async fn kill_and_restart(&self, node: NodeId) -> Option<()> {
        self.act(Action::Kill(node)).await?;
        self.act(Action::Restart(node)).await
    }

    /// Waits for vote requests of two candidates of the same term.
    async fn rivals(
        &self,
        watch: &mut MessageWatcher<'_>,
        is_wanted: impl Fn(&Mail) -> bool,
    ) -> Option<[Mail; 2]> {
        let mut seen: Vec<Mail> = Vec::new();
        let rivals = watch.find(|mail| {
            let mail = Some(mail).filter(|it| it.message.kind == Kind::Vote && is_wanted(it))?;
            let rival = seen.iter().find(|it| are_rivals(it, &mail)).cloned();
            seen.push(mail.clone());
            Some([rival?, mail])
        });
        self.with_timeout(rivals).await
    }

    /// Delivers a vote request, and waits for its answer.
    async fn answer(&self, watch: &mut MessageWatcher<'_>, request: &Mail) -> Option<Mail> {
        self.handle(request.id, MessageAction::Deliver).await?;
        let answers = |mail: &Mail| {
            (mail.message.kind, mail.from, mail.to) == (Kind::VoteResp, request.to, request.from)
        };
        let answer = self.with_timeout(watch.find(|mail| Some(mail).filter(answers))).await?;
        // In a later term, the answer says nothing about this vote.
        Some(answer).filter(|answer| answer.message.term <= request.message.term)
    }

    async fn granted(&self, watch: &mut MessageWatcher<'_>, request: &Mail) -> Option<Mail> {
        self.answer(watch, request).await.filter(|answer| !answer.message.reject)
    }
}

fn are_rivals(one: &Mail, other: &Mail) -> bool {
    one.message.term == other.message.term && one.from != other.from
}

/// The latest vote request and one of a rival, if they go to two nodes that are no candidates.
fn split(requests: &[Mail]) -> Option<[Mail; 2]> {
    let is_free = |mail: &&Mail| requests.iter().all(|other| other.from != mail.to);
    let last = requests.last().filter(is_free)?;
    let rival =
        requests.iter().filter(is_free).find(|it| are_rivals(it, last) && it.to != last.to)?;
    Some([rival.clone(), last.clone()])
}
