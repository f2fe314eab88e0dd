//! Earlier names of the library's items, which keep working.
//!
//! Rust can't deprecate a re-export, and a type alias can't name a tuple struct's constructor or
//! import an enum's variants. Such items and functions are therefore re-exported under their
//! earlier names, and only hidden from the documentation.

/// An earlier path of three modules.
#[deprecated(since = "0.3.0", note = "use `drawing`, `format` and `geometry` without `ui::`")]
pub mod ui {
    pub use crate::{drawing, format, geometry};
}

pub(crate) mod check {
    #[doc(hidden)]
    pub use kvorum_sim::check::Linearization as Order;
    #[doc(hidden)]
    pub use kvorum_sim::check::Metric as Counted;
    #[doc(hidden)]
    pub use kvorum_sim::check::SLOW_WRITE_THRESHOLD as SLOW;
}

pub(crate) mod class {
    #[doc(hidden)]
    pub use kvorum_hub_protocol::LiveRequest as Asked;
    #[doc(hidden)]
    pub use kvorum_hub_protocol::OfferedRun as Brings;
    #[deprecated(since = "0.3.0", note = "renamed to `StorageEntry`")]
    pub type KeptAs = kvorum_hub_protocol::StorageEntry;
    #[deprecated(since = "0.3.0", note = "renamed to `MAX_QUESTIONS_CHARS`")]
    pub const LONGEST_QUESTIONS: usize = kvorum_hub_protocol::MAX_QUESTIONS_CHARS;
    #[doc(hidden)]
    pub use kvorum_hub_protocol::RequestPolicy as MayAsk;
    #[deprecated(since = "0.3.0", note = "renamed to `RunUpdate`")]
    pub type News = kvorum_hub_protocol::RunUpdate;
    #[doc(hidden)]
    pub use kvorum_hub_protocol::ClientRequestError as NoRequest;
    #[deprecated(since = "0.3.0", note = "renamed to `PreparedQuestion`")]
    pub type Prepared = kvorum_hub_protocol::PreparedQuestion;
    #[deprecated(since = "0.3.0", note = "renamed to `UpdateTracker`")]
    pub type Teller = kvorum_hub_protocol::UpdateTracker;
    #[doc(hidden)]
    pub use kvorum_hub_protocol::MessageError as Unreadable;
}

pub(crate) mod cluster {
    #[doc(hidden)]
    pub use kvorum_sim::cluster::DiskWaiter as Awaited;
    #[deprecated(since = "0.3.0", note = "renamed to `Blockage`")]
    pub type Blocked = kvorum_sim::cluster::Blockage;
    #[doc(hidden)]
    pub use kvorum_sim::cluster::CLIENT_TIMEOUT as CLIENT_PATIENCE;
    #[doc(hidden)]
    pub use kvorum_sim::cluster::MessageAction as Handling;
    #[deprecated(since = "0.3.0", note = "renamed to `DiskRecovery`")]
    pub type Recovered = kvorum_sim::cluster::DiskRecovery;
    #[doc(hidden)]
    pub use kvorum_sim::cluster::ActionError as Refused;
    #[doc(hidden)]
    pub use kvorum_sim::cluster::RaftChange as Shift;
    #[deprecated(since = "0.3.0", note = "renamed to `RaftFields`")]
    pub type Shown = kvorum_sim::cluster::RaftFields;
    #[deprecated(since = "0.3.0", note = "renamed to `SnapshotPolicy`")]
    pub type Snapshots = kvorum_sim::cluster::SnapshotPolicy;
    #[doc(hidden)]
    pub use kvorum_sim::cluster::FactKind as What;
    #[doc(hidden)]
    pub use kvorum_sim::cluster::MessageRef as Which;
    #[doc(hidden)]
    pub use kvorum_sim::cluster::NextEvent as Upcoming;
    #[doc(hidden)]
    pub use kvorum_sim::cluster::RecordError as Unreadable;
    #[doc(hidden)]
    pub use kvorum_sim::cluster::RoleKind as Stance;
    #[doc(hidden)]
    pub use kvorum_sim::cluster::TouchedNodes as Touched;
}

