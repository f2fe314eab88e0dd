//! Exports a lesson as a printable worksheet. Each question has a picture of the cluster or of the
//! clients' history, and the answer key starts on a new page. The sheet is a standalone HTML file,
//! and also well-formed XML.

mod page_room;
mod picture_size;
pub mod practice;
mod styles;

use kvorum_course::{ClientHistory, Worksheet, WorksheetQuestion};
use kvorum_playground::view::View;
use kvorum_render::format::glossary::words_in;
use kvorum_render::format::markup::escaped;
use kvorum_render::geometry::operations::{known_span, with_room_for_labels};

use super::{paragraphs, sentence_html};
use crate::cluster_view::cluster_view;
use crate::html_file;
use crate::operations::operations_with_width;

/// The audience of a sheet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reader {
    /// The file doesn't contain any answers.
    Student,
    /// The answer key follows the questions.
    Teacher,
}

/// Renders the sheet as an HTML file.
pub fn sheet(sheet: &Worksheet, reader: Reader) -> String {
    let title = escaped(&sheet.heading.title);
    let questions: String = (1..).zip(&sheet.questions).map(question_section).collect();
    let key = if reader == Reader::Teacher { answer_key(sheet) } else { String::new() };
    let glossary = glossary_section(sheet);
    let body = format!(
        "<main>
<h1>{title}</h1>
<p>For each question, predict what will happen and explain why. The picture shows the moment just before.</p>
<p class=\"name\">Name</p>
{questions}{glossary}{key}</main>"
    );
    html_file(&title, styles::STYLES, &body)
}

/// Renders a question's picture, followed by its choices and blank lines for an explanation.
fn question_section((number, question): (usize, &WorksheetQuestion)) -> String {
    let WorksheetQuestion { before, view, facts, text, choices, .. } = question;
    let picture = if let Some(history) = &question.history {
        history_chart(history, &format!("The history before question {number}"))
    } else {
        let size = picture_size::cluster_size(view, page_room::for_picture(question, number == 1));
        let title = format!("The cluster before question {number}");
        cluster_view(view, facts, size, &title) + &store_contents(view)
    };

    let choice = |(index, label): (usize, &String)| {
        format!("<li><b>{}</b> {}</li>", choice_letter(index), sentence_html(label))
    };
    format!(
        "<section><h2>Question {number}</h2>{}<div class=\"question\">{picture}<p \
         dir=\"auto\"><b>{}</b></p><div class=\"response\"><ol class=\"choices\">{}</ol><div><p \
         class=\"line\">Why?</p><p class=\"line\"></p><p \
         class=\"line\"></p></div></div></div></section>\n",
        paragraphs(before),
        sentence_html(text),
        choices.iter().enumerate().map(choice).collect::<String>(),
    )
}

/// Lists the committed values if the picture can't show them all, because the clients' cards leave
/// room for only one key on each node. Otherwise, returns an empty string.
fn store_contents(view: &View) -> String {
    let Some(store) = &view.committed else { return String::new() };
    if view.clients.is_empty() || store.len < 2 {
        return String::new();
    }

    let pair = |(key, value): &(String, String)| {
        format!("<code>{} = {}</code>", escaped(key), escaped(value))
    };
    let pairs: Vec<String> = store.entries.iter().map(pair).collect();
    let verb = if pairs.len() < store.len { "include" } else { "are" };
    format!("<p>The committed values {verb} {}.</p>", pairs.join(", "))
}

/// Draws the *Clients* view as the app shows it during a lesson.
fn history_chart(history: &ClientHistory, title: &str) -> String {
    let ClientHistory { operations, stale_reads, now } = history;
    let operations = with_room_for_labels(operations.clone());
    let span = known_span(&operations, *now);
    operations_with_width(&operations, stale_reads, (span, *now), picture_size::WIDTH, title)
}

/// Defines the glossary terms that appear in the questions, which the app would explain on a click.
/// Returns an empty string if there are none.
fn glossary_section(sheet: &Worksheet) -> String {
    let texts =
        sheet.questions.iter().flat_map(|question| question.before.iter().chain([&question.text]));
    let text = texts.map(String::as_str).collect::<Vec<_>>().join(" ");

    let definitions: String = words_in(&text)
        .iter()
        .map(|(_, definition)| {
            format!(
                "<p><b>{}:</b> {}</p>",
                escaped(definition.word),
                sentence_html(definition.line)
            )
        })
        .collect();
    if definitions.is_empty() {
        return String::new();
    }
    format!("<section><h2>Glossary</h2><div class=\"words\">{definitions}</div></section>\n")
}

/// Renders the teacher's pages: the lesson's summary, the answers, and what to remember.
fn answer_key(sheet: &Worksheet) -> String {
    let title = escaped(&sheet.heading.title);
    // The summary belongs in the key because it often gives the answers away.
    let summary = sentence_html(&sheet.heading.about);
    let answers: String = (1..)
        .zip(&sheet.questions)
        .map(|(number, question)| answer_section(number, question))
        .collect();
    let takeaways = match &sheet.heading.after[..] {
        [] => String::new(),
        texts => format!("<section><h2>What to remember</h2>{}</section>", paragraphs(texts)),
    };
    format!(
        "<div class=\"key\"><h1>Answer key: {title}</h1><p>{summary}</p>\n\
         {answers}{takeaways}</div>\n"
    )
}

/// Renders a question's right answer and its explanation, followed by any feedback on the wrong
/// choices and any notes for the teacher.
fn answer_section(number: usize, question: &WorksheetQuestion) -> String {
    let WorksheetQuestion { text, choices, right, because, after, notes, .. } = question;
    let explanation = paragraphs(because.iter().chain(after));
    let notes: String =
        notes.iter().map(|note| format!("<p><i>Note: {}</i></p>", sentence_html(note))).collect();

    let mut mistakes = String::new();
    for (index, reason) in question.feedback.iter().enumerate() {
        if let Some(reason) = reason
            && index != *right
        {
            let letter = choice_letter(index);
            let reason = sentence_html(reason);
            mistakes += &format!("<p dir=\"auto\"><b>Why not {letter}?</b> {reason}</p>");
        }
    }

    format!(
        "<section><h2>Question {number}</h2><p>{}</p><p class=\"right\"><b>{}: \
         {}</b></p>{explanation}{mistakes}{notes}</section>\n",
        sentence_html(text),
        choice_letter(*right),
        sentence_html(&choices[*right]),
    )
}

/// The letter that labels a choice, starting with `A` for index 0.
fn choice_letter(index: usize) -> char {
    ('A'..='Z').nth(index).unwrap_or('?')
}

#[cfg(test)]
mod tests {
    use kvorum_course::{Entry, Lesson};

    use super::*;

    /// Renders a question of a built-in lesson. The first one has the number 1.
    fn printed(lesson: &str, number: usize) -> String {
        let lesson = Lesson::parse(Entry::named(lesson).unwrap().text).unwrap();
        question_section((number, &Worksheet::of(&lesson).unwrap().questions[number - 1]))
    }

    #[test]
    fn a_question_about_clients_lists_the_keys_that_the_nodes_have_no_room_for() {
        let both = "are <code>checking = 70</code>, <code>savings = 80</code>.";
        assert!(printed("transactions", 3).contains(both));

        // The nodes' cards show the only key.
        assert!(!printed("lost-update", 1).contains("committed values"));
    }

    #[test]
    fn the_question_about_the_job_shows_that_key_on_every_node() {
        assert_eq!(printed("lost-response", 3).matches(">job<").count(), 3);
    }
}
