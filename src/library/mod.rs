//! Kvorum: a distributed key-value store that people can see and break.
//!
//! A whole Raft cluster, its network, its disks and its clients run in one thread under one simulated clock: inside a
//! browser page as WebAssembly, or natively for tests, searches and replays. Start with [`raft`] for the protocol,
//! [`cluster`] for the simulated world, and [`playground`] for all that a user can do with it.
//!
//! This is the library for other programs: a fixed list of names from the packages in `crates/`. Each path here keeps working in
//! later versions. A name that is not listed is internal, and may change.

mod aliases;

#[expect(deprecated, reason = "it is offered for programs that use it")]
pub use aliases::ui;

/// The judges of a run.
pub mod check {
    pub use kvorum_sim::check::{
        CatchUp, Changes, Clients, Counted, Evidence, Invariants, Linearizability, Liveness,
        Observation, Order, Property, Run, SLOW, Servers, Tally, Violation, WrongStep, conflict,
    };
}

/// The messages between pages and the hub.
pub mod class {
    pub use kvorum_hub_protocol::{
        Asked, BadQuestions, Brings, ClassQuestion, ClassView, ClientRequest, Command, Extent,
        FromHub, FromPage, FromParticipant, HostView, KeptAs, LIMITS, LONGEST_QUESTIONS,
        LessonQuestions, Limits, LiveRun, MayAsk, Message, News, NoRequest, Person, Position,
        Prepared, StoreRequest, Tallies, Teller, ToParticipant, Unreadable, VERSION, add, for_all,
        observed_state, outside_answer, question_of, read, split, tidy, write,
    };
}

/// The simulated network, disks, clocks and clients.
pub mod cluster {
    pub use kvorum_sim::cluster::{
        Action, Answer, Awaited, Blocked, BlockedOn, Body, CLIENT_PATIENCE, CallEvent,
        ClientAnswer, Clock, ClockChange, Cluster, ClusterConfig, Consistency, Disk, DiskState,
        Endpoint, Fact, Fault, FaultKind, FaultMix, Field, FieldValue, Flight, Handling, Hop, Link,
        LinkChange, Loss, MAX_NODES, MailKind, MessageId, Network, Obstacle, ObstacleKind, Offset,
        Operation, Postponement, ProgramStep, Rate, Recovered, Refused, Reply, RequestId,
        RequestTrace, Server, ServerEvent, Shift, Shown, Snapshots, Stance, Status, Timing, Topic,
        Touched, Unreadable, Upcoming, What, Which, Workload, YOU, decode_write, drift,
        later_fault, what,
    };
}

/// Numbers with their nouns.
pub mod counts {
    pub use kvorum_sim::counts::{counted, grouped, noun};
}

/// Lessons, challenges, exercises and grading.
pub mod course {
    pub use kvorum_course::{
        ACTS, ANSWER_MARK, ASSIGNMENT_MARK, Act, Answer, Assignment, Attempt, BadHomework,
        Beginning, Best, CHALLENGES, Caption, Challenge, ChallengeView, Choice, Clue, Collected,
        Commands, CourseFile, Draft, DraftGoal, Effort, Entry, Experiment, FAMOUS, Fact, Failed,
        Famous, Goal, Grade, Grader, Grading, HandedIn, Heading, Hurdle, Judge, Judging, LESSONS,
        Lesson, LessonProgress, LessonStep, Looked, MOST_COLLECTED, MOST_PARTS, Mark, Measured,
        NoAnswer, Outcome, Overview, PROTOCOLS, Part, Player, Prediction, Preparation, Progress,
        Protocol, Question, Row, STAGES, STORMS, Script, Service, Sheet, SheetQuestion, Slug,
        Solutions, Solved, Stage, Start, Stopwatch, Student, TIME_LIMIT, Task, Tour, Trial,
        Trouble, Unfinished, Ungradable, Unplayable, Unsound, Verdict, Weakness, When,
        check_challenge, facts, grade, grades_as_csv, homework_in, is_early_enough, try_solution,
    };
}

/// One number for a piece of state.
pub mod digest {
    pub use kvorum_determinism::digest::{Digest, Digester};
}

/// Pictures as SVG.
pub mod drawing {
    pub use kvorum_render::drawing::escaped;

    pub mod colors {
        pub use kvorum_render::drawing::colors::{Colors, TERM_HUES, hue};
    }

    pub mod film {
        pub use kvorum_render::drawing::film::{Animation, SIZE, frame};
    }

    pub mod picture {
        pub use kvorum_render::drawing::picture::{Chosen, Picture};
    }

    pub mod sheet {
        pub use kvorum_render::drawing::sheet::{Reader, sheet};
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
pub mod format {

