//! A lesson's sheet for print: each question with a picture of the cluster, and the answer key on a
//! page of its own. It is one HTML file that needs nothing else, and well-formed XML too.

mod styles;

use kvorum_course::{Feedback, Worksheet, WorksheetQuestion};

use crate::drawing::html_file;
use crate::drawing::stage::stage;
use crate::drawing::svg::escaped;
use crate::format::glossary::words_in;
use crate::format::sentences::{Piece, pieces};

/// The size of each picture in pixels. It fills half the width of a page.
const SIZE: (f64, f64) = (700.0, 540.0);

/// The audience of a sheet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reader {
    /// The file contains no answer.
    Student,
    /// The answer key follows the questions.
    Teacher,
}

/// Renders the sheet as an HTML file.
pub fn sheet(sheet: &Worksheet, reader: Reader) -> String {
    sheet_with_feedback(sheet, &Feedback::default(), reader)
}

/// Renders the sheet with an answer key that also explains the wrong choices.
pub fn sheet_with_feedback(sheet: &Worksheet, feedback: &Feedback, reader: Reader) -> String {
    let title = escaped(&sheet.heading.title);
    let questions: String = (1..).zip(&sheet.questions).map(question).collect();
    let key = if reader == Reader::Teacher { key(sheet, feedback) } else { String::new() };
    let words = words(sheet);
    let body = format!(
        "<main>
<h1>{title}</h1>
<p>For each question, predict what will happen and explain why. The picture shows the cluster just beforehand.</p>
<p class=\"name\">Name</p>
{questions}{words}{key}</main>"
    );
    html_file(&title, styles::STYLES, &body)
}

fn question((number, question): (usize, &WorksheetQuestion)) -> String {
    let WorksheetQuestion { before, view, motion, text, choices, .. } = question;
    let choice = |(place, label): (usize, &String)| {
        format!("<li><b>{}</b> {}</li>", letter(place), marked(label))
    };
    format!(
        "<section><h2>Question {number}</h2>{}<div class=\"question\"><div><p \
         dir=\"auto\"><b>{}</b></p><ol class=\"choices\">{}</ol><p class=\"line\">Why?</p><p \
         class=\"line\"></p><p class=\"line\"></p></div>{}</div></section>\n",
        paragraphs(before),
        marked(text),
        choices.iter().enumerate().map(choice).collect::<String>(),
        stage(view, motion, SIZE, &format!("The cluster before question {number}")),
    )
}

/// The glossary section: the words in the questions that the page would explain on a click.
fn words(sheet: &Worksheet) -> String {
    let texts =
        sheet.questions.iter().flat_map(|question| question.before.iter().chain([&question.text]));
    let text = texts.map(String::as_str).collect::<Vec<_>>().join(" ");
    let lines: String = words_in(&text)
        .iter()
        .map(|(_, definition)| {
            format!("<p><b>{}:</b> {}</p>", escaped(definition.word), marked(definition.line))
        })
        .collect();
    if lines.is_empty() {
        return lines;
    }
    format!("<section><h2>Glossary</h2><div class=\"words\">{lines}</div></section>\n")
}

fn key(sheet: &Worksheet, feedback: &Feedback) -> String {
    let answer = |(number, question): (usize, &WorksheetQuestion)| {
        let WorksheetQuestion { text, choices, right, because, after, notes, .. } = question;
        let notes = notes.iter().map(|note| format!("<p><i>Note: {}</i></p>", marked(note)));
        let explained = feedback.of_question(number).iter().enumerate();
        let wrong = explained.filter(|(place, _)| place != right).filter_map(|(place, text)| {
            let text = marked(text.as_ref()?);
            Some(format!("<p dir=\"auto\"><b>Why not {}?</b> {text}</p>", letter(place)))
        });
        format!(
            "<section><h2>Question {number}</h2><p>{}</p><p class=\"right\"><b>{}: \
             {}</b></p>{}{}{}</section>\n",
            marked(text),
            letter(*right),
            marked(&choices[*right]),
            paragraphs(because.iter().chain(after)),
            wrong.collect::<String>(),
            notes.collect::<String>(),
        )
    };
    let after = match &sheet.heading.after[..] {
        [] => String::new(),
        after => format!("<section><h2>What to remember</h2>{}</section>", paragraphs(after)),
    };
    format!(
        "<div class=\"key\"><h1>Answer key: {}</h1><p>{}</p>\n{}{after}</div>\n",
        escaped(&sheet.heading.title),
        // The summary of a lesson often gives its answers away.
        marked(&sheet.heading.about),
        (1..).zip(&sheet.questions).map(answer).collect::<String>(),
    )
}

/// The name of a choice: A, B, C.
fn letter(place: usize) -> char {
    ('A'..='Z').nth(place).unwrap_or('?')
}

fn paragraphs<'a>(texts: impl IntoIterator<Item = &'a String>) -> String {
    texts.into_iter().map(|text| format!("<p dir=\"auto\">{}</p>", marked(text))).collect()
}

/// A sentence as markup.
pub(crate) fn marked(text: &str) -> String {
    let piece = |piece| match piece {
        Piece::Plain(text) | Piece::Node(text) => escaped(text),
        Piece::Code(code) => format!("<code>{}</code>", escaped(code)),
    };
    pieces(text).into_iter().map(piece).collect()
}
