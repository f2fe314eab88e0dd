//! Removes LaTeX's rules and styles. An unknown command stays, so that a mistake can name it.

use super::vocabulary::{is_in, is_number};

/// Commands, the number of their arguments that are no content, and their replacement.
const COMMANDS: [(&str, usize, &str); 11] = [
    ("\\ tabularnewline", 0, "\n"),
    ("hline toprule midrule bottomrule addlinespace centering item , ; quad qquad", 0, " "),
    ("textbf textit texttt textsf textsc textrm text emph underline fbox boxed", 0, ""),
    ("mathbf mathit mathtt mathsf mathrm bm boldsymbol bf bfseries it itshape ( )", 0, ""),
    ("cline cmidrule caption label end color cellcolor rowcolor textcolor colorbox", 1, ""),
    ("multicolumn multirow", 2, ""),
    ("begin", 3, "\n"),
    ("emptyset varnothing", 0, "∅"),
    ("langle lbrack lbrace {", 0, "["),
    ("rangle rbrack rbrace }", 0, "]"),
    ("left right big bigl bigr bigg biggl biggr ! : [ ]", 0, ""),
];

pub(super) fn to_plain(text: &str) -> String {
    let mut text = text.to_string();
    while let Some((before, subscript, after)) = split_subscript(&text) {
        text = format!("{before}_{subscript}{after}");
    }
    if !text.contains('\\') {
        return text;
    }
    let mut done = 0;
    while let Some(at) = text[done..].find('\\').map(|at| done + at) {
        match without_command(&text[at + 1..]) {
            Some(rest) => text.replace_range(at.., &rest),
            None => done = at + 1,
        }
    }
    let plain_line = |line: &str| match line.trim_start().chars().next() {
        Some('%') => None,
        _ if line.contains('&') => {
            Some(line.replace("---", "—").replace("--", "–").replace('~', " "))
        }
        Some('\\') => None,
        _ => Some(line.to_string()),
    };
    text.lines().filter_map(plain_line).collect::<Vec<_>>().join("\n")
}

fn split_subscript(text: &str) -> Option<(&str, &str, &str)> {
    let at = text.find("_{")?;
    let (subscript, after) = argument(&text[at + 1..], '{', '}')?;
    Some((&text[..at], subscript, after))
}

/// The text after a backslash, with its first command replaced; `None` if that is unknown.
fn without_command(text: &str) -> Option<String> {
    let letters = text.bytes().take_while(u8::is_ascii_alphabetic).count();
    let (name, mut rest) = text.split_at_checked(letters.max(1))?;
    let (_, settings, plain) = COMMANDS.iter().find(|(names, ..)| is_in(names, name))?;
    // In `\\[2pt]` the brackets have a length, and in `\\[1, 2]` a log.
    if let Some((length, after)) = argument(rest, '[', ']')
        && ["pt", "ex", "em", "mm", "cm"].iter().any(|unit| length.ends_with(unit))
    {
        rest = after;
    }
    for _ in 0..*settings {
        for (open, close) in [('[', ']'), ('(', ')'), ('{', '}')] {
            rest = argument(rest, open, close).map_or(rest, |(_, after)| after);
        }
    }
    let (content, after) = argument(rest, '{', '}').unwrap_or(("", rest));
    // A term across several squares may be one entry or several.
    let spans_squares = name.starts_with("multi") && is_number(content);
    let is_single = text[name.len()..].starts_with("{1}");
    // `\fbox{1}\fbox{2}` has two terms.
    let gap = if is_number(content) { " " } else { "" };
    (is_single || !spans_squares).then(|| format!("{plain}{content}{gap}{after}"))
}

/// The contents of the brackets with which a text begins, and the text after them.
fn argument(text: &str, open: char, close: char) -> Option<(&str, &str)> {
    let (inside, mut depth) = (text.strip_prefix(open)?, 1);
    let end = inside.find(|letter| {
        depth += i32::from(letter == open) - i32::from(letter == close);
        depth == 0
    })?;
    Some((&inside[..end], &inside[end + 1..]))
}
