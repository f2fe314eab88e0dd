//! Displays one source file of a Go module, with marks on the lines that just ran or went wrong.

use std::sync::Arc;

use kvorum_sim::program::module::Listing;
use yew::{Html, Properties, component, html, use_effect_with};

use crate::browser::dom;
use crate::features::code::wrong_step::Annotation;
use crate::ui::widgets::text::marked_text::formatted_text;

/// Line numbers here count through all the files of a [`Listing`].
#[derive(Clone, Default, PartialEq)]
pub(super) struct Marks {
    pub(super) annotation: Option<Annotation>,
    pub(super) lines_that_ran: Vec<u32>,
    pub(super) scroll_request: Option<ScrollRequest>,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) struct ScrollRequest {
    pub(super) line: u32,
    /// Differs for each request, so that asking for the same line again scrolls again.
    pub(super) id: u32,
}

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) listing: Arc<Listing>,
    pub(super) file_index: usize,
    pub(super) marks: Marks,
}

#[component]
pub(super) fn SourceFile(Props { listing, file_index, marks }: &Props) -> Html {
    use_effect_with((*file_index, marks.scroll_request), |_| {
        scroll_to_revealed_line();
    });

    let Some(file) = listing.files.get(*file_index) else { return Html::default() };
    let row = |(number, text): (u32, &str)| source_line(number, text, file.offset, marks);

    html! {
        <div
            key={file.name.clone()}
            class="listing"
            translate="no"
            tabindex="0"
            role="group"
            aria-label="Source"
        >
            { for (1..).zip(file.text.lines()).map(row) }
        </div>
    }
}

/// Renders line `number` of a file that starts `file_offset` lines into the listing.
fn source_line(number: u32, text: &str, file_offset: u32, marks: &Marks) -> Html {
    let line = file_offset.saturating_add(number);
    let annotation = marks.annotation.as_ref().filter(|annotation| annotation.line == line);
    let has_run = marks.lines_that_ran.contains(&line);
    let mark = if annotation.is_some() { Some("wrong") } else { has_run.then_some("ran") };
    let is_revealed = marks.scroll_request.is_some_and(|request| request.line == line);
    let (code, comment) = text.split_at(comment_start(text));

    html! {
        <div
            data-line={number.to_string()}
            data-mark={mark}
            data-revealed={is_revealed.then_some("")}
        >
            if code.starts_with("func ") { <b>{ code }</b> } else { { code } }
            if !comment.is_empty() { <span>{ comment }</span> }
            if let Some(annotation) = annotation {
                <p translate="yes">{ formatted_text(&annotation.message) }</p>
            }
        </div>
    }
}

/// Scrolls an offscreen line to a third of the way down the listing. This avoids `scrollIntoView`,
/// which would also move the whole page on a phone.
fn scroll_to_revealed_line() -> Option<()> {
    let row = dom::find_html(".listing > [data-revealed]")?;
    let listing = row.parent_element()?;
    let row_top = row.offset_top() - listing.scroll_top();
    let visible_height = listing.client_height();

    if row_top < 0 || row_top + row.offset_height() > visible_height {
        listing.set_scroll_top(row.offset_top() - visible_height / 3);
    }
    Some(())
}

/// The byte index where a line of Go starts its `//` comment, or the line's length if it has none.
fn comment_start(line: &str) -> usize {
    let mut open_quote = None;
    let mut is_escaped = false;
    for (index, character) in line.char_indices() {
        if is_escaped {
            is_escaped = false;
            continue;
        }

        match (open_quote, character) {
            (None, '/') if line[index..].starts_with("//") => return index,
            (None, '"' | '\'' | '`') => open_quote = Some(character),
            // Raw strings, which use backticks, have no escapes.
            (Some('"' | '\''), '\\') => is_escaped = true,
            (Some(quote), _) if quote == character => open_quote = None,
            _ => {}
        }
    }
    line.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slashes_inside_a_string_do_not_start_a_comment() {
        let comment = |line: &'static str| &line[comment_start(line)..];

        assert_eq!(comment("a := b / c // half"), "// half");
        assert_eq!(comment(r#"log("http://a \" //", '"') // ü"#), "// ü");
        assert_eq!(comment("s := `\\` + `//`"), "");
    }
}