pub(crate) mod course {
    #[deprecated(since = "0.3.0", note = "renamed to `DraftStart`")]
    pub type Beginning = kvorum_course::DraftStart;
    #[deprecated(since = "0.3.0", note = "renamed to `BestResult`")]
    pub type Best = kvorum_course::BestResult;
    #[deprecated(since = "0.3.0", note = "renamed to `Submissions`")]
    pub type Collected = kvorum_course::Submissions;
    #[doc(hidden)]
    pub use kvorum_course::COUNTEREXAMPLES as FAMOUS;
    #[deprecated(since = "0.3.0", note = "renamed to `ExerciseFailure`")]
    pub type Failed = kvorum_course::ExerciseFailure;
    #[deprecated(since = "0.3.0", note = "renamed to `RuleCounterexample`")]
    pub type Famous = kvorum_course::RuleCounterexample;
    #[deprecated(since = "0.3.0", note = "renamed to `Submission`")]
    pub type HandedIn = kvorum_course::Submission;
    #[deprecated(since = "0.3.0", note = "renamed to `HardTask`")]
    pub type Hurdle = kvorum_course::HardTask;
    #[deprecated(since = "0.3.0", note = "renamed to `ClassGrader`")]
    pub type Judge = kvorum_course::ClassGrader;
    #[deprecated(since = "0.3.0", note = "renamed to `AnswerGrading`")]
    pub type Judging = kvorum_course::AnswerGrading;
    #[doc(hidden)]
    pub use kvorum_course::GradingStatus as Looked;
    #[deprecated(since = "0.3.0", note = "renamed to `MAX_SUBMISSION_BYTES`")]
    pub const MOST_COLLECTED: u64 = kvorum_course::MAX_SUBMISSION_BYTES;
    #[deprecated(since = "0.3.0", note = "renamed to `MAX_ASSIGNMENT_PARTS`")]
    pub const MOST_PARTS: usize = kvorum_course::MAX_ASSIGNMENT_PARTS;
    #[deprecated(since = "0.3.0", note = "renamed to `ExperimentResult`")]
    pub type Measured = kvorum_course::ExperimentResult;
    #[deprecated(since = "0.3.0", note = "renamed to `GradeRow`")]
    pub type Row = kvorum_course::GradeRow;
    #[doc(hidden)]
    pub use kvorum_course::EXERCISES as STAGES;
    #[deprecated(since = "0.3.0", note = "renamed to `TRIALS_PER_EXERCISE`")]
    pub const STORMS: u64 = kvorum_course::TRIALS_PER_EXERCISE;
    #[deprecated(since = "0.3.0", note = "renamed to `Worksheet`")]
    pub type Sheet = kvorum_course::Worksheet;
    #[deprecated(since = "0.3.0", note = "renamed to `WorksheetQuestion`")]
    pub type SheetQuestion = kvorum_course::WorksheetQuestion;
    #[deprecated(since = "0.3.0", note = "renamed to `SolutionPoint`")]
    pub type Solved = kvorum_course::SolutionPoint;
    #[deprecated(since = "0.3.0", note = "renamed to `Exercise`")]
    pub type Stage = kvorum_course::Exercise;
    #[deprecated(since = "0.3.0", note = "renamed to `ExerciseProgram`")]
    pub type Trial = kvorum_course::ExerciseProgram;
    #[doc(hidden)]
    pub use kvorum_course::CourseError as Unplayable;
    #[doc(hidden)]
    pub use kvorum_course::DraftError as Unfinished;
    #[doc(hidden)]
    pub use kvorum_course::GoalTiming as When;
    #[doc(hidden)]
    pub use kvorum_course::GradingError as Ungradable;
    #[doc(hidden)]
    pub use kvorum_course::SoundnessError as Unsound;
    #[doc(hidden)]
    pub use kvorum_course::StepProblem as Trouble;
}

pub(crate) mod drawing_picture {
    #[deprecated(since = "0.3.0", note = "renamed to `PictureOptions`")]
    pub type Chosen = kvorum_render::drawing::picture::PictureOptions;
}

pub(crate) mod format_address {
    #[deprecated(since = "0.3.0", note = "renamed to `StartOptions`")]
    pub type Beginning = kvorum_render::format::address::StartOptions;
    #[deprecated(since = "0.3.0", note = "renamed to `MAX_START_NODES`")]
    pub const MOST_NODES: u32 = kvorum_render::format::address::MAX_START_NODES;
}

pub(crate) mod format_sentences {
    #[doc(hidden)]
    pub use kvorum_render::format::sentences::find_matches as found;
}

pub(crate) mod geometry_message_path {
    #[doc(hidden)]
    pub use kvorum_render::geometry::message_path::distance_between as far;
}

pub(crate) mod geometry_operations {
    #[deprecated(since = "0.3.0", note = "renamed to `BAR_HEIGHT`")]
    pub const THICK: f64 = kvorum_render::geometry::operations::BAR_HEIGHT;
}

