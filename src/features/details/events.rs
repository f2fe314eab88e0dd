//! The *Events* tab, which describes each event in a sentence, newest first. Clicking an event's
//! time goes to that moment.
//!
//! The list is a single tab stop, and the arrow keys move between its events.
//!
//! Only the newest events are rendered. During playback, that's just as many as fit, unless the
//! user is reading the list. The app updates the list only a few times a second, so a fast run
//! costs no more than a slow one.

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
    let list = use_node_ref();
    let list_size = use_state_eq(|| (0, 0));
    let is_reading = use_state_eq(|| false);
    use_size(&list, list_size.setter());
    let slots = use_mut_ref(Slots::default);

    let update_reading = callback((list.clone(), is_reading.setter()), |(list, is_reading), ()| {
        is_reading.set(list.cast::<Element>().is_some_and(|list| is_scrolled_or_focused(&list)))
    });

    // During playback, skip the rows that are out of sight, unless the user may want to see them.
    let shown = props.session.shown();
    let needs_all_rows = !shown.is_playing() || *is_reading || !search.is_empty();
    let (_, list_height) = *list_size;
    let max_rows = if needs_all_rows { MAX_ROWS } else { rows_to_fill(list_height) };

    let lines = shown.lines(0).rev().filter(|line| filter.includes(line));
    let matches = lines.map(LogLine::sentence).filter(|event| matches_search(event, &search));
    let events: Vec<Sentence> = matches.take(max_rows).collect();

    let ids: Vec<_> = events.iter().map(|event| event.id).collect();
    let keys = slots.borrow_mut().assign(&ids);
    let rows = events.iter().zip(keys).map(|(event, key)| row(&props.session, key, event, &search));
    let has_program_output = shown.lines(0).any(|line| line.topic() == Topic::Program);

    html! {
        <div class="events">
            <div class="event-search">
                { search_field(&search, events.len()) }
                { filter_button(&filter, &is_filter_open) }
            </div>
            if *is_filter_open {
                { filter_options(&filter, has_program_output) }
            } else {
                <div hidden=true />
            }
            // The list isn't a live region, because the announcer reads out the important events.
            <div
                class="event-list"
                ref={list}
                role="log"
                aria-live="off"
                aria-label="Events, newest first"
                tabindex="0"
                onkeydown={on_list_keydown}
                onscroll={update_reading.reform(|_| ())}
                onfocusin={update_reading.reform(|_| ())}
                onfocusout={update_reading.reform(|_| ())}
                title="Use the arrow keys to select an event and Enter to jump to it"
            >
                if events.is_empty() {
                    <p class="quiet">
                        { empty_list_text(shown.lines(0).next().is_some(), &search) }
                    </p>
                } else {
                    <ol role="list">{ for rows }</ol>
                }
            </div>
        </div>
    }
}

/// How many rows it takes to fill a list that's `height` pixels tall, with two to spare.
fn rows_to_fill(height: i32) -> usize {
    let whole_rows = usize::try_from(height).unwrap_or_default() / MIN_ROW_HEIGHT;
    (whole_rows + 2).min(MAX_ROWS)
}

fn matches_search(event: &Sentence, search: &str) -> bool {
    search.is_empty() || !find_matches(&event.text, search).is_empty()
}

/// Explains why the list is empty. It says “recent” because older events are never listed.
fn empty_list_text(has_events: bool, search: &str) -> &'static str {
    if !has_events {
        "Nothing has happened yet."
    } else if search.is_empty() {
        "No recent events match the selected topics."
    } else {
        "No recent events match your search."
    }
}

/// The search box, followed by the number of matches while it has text.
fn search_field(search: &UseStateHandle<String>, match_count: usize) -> Html {
    let on_search =
        set_state(search).reform(|event| field_value(event).trim().to_ascii_lowercase());
    let status = if search.is_empty() { None } else { Some(match_count_text(match_count)) };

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
            <span class="quiet" role="status">{ status }</span>
        </>
    }
}

fn is_scrolled_or_focused(list: &Element) -> bool {
    list.scroll_top() > 0 || list.matches(":focus-within").unwrap_or(false)
}

/// Says "at least" for a full list, because the search stops after `MAX_ROWS` matches.
fn match_count_text(count: usize) -> String {
    let prefix = if count == MAX_ROWS { "at least " } else { "" };
    format!("{prefix}{count} found")
}

/// One event, with a button that goes to its time. Matches for `search` are highlighted.
fn row(session: &Session, key: usize, event: &Sentence, search: &str) -> Html {
    let at = event.at;
    let onclick = callback(session.clone(), move |session, _| {
        // Seeking replaces the rows, so move the focus to the list, which stays.
        focus::set(".event-list");
        session.send(Input::Seek(at));
    });

    let label = format!("Go to {at}");
    let text = abridged(&event.text);
    let matches = if search.is_empty() { Vec::new() } else { find_matches(&text, search) };

    html! {
        <li
            {key}
            class="event"
            data-topic={event.topic.name()}
            data-detail={event.detail.then_some("true")}
        >
            <button
                type="button"
                class="button text compact event-at"
                tabindex="-1"
                aria-label={label.clone()}
                title={label}
                {onclick}
            >
                { at.to_string() }
            </button>
            <span class="event-text">{ text_with_matches(&text, &matches) }</span>
        </li>
    }
}

/// Moves the focus between the rows' time buttons with the arrow keys, Home, and End.
fn on_list_keydown(event: KeyboardEvent) {
    let target = event.target_dyn_into::<Element>();
    let row = target.as_ref().and_then(|target| target.closest("li").ok().flatten());
    let list = target.as_ref().and_then(|target| target.closest(".event-list").ok().flatten());
    let first_row = || list.as_ref()?.query_selector("li").ok().flatten();
    let last_row = || list.as_ref()?.query_selector("li:last-child").ok().flatten();

    let next_row = match (event.key().as_str(), &row) {
        ("ArrowDown", Some(row)) => row.next_element_sibling(),
        ("ArrowUp", Some(row)) => row.previous_element_sibling(),
        ("ArrowDown", None) | ("Home", _) => first_row(),
        ("End", _) => last_row(),
        _ => return,
    };

    event.prevent_default();
    event.stop_propagation();
    let button = next_row.and_then(|row| row.query_selector("button").ok().flatten());
    if let Some(button) = button.and_then(|button| button.dyn_into::<HtmlElement>().ok()) {
        // If the row has just been removed, the focus stays where it is.
        let _ = button.focus();
    }
}
