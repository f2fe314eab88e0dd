//! Finds where statements and expressions start and end. Instead of parsing the program, it scans
//! the tokens and jumps over pairs of brackets. All positions in this module are token indexes.

use std::ops::Range;

use super::tokens::{Tokens, is_word};

/// The keywords that are followed by a part in parentheses and then a body, as in `if (a) b`.
const CONTROL_KEYWORDS: [&str; 5] = ["if", "for", "while", "switch", "catch"];

/// The tokens that bind less tightly than `||`. An operand of `&&` or `||` can't extend past them.
const OPERAND_DELIMITERS: [&str; 19] = [
    "(", "[", "{", ")", "]", "}", ",", ";", "?", ":", "=>", "=", "+=", "-=", "||=", "&&=", "??=",
    "...", "return",
];

/// Returns the simple statements in every function, without their semicolons. Blocks and control
/// statements such as `if` aren't simple, but the statements inside them can be.
pub(super) fn simple_statements(tokens: &Tokens) -> Vec<Range<usize>> {
    (0..tokens.len())
        .filter(|index| opens_function_body(tokens, *index))
        .flat_map(|open_brace| statements_in_body(tokens, open_brace))
        .collect()
}

fn opens_function_body(tokens: &Tokens, index: usize) -> bool {
    match (tokens.text_before(index), tokens.text(index)) {
        ("=>", "{") => true,
        // Only the word before the parentheses distinguishes `method(a) {` from `if (a) {`.
        (")", "{") => {
            let open_paren = tokens.matching_bracket(index - 1);
            !CONTROL_KEYWORDS.contains(&tokens.text_before(open_paren))
        }
        _ => false,
    }
}

/// Returns the simple statements in one function's body, but not those in its nested functions.
fn statements_in_body(tokens: &Tokens, open_brace: usize) -> Vec<Range<usize>> {
    let find = |text, from: usize| (from..tokens.len()).find(|index| tokens.text(*index) == text);
    let close_brace = tokens.matching_bracket(open_brace);

    // Step over everything that can come between simple statements. Whatever is left starts one.
    let mut statements = Vec::new();
    let mut index = open_brace;
    while index < close_brace {
        index = match tokens.text(index) {
            "{" | "}" | ";" | "else" | "do" | "try" | "finally" => index + 1,
            // The parentheses after `catch` are optional.
            "catch" if tokens.text(index + 1) == "{" => index + 1,
            keyword if CONTROL_KEYWORDS.contains(&keyword) => tokens.skip_group(index + 1),
            "case" | "default" => find(":", index).map_or(tokens.len(), |colon| colon + 1),
            "function" => find("(", index).map_or(tokens.len(), |parameters| {
                let body = tokens.skip_group(parameters);
                tokens.skip_group(body)
            }),
            _ => {
                let end = statement_end(tokens, index);
                statements.push(index..end);
                end
            }
        };
    }
    statements
}

/// Returns the index just past the statement at `start`, which is its semicolon if it has one.
fn statement_end(tokens: &Tokens, start: usize) -> usize {
    let mut end = tokens.skip_group(start);
    while !matches!(tokens.text(end), ";" | "}" | "") && !has_implied_semicolon_before(tokens, end)
    {
        end = tokens.skip_group(end);
    }
    end
}

/// Approximates JavaScript's automatic semicolon insertion. A statement ends at a line break if it
/// could be complete there and the next line starts with a word.
fn has_implied_semicolon_before(tokens: &Tokens, index: usize) -> bool {
    let previous = tokens.text_before(index);
    let could_be_complete = is_word(previous)
        || previous.ends_with([')', ']', '}', '"', '\'', '`'])
        || matches!(previous, "++" | "--");
    could_be_complete && tokens.begins_line(index) && is_word(tokens.text(index))
}

/// Returns the left and right operands of the `&&` or `||` at index `operator`. Neither extends
/// past the start or end of one of the `statements`, which may have no semicolon between them.
pub(super) fn operands(
    tokens: &Tokens,
    statements: &[Range<usize>],
    operator: usize,
) -> [Range<usize>; 2] {
    // `&&` binds more tightly than `||`, so an operand of `||` can contain it, but not vice versa.
    let is_delimiter = |text: &str| {
        OPERAND_DELIMITERS.contains(&text) || ["", "||", tokens.text(operator)].contains(&text)
    };

    let mut start = operator;
    while statements.iter().all(|statement| statement.start != start) {
        match tokens.text_before(start) {
            ")" | "]" | "}" => start = tokens.matching_bracket(start - 1),
            text if is_delimiter(text) => break,
            _ => start -= 1,
        }
    }

    let mut end = operator + 1;
    while statements.iter().all(|statement| statement.end != end) {
        let opens_group = tokens.matching_bracket(end) > end;
        if !opens_group && is_delimiter(tokens.text(end)) {
            break;
        }
        end = tokens.skip_group(end);
    }

    [start..operator, operator + 1..end]
}

/// Finds the start of the chain of property accesses, subscripts, and calls that ends at index
/// `property`. Given the `size` in `2 * this.b[i].f(x).size`, it returns the index of `this`.
pub(super) fn member_chain_start(tokens: &Tokens, property: usize) -> usize {
    let mut start = property;
    while matches!(tokens.text_before(start), "." | "?.") {
        // Step back over the dot, and over the token or the pair of brackets before it.
        start = tokens.matching_bracket(start - 2);

        while opens_call_or_subscript(tokens, start) {
            start = tokens.matching_bracket(start - 1);
        }
    }
    start
}

/// Whether the token at `index` is a bracket that continues an expression, as in `f(x)` or `a[i]`,
/// rather than one that starts an expression, as in `return [x]`.
fn opens_call_or_subscript(tokens: &Tokens, index: usize) -> bool {
    let previous = tokens.text_before(index);
    let follows_value =
        matches!(previous, ")" | "]") || (is_word(previous) && previous != "return");
    matches!(tokens.text(index), "(" | "[") && follows_value
}
