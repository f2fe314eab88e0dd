//! The playback controls at the bottom of the app: the buttons, timeline, clock, and speed.

use kvorum_determinism::time::Time;
use kvorum_playground::{Input, Speed};
use kvorum_render::format::clock::clock_text;
use kvorum_render::geometry::span::Span;
use yew::{Html, Properties, component, html};

use crate::features::timeline::scrubber::Scrubber;
use crate::model::keys::Shortcut;
use crate::model::layout::timeline::{SPEEDS, fixed_speed};
use crate::ui::frame_context::FrameContext;
use crate::ui::session::Session;
use crate::ui::widgets::events::selected_index;
use crate::ui::widgets::icons::{self, icon};
use crate::ui::widgets::settings::slider::Slider;
use crate::ui::widgets::start_over::start_over_button;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) frame: FrameContext,
    pub(crate) is_playing: bool,
    pub(crate) speed: Speed,
    /// Whether the user has rewound, so that the branch continues after the current instant.
    pub(crate) is_in_past: bool,
    /// The part of the history that the timeline shows.
    pub(crate) span: Span,
    /// Whether the cluster is the user's own, outside of a lesson.
    pub(crate) is_own_cluster: bool,
    /// Whether older history was discarded, so that the user can't rewind to it.
    pub(crate) has_discarded_history: bool,
    /// The buttons that jump and zoom, which appear beside the timeline while *Details* is open.
    pub(crate) tools: Option<Html>,
}

#[component]
pub(crate) fn PlaybackControls(props: &Props) -> Html {
    html! {
        <footer
            class="transport"
            aria-label="Playback"
            data-past={props.is_in_past.then_some("true")}
        >
            { playback_buttons(props) }
            { timeline(props) }
            { clock(props) }
            { speed_slider(&props.session, props.speed) }
            { speed_select(props) }
        </footer>
    }
}

/// The timeline's strip and slider, with its tools if they're shown.
fn timeline(props: &Props) -> Html {
    html! {
        <div class="timeline">
            <div class="timeline-strip">
                <Scrubber
                    session={props.session.clone()}
                    frame={props.frame.clone()}
                    span={props.span}
                />
                if props.has_discarded_history {
                    <p class="rewind-end">
                        { "Can't rewind past 0" }
                        <span>{ " (older history was discarded)" }</span>
                    </p>
                }
            </div>
            { props.tools.clone() }
        </div>
    }
}

/// The cluster's time, which the painter keeps up to date, and the *Jump to latest* button.
fn clock(props: &Props) -> Html {
    html! {
        <div class="transport-time">
            <button
                type="button"
                class="button text compact square to-end"
                onclick={props.session.on_click(Input::SeekEnd)}
                disabled={!props.is_in_past}
                title="Jump to the latest point on this branch (n)"
                aria-label="Jump to latest"
            >
                { icon(icons::END) }
            </button>
            <span
                class="clock"
                id="clock"
                translate="no"
                role="timer"
                aria-live="off"
                aria-label="Cluster time"
            >
                { clock_text(Time::ZERO) }
            </span>
        </div>
    }
}

fn playback_buttons(props: &Props) -> Html {
    let send = |input| props.session.on_click(input);
    html! {
        <div class="transport-buttons">
            <button
                type="button"
                class="button text square"
                onclick={send(Input::StepBack)}
                title="Step back one event (,)"
                aria-label="Step back"
            >
                { icon(icons::STEP_BACK) }
            </button>
            { play_button(&props.session, props.is_playing) }
            <button
                type="button"
                class="button text square"
                onclick={send(Input::Step)}
                title="Step forward one event (.)"
                aria-label="Step"
            >
                { icon(icons::STEP) }
            </button>
            <button
                type="button"
                class="button text undo"
                onclick={props.session.on_click(Shortcut::Undo)}
                title="Undo your last action (u)"
                aria-label="Undo"
            >
                { icon(icons::UNDO) }
                <span>{ "Undo" }</span>
            </button>
            { start_over_button(&props.session, props.is_own_cluster) }
        </div>
    }
}

fn play_button(session: &Session, is_playing: bool) -> Html {
    let (input, icon_path, label) = if is_playing {
        (Input::Pause, icons::PAUSE, "Pause")
    } else {
        (Input::Play, icons::PLAY, "Play")
    };

    html! {
        <button
            type="button"
            class="button play"
            onclick={session.on_click(input)}
            title={format!("{label} (Space)")}
        >
            { icon(icon_path) }
            <span class="play-label">{ label }</span>
        </button>
    }
}

/// The slider that sets a fixed speed, and the button that returns to the automatic one.
fn speed_slider(session: &Session, speed: Speed) -> Html {
    let on_speed = session.sender().reform(|speed| Input::Speed(fixed_speed(speed)));
    let on_automatic = session.on_click(Input::Speed(Speed::Automatic));

    let label = speed.to_string();
    let is_automatic = speed == Speed::Automatic;
    // The automatic speed has no position on the slider, so the arrow keys start from the middle.
    let slider_speed = if is_automatic { Speed::default() } else { speed };

    html! {
        <div class="speed">
            <span class="speed-name" aria-hidden="true">{ "Speed " }<b>{ label.clone() }</b></span>
            <button
                type="button"
                class="button text compact underlined auto-speed"
                disabled={is_automatic}
                onclick={on_automatic}
                title="Slow down while messages are in flight and speed up in between (0)"
                aria-label="Auto speed"
            >
                { "Auto" }
            </button>
            <Slider
                name="Speed"
                stops={SPEEDS}
                value={u64::from(slider_speed.get())}
                words={label}
                on_change={on_speed}
            />
        </div>
    }
}

/// A drop-down list of speeds, which replaces the slider on narrow screens.
fn speed_select(props: &Props) -> Html {
    let presets = || [Speed::Automatic].into_iter().chain(SPEEDS.iter().copied().map(fixed_speed));
    // A URL can ask for any speed, so the current one may need an option of its own.
    let is_preset = presets().any(|preset| preset == props.speed);
    let custom = if is_preset { None } else { Some(props.speed) };

    let onchange = props.session.sender().reform(move |event| {
        let speed = presets().chain(custom).nth(selected_index(event));
        Input::Speed(speed.unwrap_or(Speed::Automatic))
    });
    let option = |speed: Speed| {
        // Browsers ignore `selected` on an option that the user has touched, so the key makes the
        // selected option a new element.
        let selected = speed == props.speed;
        html! {
            <option key={format!("{speed} {selected}")} {selected}>{ speed.to_string() }</option>
        }
    };

    html! {
        <select class="speed-list" aria-label="Speed" {onchange}>
            { for presets().chain(custom).map(option) }
        </select>
    }
}
