//! The public Rust API for Kvorum, a distributed key-value store that you can watch and break.
//!
#![doc = include_str!("../../docs/reference/library.md")]

mod aliases;
mod partition_outline;
mod script_line;

#[expect(deprecated, reason = "it is offered for programs that use it")]
#[doc(hidden)]
pub use aliases::ui;

/// The judges of a run.
pub mod check {
    pub use kvorum_sim::check::{
        CatchUp, Changes, Clients, Evidence, Invariants, Linearizability, Linearization, Liveness,
        Metric, Observation, Property, Run, SLOW_WRITE_THRESHOLD, Servers, Tally, Violation,
        WrongStep, conflict,
    };

    pub use crate::aliases::check::*;
}

/// The messages between pages and the hub.
pub mod class {
    pub use kvorum_course::{LessonQuestions, Tallies, for_all, question_of};
    pub use kvorum_hub_protocol::{
        BadQuestions, ClassQuestion, ClassView, ClientRequest, ClientRequestError, Command, Extent,
        FromHub, FromPage, FromParticipant, HostView, LIMITS, Limits, LiveRequest, LiveRun,
        MAX_QUESTIONS_CHARS, Message, MessageError, OfferedRun, Person, Position, PreparedQuestion,
        RequestPolicy, RunUpdate, StorageEntry, StoreRequest, ToParticipant, UpdateTracker,
        VERSION, add, observed_state, outside_answer, read, split, tidy, write,
    };

    pub use crate::aliases::class::*;
}

/// The simulated network, disks, clocks and clients.
pub mod cluster {
    pub use kvorum_sim::cluster::{
        Action, ActionError, Answer, Blockage, BlockedOn, Body, CLIENT_TIMEOUT, CallEvent,
        ClientAnswer, Clock, ClockChange, Cluster, ClusterConfig, Consistency, Disk, DiskRecovery,
        DiskState, DiskWaiter, Endpoint, Fact, FactKind, Fault, FaultKind, FaultMix, Field,
        FieldValue, Flight, Hop, Link, LinkChange, Loss, MAX_NODES, MailKind, MessageAction,
        MessageId, MessageRef, Network, NextEvent, Obstacle, ObstacleKind, Offset, Operation,
        Postponement, ProgramStep, RaftChange, RaftFields, Rate, RecordError, Reply, RequestId,
        RequestTrace, RoleKind, Server, ServerEvent, SnapshotPolicy, Status, Timing, Topic,
        TouchedNodes, Workload, YOU, decode_write, drift, later_fault, what,
    };

    pub use crate::aliases::cluster::*;
}

/// Numbers with their nouns.
pub mod counts {
    pub use kvorum_determinism::text::counts::{counted, grouped, noun};
}

/// Lessons, challenges, exercises and grading.
pub mod course {
    pub use kvorum_course::{
        ACTS, ANSWER_MARK, ASSIGNMENT_MARK, Act, Answer, AnswerGrading, Assignment, Attempt,
        BadHomework, BestResult, CHALLENGES, COUNTEREXAMPLES, Caption, Challenge, ChallengeView,
        Choice, ClassGrader, Clue, Commands, CourseError, CourseFile, Draft, DraftError, DraftGoal,
        DraftStart, EXERCISES, Effort, Entry, Exercise, ExerciseFailure, ExerciseProgram,
        Experiment, ExperimentResult, Fact, Goal, GoalTiming, Grade, GradeRow, Grader, Grading,
        GradingError, GradingStatus, HardTask, Heading, LESSONS, Lesson, LessonProgress,
        LessonStep, MAX_ASSIGNMENT_PARTS, MAX_SUBMISSION_BYTES, Mark, NoAnswer, Outcome, Overview,
        PROTOCOLS, Part, Player, Prediction, Preparation, Progress, Protocol, Question,
        RuleCounterexample, Script, Service, Slug, SolutionPoint, Solutions, SoundnessError, Start,
        StepProblem, Stopwatch, Student, Submission, Submissions, TIME_LIMIT, TRIALS_PER_EXERCISE,
        Task, Tour, Verdict, Weakness, Worksheet, WorksheetQuestion, check_challenge, facts, grade,
        grades_as_csv, homework_in, is_early_enough, try_solution,
    };

    pub use crate::aliases::course::*;
}

/// One number for a piece of state.
pub mod digest {
    pub use kvorum_determinism::digest::{Digest, Digester};
}

