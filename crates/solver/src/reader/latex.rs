//! Converts LaTeX to plain text. Unknown commands are kept, so that an error can quote them.

use super::vocabulary::{is_in, is_number};

/// Each row lists some commands, how many of their arguments to ignore, and their replacement.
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

/// Replaces the known commands in `text` and drops comment lines. A line that starts with an
/// unknown command is also dropped, unless it's a table row.
pub(super) fn to_plain(text: &str) -> String {
    // `S_{1}` becomes `S_1`.
    let mut text = text.to_string();
    while let Some((before, subscript, after)) = split_subscript(&text) {
        text = format!("{before}_{subscript}{after}");
    }
    if !text.contains('\\') {
        return text;
    }

    let mut searched_to = 0;
    while let Some(at) = text[searched_to..].find('\\').map(|at| searched_to + at) {
        match replace_command(&text[at + 1..]) {
            Some(rest) => text.replace_range(at.., &rest),
            None => searched_to = at + 1,
        }
    }

    text.lines().filter_map(plain_line).collect::<Vec<_>>().join("\n")
}

/// Converts a table row's dashes and spaces. Returns `None` for a comment or an unknown command.
fn plain_line(line: &str) -> Option<String> {
    let is_table_row = line.contains('&');
    match line.trim_start().chars().next() {
        Some('%') => None,
        _ if is_table_row => Some(line.replace("---", "—").replace("--", "–").replace('~', " ")),
        Some('\\') => None,
        _ => Some(line.to_string()),
    }
}

/// Splits `text` into the parts before, inside, and after its first `_{…}`.
fn split_subscript(text: &str) -> Option<(&str, &str, &str)> {
    let at = text.find("_{")?;
    let (subscript, after) = split_argument(&text[at + 1..], '{', '}')?;
    Some((&text[..at], subscript, after))
}

/// Replaces the command at the start of `text`, which is what follows a backslash. Returns `None`
/// if the command is unknown or ambiguous.
fn replace_command(text: &str) -> Option<String> {
    // A command's name is either a run of letters or a single other character.
    let letters = text.bytes().take_while(u8::is_ascii_alphabetic).count();
    let (name, mut rest) = text.split_at_checked(letters.max(1))?;
    let (_, ignored_arguments, plain) = COMMANDS.iter().find(|(names, ..)| is_in(names, name))?;

    // The brackets in `\\[2pt]` contain a length, but those in `\\[1, 2]` contain a log.
    if let Some((length, after)) = split_argument(rest, '[', ']')
        && ["pt", "ex", "em", "mm", "cm"].iter().any(|unit| length.ends_with(unit))
    {
        rest = after;
    }

    // An ignored argument may come with options, as in `\cmidrule(lr){2-3}`.
    for _ in 0..*ignored_arguments {
        for (open, close) in [('[', ']'), ('(', ')'), ('{', '}')] {
            rest = split_argument(rest, open, close).map_or(rest, |(_, after)| after);
        }
    }

    let (content, after) = split_argument(rest, '{', '}').unwrap_or(("", rest));

    // A term that spans several columns or rows could mean one entry or several.
    let is_merged_term = name.starts_with("multi") && is_number(content);
    let spans_one_cell = text[name.len()..].starts_with("{1}");
    if is_merged_term && !spans_one_cell {
        return None;
    }

    // Keep the two terms in `\fbox{1}\fbox{2}` apart.
    let gap = if is_number(content) { " " } else { "" };
    Some(format!("{plain}{content}{gap}{after}"))
}

/// If `text` starts with `open`, returns what's inside those brackets and what follows them.
fn split_argument(text: &str, open: char, close: char) -> Option<(&str, &str)> {
    let inside = text.strip_prefix(open)?;
    let mut depth = 1;
    let end = inside.find(|character: char| {
        if character == open {
            depth += 1;
        } else if character == close {
            depth -= 1;
        }
        depth == 0
    })?;
    Some((&inside[..end], &inside[end + 1..]))
}
