//! Parses the text of one row into its name, its marks, and its entries.

use super::lines::Line;
use super::vocabulary::{
    BLANKS, DOWN, FORMER, NODES, ROLES, is_in, is_number, mentions, term_digits, words,
};

/// Names and invalid words are cut to this length, because messages quote them.
pub(crate) const MAX_WORD_CHARS: usize = 12;

const DASHES: [char; 4] = ['-', '−', '–', '—'];
const OPENING: [char; 3] = ['(', '[', '{'];
const CLOSING: [char; 3] = [')', ']', '}'];

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Item {
    /// The text in one square. It's a term, an empty string for a gap, or a mistake.
    Cell(String),
    /// Values in brackets. `[1, 1, 2]` is a log, but `(3, 2)` could also be a single entry,
    /// depending on the other rows.
    List(Vec<String>),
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
    pub(super) fn parse(line: Line) -> Self {
        let (head, tail) = split_at_colon(&line.text).unwrap_or(("", &line.text));
        let has_colon = !head.is_empty();
        let mut name = tokens(head);
        let mut rest = tokens(tail);
        rest.retain(|token| !is_in(DOWN, token));
        if !has_colon {
            name = rest.drain(..name_length(&rest)).collect();
        }
        remove_descriptions(&mut rest);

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

        // Notes are reported as ignored, so leave out those that only contain marks such as `down`.
        notes.extend(name.iter().skip(1).filter(|token| is_group(token)).map(ToString::to_string));
        notes.push(line.comment.clone());
        notes.retain(|note| words(note).iter().any(|word| !is_mark(word)));

        Self { label: label(&name), has_colon, items, notes, line }
    }

    /// The row with a colon in place of the dash after its name, if it has such a dash.
    pub(super) fn with_colon_for_dash(&self) -> Option<Self> {
        let text = &self.line.text;
        // A hyphen may also be a part of a name, as in `node-1`.
        let is_dash = |(at, sign): &(usize, &str)| {
            *sign != "-" || !text[at + 1..].starts_with(char::is_alphanumeric)
        };
        let (head, tail) = text.split_at(text.match_indices(DASHES).find(is_dash)?.0);

        let has_terms = tokens(head)
            .windows(2)
            .any(|pair| is_only_terms(pair[1]) && !is_in(NODES, pair[0]) && !is_in(ROLES, pair[0]));
        if self.has_colon || self.label.is_empty() || has_terms || head.contains(['|', '\t']) {
            return None;
        }

        let text = format!("{head}:{}", tail.trim_start_matches(DASHES));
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
            [Item::Cell(term), rest @ ..] if term == "0" => Some(rest.to_vec()),
            [Item::List(terms)]
                if terms.first()? == "0" && terms.iter().all(|term| is_number(term)) =>
            {
                Some(vec![Item::List(terms[1..].to_vec())])
            }
            [Item::List(fields), rest @ ..] if is_placeholder(fields) => Some(rest.to_vec()),
            _ => None,
        }
    }

    /// Whether the row is marked with one of the words in `list`. Only the start of a remark
    /// counts, because one such as `(behind the leader)` refers to another node.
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

    pub(super) fn cells(&self) -> Vec<String> {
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
        && is_group(list)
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

fn is_mark(word: &str) -> bool {
    is_in(DOWN, word) || is_in(ROLES, word)
}

/// Whether a token is a group, which is a pair of brackets with its contents.
fn is_group(token: &str) -> bool {
    token.starts_with(OPENING)
}

fn without_brackets(token: &str) -> &str {
    token.trim_start_matches(OPENING).trim_end_matches(CLOSING).trim()
}

/// Whether a token is a term, or a list that contains only terms.
fn is_only_terms(token: &str) -> bool {
    !token.is_empty() && words(token).iter().all(|word| term_digits(word).is_some())
}

/// The length of the group that `text` starts with, including its brackets. Returns `None` if there
/// is none, or if it contains another group.
fn group_length(text: &str) -> Option<usize> {
    let rest = text.strip_prefix(OPENING)?;
    let end = rest.find(CLOSING)?;
    (!rest[..end].contains(OPENING)).then_some(end + 2)
}

/// Splits a row at the `:` or `=` that follows its name. Returns `None` if there is none, or if
/// terms come before it, as in `S1 1 2 commit=1`.
fn split_at_colon(text: &str) -> Option<(&str, &str)> {
    let is_outside_group = |at: &usize| {
        let group = text[..*at].rfind(OPENING);
        group
            .and_then(|start| Some(start + group_length(&text[start..])?))
            .is_none_or(|end| end <= *at)
    };
    let at = text.match_indices([':', '=']).map(|(at, _)| at).find(is_outside_group)?;

    let mut head = tokens(&text[..at]);
    let has_list = head.iter().skip(1).any(|token| is_group(token) && is_only_terms(token));
    head.retain(|token| !is_group(token) && !is_mark(token));
    let is_term =
        |position: usize| is_number(head[position]) && !(position == 1 && is_in(NODES, head[0]));
    let has_terms = has_list || (0..head.len().saturating_sub(1)).any(is_term);
    (!has_terms).then(|| (&text[..at], &text[at + 1..]))
}

/// Splits `text` into words and innermost groups. If commas, tabs, or bars divide it into columns
/// of one token each, an empty column becomes an empty token.
fn tokens(text: &str) -> Vec<&str> {
    let separators: &[char] = if text.contains(',') { &[','] } else { &['\t', '|'] };
    let ends_word = |c: char| c.is_whitespace() || ",|([{]}".contains(c);

    let mut columns = vec![Vec::new()];
    let mut rest = text.trim_start_matches(|c: char| c.is_whitespace() || ",|".contains(c));
    while let Some(first) = rest.chars().next() {
        // A closing parenthesis can end a name such as `a)`, but it can't start a token.
        if first == ')' {
            rest = &rest[1..];
            continue;
        }

        let length = group_length(rest).or(rest.find(ends_word)).unwrap_or(rest.len());
        if separators.contains(&first) {
            columns.push(Vec::new());
        } else if length > 0
            && let Some(column) = columns.last_mut()
        {
            column.push(&rest[..length]);
        }
        rest = &rest[length.max(first.len_utf8())..];
    }

    if columns[1..].iter().all(|column| column.len() <= 1) {
        for column in columns[1..].iter_mut().filter(|column| column.is_empty()) {
            column.push("");
        }
    }
    columns.concat()
}

/// Returns how many tokens make up the name in a row without a colon, such as `S1`, `(a)`, `2)`, or
/// `Server 1`.
fn name_length(tokens: &[&str]) -> usize {
    let Some(first) = tokens.first() else { return 0 };
    let word = without_brackets(first);
    let second = tokens.get(1);
    if is_in(NODES, word) && second.is_some_and(|second| !is_group(second)) {
        return 2;
    }

    let is_followed_by_number = second.is_some_and(|second| is_number(second));
    let is_name = if is_in(BLANKS, word) || is_group(first) && words(word).len() != 1 {
        false
    } else if term_digits(word).is_some() && !first.starts_with(|c: char| c.is_ascii_digit()) {
        // `(1) 1 2` and `T1 1 2` start with a name, but `(1) (2)` and `T1 T2` don't.
        is_followed_by_number && !first.starts_with('[')
    } else if word.starts_with(char::is_alphabetic) {
        let is_id = first.ends_with(|c: char| c.is_ascii_digit() || c == ')');
        second.is_some() || is_id || word.len() == 1 || is_in(ROLES, word)
    } else {
        second.is_some() && first.ends_with([')', '.'])
    };
    usize::from(is_name)
}

/// Shortens a name's tokens to a label that fits in a sentence or a script, such as `S1`, `(a)`, or
/// `node 2`.
fn label(tokens: &[&str]) -> String {
    let Some(first) = tokens.first() else { return String::new() };
    let others = tokens[1..].iter().filter(|token| !is_group(token) && !is_in("log", token));
    let mut parts: Vec<&str> =
        [first].into_iter().chain(others).flat_map(|token| words(token)).collect();
    parts.retain(|word| !is_in(DOWN, word));

    let name = match parts[..] {
        [word] if first.ends_with(')') && word.len() <= 2 => format!("({word})"),
        [number, name, ..] if is_number(number) && !is_number(name) => name.to_string(),
        [number, ..] if is_number(number) => format!("node {number}"),
        [role, _, _, ..] if is_in(ROLES, role) => role.to_string(),
        _ => parts[..parts.len().min(2)].join(" "),
    };
    shortened(&name)
}

fn shortened(word: &str) -> String {
    word.chars().take(MAX_WORD_CHARS).collect::<String>().trim().to_string()
}

/// The text to put in a square for `word`. For example, `T3` becomes `3`, and `-` becomes empty.
fn cell(word: &str) -> String {
    if is_in(BLANKS, word) { String::new() } else { shortened(term_digits(word).unwrap_or(word)) }
}

/// Parses a token as an entry or a list. Returns `None` for a remark, such as `(term 3)` in a row
/// that also has plain terms.
fn parse_item(token: &str, has_plain_terms: bool) -> Option<Item> {
    let text = without_brackets(token);
    if !is_group(token) {
        // In `2:x`, the term is followed by a command.
        let command =
            text.split_once(':').filter(|(_, command)| command.starts_with(char::is_alphabetic));
        let term = command
            .filter(|(_, command)| !is_only_terms(command))
            .and_then(|(term, _)| term_digits(term));
        return Some(Item::Cell(cell(term.unwrap_or(text))));
    }

    let list = Item::List(tokens(text).into_iter().map(cell).collect());
    if words(text).iter().all(|word| term_digits(word).is_some() || is_in(BLANKS, word)) {
        return Some(list);
    }

    // The group also contains words, so it may be a single entry, such as `(2, x)` or `{term 2}`.
    let terms: Vec<&str> = text.split(',').filter_map(|field| term_digits(field.trim())).collect();
    let words = words(text);
    let named_term = words.windows(2).find(|pair| is_in("term", pair[0])).map(|pair| pair[1]);
    match (&terms[..], named_term) {
        _ if words.iter().any(|word| is_mark(word)) && !is_number(words[0]) => None,
        ([term], None) => Some(Item::Cell(cell(term))),
        ([], _) if has_plain_terms => None,
        (_, Some(term)) => Some(Item::Cell(cell(term))),
        _ => Some(list),
    }
}
