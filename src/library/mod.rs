//! The public Rust API for Kvorum, a distributed key-value store that you can watch and break.
//!
#![doc = include_str!("../../docs/reference/library.md")]

/// A cluster together with the checkers that inspect it after every event.
pub mod check {
    pub use kvorum_sim::check::{CheckResult, Evidence, Metric, Property, Run, Violation};
}

/// The simulated cluster, and the actions that you can apply to it.
pub mod cluster {
    pub use kvorum_determinism::rng::Chance;
    pub use kvorum_sim::cluster::{
        Account, Action, ActionError, Actor, ActorAction, ActorError, ActorName, Anomaly, Answer,
        BadActorName, Belief, ClockChange, Cluster, ClusterConfig, Consistency, DiskState,
        FaultKind, Hold, LinkChange, LockedWrite, Machine, MessageAction, MessageId, MessageRef,
        Offset, Operation, Rate, Reach, Reading, RequestId, Routine, Status, Timing, TouchedNodes,
        Transfer, Workload,
    };
}

/// A cluster that you can rewind, save, and open again.
pub mod playground {
    pub use kvorum_playground::{
        Archive, BadLink, Bookmark, Input, Landmark, Playground, Problem, SavedRun, Speed, Spot,
    };
    pub use kvorum_script::recording::{Instant, Recording, RecordingError, TimedAction};
}

/// One Raft node, which leaves the network, the disk, and the clock to you.
pub mod raft {
    pub use kvorum_determinism::rng::Rng;
    pub use kvorum_raft::{
        AppendResult, Change, ChangeProgress, Config, Data, DurableState, Effects, Entry, Envelope,
        Index, Input, Log, Message, Node, NodeId, Note, Payload, Position, ReadAnswer, ReadId,
        ReadMode, Refusal, Role, Rule, Rules, Settings, SimulationVersion, Snapshot, Term, Ticket,
        Write,
    };
}

/// Runs scripts in the language of the app's console.
pub mod script {
    pub use kvorum_script::{
        AliasError, Failure, Mistake, Runner, UnmetExpectation, Verbosity, WaitTimeout,
    };
}

/// The replicated key-value state machine.
pub mod store {
    pub use kvorum_raft::store::{
        ClientId, Command, Condition, Expected, Key, KeyChange, LimitError, Outcome, Revision,
        Store, Stored, Ttl, TtlClock, Txn, TxnError, Unmet, Value,
    };
}

/// Searches for violations by injecting random faults.
pub mod swarm {
    pub use kvorum_search::{Effort, Finding, Replay, Report, Search, ShrunkRun, Size, shrink};
}

/// Simulated time.
pub mod time {
    pub use kvorum_determinism::time::{Duration, RealTime, Time};
}
