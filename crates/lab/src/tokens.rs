//! A minimal tokenizer for Go. It recognizes words, literals, brackets, and the ends of statements,
//! which is enough to search a file and to insert hooks.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Token<'a> {
    /// A line break that ends a statement has the text `;`.
    pub(crate) text: &'a str,
    pub(crate) start: usize,
    pub(crate) end: usize,
    /// Counted from 1.
    pub(crate) line: u32,
}

/// The keywords that don't end a statement at the end of a line (the Go spec, "Semicolons").
const CONTINUING_KEYWORDS: [&str; 21] = [
    "case",
    "chan",
    "const",
    "default",
    "defer",
    "else",
    "for",
    "func",
    "go",
    "goto",
    "if",
    "import",
    "interface",
    "map",
    "package",
    "range",
    "select",
    "struct",
    "switch",
    "type",
    "var",
];

pub(crate) const BYTE_ORDER_MARK: char = '\u{feff}';

/// The only multi-character operators that we need to recognize. Others become several tokens.
const TWO_CHAR_OPERATORS: [&str; 4] = ["++", "--", "<-", ":="];

impl Token<'_> {
    /// Whether an expression can end with this token.
    pub(crate) fn ends_operand(self) -> bool {
        let is_word_or_literal =
            self.text.starts_with(is_word_char) || self.text.starts_with(['"', '\'', '`']);
        let is_closing_bracket = matches!(self.text, ")" | "]" | "}");
        is_closing_bracket || (is_word_or_literal && !CONTINUING_KEYWORDS.contains(&self.text))
    }

    /// Whether Go inserts a semicolon if a line ends with this token.
    fn can_end_statement(self) -> bool {
        self.ends_operand() || matches!(self.text, "++" | "--")
    }

    /// Returns the text between the quotes if this is a string literal. Escapes aren't decoded.
    pub(crate) fn string_contents(&self) -> Option<&str> {
        self.text.strip_prefix(['"', '`'])?.strip_suffix(['"', '`'])
    }
}

fn is_word_char(character: char) -> bool {
    character.is_alphanumeric() || character == '_'
}

/// Splits Go source into tokens, dropping comments and adding the semicolons that Go implies.
pub(crate) fn tokens(source: &str) -> Vec<Token<'_>> {
    let mut tokens: Vec<Token<'_>> = Vec::new();
    let mut start = 0;
    let mut line = 1;
    while let Some(first) = source[start..].chars().next() {
        let end = start + lexeme_length(&source[start..], first);
        let text = &source[start..end];
        let line_breaks = u32::try_from(text.matches('\n').count()).unwrap_or(0);

        let is_comment = text.starts_with("//") || text.starts_with("/*");
        let is_blank = first.is_whitespace() || first == BYTE_ORDER_MARK;
        if !is_comment && !is_blank {
            tokens.push(Token { text, start, end, line });
        } else if line_breaks > 0 && tokens.last().is_some_and(|token| token.can_end_statement()) {
            tokens.push(Token { text: ";", start, end, line });
        }

        start = end;
        line += line_breaks;
    }
    tokens
}

/// Returns the length in bytes of the token, comment, or whitespace character at the start of
/// `rest`, whose first character is `first`. Anything unterminated extends to the end.
fn lexeme_length(rest: &str, first: char) -> usize {
    let length = match first {
        '/' if rest.starts_with("//") => rest.find('\n'),
        '/' if rest.starts_with("/*") => delimited_length(rest, "/*", "*/"),
        '`' => delimited_length(rest, "`", "`"),
        '"' | '\'' => quoted_length(rest, first),
        '0'..='9' => rest.find(|character| !is_word_char(character) && character != '.'),
        _ if is_word_char(first) => rest.find(|character| !is_word_char(character)),
        _ if TWO_CHAR_OPERATORS.iter().any(|operator| rest.starts_with(operator)) => Some(2),
        _ => Some(first.len_utf8()),
    };
    length.unwrap_or(rest.len())
}

/// Returns the length of `rest`, which starts with `opener`, up to and including the next `closer`.
fn delimited_length(rest: &str, opener: &str, closer: &str) -> Option<usize> {
    let content_length = rest[opener.len()..].find(closer)?;
    Some(opener.len() + content_length + closer.len())
}

/// Returns the length of the string or rune literal at the start of `rest`, which ends with an
/// unescaped `quote` or a line break.
fn quoted_length(rest: &str, quote: char) -> Option<usize> {
    let mut is_escaped = false;
    for (offset, character) in rest.char_indices().skip(1) {
        if character == '\n' || (character == quote && !is_escaped) {
            return Some(offset + 1);
        }
        is_escaped = character == '\\' && !is_escaped;
    }
    None
}
