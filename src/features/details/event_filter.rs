//! The event log's filter, which hides whole topics and can add the minor events.

use kvorum_playground::LogLine;
use kvorum_playground::view::Topic;
use yew::{Callback, Html, UseStateHandle, html};

use crate::ui::widgets::choices::{checkbox, switch};
use crate::ui::widgets::events::{callback, toggle};

const TOPICS: [(Topic, &str); 7] = [
    (Topic::Election, "Elections"),
    (Topic::Replication, "Replication"),
    (Topic::Commit, "Commits"),
    (Topic::Membership, "Members"),
    (Topic::Fault, "Faults"),
    (Topic::Client, "Clients"),
    (Topic::Program, "Program"),
];

#[derive(Clone, Default)]
pub(super) struct Filter {
    hidden_topics: Vec<Topic>,
    has_minor_events: bool,
}

impl Filter {
    pub(super) fn includes(&self, line: &LogLine<'_>) -> bool {
        (self.has_minor_events || !line.is_detail()) && !self.hidden_topics.contains(&line.topic())
    }
}

/// The button that shows and hides the options. It counts the ones that the user has changed, so
/// that they can tell why events are missing.
pub(super) fn filter_button(filter: &Filter, is_open: &UseStateHandle<bool>) -> Html {
    let label = match filter.hidden_topics.len() + usize::from(filter.has_minor_events) {
        0 => "Filter".to_string(),
        changes => format!("Filter ({changes})"),
    };

    html! {
        <button
            type="button"
            class="button compact"
            aria-expanded={is_open.to_string()}
            onclick={toggle(is_open)}
        >
            { label }
        </button>
    }
}

/// A checkbox for each topic, and the switch for minor events.
pub(super) fn filter_options(filter: &UseStateHandle<Filter>, has_program_output: bool) -> Html {
    // *Program* appears only once a program has logged something.
    let offers_program = has_program_output || filter.hidden_topics.contains(&Topic::Program);
    let topics = TOPICS.iter().filter(|(topic, _)| *topic != Topic::Program || offers_program);
    let checkboxes = topics.map(|&(topic, label)| {
        let is_shown = !filter.hidden_topics.contains(&topic);
        checkbox(label.into(), is_shown, &topic_callback(filter, topic))
    });

    let on_minor_events = callback(filter.clone(), |filter, has_minor_events| {
        filter.set(Filter { has_minor_events, ..(**filter).clone() });
    });

    html! {
        <fieldset class="event-filter">
            <legend class="hidden">{ "Show" }</legend>
            { for checkboxes }
            { switch("Minor events".into(), filter.has_minor_events, &on_minor_events) }
        </fieldset>
    }
}

/// A callback that shows or hides the events about `topic`.
fn topic_callback(filter: &UseStateHandle<Filter>, topic: Topic) -> Callback<bool> {
    callback(filter.clone(), move |filter, is_shown: bool| {
        let mut changed = (**filter).clone();
        changed.hidden_topics.retain(|hidden| *hidden != topic);
        if !is_shown {
            changed.hidden_topics.push(topic);
        }
        filter.set(changed);
    })
}
