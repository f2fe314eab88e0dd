//! Static analysis and instrumentation of a program's source, before any of it runs.
//!
//! A program is one object in parentheses, or one class (`class.rs`). Constants and functions may
//! surround it, but nothing that could keep state between steps, or run before a node starts
//! (`top_level.rs`). Some features of JavaScript are forbidden everywhere (`forbidden.rs`).

mod class;
mod concatenation;
mod forbidden;
mod probes;
mod redeclarations;
mod sites;
mod syntax;
mod top_level;

use std::ops::ControlFlow;
use std::rc::Rc;

use boa_engine::Source;
use boa_engine::ast::scope::Scope;
use boa_engine::ast::{Position, Script, Span};
use boa_engine::interner::{Interner, ToInternedString};
use boa_engine::parser::{Error, Parser};
use kvorum_program::Failure;

use self::forbidden::Rules;

pub(crate) use self::concatenation::{JOINED, restore};
pub(crate) use self::probes::{InstrumentedSource, NOTE, Probe, trace, trace_branches};
pub(crate) use self::sites::{BEGIN, END, mark_sites};

/// The maximum size of a source, in bytes.
const MAX_SOURCE_BYTES: usize = 200_000;

/// The result of analyzing a program's source.
#[derive(Clone, Debug, Default)]
pub(crate) struct Outline {
    /// The instrumented source that actually runs (`concatenation.rs`).
    pub(crate) text: Rc<str>,
    /// Whether the text evaluates to a class instead of an object.
    pub(crate) is_class: bool,
    /// The names of its constants.
    pub(crate) constants: Vec<String>,
    /// Whether the long lists of a memory may be frozen between two steps. Only a program that
    /// catches errors could notice.
    pub(crate) caches_lists: bool,
    /// A mistake that keeps a new program from starting. Recorded runs with it still play.
    pub(crate) flaw: Option<Failure>,
    /// Where its functions begin.
    functions: Vec<Place>,
}

/// A line and a column, counted from 1.
pub(crate) type Place = (u32, u32);

type CheckResult = ControlFlow<Failure>;

impl Outline {
    /// Whether a position is missing or only points to the start of a function.
    pub(crate) fn is_vague(&self, place: Option<Place>) -> bool {
        place.is_none_or(|place| self.functions.contains(&place))
    }
}

/// Parses, checks and instruments a program.
pub(crate) fn read(text: &str) -> Result<Outline, Failure> {
    if text.len() > MAX_SOURCE_BYTES {
        return Err(at(None, "the program is longer than 200 KB"));
    }
    if let Some(place) = syntax::too_deep(text) {
        return Err(at(Some(place), "brackets are nested more than 100 levels deep"));
    }
    let mut interner = Interner::default();
    let script = parse(text, &mut interner).map_err(|error| syntax::explain(text, &error))?;
    let mut rules = Rules::default();
    if let ControlFlow::Break(failure) = rules.check(&script) {
        return Err(failure);
    }
    let constants = top_level::check(&script, &interner)?;
    let measured = concatenation::measured(text, &script, &interner);
    // The engine's positions are not always right. Use the instrumented source only if it parses to
    // the same program.
    let written = script.to_interned_string(&interner);
    let same = parse(&measured, &mut interner).ok().filter(|script| {
        script.to_interned_string(&interner).replace(&format!("{JOINED} = "), "") == written
    });
    let text = same.map_or(text, |script| {
        // The insertions may have shifted the columns of functions.
        rules = Rules::default();
        let _ = rules.check(&script);
        &measured
    });
    let class = class::of(&script).map(|class| interner.resolve_expect(class.name().sym()));
    Ok(Outline {
        is_class: class.is_some(),
        text: class.map_or_else(|| text.into(), |name| format!("{text}\n;{name}").into()),
        constants,
        flaw: redeclarations::declared_twice(&script, &interner),
        caches_lists: !rules.catches,
        functions: rules.functions,
    })
}

fn parse(text: &str, interner: &mut Interner) -> Result<Script, Error> {
    let mut parser = Parser::new(Source::from_bytes(text));
    parser.set_strict();
    parser.parse_script(&Scope::new_global(), interner)
}

fn place(position: Position) -> Place {
    (position.line_number(), position.column_number())
}

/// Converts a line or column, which counts from 1, to an index.
pub(crate) fn index(from_one: u32) -> usize {
    (from_one as usize).saturating_sub(1)
}

fn at_span(span: Span, why: &str) -> Failure {
    at(Some(place(span.start())), why)
}

fn refuse(span: Span, why: &str) -> CheckResult {
    ControlFlow::Break(at_span(span, why))
}

pub(crate) fn at(place: Option<Place>, why: impl Into<std::sync::Arc<str>>) -> Failure {
    Failure { place, why: why.into() }
}

/// The program's source does not evaluate to an object.
pub(crate) fn no_object() -> Failure {
    at(None, "the program must end with an object in parentheses: ({ start(node) { … } })")
}

/// The line and column of a byte offset, counted from 1.
pub(crate) fn position(text: &str, start: usize) -> Place {
    let before = &text[..start];
    let line = before.matches('\n').count();
    let column = before.rsplit('\n').next().unwrap_or_default().chars().count();
    let from_one = |count: usize| u32::try_from(count + 1).unwrap_or(u32::MAX);
    (from_one(line), from_one(column))
}
