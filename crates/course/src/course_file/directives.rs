//! Parses directives, which are the comments that begin with `#:` or with `#` and a letter.
//!
//! The plain script runner ignores them. Here, an unknown directive is an error, so that a typo
//! never goes unnoticed. A directive still counts if it's indented, and usually also if there's a
//! space after the `#`.
//!
//! The parsers count columns from the start of the text that they're given. Their callers use
//! [`shift_column`] to turn those into columns of the whole line.
//!
//! # Adding a directive
//!
//! 1. Add the directive to `DIRECTIVES`, and handle it in the lesson parser in `steps.rs`, or in
//!    `challenge.rs` if it's for challenges.
//! 2. Update this crate's `walkthrough/mod.rs` so that the directive is preserved when a teacher
//!    edits and saves a lesson.
//! 3. Add it to the table of directives in `docs/reference/lessons.md`. A test checks that every
//!    directive is listed there.

use kvorum_determinism::text::spelling::closest_spelling;
use kvorum_determinism::time::Duration;
use kvorum_playground::Permission;
use kvorum_script::{Claim, Command, GRAMMAR, Mistake, Wait, parse_command};

use crate::course_file::challenge::{Goal, GoalTiming};
use crate::course_file::lesson::{Choice, Slug};
use crate::course_file::subject::Show;

/// Separates a choice's label or a goal's description from its claim. It needs whitespace on both
/// sides.
const SEPARATOR: &str = "::";

/// The most characters of an unexpected word that an error message quotes.
const MAX_QUOTED_CHARS: usize = 40;

/// The maximum length of a caption, note, or other text in a directive.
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
    /// The parts of the cluster view that a step is about.
    Show(Show),
    /// Starts a step that asks a question.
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
    /// The maximum simulated time.
    Within(Duration),
    Hint(String),
    /// The lines below solve the challenge.
    Solution,
    /// A takeaway to show at the end.
    After(String),
}

/// Parses the text after a directive's name.
type DirectiveParser = fn(&str) -> Result<Directive, Mistake>;

const DIRECTIVES: &[(&str, DirectiveParser)] = &[
    ("id", |text| parse_slug(text).map(Directive::Id)),
    ("chapter", |text| parse_slug(text).map(Directive::Chapter)),
    ("seeds", |text| match text {
        "any" => Ok(Directive::AnySeed),
        _ => Err(expected("`any`", text)),
    }),
    ("note", |text| parse_prose(text).map(Directive::Note)),
    ("predict", |text| parse_prose(text).map(Directive::Predict)),
    ("choice", parse_choice),
    ("feedback", |text| parse_prose(text).map(Directive::Feedback)),
    ("because", |text| parse_prose(text).map(Directive::Because)),
    ("show", parse_show),
    ("challenge", |text| without_argument(text, Directive::Challenge)),
    ("goal", parse_goal),
    ("allow", |text| Ok(Directive::Permission(Permission::Only(parse_command_names(text)?)))),
    ("forbid", |text| Ok(Directive::Permission(Permission::AllBut(parse_command_names(text)?)))),
    ("limit", parse_limit),
    ("within", parse_within),
    ("hint", |text| parse_prose(text).map(Directive::Hint)),
    ("solution", |text| without_argument(text, Directive::Solution)),
    ("after", |text| parse_prose(text).map(Directive::After)),
];

/// Directive names that can also begin an ordinary comment, as in `# note that n1 leads`.
const AMBIGUOUS_NAMES: [&str; 7] =
    ["after", "because", "feedback", "hint", "note", "predict", "show"];

/// Recognizes a directive that was written like a comment, such as `# Limit: 3`, so that a
/// challenge's rule is never silently ignored. Returns the usual spelling (`#limit 3`) and the
/// number of characters removed before the name, which is needed to correct error columns.
fn normalize_spaced_directive(line: &str) -> Option<(String, usize)> {
    let comment = line.trim_start().strip_prefix('#')?;
    if !comment.starts_with(char::is_whitespace) {
        return None;
    }

    let comment = comment.trim();
    let removed_chars = chars_before(comment, line).saturating_sub(1);
    if comment.starts_with(':') {
        return Some((format!("#{comment}"), removed_chars));
    }

    let first_word = comment.split_whitespace().next()?;
    let name = first_word.trim_end_matches(':').to_lowercase();
    let is_known = DIRECTIVES.iter().any(|(known, _)| *known == name);
    // A single capitalized word, as in `# Challenge`, is a heading.
    let is_heading = comment == first_word && first_word.starts_with(char::is_uppercase);
    if !is_known || is_heading || AMBIGUOUS_NAMES.contains(&name.as_str()) {
        return None;
    }
    Some((format!("#{name}{}", &comment[first_word.len()..]), removed_chars))
}

