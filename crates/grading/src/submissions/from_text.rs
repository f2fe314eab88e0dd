//! Finds the submissions in a file that isn't a table, such as a list of links or an email.

use super::{LinkMatch, NoAnswer, Submissions, distinct_answers, links, parse_link};

/// Longer text in front of a link is a sentence rather than a name.
const MAX_NAME_CHARS: usize = 60;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TextKind {
    /// Two lines with the same link are two submissions.
    Plain,
    /// An email or a document, which can contain a link both as a target and as visible text.
    Document,
}

impl TextKind {
    pub(super) fn detect(path: &str, text: &str) -> Self {
        let extension = path.rsplit('.').next().unwrap_or_default().to_lowercase();
        let is_document = ["html", "htm", "eml", "md"].contains(&&*extension)
            || text.trim_start().starts_with('<');
        if is_document { Self::Document } else { Self::Plain }
    }
}

impl Submissions {
    /// Adds a submission for each distinct link in a text, or one that says why there are no links.
    pub(super) fn add_text(&mut self, path: &str, text: &str, kind: TextKind) {
        let is_document = kind == TextKind::Document;
        let links = submitted_links(text, kind);
        if links.is_empty() {
            let reason = match text.trim() {
                "" => NoAnswer::Empty,
                text => parse_link(text).err().unwrap_or(NoAnswer::Empty),
            };
            return self.push(path.to_string(), String::new(), Err(reason));
        }

        let line_count = text.lines().filter(|line| !line.trim().is_empty()).count();
        let omits_line = line_count == 1 || (is_document && links.len() == 1);

        // Look for repeated links throughout a document, but only within each line of plain text.
        let start = self.answers.len();
        let numbered = with_line_numbers(text, &links);
        for group in numbered.chunk_by(|(line, _), (next, _)| is_document || line == next) {
            for (index, answer) in distinct_answers(group.iter().map(|(_, link)| link.text)) {
                let (line, link) = group[index];
                let source = if omits_line { path.to_string() } else { format!("{path}:{line}") };
                self.push(source, name_before_link(&text[..link.offset]), answer);
            }
        }
        self.assign_senders(start, path, text);
    }
}

/// Finds the links in a text, leaving out the teacher's link where a reply quotes it. If there's
/// no other link, it's kept so that we can report that the student sent the assignment back.
fn submitted_links(text: &str, kind: TextKind) -> Vec<LinkMatch<'_>> {
    let is_assignment = |link: &LinkMatch<'_>| parse_link(link.text) == Err(NoAnswer::Assignment);

    let mut found = links(text);
    if !found.iter().all(is_assignment) {
        found.retain(|link| {
            let may_be_quote = kind == TextKind::Document || ends_in_quote(&text[..link.offset]);
            !(may_be_quote && is_assignment(link))
        });
    }
    found
}

/// Pairs each link with its line in `text`, counting from 1. The links must be in order.
fn with_line_numbers<'t>(text: &str, links: &[LinkMatch<'t>]) -> Vec<(usize, LinkMatch<'t>)> {
    let mut numbered = Vec::new();
    let mut line = 1;
    let mut counted_until = 0;
    for link in links {
        line += text[counted_until..link.offset].matches('\n').count();
        counted_until = link.offset;
        numbered.push((line, *link));
    }
    numbered
}

/// Whether the last line of a text is quoted from another email.
fn ends_in_quote(text: &str) -> bool {
    text.rsplit('\n').next().is_some_and(|line| line.trim_start().starts_with('>'))
}

/// Returns `Ada` for the line `Ada: http://...`, or an empty string if what precedes the URL
/// doesn't look like a name. `before_mark` is all the text up to the link's mark.
fn name_before_link(before_mark: &str) -> String {
    let line = before_mark.rsplit('\n').next().unwrap_or_default();
    let url_separator = line.rfind(|c: char| c.is_whitespace() || "<>(\"';,|".contains(c));
    let before_url = url_separator.map_or("", |end| &line[..end]);
    let name = before_url.trim_matches(|c: char| !c.is_alphanumeric() && c != '.');

    let is_markup = name.contains(['<', '=']);
    if is_markup || name.chars().count() > MAX_NAME_CHARS || ends_in_quote(before_mark) {
        return String::new();
    }
    name.to_string()
}
