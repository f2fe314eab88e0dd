//! Parses the text of one row into its name, its status, and its entries.
//!
//! In `Server 2 (down): 1 [1, 2] (stale)`, the *tokens* are the words and the bracketed parts.
//! `Server 2` is the *label*, `down` is a status, `1` and `[1, 2]` are *items*, and `(stale)` is a
//! *note*, which is reported as ignored.

use super::lines::Line;
use super::vocabulary::{
    BLANKS, DOWN, FORMER, NODES, ROLES, is_in, is_number, mentions, term_digits, words,
};

/// Names and invalid words are cut to this length, because messages quote them.
pub(crate) const MAX_WORD_CHARS: usize = 12;

const DASHES: [char; 4] = ['-', '−', '–', '—'];
const OPENING: [char; 3] = ['(', '[', '{'];
const CLOSING: [char; 3] = [')', ']', '}'];

pub(super) type Cells = Vec<String>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Item {
    /// The text of one entry. It's a term, an empty string for a gap, or a mistake.
    Cell(String),
    /// Values in brackets. `[1, 1, 2]` is a log, but `(3, 2)` could also be a single entry,
    /// depending on the other rows.
    List(Cells),
}

pub(super) struct ParsedRow {
    pub(super) line: Line,
    pub(super) label: String,
    pub(super) has_colon: bool,
    pub(super) items: Vec<Item>,
    /// Comments, and remarks in brackets.
    pub(super) notes: Vec<String>,
}

impl ParsedRow {
    /// Parses a row such as `S1 (leader): 1 1 2` or `Server 2  1 1 (down)`.
    pub(super) fn parse(line: Line) -> Self {
        let (before_colon, after_colon) = split_at_colon(&line.text).unwrap_or(("", &line.text));
        let has_colon = !before_colon.is_empty();
        let mut name = tokens(before_colon);
        let mut rest = tokens(after_colon);
        rest.retain(|token| !is_in(DOWN, token));
        if !has_colon {
            name = rest.drain(..name_length(&rest)).collect();
        }
        remove_descriptions(&mut rest);

        // Each remaining token is either part of the log or a remark.
        let has_plain_terms = rest.iter().any(|token| is_only_terms(token));
        let mut items = Vec::new();
        let mut notes = Vec::new();
        for token in rest {
            match parse_item(token, has_plain_terms) {
                Some(item) => items.push(item),
                None => notes.push(token.to_string()),
            }
        }
        while items.pop_if(|item| *item == Item::Cell(String::new())).is_some() {}

        // Notes are reported as ignored, so leave out those that only give a role or say `down`.
        notes
            .extend(name.iter().skip(1).filter(|part| is_bracketed(part)).map(ToString::to_string));
        notes.push(line.comment.clone());
        notes.retain(|note| words(note).iter().any(|word| !is_role_or_down(word)));

        Self { label: label(&name), has_colon, items, notes, line }
    }

    /// The row with a colon in place of the dash after its name, if it has such a dash.
    pub(super) fn with_colon_for_dash(&self) -> Option<Self> {
        let text = &self.line.text;
        // A hyphen may also be a part of a name, as in `node-1`.
        let is_dash = |(at, sign): &(usize, &str)| {
            *sign != "-" || !text[at + 1..].starts_with(char::is_alphanumeric)
        };
        let (dash_at, _) = text.match_indices(DASHES).find(is_dash)?;
        let (name, rest) = text.split_at(dash_at);

        // A dash that follows a term, or that's in its own column, is a gap in the log. The number
        // in `Server 1` or `Follower 1` isn't a term.
        let takes_number = |word: &str| is_in(NODES, word) || is_in(ROLES, word);
        let follows_term =
            tokens(name).windows(2).any(|pair| !takes_number(pair[0]) && is_only_terms(pair[1]));
        if self.has_colon || self.label.is_empty() || follows_term || name.contains(['|', '\t']) {
            return None;
        }

        let text = format!("{name}:{}", rest.trim_start_matches(DASHES));
        Some(Self::parse(Line { text, ..self.line.clone() }))
    }

    /// The items after the entry of term 0, if the row is a printed list that begins with one.
    pub(super) fn after_placeholder(&self) -> Option<Vec<Item>> {
        if !self.line.text.contains(['[', '{']) {
            return None;
        }

        let is_zero = |cell: &String| ["0", "", "<nil>"].contains(&cell.as_str());
        let is_placeholder = |fields: &[String]| !fields.is_empty() && fields.iter().all(is_zero);
        match &self.items[..] {
            // `[{Term:0} {Term:1}]`
            [Item::Cell(term), rest @ ..] if term == "0" => Some(rest.to_vec()),
            // `[0 1 1]`
            [Item::List(terms)]
                if terms.first()? == "0" && terms.iter().all(|term| is_number(term)) =>
            {
                Some(vec![Item::List(terms[1..].to_vec())])
            }
            // `[{0 <nil>} {1 7}]`
            [Item::List(fields), rest @ ..] if is_placeholder(fields) => Some(rest.to_vec()),
            _ => None,
        }
    }

