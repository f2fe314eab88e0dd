//! Generates the mutants of a JavaScript program. Each mutant makes one of these changes:
//!
//! * It deletes a statement.
//! * It replaces a single token, such as `<` with `<=`.
//! * It makes a length off by one.
//! * It replaces a condition, or part of one, with `true` or `false`.
//!
//! Every line keeps its number, so a bug report can be compared with the location of the change.

use std::fmt;
use std::ops::{Range, RangeInclusive};

use super::statements::{member_chain_start, operands, simple_statements};
use super::tokens::Tokens;

/// A mutant's name abbreviates any code that's longer than this.
const MAX_QUOTED_CHARS: usize = 48;

/// A program with one change.
#[derive(Clone, Debug)]
pub(crate) struct Mutant {
    pub(crate) program: String,
    /// The lines that the original code spans, counting from 1.
    pub(crate) lines: RangeInclusive<u32>,
    /// The column at which the original code starts, counting from 1.
    column: usize,
    original: String,
    replacement: String,
}

/// A change that replaces a range of tokens with new text.
#[derive(PartialEq, Eq)]
struct Edit {
    range: Range<usize>,
    replacement: String,
}

impl Edit {
    fn new(range: Range<usize>, replacement: &str) -> Self {
        Self { range, replacement: replacement.to_owned() }
    }

    fn sort_key(&self) -> (usize, usize, &str) {
        (self.range.start, self.range.end, &self.replacement)
    }
}

/// Returns every mutant of `program`, ordered by the position of the change.
pub(crate) fn mutants(program: &str) -> Vec<Mutant> {
    let tokens = Tokens::new(program);
    let statements = simple_statements(&tokens);

    let mut edits = Vec::new();
    for statement in &statements {
        // Deleting a declaration would only cause an error at the first use of the variable.
        let is_declaration = matches!(tokens.text(statement.start), "const" | "let" | "var");
        if !is_declaration {
            edits.push(deletion_edit(&tokens, statement.clone()));
        }
    }
    for index in 0..tokens.len() {
        edits.extend(token_edits(&tokens, index));
        edits.extend(length_edits(&tokens, program, index));
        edits.extend(condition_edits(&tokens, &statements, index));
    }

    // An edit can come up twice. In `a && b && c`, for example, both operators replace `b`.
    edits.sort_by(|left, right| left.sort_key().cmp(&right.sort_key()));
    edits.dedup();

    edits
        .into_iter()
        .map(|edit| Mutant::new(program, tokens.byte_range(edit.range), edit.replacement))
        .collect()
}

/// Deletes a statement, but leaves a semicolon in its place. Otherwise, an `if` or a loop without
/// braces would take the next statement as its body.
fn deletion_edit(tokens: &Tokens, statement: Range<usize>) -> Edit {
    let has_semicolon = tokens.text(statement.end) == ";";
    Edit::new(statement, if has_semicolon { "" } else { ";" })
}

/// Returns the edits that replace only the token at `index`. They reverse a comparison or move its
/// boundary, swap `Math.min` and `Math.max`, or change a small number by one.
fn token_edits(tokens: &Tokens, index: usize) -> Vec<Edit> {
    let is_math_member =
        tokens.text_before(index) == "." && tokens.text_before(index - 1) == "Math";
    let replacements: &[&str] = match tokens.text(index) {
        "<" => &["<=", ">"],
        "<=" => &["<", ">="],
        ">" => &[">=", "<"],
        ">=" => &[">", "<="],
        "===" => &["!=="],
        "!==" => &["==="],
        "==" => &["!="],
        "!=" => &["=="],
        "min" if is_math_member => &["max"],
        "max" if is_math_member => &["min"],
        // Numbers above 2 are left alone because they're durations and limits.
        "0" => &["1", "(-1)"],
        "1" => &["0", "2"],
        "2" => &["1", "3"],
        _ => &[],
    };
    replacements.iter().map(|replacement| Edit::new(index..index + 1, replacement)).collect()
}

/// If the token at `index` reads a `length` or `size` property, returns the edits that make the
/// value off by one. For example, `log.length` becomes `(log.length + 1)` and `(log.length - 1)`.
fn length_edits(tokens: &Tokens, program: &str, index: usize) -> Vec<Edit> {
    let is_length =
        tokens.text_before(index) == "." && matches!(tokens.text(index), "length" | "size");
    let next_token = tokens.text(index + 1);
    let is_assigned_or_called = matches!(next_token, "=" | "+=" | "-=" | "++" | "--" | "(");
    if !is_length || is_assigned_or_called {
        return Vec::new();
    }

    // In code such as `log.length - 1`, `token_edits` gets the same effect by changing the number.
    if matches!(next_token, "+" | "-" | ">" | "===") && matches!(tokens.text(index + 2), "0" | "1")
    {
        return Vec::new();
    }

    let chain = member_chain_start(tokens, index)..index + 1;
    let length = &program[tokens.byte_range(chain.clone())];
    vec![
        Edit::new(chain.clone(), &format!("({length} + 1)")),
        Edit::new(chain, &format!("({length} - 1)")),
    ]
}

