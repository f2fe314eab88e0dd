//! Glossary terms: a click on a term opens its definition beside it.
//!
//! The definition is a native popover, so that it lies above everything, and Escape or a click
//! elsewhere closes it.

use std::ops::Range;

use kvorum_render::format::decimals::Fixed;
use kvorum_render::format::glossary::{Entry, all_entries, words_in};
use web_sys::{Element, MouseEvent};
use yew::{Callback, Html, TargetCast, component, html, use_memo};

use crate::browser::{dom, viewport};
use crate::ui::widgets::popup::{guard_dimmed_page, popover_head};
use crate::ui::widgets::text::citation::with_section_signs;
use crate::ui::widgets::text::marked_text::text_with_marks;

/// Renders `text` as a button that opens the definition of `word`, which must be spelled as in the
/// glossary. This doesn't look the word up, so that the definitions stay out of the first download.
pub(crate) fn glossary_term(text: &str, word: &str) -> Html {
    let onclick = Callback::from(|event: MouseEvent| {
        let target = event.target_dyn_into::<Element>();
        let line = target.as_ref().and_then(|target| target.get_attribute("popovertarget"));
        if let (Some(target), Some(line)) = (target, line) {
            place(&target, &line);
        }
    });
    html! {
        <button type="button" class="word" popovertarget={id(word)} {onclick}>
            { text.to_string() }
        </button>
    }
}

fn id(word: &str) -> String {
    format!("word-{}", word.replace(' ', "-"))
}

/// Places the definition next to the term, on whichever side has more room.
fn place(word: &Element, line: &str) {
    const WIDTH: f64 = 320.0;
    let Some(line) = dom::find_html(&format!("#{line}")) else {
        return;
    };
    let (at, width) = (word.get_bounding_client_rect(), viewport::width());
    let left = at.left().min(width - WIDTH - 8.0).max(8.0);
    let height = dom::window().and_then(|window| window.inner_height().ok()?.as_f64());
    let is_above = height.is_some_and(|height| at.top() > height - at.bottom());
    let (top, shift) =
        if is_above { (at.top() - 6.0, "0 -100%") } else { (at.bottom() + 6.0, "0") };
    let pixels = |value| format!("{}px", Fixed(value));
    for (name, value) in [("left", pixels(left)), ("top", pixels(top)), ("translate", shift.into())]
    {
        // The browser accepts every length.
        let _ = line.style().set_property(name, &value);
    }
}

/// Renders a name. If it contains a glossary term, the whole name opens that term's definition.
pub(crate) fn name_with_word(name: &str) -> Html {
    let found = words_in(name).into_iter().next();
    found.map_or_else(
        || html! { { name.to_string() } },
        |(_, entry)| glossary_term(name, entry.word),
    )
}

/// Renders a sentence whose glossary terms open their definitions.
pub(crate) fn text_with_words(text: &str) -> Html {
    text_with_new_words(text, &mut Vec::new())
}

/// Like [`text_with_words`], for one of several sentences. Terms that an earlier sentence has
/// linked are in `known`, and stay plain text.
#[inline(never)]
pub(crate) fn text_with_new_words(text: &str, known: &mut Vec<&'static str>) -> Html {
    let text = &with_section_signs(text);
    let (mut shown, mut done) = (Vec::new(), 0);
    for (range, entry) in words_in(text) {
        // Terms inside backticks are code, and are not linked.
        let is_code = text[..range.start].matches('`').count() % 2 == 1;
        if range.start < done || is_code || known.contains(&entry.word) {
            continue;
        }
        known.push(entry.word);

        // A term is a button, and browsers may break the line on either side of a button.
        let unbroken = with_punctuation(text, &range);
        shown.push(text_with_marks(&text[done..unbroken.start]));
        shown.push(html! {
            <span class="word-group">
                { &text[unbroken.start..range.start] }
                { glossary_term(&text[range.clone()], entry.word) }
                { &text[range.end..unbroken.end] }
            </span>
        });
        done = unbroken.end;
    }
    shown.push(text_with_marks(&text[done..]));
    shown.into_iter().collect()
}

/// Extends a word's range over the punctuation and the possessive ending that belong on its line.
fn with_punctuation(text: &str, word: &Range<usize>) -> Range<usize> {
    // No character may be in both lists, or the ranges of two neighboring words could overlap.
    const OPENING: &str = "([“‘";
    const CLOSING: &str = ")]”’'\".,:;?!…-";

    let before = text[..word.start].trim_end_matches(|character| OPENING.contains(character));

    let after = &text[word.end..];
    let after = after.strip_prefix("'s").or_else(|| after.strip_prefix("’s")).unwrap_or(after);
    let after = after.trim_start_matches(|character| CLOSING.contains(character));

    before.len()..text.len() - after.len()
}

/// The id of the whole glossary, for a button that opens it.
pub(crate) const GLOSSARY_ID: &str = "glossary";

/// The popovers of all definitions and of the whole glossary, closed. The page renders them once.
#[component]
pub(crate) fn GlossaryPopovers() -> Html {
    let _listeners = use_memo((), |()| guard_dimmed_page());

    let line = |entry: &Entry| {
        html! {
            <p key={entry.word} id={id(entry.word)} class="popup word-line" popover="auto">
                <b>{ entry.word }</b>
                { ": " }
                { entry.line }
            </p>
        }
    };
    let row = |entry: &Entry| {
        html! { <div key={entry.word}><dt>{ entry.word }</dt><dd>{ entry.line }</dd></div> }
    };
    html! {
        <div class="word-lines">
            { for all_entries().map(line) }
            <div
                id={GLOSSARY_ID}
                class="popup guide-popover"
                popover="auto"
                role="region"
                aria-label="Glossary"
                tabindex="0"
            >
                { popover_head("Glossary", GLOSSARY_ID) }
                <dl class="glossary lined-list">{ for all_entries().map(row) }</dl>
            </div>
        </div>
    }
}

#[cfg(test)]
mod tests {
    use super::with_punctuation;

    #[test]
    fn punctuation_stays_on_the_line_of_its_word() {
        for (text, expected) in [
            ("the leader's log", "leader's"),
            ("It's the leader’s.", "leader’s."),
            ("one node (“leader”), and", "(“leader”),"),
            ("a leader sends", "leader"),
            ("leader:`code`", "leader:"),
        ] {
            let start = text.find("leader").unwrap();
            let word = start..start + "leader".len();
            assert_eq!(&text[with_punctuation(text, &word)], expected);
        }
    }
}
