//! Questions that a teacher prepares before a class, as plain text:
//!
//! ```text
//! Five nodes. How many may fail?
//! - One
//! * Two
//! Because: Three of five are a majority.
//! ```
//!
//! The parser also accepts the variants that editors and other quiz programs produce: numbered
//! questions, letters or other bullets before the answers, `ANSWER: B` below them, and empty lines
//! anywhere or nowhere.

use std::fmt;

use kvorum_playground::tidy;

use super::{ClassQuestion, Command};
use crate::limits::LIMITS;

/// The greatest length of the text, in characters.
pub const MAX_QUESTIONS_CHARS: usize = 20_000;

/// The bullets that can begin an answer, and whether each marks it as right. A star has its own
/// rules.
const BULLETS: [(&str, bool); 14] = [
    ("- ", false),
    ("+ ", false),
    ("– ", false),
    ("— ", false),
    ("•", false),
    ("◦", false),
    ("·", false),
    // Word's bullet, in its font of symbols.
    ("\u{f0b7}", false),
    ("[ ]", false),
    ("[]", false),
    ("[x]", true),
    ("[X]", true),
    ("✓", true),
    ("✔", true),
];

/// Suffixes that mark the right answer.
const ENDINGS: [&str; 5] = [" *", "✓", "✔", "(right)", "(correct)"];

/// A question that is ready to be asked.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PreparedQuestion {
    pub text: String,
    pub choices: Vec<String>,
    /// From 0; `None` for a poll.
    pub right: Option<u8>,
    pub because: Option<String>,
}

/// Why a text contains no questions that can be asked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BadQuestions {
    /// From 1; `None` if it is about the whole text.
    pub line: Option<usize>,
    pub why: String,
}

impl fmt::Display for BadQuestions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.line {
            Some(line) => write!(f, "line {line}: {}", self.why),
            None => f.write_str(&self.why),
        }
    }
}

impl std::error::Error for BadQuestions {}

/// A parsed question, before validation.
#[derive(Default)]
struct RawQuestion {
    line: usize,
    text: String,
    choices: Vec<RawChoice>,
    /// The text after `Answer:`.
    answer: Option<String>,
    because: Option<String>,
}

#[derive(Default)]
struct RawChoice {
    label: String,
    has_star: bool,
    is_marked: bool,
}

impl PreparedQuestion {
    /// Reads all questions of a text. Fails at the first invalid question, or if the text is too
    /// long or not plain text.
    pub fn read_all(text: &str) -> Result<Vec<Self>, BadQuestions> {
        let whole = |why: String| Err(BadQuestions { line: None, why });
        if text.contains('\0') || ["{\\rtf", "%PDF"].iter().any(|mark| text.starts_with(mark)) {
            return whole("this isn't plain text; save the questions as a .txt file".to_string());
        }
        if text.chars().count() > MAX_QUESTIONS_CHARS {
            return whole(format!(
                "the questions exceed the limit of {MAX_QUESTIONS_CHARS} characters"
            ));
        }
        let finish = |raw: RawQuestion| {
            let line = Some(raw.line);
            raw.finish().map_err(|why| BadQuestions { line, why })
        };
        raw_questions(text)?.into_iter().map(finish).collect()
    }

    /// Reads a question from the two fields of a form. Each line of `answers` is one, with or
    /// without a bullet, or the reason.
    pub fn of_form(text: &str, answers: &str) -> Result<Self, String> {
        let text = tidy(text, usize::MAX).unwrap_or_default();
        let mut question = RawQuestion { text, ..RawQuestion::default() };
        for line in answers.lines().filter_map(|line| tidy(line, usize::MAX)) {
            match (labeled(&line, &["because"]), choice(&line)) {
                (Some(because), _) => question.because = Some(because),
                (None, Some(choice)) if !choice.label.is_empty() => question.choices.push(choice),
                _ => question.choices.push(RawChoice { label: line, ..RawChoice::default() }),
            }
        }
        if question.text.is_empty() || question.choices.len() < 2 {
            return Err("enter a question and at least two answers, each on its own line".into());
        }
        question.finish()
    }