pub(crate) mod geometry_scale {
    #[doc(hidden)]
    pub use kvorum_render::geometry::scale::scale_max as most;
}

pub(crate) mod geometry_spacetime {
    #[doc(hidden)]
    pub use kvorum_render::geometry::spacetime::DEFAULT_SPAN as SHOWN;
}

pub(crate) mod observed {
    #[doc(hidden)]
    pub use kvorum_trace::HubCommand as Order;
    #[doc(hidden)]
    pub use kvorum_trace::RELEASE_DELAY as LET_GO;
    #[doc(hidden)]
    pub use kvorum_trace::TraceError as Unreadable;
    #[doc(hidden)]
    pub use kvorum_trace::TraceEventKind as What;
    #[doc(hidden)]
    pub use kvorum_trace::UnsupportedCommand as Unable;
}

pub(crate) mod observed_readers {
    #[doc(hidden)]
    pub use kvorum_trace::import::ImportError as Refused;
}

pub(crate) mod observed_trace {
    #[deprecated(since = "0.3.0", note = "renamed to `SystemInfo`")]
    pub type About = kvorum_trace::format::SystemInfo;
    #[deprecated(since = "0.3.0", note = "renamed to `MAX_TRACE_BYTES`")]
    pub const MOST_BYTES: usize = kvorum_trace::format::MAX_TRACE_BYTES;
    #[doc(hidden)]
    pub use kvorum_trace::format::TraceAnswer as Told;
    #[doc(hidden)]
    pub use kvorum_trace::format::TraceError as Unreadable;
    #[doc(hidden)]
    pub use kvorum_trace::format::TraceEventKind as What;
}

pub(crate) mod playground {
    #[deprecated(since = "0.3.0", note = "renamed to `ProgramChange`")]
    pub type Change = kvorum_playground::ProgramChange;
    #[doc(hidden)]
    pub use kvorum_sim::cluster::MessageAction as Handling;
    #[deprecated(since = "0.3.0", note = "renamed to `RUN_MARK`")]
    pub const MARK: &str = kvorum_playground::RUN_MARK;
    #[deprecated(since = "0.3.0", note = "renamed to `MAX_ARCHIVE_BYTES`")]
    pub const MOST_BYTES: usize = kvorum_playground::MAX_ARCHIVE_BYTES;
    #[doc(hidden)]
    pub use kvorum_playground::MirrorUpdate as Mirror;
    #[deprecated(since = "0.3.0", note = "renamed to `StoryboardJob`")]
    pub type Sketch = kvorum_playground::StoryboardJob;
    #[deprecated(since = "0.3.0", note = "renamed to `TimedAction`")]
    pub type Timed = kvorum_script::recording::TimedAction;
    #[doc(hidden)]
    pub use kvorum_playground::DiffBase as With;
    #[doc(hidden)]
    pub use kvorum_script::recording::RecordingError as Unusable;
    #[doc(hidden)]
    pub use kvorum_sim::cluster::MessageRef as Which;
}

pub(crate) mod playground_formats {
    #[deprecated(since = "0.3.0", note = "renamed to `RUN_MARK`")]
    pub const MARK: &str = kvorum_playground::formats::RUN_MARK;
    #[deprecated(since = "0.3.0", note = "renamed to `MAX_ARCHIVE_BYTES`")]
    pub const MOST_BYTES: usize = kvorum_playground::formats::MAX_ARCHIVE_BYTES;
    #[deprecated(since = "0.3.0", note = "renamed to `MAX_EXPORT_BYTES`")]
    pub const MOST_EXPORTED: usize = kvorum_playground::formats::MAX_EXPORT_BYTES;
}

pub(crate) mod playground_formats_entry {
    #[deprecated(since = "0.3.0", note = "renamed to `StorageEntries`")]
    pub type Keeping = kvorum_playground::formats::entry::StorageEntries;
}

pub(crate) mod playground_history_message_trace {
    #[deprecated(since = "0.3.0", note = "renamed to `LineChange`")]
    pub type Turn = kvorum_playground::history::message_trace::LineChange;
}

pub(crate) mod playground_projection {
    #[doc(hidden)]
    pub use kvorum_playground::projection::DiffBase as With;
}

pub(crate) mod playground_search_coordinator {
    #[doc(hidden)]
    pub use kvorum_playground::search::coordinator::SearchUpdate as News;
}

pub(crate) mod playground_search_order {
    #[deprecated(since = "0.3.0", note = "renamed to `WorkerTask`")]
    pub type Order = kvorum_playground::search::worker_task::WorkerTask;
}