/// Parses a line as a directive. Returns `None` for a command, a plain comment, or an empty line.
pub(crate) fn parse_directive(line: &str) -> Result<Option<Directive>, Mistake> {
    if let Some((normalized, removed_chars)) = normalize_spaced_directive(line) {
        return parse_directive(&normalized)
            .map_err(|mistake| Mistake { column: mistake.column + removed_chars, ..mistake });
    }

    let Some(comment) = line.trim_start().strip_prefix('#') else { return Ok(None) };
    // Chinese and Japanese keyboards type a full-width colon.
    if let Some(text) = comment.strip_prefix([':', '：']).map(str::trim) {
        let sentence = parse_prose(text).map_err(|mistake| shift_column(mistake, line, text))?;
        return Ok(Some(Directive::Sentence(sentence)));
    }
    if !comment.starts_with(char::is_alphabetic) {
        return Ok(None);
    }

    let (name, argument) = split_first_word(comment);
    let Some((_, parse)) = DIRECTIVES.iter().find(|(known, _)| *known == name) else {
        return Err(unknown_directive(name));
    };
    parse(argument).map(Some).map_err(|mistake| shift_column(mistake, line, argument))
}

/// Builds the error for an unknown directive. It suggests a similar name, or else lists them all.
fn unknown_directive(name: &str) -> Mistake {
    let names: Vec<&'static str> = DIRECTIVES.iter().map(|(known, _)| *known).collect();
    let suggestion = closest_spelling(name, &names).map(|similar| format!("#{similar}"));
    let list =
        if suggestion.is_none() { format!(": #:, #{}", names.join(", #")) } else { String::new() };
    let expectation = format!("a lesson directive{list} (a comment needs a space after `#`)");
    Mistake { meant: suggestion, ..expected(&expectation, &format!("#{name}")) }
}

/// Splits `text`, which must not start with whitespace, into its first word and the trimmed rest.
fn split_first_word(text: &str) -> (&str, &str) {
    let word = text.split_whitespace().next().unwrap_or_default();
    (word, text[word.len()..].trim())
}

/// Converts a mistake's column from `part` to `line`. `part` must be a subslice of `line`.
pub(crate) fn shift_column(mistake: Mistake, line: &str, part: &str) -> Mistake {
    // An empty part may point anywhere, so report it as missing at the end of the line.
    let columns = if part.is_empty() { line.chars().count() } else { chars_before(part, line) };
    Mistake { column: mistake.column + columns, ..mistake }
}

/// Counts the characters of `line` that come before `part`, which must be a subslice of it.
fn chars_before(part: &str, line: &str) -> usize {
    let byte_offset = part.as_ptr().addr().saturating_sub(line.as_ptr().addr()).min(line.len());
    line.get(..byte_offset).map_or(0, |prefix| prefix.chars().count())
}

/// Builds an "expected ..., found ..." error at column 1 that quotes the first word of `found`.
pub(crate) fn expected(expectation: &str, found: &str) -> Mistake {
    let first_word = found.split_whitespace().next().unwrap_or_default();
    let found = first_word.chars().take(MAX_QUOTED_CHARS).collect();
    Mistake {
        line: 1,
        column: 1,
        expected: expectation.to_string(),
        found,
        meant: None,
        reason: None,
    }
}

/// Returns `directive`, which takes no argument, provided that no `text` follows its name.
fn without_argument(text: &str, directive: Directive) -> Result<Directive, Mistake> {
    if text.is_empty() { Ok(directive) } else { Err(expected("the end of the line", text)) }
}

/// Accepts any text that's neither empty nor too long.
fn parse_prose(text: &str) -> Result<String, Mistake> {
    match text.chars().count() {
        0 => Err(expected("a sentence", text)),
        length if length > MAX_TEXT_CHARS => {
            Err(expected(&format!("at most {MAX_TEXT_CHARS} characters"), text))
        }
        _ => Ok(text.to_string()),
    }
}

fn parse_show(text: &str) -> Result<Directive, Mistake> {
    // The length limit for prose applies here too.
    if !text.is_empty() {
        parse_prose(text)?;
    }
    Show::parse(text).map(Directive::Show)
}

fn parse_slug(text: &str) -> Result<Slug, Mistake> {
    Slug::new(text).ok_or_else(|| expected("up to 60 lowercase letters, digits and `-`", text))
}

/// Splits at the first [`SEPARATOR`] that has whitespace on both sides.
fn split_at_separator(text: &str) -> Option<(&str, &str)> {
    text.match_indices(SEPARATOR)
        .map(|(offset, _)| (&text[..offset], &text[offset + SEPARATOR.len()..]))
        .find(|(before, after)| {
            before.ends_with(char::is_whitespace) && after.starts_with(char::is_whitespace)
        })
}

/// Parses a choice that the run decides, such as `n2 :: leader n2`, or one that's marked as right
/// or wrong, such as `Two :: right`.
fn parse_choice(text: &str) -> Result<Directive, Mistake> {
    let Some((label, claim_text)) = split_at_separator(text) else {
        return Err(expected("an answer, ` :: ` and what must be true if it is right", text));
    };

    let fixed_claims = [true, false].map(Claim::fixed);
    let fixed_claim = fixed_claims.into_iter().find(|claim| claim.to_string() == claim_text.trim());
    let claim = match fixed_claim {
        Some(claim) => claim,
        None => Claim::parse(claim_text)
            .map_err(|mistake| shift_column(mistake, text, claim_text.trim()))?,
    };
    Ok(Directive::Choice(Choice { label: parse_prose(label.trim())?, claim, feedback: None }))
}