/// Pictures as SVG.
#[doc(hidden)]
pub mod drawing {
    pub use kvorum_render::drawing::escaped;

    pub mod colors {
        pub use kvorum_render::drawing::colors::{Colors, TERM_HUES, hue};
    }

    pub mod film {
        pub use kvorum_render::drawing::film::{Animation, SIZE, frame};
    }

    pub mod picture {
        pub use kvorum_render::drawing::picture::{Picture, PictureOptions};

        pub use crate::aliases::drawing_picture::*;
    }

    pub mod sheet {
        pub use kvorum_render::drawing::lesson::sheet::{Reader, sheet};
    }

    pub mod stage {
        pub use kvorum_render::drawing::stage::{PICTURE, stage};
    }

    pub mod storyboard {
        pub use kvorum_render::drawing::storyboard::storyboard;
    }
}

/// The programs for nodes that come with Kvorum.
pub mod examples {
    pub use kvorum_script::examples::{EXAMPLES, Example};
}

/// Labels, times and sentences.
#[doc(hidden)]
pub mod format {

    pub mod address {
        pub use kvorum_render::format::address::{MAX_START_NODES, StartOptions, parameter};

        pub use crate::aliases::format_address::*;
    }

    pub mod clock {
        pub use kvorum_render::format::clock::{clock_text, seconds};
    }

    pub mod decimals {
        pub use kvorum_render::format::decimals::{decimal, percent};
    }

    pub mod durations {
        pub use kvorum_render::format::durations::{latency_words, millis, round_span, span};
    }

    pub mod glossary {
        pub use kvorum_render::format::glossary::{Entry, GLOSSARY, RAFT_ONLY, entry_of, words_in};
    }

    pub mod sentences {
        pub use kvorum_render::format::sentences::{Piece, brief, find_matches, pieces, sentence};

        pub use crate::aliases::format_sentences::*;
    }

    pub mod words {
        pub use kvorum_render::format::words::{
            MESSAGES, NO_LOGS, NO_LOGS_SEEN, blocked_words, committed_words, empty_log_words,
            log_words, role_words, safety_key, safety_words, shown_vote, side_letter,
        };
    }
}

/// The positions of cards, messages and axes.
#[doc(hidden)]
pub mod geometry {

    pub mod axis {
        pub use kvorum_render::geometry::axis::{Axis, SPANS, zoomed};
    }

    pub mod layout {
        pub use kvorum_render::geometry::layout::{Density, Layout, Rect};
    }

    pub mod message_path {
        pub use kvorum_render::geometry::Point;
        pub use kvorum_render::geometry::message_path::{
            MessagePath, barrier, closest, distance_between, lines, link, link_at, link_signs,
            message_at, opacity, pairs, position, shown_progress, sign_scale,
        };

        pub use crate::aliases::geometry_message_path::*;
    }

    pub mod operations {
        pub use kvorum_render::geometry::operations::{
            BAR_HEIGHT, BOTTOM, Chart, GAP, LEFT, RIGHT, ROW, TITLE, TOP, height, known_span,
            room_beside, shortened,
        };

        pub use crate::aliases::geometry_operations::*;
    }

    pub mod partition_outline {
        pub use crate::partition_outline::{
            between, corridors, divide, enclosure, extended, ground,
        };
    }

    pub mod plots {
        pub use kvorum_render::geometry::plots::{BANDS, Plots, WIDTH, along};
    }

    pub mod scale {
        pub use kvorum_render::geometry::scale::{
            ChartStep, Decades, HEIGHT, nearest, round_up, scale_max,
        };

        pub use crate::aliases::geometry_scale::*;
    }

    pub mod signs {
        pub use kvorum_render::geometry::signs::{
            BADGE, CUT, Color, EFFECT, LOSSY, MATCH_INDEX, NEXT_INDEX, Part, RING, SLOW, Sign,
            half_size, mark, message, of, path, role,
        };
    }

    pub mod spacetime {
        pub use kvorum_render::geometry::spacetime::{
            BOTTOM, Chart, DEFAULT_SPAN, LEFT, RIGHT, TOP,
        };

        pub use crate::aliases::geometry_spacetime::*;
    }

    pub mod span {
        pub use kvorum_render::geometry::span::Span;
    }
}

