//! Exports a practice set as a printable worksheet, in the same style as a lesson's.

use kvorum_course::{PracticeWorksheet, WorksheetProblem, WorksheetTable};
use kvorum_render::format::markup::escaped;

use super::{Reader, styles};
use crate::html_file;
use crate::lesson::{paragraphs, sentence_html};

/// Renders the sheet as an HTML file.
pub fn practice_sheet(sheet: &PracticeWorksheet, reader: Reader) -> String {
    let title = escaped(&sheet.title);
    let problems: String = (1..).zip(&sheet.problems).map(problem_section).collect();
    let key = if reader == Reader::Teacher { answer_key(sheet) } else { String::new() };
    let body = format!(
        "<main>
<h1>{title}</h1>
<p>All nodes follow Figure 2 of the Raft paper, and log indexes start at 1.</p>
<p class=\"name\">Name</p>
{problems}{key}</main>"
    );
    html_file(&title, styles::STYLES, &body)
}

/// Renders a problem with its logs and messages, followed by room for the answer.
fn problem_section((number, problem): (usize, &WorksheetProblem)) -> String {
    let tables: String = problem.tables.iter().map(table_html).collect();
    let choice = |label: &&str| format!("<li>{}</li>", sentence_html(label));
    let choices: String = problem.choices.iter().map(choice).collect();
    let choices =
        if choices.is_empty() { choices } else { format!("<ul class=\"choices\">{choices}</ul>") };

    format!(
        "<section class=\"problem\"><h2>{number}. {}</h2><p><b>{}</b> {}</p><div \
         class=\"tables\">{tables}</div><p><b>{}</b></p>{}<p>{}</p>{choices}<p \
         class=\"line\"></p><p class=\"line\"></p></section>\n",
        escaped(problem.title),
        sentence_html(&problem.lead),
        sentence_html(&problem.situation),
        sentence_html(&problem.task),
        messages_html(problem),
        sentence_html(problem.instructions),
    )
}

fn table_html(table: &WorksheetTable) -> String {
    let mut html = String::from("<table>");
    for (row_index, row) in table.iter().enumerate() {
        html += "<tr>";
        for (column_index, cell) in row.iter().enumerate() {
            let text = escaped(cell);
            html += &match (row_index, column_index) {
                (_, 0) => format!("<th scope=\"row\">{text}</th>"),
                (0, _) => format!("<th scope=\"col\">{text}</th>"),
                _ => format!("<td>{text}</td>"),
            };
        }
        html += "</tr>";
    }
    html + "</table>"
}

/// Renders each of a problem's messages in a box, with its fields and any entries.
fn messages_html(problem: &WorksheetProblem) -> String {
    let mut html = String::new();
    for message in &problem.messages {
        let fields: Vec<String> =
            message.fields.iter().map(|(name, value)| format!("{name} {value}")).collect();

        let mut lines = vec![fields.join(", ")];
        for (index, entry) in &message.entries {
            lines.push(format!("entry {index}: `{}` (term {})", entry.command, entry.term));
        }
        lines.extend(message.note.clone());

        let title = escaped(&message.title);
        html +=
            &format!("<div class=\"message\"><p><b>{title}</b></p>{}</div>", paragraphs(&lines));
    }
    html
}

fn answer_key(sheet: &PracticeWorksheet) -> String {
    let answer_section = |(number, problem): (usize, &WorksheetProblem)| {
        format!(
            "<section><p class=\"right\"><b>{number}. {}</b></p><p>{}</p></section>\n",
            sentence_html(&problem.answer),
            sentence_html(&problem.explanation),
        )
    };
    format!(
        "<div class=\"key\"><h1>Answer key</h1><p>To open the same problems in Kvorum, add \
         <code>{}</code> to the app's address.</p>\n{}</div>\n",
        escaped(&sheet.query),
        (1..).zip(&sheet.problems).map(answer_section).collect::<String>(),
    )
}
