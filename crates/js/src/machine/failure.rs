//! Turns errors into messages that a student can understand.

use boa_engine::error::{EngineError, RuntimeLimitError};
use boa_engine::{Context as Engine, JsError};
use kvorum_program::Failure;

use crate::analysis::{Place, Probe, failure_at, place_at_offset, to_index};
use crate::machine::memory::ValueError;
use crate::machine::node_api;
use crate::machine::sandbox::{MAX_CALL_DEPTH, MAX_LOOP_ITERATIONS};

/// The resource limit that a step has exceeded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Limit {
    LoopIterations,
    CallDepth,
    Instructions,
    StringSize,
}

impl Limit {
    /// Returns an error that the program can't catch, and records this limit as its cause.
    pub(crate) fn raise(self, engine: &mut Engine) -> JsError {
        engine.insert_data(self);
        EngineError::NoInstructionsRemain.into()
    }

    /// Returns the limit that caused an error, if one did.
    pub(crate) fn from_error(error: &JsError, engine: &Engine) -> Option<Self> {
        Some(match error.as_engine()? {
            EngineError::RuntimeLimit(RuntimeLimitError::LoopIteration) => Self::LoopIterations,
            EngineError::RuntimeLimit(_) => Self::CallDepth,
            // Unless `raise` recorded a different limit, Boa really ran out of instructions.
            _ => engine.get_data().copied().unwrap_or(Self::Instructions),
        })
    }

    /// Explains to the user that a step exceeded this limit.
    pub(crate) fn failure(self, place: Option<Place>) -> Failure {
        let message = match self {
            Self::LoopIterations => {
                let thousands = MAX_LOOP_ITERATIONS / 1_000;
                let rest = MAX_LOOP_ITERATIONS % 1_000;
                &format!(
                    "a function reached the limit of {thousands},{rest:03} loop iterations in one \
                     step"
                )
            }
            Self::CallDepth => &format!(
                "function calls are nested {MAX_CALL_DEPTH} levels deep: check for infinite \
                 recursion"
            ),
            Self::StringSize => "a string keeps growing or is larger than 5 MB",
            Self::Instructions => "this step never ends or does too much work",
        };
        failure_at(place, message)
    }
}

/// Reports an error in setting up the sandbox.
pub(crate) fn setup_failed(error: &JsError) -> Failure {
    failure_at(None, format!("the program can't be run: {error}"))
}

/// Reports that a node's memory isn't plain data, pointing to where the bad field is assigned.
pub(crate) fn invalid_memory(error: &ValueError, source: &str) -> Failure {
    let place = error.outermost_field().and_then(|field| find_assignment(source, field));
    failure_at(place, error.describe("this"))
}

/// Finds the first place that looks like an assignment to a field: `this.name =` or `name:`.
fn find_assignment(source: &str, field: &str) -> Option<Place> {
    let (start, _) = source.match_indices(field).find(|(start, _)| {
        let before = &source[..*start];
        let after = &source[start + field.len()..];
        if before.ends_with(is_identifier_char) || after.starts_with(is_identifier_char) {
            return false;
        }

        let after = after.trim_start();
        after.starts_with(':') || (after.starts_with('=') && !after.starts_with("=="))
    })?;
    Some(place_at_offset(source, start))
}

fn is_identifier_char(character: char) -> bool {
    character.is_alphanumeric() || "_$".contains(character)
}

/// Turns a runtime error into a message and a position in `source`. If the program has probes,
/// `last_probe` is the last one that ran.
pub(crate) fn explain(
    error: &JsError,
    source: &str,
    last_probe: Option<&Probe>,
    engine: &mut Engine,
) -> Failure {
    let place = last_probe
        .map(|probe| probe.place)
        .or_else(|| error_position(error))
        .or_else(|| node_api::stack_positions(engine).next());

    if let Some(limit) = Limit::from_error(error, engine) {
        // Boa records no position for a call to the setter that measures strings, so only a probe
        // can locate this failure.
        if limit == Limit::StringSize && last_probe.is_none() {
            return limit.failure(None);
        }
        return limit.failure(place);
    }

    let Some(native) = error.as_native() else {
        return failure_at(place, describe_thrown_value(error, engine));
    };

    let message = native.message();
    if let Some(name) = message.strip_suffix(" is not defined") {
        let place = place.map(|place| find_variable(source, place, name));
        return failure_at(place, describe_undefined_name(name));
    }
    if let Some(rest) = message.strip_prefix("Cannot destructure '") {
        let value = rest.trim_end_matches("' value");
        return failure_at(place, describe_failed_destructuring(source, place, value));
    }

    let surroundings = match last_probe {
        Some(probe) => Surroundings { before: probe.object.clone(), after: String::new() },
        None => find_surroundings(source, place),
    };
    failure_at(place, reword(message, &surroundings))
}

/// Describes a value that the program has thrown itself.
fn describe_thrown_value(error: &JsError, engine: &mut Engine) -> String {
    if let Ok(native) = error.try_native(engine) {
        let message = native.message().trim();
        let message = if message.is_empty() { "an error was thrown" } else { message };
        return message.to_owned();
    }

    match error.as_opaque() {
        Some(value) if let Some(text) = value.as_string() => text.to_std_string_lossy(),
        Some(value) if !value.is_object() => format!("{} was thrown", value.display()),
        _ => "an object was thrown: use new Error(\"…\") to give it a message".to_owned(),
    }
}

