//! Offers and starts the classic Raft demonstrations on the user's own cluster.
//!
//! A demonstration consists of ordinary actions, so it's recorded, shared, and undone like anything
//! else. This module performs the opening step, and `director/suggestions/guidance.rs` suggests the
//! rest. The `course` crate leads through the demonstrations with clients.

use std::rc::Rc;

use kvorum_raft::{Node, NodeId, majority};
use kvorum_script::recording::RunPosition;
use kvorum_sim::cluster::{Action, Cluster, Hop};

use crate::director::{
    Demonstration, Director, Extension, Guidance, Guide, differs_only_in_extensions,
    majority_exists, narrated_requests, partition, working_leader,
};
use crate::history::branch::Destination;
use crate::{Input, Playground, Problem};

/// The reason why a demonstration didn't start.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StartError {
    /// The cluster has changed since the demonstration was offered.
    #[error("the cluster has changed, so that demonstration can't start right now")]
    Unavailable,
    /// The write that was meant to be lost wouldn't even reach the leader's disk.
    #[error(
        "the leader wouldn't store the write in time; restore its disk and the network, and then \
         try again"
    )]
    WriteNotStored,
    #[error("{0}")]
    Rejected(Problem),
}

impl From<Problem> for StartError {
    fn from(problem: Problem) -> Self {
        Self::Rejected(problem)
    }
}

/// The leader whose menu offers [`Demonstration::CLASSICS`], if they can start now.
pub fn starting_leader(playground: &Playground) -> Option<NodeId> {
    guide(playground)?.replaceable_leader()
}

/// Whether the user is free to try a demonstration, even in the middle of another.
#[inline(never)]
pub fn is_free(playground: &Playground) -> bool {
    guide_if_free(playground).is_some()
}

/// Whether the latest actions have played out, and the captions have said so.
pub fn is_settled(playground: &Playground) -> bool {
    // No caption covers the time in which a response travels back to its client.
    let cluster = playground.cluster();
    let has_request = narrated_requests(cluster, playground.scene().real_clients).next().is_some();
    if has_request || next_step(playground) == Some(Guidance::Watch) {
        return false;
    }

    // Without a majority, the elections and their captions never end.
    !majority_exists(cluster)
        || (working_leader(cluster).is_some() && !playground.director.is_narrating())
}

/// The next step of the demonstration in progress, if there is one.
#[inline(never)]
pub fn next_step(playground: &Playground) -> Option<Guidance> {
    guide(playground)?.next_step()
}

/// The demonstration that shows the textbook's example, if the current run differs from it.
#[inline(never)]
pub fn textbook_offer(playground: &Playground) -> Option<Demonstration> {
    guide(playground)?.textbook_offer()
}

/// The first classic demonstration that the user hasn't seen, if it can start now.
#[inline(never)]
pub fn first_unseen(playground: &Playground) -> Option<Demonstration> {
    guide(playground)?.unseen_demonstration()
}

/// The extensions that are off, or `None` if the run also differs from the default in other ways.
pub fn disabled_extensions(playground: &Playground) -> Option<Vec<Extension>> {
    let cluster = playground.cluster();
    if !differs_only_in_extensions(cluster) {
        return None;
    }
    Some(Extension::ALL.into_iter().filter(|extension| !extension.is_on(cluster)).collect())
}

/// Whether the branch changes Raft in any way besides switching extensions. Unlike
/// [`disabled_extensions`], this includes the actions after the current position, as a link does.
pub fn has_other_modifications(playground: &Playground) -> bool {
    let switches_extension = |action: &Action| match action {
        Action::Rule { rule, .. } => Extension::ALL.iter().any(|known| known.rule() == *rule),
        _ => false,
    };

    let mut recording = playground.recording().clone();
    recording.actions.retain(|timed| !switches_extension(&timed.action));
    !recording.modified().is_empty()
}

/// How many writes that were acknowledged to external clients a demonstration would roll back.
pub fn writes_taken_back(playground: &Playground, demonstration: Demonstration) -> u64 {
    let start = match (demonstration, before_last_split(playground)) {
        (Demonstration::ReplaySplit, Some(position)) => position,
        _ => playground.spot().position,
    };
    playground.history().event_index.writes_after(start)
}

/// Performs a classic demonstration's opening actions as a single undo step.
#[inline(never)]
pub fn start(playground: &mut Playground, demonstration: Demonstration) -> Result<(), StartError> {
    // Like a fork, a demonstration needs a run that has finished opening or seeking.
    playground.admit_input(&Input::Fork)?;

    let leader = starting_leader(playground).ok_or(StartError::Unavailable);
    let is_offered = textbook_offer(playground) == Some(demonstration);
    match demonstration {
        Demonstration::TwoLeaders => split_off_leader(playground, leader?)?,
        Demonstration::LostWrite => crash_with_write(playground, leader?)?,
        Demonstration::RisingTerms => kill_majority(playground, leader?)?,
        Demonstration::ReplaySplit if is_offered => replay_split(playground)?,
        Demonstration::WithoutPreVote if is_offered => {
            playground.act_all(&[turn_off(Extension::PreVote)])?;
        }
        _ => return Err(StartError::Unavailable),
    }

    playground.revision += 1;
    playground.with_director(Director::follow_input);
    playground.director.record_demonstration(demonstration);
    Ok(())
}

