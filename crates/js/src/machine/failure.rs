//! Turns errors into messages that a student can understand.

use boa_engine::error::{EngineError, RuntimeLimitError};
use boa_engine::{Context as Engine, JsError};
use kvorum_program::Failure;

use crate::analysis::{Place, Probe, at, index, position};
use crate::machine::memory::ValueError;
use crate::machine::node_api;
use crate::machine::sandbox::{MAX_CALL_DEPTH, MAX_LOOP_ITERATIONS};

/// The resource limit that a step has exceeded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Limit {
    Rounds,
    Depth,
    Long,
    Text,
}

impl Limit {
    /// An error that no program can catch.
    pub(crate) fn raise(self, engine: &mut Engine) -> JsError {
        engine.insert_data(self);
        EngineError::NoInstructionsRemain.into()
    }

    /// The limit that caused an error, if one did.
    pub(crate) fn of(error: &JsError, engine: &Engine) -> Option<Self> {
        Some(match error.as_engine()? {
            EngineError::RuntimeLimit(RuntimeLimitError::LoopIteration) => Self::Rounds,
            EngineError::RuntimeLimit(_) => Self::Depth,
            _ => engine.get_data().copied().unwrap_or(Self::Long),
        })
    }

    pub(crate) fn failure(self, place: Option<Place>) -> Failure {
        let why = match self {
            Self::Rounds => {
                let (thousands, rest) = (MAX_LOOP_ITERATIONS / 1_000, MAX_LOOP_ITERATIONS % 1_000);
                &format!(
                    "a function reached the limit of {thousands},{rest:03} loop iterations in one \
                     step"
                )
            }
            Self::Depth => &format!(
                "function calls are nested {MAX_CALL_DEPTH} levels deep: check for infinite \
                 recursion"
            ),
            Self::Text => "a string keeps growing or is larger than 5 MB",
            Self::Long => "this step never ends or does too much work",
        };
        at(place, why)
    }
}

/// The engine failed to initialize.
pub(crate) fn unready(error: &JsError) -> Failure {
    at(None, format!("the program can't be run: {error}"))
}

/// The memory is not plain data. Points to where the program assigns the offending field.
pub(crate) fn memory(error: &ValueError, text: &str) -> Failure {
    let place = error.field().and_then(|field| assignment(text, field));
    at(place, error.sentence("this"))
}

/// The position of a field's first assignment: `this.name =` or `name:`.
fn assignment(text: &str, field: &str) -> Option<Place> {
    let is_word = |letter: char| letter.is_alphanumeric() || "_$".contains(letter);
    let place = text.match_indices(field).find(|(start, _)| {
        let after = &text[start + field.len()..];
        let assigned = after.trim_start();
        !text[..*start].ends_with(is_word)
            && !after.starts_with(is_word)
            && (assigned.starts_with(':')
                || assigned.starts_with('=') && !assigned.starts_with("=="))
    });
    place.map(|(start, _)| position(text, start))
}

/// Explains a runtime error.
pub(crate) fn explain(
    error: &JsError,
    text: &str,
    probe: Option<&Probe>,
    engine: &mut Engine,
) -> Failure {
    let place = probe
        .map(|probe| probe.place)
        .or_else(|| place(error))
        .or_else(|| node_api::places(engine).next());
    if let Some(limit) = Limit::of(error, engine) {
        // The engine reports no position for a call of the setter that measures strings.
        let place = place.filter(|_| limit != Limit::Text || probe.is_some());
        return limit.failure(place);
    }
    if let Some(native) = error.as_native() {
        let message = native.message();
        if let Some(name) = message.strip_suffix(" is not defined") {
            return at(place.map(|place| named(text, place, name)), unknown(name));
        }
        if let Some(value) = message.strip_prefix("Cannot destructure '") {
            return at(place, destructured(text, place, value.trim_end_matches("' value")));
        }
        let about = match probe {
            Some(probe) => Surroundings { before: probe.object.clone(), after: String::new() },
            None => around(text, place),
        };
        return at(place, words(message, &about));
    }
    at(place, thrown(error, engine))
}

/// Describes a value that the program has thrown itself.
fn thrown(error: &JsError, engine: &mut Engine) -> String {
    if let Ok(native) = error.try_native(engine) {
        let message = native.message().trim();
        return if message.is_empty() { "an error was thrown" } else { message }.to_owned();
    }
    match error.as_opaque() {
        Some(value) if let Some(text) = value.as_string() => text.to_std_string_lossy(),
        Some(value) if !value.is_object() => format!("{} was thrown", value.display()),
        _ => "an object was thrown: use new Error(\"…\") to give it a message".to_owned(),
    }
}

/// The innermost position of an error in the program's source. Boa exposes it only in the formatted
/// error.
fn place(error: &JsError) -> Option<Place> {
    let text = error.to_string();
    let own = text.lines().filter(|line| line.starts_with("    at "));
    own.filter_map(|line| line.split_once(" (unknown at :")).find_map(|(_, place)| {
        let (line, column) = place.strip_suffix(')')?.split_once(':')?;
        Some((line.parse().ok()?, column.parse().ok()?))
    })
}

