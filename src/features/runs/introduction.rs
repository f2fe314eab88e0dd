//! The form for the title and the note of a shared run, and for the instant at which it starts.

use kvorum_playground::{Input, Introduction, LinkStart};
use kvorum_script::recording::LIMITS;
use web_sys::InputEvent;
use yew::{Callback, Html, Properties, component, html, use_state};

use crate::ui::session::Session;
use crate::ui::widgets::choices::{Segments, segment};
use crate::ui::widgets::events::field_value;
use crate::ui::widgets::text::marked_text::problem_alert;

const STARTS: [(LinkStart, &str); 3] = [
    (LinkStart::Shared, "At this moment"),
    (LinkStart::Beginning, "At the beginning"),
    (LinkStart::LastAction, "Before your last action"),
];

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) session: Session,
    pub(super) start: LinkStart,
    /// Called with the chosen start whenever the link changes.
    pub(super) on_change: Callback<LinkStart>,
}

#[component]
pub(super) fn IntroductionFields(props: &Props) -> Html {
    let Props { session, start, on_change } = props;
    // The texts as typed. The run stores them without empty lines and outer spaces.
    let title = use_state(|| session.playground().introduction().title().to_string());
    let note = use_state(|| session.playground().introduction().note().to_string());
    let problem = use_state(|| None::<String>);
    let introduce = {
        let (session, start, on_change) = (session.clone(), *start, on_change.clone());
        let problem = problem.setter();
        move |title: &str, note: &str| {
            let introduction = Introduction::new(title, note);
            problem.set(session.apply(Input::Introduce(introduction)).err());
            on_change.emit(start);
        }
    };
    let on_title = {
        let (introduce, title, note) = (introduce.clone(), title.setter(), (*note).clone());
        Callback::from(move |event: InputEvent| {
            let text = field_value(event);
            introduce(&text, &note);
            title.set(text);
        })
    };
    let on_note = {
        let (title, note) = ((*title).clone(), note.setter());
        Callback::from(move |event: InputEvent| {
            let text = field_value(event);
            introduce(&title, &text);
            note.set(text);
        })
    };
    // Decided once, so that the section stays open when its fields are emptied.
    let is_open = use_state(|| !session.playground().introduction().is_empty());
    html! {
        <details class="introduction" open={*is_open}>
            <summary>{ "Title, note, and starting point" }</summary>
            <div class="stack">
                <label class="field">
                    <span>{ "Title" }</span>
                    <input
                        type="text"
                        maxlength={LIMITS.title.to_string()}
                        value={(*title).clone()}
                        oninput={on_title}
                    />
                </label>
                <label class="field">
                    <span>{ "Note (what to look for)" }</span>
                    <textarea
                        rows="3"
                        maxlength={LIMITS.note.to_string()}
                        value={(*note).clone()}
                        oninput={on_note}
                    />
                </label>
                { problem_alert(problem.as_deref()) }
                { start_choices(props) }
            </div>
        </details>
    }
}

fn start_choices(Props { session, start, on_change }: &Props) -> Html {
    let has_last_action = session.playground().before_last_action().is_some();

    let mut choices = Vec::new();
    for (value, label) in STARTS {
        // An earlier choice is remembered, so it has to be shown even if this run has no action.
        if value != LinkStart::LastAction || has_last_action || value == *start {
            choices.push(segment(
                "link-start",
                label,
                value == *start,
                on_change.reform(move |_| value),
            ));
        }
    }

    html! { <Segments legend="Start playback">{ for choices }</Segments> }
}