    pub mod address {
        pub use kvorum_render::format::address::{Beginning, MOST_NODES, parameter};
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
        pub use kvorum_render::format::sentences::{Piece, brief, found, pieces, sentence};
    }

    pub mod words {
        pub use kvorum_render::format::words::{
            MESSAGES, NO_LOGS, NO_LOGS_SEEN, blocked_words, committed_words, empty_log_words,
            log_words, role_words, safety_key, safety_words, shown_vote, side_letter,
        };
    }
}

/// The positions of cards, messages and axes.
pub mod geometry {

    pub mod axis {
        pub use kvorum_render::geometry::axis::{Axis, SPANS, zoomed};
    }

    pub mod layout {
        pub use kvorum_render::geometry::layout::{Density, Layout, Rect};
    }

    pub mod message_path {
        pub use kvorum_render::geometry::message_path::{
            MessagePath, Point, barrier, closest, far, lines, link, link_at, link_signs,
            message_at, opacity, pairs, position, shown_progress, sign_scale,
        };
    }

    pub mod operations {
        pub use kvorum_render::geometry::operations::{
            BOTTOM, Chart, GAP, LEFT, RIGHT, ROW, THICK, TITLE, TOP, height, known_span,
            room_beside, shortened,
        };
    }

    pub mod partition_outline {
        pub use kvorum_render::geometry::partition_outline::{
            between, corridors, divide, enclosure, extended, ground,
        };
    }

    pub mod plots {
        pub use kvorum_render::geometry::plots::{BANDS, Plots, WIDTH, along};
    }

    pub mod scale {
        pub use kvorum_render::geometry::scale::{
            ChartStep, Decades, HEIGHT, most, nearest, round_up,
        };
    }

    pub mod signs {
        pub use kvorum_render::geometry::signs::{
            BADGE, CUT, Color, EFFECT, LOSSY, MATCH_INDEX, NEXT_INDEX, Part, RING, SLOW, Sign,
            half_size, mark, message, of, path, role,
        };
    }

    pub mod spacetime {
        pub use kvorum_render::geometry::spacetime::{BOTTOM, Chart, LEFT, RIGHT, SHOWN, TOP};
    }

    pub mod span {
        pub use kvorum_render::geometry::span::Span;
    }
}

/// Real clusters and their logs.
pub mod observed {
    pub use kvorum_trace::{
        Cluster, Dialect, Entry, FromObserver, FromPage, HELD, Interpreter, Kind, LET_GO,
        Observation, Order, RaftMessage, Report, Role, Source, TRACE_MARK, TraceEvent, Unable,
        Unreadable, What, begin_twin, check_action, check_command, read_raft_trace,
    };

    pub mod readers {
        pub use kvorum_trace::readers::{
            Import, LogFile, Options, Patterns, Refused, import, import_dropped, is_log, read,
        };
    }

    pub mod trace {
        pub use kvorum_trace::trace::{
            About, Fate, FromObserver, FromPage, Health, MOST_BYTES, Mail, Status, System, Told,
            TraceEvent, Unreadable, What, is_trace, read, write,
        };
    }
}

/// A cluster under a user's control.
pub mod playground {
    pub use kvorum_determinism::rng::Chance;
    pub use kvorum_determinism::time::{Duration, RealTime, Time};
    pub use kvorum_playground::{
        Archive, ArchivedBranch, BadLink, Bookmark, Change, Export, Exportable, Film, Format,
        Input, Introduction, Landmark, Limit, LinkStart, LogLine, MARK, MOST_BYTES, Mirror,
        OutsideAnswer, Permission, Playground, Problem, Program, RunId, Sketch, Speed, Spot,
        Ticket, TimeScale, ViewSource, With, tidy,
    };
    pub use kvorum_raft::store::{ClientId, Command, Key, LimitError, Value};
    pub use kvorum_raft::{Behavior, NodeId};
    pub use kvorum_script::Question;
    pub use kvorum_script::recording::{Instant, Recording, Timed, Unusable};
    pub use kvorum_sim::cluster::{
        Action, ClockChange, ClusterConfig, Consistency, DiskState, Handling, LinkChange,
        MessageId, Operation, Rate, Timing, Topic, Which, Workload,
    };

    pub mod formats {
        pub use kvorum_playground::formats::{
            Archive, ArchivedBranch, BadLink, Bookmark, Format, LinkStart, MARK, MOST_BYTES,
            MOST_EXPORTED, SHIVIZ_PARSER, TooLong,
        };

        pub mod entry {
            pub use kvorum_playground::formats::entry::{Entry, Keeping};
        }
    }

    pub mod history {
        pub use kvorum_playground::history::{Introduction, Limit, LogLine, Program, tidy};