/// The first use of `name` at or after a position.
fn named(text: &str, (line, column): Place, name: &str) -> Place {
    let begin: usize = text.split_inclusive('\n').take(index(line)).map(str::len).sum();
    let is_word = |letter: char| letter.is_alphanumeric() || "_$.".contains(letter);
    let found = text[begin..].match_indices(name).map(|(at, _)| begin + at).find(|at| {
        !text[..*at].ends_with(is_word)
            && !text[at + name.len()..].starts_with(|next| next != '.' && is_word(next))
            && position(text, *at) >= (line, column)
    });
    found.map_or((line, column), |at| position(text, at))
}

/// The expressions before and after a position.
struct Surroundings {
    before: String,
    after: String,
}

fn around(text: &str, place: Option<Place>) -> Surroundings {
    let (line, column) = place.unwrap_or((1, 1));
    let line: Vec<char> = text.lines().nth(index(line)).unwrap_or_default().chars().collect();
    let (before, after) = line.split_at(index(column).min(line.len()));
    let before: String = before.iter().collect();
    let before = last_chain(before.trim_end_matches(['.', '?', '['])).to_owned();
    let is_part = |letter: &&char| is_in_chain(**letter) || "[]".contains(**letter);
    Surroundings { before, after: after.iter().take_while(is_part).collect() }
}

fn is_in_chain(letter: char) -> bool {
    letter.is_alphanumeric() || "_$.?\"'".contains(letter)
}

/// The chain of names, elements and calls with which some code ends, such as `this.log[at - 1]`.
fn last_chain(code: &str) -> &str {
    let (mut depth, mut start) = (0, code.len());
    for (at, letter) in code.char_indices().rev() {
        match letter {
            ']' | ')' => depth += 1,
            '[' | '(' if depth > 0 => depth -= 1,
            _ if depth > 0 || is_in_chain(letter) => {}
            _ => break,
        }
        if depth == 0 {
            start = at;
        }
    }
    code[start..].trim_start_matches('.')
}

/// The message for a pattern that gets `undefined` or `null`. The engine's position may be that of
/// a call, whose function has the pattern as a parameter, so only a declaration without a call
/// tells which expression has that value.
fn destructured(text: &str, place: Option<Place>, value: &str) -> String {
    let line = place.and_then(|(line, _)| text.lines().nth(index(line)));
    let declaration = ["const {", "const [", "let {", "let ["]
        .iter()
        .find_map(|start| line?.split_once(start)?.1.split(';').next()?.rsplit_once(" = "));
    match declaration
        .filter(|(pattern, value)| pattern.ends_with(['}', ']']) && !value.contains('('))
    {
        Some((_, expression)) => format!("`{}` is undefined or null here", expression.trim()),
        None => {
            format!("can't destructure {value} with a pattern such as `{{ a, b }}` or `[a, b]`")
        }
    }
}

/// Rewords the engine's messages that students see most often.
fn words(message: &str, around: &Surroundings) -> String {
    let quoted = |start: &str, end: &str| message.strip_prefix(start)?.strip_suffix(end);
    if message.contains("not iterable") && !around.before.is_empty() {
        return format!("`{}` is not iterable", around.before);
    }
    if message == "not a callable function" && !around.before.is_empty() {
        return format!("`{}` is not a function", around.before);
    }
    if message.starts_with("cannot convert 'null' or") {
        let assigned = around.after.rsplit_once('.').map_or("", |(object, _)| object);
        let object = if around.before.is_empty() { assigned } else { &around.before };
        return match object {
            "" => "something here is undefined or null".to_owned(),
            "this" => {
                "`this` is undefined here: use an arrow function, (x) => …, to keep the outer \
                 `this`"
                    .to_owned()
            }
            _ => format!("`{object}` is undefined or null here"),
        };
    }
    if let Some(name) = quoted("cannot assign to uninitialized global property `", "`") {
        return format!(
            "`{name}` is not declared: write `let {name}`, or use `this.{name}` to keep it \
             between steps"
        );
    }
    if let Some(name) = quoted("cannot mutate an immutable binding '", "'") {
        return format!("`{name}` is a constant");
    }
    let unchanged =
        ["cannot set non-writable property: ", "cannot delete non-configurable property: "];
    if let Some(name) = unchanged.iter().find_map(|start| message.strip_prefix(start)) {
        return format!("`{name}` is read-only: keep data that changes in a field of `this`");
    }
    message.to_owned()
}

/// The message for an undefined name. Suggests a replacement for globals known from browsers or
/// Node.js.
fn unknown(name: &str) -> String {
    let instead = match name {
        "Date" | "performance" => "use `node.now` to get the time",
        "setTimeout" | "setInterval" | "setImmediate" => "use `node.setTimer(name, ms)` instead",
        "clearTimeout" | "clearInterval" => "use `node.stopTimer(name)` instead",
        "fetch" | "require" | "process" | "window" | "document" | "localStorage" => {
            "programs can only do I/O through `node`"
        }
        "Promise" => "continue in a message or timer handler instead",
        "RegExp" => "use `includes`, `indexOf`, or `split`",
        _ => return format!("`{name}` is not declared"),
    };
    format!("`{name}` isn't available: {instead}")
}
