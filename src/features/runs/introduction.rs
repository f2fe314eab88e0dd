//! The part of the *Share* dialog that sets a shared run's title, note, and starting point.

use kvorum_playground::{Input, Introduction, LinkStart};
use kvorum_script::recording::LIMITS;
use web_sys::InputEvent;
use yew::{Callback, Html, Properties, component, html, use_state};

use crate::ui::session::Session;
use crate::ui::widgets::choices::{Segments, segment};
use crate::ui::widgets::events::field_value;
use crate::ui::widgets::text::marked_text::problem_alert;

const START_CHOICES: [(LinkStart, &str); 3] = [
    (LinkStart::Shared, "At this moment"),
    (LinkStart::Beginning, "At the beginning"),
    (LinkStart::LastAction, "Before your last action"),
];

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) session: Session,
    pub(super) start: LinkStart,
    /// Called with the starting point after any field changes, so that the link can be rebuilt.
    pub(super) on_change: Callback<LinkStart>,
}

#[component]
pub(super) fn IntroductionFields(props: &Props) -> Html {
    let Props { session, start, on_change } = props;

    // The fields keep the text as typed, because the run strips blank lines and outer spaces.
    let title = use_state(|| session.playground().introduction().title().to_string());
    let note = use_state(|| session.playground().introduction().note().to_string());
    let problem = use_state(|| None::<String>);
    // This is decided only once, so that the section stays open if the user clears its fields.
    let is_open = use_state(|| !session.playground().introduction().is_empty());

    let set_introduction = {
        let session = session.clone();
        let start = *start;
        let on_change = on_change.clone();
        let problem = problem.setter();
        move |title: &str, note: &str| {
            let result = session.apply(Input::Introduce(Introduction::new(title, note)));
            problem.set(result.err());
            on_change.emit(start);
        }
    };
    let on_title = {
        let set_introduction = set_introduction.clone();
        let title = title.setter();
        let note = (*note).clone();
        Callback::from(move |event: InputEvent| {
            let new_title = field_value(event);
            set_introduction(&new_title, &note);
            title.set(new_title);
        })
    };
    let on_note = {
        let title = (*title).clone();
        let note = note.setter();
        Callback::from(move |event: InputEvent| {
            let new_note = field_value(event);
            set_introduction(&title, &new_note);
            note.set(new_note);
        })
    };

    html! {
        <details class="introduction" open={*is_open}>
            <summary>{ "Title, note, and starting point" }</summary>
            <div class="stack">
                { title_field(&title, on_title) }
                { note_field(&note, on_note) }
                { problem_alert(problem.as_deref()) }
                { start_choices(props) }
            </div>
        </details>
    }
}

fn title_field(title: &str, oninput: Callback<InputEvent>) -> Html {
    let maxlength = LIMITS.title.to_string();
    html! {
        <label class="field">
            <span>{ "Title" }</span>
            <input type="text" {maxlength} value={title.to_string()} {oninput} />
        </label>
    }
}

fn note_field(note: &str, oninput: Callback<InputEvent>) -> Html {
    let maxlength = LIMITS.note.to_string();
    html! {
        <label class="field">
            <span>{ "Note (what to look for)" }</span>
            <textarea rows="3" {maxlength} value={note.to_string()} {oninput} />
        </label>
    }
}

/// Renders the choice of where playback starts for someone who opens the link.
fn start_choices(Props { session, start, on_change }: &Props) -> Html {
    let has_last_action = session.playground().before_last_action().is_some();

    let mut choices = Vec::new();
    for (choice, label) in START_CHOICES {
        let is_available = choice != LinkStart::LastAction || has_last_action;
        let is_selected = choice == *start;

        // The selection may be remembered from another run, so show it even if it doesn't apply.
        if is_available || is_selected {
            let on_select = on_change.reform(move |_| choice);
            choices.push(segment("link-start", label, is_selected, on_select));
        }
    }

    html! { <Segments legend="Start playback">{ for choices }</Segments> }
}