        pub mod charts {
            pub use kvorum_playground::history::charts::{Charts, Interval, Latency, Reign};
        }

        pub mod message_trace {
            pub use kvorum_playground::history::message_trace::{
                Fate, LineState, MessageTrace, Spacetime, Turn,
            };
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

    pub mod projection {
        pub use kvorum_playground::projection::With;

        pub mod rules {
            pub use kvorum_playground::projection::rules::{RuleView, properties};
        }
    }

    pub mod search {

        pub mod coordinator {
            pub use kvorum_playground::search::coordinator::{
                Coordinator, News, Stage, Status, WorkerId,
            };
        }

        pub mod order {
            pub use kvorum_playground::search::order::Order;
        }

        pub mod shard {
            pub use kvorum_playground::search::shard::{
                FaultKind, Find, MOST_NODES, Search, Shard, Size, WorkerReport, search,
            };
        }
    }

    pub mod view {
        pub use kvorum_playground::view::{
            AnswerKind, AnswerView, Awaited, Blocked, BlockedOn, BranchView, Broken, CauseKind,
            CauseView, ClockView, Committed, ComparisonView, ConsoleKind, ConsoleLine,
            Contradiction, ContraryFact, DiskState, EntryText, EntryView, Explanation,
            FollowerView, Frame, HopView, JobProgress, KeyInstant, Landmark, LinkView, MarkKind,
            MarkView, MessageDetail, MessageEnd, MessageView, Modified, Motion, NetworkView,
            NodeDifference, NodeNumber, NodeView, Part, Parting, PartingStep, Parts, PinView,
            ProcessView, ProgramView, ProgressStateView, Remark, RequestTraceView, RoleView, RunId,
            Safety, ScriptProgress, Sentence, Shape, Speed, Spot, Status, StoreHead, Storyboard,
            Summary, TermView, TimeScale, Timeline, Topic, TurningPoint, Verdict, View, WireText,
            excerpt, fields,
        };
    }
}

/// The interface of a user's program for a node.
pub mod program {
    pub use kvorum_sim::program::{
        Context, Does, Effect, Engine, Event, Failure, Plain, Source, Stepped, Wanted, Way, engine,
        install,
    };

    pub mod remote {
        pub use kvorum_sim::program::remote::{Callee, Caller};
    }
}

/// One node's consensus, without I/O or a clock.
pub mod raft {
    pub use kvorum_raft::{
        About, Accepted, Agreement, Appended, Behavior, ByNode, Certainty, Change, Config, Data,
        Durable, Effects, Entry, Envelope, GivenUp, Half, Index, Input, Lapses, Leader, Log,
        Message, MessageKind, Node, NodeId, Note, Payload, Position, Progress, ProgressState,
        ReadAnswer, ReadId, ReadMode, Refusal, RefusedVote, Role, Rule, Rules, Settings,
        SharedEntries, Snapshot, SnapshotInfo, StepDown, Term, Ticket, Transfer, TransferEnd,
        UnknownBehavior, Write, count, majority,
    };
}

/// The configuration and the timed actions that reproduce a run.
pub mod recording {
    pub use kvorum_script::recording::{
        Instant, LIMITS, Limits, Recording, RunPosition, Timed, Unusable,
    };
}

/// Seeded random numbers.
pub mod rng {
    pub use kvorum_determinism::rng::{Chance, Rng};
}

/// The command language.
pub mod script {
    pub use kvorum_script::{
        Answers, Bound, Claim, Command, Condition, Curl, CurlAnswer, Done, Expect, ExpectedAnswer,
        Failure, Form, GRAMMAR, InVain, Mistake, Nobody, Question, Repeat, Runner, Scope, Standing,
        Telling, Unmet, Unresolved, Wait, complete, has_program, parse_line, parse_script, spin,
    };
}

/// Small ordered maps and sets.
pub mod sorted {
    pub use kvorum_determinism::sorted::{Iter, SortedMap, SortedSet};
}

/// The replicated key-value state machine.
pub mod store {
    pub use kvorum_raft::store::{
        ClientId, Command, Damaged, Key, LimitError, Outcome, Request, Seq, SessionId, Stamp,
        Store, Value, Word,
    };
}

/// Random faults that search for counterexamples.
pub mod swarm {
    pub use kvorum_search::{
        Effort, Finding, MOST_NODES, Replay, Report, Search, Shrunk, Size, shrink,
    };
}

/// Decoding of text files.
pub mod text {
    pub use kvorum_script::text::{Encoding, decode};
}

/// Simulated time.
pub mod time {
    pub use kvorum_determinism::time::{Duration, RealTime, Time};
}
