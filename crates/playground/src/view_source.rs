//! The interface through which the app reads a cluster.
//!
//! Both the playground and the `trace` crate implement [`ViewSource`], so the same components can
//! display either a simulated cluster or a real one.

use kvorum_determinism::time::Time;
use kvorum_raft::NodeId;
use kvorum_sim::check::CheckResults;
use kvorum_sim::cluster::{Action, RequestTrace};

use super::director::{Director, Tally};
use super::history::charts::Charts;
use super::history::event_log::LogLine;
use super::history::message_trace::Spacetime;
use super::history::operation_history::{Operations, Version};
use super::history::stale_reads::StaleReads;
use super::projection::roles::node_roles;
use super::projection::{cluster, motion};
use super::view::{
    Check, ConsoleLine, Contradiction, MessageDetail, NodeRole, Parts, Remark, RequestFacts,
    TimeScale, Timeline, Traffic, View,
};
use super::{Permission, Playground};

/// Provides everything that the app displays. For details, see the [`Playground`] methods with the
/// same names.
pub trait ViewSource {
    fn view(&self) -> View;
    /// The time being shown.
    fn now(&self) -> Time;
    /// The latest known time.
    fn end(&self) -> Time;
    fn is_playing(&self) -> bool;
    fn time_scale(&self) -> TimeScale;
    /// A counter that increases whenever anything other than the clock may have changed.
    fn revision(&self) -> u64;
    /// The number of times playback has jumped, for example by seeking.
    fn jumps(&self) -> u64;
    /// The actions that would clear every fault and slowdown in the environment.
    fn repairs(&self) -> Vec<Action>;
    fn permission(&self) -> Option<&Permission>;
    /// The ID that the next node to be added will get.
    fn next_node(&self) -> NodeId;
    fn lines(&self, from: u64) -> Box<dyn DoubleEndedIterator<Item = LogLine<'_>> + '_>;
    fn console(&self, from: u64) -> Box<dyn DoubleEndedIterator<Item = &ConsoleLine> + '_>;
    fn completions(&self, line: &str) -> Vec<String>;
    fn timeline(&self) -> &Timeline;
    fn charts(&self) -> Charts;
    fn checks(&self) -> Vec<Check>;
    /// For each violation that has been explained, the facts that contradict each other.
    fn contradictions(&self) -> Vec<Contradiction>;
    fn spacetime(&self) -> Spacetime;
    fn operations(&self) -> Operations;
    /// A cache key that changes whenever the operations do, ignoring the current time.
    fn operations_version(&self) -> Version;
    fn message(&self, id: u64) -> Option<MessageDetail>;
    /// Up to `max` messages in flight, oldest first, and the total number in flight.
    fn messages(&self, max: usize) -> (Vec<MessageDetail>, usize);

    /// The things that the app animates, namely messages and timers.
    fn traffic(&self) -> Traffic;

    /// The role, term, and status of every node that is shown. Unlike [`Self::view`], this is cheap
    /// enough to call in every frame.
    fn roles(&self) -> Vec<NodeRole>;

    /// The latest manual requests, as their clients' boxes show them.
    fn request_facts(&self) -> Vec<RequestFacts>;

    /// The recent reads that returned an outdated value.
    fn stale_reads(&self) -> StaleReads;

    /// The result of each of the [`Self::checks`], without the descriptions.
    fn check_results(&self) -> CheckResults {
        self.checks().into_iter().map(|check| (check.property, check.check_result)).collect()
    }

    /// The number of nodes that the cluster had before its first log entry, if that's known.
    fn initial_size(&self) -> Option<u32> {
        None
    }

    /// When two compared branches diverge, if known.
    fn parting(&self) -> Option<Time> {
        None
    }

    /// The parts of Raft's state that at least one node has.
    fn parts(&self) -> Parts {
        Parts::ALL
    }

    fn remark(&self) -> Option<&Remark> {
        None
    }

    /// The director, which chooses the current caption.
    fn director(&self) -> Option<&Director> {
        None
    }

    /// A short explanation of the current caption, shown when the user clicks *Why?*
    fn reason(&self) -> Option<String> {
        None
    }

    /// Looks up one of the view's requests, including its hops and its response.
    fn request(&self, _id: u64) -> Option<&RequestTrace> {
        None
    }

    /// The vote counts and replication counts in progress.
    fn tallies(&self) -> Vec<Tally> {
        Vec::new()
    }

    /// Whether the environment has any faults or slowdowns.
    fn is_broken(&self) -> bool {
        !self.repairs().is_empty()
    }
}

/// Implements each method by delegating to the `Playground` method of the same name.
macro_rules! delegate_to_playground {
    ($($name:ident($($argument:ident: $argument_type:ty),*) -> $return_type:ty;)*) => {
        $(fn $name(&self, $($argument: $argument_type),*) -> $return_type {
            Playground::$name(self, $($argument),*)
        })*
    };
}

pub(crate) use delegate_to_playground;

impl ViewSource for Playground {
    delegate_to_playground! {
        view() -> View;
        now() -> Time;
        end() -> Time;
        is_playing() -> bool;
        time_scale() -> TimeScale;
        revision() -> u64;
        jumps() -> u64;
        repairs() -> Vec<Action>;
        permission() -> Option<&Permission>;
        next_node() -> NodeId;
        completions(line: &str) -> Vec<String>;
        timeline() -> &Timeline;
        charts() -> Charts;
        checks() -> Vec<Check>;
        contradictions() -> Vec<Contradiction>;
        spacetime() -> Spacetime;
        operations() -> Operations;
        operations_version() -> Version;
        message(id: u64) -> Option<MessageDetail>;
        messages(max: usize) -> (Vec<MessageDetail>, usize);
        parting() -> Option<Time>;
        parts() -> Parts;
        remark() -> Option<&Remark>;
        is_broken() -> bool;
        reason() -> Option<String>;
        tallies() -> Vec<Tally>;
    }

    fn traffic(&self) -> Traffic {
        let mut traffic = motion::traffic(&self.context.run.playback, self.time_scale_if_playing());
        if !self.real_clients().shown.is_empty() {
            traffic.lifetimes.extend(self.real_lifetimes());
        }
        traffic
    }

    fn roles(&self) -> Vec<NodeRole> {
        let mut roles: Vec<NodeRole> = node_roles(self.run().cluster()).collect();
        if let Some(comparison) = &self.context.comparison {
            roles.extend(node_roles(comparison.playback.run.cluster()));
        }
        roles
    }

    fn request_facts(&self) -> Vec<RequestFacts> {
        cluster::requests(&self.context.run.playback)
    }

    fn stale_reads(&self) -> StaleReads {
        self.context.run.playback.operation_history.stale_reads.clone()
    }

    fn initial_size(&self) -> Option<u32> {
        Some(self.recording().cluster_config.nodes)
    }

    fn director(&self) -> Option<&Director> {
        Some(Self::director(self))
    }

    fn request(&self, id: u64) -> Option<&RequestTrace> {
        let pending = self.run().cluster().request_traces();
        let finished = &self.context.run.playback.finished_requests;
        pending.chain(finished).find(|request| request.id.0 == id)
    }

    fn lines(&self, from: u64) -> Box<dyn DoubleEndedIterator<Item = LogLine<'_>> + '_> {
        Box::new(Self::lines(self, from))
    }

    fn console(&self, from: u64) -> Box<dyn DoubleEndedIterator<Item = &ConsoleLine> + '_> {
        Box::new(Self::console(self, from))
    }
}
