//! The directives of a lesson's file: comments that begin with `#` and a letter, or with `#:`.
//!
//! The plain script runner treats them as comments. Here an unknown directive is refused, so that a
//! typo is never silently ignored. An indented directive, or one with a space after the `#`, still
//! counts.

use kvorum_determinism::time::Duration;
use kvorum_playground::Permission;
use kvorum_script::{Claim, Command, GRAMMAR, Mistake, Wait, closest_spelling, parse_command};

use crate::course_file::challenge::{Goal, GoalTiming};
use crate::course_file::lesson::{Choice, Slug};
use crate::course_file::subject::Show;

/// The separator between a choice and its expectation, and between the text of a goal and the goal.
const SEPARATOR: &str = " :: ";

/// The maximum length of a text, in characters.
pub const MAX_TEXT_CHARS: usize = 600;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Directive {
    /// A sentence of a step, or of a challenge's task.
    Sentence(String),
    /// The id used in saved progress and in URLs.
    Id(Slug),
    Chapter(Slug),
    /// The questions have the same outcomes with any seed.
    AnySeed,
    /// A note for the teacher.
    Note(String),
    /// The parts of the picture that a step is about.
    Show(Show),
    /// A question.
    Predict(String),
    Choice(Choice),
    /// Explains why the choice right above it is wrong.
    Feedback(String),
    /// The explanation shown after a question is answered. It describes the mechanism and names no
    /// choice, because the simulation decides which one is true.
    Because(String),
    /// The file is a challenge.
    Challenge,
    Goal(Goal),
    Permission(Permission),
    /// The maximum number of actions.
    Limit(usize),
    /// The maximum cluster time.
    Within(Duration),
    Hint(String),
    /// The lines below solve the challenge.
    Solution,
    /// A takeaway.
    After(String),
}

/// Parses the text after a directive's name.
type DirectiveParser = fn(&str) -> Result<Directive, Mistake>;

const DIRECTIVES: &[(&str, DirectiveParser)] = &[
    ("id", |text| slug(text).map(Directive::Id)),
    ("chapter", |text| slug(text).map(Directive::Chapter)),
    ("seeds", |text| match text {
        "any" => Ok(Directive::AnySeed),
        _ => Err(expected("`any`", text)),
    }),
    ("note", |text| words(text).map(Directive::Note)),
    ("predict", |text| words(text).map(Directive::Predict)),
    ("choice", choice),
    ("feedback", |text| words(text).map(Directive::Feedback)),
    ("because", |text| words(text).map(Directive::Because)),
    ("show", show),
    ("challenge", |text| nothing(text, Directive::Challenge)),
    ("goal", goal),
    ("allow", |text| Ok(Directive::Permission(Permission::Only(commands(text)?)))),
    ("forbid", |text| Ok(Directive::Permission(Permission::AllBut(commands(text)?)))),
    ("limit", limit),
    ("within", within),
    ("hint", |text| words(text).map(Directive::Hint)),
    ("solution", |text| nothing(text, Directive::Solution)),
    ("after", |text| words(text).map(Directive::After)),
];

/// Directive names that can also begin an ordinary comment, as in `# note that n1 leads`.
const AMBIGUOUS_NAMES: [&str; 7] =
    ["after", "because", "feedback", "hint", "note", "predict", "show"];

/// Recognizes a directive with a space after its `#`, so that a challenge's rule is never ignored,
/// even if it is malformed. Returns the line without the space, and the number of characters
/// removed, to correct error columns.
fn normalize_spaced_directive(line: &str) -> Option<(String, usize)> {
    let comment = line.trim_start().strip_prefix('#')?;
    if !comment.starts_with(char::is_whitespace) {
        return None;
    }
    let comment = comment.trim();
    let more = chars_before(comment, line).saturating_sub(1);
    if comment.starts_with(':') {
        return Some((format!("#{comment}"), more));
    }
    let word = comment.split_whitespace().next()?;
    let name = word.trim_end_matches(':').to_lowercase();
    let is_known = DIRECTIVES.iter().any(|(known, _)| *known == name);
    // `# Challenge` is a heading.
    let is_heading = comment == word && word.starts_with(char::is_uppercase);
    let is_meant = is_known && !is_heading && !AMBIGUOUS_NAMES.contains(&&*name);
    is_meant.then(|| (format!("#{name}{}", &comment[word.len()..]), more))
}

