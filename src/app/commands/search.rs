//! What the palette finds for a typed text: a line of a script, commands, and answers.

use std::rc::Rc;
use std::sync::OnceLock;

use kvorum_course::{CourseSearch, Passage};
use kvorum_playground::Problem;
use kvorum_playground::view::NodeView;
use kvorum_render::format::glossary::{all_entries, entry_of};
use kvorum_render::format::sentences::{nodes_in, sentence};
use kvorum_script::GRAMMAR;

use crate::app::commands::list::{
    Command, CommandAction, commands, completion_rows, line, matching_commands,
};
use crate::model::AppState;
use crate::model::keys::Shortcut;
use crate::model::keys::keymap::Keymap;

const MAX_ROWS: usize = 60;

/// A word such as "snapshot" matches a command for each node, which must not bury the best answer.
const MAX_COMMANDS_BEFORE_ANSWER: usize = 2;

const MIN_QUESTION_WORDS: usize = 4;

const NOT_FOUND: &str = "No results found. Try a question about Raft, such as “Why does Raft need \
    a majority?”, or a command such as `set city Rome`.";

/// The rows for the typed text, or a sentence that says why there are none.
pub(crate) fn search(
    page: &AppState,
    nodes: &[Rc<NodeView>],
    keymap: &Keymap,
    text: &str,
) -> Result<Vec<Command>, String> {
    let mut rows = matching_commands(offered(page, commands(nodes, keymap)), text);
    if let Some(first) = text.split_whitespace().next() {
        rows.extend(completion_rows(text, page.shown().completions(text)));
        let mut answers = answers(text);
        match page.playground.mistake_in(text) {
            None => {
                rows.insert(0, line(text));
                if text.trim() != first {
                    answers.clear();
                }
            }
            // Questions begin like lines too: with "why", or with "odd", which is almost `add`.
            Some(Problem::Mistake(mistake))
                if ends_like_line(text) || answers.is_empty() && !reads_like_question(text) =>
            {
                let is_command = page.shown().completions(first).iter().any(|word| word == first);
                if rows.is_empty() && (is_command || mistake.meant.is_some()) {
                    return Err(sentence(&Problem::Mistake(mistake).to_string()));
                }
            }
            Some(_) => {}
        }
        if !answers.is_empty() {
            rows.insert(rows.len().min(MAX_COMMANDS_BEFORE_ANSWER), answers.remove(0));
        }
        rows.extend(answers);
    }
    rows.truncate(MAX_ROWS);
    if rows.is_empty() { Err(NOT_FOUND.into()) } else { Ok(rows) }
}

/// Whether the last word is a node, a duration or a percentage.
fn ends_like_line(text: &str) -> bool {
    let last = text.split_whitespace().next_back().unwrap_or_default();
    let is_amount = last.starts_with(|c: char| c.is_ascii_digit()) && last.ends_with(['s', '%']);
    is_amount || !last.ends_with('?') && !nodes_in(last).is_empty()
}

/// Whether the text is plain English rather than a mistyped line, even if nothing answers it.
fn reads_like_question(text: &str) -> bool {
    let words: Vec<&str> = text.split_whitespace().collect();
    let first = words.first().copied().filter(|first| *first != "why");
    let is_command = GRAMMAR.iter().any(|form| Some(form.name()) == first);
    text.trim_end().ends_with('?')
        || words.len() >= MIN_QUESTION_WORDS && !is_command && nodes_in(text).is_empty()
}

/// Adds the commands that depend on the page's state, and removes those that it would refuse.
fn offered(page: &AppState, mut all: Vec<Command>) -> Vec<Command> {
    if page.offers_way_back() || page.can_code() && page.playground.program().is_some() {
        all.insert(0, Command::key("Back to your cluster", "", Shortcut::Back));
    }
    if page.hub.is_elsewhere() {
        let words = "Take over the cluster that HTTP clients are using";
        all.insert(0, Command::key(words, "curl", Shortcut::TakeOver));
    }
    if page.observation().is_some() {
        all.retain(|command| match &command.action {
            CommandAction::Key(shortcut) => shortcut.is_for_observed(),
            CommandAction::Line(line) => {
                page.shown().permission().is_none_or(|permission| permission.allows_line(line))
            }
            CommandAction::Go(..) | CommandAction::Complete(_) => true,
        });
    }
    all
}

fn answers(text: &str) -> Vec<Command> {
    static SEARCH: OnceLock<CourseSearch> = OnceLock::new();
    let search = SEARCH.get_or_init(|| {
        let glossary: Vec<_> = all_entries().map(|entry| (entry.word, entry.line)).collect();
        CourseSearch::new(&glossary)
    });
    let row = |Passage { title, text, step }: &'static Passage| {
        let (hint, action) = match *step {
            Some((id, step)) => ("Show me", CommandAction::Key(Shortcut::LessonStep(id, step))),
            None => {
                let hint = if entry_of(title).is_some() { "glossary" } else { "" };
                (hint, CommandAction::Complete(title.clone()))
            }
        };
        Command { answer: Some(text), ..Command::new(title, hint, action) }
    };
    search.find(text).into_iter().map(row).collect()
}
