//! The script language that Kvorum uses for its console, scenarios, lessons, tests, and recordings.
//!
//! A script has one command per line, and `#` starts a comment. A single command, such as
//! `kill n1 n2`, can expand to several simulator actions. Formatting an action with `Display` turns
//! it back into a command, which is why every [`recording`] is also a valid script. For a
//! description of the language itself, see `docs/reference/language.md`.
//!
//! # Where things are
//!
//! Start with `syntax/grammar.rs`, which lists every command along with its help text and parser.
//!
//! * `syntax/` defines the commands, parses them, explains syntax errors, and suggests completions.
//! * `checks/` checks the conditions in `wait` and `expect` commands.
//! * `run/` executes scripts. The [`Interpreter`] has no cluster or clock of its own. It turns a
//!   script into steps, and its caller decides when to execute them. Use a [`Runner`] to execute
//!   them at full speed.
//! * `recording/` writes, parses, and replays recordings.
//! * `curl.rs` turns a request to the store's HTTP API into a command.
//! * `examples/` lists the example programs that nodes can run.

mod checks;
mod curl;
pub mod examples;
pub mod recording;
mod run;
mod syntax;
pub mod text;

pub use checks::claim::Claim;
pub use checks::expect::{
    UnmetExpectation, check_answer, check_decided, check_equal, join_or_none, unmet,
};
pub use checks::wait::{PendingWait, WaitTarget, WaitTimeout};
pub use curl::Curl;
pub use run::answers::Answers;
pub use run::interpreter::{Interpreter, Step};
pub use run::runner::{Failure, PerformedAction, Runner, Verbosity, spin};
pub use syntax::Sender;
pub use syntax::aliases::{AliasError, UnresolvedCommand};
pub use syntax::complete::{complete, complete_with_clients};
pub use syntax::error::{Mistake, explain_mistake};
pub use syntax::grammar::{Form, GRAMMAR, help_lines};
pub use syntax::parse::{
    KNOWN_SIMULATION_VERSION, parse_command, parse_line, parse_recorded, parse_script,
};
pub use syntax::question::Question;
pub use syntax::{
    ActorCondition, Bound, Command, Condition, Expect, ExpectedAnswer, NodeCondition, Repeat,
    Scope, Wait, has_program,
};
