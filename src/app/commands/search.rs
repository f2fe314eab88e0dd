//! Finds the palette's results for what the user has typed: commands, script lines, and answers to
//! questions about Raft or Kvorum.

use std::rc::Rc;
use std::sync::OnceLock;

use kvorum_course::{CourseSearch, Passage};
use kvorum_playground::Problem;
use kvorum_playground::view::NodeView;
use kvorum_render::format::glossary::{GLOSSARY, entry_of};
use kvorum_render::format::sentences::{nodes_in, sentence};
use kvorum_script::{GRAMMAR, Mistake};

use crate::app::commands::how_to::commands_for_question;
use crate::app::commands::list::{
    Command, CommandAction, commands, completion_rows, matching_commands, run_line_row,
};
use crate::model::AppState;
use crate::model::keys::Shortcut;
use crate::model::keys::keymap::Keymap;

const MAX_ROWS: usize = 60;

/// A word such as "snapshot" matches a command for each node, which must not bury the best answer.
const MAX_COMMANDS_BEFORE_ANSWER: usize = 2;

/// Text with this many words can count as a question even without a question mark.
const MIN_QUESTION_WORDS: usize = 4;

/// The questions that the palette suggests before the user has typed anything. Each one is a common
/// question, word for word, so that it finds its answer.
const EXAMPLE_QUESTIONS: [&str; 3] = [
    "How is a leader elected?",
    "Can there be two leaders at once?",
    "Why does a cluster have an odd number of nodes?",
];

/// No script line has these words, except as a key or a value.
const ENGLISH_WORDS: [&str; 20] = [
    "the", "my", "me", "i", "it", "this", "is", "are", "do", "does", "did", "can", "how", "what",
    "to", "of", "for", "with", "in", "up",
];

const NOT_FOUND: &str = "Kvorum has no answer to that. Try other words, a question such as “How do \
    I delete a key?”, or a command such as `set city Rome`.";

#[derive(Debug, Default)]
pub(crate) struct Results {
    pub(crate) rows: Vec<Command>,
    /// Whether the rows merely share some words with the question.
    pub(crate) are_weak: bool,
}

/// Returns the palette's rows for the typed text, or a message that explains why there are none.
pub(crate) fn search(
    state: &AppState,
    nodes: &[Rc<NodeView>],
    keymap: &Keymap,
    text: &str,
) -> Result<Results, String> {
    let mut rows = matching_commands(available_commands(state, nodes, keymap), text);
    if text.trim().is_empty() {
        rows.splice(0..0, EXAMPLE_QUESTIONS.map(example_row));
        rows.truncate(MAX_ROWS);
        return Ok(Results { rows, are_weak: false });
    }

    let found = course_search().find(text);
    let mut answers: Vec<_> = found.passages.into_iter().map(answer_row).collect();
    if rows.is_empty() {
        let available = available_commands(state, nodes, keymap);
        rows = commands_for_question(available, text, !answers.is_empty());
    }
    rows.extend(completion_rows(text, state.shown().completions(text)));

    match state.playground.mistake_in(text) {
        // The text is a valid script line, but a short one such as "get started" or "delete
        // key" may also be a search.
        None => {
            rows.insert(0, run_line_row(text));
            if !may_be_search(text, found.has_good_match) {
                answers.clear();
            }
        }
        Some(Problem::Mistake(mistake))
            if rows.is_empty()
                && is_meant_as_script(text, &answers)
                && is_almost_valid(state, text, &mistake) =>
        {
            return Err(sentence(&Problem::Mistake(mistake).to_string()));
        }
        Some(_) => {}
    }

    let are_weak = rows.is_empty() && !found.has_good_match;
    add_answers(&mut rows, answers);
    rows.truncate(MAX_ROWS);
    if rows.is_empty() { Err(NOT_FOUND.into()) } else { Ok(Results { rows, are_weak }) }
}

/// Creates a row that types `question` into the palette.
fn example_row(question: &str) -> Command {
    Command::new(question, "example question", CommandAction::Complete(question.to_string()))
}

/// Inserts the best answer near the top of `rows`, and appends the other answers at the end.
fn add_answers(rows: &mut Vec<Command>, mut answers: Vec<Command>) {
    if answers.is_empty() {
        return;
    }

    let best_answer = answers.remove(0);
    rows.insert(rows.len().min(MAX_COMMANDS_BEFORE_ANSWER), best_answer);
    rows.extend(answers);
}

/// Whether a valid script line could also be meant as a search.
fn may_be_search(line: &str, has_good_match: bool) -> bool {
    match line.split_whitespace().count() {
        1 => true,
        2 => has_good_match && !ends_with_script_argument(line),
        _ => false,
    }
}

