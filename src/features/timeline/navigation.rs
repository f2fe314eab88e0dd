//! The timeline's tools, which jump to the previous or next event of some kind, and zoom.

use kvorum_playground::{Input, Landmark};
use yew::{Callback, Event, Html, MouseEvent, Properties, component, html};

use crate::model::layout::timeline::TimelineMessage;
use crate::ui::session::Session;
use crate::ui::widgets::events::selected_index;
use crate::ui::widgets::icons::{self, icon};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    /// The kind of event that the buttons jump to.
    pub(crate) landmark: Landmark,
    /// Whether the timeline shows only part of the run.
    pub(crate) is_zoomed: bool,
}

#[component]
pub(crate) fn Navigation(props: &Props) -> Html {
    let session = &props.session;
    let landmark = props.landmark;

    let previous = Tool {
        icon: icons::PREVIOUS_MARK,
        label: format!("Previous {landmark}"),
        title: format!("Jump to the previous {landmark} ([)"),
        onclick: Some(session.on_click(Input::Previous(landmark))),
    };
    let next = Tool {
        icon: icons::NEXT_MARK,
        label: format!("Next {landmark}"),
        title: format!("Jump to the next {landmark} (])"),
        onclick: Some(session.on_click(Input::Next(landmark))),
    };
    let zoom_out = Tool {
        icon: icons::ZOOM_OUT,
        label: "Zoom out".to_string(),
        title: "Zoom out (Shift+z)".to_string(),
        onclick: props.is_zoomed.then(|| session.on_click(TimelineMessage::ZoomOut)),
    };
    let zoom_in = Tool {
        icon: icons::ZOOM_IN,
        label: "Zoom in".to_string(),
        title: "Zoom in on this point (z)".to_string(),
        onclick: Some(session.on_click(TimelineMessage::ZoomIn)),
    };

    html! {
        <div class="landmarks">
            <span class="quiet" aria-hidden="true">{ "Jump to" }</span>
            { previous.render() }
            { landmark_select(session, landmark) }
            { next.render() }
            { zoom_out.render() }
            { zoom_in.render() }
        </div>
    }
}

/// A button that shows only an icon.
struct Tool {
    icon: &'static str,
    label: String,
    title: String,
    /// `None` disables the button.
    onclick: Option<Callback<MouseEvent>>,
}

impl Tool {
    fn render(self) -> Html {
        html! {
            <button
                type="button"
                class="button text compact square"
                aria-label={self.label}
                title={self.title}
                disabled={self.onclick.is_none()}
                onclick={self.onclick}
            >
                { icon(self.icon) }
            </button>
        }
    }
}

/// The menu for choosing the kind of event to jump to.
fn landmark_select(session: &Session, current: Landmark) -> Html {
    let onchange = session.sender().reform(|event: Event| {
        let landmark = Landmark::ALL.get(selected_index(event)).copied();
        TimelineMessage::Landmark(landmark.unwrap_or(Landmark::Election))
    });
    let option = |landmark: &Landmark| {
        // Browsers ignore `selected` on an option that the user has touched, so the key makes the
        // selected option a new element.
        let selected = *landmark == current;
        html! {
            <option key={format!("{landmark} {selected}")} {selected}>
                { landmark.to_string() }
            </option>
        }
    };

    html! {
        <select class="compact" aria-label="What to jump to" {onchange}>
            { for Landmark::ALL.iter().map(option) }
        </select>
    }
}
