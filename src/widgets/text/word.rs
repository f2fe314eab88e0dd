//! A word with its explanation: one line that opens beside the word.
//!
//! The line is a popover of the browser, so that it lies over everything, and Escape and a click elsewhere close it.

use kvorum_render::format::glossary::{Entry, GLOSSARY, entry_of, words_in};
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement, MouseEvent};
use yew::TargetCast;
use yew::prelude::{Callback, Html, component, html};

use crate::browser::page;
use crate::widgets::text::marked_text::text_with_marks;

/// The word, which opens its line. A word that the glossary does not have stays as it is.
pub(crate) fn word(text: &str, of: &str) -> Html {
    entry_of(of).map_or_else(|| html! { { text.to_string() } }, |entry| button(text, entry))
}

fn button(text: &str, entry: &'static Entry) -> Html {
    let onclick = Callback::from(|event: MouseEvent| {
        let target = event.target_dyn_into::<Element>();
        let line = target.as_ref().and_then(|target| target.get_attribute("popovertarget"));
        if let (Some(target), Some(line)) = (target, line) {
            place(&target, &line);
        }
    });
    html! {
        <button type="button" class="word" popovertarget={id(entry)} {onclick}>{ text.to_string() }</button>
    }
}

fn id(entry: &Entry) -> String {
    format!("word-{}", entry.word.replace(' ', "-"))
}

/// Puts the line below the word, inside of the window.
fn place(word: &Element, line: &str) {
    const WIDTH: f64 = 320.0;
    let Some(line) =
        page::find(&format!("#{line}")).and_then(|line| line.dyn_into::<HtmlElement>().ok())
    else {
        return;
    };
    let (at, width) = (word.get_bounding_client_rect(), page::width());
    let left = at.left().min(width - WIDTH - 8.0).max(8.0);
    for (name, value) in [("left", left), ("top", at.bottom() + 6.0)] {
        // The browser accepts every length.
        let _ = line.style().set_property(name, &format!("{value}px"));
    }
}

/// A single name. If it has a word in it, all of it opens the line.
pub(crate) fn name_with_word(name: &str) -> Html {
    let found = words_in(name).into_iter().next();
    found.map_or_else(|| html! { { name.to_string() } }, |(_, entry)| button(name, entry))
}

/// A sentence whose words can be asked about.
pub(crate) fn text_with_words(text: &str) -> Html {
    text_with_new_words(text, &mut Vec::new())
}

/// Marks the words of one of several sentences. A word that an earlier sentence explains is in `known` and stays as it
/// is.
pub(crate) fn text_with_new_words(text: &str, known: &mut Vec<&'static str>) -> Html {
    let (mut shown, mut done) = (Vec::new(), 0);
    for (range, entry) in words_in(text) {
        // Text between two marks is code, whose words are not explained.
        let is_code = text[..range.start].matches('`').count() % 2 == 1;
        if range.start < done || is_code || known.contains(&entry.word) {
            continue;
        }
        known.push(entry.word);
        shown.push(text_with_marks(&text[done..range.start], &[]));
        shown.push(button(&text[range.clone()], entry));
        done = range.end;
    }
    shown.push(text_with_marks(&text[done..], &[]));
    shown.into_iter().collect()
}

/// The id of the whole glossary, for a button that opens it.
pub(crate) const GLOSSARY_ID: &str = "glossary";

/// All lines, and the glossary, closed. They stand once on the page, and are rendered once.
#[component]
pub(crate) fn WordLines() -> Html {
    let line = |entry: &Entry| {
        html! { <p key={entry.word} id={id(entry)} class="word-line" popover="auto"><b>{ entry.word }</b>{ ": " }{ entry.line }</p> }
    };
    let row = |entry: &Entry| {
        html! { <div key={entry.word}><dt>{ entry.word }</dt><dd>{ entry.line }</dd></div> }
    };
    html! {
        <div class="word-lines">
            { for GLOSSARY.iter().map(line) }
            <div id={GLOSSARY_ID} class="guide-popover" popover="auto" role="region" aria-label="Words" tabindex="0">
                <p><b>{ "Words" }</b></p>
                <dl class="glossary">{ for GLOSSARY.iter().map(row) }</dl>
            </div>
        </div>
    }
}