    /// Whether a word or remark in the row starts with one of the words in `list`. Only the start
    /// counts, because a remark such as `(behind the leader)` refers to another node.
    fn is_marked(&self, list: &str) -> bool {
        let begins_with_mark = |remark: &str| {
            let first =
                words(remark).into_iter().find(|word| !is_in("the is now new current", word));
            first.is_some_and(|word| is_in(list, word))
        };
        let remarks = tokens(&self.line.text).into_iter().chain([self.line.comment.as_str()]);
        remarks.flat_map(|remark| remark.split([',', ':'])).any(begins_with_mark)
    }

    pub(super) fn is_down(&self) -> bool {
        self.is_marked(DOWN)
    }

    pub(super) fn is_leader(&self) -> bool {
        self.is_marked("leader") && !mentions(&self.line.text, FORMER)
    }

    pub(super) fn cells(&self) -> Cells {
        let cells_of = |item: &Item| match item {
            Item::Cell(text) => vec![text.clone()],
            Item::List(texts) => texts.clone(),
        };
        self.items.iter().flat_map(cells_of).collect()
    }
}

/// Removes the words that describe a log rather than list its entries, such as `log` in `log [1 2]`
/// and the node's role.
fn remove_descriptions(tokens: &mut Vec<&str>) {
    if let [word, list, ..] = tokens[..]
        && is_in("terms log entries", word)
        && is_bracketed(list)
    {
        tokens.remove(0);
    }

    // The paper's Figure 7 has `leader for term 8`.
    if let Some(at) =
        tokens.windows(3).position(|three| is_in("for in of", three[0]) && three[1] == "term")
    {
        tokens.drain(at..at + 3);
    }

    tokens.retain(|token| !is_in(ROLES, token));
}

fn is_role_or_down(word: &str) -> bool {
    is_in(DOWN, word) || is_in(ROLES, word)
}

fn is_bracketed(token: &str) -> bool {
    token.starts_with(OPENING)
}

fn without_brackets(token: &str) -> &str {
    token.trim_start_matches(OPENING).trim_end_matches(CLOSING).trim()
}

fn is_only_terms(token: &str) -> bool {
    !token.is_empty() && words(token).iter().all(|word| term_digits(word).is_some())
}

/// If `text` starts with a bracket, the length through the closing one, such as 5 for `[1 2] 3`.
/// Returns `None` if that contains another opening bracket.
fn bracketed_length(text: &str) -> Option<usize> {
    let rest = text.strip_prefix(OPENING)?;
    let end = rest.find(CLOSING)?;
    (!rest[..end].contains(OPENING)).then_some(end + 2)
}

/// Splits a row at the `:` or `=` that follows its name. Returns `None` if there is none, or if
/// terms come before it, as in `S1 1 2 commit=1`.
fn split_at_colon(text: &str) -> Option<(&str, &str)> {
    let mut colons = text.match_indices([':', '=']).map(|(at, _)| at);
    let at = colons.find(|at| !is_inside_brackets(text, *at))?;

    let mut name = tokens(&text[..at]);
    let has_list = name.iter().skip(1).any(|token| is_bracketed(token) && is_only_terms(token));
    name.retain(|token| !is_bracketed(token) && !is_role_or_down(token));

    // A number is part of the name if it's the last word, or follows a word such as `Server`.
    name.pop();
    if name.len() > 1 && is_in(NODES, name[0]) {
        name.remove(1);
    }
    if has_list || name.into_iter().any(is_number) {
        return None;
    }
    Some((&text[..at], &text[at + 1..]))
}

fn is_inside_brackets(text: &str, at: usize) -> bool {
    let Some(start) = text[..at].rfind(OPENING) else { return false };
    bracketed_length(&text[start..]).is_some_and(|length| start + length > at)
}

/// Splits `S1 (down) [1 2]` into `S1`, `(down)`, and `[1 2]`. If commas, tabs, or bars divide
/// `text` into columns of one token each, an empty column becomes an empty token.
fn tokens(text: &str) -> Vec<&str> {
    let separators: &[char] = if text.contains(',') { &[','] } else { &['\t', '|'] };
    let ends_word = |c: char| c.is_whitespace() || ",|([{]}".contains(c);

    let mut columns = Vec::new();
    let mut current_column = Vec::new();
    let mut rest = text.trim_start_matches(|c: char| c.is_whitespace() || ",|".contains(c));
    while let Some(first) = rest.chars().next() {
        // A closing parenthesis can end a name such as `a)`, but it can't start a token.
        let token_length = match first {
            ')' => 0,
            _ => bracketed_length(rest).or(rest.find(ends_word)).unwrap_or(rest.len()),
        };
        if token_length > 0 {
            current_column.push(&rest[..token_length]);
        } else if separators.contains(&first) {
            columns.push(std::mem::take(&mut current_column));
        }
        rest = &rest[token_length.max(first.len_utf8())..];
    }
    columns.push(current_column);

    // The first column holds the name, which may have several words.
    let entry_columns = &mut columns[1..];
    if entry_columns.iter().all(|column| column.len() <= 1) {
        entry_columns.iter_mut().for_each(|column| column.resize(1, ""));
    }
    columns.concat()
}