/// Parses a line; `None` for a command, a plain comment or an empty line.
pub(crate) fn directive(line: &str) -> Result<Option<Directive>, Mistake> {
    if let Some((meant, more)) = normalize_spaced_directive(line) {
        return directive(&meant)
            .map_err(|mistake| Mistake { column: mistake.column + more, ..mistake });
    }
    if let Some(sentence) = line.trim_start().strip_prefix("#:") {
        let read = words(sentence.trim()).map(Directive::Sentence);
        return read.map(Some).map_err(|mistake| shift_column(mistake, line, sentence.trim()));
    }
    let Some(rest) =
        line.trim_start().strip_prefix('#').filter(|rest| rest.starts_with(char::is_alphabetic))
    else {
        return Ok(None);
    };
    let name = rest.split_whitespace().next().unwrap_or_default();
    let text = rest[name.len()..].trim();
    let Some((_, read)) = DIRECTIVES.iter().find(|(known, _)| *known == name) else {
        let names: Vec<&'static str> = DIRECTIVES.iter().map(|(known, _)| *known).collect();
        let meant = closest_spelling(name, &names).map(|near| format!("#{near}"));
        let all =
            if meant.is_none() { format!(": #:, #{}", names.join(", #")) } else { String::new() };
        let what = format!("a lesson directive{all} (a comment needs a space after `#`)");
        return Err(Mistake { meant, ..expected(&what, &format!("#{name}")) });
    };
    read(text).map(Some).map_err(|mistake| shift_column(mistake, line, text))
}

/// Converts a mistake's column from `part` to `line`. `part` must be a subslice of `line`.
pub(crate) fn shift_column(mistake: Mistake, line: &str, part: &str) -> Mistake {
    // An empty part may point anywhere, so report it as missing at the end of the line.
    let columns = if part.is_empty() { line.chars().count() } else { chars_before(part, line) };
    Mistake { column: mistake.column + columns, ..mistake }
}

/// The number of characters before a subslice of a line.
fn chars_before(part: &str, line: &str) -> usize {
    let bytes = part.as_ptr().addr().saturating_sub(line.as_ptr().addr()).min(line.len());
    line.get(..bytes).map_or(0, |text| text.chars().count())
}

pub(crate) fn expected(what: &str, found: &str) -> Mistake {
    let found = found.split_whitespace().next().unwrap_or_default();
    let found = found.chars().take(40).collect();
    Mistake { line: 1, column: 1, expected: what.to_string(), found, meant: None }
}

fn nothing(text: &str, directive: Directive) -> Result<Directive, Mistake> {
    if text.is_empty() { Ok(directive) } else { Err(expected("the end of the line", text)) }
}

fn words(text: &str) -> Result<String, Mistake> {
    match text.chars().count() {
        0 => Err(expected("a sentence", text)),
        length if length > MAX_TEXT_CHARS => {
            Err(expected(&format!("at most {MAX_TEXT_CHARS} characters"), text))
        }
        _ => Ok(text.to_string()),
    }
}

fn show(text: &str) -> Result<Directive, Mistake> {
    let show = Show::parse(text)?;
    // The length limit of all texts applies here too.
    words(text).map(|_| Directive::Show(show))
}

fn slug(text: &str) -> Result<Slug, Mistake> {
    Slug::new(text).ok_or_else(|| expected("up to 60 lowercase letters, digits and `-`", text))
}

/// Splits at [`SEPARATOR`], with any kind of whitespace around it.
fn split_at_separator(text: &str) -> Option<(&str, &str)> {
    let sign = SEPARATOR.trim();
    let sides = text.match_indices(sign).map(|(at, _)| (&text[..at], &text[at + sign.len()..]));
    let is_meant = |(before, behind): &(&str, &str)| {
        before.ends_with(char::is_whitespace) && behind.starts_with(char::is_whitespace)
    };
    sides.into_iter().find(is_meant)
}

/// `n2 :: leader n2`, or `Two :: right`
fn choice(text: &str) -> Result<Directive, Mistake> {
    let Some((label, claim)) = split_at_separator(text) else {
        return Err(expected("an answer, ` :: ` and what must be true if it is right", text));
    };
    let marked =
        [true, false].map(Claim::fixed).into_iter().find(|fixed| fixed.to_string() == claim.trim());
    let read = marked.map_or_else(|| Claim::parse(claim), Ok);
    let read = read.map_err(|mistake| shift_column(mistake, text, claim.trim()))?;
    Ok(Directive::Choice(Choice { label: words(label.trim())?, claim: read }))
}

/// `once violates election-safety`, optionally after a description: `Two lead one term :: once ...`
fn goal(text: &str) -> Result<Directive, Mistake> {
    let (told, rest) = match split_at_separator(text) {
        Some((told, rest)) => (Some(words(told.trim())?), rest.trim()),
        None => (None, text),
    };
    let word = rest.split_whitespace().next().unwrap_or_default();
    let when = match word {
        "now" => GoalTiming::Now,
        "once" => GoalTiming::Once,
        "never" => GoalTiming::Never,
        _ => return Err(shift_column(expected("`now`, `once` or `never`", rest), text, rest)),
    };
    let claim = rest[word.len()..].trim();
    let read = Claim::parse(claim).map_err(|mistake| shift_column(mistake, text, claim))?;
    let told = told.unwrap_or_else(|| format!("{word} {read}"));
    Ok(Directive::Goal(Goal { told, when, claim: read }))
}