/// Guesses whether text that doesn't parse is a mistyped script line rather than a question. The
/// first word isn't enough to tell, because "why" is a command and "odd" is almost `add`.
fn is_meant_as_script(text: &str, answers: &[Command]) -> bool {
    let has_word = |words: &[&str]| {
        text.split_whitespace().any(|word| words.contains(&word.to_lowercase().as_str()))
    };
    if has_word(&ENGLISH_WORDS) {
        return false;
    }
    if ends_with_script_argument(text) {
        return true;
    }

    // "a" is a likely name for a key, so it only counts if nothing else suggests a script.
    answers.is_empty() && !has_word(&["a", "an"]) && !reads_like_question(text)
}

/// Whether a syntax error would help. It isn't enough that the first word resembles a command,
/// because "export" is close to `expire`.
fn is_almost_valid(state: &AppState, text: &str, mistake: &Mistake) -> bool {
    let correction = mistake.meant.as_deref();
    let has_valid_correction =
        correction.is_some_and(|line| state.playground.mistake_in(line).is_none());
    has_valid_correction || (starts_with_command(text) && !nodes_in(text).is_empty())
}

/// Whether the last word looks like a script argument: a node, a duration, or a percentage.
fn ends_with_script_argument(text: &str) -> bool {
    let last_word = text.split_whitespace().next_back().unwrap_or_default();

    let is_duration_or_percentage =
        last_word.starts_with(|c: char| c.is_ascii_digit()) && last_word.ends_with(['s', '%']);
    let is_node = !last_word.ends_with('?') && !nodes_in(last_word).is_empty();
    is_duration_or_percentage || is_node
}

/// Whether the text looks like plain English rather than a mistyped script line.
fn reads_like_question(text: &str) -> bool {
    if text.trim_end().ends_with('?') {
        return true;
    }

    if text.split_whitespace().count() < MIN_QUESTION_WORDS {
        return false;
    }

    !starts_with_command(text) && nodes_in(text).is_empty()
}

fn starts_with_command(text: &str) -> bool {
    let first_word = text.split_whitespace().next().unwrap_or_default();
    // `why` is a script command, but it's also how many questions begin.
    first_word != "why" && GRAMMAR.iter().any(|form| form.name() == first_word)
}

/// Lists the commands that the user can run in the app's current state.
fn available_commands(state: &AppState, nodes: &[Rc<NodeView>], keymap: &Keymap) -> Vec<Command> {
    let mut available = commands(nodes, keymap);

    let runs_custom_program = state.is_editor_available() && state.playground.program().is_some();
    if state.can_go_back() || runs_custom_program {
        available.insert(0, Command::shortcut("Back to your cluster", "", Shortcut::Back));
    }
    if state.server.is_hosted_by_other_tab() {
        let label = "Take over the cluster that HTTP clients are using";
        available.insert(0, Command::shortcut(label, "curl", Shortcut::TakeOver));
    }

    if state.observation().is_some() {
        available.retain(|command| works_on_observed_cluster(state, &command.action));
    }
    available
}

/// Whether an action is possible on the real cluster or trace that the app is showing.
fn works_on_observed_cluster(state: &AppState, action: &CommandAction) -> bool {
    match action {
        CommandAction::Shortcut(shortcut) => shortcut.works_on_real_cluster(),
        CommandAction::Line(line) => {
            state.shown().permission().is_none_or(|permission| permission.allows_line(line))
        }
        CommandAction::JumpToNext(_)
        | CommandAction::JumpToPrevious(_)
        | CommandAction::Complete(_) => true,
    }
}

/// Returns the index of the course and the glossary, which is built on first use.
fn course_search() -> &'static CourseSearch {
    static INDEX: OnceLock<CourseSearch> = OnceLock::new();
    INDEX.get_or_init(|| {
        let glossary: Vec<_> = GLOSSARY.iter().map(|entry| (entry.word, entry.line)).collect();
        CourseSearch::new(&glossary)
    })
}

/// Creates the row for a passage. Choosing the row opens the lesson step that demonstrates the
/// passage. If there isn't one, it searches for the passage's title instead.
fn answer_row(Passage { title, text, step }: &'static Passage) -> Command {
    let row = match *step {
        Some((lesson, step)) => {
            Command::shortcut(title, "Show me", Shortcut::LessonStep(lesson, step))
        }
        None => {
            let hint = if entry_of(title).is_some() { "glossary" } else { "" };
            Command::new(title, hint, CommandAction::Complete(title.clone()))
        }
    };

    Command { answer: Some(text), ..row }
}