/// Returns an error's innermost position in the program's source. Boa exposes it only in the
/// formatted stack trace, where the program's frames end in `(unknown at :LINE:COLUMN)`.
fn error_position(error: &JsError) -> Option<Place> {
    let stack_trace = error.to_string();
    let mut frames = stack_trace.lines().filter(|line| line.starts_with("    at "));
    frames.find_map(|frame| {
        let (_, location) = frame.split_once(" (unknown at :")?;
        let (line, column) = location.strip_suffix(')')?.split_once(':')?;
        Some((line.parse().ok()?, column.parse().ok()?))
    })
}

/// Finds the first use of the variable `name` at or after `from`, or returns `from` if there's
/// none. A property with that name, as in `object.name`, doesn't count.
fn find_variable(source: &str, from: Place, name: &str) -> Place {
    let (line, _) = from;
    let line_start: usize = source.split_inclusive('\n').take(to_index(line)).map(str::len).sum();

    for (offset, _) in source[line_start..].match_indices(name) {
        let start = line_start + offset;
        let before = &source[..start];
        let after = &source[start + name.len()..];
        let is_whole_word =
            !before.ends_with(is_identifier_char) && !after.starts_with(is_identifier_char);
        if !is_whole_word || before.ends_with('.') {
            continue;
        }

        let place = place_at_offset(source, start);
        if place >= from {
            return place;
        }
    }
    from
}

/// The expressions before and after a position.
struct Surroundings {
    before: String,
    after: String,
}

/// Extracts the expressions on either side of `place`, so that a message can quote them.
fn find_surroundings(source: &str, place: Option<Place>) -> Surroundings {
    let (line, column) = place.unwrap_or((1, 1));
    let chars: Vec<char> = source.lines().nth(to_index(line)).unwrap_or_default().chars().collect();
    let (chars_before, chars_after) = chars.split_at(to_index(column).min(chars.len()));

    let code_before: String = chars_before.iter().collect();
    let before = trailing_chain(code_before.trim_end_matches(['.', '?', '['])).to_owned();

    let continues_chain =
        |character: &&char| is_chain_char(**character) || "[]".contains(**character);
    let after = chars_after.iter().take_while(continues_chain).collect();

    Surroundings { before, after }
}

/// Whether a character can appear outside the brackets of a chain such as `this.log?.length`.
fn is_chain_char(character: char) -> bool {
    character.is_alphanumeric() || "_$.?\"'".contains(character)
}

/// Returns the chain of accesses and calls that ends `code`, such as `this.log[i - 1]`.
fn trailing_chain(code: &str) -> &str {
    let mut start = code.len();
    let mut depth = 0;

    // Scan backward, accepting anything between matching brackets.
    for (offset, character) in code.char_indices().rev() {
        match character {
            ']' | ')' => depth += 1,
            '[' | '(' if depth > 0 => depth -= 1,
            _ if depth > 0 || is_chain_char(character) => {}
            _ => break,
        }
        if depth == 0 {
            start = offset;
        }
    }
    code[start..].trim_start_matches('.')
}

/// Explains an attempt to destructure `value`, which is `undefined` or `null`. If possible, the
/// message names the expression that had this value.
fn describe_failed_destructuring(source: &str, place: Option<Place>, value: &str) -> String {
    let line = place.and_then(|(line, _)| source.lines().nth(to_index(line)));
    let declaration = ["const {", "const [", "let {", "let ["].iter().find_map(|opening| {
        let (_, rest) = line?.split_once(opening)?;
        let statement = rest.split(';').next()?;
        statement.rsplit_once(" = ")
    });

    // If the expression has a call, the pattern that failed may be a parameter of the function
    // that's called, so we can't blame the expression.
    if let Some((pattern, expression)) = declaration
        && pattern.ends_with(['}', ']'])
        && !expression.contains('(')
    {
        return format!("`{}` is undefined or null here", expression.trim());
    }
    format!("can't destructure {value} with a pattern such as `{{ a, b }}` or `[a, b]`")
}

/// Rewords the Boa messages that students see most often, and returns others unchanged.
fn reword(message: &str, surroundings: &Surroundings) -> String {
    if message.contains("not iterable") && !surroundings.before.is_empty() {
        return format!("`{}` is not iterable", surroundings.before);
    }
    if message == "not a callable function" && !surroundings.before.is_empty() {
        return format!("`{}` is not a function", surroundings.before);
    }

    if message.starts_with("cannot convert 'null' or") {
        let assignment_target =
            surroundings.after.rsplit_once('.').map_or("", |(object, _)| object);
        let object =
            if surroundings.before.is_empty() { assignment_target } else { &surroundings.before };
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

    let name_between = |start: &str, end: &str| message.strip_prefix(start)?.strip_suffix(end);
    if let Some(name) = name_between("cannot assign to uninitialized global property `", "`") {
        return format!(
            "`{name}` is not declared: write `let {name}`, or use `this.{name}` to keep it \
             between steps"
        );
    }
    if let Some(name) = name_between("cannot mutate an immutable binding '", "'") {
        return format!("`{name}` is a constant");
    }

    let read_only_prefixes =
        ["cannot set non-writable property: ", "cannot delete non-configurable property: "];
    if let Some(name) = read_only_prefixes.iter().find_map(|start| message.strip_prefix(start)) {
        return format!("`{name}` is read-only: keep data that changes in a field of `this`");
    }
    message.to_owned()
}

/// Explains that a name isn't defined. For a familiar global from browsers or Node.js, this also
/// suggests a replacement.
fn describe_undefined_name(name: &str) -> String {
    let advice = match name {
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
    format!("`{name}` isn't available: {advice}")
}