/// Parses a list of command names.
fn commands(text: &str) -> Result<Vec<String>, Mistake> {
    let what = "a command such as `kill`";
    if text.is_empty() {
        return Err(expected(what, text));
    }
    let names: Vec<&'static str> = GRAMMAR.iter().map(|form| form.name()).collect();
    let read = |word: &str| {
        if names.contains(&word) {
            Ok(word.to_string())
        } else {
            let meant = closest_spelling(word, &names).map(str::to_string);
            Err(shift_column(Mistake { meant, ..expected(what, word) }, text, word))
        }
    };
    // `split_whitespace` yields subslices, from which the columns are computed.
    text.split_whitespace().map(read).collect()
}

/// `6 actions`
fn limit(text: &str) -> Result<Directive, Mistake> {
    let number = text.split_whitespace().next().unwrap_or_default();
    let rest = text[number.len()..].trim();
    match number.parse() {
        Ok(max) if max > 0 && ["", "action", "actions"].contains(&rest) => {
            Ok(Directive::Limit(max))
        }
        _ => Err(expected("a number of actions, such as `6 actions`", text)),
    }
}

fn within(text: &str) -> Result<Directive, Mistake> {
    match parse_command(&format!("wait {text}")) {
        Ok(Some(Command::Wait(Wait::For(span)))) if span > Duration::ZERO => {
            Ok(Directive::Within(span))
        }
        _ => Err(expected("a time such as 10s", text)),
    }
}

#[cfg(test)]
mod tests {
    use super::directive;

    fn mistake(line: &str) -> String {
        directive(line).unwrap_err().to_string()
    }

    #[test]
    fn comments_and_commands_are_no_directives() {
        let comments = ["", "# a comment", "#", "kill n1", "## title", "#!x", "#1"];
        // Ordinary comments that begin like a directive.
        let sentences =
            ["# note that n1 leads", "# because of that", "# Challenge", "# limits are good"];
        for line in comments.iter().chain(&sentences) {
            assert_eq!(directive(line), Ok(None), "{line}");
        }
    }

    #[test]
    fn a_space_before_or_behind_the_sign_changes_nothing() {
        for line in ["limit 1 action", "id own-down", "within 10s", "solution"] {
            let plain = directive(&format!("#{line}"));
            assert!(matches!(plain, Ok(Some(_))), "{line}");
            for form in [
                format!(" #{line}"),
                format!("\t#{line}"),
                format!("# {line}"),
                format!(" #  {line} "),
            ] {
                assert_eq!(directive(&form), plain, "{form}");
            }
        }
        assert!(matches!(directive("  #: Kill n3."), Ok(Some(_))));
        assert!(matches!(directive("# : Kill n3."), Ok(Some(_))));
        assert_eq!(directive("# Limit: 1 action"), directive("#limit 1 action"));
        assert_eq!(directive("#\u{a0}within 10s"), directive("#within 10s"));
        for line in [
            "  #limt 1",
            "# limit three",
            "# within 10",
            "# allow kill, transfer",
            "# goal n1 leads",
        ] {
            assert!(directive(line).is_err(), "{line}");
        }
    }

    #[test]
    fn a_mistake_names_its_column_in_the_line() {
        for (line, told) in [
            (
                "#choise x",
                "column 1: expected a lesson directive (a comment needs a space after `#`), found \
                 `#choise`; did you mean `#choice`?",
            ),
            (
                "#id Two Words",
                "column 5: expected up to 60 lowercase letters, digits and `-`, found `Two`",
            ),
            (
                "#id",
                "column 4: expected up to 60 lowercase letters, digits and `-`, but reached the \
                 end of the line",
            ),
            ("#:", "column 3: expected a sentence, but reached the end of the line"),
            (
                "#choice n2",
                "column 9: expected an answer, ` :: ` and what must be true if it is right, found \
                 `n2`",
            ),
            (
                "#choice ü :: leader 2",
                "column 21: expected a node such as n1, found `2`; did you mean `leader n2`?",
            ),
            ("#goal soon no leader", "column 7: expected `now`, `once` or `never`, found `soon`"),
            (
                "#goal A :: soon no leader",
                "column 12: expected `now`, `once` or `never`, found `soon`",
            ),
            (
                "#goal once leader 2",
                "column 19: expected a node such as n1, found `2`; did you mean `leader n2`?",
            ),
            (
                "#allow kill kil",
                "column 13: expected a command such as `kill`, found `kil`; did you mean `kill`?",
            ),
            (
                "#limit few",
                "column 8: expected a number of actions, such as `6 actions`, found `few`",
            ),
            ("#within long", "column 9: expected a time such as 10s, found `long`"),
            ("#solution now", "column 11: expected the end of the line, found `now`"),
        ] {
            assert_eq!(mistake(line), format!("line 1, {told}"), "{line}");
        }
    }
}
