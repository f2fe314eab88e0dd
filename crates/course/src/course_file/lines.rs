//! Classifies each line of a file as a directive or a command.
//!
//! A line with a syntax error gets a stand-in, so that the later passes can still check the rest of
//! the file, and don't complain about the gap. For example, an unreadable `#choice` still counts as
//! a choice, so the `#feedback` below it isn't misplaced. If the error suggests a correction, such
//! as `kill n1` for `kil n1`, the stand-in is the corrected line.

use kvorum_determinism::time::Duration;
use kvorum_script::{Claim, Command, Mistake, Wait, parse_line};
use kvorum_sim::cluster::ClusterConfig;

use crate::course_file::directives::{Directive, parse_directive};
use crate::course_file::error::{CourseError, Errors};
use crate::course_file::header::title_index;
use crate::course_file::lesson::{Choice, Slug};
use crate::course_file::{BLANK, MAX_FILE_BYTES};

/// The maximum number of conditions in a file. Each may scan the whole cluster, and conditions that
/// already hold are checked back to back, without yielding.
const MAX_CONDITIONS: usize = 200;

/// The stand-in for a command that can't be run.
pub(super) const NO_COMMAND: Command = Command::Wait(Wait::For(Duration::ZERO));

/// The stand-in for a `cluster` line that's missing or unreadable.
pub(super) const ANY_CLUSTER: ClusterConfig = ClusterConfig { nodes: 3, seed: 1 };

/// A line that is neither empty nor a plain comment.
pub(super) enum Line<'a> {
    Directive(Directive),
    /// A script command, along with its source text.
    Command(Command, &'a str),
}

pub(super) struct Lines<'a> {
    /// The lines in file order, each with its line number, counted from 1.
    pub(super) numbered: Vec<(usize, Line<'a>)>,
    /// The numbers of the lines whose stand-ins may not do what the author meant.
    pub(super) unreadable: Vec<usize>,
}

impl Lines<'_> {
    pub(super) fn is_challenge(&self) -> bool {
        self.numbered.iter().any(|(_, line)| matches!(line, Line::Directive(Directive::Challenge)))
    }
}

/// Parses each line as a directive or a command, skipping empty lines and plain comments. Fails
/// only if the text is too long to look at.
pub(super) fn parse_lines<'a>(
    text: &'a str,
    errors: &mut Errors,
) -> Result<Lines<'a>, CourseError> {
    if text.len() > MAX_FILE_BYTES {
        return Err(CourseError::TooLong);
    }

    let mut lines = Lines { numbered: Vec::new(), unreadable: Vec::new() };
    let summary_number = title_index(text) + 2;
    for (number, source) in (1..).zip(text.lines()) {
        // The title and the summary are prose, even if they begin like a directive.
        if number <= summary_number && source.trim_start().starts_with("# ") {
            continue;
        }

        let line = parse_one(source).unwrap_or_else(|mistake| {
            let corrected = corrected(source, &mistake);
            errors.add(CourseError::Mistake(Mistake { line: number, ..mistake }));
            if corrected.is_some() {
                return corrected;
            }
            if !is_remark(source) {
                lines.unreadable.push(number);
            }
            placeholder(source)
        });
        lines.numbered.extend(line.map(|line| (number, line)));
    }

    reject_unusable_commands(&mut lines, errors);
    Ok(lines)
}

fn parse_one(source: &str) -> Result<Option<Line<'_>>, Mistake> {
    if let Some(directive) = parse_directive(source)? {
        return Ok(Some(Line::Directive(directive)));
    }
    Ok(parse_line(source)?.map(|command| Line::Command(command, source)))
}