/// Real clusters and their logs.
pub mod observed {
    pub use kvorum_trace::{
        Cluster, Dialect, Entry, FromObserver, FromPage, HELD, HubCommand, Interpreter, Kind,
        Observation, RELEASE_DELAY, RaftMessage, Report, Role, Source, TRACE_MARK, TraceError,
        TraceEvent, TraceEventKind, UnsupportedCommand, begin_twin, check_action, check_command,
        read_raft_trace,
    };

    pub use crate::aliases::observed::*;

    pub mod readers {
        pub use kvorum_trace::import::{
            Import, ImportError, LogFile, Options, Patterns, import, import_dropped, is_log, read,
        };

        pub use crate::aliases::observed_readers::*;
    }

    pub mod trace {
        pub use kvorum_trace::format::{
            Fate, FromObserver, FromPage, Health, MAX_TRACE_BYTES, Mail, Status, System,
            SystemInfo, TraceAnswer, TraceError, TraceEvent, TraceEventKind, read, write,
        };
        pub use kvorum_trace::import::is_trace;

        pub use crate::aliases::observed_trace::*;
    }
}

/// A cluster under a user's control.
pub mod playground {
    pub use kvorum_determinism::rng::Chance;
    pub use kvorum_determinism::time::{Duration, RealTime, Time};
    pub use kvorum_playground::{
        Archive, ArchivedBranch, BadLink, Bookmark, DiffBase, Export, Exportable, Film, Format,
        Input, Introduction, Landmark, Limit, LinkStart, LogLine, MAX_ARCHIVE_BYTES, MirrorUpdate,
        OutsideAnswer, Permission, Playground, Problem, Program, ProgramChange, RUN_MARK, RunId,
        Speed, Spot, StoryboardJob, Ticket, TimeScale, ViewSource, tidy,
    };
    pub use kvorum_raft::store::{ClientId, Command, Key, LimitError, Value};
    pub use kvorum_raft::{Behavior, NodeId};
    pub use kvorum_script::Question;
    pub use kvorum_script::recording::{Instant, Recording, RecordingError, TimedAction};
    pub use kvorum_sim::cluster::{
        Action, ClockChange, ClusterConfig, Consistency, DiskState, LinkChange, MessageAction,
        MessageId, MessageRef, Operation, Rate, Timing, Topic, Workload,
    };

    pub use crate::aliases::playground::*;

    pub mod formats {
        pub use kvorum_playground::formats::{
            Archive, ArchivedBranch, BadLink, Bookmark, Format, LinkStart, MAX_ARCHIVE_BYTES,
            MAX_EXPORT_BYTES, RUN_MARK, SHIVIZ_PARSER, TooLong,
        };

        pub use crate::aliases::playground_formats::*;

        pub mod entry {
            pub use kvorum_playground::formats::entry::{Entry, StorageEntries};

            pub use crate::aliases::playground_formats_entry::*;
        }
    }

    #[doc(hidden)]
    pub mod history {
        pub use kvorum_playground::history::{Introduction, Limit, LogLine, Program, tidy};

        pub mod charts {
            pub use kvorum_playground::history::charts::{Charts, Interval, Latency, Reign};
        }

        pub mod message_trace {
            pub use kvorum_playground::history::message_trace::{
                Fate, LineChange, LineState, MessageTrace, Spacetime,
            };

            pub use crate::aliases::playground_history_message_trace::*;
        }

        pub mod operation_history {
            pub use kvorum_playground::history::operation_history::{
                Bar, KeyHistory, OperationStatus, Operations, Version,
            };
        }

        pub mod program {
            pub use kvorum_playground::history::program::{Program, author};
        }
    }

    #[doc(hidden)]
    pub mod projection {
        pub use kvorum_playground::projection::DiffBase;

        pub use crate::aliases::playground_projection::*;

        pub mod rules {
            pub use kvorum_playground::projection::rules::{RuleView, properties};
        }
    }

    #[doc(hidden)]
    pub mod search {

        pub mod coordinator {
            pub use kvorum_playground::search::coordinator::{
                Coordinator, SearchPhase as Stage, SearchUpdate, Status, WorkerId,
            };

            pub use crate::aliases::playground_search_coordinator::*;
        }

        pub mod order {
            pub use kvorum_playground::search::worker_task::WorkerTask;

            pub use crate::aliases::playground_search_order::*;
        }

        pub mod shard {
            pub use kvorum_playground::search::shard::{
                FaultKind, MAX_SWARM_NODES, Search, SearchHit, Shard, Size, WorkerReport, search,
            };