    /// The commands that put this question. The hub keeps the right answer secret until the host
    /// reveals the answers.
    pub fn commands(&self) -> Vec<Command> {
        let because = self.because.clone();
        let right = self.right.map(|choice| Command::Right { choice, because });
        Command::put(&self.text, &self.choices, false).into_iter().chain(right).collect()
    }

    /// Whether the class was asked this question.
    pub fn is(&self, asked: &ClassQuestion) -> bool {
        (&self.text, &self.choices) == (&asked.text, &asked.choices)
    }
}

fn raw_questions(text: &str) -> Result<Vec<RawQuestion>, BadQuestions> {
    let mut questions: Vec<RawQuestion> = Vec::new();
    let mut follows_gap = true;
    for (number, whole) in (1..).zip(text.lines()) {
        let line = tidy(whole.trim_start_matches('\u{feff}'), usize::MAX).unwrap_or_default();
        let is_gap = line.starts_with('#') || line.chars().all(|c| "-=_".contains(c));
        let is_next = !std::mem::replace(&mut follows_gap, is_gap);
        if is_gap {
            continue;
        }
        let answer =
            labeled(&line, &["answer", "right", "correct", "right answer", "correct answer"]);
        let because = labeled(&line, &["because", "why", "explanation"]);
        match (questions.last_mut(), answer, because, choice(&line)) {
            (Some(last), Some(answer), ..) => last.answer = Some(answer),
            (Some(last), _, Some(because), _) => last.because = Some(because),
            (Some(last), _, _, Some(choice)) => last.choices.push(choice),
            (None, _, _, Some(_)) => {
                let why = "this answer appears before the first question".to_string();
                return Err(BadQuestions { line: Some(number), why });
            }
            (Some(last), ..)
                if is_next && (last.choices.is_empty() || is_continued(whole, &line)) =>
            {
                let label = last.choices.last_mut().map(|choice| &mut choice.label);
                *last.because.as_mut().or(label).unwrap_or(&mut last.text) += &format!(" {line}");
            }
            _ => {
                let text = unnumbered(&line).to_string();
                questions.push(RawQuestion { line: number, text, ..RawQuestion::default() });
            }
        }
    }
    Ok(questions)
}

/// Whether a line continues the one above: an editor has wrapped it, or it is indented.
fn is_continued(whole: &str, line: &str) -> bool {
    let is_numbered = unnumbered(line) != line;
    !is_numbered && (whole.starts_with(char::is_whitespace) || line.starts_with(char::is_lowercase))
}

/// The text after one of these words and a colon.
fn labeled(line: &str, words: &[&str]) -> Option<String> {
    let (word, rest) = line.split_once(':')?;
    words.contains(&&*word.trim().to_lowercase()).then(|| rest.trim().to_string())
}

/// A question without the number before it.
fn unnumbered(line: &str) -> &str {
    let rest = line.trim_start_matches(|c: char| c.is_ascii_digit());
    let text = rest.strip_prefix(". ").or_else(|| rest.strip_prefix(") "));
    text.filter(|_| rest != line).unwrap_or(line)
}

/// Parses a leading letter, as in `b) `, `B. ` and `(b) `. Returns its position in the alphabet,
/// and the rest.
fn lettered(line: &str) -> Option<(usize, &str)> {
    let mut letters = line.strip_prefix('(').unwrap_or(line).chars();
    let letter = letters.next()?.to_ascii_lowercase();
    let place = ('a'..='z').position(|known| known == letter)?;
    let rest = letters.as_str();
    let after_point =
        || rest.strip_prefix(". ").or_else(|| ["", "."].contains(&rest).then_some(""));
    Some((place, rest.strip_prefix(')').or_else(after_point)?))
}