/// Returns how many tokens make up the name in a row without a colon, such as `S1`, `(a)`, `2)`, or
/// `Server 1`.
fn name_length(tokens: &[&str]) -> usize {
    match tokens {
        [first, second, ..] if is_in(NODES, without_brackets(first)) && !is_bracketed(second) => 2,
        [first, rest @ ..] if is_name(first, rest.first().copied()) => 1,
        _ => 0,
    }
}

/// Whether a row's first token is a name rather than an entry, given the token that follows it.
fn is_name(token: &str, next: Option<&str>) -> bool {
    let word = without_brackets(token);
    let is_list = is_bracketed(token) && words(word).len() != 1;
    if is_list || is_in(BLANKS, word) {
        return false;
    }

    if term_digits(word).is_some() && !token.starts_with(|c: char| c.is_ascii_digit()) {
        // `(1) 1 2` and `T1 1 2` start with a name, but `(1) (2)` and `T1 T2` don't.
        next.is_some_and(is_number) && !token.starts_with('[')
    } else if word.starts_with(char::is_alphabetic) {
        // On its own, `S1`, `a)`, `A`, or `leader` names an empty log, but `abc` is a mistake.
        let is_id = token.ends_with(|c: char| c.is_ascii_digit() || c == ')');
        next.is_some() || is_id || word.len() == 1 || is_in(ROLES, word)
    } else {
        // An item of a numbered list, as in `2) 1 1` or `2. 1 1`.
        next.is_some() && token.ends_with([')', '.'])
    }
}

/// Shortens a name's tokens to a label that fits in a sentence or a script, such as `S1`, `(a)`, or
/// `node 2`.
fn label(tokens: &[&str]) -> String {
    let Some(first) = tokens.first() else { return String::new() };
    let others = tokens[1..].iter().filter(|token| !is_bracketed(token) && !is_in("log", token));
    let mut parts: Vec<&str> =
        [first].into_iter().chain(others).flat_map(|token| words(token)).collect();
    parts.retain(|word| !is_in(DOWN, word));

    let name = match parts[..] {
        // `a)` becomes `(a)`.
        [word] if first.ends_with(')') && word.len() <= 2 => format!("({word})"),
        // `1. Alice` becomes `Alice`, and `1.` becomes `node 1`.
        [number, name, ..] if is_number(number) && !is_number(name) => name.to_string(),
        [number, ..] if is_number(number) => format!("node {number}"),
        // `leader for term 8` becomes `leader`.
        [role, _, _, ..] if is_in(ROLES, role) => role.to_string(),
        _ => parts[..parts.len().min(2)].join(" "),
    };
    shortened(&name)
}

fn shortened(word: &str) -> String {
    word.chars().take(MAX_WORD_CHARS).collect::<String>().trim().to_string()
}

/// Normalizes one entry's text. For example, `T3` becomes `3`, and `-` becomes empty.
fn cell(word: &str) -> String {
    if is_in(BLANKS, word) { String::new() } else { shortened(term_digits(word).unwrap_or(word)) }
}

/// Parses a token as an entry or a list. Returns `None` for a remark, such as `(term 3)` in a row
/// that also has plain terms.
fn parse_item(token: &str, has_plain_terms: bool) -> Option<Item> {
    let text = without_brackets(token);
    if !is_bracketed(token) {
        return Some(Item::Cell(cell(term_before_command(text).unwrap_or(text))));
    }

    let words = words(text);
    let list = Item::List(tokens(text).into_iter().map(cell).collect());
    if words.iter().all(|word| term_digits(word).is_some() || is_in(BLANKS, word)) {
        return Some(list);
    }
    let is_about_role = words.iter().any(|word| is_role_or_down(word)) && !is_number(words[0]);
    if is_about_role {
        return None;
    }

    // The brackets also contain words, so this may be one entry, such as `(2, x)` or `{term 2}`.
    let bare_terms: Vec<&str> =
        text.split(',').filter_map(|field| term_digits(field.trim())).collect();
    let labeled_term = words.windows(2).find(|pair| is_in("term", pair[0])).map(|pair| pair[1]);
    if bare_terms.is_empty() && has_plain_terms {
        return None;
    }
    match (labeled_term, &bare_terms[..]) {
        (Some(term), _) | (None, &[term]) => Some(Item::Cell(cell(term))),
        // No single number stands out as the term.
        _ => Some(list),
    }
}

/// Returns `2` for `2:x`.
fn term_before_command(text: &str) -> Option<&str> {
    let (term, command) = text.split_once(':')?;
    let is_command = command.starts_with(char::is_alphabetic) && !is_only_terms(command);
    if is_command { term_digits(term) } else { None }
}