/// Parses a goal such as `Two leaders :: once violates election-safety`. Without the description
/// before `::`, the student sees the condition itself.
fn parse_goal(text: &str) -> Result<Directive, Mistake> {
    let (description, condition) = match split_at_separator(text) {
        Some((description, condition)) => {
            (Some(parse_prose(description.trim())?), condition.trim())
        }
        None => (None, text),
    };

    let (timing_word, claim_text) = split_first_word(condition);
    let when = match timing_word {
        "now" => GoalTiming::Now,
        "once" => GoalTiming::Once,
        "never" => GoalTiming::Never,
        _ => {
            let mistake = expected("`now`, `once` or `never`", condition);
            return Err(shift_column(mistake, text, condition));
        }
    };
    let claim =
        Claim::parse(claim_text).map_err(|mistake| shift_column(mistake, text, claim_text))?;

    let description = description.unwrap_or_else(|| format!("{timing_word} {claim}"));
    Ok(Directive::Goal(Goal { description, when, claim }))
}

/// Parses one or more command names, separated by whitespace.
fn parse_command_names(text: &str) -> Result<Vec<String>, Mistake> {
    let expectation = "a command such as `kill`";
    if text.is_empty() {
        return Err(expected(expectation, text));
    }

    let known_names: Vec<&'static str> = GRAMMAR.iter().map(|form| form.name()).collect();
    let parse_name = |word: &str| {
        if known_names.contains(&word) {
            Ok(word.to_string())
        } else {
            let meant = closest_spelling(word, &known_names).map(str::to_string);
            Err(shift_column(Mistake { meant, ..expected(expectation, word) }, text, word))
        }
    };
    // `split_whitespace` yields subslices of `text`, which `shift_column` requires.
    text.split_whitespace().map(parse_name).collect()
}

/// Parses a limit such as `6 actions`. The unit is optional.
fn parse_limit(text: &str) -> Result<Directive, Mistake> {
    let (number, unit) = split_first_word(text);
    match number.parse() {
        Ok(max_actions) if max_actions > 0 && ["", "action", "actions"].contains(&unit) => {
            Ok(Directive::Limit(max_actions))
        }
        _ => Err(expected("a number of actions, such as `6 actions`", text)),
    }
}

/// Parses a time limit such as `10s`, using the syntax of the `wait` command.
fn parse_within(text: &str) -> Result<Directive, Mistake> {
    match parse_command(&format!("wait {text}")) {
        Ok(Some(Command::Wait(Wait::For(duration)))) if duration > Duration::ZERO => {
            Ok(Directive::Within(duration))
        }
        _ => Err(expected("a time such as 10s", text)),
    }
}

#[cfg(test)]
mod tests {
    use super::parse_directive;

    fn parse_error(line: &str) -> String {
        parse_directive(line).unwrap_err().to_string()
    }

    #[test]
    fn comments_and_commands_are_not_directives() {
        let comments = ["", "# a comment", "#", "kill n1", "## title", "#!x", "#1"];
        // Ordinary comments that begin like a directive.
        let sentences =
            ["# note that n1 leads", "# because of that", "# Challenge", "# limits are good"];

        for line in comments.iter().chain(&sentences) {
            assert_eq!(parse_directive(line), Ok(None), "{line}");
        }
    }

    #[test]
    fn whitespace_around_the_hash_sign_is_ignored() {
        for line in ["limit 1 action", "id own-down", "within 10s", "solution"] {
            let plain = parse_directive(&format!("#{line}"));
            assert!(matches!(plain, Ok(Some(_))), "{line}");
            for form in [
                format!(" #{line}"),
                format!("\t#{line}"),
                format!("# {line}"),
                format!(" #  {line} "),
            ] {
                assert_eq!(parse_directive(&form), plain, "{form}");
            }
        }

        assert!(matches!(parse_directive("  #: Kill n3."), Ok(Some(_))));
        assert!(matches!(parse_directive("# : Kill n3."), Ok(Some(_))));
        assert_eq!(parse_directive("#\u{a0}within 10s"), parse_directive("#within 10s"));
    }

    #[test]
    fn a_directive_can_be_capitalized_and_followed_by_a_colon() {
        assert_eq!(parse_directive("# Limit: 1 action"), parse_directive("#limit 1 action"));
    }

    #[test]
    fn a_malformed_directive_with_extra_spaces_is_not_mistaken_for_a_comment() {
        for line in [
            "  #limt 1",
            "# limit three",
            "# within 10",
            "# allow kill, transfer",
            "# goal n1 leads",
        ] {
            assert!(parse_directive(line).is_err(), "{line}");
        }
    }

    #[test]
    fn a_parse_error_reports_its_column_and_what_was_expected() {
        for (line, expected) in [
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
            assert_eq!(parse_error(line), format!("line 1, {expected}"), "{line}");
        }
    }
}