pub(crate) mod playground_search_shard {
    #[deprecated(since = "0.3.0", note = "renamed to `SearchHit`")]
    pub type Find = kvorum_playground::search::shard::SearchHit;
    #[deprecated(since = "0.3.0", note = "renamed to `MAX_SWARM_NODES`")]
    pub const MOST_NODES: u32 = kvorum_playground::search::shard::MAX_SWARM_NODES;
}

pub(crate) mod playground_view {
    #[doc(hidden)]
    pub use kvorum_playground::view::DiskWaiter as Awaited;
    #[deprecated(since = "0.3.0", note = "renamed to `Blockage`")]
    pub type Blocked = kvorum_playground::view::Blockage;
    #[deprecated(since = "0.3.0", note = "renamed to `ViolationSummary`")]
    pub type Broken = kvorum_playground::view::ViolationSummary;
    #[deprecated(since = "0.3.0", note = "renamed to `CommittedData`")]
    pub type Committed = kvorum_playground::view::CommittedData;
    #[doc(hidden)]
    pub use kvorum_playground::view::RaftDeviation as Modified;
    #[deprecated(since = "0.3.0", note = "renamed to `NodeId`")]
    pub type NodeNumber = kvorum_raft::NodeId;
    #[doc(hidden)]
    pub use kvorum_playground::view::BranchDivergence as Parting;
    #[deprecated(since = "0.3.0", note = "renamed to `DivergentStep`")]
    pub type PartingStep = kvorum_playground::view::DivergentStep;
}

pub(crate) mod program {
    #[doc(hidden)]
    pub use kvorum_sim::program::EffectKind as Does;
    #[doc(hidden)]
    pub use kvorum_sim::program::ProgramValue as Plain;
    #[deprecated(since = "0.3.0", note = "renamed to `StepOutput`")]
    pub type Stepped = kvorum_sim::program::StepOutput;
    #[doc(hidden)]
    pub use kvorum_sim::program::ClientOp as Wanted;
    #[deprecated(since = "0.3.0", note = "renamed to `StepTrace`")]
    pub type Way = kvorum_sim::program::StepTrace;
}

pub(crate) mod raft {
    #[deprecated(since = "0.3.0", note = "renamed to `RuleInfo`")]
    pub type About = kvorum_raft::RuleInfo;
    #[doc(hidden)]
    pub use kvorum_raft::AppendResult as Appended;
    #[doc(hidden)]
    pub use kvorum_raft::ChangeProgress as Accepted;
    #[doc(hidden)]
    pub use kvorum_raft::ReadProof as Certainty;
    #[deprecated(since = "0.3.0", note = "renamed to `DurableState`")]
    pub type Durable = kvorum_raft::DurableState;
    #[doc(hidden)]
    pub use kvorum_raft::SnapshotAbort as GivenUp;
    #[deprecated(since = "0.3.0", note = "renamed to `QuorumCount`")]
    pub type Half = kvorum_raft::QuorumCount;
}

pub(crate) mod recording {
    #[deprecated(since = "0.3.0", note = "renamed to `TimedAction`")]
    pub type Timed = kvorum_script::recording::TimedAction;
    #[doc(hidden)]
    pub use kvorum_script::recording::RecordingError as Unusable;
}

pub(crate) mod script {
    #[deprecated(since = "0.3.0", note = "renamed to `PerformedAction`")]
    pub type Done = kvorum_script::PerformedAction;
    #[deprecated(since = "0.3.0", note = "renamed to `WaitTimeout`")]
    pub type InVain = kvorum_script::WaitTimeout;
    #[doc(hidden)]
    pub use kvorum_script::AliasError as Nobody;
    #[doc(hidden)]
    pub use kvorum_script::NodeCondition as Standing;
    #[doc(hidden)]
    pub use kvorum_script::UnmetExpectation as Unmet;
    #[doc(hidden)]
    pub use kvorum_script::UnresolvedCommand as Unresolved;
    #[doc(hidden)]
    pub use kvorum_script::Verbosity as Telling;
}

pub(crate) mod store {
    #[doc(hidden)]
    pub use kvorum_raft::store::SnapshotError as Damaged;
}

pub(crate) mod swarm {
    #[deprecated(since = "0.3.0", note = "renamed to `MAX_SWARM_NODES`")]
    pub const MOST_NODES: u32 = kvorum_search::MAX_SWARM_NODES;
    #[deprecated(since = "0.3.0", note = "renamed to `ShrunkRun`")]
    pub type Shrunk = kvorum_search::ShrunkRun;
}