/// Returns the command or directive that `mistake` suggests instead of `source`, if it's valid.
fn corrected<'a>(source: &'a str, mistake: &Mistake) -> Option<Line<'a>> {
    let meant = mistake.meant.as_deref()?;
    if source.trim_start().starts_with('#') {
        // The suggestion replaces either the wrong word, or the whole claim of a choice.
        let (offset, _) = source.char_indices().nth(mistake.column - 1)?;
        let (before, rest) = source.split_at(offset);
        let with_word = format!("{before}{}", rest.replacen(&mistake.found, meant, 1));
        let with_claim = source.split_once(" :: ").map(|(label, _)| format!("{label} :: {meant}"));

        let mut candidates = [with_word].into_iter().chain(with_claim);
        return candidates.find_map(|line| parse_directive(&line).ok()?).map(Line::Directive);
    }

    // A single word may be the correction of just that word, even if it's also a command.
    let is_whole_line = meant.contains(' ') || source.split_whitespace().count() == 1;
    let command = if is_whole_line { parse_line(meant).ok()?? } else { return None };
    Some(Line::Command(command, source))
}

/// Returns the name of a line's directive in lowercase, or `None` if the line is a command.
fn directive_name(source: &str) -> Option<String> {
    let comment = source.trim_start().strip_prefix('#')?.trim_start();
    let name = comment.split(|c: char| !c.is_alphabetic()).next().unwrap_or_default();
    Some(name.to_lowercase())
}

/// Whether a line is a directive that affects neither the run nor the right answers.
fn is_remark(source: &str) -> bool {
    const REMARKS: [&str; 10] =
        ["", "predict", "id", "chapter", "seeds", "note", "show", "feedback", "because", "after"];
    directive_name(source).is_some_and(|name| REMARKS.contains(&name.as_str()))
}

/// Returns a harmless line of the same kind as `source`, if the file's structure depends on it.
fn placeholder(source: &str) -> Option<Line<'_>> {
    let Some(name) = directive_name(source) else {
        let first_word = source.split_whitespace().next().unwrap_or_default();
        let is_cluster = first_word.eq_ignore_ascii_case("cluster");
        let command = if is_cluster { Command::Cluster(ANY_CLUSTER, None) } else { NO_COMMAND };
        return Some(Line::Command(command, source));
    };

    let text = BLANK.to_string();
    Some(Line::Directive(match name.as_str() {
        "" => Directive::Sentence(text),
        "predict" => Directive::Predict(text),
        "choice" => {
            Directive::Choice(Choice { label: text, claim: Claim::fixed(false), feedback: None })
        }
        "id" => Directive::Id(Slug::placeholder()),
        "chapter" => Directive::Chapter(Slug::placeholder()),
        _ => return None,
    }))
}

/// Replaces `logs` lines, and the conditions that exceed the limit.
fn reject_unusable_commands(lines: &mut Lines<'_>, errors: &mut Errors) {
    let mut condition_count = 0;
    for (number, line) in &mut lines.numbered {
        let Line::Command(command, _) = line else { continue };

        if matches!(command, Command::Logs(_)) {
            let reason = "a lesson or a challenge can't have `logs`: on the blackboard, “How did \
                this happen?” turns them into a lesson";
            errors.add_misplaced(*number, reason);
            lines.unreadable.push(*number);
            *command = NO_COMMAND;
        }

        let count_before = condition_count;
        condition_count += count_conditions(command);
        if condition_count > MAX_CONDITIONS && condition_count > count_before {
            if count_before <= MAX_CONDITIONS {
                errors.add_misplaced(*number, "this line exceeds the limit of 200 conditions");
            }
            lines.unreadable.push(*number);
            *command = NO_COMMAND;
        }
    }
}

/// Counts the conditions in a command. An unresolved command counts as one, because it may turn out
/// to be a condition.
fn count_conditions(command: &Command) -> usize {
    match command {
        Command::Expect(_) | Command::Wait(Wait::Until { .. }) | Command::Unresolved(_) => 1,
        Command::Repeat(repeat) => repeat.all().map(count_conditions).sum(),
        _ => 0,
    }
}