/// Parses a line as an answer, if it begins like one.
fn choice(line: &str) -> Option<RawChoice> {
    let (mut rest, mut choice) = (line, RawChoice::default());
    let mut has_letter = false;
    loop {
        let bullet =
            BULLETS.iter().find_map(|(bullet, marks)| Some((rest.strip_prefix(bullet)?, *marks)));
        // Two stars begin bold text.
        let starred = rest.strip_prefix('*').filter(|after| !after.starts_with('*'));
        let letter = lettered(rest).filter(|(_, after)| !has_letter && !after.is_empty());
        rest = match (bullet, starred, letter) {
            (Some((after, marks)), ..) => {
                choice.is_marked |= marks;
                after
            }
            (_, Some(after), _) => {
                // Only the first sign of a line can be a bullet.
                *if rest == line { &mut choice.has_star } else { &mut choice.is_marked } = true;
                after
            }
            (.., Some((_, after))) => {
                has_letter = true;
                after
            }
            _ => break,
        }
        .trim_start();
    }
    choice.label = rest.to_string();
    (rest != line).then_some(choice)
}

impl RawQuestion {
    fn finish(mut self) -> Result<PreparedQuestion, String> {
        for choice in &mut self.choices {
            if let Some(label) = ENDINGS.iter().find_map(|end| choice.label.strip_suffix(end)) {
                (choice.label, choice.is_marked) = (label.trim_end().to_string(), true);
            }
        }
        let choices: Vec<String> = self.choices.iter().map(|choice| choice.label.clone()).collect();
        let (max, longest) = (LIMITS.choices, LIMITS.question_letters);
        let texts = choices.iter().chain([&self.text]).chain(&self.because);
        let is_long = texts.map(|text| text.chars().count()).max() > Some(longest);
        let is_double = |place: usize| choices[..place].contains(&choices[place]);
        if choices.len() < 2 {
            return Err(
                "this question needs at least two answers, each on a line that starts with “-” or \
                 “a)”; if it's a title, start it with “#”"
                    .to_string(),
            );
        } else if choices.len() > max {
            return Err(format!("this question has more than {max} answers"));
        } else if choices.iter().any(String::is_empty) || (0..choices.len()).any(is_double) {
            return Err("this question has an empty or duplicate answer".to_string());
        } else if is_long {
            return Err(format!(
                "this question, one of its answers, or its explanation is longer than {longest} \
                 characters"
            ));
        }
        let right = self.right()?.and_then(|right| u8::try_from(right).ok());
        let because = self.because.filter(|because| !because.is_empty());
        if because.is_some() && right.is_none() {
            return Err(
                "this question has an explanation but no correct answer; mark one with an asterisk"
                    .into(),
            );
        }
        Ok(PreparedQuestion { text: self.text, choices, right, because })
    }

    fn right(&self) -> Result<Option<usize>, String> {
        // In Markdown every answer may begin with a star.
        let are_bullets = self.choices.iter().all(|choice| choice.has_star);
        let named = self.answer.as_ref().map(|answer| {
            let same = |choice: &RawChoice| choice.label.to_lowercase() == answer.to_lowercase();
            let by_letter = lettered(answer).map(|(place, _)| place);
            let place = self.choices.iter().position(same).or(by_letter);
            let place = place.filter(|place| *place < self.choices.len());
            place.ok_or_else(|| format!("“{answer}” isn't one of this question's answers"))
        });
        let named = named.transpose()?;
        let is_right = |(place, choice): &(usize, &RawChoice)| {
            choice.is_marked || (choice.has_star && !are_bullets) || named == Some(*place)
        };
        let mut right = self.choices.iter().enumerate().filter(is_right);
        match (right.next(), right.next()) {
            (right, None) => Ok(right.map(|(place, _)| place)),
            _ => Err("this question has more than one correct answer".to_string()),
        }
    }
}
