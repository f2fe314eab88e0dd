//! Makes the mutants of a program. Each has one small change, and all lines keep their numbers.

use std::fmt;
use std::ops::{Range, RangeInclusive};

use super::statements::{chain_start, operands, simple_statements};
use super::tokens::Tokens;

/// How many characters of the replaced code a mutant's name quotes.
const MAX_QUOTED_CHARS: usize = 48;

/// A program with one change.
#[derive(Clone, Debug)]
pub(crate) struct Mutant {
    pub(crate) program: String,
    /// The lines of the replaced code.
    pub(crate) lines: RangeInclusive<u32>,
    column: usize,
    from: String,
    to: String,
}

/// The replaced tokens and their replacement.
type Edit = (Range<usize>, String);

/// All mutants, in the order of the text.
pub(crate) fn mutants(program: &str) -> Vec<Mutant> {
    let tokens = Tokens::of(program);
    let statements = simple_statements(&tokens);
    let removable = statements.iter().filter(|it| !is_declaration(tokens.text(it.start)));
    let mut edits: Vec<Edit> = removable.map(|it| left_out(&tokens, it.clone())).collect();
    for index in 0..tokens.len() {
        let replaced = replacements(&tokens, index).iter();
        edits.extend(replaced.map(|text| (index..index + 1, (*text).to_owned())));
        edits.extend(other_lengths(&tokens, program, index));
        edits.extend(fixed_conditions(&tokens, &statements, index));
    }
    edits.sort_by(|(one, to), (other, other_to)| {
        (one.start, one.end, to).cmp(&(other.start, other.end, other_to))
    });
    edits.dedup();
    edits.into_iter().map(|(range, to)| Mutant::new(program, tokens.bytes(range), to)).collect()
}

/// Without a declaration, a program only fails at the first use of the name.
fn is_declaration(first: &str) -> bool {
    matches!(first, "const" | "let" | "var")
}

/// An empty statement has to stay, because an `if` or a loop may control it.
fn left_out(tokens: &Tokens, statement: Range<usize>) -> Edit {
    let empty = if tokens.text(statement.end) == ";" { "" } else { ";" };
    (statement, empty.to_owned())
}

/// Turns a comparison, moves its boundary, or changes a number by one. Numbers above 2 are times
/// and limits.
fn replacements(tokens: &Tokens, index: usize) -> &'static [&'static str] {
    let is_math = tokens.before(index) == "." && tokens.before(index - 1) == "Math";
    match tokens.text(index) {
        "<" => &["<=", ">"],
        "<=" => &["<", ">="],
        ">" => &[">=", "<"],
        ">=" => &[">", "<="],
        "===" => &["!=="],
        "!==" => &["==="],
        "==" => &["!="],
        "!=" => &["=="],
        "min" if is_math => &["max"],
        "max" if is_math => &["min"],
        "0" => &["1", "(-1)"],
        "1" => &["0", "2"],
        "2" => &["1", "3"],
        _ => &[],
    }
}

/// Reads a `length` or a `size` as one more and one less, unless a change of the number beside it
/// does the same.
fn other_lengths(tokens: &Tokens, program: &str, index: usize) -> Vec<Edit> {
    let is_length = tokens.before(index) == "." && matches!(tokens.text(index), "length" | "size");
    let (next, second) = (tokens.text(index + 1), tokens.text(index + 2));
    let is_read = !matches!(next, "=" | "+=" | "-=" | "++" | "--" | "(");
    let has_number = matches!(next, "+" | "-" | ">" | "===") && matches!(second, "0" | "1");
    if !is_length || !is_read || has_number {
        return Vec::new();
    }
    let chain = chain_start(tokens, index)..index + 1;
    let text = &program[tokens.bytes(chain.clone())];
    ["+", "-"].map(|sign| (chain.clone(), format!("({text} {sign} 1)"))).into()
}

/// Leaves out the condition of an `if`, the whole `if`, or an operand of `&&` or `||`.
fn fixed_conditions(tokens: &Tokens, statements: &[Range<usize>], index: usize) -> Vec<Edit> {
    let both = |neutral: &str| operands(tokens, statements, index).map(|it| (it, neutral.into()));
    match tokens.text(index) {
        "&&" => both("true").into(),
        "||" => both("false").into(),
        "if" => {
            let end = tokens.partner(index + 1);
            // An `if` without a block is already left out with its only statement.
            let values =
                if tokens.text(end + 1) == "{" { &["true", "false"][..] } else { &["true"] };
            values.iter().map(|value| (index + 2..end, (*value).to_owned())).collect()
        }
        _ => Vec::new(),
    }
}

impl Mutant {
    fn new(program: &str, bytes: Range<usize>, to: String) -> Self {
        let (before, from) = (&program[..bytes.start], &program[bytes.clone()]);
        let breaks = |text: &str| text.matches('\n').count();
        let line = |text: &str| u32::try_from(breaks(text) + 1).unwrap_or(u32::MAX);
        let padding = "\n".repeat(breaks(from) - breaks(&to));
        Self {
            program: format!("{before}{to}{padding}{}", &program[bytes.end..]),
            lines: line(before)..=line(&program[..bytes.end]),
            column: before.chars().rev().take_while(|letter| *letter != '\n').count() + 1,
            from: from.to_owned(),
            to,
        }
    }

    /// If the mutation has left no code in its lines: the lines of code directly before and after
    /// them in the same block. The line that opens the block counts, and the one that closes it
    /// does not.
    pub(crate) fn neighbors(&self) -> Vec<u32> {
        let has_code = |(_, text): &(u32, &str)| {
            let text = text.trim().trim_start_matches(';').trim_start();
            !text.is_empty() && !text.starts_with("//") && !text.starts_with("/*")
        };
        let code: Vec<(u32, &str)> = (1..).zip(self.program.lines()).filter(has_code).collect();
        if code.iter().any(|(line, _)| self.lines.contains(line)) {
            return Vec::new();
        }
        let before = code.iter().rfind(|(line, _)| line < self.lines.start());
        let after = code.iter().find(|(line, _)| line > self.lines.end());
        let both = before.into_iter().chain(after.filter(|(_, it)| !it.trim().starts_with('}')));
        both.map(|(line, _)| *line).collect()
    }
}

/// ``12:9 `>` becomes `>=` `` or ``14:5 `this.save(node)` is left out``.
impl fmt::Display for Mutant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{} `{}` ", self.lines.start(), self.column, quoted(&self.from))?;
        match &*self.to {
            "" | ";" => write!(f, "is left out"),
            to => write!(f, "becomes `{}`", quoted(to)),
        }
    }
}

/// Code on one line, without its middle if it is long.
fn quoted(code: &str) -> String {
    let letters: Vec<char> =
        code.split_whitespace().collect::<Vec<_>>().join(" ").chars().collect();
    if letters.len() <= MAX_QUOTED_CHARS {
        return letters.into_iter().collect();
    }
    let (head, tail) = (MAX_QUOTED_CHARS * 3 / 4, letters.len() - MAX_QUOTED_CHARS / 4);
    letters[..head].iter().chain(&['…']).chain(&letters[tail..]).collect()
}
