//! One file of a Go module's source, read-only, with its marked lines.

use std::sync::Arc;

use kvorum_sim::program::module::Listing;
use yew::{Html, Properties, component, html, use_effect_with};

use crate::browser::dom;
use crate::ui::widgets::text::marked_text::text_with_marks;

/// Lines of a [`Listing`], which count through all its files.
#[derive(Clone, Default, PartialEq)]
pub(super) struct Marks {
    /// The line of the wrong step, and its sentence.
    pub(super) wrong: Option<(u32, String)>,
    pub(super) ran: Vec<u32>,
    /// The line to scroll to, and a number that differs for each request.
    pub(super) revealed: Option<(u32, u32)>,
}

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) listing: Arc<Listing>,
    /// The index of the file.
    pub(super) file: usize,
    pub(super) marks: Marks,
}

#[component]
pub(super) fn SourceFile(Props { listing, file, marks }: &Props) -> Html {
    use_effect_with((*file, marks.revealed), |_| {
        scroll_to_revealed();
    });
    let Some(file) = listing.files.get(*file) else { return Html::default() };
    let row = |(number, text): (u32, &str)| {
        let line = file.offset.saturating_add(number);
        let words = marks.wrong.as_ref().filter(|wrong| wrong.0 == line).map(|wrong| &wrong.1);
        let mark = words.map(|_| "wrong").or(marks.ran.contains(&line).then_some("ran"));
        let is_revealed = marks.revealed.is_some_and(|revealed| revealed.0 == line);
        let (code, comment) = text.split_at(comment_start(text));
        html! {
            <div
                data-line={number.to_string()}
                data-mark={mark}
                data-revealed={is_revealed.then_some("")}
            >
                if code.starts_with("func ") { <b>{ code }</b> } else { { code } }
                if !comment.is_empty() { <span>{ comment }</span> }
                if let Some(words) = words { <p translate="yes">{ text_with_marks(words) }</p> }
            </div>
        }
    };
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

/// Scrolls only the listing: on a phone, the page must stay where it is.
fn scroll_to_revealed() -> Option<()> {
    let row = dom::find_html(".listing > [data-revealed]")?;
    let listing = row.parent_element()?;
    let (top, height) = (row.offset_top() - listing.scroll_top(), listing.client_height());
    if top < 0 || top + row.offset_height() > height {
        listing.set_scroll_top(row.offset_top() - height / 3);
    }
    Some(())
}

/// Where a line's `//` comment begins; its length if it has none.
fn comment_start(line: &str) -> usize {
    let (mut quote, mut is_escaped) = (None, false);
    for (place, letter) in line.char_indices() {
        match (quote, letter) {
            _ if std::mem::take(&mut is_escaped) => {}
            (None, '/') if line[place..].starts_with("//") => return place,
            (None, '"' | '\'' | '`') => quote = Some(letter),
            (Some('"' | '\''), '\\') => is_escaped = true,
            (Some(open), _) if open == letter => quote = None,
            _ => {}
        }
    }
    line.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slashes_in_a_string_begin_no_comment() {
        let comment = |line: &'static str| &line[comment_start(line)..];
        assert_eq!(comment("a := b / c // half"), "// half");
        assert_eq!(comment(r#"log("http://a \" //", '"') // ü"#), "// ü");
        assert_eq!(comment("s := `\\` + `//`"), "");
    }
}
