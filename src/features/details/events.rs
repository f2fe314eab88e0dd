//! The event log: one plain sentence for each event, the newest first. A click on its time goes to
//! that instant.
//!
//! The list is a single tab stop. Inside it, the arrow keys move between events.
//!
//! The page holds only the newest events. While time passes it holds only as many as can be seen,
//! unless the user scrolls or has the focus in the list. The app updates the list a few times a
//! second, so that a fast run costs no more than a slow one.

use kvorum_playground::view::{Sentence, Topic};
use kvorum_playground::{Input, LogLine};
use kvorum_render::format::sentences::{abridged, find_matches};
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement, KeyboardEvent};
use yew::{
    Html, TargetCast, UseStateHandle, component, html, use_mut_ref, use_node_ref, use_state,
    use_state_eq,
};

use crate::browser::focus;
use crate::features::details::LogProps;
use crate::features::details::event_filter::{Filter, filter_button, filter_options};
use crate::features::details::slots::Slots;
use crate::ui::session::Session;
use crate::ui::widgets::events::{callback, field_value, set_state};
use crate::ui::widgets::size::use_size;
use crate::ui::widgets::text::marked_text::text_with_matches;

const MAX_ROWS: usize = 160;

/// The minimum height of a row, in pixels.
const MIN_ROW_HEIGHT: usize = 24;

#[component]
pub(crate) fn Events(props: &LogProps) -> Html {
    let filter = use_state(Filter::default);
    let is_filter_open = use_state(|| false);
    let search = use_state_eq(String::new);
    let says = |sentence: &Sentence| {
        search.is_empty() || !find_matches(&sentence.text, &search).is_empty()
    };

    let list = use_node_ref();
    let (height, is_read) = (use_state_eq(|| (0, 0)), use_state_eq(|| false));
    use_size(&list, height.setter());
    let on_read = callback((list.clone(), is_read.setter()), move |(list, is_read), ()| {
        is_read.set(list.cast::<Element>().is_some_and(|list| reads(&list)))
    });

    let playground = props.session.shown();
    let is_glanced_at = playground.is_playing() && !*is_read && search.is_empty();
    // No height is negative.
    let seen = usize::try_from(height.1).unwrap_or_default() / MIN_ROW_HEIGHT + 2;
    let shown = if is_glanced_at { seen.min(MAX_ROWS) } else { MAX_ROWS };
    let lines = playground.lines(0).rev().filter(|line| filter.includes(line));
    let newest: Vec<Sentence> = lines.map(LogLine::sentence).filter(says).take(shown).collect();

    let slots = use_mut_ref(Slots::default);
    let numbers: Vec<_> = newest.iter().map(|sentence| sentence.id).collect();
    let slots = slots.borrow_mut().of(&numbers);
    let has_program_output = playground.lines(0).any(|line| line.topic() == Topic::Program);
    let result = result_words(&search, newest.len());
    let rows = newest
        .iter()
        .zip(slots)
        .map(|(sentence, slot)| row(&props.session, (slot, sentence), &search));

    html! {
        <div class="events">
            <div class="event-search">
                { search_field(&search, result) }
                { filter_button(&filter, &is_filter_open) }
            </div>
            if *is_filter_open {
                { filter_options(&filter, has_program_output) }
            } else {
                <div hidden=true />
            }
            // The list is not a live region: the announcer reads out the important events.
            <div
                class="event-list"
                ref={list}
                role="log"
                aria-live="off"
                aria-label="Events, newest first"
                tabindex="0"
                onkeydown={walk}
                onscroll={on_read.reform(|_| ())}
                onfocusin={on_read.reform(|_| ())}
                onfocusout={on_read.reform(|_| ())}
                title="Use the arrow keys to select an event and Enter to jump to it"
            >
                if newest.is_empty() {
                    <p class="quiet">
                        { nothing_listed(playground.lines(0).next().is_some(), &search) }
                    </p>
                } else {
                    <ol role="list">{ for rows }</ol>
                }
            </div>
        </div>
    }
}

/// The text for an empty list. It says “latest” because older events are never listed.
fn nothing_listed(has_any: bool, search: &str) -> &'static str {
    match search {
        _ if !has_any => "Nothing has happened yet.",
        "" => "No recent events match the selected topics.",
        _ => "No recent events match your search.",
    }
}

fn search_field(search: &UseStateHandle<String>, result: Option<String>) -> Html {
    let on_search =
        set_state(search).reform(|event| field_value(event).trim().to_ascii_lowercase());
    html! {
        <>
            <input
                class="compact"
                type="search"
                id="event-search"
                aria-label="Search the events"
                placeholder="Search, e.g. “n3 votes”"
                oninput={on_search}
                autocomplete="off"
                autocapitalize="off"
                spellcheck="false"
                enterkeyhint="search"
            />
            <span class="quiet" role="status">{ result }</span>
        </>
    }
}

/// Whether the user has scrolled the list or has the focus in it.
fn reads(list: &Element) -> bool {
    list.scroll_top() > 0 || list.matches(":focus-within").unwrap_or(false)
}

/// The number of matches, or `None` without a search.
fn result_words(search: &str, count: usize) -> Option<String> {
    let prefix = if count == MAX_ROWS { "at least " } else { "" };
    (!search.is_empty()).then(|| format!("{prefix}{count} found"))
}

fn row(session: &Session, (slot, sentence): (usize, &Sentence), search: &str) -> Html {
    let (topic, at) = (sentence.topic.name(), sentence.at);
    let onclick = callback(session.clone(), move |session, _| {
        // Seeking replaces the rows, so move the focus to the list, which stays.
        focus::set(".event-list");
        session.send(Input::Seek(at));
    });
    let name = format!("Go to {at}");
    let text = abridged(&sentence.text);
    let marks = if search.is_empty() { Vec::new() } else { find_matches(&text, search) };
    html! {
        <li
            key={slot}
            class="event"
            data-topic={topic}
            data-detail={sentence.detail.then_some("true")}
        >
            <button
                type="button"
                class="button text compact event-at"
                tabindex="-1"
                aria-label={name.clone()}
                title={name}
                {onclick}
            >
                { at.to_string() }
            </button>
            <span class="event-text">{ text_with_matches(&text, &marks) }</span>
        </li>
    }
}

/// Moves the focus between the rows' time buttons with the arrow keys, Home and End.
fn walk(event: KeyboardEvent) {
    let target = event.target_dyn_into::<Element>();
    let row = target.as_ref().and_then(|target| target.closest("li").ok().flatten());
    let list = target.as_ref().and_then(|target| target.closest(".event-list").ok().flatten());
    let first = || list.as_ref()?.query_selector("li").ok().flatten();
    let last = || list.as_ref()?.query_selector("li:last-child").ok().flatten();
    let next = match (event.key().as_str(), &row) {
        ("ArrowDown", Some(row)) => row.next_element_sibling(),
        ("ArrowUp", Some(row)) => row.previous_element_sibling(),
        ("ArrowDown", None) | ("Home", _) => first(),
        ("End", _) => last(),
        _ => return,
    };
    event.prevent_default();
    event.stop_propagation();
    let time = next.and_then(|row| row.query_selector("button").ok().flatten());
    if let Some(time) = time.and_then(|time| time.dyn_into::<HtmlElement>().ok()) {
        // If the row has just been removed, the focus stays where it is.
        let _ = time.focus();
    }
}