/// If the token at `index` is `&&`, `||`, or `if`, returns the edits that replace one of its
/// conditions with a constant. For an operator, the constant lets the other operand decide alone.
fn condition_edits(tokens: &Tokens, statements: &[Range<usize>], index: usize) -> Vec<Edit> {
    let replace_each_operand = |constant| {
        operands(tokens, statements, index).map(|operand| Edit::new(operand, constant)).into()
    };

    match tokens.text(index) {
        "&&" => replace_each_operand("true"),
        "||" => replace_each_operand("false"),
        "if" => {
            let open_paren = index + 1;
            let close_paren = tokens.matching_bracket(open_paren);
            let condition = open_paren + 1..close_paren;

            // Without a block, `false` would only repeat the mutant that deletes the statement.
            let has_block = tokens.text(close_paren + 1) == "{";
            let constants: &[&str] = if has_block { &["true", "false"] } else { &["true"] };
            constants.iter().map(|constant| Edit::new(condition.clone(), constant)).collect()
        }
        _ => Vec::new(),
    }
}

impl Mutant {
    /// Creates the mutant in which `replacement` takes the place of the given bytes of `program`.
    fn new(program: &str, bytes: Range<usize>, replacement: String) -> Self {
        let prefix = &program[..bytes.start];
        let original = &program[bytes.clone()];
        let suffix = &program[bytes.end..];

        // Make up for any lost line breaks, so that the following lines keep their numbers.
        let padding = "\n".repeat(count_line_breaks(original) - count_line_breaks(&replacement));

        Self {
            program: format!("{prefix}{replacement}{padding}{suffix}"),
            lines: line_number(program, bytes.start)..=line_number(program, bytes.end),
            column: prefix.chars().rev().take_while(|character| *character != '\n').count() + 1,
            original: original.to_owned(),
            replacement,
        }
    }

    /// Returns the nearest lines of code before and after the change, but only if it left no code
    /// on its own lines. A bug report can't point to an empty line, so these count in its place.
    pub(crate) fn neighbors(&self) -> Vec<u32> {
        let code_lines: Vec<(u32, &str)> =
            (1..).zip(self.program.lines()).filter(|(_, text)| has_code(text)).collect();
        if code_lines.iter().any(|(line, _)| self.lines.contains(line)) {
            return Vec::new();
        }

        // Stay within the block. Its opening line counts, but the one that closes it doesn't.
        let previous = code_lines.iter().rfind(|(line, _)| line < self.lines.start());
        let next = code_lines.iter().find(|(line, _)| line > self.lines.end());
        let next_in_block = next.filter(|(_, text)| !text.trim().starts_with('}'));
        previous.into_iter().chain(next_in_block).map(|(line, _)| *line).collect()
    }
}

fn count_line_breaks(text: &str) -> usize {
    text.matches('\n').count()
}

fn line_number(program: &str, byte_offset: usize) -> u32 {
    u32::try_from(count_line_breaks(&program[..byte_offset]) + 1).unwrap_or(u32::MAX)
}

/// Whether a line contains more than a comment or the semicolon that a deletion leaves behind.
fn has_code(line: &str) -> bool {
    let text = line.trim().trim_start_matches(';').trim_start();
    !text.is_empty() && !text.starts_with("//") && !text.starts_with("/*")
}

/// Formats the mutant's name, such as ``12:9 `>` becomes `>=` `` or
/// ``14:5 `this.save(node)` is left out``. `survivors.txt` identifies mutants by these names.
impl fmt::Display for Mutant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{} `{}` ", self.lines.start(), self.column, abbreviate(&self.original))?;
        match self.replacement.as_str() {
            "" | ";" => write!(f, "is left out"),
            replacement => write!(f, "becomes `{}`", abbreviate(replacement)),
        }
    }
}

/// Puts `code` on one line, and replaces its middle with an ellipsis if it's too long.
fn abbreviate(code: &str) -> String {
    let one_line = code.split_whitespace().collect::<Vec<_>>().join(" ");
    let characters: Vec<char> = one_line.chars().collect();
    if characters.len() <= MAX_QUOTED_CHARS {
        return one_line;
    }

    let head = String::from_iter(&characters[..MAX_QUOTED_CHARS * 3 / 4]);
    let tail = String::from_iter(&characters[characters.len() - MAX_QUOTED_CHARS / 4..]);
    format!("{head}…{tail}")
}
