//! The buttons that jump along the timeline and zoom it, and the choice of its branch.

use kvorum_playground::view::BranchView;
use kvorum_playground::{Input, Landmark};
use kvorum_render::format::clock::clock_text;
use web_sys::HtmlSelectElement;
use yew::{Html, Properties, TargetCast, component, html};

use crate::features::timeline::state::TimelineMessage;
use crate::ui::session::Session;
use crate::ui::widgets::events::selected_index;
use crate::ui::widgets::icons::{self, icon};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    /// The kind of event that the buttons for previous and next jump to.
    pub(crate) landmark: Landmark,
    pub(crate) branches: Vec<BranchView>,
    /// Whether there is more than the strip shows.
    pub(crate) is_zoomed: bool,
}

#[component]
pub(crate) fn Navigation(props: &Props) -> Html {
    let go = |make: fn(Landmark) -> Input| props.session.on_click(make(props.landmark));
    let onchange = props.session.sender().reform(|event: yew::Event| {
        let landmark = Landmark::ALL.get(selected_index(event)).copied();
        TimelineMessage::Landmark(landmark.unwrap_or(Landmark::Election))
    });
    let zoom = |message: TimelineMessage| props.session.on_click(message);
    let option = |landmark: &Landmark| {
        let words = landmark.to_string();
        html! {
            <option key={words.clone()} selected={*landmark == props.landmark}>{ words }</option>
        }
    };
    let name = props.landmark;
    html! {
        <div class="landmarks">
            <span aria-hidden="true">{ "Jump to" }</span>
            <button
                type="button"
                class="button"
                onclick={go(Input::Previous)}
                title={format!("Jump to the previous {name} ([)")}
                aria-label={format!("Previous {name}")}
            >
                { icon(icons::PREVIOUS_MARK) }
            </button>
            <select class="landmark" aria-label="What to jump to" {onchange}>
                { for Landmark::ALL.iter().map(option) }
            </select>
            <button
                type="button"
                class="button"
                onclick={go(Input::Next)}
                title={format!("Jump to the next {name} (])")}
                aria-label={format!("Next {name}")}
            >
                { icon(icons::NEXT_MARK) }
            </button>
            <button
                type="button"
                class="button zoom"
                onclick={zoom(TimelineMessage::ZoomOut)}
                disabled={!props.is_zoomed}
                title="Zoom out (Shift+z)"
                aria-label="Zoom out"
            >
                { icon(icons::WIDER) }
            </button>
            <button
                type="button"
                class="button zoom"
                onclick={zoom(TimelineMessage::ZoomIn)}
                title="Zoom in on this point (z)"
                aria-label="Zoom in"
            >
                { icon(icons::CLOSER) }
            </button>
            { branches(props) }
        </div>
    }
}

fn branches(props: &Props) -> Html {
    let session = props.session.clone();
    let onchange = move |event: yew::Event| {
        let list: HtmlSelectElement = event.target_unchecked_into();
        session.send(Input::Branch(list.value().parse().unwrap_or_default()));
        // The user may still decline.
        if session.state().is_confirmation_open() {
            list.set_value(&session.playground().branch().to_string());
        }
    };
    let option = |(place, branch): (usize, &BranchView)| {
        let left = branch.left.and_then(|(from, at)| Some((props.branches.get(from)?, at)));
        let words = left.map_or(String::new(), |(from, at)| {
            format!("branches off {} at {}", from.name, clock_text(at))
        });
        // A browser ignores `selected` on an option that was touched, so a chosen one is a new
        // element.
        html! {
            <option
                key={format!("{place} {}", branch.current)}
                value={place.to_string()}
                selected={branch.current}
                title={words}
            >
                { &branch.name }
            </option>
        }
    };
    let there = props.branches.iter().enumerate().filter(|(_, branch)| !branch.is_gone);
    html! {
        <label class="branch-choice" hidden={there.clone().count() < 2}>
            <span>{ "Branch" }</span>
            <select class="branch" aria-label="Branch" {onchange}>{ for there.map(option) }</select>
        </label>
    }
}