/// Returns the guide that suggests the classic demonstrations, unless a conductor leads the user.
fn guide(playground: &Playground) -> Option<Guide<'_>> {
    if playground.has_conductor() { None } else { guide_if_free(playground) }
}

/// Returns `None` if the user isn't free to try a demonstration or a property has been violated.
fn guide_if_free(playground: &Playground) -> Option<Guide<'_>> {
    let is_restricted = playground.is_mirror() || playground.context.permission.is_some();
    if is_restricted || playground.has_plans() || playground.run().violation().is_some() {
        return None;
    }
    Guide::new(&playground.director, playground.scene())
}

fn turn_off(extension: Extension) -> Action {
    Action::Rule { rule: extension.rule(), on: false }
}

/// Partitions the leader from the majority. Check-quorum is turned off so that it stays a leader
/// while the majority elects another.
fn split_off_leader(playground: &mut Playground, leader: NodeId) -> Result<(), Problem> {
    let nodes: Vec<_> = playground.view().nodes.into_iter().map(Rc::new).collect();
    let split = Action::Partition(partition(&nodes, Some(leader)));
    playground.act_all(&[turn_off(Extension::CheckQuorum), split])
}

/// Rewinds to the last partition and repeats it with check-quorum turned off. Turning it off now
/// would be too late, because the leader may already have stepped down.
fn replay_split(playground: &mut Playground) -> Result<(), StartError> {
    let position = before_last_split(playground).ok_or(StartError::Unavailable)?;
    let split = playground.recording().actions[position.done].action.clone();
    playground.context.run.check_room_for_branch(position.done).map_err(Problem::Full)?;

    playground.seek(Destination::Act(position.done))?;
    while playground.finish_seeking() == Err(Problem::Seeking) {}

    // Acting in the past would fork too, but its note about the new branch would hide the captions.
    playground.fork()?;
    // If the director saw the jump and the split together, it would treat the split as old news.
    playground.with_director(Director::follow_input);

    Ok(playground.act_all(&[turn_off(Extension::CheckQuorum), split])?)
}

/// The position just before the most recent partition, if there has been one.
fn before_last_split(playground: &Playground) -> Option<RunPosition> {
    let performed = &playground.recording().actions[..playground.spot().position.done];
    let index = performed.iter().rposition(|timed| matches!(timed.action, Action::Partition(_)))?;
    Some(RunPosition { instant: performed[index].when, done: index })
}

/// Kills a majority of the voters and turns off pre-vote, so that the survivors keep increasing
/// their terms in elections that they can't win.
fn kill_majority(playground: &mut Playground, leader: NodeId) -> Result<(), Problem> {
    let cluster = playground.cluster();
    let voters = cluster.members().voters();
    let survivor_count = voters.len() - majority(voters);
    let running = cluster.running_nodes().map(Node::id);
    let followers = running.filter(|node| *node != leader && voters.contains(node));

    // A surviving leader would keep the others from timing out, so it's always among the victims.
    let victims = followers.skip(survivor_count).chain([leader]);
    let mut actions: Vec<Action> = victims.map(Action::Kill).collect();
    if Extension::PreVote.is_on(cluster) {
        actions.push(turn_off(Extension::PreVote));
    }
    playground.act_all(&actions)
}

/// Crashes the leader while it holds the only copy of a write.
///
/// A leader sends an entry to its followers as soon as it appends it, so killing the leader isn't
/// enough to lose a write. It also has to be isolated until it crashes.
fn crash_with_write(playground: &mut Playground, leader: NodeId) -> Result<(), StartError> {
    let write = guide(playground).and_then(|guide| guide.write_once(leader));
    let setup = [Action::Partition(vec![vec![leader]]), write.ok_or(StartError::Unavailable)?];
    let crash = [Action::Kill(leader), Action::Heal];

    // Check everything first, so that a failure can't leave the leader isolated.
    let event_count = events_until_stored(playground.cluster().clone(), leader, &setup)
        .ok_or(StartError::WriteNotStored)?;
    playground.context.run.check_room(&[&setup[..], &crash].concat()).map_err(Problem::Full)?;

    playground.act_together(&setup)?;
    playground.handle_events(event_count)?;
    for action in &crash {
        playground.act(action)?;
        playground.merge_into_previous_undo_step();
    }
    Ok(())
}

/// Rehearses `setup`, which ends with a write, and counts the events until that write is on the
/// leader's disk. Returns `None` if the client gives up first.
fn events_until_stored(mut cluster: Cluster, leader: NodeId, setup: &[Action]) -> Option<u64> {
    let events_before = cluster.events();
    let mut request_id = None;
    for action in setup {
        request_id = cluster.apply(action).ok()?;
    }

    loop {
        let request = cluster.request_traces().find(|request| Some(request.id) == request_id)?;
        if let Some((_, Hop::Appended { position, .. })) = request.hops.last()
            && cluster.machine(leader)?.disk().durable().log.contains(Some(*position))
        {
            return Some(cluster.events() - events_before);
        }
        cluster.step();
    }
}
