//! The playback controls at the bottom of the page: play, step, speed, the clock and the timeline.

use kvorum_determinism::time::Time;
use kvorum_playground::view::BranchView;
use kvorum_playground::{Input, Landmark, Speed};
use kvorum_render::format::clock::clock_text;
use kvorum_render::geometry::span::Span;
use yew::prelude::{Callback, Html, Properties, component, html};

use crate::state::frame_context::FrameContext;
use crate::state::page::timeline::TimelineMessage;
use crate::state::playback::{SPEEDS, apply_on_click, set_speed};
use crate::state::session::Session;
use crate::timeline::scrubber::Scrubber;
use crate::widgets::events::{field_value, selected_index};
use crate::widgets::icons::{self, icon};
use crate::widgets::settings::slider::Slider;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) frame: FrameContext,
    pub(crate) playing: bool,
    pub(crate) speed: Speed,
    /// Whether the branch goes on after the instant that is shown.
    pub(crate) past: bool,
    pub(crate) branches: Vec<BranchView>,
    /// The part of the history that the timeline shows.
    pub(crate) span: Span,
    /// Whether there is more than the strip shows.
    pub(crate) is_zoomed: bool,
    /// The kind of event that the buttons for previous and next jump to.
    pub(crate) landmark: Landmark,
    pub(crate) on_timeline: Callback<TimelineMessage>,
}

#[component]
pub(crate) fn Transport(props: &Props) -> Html {
    let send = |input| apply_on_click(&props.session, input);
    let on_speed = {
        let session = props.session.clone();
        Callback::from(move |speed| set_speed(&session, speed))
    };
    let Props { playing, speed, past, .. } = *props;
    let words = speed.to_string();
    let is_automatic = speed == Speed::Automatic;
    // The automatic speed has no position on the slider, so the arrow keys start from the middle.
    let fixed = if is_automatic { Speed::default() } else { speed };
    html! {
        <footer class="transport" aria-label="Playback" data-past={past.then_some("true")}>
            <div class="transport-buttons">
                <button type="button" class="button" onclick={send(Input::StepBack)} title="One event back (,)" aria-label="Step back">
                    { icon(icons::STEP_BACK) }
                </button>
                if playing {
                    <button type="button" class="button play" onclick={send(Input::Pause)} title="Pause (Space)">
                        { icon(icons::PAUSE) }<span class="play-word">{ "Pause" }</span>
                    </button>
                } else {
                    <button type="button" class="button play" onclick={send(Input::Play)} title="Play (Space)">
                        { icon(icons::PLAY) }<span class="play-word">{ "Play" }</span>
                    </button>
                }
                <button type="button" class="button" onclick={send(Input::Step)} title="One event (.)" aria-label="Step">
                    { icon(icons::STEP) }
                </button>
                <button type="button" class="button to-end" onclick={send(Input::SeekEnd)} disabled={!past} title="To the end of the branch (n)" aria-label="To the end">
                    { icon(icons::END) }
                </button>
                <button type="button" class="button undo" onclick={send(Input::Undo)} title="Undo your last action (u)" aria-label="Undo">
                    { icon(icons::UNDO) }
                </button>
                { branches(props) }
            </div>
            { landmarks(props) }
            <div class="transport-time">
                <span class="clock" id="clock" translate="no" role="timer" aria-live="off" aria-label="Cluster time">{ clock_text(Time::ZERO) }</span>
                <div class="speed">
                    <span class="speed-name" aria-hidden="true">{ "Speed " }<b>{ words.clone() }</b></span>
                    <Slider name="Speed" stops={SPEEDS} value={u64::from(fixed.get())} {words} on_change={on_speed} />
                    <button type="button" class="button auto-speed" aria-pressed={is_automatic.to_string()} onclick={send(Input::Speed(Speed::Automatic))}
                        title="Slow while messages travel, fast in between (0)" aria-label="Auto speed">{ "Auto" }</button>
                </div>
            </div>
            <div class="timeline">
                <Scrubber session={props.session.clone()} frame={props.frame.clone()} span={props.span} />
            </div>
        </footer>
    }
}

/// The buttons that jump to the previous or next landmark, and those that zoom.
fn landmarks(props: &Props) -> Html {
    let go = |make: fn(Landmark) -> Input| apply_on_click(&props.session, make(props.landmark));
    let onchange = props.on_timeline.reform(|event: yew::Event| {
        let landmark = Landmark::ALL.get(selected_index(event)).copied();
        TimelineMessage::Landmark(landmark.unwrap_or(Landmark::Election))
    });
    let zoom = |message| props.on_timeline.reform(move |_: yew::MouseEvent| message);
    let option = |landmark: &Landmark| {
        let words = landmark.to_string();
        html! { <option key={words.clone()} selected={*landmark == props.landmark}>{ words }</option> }
    };
    let name = props.landmark;
    html! {
        <div class="landmarks">
            <button type="button" class="button" onclick={go(Input::Previous)} title={format!("To the previous {name} ([)")} aria-label={format!("Previous {name}")}>
                { icon(icons::PREVIOUS_MARK) }
            </button>
            <select class="landmark" aria-label="What to jump to" {onchange}>{ for Landmark::ALL.iter().map(option) }</select>
            <button type="button" class="button" onclick={go(Input::Next)} title={format!("To the next {name} (])")} aria-label={format!("Next {name}")}>
                { icon(icons::NEXT_MARK) }
            </button>
            <button type="button" class="button zoom" onclick={zoom(TimelineMessage::ZoomOut)} disabled={!props.is_zoomed}
                title="More of the timeline (Shift+z)" aria-label="Zoom out">{ icon(icons::WIDER) }</button>
            <button type="button" class="button zoom" onclick={zoom(TimelineMessage::ZoomIn)} title="Zoom in around this instant (z)" aria-label="Zoom in">{ icon(icons::CLOSER) }</button>
        </div>
    }
}

fn branches(props: &Props) -> Html {
    let onchange = {
        let session = props.session.clone();
        Callback::from(move |event: yew::Event| {
            if let Ok(number) = field_value(event).parse() {
                // Only existing branches are listed, so this is never refused.
                let _ = session.apply(Input::Branch(number));
            }
        })
    };
    let option = |(place, branch): (usize, &BranchView)| {
        let left = branch.left.and_then(|(from, at)| Some((props.branches.get(from)?, at)));
        let words = left.map_or(String::new(), |(from, at)| {
            format!("it starts from {} at {}", from.name, clock_text(at))
        });
        html! { <option key={place} value={place.to_string()} selected={branch.current} title={words}>{ &branch.name }</option> }
    };
    let there = props.branches.iter().enumerate().filter(|(_, branch)| !branch.is_gone);
    html! {
        <select class="branch" aria-label="Branch" title="Choose the branch to show" disabled={there.clone().count() < 2} {onchange}>
            { for there.map(option) }
        </select>
    }
}