            pub use crate::aliases::playground_search_shard::*;
        }
    }

    #[doc(hidden)]
    pub mod view {
        pub use kvorum_playground::view::{
            AnswerKind, AnswerView, Blockage, BlockedOn, BranchDivergence, BranchView, CauseKind,
            CauseView, ClockView, CommittedData, ComparisonView, ConsoleKind, ConsoleLine,
            Contradiction, ContraryFact, DiskState, DiskWaiter, DivergentStep, EntryText,
            EntryView, Explanation, FollowerView, Frame, HopView, JobProgress, KeyInstant,
            Landmark, LinkView, MarkKind, MarkView, MessageDetail, MessageEnd, MessageView, Motion,
            NetworkView, NodeDifference, NodeView, Part, Parts, PinView, ProcessView, ProgramView,
            ProgressStateView, RaftDeviation, Remark, RequestTraceView, RoleView, RunId, Safety,
            ScriptProgress, Sentence, Shape, Speed, Spot, Status, StoreHead, Storyboard, Summary,
            TermView, TimeScale, Timeline, Topic, TurningPoint, Verdict, View, ViolationSummary,
            WireText, excerpt, fields,
        };

        pub use crate::aliases::playground_view::*;
    }
}

/// The interface of a user's program for a node.
pub mod program {
    pub use kvorum_sim::program::{
        ClientOp, Context, Effect, EffectKind, Engine, Event, Failure, ProgramValue, Source,
        StepOutput, StepTrace, engine, install,
    };

    pub use crate::aliases::program::*;

    pub mod remote {
        pub use kvorum_sim::program::remote::{Callee, Caller};
    }
}

/// One node's consensus, without I/O or a clock.
pub mod raft {
    pub use kvorum_raft::{
        Agreement, AppendResult, Behavior, ByNode, Change, ChangeProgress, Config, Data,
        DurableState, Effects, Entry, Envelope, Index, Input, Lapses, Leader, Log, Message,
        MessageKind, Node, NodeId, Note, Payload, Position, Progress, ProgressState, QuorumCount,
        ReadAnswer, ReadId, ReadMode, ReadProof, Refusal, RefusedVote, Role, Rule, RuleInfo, Rules,
        Settings, SharedEntries, Snapshot, SnapshotAbort, SnapshotInfo, StepDown, Term, Ticket,
        Transfer, TransferEnd, UnknownBehavior, Write, count, majority,
    };

    pub use crate::aliases::raft::*;
}

/// The configuration and the timed actions that reproduce a run.
pub mod recording {
    pub use kvorum_script::recording::{
        Instant, LIMITS, Limits, Recording, RecordingError, RunPosition, TimedAction,
    };

    pub use crate::aliases::recording::*;
}

/// Seeded random numbers.
pub mod rng {
    pub use kvorum_determinism::rng::{Chance, Rng};
}

/// The command language.
pub mod script {
    pub use kvorum_script::{
        AliasError, Answers, Bound, Claim, Command, Condition, Curl, CurlAnswer, Expect,
        ExpectedAnswer, Failure, Form, GRAMMAR, Mistake, NodeCondition, PerformedAction, Question,
        Repeat, Runner, Scope, UnmetExpectation, UnresolvedCommand, Verbosity, Wait, WaitTimeout,
        complete, has_program, parse_script, spin,
    };

    pub use crate::aliases::script::*;
    pub use crate::script_line::parse_line;
}

/// Small ordered maps and sets.
pub mod sorted {
    pub use kvorum_determinism::sorted::{Iter, SortedMap, SortedSet};
}

/// The replicated key-value state machine.
pub mod store {
    pub use kvorum_raft::store::{
        ClientId, Command, Key, LimitError, Outcome, Request, Seq, SessionId, SnapshotError, Stamp,
        Store, Value, Word,
    };

    pub use crate::aliases::store::*;
}

/// Random faults that search for counterexamples.
pub mod swarm {
    pub use kvorum_search::{
        Effort, Finding, MAX_SWARM_NODES, Replay, Report, Search, ShrunkRun, Size, shrink,
    };

    pub use crate::aliases::swarm::*;
}

/// Decoding of text files.
pub mod text {
    pub use kvorum_script::text::{Encoding, decode};
}

/// Simulated time.
pub mod time {
    pub use kvorum_determinism::time::{Duration, RealTime, Time};
}
